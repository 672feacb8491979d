//! Carries the frames of exchanges from host to host, and to relays.

use hailmesh_market::OutboundId;
use hailmesh_types::PeerKey;

use super::Engine;
use crate::checker::Fate;
use crate::city::crowd::{Line, bytes_on_line};
use crate::city::host::{EXCHANGE_TIMEOUT_MS, RELAY_HOST};
use crate::city::link::{frame_delays, is_cut};
use crate::city::messages::Arrival;
use crate::city::shard::Shard;

/// An exchange, as the host that has begun it knows it.
#[derive(Clone, Copy)]
pub(super) struct Exchange {
    pub(super) asker: u32,
    pub(super) run: u32,
    pub(super) ask: OutboundId,
    /// The peer that is asked.
    pub(super) peer: PeerKey,
}

impl Engine {
    /// Carries the frame that begins an exchange.
    pub(super) fn send(&mut self, shards: &mut [Shard], at_ms: u64, exchange: Exchange, frame: Vec<u8>) {
        let Exchange { asker: from, run, ask, peer } = exchange;
        self.count_frame(&frame);
        if self.relays.contains(&peer) {
            return self.ask_relay(shards, at_ms, exchange, frame);
        }
        self.count_request(&frame);
        self.overheard(&frame);
        self.asked(from, run, ask, at_ms);
        let Some(host) = self.identities.get(&peer).copied() else {
            return self.fail(shards, at_ms + 2 * self.length_ms, exchange);
        };
        if !self.can_dial(from, host, at_ms) {
            self.note_request(at_ms, exchange, host, &frame, Fate::NoSignal);
            return self.time_out(shards, at_ms, exchange);
        }
        let leaves_ms = at_ms + self.connect(shards, at_ms, from, host);
        let Some(wait_ms) = self.shared.signal_wait_ms([from, host], leaves_ms) else {
            self.note_request(at_ms, exchange, host, &frame, Fate::NoSignal);
            return self.time_out(shards, leaves_ms, exchange);
        };
        let cut = is_cut(&self.shared.settings, self.shared.seed, from, host, at_ms);
        let mut draws = self.draws(from, host);
        let delays = frame_delays(self.shared.at(at_ms), &mut draws);
        let late = self.shared.late_ms(from, host, at_ms, &mut draws);
        self.was_late(late);
        let queue_ms = self.queue_ms([from, host], at_ms, bytes_on_line(&frame));
        let arrivals = delays.map(|delay| Some(leaves_ms + wait_ms + queue_ms? + u64::from(delay? + late)));
        self.sent(from, host, at_ms, cut, &arrivals);
        let mut heard = false;
        for arrives_ms in arrivals.into_iter().flatten().filter(|_| !cut) {
            // The receiver also hears a frame that arrives after the sender has given up.
            heard |= arrives_ms <= at_ms + EXCHANGE_TIMEOUT_MS;
            let request = Arrival::Request { from, peer: self.peer(from), run, ask, frame: frame.clone() };
            self.deliver(shards, arrives_ms, host, request);
        }
        self.note_request(at_ms, exchange, host, &frame, if heard { Fate::Delivered } else { Fate::Lost });
        if !heard {
            self.time_out(shards, at_ms, exchange);
        }
    }

    /// Carries the answer of a host.
    pub(super) fn reply(
        &mut self,
        shards: &mut [Shard],
        at_ms: u64,
        from: u32,
        exchange: Exchange,
        frame: Vec<u8>,
    ) {
        let Exchange { asker: to, run, ask, peer } = exchange;
        self.count_frame(&frame);
        self.count_refusal(&frame);
        self.overheard(&frame);
        let Some(wait_ms) = self.shared.signal_wait_ms([from, to], at_ms) else {
            self.note_answer(at_ms, exchange, from, &frame, Fate::NoSignal);
            return self.time_out(shards, at_ms, exchange);
        };
        let cut = is_cut(&self.shared.settings, self.shared.seed, from, to, at_ms);
        let mut draws = self.draws(from, to);
        let delay = frame_delays(self.shared.at(at_ms), &mut draws)[0];
        let late = self.shared.late_ms(from, to, at_ms, &mut draws);
        self.was_late(late);
        let queue_ms = self.queue_ms([from, to], at_ms, bytes_on_line(&frame));
        let arrives_ms = delay.and_then(|delay| Some(at_ms + wait_ms + queue_ms? + u64::from(delay + late)));
        self.sent(from, to, at_ms, cut, &[arrives_ms]);
        let Some(arrives_ms) = arrives_ms.filter(|_| !cut) else {
            self.note_answer(at_ms, exchange, from, &frame, Fate::Lost);
            return self.time_out(shards, at_ms, exchange);
        };
        self.note_answer(at_ms, exchange, from, &frame, Fate::Delivered);
        match self.too_late(to, run, ask, arrives_ms) {
            Some(over_ms) => self.fail(shards, over_ms.max(at_ms + self.length_ms), exchange),
            None => self.deliver(shards, arrives_ms, to, Arrival::Response { from, run, ask, peer, frame }),
        }
    }

    /// The way to the relay and back is as long as that to another phone. Its connection stands, and repeats lost packets.
    fn ask_relay(&mut self, shards: &mut [Shard], at_ms: u64, exchange: Exchange, frame: Vec<u8>) {
        let Exchange { asker, run, ask, peer } = exchange;
        let wait_ms = self.shared.signal_wait_ms([asker; 2], at_ms);
        let answered = wait_ms.and_then(|wait_ms| {
            let there_ms = self.queue_ms([asker, RELAY_HOST], at_ms, bytes_on_line(&frame))?;
            let answer =
                self.relays.answer(at_ms, peer, (self.peer(asker), self.shared.origin(asker)), frame)?;
            let back_ms = self.queue_ms([RELAY_HOST, asker], at_ms, bytes_on_line(&answer))?;
            Some((wait_ms + there_ms.max(back_ms), answer))
        });
        let Some((wait_ms, frame)) = answered else {
            return self.time_out(shards, at_ms, exchange);
        };
        self.count_frame(&frame);
        self.note_answer(at_ms, exchange, RELAY_HOST, &frame, Fate::Delivered);
        let arrives_ms = at_ms + wait_ms + self.latency_ms(asker, RELAY_HOST);
        self.deliver(
            shards,
            arrives_ms,
            asker,
            Arrival::Response { from: RELAY_HOST, run, ask, peer, frame },
        );
    }

    /// An exchange gets no answer. It fails early if its asker's signal returns, and the connection is replaced.
    fn time_out(&self, shards: &mut [Shard], at_ms: u64, exchange: Exchange) {
        let over_ms = at_ms + EXCHANGE_TIMEOUT_MS;
        let back_ms = Some(self.shared.signal_since_ms(exchange.asker, at_ms))
            .filter(|ms| (at_ms + 1..over_ms).contains(ms));
        self.fail(shards, back_ms.map_or(over_ms, |ms| ms + self.length_ms), exchange);
    }

    fn fail(&self, shards: &mut [Shard], at_ms: u64, Exchange { asker, run, ask, peer }: Exchange) {
        self.deliver(shards, at_ms, asker, Arrival::Failed { run, ask, peer });
    }

    /// How long bytes from one host to another take on a crowd's line; none if a full queue drops them.
    pub(super) fn queue_ms(&mut self, ends: [u32; 2], at_ms: u64, bytes: usize) -> Option<u64> {
        let cross = |(line, host): (&mut Line, u32)| {
            self.shared.crowd_of(host).map_or(Some(0), |crowd| line.carry(crowd, host, at_ms, bytes))
        };
        self.lines.iter_mut().zip(ends).map(cross).sum()
    }

    /// The time of one message between two hosts.
    pub(super) fn latency_ms(&self, from: u32, to: u32) -> u64 {
        let (least, most) = self.shared.settings.latency_ms;
        self.draws(from, to).between(least, most).into()
    }
}
