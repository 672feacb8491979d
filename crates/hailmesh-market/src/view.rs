//! What a marketplace shows its user of requests, searches and itself.

use std::collections::BTreeMap;

use hailmesh_types::{
    Amount, Cell, Currency, Duration, Money, PeerKey, Private, PublicKey, Role, Seats, Timestamp,
};

use crate::matching::Explain;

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
