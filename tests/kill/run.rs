//! Runs one case, from the first start to the last check of the journals.

use std::path::Path;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::{Duration, Instant};

use hailmesh_market::Role;
use hailmesh_types::StatementId;

use crate::audit::{Audit, Heard, Violation};
use crate::host::{Host, Look, News, Point};
use crate::plan::{Moment, Name, Plan};

/// How long both sides may take until they agree on all ends and no message is in flight:
/// with a crash, and on a machine that is busy with other cases.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(90);
/// A rider mails what a fleet's car has missed, and each side fetches its mail once a minute.
const FLEET_SETTLE_TIMEOUT: Duration = Duration::from_secs(210);
/// The time for a seeded fault, where the end does not matter.
const FAULTY_SETTLE_TIMEOUT: Duration = Duration::from_secs(12);
/// How long a process that has sent a statement waits for its reception before the kill.
const RECEPTION_TIMEOUT: Duration = Duration::from_millis(500);
/// Timeout of the normal end of a process.
const EXIT_TIMEOUT: Duration = Duration::from_secs(30);
/// How often the test checks whether the others of a restarting node are ready.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The result of a case.
#[derive(Debug)]
pub(crate) struct Ran {
    pub(crate) violations: Vec<Violation>,
    pub(crate) points: Vec<Point>,
    /// Whether a process was killed: not if the fail point was never reached.
    pub(crate) is_killed: bool,
    /// The batch at the fail point.
    pub(crate) killed_at: Option<Point>,
    /// Whether the other side had received all statements before the kill, if it had to
    /// ([`Moment::Sent`]).
    pub(crate) was_heard: bool,
    pub(crate) took: Duration,
    pub(crate) complaints: String,
    pub(crate) transcript: Vec<String>,
}

/// The state of a running case.
struct Stage<'a> {
    plan: &'a Plan,
    hosts: Vec<Host>,
    audit: Audit,
    points: Vec<Point>,
    tell: Sender<News>,
    news: Receiver<News>,
    began: Instant,
    /// The victim has stopped at its fail point, until these statements are received or the
    /// time is over.
    held: Option<(Vec<StatementId>, Instant)>,
    is_killed: bool,
    was_heard: bool,
    /// The number of the last query to all nodes, and whether it is open.
    asked: (u64, bool),
    is_ending: bool,
    /// The transport identity of a fleet's own node.
    fleet_node: Option<String>,
    transcript: Option<Vec<String>>,
}

/// Runs a case with its files in this folder.
pub(crate) fn run(plan: &Plan, folder: &Path, postgres: Option<&str>, is_told: bool) -> Ran {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let (tell, news) = channel();
    let store = postgres.filter(|_| plan.kept.is_postgres()).map(str::to_owned);
    let host = |name: Name, role: Role| {
        let is_car = plan.kept.is_fleet() && role == Role::Driver;
        Host::new(name, role, folder.join(format!("{name}-{}", role.name())), store.clone(), is_car)
    };
    let mut stage = Stage {
        plan,
        hosts: vec![host(0, Role::Driver), host(1, Role::Rider)],
        audit: Audit::new(),
        points: Vec::new(),
        tell,
        news,
        began: Instant::now(),
        held: None,
        is_killed: false,
        was_heard: false,
        asked: (0, false),
        is_ending: false,
        fleet_node: None,
        transcript: is_told.then(Vec::new),
    };
    stage.start(0);
    stage.watch(&runtime);
    let took = stage.began.elapsed();
    for host in &mut stage.hosts {
        if host.is_up() {
            host.kill();
            host.reap();
        }
    }
    let ledgers: Vec<_> = stage
        .hosts
        .iter()
        .filter(|host| host.starts > 0)
        .map(|host| runtime.block_on(host.journal()))
        .collect();
    stage.audit.at_the_end(&stage.hosts, ledgers);
    let killed_at = plan.kill.as_ref().and_then(|(host, at)| {
        stage.points.iter().find(|point| point.host == *host && point.batch == at.batch).cloned()
    });
    Ran {
        violations: stage.audit.violations(),
        points: stage.points,
        is_killed: stage.is_killed,
        killed_at,
        was_heard: stage.was_heard,
        took,
        complaints: stage.hosts.iter().map(Host::complaints).collect(),
        transcript: stage.transcript.unwrap_or_default(),
    }
}

impl Stage<'_> {
    fn note(&mut self, text: impl FnOnce() -> String) {
        let ms = self.began.elapsed().as_millis();
        if let Some(lines) = &mut self.transcript {
            lines.push(format!("{ms:>6} {}", text()));
        }
    }

    fn start(&mut self, name: Name) {
        self.note(|| format!("{name} is started"));
        // This process has not got the query.
        self.asked.1 = false;
        let others: Vec<String> = self
            .hosts
            .iter()
            .filter(|host| host.name != name)
            .filter_map(|host| host.invite.clone())
            .collect();
        self.hosts[name].start(self.plan, &others.join(" "), &self.tell);
    }

    /// Runs until all processes have ended, or until the timeout.
    fn watch(&mut self, runtime: &tokio::runtime::Runtime) {
        let usual = if self.plan.kept.is_fleet() { FLEET_SETTLE_TIMEOUT } else { SETTLE_TIMEOUT };
        let timeout = if self.plan.fault.is_some() { FAULTY_SETTLE_TIMEOUT } else { usual };
        let mut deadline = self.began + timeout;
        while !self.hosts.iter().all(|host| host.has_ended) {
            let mut next = deadline;
            let back = self.hosts.iter().filter_map(|host| host.back).min();
            next = back.map_or(next, |back| next.min(back.max(Instant::now() + POLL_INTERVAL)));
            next = self.held.as_ref().map_or(next, |(_, until)| next.min(*until));
            match self.news.recv_timeout(next.saturating_duration_since(Instant::now())) {
                Ok((name, Some(line))) => self.hear(name, &line),
                Ok((name, None)) => self.silent(name, runtime),
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {}
            }
            let now = Instant::now();
            if self.held.as_ref().is_some_and(|(left, until)| left.is_empty() || *until <= now) {
                let (left, _) = self.held.take().unwrap_or_else(|| (Vec::new(), now));
                self.was_heard = left.is_empty();
                self.kill();
            }
            self.start_again(now);
            if !self.is_ending && self.is_settled() {
                self.is_ending = true;
                deadline = now + EXIT_TIMEOUT;
                for host in &mut self.hosts {
                    host.tell("END");
                    host.is_dismissed = true;
                }
            }
            if now >= deadline {
                let why = self.hosts.iter().map(|host| format!("{} {:?}", host.role.name(), host.look));
                let what = format!("not settled in time: {}", why.collect::<Vec<_>>().join("; "));
                return self.audit.violation("L1", what);
            }
        }
    }

    /// Starts the processes that are due. A process needs the addresses of the others.
    fn start_again(&mut self, now: Instant) {
        let is_here = |host: &Host| !host.is_up() || (host.invite.is_some() && !host.is_dismissed);
        if !self.hosts.iter().all(is_here) {
            return;
        }
        let is_due = |host: &&mut Host| host.back.is_some_and(|back| back <= now);
        if let Some(host) = self.hosts.iter_mut().find(is_due) {
            host.back = None;
            let name = host.name;
            self.start(name);
        }
    }

    /// Kills the victim with SIGKILL.
    fn kill(&mut self) {
        let Some((name, at)) = &self.plan.kill else { return };
        if at.moment == Moment::Within {
            // A random delay on purpose, not a wait for an event.
            std::thread::sleep(Duration::from_micros(self.plan.within_us));
        }
        let name = *name;
        self.note(|| format!("{name} is killed"));
        self.is_killed = true;
        self.hosts[name].kill();
        self.hosts[name].invite = None;
        // The fail point can also be reached at the end: then the others must continue.
        self.is_ending = false;
        self.asked.1 = false;
        for other in 0..self.hosts.len() {
            if std::mem::take(&mut self.hosts[other].has_ended) {
                self.hosts[other].back = Some(Instant::now());
            }
        }
    }

    /// Kills a process whose scenario asks for it, unless it is the victim at its fail
    /// point.
    fn leave(&mut self, name: Name) {
        let is_victim = self.plan.kill.as_ref().is_some_and(|(victim, _)| *victim == name);
        if is_victim && (self.held.is_some() || self.is_killed) {
            return;
        }
        self.note(|| format!("{name} leaves"));
        self.hosts[name].kill();
        self.hosts[name].invite = None;
        self.hosts[name].leaves = true;
        self.asked.1 = false;
    }

    /// Handles the end of a process.
    fn silent(&mut self, name: Name, runtime: &tokio::runtime::Runtime) {
        let status = self.hosts[name].reap();
        self.note(|| format!("{name} is dead: {status:?}"));
        let is_victim = self.is_killed && self.plan.kill.as_ref().is_some_and(|(victim, _)| *victim == name);
        let has_left = std::mem::take(&mut self.hosts[name].leaves);
        if !has_left && (!is_victim || self.hosts[name].starts > 1) {
            let in_order = self.hosts[name].is_dismissed && status.is_some_and(|status| status.success());
            if !in_order {
                let what = format!("the process of host {name} ended by itself: {status:?}");
                self.audit.violation("R", what);
            }
            if in_order && !self.is_ending {
                self.hosts[name].back = Some(Instant::now());
                return;
            }
            self.hosts[name].has_ended = true;
            return;
        }
        if !is_killed_by_signal(status) {
            self.audit.violation("R", format!("host {name} was to be killed and ended with {status:?}"));
        }
        // Reads the journal before the node repairs it.
        let journal = runtime.block_on(self.hosts[name].journal());
        self.audit.after_the_kill(&self.hosts, name, journal);
        let host = &mut self.hosts[name];
        host.before = Some(host.look.rides.clone());
        if has_left {
            host.back = Some(Instant::now());
            return;
        }
        if let Some(fault) = self.plan.fault {
            runtime.block_on(fault.strike(host.home()));
        }
        self.hosts[name].back = Some(Instant::now() + Duration::from_millis(self.plan.down_ms));
    }

    fn hear(&mut self, name: Name, line: &str) {
        let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
        if !matches!(word, "GOSSIP" | "LOOK" | "RECEIPT" | "FRAME") {
            self.note(|| format!("{name} {line}"));
        }
        match word {
            "POINT" => {
                let mut parts = rest.splitn(3, ' ');
                let mut part = || parts.next().unwrap_or_default().to_owned();
                let (batch, queued, records) = (part(), part() == "1", part());
                if self.hosts[name].starts == 1 {
                    self.points.push(Point { host: name, batch, queued, records });
                }
            }
            "FLEET" => self.fleet_node = Some(rest.to_owned()),
            "SOON" => self.kill(),
            "AT" => {
                let sent: Vec<StatementId> = rest
                    .split(' ')
                    .filter_map(|id| id.parse().ok())
                    .filter(|id| !self.audit.has_heard(id))
                    .collect();
                self.held = Some((sent, Instant::now() + RECEPTION_TIMEOUT));
            }
            "FRAME" => {
                let Some((peer, frame)) = rest.split_once(' ') else { return };
                // A fleet's own node only keeps mail.
                if self.fleet_node.as_deref() == Some(peer) {
                    return;
                }
                let Some(heard) = Heard::frame(name, peer, frame) else {
                    return self.audit.violation("R", format!("host {name} got the invalid frame {rest:?}"));
                };
                self.note(|| format!("{name} hears {heard}"));
                if let Some((left, _)) = &mut self.held {
                    left.retain(|id| !heard.ids().contains(id));
                }
                self.audit.hear(heard);
            }
            "GOSSIP" => self.audit.hear(Heard::gossip(name, rest)),
            "CODE" => {
                for host in &mut self.hosts {
                    host.tell(line);
                }
                if let Some((agreement, code)) = rest.split_once(' ') {
                    self.hosts[name].codes.insert(agreement.to_owned(), code.to_owned());
                }
            }
            "AGAIN" => self.leave(name),
            "RATED" => self.hosts[name].has_rated = true,
            "READY" => self.ready(name, rest),
            "LOOK" => self.look(name, rest),
            "RECEIPT" => {
                let file = rest.split_once(' ').map_or("", |(_, file)| file);
                self.audit.receipt(name, file);
            }
            _ => {}
        }
    }

    fn ready(&mut self, name: Name, rest: &str) {
        let Some((peer, invite)) = rest.split_once(' ') else { return };
        self.hosts[name].peer = peer.parse().ok();
        if self.is_killed
            && self.plan.kill.as_ref().is_some_and(|(victim, _)| *victim == name)
            && self.hosts[name].starts == 1
        {
            // The state was reported at that time.
            return;
        }
        self.hosts[name].invite = Some(invite.to_owned());
        if let Some(peer) = self.hosts[name].peer {
            self.audit.meet(peer, name);
        }
        let codes: Vec<String> = self
            .hosts
            .iter()
            .flat_map(|host| &host.codes)
            .map(|(agreement, code)| format!("CODE {agreement} {code}"))
            .collect();
        for code in codes {
            self.hosts[name].tell(&code);
        }
        for other in 0..self.hosts.len() {
            if self.hosts[other].starts == 0 {
                self.start(other);
            }
        }
    }

    fn look(&mut self, name: Name, text: &str) {
        let look: Look = serde_json::from_str(text).expect("it was written here");
        let (outbox, lane) = (look.outbox, look.lane.clone());
        let states: Vec<String> = look.rides.iter().map(|ride| ride.state.clone()).collect();
        self.note(|| format!("{name} shows {states:?}, {lane}, {outbox} to be heard"));
        let host = &mut self.hosts[name];
        if let Some(before) = host.before.take() {
            self.audit.came_back(name, &before, &look.rides);
        }
        if look.accused > 0 {
            self.audit.violation("S6", format!("host {name} has evidence against another node"));
        }
        let host = &mut self.hosts[name];
        if !is_still(&look) {
            self.asked.1 = false;
        } else if look.number > 0 {
            host.answered = look.number;
        }
        host.look = look;
    }

    /// Whether all nodes report in answer to one query that they have finished.
    fn is_settled(&mut self) -> bool {
        if self.held.is_some() || self.hosts.iter().any(|host| !host.is_up()) {
            return false;
        }
        if !self.hosts.iter().all(|host| is_still(&host.look)) {
            return false;
        }
        let (number, is_open) = self.asked;
        if is_open {
            return self.hosts.iter().all(|host| host.answered == number);
        }
        self.asked = (number + 1, true);
        for host in &mut self.hosts {
            host.tell(&format!("LOOK {}", number + 1));
        }
        false
    }
}

/// Whether a node has no open work.
fn is_still(look: &Look) -> bool {
    look.done && look.outbox == 0 && matches!(&*look.lane, "free" | "idle")
}

#[cfg(unix)]
fn is_killed_by_signal(status: Option<std::process::ExitStatus>) -> bool {
    use std::os::unix::process::ExitStatusExt;
    /// SIGKILL, on every Unix.
    const KILL: i32 = 9;
    status.is_some_and(|status| status.signal() == Some(KILL))
}

#[cfg(not(unix))]
fn is_killed_by_signal(status: Option<std::process::ExitStatus>) -> bool {
    status.is_some_and(|status| !status.success())
}
