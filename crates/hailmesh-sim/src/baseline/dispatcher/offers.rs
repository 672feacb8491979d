//! Offers to drivers who decide by hand.

use std::collections::BTreeSet;

use hailmesh_market::Config;

use super::{Dispatch, Event, NONE};
use crate::draws::Draws;
use crate::driver_model::{DriverCounts, DriverModel};

/// A further driver gets an offer only if the car is at most this much farther away than the assigned one,
/// milliseconds. The first yes wins, and that of a far car costs more than asking again.
const FURTHER_DRIVE_MAX_MS: u32 = 20_000;

/// The offers of a run. Without drivers who decide there is never one.
pub(super) struct Offers {
    pub(super) drivers: Option<DriverModel>,
    pub(super) counts: DriverCounts,
    /// How long an offer stays on a screen, milliseconds: as long as a node's request.
    timeout_ms: u64,
    open: Vec<Offer>,
    /// How many open offers each request has.
    of_request: Vec<u8>,
    /// Whether each car has an open offer.
    of_car: Vec<bool>,
    /// The cars whose drivers have declined each request.
    declined: Vec<Vec<u32>>,
    /// The requests that a driver has declined or left unanswered.
    pub(super) refused: BTreeSet<u32>,
    /// The request to which each car was sent, until it is idle again.
    pub(super) sent_to: Vec<Option<u32>>,
}

#[derive(Clone, Copy)]
struct Offer {
    number: u32,
    car: u32,
    /// When the offer is answered or expires; none once the driver has said yes.
    due_ms: Option<u64>,
    is_yes: Option<bool>,
}

impl Offers {
    pub(super) fn new(requests: usize, cars: usize, drivers: Option<(DriverModel, u8)>) -> Self {
        Self {
            drivers: drivers.map(|(model, _)| model),
            counts: DriverCounts { offered_to: drivers.map(|(_, most)| most), ..DriverCounts::default() },
            timeout_ms: Config::default().timers.ask_human.as_millis().into(),
            open: Vec::new(),
            of_request: vec![0; requests],
            of_car: vec![false; cars],
            declined: vec![Vec::new(); requests],
            refused: BTreeSet::new(),
            sent_to: vec![None; cars],
        }
    }

    /// When the next offer is answered or expires.
    pub(super) fn next_ms(&self) -> Option<u64> {
        self.open.iter().filter_map(|offer| offer.due_ms).min()
    }

    pub(super) fn has_request(&self, number: u32) -> bool {
        self.of_request[number as usize] > 0
    }

    pub(super) fn has_car(&self, car: u32) -> bool {
        self.of_car[car as usize]
    }

    /// Whether this driver can be offered this ride.
    pub(super) fn allows(&self, number: u32, car: u32) -> bool {
        !self.has_car(car) && !self.declined[number as usize].contains(&car)
    }

    fn close(&mut self, place: usize) -> (u32, u32) {
        let Offer { number, car, .. } = self.open.remove(place);
        self.of_request[number as usize] -= 1;
        self.of_car[car as usize] = false;
        (number, car)
    }

    /// This offer and those that it depends on, if all their drivers have said yes. A car leaves its rider only
    /// when that rider has another.
    fn agreed_chain(&self, first: Offer) -> Option<Vec<Offer>> {
        let (mut chain, mut last) = (Vec::new(), first);
        while last.due_ms.is_none() {
            chain.push(last);
            match self.sent_to[last.car as usize].filter(|number| *number != first.number) {
                Some(number) => last = *self.open.iter().find(|offer| offer.number == number)?,
                None => return Some(chain),
            }
        }
        None
    }
}

impl Dispatch<'_> {
    /// Puts a ride on a driver's screen.
    pub(super) fn offer(&mut self, now: u64, drivers: &DriverModel, number: u32, car: u32) {
        self.note(Event::Offered, now, number, car);
        let offers = &mut self.offers;
        offers.counts.shown += 1;
        let expiry_ms = now + offers.timeout_ms;
        let decision = drivers.decide(now, Draws::of(self.seed, 0x0ffe, car.into(), offers.counts.shown));
        let decision = decision.filter(|decision| decision.at_ms < expiry_ms);
        let due_ms = Some(decision.map_or(expiry_ms, |decision| decision.at_ms));
        offers.open.push(Offer { number, car, due_ms, is_yes: decision.map(|decision| decision.is_yes) });
        offers.of_request[number as usize] += 1;
        offers.of_car[car as usize] = true;
    }

    /// Offers a ride that an idle car was assigned to the nearest idle cars without an offer, too.
    pub(super) fn offer_further(&mut self, now: u64, drivers: &DriverModel, number: u32, assigned: u32) {
        let further = usize::from(self.offers.counts.offered_to.unwrap_or(1).saturating_sub(1));
        let is_change = self.rides[number as usize].vehicle.is_some();
        if further == 0 || is_change || self.offers.sent_to[assigned as usize].is_some() {
            return;
        }
        let most_ms = self.fleet.reach_ms(assigned, now, self.request(number).from_junction);
        let most_ms = most_ms + FURTHER_DRIVE_MAX_MS;
        let near = |&car: &u32| Some((self.drive_ms(now, car, number).filter(|ms| *ms <= most_ms)?, car));
        let mut cars: Vec<(u32, u32)> = self.idle.iter().filter_map(near).collect();
        cars.sort_unstable();
        for (_, car) in cars.into_iter().take(further) {
            self.offer(now, drivers, number, car);
        }
    }

    /// Takes the answer that is due now, if one is, and sends the cars that can go. Returns the request and car
    /// of each offer that has ended without that.
    pub(super) fn take_answer(&mut self, now: u64) -> Vec<(u32, u32)> {
        let mut ended = self.withdraw(now);
        let offers = &mut self.offers;
        let Some(place) = offers.open.iter().position(|offer| offer.due_ms == Some(now)) else {
            return ended;
        };
        let Offer { number, car, is_yes, .. } = offers.open[place];
        if is_yes == Some(true) {
            offers.counts.yeses += 1;
            offers.open[place].due_ms = None;
        } else {
            offers.refused.insert(number);
            offers.declined[number as usize].extend(is_yes.map(|_| car));
            ended.push(offers.close(place));
        }
        ended.extend(self.withdraw(now));
        while let Some(chain) = self.offers.open.iter().find_map(|offer| self.offers.agreed_chain(*offer)) {
            for offer in &chain {
                self.let_go(now, offer.number);
            }
            for Offer { number, car, .. } in chain {
                while let Some(place) = self.offers.open.iter().position(|offer| offer.number == number) {
                    ended.extend(Some(self.offers.close(place)).filter(|(_, other)| *other != car));
                }
                self.take_and_send(now, number, car);
            }
        }
        ended
    }

    /// Clears the screens of the offers that can lead to no ride any more, and returns their requests and cars.
    pub(super) fn withdraw(&mut self, now: u64) -> Vec<(u32, u32)> {
        for offer in self.offers.open.iter().filter(|offer| offer.due_ms.is_none()) {
            self.fleet.advance_car(offer.car, now);
        }
        let mut ended = Vec::new();
        while let Some(place) = self.offers.open.iter().position(|offer| self.is_void(now, offer)) {
            ended.push(self.offers.close(place));
        }
        ended
    }

    fn is_void(&self, now: u64, &Offer { number, car, due_ms, .. }: &Offer) -> bool {
        let is_picked_up =
            self.rides[number as usize].picked_up_ms.is_some_and(|at| at.min(self.limit(number)) <= now);
        let stays = self.offers.sent_to[car as usize].is_some_and(|other| !self.offers.has_request(other));
        let is_late = due_ms.is_none() && self.in_time(now, car, number).is_none();
        is_picked_up || stays || is_late || self.search_end_ms(number) < now
    }

    /// The car that is on its way to this request, if one is, stops and is idle.
    fn let_go(&mut self, now: u64, number: u32) {
        let Some(car) = self.rides[number as usize].vehicle else { return };
        self.coming.retain(|other| *other != number);
        self.fleet.advance_car(car, now);
        self.fleet.stop(car);
        self.offers.sent_to[car as usize] = None;
        self.idle.push(car);
        self.idle_since[car as usize] = now;
        self.note(Event::Idle, now, NONE, car);
    }
}
