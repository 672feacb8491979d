//! `hailmesh order`.

use std::time::Duration;

use clap::{Args, Subcommand};
use hailmesh_types::{Money, MoneyError, PublicKey};

use super::itinerary::{PassengerArgs, StopArgs};
use super::trip::{TripArgs, span};

/// What to do with orders.
#[derive(Debug, Subcommand)]
pub(crate) enum OrderCommand {
    /// Place an order, and return at once. Repeating it with the same key gives the same order.
    Place(Box<PlaceArgs>),
    /// Show an order, with its car and boarding code.
    Show(KeyArg),
    /// List the orders that are not over.
    List,
    /// Cancel an order for good.
    Cancel {
        #[command(flatten)]
        order: KeyArg,
        /// The highest fee that you accept, such as 3.00USD. Default: cancel only if that is free.
        #[arg(long, value_name = "MONEY", env = "HAILMESH_ORDER_FEE", value_parser = money)]
        fee: Option<Money>,
    },
    /// Print each new car, code, ending and sum of a rider or a driver, and wait for more.
    Feed {
        /// Begin after the entry with this number.
        #[arg(long, value_name = "N", env = "HAILMESH_FEED_AFTER", default_value_t = 0)]
        after: u64,
        /// The feed that --after counts in. If the node has another, that is printed from its start.
        #[arg(long, value_name = "ID", env = "HAILMESH_FEED_ID", requires = "after")]
        feed_id: Option<String>,
    },
}

/// Names an order.
#[derive(Debug, Args)]
pub(crate) struct KeyArg {
    /// Your name for the order, such as its number: letters, digits and -_.:
    #[arg(value_parser = key)]
    pub(crate) key: String,
}

/// `hailmesh order place`.
#[derive(Debug, Args)]
pub(crate) struct PlaceArgs {
    #[command(flatten)]
    pub(crate) order: KeyArg,
    #[command(flatten)]
    pub(crate) trip: TripArgs,
    #[command(flatten)]
    pub(crate) stops: StopArgs,
    #[command(flatten)]
    pub(crate) person: PassengerArgs,
    #[command(flatten)]
    pub(crate) consent: super::taximeter::ConsentArgs,
    /// For how long the node looks for cars, 1 s to 2 h [default: 30m].
    #[arg(long, value_name = "SPAN", env = "HAILMESH_DEADLINE", value_parser = deadline)]
    pub(crate) deadline: Option<Duration>,
    /// The highest fare, waiting included, such as 8.50USD. Default: the usual fare for such a ride.
    #[arg(long, value_name = "MONEY", env = "HAILMESH_MAX_FARE", value_parser = money)]
    pub(crate) max_fare: Option<Money>,
    /// The driver to ask first: its whole key, from `hailmesh quote --json`.
    #[arg(long, value_name = "KEY", env = "HAILMESH_DRIVER")]
    pub(crate) driver: Option<PublicKey>,
    /// Allow only this driver's car: its whole key, from `hailmesh quote --json` or a fleet's `hailmesh status --json`.
    /// Repeat it for up to 64 cars.
    #[arg(long, value_name = "KEY", env = "HAILMESH_ONLY_DRIVERS", value_delimiter = ',')]
    pub(crate) only_driver: Vec<PublicKey>,
    /// A note for the driver.
    #[arg(long, env = "HAILMESH_NOTE", hide_env_values = true)]
    pub(crate) note: Option<String>,
}

fn key(text: &str) -> Result<String, hailmesh_account::Error> {
    hailmesh_account::orders::check_key(text).map(|()| text.to_owned())
}

fn money(text: &str) -> Result<Money, MoneyError> {
    Money::read(text, None)
}

fn deadline(text: &str) -> Result<Duration, String> {
    span(text, 1..=7_200, "expected 1s to 2h")
}
