//! What a search waits for, once its stages have run.

use super::{Planner, Question};
use crate::codes::WaitsFor;
use crate::matching::busy_time;

impl Planner<'_, '_> {
    /// The first that holds: the link, a car that only its fare keeps away, an answer that is due, news of cars, a turn, or the lack of cars.
    pub(super) fn waits_for(&self) -> WaitsFor {
        let link = (self.lacks_room || self.link.is_doubted).then_some(WaitsFor::SlowConnection);
        let is_too_dear = |why: &WaitsFor| matches!(why, WaitsFor::CarTooDear { .. }) && !self.cars.is_early;
        link.or_else(|| self.cars.shortage.clone().filter(is_too_dear))
            .or_else(|| self.awaited_answer())
            .or_else(|| self.awaited_news())
            .or_else(|| self.awaited_turn())
            .or_else(|| (!self.search.asks.is_empty()).then_some(WaitsFor::NoCarAnswers))
            .or_else(|| self.cars.shortage.clone())
            // The only cars decide on another ride of this node.
            .unwrap_or(WaitsFor::CarsBusy)
    }

    fn awaited_answer(&self) -> Option<WaitsFor> {
        let planned =
            self.questions.iter().filter(|(question, _)| matches!(question, Question::Request { .. }));
        let open = self.search.asks.values().filter(|asked| asked.is_awaited(self.now) && !asked.is_queued);
        // An automatic car that says WAIT is collecting the REQUESTs of other riders.
        let open = open.filter(|asked| asked.human || !asked.waits).map(|asked| asked.human);
        let has_human = planned.map(|(_, car)| car.is_human()).chain(open).max()?;
        Some(if has_human { WaitsFor::DriverDeciding } else { WaitsFor::CarAnswering })
    }

    fn awaited_news(&self) -> Option<WaitsFor> {
        if self.cars.is_early {
            return Some(WaitsFor::LookingAround);
        }
        (self.awaits_drives || self.search.stage.pending_accept().is_some())
            .then_some(WaitsFor::ComparingCars)
    }

    fn awaited_turn(&self) -> Option<WaitsFor> {
        if self.search.asks.values().any(|asked| asked.waits) {
            return Some(WaitsFor::RivalsTurn);
        }
        let next = self.cars.ranked.iter().min_by_key(|car| car.due).filter(|next| self.now < next.due)?;
        Some(if next.booked.is_free() {
            WaitsFor::RivalsTurn
        } else {
            WaitsFor::CarFreeSoon {
                time_ms: WaitsFor::rounded(busy_time(next.booked.offer.body(), self.now)),
            }
        })
    }
}
