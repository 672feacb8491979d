//! `hailmesh app` and `hailmesh map`.

use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{Arg, ArgAction, ArgMatches, Args, Subcommand, ValueEnum};
use hailmesh_roads::Rights;

use super::place::{Spot, spot};

/// `hailmesh app`.
#[derive(Debug, Clone, Args)]
pub struct AppArgs {
    /// Open the side of the driver.
    #[arg(long, env = "HAILMESH_DRIVE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub drive: bool,
    /// Only print the link, which signs one browser in. A node must run.
    #[arg(long, env = "HAILMESH_PRINT", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub print: bool,
    /// Print a link for your phone, and its QR code. The node needs an address with a
    /// certificate: app.url, app.cert and app.key in its configuration.
    #[arg(long, env = "HAILMESH_PHONE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub phone: bool,
}

/// `hailmesh map`.
#[derive(Debug, Args)]
pub struct MapArgs {
    /// The action.
    #[command(subcommand)]
    pub action: MapAction,
}

/// A place that the node keeps for its user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Kept {
    /// Where the user lives.
    Home,
    /// Where the user works.
    Work,
}

/// What to do with the map.
#[derive(Debug, Subcommand)]
pub enum MapAction {
    /// Keep a place as `home` or `work`, for `--from home` and the app.
    Save {
        /// The name to keep it under.
        name: Kept,
        /// The place: a name on the map, a position in degrees, or the link of another map.
        #[arg(value_name = "PLACE", allow_hyphen_values = true, value_parser = spot)]
        place: Spot,
    },
    /// Make the map of a town from an extract of OpenStreetMap. Running nodes use it at once.
    #[command(args = rights_flags())]
    Import {
        /// The extract, such as helsinki.osm.pbf. Sites such as download.geofabrik.de and
        /// extract.bbbike.org have them.
        #[arg(value_name = "TOWN.osm.pbf")]
        extract: PathBuf,
        /// Typical speeds of streets, as OSRM reads them: lines of FROM,TO,KM/H, where FROM and TO are the
        /// ids of neighbouring points in OpenStreetMap.
        #[arg(long, value_name = "FILE", env = "HAILMESH_MAP_SPEEDS")]
        speeds: Option<PathBuf>,
        /// Where to write the map [default: town.map in the data folder of the user, or in --home].
        #[arg(long, value_name = "FILE", env = "HAILMESH_MAP_OUT")]
        out: Option<PathBuf>,
    },
    /// Write the map as one compact file to pass on. A node reads it in place of town.map.
    Pack {
        /// The file to write.
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
}

const TAXIS: &str = "taxis";
const MOTORBIKES_ON_MOTORWAYS: &str = "motorbikes-on-motorways";

/// The fields of `MapAction::Import` are released, so clap gets these flags beside them.
fn rights_flags() -> [Arg; 2] {
    let flag = |name: &'static str, variable: &'static str| {
        Arg::new(name)
            .long(name)
            .env(variable)
            .action(ArgAction::SetTrue)
            .value_parser(FalseyValueParser::new())
    };
    [
        flag(TAXIS, "HAILMESH_MAP_TAXIS")
            .help("The cars are licensed taxis: route them through the bus lanes that are open to taxis"),
        flag(MOTORBIKES_ON_MOTORWAYS, "HAILMESH_MAP_MOTORBIKES_ON_MOTORWAYS")
            .help("Route motorbikes over motorways, where the law of the country allows it"),
    ]
}

/// The rights that a command line gives to `map import`.
pub(crate) fn rights(matches: &ArgMatches) -> Rights {
    let mut rights = Rights::default();
    if let Some(import) = matches.subcommand_matches("map").and_then(|map| map.subcommand_matches("import")) {
        rights.taxis = import.get_flag(TAXIS);
        rights.motorbikes_on_motorways = import.get_flag(MOTORBIKES_ON_MOTORWAYS);
    }
    rights
}
