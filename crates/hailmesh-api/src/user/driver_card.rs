//! A driver's code for transfers and its number, kept in `payee.json`.

use std::sync::{Mutex, PoisonError};

use hailmesh_node::market::notes::DriverCard;
use hailmesh_node::market::{Command, NoteCommand, Role, SideState};
use hailmesh_node::wire::PhoneNumber;
use hailmesh_pay::Payee;
use hailmesh_types::{Features, Private};

use crate::app::App;
use crate::http::problem::{Code, Problem};
use crate::storage::Document;
use crate::types::DriverCardJson;

pub(crate) struct SavedCard {
    document: Document,
    card: Mutex<DriverCardJson>,
}

impl SavedCard {
    pub(crate) fn open(document: Document) -> Self {
        Self { card: Mutex::new(document.read().unwrap_or_default()), document }
    }

    pub(crate) fn get(&self) -> DriverCardJson {
        self.card.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn set(&self, card: DriverCardJson) -> Result<(), Problem> {
        let mut known = self.card.lock().unwrap_or_else(PoisonError::into_inner);
        if *known != card {
            self.document.write(&card).map_err(|error| Problem::new(Code::Internal, error))?;
            *known = card;
        }
        Ok(())
    }
}

pub(crate) fn phone_number(text: &str) -> Result<PhoneNumber, Problem> {
    PhoneNumber::from_text(text)
        .ok_or_else(|| Problem::new(Code::BadValue, "phone: expected 6 to 15 digits, perhaps after a +"))
}

/// Gives the node the saved card at its start.
pub(crate) async fn restore(app: App) {
    let saved = app.card.get();
    if saved != DriverCardJson::default() && change(&app, &saved).await.is_err() {
        tracing::warn!("payee.json is not used: set the code and the number again");
    }
}

/// Checks a card, saves it, and gives it to the node.
pub(crate) async fn change(app: &App, wanted: &DriverCardJson) -> Result<(), Problem> {
    if app.node.role() != Some(Role::Driver) {
        return Err(Problem::new(Code::WrongRole, "only the driver can say that"));
    }
    let given = |text| Some(text).filter(|text: &&str| !text.trim().is_empty());
    let payee = given(&wanted.code).map(Payee::parse).transpose();
    let code = payee
        .map_err(|error| Problem::new(Code::BadValue, error.to_string()))?
        .map(|it| it.code().to_owned());
    let phone = given(&wanted.phone).map(phone_number).transpose()?;
    app.card.set(DriverCardJson {
        code: code.clone().unwrap_or_default(),
        phone: phone.as_ref().map(|number| number.as_str().to_owned()).unwrap_or_default(),
    })?;
    let takes_transfers = code.is_some();
    app.node.note(NoteCommand::Card(DriverCard { payee: code.map(Private), phone })).await?;
    let is_stale = |features: Features| features.contains(Features::TRANSFERS) != takes_transfers;
    let Some(mut profile) = app.profile().filter(|profile| is_stale(profile.features)) else { return Ok(()) };
    profile.features = Features::from_bits(profile.features.bits() ^ Features::TRANSFERS.bits());
    if app.node.status().await?.snapshot.side_state() != SideState::Offline {
        app.node.command(Command::GoOnline(profile.clone())).await?;
    }
    app.set_profile(profile)
}
