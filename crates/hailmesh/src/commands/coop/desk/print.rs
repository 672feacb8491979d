//! Bookings as a clerk reads them in a terminal.

use hailmesh_coop::booking::{
    BookingNews, BookingState, Place, ProposedEnding, RidersAnswer, SumBasis, TownClock,
};
use hailmesh_office::{ClerkBooking, Page};
use hailmesh_types::{Amount, Money};

use crate::commands::coop::staff::name_next_page;
use crate::exit::Failure;
use crate::output::{self, Output, theirs};

const ID_LENGTH: usize = 8;
const RIDE_LOST: &str =
    "the desk was restored without this ride, so it cannot correct it, and knows no later sum or payment";

pub(super) fn id(booking: &ClerkBooking) -> String {
    booking.status.id.0.to_string()[..ID_LENGTH].to_owned()
}

pub(super) fn money(booking: &ClerkBooking, minor: u64) -> Money {
    Money {
        amount: Amount::from_minor(minor).unwrap_or(Amount::MAX),
        currency: booking.status.quote.currency,
    }
}

pub(super) fn list(page: &Page<ClerkBooking>, clock: &TownClock, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(page);
    }
    if page.items.is_empty() {
        return out.line("no bookings");
    }
    let row = |booking: &ClerkBooking| {
        vec![
            id(booking),
            clock.wall(pickup(booking)).strftime("%a %d %b %H:%M").to_string(),
            state_in_list(booking),
            quoted([&booking.order.name]),
            place(&booking.order.from),
            quoted(booking.status.car.iter().map(|car| &car.plate)),
        ]
    };
    out.table(
        &["BOOKING", "PICKUP", "STATE", "PASSENGER", "FROM", "PLATE"],
        page.items.iter().map(row).collect(),
    )?;
    name_next_page(page, out);
    Ok(())
}

pub(super) fn booking(booking: &ClerkBooking, clock: &TownClock, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(booking);
    }
    let (ClerkBooking { status, order, ride, exchange, .. }, id) = (booking, id(booking));
    let fare = match status.fare {
        fare if status.quote.is_by_taximeter && !status.state.is_over() => {
            format!("about {}, by the taximeter", money(booking, fare.unwrap_or(status.quote.usual_fare)))
        }
        _ if status.state.is_over() => final_sum(booking),
        Some(fare) => money(booking, fare).to_string(),
        None => format!(
            "about {}, at most {}, plus waiting",
            money(booking, status.quote.usual_fare),
            money(booking, status.quote.max_fare)
        ),
    };
    let fare = crate::output::with_period(
        fare,
        status.quote.period.as_deref().filter(|_| status.state <= BookingState::Completed),
    );
    let mut fields = vec![("booking", id.clone()), ("state", state(booking).to_owned())];
    let last_warning = status
        .news
        .iter()
        .rev()
        .take_while(|news| !matches!(news, BookingNews::Noted | BookingNews::Completed))
        .find_map(|news| warning(*news));
    fields.extend(
        last_warning
            .filter(|_| booking.needs_clerk || status.state == BookingState::Failed)
            .map(|text| ("warning", text.to_owned())),
    );
    fields.extend(
        booking
            .alerts
            .iter()
            .filter(|_| booking.waits_for_clerk())
            .map(|alert| ("warning", alert.to_string())),
    );
    fields.extend(booking.remarks.iter().map(|remark| ("check", remark.to_string())));
    fields.extend(booking.is_ride_lost.then(|| ("check", RIDE_LOST.to_owned())));
    fields.push(("car", quoted(status.car.iter().flat_map(|car| [&car.plate, &car.colour, &car.model]))));
    fields.push((if status.state > BookingState::Completed { "fee" } else { "fare" }, fare));
    fields.extend((status.state < BookingState::InProgress).then(|| ("code", status.boarding_code.clone())));
    fields
        .extend(ride.eta_ms.filter(|ms| *ms > 0).map(|ms| ("away", format!("{} min", ms.div_ceil(60_000)))));
    fields.extend([("pickup", clock.shown(pickup(booking))), ("from", place(&order.from))]);
    fields.extend(order.via.iter().map(|stop| ("stop", place(stop))));
    fields.extend([
        ("to", place(&order.to)),
        ("passenger", quoted([&order.name, &order.phone])),
        ("note", quoted([&order.note])),
        ("driver", quoted(ride.driver_name.iter().chain(&ride.driver_phone))),
        ("live link", ride.live_link.clone().unwrap_or_default()),
    ]);
    fields.extend(
        exchange
            .messages
            .iter()
            .map(|said| (if said.own { "desk says" } else { "driver says" }, theirs(&said.text))),
    );
    if exchange.stops_unsupported {
        fields.push((
            "warning",
            "the driver's app is too old to show stops: the passenger must name them".to_owned(),
        ));
    }
    let settlement = status.settlement.unwrap_or_default();
    let unanswered = |it| format!("{}; the driver has not answered yet", proposal(booking, it));
    fields.extend(settlement.proposed.map(|proposed| ("proposed", unanswered(proposed))));
    let declined = |it| format!("{}; the driver has declined that", proposal(booking, it));
    fields.extend(settlement.declined.map(|ending| ("proposed", declined(ending))));
    if let Some((ending, answer)) = settlement.by_clerk.zip(settlement.riders_answer) {
        let fate = if answer == RidersAnswer::Awaited {
            "is asked about it in the app"
        } else {
            "has declined that"
        };
        fields.push(("proposed", format!("{}; the passenger {fate}", proposal(booking, ending))));
    }
    fields.extend(settlement.balance.in_words(None).map(|words| ("balance", words)));
    if let Some(bill) = &exchange.bill {
        let total = money(booking, bill.total);
        fields.push(("bill", settlement.asked.map_or_else(|| total.to_string(), |it| proposal(booking, it))));
        fields.extend(bill.objections.iter().map(|why| ("objection", why.to_string())));
        let accept = format!("hailmesh coop desk accept {id} {}", total.number());
        let next = match settlement.asked {
            Some(_) if !settlement.is_waiting && booking.needs_clerk => {
                format!("tell the passenger; then hailmesh coop desk acknowledge {id}")
            }
            Some(_) if !settlement.is_waiting => format!("if the passenger agrees after all: {accept}"),
            _ => format!("ask the passenger; then {accept}, or decline {id}, or correct {id} --total SUM"),
        };
        fields.push(("next", next));
    } else if let Some(quote) = &booking.new_quote {
        let [usual, most] = [quote.usual_fare, quote.max_fare]
            .map(|sum| Money { currency: quote.currency, ..money(booking, sum) });
        fields.push(("new quote", format!("about {usual}, at most {most}, plus waiting")));
        fields.push((
            "next",
            format!("ask the passenger; then hailmesh coop desk requote {id} {}", most.number()),
        ));
    } else if booking.is_unconfirmed {
        let next = format!(
            "if the passenger still needs a car: hailmesh coop desk acknowledge {id}; or else cancel {id}"
        );
        fields.push(("next", next));
    } else if booking.needs_clerk {
        fields.push(("next", format!("tell the passenger; then hailmesh coop desk acknowledge {id}")));
    }
    fields.retain(|(_, value)| !value.is_empty());
    output::fields(out, fields)
}

fn state_in_list(booking: &ClerkBooking) -> String {
    let is_marked = booking.status.settlement.is_some_and(|settlement| settlement.basis != SumBasis::Agreed);
    let sum = is_marked.then(|| final_sum(booking));
    let call = booking.waits_for_clerk().then(|| "NEEDS A CLERK".to_owned());
    [Some(state(booking).to_owned()), sum, call].into_iter().flatten().collect::<Vec<_>>().join("; ")
}

/// What an ended booking costs, and whether that is signed.
fn final_sum(booking: &ClerkBooking) -> String {
    let sum = booking.status.fare.map(|fare| money(booking, fare).to_string());
    match (booking.status.settlement.unwrap_or_default().basis, sum) {
        (SumBasis::Agreed, None) if booking.is_ride_lost => "unknown".to_owned(),
        (SumBasis::Agreed, sum) => sum.unwrap_or_else(|| "nothing to pay".to_owned()),
        (SumBasis::Correction, sum) => format!("{}, corrected", sum.as_deref().unwrap_or("nothing to pay")),
        (SumBasis::Discount, sum) => {
            format!("{}, lowered by the driver", sum.as_deref().unwrap_or("nothing to pay"))
        }
        (SumBasis::Estimate, Some(sum)) => format!("about {sum}, an estimate, unsigned"),
        (_, Some(sum)) => format!("{sum}, unsigned"),
        (_, None) => "no sum, unsigned".to_owned(),
    }
}

fn proposal(booking: &ClerkBooking, ending: ProposedEnding) -> String {
    let parts = [
        Some(money(booking, ending.total).to_string()),
        (ending.extras > 0).then(|| format!("with extras of {}", money(booking, ending.extras))),
        Some(if ending.took_place { "for a ride that took place" } else { "without a ride" }.to_owned()),
        ending.is_of_earlier_car.then(|| "of a car that the desk had given up".to_owned()),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

fn pickup(booking: &ClerkBooking) -> jiff::Timestamp {
    jiff::Timestamp::from_millisecond(booking.status.pickup_at.as_millis().cast_signed()).unwrap_or_default()
}

fn quoted<'a>(texts: impl IntoIterator<Item = &'a String>) -> String {
    texts.into_iter().filter(|text| !text.is_empty()).map(|text| theirs(text)).collect::<Vec<_>>().join(", ")
}

fn place(Place { lat, lon, label }: &Place) -> String {
    if label.is_empty() { format!("{lat:.5},{lon:.5}") } else { theirs(label) }
}

const fn state(booking: &ClerkBooking) -> &'static str {
    match booking.status.state {
        _ if booking.status.is_cancelling => "cancelling",
        _ if booking.is_unconfirmed => "restored, not confirmed",
        BookingState::Noted => "noted, no driver yet",
        BookingState::Promised => "promised, not confirmed yet",
        BookingState::Searching => "looking for a car",
        BookingState::Firm => "confirmed, the car is coming",
        BookingState::Arrived => "the car is there",
        BookingState::InProgress => "on board",
        BookingState::Completed => "completed",
        BookingState::Cancelled => "cancelled",
        BookingState::Failed => "failed",
    }
}

const fn warning(news: BookingNews) -> Option<&'static str> {
    Some(match news {
        BookingNews::Unpromised => "an hour before the pickup, no member had promised this ride",
        BookingNews::DriverWithdrew => "a driver has withdrawn",
        BookingNews::DriverSilent => "a driver has not answered, or has not come",
        BookingNews::Late => "no car was there on time",
        BookingNews::NoCar => "no car was found, and the search has ended",
        BookingNews::DeskOff => "the desk was off when this ride was due",
        BookingNews::NoShow => "the driver says that the passenger did not come",
        BookingNews::ContactLost => "contact with the car is lost: ask the driver what happened",
        _ => return None,
    })
}
