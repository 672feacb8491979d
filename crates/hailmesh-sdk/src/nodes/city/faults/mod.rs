//! The faults of an explored run. This module arms a fault when its cue comes, and makes it strike.
//!
//! * `fault`: one fault and its words.
//! * `plan`: how a seed decides the faults; `allowance`: which of them a right program survives.

mod allowance;
mod fault;
mod plan;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use hailmesh_sim::city::{ExternalId, OpenRun};
use hailmesh_types::Role;

pub use self::fault::FaultKind;
use self::fault::{Delay, Fault};
pub(super) use self::fault::{FaultId, Strike};
pub(super) use self::plan::{FaultLimits, Plan};
use super::program::{Program, ProgramStart};
use crate::node::RideId;
use crate::nodes::cue::{Cue, CueKind};

/// A crash that waits for steps of the program strikes after this time at the latest.
const STEPS_TIMEOUT: Duration = Duration::from_secs(2);
/// A program that has had no ride and no cue for so long has caught up.
const IDLE_TIME: Duration = Duration::from_mins(5);

/// The node at which a cue has happened.
#[derive(Debug, Clone, Copy)]
pub(super) struct Target {
    pub(super) owner: ProgramStart,
    pub(super) node: ExternalId,
    pub(super) role: Role,
}

/// A fault between its cue and its strike.
#[derive(Debug)]
struct ArmedFault {
    fault: Fault,
    target: Target,
    cue: Cue,
    cued_at: Duration,
}

impl ArmedFault {
    fn due_at(&self) -> Duration {
        match self.fault.delay {
            Delay::Time(delay) => self.cued_at + delay,
            Delay::Steps(_) => self.cued_at + STEPS_TIMEOUT,
        }
    }

    /// Whether this is a crash that is aimed at the moments just after its cue.
    fn is_imminent_crash_of(&self, program: usize) -> bool {
        let is_imminent = self.due_at() <= self.cued_at + STEPS_TIMEOUT;
        self.fault.kind == FaultKind::Crash && self.target.owner.program == program && is_imminent
    }
}

/// For each ride that has had a cue of one kind: its number, and the starts of the program in which the cue has come.
type CuedRides = BTreeMap<(ExternalId, Option<RideId>, u64), (usize, BTreeSet<u32>)>;

/// Injects the faults of one run. All times count from the opening of the city.
#[derive(Debug)]
pub(super) struct Injector {
    plan: Plan,
    /// In a replay, the only faults that may strike.
    script: Option<Vec<FaultId>>,
    /// By the program, the node's role and the kind of the cue.
    cued: BTreeMap<(usize, Role, CueKind), CuedRides>,
    armed: Vec<ArmedFault>,
    /// When each fault of a link ends.
    repairs: Vec<(Duration, ExternalId, FaultKind)>,
    pub(super) strikes: Vec<Strike>,
    /// When the last cue came.
    cued_at: Duration,
}

impl Injector {
    pub(super) const fn new(plan: Plan, script: Option<Vec<FaultId>>) -> Self {
        Self {
            plan,
            script,
            cued: BTreeMap::new(),
            armed: Vec::new(),
            repairs: Vec::new(),
            strikes: Vec::new(),
            cued_at: Duration::ZERO,
        }
    }

    /// Arms the fault of a cue, if it has one. A cue counts once for each ride in each start of its program.
    pub(super) fn observe(&mut self, now: Duration, target: Target, cue: Cue) {
        let Target { owner: ProgramStart { program, start }, node, role } = target;
        let rides = self.cued.entry((program, role, cue.kind)).or_default();
        let count = rides.len();
        let (number, starts) =
            rides.entry((node, cue.ride, cue.key_hash)).or_insert((count, BTreeSet::new()));
        let repeat = starts.len() as u32;
        if !starts.insert(start) {
            return;
        }
        self.cued_at = now;
        let label = format!("{program} {role} {}", cue.kind);
        let drawn = FaultId { site: plan::site_of(&label, *number), repeat, variant: repeat };
        let id = match &self.script {
            Some(script) => script.iter().copied().find(|id| (id.site, id.repeat) == (drawn.site, repeat)),
            // Another crash would only come before the one that is armed, so that short delays would always win.
            None if self.armed.iter().any(|armed| armed.is_imminent_crash_of(program)) => None,
            None => Some(drawn).filter(|id| self.plan.chooses(&label, *id, cue.kind)),
        };
        let fault = id.and_then(|id| self.plan.fault(&label, id, role, cue.kind));
        self.armed.extend(fault.map(|fault| ArmedFault { fault, target, cue, cued_at: now }));
    }

    /// Counts a step that a program is about to take. A fault that waits for this step strikes first.
    pub(super) fn count_step(
        &mut self,
        now: Duration,
        run: &mut OpenRun,
        programs: &mut [Program],
        program: usize,
    ) {
        let is_due = |armed: &mut ArmedFault| match &mut armed.fault.delay {
            Delay::Steps(left) if armed.target.owner.program == program => {
                left.checked_sub(1).map(|fewer| *left = fewer).is_none()
            }
            _ => false,
        };
        for armed in self.armed.extract_if(.., is_due).collect::<Vec<_>>() {
            self.strike(now, run, programs, &armed);
        }
    }

    /// Begins and ends the faults that are due. Returns when the next one is.
    pub(super) fn advance(
        &mut self,
        now: Duration,
        run: &mut OpenRun,
        programs: &mut [Program],
    ) -> Option<Duration> {
        for (_, node, kind) in self.repairs.extract_if(.., |(at, ..)| *at <= now) {
            if kind == FaultKind::CutLink { run.set_cut(node, false) } else { run.set_delay(node, 0) }
        }
        for armed in self.armed.extract_if(.., |armed| armed.due_at() <= now).collect::<Vec<_>>() {
            self.strike(now, run, programs, &armed);
        }
        self.armed.iter().map(ArmedFault::due_at).chain(self.repairs.iter().map(|(at, ..)| *at)).min()
    }

    /// Whether the programs have had time to catch up with what faults have delayed.
    pub(super) fn has_recovered(&self, now: Duration, run: &OpenRun) -> bool {
        self.strikes.is_empty() || (!run.has_open_work() && now >= self.cued_at + IDLE_TIME)
    }

    /// Injects a fault and records it, unless it is not allowed or its victim is gone.
    fn strike(&mut self, now: Duration, run: &mut OpenRun, programs: &mut [Program], armed: &ArmedFault) {
        let ArmedFault { fault, target: Target { owner, node, .. }, cue, cued_at } = *armed;
        let program = &mut programs[owner.program];
        if !allowance::allows(run, now, self.plan.outage_max, &self.strikes, (&fault, cue.ride))
            || self.inject(now, run, program, armed).is_none()
        {
            return;
        }
        let victims = match fault.kind {
            FaultKind::Crash => program.nodes.as_slice(),
            FaultKind::CutLink | FaultKind::SlowLink => &[node],
            _ => &[],
        };
        let open_states = victims.iter().flat_map(|node| run.open_ride_states(*node));
        let states = open_states.chain(cue.ride.and_then(|ride| run.ride_state(node, ride))).collect();
        let strike = Strike {
            fault,
            at: now,
            cue: cue.kind,
            cued_at,
            ride: cue.ride,
            node: run.name(node).to_owned(),
            states,
        };
        if let Some(ride) = cue.ride {
            run.note_fault_of_ride(node, ride, format!("FAULT: {}", strike.effect()));
        }
        self.strikes.push(strike);
    }

    fn inject(
        &mut self,
        now: Duration,
        run: &mut OpenRun,
        program: &mut Program,
        armed: &ArmedFault,
    ) -> Option<()> {
        let ArmedFault {
            fault: Fault { kind, length, latency, .. }, target: Target { owner, node, .. }, ..
        } = *armed;
        let car = || run.awaited_car(node, armed.cue.ride?);
        match kind {
            FaultKind::Crash => {
                program.order_crash(length)?;
                self.armed.retain(|other| !other.is_imminent_crash_of(owner.program));
            }
            FaultKind::CutLink | FaultKind::SlowLink if run.has_link_fault(node) => return None,
            FaultKind::CutLink => run.set_cut(node, true),
            FaultKind::SlowLink => run.set_delay(node, latency.as_millis() as u32),
            FaultKind::CarCancels => run.cancel_car(car()?.agreement),
            FaultKind::CarStalls => {
                run.stall_car(car().filter(|car| car.can_stall)?.agreement, length.as_millis() as u64)
            }
            FaultKind::CarVanishes => run.vanish_car(car()?.agreement),
        }
        if matches!(kind, FaultKind::CutLink | FaultKind::SlowLink) {
            self.repairs.push((now + length, node, kind));
        }
        Some(())
    }
}
