//! What nodes tell each other about drives, in extensions that a node may ignore (P2.11).

use hailmesh_types::{Cell, Duration, Resolution, Timestamp};
use hailmesh_wire::{Confirm, DriverOffer, Extensions, Request};

/// In a driver's offer: its node answers a probe with the drive from where the car is (P5.20).
const ANSWERS_PROBES: u16 = 0x005a;
/// The value of that mark.
const CHECKS_LIMITS: u8 = 2;
/// In a REQUEST to such a driver: a [`FinePickup`].
const FINE_PICKUP: u16 = 0x005c;
/// In a CONFIRM: the driver may agree to a next ride during this one (P34.3).
const ALLOWS_NEXT_RIDE: u16 = 0x005e;
/// A driver believes that a pickup is at most so much nearer than its cell, seconds.
const NEARER_MAX_S: i16 = 120;

/// An extension whose value is a time.
#[derive(Clone, Copy)]
pub(crate) enum TimeExtension {
    /// In a REQUEST: the longest drive to the pickup that helps its rider (P5.16). In a driver's offer: the longest
    /// that its driver takes, if that is above the default.
    PickupLimit = 0x0051,
    /// In a REQUEST: its place in the car's queue (P5.17).
    WeightedDrive = 0x0052,
    /// In a driver's offer: how long a minute of its map has taken. In other statements: how long a minute takes in
    /// the drive or the pickup limit that they name (P14.10).
    Pace = 0x0053,
    /// In the offer of a driver in the background: the time until its next one (P5.19).
    Background = 0x0054,
    /// In each REQUEST of a desk: how long after `issued` the passenger is ready (P31.8).
    PickupDelay = 0x0055,
    /// In a desk's REQUEST to the member who has promised the ride: how long ago its pickup was due, or zero.
    PromiseOverdue = 0x0056,
    /// In a REJECT for a pickup limit: the drive from where the car is (P5.20).
    Drive = 0x005b,
    /// In the offer of a car with a passenger: how long after `issued` it is free (P34.4).
    FreeIn = 0x005e,
    /// In a desk's REQUEST to any other member, under periods: how long ago its pickup was due.
    PickupOverdue = 0x005f,
    /// In a driver's STATUS: for how long the car has stood on its way to the pickup (P7.26).
    Standstill = 0x0060,
}

impl TimeExtension {
    /// The other extensions, and this one if there is a time.
    pub(crate) fn append(self, others: Extensions, time: Option<Duration>) -> Extensions {
        let Some(time) = time else { return others };
        with(others, self as u16, &time.as_millis().to_be_bytes())
    }

    pub(crate) fn read(self, extensions: &Extensions) -> Option<Duration> {
        Some(Duration::from_millis(u32::from_be_bytes(extensions.get(self as u16)?.try_into().ok()?)))
    }
}

/// When the passenger of a desk is ready; none for the REQUEST of any other rider (P31.8).
pub(crate) fn desk_pickup_at(request: &Request) -> Option<Timestamp> {
    Some(request.issued + TimeExtension::PickupDelay.read(&request.ext)?)
}

/// The time whose tariff counts for a desk's REQUEST: that for which the pickup was booked (P31.8).
pub(crate) fn desk_priced_at(request: &Request) -> Option<Timestamp> {
    let overdue = [TimeExtension::PromiseOverdue, TimeExtension::PickupOverdue]
        .map(|extension| extension.read(&request.ext));
    Some(desk_pickup_at(request)? - overdue.into_iter().flatten().next().unwrap_or_default())
}

/// When the car of a marked offer expects to drop off its passenger; none for a free car (P34.4).
#[must_use]
pub fn free_at(offer: &DriverOffer) -> Option<Timestamp> {
    Some(offer.issued + TimeExtension::FreeIn.read(&offer.ext)?)
}

/// How long the car of an offer still has a passenger.
pub(crate) fn busy_time(offer: &DriverOffer, now: Timestamp) -> Duration {
    free_at(offer).map_or(Duration::ZERO, |at| Duration::between(now, at))
}

/// The extensions of a CONFIRM.
pub(crate) fn next_ride_consent(is_given: bool) -> Extensions {
    if is_given { with(Extensions::NONE, ALLOWS_NEXT_RIDE, &[1]) } else { Extensions::NONE }
}

pub(crate) fn allows_next_ride(confirm: &Confirm) -> bool {
    confirm.ext.get(ALLOWS_NEXT_RIDE) == Some(&[1])
}

/// The other extensions of an offer, and the mark of a car that tells its drive.
pub(crate) fn with_drive_mark(others: Extensions) -> Extensions {
    with(others, ANSWERS_PROBES, &[CHECKS_LIMITS])
}

/// Whether the author of an offer holds its drive against every pickup limit, and names it in a refusal (P5.20).
pub(crate) fn tells_drive(offer: &DriverOffer) -> bool {
    offer.ext.get(ANSWERS_PROBES) == Some(&[CHECKS_LIMITS])
}

/// Whether a REQUEST asks only for the drive, and never leads to a ride (P5.20).
pub(crate) fn is_probe(request: &Request) -> bool {
    TimeExtension::PickupLimit.read(&request.ext) == Some(Duration::ZERO)
}

/// What a driver needs to know of a pickup to estimate its drive to about a minute (P5.20).
#[derive(Clone, Copy)]
pub(crate) struct FinePickup {
    pub(crate) cell: Cell,
    /// How much longer the drive to the pickup is than that to the cell, seconds.
    pub(crate) farther_s: i16,
}

impl FinePickup {
    /// The other extensions of a REQUEST, and this one.
    pub(crate) fn append(self, others: Extensions) -> Extensions {
        with(
            others,
            FINE_PICKUP,
            &[&self.cell.index().to_be_bytes()[..], &self.farther_s.to_be_bytes()].concat(),
        )
    }

    /// What a REQUEST says of its pickup. A block counts only if it or a neighbour touches the `pickup_cell`, against
    /// which the driver's node later checks the exact place (P9.8).
    pub(crate) fn of(request: &Request) -> Self {
        let (coarse, finest) = (request.pickup_cell, Resolution::DRIVER.get());
        let read = || {
            let (index, farther) = request.ext.get(FINE_PICKUP)?.split_first_chunk()?;
            let cell = Cell::from_index(u64::from_be_bytes(*index), finest, finest).ok()?;
            let farther_s = i16::from_be_bytes(farther.try_into().ok()?).max(-NEARER_MAX_S);
            let touches =
                cell.centre().distance_m(coarse.centre()) <= 3.0 * cell.radius_m() + coarse.radius_m();
            touches.then_some(Self { cell, farther_s })
        };
        read().unwrap_or(Self { cell: coarse, farther_s: 0 })
    }
}

fn with(others: Extensions, id: u16, value: &[u8]) -> Extensions {
    let mut all: Vec<_> =
        others.iter().chain([(id, value)]).map(|(id, value)| (id, value.to_vec())).collect();
    all.sort_by_key(|(id, _)| *id);
    Extensions::new(all).unwrap_or(others)
}
