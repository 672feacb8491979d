//! What hosts are told of their co-op. A node keeps that beside its journal, and tells it again at each start.

use hailmesh_market::codes::Refusal;
use hailmesh_market::coop::{CoopCommand, CoopView};
use hailmesh_types::PublicKey;

use super::{Cluster, Name, people};

impl Cluster {
    /// Tells a host a command about its co-op. A host that is down learns it when it starts.
    ///
    /// # Errors
    /// Why the marketplace refuses.
    pub fn tell_coop(&mut self, name: Name, command: CoopCommand) -> Result<(), Refusal> {
        let (now, kept) = (self.time(name), self.coop_commands.entry(name).or_default());
        let Some(market) = self.hosts[name].market.as_mut() else {
            kept.push(command);
            return Ok(());
        };
        let answer = market.execute(now, command).map(drop);
        self.drain(name);
        answer
    }

    /// What a node knows of its co-op. Nothing while the host is down.
    #[must_use]
    pub fn coop_view(&self, name: Name) -> CoopView {
        self.hosts[name].market.as_ref().map_or_default(|market| market.coop_view(self.time(name)))
    }

    /// The identity key of a host, for which an issuer vouches.
    #[must_use]
    pub fn identity(&self, name: Name) -> PublicKey {
        people::keys(self.seed, name, None, 0).identity.verifying_key().into()
    }

    /// A host that stops keeps what it knows of its co-op, if it has one.
    pub(super) fn keep_coop(&mut self, name: Name) {
        if let (Some(kept), Some(market)) = (self.coop_commands.get_mut(&name), &self.hosts[name].market) {
            *kept = market.coop_commands();
        }
    }

    /// A new marketplace learns that before it meets a peer.
    pub(super) fn restore_coop(&mut self, name: Name) {
        let now = self.time(name);
        let Some(market) = self.hosts[name].market.as_mut() else { return };
        for command in self.coop_commands.get(&name).into_iter().flatten() {
            if let Err(error) = market.execute(now, command.clone()) {
                self.checker
                    .violation("R", format!("host {name} refuses what it knew of its co-op: {error}"));
            }
        }
    }
}
