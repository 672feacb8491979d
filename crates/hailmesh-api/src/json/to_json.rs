//! Converts the types of the node to the JSON of the API.

use base64::Engine as _;
use hailmesh_account::feature_names;
use hailmesh_node::market::codes::{Objection, Reason};
use hailmesh_node::market::matching::Explain;
use hailmesh_node::market::{
    BillParts, DriverProfile, FareBasis, Quote, Repositioning, RideView, Role, Snapshot, Wanted,
};
use hailmesh_node::wire::{RideAccount, RideState};
use hailmesh_node::{NodeStatus, PeerInfo, Problem, QuoteAnswer, SearchAnswer, SearchItem};
use hailmesh_types::{Amount, Cell, Currency, GeoPoint, Place, Private, Tariff, Timestamp};

use super::account::{account_json, known_balance_json};
use super::price::{action_names, other_car_json, price_json, ride_correction_json};
use super::trip::Trip;
pub(crate) use super::values::{money, sum_json, time, vehicle};
use crate::json::next::next_step;
use crate::schemas::{
    AdviceJson, AreaJson, BillJson, CarAreaJson, ContactJson, DisputedJson, EarlierCarJson, ErrorJson,
    ExplainJson, HandoverJson, ListedRideJson, NoMatchJson, NodeJson, OfferJson, OffersJson, OwnOfferJson,
    PeerJson, Point, ProfileJson, QuoteJson, QuotesJson, RideDetailsJson, RideJson, RideSummary, StateJson,
    StepJson, TariffChangeJson, TariffJson, WantedJson,
};

pub(crate) fn base64(bytes: &[u8]) -> String {
    base64::engine::general_purpose::STANDARD.encode(bytes)
}

fn point(point: GeoPoint) -> Point {
    Place { point, sure: false }.into()
}

fn count(n: usize) -> u64 {
    n as u64
}

pub(crate) fn tariff(tariff: &Tariff) -> TariffJson {
    TariffJson {
        currency: tariff.currency.to_string(),
        base: tariff.base,
        per_km: tariff.per_km,
        per_min: tariff.per_min,
        minimum: tariff.minimum,
        wait_per_min: tariff.wait_per_min,
        wait_free_ms: tariff.wait_free.as_millis(),
        cancel_fee: tariff.cancel_fee,
        cancel_free_ms: tariff.cancel_free.as_millis(),
        no_show_fee: tariff.no_show_fee,
        surge: tariff.surge,
    }
}

/// A complete tariff in the form of a change.
#[must_use]
pub fn whole_tariff(tariff: TariffJson) -> TariffChangeJson {
    TariffChangeJson {
        currency: Some(tariff.currency),
        base: Some(tariff.base),
        per_km: Some(tariff.per_km),
        per_min: Some(tariff.per_min),
        minimum: Some(tariff.minimum),
        wait_per_min: Some(tariff.wait_per_min),
        wait_free_ms: Some(tariff.wait_free_ms),
        cancel_fee: Some(tariff.cancel_fee),
        cancel_free_ms: Some(tariff.cancel_free_ms),
        no_show_fee: Some(tariff.no_show_fee),
        surge: Some(tariff.surge),
    }
}

/// The profile of a driver.
#[must_use]
pub fn profile_json(profile: &DriverProfile) -> ProfileJson {
    ProfileJson {
        class: Some(profile.class.to_string()),
        seats: Some(profile.seats.get()),
        features: Some(feature_names(profile.features)),
        tariff: Some(whole_tariff(tariff(&profile.tariff))),
        accept: Some(profile.accept_mode.name().to_owned()),
        precision: Some(profile.precision.get()),
        discount: Some(profile.discount),
        vehicle: Some(vehicle(&profile.vehicle)),
    }
}

fn error(problem: &Problem) -> ErrorJson {
    ErrorJson { at: time(problem.at), what: problem.what.clone(), hint: problem.hint.clone() }
}

pub(crate) fn node_json(status: &NodeStatus) -> NodeJson {
    NodeJson {
        version: status.version.to_owned(),
        role: status.role.map_or("relay", Role::name).to_owned(),
        network: status.network.to_string(),
        peer_id: status.peer_id.to_string(),
        key: status.key.map(|key| key.to_string()),
        listen: status.listen.iter().map(ToString::to_string).collect(),
        addresses: status.addresses.iter().map(ToString::to_string).collect(),
        reachability: status.reachability.clone(),
        hindrance: status.hindrance.map(str::to_owned),
        peers: count(status.peers),
        mesh_peers: count(status.mesh_peers),
        connected_ms: status.connected_ms,
        uptime_ms: status.uptime_ms,
        store: if status.store_healthy {
            status.store.to_owned()
        } else {
            format!("{} (unavailable)", status.store)
        },
        store_healthy: status.store_healthy,
        transport_note: status.transport_note.clone(),
        last_error: status.last_error.as_ref().map(error),
        hints: status.hints(),
    }
}

pub(crate) fn own_offer_json(snapshot: &Snapshot, offered: Option<&DriverProfile>) -> Option<OwnOfferJson> {
    let offered = offered.filter(|_| snapshot.role == Some(Role::Driver));
    let (seq, issued) = snapshot.offer.map(|(seq, issued)| (seq, time(issued))).unzip();
    (seq.is_some() || offered.is_some()).then(|| OwnOfferJson {
        seq,
        issued,
        profile: offered.map(profile_json),
        capped_fees: Vec::new(),
    })
}

fn advice_json(target: Repositioning) -> AdviceJson {
    let centre = target.cell.centre();
    AdviceJson {
        lat: centre.lat(),
        lon: centre.lon(),
        drive_ms: target.drive.as_millis(),
        riders: target.riders,
    }
}

pub(crate) fn state_json(
    as_of_event: u64,
    now: Timestamp,
    status: &NodeStatus,
    rides: &[RideView],
    offered: Option<&DriverProfile>,
    reveal: bool,
) -> StateJson {
    let snapshot = &status.snapshot;
    let mut open: Vec<RideSummary> =
        rides.iter().filter(|ride| ride.state.is_open()).map(summary_json).collect();
    open.sort_by_key(|ride| std::cmp::Reverse(ride.created_ms));
    StateJson {
        as_of_event,
        state: snapshot.state.name().to_owned(),
        slot: snapshot.slot,
        offer: own_offer_json(snapshot, offered).filter(|offer| offer.seq.is_some()),
        cell: snapshot.cell.filter(|_| reveal).map(|cell| format!("{:x}", cell.expose().index())),
        advice: snapshot.advice.filter(|_| reveal).map(advice_json),
        drivers: count(snapshot.drivers),
        riders: count(snapshot.riders),
        heard: snapshot.heard,
        stopped: snapshot.stopped.iter().map(|(step, n)| ((*step).to_owned(), *n)).collect(),
        last_offer_ms: snapshot.last_offer.map(|at| now.millis_since(at)),
        topics: count(snapshot.topics),
        peers: count(status.peers),
        outbox: count(snapshot.outbox),
        bans: count(snapshot.bans),
        halted: snapshot.halted.map(str::to_owned),
        rides: open,
        busy_area: None,
        pace: 1.0,
    }
}

/// Whether a search has ended or has found a confirmed ride.
pub(crate) fn over_or_firm(ride: &RideView) -> bool {
    !matches!(ride.state, RideState::Requested | RideState::Held | RideState::Committed)
}

fn explain(explain: &Explain, peers: u64, now: Timestamp) -> ExplainJson {
    ExplainJson {
        heard: count(explain.heard),
        in_range: count(explain.in_range),
        excluded: explain
            .excluded_by_name()
            .into_iter()
            .map(|(name, n)| (name.to_owned(), n.into()))
            .collect(),
        peers,
        last_offer_ms: explain.last_offer.map(|at| now.millis_since(at)),
        nearest_m: explain.nearest_m.map(u64::from),
        passed_over: explain.passed_over.map(|fare| money(fare.amount, fare.currency)),
    }
}

pub(crate) fn offers_json(answer: &SearchAnswer) -> OffersJson {
    OffersJson {
        items: answer.items.iter().map(offer).collect(),
        explain: explain(&answer.explain, count(answer.peers), answer.now),
        hint: answer.hint.clone(),
    }
}

pub(crate) fn offer(item: &SearchItem) -> OfferJson {
    OfferJson {
        author: item.author.to_string(),
        side: match item.side {
            Role::Driver => "driver",
            Role::Rider => "rider",
        }
        .to_owned(),
        cell: format!("{:x}", item.cell.index()),
        centre: point(item.cell.centre()),
        distance_min_m: metres(item.bounds.lower_m),
        distance_max_m: metres(item.bounds.upper_m),
        eta_ms: item.eta.map(|eta| eta.as_millis().into()),
        class: item.class.to_string(),
        seats: item.seats.get(),
        features: feature_names(item.features),
        accept: item.accept_mode.map(|mode| mode.name().to_owned()),
        tariff: item.tariff.as_ref().map(tariff),
        max_fare: item.max_fare.map(|(amount, currency)| money(amount, currency)),
        age_ms: item.age_ms,
        expires_ms: item.expires_ms,
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "0 to half the globe")]
fn metres(metres: f64) -> u64 {
    metres.max(0.0).round() as u64
}

pub(crate) fn quotes_json(answer: &QuoteAnswer, own: Option<Currency>) -> QuotesJson {
    let mut currencies = answer.items.iter().map(|quote| quote.fare.currency);
    let first = currencies.next().filter(|first| currencies.all(|other| other == *first));
    QuotesJson {
        items: answer.items.iter().map(quote_json).collect(),
        currency: own.or(first).map(|currency| currency.to_string()),
        explain: explain(&answer.explain, count(answer.peers), answer.now),
        fallback: None,
        coop_fare: None,
        far_car: None,
        hint: None,
    }
}

pub(crate) fn quote_json(quote: &Quote) -> QuoteJson {
    let [eta_ms_min, eta_ms_max] = [0, 1].map(|end| Some(quote.drive_range?[end].as_millis()));
    QuoteJson {
        driver: quote.driver.to_string(),
        fare: money(quote.fare.amount, quote.fare.currency),
        tariff: tariff(&quote.tariff),
        eta_ms: quote.drive.as_millis().into(),
        eta_ms_min,
        eta_ms_max,
        finishing_another_ride: quote.drop_off_at.is_some(),
        taximeter: quote.price.basis == FareBasis::Estimate,
        period: quote.price.period.clone(),
        price: Some(price_json(&quote.price)),
        accept: quote.accept_mode.name().to_owned(),
        dist_m: quote.dist_m,
        ride_time_ms: quote.ride_time.as_millis().into(),
    }
}

pub(crate) fn listed_ride_json(ride: &RideView) -> ListedRideJson {
    ListedRideJson {
        summary: summary_json(ride),
        price: ride.details.fare.as_ref().map(price_json),
        car: None,
        driver: None,
        pickup: None,
    }
}

pub(crate) fn peer_json(peer: &PeerInfo) -> PeerJson {
    PeerJson {
        peer_id: hailmesh_node::peer_id(&peer.key).to_string(),
        addresses: peer.addrs.iter().map(ToString::to_string).collect(),
        agent: peer.agent.clone(),
        connected_ms: peer.connected_ms,
        inbound: peer.inbound,
        mesh_topics: count(peer.mesh_topics),
    }
}

pub(crate) fn summary_json(ride: &RideView) -> RideSummary {
    let account = ride.account.as_ref();
    RideSummary {
        ride_id: ride.ride.to_string(),
        name: ride.name.clone(),
        role: ride.role.name().to_owned(),
        state: ride.state.name().to_owned(),
        cancelled_by: ride.cancelled_by.map(|role| role.name().to_owned()),
        counterparty: ride.counterparty.map(|key| key.to_string()),
        agreement: ride.agreement.map(|id| id.to_string()),
        fare: ride.fare.map(|(amount, currency)| money(amount, currency)),
        cost: account.and_then(RideAccount::cost).map(sum_json),
        claimed: account.and_then(RideAccount::claim).map(|claim| sum_json(claim.total)),
        balance: account.and_then(|account| known_balance_json(account.balance)),
        disputed: !ride.disputes.is_empty(),
        created_ms: ride.created.as_millis(),
    }
}

impl RideJson {
    /// A ride as its user may see it. Without `reveal` it has no places, contacts and boarding codes.
    #[must_use]
    pub fn new(ride: &RideView, reveal: bool) -> Self {
        let details = &ride.details;
        let currency = ride.fare.map(|(_, currency)| currency);
        let in_currency = |amount: Option<Amount>| Some(money(amount?, currency?));
        let objection = ride.doubt.and(details.objections.first());
        let last = ride.history.last().map_or(ride.created, |step| step.at);
        Self {
            summary: summary_json(ride),
            history: ride
                .history
                .iter()
                .map(|step| StepJson {
                    at: time(step.at),
                    state: step.state.name().to_owned(),
                    reason: step.reason.as_ref().map(Reason::to_string),
                    message: step.reason.as_ref().map(Reason::message),
                })
                .collect(),
            created: time(ride.created),
            total: in_currency(ride.total),
            doubt: objection.map(Objection::to_string),
            doubt_message: objection.map(Objection::message),
            disputes: ride
                .disputes
                .iter()
                .map(|dispute| DisputedJson {
                    by: dispute.by.name().to_owned(),
                    text: dispute.text.clone(),
                    message: dispute.reason.as_ref().map(Reason::message),
                })
                .collect(),
            tariff: ride.tariff.as_ref().map(tariff),
            eta_ms: ride.eta.map(|eta| eta.as_millis().into()),
            period: details.period.clone(),
            taximeter: details.is_by_taximeter,
            price: details.fare.as_ref().map(price_json),
            account: ride.account.as_ref().map(account_json),
            corrected: ride.account.as_ref().is_some_and(|account| account.is_corrected),
            correction_asked: ride_correction_json(ride).asked,
            estimate: details.estimate.map(|sum| money(sum.amount, sum.currency)),
            settle_ms: ride.settle_ms,
            asked: ride.asked,
            boarding_code: ride.boarding_code.as_ref().filter(|_| reveal).map(|code| code.expose().clone()),
            boarding_secret: ride
                .boarding_secret
                .as_ref()
                .filter(|_| reveal)
                .map(|secret| secret.expose().clone()),
            pickup: ride.pickup.filter(|_| reveal).map(|place| point(*place.expose())),
            drop: ride.drop.filter(|_| reveal).map(|place| point(*place.expose())),
            contact: ride.contact.as_ref().filter(|_| reveal).map(|contact| {
                let [name, phone, note] = contact.expose().clone();
                ContactJson { name, phone, note }
            }),
            vehicle: ride.vehicle.as_ref().filter(|_| reveal).map(|card| vehicle(card.expose())),
            seen_at: ride.seen_at.filter(|_| reveal).map(|(place, _)| point(*place.expose())),
            seen: ride.seen_at.filter(|_| reveal).map(|(_, at)| time(at)),
            sharing: ride.sharing,
            silent: ride.silent,
            finishing_another_ride: details.is_finishing_another_ride,
            relayed: ride.relayed,
            has_receipt: ride.has_receipt,
            cancel_fee: in_currency(ride.cancel_fee),
            late_at: ride.late_at.map(time),
            no_match: ride.no_match.as_ref().map(|no_match| NoMatchJson {
                explain: explain(&no_match.explain, no_match.peers.into(), last),
                asked: no_match.asked,
                answers: no_match.answers.clone(),
                countered: no_match.countered.map(|fare| money(fare.amount, fare.currency)),
            }),
            wanted: ride.wanted.as_ref().map(|wanted| WantedJson {
                pickup_area: details.pickup_cell.filter(|_| reveal).map(area_json),
                ..wanted_json(wanted)
            }),
            order_key: None,
            next: next_step(ride, reveal),
        }
    }
}

/// Without `reveal` they have no places.
pub(crate) fn area_json(Private(cell): Private<Cell>) -> AreaJson {
    AreaJson { centre: point(cell.centre()), outline: cell.vertices().map(point).collect() }
}

pub(crate) fn details_json(ride: &RideView, trip: Trip, reveal: bool) -> RideDetailsJson {
    let details = &ride.details;
    let sum = |sum: hailmesh_types::Money| money(sum.amount, sum.currency);
    let parts = |bill: BillParts| BillJson {
        ride: sum(bill.ride),
        waiting: sum(bill.waiting),
        extra: sum(bill.extra),
        discount: sum(bill.discount),
        total: Some(sum(bill.total)),
    };
    RideDetailsJson {
        asking: details.is_asking,
        declined: details.is_declined,
        refused: details.is_refused,
        refused_until: details.refused_until.map(time),
        out_of_reach: details.is_out_of_reach,
        objections: details.objections.iter().map(Objection::message).collect(),
        bill: details.bill.map(parts),
        unsigned_bill: details.unsigned_bill.map(parts),
        bill_with_extra: details.bill_with_extra.map(parts),
        boarding: details.boarding.name().to_owned(),
        unconfirmed: details.is_unconfirmed,
        metered: details.is_metered,
        code_waiting: details.is_code_waiting,
        settled: details.settled.iter().copied().map(sum).collect(),
        declined_bills: details.declined_bills.iter().copied().map(sum).collect(),
        no_show_fee: details.no_show_fee.map(sum),
        cancel_free_until: details.cancel_free_until.map(time),
        pickup_area: details.pickup_cell.filter(|_| reveal).map(area_json),
        drop_area: details.drop_cell.filter(|_| reveal).map(area_json),
        car_area: details.car_area.filter(|_| reveal).map(|car| CarAreaJson {
            centre: point(*car.centre.expose()),
            radius_m: car.radius_m,
            since: time(car.since),
            until: time(car.until),
        }),
        pickup_away_m: details.pickup_away_m,
        at_pickup: details.is_at_pickup,
        finishing_another_ride: details.is_finishing_another_ride,
        delayed: details.is_delayed,
        delay_ms: details.delay.map(|time| time.as_millis().into()),
        handover: details.replaces.map(|(cause, agreement)| HandoverJson {
            cause: cause.name().to_owned(),
            replaces: agreement.to_string(),
        }),
        earlier_car: details.earlier_car.as_ref().map(|car| EarlierCarJson {
            vehicle: car.vehicle.as_ref().filter(|_| reveal).map(|card| vehicle(card.expose())),
            may_have_passenger: car.may_have_passenger,
            ride_id: Some(car.ride.to_string()),
            agreement: Some(car.agreement.to_string()),
        }),
        silent_near_pickup: details.is_silent_near_pickup,
        standstill_ms: details.standstill.map(|time| time.as_millis().into()),
        waits_for: details.waits_for.clone().map(Into::into),
        metered_fare: details.metered_fare.map(sum),
        overdue_at: details.overdue_at.map(time),
        actions: action_names(&details.actions),
        correction: ride_correction_json(ride),
        other_cars: details.other_cars.iter().map(|car| other_car_json(car, reveal)).collect(),
        overdue: details.is_overdue,
        on_riders_word: details.is_on_riders_word,
        lacks_sum: ride.account.as_ref().is_some_and(RideAccount::lacks_sum),
        undelivered: details.is_undelivered,
        dist_m: trip.dist_m,
        duration_ms: trip.duration.map(|time| time.as_millis().into()),
    }
}

pub(crate) fn wanted_json(wanted: &Wanted) -> WantedJson {
    let trip = wanted.trip;
    WantedJson {
        fare: money(wanted.fare, wanted.currency),
        tariff_fare: money(wanted.by_tariff, wanted.currency),
        seats: wanted.seats.get(),
        pickup_ms: wanted.pickup.as_millis().into(),
        dist_m: trip.map(|trip| trip.dist_m),
        ride_time_ms: trip.map(|trip| trip.ride_time.as_millis().into()),
        away_m: trip.map(|trip| trip.away_m),
        towards: trip.and_then(|trip| trip.towards).map(str::to_owned),
        until: time(wanted.until),
        pickup_area: None,
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_node::market::Update;
    use hailmesh_node::{NodeEvent, NodeUpdate};
    use serde_json::json;

    use super::*;
    use crate::update_event;

    #[test]
    fn times_are_rfc_3339_in_utc() {
        let at = Timestamp::from_millis(1_763_823_845_007).unwrap();
        assert_eq!(time(at), "2025-11-22T15:04:05.007Z");
    }

    #[test]
    fn an_event_is_flat() {
        let event = Update::Ride {
            ride: "01J00000000000000000000000".parse().unwrap(),
            role: Role::Rider,
            state: RideState::Firm,
            reason: None,
        };
        let ride_name = Some("amber-otter".to_owned());
        let update = NodeUpdate {
            id: 7,
            at: Timestamp::MIN,
            event: NodeEvent::Market(event),
            ride_name,
            cancelled_by: None,
        };
        let value = serde_json::to_value(update_event(&update)).unwrap();
        assert_eq!(
            value,
            json!({
                "id": 7, "at": "2020-09-13T12:26:40.000Z", "type": "ride",
                "ride_id": "01J00000000000000000000000", "name": "amber-otter", "role": "rider",
                "state": "firm", "cancelled_by": null, "reason": null
            })
        );
    }
}
