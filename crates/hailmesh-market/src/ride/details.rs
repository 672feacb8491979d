//! The [details](crate::RideView::details) of a ride. All of them follow from the present
//! state, so each warning ends with its cause.

use hailmesh_types::{AgreementId, Cell, Duration, Money, Private, Role, Timestamp};
use hailmesh_wire::{BillParts, Complete, FareBasis, FareKind, HandoverCause, RideState, Sum, tariff_of};

use super::RidesView;
use super::agreement::{Agreement, decoded};
use super::boarding::Boarding;
use super::correction::Corrections;
use super::earlier_car::EarlierCar;
use super::fare::Fare;
use super::other_cars::OtherCar;
use super::position::CarArea;
use super::possible::PossibleAction;
use super::watch::WatchFacts;
use crate::codes::{Objection, WaitsFor};
use crate::handover::{BREAKDOWN_TIME, HandedTo};
use crate::input::Origin;
use crate::journal::RideId;
use crate::matching::desk_pickup_at;

/// The warnings about a ride, and what its bill is made of. The default is that of a ride without either.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RideDetails {
    /// Whether a REQUEST of this rider waits for its answer.
    pub is_asking: bool,
    /// Whether every driver that could be asked has declined or not answered. The search goes on.
    pub is_declined: bool,
    /// Whether a driver that this rider has asked refuses it for now (P20).
    pub is_refused: bool,
    /// Until when a driver refuses this rider, if the driver has said so (P20.2).
    pub refused_until: Option<Timestamp>,
    /// Whether the other side of a firm ride has been silent long enough that either may end it (P9.5).
    pub is_out_of_reach: bool,
    /// Whether `boarding` is proven or, for a driver, rests on its own word.
    pub has_boarded: bool,
    /// Whether a statement of this node about the ride has yet to reach the other side.
    pub is_undelivered: bool,
    /// Each reason why the rider's user decides on the bill or the claim that waits (P9.4).
    pub objections: Vec<Objection>,
    /// What the bill is made of, unless the ride has ended without its signature.
    pub bill: Option<BillParts>,
    /// The bills that the rider declined before it signed a fare (P8.14).
    pub settled: Vec<Money>,
    /// All bills that the rider has declined, also if it has signed no fare since.
    pub declined_bills: Vec<Money>,
    /// What the driver may claim if the rider does not come (P9.6).
    pub no_show_fee: Option<Money>,
    /// Until when cancelling is free by the tariff, or because a booked car need not leave yet (P9.5).
    pub cancel_free_until: Option<Timestamp>,
    /// The cell of the pickup, while a driver decides on the REQUEST (P4.5).
    pub pickup_cell: Option<Private<Cell>>,
    /// The cell of the ride's destination, if the REQUEST names one.
    pub drop_cell: Option<Private<Cell>>,
    /// Where the car roughly is, while its rider does not learn its position.
    pub car_area: Option<CarArea>,
    /// Whether the car is at the pickup, and its driver has not said so yet.
    pub is_at_pickup: bool,
    /// When the passenger is ready, if a desk has booked the ride (P31.8).
    pub pickup_at: Option<Timestamp>,
    /// From when a rider's ride should be over. If its driver does not answer then, ask the user (P8.18).
    pub overdue_at: Option<Timestamp>,
    /// How far this driver's car is from the pickup, metres, while it is not there before the boarding. No waiting counts then.
    pub pickup_away_m: Option<u32>,
    /// What the last bill is made of, if the ride has ended without the rider's signature of it.
    pub unsigned_bill: Option<BillParts>,
    /// This driver's bill with an extra, if the rider has left it unanswered and a bill without the extra has followed.
    /// A payment of its total claims the extra again (P35.5).
    pub bill_with_extra: Option<BillParts>,
    /// Whether this driver has begun the ride on its own word, and the rider's node has not confirmed that (P8.19).
    pub is_unconfirmed: bool,
    /// Whether a code that this driver has typed waits for the rider's node.
    pub is_code_waiting: bool,
    /// Whether this rider's user has cancelled the agreement. Its node also leaves a car by itself (P8.15).
    pub is_cancelled_by_user: bool,
    /// Whether the passenger has boarded. A rider answers the driver's word by
    /// [`Action::AnswerBoarding`](crate::Action::AnswerBoarding).
    pub boarding: Boarding,
    /// Whether the fare goes by the meter, so that the agreed sum is its limit.
    pub is_metered: bool,
    /// Whether the car is finishing another ride before it comes (P34). A rider reads this until it sees the car.
    pub is_finishing_another_ride: bool,
    /// The name of the ride that this driver has to bill before it serves this one.
    pub comes_after: Option<String>,
    /// Whether a rider's car has stalled, or is expected after its latest promised time (P7.26).
    pub is_delayed: bool,
    /// What a ride by the meter has cost so far, by this node's count, until it has a bill.
    pub metered_fare: Option<Money>,
    /// What a rider's search waits for, while it has no car. Beside a failing car, it names a sooner one that only its
    /// fare keeps away, which [`Action::AllowFare`](crate::Action::AllowFare) lets the search ask.
    pub waits_for: Option<WaitsFor>,
    /// The name of the period whose prices the ride has, such as `night`, if this node knows it (P9.14).
    pub period: Option<String>,
    /// The car that this one has replaced, until the rider has signed the fare (P8.23).
    pub earlier_car: Option<EarlierCar>,
    /// Whether a rider's silent car is at the pickup or should be, so that the passenger may sit in it. The user says so
    /// by [`Action::AnswerBoarding`](crate::Action::AnswerBoarding).
    pub is_silent_near_pickup: bool,
    /// For how long this driver's car has stood on its way to the pickup, once its rider may leave it for that (P7.26).
    pub standstill: Option<Duration>,
    /// Whether the car charges by its taximeter, so that the agreed fare is only an estimate (P9.15).
    pub is_by_taximeter: bool,
    /// The estimate of a ride by the taximeter. Without a destination there is none before the bill.
    pub estimate: Option<Money>,
    /// What the user can do in this ride now.
    pub actions: Vec<PossibleAction>,
    /// What the ride costs, with the meaning of that sum. None for a search.
    pub fare: Option<Fare>,
    /// The corrections of the ride's ending (P35).
    pub corrections: Corrections,
    /// The cars that were firm for a rider's ride, beside the one that it shows.
    pub other_cars: Vec<OtherCar>,
    /// Whether the user should be asked if the ride has ended (P8.18).
    pub is_overdue: bool,
    /// Whether the boarding counts only because the rider has confirmed it, which the rider can take back (P35.7).
    pub is_on_riders_word: bool,
    /// Whether the driver has typed the rider's code with a single slip, and so has most likely met the passenger.
    #[doc(hidden)]
    pub is_code_mistyped: bool,
    /// How much later than promised a [delayed](Self::is_delayed) car is expected, if it drives on now.
    pub delay: Option<Duration>,
    /// What a rider's program judges the car by.
    #[doc(hidden)]
    pub watch: WatchFacts,
    /// Why a fleet has handed the ride to this car, and the agreement with the car before (P37).
    pub replaces: Option<(HandoverCause, AgreementId)>,
    /// The car that a rider's next search has to ask.
    #[doc(hidden)]
    pub handed_to: Option<HandedTo>,
    /// How many messages the other side has sent, until they are erased.
    pub messages_heard: u8,
}

impl RidesView<'_> {
    /// The details of a ride that need neither the driver nor the rider, without its actions.
    pub(crate) fn details(&self, ride: RideId, now: Timestamp) -> Option<RideDetails> {
        let entry = self.rides.by_id.get(&ride)?;
        let agreement = match entry.slot {
            Some(slot) => Some(self.rides.agreements.get(&slot)?),
            None => None,
        };
        let mut details = agreement.map_or_default(Agreement::details);
        let refusal = entry.refusal.filter(|refusal| now < refusal.until);
        details.is_refused = refusal.is_some();
        details.refused_until = refusal.filter(|refusal| refusal.is_told).map(|refusal| refusal.until);
        let is_searching = entry.role == Role::Rider && entry.state == RideState::Requested;
        let Some(agreement) = agreement else { return Some(details) };
        details.other_cars = self.other_cars(agreement, is_searching);
        details.is_overdue = self.is_overdue(now, agreement);
        if entry.role == Role::Rider {
            details.replaces.take_if(|(_, before)| self.rides.slot_by_agreement(before).is_none());
            details.handed_to = agreement
                .ended
                .filter(|end| now < end.at + BREAKDOWN_TIME)
                .and_then(|_| agreement.handed_to());
        }
        (details.car_area, details.is_at_pickup) = (agreement.car_area(), self.is_at_pickup(agreement));
        details.is_finishing_another_ride = self.rides.is_finishing_another(agreement, self.context);
        details.is_undelivered = self.rides.outbox.holds_row_of(agreement.bound.slot);
        details.is_out_of_reach = agreement.is_firm() && self.is_out_of_reach(now, agreement);
        details.earlier_car = self.rides.earlier_car(now, agreement);
        details.is_silent_near_pickup = self.is_missed_at_pickup(now, agreement);
        let is_coming = agreement.is_firm() && !agreement.is_in_progress() && !agreement.is_car_waiting();
        details.pickup_away_m = self.own_distance_to_pickup(agreement).filter(|_| is_coming);
        details.standstill = self.own_standstill(agreement);
        details.metered_fare = self.metered_fare(now, agreement);
        details.comes_after = self
            .rides
            .ride_before(agreement)
            .filter(|before| before.is_firm() && !before.has_standing_bill() && agreement.ended.is_none())
            .map(|before| self.rides.name_of(before.bound.ride));
        Some(details)
    }

    /// Adds what the user can do about a ride, and about each of its other cars.
    pub(crate) fn add_actions(&self, details: &mut RideDetails, ride: RideId, now: Timestamp) {
        use PossibleAction::{Accept, Cancel, ConfirmBoarding, Correct, Decline, DenyBoarding};
        let agreement = self.rides.agreement_of(ride);
        if self
            .rides
            .get(&ride)
            .is_some_and(|entry| entry.role == Role::Rider && entry.state == RideState::Requested)
        {
            details.actions = vec![Cancel];
        } else if let Some(agreement) = agreement {
            details.actions = self.possible_actions(now, agreement);
        }
        for car in agreement.into_iter().flat_map(|shown| self.rides.cars_beside(shown.slot())) {
            if let Some(other) =
                details.other_cars.iter_mut().find(|other| other.agreement == car.bound.agreement)
            {
                other.actions = self.possible_actions(now, car);
                other.actions.retain(|action| {
                    matches!(action, Accept | ConfirmBoarding | Correct | Decline | DenyBoarding)
                });
            }
        }
    }

    /// Adds until when a rider can cancel for free, and what it has against the bill.
    pub(crate) fn add_rider_details(&self, details: &mut RideDetails, agreement: &Agreement) {
        details.cancel_free_until =
            details.cancel_free_until.map(|at| at.max(self.departure_at(agreement).unwrap_or(at)));
        let from = self.peers.origin(Some(agreement.peer()));
        details.objections = if agreement.ended.is_none() {
            agreement.objections(from)
        } else {
            agreement.account().claim().map_or_default(|claim| agreement.objections_to_claim(&claim, from))
        };
        if !details.objections.is_empty() && self.rides.is_car_in_doubt(agreement, self.context) {
            details.objections.insert(0, Objection::OtherCar);
        }
    }

    fn metered_fare(&self, now: Timestamp, agreement: &Agreement) -> Option<Money> {
        let is_running = agreement.is_firm() && agreement.is_in_progress() && agreement.complete.is_none();
        let car = if agreement.role() == Role::Driver { self.whereabouts.here() } else { agreement.seen };
        (is_running && agreement.is_metered()).then(|| Money {
            amount: agreement.fare_so_far(now, car.as_ref()),
            currency: agreement.bound.currency,
        })
    }
}

impl Agreement {
    /// Whether the nodes measure the ride, and the agreed fare is its limit.
    pub(super) fn is_metered(&self) -> bool {
        self.accept.body().fare_kind == FareKind::Metered && !self.is_by_taximeter()
    }

    /// The details that follow from its records.
    pub(crate) fn details(&self) -> RideDetails {
        let money = |amount| Money { amount, currency: self.bound.currency };
        let declined = self.disputes(self.role() == Role::Rider).filter(|it| it.body().only_declines_bill());
        let bills = declined.filter_map(|dispute| {
            self.statements
                .iter()
                .find(|stored| stored.id == dispute.body().about)
                .and_then(decoded::<Complete>)
        });
        let declined_bills: Vec<Money> = bills.map(|bill| money(bill.body().total)).collect();
        let settled = if self.is_fare_signed() { declined_bills.clone() } else { Vec::new() };
        let bill = self.complete.as_ref().filter(|_| self.ended.is_none() || self.is_cosigned());
        let tariff = tariff_of(self.offer.body());
        let boarding = self.boarding();
        let is_unconfirmed = boarding == Boarding::DriversWord && self.role() == Role::Driver;
        RideDetails {
            boarding,
            is_metered: self.is_metered(),
            is_by_taximeter: self.is_by_taximeter(),
            estimate: self.estimate(),
            has_boarded: boarding == Boarding::Proven || is_unconfirmed,
            bill: match self.account().owed.filter(|owed| owed.basis != FareBasis::Agreed) {
                Some(corrected) => corrected.took_place.then(|| corrected.parts()),
                None => bill.map(|bill| self.parts(bill.body())),
            },
            fare: (!self.is_ending_unknown()).then(|| self.fare_shown()),
            corrections: self.corrections_shown(),
            is_on_riders_word: self.rests_on_riders_word()
                && !self.is_fare_signed()
                && !self.has_conceded_fare(),
            is_code_mistyped: self.is_code_mistyped(),
            replaces: self.accept.body().ext.replaced(),
            messages_heard: self.messages_heard,
            settled,
            declined_bills,
            unsigned_bill: self
                .complete
                .as_ref()
                .filter(|_| {
                    bill.is_none() && self.money.corrections.signed().or(self.claimed_proposal()).is_none()
                })
                .map(|bill| self.parts(bill.body())),
            bill_with_extra: self.bill_with_dropped_extra(),
            is_unconfirmed,
            is_code_waiting: self.is_firm() && self.typed_code().is_some(),
            is_cancelled_by_user: self.is_cancelled_by_user(),
            overdue_at: self.overdue_at(),
            pickup_at: desk_pickup_at(self.request.body()),
            no_show_fee: self.no_show_fee().map(money),
            cancel_free_until: self.firm_at.zip(tariff).map(|(at, tariff)| at + tariff.cancel_free),
            ..RideDetails::default()
        }
    }

    pub(super) fn parts(&self, bill: &Complete) -> BillParts {
        let kind = if self.counter.is_some() { FareKind::Fixed } else { self.accept.body().fare_kind };
        BillParts::new(bill, self.money(self.fare()), (!self.is_by_taximeter()).then_some(kind))
    }

    /// Each reason why the rider's user decides on the driver's claim.
    fn objections_to_claim(&self, claim: &Sum, from: Option<Origin>) -> Vec<Objection> {
        if self.claimed_proposal().is_some() {
            return vec![Objection::Correction { sum: claim.total }];
        }
        let billed_at = self.complete.as_ref().map(|bill| bill.body().issued);
        let ended_at = billed_at.or_else(|| Some(self.void()?.body().issued));
        let is_unproven = self.boarding() == Boarding::DriversWord;
        let is_read = claim.took_place && claim.basis != FareBasis::Estimate;
        let is_no_show = self.state() == RideState::NoShow;
        let elsewhere_m = self.elsewhere_m.filter(|_| is_no_show);
        let shortened_wait =
            self.ended.filter(|_| is_no_show).and_then(|ended| self.shortened_wait(ended.at));
        ended_at
            .and_then(|at| self.ended_early(at, from))
            .or(is_unproven.then_some(Objection::BoardingUnconfirmed))
            .into_iter()
            .chain(self.objection_to_taximeter(claim.total.amount).filter(|_| is_read))
            .chain(elsewhere_m.map(|away_m| Objection::Elsewhere { charged: claim.total, away_m }))
            .chain(shortened_wait.map(|counted_ms| Objection::LeftEarly { counted_ms }))
            .collect()
    }
}
