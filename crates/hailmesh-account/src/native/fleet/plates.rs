//! `plates.json`: the plate that a car had in each of its rides, which its journal does not hold.

use hailmesh_node::market::RideId;
use serde::{Deserialize, Serialize};

use crate::account::Account;
use crate::error::Error;
use crate::orders::FeedEntry;

const FILE: &str = "plates.json";
const VERSION: u32 = 1;

/// The plates of a car.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Plates {
    version: u32,
    /// Each plate with the id of its first ride, the oldest first.
    items: Vec<(String, String)>,
}

impl Plates {
    /// The plates of a fleet's car.
    ///
    /// # Errors
    /// When the document is damaged.
    pub fn of(car: &Account) -> Result<Self, Error> {
        Ok(car.document(FILE).read_whole().map_err(Error::Storage)?.unwrap_or_default())
    }

    /// The plate in a ride; empty if the car had none.
    #[must_use]
    pub fn in_ride(&self, ride: RideId) -> &str {
        let ride = ride.to_string();
        let item = self.items.iter().rfind(|(first, _)| *first <= ride).or(self.items.first());
        item.map_or("", |(_, plate)| plate)
    }

    /// Stores the car's present plate, if that is new and one of these entries is of a new ride.
    pub(super) fn note(car: &Account, entries: &[FeedEntry]) -> Result<(), Error> {
        let (mut plates, Some(offer)) = (Self::of(car)?, car.offer()) else { return Ok(()) };
        let plate = offer.vehicle.plate.as_str();
        let is_first_with_plate = |entry: &&FeedEntry| {
            let is_new =
                |(first, known): &(String, String)| known != plate && *first < entry.ride.to_string();
            plates.items.last().is_none_or(|last| entry.state.is_open() && is_new(last))
        };
        let Some(first) = entries.iter().find(is_first_with_plate) else { return Ok(()) };
        plates.version = VERSION;
        plates.items.push((first.ride.to_string(), plate.to_owned()));
        car.document(FILE).write(&plates).map_err(Error::Storage)
    }
}
