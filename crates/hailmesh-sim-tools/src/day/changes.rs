//! What can change under an open booking: a membership, a vehicle, the prices, the desk's clock, its store (P31.11).

use hailmesh_coop::PriceList;
use hailmesh_coop::booking::Conditions;
use hailmesh_market::coop::{ClassPrices, CoopCommand};
use hailmesh_sim::cluster::Name;
use hailmesh_types::{Period, PeriodError};

use super::office::profile;
use super::town::Town;

impl Town {
    /// The co-op revokes a member. Its driver goes on with any ride that its node still shows.
    pub fn revoke(&mut self, car: Name) {
        self.office.revoke(&mut self.cluster, car);
    }

    /// A member gets a vehicle with another plate.
    pub fn change_vehicle(&mut self, car: Name) {
        for car in self.cars.iter_mut().filter(|vehicle| vehicle.host == car) {
            car.change_vehicle(&mut self.cluster, &mut self.office);
        }
    }

    /// The co-op signs prices at `percent` of its first ones, and its members follow.
    pub fn set_prices(&mut self, percent: u32) {
        let mut signed = profile();
        let fares = &mut signed.fares[0];
        for price in [&mut fares.base, &mut fares.per_km, &mut fares.per_min, &mut fares.minimum] {
            *price = price.saturating_mul(percent) / 100;
        }
        self.cars.iter_mut().for_each(|car| car.follow_prices(&mut self.cluster, &signed));
        self.office.conditions.profile = signed;
        self.office.priced_since = self.cluster.clock();
        self.sign_prices();
    }

    /// The co-op signs a period between two times of day in UTC, with prices at `percent` of its usual ones. The town's
    /// clock starts at 08:00.
    ///
    /// # Errors
    /// When a time or a price is not allowed.
    pub fn add_period(&mut self, name: &str, [from, to]: [&str; 2], percent: u32) -> Result<(), PeriodError> {
        let period = Period::new(name)?.starting(from)?.ending(to)?;
        let period =
            Period::PRICES.into_iter().try_fold(period, |period, name| period.with_price(name, percent))?;
        self.periods.push(period);
        self.sign_prices();
        Ok(())
    }

    fn sign_prices(&mut self) {
        let Conditions { profile, prices, .. } = &mut self.office.conditions;
        *prices = PriceList::from(&*profile);
        let ClassPrices { usual, periods, .. } = &mut prices.classes[0];
        let in_prices = |period: &Period| {
            period.map_prices(|index, percent| usual.period_prices()[index] * percent / 100)
        };
        periods.list = self.periods.iter().map(in_prices).collect();
        prices.time_zone = Some("UTC".to_owned());
        for host in 0..self.cluster.hosts.len() {
            self.cluster.tell_coop(host, CoopCommand::Rules(profile.rules())).ok();
            self.cluster.tell_coop(host, prices.command()).ok();
        }
    }

    /// Lets `seconds` pass while the desk's clock is `ahead_minutes` ahead, or behind if that is negative.
    pub fn run_with_wrong_clock(&mut self, ahead_minutes: i32, seconds: u32) {
        self.office.set_skew(&mut self.cluster, i64::from(ahead_minutes) * 60_000);
        (0..seconds).for_each(|_| self.tick());
        self.office.set_skew(&mut self.cluster, 0);
    }

    /// Copies the desk's bookings, for [`Town::restore`].
    pub fn back_up(&mut self) {
        self.office.back_up();
    }

    /// Replaces the desk's machine by one that has the last backup, and none of the rides.
    pub fn restore(&mut self) {
        self.switch_off(self.desk(), u32::MAX);
        self.office.restore(&mut self.cluster);
    }
}
