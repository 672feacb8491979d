//! Where people find a co-op's staff, as its signed profile says (P28.3).

use hailmesh_wire::SigningKey;
use serde::{Deserialize, Serialize};

use crate::prices::{PeriodsField, PriceList};
use crate::profile::check_number;
use crate::text::{FieldError, required};
use crate::{Profile, Sealed};

/// The fields of a profile that may be out of bounds without making the [`Profile`] invalid.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfficeContact {
    /// Where applicants show their papers, at most 128 characters.
    #[serde(rename = "office_address", skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// When a clerk is there, at most 128 characters.
    #[serde(rename = "office_hours", skip_serializing_if = "Option::is_none")]
    pub hours: Option<String>,
    /// What applicants dial, and riders who find no car.
    #[serde(rename = "office_number", skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
}

impl OfficeContact {
    /// The contact without empty fields, and without the signs that group digits.
    ///
    /// # Errors
    /// The first field that breaks a bound.
    pub fn cleaned(&self) -> Result<Self, FieldError> {
        let line = |field, text: &Option<String>| {
            let given = text.as_deref().filter(|text| !text.trim().is_empty());
            given.map(|text| required::<128>(field, text).map(|text| text.as_str().to_owned())).transpose()
        };
        let number =
            self.number.as_ref().map(|it| it.replace([' ', '-', '(', ')'], "")).filter(|it| !it.is_empty());
        check_number("office_number", number.as_deref())?;
        let (address, hours) = (line("office_address", &self.address)?, line("office_hours", &self.hours)?);
        Ok(Self { address, hours, number })
    }
}

#[derive(Serialize)]
struct WholeProfile<'a> {
    #[serde(flatten)]
    profile: &'a Profile,
    #[serde(flatten)]
    contact: &'a OfficeContact,
    #[serde(skip_serializing_if = "Option::is_none")]
    periods: Option<PeriodsField>,
}

impl Sealed<Profile> {
    /// Signs all three as one document. The bands of the profile must hold those of all periods of the prices.
    #[must_use]
    pub fn with_prices(
        key: &SigningKey,
        profile: &Profile,
        contact: &OfficeContact,
        prices: &PriceList,
    ) -> Self {
        Self::of_extended(key, &WholeProfile { profile, contact, periods: prices.to_field() })
    }

    /// The contact of a profile that was accepted. One out of bounds is empty, and leaves the profile valid.
    #[must_use]
    pub fn contact(&self) -> OfficeContact {
        let read = serde_json::from_str::<OfficeContact>(&self.text).ok();
        read.and_then(|contact| contact.cleaned().ok()).unwrap_or_default()
    }
}
