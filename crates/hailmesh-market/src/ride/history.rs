//! Rides read from their records: after a restart, or from the store when memory has forgotten
//! them.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_types::{NetworkName, Private, Role, Timestamp};
use hailmesh_wire::{RideState, Signatures};

use super::Step;
use super::agreement::{Agreement, CardState, Ending, Missing, StoredStatement};
use super::details::RideDetails;
use super::notes::{RideNotes, notes_of};
use super::other_cars::{OtherCar, car_with_passenger};
use super::route::Itinerary;
use super::vehicle::vouched;
use super::view::RideView;
use super::view::{receipt_of, view_of};
use super::{Ride, Rides};
use crate::coop::Vouched;
use crate::journal::{Bound, Record, RecoverError, RideId, SecretPurpose, SlotRef};

/// A ride that is in the store, read back from the records of all its slots.
#[derive(Debug)]
pub struct StoredRide {
    ride: RideId,
    entry: Ride,
    /// The car that the ride shows, and its others.
    agreement: Agreement,
    other_cars: Vec<OtherCar>,
}

impl StoredRide {
    /// A ride from the records of its slots, in the order described at [`Record`];
    /// nothing when there are none. The statements are checked with `signatures`, those of
    /// the marketplace that wrote them.
    ///
    /// # Errors
    /// [`RecoverError::Damaged`] when the records do not make a ride.
    pub fn read(records: Vec<Record>, signatures: &dyn Signatures) -> Result<Option<Self>, RecoverError> {
        let mut drafts: BTreeMap<SlotRef, Draft> = BTreeMap::new();
        let mut order: Vec<SlotRef> = Vec::new();
        for record in records {
            if let Record::Bound(bound) = &record {
                order.push(bound.slot);
            }
            add_to_draft(&mut drafts, record);
        }
        let mut found: Option<(RideId, Ride)> = None;
        let mut cars = Vec::new();
        for slot in order {
            let Some(draft) = drafts.remove(&slot) else { continue };
            let (agreement, steps) = restore_agreement(slot, draft, signatures)?;
            let (ride, role, at) = (agreement.bound.ride, agreement.role(), agreement.bound.at);
            let mut entry = match found {
                Some((_, entry)) => entry,
                None => Ride::begun(role, made(ride, at)),
            };
            entry.went_on(&agreement, &steps);
            found = Some((ride, entry));
            cars.push(agreement);
        }
        let Some((ride, mut entry)) = found else { return Ok(None) };
        let shown = if entry.state.is_over() { car_with_passenger(cars.iter()) } else { cars.last() };
        let Some(agreement) = shown.cloned() else { return Ok(None) };
        entry.show_car(&agreement);
        let others = cars.iter().filter(|car| car.firm_at.is_some() && car.slot() != agreement.slot());
        let other_cars = others.map(|car| car.as_other_car()).collect();
        Ok(Some(Self { ride, entry, agreement, other_cars }))
    }

    /// The ride as its user sees it.
    #[must_use]
    pub fn view(&self) -> RideView {
        let details = RideDetails { other_cars: self.other_cars.clone(), ..self.agreement.details() };
        RideView { details, ..view_of(self.ride, &self.entry, Some(&self.agreement)) }
    }

    /// The ride's notes.
    #[must_use]
    pub fn notes(&self) -> RideNotes {
        notes_of(&self.agreement, false, |_| false)
    }

    /// The ride's stops and its last change.
    #[must_use]
    pub fn itinerary(&self) -> Itinerary {
        self.agreement.itinerary()
    }

    /// What an issuer vouched for about the ride's driver.
    #[must_use]
    pub fn vouched(&self) -> Option<Vouched> {
        vouched(&self.agreement)
    }

    /// The ride's receipt as a file (P10), without openings; none when nothing was agreed.
    ///
    /// The driver's certificates are in it if the offer of the ride carried them (P13.10).
    #[must_use]
    pub fn receipt(&self, network: &NetworkName) -> Option<Vec<u8>> {
        let certs = self.agreement.offer.body().certs.iter();
        receipt_of(&self.agreement, network, certs.map(|cert| Arc::from(cert.as_slice())).collect())
    }
}

/// When a ride began, from its id.
pub(crate) fn made(ride: RideId, bound: Timestamp) -> Timestamp {
    ride.made().unwrap_or(bound).min(bound)
}

impl Ride {
    /// Adds what the records of one more slot say, in the order of time.
    pub(crate) fn went_on(&mut self, agreement: &Agreement, steps: &[(RideState, Timestamp)]) {
        let bound = match agreement.role() {
            Role::Driver => RideState::Held,
            Role::Rider => RideState::Committed,
        };
        // A slot before this one ended, and the ride went on with a new search (P7.21).
        if self.slot.is_some()
            && let Some(step) = self.history.last_mut()
        {
            step.state = RideState::Requested;
        }
        let firm = agreement.firm_at.map(|at| (RideState::Firm, at));
        let ended = agreement.ended.map(|ended| (agreement.state(), ended.at));
        let mut last = None;
        for (state, at) in
            [(bound, agreement.bound.at)].into_iter().chain(firm).chain(steps.iter().copied()).chain(ended)
        {
            // A count of wrong codes repeats the phase it happened in.
            if last != Some(state) {
                self.history.push(Step { at, state, reason: None });
            }
            last = Some(state);
        }
        self.history.sort_by_key(|step| step.at);
        self.state = agreement.state();
        self.slot = Some(agreement.slot());
        self.request = Some(agreement.bound.request);
        self.asked = self.asked.max(1);
        self.settle_ms = match (agreement.firm_at, agreement.role()) {
            (Some(firm_at), Role::Rider) => Some(firm_at.millis_since(agreement.request.body().issued)),
            _ => self.settle_ms,
        };
    }
}

/// What the records say of one slot.
#[derive(Default)]
pub(crate) struct Draft {
    bound: Option<Bound>,
    statements: Vec<StoredStatement>,
    secrets: Vec<(SecretPurpose, Private<Vec<u8>>)>,
    firm: Option<Timestamp>,
    steps: Vec<(RideState, Timestamp)>,
    wrong_codes: u8,
    ended: Option<Ending>,
}

/// Adds a record of a slot; other records change nothing.
pub(crate) fn add_to_draft(drafts: &mut BTreeMap<SlotRef, Draft>, record: Record) {
    match record {
        Record::Bound(bound) => {
            let slot = bound.slot;
            drafts.entry(slot).or_default().bound = Some(bound);
        }
        Record::Peer { slot, peer } => {
            if let Some(bound) = drafts.entry(slot).or_default().bound.as_mut() {
                bound.peer = peer;
            }
        }
        Record::Firm { slot, at } => drafts.entry(slot).or_default().firm = Some(at),
        Record::Progress { slot, phase, wrong_codes, at } => {
            let draft = drafts.entry(slot).or_default();
            draft.wrong_codes = wrong_codes;
            if draft.steps.last().is_none_or(|(last, _)| *last != phase) {
                draft.steps.push((phase, at));
            }
        }
        Record::Ended { slot, outcome, shown, proof, at } => {
            drafts.entry(slot).or_default().ended = Some(Ending { outcome, shown, proof, at });
        }
        Record::Statement { slot, kind, id, own, bytes } => {
            let stored = StoredStatement::new(kind, id, own, bytes);
            drafts.entry(slot).or_default().statements.push(stored);
        }
        Record::Secret { slot, purpose, bytes } => {
            drafts.entry(slot).or_default().secrets.push((purpose, bytes));
        }
        Record::Key(_)
        | Record::KeyErased { .. }
        | Record::SeqReserved { .. }
        | Record::OutboxPut { .. }
        | Record::OutboxDone { .. }
        | Record::Evidence { .. }
        | Record::Ban { .. } => {}
    }
}

/// An agreement from what the records say of its slot, and the phases it went through.
pub(crate) fn restore_agreement(
    slot: SlotRef,
    draft: Draft,
    signatures: &dyn Signatures,
) -> Result<(Agreement, Vec<(RideState, Timestamp)>), RecoverError> {
    let damaged =
        |what: Missing| RecoverError::Damaged { slot: slot.slot, key: format!("{:?}", slot.key), what };
    let bound = draft.bound.ok_or_else(|| damaged("its binding is missing"))?;
    let mut agreement = Agreement::restore(bound, draft.statements, signatures).map_err(damaged)?;
    for (purpose, bytes) in draft.secrets {
        agreement.secrets.insert(purpose, bytes);
    }
    agreement.firm_at = draft.firm;
    if draft.firm.is_some() {
        agreement.phase = RideState::Firm;
    }
    for (phase, when) in &draft.steps {
        agreement.phase = *phase;
        // A boarding that was taken back leads to an earlier phase again.
        agreement.boarded_at = (*phase == RideState::InProgress).then_some(*when);
        if *phase == RideState::Arrived {
            agreement.arrived_at.get_or_insert(*when);
        }
    }
    agreement.restore_arrival();
    agreement.restore_notes();
    agreement.wrong_codes = draft.wrong_codes;
    agreement.ended = draft.ended;
    agreement.heard = draft.ended.map_or(agreement.heard, |ended| ended.at);
    agreement.correct_end();
    if agreement.role() == Role::Driver
        && let Some(place) = agreement.pickup()
    {
        agreement.addrs = place.addrs.clone();
    }
    Ok((agreement, draft.steps))
}

impl Rides {
    pub(crate) fn forget_contacts(&mut self, rides: &[RideId]) {
        for agreement in self.agreements.values_mut() {
            if agreement.ended.is_some() && rides.contains(&agreement.bound.ride) {
                agreement.secrets.remove(&SecretPurpose::of_counterparty(agreement.role()));
                agreement.secrets.remove(&SecretPurpose::Contact);
                agreement.secrets.remove(&SecretPurpose::PersonalNotes);
                agreement.card = CardState::Unasked;
                agreement.restore_notes();
            }
        }
    }
}
