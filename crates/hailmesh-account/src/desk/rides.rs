//! `booked-rides.json`: a rider's copies of the rides that the desk's node has for its bookings (P31.14).

use std::collections::BTreeMap;

use hailmesh_coop::booking::{
    BookingRefusal, CORRECTION_PART, RIDE_PARTS, RIDE_PATH, RideAction, RideAnswer, RideQuestion, RideReply,
};
use hailmesh_coop::{Base64, COMPLAINTS_PATH, Complaint, SignedComplaint};
use hailmesh_node::market::RideId;
use hailmesh_node::wire::{Balance, Payment};
use hailmesh_types::{Hash, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::DeskClient;
use super::records::DOCUMENT_BYTES_MAX;
use crate::clock::now;
use crate::coop::office::SyncError;
use crate::error::Error;
use crate::storage::Document;

/// Messages, a payment, a late signature and a correction can follow for so long after the end of a ride.
const FOLLOW_UP_MS: u64 = 24 * 3_600_000;
/// A further payment or a refund can follow for so long.
const SETTLING_MS: u64 = 7 * FOLLOW_UP_MS;
/// So many of the latest rides keep the driver's photograph, which is half of a copy.
const PHOTOS_MAX: usize = 8;

/// One booked ride, as the desk has last shown it.
#[derive(Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RideCopy {
    /// The responses of the desk's node, by path.
    pub parts: BTreeMap<String, RideReply>,
    /// Rises with each change.
    pub revision: u32,
    /// When this node learned of the end, milliseconds since 1970.
    pub ended_ms: Option<u64>,
    /// Whether the desk is asked no more.
    is_final: bool,
    /// Whether its contact details are erased, so that no later answer brings them back.
    #[serde(default)]
    is_erased: bool,
}

impl RideCopy {
    /// A field of a part.
    #[must_use]
    pub fn field(&self, path: &str, name: &str) -> Option<&Value> {
        self.parts.get(path)?.body.get(name)
    }

    /// The bytes of a part that is a file.
    #[must_use]
    pub fn file(&self, path: &str) -> Option<Base64> {
        serde_json::from_value(self.field(path, "file")?.clone()).ok()
    }

    /// Replaces a field of a part, if it has that. A `/` in the name leads into an object.
    fn replace(&mut self, path: &str, name: &str, value: Value) {
        let (name, inner) = name.split_at(name.find('/').unwrap_or(name.len()));
        if let Some(field) =
            self.parts.get_mut(path).and_then(|part| part.body.get_mut(name)?.pointer_mut(inner))
        {
            *field = value;
        }
    }

    /// Erases what a node erases of a ride of its own. Returns whether that has changed the copy.
    fn erase_contacts(&mut self) -> bool {
        let before = json!(self);
        self.is_erased = true;
        if let Some(ride) = self.parts.get_mut("") {
            ride.body.retain(|name, _| !["vehicle", "contact"].contains(&name.as_str()));
        }
        for (path, name) in [
            ("/driver", "name"),
            ("/driver", "photo"),
            ("/messages", "phone"),
            ("/messages", "pickup"),
            ("/messages", "drop"),
            ("/payment", "payee"),
            ("/details", "earlier_car"),
            ("/itinerary", "change/to"),
        ] {
            self.replace(path, name, Value::Null);
        }
        for (path, name) in [
            ("/messages", "items"),
            ("/itinerary", "earlier_stops"),
            ("/itinerary", "via"),
            ("/itinerary", "change/via"),
        ] {
            self.replace(path, name, json!([]));
        }
        self.replace("/itinerary", "to/label", json!(""));
        let cars = self.parts.get_mut("/details").and_then(|details| details.body.get_mut("other_cars"));
        for car in cars.and_then(Value::as_array_mut).into_iter().flatten() {
            car.get_mut("vehicle").map(Value::take);
        }
        if let Some(proof) = self.file("/payment-proof").and_then(|file| Payment::decode(&file.0).ok()) {
            self.replace("/payment-proof", "file", json!(Base64(Payment { payee: None, ..proof }.encode())));
        }
        before != json!(self)
    }

    /// The desk's node forgets a driver's card when it restarts, so the copy keeps what it has of that driver.
    fn keep_card(&self, answer: &mut RideAnswer) {
        let Some(driver) = answer.parts.get_mut("/driver").filter(|_| !answer.is_driver_erased) else {
            return;
        };
        if driver.body.get("key") != self.field("/driver", "key") {
            return;
        }
        for name in ["name", "photo"] {
            if let Some(kept) = self.field("/driver", name)
                && driver.body.get(name).is_none_or(Value::is_null)
            {
                driver.body.insert(name.to_owned(), kept.clone());
            }
        }
    }

    /// Returns whether the answer is worth storing: a car that has only moved is not.
    fn take(&mut self, mut answer: RideAnswer) -> bool {
        let stage = |copy: &Self| (copy.field("", "state").cloned(), copy.ended_ms, copy.is_final);
        let (before, now) = (stage(self), now().as_millis());
        answer.parts.retain(|path, _| RIDE_PARTS.contains(&path.as_str()) || path == CORRECTION_PART);
        self.keep_card(&mut answer);
        let has_news =
            answer.parts.keys().any(|path| answer.is_over || !["", "/details"].contains(&path.as_str()));
        self.revision = self.revision.wrapping_add((!answer.parts.is_empty()).into());
        self.parts.append(&mut answer.parts);
        if self.is_erased {
            self.erase_contacts();
        }
        self.ended_ms = answer.is_over.then(|| self.ended_ms.unwrap_or(now));
        let is_settling = self.field("", "account").is_some_and(|account| {
            !account["paid"].is_null() && account["balance"]["state"] != Balance::Settled.name()
        });
        let time = if is_settling { SETTLING_MS } else { FOLLOW_UP_MS };
        self.is_final = self.ended_ms.is_some_and(|end| now.saturating_sub(end) > time);
        has_news || before != stage(self)
    }
}

/// All copies by ride id, and so by age. A document that cannot be read is never overwritten.
pub(super) struct RideCopies {
    document: Option<Document>,
    all: Mutex<BTreeMap<String, RideCopy>>,
    /// Held during a question, so that answers are taken in their order.
    asking: tokio::sync::Mutex<()>,
}

impl RideCopies {
    pub(super) fn open(document: Document) -> Self {
        let read = document.read_whole();
        Self {
            document: read.is_ok().then_some(document),
            all: Mutex::new(read.ok().flatten().unwrap_or_default()),
            asking: tokio::sync::Mutex::default(),
        }
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<String, RideCopy>> {
        self.all.lock()
    }

    /// The oldest copies give way. Each leaves an empty one while a booking names it, or it would be fetched again.
    fn store(&self, named: &BTreeMap<RideId, Hash>) -> Result<(), String> {
        let (mut all, mut length) = (self.all(), 0);
        for (newer, copy) in all.values_mut().rev().enumerate() {
            if newer >= PHOTOS_MAX && copy.ended_ms.is_some() {
                copy.replace("/driver", "photo", Value::Null);
            }
            length += json!(copy).to_string().len();
            if length > DOCUMENT_BYTES_MAX / 10 * 9 {
                *copy = RideCopy { is_final: true, ..RideCopy::default() };
            }
        }
        all.retain(|id, copy| !copy.parts.is_empty() || id.parse().is_ok_and(|id| named.contains_key(&id)));
        self.document.as_ref().map_or(Ok(()), |document| document.write(&*all))
    }
}

impl DeskClient {
    /// Reads the copy of a booked ride, if there is one.
    pub fn ride<T>(&self, ride: RideId, read: impl FnOnce(&RideCopy) -> T) -> Option<T> {
        self.rides.all().get(&ride.to_string()).filter(|copy| !copy.parts.is_empty()).map(read)
    }

    /// The document of each booked ride.
    #[must_use]
    pub fn rides(&self) -> Vec<Value> {
        self.rides.all().values().filter_map(|copy| Some(copy.parts.get("")?.body.clone().into())).collect()
    }

    /// Brings a copy up to date, after an action if there is one. Returns the response to that.
    ///
    /// # Errors
    /// When the desk refuses, or does not answer.
    pub async fn ask_ride(
        &self,
        ride: RideId,
        action: Option<RideAction>,
    ) -> Result<Option<RideReply>, Error> {
        self.post_ride(ride, action, None).await.map_err(|error| {
            let is_lost = error.message().code == BookingRefusal::Unknown.message().code;
            Error::WrongState(if is_lost { BookingRefusal::RideLost.into() } else { error.message() })
        })
    }

    /// Has the desk sign and file a complaint. Once the desk has erased the booking, it goes without a signature.
    pub(crate) async fn complain(&self, ride: RideId, words: Complaint) -> Result<(), SyncError> {
        let receipt = self.ride(ride, |copy| copy.file("/receipt")).flatten().unwrap_or_default();
        match self.post_ride(ride, None, Some(words.clone())).await {
            Err(SyncError::Refused(_)) => {
                let unsigned = SignedComplaint::new(Complaint { receipt, ..words }, None);
                self.coop.post::<IgnoredAny>(COMPLAINTS_PATH, &unsigned).await.map(drop)
            }
            outcome => outcome.map(drop),
        }
    }

    /// The rides that can still change, and whether each is urgent.
    pub(super) fn followed_rides(&self) -> Vec<(RideId, bool)> {
        let (named, all) = (self.ride_secrets(), self.rides.all());
        let followed = named.into_keys().filter_map(|ride| match all.get(&ride.to_string()) {
            Some(copy) => (!copy.is_final).then_some((ride, copy.ended_ms.is_none())),
            None => Some((ride, true)),
        });
        followed.collect()
    }

    /// Erases the contact details in the copy of one ended ride, or of all that began before a time.
    ///
    /// # Errors
    /// When that is not stored.
    pub fn erase_ride_contacts(&self, only: Option<RideId>, before: Timestamp) -> Result<(), Error> {
        let mut has_erased = false;
        for (id, copy) in self.rides.all().iter_mut() {
            let is_old = copy.field("", "created_ms").and_then(Value::as_u64) < Some(before.as_millis());
            if is_old && copy.ended_ms.is_some() && only.is_none_or(|ride| ride.to_string() == *id) {
                has_erased |= copy.erase_contacts();
            }
        }
        if has_erased { self.rides.store(&self.ride_secrets()).map_err(Error::Storage) } else { Ok(()) }
    }

    fn ride_secrets(&self) -> BTreeMap<RideId, Hash> {
        let secrets = self.records.read(|records| {
            records
                .bookings
                .iter()
                .flat_map(|own| own.rides().map(|ride| (ride, own.question.secret)))
                .collect()
        });
        secrets.unwrap_or_default()
    }

    async fn post_ride(
        &self,
        ride: RideId,
        action: Option<RideAction>,
        complaint: Option<Complaint>,
    ) -> Result<Option<RideReply>, SyncError> {
        let _one_at_a_time = self.rides.asking.lock().await;
        let (secrets, unknown) = (self.ride_secrets(), BookingRefusal::Unknown.message());
        let secret = *secrets.get(&ride).ok_or_else(|| SyncError::Refused(unknown.clone()))?;
        let known = self.ride(ride, |copy| {
            copy.parts.iter().map(|(path, part)| (path.clone(), part.tag.clone())).collect()
        });
        let mut question = RideQuestion::new(secret, ride);
        (question.known, question.action, question.complaint) =
            (known.unwrap_or_default(), action, complaint);
        let answer = self.coop.post::<RideAnswer>(RIDE_PATH, &question).await;
        self.note_outcome(answer.as_ref().err().filter(|error| matches!(error, SyncError::Unreachable(_))));
        let mut all = self.rides.all();
        let copy = all.entry(ride.to_string()).or_default();
        let (outcome, has_changed) = match answer {
            Ok(mut answer) => (Ok(answer.reply.take()), !copy.is_final && copy.take(answer)),
            Err(SyncError::Refused(why)) if why.code == unknown.code => {
                // A ride that the desk has lost must not seem to go on for ever.
                if copy.ended_ms.is_none() {
                    copy.parts.clear();
                }
                copy.is_final = true;
                (Err(SyncError::Refused(why)), true)
            }
            Err(error) => return Err(error),
        };
        drop(all);
        if has_changed && let Err(error) = self.rides.store(&secrets) {
            tracing::debug!(error, "a booked ride is not stored");
        }
        outcome
    }
}
