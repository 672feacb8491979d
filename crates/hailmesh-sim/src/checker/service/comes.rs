//! The check *comes*: a rider does not keep a car that has stopped, or is far too late, while a better one is free.

use super::{CELL_DRIVE_MS, Car, Case, FARTHER_MAX_MS};

/// How long a car may stand before its rider must prefer another, and how much of that it may need to notice.
const STANDING_MAX_MS: u64 = 360_000;
const NOTICE_MS: u64 = 120_000;
/// How long after its latest promised time a car may be expected before its rider must prefer another.
const DELAY_MAX_MS: u64 = 420_000;

/// What a rider is shown of the car that is on its way, milliseconds.
#[derive(Clone, Copy)]
pub(crate) struct Countdown {
    pub(crate) left_ms: u64,
    /// How long after its latest promised time the car is expected.
    pub(crate) delay_ms: u64,
}

impl Case<'_> {
    /// Names a free car that would come far sooner than an agreed one that is failing.
    pub(super) fn kept_failing_car(&self) -> Option<String> {
        let order = self.order;
        let (agreed_host, Countdown { left_ms, delay_ms }) = order.car.zip(order.countdown)?;
        let agreed = self.cars.get(&agreed_host)?;
        let dealings = &self.service.dealings;
        let watched_ms = order.reachable_ms.max(agreed.reachable_ms).max(dealings.firm_ms(order.host));
        let stood_ms = agreed.stopped_ms.map_or(0, |at_ms| self.now_ms.saturating_sub(at_ms.max(watched_ms)));
        let is_failing = stood_ms > STANDING_MAX_MS || delay_ms > DELAY_MAX_MS;
        if !is_failing || !order.request.change_car || !self.has_lasted(watched_ms) {
            return None;
        }

        let to_beat_ms = left_ms + if stood_ms > STANDING_MAX_MS { stood_ms - NOTICE_MS } else { 0 };
        let is_far_better = |host: u32, car: &Car| {
            let wait_ms = self.drive_ms(car).max(self.expected_ms(car) + self.penalty_ms(car));
            wait_ms + FARTHER_MAX_MS + CELL_DRIVE_MS < to_beat_ms
                && !dealings.has_left(order.host, host)
                && self.costs_at_most(car, self.fare(&agreed.terms.tariff), 100)
        };
        let (host, car) = self.able_cars().find(|(host, car)| is_far_better(*host, car))?;
        let [stood_s, left_s, nearer_s] = [stood_ms, left_ms, self.drive_ms(car)].map(|ms| ms / 1_000);
        Some(format!(
            "keeps car {agreed_host}, which has stood for {stood_s} s and is {left_s} s away, while car {host} is free \
             {nearer_s} s away"
        ))
    }
}
