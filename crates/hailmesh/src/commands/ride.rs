//! `hailmesh ride`.

use std::collections::BTreeMap;
use std::io::{self, IsTerminal as _};

use hailmesh_api::schemas::{
    BoardJson, CompleteJson, CounterJson, DisputeJson, DoneJson, EnRouteJson, ListedRideJson,
    ListedRidesJson, RateJson, RideJson, RideSummary,
};
use hailmesh_types::{Money, Place, Role};
use hailmesh_wire::RideState;
use serde::Serialize;
use serde_json::json;

use super::here::position;
use super::prompt::{ask, confirm};
use super::ride_action::{details, post, post_sum, print_step};
use super::ride_words::{balance, called, cost, is_confirmed, next_step, objections, row_of, state};
use super::select_ride::{self, SelectedRide};
use super::sums::{agree_to_fee, sum_for};
use super::{booking, change, correct, itinerary, late_car, notes, payment, receipt, request, show};
use crate::cli::itinerary::OrderArgs;
use crate::cli::{ListArgs, RideCommand, RideIdArg};
use crate::client;
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

pub(super) async fn run(homes: &Homes, action: RideCommand, out: Output) -> Result<Exit, Failure> {
    let nothing = json!({});
    match action {
        RideCommand::Request { args, order } => {
            return match order.pickup_at {
                Some(time) => booking::rider::book(homes, &args, &order, time, out).await,
                None => request::run(homes, &args, &order, None, out).await,
            };
        }
        RideCommand::Hail(args) => {
            let order = OrderArgs { stops: args.stops, consent: args.consent, ..OrderArgs::default() };
            return request::run(homes, &args.request, &order, Some(args.sticker), out).await;
        }
        RideCommand::Complain(args) => super::drivers::complain(homes, args, out).await?,
        RideCommand::Change(args) => return change::run(homes, &args, out).await,
        RideCommand::Continue(args) => return itinerary::pass_stop(homes, &args, out).await,
        RideCommand::PassengerText(args) => return itinerary::passenger_text(homes, &args, out).await,
        RideCommand::List(args) => list(&homes.or_fleet_or_car(&args.fleet), &args, out).await?,
        RideCommand::Show { ride, fleet } => {
            let found = select_ride::find(&homes.or_car(&fleet), ride.ride.as_deref(), "show").await?;
            show::run(&found, out).await?;
        }
        RideCommand::Watch(ride) => {
            return show::watch(select_ride::find(homes, ride.ride.as_deref(), "show").await?, out).await;
        }
        RideCommand::Receipt { ride, out: file, fleet } => {
            receipt::run(&homes.or_car(&fleet), &ride, file.as_deref(), out).await?;
        }
        RideCommand::Cancel { ride, fee } => cancel(homes, &ride, fee.as_deref(), out).await?,
        RideCommand::AllowFare { ride, fare } => late_car::allow_fare(homes, &ride, &fare, out).await?,
        RideCommand::Accept { ride, total, car } => {
            let action = if total.is_some() { select_ride::ACCEPT_SUM } else { "accept" };
            let found = select_ride::find(homes, ride.ride.as_deref(), action).await?;
            match correct::question(&found, &car).await? {
                Some(question) => correct::accept(&found, &question, total.as_deref(), out).await?,
                None => accept(homes, &found, total.as_deref(), out).await?,
            }
        }
        RideCommand::Correct(args) => correct::run(homes, &args, out).await?,
        RideCommand::Decline { ride, car } => {
            let found = select_ride::find(homes, ride.ride.as_deref(), "decline").await?;
            if let Some((found, change)) = change::waiting(homes, &found).await? {
                return change::answer(&found, &change, "decline", out).await.map(|()| Exit::Ok);
            }
            correct::answer(&found, "decline", &car, out).await?;
            if found.ride.role() == Some(Role::Rider) && found.ride.is_open() && car.car.is_none() {
                out.remark("the driver may send another bill; `hailmesh ride end` ends the ride without it");
            }
        }
        RideCommand::Counter { ride, fare } => counter(homes, &ride, &fare, out).await?,
        RideCommand::EnRoute { ride, eta } => {
            let eta_ms = eta
                .map(|eta| u32::try_from(eta.as_millis()))
                .transpose()
                .map_err(|_| Failure::usage("--eta: expected at most two hours"))?;
            act(homes, &ride, "en-route", &EnRouteJson { eta_ms }, out).await?;
        }
        RideCommand::Arrive(ride) => arrive(homes, &ride, out).await?,
        RideCommand::Share { ride, at, off } => share(homes, &ride, at.filter(|_| !off), out).await?,
        RideCommand::Board { ride, code } => {
            let is_code = |word: &String| word.len() == 6 && word.bytes().all(|byte| byte.is_ascii_digit());
            let (ride, code) = match (ride.ride, code) {
                (ride, Some(code)) => (ride, code),
                // No ride's name or id begins with six digits.
                (Some(word), None) if is_code(&word) => (None, word),
                (ride, None) => (ride, ask_code()?),
            };
            let ride = RideIdArg { ride };
            act(homes, &ride, "board", &BoardJson { code }, out).await?;
        }
        RideCommand::BoardUnconfirmed(ride) => act(homes, &ride, "board-unconfirmed", &nothing, out).await?,
        RideCommand::ConfirmBoarding { ride, car } => {
            let found = select_ride::find(homes, ride.ride.as_deref(), "confirm-boarding").await?;
            correct::answer(&found, "confirm-boarding", &car, out).await?;
        }
        RideCommand::DenyBoarding { ride, car } => {
            let found = select_ride::find(homes, ride.ride.as_deref(), "deny-boarding").await?;
            correct::answer(&found, "deny-boarding", &car, out).await?;
        }
        RideCommand::WithdrawBill(ride) => act(homes, &ride, "withdraw-bill", &nothing, out).await?,
        RideCommand::Complete { ride, distance, duration, extra, discount, reading } => {
            let ride_time_ms = duration
                .map(|span| u32::try_from(span.as_millis()))
                .transpose()
                .map_err(|_| Failure::usage("--duration: expected at most 12 hours"))?;
            let found = select_ride::find(homes, ride.ride.as_deref(), "complete").await?;
            let sum = |flag: &str, text: Option<String>| {
                text.map(|text| sum_for(flag, &text, &found.ride)).transpose()
            };
            let (extra, discount) = (sum("--extra", extra)?, sum("--discount", discount)?);
            let figures = CompleteJson { dist_m: distance, ride_time_ms, extra, discount };
            let meter = sum("--meter", reading.meter)?.map_or_default(|meter| format!("?meter={meter}"));
            let after = post_sum(&found, &format!("complete{meter}"), &figures, reading.sure).await?;
            print_step(&found, "complete", &after, out).await?;
        }
        RideCommand::Say(args) => notes::say(homes, args, out).await?,
        RideCommand::Pay(args) => payment::pay(homes, &args, out).await?,
        RideCommand::Paid(args) => payment::record(homes, "paid", &args, out).await?,
        RideCommand::Refund(args) => payment::record(homes, "refund", &args, out).await?,
        RideCommand::ConfirmRefund(args) => payment::confirm_refund(homes, &args, out).await?,
        RideCommand::End(ride) => act(homes, &ride, "end", &nothing, out).await?,
        RideCommand::NoShow(ride) => act(homes, &ride, "no-show", &nothing, out).await?,
        RideCommand::Dispute { ride, text } => {
            act(homes, &ride, "dispute", &DisputeJson { text }, out).await?;
        }
        RideCommand::Rate { ride, stars, text } => {
            act(homes, &ride, "rate", &RateJson { stars, text }, out).await?;
        }
    }
    Ok(Exit::Ok)
}

async fn list(homes: &Homes, args: &ListArgs, out: Output) -> Result<(), Failure> {
    // A driver and a rider may run on one machine: this lists the rides of both with their
    // role.
    let mut found = BTreeMap::new();
    let mut more = false;
    for (node, _) in client::running(homes).await? {
        let mut before = args.before.map(|ride| ride.to_string());
        loop {
            let mut query = vec![("limit", args.limit.to_string())];
            query.extend(before.take().map(|ride| ("before", ride)));
            let page: ListedRidesJson = node.query("/v1/rides", &query).await?;
            found.extend(page.items.into_iter().map(|ride| (ride.summary.ride_id.clone(), ride)));
            before = page.next;
            if !args.all || before.is_none() {
                more |= before.is_some();
                break;
            }
        }
    }
    // The id of a ride begins with its start time.
    let mut items: Vec<ListedRideJson> = found.into_values().rev().collect();
    let oldest = items.get(usize::from(args.limit) - 1).map(|ride| ride.summary.ride_id.clone());
    let mut next = oldest.filter(|_| more || items.len() > usize::from(args.limit));
    if args.all {
        next = None;
    } else if let Some(oldest) = &next {
        items.retain(|ride| ride.summary.ride_id >= *oldest || ride.summary.is_open());
    }
    if out.json {
        let mut page = ListedRidesJson::default();
        page.items = items;
        page.next = next;
        return out.document(&page);
    }
    if items.is_empty() {
        out.remark("no rides yet");
        return Ok(());
    }
    // A ride that has cost nothing needs no balance.
    let balance_of = |ride: &RideSummary| {
        let is_free = ride.cost.as_ref().is_some_and(|cost| cost.amount == 0);
        balance(ride).filter(|words| !is_free || words != "settled")
    };
    let has_balances = items.iter().any(|ride| balance_of(&ride.summary).is_some());
    let has_cars = items.iter().any(|ride| ride.car.is_some());
    let row = |ride: &ListedRideJson| {
        let mut row = row_of(&ride.summary, cost(&ride.summary, ride.price.as_ref()));
        if has_cars {
            row.insert(1, ride.car.clone().unwrap_or_default());
        }
        row.extend(balance_of(&ride.summary));
        row
    };
    let mut columns = vec!["RIDE", "ROLE", "STATE", "COST", "SINCE"];
    if has_cars {
        columns.insert(1, "CAR");
    }
    columns.extend(has_balances.then_some("BALANCE"));
    out.table(&columns, items.iter().map(row).collect())?;
    if let Some(next) = next {
        let car = args.fleet.car.as_ref().map_or_default(|car| format!(" --car {car}"));
        out.remark(format!("for older rides: hailmesh ride list{car} --before {next} (or --all)"));
    }
    Ok(())
}

/// Reports the arrival. A driver at a terminal is asked first if its last position is far from the pickup.
async fn arrive(homes: &Homes, ride: &RideIdArg, out: Output) -> Result<(), Failure> {
    let found = select_ride::find(homes, ride.ride.as_deref(), "arrive").await?;
    if let Some(away_m) = details(&found.node, &found.ride.ride_id).await?.pickup_away_m {
        let doubt = format!(
            "your last position is {} from the pickup, and waiting counts only once the car is there",
            output::distance(away_m.into())
        );
        if !io::stdin().is_terminal() {
            out.remark(doubt);
        } else if !confirm(&format!("{doubt}; report the arrival all the same?"))? {
            return Err(Failure::failed("no arrival is reported"));
        }
    }
    act_on(&found, "arrive", &json!({}), out).await
}

/// Does an action on a ride and prints the new state.
async fn act(
    homes: &Homes,
    ride: &RideIdArg,
    action: &str,
    body: &impl Serialize,
    out: Output,
) -> Result<(), Failure> {
    act_on(&select_ride::find(homes, ride.ride.as_deref(), action).await?, action, body, out).await
}

async fn act_on(
    found: &SelectedRide,
    action: &str,
    body: &impl Serialize,
    out: Output,
) -> Result<(), Failure> {
    print_step(found, action, &post(found, action, body).await?, out).await
}

/// Accepts a request, a change, a final fare or a claim. A rider without a terminal names the sum that it has
/// seen.
async fn accept(
    homes: &Homes,
    found: &SelectedRide,
    total: Option<&str>,
    out: Output,
) -> Result<(), Failure> {
    if let Some((found, change)) = change::waiting(homes, found).await? {
        return change::accept(&found, &change, total, out).await;
    }
    let before: RideJson = found.node.get(&format!("/v1/rides/{}", found.ride.ride_id)).await?;
    let mut action = "accept".to_owned();
    let claim = before.summary.claimed.as_ref();
    if let Some(bill) = claim.or(before.total.as_ref()).filter(|_| before.summary.role() == Some(Role::Rider))
    {
        let Some(total) = total else {
            if !io::stdin().is_terminal() {
                let (sum, what) = (output::money(bill), if claim.is_some() { "claims" } else { "asks" });
                return Err(Failure::usage(format!(
                    "the driver {what} {sum}: to accept that, add --total {}",
                    sum.replace(' ', "")
                )));
            }
            let is_more =
                before.taximeter || before.account.as_ref().is_none_or(|account| account.excess.is_some());
            if is_more || claim.is_some() {
                let objections = objections(&before, &details(&found.node, &found.ride.ride_id).await?);
                let car = before.vehicle.as_ref().filter(|car| !car.plate.is_empty());
                let car = car.map_or_default(|car| format!(" for car {}", output::theirs(&car.plate)));
                let question = format!("pay {}{car}?", output::money(bill));
                if !confirm(&[objections, vec![question]].concat().join("; "))? {
                    let command = if claim.is_some() { "dispute" } else { "decline" };
                    return Err(Failure::failed("the bill is not accepted")
                        .hint(format!("`hailmesh ride {command}` tells the driver")));
                }
            }
            action = format!("accept?total={}", bill.amount);
            return act_on(found, &action, &json!({}), out).await;
        };
        let total = Money::read(total, bill.currency.parse().ok())
            .map_err(|error| Failure::usage(error.to_string()))?;
        if total.currency.as_str() != bill.currency {
            return Err(Failure::usage(format!("--total {total}: the bill is in {}", bill.currency)));
        }
        action = format!("accept?total={}", total.amount.minor());
    } else if before.summary.role() == Some(Role::Rider) {
        let ride = &before.summary;
        let failure = Failure::failed(if is_confirmed(ride) {
            "the driver has not proposed a final fare yet".to_owned()
        } else {
            format!("ride {} is {}: no request or fare waits for an answer", called(ride), state(ride))
        });
        return Err(match next_step(&before) {
            Some(next) => failure.hint(next),
            None => failure,
        });
    }
    act_on(found, &action, &json!({}), out).await
}

/// Proposes another fare, in the currency of the tariff.
async fn counter(homes: &Homes, ride: &RideIdArg, fare: &str, out: Output) -> Result<(), Failure> {
    let found = select_ride::find(homes, ride.ride.as_deref(), "counter").await?;
    let before: RideJson = found.node.get(&format!("/v1/rides/{}", found.ride.ride_id)).await?;
    let Some(wanted) = &before.wanted else {
        let ride = &before.summary;
        let failure =
            Failure::failed(format!("ride {} is {}: nobody waits for a fare", called(ride), state(ride)));
        return Err(match next_step(&before) {
            Some(next) => failure.hint(next),
            None => failure,
        });
    };
    let currency = wanted.tariff_fare.currency.parse().ok();
    let named = Money::read(fare, currency).map_err(|error| Failure::usage(error.to_string()))?;
    if currency.is_some_and(|currency| currency != named.currency) {
        return Err(Failure::usage(format!("{named}: your tariff is in another currency")));
    }
    let after = post(&found, "counter", &CounterJson { fare: named.amount.minor() }).await?;
    if out.json {
        return out.document(&after);
    }
    out.line(format!("you have proposed {named}; if the rider agrees, the ride is confirmed"))
}

async fn cancel(homes: &Homes, ride: &RideIdArg, agreed: Option<&str>, out: Output) -> Result<(), Failure> {
    let found = select_ride::find(homes, ride.ride.as_deref(), "cancel").await?;
    let before: RideJson = found.node.get(&format!("/v1/rides/{}", found.ride.ride_id)).await?;
    let may_cancel =
        details(&found.node, &found.ride.ride_id).await?.actions.iter().any(|action| action == "cancel");
    if before.summary.state() == Some(RideState::InProgress) && !may_cancel {
        let text = format!("ride {} is in progress: it can no longer be cancelled", called(&before.summary));
        return Err(Failure::failed(text).hint(
            "the driver can complete it with a discount; `hailmesh ride end` ends it without the other side, \
             and the driver still claims the fare; `hailmesh ride deny-boarding` takes a wrong `confirm-boarding` back",
        ));
    }
    let fee = agree_to_fee(before.cancel_fee.as_ref(), agreed).map_err(|failure| {
        if before.summary.state() == Some(RideState::Arrived) {
            failure.hint(
                "if no car is there, say so first, and cancelling is free: \
                 `hailmesh ride dispute --text \"no car is here\"`",
            )
        } else {
            failure
        }
    })?;
    let after: RideJson = post(&found, &format!("cancel?fee={fee}"), &json!({})).await?;
    if out.json {
        return out.document(&after);
    }
    if before.summary.role() == Some(Role::Rider) && before.summary.state() == Some(RideState::Requested) {
        return out.line("your node has stopped looking for a car; you owe nothing");
    }
    let cost = after.summary.cost.as_ref().map_or_default(|cost| match cost.amount {
        0 => ", and costs nothing".to_owned(),
        _ => format!(", and costs {}", output::money(cost)),
    });
    out.line(format!("ride {} is {}{cost}", called(&after.summary), state(&after.summary)))
}

/// Shows the rider's position to the driver, or stops doing so without a position.
async fn share(homes: &Homes, ride: &RideIdArg, at: Option<Place>, out: Output) -> Result<(), Failure> {
    let SelectedRide { node, ride, .. } = select_ride::find(homes, ride.ride.as_deref(), "share").await?;
    let _: DoneJson = match at {
        Some(at) => node.put("/v1/position", &position(at, Some(true))).await?,
        None => node.delete("/v1/position").await?,
    };
    let after: RideJson = node.get(&format!("/v1/rides/{}", ride.ride_id)).await?;
    if out.json {
        return out.document(&after);
    }
    out.line(format!(
        "ride {}: the driver {}",
        called(&ride),
        match (at, after.sharing) {
            (Some(_), true) => "sees where the rider is",
            (Some(_), false) => "will see where the rider is once the ride is confirmed",
            (None, _) => "gets no further positions",
        }
    ))
}

fn ask_code() -> Result<String, Failure> {
    if !io::stdin().is_terminal() {
        return Err(Failure::usage("add --code CODE, the six digits that the rider tells you"));
    }
    ask("boarding code of the rider: ")
}
