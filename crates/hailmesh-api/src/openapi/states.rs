//! The values of states. The Rust types hold a state as text, so that they can read the answer of a newer node.

use hailmesh_account::orders::OrderState;
use hailmesh_coop::MemberState;
use hailmesh_node::wire::RideState;
use utoipa::openapi::{Components, ObjectBuilder, Ref, RefOr, Schema, Type};

const BOOKING_STATES: &str =
    "unsent refused noted promised searching firm arrived in_progress completed cancelled failed";
const PROMISE_STATES: &str =
    "pending withdrawing promised kept taken refused withdrawn lapsed cancelled unknown";

/// Adds an enumeration for each kind of state, and makes it the type of the field `state` in its schemas.
pub(super) fn list(components: &mut Components) {
    let words = |text: &'static str| text.split(' ').collect();
    let ride_states = RideState::ALL.iter().map(|state| state.name()).collect();
    let kinds: [(&str, Vec<&str>, &[&str]); _] = [
        ("BalanceState", words("unknown settled rider_owes driver_owes claimed"), &["BalanceJson"]),
        ("BookingState", words(BOOKING_STATES), &["BookingJson"]),
        ("ChangeState", words("pending accepted declined lapsed"), &["ChangeJson"]),
        ("MemberState", MemberState::ALL.map(MemberState::name).into(), &["MemberJson"]),
        ("NodeState", words("free held firm offline idle shopping committed relay"), &["StateJson"]),
        (
            "OrderState",
            OrderState::ALL.iter().map(|state| state.name()).collect(),
            &["FeedEntryJson", "OrderJson"],
        ),
        ("PromiseState", words(PROMISE_STATES), &["PromiseJson"]),
        (
            "RideState",
            ride_states,
            &[
                "EarnedRideJson",
                "FeedEntryJson",
                "OtherCarJson",
                "Problem",
                "RideEvent",
                "RideSummary",
                "StepJson",
            ],
        ),
    ];
    for (name, values, owners) in kinds {
        for (_, schema) in components.schemas.iter_mut().filter(|(owner, _)| owners.contains(&owner.as_str()))
        {
            refer(schema, name);
        }
        let states = ObjectBuilder::new()
            .schema_type(Type::String)
            .description(Some("Later releases may add values."))
            .enum_values(Some(values));
        components.schemas.insert(name.to_owned(), RefOr::T(Schema::Object(states.build())));
    }
}

fn refer(schema: &mut RefOr<Schema>, name: &str) {
    match schema {
        RefOr::T(Schema::AllOf(all)) => all.items.iter_mut().for_each(|part| refer(part, name)),
        RefOr::T(Schema::Object(object)) => {
            let key = if name == "OrderState" { "order_state" } else { "state" };
            let Some(RefOr::T(Schema::Object(field))) = object.properties.get(key) else { return };
            let mut reference = Ref::from_schema_name(name);
            reference.description = field.description.clone().unwrap_or_default();
            object.properties.insert(key.to_owned(), RefOr::Ref(reference));
        }
        _ => {}
    }
}
