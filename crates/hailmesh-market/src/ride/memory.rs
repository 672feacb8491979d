//! The rides and agreements that a node keeps in memory, and how they are found.

use hailmesh_types::{AgreementId, PeerKey, Role, StatementId, Timestamp};
use hailmesh_wire::RideState;

use super::Step;
use super::mail::{MAIL_PERIOD, MAIL_RIDES_MAX};
use super::outbox::Outbox;
use super::{Agreement, Ride, Rides};
use crate::codes::{Reason, Refusal};
use crate::context::Context;
use crate::journal::{RideId, SlotRef};
use crate::matching::desk_pickup_at;
use crate::update::Update;

/// Rides remembered in memory; the oldest that are over go first.
const RIDES_MAX: usize = 1_024;
/// Ended agreements remembered in memory, for late statements and receipts, beside those that have mail.
const AGREEMENTS_MAX: usize = 512;

impl Rides {
    pub(crate) fn agreement(&self, slot: &SlotRef) -> Option<&Agreement> {
        self.agreements.get(slot)
    }

    pub(crate) fn agreement_mut(&mut self, slot: &SlotRef) -> Option<&mut Agreement> {
        self.agreements.get_mut(slot)
    }

    /// The agreement that counts now for a ride, or its last one.
    pub(crate) fn agreement_of(&self, ride: RideId) -> Option<&Agreement> {
        self.agreements.get(&self.by_id.get(&ride)?.slot?)
    }

    pub(crate) fn agreements(&self) -> impl DoubleEndedIterator<Item = &Agreement> + Clone {
        self.agreements.values()
    }

    pub(crate) fn slots(&self) -> impl Iterator<Item = &SlotRef> {
        self.agreements.keys()
    }

    pub(crate) fn get(&self, ride: &RideId) -> Option<&Ride> {
        self.by_id.get(ride)
    }

    pub(crate) fn get_mut(&mut self, ride: &RideId) -> Option<&mut Ride> {
        self.by_id.get_mut(ride)
    }

    pub(crate) fn contains(&self, ride: &RideId) -> bool {
        self.by_id.contains_key(ride)
    }

    /// All rides, the oldest first.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (&RideId, &Ride)> {
        self.by_id.iter()
    }

    pub(crate) const fn outbox(&self) -> &Outbox {
        &self.outbox
    }

    /// Adds a state to a ride's history and tells the user.
    pub(crate) fn set_ride(
        &mut self,
        ride: RideId,
        state: RideState,
        reason: Option<Reason>,
        context: &mut Context,
    ) {
        let counted = state.is_over().then(|| self.counted_car(ride)).flatten();
        let counted = counted.map(|car| (car.slot(), car.bound.request, car.state()));
        let Some(entry) = self.by_id.get_mut(&ride) else { return };
        // A ride that is over shows the car that had the passenger.
        let (state, reason) = match counted {
            Some((slot, request, state)) if entry.slot != Some(slot) => {
                entry.slot = Some(slot);
                entry.request = Some(request);
                (state, Some(Reason::OtherCarCounts))
            }
            Some((.., RideState::Completed)) => (RideState::Completed, reason),
            Some((.., RideState::Unknown)) => (RideState::Unknown, Some(Reason::JournalRestored)),
            _ => (state, reason),
        };
        // A trip begins when its code is typed, which may be long before the answer.
        let agreement = entry.slot.and_then(|slot| self.agreements.get(&slot));
        let is_boarding = state == RideState::InProgress && entry.state != state;
        let at = agreement
            .and_then(|agreement| agreement.boarded_at)
            .filter(|_| is_boarding)
            .unwrap_or(context.now());
        if entry.state == state && reason.is_none() {
            return;
        }
        entry.state = state;
        entry.history.push(Step { at, state, reason: reason.clone() });
        let role = entry.role;
        context.tell(Update::Ride { ride, role, state, reason });
    }

    pub(crate) fn new_ride(&mut self, role: Role, context: &mut Context) -> RideId {
        let random = u128::from_le_bytes(context.random());
        self.begin_ride(RideId::new(context.now(), random), role, context)
    }

    pub(crate) fn begin_ride(&mut self, ride: RideId, role: Role, context: &mut Context) -> RideId {
        self.add_ride(ride, role, context.now());
        context.tell(Update::Ride { ride, role, state: RideState::Requested, reason: None });
        ride
    }

    pub(crate) fn add_ride(&mut self, ride: RideId, role: Role, at: Timestamp) {
        self.keep_ride(ride, Ride::begun(role, at));
    }

    fn keep_ride(&mut self, ride: RideId, entry: Ride) {
        self.by_id.insert(ride, entry);
        if self.by_id.len() > RIDES_MAX {
            let over = self.by_id.iter().find(|(_, ride)| ride.state.is_over()).map(|(id, _)| *id);
            if let Some(id) = over {
                self.by_id.remove(&id);
            }
        }
    }

    /// Copies the rides that have ended without an agreement, or in a further search after one.
    pub(crate) fn take_over_ended_searches(&mut self, earlier: &Self) {
        for (id, ride) in earlier.iter().filter(|(_, ride)| ride.state.is_over()) {
            // The journal decides on every agreement.
            let stored = self.get(id);
            let is_unbound = ride.slot.is_none() && stored.is_none();
            let has_searched_on = ride.no_match.is_some()
                && stored.is_some_and(|stored| stored.state.is_over() && stored.slot == ride.slot);
            if is_unbound || has_searched_on {
                self.keep_ride(*id, ride.clone());
            }
        }
    }

    /// Adds an agreement, and forgets the oldest ended ones that memory has no room for. The store still has them.
    pub(crate) fn add_agreement(&mut self, agreement: Agreement, context: &Context) {
        self.agreements.insert(agreement.slot(), agreement);
        if self.agreements.len() > AGREEMENTS_MAX {
            self.forget_oldest(false, AGREEMENTS_MAX, context);
            self.forget_oldest(true, MAIL_RIDES_MAX, context);
        }
    }

    /// Keeps so many of the ended agreements that have mail, or of those that have none.
    fn forget_oldest(&mut self, has_mail: bool, kept: usize, context: &Context) {
        let alike = self
            .agreements
            .values()
            .filter(|agreement| agreement.has_mail(context.now(), MAIL_PERIOD) == has_mail);
        let mut ended: Vec<_> =
            alike.filter_map(|agreement| Some((agreement.ended?.at, agreement.slot()))).collect();
        let Some(excess) = ended.len().checked_sub(kept) else { return };
        let (oldest, ..) = ended.select_nth_unstable(excess);
        for (_, slot) in oldest {
            self.agreements.remove(slot);
        }
    }

    /// The slots of the firm rides. After a frame a desk looks only at those with its sender, or each frame would cost
    /// as much as all its rides.
    pub(crate) fn firm_slots(&self, sender: Option<PeerKey>) -> Vec<SlotRef> {
        let is_apart = |agreement: &Agreement| {
            sender.is_some_and(|peer| peer != agreement.peer())
                && desk_pickup_at(agreement.request.body()).is_some()
        };
        self.agreements
            .values()
            .filter(|agreement| agreement.is_firm() && !is_apart(agreement))
            .map(Agreement::slot)
            .collect()
    }

    pub(crate) fn slot_by_accept(&self, accept: &StatementId) -> Option<SlotRef> {
        self.agreements.values().find(|agreement| agreement.bound.accept == *accept).map(Agreement::slot)
    }

    pub(crate) fn slot_by_agreement(&self, agreement: &AgreementId) -> Option<SlotRef> {
        self.agreements.values().find(|known| known.bound.agreement == *agreement).map(Agreement::slot)
    }

    /// The slot of a ride that a command is about.
    pub(crate) fn slot_of_ride(&self, ride: RideId) -> Result<SlotRef, Refusal> {
        let entry = self.by_id.get(&ride).ok_or(Refusal::UnknownRide { ride })?;
        let live = entry.slot.filter(|slot| self.agreements.contains_key(slot));
        live.ok_or_else(|| self.wrong_state(ride, &[RideState::Firm]))
    }

    /// The same for a firm ride in one of these phases.
    pub(crate) fn firm_slot(&self, ride: RideId, phases: &[RideState]) -> Result<SlotRef, Refusal> {
        let slot = self.slot_of_ride(ride).map_err(|error| match error {
            Refusal::WrongState { .. } | Refusal::StepMissing { .. } => self.wrong_state(ride, phases),
            other => other,
        })?;
        match self.agreements.get(&slot) {
            Some(agreement) if agreement.is_firm() && phases.contains(&agreement.phase) => Ok(slot),
            _ => Err(self.wrong_state(ride, phases)),
        }
    }

    /// What people call a ride (P8.13), or its id before it has a name.
    pub(crate) fn name_of(&self, ride: RideId) -> String {
        let request = self.by_id.get(&ride).and_then(|entry| entry.request);
        request.map_or_else(|| ride.to_string(), |request| request.spoken())
    }

    pub(crate) fn wrong_state(&self, ride: RideId, allowed: &[RideState]) -> Refusal {
        match self.by_id.get(&ride) {
            Some(entry) => Refusal::of_state(ride, entry.state, allowed.to_vec()),
            None => Refusal::UnknownRide { ride },
        }
    }
}
