//! A ride from its first signature to its receipt, as both sides keep it.
//!
//! * `agreement`: one bound slot with all that was said about it.
//! * `memory`: the rides and agreements that the node remembers; `borrows`: the rides together with the other parts.
//! * `progress`: how statements about it are signed, kept and sent.
//! * `ending`: how a slot ends, and what cancelling costs (P9.5); `claim`: the ride's account, and a sum that only the driver has signed.
//! * `correction`: how both sides replace an ending (P35); `overdue`: a ride that should be over.
//! * `fare`: a sum with its meaning; `taximeter`: a fare that is only an estimate (P9.15).
//! * `boarding`: whether the passenger has boarded (P8.21); `drivers_word`, `riders_word`: what one side alone says.
//! * `status`: what each side knows and lacks (P8.8); `openings`: who is shown what, and when (P8.7).
//! * `position`: where the parties to a firm ride are (P8.10); `track`: the way of the car with its passenger.
//! * `countdown`, `motion`, `stall`: when the car comes, whether it moves, and whether it has stalled.
//! * `waiting`: the time that the car spends at the pickup.
//! * `overlap`: a ride and the next one; `earlier_car`: the car that a passenger had before this one.
//! * `view`, `details`: what the user sees; `history`: the same from the store; `watch`: what a program judges a car by.
//! * `possible`, `guards`: what the user can do, and when; `other_cars`: the cars of a ride beside the one that it shows.
//! * `outbox`, `sending`: how statements are repeated until they arrive; `mail`: what waits at a relay instead.
//! * `reader_search`: how the two sides of an ended ride find each other under new transport identities.
//! * `notes`: what the two people tell each other; `route`: stops and changes; `vehicle`: the check of a member's car.
//! * `restore`: the rides of the journal after a start; `learning`: which rides teach the pace.

pub(crate) mod agreement;
pub(crate) mod boarding;
mod boarding_code;
mod borrows;
mod claim;
pub(crate) mod correction;
mod countdown;
pub(crate) mod departure;
pub(crate) mod details;
mod drivers_word;
pub(crate) mod earlier_car;
pub(crate) mod ending;
mod eviction;
pub(crate) mod fare;
mod guards;
mod heartbeat;
pub(crate) mod history;
mod learning;
pub mod mail;
mod memory;
pub(crate) mod motion;
pub mod notes;
pub(crate) mod openings;
pub(crate) mod other_cars;
pub(crate) mod outbox;
mod overdue;
mod overlap;
pub(crate) mod position;
pub(crate) mod possible;
mod progress;
mod reader_search;
mod restore;
mod riders_word;
pub mod route;
mod sending;
pub(crate) mod stall;
mod status;
mod taximeter;
mod track;
pub(crate) mod vehicle;
pub(crate) mod view;
mod waiting;
pub(crate) mod watch;

use hailmesh_types::{Role, StatementId, Timestamp};
use hailmesh_wire::RideState;

use crate::codes::Reason;
use crate::journal::{RideId, SlotRef};
use crate::tables::sorted::SortedMap;
use crate::view::{Choice, NoMatch};
use mail::Mail;
use notes::PreparedNotes;
use outbox::Outbox;

pub(crate) use agreement::Agreement;
pub(crate) use boarding_code::read_boarding_secret;
pub use boarding_code::write_boarding_secret;
pub(crate) use borrows::{MarketMut, OffersMut, RidesMut, RidesView};

/// A ride as its user follows it, over all slots that it took.
#[derive(Debug, Clone)]
pub(crate) struct Ride {
    pub(crate) role: Role,
    pub(crate) state: RideState,
    history: Vec<Step>,
    created: Timestamp,
    /// The slot that counts now, or the last one.
    pub(crate) slot: Option<SlotRef>,
    /// The REQUEST after which both sides name it.
    pub(crate) request: Option<StatementId>,
    pub(crate) asked: u32,
    pub(crate) settle_ms: Option<u64>,
    pub(crate) no_match: Option<NoMatch>,
    pub(crate) choice: Option<Choice>,
    /// While it has no car.
    pub(crate) refusal: Option<RateRefusal>,
}

/// A moment in the life of a ride.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// When the ride entered the state.
    pub at: Timestamp,
    /// The state that the ride entered.
    pub state: RideState,
    /// Why the ride entered the state, when that is not obvious. The journal keeps no reason.
    pub reason: Option<Reason>,
}

/// A driver refuses this rider for now (P20).
#[derive(Debug, Clone, Copy)]
pub(crate) struct RateRefusal {
    pub(crate) until: Timestamp,
    /// Whether the driver has named that time.
    pub(crate) is_told: bool,
}

impl Ride {
    /// A ride that was just asked for.
    fn begun(role: Role, at: Timestamp) -> Self {
        let state = RideState::Requested;
        Self {
            role,
            state,
            history: vec![Step { at, state, reason: None }],
            created: at,
            slot: None,
            request: None,
            asked: 0,
            settle_ms: None,
            no_match: None,
            choice: None,
            refusal: None,
        }
    }
}

/// The rides that a node remembers, with their agreements and all that is on its way to their other sides.
#[derive(Default)]
pub(crate) struct Rides {
    agreements: SortedMap<SlotRef, Agreement>,
    by_id: SortedMap<RideId, Ride>,
    outbox: Outbox,
    mail: Box<Mail>,
    prepared: Box<PreparedNotes>,
    /// The corrections that the present input has brought.
    heard_corrections: Vec<correction::HeardCorrection>,
    /// Until then a passenger that has ended its ride may still be in this driver's car.
    occupied_until: Option<Timestamp>,
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use ed25519_dalek::SigningKey;
    use hailmesh_types::PeerKey;
    use hailmesh_wire::Kind;

    use super::*;
    use crate::context::Context;
    use crate::journal::Record;
    use crate::output::Output;

    #[test]
    fn the_user_learns_each_new_state_of_a_ride_once() {
        let (mut rides, mut context) = (Rides::default(), Context::of_test(Some(Role::Rider)));
        let ride = rides.new_ride(Role::Rider, &mut context);
        for _ in 0..2 {
            rides.set_ride(ride, RideState::Expired, None, &mut context);
        }
        let states: Vec<_> = rides.get(&ride).unwrap().history.iter().map(|change| change.state).collect();
        assert_eq!(states, [RideState::Requested, RideState::Expired]);
        assert_eq!(context.outputs().len(), 2);
    }

    #[test]
    fn a_statement_that_has_arrived_is_not_repeated_and_no_output_waits_for_that_record() {
        let (mut rides, mut context) = (Rides::default(), Context::of_test(Some(Role::Rider)));
        let slot = SlotRef { key: SigningKey::from_bytes(&[1; 32]).verifying_key().into(), lane: 0, slot: 0 };
        let (statement, peer) = (StatementId::from_bytes([2; 32]), PeerKey::from_bytes([3; 32]));
        rides.outbox.put(
            slot,
            statement,
            Kind::Void,
            peer,
            Arc::from([4]),
            context.now(),
            &context.config().timers,
        );
        rides.note_delivered(&statement, &mut context);
        assert!(rides.outbox().next_due().is_none() && context.outputs().is_empty());
        context.flush();
        assert_eq!(context.outputs(), [Output::Persist(vec![Record::OutboxDone { statement }])]);
    }
}
