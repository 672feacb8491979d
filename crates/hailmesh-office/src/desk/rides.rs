//! Each second the desk compares its bookings with the rides of its node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use hailmesh_account::Account;
use hailmesh_coop::News;
use hailmesh_coop::booking::{Booking, BookingState, RETENTION_TIME, RideReport};
use hailmesh_node::contacts::EndedRides;
use hailmesh_node::market::journal::SecretSeed;
use hailmesh_node::market::{NoteCommand, RideId};
use hailmesh_node::{ActionError, NodeError, NodeHandle, PeerId};
use hailmesh_types::{Private, PublicKey, Text};
use tokio::time::{Instant, timeout};

use super::DeskService;
use crate::error::{OfficeError, Result};
use crate::now;
use crate::time::{column, day_of, shown};

const BOOKED_FOR: &str = "Booked for";
const STEP_INTERVAL: Duration = Duration::from_secs(1);
/// How often the node's journal is searched for details that are too old.
const ERASE_INTERVAL: Duration = Duration::from_secs(3_600);

/// What need not be done in each step.
#[derive(Default)]
struct Progress {
    /// A node that starts again has another peer id.
    told: Option<(PeerId, News)>,
    erased_at: Option<Instant>,
}

impl DeskService {
    pub(super) async fn run_rides(&self) {
        let mut progress = Progress::default();
        loop {
            if let Ok(account) = self.account() {
                let outcome = self.step(&account, &mut progress).await;
                if self.account().is_ok() {
                    self.problem.send_replace(outcome.err().map(|error| error.to_string()));
                }
            }
            let _elapsed = timeout(STEP_INTERVAL, self.step_due.notified()).await;
        }
    }

    async fn step(&self, account: &Account, progress: &mut Progress) -> Result<()> {
        let node = account.node();
        let (issuer, members) = self.issuer_and_members().await?;
        let newest = (node.peer_id(), self.office.news(now()).await?);
        if progress.told.as_ref() != Some(&newest) {
            self.office.inform(node, &newest.1).await.map_err(OfficeError::node)?;
            progress.told = Some(newest);
        }
        let rides = self.with_desk(|desk| desk.live_rides().collect()).await?;
        let mut reports = reports(node, rides).await.map_err(OfficeError::node)?;
        let advanced = self.with_desk(|desk| {
            desk.retain_members(now(), |key| members.contains(key));
            let actions = desk.advance(now(), &issuer, |ride| reports.remove(&ride));
            (actions, desk.bookings().filter(|one| has_car(one)).cloned().collect::<Vec<_>>())
        });
        let (actions, with_car) = advanced.await?;
        for action in actions {
            match node.execute(action).await {
                // The next step sees what is still to do.
                Err(ActionError::Refused(why)) => {
                    tracing::debug!(code = %why.message().code, "the desk's node refuses")
                }
                outcome => _ = outcome.map_err(OfficeError::node)?,
            }
        }
        self.messages_read.lock().await.retain(|id, _| with_car.iter().any(|one| one.status.id == *id));
        for booking in &with_car {
            self.send_notes(account, booking).await;
        }
        if progress.erased_at.is_none_or(|at| at.elapsed() >= ERASE_INTERVAL) {
            node.erase_contacts(EndedRides::AllSecretsBefore(now() - RETENTION_TIME))
                .await
                .map_err(OfficeError::node)?;
            progress.erased_at = Some(Instant::now());
        }
        Ok(())
    }

    /// Gives a firm ride its live link, and tells the booked time, which a driver of an earlier release does not see.
    async fn send_notes(&self, account: &Account, booking: &Booking) -> Option<()> {
        let ride = booking.ride()?;
        let notes = account.node().notes(ride).await.ok()?;
        if notes.live.is_none() {
            let _tried_again = account.sites().start_sharing(ride, Some(self.site.url().to_owned())).await;
        }
        if booking.order.pickup_at.is_some()
            && !notes.is_refused
            && !notes.messages.iter().any(|one| one.is_own && one.text.0.starts_with(BOOKED_FOR))
            && !account.node().itinerary(ride).await.ok()?.is_supported
        {
            let time = shown(column(booking.status.pickup_at)).to_zoned(self.office.time_zone().ok()?);
            let text = Text::new(format!("{BOOKED_FOR} {}", time.strftime("%H:%M"))).ok()?;
            account.node().execute(NoteCommand::Text(ride, Private(text))).await.ok()?;
        }
        Some(())
    }

    /// The issuer's key, and the members in good standing. Terminal commands change both.
    async fn issuer_and_members(&self) -> Result<(SecretSeed, BTreeSet<PublicKey>)> {
        let row = sqlx::query_as(
            "SELECT issuer_secret, (SELECT coalesce(group_concat(identity), '') FROM member \
                 WHERE revoked_for IS NULL AND min(licence_ends, insurance_ends) >= ?) FROM office",
        );
        let (secret, keys): (Vec<u8>, String) = row.bind(day_of(now())).fetch_one(&self.office.pool).await?;
        let secret = secret.try_into().map_err(|_| OfficeError::damaged("the issuer's key"))?;
        Ok((SecretSeed(secret), keys.split(',').filter_map(|key| key.parse().ok()).collect()))
    }
}

/// Whether a driver is bound to it.
pub(super) fn has_car(booking: &Booking) -> bool {
    (BookingState::Firm..=BookingState::InProgress).contains(&booking.status.state)
}

async fn reports(
    node: &NodeHandle,
    rides: Vec<RideId>,
) -> std::result::Result<BTreeMap<RideId, RideReport>, NodeError> {
    let mut reports = BTreeMap::new();
    for ride in rides {
        if let Some(view) = node.ride(ride).await? {
            reports.insert(
                ride,
                RideReport { view, is_out_of_reach: node.details(ride).await?.is_out_of_reach },
            );
        }
    }
    Ok(reports)
}
