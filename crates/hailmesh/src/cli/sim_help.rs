//! The help of `hailmesh sim run`, whose many flags need an order and headings.

use clap::{Arg, ArgAction};

/// The flags that most runs need. They stand first, in this order.
const MAIN_FLAGS: [&str; 8] = ["fleet", "policy", "preset", "seed", "sweep", "assert", "out", "threads"];
const CITY_FLAGS: [&str; 8] = [
    "demand-seed",
    "patience",
    "search-limit",
    "next-ride",
    "heading",
    "traffic",
    "uniform-speed",
    "knowledge",
];

/// Puts an argument under its heading.
pub(super) fn arranged(argument: Arg) -> Arg {
    let argument = with_values_on_one_line(argument);
    let place_in = |flags: &[&str]| flags.iter().position(|flag| argument.get_long() == Some(*flag));
    match (place_in(&MAIN_FLAGS), place_in(&CITY_FLAGS)) {
        _ if argument.is_positional() => argument.help_heading(None),
        (Some(place), _) => argument.help_heading(None).display_order(place),
        (_, Some(place)) => argument.help_heading("Riders, cars and roads").display_order(place),
        (None, None) => argument,
    }
}

/// Begins a new line before an argument's list of values, which clap would otherwise wrap in the middle.
fn with_values_on_one_line(argument: Arg) -> Arg {
    let has_list = argument.get_action().takes_values() && !argument.get_possible_values().is_empty();
    match argument.get_help().filter(|_| has_list).map(|help| format!("{help}\n")) {
        Some(help) => argument.help(help),
        None => argument,
    }
}

/// A `--help` without blank lines, as `-h` prints it. Clap's own takes five lines for a flag.
pub(super) fn compact_help_flag() -> Arg {
    Arg::new("help")
        .short('h')
        .long("help")
        .action(ArgAction::HelpShort)
        .help("Print help")
        .help_heading(None)
}

/// Clap wraps this text. So a paragraph is one line, and an indented line has at most 80 columns.
pub(super) const RUN_HELP: &str = "\
Scenarios:
  grid      a synthetic downtown with 200 cars and 600 riders an hour
  town      the demo's made-up town with 30 cars and 120 riders an hour,
            unless a file or folder has this name
  a .map    the grid's cars and riders in the middle of a town that
            `hailmesh map import` has made
  a .csv    your own trips, on the roads of --map; nodes are compared with
            batched:5 unless you give --policy
  a folder  requests.csv and vehicles.csv, with nodes.csv and edges.csv or
            with town.map
  a .toml   a description of a city: a folder, or made-up cars and riders on
            a grid or on real roads

Columns of the input files:
  trips         request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers
  vehicles.csv  vehicle_id,lat,lon,seats
  nodes.csv     node,lat,lon
  edges.csv     from,to,length_km,speed_kmh

A trip needs only a time, a pickup and a destination, and its columns may have other usual names. Wrong \
rows, and places more than 5 km from every junction, are left out for all policies, and the output counts \
and shows them. If most rows are left out, the run is refused.

Policies:
  p2p                   every car and every rider is a node of its own
  first-come            each request takes the nearest idle car at once
  batched:SECONDS       every so many seconds, the least driving for all who
                        wait
  nearest-pair:SECONDS  every so many seconds, the nearest car and rider first
  rematch:SECONDS       as batched, and a rider may get another car until the
                        pickup

All policies but p2p are central dispatchers that see everything. With +move, as in rematch:5+move, a \
dispatcher's idle cars drive toward people who wait. p2p:nearest, p2p:nearest-pair and p2p:assignment are \
other names of p2p. Every policy is run with every fleet and every seed. All seeds have the same trips; \
--demand-seed makes other ones.

Presets:
  co-op      a co-op as it starts: a map without speeds, the settings of the
             browser's node, links through a relay (100ms..400ms), and drivers
             who decide in 2s..8s, decline 20%, leave 10% unanswered and
             follow 20% of the advice to reposition
  automatic  as co-op, but the drivers' nodes accept for them, as
             `hailmesh driver` does by default

Both --preset co-op and --preset automatic give the simulated nodes a real node's settings. The output says \
which settings they had.

Drivers accept at once, unless --preset co-op, --decision-time, --declined or --unanswered makes them decide \
by hand. Nodes and dispatchers then have the same drivers, who look at one request at a time. A dispatcher \
offers a ride to one driver, or to several of whom the first to accept wins; the better run counts.

Columns of the results:
  p50, p95    half of the riders, and 95 of 100, waited at most this long
  lost incl.  mean wait if those who got no car count with their whole patience
  pickup      the car's drive to the rider
  late        riders who were picked up more than 30 s later than first told
  changes     how often a rider got another car before the pickup
  earned/h    fares by the fastest routes, for each car and hour; rides under
              way at the end count in full
  shown/ride  requests on drivers' screens for each pickup
  in vain     acceptances that led to no pickup, for each pickup
  too far     unserved riders beyond every car's reach, while some were free
  missed      unserved riders whom a free car could have reached in time

Assertions have the form POLICY.METRIC OP LIMIT:
  POLICY  a policy of the run; POLICY@FLEET names one fleet
  METRIC  a field of a run, such as served_share or wait_s.all_mean
  OP      one of >= <= > < == !=
  LIMIT   a number, or [NUMBER*]POLICY.METRIC[+NUMBER|-NUMBER]

An assertion is checked for each fleet, on the means over the seeds. If one does not hold, the exit code is \
10, and the results are still printed and written.

Files that --out writes:
  report.html    the report, also as report.md and report.json
  rides.csv      every request of every run
  replay.json    one run of each policy, for `hailmesh sim watch`
  trips.geojson  the rides of the first p2p run, for kepler.gl and deck.gl

Examples:
  hailmesh sim run grid
  hailmesh sim run grid --preset co-op --policy p2p,batched:5,rematch:5
  hailmesh sim run grid --seed 0,1,2 --loss 0.05 --churn 0.05/min --out report
  hailmesh sim run grid --fare-limit 1.2x..2x \\
      --sweep surge=1,1.5 --sweep demand-seed=1,2
  hailmesh sim run trips.xlsx --map town.osm --service 95%,15m --out report
  hailmesh sim run trips.csv --map town.map --fleet 5,10,20 \\
      --currency INR --per-km 20 --out report
  hailmesh sim run data/manhattan-rush-hour --fleet 3200 \\
      --policy p2p,batched:5,first-come --json
  hailmesh sim run town.toml --policy p2p,batched:5 \\
      --assert 'p2p.double_bookings==0' \\
      --assert 'p2p.wait_s.all_mean<=1.05*batched:5.wait_s.all_mean'";
