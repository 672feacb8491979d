//! What nodes tell each other about drives, in extensions that earlier releases ignore (P2.11).

use hailmesh_types::{Duration, Timestamp};
use hailmesh_wire::{Extensions, Request};

/// An extension whose value is a time.
#[derive(Clone, Copy)]
pub(crate) enum TimeExtension {
    /// In a REQUEST: the longest drive to the pickup that helps its rider (P5.16).
    PickupLimit = 0x0051,
    /// In a REQUEST: its place in the queue of a driver who decides (P5.17).
    WeightedDrive = 0x0052,
    /// In a driver's offer: how long a minute of its map has taken (P14.10).
    Pace = 0x0053,
    /// In the offer of a driver in the background: the time until its next one (P5.19).
    Background = 0x0054,
    /// In each REQUEST of a desk: how long after `issued` the passenger is ready (P31.8).
    PickupDelay = 0x0055,
    /// In a desk's REQUEST to the member who has promised the ride: how long ago its pickup was due, or zero.
    PromiseOverdue = 0x0056,
}

impl TimeExtension {
    /// Those extensions, whose ids are lower, and this one if there is a time.
    pub(crate) fn append(self, others: Extensions, time: Option<Duration>) -> Extensions {
        let Some(time) = time else { return others };
        let own = (self as u16, time.as_millis().to_be_bytes().to_vec());
        Extensions::new(others.iter().map(|(id, value)| (id, value.to_vec())).chain([own]).collect())
            .unwrap_or(others)
    }

    pub(crate) fn read(self, extensions: &Extensions) -> Option<Duration> {
        Some(Duration::from_millis(u32::from_be_bytes(extensions.get(self as u16)?.try_into().ok()?)))
    }
}

/// When the passenger of a desk is ready; none for the REQUEST of any other rider (P31.8).
pub(crate) fn desk_pickup_at(request: &Request) -> Option<Timestamp> {
    Some(request.issued + TimeExtension::PickupDelay.read(&request.ext)?)
}
