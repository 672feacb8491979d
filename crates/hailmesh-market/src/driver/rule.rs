//! Asks the driver's own rule, and keeps its answers within the protocol's bounds (P32.1 to P32.3).

use hailmesh_types::{Cell, GeoPoint, Money, Resolution, Role, SURGE_MAX, SURGE_ONE, Tariff, Timestamp};
use hailmesh_wire::{DriverOffer, Request, RiderOffer};

use super::Driver;
use crate::command::DriverProfile;
use crate::matching::is_probe;
use crate::ride::RidesView;
use crate::rules::{self, DriverRule, PublicMarket, Surroundings, to_std};
use crate::view::Repositioning;

impl Driver {
    fn surroundings<'a>(&self, shared: &'a RidesView<'_>, now: Timestamp) -> Option<Surroundings<'a>> {
        let free_cars_min = self.free_cars_min(shared.context);
        Some(Surroundings {
            market: shared,
            now,
            cell: self.cell()?,
            free_since: self.free_since,
            free_cars_min,
        })
    }

    fn rule<'a>(
        &self,
        shared: &'a RidesView<'_>,
        now: Timestamp,
    ) -> Option<(&'a dyn DriverRule, Surroundings<'a>)> {
        Some((shared.context.rules().driver.as_deref()?, self.surroundings(shared, now)?))
    }

    /// Whether a rule refuses a REQUEST that has passed the guard.
    pub(super) fn is_refused_by(
        &self,
        rule: &dyn DriverRule,
        shared: RidesView<'_>,
        body: &Request,
        fare: Money,
    ) -> bool {
        let Some(around) = self.surroundings(&shared, shared.context.now()) else { return false };
        let request = || rules::Request {
            pickup: body.pickup_cell.centre(),
            destination: body.drop_cell.map(Cell::centre),
            drive: to_std(shared.estimator.drive(around.cell, body.pickup_cell, shared.context)),
            dist_m: body.dist,
            ride_time: to_std(body.ride_time),
            fare,
            seats: body.party.get(),
        };
        !is_probe(body) && shared.coop.promise_of(body).is_none() && !rule.takes(&request(), &around)
    }

    /// The tariff of an offer for a ride that is priced at a time.
    pub(super) fn ruled_tariff(
        &self,
        shared: RidesView<'_>,
        profile: &DriverProfile,
        priced_at: Timestamp,
    ) -> Tariff {
        let plain = self.tariff_at(shared.coop, priced_at).unwrap_or(profile.tariff);
        let factor = self.rule(&shared, shared.context.now()).and_then(|(rule, around)| rule.surge(&around));
        let Some(factor) = factor.filter(|factor| !factor.is_nan()) else { return plain };
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
        let wanted = ((factor * 1_000.0).round() as u16).clamp(SURGE_ONE, SURGE_MAX);
        let of_period = shared.coop.prices(profile.class).map(|prices| prices.band_at([priced_at]));
        let band = of_period.or_else(|| shared.coop.band(profile.class, priced_at, None));
        let mut lower = (SURGE_ONE..=wanted).rev().map(|surge| Tariff { surge, ..plain });
        lower.find(|tariff| band.is_none_or(|band| band.allows(tariff))).unwrap_or(plain)
    }

    /// Where this free car is to go, by its rule or else toward a shortage.
    pub(crate) fn repositioning(&self, shared: RidesView<'_>, now: Timestamp) -> Option<Repositioning> {
        let usual = self
            .toward_shortage(shared.context, shared.estimator, shared.offers, now)
            .filter(|_| shared.whereabouts.heading().is_none());
        let Some((rule, around)) = self.rule(&shared, now).filter(|_| self.online && self.is_free()) else {
            return usual;
        };
        let goal = rule.waits_at(usual.map(|advice| advice.cell.centre()), &around)?;
        if usual.is_some_and(|advice| advice.cell.centre() == goal) {
            return usual;
        }
        let cell = Cell::at(goal, Resolution::PICKUP);
        let is_there = Cell::at(self.place()?, Resolution::PICKUP) == cell;
        let drive = self
            .drive_to(shared.context, shared.estimator, cell)
            .filter(|drive| !is_there && *drive <= shared.context.config().pickup_max)?;
        let holds_goal = |area: Cell| Cell::at(goal, area.resolution()) == area;
        let riders = shared
            .offers
            .book()
            .nearest_riders(goal, now)
            .take_while(|(rider, _)| holds_goal(rider.cell()))
            .count();
        Some(Repositioning { cell, drive, riders: riders.try_into().unwrap_or(u32::MAX) })
    }
}

impl PublicMarket for RidesView<'_> {
    fn count(&self, side: Role, near: GeoPoint) -> usize {
        match side {
            Role::Driver => self.offers.count_near::<DriverOffer>(near, self.context),
            Role::Rider => self.offers.count_near::<RiderOffer>(near, self.context),
        }
    }

    fn riders(&self, near: GeoPoint, now: Timestamp) -> Box<dyn Iterator<Item = Cell> + '_> {
        Box::new(self.offers.book().nearest_riders(near, now).map(|(rider, _)| rider.cell()))
    }

    fn drive_between(&self, from: Cell, to: Cell) -> std::time::Duration {
        to_std(self.estimator.drive(from, to, self.context))
    }
}
