//! The relays that a node trusts, from the lists of those that its user has named (P15.18), and their groups.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use hailmesh_types::PeerKey;
use hailmesh_wire::relays::KNOWN_RELAYS_MAX;
use libp2p::Multiaddr;

use super::peer_exchange::{PARTNER_ADDRS_MAX, Partner, put_partners, take_partners};

/// Maximum number of partners that a node uses although they have not named its relay. It stays connected to each.
const ONE_WAY_PARTNERS_MAX: usize = 3;
/// A record holds this byte, a hash of the bootstrap addresses, and a list of partners as in P15.15.
const RECORD_VERSION: u8 = 1;

/// Relays that name each other, with their addresses.
pub(crate) type Group = BTreeMap<PeerKey, Vec<Vec<u8>>>;

#[derive(Debug)]
pub(crate) struct PartnerLists {
    /// The latest list of each relay, which begins with that relay.
    lists: BTreeMap<PeerKey, Vec<Partner>>,
    /// The group of the last run. It counts until a relay that the user has named sends its list.
    stored: Vec<Partner>,
    record_header: Vec<u8>,
}

impl PartnerLists {
    /// A record of other bootstrap addresses may be that of another town, and is ignored like a damaged one.
    pub(crate) fn new(bootstrap: &[Multiaddr], record: &[u8]) -> Self {
        let named: BTreeSet<String> = bootstrap.iter().map(|addr| format!("{addr}\n")).collect();
        let hash = blake3::hash(String::from_iter(named).as_bytes());
        let record_header = [&[RECORD_VERSION][..], hash.as_bytes()].concat();
        let stored = record
            .strip_prefix(&record_header[..])
            .and_then(|mut rest| take_partners(&mut rest, KNOWN_RELAYS_MAX));
        Self { lists: BTreeMap::new(), stored: stored.unwrap_or_default(), record_header }
    }

    pub(crate) fn set(&mut self, sender: PeerKey, list: Vec<Partner>) {
        self.lists.insert(sender, list);
    }

    /// Forgets what may be out of date, so that a relay which the operators have removed is no longer trusted.
    pub(crate) fn keep_only(&mut self, is_current: impl Fn(&PeerKey) -> bool) {
        self.stored.clear();
        self.lists.retain(|sender, _| is_current(sender));
    }

    /// Follows the lists from the named relays along mutual partners, and drops the lists that this does not reach.
    pub(crate) fn groups(&mut self, is_named: impl Fn(&PeerKey) -> bool) -> Vec<Group> {
        let mut reached: BTreeSet<PeerKey> = self.lists.keys().copied().filter(&is_named).collect();
        let named: Vec<&Vec<Partner>> = reached.iter().filter_map(|sender| self.lists.get(sender)).collect();
        let mut waiting: VecDeque<&Vec<Partner>> = named.iter().copied().chain([&self.stored]).collect();
        let mut groups = Vec::new();
        while let Some(list) = waiting.pop_front() {
            let joined = join(&mut groups, list.iter().filter(|partner| partner.is_mutual));
            waiting.extend(
                joined.into_iter().filter(|key| reached.insert(*key)).filter_map(|key| self.lists.get(&key)),
            );
        }
        for partner in named.into_iter().flatten().filter(|it| !it.is_mutual).take(ONE_WAY_PARTNERS_MAX) {
            join(&mut groups, [partner]);
        }
        self.lists.retain(|sender, _| reached.contains(sender));
        groups.sort();
        groups
    }

    /// The largest group, for the next run.
    pub(crate) fn record(&self, groups: &[Group]) -> Vec<u8> {
        let largest = groups.iter().filter(|group| group.len() > 1).max_by_key(|group| group.len());
        let Some(group) = largest else { return Vec::new() };
        let partners: Vec<_> = group
            .iter()
            .map(|(key, addrs)| Partner { key: *key, addrs: addrs.clone(), is_down: false, is_mutual: true })
            .collect();
        let mut record = self.record_header.clone();
        put_partners(&mut record, &partners);
        record
    }
}

/// Makes one group of these relays and of the groups that they are in. Returns those for which there was room.
fn join<'p>(groups: &mut Vec<Group>, partners: impl IntoIterator<Item = &'p Partner>) -> Vec<PeerKey> {
    let (mut group, mut joined) = (Group::new(), Vec::new());
    for partner in partners {
        group.extend(groups.extract_if(.., |other| other.contains_key(&partner.key)).flatten());
        let known = group.len() + groups.iter().map(Group::len).sum::<usize>();
        if known < KNOWN_RELAYS_MAX || group.contains_key(&partner.key) {
            let addrs = group.entry(partner.key).or_default();
            for addr in &partner.addrs {
                if addrs.len() < PARTNER_ADDRS_MAX && !addrs.contains(addr) {
                    addrs.push(addr.clone());
                }
            }
            joined.push(partner.key);
        }
    }
    groups.extend((!group.is_empty()).then_some(group));
    joined
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: u8) -> PeerKey {
        PeerKey::from_bytes([number; 32])
    }

    fn list(mutual: impl IntoIterator<Item = u8>, one_way: &[u8]) -> Vec<Partner> {
        let partner = |number, is_mutual| Partner {
            key: key(number),
            addrs: vec![vec![number]],
            is_down: false,
            is_mutual,
        };
        mutual
            .into_iter()
            .map(|it| partner(it, true))
            .chain(one_way.iter().map(|it| partner(*it, false)))
            .collect()
    }

    fn numbers(lists: &mut PartnerLists) -> Vec<Vec<u8>> {
        let groups = lists.groups(|sender| *sender == key(1));
        groups.iter().map(|group| group.keys().map(|key| key.as_bytes()[0]).collect()).collect()
    }

    #[test]
    fn only_mutual_partners_extend_a_group_and_a_removed_one_is_forgotten() {
        let mut lists = PartnerLists::new(&[], &[]);
        lists.set(key(1), list([1, 2], &[5, 6, 7, 8]));
        lists.set(key(2), list([2, 1, 3], &[9]));
        lists.set(key(5), list([5, 10], &[]));
        assert_eq!(numbers(&mut lists), [vec![1, 2, 3], vec![5], vec![6], vec![7]]);
        lists.set(key(1), list([1], &[]));
        assert_eq!(numbers(&mut lists), [[1]]);
    }

    #[test]
    fn lists_fill_no_more_than_the_limit() {
        let mut lists = PartnerLists::new(&[], &[]);
        lists.set(key(1), list(1..=60, &[200]));
        lists.set(key(2), list([2].into_iter().chain(100..160), &[]));
        lists.set(key(159), list([159], &[]));
        assert_eq!((numbers(&mut lists).concat().len(), lists.lists.len()), (KNOWN_RELAYS_MAX, 2));
    }

    #[test]
    fn a_record_counts_for_the_same_bootstrap_until_a_fresh_list_comes() {
        let bootstrap = ["/dns/a.example/tcp/1".parse().unwrap()];
        let mut lists = PartnerLists::new(&bootstrap, &[]);
        lists.set(key(1), list(1..=3, &[]));
        let groups = lists.groups(|_| true);
        let record = lists.record(&groups);
        assert!(numbers(&mut PartnerLists::new(&[], &record)).is_empty());
        assert!(numbers(&mut PartnerLists::new(&bootstrap, &record[..40])).is_empty());
        let mut next = PartnerLists::new(&bootstrap, &record);
        assert_eq!(numbers(&mut next), [[1, 2, 3]]);
        next.keep_only(|_| true);
        assert!(numbers(&mut next).is_empty());
    }
}
