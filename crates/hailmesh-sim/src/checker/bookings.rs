//! Which host is bound to which agreement, as nodes tell their users.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::Role;
use hailmesh_types::AgreementId;

/// Live agreements of honest hosts: a host is in one at a time, apart from a ride on board, and no two hosts of one side
/// share one.
#[derive(Default)]
pub struct Bookings {
    /// Live agreements of every host.
    live: BTreeMap<u32, BTreeSet<AgreementId>>,
    /// The parties of an agreement.
    parties: BTreeMap<AgreementId, [Option<u32>; 2]>,
    double_bookings: u64,
    firm: u64,
}

impl Bookings {
    /// Records that a host is bound to an agreement, or no longer. Returns any violation.
    pub fn bound(&mut self, host: u32, role: Role, agreement: AgreementId, live: bool) -> Vec<String> {
        if !live {
            if let Some(open) = self.live.get_mut(&host) {
                open.remove(&agreement);
            }
            return Vec::new();
        }
        let mut wrong = Vec::new();
        let open = self.live.entry(host).or_default();
        open.insert(agreement);
        if open.len() > 1 {
            self.double_bookings += 1;
            wrong.push(format!("{} {host} is bound to two agreements", role.name()));
        }
        let parties = self.parties.entry(agreement).or_default();
        let side = match role {
            Role::Driver => 0,
            Role::Rider => 1,
        };
        match parties[side] {
            None => {
                parties[side] = Some(host);
                self.firm += u64::from(parties.iter().all(Option::is_some));
            }
            Some(other) if other != host => {
                wrong.push(format!("{} {host} and {other} hold one agreement", role.name()));
            }
            Some(_) => {}
        }
        wrong
    }

    /// A host's journal was restored from an older backup. The host has given up its bindings and
    /// its keys (P16.3).
    pub fn forgot(&mut self, host: u32) {
        self.live.remove(&host);
    }

    pub(crate) fn is_bound(&self, host: u32) -> bool {
        self.live.get(&host).is_some_and(|open| !open.is_empty())
    }

    pub(crate) fn holds(&self, host: u32, agreement: AgreementId) -> bool {
        self.live.get(&host).is_some_and(|open| open.contains(&agreement))
    }

    /// How often a host was bound to a second agreement.
    #[must_use]
    pub const fn double_bookings(&self) -> u64 {
        self.double_bookings
    }

    /// Agreements that both sides came to hold.
    #[must_use]
    pub const fn firm(&self) -> u64 {
        self.firm
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_live_agreements_of_one_person_are_seen() {
        let mut bookings = Bookings::default();
        let agreement = |n| AgreementId::from_bytes([n; 32]);
        let mut wrong = bookings.bound(7, Role::Driver, agreement(1), true);
        wrong.extend(bookings.bound(8, Role::Rider, agreement(1), true));
        wrong.extend(bookings.bound(7, Role::Driver, agreement(1), false));
        wrong.extend(bookings.bound(7, Role::Driver, agreement(2), true));
        assert_eq!((bookings.double_bookings(), wrong.len(), bookings.firm()), (0, 0, 1));
        assert_eq!(bookings.bound(7, Role::Driver, agreement(3), true).len(), 1);
        assert_eq!(bookings.double_bookings(), 1);
        let second = bookings.bound(9, Role::Rider, agreement(1), true);
        assert_eq!(second.len(), 1, "a second rider of one agreement");
    }
}
