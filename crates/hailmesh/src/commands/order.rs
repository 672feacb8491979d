//! `hailmesh order`: orders that the node looks after, and its feed.

use hailmesh_api::schemas::{FeedEntryJson, FeedJson, OrderJson, OrderRequestJson, OrdersJson, RideJson};
use hailmesh_types::Money;
use serde_json::json;

use super::late_car;
use super::request::{asked, find, name_passenger};
use super::ride_words::{called, eta, vehicle};
use crate::cli::order::{OrderCommand, PlaceArgs};
use crate::client::{self, Client, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output, one_line};

pub(super) async fn run(homes: &Homes, command: OrderCommand, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Rider, out).await?;
    match command {
        OrderCommand::Place(args) => show(&place(&node, *args, out).await?, out),
        OrderCommand::Show(order) => show(&node.get(&path(&order.key)).await?, out),
        OrderCommand::List => list(&node.get("/v1/orders").await?, out),
        OrderCommand::Cancel { order, fee } => show(&cancel(&node, &order.key, fee).await?, out),
        OrderCommand::Feed { after, feed_id } => follow(&node, after, feed_id, out).await,
    }?;
    Ok(Exit::Ok)
}

fn path(key: &str) -> String {
    format!("/v1/orders/{key}")
}

async fn place(node: &Client, args: PlaceArgs, out: Output) -> Result<OrderJson, Failure> {
    let mut trip = find(node, asked(&args.trip)?, &args.stops, out).await?.request();
    name_passenger(&mut trip, &args.person);
    trip.allow_taximeter = args.consent.allow_taximeter;
    trip.driver = args.driver.map(|key| key.to_string());
    trip.only_drivers = args.only_driver.iter().map(ToString::to_string).collect();
    trip.max_fare = args.max_fare.map(|limit| limit.amount.minor());
    trip.currency = args.max_fare.map(|limit| limit.currency.to_string());
    trip.note = args.note.unwrap_or_default();
    let deadline_ms = args.deadline.and_then(|time| time.as_millis().try_into().ok());
    node.put(&path(&args.order.key), &OrderRequestJson { trip, deadline_ms, personal: None }).await
}

async fn cancel(node: &Client, key: &str, fee: Option<Money>) -> Result<OrderJson, Failure> {
    // The node must also hear of a key that it does not know yet.
    let order: Option<OrderJson> = node.get(&path(key)).await.ok();
    let due = order.and_then(|order| order.ride?.cancel_fee);
    let is_in_currency =
        |fee: &Money| due.as_ref().is_some_and(|due| due.currency == fee.currency.to_string());
    let allowed = fee.filter(is_in_currency).map_or(0, |fee| fee.amount.minor());
    if let Some(due) = due.as_ref().filter(|due| due.amount > allowed).map(output::money) {
        return Err(Failure::failed(format!("cancelling now costs {due}"))
            .hint(format!("to accept that, add --fee {}", due.replace(' ', ""))));
    }
    node.post(&format!("{}/cancel?fee={allowed}", path(key)), &json!({})).await
}

fn state(order: &OrderJson) -> String {
    let why = order.detail.as_ref().map(|why| format!(": {why}"));
    order.order_state.replace('_', " ") + &why.unwrap_or_default()
}

/// The order's ride, while its passenger has a car to wait for.
fn coming(order: &OrderJson) -> Option<&RideJson> {
    order.ride.as_ref().filter(|_| ["firm", "arrived"].contains(&order.order_state.as_str()))
}

fn show(order: &OrderJson, out: Output) -> Result<(), Failure> {
    if !order.ignored_fields.is_empty() {
        out.remark(format!(
            "this key has an order already, which keeps its {}",
            order.ignored_fields.join(" and ")
        ));
    }
    if out.json {
        return out.document(order);
    }
    let is_searching = order.order_state == "searching";
    let ride = order.ride.as_ref().filter(|ride| !is_searching && ride.summary.agreement.is_some());
    let dearer_car = ride.and_then(|ride| late_car::dearer_car(&ride.summary, order.waits_for.as_ref()));
    let fields = [
        ("order", Some(order.order_key.clone())),
        ("state", Some(state(order))),
        ("waits", order.waits_for.as_ref().filter(|_| dearer_car.is_none()).map(ToString::to_string)),
        ("until", is_searching.then(|| output::clock(&order.deadline))),
        ("ride", ride.map(|ride| called(&ride.summary).to_string())),
        ("vehicle", ride.and_then(|ride| ride.vehicle.as_ref()).map(vehicle)),
        ("there in", coming(order).and_then(|ride| ride.eta_ms).map(eta)),
        ("delay", late_car::delay(order.delay_ms)),
        ("dearer car", dearer_car),
        (
            "note",
            coming(order)
                .filter(|ride| ride.finishing_another_ride)
                .map(|_| super::ride_words::FINISHING.to_owned()),
        ),
        ("boarding code", coming(order).and_then(|ride| ride.boarding_code.clone())),
        ("long code", coming(order).and_then(|ride| ride.boarding_secret.clone())),
        ("fare", ride.and_then(output::fare_of)),
        ("signed", ride.and_then(|ride| ride.summary.cost.as_ref()).map(output::money)),
        ("claimed", ride.and_then(|ride| ride.summary.claimed.as_ref()).map(output::money)),
    ];
    output::fields(
        out,
        fields
            .into_iter()
            .filter_map(|(name, text)| Some((name, text.filter(|text| !text.is_empty())?)))
            .collect(),
    )?;
    if is_searching {
        out.remark("next: leave the node running; `hailmesh order feed` prints each car with its code");
    }
    Ok(())
}

fn list(orders: &OrdersJson, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(orders);
    }
    if orders.items.is_empty() {
        return out.line("no order is open");
    }
    let row = |order: &OrderJson| {
        let car = coming(order).and_then(|ride| ride.vehicle.as_ref()).map(vehicle);
        let code = coming(order).and_then(|ride| ride.boarding_code.clone());
        vec![order.order_key.clone(), state(order), car.unwrap_or_default(), code.unwrap_or_default()]
    };
    out.table(&["order", "state", "vehicle", "code"], orders.items.iter().map(row).collect())
}

async fn follow(
    node: &Client,
    mut after: u64,
    mut feed_id: Option<String>,
    out: Output,
) -> Result<(), Failure> {
    loop {
        let mut query = vec![("after", after.to_string()), ("wait", "5s".to_owned())];
        query.extend(feed_id.clone().map(|id| ("feed_id", id)));
        let page: FeedJson = node.query("/v1/feed", &query).await?;
        if !page.feed_id.is_empty() && feed_id.replace(page.feed_id.clone()) != feed_id {
            out.remark(format!("feed {}", page.feed_id));
        }
        if page.has_gap {
            output::say(format!("warning: the feed does not go on from entry {after}: entries are missing"));
        }
        for entry in &page.items {
            if out.json { out.document(entry) } else { out.line(one_line(&in_words(entry))) }?;
        }
        after = page.next;
    }
}

fn in_words(entry: &FeedEntryJson) -> String {
    let subject = match entry.order_key.as_ref().zip(entry.order_state.as_ref()) {
        Some((key, state)) => format!("order {key}: {}", state.replace('_', " ")),
        None => format!("ride {}: {}", entry.ride_id, entry.state.replace('_', " ")),
    };
    let facts = [
        entry.order_reason.as_ref().map(|reason| reason.replace('_', " ")),
        entry.vehicle.as_ref().map(vehicle).filter(|words| !words.is_empty()),
        entry.boarding_code.as_ref().map(|code| format!("code {code}")),
        (entry.boarding.as_deref() == Some("drivers_word"))
            .then(|| "boarded by the driver's word".to_owned()),
    ];
    let sums = [
        ("bill", &entry.bill),
        ("signed", &entry.signed),
        ("claimed", &entry.claimed),
        ("paid", &entry.paid),
    ];
    let sums = sums.map(|(name, sum)| Some(format!("{name} {}", output::money(sum.as_ref()?))));
    let fare = entry.fare.as_ref().map(|fare| format!("fare {}", output::fare(fare, entry.taximeter)));
    let start = format!("{} {} {subject}", entry.number, output::clock(&entry.at));
    facts.into_iter().chain([fare]).chain(sums).flatten().fold(start, |line, fact| format!("{line}, {fact}"))
}
