//! A driver's code for transfers and its number, kept in `payee.json`.

use std::sync::{Mutex, PoisonError};

use hailmesh_node::market::notes::DriverCard;
use hailmesh_node::wire::PhoneNumber;
use hailmesh_pay::{Payee, PayeeError};
use hailmesh_types::Private;

use crate::http::problem::{Code, Problem};
use crate::storage::Document;
use crate::types::DriverCardJson;

pub(crate) struct SavedCard {
    document: Document,
    card: Mutex<DriverCardJson>,
    /// Why the code of the document is not in `card`. It stays there until the card is changed.
    refused: Mutex<Option<PayeeError>>,
}

impl SavedCard {
    pub(crate) fn open(document: Document) -> Self {
        let saved: DriverCardJson = document.read().unwrap_or_default();
        let (code, refused) = match Payee::parse(&saved.code) {
            Ok(payee) => (payee.code().to_owned(), None),
            Err(error) => (String::new(), Some(error).filter(|error| *error != PayeeError::Empty)),
        };
        Self { card: Mutex::new(DriverCardJson { code, ..saved }), refused: Mutex::new(refused), document }
    }

    pub(crate) fn refused(&self) -> Option<PayeeError> {
        *self.refused.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn get(&self) -> DriverCardJson {
        self.card.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Checks a card and saves it. Returns it as the node takes it.
    pub(crate) fn set(&self, wanted: &DriverCardJson) -> Result<DriverCard, Problem> {
        let given = |text| Some(text).filter(|text: &&str| !text.trim().is_empty());
        let payee = given(&wanted.code).map(Payee::parse).transpose();
        let payee = payee.map_err(|error| Problem::new(Code::BadValue, error.to_string()))?;
        let code = payee.map(|payee| payee.code().to_owned());
        let phone = given(&wanted.phone).map(phone_number).transpose()?;
        let card = DriverCardJson {
            code: code.clone().unwrap_or_default(),
            phone: phone.as_ref().map(|number| number.as_str().to_owned()).unwrap_or_default(),
        };
        let mut known = self.card.lock().unwrap_or_else(PoisonError::into_inner);
        if *known != card {
            self.document.write(&card).map_err(|error| Problem::new(Code::Internal, error))?;
            *known = card;
            *self.refused.lock().unwrap_or_else(PoisonError::into_inner) = None;
        }
        Ok(DriverCard { payee: code.map(Private), phone })
    }
}

pub(crate) fn phone_number(text: &str) -> Result<PhoneNumber, Problem> {
    PhoneNumber::from_text(text)
        .ok_or_else(|| Problem::new(Code::BadValue, "phone: expected 6 to 15 digits, perhaps after a +"))
}
