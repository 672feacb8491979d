//! Describes what an [`Extended`](crate::types::Extended) value adds as fields of the released schema.

use utoipa::PartialSchema;
use utoipa::openapi::{Components, Object, RefOr, Schema};

use crate::types::{
    CoopFields, CoopQuote, EtaRange, MapCentre, MessageField, NextRound, NoticeFields, RequestFields,
    RideMessages, RouteEstimate, StateFields, ViaField,
};

/// Adds the later fields to each schema.
///
/// # Panics
/// When the document lacks one of the schemas.
pub(super) fn describe(components: &mut Components) {
    let extensions = [
        ("Problem", MessageField::schema()),
        ("NoticeEvent", NoticeFields::schema()),
        ("RideEvent", MessageField::schema()),
        ("FareDisputedEvent", MessageField::schema()),
        ("BoardingRefusedEvent", MessageField::schema()),
        ("RideJson", RideMessages::schema()),
        ("StepJson", MessageField::schema()),
        ("DisputedJson", MessageField::schema()),
        ("NamedJson", MessageField::schema()),
        ("CoopJson", CoopFields::schema()),
        ("QuotesJson", CoopQuote::schema()),
        ("QuoteJson", EtaRange::schema()),
        ("QuoteRequestJson", ViaField::schema()),
        ("RideRequestJson", RequestFields::schema()),
        ("MapJson", MapCentre::schema()),
        ("PlacesJson", NextRound::schema()),
        ("RouteJson", RouteEstimate::schema()),
        ("StateJson", StateFields::schema()),
    ];
    for (name, mut added) in extensions {
        let (Some(released), Some(added)) =
            (components.schemas.get_mut(name).and_then(fields), fields(&mut added))
        else {
            panic!("the schema {name} cannot be extended");
        };
        // A field that both have leads to the additions of a nested schema, which has its own row.
        added.properties.retain(|field, _| !released.properties.contains_key(field));
        released
            .required
            .extend(added.required.drain(..).filter(|field| added.properties.contains_key(field)));
        released.properties.append(&mut added.properties);
    }
}

/// The object that has the own fields of a schema.
fn fields(schema: &mut RefOr<Schema>) -> Option<&mut Object> {
    match schema {
        RefOr::T(Schema::Object(object)) => Some(object),
        RefOr::T(Schema::AllOf(parts)) => parts.items.iter_mut().find_map(fields),
        _ => None,
    }
}
