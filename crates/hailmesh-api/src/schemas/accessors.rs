//! States and roles as enums.
//!
//! The JSON holds them as text, so that a client can read the answer of a newer node. An accessor
//! returns `None` for a text that this version does not know.

use hailmesh_coop::MemberState;
use hailmesh_node::wire::{Balance, RideState};
use hailmesh_types::{Amount, Money, Role};

use super::{BalanceJson, EventJson, MemberJson, NodeJson, RideSummary};

impl NodeJson {
    /// The role of the node; none for a relay.
    #[must_use]
    pub fn role(&self) -> Option<Role> {
        role_named(&self.role)
    }
}

impl RideSummary {
    /// The role of this node in the ride.
    #[must_use]
    pub fn role(&self) -> Option<Role> {
        role_named(&self.role)
    }

    /// The state of the ride.
    #[must_use]
    pub fn state(&self) -> Option<RideState> {
        state_named(&self.state)
    }

    /// The side whose user cancelled the ride, if one did.
    #[must_use]
    pub fn cancelled_by(&self) -> Option<Role> {
        role_named(self.cancelled_by.as_deref()?)
    }

    /// Whether the ride is requested or under way; false in an unknown state.
    #[must_use]
    pub fn is_open(&self) -> bool {
        self.state().is_some_and(RideState::is_open)
    }
}

impl BalanceJson {
    /// The balance. It is unknown for a state that this version does not know.
    #[must_use]
    pub fn balance(&self) -> Balance {
        let read = |sum: &super::Money| {
            Some(Money { amount: Amount::from_minor(sum.amount).ok()?, currency: sum.currency.parse().ok()? })
        };
        Balance::from_parts(&self.state, self.sum.as_ref().and_then(read)).unwrap_or_default()
    }
}

impl EventJson {
    /// The field `role`, if the event has one.
    #[must_use]
    pub fn role(&self) -> Option<Role> {
        role_named(self.fields.get("role")?.as_str()?)
    }

    /// The field `state`, if the event has one.
    #[must_use]
    pub fn state(&self) -> Option<RideState> {
        state_named(self.fields.get("state")?.as_str()?)
    }
}

impl MemberJson {
    /// Whether the driver is a member.
    #[must_use]
    pub fn state(&self) -> Option<MemberState> {
        MemberState::ALL.into_iter().find(|state| state.name() == self.state)
    }
}

fn role_named(name: &str) -> Option<Role> {
    Role::ALL.into_iter().find(|role| role.name() == name)
}

fn state_named(name: &str) -> Option<RideState> {
    RideState::ALL.iter().copied().find(|state| state.name() == name)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn ride(role: &str, state: &str) -> RideSummary {
        serde_json::from_value(json!({ "ride_id": "R", "role": role, "state": state, "created_ms": 0 }))
            .unwrap()
    }

    #[test]
    fn every_state_and_role_is_read() {
        for role in Role::ALL {
            for &state in RideState::ALL {
                let ride = ride(role.name(), state.name());
                assert_eq!(
                    (ride.role(), ride.state(), ride.is_open()),
                    (Some(role), Some(state), state.is_open())
                );
            }
        }
    }

    #[test]
    fn the_text_of_a_newer_node_is_none() {
        let ride = ride("courier", "scheduled");
        assert_eq!((ride.role(), ride.state(), ride.is_open()), (None, None, false));
    }
}
