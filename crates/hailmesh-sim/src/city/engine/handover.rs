//! A town whose cars are one fleet, which hands rides to other cars (P37), and the check *handed*.
//!
//! That check fails if both cars are firm at once, or if the new car's fare is higher.

use std::collections::BTreeSet;

use hailmesh_market::handover::{HANDOVER_TIME, HandedRide, HandoverCommand};
use hailmesh_market::{Action, RideId, RideView};
use hailmesh_types::AgreementId;
use hailmesh_wire::{HandoverCause, RideState};

use super::Engine;
use crate::city::host::{Host, Person};
use crate::city::shard::Shard;

/// How much sooner another car must be, for the fleet to hand it a ride, milliseconds.
const GAIN_MIN_MS: u32 = 30_000;
/// For how long the check follows a handover, milliseconds.
const FOLLOWED_MS: u64 = 900_000;

/// What the fleet has handed over.
#[derive(Default)]
pub(super) struct Handovers {
    tried: BTreeSet<AgreementId>,
    open: Vec<Open>,
}

struct Open {
    at_ms: u64,
    old: (u32, RideId),
    new: u32,
    handed: HandedRide,
    is_released: bool,
}

fn host(shards: &[Shard], id: u32) -> Option<&Host> {
    shards.iter().flat_map(Shard::hosts).find(|host| host.id == id)
}

fn ride_of(host: &Host, at_ms: u64) -> Option<RideView> {
    let Person::Driver(driver) = &host.person else { return None };
    host.ride(at_ms, driver.ride()?)
}

impl Engine {
    /// Hands over the rides of cars that have stopped for good, and those for which a free car is nearer.
    pub(super) fn begin_handovers(&mut self, shards: &mut [Shard], at_ms: u64) {
        let hosts = shards.iter().flat_map(Shard::hosts);
        let wanted: Vec<_> = hosts.filter_map(|host| self.handover_of(shards, host, at_ms)).collect();
        for open in wanted {
            let new =
                host(shards, open.new).and_then(|new| Some((new.market.as_ref()?, new.clock.reads(at_ms))));
            let Some(Ok(handover)) = new.map(|(market, now)| market.check_takeover(now, &open.handed)) else {
                continue;
            };
            self.command(shards, at_ms, open.new, HandoverCommand::Expect(Box::new(open.handed.clone())));
            self.command(shards, at_ms, open.old.0, HandoverCommand::Give(open.old.1, handover));
            self.handovers.tried.insert(open.handed.agreement);
            self.handovers.open.push(open);
        }
    }

    fn handover_of(&self, shards: &[Shard], old: &Host, at_ms: u64) -> Option<Open> {
        let Person::Driver(driver) = &old.person else { return None };
        let cause =
            if driver.stopped_ms.is_some() { HandoverCause::Breakdown } else { HandoverCause::Nearer };
        let ride = driver.ride()?;
        let handed = old.market.as_ref()?.ride_to_hand_over(ride, cause).ok()?;
        if self.handovers.tried.contains(&handed.agreement) {
            return None;
        }
        let (roads, pickup) = (self.shared.roads(), driver.rest_of_drive(&self.shared, at_ms).end);
        let drive_ms = |host: &Host| match &host.person {
            Person::Driver(driver) => roads.drive(driver.set_out_from(&self.shared, at_ms), pickup).ms,
            _ => u32::MAX,
        };
        let can_take = |host: &&Host| {
            host.market.as_ref().is_some_and(|it| it.check_takeover(host.clock.reads(at_ms), &handed).is_ok())
        };
        let new = shards
            .iter()
            .flat_map(Shard::hosts)
            .filter(can_take)
            .min_by_key(|host| (drive_ms(host), host.id))?;
        (cause == HandoverCause::Breakdown || drive_ms(new) + GAIN_MIN_MS < drive_ms(old)).then_some(Open {
            at_ms,
            old: (old.id, ride),
            new: new.id,
            handed,
            is_released: false,
        })
    }

    /// Releases each new car once the old agreement has ended, and checks the result.
    pub(super) fn follow_handovers(&mut self, shards: &mut [Shard], at_ms: u64) {
        for mut open in std::mem::take(&mut self.handovers.open) {
            let old = host(shards, open.old.0).and_then(|host| host.ride(at_ms, open.old.1));
            let is_successor = |ride: &RideView| {
                let replaced = ride.details.replaces.map(|(_, agreement)| agreement);
                replaced == Some(open.handed.agreement) && ride.state != RideState::Held
            };
            let new = host(shards, open.new).and_then(|host| ride_of(host, at_ms)).filter(is_successor);
            if let Some((old, new)) = old.as_ref().zip(new) {
                self.judge_handover(at_ms, &open, old, &new);
                continue;
            }
            if !open.is_released && old.is_some_and(|ride| ride.state.is_over()) {
                open.is_released = true;
                self.command(shards, at_ms, open.new, HandoverCommand::Release(open.handed.agreement));
            }
            let is_refused =
                !open.is_released && at_ms > open.at_ms + 3 * u64::from(HANDOVER_TIME.as_millis());
            if !is_refused && at_ms < open.at_ms + FOLLOWED_MS {
                self.handovers.open.push(open);
            }
        }
    }

    fn judge_handover(&mut self, at_ms: u64, open: &Open, old: &RideView, new: &RideView) {
        let Some(log) = &mut self.service else { return };
        log.checks.losses.handovers[usize::from(open.handed.cause == HandoverCause::Nearer)] += 1;
        if old.state.is_open() {
            log.checks.fail(at_ms, "handed", open.new, "is firm beside the car whose ride it has taken");
        }
        if new.fare.map(|(fare, _)| fare) > old.fare.map(|(fare, _)| fare) {
            log.checks.fail(at_ms, "handed", open.new, "has taken a ride at a higher fare");
        }
    }

    fn command(&mut self, shards: &mut [Shard], at_ms: u64, car: u32, command: HandoverCommand) {
        let (shared, count) = (&self.shared, shards.len());
        shards[car as usize % count].with_car(shared, at_ms, car, |host| {
            host.execute(shared, at_ms, Action::Handover(command));
        });
        self.exchange(shards);
    }
}
