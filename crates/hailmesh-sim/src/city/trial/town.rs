//! The town that a seed draws: its size, roads, fleet, people and network, with the settings of a real node.

use std::fmt;
use std::sync::Arc;

use hailmesh_types::{Currency, Tariff};

use super::{RECOVERY_MS, Trial, faults, pick};
use crate::checker::settlement::SETTLING_MS;
use crate::city::crowd::{CROWD_SPREAD_MS, Crowd};
use crate::city::everyday::Everyday;
use crate::city::fault::Faults;
use crate::city::settings::{Options, RunError, Settings};
use crate::draws::Draws;
use crate::driver_model::DriverModel;
use crate::roads::Knowledge;
use crate::scenario::{Centre, GridCity, Scenario};

const MINUTE_MS: u32 = 60_000;
const HOUR_MS: u32 = 60 * MINUTE_MS;
/// The longest block that a grid can have, metres.
const BLOCK_MAX_M: u32 = 2_000;
/// The share of the towns whose demand outlasts a shift key.
const LONG_SHARE: f64 = 0.03;
/// The share of the towns with a crowd on a narrow line.
const CROWD_SHARE: f64 = 0.2;
/// The share of the pickups that lie at another rider's drop-off.
const AT_DROP_OFF_SHARE: f64 = 0.2;

#[derive(Debug, Clone)]
pub(super) struct Town {
    grid: GridCity,
    knowledge: Knowledge,
    patience_ms: u32,
    demand_ms: u32,
    crowd: Option<Crowd>,
}

impl Trial {
    /// The trial of a seed in a whole town, with a real node's settings. It also has the checks of service.
    ///
    /// The town has 1 to 50 km a side, 1 to 40 cars, and up to two days of demand. Half of the towns begin with the
    /// faults of [`Trial::of`]. All day, phones may sleep or lose their signal, and drivers may cancel, stop for
    /// good, bill a toll or take the wrong passenger. In a fifth of the towns, a crowd orders at once over one narrow line. Half have traffic
    /// and noisy positions, and a map without speeds may be too slow or too fast for its town. Half have next rides.
    /// In a third, some or all cars charge by their taximeter. In half, drivers mistype codes and sums, which the
    /// two people then correct. In half, cars on their way refuel, crawl, wait for a ferry, take a detour or lose their fix.
    #[must_use]
    pub fn in_town(seed: u64) -> Self {
        let draws = &mut Draws::of(seed, 0x7011, 0, 0);
        let drivers = draws.log_uniform(1, 40);
        let riders = draws.between(3, 10 + 2 * drivers);
        let town = Town::draw(draws, seed, drivers, riders);
        let mut settings = Settings {
            latency_ms: *pick(draws, &[(20, 60), (100, 400), (500, 700)]),
            loss: 0.0,
            duplication: 0.0,
            down_ms: (500, 20_000),
            rider_lead_ms: *pick(draws, &[0, 5_000, 60_000]),
            breaks_per_h: *pick(draws, &[0.0, 0.5]),
            verify_receipts: true,
            ..Settings::default()
        };
        settings.faults =
            Some(if draws.chance(0.5) { faults(draws, &mut settings) } else { Faults::default() });
        let riders = riders + town.crowd.map_or(0, |crowd| crowd.riders);
        Self {
            seed,
            drivers,
            riders,
            settings,
            capped: false,
            options: options(draws, seed, town.crowd),
            town: Some(town),
        }
    }
}

impl Town {
    fn draw(draws: &mut Draws, seed: u64, drivers: u32, riders: u32) -> Self {
        let side_m = draws.log_uniform(1_000, 50_000);
        let blocks = draws.between(6, 20).max(side_m.div_ceil(BLOCK_MAX_M));
        let village =
            |draws: &mut Draws| Centre { x: draws.unit(), y: draws.unit(), weight: 0.3, spread_m: 500.0 };
        let mut grid = GridCity {
            blocks_x: blocks,
            blocks_y: blocks,
            block_m: side_m / blocks,
            speed_kmh: draws.log_uniform(15, 70).into(),
            centres: (0..draws.between(0, 3)).map(|_| village(draws)).collect(),
            // More than wanted, because the number of a Poisson process varies. The rest is cut off.
            riders_per_hour: f64::from(riders) * 2.0,
            vehicles: drivers,
            seed,
            lat: f64::from(draws.between(0, 120)) - 60.0,
            ..GridCity::default()
        };
        let (least_ms, most_ms) = if draws.chance(LONG_SHARE) {
            (12 * HOUR_MS, 48 * HOUR_MS)
        } else {
            (5 * MINUTE_MS, 3 * HOUR_MS)
        };
        let knowledge = *pick(draws, &[Knowledge::NoMap, Knowledge::Map, Knowledge::MapWithSpeeds]);
        let patience_ms = draws.between(2, 45) * MINUTE_MS;
        let demand_ms = draws.log_uniform(least_ms, most_ms);
        let draws = &mut Draws::of(seed, 0x7011, 2, 0);
        let crowd = draws.chance(CROWD_SHARE).then(|| Crowd {
            riders: draws.between(15, 45),
            at_ms: draws.between(0, demand_ms - MINUTE_MS).into(),
            kbit_s: *pick(draws, &[240, 480, 1_000]),
        });
        grid.riders_per_hour += crowd.map_or(0.0, |crowd| f64::from(crowd.riders) * 2.0);
        Self { grid, knowledge, patience_ms, demand_ms, crowd }
    }

    pub(super) fn scenario(&self, riders: u32) -> Result<Scenario, RunError> {
        let mut draws = Draws::of(self.grid.seed, 0x7011, 1, 0);
        let mut scenario = self.grid.generate()?;
        if let Ok(roads) = scenario.roads.with_knowledge(self.knowledge) {
            scenario.roads = Arc::new(roads);
        }
        scenario.requests.truncate(riders as usize);
        // A third of the riders come in two waves, the first while faults may last.
        let waves_ms = [draws.between(0, 2 * MINUTE_MS), draws.between(0, self.demand_ms - MINUTE_MS)];
        for request in &mut scenario.requests {
            let in_wave_ms = pick(&mut draws, &waves_ms) + draws.between(0, 10_000);
            request.t_ms =
                if draws.chance(1.0 / 3.0) { in_wave_ms } else { draws.between(0, self.demand_ms) }.into();
        }
        self.move_pickups_to_drop_offs(&mut scenario, &mut draws);
        let venue = scenario.requests.first().map(|first| (first.from, first.from_junction));
        if let Some((crowd, (place, junction))) = self.crowd.zip(venue) {
            let leaving = scenario.requests.iter_mut().filter(|request| request.to_junction != junction);
            for request in leaving.take(crowd.riders as usize) {
                request.from = place;
                request.from_junction = junction;
                request.t_ms = crowd.at_ms + u64::from(draws.between(0, CROWD_SPREAD_MS));
            }
        }
        scenario.requests.sort_by_key(|request| request.t_ms);
        scenario.hour_ms = self.demand_ms.into();
        scenario.patience_ms = self.patience_ms.into();
        scenario.drain_ms = scenario.patience_ms + RECOVERY_MS + SETTLING_MS;
        Ok(scenario)
    }

    /// Some riders order where and when the rider before them is about to get out.
    fn move_pickups_to_drop_offs(&self, scenario: &mut Scenario, draws: &mut Draws) {
        for index in 1..scenario.requests.len() {
            let [.., before, next] = &mut scenario.requests[..=index] else { continue };
            let ride_ms = scenario.roads.drive(before.from_junction, before.to_junction).ms;
            let at_ms = before.t_ms + u64::from(ride_ms + draws.between(0, 3 * MINUTE_MS));
            let is_possible = at_ms < self.demand_ms.into() && next.to_junction != before.to_junction;
            if draws.chance(AT_DROP_OFF_SHARE) && is_possible {
                next.from = before.to;
                next.from_junction = before.to_junction;
                next.t_ms = at_ms;
            }
        }
    }
}

impl fmt::Display for Town {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { grid, knowledge, patience_ms, demand_ms, .. } = self;
        let side_km = f64::from(grid.blocks_x * grid.block_m) / 1_000.0;
        write!(f, "{side_km:.1} km a side at {} km/h, {knowledge}, ", grid.speed_kmh)?;
        write!(f, "{} min of demand, {} min of patience", demand_ms / MINUTE_MS, patience_ms / MINUTE_MS)
    }
}

/// Half of the towns have a high minimum fare, so that a short trip says little about the price of a long one.
fn tariff(draws: &mut Draws) -> Tariff {
    let usual = Tariff::default();
    let currency = "JPY".parse().unwrap_or(Currency::USD);
    let by_distance =
        Tariff { currency, base: 70, per_km: 290, per_min: 0, minimum: 400, no_show_fee: 400, ..usual };
    *pick(draws, &[usual, usual, by_distance, Tariff { minimum: 1_000, ..usual }])
}

fn options(draws: &mut Draws, seed: u64, crowd: Option<Crowd>) -> Options {
    let relays = draws.between(0, 2);
    let trouble = &mut Draws::of(seed, 0x7011, 3, 0);
    let prices = &mut Draws::of(seed, 0x9e21, 0, 0);
    let from_minute = prices.between(1, 30);
    let minutes = [from_minute, from_minute + prices.between(1, 60)];
    let tariff = tariff(&mut Draws::of(seed, 0x9e21, 1, 0));
    let everyday = Everyday {
        period: pick(prices, &[None, None, Some(80), Some(150)]).map(|percent| (minutes, percent)),
        stopping: *pick(trouble, &[0.0, 0.15]),
        mishaps: *pick(&mut Draws::of(seed, 0x3155, 0, 0), &[0.0, 0.3]),
        tolls: *pick(trouble, &[0.0, 0.5]),
        taximeters: *pick(&mut Draws::of(seed, 0x7a80, 0, 0), &[0.0, 0.0, 0.0, 0.0, 0.5, 1.0]),
        slips: *pick(&mut Draws::of(seed, 0x5118, 0, 0), &[0.0, 0.4]),
        automatic: *pick(draws, &[0.0, 0.5, 1.0]),
        cancelled: *pick(draws, &[0.0, 0.2]),
        gaps: *pick(draws, &[0.0, 0.2, 1.0]),
        vanishing: *pick(draws, &[0.0, 0.0, 0.2]),
        addresses: *pick(draws, &[None, None, Some(1), Some(3)]),
        outages: *pick(draws, &[0.0, 0.3]),
        crowd,
        has_handovers: false,
        wrong_passengers: *pick(draws, &[0.0, 0.2]),
    };
    Options {
        drivers: Some(DriverModel::CO_OP),
        tariff,
        is_relayed: relays > 0 || crowd.is_some(),
        relay_partners: if relays > 1 { *pick(&mut Draws::of(seed, 0x4e1a, 0, 0), &[1, 2, 5]) } else { 0 },
        freezing: *pick(draws, &[0.0, 0.0, 0.3]),
        everyday: Some(everyday),
        has_traffic: draws.chance(0.5),
        has_next_rides: draws.chance(0.5),
        heading: *pick(&mut Draws::of(seed, 0x60a0, 0, 0), &[0.0, 0.0, 0.3]),
        has_mail: true,
        checks_service: true,
        ..Options::default()
    }
}
