//! The end of a run: nothing goes wrong any more, people end their rides, and both sides agree.

use hailmesh_market::{Role, SideState};

use super::Cluster;
use crate::checker::sides;

impl Cluster {
    /// Runs until nothing more happens, and checks the end. Every `look_ms` milliseconds `people`
    /// look at their nodes and act; they return why they still wait. A run that is not over at
    /// `limit_ms` breaks L1.
    pub fn finish(
        &mut self,
        limit_ms: u64,
        look_ms: u64,
        mut people: impl FnMut(&mut Self) -> Option<String>,
    ) {
        let mut next_look_ms = self.now_ms;
        let mut waits_for = None;
        loop {
            let is_calm = !self.step(next_look_ms);
            if is_calm {
                self.now_ms = self.now_ms.max(next_look_ms);
            }
            if self.now_ms > limit_ms {
                let why = waits_for.unwrap_or_default();
                self.checker.now_ms = self.now_ms;
                self.checker.violation("L1", format!("not over in time: {why}"));
                break;
            }
            if is_calm {
                waits_for = people(self).or_else(|| self.unsettled());
                if waits_for.is_none() {
                    break;
                }
                next_look_ms = self.now_ms + look_ms;
            }
        }
        self.check_end();
    }

    /// What is still to come, if anything.
    fn unsettled(&self) -> Option<String> {
        for (name, host) in self.hosts.iter().enumerate() {
            let Some(market) = host.market.as_ref() else { return Some(format!("host {name} is down")) };
            if let Some(live) = host.journal.live().next() {
                return Some(format!("host {name} holds slot {}", live.bound.slot.slot));
            }
            if let Some(open) = self.rides(name).iter().find(|ride| !ride.state.is_over()) {
                return Some(format!("a ride of host {name} is {}", open.state));
            }
            // A rider that starts again has another transport identity (P3.1). Statements to the old
            // one are lost. The journals show whether that matters.
            let is_reached = |peer| self.hosts.iter().any(|host| host.peer == peer);
            let owed = host.journal.outbox.values().filter(|(_, peer)| is_reached(*peer)).count();
            if owed > 0 || market.snapshot(self.time(name)).outbox > host.journal.outbox.len() {
                return Some(format!("host {name} owes {owed} statements"));
            }
        }
        (!self.network.is_quiet()).then(|| "a message is under way".to_owned())
    }

    /// S5, S6, S7 and L1 when every ride is over.
    fn check_end(&mut self) {
        self.checker.now_ms = self.now_ms;
        for name in 0..self.hosts.len() {
            self.check_receipts(name);
        }
        self.checker.check_evidence(|_| true);
        let journals = self.hosts.iter().filter_map(|host| Some((host.role?, &host.journal)));
        let (drivers, riders) = sides(journals);
        self.checker.check_endings(&drivers, &riders);
        for name in self.names(Role::Driver) {
            let market = self.hosts[name].market.as_ref();
            let state = market.map(|market| market.snapshot(self.time(name)).state);
            if state.is_some_and(|state| !matches!(state, SideState::Free | SideState::Offline)) {
                let state = state.map(SideState::name);
                self.checker.violation("L1", format!("the lane of host {name} is {state:?}"));
            }
        }
    }
}
