//! What every other part needs: the time, the settings, randomness, the timers, and the effects that wait for the caller.

use std::collections::VecDeque;
use std::sync::Arc;

use hailmesh_types::{Cell, Duration, GeoPoint, PeerKey, PublicKey, Role, Timestamp};
use hailmesh_wire::{Fault, Topic};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::config::Config;
use crate::journal::{Record, RideId};
use crate::output::Output;
use crate::preferences::{FAR_PICKUP_MAX, Preferences};
use crate::rules::NodeRules;
use crate::tables::HashKey;
use crate::timers::{Timer, TimerKey, Timers};
use crate::update::Update;

/// Maximum number of refusals that wait for the caller, which may never ask.
const REFUSALS_MAX: usize = 64;

pub(crate) struct Context {
    /// The time of the present input.
    now: Timestamp,
    started: Timestamp,
    config: Arc<Config>,
    role: Option<Role>,
    rules: NodeRules,
    preferences: Preferences,
    rng: ChaCha8Rng,
    hash_key: HashKey,
    timers: Timers,
    outputs: VecDeque<Output>,
    /// Records for which no output waits.
    deferred: Vec<Record>,
    refusals: Vec<(&'static str, Fault)>,
}

impl Context {
    pub(crate) fn new(config: Arc<Config>, role: Option<Role>, seed: [u8; 32], now: Timestamp) -> Self {
        // A random stream apart from that of nonces, keys and delays.
        let mut secrets = ChaCha8Rng::from_seed(seed);
        secrets.set_stream(1);
        Self {
            now,
            started: now,
            config,
            role,
            rules: NodeRules::default(),
            preferences: Preferences::default(),
            rng: ChaCha8Rng::from_seed(seed),
            hash_key: HashKey::new([secrets.next_u64(), secrets.next_u64()]),
            timers: Timers::default(),
            outputs: VecDeque::new(),
            deferred: Vec::new(),
            refusals: Vec::new(),
        }
    }

    // ---- time ----

    pub(crate) const fn now(&self) -> Timestamp {
        self.now
    }

    pub(crate) const fn set_now(&mut self, now: Timestamp) {
        self.now = now;
    }

    pub(crate) const fn started(&self) -> Timestamp {
        self.started
    }

    pub(crate) const fn timers(&self) -> &Timers {
        &self.timers
    }

    pub(crate) fn set_timer(&mut self, timer: impl Into<TimerKey>, at: Timestamp) {
        self.timers.set(timer, at);
    }

    /// Sets a timer, unless it ends sooner already.
    pub(crate) fn set_timer_by(&mut self, timer: impl Into<TimerKey>, at: Timestamp) {
        self.timers.set_by(timer, at);
    }

    pub(crate) fn set_or_clear_timer(&mut self, timer: impl Into<TimerKey>, at: Option<Timestamp>) {
        self.timers.set_or_clear(timer, at);
    }

    pub(crate) fn clear_timer(&mut self, timer: impl Into<TimerKey>) {
        self.timers.clear(timer);
    }

    pub(crate) fn wake_search(&mut self, ride: RideId, at: Timestamp) {
        self.timers.wake_search(ride, at);
    }

    pub(crate) fn pop_due_timer(&mut self) -> Option<TimerKey> {
        self.timers.pop_due(self.now)
    }

    // ---- settings ----

    pub(crate) const fn config(&self) -> &Arc<Config> {
        &self.config
    }

    pub(crate) fn set_issuers(&mut self, issuers: Vec<PublicKey>) {
        Arc::make_mut(&mut self.config).issuers = issuers;
    }

    /// None for a relay.
    pub(crate) const fn role(&self) -> Option<Role> {
        self.role
    }

    /// The side that this node stands on. A relay listens as riders do.
    pub(crate) fn own_side(&self) -> Role {
        self.role.unwrap_or(Role::Rider)
    }

    /// The topic of offers of a side there.
    pub(crate) fn offer_topic(&self, side: Role, cell: Cell) -> Topic {
        match side {
            Role::Driver => Topic::drivers(&self.config.network, cell),
            Role::Rider => Topic::riders(&self.config.network, cell),
        }
    }

    pub(crate) const fn rules(&self) -> &NodeRules {
        &self.rules
    }

    pub(crate) fn set_rules(&mut self, rules: NodeRules) {
        self.rules = rules;
    }

    pub(crate) const fn preferences(&self) -> Preferences {
        self.preferences
    }

    pub(crate) const fn set_preferences(&mut self, preferences: Preferences) {
        self.preferences = preferences;
    }

    /// Whether the user has exempted this rider from the limits by address (P32.5).
    pub(crate) fn is_customer(&self, peer: Option<PeerKey>) -> bool {
        peer.is_some_and(|peer| self.rules.customers.contains(&peer))
    }

    /// The longest drive to a pickup that this driver takes.
    pub(crate) fn pickup_limit(&self) -> Duration {
        let usual = self.config.pickup_max;
        if self.preferences.far_pickups { usual.max(FAR_PICKUP_MAX) } else { usual }
    }

    /// Whether a place is where this driver lives.
    pub(crate) fn is_at_home(&self, place: Option<GeoPoint>) -> bool {
        self.config.home.zip(place).is_some_and(|(home, place)| Cell::at(place, home.resolution()) == home)
    }

    // ---- outputs ----

    pub(crate) fn out(&mut self, output: Output) {
        self.outputs.push_back(output);
    }

    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        let output = self.outputs.pop_front();
        if self.outputs.is_empty() {
            // Memory that was freed a moment ago is in the cache; that of the last input may not be.
            self.outputs = VecDeque::new();
        }
        output
    }

    /// Makes records durable before the next output, together with the deferred ones.
    pub(crate) fn persist(&mut self, records: impl IntoIterator<Item = Record>) {
        let records: Vec<Record> = records.into_iter().chain(std::mem::take(&mut self.deferred)).collect();
        if !records.is_empty() {
            self.out(Output::Persist(records));
        }
        self.timers.clear(Timer::Flush);
    }

    /// Adds a record to the next ones that are made durable.
    pub(crate) fn defer(&mut self, record: Record) {
        self.deferred.push(record);
    }

    pub(crate) fn flush(&mut self) {
        self.persist([]);
    }

    pub(crate) fn flush_later(&mut self) {
        self.timers.set_by(Timer::Flush, self.now + self.config.timers.outbox_max);
    }

    /// Tells the user a notice, or another update.
    pub(crate) fn tell(&mut self, update: impl Into<Update>) {
        self.out(Output::Notify(update.into()));
    }

    /// Notes for the log why this node has refused or ignored something of another node.
    pub(crate) fn note_refusal(&mut self, what: &'static str, fault: Fault) {
        if self.refusals.len() < REFUSALS_MAX {
            self.refusals.push((what, fault));
        }
    }

    pub(crate) fn take_refusals(&mut self) -> Vec<(&'static str, Fault)> {
        std::mem::take(&mut self.refusals)
    }

    // ---- randomness ----

    pub(crate) const fn hash_key(&self) -> HashKey {
        self.hash_key
    }

    pub(crate) fn random<const N: usize>(&mut self) -> [u8; N] {
        let mut bytes = [0; N];
        self.rng.fill_bytes(&mut bytes);
        bytes
    }

    /// A random span below `most`.
    pub(crate) fn jitter(&mut self, most: Duration) -> Duration {
        let span = u64::from(most.as_millis());
        if span == 0 {
            return Duration::ZERO;
        }
        Duration::from_millis(u32::try_from(self.rng.next_u64() % span).unwrap_or(0))
    }

    /// When to publish an offer again (P13.9).
    pub(crate) fn refresh_after(&mut self) -> Timestamp {
        let mean = self.config.timers.offer_refresh;
        let fifth = Duration::from_millis(mean.as_millis() / 5);
        let jitter = self.jitter(fifth.saturating_mul(2));
        self.now + mean.saturating_sub(fifth).saturating_add(jitter)
    }
}

#[cfg(test)]
impl Context {
    /// A context with the default settings, for the tests of a part.
    pub(crate) fn of_test(role: Option<Role>) -> Self {
        Self::new(Arc::default(), role, [1; 32], Timestamp::MIN + Duration::from_hours(24))
    }

    /// Takes all outputs.
    pub(crate) fn outputs(&mut self) -> Vec<Output> {
        std::iter::from_fn(|| self.poll_output()).collect()
    }

    pub(crate) fn pass(&mut self, seconds: u16) {
        self.now = self.now + Duration::from_secs(seconds.into());
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_types::StatementId;

    use super::*;

    #[test]
    fn a_deferred_record_goes_once_with_the_next_ones_or_at_the_flush() {
        let mut context = Context::of_test(None);
        let done = |byte| Record::OutboxDone { statement: StatementId::from_bytes([byte; 32]) };
        context.defer(done(1));
        context.flush_later();
        assert_eq!(context.outputs(), []);
        context.persist([done(2)]);
        context.flush();
        assert_eq!(context.outputs(), [Output::Persist(vec![done(2), done(1)])]);
        assert_eq!(context.timers().next(), None);

        context.defer(done(3));
        context.flush();
        assert_eq!(context.outputs(), [Output::Persist(vec![done(3)])]);
    }

    #[test]
    fn a_refresh_is_within_a_fifth_of_its_period_and_follows_from_the_seed() {
        let refreshes = || {
            let mut context = Context::of_test(None);
            [(); 100].map(|()| context.refresh_after().millis_since(context.now()))
        };
        let period = u64::from(Config::default().timers.offer_refresh.as_millis());
        assert!(refreshes().iter().all(|delay| delay.abs_diff(period) <= period / 5));
        assert!(refreshes().iter().any(|delay| *delay != period));
        assert_eq!(refreshes(), refreshes());
    }
}
