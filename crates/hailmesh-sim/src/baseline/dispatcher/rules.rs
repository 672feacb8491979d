//! Who gets which car, and when.

use std::cmp::Reverse;

use super::super::assign::{self, Pair};
use super::{Dispatcher, Event, NONE};
use crate::driver_model::DriverModel;
use crate::policy::Rule;

/// A rider gets another car only if that is there this much earlier, milliseconds.
const REMATCH_GAIN_MIN_MS: u64 = 5_000;

impl Dispatcher<'_> {
    /// Runs to the end.
    pub(in crate::baseline) fn run(&mut self) {
        match self.rule {
            Rule::FirstCome => self.first_come(),
            Rule::Batched { seconds } | Rule::NearestPair { seconds } | Rule::Rematch { seconds } => {
                self.in_batches(seconds);
            }
        }
    }

    /// Every request takes the nearest idle car at once.
    fn first_come(&mut self) {
        loop {
            let freed = self.busy.peek().map(|&Reverse((at, _))| at);
            let made = self.scenario.requests.get(self.next).map(|request| request.t_ms);
            let answered = self.offers.next_ms();
            let next = [freed, made, answered, self.next_look].into_iter().flatten().min();
            let Some(now) = next.filter(|now| *now <= self.scenario.end_ms()) else { break };
            self.lose_the_late(now);
            if self.next_look.is_some() {
                self.fleet.advance(now);
            }
            if freed == Some(now) {
                let car = self.free_one(now);
                self.idle.push(car);
                self.take_oldest(now, car);
            } else if made == Some(now) {
                let request = self.receive(now);
                self.waiting.push(request);
                self.take_nearest(now, request);
            } else if answered == Some(now) {
                for (request, car) in self.take_answer(now) {
                    if self.waiting.contains(&request) && !self.offers.has_request(request) {
                        self.take_nearest(now, request);
                    }
                    self.take_oldest(now, car);
                }
            } else {
                self.look(now);
            }
        }
    }

    /// Gives a request the idle car that is there first, if that is in time.
    fn take_nearest(&mut self, now: u64, number: u32) {
        let drives = self.idle.iter().filter_map(|&car| Some((self.drive_ms(now, car, number)?, car)));
        if let Some((_, car)) = drives.min() {
            self.assign(now, number, car);
        }
    }

    /// Gives an idle car the oldest request that it reaches in time.
    fn take_oldest(&mut self, now: u64, car: u32) {
        let fits =
            |&number: &u32| !self.offers.has_request(number) && self.drive_ms(now, car, number).is_some();
        if let Some(number) = self.waiting.iter().copied().find(fits) {
            self.assign(now, number, car);
        }
    }

    /// Sends the car, or offers the ride to its driver.
    fn assign(&mut self, now: u64, number: u32, car: u32) {
        let Some(drivers) = self.offers.drivers else { return self.take_and_send(now, number, car) };
        self.offer(now, &drivers, number, car);
        self.offer_further(now, &drivers, number, car);
    }

    /// Matches every so many seconds.
    fn in_batches(&mut self, seconds: u32) {
        let step_ms = usize::try_from(seconds).unwrap_or(usize::MAX).saturating_mul(1_000);
        for now in (0..=self.scenario.end_ms()).step_by(step_ms).skip(1) {
            while let Some(at) = self.offers.next_ms().filter(|at| *at <= now) {
                self.take_answer(at);
            }
            self.withdraw(now);
            while self.scenario.requests.get(self.next).is_some_and(|request| request.t_ms < now) {
                let request = self.receive(now);
                self.waiting.push(request);
            }
            self.pick_up_until(now);
            while self.busy.peek().is_some_and(|&Reverse((at, _))| at < now) {
                let car = self.free_one(now);
                self.idle.push(car);
            }
            self.lose_the_late(now);
            self.fleet.advance(now);
            match self.offers.drivers {
                Some(drivers) => self.offer_batch(now, &drivers),
                None => self.match_batch(now),
            }
            if self.next_look.is_some_and(|at| at <= now) {
                self.look(now);
            }
        }
    }

    fn match_batch(&mut self, now: u64) {
        // Cars on their way take part, and so do their riders.
        let coming = std::mem::take(&mut self.coming);
        let called: Vec<u32> =
            coming.iter().filter_map(|&number| self.rides[number as usize].vehicle).collect();
        self.waiting.extend(coming);
        self.idle.extend(&called);
        // Ties go to the older request and the lower index.
        self.waiting.sort_unstable();
        self.idle.sort_unstable();
        let chosen = self.choose(now, &self.waiting, &self.idle);
        for pair in &chosen {
            let (number, car) = (self.waiting[pair.request as usize], self.idle[pair.car as usize]);
            if self.rides[number as usize].vehicle == Some(car) {
                self.coming.push(number);
            } else {
                self.send(now, number, car);
            }
        }
        strike_out(&mut self.waiting, chosen.iter().map(|pair| pair.request));
        strike_out(&mut self.idle, chosen.iter().map(|pair| pair.car));
        for car in called {
            if self.idle.binary_search(&car).is_ok() {
                self.fleet.stop(car);
                self.idle_since[car as usize] = now;
                self.note(Event::Idle, now, NONE, car);
            }
        }
    }

    /// Offers a batch to drivers who decide. Riders and cars with an open offer are left out.
    fn offer_batch(&mut self, now: u64, drivers: &DriverModel) {
        let car_of = |number: u32| self.rides[number as usize].vehicle;
        let all = self.waiting.iter().chain(&self.coming).copied();
        let mut requests: Vec<u32> = all.filter(|&number| !self.offers.has_request(number)).collect();
        let idle = self.idle.iter().copied().filter(|&car| !self.offers.has_car(car));
        let mut cars: Vec<u32> = idle.chain(requests.iter().filter_map(|&number| car_of(number))).collect();
        requests.sort_unstable();
        cars.sort_unstable();
        let chosen = self.choose(now, &requests, &cars).into_iter();
        let chosen = chosen.map(|pair| (requests[pair.request as usize], cars[pair.car as usize]));
        let new: Vec<(u32, u32)> = chosen.filter(|&(number, car)| car_of(number) != Some(car)).collect();
        for &(number, car) in &new {
            self.offer(now, drivers, number, car);
        }
        for (number, car) in new {
            self.offer_further(now, drivers, number, car);
        }
    }

    /// The pairs of a batch, as indices into its requests and cars.
    fn choose(&self, now: u64, requests: &[u32], cars: &[u32]) -> Vec<Pair> {
        let mut pairs = self.pairs(now, requests, cars);
        let car_of = |request: u32| self.rides[requests[request as usize] as usize].vehicle;
        let has_car = |request| car_of(request).is_some();
        match self.rule {
            Rule::NearestPair { .. } => assign::nearest_first(pairs, requests.len(), cars.len()),
            Rule::Rematch { .. } => {
                // The first car drives on while the driver of the other decides.
                let (least, most) = self.offers.drivers.map_or((0, 0), |drivers| drivers.decision_ms);
                let gain_ms = REMATCH_GAIN_MIN_MS + u64::from(least.midpoint(most));
                let is_other = |pair: &&mut Pair| car_of(pair.request) != Some(cars[pair.car as usize]);
                pairs.iter_mut().filter(is_other).for_each(|pair| pair.cost += gain_ms);
                assign::least_total_keeping(pairs, requests.len(), cars.len(), has_car)
            }
            Rule::Batched { .. } | Rule::FirstCome => assign::least_total(pairs, requests.len(), cars.len()),
        }
    }

    /// All pairs of these requests and cars that are possible.
    fn pairs(&self, now: u64, requests: &[u32], cars: &[u32]) -> Vec<Pair> {
        let mut pairs = Vec::new();
        for (&number, request) in requests.iter().zip(0..) {
            for (&idle, car) in cars.iter().zip(0..) {
                if let Some(ms) = self.drive_ms(now, idle, number) {
                    pairs.push(Pair { cost: ms.into(), request, car });
                }
            }
        }
        pairs
    }
}

/// Removes what is at the given indices and keeps the order of the rest.
fn strike_out(list: &mut Vec<u32>, indices: impl Iterator<Item = u32>) {
    let mut struck = vec![false; list.len()];
    for index in indices {
        struck[index as usize] = true;
    }
    let mut struck = struck.into_iter();
    list.retain(|_| !struck.next().unwrap_or(false));
}
