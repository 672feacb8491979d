//! The formats of string fields and parameters, by name. A name means the same in the whole
//! API, so a new field with a known name needs no description of its format.

use std::collections::BTreeMap;

use hailmesh_types::AMOUNT_MAX;
use utoipa::openapi::schema::{ArrayItems, KnownFormat, SchemaFormat, SchemaType};
use utoipa::openapi::{Object, OpenApi, RefOr, Schema, Type};

/// A format.
#[derive(Debug, Clone, Copy)]
enum Form {
    /// A regular expression for the whole value.
    Pattern(&'static str),
    /// One of these.
    Words(&'static [&'static str]),
    /// At most this many characters. Where the node counts bytes, the description of the field says so.
    Longest(usize),
    /// RFC 3339.
    Time,
    /// Minor units of money.
    Amount,
}

/// Two values, in any of the accepted forms.
const POSITION: Form = Form::Pattern("[0-9].*[0-9]");
const RIDE: Form = Form::Pattern("^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}$");
const KEY: Form = Form::Pattern("^[0-9a-f]{64}$");
const CLASS: Form =
    Form::Pattern("^(standard|large|premium|two-wheeler|three-wheeler|wheelchair|[0-9]{1,3})$");
const FEATURE: Form = Form::Pattern("^(ramp|child-seat|pets|luggage|quiet|bit-[0-9]{1,2})$");

const COMPASS: Form = Form::Pattern("^(north|south)?-?(east|west)?$");

/// The formats by name, with the name of the schema in front where it differs.
const FORMS: [(&str, Form); 64] = [
    ("accept", Form::Words(&["auto", "ask"])),
    ("accused", KEY),
    // The limit of a body also limits a multiaddress.
    ("address", Form::Longest(4_096)),
    ("agreement", KEY),
    ("at", Form::Time),
    ("author", KEY),
    ("before", RIDE),
    ("boarding_code", Form::Pattern("^[0-9]{6}$")),
    ("boarding_secret", Form::Pattern("^[0-9A-Za-z]{26}$")),
    ("BoardJson.code", Form::Pattern("^([0-9]{6}|[0-9A-Za-z]{26})$")),
    ("cell", Form::Pattern("^[0-9a-f]{15}$")),
    ("class", CLASS),
    ("colour", Form::Longest(16)),
    ("by", Form::Words(&["driver", "rider"])),
    ("cancelled_by", Form::Words(&["driver", "rider"])),
    ("counterparty", KEY),
    ("created", Form::Time),
    ("currency", Form::Pattern("^[A-Z]{3}$")),
    ("TokensJson.drive", KEY),
    ("driver", KEY),
    ("CompleteJson.discount", Form::Amount),
    ("extra", Form::Amount),
    ("fare", Form::Amount),
    ("favourites", KEY),
    ("fee", Form::Amount),
    ("features", FEATURE),
    ("id", RIDE),
    ("Idempotency-Key", Form::Pattern("^[!-~]{1,128}$")),
    ("issued", Form::Time),
    ("key", KEY),
    ("JoinJson.code", Form::Pattern("^[0-9a-f]{32}$")),
    ("device", Form::Longest(64)),
    ("label", Form::Longest(16)),
    ("MeJson.name", Form::Longest(32)),
    ("MeJson.seen", Form::Longest(26)),
    ("max_fare", Form::Amount),
    ("model", Form::Longest(32)),
    ("near", POSITION),
    ("from", POSITION),
    ("to", POSITION),
    ("note", Form::Longest(200)),
    ("phone", Form::Longest(24)),
    ("plate", Form::Longest(16)),
    ("point", POSITION),
    ("q", Form::Longest(2_000)),
    ("SavedPlaceJson.name", Form::Longest(128)),
    ("scope", Form::Words(&["read", "ride", "drive", "admin"])),
    ("SessionJson.id", Form::Pattern("^[0-9a-f]{12}$")),
    ("token", KEY),
    ("TokensJson.read", KEY),
    ("TokensJson.ride", KEY),
    ("ride_id", RIDE),
    ("RideRequestJson.name", Form::Longest(32)),
    ("role", Form::Words(&["driver", "rider", "relay"])),
    ("seen", Form::Time),
    ("side", Form::Words(&["drivers", "riders"])),
    ("OfferJson.side", Form::Words(&["driver", "rider"])),
    ("RateJson.text", Form::Longest(140)),
    ("text", Form::Longest(256)),
    ("total", Form::Amount),
    ("towards", COMPASS),
    ("typed", Form::Longest(64)),
    ("until", Form::Time),
    ("wait", Form::Pattern("^[0-9]{1,9}(ms|s|m)$")),
];

/// Adds the formats to all fields and parameters with a known name.
pub(crate) fn describe(document: &mut OpenApi) {
    let forms = BTreeMap::from(FORMS);
    for (owner, schema) in document.components.iter_mut().flat_map(|all| &mut all.schemas) {
        visit(owner, "", schema, &forms);
    }
    for operation in document.paths.paths.values_mut().flat_map(crate::document::operations) {
        for parameter in operation.1.parameters.iter_mut().flatten() {
            if let RefOr::T(parameter) = parameter
                && let Some(schema) = &mut parameter.schema
            {
                visit("", &parameter.name, schema, &forms);
            }
        }
    }
}

fn visit(owner: &str, name: &str, schema: &mut RefOr<Schema>, forms: &BTreeMap<&str, Form>) {
    let RefOr::T(schema) = schema else { return };
    match schema {
        Schema::Object(object) => {
            for (name, property) in &mut object.properties {
                visit(owner, name, property, forms);
            }
            let own = format!("{owner}.{name}");
            if let Some(form) = forms.get(own.as_str()).or_else(|| forms.get(name)) {
                apply(object, *form);
            }
        }
        Schema::Array(array) => {
            if let ArrayItems::RefOrSchema(items) = &mut array.items {
                visit(owner, name, items, forms);
            }
        }
        Schema::AllOf(all) => all.items.iter_mut().for_each(|one| visit(owner, name, one, forms)),
        Schema::OneOf(all) => all.items.iter_mut().for_each(|one| visit(owner, name, one, forms)),
        _ => {}
    }
}

fn apply(object: &mut Object, form: Form) {
    let is = |kind: &Type| match &object.schema_type {
        SchemaType::Type(one) => one == kind,
        SchemaType::Array(all) => all.contains(kind),
        SchemaType::AnyValue => false,
    };
    if is(&Type::Integer) {
        if let Form::Amount = form {
            object.maximum = Some(utoipa::Number::UInt(usize::try_from(AMOUNT_MAX).unwrap_or(usize::MAX)));
        }
        return;
    }
    if !is(&Type::String) || object.enum_values.is_some() {
        return;
    }
    match form {
        Form::Pattern(pattern) => object.pattern = Some(pattern.to_owned()),
        // Generators of clients handle an enumeration with null badly.
        Form::Words(words) if is(&Type::Null) => object.pattern = Some(format!("^({})$", words.join("|"))),
        Form::Words(words) => object.enum_values = Some(words.iter().map(|word| (*word).into()).collect()),
        Form::Longest(length) => object.max_length = Some(length),
        Form::Time => object.format = Some(SchemaFormat::KnownFormat(KnownFormat::DateTime)),
        Form::Amount => {}
    }
}
