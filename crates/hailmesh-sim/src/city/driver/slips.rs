//! What the drivers of a town get wrong: they mistype a boarding code or a sum, or forget a taximeter's bill.

use hailmesh_market::{RideId, Role};
use hailmesh_types::Amount;

use super::{Task, Trip};
use crate::city::host::Host;
use crate::city::messages::OutgoingKind;
use crate::city::people::{Remark, TrueSum};
use crate::city::shared::Shared;
use crate::draws::Draws;

/// The shortest and the longest time until a person notices a wrong sum, milliseconds.
const NOTICING_MS: (u32, u32) = (5_000, 20 * 3_600_000);
const CODE_DIGITS: u32 = 6;

/// A driver's mistake with a bill.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Slip {
    TooMuch,
    TooLittle,
    NoBill,
}

impl Slip {
    /// What the driver types for a sum: its first digit is off by one.
    pub(super) fn typed(self, sum: Amount) -> Amount {
        let step = 10_u64.pow(sum.minor().checked_ilog10().unwrap_or(0));
        let minor = match self {
            Self::TooMuch => sum.minor() + step,
            Self::TooLittle => sum.minor().saturating_sub(step).max(step / 10),
            Self::NoBill => sum.minor(),
        };
        Amount::from_minor(minor).unwrap_or(sum)
    }
}

impl Shared {
    fn slip_share(&self) -> f64 {
        self.options.everyday.map_or(0.0, |everyday| everyday.slips)
    }
}

impl Host {
    /// What the driver types for a code. Now and then one of six digits is wrong, or two neighbours are swapped.
    pub(super) fn type_code(&mut self, shared: &Shared, code: String) -> String {
        let Task::Boarding { trip, .. } = self.driver().task else { return code };
        let mut draws = Draws::of(shared.seed, 0x5119, self.id.into(), trip.leg.left_ms);
        if code.len() != CODE_DIGITS as usize || !draws.chance(shared.slip_share()) {
            return code;
        }
        let mut digits = code.into_bytes();
        let at = draws.between(0, CODE_DIGITS - 1) as usize;
        if draws.chance(0.5) && digits.get(at + 1).is_some_and(|next| *next != digits[at]) {
            digits.swap(at, at + 1);
        } else {
            digits[at] = b'0' + (digits[at] - b'0' + 1 + (draws.next() % 9) as u8) % 10;
        }
        self.driver().mistyped_codes.insert(trip.agreement);
        digits.into_iter().map(char::from).collect()
    }

    /// The mistake with the first bill of a ride, if the driver makes one. A driver forgets only a taximeter's bill, and
    /// only at the destination.
    pub(super) fn slip(&mut self, shared: &Shared, trip: Trip) -> Option<Slip> {
        let mut draws = Draws::of(shared.seed, 0x511a, self.id.into(), trip.leg.left_ms);
        let has_taximeter = shared.has_taximeter(self.id);
        let person = self.driver();
        let is_first = person.billed_ms.is_none() && !person.wrong_passengers.contains(&trip.agreement);
        let may_forget = has_taximeter && matches!(person.task, Task::Paying(_));
        (is_first && draws.chance(shared.slip_share())).then(|| {
            match draws.between(0, 1 + u32::from(may_forget)) {
                0 => Slip::TooMuch,
                1 => Slip::TooLittle,
                _ => Slip::NoBill,
            }
        })
    }

    /// The driver tells the passenger what the ride costs. One of the two will notice that the phones say otherwise.
    pub(super) fn name_true_sum(
        &mut self,
        shared: &Shared,
        at_ms: u64,
        trip: Trip,
        slip: Slip,
        total: Amount,
    ) {
        let mut draws = Draws::of(shared.seed, 0x511b, self.id.into(), trip.leg.left_ms);
        let is_unbilled = slip == Slip::NoBill;
        let corrector = if is_unbilled || draws.chance(0.5) { Role::Driver } else { Role::Rider };
        let delay_ms = if is_unbilled { 0 } else { draws.log_uniform(NOTICING_MS.0, NOTICING_MS.1) };
        let noticed_ms = (at_ms + u64::from(delay_ms)).min(shared.evening_ms()).max(at_ms);
        let toll = self.toll(shared, trip).unwrap_or_default();
        let agreement = trip.agreement;
        let truth = TrueSum { agreement, total, toll, said_ms: at_ms, is_unbilled, corrector, noticed_ms };
        self.true_sums.insert(trip.ride, truth);
        self.driver().noticing_ms.insert(noticed_ms);
        self.say(at_ms, OutgoingKind::Call { agreement, remark: Remark::Sum(truth) });
    }

    /// The car's ride has ended. If its node asks for the sum, the driver reads the taximeter.
    pub(super) fn state_missing_sum(&mut self, shared: &Shared, at_ms: u64, ride: RideId) -> Option<()> {
        let (Task::ToDrop(trip) | Task::Paying(trip)) = self.driver().task else { return None };
        let account = self.ride(at_ms, ride).filter(|_| shared.has_taximeter(self.id))?.account?;
        if account.lacks_sum() && !self.true_sums.contains_key(&ride) {
            let toll = self.toll(shared, trip).unwrap_or_default();
            let total = self.read_taximeter(shared, at_ms, trip)?.checked_add(toll)?;
            self.name_true_sum(shared, at_ms, trip, Slip::NoBill, total);
        }
        Some(())
    }

    /// Looks at the wrong sums if the driver notices one now.
    pub(super) fn notice_sums(&mut self, shared: &Shared, at_ms: u64) {
        if self.driver().noticing_ms.extract_if(..=at_ms, |_| true).count() > 0 {
            self.settle_sums(shared, at_ms);
        }
    }
}
