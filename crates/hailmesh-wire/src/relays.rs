//! Which relays of a group a phone uses, and which keep the mail of a ride (P15.19).
//!
//! Every node ranks the relays by rendezvous hashing, so nobody assigns them, and a further relay changes at most one
//! of any two choices.

use hailmesh_types::{Cell, PeerKey, Resolution};

/// How many relays of a group a phone keeps, and how many store a letter: one may vanish.
pub const CHOSEN_RELAYS: usize = 2;
/// Maximum number of relays that a node knows as its own and their partners.
pub const KNOWN_RELAYS_MAX: usize = 64;

/// Cells of 36 km².
const AREA_RESOLUTION: u8 = 6;

/// One of several relays that name each other as partners.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GroupRelay {
    /// Its transport identity.
    pub key: PeerKey,
    /// Whether browsers can dial it.
    pub has_socket: bool,
}

/// What the rides of a node need of its groups of relays.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RelayNeeds {
    /// The relays with which it has to exchange mail.
    pub mail: Vec<PeerKey>,
    /// The relays that keep the mail of its open rides. The two sides find each other there if all else has changed.
    pub meeting: Vec<PeerKey>,
    /// Whether it stays at its bootstrap relays, as a desk does, which its own relay exempts from limits.
    pub stays_at_bootstrap: bool,
}

/// Why a node keeps a relay whatever the order of its area; the strongest reason first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Precedence {
    /// The other side of a ride looks for this node there.
    Offered,
    /// The other side of a ride looks there if it knows no address that works.
    Meeting,
    /// The order of the area decides.
    None,
}

impl RelayNeeds {
    /// The precedence of a relay. It is *offered* if the node names it to others at present.
    #[must_use]
    pub fn precedence(&self, relay: &PeerKey, is_offered: bool) -> Precedence {
        if is_offered && !self.meeting.is_empty() {
            Precedence::Offered
        } else if self.meeting.contains(relay) {
            Precedence::Meeting
        } else {
            Precedence::None
        }
    }
}

/// An order of all relays.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct RelayOrder(u64);

impl RelayOrder {
    /// That of all phones in the area that contains a topic's cell.
    #[must_use]
    pub fn of_area(cell: Cell) -> Self {
        Self(mix(Resolution::new(AREA_RESOLUTION).map_or(cell, |area| cell.parent(area)).index()))
    }

    /// That of a driver's mail, or of a phone that listens nowhere.
    #[must_use]
    pub fn of_key(key: &PeerKey) -> Self {
        Self(mix(head(key)))
    }

    /// The place of a relay; the lowest comes first.
    #[must_use]
    pub fn rank(self, relay: &PeerKey) -> u64 {
        mix(self.0 ^ head(relay))
    }
}

/// The relays of a group that keep the letters of a driver's rides. Those that browsers can dial come first, because
/// either side may be one.
#[must_use]
pub fn mail_relays(group: &[GroupRelay], driver: &PeerKey) -> Vec<PeerKey> {
    let order = RelayOrder::of_key(driver);
    let mut ranked: Vec<_> = group.iter().map(|it| (!it.has_socket, order.rank(&it.key), it.key)).collect();
    ranked.sort_unstable();
    ranked.into_iter().take(CHOSEN_RELAYS).map(|(.., key)| key).collect()
}

fn head(key: &PeerKey) -> u64 {
    u64::from_be_bytes(std::array::from_fn(|at| key.as_bytes()[at]))
}

/// The finaliser of `SplitMix64`. Only operators name relays, so the hash need not resist chosen keys.
const fn mix(value: u64) -> u64 {
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}
