//! How phones come back after their relays restart, and whom a revocation then reaches.

use std::sync::atomic::Ordering;
use std::time::Duration;

use hailmesh_net::Command;
use hailmesh_node::clock::Clock;
use hailmesh_node::keys::IdentityKey;
use hailmesh_wire::{Extensions, NetworkId, Revocation, Topic, Verified};
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::super::rounded;
use super::cars::Fleet;
use super::network::{Member, Network};
use super::relay::NETWORK;
use super::riders::Outcome;
use super::usage::Usage;
use crate::exit::Failure;

const WATCH_TIME: Duration = Duration::from_mins(1);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(5);
const REACHABLE_PERCENT_MIN: usize = 95;

#[derive(Debug, Serialize)]
pub(super) struct Restart {
    pub(super) phones: usize,
    /// From when on 95 % of the phones had a reservation without a break.
    pub(super) reachable_after_s: Option<f64>,
    pub(super) connections_per_phone: Option<f64>,
    /// Phones that have the revocation, its publisher included.
    pub(super) revocation_reached: usize,
}

pub(super) async fn measure(
    network: &Network,
    fleet: &Fleet,
    riders: &[Outcome],
) -> Result<Restart, Failure> {
    let cars = fleet.cars.iter().map(|car| &car.member);
    let phones: Vec<&Member> = cars.chain(riders.iter().flat_map(|rider| &rider.member)).collect();
    let issuer = IdentityKey::ephemeral().map_err(Failure::failed)?;
    for relay in network.relays.lock().await.iter_mut() {
        relay.restart(issuer.public())?;
    }
    let reachable_after_s = watch_reservations(&phones).await;
    let connections_per_phone = Usage::read(network, fleet).await?.connections_per_phone(phones.len());
    if let Some(publisher) = phones.first() {
        publisher.node.net().send(revocation(&issuer)?).await.map_err(Failure::failed)?;
        publisher.has_revocation.store(true, Ordering::Relaxed);
    }
    sleep(DELIVERY_TIMEOUT).await;
    let revocation_reached =
        phones.iter().filter(|phone| phone.has_revocation.load(Ordering::Relaxed)).count();
    Ok(Restart { phones: phones.len(), reachable_after_s, connections_per_phone, revocation_reached })
}

async fn watch_reservations(phones: &[&Member]) -> Option<f64> {
    let restarted = Instant::now();
    let mut since = None;
    while restarted.elapsed() < WATCH_TIME {
        sleep(POLL_INTERVAL).await;
        let reachable = phones.iter().filter(|phone| !phone.node.net().relayed().is_empty()).count();
        let are_back = reachable * 100 >= phones.len() * REACHABLE_PERCENT_MIN;
        since = are_back.then(|| since.unwrap_or(restarted.elapsed()));
    }
    since.map(|since| rounded(since.as_secs_f64(), 1))
}

fn revocation(issuer: &IdentityKey) -> Result<Command, Failure> {
    let network = NETWORK.parse().map_err(Failure::failed)?;
    let issued = Clock::start().now();
    let until = issued + hailmesh_types::Duration::from_hours(1);
    let body = Revocation { seq: 1, issued, until, serials: vec![1], ext: Extensions::NONE };
    let signed = Verified::sign(issuer.signing_key(), NetworkId::of(&network), body);
    Ok(Command::Publish { topic: Topic::evidence(&network), data: signed.bytes().to_vec() })
}
