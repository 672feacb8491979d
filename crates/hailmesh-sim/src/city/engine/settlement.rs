//! Shows the checks *settled* and *true ending* both sides of each ride, at the end of a town's day.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hailmesh_market::Role;
use hailmesh_types::AgreementId;
use hailmesh_wire::RideState;

use super::Engine;
use super::fault_log::journal_of;
use crate::checker::Parties;
use crate::checker::settlement::{SETTLING_MS, Settlement};
use crate::city::driver::DriverPerson;
use crate::city::host::{Host, Person};
use crate::city::people::TrueSum;
use crate::city::shard::Shard;

/// The ages at which a true sum must be signed, milliseconds. An unanswered bill keeps its ride open for minutes, and
/// notes pass only for a day (P26.3).
const CORRECTED_AGE_MS: Range<u64> = 2 * SETTLING_MS..23 * 3_600_000;

impl Engine {
    pub(super) fn check_settled(&mut self, shards: &[Shard]) {
        if self.shared.options.everyday.is_none() {
            return;
        }
        let [drivers, riders] = [Role::Driver, Role::Rider].map(|role| {
            let hosts = shards.iter().flat_map(Shard::hosts).filter(|host| host.role() == role);
            hosts.flat_map(|host| self.settlements(host)).collect::<BTreeMap<_, _>>()
        });
        let wrong_passengers = agreements_of(shards, |driver| &driver.wrong_passengers);
        let mistyped_codes = agreements_of(shards, |driver| &driver.mistyped_codes);
        let true_sums = self.correctable_sums(shards);
        for (agreement, (host, shown)) in drivers.iter().chain(&riders) {
            let is_wronged = mistyped_codes.contains(agreement) && shown.is_denied();
            if let Some(log) = self.service.as_mut().filter(|_| is_wronged) {
                let what = format!("shows a denial after a mistyped code: {shown:?}");
                log.checks.fail(self.end_ms, "true ending", *host, &what);
            }
        }
        for (agreement, (rider, of_rider)) in riders {
            // Only the car in which a rider has sat can show that the rider has confirmed a wrong plate.
            let host = shards.iter().flat_map(Shard::hosts).find(|host| host.id == rider);
            let true_ride = host.and_then(|host| host.careless_ride(&self.shared));
            let is_irrefutable = true_ride.is_some_and(|ride| !drivers.contains_key(&ride));
            let is_wronged =
                wrong_passengers.contains(&agreement) && of_rider.charges_rider() && !is_irrefutable;
            if let Some(log) = self.service.as_mut().filter(|_| is_wronged) {
                let what = format!("was never in the car, and shows {of_rider:?}");
                log.checks.fail(self.end_ms, "true ending", rider, &what);
            }
            let Some((car, of_driver)) = drivers.get(&agreement) else { continue };
            let missed_sum = true_sums.get(&agreement).filter(|truth| !of_rider.costs(truth.total));
            let is_unsettled = (of_rider != *of_driver || missed_sum.is_some())
                && self.can_meet(shards, agreement, *car, rider);
            if let Some(log) = self.service.as_mut().filter(|_| is_unsettled) {
                let truth = missed_sum.map_or_default(|truth| format!(", against {truth:?}"));
                let what = format!("shows {of_rider:?}, and car {car} {of_driver:?}{truth}");
                log.checks.fail(self.end_ms, "settled", rider, &what);
            }
        }
    }

    /// The true sums that riders have heard in the car, and have had the chance to sign.
    fn correctable_sums(&self, shards: &[Shard]) -> BTreeMap<AgreementId, TrueSum> {
        let riders = shards.iter().flat_map(Shard::hosts).filter(|host| host.role() == Role::Rider);
        let heard = riders.flat_map(|host| host.true_sums.values());
        heard
            .filter(|truth| CORRECTED_AGE_MS.contains(&self.end_ms.saturating_sub(truth.said_ms)))
            .map(|truth| (truth.agreement, *truth))
            .collect()
    }

    /// Without mail, two nodes may never meet again (P24.11). L1 has the same measure of that.
    fn can_meet(&self, shards: &[Shard], agreement: AgreementId, driver: u32, rider: u32) -> bool {
        let reach = || {
            let journal = journal_of(shards.iter().flat_map(Shard::hosts).find(|host| host.id == driver)?);
            let slot = journal.slots.values().find(|slot| slot.bound.agreement == agreement)?;
            self.reach(&Parties { driver, key: slot.bound.slot.key, rider, followed: Some(slot.peer) })
        };
        self.shared.options.is_relayed || reach().is_some()
    }

    /// The rides of a host that have had time to settle. A host without a signal, or with a restored backup, has none.
    fn settlements(&self, host: &Host) -> Vec<(AgreementId, (u32, Settlement))> {
        let since_ms = self.end_ms - SETTLING_MS;
        let is_whole = host.host_faults.as_ref().is_none_or(|faults| faults.lost.is_empty());
        let is_online = self.reachable_ms(host, self.end_ms) <= since_ms;
        let Some(market) = host.market.as_ref().filter(|_| is_whole && is_online) else { return Vec::new() };
        let now = host.clock.reads(self.end_ms);
        let due = market.rides(now).into_iter().filter(|view| {
            let has_set_out = view.history.iter().any(|step| step.state == RideState::EnRoute);
            let is_recent = view.history.last().is_some_and(|step| step.at > host.clock.reads(since_ms));
            !is_recent && (has_set_out || view.role == Role::Rider)
        });
        due.filter_map(|view| {
            Some((view.agreement?, (host.id, Settlement::of(&view, &market.notes(view.ride, now)?))))
        })
        .collect()
    }
}

/// The agreements of one kind that the drivers remember.
fn agreements_of(
    shards: &[Shard],
    kind: fn(&DriverPerson) -> &BTreeSet<AgreementId>,
) -> BTreeSet<AgreementId> {
    let of_drivers = shards.iter().flat_map(Shard::hosts).filter_map(|host| match &host.person {
        Person::Driver(driver) => Some(kind(driver)),
        _ => None,
    });
    of_drivers.flatten().copied().collect()
}
