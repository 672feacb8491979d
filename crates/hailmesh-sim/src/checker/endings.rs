//! L1: when faults are over, both sides say the same about every agreement.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use hailmesh_market::Role;
use hailmesh_types::{AgreementId, PeerKey, PublicKey};
use hailmesh_wire::Outcome;

use super::journal::{Journal, Slot, by_accept};
use super::{Checker, Violation};

/// How long the two sides may differ after the last change, or after the last fault,
/// milliseconds. Without faults a statement needs a round trip; an outbox that has waited
/// through faults pauses for 30 s at most.
const CONVERGENCE_TIMEOUT_MS: u64 = 60_000;
/// How long a slot may be held, or a rider wait for an ACK, milliseconds. The ACK timeout is the longer time.
const HOLD_MAX_MS: u64 = 20_000;
/// How long the destination or the car may take to be shown, milliseconds: a period of
/// STATUS, an exchange that fails, and one more.
const REVEAL_TIMEOUT_MS: u64 = 30_000;

/// Whether both sides of one ACCEPT tell the same end. `None`: this side was never bound.
fn agree(driver: Option<&Slot>, rider: Option<&Slot>) -> bool {
    use Outcome::{
        Completed, CompletedUnilateral, CounterpartyVoid, DriverCancelled, HoldLapsed, NoAck, NoShowClaimed,
        NotChosen, RiderCancelled, RiderReleased,
    };
    let Some(driver) = driver else { return false };
    let Some(rider) = rider else {
        // A driver may cancel while it holds (P6.14).
        return !driver.firm && matches!(driver.ended, Some(HoldLapsed | NotChosen | DriverCancelled));
    };
    let (Some(driver), Some(rider)) = (driver.ended, rider.ended) else { return false };
    match driver {
        Completed => rider == Completed,
        // Each side may have signed its end before it heard the other's (P8.11, P6.19). A rider
        // that has shown its boarding secret may cancel, or give up waiting for the ACK, before it
        // hears BOARDED. The driver takes that as an end after boarding (P6.12).
        CompletedUnilateral => {
            matches!(rider, CounterpartyVoid | CompletedUnilateral | Completed | RiderCancelled | NoAck)
        }
        HoldLapsed => matches!(rider, CounterpartyVoid | NoAck | RiderCancelled),
        NotChosen => matches!(rider, NoAck | RiderCancelled),
        RiderReleased => matches!(rider, NoAck | RiderCancelled | NoShowClaimed),
        // P8.19: the rider may sign the bill of a ride that its driver has ended without the secret.
        NoShowClaimed if rider == Completed => true,
        DriverCancelled | NoShowClaimed => {
            matches!(rider, CounterpartyVoid | NoAck | RiderCancelled | NoShowClaimed)
        }
        _ => false,
    }
}

/// Whether the driver of a firm rider was firm on the same CONFIRM, or has signed an end that is
/// no lapse.
fn was_firm(driver: Option<&Slot>, rider: &Slot) -> bool {
    driver.is_some_and(|driver| {
        let both_firm = driver.firm && driver.confirm == rider.confirm;
        both_firm || (driver.void && driver.ended.is_some_and(|end| end != Outcome::HoldLapsed))
    })
}

impl Checker {
    /// Checks L1 and S5 for a run in which every ride has ended.
    pub fn check_endings(&mut self, drivers: &[&Journal], riders: &[&Journal]) {
        self.check_changes();
        let (drivers, riders) = (by_accept(drivers), by_accept(riders));
        for accept in drivers.keys().chain(riders.keys()).collect::<BTreeSet<_>>() {
            let (driver, rider) = (drivers.get(accept).copied(), riders.get(accept).copied());
            if !agree(driver, rider) {
                self.violation("L1", format!("driver {}, rider {}", says(driver), says(rider)));
            }
            if rider.is_some_and(|rider| rider.firm && !was_firm(driver, rider)) {
                self.violation("S5", "a rider was firm and its driver was not");
            }
        }
    }
}

/// What journals say when a run ends in the middle of its rides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Settled {
    /// Agreements about which both sides say the same.
    pub agreed: u64,
    /// Agreements that both sides hold as firm and that have not ended.
    pub firm: u64,
    /// Agreements with a side whose keys came from an older backup. That side gave them up, and
    /// the other one learns it by silence (P16.3, P12.1).
    pub given_up: u64,
    /// Agreements whose sides cannot find each other: both have another address or another name
    /// than the other side knows (P24.11).
    pub apart: u64,
    /// Agreements that changed too late to be judged.
    pub young: u64,
}

impl Settled {
    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        let Self { agreed, firm, given_up, apart, young } = self;
        *agreed += other.agreed;
        *firm += other.firm;
        *given_up += other.given_up;
        *apart += other.apart;
        *young += other.young;
    }
}

impl fmt::Display for Settled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { agreed, firm, given_up, apart, young } = self;
        write!(
            f,
            "{agreed} agreed ({firm} firm), {given_up} given up with a lost journal, {apart} that cannot find \
             each other, {young} too young to judge"
        )
    }
}

/// The two hosts of an agreement.
pub struct Parties {
    /// The driver's host.
    pub driver: u32,
    /// The driver's key in the agreement.
    pub key: PublicKey,
    /// The rider's host.
    pub rider: u32,
    /// The name under which the driver looks for the rider, by the driver's journal.
    pub followed: Option<PeerKey>,
}

/// L1 for a run that ends in the middle of its rides: compares the two sides of every agreement.
///
/// `hosts` are the journals by host, `lost` the keys that came from an older backup. The last
/// fault was at `calm_ms`, the run ended at `end_ms`. `reach` returns since when two hosts can
/// reach each other, if they can.
pub fn settled(
    hosts: &BTreeMap<u32, Journal>,
    lost: &BTreeSet<PublicKey>,
    (calm_ms, end_ms): (u64, u64),
    reach: &dyn Fn(&Parties) -> Option<u64>,
) -> (Settled, Vec<Violation>) {
    let mut judge = EndingChecker { calm_ms, end_ms, settled: Settled::default(), violations: Vec::new() };
    let mut owners: BTreeMap<PublicKey, u32> = BTreeMap::new();
    let mut pairs: BTreeMap<AgreementId, (Option<&Slot>, Option<&Slot>)> = BTreeMap::new();
    for (host, journal) in hosts {
        owners.extend(journal.roles.keys().map(|key| (*key, *host)));
        if !journal.double.is_empty() {
            judge.violation("S1", format!("the journal of host {host} holds two live slots"));
        }
        for slot in journal.slots.values() {
            let pair = pairs.entry(slot.bound.agreement).or_default();
            match slot.bound.role {
                Role::Driver => pair.0 = Some(slot),
                Role::Rider => pair.1 = Some(slot),
            }
        }
    }
    for (driver, rider) in pairs.into_values() {
        let key = |own: Option<&Slot>, other: Option<&Slot>| {
            own.map(|slot| slot.bound.slot.key).or(other.map(|slot| slot.bound.counterparty))
        };
        let (Some(driver_key), Some(rider_key)) = (key(driver, rider), key(rider, driver)) else { continue };
        if lost.contains(&driver_key) || lost.contains(&rider_key) {
            judge.settled.given_up += 1;
            continue;
        }
        let (Some(host), Some(other)) = (owners.get(&driver_key), owners.get(&rider_key)) else {
            judge.violation("L1", "a key of an agreement belongs to no host".to_owned());
            continue;
        };
        let followed = driver.map(|slot| slot.peer);
        let met_ms = reach(&Parties { driver: *host, key: driver_key, rider: *other, followed });
        judge.pair((*host, driver), (*other, rider), met_ms);
    }
    (judge.settled, judge.violations)
}

struct EndingChecker {
    calm_ms: u64,
    end_ms: u64,
    settled: Settled,
    violations: Vec<Violation>,
}

impl EndingChecker {
    fn violation(&mut self, property: &'static str, what: String) {
        self.violations.push(Violation { property, at_ms: self.end_ms, what });
    }

    /// One agreement, whose two hosts can reach each other since `met_ms`.
    fn pair(
        &mut self,
        (driver_host, driver): (u32, Option<&Slot>),
        (rider_host, rider): (u32, Option<&Slot>),
        met_ms: Option<u64>,
    ) {
        let calm_ms = self.calm_ms.max(met_ms.unwrap_or(0));
        let sides = [(driver_host, driver), (rider_host, rider)];
        let sides = sides.iter().filter_map(|(host, slot)| Some((*host, (*slot)?)));
        let changed_ms = sides.clone().map(|(_, slot)| slot.changed_ms).max().unwrap_or(0);
        let is_unconfirmed = sides.clone().any(|(_, slot)| slot.ended.is_none() && !slot.firm);
        let is_live = |slot: Option<&Slot>| slot.is_some_and(|slot| slot.ended.is_none());
        let same = match (is_live(driver), is_live(rider)) {
            (false, false) => agree(driver, rider),
            (left, right) => left == right,
        };
        if same && !is_unconfirmed {
            self.settled.agreed += 1;
            self.settled.firm += u64::from(is_live(driver));
            for (host, slot) in sides.filter(|(_, slot)| slot.ended.is_none() && !slot.is_shown) {
                let due_ms = slot.due_ms.filter(|due| due.max(&calm_ms) + REVEAL_TIMEOUT_MS <= self.end_ms);
                if let Some(due_ms) = due_ms.filter(|_| met_ms.is_some()) {
                    let what = format!("host {host} was never shown what is due to it since {due_ms} ms");
                    self.violation("P8.7", what);
                }
            }
            return;
        }
        let allowed_ms = if is_unconfirmed { HOLD_MAX_MS } else { CONVERGENCE_TIMEOUT_MS };
        // P8.22: a cancellation that has crossed the boarding ends the driver's slot only with the bill.
        let awaits_bill = driver.is_some_and(Slot::is_driving)
            && rider.is_some_and(|slot| slot.ended == Some(Outcome::RiderCancelled));
        if awaits_bill || changed_ms.max(calm_ms) + allowed_ms > self.end_ms {
            self.settled.young += 1;
        } else if met_ms.is_none() && !is_unconfirmed {
            self.settled.apart += 1;
        } else {
            let what = format!(
                "driver {driver_host}: {}, rider {rider_host}: {}, {} ms after the last change",
                says(driver),
                says(rider),
                self.end_ms - changed_ms
            );
            self.violation("L1", what);
        }
    }
}

/// How one side's journal says that an agreement stands.
fn says(slot: Option<&Slot>) -> String {
    match slot {
        None => "was never bound".to_owned(),
        Some(Slot { ended: Some(outcome), .. }) => outcome.to_string(),
        Some(Slot { firm: true, .. }) => "is firm".to_owned(),
        Some(_) => "is bound".to_owned(),
    }
}
