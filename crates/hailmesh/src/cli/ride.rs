//! The actions of `hailmesh ride`.

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args, Subcommand};

use hailmesh_types::Place;

use super::correct::{CarArg, CorrectArgs};
use super::fleet::FleetCarArg;
use super::itinerary::{ChangeArgs, ContinueArgs, OrderArgs, PassengerTextArgs};
use super::{member, notes, position, radius, ride_id, trip};

/// The subcommands in `--help`, by who uses them. A test compares them with the parser.
pub(super) const GROUPS_HELP: &str = "\
FOR THE RIDER
  request            request a ride and wait until it is confirmed, or book one
  hail               request a ride of the one car whose sticker you see
  share              show your position to the driver
  allow-fare         let a dearer car replace one that is late or has cancelled
  passenger-text     print a text for the passenger, if that is someone else
  confirm-boarding   say that the passenger is in the car, without the code
  deny-boarding      say that the passenger is not in the car
  change             change the destination or the stops after boarding
  confirm-refund     sign that you have got money back
  complain           send the co-op a complaint with the receipt
FOR THE DRIVER
  counter            propose another fare for a request
  en-route           say that you are on the way to the pickup
  arrive             say that you are at the pickup
  board              begin the ride with the rider's boarding code
  board-unconfirmed  begin the ride although the rider's phone is off
  complete           end the ride and send the bill
  withdraw-bill      take the bill back, because the ride goes on
  paid               sign that you have received a payment
  refund             sign that you have given money back
FOR BOTH
  list               list the rides of the node, newest first
  show               show a ride: its history, the boarding code, the other side
  watch              follow a ride until it is over
  accept             accept a request, change, bill, claim or correction
  decline            decline a request, change, bill or correction
  cancel             cancel a ride before boarding, or stop a search
  no-show            claim that the other side did not come
  say                send the other side a message
  continue           say that the car has passed the next stop
  end                end a ride without the other side's signature
  pay                show what is left to pay and how, and the balance
  receipt            get the receipt, a file that can be checked offline
  rate               rate the other side with one to five stars
  correct            say how a ride really ended, or what was really paid
  dispute            dispute a ride, during it or afterwards";

const REQUEST_HELP: &str = "\
A rider's node must be running: start `hailmesh rider` in another terminal.

Examples:
  # Request a ride now.
  hailmesh ride request --from 40.7614,-73.9776 --to 40.7484,-73.9857
  # Limit the fare, and search for up to two minutes.
  hailmesh ride request --from 40.7614,-73.9776 --to 40.7484,-73.9857 \\
      --max-fare 12.00USD --wait 2m
  # Book a ride for later, with the co-op that you have joined.
  hailmesh ride request --from 40.7614,-73.9776 --to 40.7484,-73.9857 \\
      --pickup-at 'tomorrow 05:00'";

/// What to do with a ride.
#[derive(Debug, Subcommand)]
pub(crate) enum RideCommand {
    /// Request a ride and wait until it is confirmed, or book one for later.
    #[command(after_help = REQUEST_HELP)]
    Request {
        #[command(flatten)]
        args: trip::RequestArgs,
        #[command(flatten)]
        order: OrderArgs,
    },
    /// List the rides of the node, newest first.
    List(ListArgs),
    /// Show a ride: its history, the boarding code, the other side.
    Show {
        #[command(flatten)]
        ride: RideIdArg,
        #[command(flatten)]
        fleet: FleetCarArg,
    },
    /// Follow a ride until it is over.
    Watch(RideIdArg),
    /// Cancel a ride before boarding, or stop a search.
    Cancel {
        #[command(flatten)]
        ride: RideIdArg,
        /// The cancellation fee that you agree to, if there is one: 3.00USD.
        #[arg(long, value_name = "MONEY", env = "HAILMESH_FEE")]
        fee: Option<String>,
    },
    /// Let a dearer car replace one that is late or has cancelled (rider).
    ///
    /// `ride show` names such a car. The present car stays until the other has agreed. The consent also holds above
    /// --max-fare.
    #[command(allow_missing_positional = true)]
    AllowFare {
        #[command(flatten)]
        ride: RideIdArg,
        /// The highest fare that you allow: 24.50USD. 0 takes your consent back.
        #[arg(value_name = "MONEY")]
        fare: String,
    },
    /// Get the receipt, a file that can be checked offline.
    Receipt {
        #[command(flatten)]
        ride: RideIdArg,
        /// File to write it to. Default: stdout, unless the ride is corrected. A change, a correction and a payment go to
        /// FILE.change, FILE.correction and FILE.payment.
        #[arg(long, value_name = "FILE", env = "HAILMESH_RECEIPT_OUT")]
        out: Option<PathBuf>,
        #[command(flatten)]
        fleet: FleetCarArg,
    },
    /// Accept a request or a change (driver), a final fare or the driver's claim (rider), or a correction.
    Accept {
        #[command(flatten)]
        ride: RideIdArg,
        /// The total that you accept, as the ride shows it: 9.20USD. Without a terminal, a bill, a claim and a
        /// correction need it, and so does a second change.
        #[arg(long, value_name = "MONEY", env = "HAILMESH_TOTAL")]
        total: Option<String>,
        #[command(flatten)]
        car: CarArg,
    },
    /// Decline a request or a change (driver), a final fare (rider) or a correction, or withdraw your own.
    Decline {
        #[command(flatten)]
        ride: RideIdArg,
        #[command(flatten)]
        car: CarArg,
    },
    /// Propose another fare for a request (driver).
    #[command(allow_missing_positional = true)]
    Counter {
        #[command(flatten)]
        ride: RideIdArg,
        /// The fare: 8.50, in the currency of your tariff. It cannot be above the fare by your published prices.
        #[arg(value_name = "MONEY")]
        fare: String,
    },
    /// Say that the driver sets out.
    EnRoute {
        #[command(flatten)]
        ride: RideIdArg,
        /// Time to the pickup [default: the node's estimate].
        #[arg(long, value_name = "SPAN", env = "HAILMESH_ETA", value_parser = humantime::parse_duration)]
        eta: Option<Duration>,
    },
    /// Say that the driver is at the pickup.
    Arrive(RideIdArg),
    /// Show your position to the driver of a confirmed ride; repeat it when you have moved. The
    /// driver sees it until the ride ends.
    Share {
        #[command(flatten)]
        ride: RideIdArg,
        /// Your position, in degrees.
        #[arg(long, value_name = "LAT,LON", env = "HAILMESH_SHARE_AT", hide_env_values = true, allow_hyphen_values = true, value_parser = position, required_unless_present = "off")]
        at: Option<Place>,
        /// Stop showing it.
        #[arg(long, env = "HAILMESH_SHARE_OFF", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
        off: bool,
    },
    /// Say that the rider is on board. Six digits in place of RIDE are the code.
    Board {
        #[command(flatten)]
        ride: RideIdArg,
        /// The rider's boarding code: six digits, or the 26 characters of the QR code.
        #[arg(long, env = "HAILMESH_BOARDING_CODE", hide_env_values = true)]
        code: Option<String>,
    },
    /// Begin the ride on your own word, because the rider's phone is off. Try `board` with the rider's digits first.
    BoardUnconfirmed(RideIdArg),
    /// Say that the passenger is in this car, if its driver has started without the code or its node is silent.
    ConfirmBoarding {
        #[command(flatten)]
        ride: RideIdArg,
        #[command(flatten)]
        car: CarArg,
    },
    /// Say that the passenger is not in this car, if its driver has started without the code or you have confirmed it.
    DenyBoarding {
        #[command(flatten)]
        ride: RideIdArg,
        #[command(flatten)]
        car: CarArg,
    },
    /// End the ride and send the bill. A fare that was agreed for a destination does not depend on the
    /// figures.
    Complete {
        #[command(flatten)]
        ride: RideIdArg,
        /// Distance driven: 2.4km, or metres.
        #[arg(long, value_name = "DISTANCE", env = "HAILMESH_DISTANCE", value_parser = radius)]
        distance: Option<u32>,
        /// Time driven.
        #[arg(long, value_name = "SPAN", env = "HAILMESH_DURATION", value_parser = humantime::parse_duration)]
        duration: Option<Duration>,
        /// Tolls and agreed additions: 1.50; the rider has to accept them.
        #[arg(long, value_name = "MONEY", env = "HAILMESH_EXTRA")]
        extra: Option<String>,
        /// What you take off the fare: 5.00.
        #[arg(long, value_name = "MONEY", env = "HAILMESH_DISCOUNT")]
        discount: Option<String>,
        #[command(flatten)]
        reading: super::taximeter::ReadingArgs,
    },
    /// Take your bill back, because the ride goes on (driver).
    WithdrawBill(RideIdArg),
    /// Say how a billed or ended ride has really ended, or what was really paid, for a day after its end.
    ///
    /// The correction counts once the other side has accepted it. A rider's node accepts a lower sum by itself.
    Correct(CorrectArgs),
    /// End a ride after boarding without the other side's signature.
    End(RideIdArg),
    /// Claim that the other side did not come.
    NoShow(RideIdArg),
    /// Dispute a ride, during it or afterwards. The other side sees the text, and the receipt keeps it.
    Dispute {
        #[command(flatten)]
        ride: RideIdArg,
        /// What happened, at most 256 bytes.
        #[arg(long, env = "HAILMESH_DISPUTE_TEXT")]
        text: String,
    },
    /// Rate the other side with one to five stars.
    #[command(allow_missing_positional = true)]
    Rate {
        #[command(flatten)]
        ride: RideIdArg,
        /// Stars, 1 to 5.
        #[arg(value_parser = clap::value_parser!(u8).range(1..=5))]
        stars: u8,
        /// A comment, at most 140 bytes.
        #[arg(long, env = "HAILMESH_RATING_TEXT", default_value = "")]
        text: String,
    },
    /// Send the other side a message, until a day after the ride.
    Say(notes::SayArgs),
    /// Show what is left to pay and how, the payments, and the balance.
    Pay(notes::PayArgs),
    /// As the driver, sign that you have received a payment.
    Paid(notes::PaidArgs),
    /// As the driver, sign that you have given back what you owe the rider.
    Refund(notes::PaidArgs),
    /// As the rider, sign that you have got back what the driver has recorded.
    ConfirmRefund(notes::ConfirmRefundArgs),
    /// Request a ride of the one car whose sticker you see.
    Hail(member::HailArgs),
    /// Send the co-op a complaint with the receipt; it does not pass through the driver.
    Complain(member::ComplainArgs),
    Change(ChangeArgs),
    Continue(ContinueArgs),
    PassengerText(PassengerTextArgs),
}

/// `hailmesh ride list`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ListArgs {
    /// Number of rides, 1 to 500; open rides are always shown.
    #[arg(long, value_name = "N", env = "HAILMESH_LIMIT", default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=500))]
    pub limit: u16,
    /// Only rides that began before this one.
    #[arg(long, value_name = "ID", env = "HAILMESH_BEFORE", value_parser = ride_id)]
    pub before: Option<hailmesh_market::RideId>,
    /// List all rides.
    #[arg(long, env = "HAILMESH_ALL", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub all: bool,
    #[command(flatten)]
    pub(crate) fleet: FleetCarArg,
}

/// A ride on this node.
#[derive(Debug, Clone, Args)]
pub(crate) struct RideIdArg {
    /// The ride: its name (amber-otter) or id, or the beginning of either. Not needed when
    /// only one ride is possible.
    #[arg(value_name = "RIDE")]
    pub ride: Option<String>,
}
