//! Tells a slow peer from a half-open connection, where one side has a new address (P15.11).
//!
//! libp2p notices a dead connection by its pings, after most of a minute. A peer that owes an answer and delivers
//! no byte gives an earlier sign.

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_wire::{Frame, FrameContent};
use libp2p::request_response::OutboundRequestId;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::{Multiaddr, PeerId};

use super::behaviour::PING_TIMEOUT;
use super::{EventLoop, Peer};
use crate::address::{self, TransportKind};
use crate::discovery::jitter;
use crate::event::Event;

/// A wait: a fixed margin, and a number of the peer's round trips.
struct Wait(Duration, u32);

/// After this silence the node asks its relays, because its own address may have changed.
const RELAY_CHECK_DELAY: Wait = Wait(Duration::from_millis(500), 2);
/// After this silence a peer is dialled again. The margin is the time of 50 kB at 200 kbit/s.
const STALL_TIMEOUT: Wait = Wait(Duration::from_secs(2), 4);
/// The first backoff of such dials. The first ones may go through a relay whose connection is dead, too.
const REDIAL_DELAY: Wait = Wait(Duration::from_millis(700), 4);
/// The time for a redial of a relay, in its shortest round trips. A slower dial shows a full line, on which the old
/// connection only waits for a retransmission. To replace it would end all its circuits.
const RELAY_REDIAL_TIMEOUT: Wait = Wait(Duration::from_millis(1_500), 6);
/// A path is congested if a round trip takes this long, in its shortest ones.
const CONGESTED_ROUND_TRIP_MIN: Wait = Wait(Duration::from_millis(400), 2);
/// The minimum time between two checks of a relay on a congested path. A crowd's checks alone could fill the line.
const CONGESTED_CHECK_INTERVAL: Duration = Duration::from_secs(8);
/// After this silence a peer is disconnected.
const SILENCE_MAX: Wait = Wait(Duration::from_secs(10), 8);
/// A peer gains no more time by answering pings late.
const ROUND_TRIP_MAX: Duration = Duration::from_secs(3);

/// What a node knows of a peer's speed and silence.
#[derive(Default)]
pub(crate) struct Liveness {
    /// The moving average of its pings.
    round_trip: Option<Duration>,
    round_trip_min: Option<Duration>,
    /// When a relay has last answered a check.
    checked_at: Option<Instant>,
    silence: Option<Silence>,
    /// The empty frame that a relay has yet to answer, and when it was sent.
    check: Option<(OutboundRequestId, Instant)>,
}

/// A time in which a peer owes an answer.
struct Silence {
    since: Instant,
    redials: u32,
    next_redial_at: Option<Instant>,
}

impl Liveness {
    pub(super) fn round_trip(&self) -> Duration {
        self.round_trip.unwrap_or_default()
    }

    fn note_round_trip(&mut self, took: Duration) {
        let took = took.min(ROUND_TRIP_MAX);
        self.round_trip = Some(self.round_trip.map_or(took, |mean| (mean + took) / 2));
        self.round_trip_min = Some(self.round_trip_min.map_or(took, |least| least.min(took)));
    }

    fn is_congested(&self) -> bool {
        let Wait(margin, trips) = CONGESTED_ROUND_TRIP_MIN;
        self.round_trip_min.is_some_and(|least| margin + least * trips <= self.round_trip())
    }

    /// Whether a relay is to be checked because another peer has been silent since this time.
    fn is_check_due(&self, since: Instant, now: Instant) -> bool {
        let pause = if self.is_congested() { CONGESTED_CHECK_INTERVAL } else { Duration::ZERO };
        self.check.is_none() && self.checked_at.is_none_or(|at| at <= since && at + pause <= now)
    }

    pub(super) fn expect_answer(&mut self, now: Instant) {
        self.silence.get_or_insert(Silence { since: now, redials: 0, next_redial_at: None });
    }

    pub(super) fn is_redialled(&self) -> bool {
        self.silence.as_ref().is_some_and(|silence| silence.redials > 0)
    }

    /// The start of a silence that has lasted so long. A peer that has answered no ping yet is not judged.
    fn silent_for(&self, Wait(margin, trips): Wait, now: Instant) -> Option<Instant> {
        let since = self.silence.as_ref()?.since;
        (since + margin + self.round_trip? * trips <= now).then_some(since)
    }

    /// Counts a redial if one is due.
    fn take_redial(&mut self, now: Instant) -> bool {
        let Wait(margin, trips) = REDIAL_DELAY;
        let pause = margin + self.round_trip() * trips;
        let is_stalled = self.silent_for(STALL_TIMEOUT, now).is_some();
        let Some(silence) = self.silence.as_mut().filter(|_| is_stalled) else { return false };
        let is_due = silence.next_redial_at.is_none_or(|at| at <= now);
        if is_due {
            silence.next_redial_at =
                Some(now + (pause * 2_u32.saturating_pow(silence.redials)).mul_f64(jitter()));
            silence.redials += 1;
        }
        is_due
    }
}

impl EventLoop {
    /// Anything from a peer ends its silence.
    pub(super) fn heard_from(&mut self, peer: &PeerId, now: Instant) {
        let Some(Peer { liveness, .. }) = self.peers.get_mut(peer) else { return };
        liveness.silence = None;
        if self.asks.is_busy(peer) || liveness.check.is_some() {
            liveness.expect_answer(now);
        }
    }

    /// An exchange has ended. If it was the check of a relay, its time is a sample of the round trip.
    pub(super) fn end_check(
        &mut self,
        peer: &PeerId,
        id: OutboundRequestId,
        is_answered: bool,
        now: Instant,
    ) {
        let Some(Peer { liveness, .. }) = self.peers.get_mut(peer) else { return };
        if let Some((_, sent_at)) = liveness.check.take_if(|(check, _)| *check == id).filter(|_| is_answered)
        {
            liveness.checked_at = Some(now);
            liveness.note_round_trip(now - sent_at);
        }
    }

    /// Whether the only connection of a peer has delivered bytes while a ping was waiting. A stranger who has dialled
    /// this node and holds no reservation gets no such patience, since it may read slowly on purpose.
    pub(super) fn is_delivering(&self, peer: &PeerId, now: Instant) -> bool {
        let is_needed =
            |state: &Peer| !state.inbound || !state.is_direct() || self.is_reached_here(peer, state);
        self.peers.get(peer).is_some_and(|state| state.links.len() == 1 && is_needed(state))
            && self.activity.last_read(peer).is_some_and(|at| now < at + PING_TIMEOUT)
    }

    pub(super) fn on_pong(&mut self, peer: &PeerId, took: Duration, now: Instant) {
        self.heard_from(peer, now);
        if let Some(Peer { liveness, .. }) = self.peers.get_mut(peer) {
            liveness.note_round_trip(took);
        }
        self.report_path();
    }

    /// Tells the node how long an exchange with a stranger takes, if that has changed by an eighth.
    pub(super) fn report_path(&mut self) {
        if self.config.is_relay {
            return;
        }
        let Some(round_trip) = self.usual_round_trip() else { return };
        let has_relay = self.config.listen.is_empty() || self.has_bootstrap_relay();
        if self
            .path
            .is_none_or(|(told, had_relay)| had_relay != has_relay || told.abs_diff(round_trip) > told / 8)
        {
            self.path = Some((round_trip, has_relay));
            self.backlog.push_back(Event::Path { round_trip, has_relay });
        }
    }

    /// Behind a relay, the other side's link is taken to be like this node's. Otherwise the median peer counts, of
    /// those that this node has chosen if there are any.
    fn usual_round_trip(&self) -> Option<Duration> {
        if let Some(to_relay) = self.relay_liveness().filter_map(|relay| relay.round_trip).min() {
            return Some(2 * to_relay);
        }
        [false, true].into_iter().find_map(|inbound| {
            let peers = self.peers.values().filter(|peer| peer.inbound == inbound);
            let mut times: Vec<Duration> = peers.filter_map(|peer| peer.liveness.round_trip).collect();
            times.sort_unstable();
            times.get(times.len() / 2).copied()
        })
    }

    /// The liveness of the relays at which this node has a reservation.
    fn relay_liveness(&self) -> impl Iterator<Item = &Liveness> {
        self.reservations.by_relay.keys().filter_map(|relay| Some(&self.peers.get(relay)?.liveness))
    }

    /// Whether this node has relays, and each is congested or owes the answer to a check.
    pub(super) fn are_relays_slow(&self) -> bool {
        let mut relays = self.relay_liveness().peekable();
        relays.peek().is_some() && relays.all(|relay| relay.is_congested() || relay.check.is_some())
    }

    pub(super) fn watch_silent_peers(&mut self, now: Instant) {
        // A relay cannot dial its phones, and they return by themselves.
        if self.config.is_relay {
            return;
        }
        self.note_delivered_bytes();
        let is_congested = self.relay_liveness().any(Liveness::is_congested);
        self.swarm.behaviour().punch.set_paused(is_congested);
        if let Some(since) =
            self.peers.values().filter_map(|peer| peer.liveness.silent_for(RELAY_CHECK_DELAY, now)).max()
        {
            self.check_relays(since, now);
        }
        let silent = self.peers.iter().filter(|(_, state)| state.liveness.silence.is_some());
        let judged: Vec<_> =
            silent.filter_map(|(peer, state)| Some((*peer, self.relay_delay(state)?))).collect();
        for (peer, relay_delay) in judged {
            let Some(Peer { liveness, .. }) = self.peers.get_mut(&peer) else { continue };
            liveness.round_trip = liveness.round_trip.map(|own| own.max(relay_delay));
            if liveness.silent_for(SILENCE_MAX, now).is_some() {
                let _was_connected = self.swarm.disconnect_peer_id(peer);
            } else if liveness.take_redial(now) {
                self.redial(peer, now);
            }
        }
    }

    fn note_delivered_bytes(&mut self) {
        let delivered = |(peer, state): (&PeerId, &Peer)| {
            let since = state.liveness.silence.as_ref()?.since;
            self.activity.last_read(peer).filter(|at| since < *at).map(|at| (*peer, at))
        };
        for (peer, at) in self.peers.iter().filter_map(delivered).collect::<Vec<_>>() {
            self.heard_from(&peer, at);
        }
    }

    /// The round trip to the relay of a circuit, whose queue the circuit shares. None while that relay delivers bytes
    /// but has not answered its check: the queue is longer than is known.
    fn relay_delay(&self, state: &Peer) -> Option<Duration> {
        let relay = state.links.values().find_map(|addr| self.peers.get(&address::relay(addr)?.1));
        let Some(Peer { liveness, .. }) = relay else { return Some(Duration::ZERO) };
        (liveness.check.is_none() || liveness.is_redialled()).then(|| liveness.round_trip())
    }

    /// Sends an empty frame to the relays that have answered none after `since`. Every relay answers it at once, also
    /// while a letter waits for its disk.
    fn check_relays(&mut self, since: Instant, now: Instant) {
        for (peer, Peer { liveness, keeps_mail, .. }) in &mut self.peers {
            let is_relay = *keeps_mail && self.discovery.is_bootstrap(peer)
                || self.reservations.by_relay.contains_key(peer);
            if is_relay && liveness.is_check_due(since, now) {
                let frame = Frame::new(FrameContent::None).encode();
                liveness.check = Some((self.swarm.behaviour_mut().exchange.send_request(peer, frame), now));
                liveness.expect_answer(now);
            }
        }
    }

    /// A new connection takes the place of the dead one, unless that delivers bytes first.
    fn redial(&mut self, peer: PeerId, now: Instant) {
        let Some(state) = self.peers.get(&peer) else { return };
        let links = state.links.values().filter(|_| !state.inbound).cloned();
        let mut addrs: Vec<_> = links.chain(self.discovery.addresses(&peer).iter().cloned()).collect();
        if !state.is_relay {
            addrs.extend(self.common_relays());
        }
        // The line may be full. TCP tries it with 60 bytes, while QUIC sends kilobytes, and repeats them.
        let is_tcp = |addr: &Multiaddr| address::carrier(addr) == Some(TransportKind::Tcp);
        if state.keeps_mail && addrs.iter().any(is_tcp) {
            addrs.retain(is_tcp);
        }
        let Wait(margin, trips) = RELAY_REDIAL_TIMEOUT;
        let timeout =
            state.liveness.round_trip_min.filter(|_| state.keeps_mail).map(|least| margin + least * trips);
        let opts = DialOpts::peer_id(peer).condition(PeerCondition::Always).addresses(addrs).build();
        self.activity.clone().while_silent(&peer, timeout, || self.dial(opts, now));
    }
}
