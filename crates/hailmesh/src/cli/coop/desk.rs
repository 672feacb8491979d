//! The flags of `hailmesh coop desk`.

use std::path::PathBuf;

use clap::builder::{BoolishValueParser, FalseyValueParser};
use clap::{ArgAction, Args, Subcommand};
use hailmesh_types::Class;

use super::PageArgs;
use crate::cli::class;
use crate::cli::place::{Spot, spot};

/// `hailmesh coop desk`.
#[derive(Debug, Args)]
pub(crate) struct DeskArgs {
    #[command(subcommand)]
    pub(crate) action: DeskAction,
}

#[derive(Debug, Subcommand)]
pub(crate) enum DeskAction {
    /// Book a ride for a caller. One for now waits for its car; without one the exit code is 4.
    Book(Box<BookArgs>),
    /// List the bookings: those that need a clerk, the open ones, then the ended ones.
    List {
        /// Only those with this in a name, a number, a place or a plate.
        search: Option<String>,
        #[command(flatten)]
        list: PageArgs,
    },
    /// Show a booking with plate, fare and boarding code.
    Show {
        /// Its id in the list.
        booking: String,
        /// Write its receipt to this new file.
        #[arg(long, value_name = "FILE", env = "HAILMESH_COOP_RECEIPT")]
        receipt: Option<PathBuf>,
    },
    /// Write the places and times of the last 30 days' rides, for `hailmesh map import --trips`.
    Trips {
        /// The new CSV file.
        file: PathBuf,
    },
    /// Cancel a booking.
    Cancel {
        /// Its id in the list.
        booking: String,
        /// The cancellation fee that the caller agrees to, if there is one.
        #[arg(long, value_name = "MONEY", env = "HAILMESH_FEE")]
        fee: Option<String>,
    },
    /// Change an open booking. Another time, place or number of seats gives it a new quote, and ends its promise.
    Edit(Box<EditArgs>),
    /// Give a booking today's prices, after they have risen above its quote.
    Requote {
        /// The booking's id in the list.
        booking: String,
        /// The highest fare that the passenger agrees to.
        max_fare: String,
    },
    /// Erase an ended booking with its caller's details, or all bookings of a caller.
    Erase {
        /// The booking's id in the list, or the caller's phone number.
        #[arg(value_name = "BOOKING_OR_NUMBER")]
        which: String,
    },
    /// Mark the warnings and messages of a booking as dealt with. After a restore, that lets the desk send a car.
    Acknowledge {
        /// Its id in the list.
        booking: String,
    },
    /// Agree to a bill, a claim or a correction that the desk does not sign by itself.
    Accept {
        /// Its id in the list.
        booking: String,
        /// The total that the passenger agrees to.
        total: String,
    },
    /// Decline such a bill, claim or correction, or withdraw the desk's own correction.
    Decline {
        /// Its id in the list.
        booking: String,
    },
    /// Propose how a booking's ride has really ended, within a day. It counts once the driver agrees.
    Correct(CorrectArgs),
}

#[derive(Debug, Args)]
pub(crate) struct CorrectArgs {
    /// The booking's id in the list.
    pub(crate) booking: String,
    /// All that the passenger owes, with the extras and without a tip.
    #[arg(long, value_name = "SUM", env = "HAILMESH_COOP_CORRECT_TOTAL")]
    pub(crate) total: String,
    /// The part of the total that is for tolls and other additions [default: as billed].
    #[arg(long, value_name = "SUM", env = "HAILMESH_COOP_CORRECT_EXTRA")]
    pub(crate) extra: Option<String>,
    /// Whether the passenger rode in the car; otherwise the total is a fee [default: yes after a proven boarding, or
    /// for a total above the fee that stands].
    #[arg(long, value_name = "YES_OR_NO", env = "HAILMESH_COOP_CORRECT_TOOK_PLACE", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    pub(crate) took_place: Option<bool>,
    /// The total is right, although it is over twice the present sum or under half of it.
    #[arg(long, env = "HAILMESH_COOP_CORRECT_SURE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) sure: bool,
}

#[derive(Debug, Args)]
pub(crate) struct BookArgs {
    /// The pickup: a name on the co-op's map, or a position in degrees.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_FROM", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub(crate) from: Spot,
    /// The destination.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_TO", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub(crate) to: Spot,
    /// A stop on the way; up to three times.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_VIA", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub(crate) via: Vec<Spot>,
    /// Go back to the pickup; the destination counts as a stop.
    #[arg(long = "return", env = "HAILMESH_RETURN", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) returns: bool,
    /// The town's time, up to 30 days ahead: 05:00, 1730, +20m, "tomorrow 05:00" or "YYYY-MM-DD 05:00" [default: now].
    #[arg(long, value_name = "TIME", env = "HAILMESH_PICKUP_AT")]
    pub(crate) pickup_at: Option<String>,
    /// The passenger's name.
    #[arg(long, env = "HAILMESH_COOP_CALLER_NAME", hide_env_values = true)]
    pub(crate) name: Option<String>,
    /// The passenger's number.
    #[arg(long, value_name = "NUMBER", env = "HAILMESH_COOP_CALLER_PHONE", hide_env_values = true)]
    pub(crate) phone: Option<String>,
    /// A note for the driver.
    #[arg(long, env = "HAILMESH_NOTE", hide_env_values = true)]
    pub(crate) note: Option<String>,
    /// Class of vehicle [default: the co-op's first].
    #[arg(long, env = "HAILMESH_CLASS", value_parser = class)]
    pub(crate) class: Option<Class>,
    /// Seats needed, 1 to 16.
    #[arg(long, env = "HAILMESH_SEATS", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=16))]
    pub(crate) seats: u8,
    /// The passenger lets the driver offer a next ride during this one, which tells others roughly where it ends.
    #[arg(long, env = "HAILMESH_ALLOW_NEXT_RIDE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) allow_next_ride: bool,
    #[command(flatten)]
    pub(crate) consent: crate::cli::taximeter::ConsentArgs,
    /// Do not wait for the car.
    #[arg(long, env = "HAILMESH_COOP_NO_WAIT", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) no_wait: bool,
}

#[derive(Debug, Args)]
pub(crate) struct EditArgs {
    /// The booking's id in the list.
    pub(crate) booking: String,
    /// Another pickup.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_COOP_EDIT_FROM", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub(crate) from: Option<Spot>,
    /// Another destination.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_COOP_EDIT_TO", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub(crate) to: Option<Spot>,
    /// Another time.
    #[arg(long, value_name = "TIME", env = "HAILMESH_COOP_EDIT_PICKUP_AT", hide_env_values = true)]
    pub(crate) pickup_at: Option<String>,
    /// Another name.
    #[arg(long, value_name = "NAME", env = "HAILMESH_COOP_EDIT_NAME", hide_env_values = true)]
    pub(crate) name: Option<String>,
    /// Another number.
    #[arg(long, value_name = "NUMBER", env = "HAILMESH_COOP_EDIT_PHONE", hide_env_values = true)]
    pub(crate) phone: Option<String>,
    /// Another note for the driver.
    #[arg(long, value_name = "NOTE", env = "HAILMESH_COOP_EDIT_NOTE", hide_env_values = true)]
    pub(crate) note: Option<String>,
    /// Another number of seats.
    #[arg(long, value_name = "SEATS", env = "HAILMESH_COOP_EDIT_SEATS", hide_env_values = true)]
    pub(crate) seats: Option<u8>,
}
