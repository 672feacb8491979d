//! The views that a marketplace gives to its user.

use std::collections::BTreeMap;

use hailmesh_types::{
    AgreementId, Amount, Cell, Currency, Duration, GeoPoint, Money, PeerKey, Private, PublicKey, Role, Seats,
    Tariff, Timestamp,
};
use hailmesh_wire::{AcceptMode, RideAccount, RideState, VehicleCard};

use crate::codes::{Objection, Reason};
use crate::journal::RideId;
use crate::matching::Explain;
use crate::ride::details::RideDetails;
use crate::ride::fare::Fare;

/// A moment in the life of a ride.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// When the ride entered the state.
    pub at: Timestamp,
    /// The state that the ride entered.
    pub state: RideState,
    /// Why the ride entered the state, when that is not obvious. The journal keeps no reason.
    pub reason: Option<Reason>,
}

/// What one side disputes about a ride.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Disputed {
    /// The side that disputes.
    pub by: Role,
    /// That side's words.
    pub text: String,
    /// What the words mean, if a node has written them; none for a person's own.
    pub reason: Option<Reason>,
}

/// One ride as its user sees it.
#[derive(Debug, Clone, PartialEq)]
pub struct RideView {
    /// The ride's id on this node; the other side has another one.
    pub ride: RideId,
    /// The ride's name on both sides, such as `amber-otter`, from the moment at which they know of
    /// each other (P8.13).
    pub name: Option<String>,
    /// The side of this node.
    pub role: Role,
    /// The ride's current state.
    pub state: RideState,
    /// The side whose user cancelled the ride, if it is cancelled. None if both have corrected it to no ride.
    pub cancelled_by: Option<Role>,
    /// The other side's signing key, once there is one.
    pub counterparty: Option<PublicKey>,
    /// The id of the agreement, once there is one. While a rider's node looks for another car, the ended one.
    pub agreement: Option<AgreementId>,
    /// Agreed fare or cap.
    pub fare: Option<(Amount, Currency)>,
    /// The tariff that the driver is bound to.
    pub tariff: Option<Tariff>,
    /// The driver's final fare.
    pub total: Option<Amount>,
    /// Why the rider's node does not auto-accept the final fare, if it does not.
    pub doubt: Option<Objection>,
    /// Whether the rider has declined the final fare.
    pub declined: bool,
    /// Whether the rider has signed the final fare.
    pub signed: bool,
    /// What the driver claims, when the ride ended without the rider's signature: the final fare, or
    /// a fee.
    pub claimed: Option<Amount>,
    /// The fee that the rider has conceded by cancelling.
    pub conceded: Option<Amount>,
    /// What is owed, proposed, paid, tipped and returned, and the balance. None for a search.
    pub account: Option<RideAccount>,
    /// The stars that the other side has given, 1 to 5.
    pub stars: Option<u8>,
    /// What each side disputes.
    pub disputes: Vec<Disputed>,
    /// When the ride began here.
    pub created: Timestamp,
    /// Every state that the ride went through, oldest first.
    pub history: Vec<Step>,
    /// What is left of the drive to the pickup, by the car's latest position or else by what
    /// the driver last said; none once it is there. An ended ride of the first journal format keeps the latter.
    pub eta: Option<Duration>,
    /// Milliseconds from the first REQUEST to FIRM (riders).
    pub settle_ms: Option<u64>,
    /// Drivers asked so far (riders).
    pub asked: u32,
    /// What the rider tells the driver: six digits. None once too many wrong ones were typed.
    pub boarding_code: Option<Private<String>>,
    /// The boarding secret as 26 characters, for a QR code.
    pub boarding_secret: Option<Private<String>>,
    /// Exact pickup, for the two parties. A driver sees it half a second after the ride is firm, when that is
    /// EN_ROUTE.
    pub pickup: Option<Private<GeoPoint>>,
    /// Exact destination, for the two parties.
    pub drop: Option<Private<GeoPoint>>,
    /// Name, phone and note of the rider, for the driver.
    pub contact: Option<Private<[String; 3]>>,
    /// The vehicle, for the rider.
    pub vehicle: Option<Private<VehicleCard>>,
    /// The last position of the other side of a firm ride, and its time (P8.10).
    pub seen_at: Option<(Private<GeoPoint>, Timestamp)>,
    /// Whether this node sends its position to the other side.
    pub sharing: bool,
    /// Whether the node of the other side is not connected, during an agreed ride.
    pub silent: bool,
    /// Whether a relay carries what the two nodes say, during an agreed ride.
    pub relayed: bool,
    /// Whether a receipt can be written.
    pub has_receipt: bool,
    /// What cancelling now would cost this user (P9.5).
    pub cancel_fee: Option<Amount>,
    /// From then on a car that is not there is late, and its rider cancels for nothing (riders).
    pub late_at: Option<Timestamp>,
    /// Why the search found no driver, if it failed.
    pub no_match: Option<NoMatch>,
    /// Why the rider asked its last driver (riders).
    pub choice: Option<Choice>,
    /// What the rider asks for, while the user of this driver decides (P5.9).
    pub wanted: Option<Wanted>,
    /// The warnings about the ride, what its bill is made of, and what its user can do.
    pub details: RideDetails,
}

/// A rider's request to a driver whose user decides. All of it is in the REQUEST, which holds only
/// cells, so the way is rough.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Wanted {
    /// The fare without waiting; without a destination, the highest one.
    pub fare: Amount,
    /// What the tariff of the offer says; more than `fare` when the rider offers less.
    pub by_tariff: Amount,
    /// The currency of the fare.
    pub currency: Currency,
    /// Seats needed.
    pub seats: Seats,
    /// Time to the pickup.
    pub pickup: Duration,
    /// The length and direction of the ride; none when the rider names no destination.
    pub trip: Option<Trip>,
    /// Until when the rider waits for an answer.
    pub until: Timestamp,
}

/// How far a ride goes, and which way.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Trip {
    /// The length of the ride by road, metres.
    pub dist_m: u32,
    /// Time under way.
    pub ride_time: Duration,
    /// As the crow flies from pickup to destination, metres, to the next 100.
    pub away_m: u32,
    /// Where the destination lies from the pickup: `north-east`. None: too close to say.
    pub towards: Option<&'static str>,
}

/// The price of a ride with one car.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Quote {
    /// The driver.
    pub driver: PublicKey,
    /// The fare by its signed tariff, before waiting: what the driver's node agrees to. For a car with a
    /// [taximeter](crate::RideOrder::allows_taximeter) it is an estimate.
    pub fare: Money,
    /// The driver's signed tariff, with the price of waiting and the fees.
    pub tariff: Tariff,
    /// Expected drive to the pickup.
    pub drive: Duration,
    /// Whether the driver's node auto-accepts or asks its user.
    pub accept_mode: AcceptMode,
    /// Estimated length of the ride, metres.
    pub dist_m: u32,
    /// Estimated time of the ride.
    pub ride_time: Duration,
    /// The fare with its meaning.
    pub price: Fare,
    /// When the car drops off its passenger; none for a free car.
    pub drop_off_at: Option<Timestamp>,
    /// The shortest and the longest likely drive to the pickup, for a car with a coarse cell and no answered probe.
    pub drive_range: Option<[Duration; 2]>,
}

/// Why a search found no driver.
#[derive(Debug, Clone, PartialEq)]
pub struct NoMatch {
    /// What the book held and why each offer was passed over.
    pub explain: Explain,
    /// Requests sent. One driver may get several.
    pub asked: u32,
    /// The asked drivers' answers, by reason.
    pub answers: BTreeMap<String, u32>,
    /// The lowest fare that a driver proposed, if it is more than the rider offered.
    pub countered: Option<Money>,
    /// Peers connected at the end.
    pub peers: u32,
}

impl NoMatch {
    /// The key in [`answers`](Self::answers) that says: only a car with a taximeter was left, and the order allows none.
    pub const TAXIMETER: &str = "taximeter";
}

/// Why a driver was asked.
#[derive(Debug, Clone, PartialEq)]
pub struct Choice {
    /// The driver.
    pub driver: PublicKey,
    /// The expected drive to the pickup.
    pub drive: Duration,
    /// The longest drive that would have done at that moment; none: any. A node itself sets no such limit.
    pub limit: Option<Duration>,
    /// How many candidates there were to choose from.
    pub candidates: usize,
    /// What the book held and why the others were passed over.
    pub explain: Explain,
}

/// Where a free driver would be of more use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Repositioning {
    /// The advised cell, which waiting riders have published.
    pub cell: Cell,
    /// The drive to the advised cell.
    pub drive: Duration,
    /// How many riders wait in the advised cell.
    pub riders: u32,
}

/// The state of a driver's lane or of a rider's chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum SideState {
    /// A driver is online and can be booked.
    Free,
    /// A driver has signed an ACCEPT and waits for the CONFIRM.
    Held,
    /// A driver or a rider has a firm ride.
    Firm,
    /// A driver offers no rides and has none.
    Offline,
    /// A rider wants no ride.
    Idle,
    /// A rider looks for a driver.
    Shopping,
    /// A rider has signed a CONFIRM and waits for the ACK.
    Committed,
    /// The node neither drives nor rides.
    Relay,
}

impl SideState {
    /// The stable name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Free => "free",
            Self::Held => "held",
            Self::Firm => "firm",
            Self::Offline => "offline",
            Self::Idle => "idle",
            Self::Shopping => "shopping",
            Self::Committed => "committed",
            Self::Relay => "relay",
        }
    }
}

/// A marketplace at a glance.
#[derive(Debug, Clone, PartialEq)]
pub struct Snapshot {
    /// Driver, rider, or neither (a relay).
    pub role: Option<Role>,
    /// The key that signs now, if any.
    pub key: Option<PublicKey>,
    /// The transport identity.
    pub peer: PeerKey,
    /// Where a free driver would be of more use.
    pub advice: Option<Repositioning>,
    /// The published cell of a driver, the searched cell of a rider.
    pub cell: Option<Private<Cell>>,
    /// The state of a driver's lane or of a rider's chain.
    pub state: SideState,
    /// Open or bound slot.
    pub slot: u64,
    /// Our live offer: sequence number and when it was issued.
    pub offer: Option<(u64, Timestamp)>,
    /// Live driver offers in the book.
    pub drivers: usize,
    /// Live rider offers in the book.
    pub riders: usize,
    /// Offers heard since the start.
    pub heard: u64,
    /// How many messages each admission step stopped, by its stable name.
    pub stopped: BTreeMap<&'static str, u64>,
    /// Admitted offers that took longer to come than gossip takes. Many of them mean that a clock
    /// is wrong, here or there.
    pub late: u64,
    /// Messages let in.
    pub accepted: u64,
    /// When the last offer of another node came in.
    pub last_offer: Option<Timestamp>,
    /// Topics joined.
    pub topics: usize,
    /// Whether the node does not listen to offers for a while: it is bound, or one of many free
    /// cars.
    pub away: bool,
    /// Peers connected.
    pub peers: usize,
    /// Statements that wait for their answer.
    pub outbox: usize,
    /// Keys banned.
    pub bans: usize,
    /// Pieces of evidence found or heard.
    pub evidence: usize,
    /// When this marketplace began.
    pub started: Timestamp,
    /// Rides that are not over.
    pub open_rides: usize,
    /// Why the node has stopped signing, if it has.
    pub halted: Option<&'static str>,
}
