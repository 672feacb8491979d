//! One bound slot and all statements about it.

use std::any::Any;
use std::sync::{Arc, OnceLock};

use hailmesh_types::{
    Amount, Duration, GeoPoint, Hash, PeerKey, Private, PublicKey, Role, StatementId, Timestamp,
};
use hailmesh_wire::{
    Accept, Address, Body, Complete, Confirm, ContactCard, Cosign, Counter, Dispute, DriverOffer, DropPlace,
    EnRoute, Figures, Kind, MemberCard, MoneyNotes, Opening, Outcome, PassengerState, PickupPlace, Request,
    RideState, Signatures, Signed, VehicleCard, Verified, final_fare, tariff_of,
};

use super::departure::Departure;
use super::motion::Motion;
use super::route::Route;
use super::track::Track;
use super::waiting::Absences;
use crate::input::Origin;
use crate::journal::{Bound, Record, SecretPurpose, SlotRef};
use crate::matching::RIDE_MAX_M;
use crate::tables::rates::Bucket;
use crate::tables::sorted::SortedMap;
use crate::whereabouts::Seen;

/// How long a driver waits to hear where to come (P8.15).
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// What a rider has of the card of its driver.
#[derive(Debug, Clone, Default)]
pub(crate) enum CardState {
    #[default]
    Unasked,
    Asked(Timestamp),
    Known(Arc<MemberCard>),
    /// Another card has come. Asking again would only use up what a relay carries for the ride.
    Wrong,
}

/// A right boarding code that a rider's node has got.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RightCode {
    /// By the driver's clock.
    pub(crate) typed_at: Timestamp,
    pub(crate) heard_at: Timestamp,
}

/// A statement about a slot, in the order in which it was recorded.
#[derive(Debug, Clone)]
pub(crate) struct StoredStatement {
    pub(crate) kind: Kind,
    pub(crate) id: StatementId,
    pub(crate) own: bool,
    pub(crate) bytes: Arc<[u8]>,
    /// The `Signed` statement, once it has been read, if it is of a kind that most questions about a ride need.
    read: OnceLock<Option<Arc<dyn Any + Send + Sync>>>,
}

impl StoredStatement {
    pub(super) const fn new(kind: Kind, id: StatementId, own: bool, bytes: Arc<[u8]>) -> Self {
        Self { kind, id, own, bytes, read: OnceLock::new() }
    }
}

/// A STATUS has shown that both sides are in this state, and hold the same statements.
#[derive(Debug, Clone, Copy)]
pub(super) struct InStep {
    pub(super) state: RideState,
    pub(super) at: Timestamp,
}

/// How a slot ended.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ending {
    pub(crate) outcome: Outcome,
    pub(crate) shown: RideState,
    pub(crate) proof: Option<StatementId>,
    pub(crate) at: Timestamp,
}

/// A bound slot of this node: live, or ended and still remembered.
#[derive(Debug, Clone)]
pub(crate) struct Agreement {
    pub(crate) bound: Bound,
    pub(crate) addrs: Vec<Address>,
    /// From where the rider has asked this driver; none after a restart.
    pub(crate) asked_from: Option<Origin>,
    pub(crate) statements: Vec<StoredStatement>,
    pub(crate) offer: Verified<DriverOffer>,
    pub(crate) counter: Option<Verified<Counter>>,
    pub(crate) request: Verified<Request>,
    pub(crate) accept: Verified<Accept>,
    pub(crate) confirm: Option<Verified<Confirm>>,
    pub(crate) complete: Option<Verified<Complete>>,
    pub(crate) phase: RideState,
    pub(crate) wrong_codes: u8,
    /// The last BOARD_ASK with a wrong code: it counts once, however often it is repeated.
    pub(crate) wrong_ask: Option<StatementId>,
    /// None after a restart.
    pub(crate) right_code: Option<RightCode>,
    pub(crate) secrets: SortedMap<SecretPurpose, Private<Vec<u8>>>,
    /// The pickup among those, decoded on first use.
    pickup: OnceLock<Option<PickupPlace>>,
    pub(crate) firm_at: Option<Timestamp>,
    pub(crate) arrived_at: Option<Timestamp>,
    pub(crate) boarded_at: Option<Timestamp>,
    /// How far the car was from the pickup when its driver said ARRIVED, metres, if it was elsewhere.
    pub(crate) elsewhere_m: Option<u32>,
    /// Whether the car was elsewhere then, although it may have come since; false after a restart.
    pub(crate) was_elsewhere: bool,
    pub(super) absences: Absences,
    pub(crate) ended: Option<Ending>,
    /// When the other side was last heard.
    pub(crate) heard: Timestamp,
    pub(super) in_step: Option<InStep>,
    /// It is left if it says nothing for so long after the ACK (P8.15).
    pub(crate) silence_max: Duration,
    pub(crate) eta: Option<Duration>,
    /// The upper bound of the drive from the car's last position, which follows from the position before it.
    pub(crate) drive_max: Option<Duration>,
    /// Whether the rider has seen the car late, so that cancelling stays free (P9.5), or its driver has said so (P34.7).
    pub(crate) was_late: bool,
    /// Where the other side last said it was (P8.10).
    pub(crate) seen: Option<Seen>,
    /// Since when the car has said that it is only somewhere near there.
    pub(crate) hidden_since: Option<Timestamp>,
    /// A later position that it cannot have reached from there.
    pub(crate) jump: Option<Seen>,
    pub(crate) motion: Motion,
    /// How far the car of a next ride is past its earlier passenger's drop-off.
    pub(super) departure: Departure,
    pub(crate) track: Track,
    /// When this node last sent its position to the other side, and that position.
    pub(crate) shared_position: Option<(Timestamp, Seen)>,
    /// Whether it has said with that position that the car is only somewhere near there.
    pub(crate) has_shared_hidden: bool,
    /// Positions that the other side may send.
    pub(crate) positions: Bucket,
    /// When the last EN_ROUTE was signed, by this driver or that of this rider.
    pub(crate) en_route_at: Option<Timestamp>,
    /// A place was opened that the driver has not compared with the REQUEST yet (P9.8).
    pub(crate) has_new_place: bool,
    pub(crate) card: CardState,
    /// Whether an issuer of this rider vouches for the driver; false after a restart.
    pub(crate) is_driver_vouched: bool,
    pub(crate) route: Route,
    /// The rider's user has been told that the driver is revoked (P27.6).
    pub(crate) has_warned_of_revocation: bool,
    /// What follows from the notes: all about money, and the rider's last word on its passenger with the time of that.
    pub(crate) money: MoneyNotes,
    pub(crate) riders_word: Option<(PassengerState, Timestamp)>,
    /// Whether the driver has named a nearer car (P37.2).
    pub(crate) is_fee_waived: bool,
    /// How many phrases and texts of the other side the journal has.
    pub(crate) messages_heard: u8,
    /// Whether the user has been asked if the ride is over; false after a restart.
    pub(crate) has_asked_if_over: bool,
}

/// The fault in the stored statements of a slot.
pub(crate) type Missing = &'static str;

impl Agreement {
    /// An agreement from its binding record and the statements that made it.
    pub(crate) fn new(
        bound: Bound,
        offer: Verified<DriverOffer>,
        counter: Option<Verified<Counter>>,
        request: Verified<Request>,
        accept: Verified<Accept>,
    ) -> Self {
        let phase = match bound.role {
            Role::Driver => RideState::Held,
            Role::Rider => RideState::Committed,
        };
        let eta = Some(accept.body().eta);
        let addrs = match bound.role {
            Role::Driver => Vec::new(),
            Role::Rider => offer.body().addrs.clone(),
        };
        Self {
            heard: bound.at,
            in_step: None,
            silence_max: SILENCE_MAX,
            bound,
            addrs,
            asked_from: None,
            statements: Vec::new(),
            offer,
            counter,
            request,
            accept,
            confirm: None,
            complete: None,
            phase,
            wrong_codes: 0,
            wrong_ask: None,
            right_code: None,
            was_elsewhere: false,
            absences: Absences::default(),
            secrets: SortedMap::new(),
            pickup: OnceLock::new(),
            firm_at: None,
            arrived_at: None,
            boarded_at: None,
            elsewhere_m: None,
            ended: None,
            eta,
            drive_max: None,
            was_late: false,
            seen: None,
            hidden_since: None,
            jump: None,
            motion: Motion::default(),
            departure: Departure::default(),
            track: Track::default(),
            shared_position: None,
            has_shared_hidden: false,
            positions: Bucket::default(),
            en_route_at: None,
            has_new_place: false,
            card: CardState::Unasked,
            is_driver_vouched: false,
            route: Route::default(),
            has_warned_of_revocation: false,
            money: MoneyNotes::default(),
            riders_word: None,
            is_fee_waived: false,
            messages_heard: 0,
            has_asked_if_over: false,
        }
    }

    /// An agreement from the records of its slot.
    pub(crate) fn restore(
        bound: Bound,
        statements: Vec<StoredStatement>,
        signatures: &dyn Signatures,
    ) -> Result<Self, Missing> {
        let offer =
            last_of(&statements, Kind::DriverOffer, signatures)?.ok_or("the DRIVER_OFFER is missing")?;
        let request = last_of(&statements, Kind::Request, signatures)?.ok_or("the REQUEST is missing")?;
        let accept = last_of(&statements, Kind::Accept, signatures)?.ok_or("the ACCEPT is missing")?;
        let mut agreement =
            Self::new(bound, offer, last_of(&statements, Kind::Counter, signatures)?, request, accept);
        // The first: one that came later contradicts it and counts for nothing (P6.9).
        let confirm = statements.iter().find(|stored| stored.kind == Kind::Confirm);
        agreement.confirm = confirm.map(|stored| verified(stored, signatures)).transpose()?;
        let cosign = statements.iter().find(|stored| stored.kind == Kind::Cosign);
        let cosign = cosign.map(|stored| verified::<Cosign>(stored, signatures)).transpose()?;
        agreement.complete = match cosign.and_then(|cosign| find(&statements, &cosign.body().complete_id)) {
            // The final fare is the one that both signed first, not the last proposal (P6.17).
            Some(cosigned) => Some(verified(cosigned, signatures)?),
            None => last_of(&statements, Kind::Complete, signatures)?,
        };
        if let Some(en_route) = last_of::<EnRoute>(&statements, Kind::EnRoute, signatures)? {
            (agreement.eta, agreement.en_route_at) =
                (Some(en_route.body().eta), Some(en_route.body().issued));
        }
        agreement.statements = statements;
        Ok(agreement)
    }

    pub(crate) fn slot(&self) -> SlotRef {
        self.bound.slot
    }

    pub(crate) fn role(&self) -> Role {
        self.bound.role
    }

    pub(crate) fn other_role(&self) -> Role {
        if self.role() == Role::Driver { Role::Rider } else { Role::Driver }
    }

    pub(crate) fn counterparty(&self) -> PublicKey {
        self.bound.counterparty
    }

    pub(crate) fn peer(&self) -> PeerKey {
        self.bound.peer
    }

    pub(crate) fn is_firm(&self) -> bool {
        self.firm_at.is_some() && self.ended.is_none()
    }

    /// Whether this side's ride has reached that phase. [`Agreement::boarding`] says who is in the car.
    pub(crate) fn is_in_progress(&self) -> bool {
        self.phase == RideState::InProgress
    }

    /// The state that the user sees.
    pub(crate) fn state(&self) -> RideState {
        if self.is_ending_unknown() {
            return RideState::Unknown;
        }
        self.ended.map_or(self.phase, |ended| ended.shown)
    }

    /// Adds a statement and returns the record that makes it durable; none if it is there already.
    pub(crate) fn note<T: Body>(&mut self, statement: &Verified<T>, own: bool) -> Option<Record> {
        self.note_bytes(T::KIND, statement.id(), own, statement.bytes())
    }

    pub(crate) fn note_bytes(
        &mut self,
        kind: Kind,
        id: StatementId,
        own: bool,
        bytes: &Arc<[u8]>,
    ) -> Option<Record> {
        if self.knows(&id) {
            return None;
        }
        let bytes = Arc::clone(bytes);
        self.statements.push(StoredStatement::new(kind, id, own, Arc::clone(&bytes)));
        Some(Record::Statement { slot: self.slot(), kind, id, own, bytes })
    }

    /// Whether this statement is stored.
    pub(crate) fn knows(&self, id: &StatementId) -> bool {
        self.statements.iter().any(|stored| stored.id == *id)
    }

    /// How many statements of a kind the other side has made (P20).
    pub(crate) fn count_heard(&self, kind: Kind) -> usize {
        self.statements.iter().filter(|stored| stored.kind == kind && !stored.own).count()
    }

    /// Keeps a secret and returns the record that makes it durable.
    pub(crate) fn keep(&mut self, purpose: SecretPurpose, bytes: Vec<u8>) -> Record {
        let bytes = Private(bytes);
        self.secrets.insert(purpose, bytes.clone());
        Record::Secret { slot: self.slot(), purpose, bytes }
    }

    /// The latest statement of a kind and side.
    pub(crate) fn last_statement(&self, kind: Kind, own: bool) -> Option<&StoredStatement> {
        self.statements.iter().rev().find(|stored| stored.kind == kind && stored.own == own)
    }

    /// The stars in the other side's RATING, which counts only for a completed ride (P8.12).
    pub(crate) fn stars_received(&self) -> Option<u8> {
        let rating = self.last_statement(Kind::Rating, false).and_then(decoded::<hailmesh_wire::Rating>)?;
        (self.state() == RideState::Completed).then_some(rating.body().stars)
    }

    /// This node's statement that ended the slot: VOID of a driver, RELEASE or COSIGN of a rider.
    pub(crate) fn own_end(&self) -> Option<&StoredStatement> {
        let kinds: &[Kind] = match self.role() {
            Role::Driver => &[Kind::Void],
            Role::Rider => &[Kind::Release, Kind::Cosign],
        };
        self.statements.iter().rev().find(|stored| stored.own && kinds.contains(&stored.kind))
    }

    /// Own statements from the binding on, in order: what STATUS counts (P8.8).
    pub(crate) fn own_statements(&self) -> impl DoubleEndedIterator<Item = &StoredStatement> {
        self.statements.iter().filter(|stored| {
            let preliminary = [Kind::DriverOffer, Kind::Request, Kind::Counter];
            stored.own && !preliminary.contains(&stored.kind)
        })
    }

    /// The COMPLETEs that this side signed, in order.
    pub(crate) fn completes(&self) -> Vec<StatementId> {
        self.own_statements().filter(|stored| stored.kind == Kind::Complete).map(|stored| stored.id).collect()
    }

    /// A COMPLETE of this agreement, either side's.
    pub(crate) fn complete_by_id(
        &self,
        id: &StatementId,
        signatures: &dyn Signatures,
    ) -> Option<Verified<Complete>> {
        find(&self.statements, id).and_then(|stored| verified(stored, signatures).ok())
    }

    /// The last statement of the other side that a STATUS counts.
    pub(crate) fn last_heard(&self) -> Option<&StoredStatement> {
        self.statements.iter().rev().find(|stored| !stored.own && stored.kind != Kind::Status)
    }

    /// The opening kept under a purpose.
    pub(crate) fn opening(&self, purpose: SecretPurpose) -> Option<Opening> {
        let bytes = self.secrets.get(&purpose)?.expose();
        let (salt, content) = bytes.split_at_checked(32)?;
        Some(Opening { salt: salt.try_into().ok()?, content: content.to_vec() })
    }

    pub(crate) fn boarding_secret(&self) -> Option<[u8; 16]> {
        self.secrets.get(&SecretPurpose::Boarding)?.expose().as_slice().try_into().ok()
    }

    /// Hash that a boarding secret must have.
    pub(crate) fn board_hash(&self) -> Option<Hash> {
        self.confirm.as_ref().map(|confirm| confirm.body().board_hash)
    }

    /// The exact pickup as opened to, or by, this node.
    pub(crate) fn pickup(&self) -> Option<&PickupPlace> {
        self.secrets.get(&SecretPurpose::Pickup)?;
        self.pickup
            .get_or_init(|| PickupPlace::from_opening(&self.opening(SecretPurpose::Pickup)?).ok())
            .as_ref()
    }

    /// The car, as opened to, or by, this node.
    pub(crate) fn vehicle(&self) -> Option<VehicleCard> {
        VehicleCard::from_opening(&self.opening(SecretPurpose::Vehicle)?).ok()
    }

    /// Who waits at the pickup, as opened to, or by, this node.
    pub(crate) fn contact(&self) -> Option<ContactCard> {
        ContactCard::from_opening(&self.opening(SecretPurpose::Contact)?).ok()
    }

    /// The exact destination in force: that of a change, or as opened to, or by, this node.
    pub(crate) fn destination(&self) -> Option<GeoPoint> {
        if self.change_id().is_some() {
            return self.changed_destination().map(|to| to.point.0);
        }
        Some(DropPlace::from_opening(&self.opening(SecretPurpose::Drop)?).ok()?.point)
    }

    /// What the driver claims for a ride that ends after boarding without the rider's signature (P9.5). That is the bill
    /// without its extras, which only the rider's signature can add. A taximeter's ride without a bill has no claim.
    pub(crate) fn fare_to_claim(&self, now: Timestamp, here: Option<&Seen>) -> Amount {
        let step = self.request.body().ext.cash_step();
        let billed = self.complete.as_ref().map(|bill| {
            let (total, parts) = (bill.body().total, self.parts(bill.body()));
            if parts.extra.amount == Amount::ZERO {
                return total;
            }
            // What rounding has taken off a total with extras is no discount on the fare.
            let before_discount = total.checked_add(parts.discount.amount).unwrap_or(total);
            let discount = step.round(before_discount).saturating_sub(total);
            step.round(before_discount.saturating_sub(parts.extra.amount).saturating_sub(discount))
        });
        if self.is_by_taximeter() {
            return billed.unwrap_or_default();
        }
        self.fare_so_far(now, here).min(billed.unwrap_or(Amount::MAX))
    }

    /// The fare and the waiting as agreed. Of a ride by the meter without a bill the time counts, and how far the car
    /// has driven.
    pub(crate) fn fare_so_far(&self, now: Timestamp, here: Option<&Seen>) -> Amount {
        let bill = self.complete.as_ref().map(|complete| complete.body());
        let on_board = || self.boarded_at.map_or(Duration::ZERO, |at| Duration::between(at, now));
        let figures = Figures {
            dist: bill.map_or_else(|| self.driven_m(here), |bill| bill.dist),
            ride_time: bill.map_or_else(on_board, |bill| bill.ride_time),
            wait: self.billed_wait(),
        };
        let (request, accept) = &self.terms();
        let fare = tariff_of(self.offer.body()).and_then(|tariff| {
            final_fare(tariff, request, accept, self.counter.is_some(), figures, Amount::ZERO).ok()
        });
        fare.map_or(Amount::ZERO, |fare| fare.total)
    }

    /// How far the car has driven since boarding, metres. The straight line from the pickup outlasts a restart.
    pub(crate) fn driven_m(&self, here: Option<&Seen>) -> u32 {
        let here = here.filter(|here| self.boarded_at.is_some_and(|at| here.at > at));
        let away_m =
            here.zip(self.pickup()).map_or(0.0, |(here, pickup)| pickup.point.distance_m(here.point.0));
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "at most a ride's length"
        )]
        let driven_m = away_m.max(self.track.length_m()).min(RIDE_MAX_M.into()) as u32;
        driven_m
    }

    /// The disputes of one side.
    pub(crate) fn disputes(&self, own: bool) -> impl Iterator<Item = Signed<Dispute>> {
        let of_side = move |stored: &&StoredStatement| stored.kind == Kind::Dispute && stored.own == own;
        self.statements.iter().filter(of_side).filter_map(decoded)
    }

    /// Whether this side has disputed the ride.
    pub(crate) fn has_own_dispute(&self) -> bool {
        self.disputes(true).next().is_some()
    }

    /// Whether the rider has declined the driver's last bill.
    pub(crate) fn is_declined(&self) -> bool {
        let bill = self.complete.as_ref().map(|complete| complete.id());
        let mut disputes = self.disputes(self.role() == Role::Rider);
        bill.is_some_and(|bill| disputes.any(|dispute| dispute.body().about == bill))
    }

    /// Whether the driver has sent a bill, even one that it has withdrawn.
    pub(crate) fn was_billed(&self) -> bool {
        self.statements.iter().any(|stored| stored.kind == Kind::Complete)
    }

    /// Whether the rider has signed a bill.
    pub(crate) fn is_cosigned(&self) -> bool {
        self.statements.iter().any(|stored| stored.kind == Kind::Cosign)
    }

    /// Whether the car has reached the pickup, as far as this side can tell.
    pub(crate) fn is_car_there(&self) -> bool {
        self.arrived_at.is_some() && self.elsewhere_m.is_none()
    }

    /// Whether the other side has said nothing since the ACK.
    pub(crate) fn is_unheard(&self) -> bool {
        self.firm_at.is_some_and(|at| self.heard <= at)
    }

    /// The driver's final fare.
    pub(crate) fn total(&self) -> Option<Amount> {
        self.complete.as_ref().map(|complete| complete.body().total)
    }
}

/// Opening bytes as a secret holds them: salt, then content.
pub(crate) fn opening_bytes(opening: &Opening) -> Vec<u8> {
    let mut bytes = opening.salt.to_vec();
    bytes.extend_from_slice(&opening.content);
    bytes
}

/// A stored statement, whose signature was checked when it came in.
pub(crate) fn decoded<T: Body + Send + Sync + 'static>(stored: &StoredStatement) -> Option<Signed<T>> {
    let decode = || Signed::<T>::decode(Arc::clone(&stored.bytes)).ok();
    if stored.kind != T::KIND || !matches!(T::KIND, Kind::Void | Kind::Release | Kind::EnRoute) {
        return decode();
    }
    stored.read.get_or_init(|| Some(Arc::new(decode()?))).as_ref()?.downcast_ref().cloned()
}

fn last_of<T: Body>(
    statements: &[StoredStatement],
    kind: Kind,
    signatures: &dyn Signatures,
) -> Result<Option<Verified<T>>, Missing> {
    statements
        .iter()
        .rev()
        .find(|stored| stored.kind == kind)
        .map(|stored| verified(stored, signatures))
        .transpose()
}

fn find<'s>(statements: &'s [StoredStatement], id: &StatementId) -> Option<&'s StoredStatement> {
    statements.iter().find(|stored| stored.id == *id)
}

fn verified<T: Body>(stored: &StoredStatement, signatures: &dyn Signatures) -> Result<Verified<T>, Missing> {
    let read = Verified::from_own_journal(Arc::clone(&stored.bytes), signatures);
    read.ok().filter(|statement| statement.id() == stored.id).ok_or("a stored statement does not verify")
}
