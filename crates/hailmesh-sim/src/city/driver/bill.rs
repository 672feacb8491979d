//! A driver's bill. In a town it may have a toll, and a driver with a next rider may send it before the drop-off.

use hailmesh_market::{Action, Completion, TaximeterReading};
use hailmesh_types::Amount;

use super::Trip;
use super::slips::Slip;
use crate::city::host::Host;
use crate::city::shared::Shared;
use crate::draws::Draws;

/// A toll, minor units.
const TOLL: u64 = 250;
/// How long before the drop-off an early bill is sent, milliseconds.
const EARLY_MS: (u32, u32) = (30_000, 80_000);
/// How long a driver who forgets the bill takes to remember it, milliseconds.
const FORGETTING_MS: u64 = 120_000;

impl Host {
    pub(super) fn toll(&self, shared: &Shared, trip: Trip) -> Option<Amount> {
        let share = shared.options.everyday?.tolls;
        let has_toll = Draws::of(shared.seed, 0x7012, self.id.into(), trip.leg.left_ms).chance(share);
        Amount::from_minor(TOLL).ok().filter(|_| has_toll)
    }

    /// What the car's taximeter shows; none for a car without one.
    pub(super) fn read_taximeter(&mut self, shared: &Shared, at_ms: u64, trip: Trip) -> Option<Amount> {
        let tariff = shared.has_taximeter(self.id).then(|| self.ride(at_ms, trip.ride)?.tariff)??;
        self.driver().taximeter.sum(&tariff, trip.leg.driven_m(at_ms), at_ms)
    }

    pub(super) fn bill(&mut self, shared: &Shared, at_ms: u64, trip: Trip) {
        let (reading, toll) = (self.read_taximeter(shared, at_ms, trip), self.toll(shared, trip));
        let slip = reading.or(toll).and_then(|_| self.slip(shared, trip));
        self.driver().billed_ms = Some(at_ms);
        let typed = |sum| slip.map_or(sum, |slip| slip.typed(sum));
        let total = match reading {
            Some(sum) if slip == Some(Slip::NoBill) => {
                self.driver().next_ms = Some(at_ms + FORGETTING_MS);
                sum.checked_add(toll.unwrap_or_default())
            }
            Some(sum) => {
                let reading = TaximeterReading::new(typed(sum));
                let bill = Action::CompleteByTaximeter(trip.ride, reading, self.figures(shared, trip, toll));
                self.execute(shared, at_ms, bill.confirmed());
                sum.checked_add(toll.unwrap_or_default())
            }
            None => {
                let bill = Action::Complete(trip.ride, self.figures(shared, trip, toll.map(typed)));
                self.execute(shared, at_ms, bill.confirmed());
                // A fixed fare and its waiting are on the screen, and only the toll is known from the street.
                let billed = slip.and_then(|_| self.ride(at_ms, trip.ride)?.total);
                billed
                    .zip(toll)
                    .and_then(|(billed, toll)| billed.saturating_sub(typed(toll)).checked_add(toll))
            }
        };
        if let Some((slip, total)) = slip.zip(total) {
            self.name_true_sum(shared, at_ms, trip, slip, total);
        }
    }

    fn figures(&mut self, shared: &Shared, trip: Trip, extra: Option<Amount>) -> Completion {
        let dist_m = self.driver().direction.filter(|_| shared.options.is_open).map(|_| trip.leg.drive_m);
        Completion { dist_m, extra, ..Completion::default() }
    }

    /// Sends every second bill with a toll while the car still moves, if a next rider waits.
    pub(super) fn bill_if_hurried(&mut self, shared: &Shared, at_ms: u64, trip: Trip) {
        let mut draws = Draws::of(shared.seed, 0x7013, self.id.into(), trip.leg.left_ms);
        let is_due =
            draws.chance(0.5) && trip.leg.due_ms <= at_ms + u64::from(draws.between(EARLY_MS.0, EARLY_MS.1));
        if is_due
            && self.toll(shared, trip).is_some()
            && self.driver().billed_ms.is_none()
            && self.waiting_ride(at_ms).is_some()
        {
            self.bill(shared, at_ms, trip);
        }
    }
}
