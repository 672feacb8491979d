//! The formats of string fields and parameters, by name. A name means the same in the whole
//! API, so a new field with a known name needs no description of its format.

use std::collections::BTreeMap;

use hailmesh_types::AMOUNT_MAX;
use utoipa::openapi::schema::{ArrayItems, KnownFormat, SchemaFormat, SchemaType};
use utoipa::openapi::{Object, OpenApi, RefOr, Schema, Type};

/// A format.
#[derive(Debug, Clone, Copy)]
enum Format {
    /// A regular expression for the whole value.
    Pattern(&'static str),
    /// One of these.
    OneOf(&'static [&'static str]),
    /// At most this many characters. Where the node counts bytes, the description of the field says so.
    Longest(usize),
    /// RFC 3339.
    Time,
    /// Minor units of money.
    Amount,
}

/// Two values, in any of the accepted forms.
const POSITION_FORMAT: Format = Format::Pattern("[0-9].*[0-9]");
const RIDE_FORMAT: Format = Format::Pattern("^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}$");
const KEY_FORMAT: Format = Format::Pattern("^[0-9a-f]{64}$");
const SHIFT_LABEL_FORMAT: Format = Format::Longest(64);
const CLASS_FORMAT: Format =
    Format::Pattern("^(standard|large|premium|two-wheeler|three-wheeler|wheelchair|[0-9]{1,3})$");
const FEATURE_FORMAT: Format =
    Format::Pattern("^(ramp|child-seat|pets|luggage|quiet|transfers|bit-[0-9]{1,2})$");

const COMPASS_FORMAT: Format = Format::Pattern("^(north|south)?-?(east|west)?$");

/// The formats by name, with the name of the schema in front where it differs.
const FORMATS: &[(&str, Format)] = &[
    ("accept", Format::OneOf(&["auto", "ask"])),
    ("accused", KEY_FORMAT),
    // The limit of a body also limits a multiaddress.
    ("address", Format::Longest(4_096)),
    ("agreement", KEY_FORMAT),
    ("AllowFareJson.amount", Format::Amount),
    ("car", KEY_FORMAT),
    ("at", Format::Time),
    ("author", KEY_FORMAT),
    ("before", RIDE_FORMAT),
    ("boarding_code", Format::Pattern("^[0-9]{6}$")),
    ("boarding_secret", Format::Pattern("^[0-9A-Za-z]{26}$")),
    ("BoardJson.code", Format::Pattern("^([0-9]{6}|[0-9A-Za-z]{26})$")),
    ("booking_id", KEY_FORMAT),
    ("BookingRequestJson.name", Format::Longest(32)),
    ("desk_silent_since", Format::Time),
    ("online_by", Format::Time),
    ("order_key", Format::Pattern("^[0-9A-Za-z][0-9A-Za-z_.:-]{0,127}$")),
    ("feed_id", Format::Longest(64)),
    ("deadline", Format::Time),
    ("pickup_at", Format::Time),
    ("PassengerTextJson.text", Format::Longest(2_000)),
    ("WaypointJson.label", Format::Longest(200)),
    ("endpoint", Format::Longest(2_000)),
    ("p256dh", Format::Longest(100)),
    ("auth", Format::Longest(100)),
    ("via", POSITION_FORMAT),
    ("cell", Format::Pattern("^[0-9a-f]{15}$")),
    ("class", CLASS_FORMAT),
    ("colour", Format::Longest(16)),
    ("by", Format::OneOf(&["driver", "rider"])),
    ("cancel_free_until", Format::Time),
    ("cancelled_by", Format::OneOf(&["driver", "rider"])),
    ("counterparty", KEY_FORMAT),
    ("created", Format::Time),
    ("currency", Format::Pattern("^[A-Z]{3}$")),
    ("TokensJson.drive", KEY_FORMAT),
    ("driver", KEY_FORMAT),
    ("CarJson.driver", SHIFT_LABEL_FORMAT),
    ("FleetFeedEntryJson.driver", SHIFT_LABEL_FORMAT),
    ("FleetStatementRowJson.driver", SHIFT_LABEL_FORMAT),
    ("ListedRideJson.driver", SHIFT_LABEL_FORMAT),
    ("NewShiftJson.driver", SHIFT_LABEL_FORMAT),
    ("OnlineJson.driver", SHIFT_LABEL_FORMAT),
    ("ShiftJson.driver", SHIFT_LABEL_FORMAT),
    ("HandOverJson.cause", Format::OneOf(&["breakdown", "nearer"])),
    ("LateEntryJson.amount", Format::Amount),
    ("LateEntryJson.kind", Format::OneOf(&["payment", "refund"])),
    ("ListedRideJson.car", Format::Longest(64)),
    ("only_drivers", KEY_FORMAT),
    ("reference", Format::Longest(64)),
    ("replaces", KEY_FORMAT),
    ("CorrectedPaymentJson.amount", Format::Amount),
    ("CorrectedPaymentJson.refunded", Format::Amount),
    ("discount", Format::Amount),
    ("extra", Format::Amount),
    ("fare", Format::Amount),
    ("favourites", KEY_FORMAT),
    ("fee", Format::Amount),
    ("meter", Format::Amount),
    ("features", FEATURE_FORMAT),
    ("hail", KEY_FORMAT),
    ("credential_until", Format::Time),
    ("papers_end", Format::Time),
    ("licence", Format::Longest(32)),
    ("EnrolmentJson.name", Format::Longest(64)),
    ("ChoiceJson.name", Format::Longest(64)),
    ("ComplaintJson.text", Format::Longest(2_000)),
    ("ComplaintJson.contact", Format::Longest(100)),
    ("NamedJson.text", Format::Longest(2_000)),
    ("id", RIDE_FORMAT),
    ("Idempotency-Key", Format::Pattern("^[!-~]{1,128}$")),
    ("issued", Format::Time),
    ("key", KEY_FORMAT),
    ("JoinJson.code", Format::Pattern("^[0-9a-f]{32}$")),
    ("device", Format::Longest(64)),
    ("label", Format::Longest(128)),
    ("MeJson.name", Format::Longest(32)),
    ("NewHeadingJson.name", Format::Longest(128)),
    ("MeJson.seen", Format::Longest(128)),
    ("max_fare", Format::Amount),
    ("model", Format::Longest(32)),
    ("method", Format::OneOf(&["cash", "transfer", "card", "account"])),
    ("DriverCardJson.code", Format::Longest(600)),
    ("DriverCardJson.phone", Format::Longest(64)),
    ("Message.text", Format::Longest(2_000)),
    ("MessageJson.text", Format::Longest(600)),
    ("SayJson.text", Format::Longest(600)),
    ("phrase", Format::Pattern("^[a-z-]{1,32}$")),
    ("PlaceLabelsJson.pickup", Format::Longest(2_000)),
    ("PlaceLabelsJson.drop", Format::Longest(2_000)),
    ("ReceivedJson.after", Format::Amount),
    ("ReceivedJson.amount", Format::Amount),
    ("TipJson.amount", Format::Amount),
    ("scheme", Format::Pattern("^[a-z]{1,16}$")),
    ("no_show_at", Format::Time),
    ("waiting_free_until", Format::Time),
    ("waiting_since", Format::Time),
    ("near", POSITION_FORMAT),
    ("from", POSITION_FORMAT),
    ("to", POSITION_FORMAT),
    ("note", Format::Longest(200)),
    ("phone", Format::Longest(24)),
    ("plate", Format::Longest(16)),
    ("point", POSITION_FORMAT),
    ("q", Format::Longest(2_000)),
    ("SavedPlaceJson.name", Format::Longest(128)),
    ("scope", Format::OneOf(&["read", "ride", "drive", "admin"])),
    ("SessionJson.id", Format::Pattern("^[0-9a-f]{12}$")),
    ("site", Format::Longest(270)),
    ("PushTokenJson.token", Format::Longest(22)),
    ("token", KEY_FORMAT),
    ("TokensJson.read", KEY_FORMAT),
    ("TokensJson.ride", KEY_FORMAT),
    ("ride_id", RIDE_FORMAT),
    ("RideRequestJson.name", Format::Longest(32)),
    ("role", Format::OneOf(&["driver", "rider", "relay"])),
    ("seen", Format::Time),
    ("CarAreaJson.since", Format::Time),
    ("side", Format::OneOf(&["drivers", "riders"])),
    ("OfferJson.side", Format::OneOf(&["driver", "rider"])),
    ("RateJson.text", Format::Longest(140)),
    ("text", Format::Longest(256)),
    ("total", Format::Amount),
    ("towards", COMPASS_FORMAT),
    ("typed", Format::Longest(64)),
    ("until", Format::Time),
    ("wait", Format::Pattern("^[0-9]{1,9}(ms|s|m)$")),
];

/// Adds the formats to all fields and parameters with a known name.
pub(crate) fn describe(document: &mut OpenApi, patterns: &[(&'static str, &'static str)]) {
    let own = patterns.iter().map(|(name, pattern)| (*name, Format::Pattern(pattern)));
    let forms = FORMATS.iter().copied().chain(own).collect();
    for (owner, schema) in document.components.iter_mut().flat_map(|all| &mut all.schemas) {
        visit(owner, "", schema, &forms);
    }
    for operation in document.paths.paths.values_mut().flat_map(super::operations) {
        for parameter in operation.1.parameters.iter_mut().flatten() {
            if let RefOr::T(parameter) = parameter
                && let Some(schema) = &mut parameter.schema
            {
                visit("", &parameter.name, schema, &forms);
            }
        }
    }
}

fn visit(owner: &str, name: &str, schema: &mut RefOr<Schema>, forms: &BTreeMap<&str, Format>) {
    let RefOr::T(schema) = schema else { return };
    match schema {
        Schema::Object(object) => {
            for (name, property) in &mut object.properties {
                visit(owner, name, property, forms);
            }
            describe_default(&mut object.default, &mut object.description);
            let own = format!("{owner}.{name}");
            if let Some(form) = forms.get(own.as_str()).or_else(|| forms.get(name)) {
                apply(object, *form);
            }
        }
        Schema::Array(array) => {
            describe_default(&mut array.default, &mut array.description);
            if let ArrayItems::RefOrSchema(items) = &mut array.items {
                visit(owner, name, items, forms);
            }
        }
        Schema::AllOf(all) => all.items.iter_mut().for_each(|part| visit(owner, name, part, forms)),
        Schema::OneOf(all) => {
            describe_default(&mut all.default, &mut all.description);
            all.items.iter_mut().for_each(|part| visit(owner, name, part, forms));
        }
        _ => {}
    }
}

/// Moves a default into the description. openapi-typescript takes a field with a `default` for a required one.
fn describe_default(default: &mut Option<serde_json::Value>, description: &mut Option<String>) {
    if let Some(default) = default.take().filter(|default| !default.is_null()) {
        description.get_or_insert_default().push_str(&format!(" Default: `{default}`."));
    }
}

fn apply(object: &mut Object, form: Format) {
    let is = |kind: &Type| match &object.schema_type {
        SchemaType::Type(only) => only == kind,
        SchemaType::Array(all) => all.contains(kind),
        SchemaType::AnyValue => false,
    };
    if is(&Type::Integer) {
        if let Format::Amount = form {
            object.maximum = Some(utoipa::Number::UInt(usize::try_from(AMOUNT_MAX).unwrap_or(usize::MAX)));
        }
        return;
    }
    if !is(&Type::String) || object.enum_values.is_some() {
        return;
    }
    match form {
        Format::Pattern(pattern) => object.pattern = Some(pattern.to_owned()),
        // Generators of clients handle an enumeration with null badly.
        Format::OneOf(words) if is(&Type::Null) => object.pattern = Some(format!("^({})$", words.join("|"))),
        Format::OneOf(words) => object.enum_values = Some(words.iter().map(|word| (*word).into()).collect()),
        Format::Longest(length) => object.max_length = Some(length),
        Format::Time => object.format = Some(SchemaFormat::KnownFormat(KnownFormat::DateTime)),
        Format::Amount => {}
    }
}
