//! `hailmesh ride correct`, the answers to a correction, and actions about one of a ride's other cars.

use std::io::{self, IsTerminal as _};

use hailmesh_api::schemas::{CorrectedPaymentJson, Money, OtherCarJson, PaymentJson};
use hailmesh_market::FareBasis;
use hailmesh_wire::{MovementKind, PaymentMethod};
use serde_json::json;

use super::payment;
use super::prompt::confirm;
use super::ride_action::{details, post, print_step};
use super::ride_words::{called, corrections, other_car};
use super::select_ride::{self, SelectedRide};
use super::sums::sum_for;
use crate::cli::correct::{CarArg, CorrectArgs};
use crate::exit::Failure;
use crate::homes::Homes;
use crate::output::{self, Output};

/// A correction, or another car's claim, that waits for this user's yes.
pub(super) struct Question {
    car: Option<OtherCarJson>,
    total: Money,
    text: String,
}

pub(super) async fn run(homes: &Homes, args: &CorrectArgs, out: Output) -> Result<(), Failure> {
    let action = if args.total.is_none() && !args.no_ride { "correct-payment" } else { "correct" };
    let found = select_ride::find(homes, args.ride.ride.as_deref(), action).await?;
    let sum =
        |flag, text: &Option<String>| text.as_ref().map(|text| sum_for(flag, text, &found.ride)).transpose();
    let (amount, refunded) = (sum("--paid", &args.paid)?, sum("--refunded", &args.refunded)?);
    let corrects_payment = amount.or(refunded).is_some();
    if args.total.is_some() || args.no_ride {
        let mut query = vec![format!("total={}", sum("--total", &args.total)?.unwrap_or(0))];
        query.extend(sum("--extra", &args.extra)?.map(|extra| format!("extra={extra}")));
        query.extend((args.no_ride || args.took_place).then(|| format!("took_place={}", args.took_place)));
        query.extend(args.sure.then(|| "sure=true".to_owned()));
        let car = car_of(&found, &args.car).await?;
        // One command prints one document, which is the payment's if it has both.
        let out = Some(out).filter(|out| !out.json || !corrects_payment);
        act(&found, "correct", query, car.as_ref(), out).await?;
    }
    if !corrects_payment {
        return Ok(());
    }
    let kind = if amount.is_some() { MovementKind::Payment } else { MovementKind::Refund };
    let account = found.node.get::<PaymentJson>(&found.path("payment")).await?.account;
    let recorded = account.and_then(|it| it.movements.into_iter().rfind(|it| it.kind == kind.name())?.method);
    let method = args.method.clone().or(recorded).unwrap_or_else(|| PaymentMethod::Cash.name().to_owned());
    let corrected = CorrectedPaymentJson { method, amount, refunded };
    payment::print(&found, &payment::post(&found, "correct-payment", &corrected, args.sure).await?, out)
}

/// What `accept` would answer, unless that is a request, a bill or the shown car's claim.
pub(super) async fn question(found: &SelectedRide, car: &CarArg) -> Result<Option<Question>, Failure> {
    let car = car_of(found, car).await?;
    let correction = match &car {
        Some(car) => car.correction.clone(),
        None => details(&found.node, &found.ride.ride_id).await?.correction,
    };
    if let Some(asked) = &correction.asked {
        return Ok(Some(Question {
            car,
            total: asked.total.clone(),
            text: corrections(&correction).join("; "),
        }));
    }
    let Some(car) = car else { return Ok(None) };
    let claim = car.price.sum.clone().filter(|_| car.price.basis == FareBasis::Claim.name());
    let total = claim.ok_or_else(|| Failure::failed(format!("car {} asks for nothing", car.name)))?;
    Ok(Some(Question {
        text: format!("car {} claims {}", car.name, output::money(&total)),
        car: Some(car),
        total,
    }))
}

/// The user names the total that it has seen, or says yes to it at the terminal.
pub(super) async fn accept(
    found: &SelectedRide,
    question: &Question,
    total: Option<&str>,
    out: Output,
) -> Result<(), Failure> {
    let total = match total {
        Some(text) => sum_for("--total", text, &found.ride)?,
        None if io::stdin().is_terminal() && confirm(&format!("{}; sign that?", question.text))? => {
            question.total.amount
        }
        None => {
            let sum = output::money(&question.total).replace(' ', "");
            return Err(Failure::usage(format!("{}: to accept that, add --total {sum}", question.text)));
        }
    };
    act(found, "accept", vec![format!("total={total}")], question.car.as_ref(), Some(out)).await
}

/// Sends an answer without a sum, about the ride's own car or another one.
pub(super) async fn answer(
    found: &SelectedRide,
    action: &str,
    car: &CarArg,
    out: Output,
) -> Result<(), Failure> {
    act(found, action, Vec::new(), car_of(found, car).await?.as_ref(), Some(out)).await
}

/// Sends an action, and prints what has become of the ride and of that car.
async fn act(
    found: &SelectedRide,
    action: &str,
    mut query: Vec<String>,
    car: Option<&OtherCarJson>,
    out: Option<Output>,
) -> Result<(), Failure> {
    query.extend(car.map(|car| format!("car={}", car.agreement)));
    let path = if query.is_empty() { action.to_owned() } else { format!("{action}?{}", query.join("&")) };
    let after = post(found, &path, &json!({})).await?;
    let Some(out) = out else { return Ok(()) };
    print_step(found, &path, &after, out).await?;
    if car.is_some() {
        for car in details(&found.node, &found.ride.ride_id).await?.other_cars {
            out.remark(format!("other car: {}", other_car(&car, called(&after.summary))));
        }
    }
    Ok(())
}

/// The other car that `--car` names.
async fn car_of(found: &SelectedRide, flag: &CarArg) -> Result<Option<OtherCarJson>, Failure> {
    let Some(given) = &flag.car else { return Ok(None) };
    let plain = |text: &str| text.chars().filter(|c| c.is_alphanumeric()).collect::<String>().to_lowercase();
    let is_meant = |car: &OtherCarJson| {
        let plate = car.vehicle.as_ref().map(|vehicle| &vehicle.plate);
        [&car.name, &car.agreement].into_iter().chain(plate).any(|name| plain(name) == plain(given))
    };
    let cars = details(&found.node, &found.ride.ride_id).await?.other_cars;
    let unknown = || {
        Failure::usage(format!(
            "--car {}: ride {} has no such other car",
            output::theirs(given),
            called(&found.ride)
        ))
        .hint("`hailmesh ride show` lists the other cars; the car that the ride shows needs no --car")
    };
    cars.into_iter().rfind(is_meant).map(Some).ok_or_else(unknown)
}
