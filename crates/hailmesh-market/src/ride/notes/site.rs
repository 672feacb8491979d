//! What a node has to tell the site of a relay about a ride (P29).

use hailmesh_types::{Class, GeoPoint, Private, StatementId, Timestamp};
use hailmesh_wire::site::{LiveLink, PushReason, SiteToken};
use hailmesh_wire::{Kind, NoteContent};

use super::notebook::Notebook;
use crate::ride::Agreement;

/// A rider's push token, as its driver has it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PushView {
    /// The last push token that the rider has sent.
    pub token: SiteToken,
    /// What the rider's node has not answered, each with a number that tells it from earlier ones of its kind.
    pub unanswered: Vec<(PushReason, usize)>,
}

/// The last live link of a ride.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LiveView {
    /// The secrets of the live link.
    pub link: LiveLink,
    /// Whether the rider has stopped the link, or the ride has a bill or has ended.
    pub is_ended: bool,
    /// The class of the vehicle.
    pub class: Class,
    /// Where the car was and when, if its rider may know that (P8.10).
    pub car: Option<(Private<GeoPoint>, Timestamp)>,
    /// Whether the car keeps its place to itself for now (P14.9), so that an old position is no sign of a fault.
    pub is_car_hidden: bool,
}

impl Notebook {
    /// The last live link, and whether the rider has stopped it.
    pub(super) fn live_link(&self) -> Option<(&LiveLink, bool)> {
        self.entries.iter().fold(None, |last, entry| match &entry.content {
            NoteContent::LiveLink(Some(link)) => Some((link, false)),
            NoteContent::LiveLink(None) => last.map(|(link, _)| (link, true)),
            _ => last,
        })
    }

    pub(super) fn push_view(
        &self,
        agreement: &Agreement,
        is_unanswered: impl Fn(&StatementId) -> bool,
    ) -> Option<PushView> {
        let token = self.last(|entry| match &entry.content {
            NoteContent::PushToken(token) if !entry.is_own => Some(token.clone()),
            _ => None,
        })?;
        let bills = agreement.statements.iter().filter(|stored| stored.kind == Kind::Complete).count();
        let waiting = agreement.statements.iter().filter(|stored| is_unanswered(&stored.id));
        let steps = waiting.filter_map(|stored| match stored.kind {
            Kind::Arrived if !agreement.is_in_progress() => Some((PushReason::Arrived, 0)),
            Kind::Complete | Kind::Void if bills > 0 => Some((PushReason::Bill, bills)),
            Kind::Void | Kind::NoShow => Some((PushReason::Cancelled, 0)),
            _ => None,
        });
        let message = self
            .last(|entry| (entry.is_own && entry.content.is_message()).then_some(entry.note.body().counter))
            .filter(|counter| *counter >= self.delivered)
            .map(|counter| (PushReason::Message, counter.into()));
        // A correction is news of the bill.
        let correction = self.last(|entry| match entry.content {
            NoteContent::Correction(note) if entry.is_own && entry.note.body().counter >= self.delivered => {
                Some((PushReason::Bill, bills + usize::from(note.number)))
            }
            _ => None,
        });
        Some(PushView { token, unanswered: steps.chain(message).chain(correction).collect() })
    }

    pub(super) fn live_view(
        &self,
        agreement: &Agreement,
        car: Option<(Private<GeoPoint>, Timestamp)>,
        is_car_hidden: bool,
    ) -> Option<LiveView> {
        let (link, is_stopped) = self.live_link()?;
        let is_ended = is_stopped || !agreement.is_firm() || agreement.was_billed();
        let (class, car) = (agreement.request.body().class, car.filter(|_| !is_ended));
        Some(LiveView { link: link.clone(), is_ended, class, car, is_car_hidden })
    }
}
