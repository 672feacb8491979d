//! A driver's code for transfers and its number, kept in `payee.json`.

use hailmesh_node::market::notes::DriverCard;
use hailmesh_node::wire::PhoneNumber;
use hailmesh_pay::{Payee, PayeeError};
use hailmesh_types::Private;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::error::{AccountRefusal, Error};
use crate::storage::Document;

/// What a driver tells each of its riders. An empty text means none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct PayeeCard {
    /// The code by which the driver takes transfers.
    pub code: String,
    /// The driver's number.
    pub phone: String,
}

pub(crate) struct SavedCard {
    document: Document,
    card: Mutex<PayeeCard>,
    /// Why the code of the document is not in `card`. It stays there until the card is changed.
    refused: Mutex<Option<PayeeError>>,
}

impl SavedCard {
    pub(crate) fn open(document: Document) -> Self {
        let saved: PayeeCard = document.read().unwrap_or_default();
        let (code, refused) = match Payee::parse(&saved.code) {
            Ok(payee) => (payee.code().to_owned(), None),
            Err(error) => (String::new(), Some(error).filter(|error| *error != PayeeError::Empty)),
        };
        Self { card: Mutex::new(PayeeCard { code, ..saved }), refused: Mutex::new(refused), document }
    }

    pub(crate) fn refused(&self) -> Option<PayeeError> {
        *self.refused.lock()
    }

    pub(crate) fn get(&self) -> PayeeCard {
        self.card.lock().clone()
    }

    /// Checks a card and saves it. Returns it as the node takes it.
    pub(crate) fn set(&self, wanted: &PayeeCard) -> Result<DriverCard, Error> {
        let given = |text| Some(text).filter(|text: &&str| !text.trim().is_empty());
        let payee = given(&wanted.code).map(Payee::parse).transpose();
        let payee = payee.map_err(|error| Error::BadValue(error.into()))?;
        let code = payee.map(|payee| payee.code().to_owned());
        let phone = given(&wanted.phone).map(phone_number).transpose()?;
        let card = PayeeCard {
            code: code.clone().unwrap_or_default(),
            phone: phone.as_ref().map_or_default(|number| number.as_str().to_owned()),
        };
        let mut known = self.card.lock();
        if *known != card {
            self.document.write(&card).map_err(Error::Storage)?;
            *known = card;
            *self.refused.lock() = None;
        }
        Ok(DriverCard { payee: code.map(Private), phone })
    }
}

/// Reads a number as a user has typed it.
///
/// # Errors
/// When it is none.
pub fn phone_number(text: &str) -> Result<PhoneNumber, Error> {
    PhoneNumber::from_text(text).ok_or_else(|| Error::BadValue(AccountRefusal::BadPhone.into()))
}
