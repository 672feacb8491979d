//! Two programs correct how their ride has ended.

use std::assert_matches;

use hailmesh_sdk::Error;
use hailmesh_sdk::node::{
    Action, Correction, FareBasis, NoteCommand, PaymentMethod, PossibleAction, TaximeterReading,
};
use hailmesh_sdk::prelude::*;
use tokio::time::sleep;

use crate::{Outcome, agreed, alone_in_a_city, board, get_car, place, trip};

fn sum(minor: u64) -> Amount {
    Amount::from_minor(minor).unwrap()
}

/// A ride whose bill both sides have signed, and its total.
async fn paid(network: &Network) -> Result<(Job, Ride, u64), Error> {
    let car = Driver::at(place(0.0)).start(network).await?;
    let ride = get_car(&Rider::at(place(0.0)).start(network).await?, "a", trip()).await?;
    let job = car.next_job().await?;
    board(&job, &ride).await?;
    job.complete().await?;
    let total = ride.pay().await?.total.amount.minor();
    job.ended().await?;
    Ok((job, ride, total))
}

/// A ride by the taximeter whose passenger is on board.
async fn by_taximeter(city: &OpenCity) -> Result<(Job, Ride), Error> {
    let car = Driver::at(place(0.0)).taximeter().start(&city.network()).await?;
    let rider = Rider::at(place(0.0)).start(&city.network()).await?;
    let ride = get_car(&rider, "a", trip().allow_taximeter(true)).await?;
    let job = car.next_job().await?;
    board(&job, &ride).await?;
    Ok((job, ride))
}

#[tokio::test]
async fn a_riders_node_agrees_to_less_and_both_receipts_prove_the_corrected_sum() -> Outcome {
    let (job, ride, billed) = paid(&Network::local().await?).await?;
    assert!(job.details().await?.actions.contains(&PossibleAction::Correct));
    assert!(!job.ended().await?.is_corrected);
    let less = sum(billed - 100);
    job.correct(Correction::new(less)).await?;
    assert_eq!(job.correction_answered().await?.signed.map(|ending| ending.total), Some(less));

    for (ending, details) in
        [(job.ended().await?, job.details().await?), (ride.ended().await?, ride.details().await?)]
    {
        assert_eq!(
            details.fare.map(|fare| (fare.basis, fare.sum)),
            Some((FareBasis::Correction, ending.signed))
        );
        let receipt = ending.receipt.ok_or("no receipt")?;
        assert!(ending.is_corrected && receipt.is_corrected && receipt.is_signed);
        assert_eq!((receipt.total.amount, receipt.facts.total), (less, Some(sum(billed))));
        let file = hailmesh_node::wire::CorrectionProof::decode(&receipt.correction.ok_or("no file")?)?;
        assert_eq!(file.verify(&receipt.facts)?.signed.map(|ending| ending.total), Some(less));
    }
    assert_eq!(ride.pay().await?.total.amount, less);
    Ok(())
}

/// In a city two nodes are connected only if one has dialled the other, and no relay keeps mail.
#[test]
fn a_correction_of_the_last_hour_reaches_a_driver_with_a_new_key() {
    let town = City::grid().drivers(0).riders_per_hour(0.0).loss(0.0).minutes(24 * 60);
    for restarts_rider in [false, true] {
        let report = OpenCity::run(&town, async |city| {
            let network = city.network();
            let start_rider = async || Rider::at(place(0.0)).home("rider").start(&network).await;
            let car = Driver::at(place(0.0)).start(&network).await?;
            let mut ride = get_car(&start_rider().await?, "a", trip()).await?;
            let job = car.next_job().await?;
            board(&job, &ride).await?;
            job.complete().await?;
            let less = sum(ride.pay().await?.total.amount.minor() - 100);
            job.ended().await?;
            if restarts_rider {
                city.crash(&ride).await;
                car.go_online().await?;
            } else {
                car.go_offline().await?;
            }
            sleep(Duration::from_hours(23)).await;
            if restarts_rider {
                ride = start_rider().await?.ride(ride.id()).await?.ok_or("the ride is lost")?;
            }
            ride.correct(Correction::new(less)).await?;
            sleep(Duration::from_mins(4)).await;
            assert_eq!(job.details().await?.corrections.asked.map(|ending| ending.total), Some(less));
            Ok(())
        });
        report.assert_sound();
    }
}

#[test]
fn paying_again_signs_no_proposal_and_the_rider_declines_or_accepts_it() {
    alone_in_a_city(async |city| {
        let (job, ride, billed) = paid(&city.network()).await?;
        let with_toll = Correction::new(sum(billed)).with_extras(sum(100));
        for correction in [Correction::new(sum(billed + 500)), with_toll] {
            job.correct(correction).await?;
            let asked = ride.correction_asked().await?;
            assert_eq!(ride.pay().await?.total.amount, sum(billed));
            assert_eq!(ride.details().await?.corrections.asked, Some(asked));
            ride.decline_correction().await?;
            assert_eq!(job.correction_answered().await?.signed, None);
        }
        let more = sum(billed + 200);
        job.correct(Correction::new(more)).await?;
        assert_eq!(job.ended().await?.claimed.map(|claim| claim.amount), Some(more));
        ride.correction_asked().await?;
        assert!(ride.accept_correction(sum(billed + 500)).await.is_err());
        ride.accept_correction(more).await?;
        job.correction_answered().await?;
        assert_eq!(job.receipt().await?.total.amount, more);
        Ok(())
    });
}

#[test]
fn paying_signs_a_lowered_claim_but_no_raised_one_even_below_the_estimate() {
    alone_in_a_city(async |city| {
        let (job, ride) = by_taximeter(&city).await?;
        let estimate = ride.details().await?.fare.ok_or("no fare")?;
        assert_eq!(estimate.basis, FareBasis::Estimate);
        let billed = estimate.sum.ok_or("no estimate")?.amount.minor() - 200;
        job.complete_by_taximeter(TaximeterReading::new(sum(billed)), Completion::default()).await?;
        job.ended().await?;

        job.correct(Correction::new(sum(billed + 100))).await?;
        ride.correction_asked().await?;
        assert_matches!(ride.pay().await, Err(Error::Bill(bill)) if bill.amount == sum(billed + 100));
        ride.decline_correction().await?;
        job.correction_answered().await?;

        job.correct(Correction::new(sum(billed - 100))).await?;
        ride.correction_asked().await?;
        assert_eq!(ride.pay().await?.total.amount, sum(billed - 100));
        Ok(())
    });
}

#[test]
fn a_proposal_does_not_turn_a_fee_for_cancelling_into_a_signed_fare() {
    alone_in_a_city(async |city| {
        let (job, ride) = agreed(&city.network()).await?;
        job.arrive().await?;
        sleep(Duration::from_mins(6)).await;
        let code = ride.view().await?.boarding_secret.ok_or("no code")?.0;
        city.cut(&job);
        job.board(code).await?;
        ride.cancel().await?;
        let fee = ride.ended().await?.signed.ok_or("no fee")?;
        job.complete().await?;
        city.heal(&job);
        job.ended().await?;
        let more = sum(5_000);
        job.sure().correct(Correction::new(more)).await?;
        ride.correction_asked().await?;
        let view = ride.view().await?;
        assert_eq!((view.state, view.signed, view.conceded), (RideState::Completed, false, Some(fee.amount)));
        assert_matches!(ride.pay().await, Err(Error::Bill(bill)) if bill.amount == more);
        Ok(())
    });
}

#[test]
fn a_driver_agrees_that_no_ride_took_place() {
    alone_in_a_city(async |city| {
        let (job, ride, _) = paid(&city.network()).await?;
        ride.correct(Correction::new(Amount::ZERO).took_place(false)).await?;
        assert!(!job.correction_asked().await?.took_place);
        job.accept_correction(Amount::ZERO).await?;
        ride.correction_answered().await?;
        for ending in [job.ended().await?, ride.ended().await?] {
            assert_eq!((ending.state, ending.signed, ending.claimed), (RideState::Cancelled, None, None));
            assert!(ending.is_corrected && ending.receipt.is_none());
        }
        Ok(())
    });
}

#[test]
fn a_driver_corrects_the_record_of_a_payment() {
    alone_in_a_city(async |city| {
        let (job, _ride, billed) = paid(&city.network()).await?;
        let mistyped = NoteCommand::Paid(job.id(), sum(100 * billed), PaymentMethod::Cash);
        city.drivers()[0].node().execute(Action::from(mistyped).confirmed()).await?;
        job.correct_payment(sum(billed), PaymentMethod::Cash).await?;
        assert_eq!(job.account().await?.unwrap().paid().map(|paid| paid.amount), Some(sum(billed)));
        Ok(())
    });
}

#[test]
fn a_story_tells_of_a_taximeters_bill_and_of_its_correction() {
    alone_in_a_city(async |city| {
        let (job, ride) = by_taximeter(&city).await?;
        let mistyped = TaximeterReading::new(sum(2_830)).confirmed();
        job.complete_by_taximeter(mistyped, Completion::default()).await?;
        ride.accept_bill(ride.billed().await?.amount).await?;
        job.ended().await?;
        job.correct(Correction::new(sum(1_830))).await?;
        job.correction_answered().await?;
        job.correct_payment(sum(1_830), PaymentMethod::Cash).await?;

        let story = city.story(&job, job.id());
        let steps = ["sends a bill", "28.30", "proposes a correction", "18.30", "corrects the payment"];
        assert!(
            steps.iter().try_fold(story.as_str(), |rest, step| Some(rest.split_once(step)?.1)).is_some(),
            "{story}"
        );
        Ok(())
    });
}
