//! A driver's offer, its card and its time online.

use std::sync::atomic::Ordering;

use hailmesh_node::NodeEvent;
use hailmesh_node::market::coop::{ClassPrices, Ineligibility};
use hailmesh_node::market::{Action, DriverProfile, NoteCommand, Role, SideState};
use hailmesh_pay::PayeeError;
use hailmesh_rt::time::{Duration, sleep};
use hailmesh_types::{Features, GeoPoint, Periods};
use serde::{Deserialize, Serialize};

use super::Account;
use crate::error::{AccountRefusal, Error};
use crate::period_zone::PeriodZone;
use crate::user::details::UserDetails;
use crate::user::driver_card::PayeeCard;
use crate::user::online_time::{OnlinePeriod, SAMPLE_INTERVAL};
use crate::user::saved_offer::SavedOffer;

/// What `start.json` holds: how a driver shows the place where a shift begins (P14.9).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ShiftStart {
    is_shown: bool,
}

fn capped(offer: &DriverProfile) -> DriverProfile {
    let mut offer = offer.clone();
    offer.tariff.cap_fees();
    offer
}

impl Account {
    /// Checks that the node is a driver.
    ///
    /// # Errors
    /// [`Error::WrongRole`].
    pub fn require_driver(&self) -> Result<(), Error> {
        if self.node().role() == Some(Role::Driver) {
            Ok(())
        } else {
            Err(Error::WrongRole("only the driver can say that"))
        }
    }

    /// The offer of this driver, published or not.
    #[must_use]
    pub fn offer(&self) -> Option<DriverProfile> {
        self.chosen_offer().as_ref().map(capped)
    }

    /// The offer with the fees that the driver has chosen, which its other prices may not allow at present.
    #[must_use]
    pub fn chosen_offer(&self) -> Option<DriverProfile> {
        self.0.offer.lock().clone()
    }

    /// Whether the offer has only example prices, which the driver has not chosen. It is then never published.
    #[must_use]
    pub fn lacks_prices(&self) -> bool {
        self.0.lacks_prices.load(Ordering::SeqCst)
    }

    /// Saves an offer whose prices are all the driver's choice, without publishing it.
    ///
    /// # Errors
    /// When it is not stored.
    pub fn choose_prices(&self, offer: DriverProfile) -> Result<(), Error> {
        self.claim_plate(&offer)?;
        self.free_plate(self.chosen_offer().as_ref(), Some(&offer));
        *self.0.offer.lock() = Some(offer.clone());
        self.0.lacks_prices.store(false, Ordering::SeqCst);
        self.save_offer(offer)
    }

    /// The IANA name of the zone in which this driver's days count: its own, or else its co-op's.
    #[must_use]
    pub fn time_zone(&self) -> Option<String> {
        self.0.time_zone.clone().or_else(|| self.coop()?.price_list().time_zone)
    }

    pub(super) async fn publish(&self, offer: &DriverProfile) -> Result<(), Error> {
        self.node().execute(Action::GoOnline(capped(offer))).await?;
        Ok(())
    }

    /// The periods that this driver follows with an offer: its own, or else those of its co-op.
    #[must_use]
    pub fn periods_of(&self, offer: &DriverProfile) -> Periods {
        let prices = self.coop().map(crate::coop::Coop::price_list);
        let of_coop = prices.as_ref().and_then(|prices| prices.of(offer.class));
        ClassPrices::followed(of_coop, self.0.periods.as_deref(), &offer.tariff).into_owned()
    }

    /// The zone of the periods that this driver follows; none without periods.
    #[must_use]
    pub fn period_zone(&self) -> Option<PeriodZone> {
        self.offer()?;
        self.0.period_zone.clone().or_else(|| PeriodZone::of_coop(&self.coop()?.price_list()))
    }

    /// Changes the offer, also for the next start. With `go_online`, a driver that is offline publishes it.
    ///
    /// # Errors
    /// When it lacks prices, the co-op's riders would not take it, the node refuses it, or it is not stored.
    pub async fn change_offer(&self, offer: DriverProfile, go_online: bool) -> Result<(), Error> {
        let before = self.chosen_offer();
        self.claim_plate(&offer)?;
        let changed = self.replace_offer(offer.clone(), go_online).await;
        for unused in [before, Some(offer)] {
            self.free_plate(unused.as_ref(), self.chosen_offer().as_ref());
        }
        changed
    }

    /// The offer of the settings alone, and whether that has only example prices.
    #[must_use]
    pub fn usual_offer(&self) -> Option<(DriverProfile, bool)> {
        self.0.usual_offer.clone()
    }

    /// Another vehicle has taken the name of a fleet's car. It inherits neither a payee nor values of its own.
    ///
    /// # Errors
    /// When that is not stored.
    pub async fn forget_vehicle(&self) -> Result<(), Error> {
        self.0.saved_offer.iter().for_each(SavedOffer::forget_own);
        self.set_details(UserDetails::default())?;
        self.set_card(&PayeeCard::default()).await?;
        self.chosen_offer().map_or(Ok(()), |offer| self.save_offer(offer))
    }

    async fn replace_offer(&self, offer: DriverProfile, go_online: bool) -> Result<(), Error> {
        if go_online && self.lacks_prices() {
            return Err(Error::WrongState(AccountRefusal::PricesMissing.into()));
        }
        let snapshot = self.node().car_status().await?.snapshot;
        let is_offline = snapshot.role == Some(Role::Driver) && snapshot.state == SideState::Offline;
        if let Some(coop) = self.coop() {
            coop.check_offer(&capped(&offer))?;
            let refusal = match coop.ineligibility(self.node().coop_view().await?.flaw) {
                Some(Ineligibility::NoCredential) => Some(AccountRefusal::NoCredential),
                Some(Ineligibility::Ended) => Some(AccountRefusal::CredentialEnded),
                Some(Ineligibility::Revoked) => Some(AccountRefusal::CredentialRevoked),
                _ => None,
            };
            if let Some(refusal) = refusal.filter(|_| is_offline && go_online) {
                return Err(Error::WrongState(refusal.into()));
            }
        }
        if go_online || !is_offline {
            self.publish(&offer).await?;
        }
        self.save_offer(offer)?;
        self.note_shift_starts().await;
        if go_online { self.0.shift.set_ended(false) } else { Ok(()) }
    }

    /// Notes that a fleet's car was given its own values for these keys, such as `driver.seats`. It keeps them when the
    /// fleet's settings change.
    ///
    /// # Errors
    /// When that is not stored.
    pub fn keep_own_settings(&self, keys: Vec<String>) -> Result<(), Error> {
        match self.0.saved_offer.as_ref().filter(|_| self.is_in_fleet()).zip(self.chosen_offer()) {
            Some((saved, offer)) if saved.add_own(keys) => self.save_offer(offer),
            _ => Ok(()),
        }
    }

    /// Stops offering rides, also after a restart. A ride under way goes on.
    ///
    /// # Errors
    /// When the node is no driver, or the end of the shift is not stored.
    pub async fn end_shift(&self) -> Result<(), Error> {
        let saved = self.0.shift.set_ended(true);
        self.node().execute(Action::GoOffline).await?;
        self.end_shift_after(None);
        saved
    }

    /// Notes where a driver's car is, so that a restart does not put it back at `driver.at`.
    pub async fn note_place(&self, place: GeoPoint) {
        self.0
            .shift
            .note_place(place)
            .unwrap_or_else(|error| tracing::debug!(%error, "the car's place is not stored"));
        self.note_shift_starts().await;
    }

    /// Stores where the shifts began, so that those cells stay hidden after a restart (P14.9).
    async fn note_shift_starts(&self) {
        if self.0.saved_offer.is_some()
            && let Ok(starts) = self.node().shift_starts().await
            && let Err(error) = self.0.shift.set_starts(&starts)
        {
            tracing::warn!(%error, "where this shift began is not stored, so a restart would not hide it");
        }
    }

    pub(super) fn save_offer(&self, offer: DriverProfile) -> Result<(), Error> {
        let saved =
            self.0.saved_offer.as_ref().map_or(Ok(()), |saved| saved.save(&offer, self.lacks_prices()));
        *self.0.offer.lock() = Some(offer);
        saved.map_err(|error| Error::Storage(format!("changed now, but not for the next start: {error}")))
    }

    /// Whether this driver shows the place where a shift begins only coarsely. With a damaged file it does.
    #[must_use]
    pub fn hides_start(&self) -> bool {
        !self.0.start.get().is_ok_and(|start| start.is_shown)
    }

    /// Switches the hiding of the place where a shift begins on or off, also for the next start of the node.
    ///
    /// # Errors
    /// When the node is no driver, or the choice is not stored.
    pub async fn set_hides_start(&self, hides: bool) -> Result<(), Error> {
        self.require_driver()?;
        self.0.start.change(|start| {
            start.is_shown = !hides;
            Ok(())
        })?;
        self.node().execute(Action::HideStart(hides)).await?;
        Ok(())
    }

    /// Gives the node the saved choice at its start. Until then the node hides the place.
    pub(super) async fn restore_start(self) {
        if !self.hides_start() && self.node().execute(Action::HideStart(false)).await.is_err() {
            tracing::warn!("the start of this shift stays hidden");
        }
    }

    /// Ends the shift after this time, also across a restart, unless this is called again.
    ///
    /// # Errors
    /// When the limit is not stored. It holds for this run all the same.
    pub fn go_offline_after(&self, silence: Duration) -> Result<(), Error> {
        self.end_shift_after(Some(silence));
        self.0.shift.set_attended_for(silence)
    }

    /// Replaces the timer that ends the shift.
    pub(super) fn end_shift_after(&self, silence: Option<Duration>) {
        let timer = self.closing().child_token();
        let mut running = self.0.offline_timer.lock();
        std::mem::replace(&mut *running, timer.clone()).cancel();
        let (Some(silence), account) = (silence, self.clone()) else { return };
        hailmesh_rt::spawn(async move {
            if timer.run_until_cancelled(sleep(silence)).await.is_some() {
                // A stored limit that has passed ends the shift too.
                let _unless_the_disk_is_full = account.0.shift.set_ended(true);
                if account.node().execute(Action::GoOffline).await.is_ok() {
                    tracing::info!("the driver's app is silent: no rides are offered");
                }
            }
        });
    }

    /// The code and the number that this driver gives each of its riders.
    #[must_use]
    pub fn card(&self) -> PayeeCard {
        self.0.card.get()
    }

    /// Why the saved code is not in the card.
    #[must_use]
    pub fn card_error(&self) -> Option<PayeeError> {
        self.0.card.refused()
    }

    /// Saves a driver's card and gives it to the node. With a code its offer says that it takes transfers.
    ///
    /// # Errors
    /// When the node is no driver, the code or the number is none, or the card is not stored.
    pub async fn set_card(&self, wanted: &PayeeCard) -> Result<(), Error> {
        self.require_driver()?;
        let card = self.0.card.set(wanted)?;
        let takes_transfers = card.payee.is_some();
        self.node().execute(NoteCommand::Card(card)).await?;
        let is_stale = |it: &DriverProfile| it.features.contains(Features::TRANSFERS) != takes_transfers;
        let Some(mut offer) = self.chosen_offer().filter(is_stale) else { return Ok(()) };
        offer.features = Features::from_bits(offer.features.bits() ^ Features::TRANSFERS.bits());
        if self.is_online().await? {
            self.publish(&offer).await?;
        }
        self.save_offer(offer)
    }

    /// Gives the node the saved card at its start.
    pub(super) async fn restore_card(self) {
        let saved = self.card();
        let (is_given, is_refused) = (saved != PayeeCard::default(), self.card_error().is_some());
        let has_failed = (is_given || is_refused) && self.set_card(&saved).await.is_err();
        if has_failed || is_refused {
            tracing::warn!("payee.json has a code or a number that is not used: set it again");
        }
    }

    /// When the driver was online, oldest first.
    #[must_use]
    pub fn online_periods(&self) -> Vec<OnlinePeriod> {
        self.0.online_time.all()
    }

    pub(super) async fn count_online_time(self) {
        loop {
            let mut events = self.node().updates(None);
            let Ok(status) = self.node().car_status().await else { return };
            let is_paused = status.snapshot.state == SideState::Free && !status.is_positioned;
            let is_online = status.snapshot.state != SideState::Offline && !is_paused;
            self.note_shift_starts().await;
            // In a simulated city, the node's clock is not the machine's.
            if is_online && let Ok(now) = self.node().now().await {
                self.0.online_time.note(now.as_millis());
            }
            let next_sample = async {
                if is_online {
                    return sleep(SAMPLE_INTERVAL).await;
                }
                // A driver who goes online publishes an offer.
                while let Some(NodeEvent::PeerUp { .. } | NodeEvent::PeerDown { .. }) =
                    events.next().await.map(|it| it.event)
                {}
            };
            if self.closing().run_until_cancelled(next_sample).await.is_none() {
                return;
            }
        }
    }

    pub(super) async fn is_online(&self) -> Result<bool, Error> {
        Ok(self.node().car_status().await?.snapshot.state != SideState::Offline)
    }
}
