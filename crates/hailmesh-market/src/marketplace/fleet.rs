//! What the host of a fleet needs: its cars keep few rides, and share the book of the fleet's own node.

use std::collections::BTreeSet;

use hailmesh_types::{Duration, GeoPoint, PublicKey, Timestamp};
use hailmesh_wire::{Address, AnyStatement, Attachment, Frame, FrameContent, Handover, HandoverCause};

use super::{Marketplace, Side};
use crate::book::BookedDriver;
use crate::handover::HandedRide;
use crate::journal::{Record, RecoverError, RideId, RideName};

/// For so long a car follows a ban that the fleet's node knows. It asks again at the next REQUEST.
const SHARED_BAN_TIME: Duration = Duration::from_mins(1);

/// The rides that a rider's statement is about.
fn rides_named_in(statement: Vec<u8>) -> Vec<RideName> {
    use RideName::{Accept, Agreement};
    match AnyStatement::decode(statement) {
        Ok(AnyStatement::Confirm(it)) => vec![Accept(it.body().accept_id)],
        Ok(AnyStatement::Release(it)) => vec![Accept(it.body().accept_id)],
        Ok(AnyStatement::Cosign(it)) => vec![Accept(it.body().accept_id)],
        Ok(AnyStatement::Dispute(it)) => vec![Agreement(it.body().agreement_id)],
        Ok(AnyStatement::NoShow(it)) => vec![Agreement(it.body().agreement_id)],
        Ok(AnyStatement::Rating(it)) => vec![Agreement(it.body().agreement_id)],
        Ok(AnyStatement::Note(it)) => vec![Agreement(it.body().agreement_id)],
        Ok(AnyStatement::Status(it)) => {
            it.body().entries.iter().map(|it| Agreement(it.agreement_id)).collect()
        }
        _ => Vec::new(),
    }
}

impl Marketplace {
    /// What another car has to know to take a ride of this one.
    ///
    /// # Errors
    /// Why no other car can take it.
    pub fn ride_to_hand_over(&self, ride: RideId, cause: HandoverCause) -> Result<HandedRide, &'static str> {
        self.shared.rides.ride_to_hand_over(ride, cause)
    }

    /// How the car that gives a ride up names this one.
    ///
    /// # Errors
    /// Why this car cannot take the ride.
    pub fn check_takeover(&self, now: Timestamp, ride: &HandedRide) -> Result<Handover, &'static str> {
        match &self.side {
            Side::Driver(driver) => driver.check_takeover(now, ride),
            _ => Err("it is no car"),
        }
    }

    /// The addresses at which the riders of the open rides look for their car.
    pub fn addresses_in_open_rides(&self) -> impl Iterator<Item = &Address> {
        let open = self.shared.rides.agreements().filter(|it| it.ended.is_none());
        open.flat_map(|it| &it.offer.body().addrs)
    }

    /// Whether [`Marketplace::evict`] will have something to do, even if nothing more happens.
    #[must_use]
    pub fn has_evictable_rides(&self) -> bool {
        !self.evictable().is_empty()
    }

    fn evictable(&self) -> Vec<RideId> {
        match &self.side {
            Side::Driver(driver) if self.shared.context.config().evicts_rides => {
                self.shared.rides.evictable(driver.key()).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Forgets the rides that are at rest, except the `spared` ones. Returns those that the journal has (P11.10).
    pub fn evict(&mut self, now: Timestamp, spared: &BTreeSet<RideId>) -> Vec<RideId> {
        let mut evicted = self.evictable();
        let rides = &mut self.shared.rides;
        evicted.retain(|ride| !spared.contains(ride) && rides.is_at_rest(*ride, now) && rides.evict(*ride));
        evicted
    }

    /// The rides that a frame names, and that are not in memory. The host reloads them before it passes the frame on.
    #[must_use]
    pub fn absent_rides_of(&self, frame: &[u8]) -> Vec<RideName> {
        let Ok(Frame { content: FrameContent::Statement(first), attachments, .. }) = Frame::decode(frame)
        else {
            return Vec::new();
        };
        let attached = attachments.into_iter().filter_map(|attachment| match attachment {
            Attachment::Statement(bytes) => Some(bytes),
            _ => None,
        });
        let names = [first].into_iter().chain(attached).flat_map(rides_named_in);
        names.filter(|name| !self.knows_ride(*name)).collect()
    }

    /// Whether a ride is in memory.
    #[must_use]
    pub fn knows_ride(&self, name: RideName) -> bool {
        self.shared.rides.knows(name)
    }

    /// Takes up an evicted ride from its slots and its rows of the outbox. Returns its id, unless it is too old to change.
    ///
    /// # Errors
    /// When the records are damaged.
    pub fn reload(&mut self, now: Timestamp, records: Vec<Record>) -> Result<Option<RideId>, RecoverError> {
        self.shared.advance_to(now);
        let ride = self.shared.rides_mut().reload(records)?;
        if let (Side::Driver(driver), Some(agreement)) =
            (&mut self.side, ride.and_then(|ride| self.shared.rides.agreement_of(ride)))
        {
            driver.take_up_slots_of(agreement.slot().key, &mut self.shared.signing, &self.shared.rides);
        }
        Ok(ride)
    }

    /// The cars of the book, the nearest first.
    pub fn cars_near(&self, point: GeoPoint, now: Timestamp) -> impl Iterator<Item = &BookedDriver> {
        self.shared.offers.book().nearest_drivers(point, now).map(|(car, _)| car)
    }

    /// Learns the town's pace from cars in another node's book (P14.10).
    pub fn learn_pace_of(&mut self, cars: &[BookedDriver]) {
        cars.iter().for_each(|car| self.shared.estimator.note_pace(car, &self.shared.context));
    }

    /// Whether evidence has banned a key.
    #[must_use]
    pub fn is_banned(&self, key: &PublicKey, now: Timestamp) -> bool {
        self.shared.offers.admission().is_banned(key, None, now)
    }

    /// Follows a ban that another node of this process has verified.
    pub fn share_ban(&mut self, key: &PublicKey, now: Timestamp) {
        if !self.is_banned(key, now) {
            self.shared.offers.admission_mut().ban(now, key, Some(now + SHARED_BAN_TIME), false);
        }
    }
}
