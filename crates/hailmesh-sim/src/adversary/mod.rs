//! Attackers: small programs that speak the wire format and break the rules.
//!
//! A program knows nothing but the public API of [`hailmesh_wire`] and keys of its own. It
//! is told what reaches it (gossip, requests, answers, the time) and says what to do about
//! it ([`Action`]); an [`Attacker`] is one attacking node with its program. Nothing here knows
//! of a simulator, so that the same programs attack the cities of this crate
//! ([`crate::City::adversary`]) and real nodes over real connections.
//!
//! Each [`Behaviour`] says what stops it and whether it can be exposed. Attackers report to the
//! [checker](crate::checker): [`Action::Contradiction`] names statements that contradict each
//! other, and [`Action::Key`] the keys of the attacker. So the checker knows what honest nodes
//! must expose, and which keys they must never accuse.

mod attacker;
mod behaviour;
mod bytes;
mod chains;
mod driving;
mod evidence;
mod fares;
mod gossip;
mod notes;
mod riding;
mod stage;
mod statements;

use hailmesh_types::{AgreementId, Duration, PeerKey};
use hailmesh_wire::{Frame, Heard, Topic};

pub use attacker::{Attacker, DRIVEN, SHOWN, TOLD};
pub use behaviour::{Behaviour, Exposure, UnknownBehaviour};
pub use stage::{Action, Reply, Setup, Stage};

/// An attacker's program. By default it ignores everything.
pub trait Adversary: Send {
    /// How often it acts by itself.
    fn pace(&self) -> Duration {
        Duration::from_secs(10)
    }

    /// Whether it passes the gossip of others on.
    fn forwards(&self) -> bool {
        true
    }

    /// Handles the attacker's periodic timer.
    fn on_timer(&mut self, _stage: &mut Stage) {}

    /// Gossip has come.
    fn on_gossip(&mut self, _stage: &mut Stage, _topic: &Topic, _heard: &Heard) {}

    /// A peer sends a request. Without an answer the peer waits in vain.
    fn on_request(&mut self, _stage: &mut Stage, _from: PeerKey, _frame: &Frame) -> Option<Reply> {
        None
    }

    /// The answer to [`Stage::send`] with this number.
    fn on_response(&mut self, _stage: &mut Stage, _ask: u64, _frame: &Frame) {}

    /// What it shows a driver that has come for it. Without a secret nobody waits at the pickup.
    fn boarding_secret(&self, _agreement: &AgreementId) -> Option<[u8; 16]> {
        None
    }
}
