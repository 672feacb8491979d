//! The cars and riders of a run, and whom the simulator matches among them.

use std::sync::Arc;

use hailmesh_sim::city::{Options, Settings, run};
use hailmesh_sim::scenario::{GridCity, TripRequest, VehicleStart};
use hailmesh_sim::{Junction, Knowledge, RideOutcome, Scenario};
use hailmesh_types::GeoPoint;

use super::super::{preset, scenario};
use crate::cli::sim::SimLiveArgs;
use crate::cli::sim_town::TownArgs;
use crate::exit::Failure;
use crate::output::Output;

/// The name of the built-in region; a folder of this name is `./villages`.
const VILLAGES: &str = "villages";
const VILLAGES_DEFAULT: u32 = 100;
const VILLAGE_SPACING_M: u32 = 10_000;
const METRES_PER_DEGREE: f64 = 111_195.0;
/// The least latency in the simulator, whose cost grows as latency falls.
const SIMULATED_LATENCY_MS_MIN: u32 = 5;

pub(super) struct Plan {
    /// Only the cars and riders that take part. Each stands at its junction, as in the simulator.
    pub(super) scenario: Arc<Scenario>,
    /// For each rider, the straight distance of its simulated car, metres. None if cars move: simulated ones stand.
    pub(super) simulated_m: Option<Vec<Option<f64>>>,
}

impl Plan {
    pub(super) fn new(name: &str, live: &SimLiveArgs, args: &TownArgs, out: Output) -> Result<Self, Failure> {
        let mut town = match name {
            VILLAGES => villages(args.fleet.unwrap_or(VILLAGES_DEFAULT))?,
            _ => scenario::load(name, scenario::is_synthetic(name).then_some(live.seed), out)?,
        };
        if let Some(fleet) = args.fleet {
            town.vehicles = town.fleet(fleet, 0).map_err(Failure::usage)?;
        }
        town.requests.truncate(live.rides as usize);
        let interval_ms = u64::try_from(args.rider_interval.as_millis()).map_err(Failure::usage)?;
        for (number, trip) in (0..).zip(&mut town.requests) {
            *trip = TripRequest {
                t_ms: number * interval_ms,
                from: town.roads.point(trip.from_junction),
                party: 1,
                ..*trip
            };
        }
        for car in &mut town.vehicles {
            car.point = town.roads.point(car.junction);
        }
        town.hour_ms = town.requests.last().map_or(0, |last| last.t_ms) + 1_000;
        // Real riders take a car from as far as their node allows, so simulated ones wait that long.
        town.patience_ms = hailmesh_market::Config::default().pickup_max.as_millis().into();
        town.drain_ms = town.patience_ms;
        // No simulated car becomes free for a second match.
        town.boarding_ms = town.end_ms();
        let scenario = Arc::new(town.with_knowledge(Knowledge::NoMap).map_err(Failure::failed)?);
        let do_cars_stand = args.moving == 0.0 && args.tour_km == 0;
        let simulated_m = do_cars_stand.then(|| simulate(&scenario, live, args)).transpose()?;
        Ok(Self { scenario, simulated_m })
    }
}

fn simulate(
    scenario: &Arc<Scenario>,
    live: &SimLiveArgs,
    args: &TownArgs,
) -> Result<Vec<Option<f64>>, Failure> {
    let mut options = Options::default();
    options.is_relayed = args.relays > 0;
    let hops = if options.is_relayed { preset::RELAY_HOPS } else { 1 };
    let path_ms = |link_ms: u32| (hops * link_ms).max(SIMULATED_LATENCY_MS_MIN);
    let (least_ms, most_ms) = live.latency.map_or((0, 0), |latency| (latency.least_ms, latency.most_ms));
    let jitter_ms = u32::try_from(args.jitter.as_millis()).map_err(Failure::usage)?;
    let mut settings = Settings {
        latency_ms: (path_ms(least_ms), path_ms(most_ms + jitter_ms)),
        loss: 0.0,
        duplication: 0.0,
        follow: 0.0,
        change_car: false,
        ..Settings::default()
    };
    preset::use_phones(&mut settings, None, None)?;
    let fleet = u32::try_from(scenario.vehicles.len()).map_err(Failure::usage)?;
    let run = run(scenario, &settings, &options, fleet, 0).map_err(Failure::usage)?.run;
    let distance_m = |ride: &RideOutcome| {
        let car = scenario.vehicles.get(ride.vehicle? as usize)?;
        Some(car.point.distance_m(scenario.roads.point(ride.from)))
    };
    Ok(run.outcome.rides.iter().map(distance_m).collect())
}

/// A square of villages. Each has one car, and one rider a block away.
fn villages(count: u32) -> Result<Scenario, Failure> {
    let side = (count - 1).isqrt() + 1;
    let block_m = GridCity::default().block_m;
    let blocks = side * VILLAGE_SPACING_M / block_m;
    let grid = GridCity { blocks_x: blocks, blocks_y: blocks, one_way: false, ..GridCity::default() };
    let empty = grid.generate().map_err(Failure::failed)?;
    let mut region =
        Scenario { name: VILLAGES.to_owned(), vehicles: Vec::new(), requests: Vec::new(), ..empty };
    for village in 0..count {
        let place = |blocks_north: u32| -> Result<(GeoPoint, Junction), Failure> {
            let north_m = f64::from(village / side * VILLAGE_SPACING_M + blocks_north * block_m);
            let east_m = f64::from(village % side * VILLAGE_SPACING_M);
            let lon = grid.lon + east_m / METRES_PER_DEGREE / grid.lat.to_radians().cos();
            let point = GeoPoint::from_degrees(grid.lat + north_m / METRES_PER_DEGREE, lon)
                .map_err(Failure::failed)?;
            Ok((point, region.roads.snap(point)))
        };
        let (point, junction) = place(0)?;
        let (from, from_junction) = place(1)?;
        let (to, to_junction) = place(6)?;
        region.vehicles.push(VehicleStart { point, junction, seats: 4 });
        region.requests.push(TripRequest { t_ms: 0, from, to, from_junction, to_junction, party: 1 });
    }
    Ok(region)
}
