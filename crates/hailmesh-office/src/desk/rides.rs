//! Each second the desk compares its bookings with the rides of its node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use hailmesh_account::Account;
use hailmesh_coop::News;
use hailmesh_coop::booking::{Booking, BookingId, BookingState, Conditions, Member, Place, RETENTION_TIME};
use hailmesh_node::contacts::EndedRides;
use hailmesh_node::market::RideId;
use hailmesh_node::market::journal::SecretSeed;
use hailmesh_node::{NodeError, NodeHandle, PeerId};
use hailmesh_order::RideReport;
use hailmesh_wire::RideState;
use sqlx::Row as _;
use tokio::time::{Instant, timeout};

use super::DeskService;
use super::receipts::StaleReceipts;
use super::ride_access::Pushed;
use crate::error::{OfficeError, Result};
use crate::time::end_of;
use crate::{now, store};

const STEP_INTERVAL: Duration = Duration::from_secs(1);
/// How often the node's journal is searched for details that are too old.
const ERASE_INTERVAL: Duration = Duration::from_hours(1);

/// What need not be done in each step.
#[derive(Default)]
struct Progress {
    /// A node that starts again has another peer id.
    told: Option<(PeerId, News)>,
    erased_at: Option<Instant>,
    /// The bookings of which clerks have been notified.
    waiting: BTreeSet<BookingId>,
    pushed: BTreeMap<BookingId, Pushed>,
    receipts: StaleReceipts,
    /// The ended rides that hold nothing of an erased member, and how many members were erased at the time.
    clean_rides: (BTreeSet<RideId>, usize),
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

    /// Erases the rides that an erased member had before another car took the booking.
    async fn erase_earlier_cars(
        &self,
        node: &NodeHandle,
        conditions: &Conditions,
        (clean, erased): &mut (BTreeSet<RideId>, usize),
    ) -> Result<()> {
        if std::mem::replace(erased, conditions.erased.len()) != *erased {
            clean.clear();
        }
        if conditions.erased.is_empty() {
            return Ok(());
        }
        let rides: BTreeSet<RideId> =
            self.with_desk(|desk| desk.bookings().flat_map(Booking::rides).collect()).await?;
        clean.retain(|ride| rides.contains(ride));
        for ride in rides {
            if clean.contains(&ride)
                || node.ride(ride).await.map_err(OfficeError::node)?.is_some_and(|view| !view.state.is_over())
            {
                continue;
            }
            let driver = node.vouched(ride).await.map_err(OfficeError::node)?;
            if driver.is_some_and(|driver| conditions.erased.contains(&driver.identity)) {
                node.erase_contacts(EndedRides::AllSecretsOf(ride)).await.map_err(OfficeError::node)?;
            }
            clean.insert(ride);
        }
        Ok(())
    }

    async fn step(&self, account: &Account, progress: &mut Progress) -> Result<()> {
        let node = account.node();
        let (issuer, conditions) = self.issuer_and_conditions().await?;
        account.set_desk_profile(conditions.profile.clone());
        let newest = (node.peer_id(), self.office.news(now()).await?);
        if progress.told.as_ref() != Some(&newest) {
            self.office.inform(node, &newest.1).await.map_err(OfficeError::node)?;
            progress.told = Some(newest);
        }
        let of_erased = self.with_desk(|desk| {
            desk.bookings()
                .filter(|booking| booking.has_erased_driver(&conditions))
                .filter_map(Booking::ride)
                .collect::<Vec<_>>()
        });
        for ride in of_erased.await? {
            node.erase_contacts(EndedRides::AllSecretsOf(ride)).await.map_err(OfficeError::node)?;
        }
        self.erase_earlier_cars(node, &conditions, &mut progress.clean_rides).await?;
        self.estimate_approaches(node).await?;
        self.estimate_nearest_cars(node).await?;
        let rides = self.with_desk(|desk| desk.live_rides().collect()).await?;
        let mut reports = reports(node, rides).await.map_err(OfficeError::node)?;
        // Before a booking counts as ended, the store has its destination and its receipt.
        let driven = self.with_desk(|desk| {
            let with_car = desk.bookings().filter(|booking| booking.has_car());
            with_car.map(|booking| booking.status.id).collect::<Vec<_>>()
        });
        for id in driven.await? {
            self.follow_destination(id).await?;
        }
        progress.receipts.add_ended(reports.values().map(|report| &report.view));
        self.copy_receipts(node, &mut progress.receipts).await?;
        let advanced = self.with_desk(|desk| {
            let now = now();
            desk.review(now, &conditions);
            self.office.review_time_zone(desk);
            let actions = desk.advance(now, &issuer, |ride| reports.remove(&ride));
            let erasable = desk.may_erase().then(|| now - RETENTION_TIME);
            (
                actions,
                erasable,
                desk.bookings().filter(|booking| booking.has_car()).cloned().collect::<Vec<_>>(),
            )
        });
        let (actions, erasable, with_car) = advanced.await?;
        for action in actions {
            match node.execute(action).await {
                // The next step sees what is still to do.
                Err(NodeError::Refused(why)) => {
                    tracing::debug!(code = %why.message().code, "the desk's node refuses")
                }
                outcome => _ = outcome.map_err(OfficeError::node)?,
            }
        }
        self.messages_read
            .lock()
            .await
            .retain(|id, _| with_car.iter().any(|booking| booking.status.id == *id));
        progress.pushed.retain(|id, _| with_car.iter().any(|booking| booking.status.id == *id));
        for booking in &with_car {
            self.share_ride(account, booking).await;
            if booking.rider_follows {
                self.push_from_driver(booking, progress.pushed.entry(booking.status.id).or_default()).await?;
            }
        }
        for id in self.with_desk(|desk| desk.ended_in_turn(now())).await? {
            self.follow_ending(id).await?;
        }
        let waiting = self.waiting().await?;
        if !waiting.is_subset(&progress.waiting) {
            self.notify_clerks().await?;
        }
        progress.waiting = waiting;
        if let Some(before) = erasable
            && progress.erased_at.is_none_or(|at| at.elapsed() >= ERASE_INTERVAL)
        {
            node.erase_contacts(EndedRides::AllSecretsBefore(before)).await.map_err(OfficeError::node)?;
            progress.erased_at = Some(Instant::now());
        }
        Ok(())
    }

    /// Stores the destination of a booking's ride, if its driver has accepted a change.
    pub(super) async fn follow_destination(&self, id: BookingId) -> Result<()> {
        let ride = self.with_desk(|desk| {
            desk.get(id)
                .filter(|booking| booking.has_car() || booking.status.state == BookingState::Completed)?
                .ride()
        });
        let Some(ride) = ride.await? else { return Ok(()) };
        let Ok(route) = self.account()?.node().itinerary(ride).await else { return Ok(()) };
        let Some(to) = route.to.filter(|_| route.proof.is_some()) else { return Ok(()) };
        let to = Place { lat: to.point.0.lat(), lon: to.point.0.lon(), label: to.label.0.to_string() };
        self.with_desk(|desk| desk.note_destination(id, to)).await
    }

    /// Gives a confirmed ride its live link.
    async fn share_ride(&self, account: &Account, booking: &Booking) -> Option<()> {
        let ride = booking.ride()?;
        if account.node().notes(ride).await.ok()?.live.is_none() {
            let _tried_again = account.sites().start_sharing(ride, Some(self.site.url().to_owned())).await;
        }
        Some(())
    }

    /// The issuer's key, and what bookings rely on. Terminal commands change both.
    pub(super) async fn issuer_and_conditions(&self) -> Result<(SecretSeed, Conditions)> {
        let mut tx = self.office.begin_read().await?;
        let secret: Vec<u8> =
            sqlx::query_scalar("SELECT issuer_secret FROM office").fetch_one(&mut *tx.sql).await?;
        let secret = secret.try_into().map_err(|_| OfficeError::damaged("the issuer's key"))?;
        let rows = sqlx::query(
            "SELECT identity, form, erased, min(licence_ends, insurance_ends) AS papers_end FROM member \
             WHERE revoked_for IS NULL OR erased",
        );
        let (mut members, mut erased) = (BTreeMap::new(), BTreeSet::new());
        let zone = tx.zone();
        for row in rows.fetch_all(&mut *tx.sql).await? {
            let key = store::parsed(&row, "identity")?;
            if row.try_get("erased")? {
                erased.insert(key);
            } else {
                let papers_end = end_of(store::parsed(&row, "papers_end")?, &zone);
                members.insert(key, Member::new(key, store::form(&row)?.vehicle, papers_end));
            }
        }
        // The time zone is read later, under the lock of the bookings: one may be made before these are used.
        let prices = tx.sealed.price_list(&tx.profile);
        let conditions = Conditions { profile: tx.profile.clone(), prices, members, erased, clock: None };
        tx.commit().await.map(|()| (SecretSeed(secret), conditions))
    }
}

async fn reports(
    node: &NodeHandle,
    rides: Vec<RideId>,
) -> std::result::Result<BTreeMap<RideId, RideReport>, NodeError> {
    let mut reports = BTreeMap::new();
    for ride in rides {
        reports.extend(report(node, ride).await?.map(|report| (ride, report)));
    }
    Ok(reports)
}

/// None if the node does not know the ride, or is a restored copy that cannot know its ending.
pub(super) async fn report(
    node: &NodeHandle,
    ride: RideId,
) -> std::result::Result<Option<RideReport>, NodeError> {
    let Some(view) = node.ride(ride).await?.filter(|view| view.state != RideState::Unknown) else {
        return Ok(None);
    };
    let driver = node.vouched(ride).await?.map(|vouched| vouched.identity);
    Ok(Some(RideReport { view, driver }))
}
