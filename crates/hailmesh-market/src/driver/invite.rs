//! Which rider a free driver invites and when (P5.11).
//!
//! All of it is a function of published cells (P6.20, P14.6).

use std::cell::LazyCell;

use hailmesh_types::{Cell, Duration, PublicKey, Role, Timestamp};
use hailmesh_wire::{Attachment, DriverOffer, Extensions, Frame, Invite, RiderOffer, Verified};

use super::terms::rider_level;
use super::{Driver, OpenInvite, Requests};
use crate::book::BookedRider;
use crate::context::Context;
use crate::matching::{
    CONTESTED_RIDERS_MIN, Candidate, DECISION_PERIOD, DENSE_RADIUS_M, DRIVE_MAX, Exclusion, Query, RiderWant,
    search_riders,
};
use crate::offers::Offers;
use crate::peers::{About, Responder};
use crate::ride::RidesView;
use crate::shared::Shared;
use crate::timers::Timer;

/// Maximum number of open INVITEs (P5.11).
const INVITES_MAX: usize = 3;
/// How long an INVITE is valid (P12).
const INVITE_TTL: Duration = Duration::from_secs(5);
/// INVITEs of one slot that are remembered, the latest: a rider is invited once for it.
const INVITED_MAX: usize = 256;
/// Maximum number of waiting riders that a driver compares.
const VIEW_MAX: usize = 64;
/// While riders wait, the driver looks at the market again after this many decision periods.
const IDLE_DECISION_PERIODS: u32 = 50;
/// Time without a REQUEST after which a driver invites: most riders hear its offer anyway.
const INVITE_DELAY: Duration = Duration::from_secs(6);
/// Seconds of drive per second of further delay, so that the nearer cars invite first.
const INVITE_DIVISOR: u32 = 100;
/// A car invites without a further delay if at most so many free cars are likely to be nearer to the rider.
const NEARER_CARS_MAX: f64 = 12.0;
/// Beyond that, the greatest further delay for each nearer car, milliseconds.
const DELAY_PER_NEARER_CAR_MS: f64 = 3_000.0;

/// A rider that could be invited.
struct Waiting {
    key: PublicKey,
    drive: Duration,
    due: Timestamp,
    is_connected: bool,
}

impl Driver {
    /// A free driver invites the riders whose turn has come.
    pub(super) fn invite(&mut self, shared: &mut Shared) {
        let now = shared.context.now();
        // A crowd that leaves a car unasked is on a congested line, where each INVITE needs a new connection.
        let riders = shared.offers.book().live_count(Role::Rider, now);
        let is_crowd = riders >= CONTESTED_RIDERS_MIN;
        let limit = shared.context.config().limits.invites_open.min(if is_crowd { 1 } else { INVITES_MAX });
        let period = DECISION_PERIOD;
        let later = now + period.saturating_mul(IDLE_DECISION_PERIODS);
        if riders == 0 || !self.online || !self.is_free() || self.away || shared.signing.halted().is_some() {
            return; // looked at again when that changes
        }
        if self
            .cell()
            .is_some_and(|here| shared.coop.runs_into_promise(now, here, &shared.context, &shared.estimator))
        {
            return shared.context.set_timer(Timer::Invite, later);
        }
        self.watch_for_shortage(shared.view());
        let slot = self.chain.lane.slot;
        self.requests.invites.retain(|invite| invite.until > now || invite.slot == slot);
        let is_open = |invite: &&OpenInvite| invite.until > now && invite.slot == slot;
        let open = self.requests.invites.iter().filter(is_open).count();
        let Requests { pending, queue, unrouted, .. } = &self.requests;
        let engaged = !(pending.is_empty() && queue.is_empty() && unrouted.is_empty());
        // Most cars are asked before their first invitation is due, and so need no route to any rider.
        let first_at = self.free_since.max(self.open_since) + INVITE_DELAY;
        if shared.context.config().has_turns() && now < first_at {
            return shared.context.set_timer(Timer::Invite, first_at);
        }
        if engaged || open >= limit || now < self.quiet_until(&shared.rides) {
            return shared.context.set_timer(Timer::Invite, later.max(self.quiet_until(&shared.rides)));
        }
        let waiting = self.cell().map_or_default(|here| {
            self.waiting(shared.view(), here, &self.suited(shared.view(), here, VIEW_MAX))
        });
        let next = waiting.iter().map(|rider| rider.due).filter(|due| *due > now).min();
        let may_dial = !is_crowd || shared.peers.link().may_invite_crowd(shared.context.now());
        let due = waiting.iter().filter(|rider| rider.due <= now && (rider.is_connected || may_dial));
        for rider in due.take(limit - open) {
            self.send_invite(shared, &rider.key);
        }
        shared.context.set_timer_by(Timer::Invite, next.unwrap_or(later).clamp(now + period, later));
    }

    /// The nearest waiting riders that this driver suits.
    pub(super) fn suited(
        &self,
        shared: RidesView<'_>,
        here: Cell,
        limit: usize,
    ) -> Vec<Candidate<RiderOffer>> {
        let now = shared.context.now();
        let Some(profile) = self.profile.as_ref() else { return Vec::new() };
        let exclude = |key: &PublicKey| {
            if self.requests.declined.contains(key) {
                Some(Exclusion::Busy)
            } else {
                shared.offers.exclusion(key, now, shared.context, shared.signing, shared.coop)
            }
        };
        let query = Query {
            near: here.centre(),
            radius_m: None,
            limit,
            want: RiderWant {
                class: Some(profile.class),
                seats: profile.seats,
                features: profile.features,
                tariff: self.tariff_at(shared.coop, now),
                min_level: rider_level(shared.context),
            },
            speed_kmh: shared.context.config().speed_kmh,
            exclude: &exclude,
        };
        search_riders(shared.offers.book(), now, &query).candidates
    }

    /// The waiting riders that this driver has not invited, the nearest first.
    fn waiting(&self, shared: RidesView<'_>, here: Cell, riders: &[Candidate<RiderOffer>]) -> Vec<Waiting> {
        let now = shared.context.now();
        let free_cars = LazyCell::new(|| self.free_cars_near(shared.context, shared.offers, here));
        let mut waiting: Vec<Waiting> = riders
            .iter()
            .filter_map(|candidate| {
                let terms = candidate.booked.offer.body().live.as_ref()?;
                let from = || shared.peers.origin(Some(terms.peer));
                let is_refused = self.abuse.hold_budget.refused_until(now, from, Some(terms.peer)).is_some()
                    || now < self.abuse.hold_budget.delayed_until(now, from());
                if is_refused && !shared.context.is_customer(Some(terms.peer)) {
                    return None;
                }
                let key =
                    Some(*candidate.booked.key()).filter(|key| !self.was_invited(key, terms.attempt))?;
                let drive = shared.estimator.drive(here, candidate.booked.cell(), shared.context);
                let due = Self::turn_after(drive, shared.context, &candidate.booked);
                let due = due.max(self.turn_in_crowd(*free_cars, here, &candidate.booked));
                let is_connected = shared.peers.is_connected(&terms.peer);
                let is_near = drive <= shared.context.config().pickup_max && drive < DRIVE_MAX;
                is_near.then_some(Waiting { key, drive, due, is_connected })
            })
            .collect();
        waiting.sort_by_key(|rider| (rider.drive, *rider.key.as_bytes()));
        waiting
    }

    /// This attempt of the rider gets no further INVITE for the open slot.
    pub(super) fn note_invited(&mut self, rider: PublicKey, attempt: u16, until: Timestamp) {
        // A car that stands for an hour goes on inviting; the first riders are long gone.
        if self.requests.invites.len() >= INVITED_MAX {
            self.requests.invites.remove(0);
        }
        self.requests.invites.push(OpenInvite { rider, attempt, slot: self.chain.lane.slot, until });
    }

    fn was_invited(&self, rider: &PublicKey, attempt: u16) -> bool {
        let slot = self.chain.lane.slot;
        self.requests
            .invites
            .iter()
            .any(|invite| invite.rider == *rider && invite.attempt == attempt && invite.slot == slot)
    }

    /// From when on a rider at the end of this drive would be invited.
    fn turn_after(drive: Duration, context: &Context, rider: &BookedRider) -> Timestamp {
        if !context.config().has_turns() {
            return rider.since;
        }
        rider.since + Duration::from_millis(drive.as_millis() / INVITE_DIVISOR)
    }

    /// About how many other cars are free within [`DENSE_RADIUS_M`].
    fn free_cars_near(&self, context: &Context, offers: &Offers, here: Cell) -> usize {
        offers.count_near::<DriverOffer>(here.centre(), context).max(self.free_cars_min(context))
    }

    /// P5.11: hundreds of free cars may hear one rider, and a relay passes only 48 connections to it (P20.6). So they
    /// invite at random times, the later the more of them are nearer. Few INVITEs a second remain.
    fn turn_in_crowd(&self, free_cars: usize, here: Cell, rider: &BookedRider) -> Timestamp {
        let away_m = here.centre().distance_m(rider.cell().centre()) + here.radius_m();
        let nearer_cars = free_cars as f64 * (away_m / DENSE_RADIUS_M).powi(2);
        if nearer_cars <= NEARER_CARS_MAX {
            return rider.since;
        }
        let share = f64::from(self.shift.key.as_bytes()[0] ^ rider.key().as_bytes()[0]) / 256.0;
        rider.since + Duration::from_millis((share * nearer_cars * DELAY_PER_NEARER_CAR_MS) as u32)
    }

    /// A new rider waits: the driver invites it when its turn comes.
    pub(crate) fn on_rider_heard(&self, context: &mut Context) {
        if self.online && self.is_free() {
            context.set_timer_by(Timer::Invite, context.now() + DECISION_PERIOD);
        }
    }

    fn send_invite(&mut self, shared: &mut Shared, rider: &PublicKey) {
        let Some(booked) = shared.offers.book().rider(rider).cloned() else { return };
        let rider_offer = booked.offer.body();
        let (Some(terms), Some(cell)) = (rider_offer.live.as_ref(), self.cell()) else { return };
        let Some(own) = self.offer_to_show(shared, cell) else { return };
        let slot = self.chain.lane.slot;
        let body = Invite {
            to: *rider,
            issued: shared.context.now(),
            rider_offer_id: booked.offer.id(),
            offer_id: own.id(),
            slot,
            eta: shared.estimator.eta(cell, rider_offer.cell, &shared.context),
            valid: INVITE_TTL,
            ext: Extensions::NONE,
        };
        let invite = shared.signing.sign(&self.shift.signer, body);
        self.note_invited(*rider, terms.attempt, shared.context.now() + INVITE_TTL);
        let frame = Frame::statement(invite.bytes()).with(Attachment::DriverOffer(own.bytes().to_vec()));
        // Anybody can publish a rider offer, so it names no address. The node is connected, or has met the
        // rider's before, or both are at one relay. Otherwise the rider asks, as it does without an INVITE.
        shared.peers.send(
            &mut Responder::none(),
            terms.peer,
            Vec::new(),
            frame,
            About::Invite,
            &mut shared.context,
        );
    }

    /// The published offer, or the next one (P5.11): the invited rider need not have heard it.
    fn offer_to_show(&mut self, shared: &mut Shared, cell: Cell) -> Option<Verified<DriverOffer>> {
        let lasts = shared.context.now() + INVITE_TTL;
        let out = self.offer.history.last().filter(|own| {
            let body = own.body();
            self.offer.live
                && body.slot == self.chain.lane.slot
                && body.cell == cell
                && body.expires() > lasts
                && !self.is_mispriced(&shared.coop, body, shared.context.now())
        });
        if let Some(out) = out {
            return Some(out.clone());
        }
        if !shared.signing.has_worked_for_offer(&self.shift.key, cell, &mut shared.context) {
            return None;
        }
        let own = self.current_offer(&mut shared.rides_mut(), cell)?;
        self.offer.drafted = true;
        Some(own)
    }
}
