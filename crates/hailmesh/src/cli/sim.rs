//! The options of `hailmesh sim`, for clap.

use std::ops::RangeInclusive;
use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args, Subcommand, ValueEnum};
use hailmesh_sim::import::Area;
use hailmesh_sim::report::Assertion;
use hailmesh_sim::{Knowledge, Policy};
use hailmesh_types::GeoPoint;

use super::sim_compare::SimCompareArgs;
use super::sim_day::SimDayArgs;
use super::sim_drivers::SimDriverArgs;
use super::sim_experiment::ExperimentArgs;
use super::sim_help;
use super::sim_town::TownArgs;

const SCALE_HELP: &str = "\
Simulates cities of the same density and growing size; needs no data. For each size it prints a line \
with events a second, bytes a node and second, memory and time. A value that grows faster than the \
city does not scale.

Examples:
  hailmesh sim scale
  hailmesh sim scale --nodes 1000,10000,100000 --json
  hailmesh sim scale --nodes 1000000 --minutes 2 --threads 8";

const LIVE_HELP: &str = "\
Only the people are simulated: nodes, connections and signatures are those of `hailmesh driver` and \
`hailmesh rider`. With --latency each connection delays its bytes. Beside the measured delivery of \
gossip, from publishing to a listener, the output has the prediction of the simulator's model for as \
many listeners and the same links.

With a scenario, its cars run with the shipped settings, as phones behind relays or as a mesh. Each rider \
is a new node that orders at once, and each car takes one ride. Where cars stand, riders keep their first \
car, and the simulator matches the same riders for comparison. --latency is that to the relay.

Examples:
  hailmesh sim live
  hailmesh sim live --nodes 100 --rides 50 --json
  hailmesh sim live --nodes 100 --rides 300 --latency 50ms..200ms
  hailmesh sim live grid --fleet 70 --latency 300ms --jitter 50ms --kbits 200
  hailmesh sim live villages --rides 100 --restart
  hailmesh sim live grid --fleet 100 --relays 0";

const IMPORT_HELP: &str = "\
A scenario folder needs roads and demand. Import the roads first, then the demand into the same \
folder.

The roads are those that `hailmesh map import` finds for cars, with their speeds without traffic. Cars \
obey turn restrictions, and pass no bollard, block or locked or private gate. Ferries are ignored. Other \
forms of maps than .osm.pbf and .osm become a .osm.pbf file with `osmium cat FILE -o CITY.osm.pbf`.

Tables may be in UTF-8 or UTF-16, with commas, semicolons, tabs or what a first line sep= names. A wrong \
row is left out; each reason is printed with the number of rows and the first of them. When most rows \
are wrong, nothing is written.

Examples:
  hailmesh sim import osm manhattan.osm.pbf --out city
  hailmesh sim import tlc trips_2013_11.csv --out city --from '2013-11-18 16:00' --hours 1
  hailmesh sim run city";

const REPORT_HELP: &str = "\
Draws report.html and report.md again from a saved report.json, without running anything.

Examples:
  hailmesh sim report results
  hailmesh sim report results/report.json --out elsewhere --json";

const WATCH_HELP: &str = "\
A page in your browser plays the same hour under each policy, side by side on one clock.

Example:
  hailmesh sim run grid --policy p2p,batched:5 --out results
  hailmesh sim watch results";

/// What to do with a simulated city.
#[derive(Debug, Subcommand)]
pub(crate) enum SimCommand {
    /// Run a city and compare policies, for several fleets and seeds.
    #[command(
        after_help = sim_help::RUN_HELP,
        mut_args = sim_help::arranged,
        next_line_help = true,
        disable_help_flag = true,
        arg = sim_help::compact_help_flag()
    )]
    Run {
        // First, because `Given` looks at flags that parsing `args` removes.
        #[command(flatten)]
        drivers: SimDriverArgs,
        #[command(flatten)]
        demand: Box<ExperimentArgs>,
        #[command(flatten)]
        args: Box<SimRunArgs>,
    },
    /// Run cities of growing size and measure the cost of a node in each.
    #[command(after_help = SCALE_HELP)]
    Scale(SimScaleArgs),
    /// Run real nodes in this process, connected over loopback.
    #[command(after_help = LIVE_HELP)]
    Live {
        #[command(flatten)]
        args: SimLiveArgs,
        #[command(flatten)]
        town: Box<TownArgs>,
    },
    /// Make a scenario folder from public data.
    #[command(after_help = IMPORT_HELP)]
    Import(SimImportArgs),
    /// Draw a saved report again.
    #[command(after_help = REPORT_HELP)]
    Report(SimReportArgs),
    /// Play a saved run on a map, policies side by side.
    #[command(after_help = WATCH_HELP)]
    Watch(SimWatchArgs),
    Compare(Box<SimCompareArgs>),
    Day(SimDayArgs),
    Serve(Box<super::sim_serve::SimServeArgs>),
}

/// `hailmesh sim run`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SimRunArgs {
    /// The city to run: `grid`, `town`, a map, a trip file, a folder or a TOML file; see "Scenarios" below.
    #[arg(value_name = "SCENARIO")]
    pub scenario: String,
    /// Number of cars; several with commas. Default: all cars of the scenario, or as many as a trip file needs.
    #[arg(long, value_name = "N,…", env = "HAILMESH_SIM_FLEET", value_delimiter = ',', value_parser = clap::value_parser!(u32).range(1..))]
    pub fleet: Vec<u32>,
    /// Seeds; several with commas. A seed determines the cars and all random events of a
    /// run.
    #[arg(long, value_name = "S,…", env = "HAILMESH_SIM_SEED", value_delimiter = ',', default_value = "0")]
    pub seed: Vec<u64>,
    /// Policies that match cars and riders; several with commas.
    #[arg(
        long,
        value_name = "POLICY,…",
        env = "HAILMESH_SIM_POLICY",
        value_delimiter = ',',
        default_value = "p2p"
    )]
    pub policy: Vec<Policy>,
    /// Use one speed on all roads, km/h, 1 to 300.
    #[arg(long, value_name = "KMH", env = "HAILMESH_SIM_UNIFORM_SPEED", value_parser = speed)]
    pub uniform_speed: Option<f64>,
    /// What nodes know of the roads; dispatchers know everything. With `no-map` nodes estimate by the straight line,
    /// and with `map` they learn speeds from their own rides. Default: all that the scenario has.
    #[arg(long, env = "HAILMESH_SIM_KNOWLEDGE", value_enum)]
    pub knowledge: Option<NodeKnowledge>,
    /// The conditions of links and nodes.
    #[command(flatten)]
    pub conditions: Conditions,
    /// A condition that must hold, such as 'p2p.served_share>=0.98'; repeatable. The exit
    /// code is 10 if it does not.
    #[arg(long = "assert", value_name = "ASSERTION", env = "HAILMESH_SIM_ASSERT", value_delimiter = ';')]
    pub assertions: Vec<Assertion>,
    /// Folder for the report: HTML, Markdown, JSON, CSV, GeoJSON.
    #[arg(long, value_name = "DIR", env = "HAILMESH_SIM_OUT")]
    pub out: Option<PathBuf>,
}

/// The conditions of links and nodes.
#[derive(Debug, Clone, PartialEq, Args)]
#[command(next_help_heading = "Links and nodes")]
pub(crate) struct Conditions {
    /// Share of lost messages, 0 to 0.9, or in per cent: 1%.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_SIM_LOSS", default_value = "0.01", value_parser = share)]
    pub loss: f64,
    /// Latency of a message, evenly distributed: 50ms..200ms, or one value.
    #[arg(long, value_name = "SPAN", env = "HAILMESH_SIM_LATENCY", default_value = "50ms..200ms", value_parser = latency)]
    pub latency: Latency,
    /// Share of nodes that crash and restart in a minute: 0.05/min.
    #[arg(long, value_name = "SHARE/min", env = "HAILMESH_SIM_CHURN", default_value = "0/min", value_parser = churn)]
    pub churn: f64,
    /// Share of messages that arrive twice, 0 to 1.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_SIM_DUPLICATION", default_value = "0.01", value_parser = share)]
    pub duplication: f64,
    /// Greatest error of a node's clock, milliseconds, 0 to 3600000.
    #[arg(long, value_name = "MS", env = "HAILMESH_SIM_SKEW", default_value_t = 0, value_parser = clap::value_parser!(u32).range(..=3_600_000))]
    pub skew: u32,
    /// Greatest drift of a node's clock, millionths, 0 to 1000.
    #[arg(long, value_name = "PPM", env = "HAILMESH_SIM_DRIFT", default_value_t = 0, value_parser = clap::value_parser!(u32).range(..=1_000))]
    pub drift: u32,
    /// Number of cheating nodes, in addition to the fleet.
    #[arg(long, value_name = "N", env = "HAILMESH_SIM_CHEATS", default_value_t = 0)]
    pub cheats: u32,
    /// Share of requests that drivers accept, 0 to 1; below 1 the drivers themselves
    /// decide, within 2 to 8 s. Without a preset only at nodes.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_SIM_ACCEPTANCE", default_value = "1", value_parser = share)]
    pub acceptance: f64,
    /// Share of the advice to reposition that a free driver follows, 0 to 1, at each look every 20 s. Nodes
    /// and +move dispatchers give it.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_SIM_FOLLOW", default_value = "0.5", value_parser = share)]
    pub follow: f64,
    /// Riders keep their first car, also when a nearer one becomes free.
    #[arg(long, env = "HAILMESH_SIM_KEEP_CAR", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub keep_car: bool,
    /// Breaks of 5 to 15 minutes that a driver takes in an hour, 0 to 60.
    #[arg(long, value_name = "N", env = "HAILMESH_SIM_BREAKS", default_value_t = 0.0)]
    pub breaks: f64,
    /// Precision of the cars' published position: 7 (5 km²) to 10 (0.015 km²). Default:
    /// the same as in a real node.
    #[arg(long, value_name = "7..10", env = "HAILMESH_SIM_PRECISION", value_parser = clap::value_parser!(u8).range(7..=10))]
    pub precision: Option<u8>,
    /// Precision of the riders' published position.
    #[arg(long, value_name = "7..10", env = "HAILMESH_SIM_RIDER_PRECISION", value_parser = clap::value_parser!(u8).range(7..=10))]
    pub rider_precision: Option<u8>,
    /// Signature scheme: `real` is Ed25519, and `stand-in` is a keyed hash that is hundreds of times faster and
    /// gives the same result.
    #[arg(long, env = "HAILMESH_SIM_SIGNATURES", value_enum, default_value_t = Signatures::StandIn)]
    pub signatures: Signatures,
    /// Worker threads, 1 to 64; the result does not depend on them. Default: one per
    /// core.
    #[arg(long, value_name = "N", env = "HAILMESH_SIM_THREADS", value_parser = clap::value_parser!(u8).range(1..=64))]
    pub threads: Option<u8>,
}

/// What simulated nodes know of the roads.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum NodeKnowledge {
    /// Nothing: they estimate by the straight line.
    NoMap,
    /// The streets; they learn speeds from their own rides.
    Map,
    /// The streets and their typical speeds.
    MapWithSpeeds,
}

impl From<NodeKnowledge> for Knowledge {
    fn from(knowledge: NodeKnowledge) -> Self {
        match knowledge {
            NodeKnowledge::NoMap => Self::NoMap,
            NodeKnowledge::Map => Self::Map,
            NodeKnowledge::MapWithSpeeds => Self::MapWithSpeeds,
        }
    }
}

/// One-way latency, milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Latency {
    /// The least.
    pub least_ms: u32,
    /// The most.
    pub most_ms: u32,
}

impl std::fmt::Display for Latency {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}ms..{}ms", self.least_ms, self.most_ms)
    }
}

/// The signature scheme.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Signatures {
    /// Ed25519.
    Real,
    /// A keyed hash.
    StandIn,
}

/// `hailmesh sim scale`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SimScaleArgs {
    /// Number of nodes, drivers and riders together, 10 to 10000000; several with commas.
    #[arg(long, value_name = "N,…", env = "HAILMESH_SIM_NODES", value_delimiter = ',', default_value = "1000,10000,100000", value_parser = clap::value_parser!(u32).range(10..=10_000_000))]
    pub nodes: Vec<u32>,
    /// Minutes of demand, 1 to 60; two more let the last searches finish.
    #[arg(long, value_name = "MINUTES", env = "HAILMESH_SIM_MINUTES", default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=60))]
    pub minutes: u32,
    /// Seed of the cities and of the runs.
    #[arg(long, value_name = "S", env = "HAILMESH_SIM_SEED", default_value_t = 0)]
    pub seed: u64,
    /// The conditions of links and nodes.
    #[command(flatten)]
    pub conditions: Conditions,
}

/// `hailmesh sim live`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SimLiveArgs {
    /// Nodes, 2 to 600: a quarter are riders. A scenario takes --fleet instead.
    #[arg(long, value_name = "N", env = "HAILMESH_SIM_NODES", default_value_t = 40, value_parser = clap::value_parser!(u16).range(2..=600))]
    pub nodes: u16,
    /// End after this number of completed rides; with a scenario, run its first M riders.
    #[arg(long, value_name = "M", env = "HAILMESH_SIM_RIDES", default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
    pub rides: u32,
    /// Seed of the places of people and their destinations.
    #[arg(long, value_name = "S", env = "HAILMESH_SIM_SEED", default_value_t = 1)]
    pub seed: u64,
    /// One-way latency of connections, evenly distributed: 50ms..200ms, or one value.
    /// Default: that of loopback, nearly zero.
    #[arg(long, value_name = "SPAN", env = "HAILMESH_SIM_LATENCY", value_parser = latency)]
    pub latency: Option<Latency>,
}

/// `hailmesh sim import`.
#[derive(Debug, Args)]
pub(crate) struct SimImportArgs {
    /// The kind of data.
    #[command(subcommand)]
    pub format: ImportFormat,
}

/// Kinds of public data.
#[derive(Debug, Subcommand)]
pub(crate) enum ImportFormat {
    /// Roads: an OpenStreetMap extract (.osm.pbf) of a city; writes nodes.csv and edges.csv.
    Osm {
        /// The extract.
        file: PathBuf,
        /// Folder of the scenario.
        #[arg(long, value_name = "DIR", env = "HAILMESH_SIM_OUT")]
        out: PathBuf,
        /// Only roads in this rectangle: its corners in degrees. It cannot cross the 180th meridian.
        #[arg(long, value_name = "SOUTH,WEST,NORTH,EAST", env = "HAILMESH_SIM_AREA", allow_hyphen_values = true, value_parser = area)]
        area: Option<Area>,
    },
    /// Demand: trip records of the New York City Taxi and Limousine Commission with
    /// coordinates (.csv); writes requests.csv and vehicles.csv.
    Tlc {
        /// The records.
        file: PathBuf,
        /// Folder of the scenario.
        #[arg(long, value_name = "DIR", env = "HAILMESH_SIM_OUT")]
        out: PathBuf,
        /// Start time, in the time zone of the records, such as '2013-11-18 16:00'. Default:
        /// the full hour of the earliest trip, if the window then holds at least half of the trips.
        #[arg(long, value_name = "TIME", env = "HAILMESH_SIM_FROM")]
        from: Option<String>,
        /// Number of hours, 1 to 168.
        #[arg(long, value_name = "N", env = "HAILMESH_SIM_HOURS", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=168))]
        hours: u32,
        /// Only trips in this rectangle, which cannot cross the 180th meridian. Default: the rectangle of the
        /// folder's roads, if there are any.
        #[arg(long, value_name = "SOUTH,WEST,NORTH,EAST", env = "HAILMESH_SIM_AREA", allow_hyphen_values = true, value_parser = area)]
        area: Option<Area>,
        /// Seed of the order of the cars.
        #[arg(long, value_name = "S", env = "HAILMESH_SIM_SEED", default_value_t = 0)]
        seed: u64,
    },
}

/// `hailmesh sim report`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SimReportArgs {
    /// Folder of a report, or its report.json.
    #[arg(value_name = "DIR|report.json")]
    pub report: PathBuf,
    /// Folder for the pages. Default: the folder of report.json.
    #[arg(long, value_name = "DIR", env = "HAILMESH_SIM_OUT")]
    pub out: Option<PathBuf>,
}

/// `hailmesh sim watch`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SimWatchArgs {
    /// Folder that `hailmesh sim run --out DIR` has written.
    #[arg(value_name = "DIR")]
    pub results: PathBuf,
    /// Only print the link, and open no browser.
    #[arg(long, env = "HAILMESH_PRINT", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub print: bool,
}

/// A share from `0.01` or `1%`.
pub(super) fn share(text: &str) -> Result<f64, String> {
    let (number, unit) = match text.strip_suffix('%') {
        Some(number) => (number, 100.0),
        None => (text, 1.0),
    };
    let bad = || "expected a share from 0 to 1, such as 0.05 or 5%".to_owned();
    let value = number.trim().parse::<f64>().map_err(|_| bad())? / unit;
    if (0.0..=1.0).contains(&value) { Ok(value) } else { Err(bad()) }
}

/// A share from `0.05/min`.
fn churn(text: &str) -> Result<f64, String> {
    share(text.strip_suffix("/min").unwrap_or(text)).map_err(|_| {
        "expected a share of the nodes per minute from 0/min to 1/min, such as 0.05/min".to_owned()
    })
}

fn latency(text: &str) -> Result<Latency, String> {
    let latency = span_ms(text, 1..=10_000).map(|(least_ms, most_ms)| Latency { least_ms, most_ms });
    latency.ok_or_else(|| "expected 1ms to 10s, the smaller first, such as 50ms..200ms".to_owned())
}

/// Milliseconds from `50ms..200ms`, or from one time for both ends.
pub(super) fn span_ms(text: &str, allowed: RangeInclusive<u32>) -> Option<(u32, u32)> {
    let (least, most) = text.split_once("..").unwrap_or((text, text));
    let ms = |text: &str| {
        let span = humantime::parse_duration(text.trim()).ok()?;
        u32::try_from(span.as_millis()).ok().filter(|ms| allowed.contains(ms))
    };
    ms(least).zip(ms(most)).filter(|(least, most)| least <= most)
}

/// A rectangle from its corners in degrees.
fn area(text: &str) -> Result<Area, String> {
    let bad = || "expected SOUTH,WEST,NORTH,EAST in degrees, such as 40.70,-74.02,40.88,-73.91".to_owned();
    let degrees: Vec<f64> =
        text.split(',').map(|part| part.trim().parse().map_err(|_| bad())).collect::<Result<_, _>>()?;
    let &[south, west, north, east] = degrees.as_slice() else { return Err(bad()) };
    if !(south < north && west < east) {
        return Err(format!(
            "{}, south below north and west below east; an area cannot cross the 180th meridian",
            bad()
        ));
    }
    let corner = |lat, lon| GeoPoint::from_degrees(lat, lon).map_err(|error| error.to_string());
    Ok(Area { south_west: corner(south, west)?, north_east: corner(north, east)? })
}

fn speed(text: &str) -> Result<f64, String> {
    match text.parse() {
        Ok(kmh) if (1.0..=300.0).contains(&kmh) => Ok(kmh),
        _ => Err("expected 1 to 300 km/h".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_shares_and_spans() {
        assert_eq!((share("0.05"), share("5%")), (Ok(0.05), Ok(0.05)));
        assert_eq!((churn("0.05/min"), churn("0")), (Ok(0.05), Ok(0.0)));
        assert_eq!(latency("50ms..200ms"), Ok(Latency { least_ms: 50, most_ms: 200 }));
        assert_eq!(latency("1s"), Ok(Latency { least_ms: 1_000, most_ms: 1_000 }));
        for bad in ["", "NaN", "-0.1", "1.1", "inf", "101%"] {
            assert!(share(bad).is_err() && churn(bad).is_err(), "{bad}");
        }
        for bad in ["", "0ms", "200ms..50ms", "11s", "50..200", "50ms..", "..50ms"] {
            assert!(latency(bad).is_err(), "{bad}");
        }
        assert!(area("40.7,-74.02,40.88,-73.91").is_ok());
        for bad in ["", "1,2,3", "1,2,3,4,5", "40.9,-74,40.7,-73", "NaN,0,1,1", "0,0,91,1", "a,b,c,d"] {
            assert!(area(bad).is_err(), "{bad}");
        }
        assert!(speed("NaN").is_err() && speed("0.5").is_err() && speed("20") == Ok(20.0));
    }
}
