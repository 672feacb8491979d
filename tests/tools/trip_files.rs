//! No trip file makes its reader panic.

use hailmesh_sim::scenario::RoadReading;
use hailmesh_sim_tools::trip_files::{DateOrder, Reading, TableFile, TripFormat};
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

const NODES: &str = "node,lat,lon\n0,40.00,-74.00\n1,40.01,-73.99\n";
const EDGES: &str = "from,to,length_km,speed_kmh\n0,1,1.4,30\n1,0,1.4,30\n";
const PLACES: [(&str, &str); 4] =
    [("o_lat", "40.0"), ("o_lon", "-74.0"), ("d_lat", "40.01"), ("d_lon", "-73.99")];
const NAMES: &str = "t_s|date|pickup_time|pickup_time_local|pickupTimeUTC|dropoff_time|dropoff_time_utc|booked_for|created_at|\
                     duration|duration_min|Trip Time|status|cancelled|passengers|Abfahrt|Plan Abfahrt|Ankunft|time_fare|é|";
const CELLS: &str = "|null|0|-1|1|0.5|12|0802|2408|1e308|-1e308|9223372036854775807|1793597035|253402300799999|46344.25|\
                     08:15|23:59:60|24:00|24:08|47:59:59.9|48:00|12:30:|8.22 p. m.|PT12M|-PT5M|P19998Y|2026-11-16|\
                     2026-11-16 08:15|2026-11-16 24:08|2026-03-08T02:30:00Z|2026-11-16T08:15-04:00|2026-11-16T08:15+25:59|\
                     3/4/2026 08:15|13/4/2026 08:15|1970-01-01 00:00:00|0001-01-01T00:00:00|0000-00-00 00:00:00|\
                     -009999-01-01T00:00Z|9999-12-31 23:59:59|9999-12-31 47:00|cancelled|yes|\"|ñ:ü";

fn draw_file(rng: &mut ChaCha8Rng) -> String {
    let [names, cells] = [NAMES, CELLS].map(|all| Vec::from_iter(all.split('|')));
    // Each column has its name, its usual cell, and the share of its other cells.
    let mut columns: Vec<(&str, &str, f64)> = PLACES.map(|(name, cell)| (name, cell, 0.02)).into();
    for _ in 0..rng.random_range(1..6) {
        let column =
            (*names.choose(rng).unwrap(), *cells.choose(rng).unwrap(), *[0.0, 0.2, 1.0].choose(rng).unwrap());
        columns.insert(rng.random_range(0..=columns.len()), column);
    }
    let at = rng.random_range(0..=columns.len());
    columns.splice(at..at, vec![("q", "", 0.0); *[0, 0, 0, 0, 3, 250, 255, 300].choose(rng).unwrap()]);
    let mut lines = vec![Vec::from_iter(columns.iter().map(|(name, ..)| *name)).join(",")];
    for _ in 0..rng.random_range(0..16) {
        let width = if rng.random_bool(0.9) { columns.len() } else { rng.random_range(0..columns.len()) };
        let cell = |(_, usual, share): &(&str, &'static str, f64)| {
            if rng.random_bool(*share) { *cells.choose(rng).unwrap() } else { *usual }
        };
        lines.push(Vec::from_iter(columns[..width].iter().map(cell)).join(","));
    }
    lines.join("\n")
}

#[test]
fn any_widths_empty_cells_and_odd_times_are_read_or_refused() {
    let seeds = if cfg!(lacks = "time") { 400 } else { 3_000 };
    let is_read = |seed: &u64| {
        let mut rng = ChaCha8Rng::seed_from_u64(*seed);
        let file = draw_file(&mut rng);
        let mut format = TripFormat::default();
        format.time_zone =
            rng.random_bool(0.3).then(|| jiff::tz::TimeZone::posix("EST5EDT,M3.2.0,M11.1.0").unwrap());
        if rng.random_bool(0.7) {
            // These answer the questions that most of the files would raise.
            format.columns = vec![("request_id".to_owned(), String::new())];
            format.date_order = Some(DateOrder::DayFirst);
        }
        let read = std::panic::AssertUnwindSafe(|| {
            let roads = RoadReading::of_tables("", NODES.as_bytes(), EDGES.as_bytes(), None).unwrap();
            let reading = Reading::of_trips(
                "town",
                roads,
                TableFile::csv("trips.csv", file.as_bytes()),
                &format,
                &|_| None,
            );
            reading.and_then(|reading| reading.with_recorded_times(true)).is_ok()
        });
        std::panic::catch_unwind(read).unwrap_or_else(|_| panic!("seed {seed}:\n{file}"))
    };
    let read = (0..seeds).filter(is_read).count() as u64;
    assert!((seeds / 10..seeds).contains(&read), "{read} files are read");
}
