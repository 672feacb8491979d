//! The wide search (P15.17, ADR 0044): a rider without a near car asks its peers for the cars beyond its topics.

use std::collections::BTreeMap;

use hailmesh_types::{Cell, Duration, PeerKey, Resolution, Role, Timestamp};
use hailmesh_wire::Near;

use super::Rider;
use super::choice::{Survey, longest_drive};
use super::need::{Effort, Need};
use super::search::Search;
use crate::context::Context;
use crate::offers::Offers;
use crate::order::RideOrder;
use crate::peers::nears::near_interval;
use crate::ride::RidesMut;
use crate::seeded_bug::ServiceBug;
use crate::timers::TimerKey;

/// The pause after a peer's last page, for each page that it has sent.
const PAUSE_PER_PAGE: Duration = Duration::from_secs(10);
/// The longest pause, and that of an idle rider. Offers then arrive before their predecessors expire.
const PAUSE_MAX: Duration = Duration::from_secs(45);
/// Maximum number of offers that a rider reads from one peer before it begins again.
const OFFERS_MAX: u16 = 2_048;
/// No car covers the straight line to a pickup faster, metres a second.
const SPEED_MAX_MPS: f64 = 36.0;

/// One answer to NEAR.
pub(crate) struct Page {
    pub(crate) asked: Near,
    /// The `skip` of the next page, unless this one has the last car that could come.
    pub(crate) next_skip: Option<u16>,
}

/// How far a rider has read one peer's cars around one place.
#[derive(Clone, Copy)]
struct Reading {
    at: Timestamp,
    pages: u32,
    next_skip: Option<u16>,
}

#[derive(Default)]
pub(super) struct WideSearch {
    /// The need of the last quote, and until when it counts.
    quoted: Option<(Need, Timestamp)>,
    /// At most one for each connected peer and each need.
    readings: BTreeMap<(PeerKey, Cell), Reading>,
}

impl WideSearch {
    /// Makes all questions due: their answers may have been lost.
    pub(super) fn begin_again(&mut self) {
        self.readings.clear();
    }
}

impl Need {
    /// When the next question to a peer is due, and its `skip`.
    fn next_question(&self, reading: Option<&Reading>) -> (Timestamp, u16) {
        let Some(&Reading { at, pages, next_skip }) = reading else { return (Timestamp::MIN, 0) };
        match (self.effort, next_skip) {
            (Effort::Idle, _) => (at + PAUSE_MAX, 0),
            (Effort::AllPages, Some(skip @ ..OFFERS_MAX)) => (at, skip),
            _ if ServiceBug::RareWideSearch.is_active() => (at + Duration::from_mins(10), 0),
            _ => (at + PAUSE_PER_PAGE.saturating_mul(pages).min(PAUSE_MAX), 0),
        }
    }
}

impl Search {
    /// Notes whether this search lacks a near car, after an evaluation of the market. Returns whether its need has grown.
    pub(super) fn note_need(&mut self, context: &Context, survey: &Survey) -> bool {
        let now = context.now();
        let request = &self.order;
        let asked = self.asks.values().filter(|asked| !asked.is_silent(now)).map(|asked| &asked.offer);
        let are_answering = self.escalation(now) == 0;
        let cars = survey.cars().chain(asked).filter(|_| are_answering);
        let longest = longest_drive(context, now, request, Some(self));
        let before = self.need;
        self.need = Need::among(cars, request.from.0, longest, before.map_or(now, |need| need.since));
        self.need.map(|need| need.effort) > before.map(|need| need.effort)
    }
}

impl Rider {
    /// Notes whether a quote lacks a near car. Peers learn of no place at which the node does not listen.
    pub(super) fn note_quote(
        &mut self,
        context: &mut Context,
        offers: &Offers,
        now: Timestamp,
        request: &RideOrder,
        survey: &Survey,
    ) {
        if self.bound().is_some() {
            self.listen_for_quote(context);
        }
        let longest = longest_drive(context, now, request, None);
        let need = Need::among(survey.cars(), request.from.0, longest, now);
        let need = need.filter(|need| offers.listening().partners.holds(need.place));
        self.wide_search.quoted = need.map(|need| (need, now + PAUSE_PER_PAGE));
        if need.is_some() {
            context.set_timer_by(TimerKey::WIDE_SEARCH, now);
        }
    }

    /// The needs of the user's searches and last quote.
    fn users_needs(&self, now: Timestamp) -> impl Iterator<Item = Need> {
        let quoted = self.wide_search.quoted.filter(|(_, until)| now < *until).map(|(need, _)| need);
        self.searches.values().filter_map(|search| search.need).chain(quoted)
    }

    fn needs(&self, context: &Context, offers: &Offers) -> Vec<Need> {
        let now = context.now();
        let hears_no_car = || {
            !offers
                .book()
                .drivers()
                .any(|car| offers.listening().partners.holds(car.cell().parent(Resolution::TOPIC)))
        };
        let idle_at =
            self.here.filter(|_| self.searches.is_empty() && !self.is_desk && !self.away && hears_no_car());
        let idle = idle_at.map(|here| Need::new(here.0, context.config().pickup_max, Effort::Idle, now));
        self.users_needs(now).chain(idle).collect()
    }

    pub(crate) fn seeks_far_cars(&self, now: Timestamp) -> bool {
        self.users_needs(now).next().is_some()
    }

    /// Up to which distance from a cell the rider wants cars beyond its topics, metres; none if it has near ones.
    pub(crate) fn far_range_m(&self, context: &Context, offers: &Offers, around: Cell) -> Option<f64> {
        let place = around.parent(Resolution::TOPIC);
        let there = self.needs(context, offers).into_iter().filter(|need| need.place == place);
        let longest = there.map(|need| need.longest_drive).max()?;
        let speed_mps =
            if ServiceBug::ShortWideSearch.is_active() { SPEED_MAX_MPS / 9.0 } else { SPEED_MAX_MPS };
        Some(f64::from(longest.as_millis()) / 1_000.0 * speed_mps + 2.0 * place.radius_m())
    }

    /// Sends each peer the question that has been due longest.
    pub(super) fn ask_for_far_cars(&mut self, shared: &mut RidesMut<'_>) {
        let now = shared.context.now();
        let needs = self.needs(shared.context, shared.offers);
        let peers: Vec<PeerKey> =
            shared.peers.far_car_sources().filter(|_| shared.signing.halted().is_none()).collect();
        let readings = &mut self.wide_search.readings;
        readings.retain(|(peer, place), _| {
            shared.peers.is_connected(peer) && needs.iter().any(|need| need.place == *place)
        });
        if shared.signing.halted().is_none() && shared.peers.car_listeners().next().is_some() {
            shared.context.set_timer_by(TimerKey::WIDE_SEARCH, now + PAUSE_MAX);
        }
        for peer in peers {
            let questions =
                needs.iter().map(|need| (need.next_question(readings.get(&(peer, need.place))), need.place));
            let Some(((due, skip), cell)) = questions.min() else { return };
            let last = readings
                .get(&(peer, cell))
                .filter(|_| shared.peers.link().is_congested(shared.context.now()));
            let due = last.map_or(due, |reading| reading.at + PAUSE_MAX);
            if due <= now
                && shared.peers.link().room(shared.context.now()) > 0
                && shared.peers.may_ask_near(&peer, shared.context)
            {
                let pages =
                    readings.get(&(peer, cell)).filter(|_| skip > 0).map_or(0, |reading| reading.pages);
                readings.insert((peer, cell), Reading { at: now, pages: pages + 1, next_skip: None });
                shared.peers.ask_near(peer, Near { side: Role::Driver, cell, skip }, shared.context);
            }
            shared.context.set_timer_by(
                TimerKey::WIDE_SEARCH,
                due.max(now + near_interval(&shared.context.config().limits)),
            );
        }
    }

    /// A peer has sent cars, of which the rider has kept the far ones too.
    pub(crate) fn on_page(&mut self, context: &mut Context, peer: PeerKey, Page { asked, next_skip }: Page) {
        let first = Reading { at: context.now(), pages: 1, next_skip };
        let place = asked.cell.parent(Resolution::TOPIC);
        let reading = self.wide_search.readings.entry((peer, place)).or_insert(first);
        // A newcomer's question for the first page (P15.4) does not make the rider begin again.
        if asked.skip > 0 || reading.pages == 1 {
            reading.next_skip = next_skip;
        }
        context.set_timer_by(TimerKey::WIDE_SEARCH, context.now());
    }
}
