//! Attackers that do more than answer.

use std::collections::VecDeque;
use std::sync::Arc;

use hailmesh_wire::Heard;

use super::Cluster;
use crate::adversary::Action;

impl Cluster {
    /// Every attacker hears the last offer of each host, acts if its time has come, and has its frames answered.
    /// That takes no time. What it publishes reaches no host.
    pub fn let_attackers_act(&mut self) {
        let now = self.clock();
        for peer in self.attackers.keys().copied().collect::<Vec<_>>() {
            let Some(attacker) = self.attackers.get_mut(&peer) else { continue };
            let (mut actions, topics) = (VecDeque::new(), attacker.topics());
            for offer in self.hosts.iter().filter_map(|host| host.offer.as_ref()) {
                actions.extend(attacker.gossip(now, &topics[0], &Heard::new(Arc::clone(offer))));
            }
            if now >= attacker.next() {
                actions.extend(attacker.timer(now));
            }
            while let Some(action) = actions.pop_front() {
                if let Action::Send { ask, to, frame } = action
                    && let Some(host) = self.hosts.iter().position(|host| host.peer == to)
                    && let Some(answer) = self.ask_by_hand(peer, host, frame)
                    && let Some(attacker) = self.attackers.get_mut(&peer)
                {
                    actions.extend(attacker.response(now, ask, &answer));
                }
            }
        }
    }
}
