//! A taxi company's backend with planted bugs. Three cars carry simulated riders, and the taxi company pays each signed fare out.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;
use hailmesh_sdk::{Error, node::BoardingRefusal, prelude::*};

use super::database::Database;
use super::{assert_found, assert_passes};
use crate::{Outcome, place};

const CARS: u32 = 3;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Bug {
    CursorIsStoredFirst,
    PayoutAndMarkAreTwoTransactions,
    OnlyWatchedEndingsArePaid,
    JobBeginsAnewAfterRestart,
    JobIsSentToTerminalOnce,
    UnreachableRiderIsAnError,
}

#[derive(Default)]
struct Tables {
    cursors: BTreeMap<u32, u64>,
    sent_to_terminal: BTreeSet<RideId>,
    is_paid: BTreeSet<RideId>,
    payouts: Vec<(RideId, Money)>,
}

#[derive(Clone)]
struct Firm {
    bug: Option<Bug>,
    db: Database<Tables>,
    people: OpenCity,
}

impl Firm {
    fn has(&self, bug: Bug) -> bool {
        self.bug == Some(bug)
    }

    async fn run(self, network: Network) -> Result<(), Error> {
        try_join_all((0..CARS).map(|number| self.run_car(&network, number))).await.map(drop)
    }

    async fn run_car(&self, network: &Network, number: u32) -> Result<(), Error> {
        let options = Driver::at(place(0.008 * f64::from(number))).home(format!("car-{number}"));
        let car = options.set("policy.pickup_max_ms", 300_000).start(network).await?;
        futures::try_join!(self.work(&car), self.follow(&car, number)).map(drop)
    }

    async fn work(&self, car: &Driver) -> Result<(), Error> {
        loop {
            let job = car.next_job().await?;
            let is_new = self.db.commit(|db| db.sent_to_terminal.insert(job.id())).await;
            if is_new || !self.has(Bug::JobIsSentToTerminalOnce) {
                match self.serve(&job).await {
                    // The rider has cancelled.
                    Err(_) if job.view().await?.state.is_over() => {}
                    served => served?,
                }
            }
            let signed = job.ended().await?.signed;
            if let Some(sum) = signed.filter(|_| self.has(Bug::OnlyWatchedEndingsArePaid)) {
                self.pay_out(job.id(), sum).await;
            }
            car.go_online().await?;
        }
    }

    /// Takes a job from whichever step it has reached to its bill.
    async fn serve(&self, job: &Job) -> Result<(), Error> {
        if job.view().await?.state == RideState::EnRoute || self.has(Bug::JobBeginsAnewAfterRestart) {
            self.people.drive(job, job.pickup().await?).await;
            job.arrive().await?;
        }
        if job.view().await?.state == RideState::Arrived {
            let code = self.people.passenger(job).await?.code;
            while let Err(error) = job.board(&code).await {
                let is_unreachable =
                    matches!(error, Error::Boarding(BoardingRefusal::RiderUnreachable) | Error::Timeout(_));
                if !is_unreachable || self.has(Bug::UnreachableRiderIsAnError) {
                    return Err(error);
                }
            }
        }
        if job.view().await?.total.is_some() {
            return Ok(());
        }
        let route = loop {
            match job.route().await {
                Err(Error::Timeout(_)) => {}
                route => break route?,
            }
        };
        for place in &route {
            self.people.drive(job, *place).await;
        }
        job.complete_with(Completion { dist_m: route.is_empty().then_some(1_000), ..Completion::default() })
            .await
    }

    async fn follow(&self, car: &Driver, number: u32) -> Result<(), Error> {
        while !self.has(Bug::OnlyWatchedEndingsArePaid) {
            let cursor = self.db.read().cursors.get(&number).copied().unwrap_or(0);
            let page = car.feed(cursor).await?;
            if self.has(Bug::CursorIsStoredFirst) {
                self.db.commit(|db| db.cursors.insert(number, page.next)).await;
            }
            for (ride, sum) in page.entries.iter().filter_map(|entry| Some((entry.ride, entry.signed?))) {
                self.pay_out(ride, sum).await;
            }
            self.db.commit(|db| db.cursors.insert(number, page.next)).await;
        }
        Ok(())
    }

    async fn pay_out(&self, ride: RideId, sum: Money) {
        if self.db.read().is_paid.contains(&ride) {
            return;
        }
        let is_split = self.has(Bug::PayoutAndMarkAreTwoTransactions);
        if is_split {
            self.db.commit(|db| db.payouts.push((ride, sum))).await;
        }
        let finish = |db: &mut Tables| {
            db.payouts.extend((!is_split).then_some((ride, sum)));
            db.is_paid.insert(ride);
        };
        self.db.commit(finish).await;
    }
}

/// No message is lost, so that only a fault makes a rider unreachable.
fn city() -> City {
    City::grid().drivers(4).riders_per_hour(60.0).minutes(30).loss(0.0)
}

async fn a_shift(city: OpenCity, bug: Option<Bug>) -> Outcome {
    let firm = Firm { bug, db: Database::default(), people: city.clone() };
    let db = firm.db.clone();
    city.program(move |network| firm.clone().run(network));
    city.until_end().await;
    let mut signed = Vec::new();
    for car in city.drivers() {
        for job in car.jobs().await? {
            let has_ended = tokio::time::timeout(Duration::from_mins(20), job.ended()).await;
            signed
                .extend(has_ended.map_err(|_| "a job is never finished")??.signed.map(|sum| (job.id(), sum)));
        }
    }
    tokio::time::sleep(Duration::from_secs(1)).await;
    let paid = db.read().payouts.clone();
    let is_paid_once = paid.len() == signed.len() && signed.iter().all(|fare| paid.contains(fare));
    assert!(is_paid_once, "{} payouts for {} signed fares", paid.len(), signed.len());
    Ok(())
}

fn is_found(bug: Bug, assertion: &str) {
    assert_found(&city(), assertion, async |city| a_shift(city, Some(bug)).await);
}

#[test]
fn the_right_fleet_passes() {
    assert_passes(&city(), async |city| a_shift(city, None).await);
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_cursor_that_is_stored_too_early_is_found() {
    is_found(Bug::CursorIsStoredFirst, "payouts for");
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_payout_in_two_transactions_is_found() {
    is_found(Bug::PayoutAndMarkAreTwoTransactions, "payouts for");
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn an_ending_that_nobody_has_watched_is_found() {
    is_found(Bug::OnlyWatchedEndingsArePaid, "payouts for");
}

#[test]
fn a_job_that_begins_anew_is_found() {
    is_found(Bug::JobBeginsAnewAfterRestart, "the program has returned an error");
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_job_that_is_not_sent_again_is_found() {
    is_found(Bug::JobIsSentToTerminalOnce, "a job is never finished");
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn a_code_that_is_not_entered_again_is_found() {
    is_found(Bug::UnreachableRiderIsAnError, "the program has returned an error");
}
