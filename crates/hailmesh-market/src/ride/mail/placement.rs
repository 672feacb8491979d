//! Which relays keep the letters of a ride, and which of them a node has to be connected to (P33.7).

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::{PeerKey, Role, Timestamp};
use hailmesh_wire::relays::{CHOSEN_RELAYS, GroupRelay, RelayNeeds, mail_relays};

use super::{MAIL_PERIOD, Mail, RECENT_PERIOD};
use crate::ride::{Agreement, Rides};

/// What the rides of one driver's key need.
#[derive(Default)]
struct Urgency {
    is_open: bool,
    is_recent: bool,
    has_mail: bool,
}

impl Mail {
    /// Takes the groups of relays. Returns the relays that may now keep other letters than before.
    pub(crate) fn set_groups(&mut self, groups: &[Vec<GroupRelay>]) -> Vec<PeerKey> {
        let large: Vec<_> = groups.iter().filter(|group| group.len() > CHOSEN_RELAYS).cloned().collect();
        let has_changed = large != self.groups;
        self.groups = large;
        self.relays.keys().copied().filter(|_| has_changed).collect()
    }

    /// Whether a relay keeps the letters of a ride. One outside the large groups keeps all.
    pub(super) fn is_kept_at(&self, relay: &PeerKey, agreement: &Agreement) -> bool {
        let group = self.groups.iter().find(|group| group.iter().any(|it| it.key == *relay));
        group.is_none_or(|group| mail_relays(group, &driver_of(agreement)).contains(relay))
    }

    /// Whether the round that includes older rides has yet to end at a relay.
    fn owes_full_round(&self, relay: &PeerKey) -> bool {
        self.relays.get(relay).is_none_or(|relay| {
            relay.is_busy || relay.fetches_left > 0 && relay.fetched_period == MAIL_PERIOD
        })
    }
}

impl Rides {
    /// A node stays connected to the relays of recent rides, and visits those of older ones for each full round.
    pub(crate) fn relay_needs(&self, now: Timestamp) -> RelayNeeds {
        if self.mail.groups.is_empty() {
            return RelayNeeds::default();
        }
        let mut drivers: BTreeMap<PeerKey, Urgency> = BTreeMap::new();
        for agreement in self.agreements.values() {
            let has_mail = agreement.has_mail(now, MAIL_PERIOD);
            let urgency = drivers.entry(driver_of(agreement)).or_default();
            urgency.is_open |= agreement.ended.is_none();
            urgency.has_mail |= has_mail;
            urgency.is_recent = urgency.is_recent
                || self.is_fetched(agreement, RECENT_PERIOD, now)
                || has_mail && self.is_undelivered(agreement);
        }
        let (mut mail, mut meeting) = (BTreeSet::new(), BTreeSet::new());
        for (driver, urgency) in &drivers {
            for relay in self.mail.groups.iter().flat_map(|group| mail_relays(group, driver)) {
                let is_needed = urgency.is_recent || urgency.has_mail && self.mail.owes_full_round(&relay);
                mail.extend(is_needed.then_some(relay));
                meeting.extend(urgency.is_open.then_some(relay));
            }
        }
        RelayNeeds { mail: Vec::from_iter(mail), meeting: Vec::from_iter(meeting), stays_at_bootstrap: false }
    }
}

fn driver_of(agreement: &Agreement) -> PeerKey {
    let key = if agreement.role() == Role::Driver { agreement.slot().key } else { agreement.counterparty() };
    key.to_peer_key()
}
