//! The user's name, number and places, kept in `me.json`.

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::storage::Document;

/// What a node knows of its user.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct UserDetails {
    /// Name.
    pub name: String,
    /// Telephone number.
    pub phone: String,
    /// Home and work.
    pub places: Vec<SavedPlace>,
    /// Where the user went, the latest first.
    pub recent: Vec<SavedPlace>,
    /// The last ride whose end the user has seen.
    pub seen: String,
    /// The shift keys of drivers to ask first.
    pub favourites: Vec<String>,
}

/// A place that the user keeps.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedPlace {
    /// `home`, `work`, or empty.
    #[serde(default)]
    pub label: String,
    /// Its name.
    pub name: String,
    /// Latitude, degrees.
    pub lat: f64,
    /// Longitude, degrees.
    pub lon: f64,
}

pub(crate) struct SavedDetails {
    document: Document,
    details: Mutex<UserDetails>,
}

impl SavedDetails {
    pub(crate) fn open(document: Document) -> Self {
        Self { details: Mutex::new(document.read().unwrap_or_default()), document }
    }

    pub(crate) fn get(&self) -> UserDetails {
        self.details.lock().clone()
    }

    pub(crate) fn set(&self, details: UserDetails) -> Result<(), Error> {
        let mut known = self.details.lock();
        self.document.write(&details).map_err(Error::Storage)?;
        *known = details;
        Ok(())
    }
}
