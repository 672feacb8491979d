//! A rider connects to its best cars while its user looks at a price (P12.3). A REQUEST then saves the round trips of a
//! circuit and its encryption.

use hailmesh_types::{Duration, PublicKey, Timestamp};

use super::Rider;
use super::choice::{Survey, rank};
use super::request::send_question;
use crate::context::Context;
use crate::offers::Offers;
use crate::order::RideOrder;
use crate::peers::Peers;
use crate::peers::link::INITIAL_WINDOW;
use crate::ride::RidesMut;
use crate::shared::Shared;
use crate::timers::TimerKey;

/// The time between two empty frames. A circuit closes after 10 s without a frame (P15.10).
pub(super) const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(8);
/// How long a price counts as shown.
const SHOWN_TIME: Duration = Duration::from_mins(1);

/// The best cars of the last quote.
pub(super) struct QuotedCars {
    order: RideOrder,
    cars: Vec<PublicKey>,
    until: Timestamp,
}

impl Rider {
    pub(crate) fn connect_to_best(&mut self, shared: &mut Shared, order: &RideOrder) {
        let survey = rank(shared.view(), &self.experience, shared.context.now(), order, None);
        let Shared { context, peers, offers, .. } = shared;
        let before = self.quoted_cars.take().map_or_default(|quoted| quoted.cars);
        let mut cars = best_cars(&survey);
        if let Some(window) = peers.link().slow_start_window(context.now()) {
            cars.truncate(window.max(before.len()));
            // The order's probes must not be the first to meet a queue (P12.4).
            let needs_room = survey.ranked.iter().filter(|car| car.may_be_nearer()).count() > window;
            if needs_room && !peers.link().is_congested(context.now()) {
                peers.send_link_checks(context);
            }
        }
        send_keepalives(context, peers, offers, cars.iter().filter(|car| !before.contains(car)));
        self.quoted_cars = Some(QuotedCars { order: order.clone(), cars, until: context.now() + SHOWN_TIME });
        context.set_timer_by(TimerKey::QUOTE, context.now() + KEEPALIVE_INTERVAL);
    }

    pub(super) fn on_keepalive_due(&mut self, shared: &mut RidesMut<'_>) {
        let has_ordered = !self.searches.is_empty();
        self.quoted_cars.take_if(|quoted| has_ordered || quoted.until <= shared.context.now());
        if let Some(quoted) = &mut self.quoted_cars {
            // New offers change which cars an order would ask.
            quoted.cars =
                best_cars(&rank(shared.view(), &self.experience, shared.context.now(), &quoted.order, None));
            send_keepalives(shared.context, shared.peers, shared.offers, quoted.cars.iter());
            shared.context.set_timer_by(TimerKey::QUOTE, shared.context.now() + KEEPALIVE_INTERVAL);
        }
    }
}

fn best_cars(survey: &Survey) -> Vec<PublicKey> {
    survey.cars().take(INITIAL_WINDOW).map(|car| *car.key()).collect()
}

/// Sends an empty frame to those of the cars that are still free.
fn send_keepalives<'c>(
    context: &mut Context,
    peers: &mut Peers,
    offers: &Offers,
    cars: impl Iterator<Item = &'c PublicKey>,
) {
    for car in cars.take(peers.link().spare_room(context.now())) {
        if let Some(booked) = offers.book().driver(car).cloned() {
            send_question(context, peers, &booked, None);
        }
    }
}
