//! Who gets which car, and when.

use std::cmp::Reverse;

use super::super::assign::{self, Pair};
use super::{Dispatcher, Event, NONE};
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
            let next = [freed, made, self.next_look].into_iter().flatten().min();
            let Some(now) = next.filter(|now| *now <= self.scenario.end_ms()) else { break };
            self.lose_the_late(now);
            if self.next_look.is_some() {
                self.fleet.advance(now);
            }
            if freed == Some(now) {
                let car = self.free_one(now);
                self.take_oldest(now, car);
            } else if made == Some(now) {
                let request = self.receive(now);
                match self.nearest_idle(now, request) {
                    Some(index) => {
                        let car = self.idle.swap_remove(index);
                        self.send(now, request, car);
                    }
                    None => self.waiting.push(request),
                }
            } else {
                self.look(now);
            }
        }
    }

    /// The index in `idle` of the car that is there first, if that is in time.
    fn nearest_idle(&self, now: u64, number: u32) -> Option<usize> {
        let drives = self
            .idle
            .iter()
            .zip(0..)
            .filter_map(|(&car, index)| Some((self.in_time(now, car, number)?, car, index)));
        drives.min().map(|(_, _, index)| index)
    }

    /// Sends a car that got idle to the oldest request that it reaches in time.
    fn take_oldest(&mut self, now: u64, car: u32) {
        match self.waiting.iter().position(|&number| self.in_time(now, car, number).is_some()) {
            Some(index) => {
                let request = self.waiting.remove(index);
                self.send(now, request, car);
            }
            None => self.idle.push(car),
        }
    }

    /// Matches every so many seconds.
    fn in_batches(&mut self, seconds: u32) {
        let step_ms = usize::try_from(seconds).unwrap_or(usize::MAX).saturating_mul(1_000);
        for now in (0..=self.scenario.end_ms()).step_by(step_ms).skip(1) {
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
            self.match_batch(now);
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
        let chosen = self.choose(now);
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

    fn choose(&self, now: u64) -> Vec<Pair> {
        let (requests, cars) = (self.waiting.len(), self.idle.len());
        let mut pairs = self.pairs(now);
        let car_of = |request: u32| self.rides[self.waiting[request as usize] as usize].vehicle;
        match self.rule {
            Rule::NearestPair { .. } => assign::nearest_first(pairs, requests, cars),
            Rule::Rematch { .. } => {
                let is_other = |pair: &&mut Pair| car_of(pair.request) != Some(self.idle[pair.car as usize]);
                pairs.iter_mut().filter(is_other).for_each(|pair| pair.cost += REMATCH_GAIN_MIN_MS);
                assign::least_total_keeping(pairs, requests, cars, |request| car_of(request).is_some())
            }
            Rule::Batched { .. } | Rule::FirstCome => assign::least_total(pairs, requests, cars),
        }
    }

    /// All pairs of waiting requests and idle cars that are in time.
    fn pairs(&self, now: u64) -> Vec<Pair> {
        let mut pairs = Vec::new();
        for (&number, request) in self.waiting.iter().zip(0..) {
            for (&idle, car) in self.idle.iter().zip(0..) {
                if let Some(ms) = self.in_time(now, idle, number) {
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
