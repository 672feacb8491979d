//! A host sleeps, as a phone with a locked screen does: it keeps its memory, and loses its connections.

use hailmesh_market::Input;

use super::{Cluster, Name};

impl Cluster {
    /// The host stops running and is cut off. What was on its way to it waits.
    pub fn freeze(&mut self, name: Name) {
        self.note(|| format!("{name} freezes"));
        self.hosts[name].waiting.get_or_insert_default();
        let own = self.hosts[name].peer;
        for other in self.others(name) {
            self.network.cut.extend([(name, other), (other, name)]);
            self.input(other, Input::PeerGone { peer: own });
            self.input(name, Input::PeerGone { peer: self.hosts[other].peer });
        }
    }

    /// The host runs again, still cut off. Its timers fire before it hears anything.
    pub fn thaw(&mut self, name: Name) {
        self.note(|| format!("{name} thaws"));
        let waiting = self.hosts[name].waiting.take().unwrap_or_default();
        for input in [Input::Timeout].into_iter().chain(waiting) {
            self.input(name, input);
        }
    }

    /// A host that was frozen reaches all others again.
    pub fn reconnect(&mut self, name: Name) {
        self.network.cut.retain(|(from, to)| *from != name && *to != name);
        self.connect(name);
    }
}
