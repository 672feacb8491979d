//! The problems of a node, with a hint for each. All reports of problems come from here.
//!
//! `hailmesh status`, `doctor`, the lines at a node's start, an empty `offers` and an empty
//! `ride request` all show these findings. A new problem is a new function in the list of
//! [`findings`], with a name of its own.

use std::fmt;

use hailmesh_market::admission::Stop;
use hailmesh_market::coop::Ineligibility;
use hailmesh_market::{Role, SideState, Snapshot};
use hailmesh_types::{NetworkName, Timestamp};

use crate::status::clock_skew::ClockSkew;
use crate::status::{Observations, Reachability};

/// A problem of this node, and what to do about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The finding's stable name: `store`, `files`, `clock`, `reach`, `peers` and others.
    pub name: &'static str,
    /// Whether the node cannot find others, or be found by them, until the problem is solved.
    pub blocks: bool,
    /// Whether something has failed. A node that only waits for its first peer or position is blocked, but not out of order.
    pub is_outage: bool,
    /// The description of the problem.
    pub what: String,
    /// What the user can do about the problem.
    pub hint: String,
}

impl Finding {
    fn new(name: &'static str, what: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { name, blocks: false, is_outage: false, what: what.into(), hint: hint.into() }
    }

    fn blocking(name: &'static str, what: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { blocks: true, ..Self::new(name, what, hint) }
    }

    fn outage(name: &'static str, what: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { is_outage: true, ..Self::blocking(name, what, hint) }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; {}", self.what, self.hint)
    }
}

/// The data that findings are derived from.
pub(crate) struct Facts<'a> {
    pub(crate) network: &'a NetworkName,
    pub(crate) snapshot: &'a Snapshot,
    /// Why the store does not work, as the store says.
    pub(crate) store_error: Option<&'a str>,
    pub(crate) seen: &'a Observations,
    pub(crate) skew: &'a ClockSkew,
    pub(crate) reachability: Reachability,
    /// Whether it has had peers on the internet for a while.
    pub(crate) is_far: bool,
    /// Whether the node has a link-local IPv6 address, which is valid on one network
    /// interface only.
    pub(crate) link_local: bool,
    pub(crate) peers: usize,
    /// Whether one of the peers is this relay's own desk.
    pub(crate) is_desk_connected: bool,
    pub(crate) mesh_peers: usize,
    pub(crate) limits_reached: Vec<&'static str>,
    pub(crate) connections_max: u32,
    /// The limit of open files.
    pub(crate) files_max: Option<u64>,
    pub(crate) bootstrap: usize,
    pub(crate) mdns: bool,
    pub(crate) positioned: bool,
    pub(crate) lacks_fix: bool,
    pub(crate) flaw: Option<Ineligibility>,
    pub(crate) now: Timestamp,
}

/// Stands for the network of a peer that speaks none of our protocols.
pub(super) const NOT_HAILMESH: &str = "not Hailmesh";
/// How long a lack of file descriptors is reported, milliseconds.
const FILES_MS: u64 = 60_000;
const FILES_HINT: &str = "raise the limit with `ulimit -n` before the start, or LimitNOFILE= of the service";
/// After this long without an offer the node reports it, milliseconds.
const QUIET_MS: u64 = 120_000;

/// How long a peer with another version of the protocol is reported, milliseconds.
const OTHER_VERSION_MS: u64 = 600_000;

/// A driver is given a credential within this time of its start, or of the revocation of its former one,
/// milliseconds.
pub(crate) const CREDENTIAL_COMES_MS: u64 = 3_000;

/// Every node listens to evidence.
const EVIDENCE_TOPICS: usize = 1;

/// All problems, the most important first.
pub(crate) fn findings(facts: &Facts<'_>) -> Vec<Finding> {
    let mut found: Vec<Finding> = store(facts).into_iter().collect();
    found.extend(urgent(facts.seen, facts.skew, facts.now));
    found.extend(facts.flaw.map(flaw));
    found.extend(later_release(facts));
    peers(facts, &mut found);
    found.extend(reach(facts));
    found.extend(limits(facts));
    found.extend(few_files(facts));
    found.extend(other_networks(facts));
    found.extend(refused(facts.snapshot));
    found.extend(position(facts));
    found.extend(resting(facts));
    found.extend(away(facts.snapshot));
    found.extend(quiet(facts));
    found
}

/// The problems that the user must see at once, without asking for the status.
pub(crate) fn urgent(seen: &Observations, skew: &ClockSkew, now: Timestamp) -> Vec<Finding> {
    files(seen, now).into_iter().chain(clock(skew, now)).collect()
}

/// Why riders do not take a driver, if it offers rides in vain or has to learn that it is revoked.
pub(crate) fn urgent_flaw(
    found: Option<Ineligibility>,
    snapshot: &Snapshot,
    lasted_ms: u64,
) -> Option<Finding> {
    let matters =
        |found: &Ineligibility| snapshot.state != SideState::Offline || *found == Ineligibility::Revoked;
    found.filter(|found| matters(found) && lasted_ms >= CREDENTIAL_COMES_MS).map(flaw)
}

fn flaw(flaw: Ineligibility) -> Finding {
    let hint = match flaw {
        Ineligibility::NoCredential => {
            "apply with `hailmesh enrol`; a node outside a co-op needs `hailmesh join LINK` first"
        }
        Ineligibility::OutsideBand => {
            "`hailmesh member` shows the band, and `hailmesh offer --tariff` changes your prices"
        }
        _ => "`hailmesh member` says more; your co-op's staff can help",
    };
    Finding::blocking(flaw.name(), flaw.to_string(), hint)
}

fn store(facts: &Facts<'_>) -> Option<Finding> {
    let why = facts.snapshot.halted?;
    let (name, why, hint) = match facts.store_error {
        Some(error) if why == crate::error::LOST_TEXT => ("store", error, crate::error::LOST_HINT),
        Some(why) => ("store", why, "the node continues by itself as soon as it can write to the store"),
        None => ("signing", why, "see the last error for what to do"),
    };
    Some(Finding::outage(name, format!("this node signs and offers nothing: {why}"), hint))
}

fn files(seen: &Observations, now: Timestamp) -> Option<Finding> {
    seen.files.filter(|at| now.millis_since(*at) < FILES_MS)?;
    let limit = hailmesh_rt::fd_limit::limit().map_or_default(|limit| format!(" ({limit} are allowed)"));
    Some(Finding::outage("files", format!("this process has too many open files{limit}"), FILES_HINT))
}

/// Each phone takes one of a relay's open files.
fn few_files(facts: &Facts<'_>) -> Option<Finding> {
    let needed = u64::from(facts.connections_max);
    let applies = facts.snapshot.role.is_none() && files(facts.seen, facts.now).is_none();
    let allowed = facts.files_max.filter(|allowed| applies && *allowed < needed)?;
    let what = format!(
        "only {allowed} open files are allowed: each phone takes one, and a full relay needs {needed}"
    );
    let blocks = facts.peers as u64 * 10 >= allowed * 9;
    Some(Finding { blocks, ..Finding::new("files", what, FILES_HINT) })
}

/// A stranger can drive a node to a limit, so this finding never blocks.
fn limits(facts: &Facts<'_>) -> Option<Finding> {
    let names = facts.limits_reached.join(", ");
    let what = format!("in the last ten minutes this node has reached its limit of: {names}");
    let hint = "if that lasts, the relay needs a higher network.relay_phones, or is under attack; see \"Network limits\" in the manual";
    (!names.is_empty()).then(|| Finding::new("limits", what, hint))
}

fn clock(skew: &ClockSkew, now: Timestamp) -> Option<Finding> {
    let apart = skew.apart(now)?;
    let by = span(apart.ahead_ms.unsigned_abs());
    let side = if apart.ahead_ms > 0 { "ahead of" } else { "behind" };
    let (whose, hint) = match apart.authors {
        1 => ("that of the only other node that offers", "set the one that is wrong, best with NTP"),
        _ => ("those of the others", "set it, best with NTP"),
    };
    Some(Finding::outage(
        "clock",
        format!("the clock of this machine is {by} {side} {whose}, so others reject its statements"),
        hint,
    ))
}

/// P25.5: a later release says that this one cannot follow it.
fn later_release(facts: &Facts<'_>) -> Option<Finding> {
    let version = facts.seen.other_version.filter(|(_, at)| facts.now.millis_since(*at) < OTHER_VERSION_MS);
    let stopped = |stop: Stop| facts.snapshot.stopped.contains_key(stop.name());
    let what = match version {
        Some((version, _)) => format!("a peer speaks version {version} of the protocol"),
        None if stopped(Stop::CriticalExtension) || stopped(Stop::Unsupported) => {
            "this node has heard offers of a later release".to_owned()
        }
        None => return None,
    };
    let what = format!("{what}, which is incompatible with this one: the two are not matched");
    Some(Finding::new("version", what, "upgrade hailmesh on this machine, if there is a later release"))
}

fn reach(facts: &Facts<'_>) -> Option<Finding> {
    let is_turned_away =
        facts.snapshot.role == Some(Role::Driver) && facts.limits_reached.contains(&"reservations");
    let what = match facts.reachability {
        Reachability::Nowhere | Reachability::ThisMachine | Reachability::ThisNetwork if is_turned_away => {
            return Some(Finding::outage(
                "reservation",
                "riders cannot reach this car: its relay is full",
                "the node keeps asking; tell the relay's operator to raise network.relay_phones",
            ));
        }
        Reachability::Nowhere => "this node listens on no address that others could dial",
        Reachability::ThisMachine => "this node can be reached from this machine only",
        Reachability::ThisNetwork if facts.is_far => {
            return Some(Finding::blocking(
                "reach",
                "no node outside of its network can reach this one: none of its peers is a relay",
                "run `hailmesh relay` on a machine with a public address, and pass the line that `hailmesh invite` \
                 prints there with --bootstrap",
            ));
        }
        _ => return None,
    };
    let hint = if facts.link_local {
        "its network gives it nothing but a link-local IPv6 address (fe80::…), which others cannot dial: add another one, \
         for example with `ip addr add fd00:77::1/64 dev eth0`, and fd00:77::2 on the next machine"
    } else {
        "for others, leave --listen at its default and connect this machine to a network"
    };
    // With a connected peer this problem does not block the node itself.
    Some(Finding { blocks: facts.peers == 0, ..Finding::new("reach", what, hint) })
}

fn peers(facts: &Facts<'_>, found: &mut Vec<Finding>) {
    let waits_to_be_dialled =
        facts.snapshot.role.is_none() && (facts.bootstrap == 0 || facts.is_desk_connected);
    if waits_to_be_dialled && facts.peers <= usize::from(facts.is_desk_connected) {
        let hint =
            "give users its link or invite line; if they cannot connect, check its name and open ports";
        return found.push(Finding::new("peers", "no phone or other node is connected to this relay", hint));
    }
    if facts.peers > 0 {
        if facts.snapshot.topics > EVIDENCE_TOPICS && facts.mesh_peers == 0 {
            found.push(Finding::new(
                "mesh",
                format!(
                    "{} connected, but none exchanges gossip with this node yet",
                    count(facts.peers, "peer")
                ),
                "wait a few seconds; peers that are far away never do",
            ));
        }
        return;
    }
    for (address, reason) in &facts.seen.bootstrap_failed {
        found.push(Finding::outage(
            "peers",
            format!("bootstrap address {address} does not answer ({reason})"),
            "check that its node runs",
        ));
    }
    let invite = "run `hailmesh invite` on another node and pass the line here with --bootstrap";
    if facts.bootstrap == 0 && !facts.mdns {
        let what = "this node cannot find the network: mDNS is off and there is no bootstrap address";
        found.push(Finding::blocking("peers", what, invite));
    } else if facts.bootstrap == 0 {
        found.push(Finding::blocking("peers", "no peer was found on the local network", invite));
    } else if facts.seen.bootstrap_failed.is_empty() {
        let what = "no peer is connected yet";
        found.push(Finding::blocking("peers", what, "the bootstrap addresses are being dialled"));
    }
}

fn other_networks(facts: &Facts<'_>) -> Option<Finding> {
    let names: Vec<&str> = facts.seen.other_networks.iter().map(String::as_str).collect();
    // A node with peers of its own need not know about others.
    (facts.peers == 0 && !names.is_empty()).then(|| {
        let (names, network) = (names.join(", "), facts.network);
        Finding::new(
            "network",
            format!("some peers are in other networks ({names}); this node is in {network}"),
            if facts.seen.other_networks.iter().all(|name| name == NOT_HAILMESH) {
                "check the bootstrap addresses: they lead to another program"
            } else {
                "use the same --network on all nodes"
            },
        )
    })
}

/// The node has refused all offers that it has heard.
fn refused(snapshot: &Snapshot) -> Option<Finding> {
    let stopped: u64 = snapshot.stopped.values().sum();
    if snapshot.heard == 0 || stopped < snapshot.heard {
        return None;
    }
    let by_step: Vec<String> = snapshot.stopped.iter().map(|(step, n)| format!("{step} {n}")).collect();
    let heard = count(usize::try_from(snapshot.heard).unwrap_or(usize::MAX), "offer");
    Some(Finding::new(
        "refused",
        format!("{heard} heard, and this node has refused all of them"),
        format!("by reason: {}", by_step.join(", ")),
    ))
}

fn position(facts: &Facts<'_>) -> Option<Finding> {
    (facts.snapshot.role == Some(Role::Driver) && !facts.positioned).then(|| {
        if facts.lacks_fix {
            let hint = "check that gpsd runs, that the receiver sees the sky, and that this machine's clock is right";
            return Finding::outage("position", "the GPS receiver has no fix, so this node offers no rides", hint);
        }
        let hint = "`hailmesh here LAT,LON` says where the car is";
        Finding::blocking("position", "this node has no position, so it offers no rides", hint)
    })
}

fn resting(facts: &Facts<'_>) -> Option<Finding> {
    let snapshot = facts.snapshot;
    let could = snapshot.state == SideState::Free && facts.positioned && facts.store_error.is_none();
    (could && snapshot.offer.is_none() && snapshot.halted.is_none()).then(|| {
        Finding::new(
            "offer",
            "this car offers no rides for some minutes: its last passenger may still be on board, or its node \
             has new keys",
            "after a ride, `hailmesh offer --seats 4` (or any other change) offers rides at once",
        )
    })
}

fn away(snapshot: &Snapshot) -> Option<Finding> {
    snapshot.away.then(|| {
        let (whose, why) = match snapshot.state {
            SideState::Free | SideState::Held => ("of other drivers", "many cars are free"),
            _ => ("of others", "a ride is under way"),
        };
        Finding::new(
            "away",
            format!("this node does not listen to offers {whose} for a while, because {why}"),
            "it knows few offers until then, but others still hear its own offer",
        )
    })
}

fn quiet(facts: &Facts<'_>) -> Option<Finding> {
    let snapshot = facts.snapshot;
    let listens = facts.peers > 0 && snapshot.topics > EVIDENCE_TOPICS && !snapshot.away;
    if !listens || refused(snapshot).is_some() {
        return None;
    }
    let what = match snapshot.last_offer.map(|at| facts.now.millis_since(at)) {
        None => "this node has heard no offers".to_owned(),
        Some(ms) if ms > QUIET_MS => format!("this node has heard no offers for {}", span(ms)),
        Some(_) => return None,
    };
    let hint = match snapshot.role {
        Some(Role::Driver) => {
            "no other car is near; if that surprises you, check the position, and move with `hailmesh here LAT,LON`"
        }
        Some(Role::Rider) => "no car is near: check the position",
        None => "no free car is online: a driver must begin a shift",
    };
    Some(Finding::new("offers", what, hint))
}

fn count(n: usize, what: &str) -> String {
    if n == 1 { format!("1 {what}") } else { format!("{n} {what}s") }
}

/// A span of time for people.
fn span(ms: u64) -> String {
    match ms / 1_000 {
        seconds @ 0..120 => format!("{seconds} s"),
        seconds @ 120..7_200 => format!("{} min", (seconds + 30) / 60),
        seconds @ 7_200..172_800 => format!("{} h", (seconds + 1_800) / 3_600),
        seconds => format!("{} days", (seconds + 43_200) / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use hailmesh_types::{Duration, PeerKey};

    use super::*;

    fn snapshot() -> Snapshot {
        Snapshot {
            role: Some(Role::Rider),
            key: None,
            peer: PeerKey::from_bytes([1; 32]),
            advice: None,
            cell: None,
            state: SideState::Idle,
            slot: 0,
            offer: None,
            drivers: 0,
            riders: 0,
            heard: 0,
            stopped: BTreeMap::new(),
            late: 0,
            accepted: 0,
            last_offer: None,
            topics: 8,
            away: false,
            peers: 0,
            outbox: 0,
            bans: 0,
            evidence: 0,
            open_rides: 0,
            started: Timestamp::MIN,
            halted: None,
        }
    }

    fn found(
        snapshot: &Snapshot,
        seen: &Observations,
        peers: usize,
        change: impl FnOnce(&mut Facts<'_>),
    ) -> Vec<Finding> {
        let (network, skew) = (NetworkName::default(), ClockSkew::default());
        let mut facts = Facts {
            network: &network,
            snapshot,
            store_error: None,
            seen,
            skew: &skew,
            reachability: Reachability::ThisNetwork,
            is_far: false,
            link_local: false,
            peers,
            is_desk_connected: false,
            mesh_peers: peers,
            limits_reached: Vec::new(),
            connections_max: 8_192,
            files_max: None,
            bootstrap: 0,
            mdns: true,
            positioned: true,
            lacks_fix: false,
            flaw: None,
            now: Timestamp::MIN,
        };
        change(&mut facts);
        findings(&facts)
    }

    fn told(
        snapshot: &Snapshot,
        seen: &Observations,
        peers: usize,
        change: impl FnOnce(&mut Facts<'_>),
    ) -> String {
        let found = found(snapshot, seen, peers, change);
        found.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn a_relay_names_its_limits_and_fails_before_its_files_run_out() {
        let relay = Snapshot { role: None, ..snapshot() };
        let seen = Observations::default();
        for (files_max, peers, blocks) in
            [(65_536, 1_000, None), (1_024, 10, Some(false)), (1_024, 950, Some(true))]
        {
            let findings = found(&relay, &seen, peers, |facts| facts.files_max = Some(files_max));
            assert_eq!(findings.iter().find(|it| it.name == "files").map(|it| it.blocks), blocks);
        }
        assert!(
            told(&relay, &seen, 1, |facts| facts.limits_reached = vec!["circuits"])
                .contains("limit of: circuits")
        );
    }

    #[test]
    fn an_empty_neighbourhood_explains_itself() {
        let (snapshot, mut seen) = (snapshot(), Observations::default());
        assert!(told(&snapshot, &seen, 0, |facts| facts.mdns = false).contains("mDNS is off"));
        assert!(told(&snapshot, &seen, 0, |facts| facts.bootstrap = 1).contains("being dialled"));
        assert!(told(&snapshot, &seen, 2, |facts| facts.mesh_peers = 0).contains("none exchanges gossip"));
        seen.bootstrap_failed.insert("/ip4/192.0.2.1/tcp/4001".to_owned(), "refused".to_owned());
        let text = told(&snapshot, &seen, 0, |facts| facts.bootstrap = 1);
        assert!(text.contains("/ip4/192.0.2.1/tcp/4001") && text.contains("refused"), "{text}");
        seen.other_network("test".to_owned());
        assert!(told(&snapshot, &seen, 0, |_| ()).contains("(test); this node is in main"));
    }

    #[test]
    fn a_later_release_is_named_and_another_network_is_not_taken_for_one() {
        let of = |protocol: &str| {
            let mut seen = Observations::default();
            seen.stranger(protocol, &NetworkName::default(), Timestamp::MIN);
            told(&snapshot(), &seen, 0, |_| ())
        };
        assert!(of("/hailmesh/2/main").contains("speaks version 2 of the protocol"));
        assert!(of("/hailmesh/2/test").contains("(test)") && of("/hailmesh/1/test").contains("(test)"));
        assert!(of("/ipfs/0.1.0").contains("(not Hailmesh)"));
        let stopped = BTreeMap::from([("critical_extension", 1)]);
        let heard = told(&Snapshot { stopped, ..snapshot() }, &Observations::default(), 1, |_| ());
        assert!(heard.contains("offers of a later release"), "{heard}");
    }

    #[test]
    fn what_stops_everything_comes_first() {
        let later = Timestamp::MIN + Duration::from_hours(1);
        let mut skew = ClockSkew::default();
        skew.hear(later, PeerKey::from_bytes([2; 32]), Timestamp::MIN);
        let seen = Observations { files: Some(later), ..Observations::default() };
        let halted = Snapshot { halted: Some("the store is unavailable"), ..snapshot() };
        let all = found(&halted, &seen, 0, |facts| {
            facts.store_error = Some("the disk is full");
            facts.reachability = Reachability::ThisMachine;
            facts.now = later + Duration::from_secs(10);
        });
        let names: Vec<&str> = all.iter().filter(|found| found.blocks).map(|found| found.name).collect();
        assert_eq!(names, ["store", "files", "peers", "reach"]);
        assert!(all[0].what.contains("offers nothing: the disk is full"), "{all:?}");
        let clock = urgent(&Observations::default(), &skew, later + Duration::from_secs(10)).remove(0);
        assert!(clock.what.contains("60 min ahead") && clock.hint.contains("NTP"), "{clock}");
    }

    #[test]
    fn a_link_local_address_alone_is_named() {
        let text = told(&snapshot(), &Observations::default(), 0, |facts| {
            (facts.reachability, facts.link_local) = (Reachability::ThisMachine, true);
        });
        assert!(text.contains("this machine only") && text.contains("fe80::"), "{text}");
    }

    #[test]
    fn a_node_that_only_its_own_network_reaches_is_told_what_to_do() {
        let found = found(&snapshot(), &Observations::default(), 2, |facts| facts.is_far = true);
        let reach = found.iter().find(|found| found.name == "reach").unwrap();
        assert!(reach.blocks && reach.what.contains("relay") && reach.hint.contains("hailmesh relay"));
    }

    #[test]
    fn refused_offers_are_counted_by_reason() {
        let mut snapshot = snapshot();
        snapshot.heard = 12;
        snapshot.stopped = BTreeMap::from([("stale", 11), ("signature", 1)]);
        let text = told(&snapshot, &Observations::default(), 1, |_| ());
        assert!(text.contains("signature 1, stale 11"), "{text}");
    }

    #[test]
    fn a_node_that_does_not_listen_says_why() {
        let mut snapshot =
            Snapshot { role: Some(Role::Driver), state: SideState::Free, away: true, ..snapshot() };
        assert!(told(&snapshot, &Observations::default(), 1, |_| ()).contains("many cars are free"));
        snapshot.state = SideState::Firm;
        assert!(told(&snapshot, &Observations::default(), 1, |_| ()).contains("a ride is under way"));
        snapshot.away = false;
        assert!(!told(&snapshot, &Observations::default(), 1, |_| ()).contains("does not listen"));
    }

    #[test]
    fn a_driver_without_a_position_is_told() {
        let snapshot = Snapshot { role: Some(Role::Driver), ..snapshot() };
        let text = told(&snapshot, &Observations::default(), 1, |facts| facts.positioned = false);
        assert!(text.contains("hailmesh here LAT,LON"), "{text}");
    }
}
