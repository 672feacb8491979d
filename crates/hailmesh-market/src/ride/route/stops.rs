//! How the stops reach the driver (P30.2), and which of them are passed (P30.4).

use hailmesh_types::{GeoPoint, Money, Role, Text};
use hailmesh_wire::route::{Progress, RouteNote};
use hailmesh_wire::{NoteContent, RideState};

use crate::codes::{Notice, Refusal};
use crate::context::Context;
use crate::journal::{RideId, SlotRef};
use crate::order::Waypoint;
use crate::ride::{Agreement, Rides, RidesMut};
use crate::update::Update;

/// A stop is passed when the car has been so near to it, and is then so far from it, metres.
const AT_STOP_M: f64 = 75.0;
const PAST_STOP_M: f64 = 150.0;
/// Four places with labels of so many bytes, and a total, fit into a message.
const TEXT_LABEL_BYTES: usize = 100;

/// Places as a message that needs no translation (P30.11).
pub(super) fn as_text<'a>(
    places: impl IntoIterator<Item = &'a Waypoint>,
    total: Option<Money>,
) -> NoteContent {
    let place = |place: &Waypoint| {
        let [lat, lon] = [place.point.0.lat_e7(), place.point.0.lon_e7()].map(|e7| f64::from(e7) / 1e7);
        let name = format!("→ {}", place.label.0.beginning(TEXT_LABEL_BYTES));
        format!("{} ({lat:.5},{lon:.5})", name.trim_end())
    };
    let parts: Vec<String> =
        places.into_iter().map(place).chain(total.map(|sum| format!("= {sum}"))).collect();
    NoteContent::Text(Text::new(parts.join(" ")).unwrap_or_default())
}

impl Agreement {
    /// Whether this side says which stops are passed.
    fn counts_stops(&self) -> bool {
        self.role() == Role::Driver || !self.supports_routes()
    }
}

impl Rides {
    /// A ride is firm: its rider learns if the driver will not see its stops.
    pub(crate) fn warn_of_unseen_stops(&self, slot: SlotRef, context: &mut Context) {
        let agreement = self.agreements.get(&slot);
        if let Some(agreement) =
            agreement.filter(|agreement| !agreement.supports_routes() && !agreement.stops().is_empty())
        {
            context.tell(Notice::StopsUnsupported { ride: self.name_of(agreement.bound.ride) });
        }
    }
}

impl RidesMut<'_> {
    /// Sends the stops of a rider who has boarded, unless they are sent.
    pub(crate) fn send_stops(&mut self, slot: SlotRef) {
        let Some(agreement) = self
            .rides
            .agreements
            .get(&slot)
            .filter(|agreement| agreement.is_firm() && agreement.is_in_progress())
        else {
            return;
        };
        let mut book = agreement.notebook();
        if !std::mem::take(&mut book.owes_stops) {
            return;
        }
        let content = if agreement.supports_routes() {
            NoteContent::Route(RouteNote::Stops(book.stops.clone()))
        } else {
            as_text(book.stops.iter().chain(&self.rides.destination_of(agreement)), None)
        };
        // It fails for a driver without notes, and the user knows that this driver sees no stops.
        if self.view().sign_note(slot, &mut book, content).is_ok() {
            self.keep_notes(slot, &book);
        }
    }

    /// The car of a ride is here now.
    pub(crate) fn follow_stops(&mut self, slot: SlotRef, car: GeoPoint) {
        let agreement = self
            .rides
            .agreements
            .get_mut(&slot)
            .filter(|agreement| agreement.is_firm() && agreement.is_in_progress());
        let Some((stop, agreement)) =
            agreement.and_then(|agreement| Some((agreement.next_stop()?, agreement)))
        else {
            return;
        };
        let (progress, away_m) = (agreement.progress(), stop.distance_m(car));
        if away_m <= AT_STOP_M {
            if agreement.route.reached.replace(progress) != Some(progress) {
                let ride = agreement.bound.ride;
                self.context.tell(Update::Seen { ride });
            }
        } else if away_m > PAST_STOP_M
            && agreement.route.reached.take() == Some(progress)
            && agreement.counts_stops()
        {
            self.keep_progress(slot, Progress { passed: progress.passed + 1, ..progress });
            self.follow_stops(slot, car);
        }
    }

    pub(super) fn pass_stops(&mut self, ride: RideId, count: usize) -> Result<(), Refusal> {
        let slot = self.rides.firm_slot(ride, &[RideState::InProgress])?;
        let agreement = self
            .rides
            .agreements
            .get_mut(&slot)
            .filter(|agreement| agreement.counts_stops())
            .ok_or(Refusal::DriversOnly)?;
        let passed = u8::try_from(count)
            .ok()
            .filter(|_| count <= agreement.stops().len())
            .ok_or(Refusal::NoSuchStop)?;
        let before = agreement.progress();
        if passed != before.passed {
            agreement.route.reached = None;
            self.keep_progress(slot, Progress { passed, ..before });
        }
        Ok(())
    }

    fn keep_progress(&mut self, slot: SlotRef, progress: Progress) {
        let Some(mut book) = self.rides.agreements.get(&slot).map(Agreement::notebook) else { return };
        book.progress = progress;
        // A rider, and a driver without room for more notes, keep it for themselves.
        let _ = self.view().sign_note(slot, &mut book, NoteContent::Route(RouteNote::Progress(progress)));
        self.keep_notes(slot, &book);
    }
}
