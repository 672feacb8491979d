//! Who has driven a fleet's car when: `driver-shift.json` has the latest shift, and `driver-shifts.json` the earlier ones.

use hailmesh_types::{Hash, Message};
use serde::{Deserialize, Serialize};

use crate::account::Account;
use crate::error::Error;
use crate::random::random;
use crate::user::details::UserDetails;

const LATEST_FILE: &str = "driver-shift.json";
pub(crate) const EARLIER_FILE: &str = "driver-shifts.json";
const VERSION: u32 = 1;
const LABEL_CHARACTERS_MAX: usize = 64;

/// The time in which one driver has a car.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DriverShift {
    /// The taxi company's label for the driver.
    pub driver: String,
    /// The shift's beginning, milliseconds since 1970.
    pub from_ms: u64,
    /// The shift's end; none while it lasts.
    pub to_ms: Option<u64>,
    /// Random digits that tell this shift's token from all others. They go when the shift ends.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub nonce: String,
}

/// Shifts of a car, the oldest first.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct DriverShifts {
    version: u32,
    items: Vec<DriverShift>,
}

impl DriverShifts {
    /// Who had the car at a time.
    #[must_use]
    pub fn driver_at(&self, at_ms: u64) -> Option<&str> {
        let shift = self.items[..self.items.partition_point(|shift| shift.from_ms <= at_ms)].last()?;
        shift.to_ms.is_none_or(|to_ms| at_ms < to_ms).then_some(&shift.driver)
    }

    /// The times at which a shift has begun or ended, ascending.
    pub fn changes_ms(&self) -> impl Iterator<Item = u64> {
        self.items.iter().flat_map(|shift| [Some(shift.from_ms), shift.to_ms]).flatten()
    }
}

impl Account {
    fn latest_driver_shift(&self) -> Result<Option<DriverShift>, Error> {
        let latest = self.document(LATEST_FILE).read_whole::<DriverShifts>().map_err(Error::Storage)?;
        Ok(latest.and_then(|mut latest| latest.items.pop()))
    }

    /// The shift that lasts.
    ///
    /// # Errors
    /// When its document is damaged.
    pub fn driver_shift(&self) -> Result<Option<DriverShift>, Error> {
        Ok(self.latest_driver_shift()?.filter(|shift| shift.to_ms.is_none()))
    }

    /// At least the shifts from a time on.
    ///
    /// # Errors
    /// When they cannot be read.
    pub async fn driver_shifts_since(&self, from_ms: u64) -> Result<DriverShifts, Error> {
        let latest = if self.is_in_fleet() { self.latest_driver_shift()? } else { None };
        let mut shifts = DriverShifts::default();
        if let Some(latest) = latest {
            if from_ms < latest.from_ms {
                shifts =
                    self.document(EARLIER_FILE).load().await.map_err(Error::Storage)?.unwrap_or_default();
                // A kill between the two writes leaves the latest shift in both documents.
                shifts.items.retain(|shift| shift.from_ms < latest.from_ms);
            }
            shifts.items.push(latest);
        }
        Ok(shifts)
    }

    /// Who had the car at a time.
    ///
    /// # Errors
    /// When the shifts cannot be read.
    pub async fn driver_at(&self, at_ms: u64) -> Result<Option<String>, Error> {
        Ok(self.driver_shifts_since(at_ms).await?.driver_at(at_ms).map(str::to_owned))
    }

    /// Gives the car to a driver, and puts it online if it may be. For the present driver nothing changes.
    ///
    /// # Errors
    /// When the label is not allowed, the car has an open ride, or the shift is not stored.
    pub async fn begin_driver_shift(&self, driver: &str) -> Result<DriverShift, Error> {
        let driver = driver.trim();
        if !(1..=LABEL_CHARACTERS_MAX).contains(&driver.chars().count()) || driver.contains(char::is_control)
        {
            let why = format!("driver: expected one line of 1 to {LABEL_CHARACTERS_MAX} characters");
            return Err(Error::BadValue(Message::plain(why)));
        }
        let _one_at_a_time = self.changing_books().lock().await;
        if let Some(shift) = self.driver_shift()?.filter(|shift| shift.driver == driver) {
            return Ok(shift);
        }
        // A ride that comes after the check is the new driver's.
        let from_ms = self.node().now().await?.as_millis();
        self.check_idle().await?;
        let mut earlier = self.driver_shifts_since(0).await?;
        if let Some(last) = earlier.items.last_mut() {
            (last.to_ms, last.nonce) = (last.to_ms.or(Some(from_ms)), String::new());
            self.document(EARLIER_FILE)
                .write(&DriverShifts { version: VERSION, ..earlier })
                .map_err(Error::Storage)?;
        }
        let nonce = Hash::from_bytes(random()?).to_string();
        let shift = DriverShift { driver: driver.to_owned(), from_ms, to_ms: None, nonce };
        self.end_shift().await?;
        self.change_driver(Some(shift.clone())).await?;
        if let Some(offer) = self.chosen_offer() {
            match self.change_offer(offer, true).await {
                // The car's `problem` says why it may not go online.
                Err(Error::WrongState(_)) => {}
                online => online?,
            }
        }
        Ok(shift)
    }

    /// Takes the car offline, and from its driver.
    ///
    /// # Errors
    /// When the car has an open ride, or the end is not stored.
    pub async fn end_driver_shift(&self) -> Result<(), Error> {
        let _one_at_a_time = self.changing_books().lock().await;
        self.check_idle().await?;
        self.end_shift().await?;
        // A rider may have come just before. The car then stays its driver's, offline.
        self.check_idle().await?;
        let to_ms = Some(self.node().now().await?.as_millis());
        let ended = self.driver_shift()?.map(|shift| DriverShift { to_ms, nonce: String::new(), ..shift });
        if ended.is_some() { self.change_driver(ended).await } else { Ok(()) }
    }

    /// Stores the latest shift. The next driver must not see the places of the last one.
    async fn change_driver(&self, latest: Option<DriverShift>) -> Result<(), Error> {
        self.set_details(UserDetails::default())?;
        self.end_heading().await?;
        let latest = DriverShifts { version: VERSION, items: Vec::from_iter(latest) };
        self.document(LATEST_FILE).write_durably(&latest).await.map_err(Error::Storage)
    }

    async fn check_idle(&self) -> Result<(), Error> {
        let rides = self.node().rides().await?;
        let Some(open) = rides.iter().find(|ride| ride.state.is_open()) else { return Ok(()) };
        let why = format!("the car has the open ride {}: end or decline it first", open.ride);
        Err(Error::WrongState(Message::plain(why)))
    }
}
