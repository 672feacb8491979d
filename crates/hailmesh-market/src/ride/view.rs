//! A ride as its user sees it, and its receipt.

use std::sync::Arc;

use hailmesh_types::{
    AgreementId, Amount, Currency, Duration, GeoPoint, NetworkName, Private, PublicKey, Role, Tariff,
    Timestamp,
};
use hailmesh_wire::{
    Dispute, Kind, Outcome, Purpose, Receipt, RideAccount, RideState, VehicleCard, tariff_of,
};

use super::agreement::{Agreement, StoredStatement};
use super::boarding_code::write_boarding_secret;
use super::details::RideDetails;
use super::{Ride, RidesView, Step};
use crate::codes::{Objection, Reason};
use crate::input::Origin;
use crate::journal::{RideId, SecretPurpose};
use crate::view::{Choice, NoMatch, Wanted};

/// One ride as its user sees it.
#[derive(Debug, Clone, PartialEq)]
pub struct RideView {
    /// The ride's id on this node; the other side has another one.
    pub ride: RideId,
    /// The ride's name on both sides, such as `amber-otter`, from the moment at which they know of
    /// each other (P8.13).
    pub name: Option<String>,
    /// The side of this node.
    pub role: Role,
    /// The ride's current state.
    pub state: RideState,
    /// The side whose user cancelled the ride, if it is cancelled. None if both have corrected it to no ride.
    pub cancelled_by: Option<Role>,
    /// The other side's signing key, once there is one.
    pub counterparty: Option<PublicKey>,
    /// The id of the agreement, once there is one. While a rider's node looks for another car, the ended one.
    pub agreement: Option<AgreementId>,
    /// Agreed fare or cap.
    pub fare: Option<(Amount, Currency)>,
    /// The tariff that the driver is bound to.
    pub tariff: Option<Tariff>,
    /// The driver's final fare.
    pub total: Option<Amount>,
    /// Why the rider's node does not auto-accept the final fare, if it does not.
    pub doubt: Option<Objection>,
    /// Whether the rider has declined the final fare.
    pub declined: bool,
    /// Whether the rider has signed the final fare.
    pub signed: bool,
    /// What the driver claims, when the ride ended without the rider's signature: the final fare, or
    /// a fee.
    pub claimed: Option<Amount>,
    /// The fee that the rider has conceded by cancelling.
    pub conceded: Option<Amount>,
    /// What is owed, proposed, paid, tipped and returned, and the balance. None for a search, and for an unknown ending.
    pub account: Option<RideAccount>,
    /// The stars that the other side has given, 1 to 5.
    pub stars: Option<u8>,
    /// What each side disputes.
    pub disputes: Vec<Disputed>,
    /// When the ride began here.
    pub created: Timestamp,
    /// Every state that the ride went through, oldest first.
    pub history: Vec<Step>,
    /// What is left of the drive to the pickup, by the car's latest position or else by what
    /// the driver last said; none once it is there. An ended ride of the first journal format keeps the latter.
    pub eta: Option<Duration>,
    /// Milliseconds from the first REQUEST to FIRM (riders).
    pub settle_ms: Option<u64>,
    /// Drivers asked so far (riders).
    pub asked: u32,
    /// What the rider tells the driver: six digits. None once too many wrong ones were typed.
    pub boarding_code: Option<Private<String>>,
    /// The boarding secret as 26 characters, for a QR code.
    pub boarding_secret: Option<Private<String>>,
    /// Exact pickup, for the two parties. A driver sees it half a second after the ride is firm, when that is
    /// EN_ROUTE.
    pub pickup: Option<Private<GeoPoint>>,
    /// Exact destination, for the two parties.
    pub drop: Option<Private<GeoPoint>>,
    /// Name, phone and note of the rider, for the driver.
    pub contact: Option<Private<[String; 3]>>,
    /// The vehicle, for the rider.
    pub vehicle: Option<Private<VehicleCard>>,
    /// The last position of the other side of a firm ride, and its time (P8.10).
    pub seen_at: Option<(Private<GeoPoint>, Timestamp)>,
    /// Whether this node sends its position to the other side.
    pub sharing: bool,
    /// Whether the node of the other side is not connected, during an agreed ride.
    pub silent: bool,
    /// Whether a relay carries what the two nodes say, during an agreed ride.
    pub relayed: bool,
    /// Whether a receipt can be written.
    pub has_receipt: bool,
    /// What cancelling now would cost this user (P9.5).
    pub cancel_fee: Option<Amount>,
    /// From then on a car that is not there is late, and its rider cancels for nothing (riders).
    pub late_at: Option<Timestamp>,
    /// Why the search found no driver, if it failed.
    pub no_match: Option<NoMatch>,
    /// Why the rider asked its last driver (riders).
    pub choice: Option<Choice>,
    /// What the rider asks for, while the user of this driver decides (P5.9).
    pub wanted: Option<Wanted>,
    /// The warnings about the ride, what its bill is made of, and what its user can do.
    pub details: RideDetails,
}

/// What one side disputes about a ride.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Disputed {
    /// The side that disputes.
    pub by: Role,
    /// The words of the side that disputes.
    pub text: String,
    /// What the words mean, if a node has written them; none for a person's own.
    pub reason: Option<Reason>,
}

impl RidesView<'_> {
    /// One ride, without what only this side knows.
    pub(crate) fn ride_view(&self, ride: RideId, now: Timestamp) -> Option<RideView> {
        let entry = self.rides.by_id.get(&ride)?;
        // The car that has left a rider is no concern of the search for another.
        let has_car = entry.state != RideState::Requested;
        let last = entry.slot.and_then(|slot| self.rides.agreements.get(&slot));
        let agreement = last.filter(|_| has_car);
        let mut view = view_of(ride, entry, agreement);
        view.agreement = last.map(|agreement| agreement.bound.agreement);
        view.doubt = agreement
            .filter(|agreement| agreement.ended.is_none() && agreement.role() == Role::Rider)
            .and_then(|agreement| agreement.objection(self.peers.origin(Some(agreement.peer()))));
        view.eta = agreement.and_then(|agreement| self.eta_shown(now, agreement)).or(view.eta);
        view.sharing = agreement.is_some_and(|agreement| self.shares_with(agreement));
        view.silent = agreement.is_some_and(|agreement| {
            agreement.ended.is_none() && agreement.is_firm() && !self.peers.is_connected(&agreement.peer())
        });
        let is_under_way = |agreement: &&Agreement| agreement.ended.is_none() && agreement.is_firm();
        view.relayed = agreement.filter(is_under_way).is_some_and(|agreement| {
            matches!(self.peers.origin(Some(agreement.peer())), Some(Origin::Relay(_)))
        });
        view.cancel_fee = agreement
            .filter(|agreement| agreement.ended.is_none() && !agreement.is_in_progress())
            .map(|agreement| self.fee_to_cancel(now, agreement));
        view.late_at = agreement
            .filter(|agreement| {
                agreement.role() == Role::Rider && agreement.ended.is_none() && !agreement.is_car_there()
            })
            .map(|agreement| agreement.accept.body().pickup_by);
        if agreement
            .is_some_and(|agreement| agreement.wrong_codes >= self.context.config().limits.wrong_codes)
        {
            view.boarding_code = None;
        }
        if let Some(state) = agreement.and_then(|agreement| agreement.state_after_crossing(now)) {
            // The bill cannot be co-signed, so the user hears of it with the driver's end.
            let total = view.total.filter(|_| view.signed);
            let account = agreement.map(|agreement| agreement.account_in(state));
            view = RideView { state, cancelled_by: None, total, account, ..view };
        }
        Some(view)
    }
}

impl RideView {
    /// Why the ride has entered its present state, when that is not obvious.
    #[must_use]
    pub fn last_reason(&self) -> Option<&Reason> {
        self.history.last()?.reason.as_ref()
    }

    /// A search that has ended without a car, and that its node has forgotten since.
    #[doc(hidden)]
    #[must_use]
    pub fn of_ended_search(ride: RideId, state: RideState) -> Self {
        view_of(
            ride,
            &Ride { state, ..Ride::begun(Role::Rider, ride.made().unwrap_or(Timestamp::MIN)) },
            None,
        )
    }
}

/// What the records of a ride, and its agreement if it has one, show its user. What depends
/// on the moment (sharing, the fee to cancel, the way to the pickup) is left out.
pub(super) fn view_of(ride: RideId, entry: &Ride, agreement: Option<&Agreement>) -> RideView {
    let secret = agreement.and_then(Agreement::boarding_secret).filter(|_| entry.role == Role::Rider);
    let code = agreement
        .and_then(|agreement| agreement.secrets.get(&SecretPurpose::Code))
        .filter(|_| entry.role == Role::Rider);
    let code = code.map(|code| Private(String::from_utf8_lossy(code.expose()).into_owned()));
    let pickup = agreement.and_then(Agreement::pickup);
    let drop = agreement.and_then(Agreement::destination);
    let vehicle = agreement.and_then(Agreement::vehicle);
    let contact = agreement.and_then(Agreement::contact).map(|card| {
        let text = |text: &dyn std::fmt::Display| text.to_string();
        Private([text(&card.name), text(&card.phone), text(&card.note)])
    });
    // A rider asks several drivers at a time: the ride has no name before one is taken.
    let had_car = entry.history.iter().any(|step| step.state == RideState::Firm);
    let is_open = entry.role == Role::Rider && entry.state == RideState::Requested && !had_car;
    let account = agreement.filter(|agreement| !agreement.is_ending_unknown()).map(Agreement::account);
    let sums = agreement.zip(account.as_ref()).map_or_default(|(it, account)| sums_of(it, account));
    RideView {
        ride,
        name: entry.request.filter(|_| !is_open).map(|request| request.spoken()),
        role: entry.role,
        state: entry.state,
        cancelled_by: (entry.state == RideState::Cancelled)
            .then(|| cancelled_by(entry.role, agreement))
            .flatten(),
        counterparty: agreement.map(Agreement::counterparty),
        agreement: agreement.map(|agreement| agreement.bound.agreement),
        fare: agreement.map(|agreement| (agreement.fare(), agreement.bound.currency)),
        tariff: agreement.and_then(|agreement| tariff_of(agreement.offer.body()).copied()),
        total: sums.total,
        doubt: None,
        declined: agreement
            .is_some_and(|agreement| agreement.is_declined() && agreement.corrected_ending().is_none()),
        signed: sums.is_signed,
        claimed: sums.claimed,
        conceded: sums.conceded,
        account,
        stars: agreement.and_then(Agreement::stars_received),
        disputes: agreement
            .into_iter()
            .flat_map(disputes)
            .map(|(by, dispute)| Disputed {
                by,
                text: dispute.text.to_string(),
                reason: Reason::of_dispute(&dispute),
            })
            .collect(),
        created: entry.created,
        history: entry.history.clone(),
        eta: agreement.and_then(first_release_eta),
        settle_ms: entry.settle_ms,
        asked: entry.asked,
        boarding_code: code,
        boarding_secret: secret.map(|secret| Private(write_boarding_secret(&secret))),
        pickup: pickup.map(|place| Private(place.point)),
        drop: drop.map(Private),
        contact,
        vehicle: vehicle.map(Private),
        seen_at: agreement.and_then(|agreement| Some((agreement.seen?.point, agreement.seen?.at))),
        sharing: false,
        silent: false,
        relayed: false,
        has_receipt: agreement.is_some_and(|agreement| agreement.confirm.is_some()),
        cancel_fee: None,
        late_at: None,
        no_match: entry.no_match.clone(),
        choice: entry.choice.clone(),
        wanted: None,
        details: RideDetails::default(),
    }
}

/// The sums of a [`RideView`].
#[derive(Default)]
struct Sums {
    total: Option<Amount>,
    is_signed: bool,
    claimed: Option<Amount>,
    conceded: Option<Amount>,
}

/// Sorts the sums of an account into the fields of a view. What binds the rider is a signed fare, or else conceded.
fn sums_of(agreement: &Agreement, account: &RideAccount) -> Sums {
    let [owed, claimed] = [account.owed, account.claim()].map(|sum| sum.map(|sum| sum.total.amount));
    let is_completed = agreement.state() == RideState::Completed;
    let is_signed = is_completed && agreement.is_fare_signed();
    let is_replaced = account.is_corrected || agreement.claimed_proposal().is_some();
    let total = match (is_signed, is_replaced) {
        (true, _) => owed,
        (false, true) => claimed.or(owed).filter(|_| is_completed),
        (false, false) => agreement.total(),
    };
    Sums { total, is_signed, claimed, conceded: owed.filter(|fee| !is_signed && *fee > Amount::ZERO) }
}

/// An ended ride from a journal of the first format shows the last ETA that its driver stated.
/// The migration gives its pickup zeros for the commitment to the contact.
fn first_release_eta(agreement: &Agreement) -> Option<Duration> {
    agreement
        .ended
        .and(agreement.eta)
        .filter(|_| agreement.pickup().is_some_and(|place| *place.contact.as_bytes() == [0; 32]))
}

/// What each side disputes. A declined bill is settled once the rider has signed a fare (P8.14), and a denial once the
/// rider has taken it back or both have corrected the ending.
fn disputes(agreement: &Agreement) -> Vec<(Role, Dispute)> {
    let is_settled = |dispute: &Dispute| match dispute.text.as_str() {
        Dispute::NOT_ABOARD => agreement.corrected_ending().is_some() || agreement.is_confirmed(),
        _ => dispute.only_declines_bill() && agreement.is_fare_signed(),
    };
    let of = |role, own| {
        let unsettled = agreement
            .disputes(own)
            .filter(move |dispute| !(role == Role::Rider && is_settled(dispute.body())));
        unsettled.map(move |dispute| (role, dispute.body().clone()))
    };
    of(agreement.role(), true).chain(of(agreement.other_role(), false)).collect()
}

/// Whose user ended a cancelled ride: the slot's outcome says it. Without a slot only this side was in it. Neither has
/// cancelled a ride that both have corrected to none.
fn cancelled_by(own: Role, agreement: Option<&Agreement>) -> Option<Role> {
    let Some(agreement) = agreement else { return Some(own) };
    let is_drivers = agreement.has_ended_without_passenger();
    if agreement.corrected_ending().is_some() && agreement.cancellation().is_none() && !is_drivers {
        return None;
    }
    Some(match agreement.ended.map(|ended| ended.outcome) {
        _ if agreement.state_by_boarding().is_some() && !is_drivers => Role::Rider,
        Some(Outcome::DriverCancelled | Outcome::CounterpartyVoid) => Role::Driver,
        Some(Outcome::RiderCancelled | Outcome::RiderReleased) => Role::Rider,
        _ => own,
    })
}

/// The receipt of an agreement, if there is anything to prove.
pub(crate) fn receipt_of(
    agreement: &Agreement,
    network: &NetworkName,
    certs: Vec<Arc<[u8]>>,
) -> Option<Vec<u8>> {
    let confirm = agreement.confirm.as_ref()?.id();
    let ended = agreement.ended.and_then(|ended| ended.proof);
    let belongs = |kind: Kind| !matches!(kind, Kind::Status | Kind::EnRoute | Kind::Reject);
    // Of repeated statements the receipt holds only the one that counts: the acknowledged CONFIRM,
    // and the end that ended it, even if others contradict them (P10.2). Of COMPLETEs it is the
    // co-signed one, which need not be the last (P6.17), or else the last of its side.
    let counts = |stored: &StoredStatement| match stored.kind {
        Kind::Complete => true,
        Kind::Confirm => stored.id == confirm,
        _ if ended == Some(stored.id) => true,
        kind => {
            let alike = |other: &&StoredStatement| other.kind == kind && other.own == stored.own;
            let ends = agreement.statements.iter().filter(alike).any(|other| ended == Some(other.id));
            !ends && agreement.last_statement(kind, stored.own).is_some_and(|last| last.id == stored.id)
        }
    };
    let statements = agreement.statements.iter().filter(|stored| belongs(stored.kind) && counts(stored));
    let bytes: Vec<Arc<[u8]>> = statements.map(|stored| Arc::clone(&stored.bytes)).collect();
    Some(Receipt::assemble(network.clone(), bytes, certs, Vec::<(Purpose, _)>::new()).encode())
}
