//! Converts the JSON of the API to the types of the node. Every value is checked here, and
//! an error names the value and what is allowed.

use hailmesh_account::FEATURE_NAMES;
use hailmesh_node::SearchRequest;
use hailmesh_node::config::{
    CONFIRM_PRICES, FEES, PriceDoubt, RiderSettings, fit_tariff_messages, out_of_bounds, unchanged_prices,
};
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::{Action, Role};
use hailmesh_node::market::{Completion, DriverProfile, RideOrder, TaximeterReading, Waypoint};
use hailmesh_node::wire::{AcceptMode, VehicleCard};
use hailmesh_types::{
    Amount, Class, Currency, Duration, Features, GeoError, GeoPoint, Message, Money, Place, PublicKey,
    Resolution, Seats, Tariff, Text, visible,
};

use crate::http::extract::TaximeterQuery;
use crate::http::refusal::ApiRefusal;
use crate::schemas::{
    Code, CompleteJson, DisputeJson, OffersQuery, Point, Problem, ProfileJson, QuoteRequestJson, RateJson,
    RideRequestJson, TariffChangeJson, VehicleJson, WaypointJson,
};

/// Default duration of a search.
const SEARCH_DEFAULT_MS: u32 = 30_000;
/// Longest search.
const SEARCH_MAX_MS: u32 = 600_000;
/// A destination nearer than this is the pickup, metres.
const TRIP_MIN_M: f64 = 20.0;
/// As the crow flies, metres: 500 km by road.
const TRIP_MAX_M: f64 = 384_000.0;
/// Rides that are longer need a limit of the user's own, metres as the crow flies.
const TRIP_WITHOUT_LIMIT_MAX_M: f64 = 100_000.0;
/// Default and greatest number of offers in an answer.
const OFFERS_DEFAULT: u32 = 50;
const OFFERS_MAX: u32 = 500;

pub(crate) fn bad(what: &str, error: impl Into<Message>) -> Problem {
    bad_value(error.into().in_field(what))
}

fn bad_value(error: impl Into<Message>) -> Problem {
    Problem::with_message(Code::BadValue, error)
}

/// Maximum number of cars that an order can name.
const ONLY_DRIVERS_MAX: usize = 64;

/// Checks a position. `known` is a position that is certainly right: one near it is
/// accepted without the check for exchanged coordinates.
pub(crate) fn point(point: Point, known: Option<GeoPoint>) -> Result<GeoPoint, Problem> {
    let Point { lat, lon, sure } = point;
    GeoPoint::from_degrees(lat, lon).and_then(|point| Place { point, sure }.check(known)).map_err(|error| {
        let insist =
            if matches!(error, GeoError::Swapped { .. }) { " (in JSON: \"sure\": true)" } else { "" };
        let text = format!("{error}{insist}");
        bad_value(Message::from(error).with_text(text))
    })
}

pub(crate) fn class(name: Option<&str>) -> Result<Class, Problem> {
    name.map_or(Ok(Class::STANDARD), |name| {
        name.parse()
            .map_err(|error: hailmesh_types::ClassError| Problem::new(Code::BadValue, error.to_string()))
    })
}

fn seats(seats: Option<u8>) -> Result<Seats, Problem> {
    seats.map_or(Ok(Seats::ONE), |seats| Seats::new(seats).map_err(bad_value))
}

fn features(names: &[String]) -> Result<Features, Problem> {
    names.iter().try_fold(Features::NONE, |all, name| {
        let known = FEATURE_NAMES.iter().find(|(known, _)| known == name);
        known.map(|(_, bit)| all.union(*bit)).ok_or_else(|| {
            Problem::new(
                Code::BadValue,
                format!("feature {name:?}: expected ramp, child-seat, pets, luggage, quiet or transfers"),
            )
        })
    })
}

pub(crate) fn amount(what: &str, minor: u64) -> Result<Amount, Problem> {
    Amount::from_minor(minor).map_err(|error| bad(what, error))
}

/// A text for the card of a rider or a vehicle: at most `N` characters.
pub(crate) fn text<const N: usize>(what: &str, content: &str) -> Result<Text<N>, Problem> {
    Text::typed(content).map_err(|error| bad(what, error))
}

pub(crate) fn phone(content: &str) -> Result<Text<24>, Problem> {
    Text::phone(content).map_err(|error| bad("phone", error))
}

/// A text for a statement: at most `N` bytes. Its writer cannot count those, so the error says how much to cut.
fn signed_text<const N: usize>(content: &str) -> Result<Text<N>, Problem> {
    let content = visible(content);
    let surplus = content[content.floor_char_boundary(N)..].chars().count();
    Text::new(content).map_err(|error| {
        let refusal = ApiRefusal::ShortenText { count: surplus };
        bad("text", refusal.message().with_text(format!("{error}; {refusal}")))
    })
}

/// The search in the offer book.
pub(crate) fn search_from_query(
    query: &OffersQuery,
    known: Option<GeoPoint>,
) -> Result<SearchRequest, Problem> {
    let parameter = |error: String| Problem::new(Code::BadParameter, error);
    let near = query.near.as_deref().map(|near| near.parse::<Place>()?.check(known)).transpose();
    let limit = query.limit.unwrap_or(OFFERS_DEFAULT);
    if !(1..=OFFERS_MAX).contains(&limit) {
        return Err(parameter(format!("limit {limit}: expected 1 to {OFFERS_MAX}")));
    }
    Ok(SearchRequest {
        near: near.map_err(bad_value).map_err(in_query)?,
        radius_m: query.radius_m,
        side: match query.side.as_deref() {
            None | Some("drivers") => Role::Driver,
            Some("riders") => Role::Rider,
            Some(other) => return Err(parameter(format!("side {other:?}: expected drivers or riders"))),
        },
        limit: usize::try_from(limit).unwrap_or(usize::MAX),
        class: query.class.as_deref().map(|name| class(Some(name))).transpose().map_err(in_query)?,
        seats: query.seats.map(|wanted| seats(Some(wanted))).transpose().map_err(in_query)?,
    })
}

/// Turns a wrong value in a query into a wrong parameter.
fn in_query(error: Problem) -> Problem {
    error.into_kind(Code::BadParameter)
}

/// The ride whose fare is asked for.
pub(crate) fn quoted_request(json: QuoteRequestJson) -> RideRequestJson {
    let QuoteRequestJson { from, to, class, seats, features, pickup_within_ms, via, allow_taximeter } = json;
    RideRequestJson {
        to,
        class,
        seats,
        features,
        pickup_within_ms,
        via,
        allow_taximeter,
        ..RideRequestJson::at(from)
    }
}

/// The rider's limit. It always has a currency, because each driver would read a number
/// without one in its own currency.
fn limit(json: &RideRequestJson) -> Result<Option<Money>, Problem> {
    let currency = json.currency.as_deref().map(str::parse::<Currency>).transpose();
    let currency = currency.map_err(bad_value)?;
    match (json.max_fare.map(|minor| amount("max_fare", minor)).transpose()?, currency) {
        (Some(amount), Some(currency)) => Ok(Some(Money { amount, currency })),
        (None, None) => Ok(None),
        (Some(_), None) => {
            Err(Problem::new(Code::BadValue, "max_fare needs a currency, such as \"currency\": \"USD\""))
        }
        (None, Some(_)) => {
            Err(Problem::new(Code::BadValue, "currency belongs to max_fare, which is missing"))
        }
    }
}

/// The requested ride with its stops.
pub(crate) fn order_from_json(
    json: &RideRequestJson,
    rider: &RiderSettings,
    known: Option<GeoPoint>,
) -> Result<RideOrder, Problem> {
    let mut rider = rider.clone();
    if json.for_passenger {
        (rider.name, rider.phone, rider.change_car) = Default::default();
    }
    let mut order = request_from_json(json, &rider, known)?;
    order.is_for_passenger = json.for_passenger;
    order.allows_next_ride = json.allow_next_ride;
    order.allows_taximeter = json.allow_taximeter;
    let from = order.from.0;
    order.via = json.via.iter().map(|stop| waypoint(stop, Some(from))).collect::<Result<_, _>>()?;
    if let Some(points) = order.points() {
        check_trip(points.array_windows().map(|[from, to]| from.distance_m(*to)).sum())?;
    }
    order.check().map_err(bad_value)?;
    Ok(order)
}

pub(crate) fn waypoint(json: &WaypointJson, known: Option<GeoPoint>) -> Result<Waypoint, Problem> {
    Ok(Waypoint::new(point(json.point(), known)?, text::<200>("label", &json.label)?.beginning(200)))
}

/// The requested ride; missing fields come from the settings of the rider.
fn request_from_json(
    json: &RideRequestJson,
    rider: &RiderSettings,
    known: Option<GeoPoint>,
) -> Result<RideOrder, Problem> {
    let patience_ms = json.patience_ms.unwrap_or(SEARCH_DEFAULT_MS);
    if !(1_000..=SEARCH_MAX_MS).contains(&patience_ms) {
        return Err(Problem::new(
            Code::BadValue,
            format!("patience_ms {patience_ms}: expected 1000 to {SEARCH_MAX_MS}"),
        ));
    }
    if json.only_drivers.len() > ONLY_DRIVERS_MAX {
        return Err(Problem::new(
            Code::BadValue,
            format!("only_drivers: expected at most {ONLY_DRIVERS_MAX}"),
        ));
    }
    let or = |given: &str, set: &str| if given.is_empty() { set.to_owned() } else { given.to_owned() };
    let from = point(json.from, known)?;
    let to = json.to.map(|to| point(to, Some(from))).transpose()?;
    Ok(RideOrder {
        max_fare: limit(json)?,
        class: class(json.class.as_deref())?,
        party: seats(json.seats)?,
        features: features(&json.features)?,
        first: json.driver.as_deref().map(driver).transpose()?,
        only_drivers: json.only_drivers.iter().map(|key| driver(key)).collect::<Result<_, _>>()?,
        patience: Duration::from_millis(patience_ms),
        pickup_within: json.pickup_within_ms.map(pickup_within).transpose()?,
        open: json.open.unwrap_or(rider.open),
        change_car: json.change_car.unwrap_or(rider.change_car && json.driver.is_none()),
        name: text("name", &or(&json.name, &rider.name))?,
        phone: phone(&or(&json.phone, &rider.phone))?,
        note: text("note", &json.note)?,
        ..RideOrder::new(from, to)
    })
}

pub(crate) fn driver(key: &str) -> Result<PublicKey, Problem> {
    key.parse()
        .map_err(|_| Problem::new(Code::BadValue, format!("driver {key:?}: expected the key of a quote")))
}

/// Refuses a destination that is most likely a slip.
fn check_trip(metres: f64) -> Result<(), Problem> {
    if metres < TRIP_MIN_M {
        return Err(bad_value(ApiRefusal::DestinationIsPickup));
    }
    if metres > TRIP_MAX_M {
        let text = "it is too far from the pickup: a ride is at most 500 km by road";
        return Err(bad("destination", Refusal::RideTooLong.message().with_text(text)));
    }
    Ok(())
}

/// A long ride is dear, and a place far away is often a slip, so the user names a limit.
pub(crate) fn check_long(order: &RideOrder) -> Result<(), Problem> {
    let Some(points) = order.points() else { return Ok(()) };
    let metres = points.iter().map(|point| order.from.0.distance_m(*point)).fold(0.0, f64::max);
    if order.max_fare.is_none() && metres > TRIP_WITHOUT_LIMIT_MAX_M {
        return Err(bad_value(ApiRefusal::LimitMissing { dist_m: metres as u64 }));
    }
    Ok(())
}

fn pickup_within(ms: u32) -> Result<Duration, Problem> {
    if (60_000..=7_200_000).contains(&ms) {
        Ok(Duration::from_millis(ms))
    } else {
        Err(Problem::new(Code::BadValue, format!("pickup_within_ms {ms}: expected 60000 to 7200000")))
    }
}

/// The profile of a driver with the fees that it has chosen; missing fields stay unchanged. New prices that are in
/// doubt need a driver who `is_sure`.
pub(crate) fn profile_from_json(
    json: ProfileJson,
    before: Option<DriverProfile>,
    is_sure: bool,
) -> Result<DriverProfile, Problem> {
    let mut profile = before.unwrap_or_else(|| DriverProfile {
        class: Class::STANDARD,
        seats: Seats::ONE,
        features: Features::NONE,
        tariff: Tariff::default(),
        accept_mode: AcceptMode::Auto,
        precision: Resolution::DRIVER,
        discount: 0,
        vehicle: VehicleCard {
            plate: Text::default(),
            model: Text::default(),
            colour: Text::default(),
            photo: None,
            credential_salt: None,
        },
    });
    if let Some(name) = &json.class {
        profile.class = class(Some(name))?;
    }
    if json.seats.is_some() {
        profile.seats = seats(json.seats)?;
    }
    if let Some(names) = &json.features {
        profile.features = features(names)?;
    }
    if let Some(json) = &json.tariff {
        let mut published = profile.tariff;
        published.cap_fees();
        profile.tariff = tariff(json, profile.tariff)?;
        // A client may send back the offer that it has read.
        let mut kept = unchanged_prices(&profile.tariff, &published);
        let fees = FEES.into_iter().zip([json.wait_per_min, json.cancel_fee, json.no_show_fee]);
        kept.extend(fees.filter(|(_, said)| said.is_none()).map(|(name, _)| name));
        fit_tariff_messages(&mut { profile.tariff }, &kept).map_err(|error| {
            let in_money = out_of_bounds(&error, profile.tariff.currency).to_string();
            let text = if FEES.contains(&error.field) { in_money } else { error.to_string() };
            bad_value(Message::from(error).with_text(text))
        })?;
        if let Some(doubt) = PriceDoubt::of_whole_numbers(&profile.tariff, &kept).filter(|_| !is_sure) {
            let text = format!("{}; {CONFIRM_PRICES}", doubt.message());
            return Err(bad_value(doubt.message().with_text(text)));
        }
    }
    if let Some(mode) = &json.accept {
        profile.accept_mode = match mode.as_str() {
            "auto" => AcceptMode::Auto,
            "ask" => AcceptMode::Ask,
            _ => return Err(Problem::new(Code::BadValue, format!("accept {mode:?}: expected auto or ask"))),
        };
    }
    if let Some(precision) = json.precision {
        let resolution = Resolution::new(precision).ok().filter(|_| (7..=10).contains(&precision));
        profile.precision = resolution.ok_or_else(|| {
            Problem::new(Code::BadValue, format!("precision {precision}: expected 7 to 10"))
        })?;
    }
    if let Some(discount) = json.discount {
        if discount > 1_000 {
            return Err(Problem::new(Code::BadValue, format!("discount {discount}: expected 0 to 1000")));
        }
        profile.discount = discount;
    }
    if let Some(VehicleJson { plate, model, colour }) = &json.vehicle {
        profile.vehicle.plate = text("vehicle.plate", plate)?;
        profile.vehicle.model = text("vehicle.model", model)?;
        profile.vehicle.colour = text("vehicle.colour", colour)?;
    }
    Ok(profile)
}

/// The changed tariff; missing fields stay unchanged, but fees that followed from the prices
/// follow the new ones. Another currency needs all prices anew.
fn tariff(json: &TariffChangeJson, before: Tariff) -> Result<Tariff, Problem> {
    let currency = json.currency.as_deref().map_or(Ok(before.currency), str::parse);
    let currency: Currency = currency.map_err(|error| bad("tariff", error))?;
    let prices =
        [("base", json.base), ("per_km", json.per_km), ("per_min", json.per_min), ("minimum", json.minimum)];
    let absent: Vec<&str> = prices.iter().filter(|(_, said)| said.is_none()).map(|(name, _)| *name).collect();
    let is_other = currency != before.currency;
    if is_other && !absent.is_empty() {
        let (was, names) = (before.currency, absent.join(", "));
        let detail = format!("tariff.currency {currency}: the prices are in {was} now, so say {names}, too");
        return Err(Problem::new(Code::BadValue, detail));
    }
    let base = json.base.unwrap_or(before.base);
    let per_min = json.per_min.unwrap_or(before.per_min);
    let minimum = json.minimum.unwrap_or(before.minimum);
    let was = Tariff::usual_fees(before.base, before.per_min, before.minimum);
    let usual = Tariff::usual_fees(base, per_min, minimum);
    let fee = |said: Option<u32>, fee: fn(&Tariff) -> u32| {
        let follows = is_other || fee(&before) == fee(&was);
        said.unwrap_or_else(|| fee(if follows { &usual } else { &before }))
    };
    let span = |said: Option<u32>, was| said.map_or(was, Duration::from_millis);
    Ok(Tariff {
        currency,
        base,
        per_km: json.per_km.unwrap_or(before.per_km),
        per_min,
        minimum,
        wait_per_min: fee(json.wait_per_min, |tariff| tariff.wait_per_min),
        wait_free: span(json.wait_free_ms, before.wait_free),
        cancel_fee: fee(json.cancel_fee, |tariff| tariff.cancel_fee),
        cancel_free: span(json.cancel_free_ms, before.cancel_free),
        no_show_fee: fee(json.no_show_fee, |tariff| tariff.no_show_fee),
        surge: json.surge.unwrap_or(before.surge),
    })
}

/// The figures of a finished ride.
pub(crate) fn completion_from_json(json: &CompleteJson) -> Result<Completion, Problem> {
    Ok(Completion {
        dist_m: json.dist_m,
        ride_time: json.ride_time_ms.map(Duration::from_millis),
        extra: json.extra.map(|minor| amount("extra", minor)).transpose()?,
        discount: json.discount.map(|minor| amount("discount", minor)).transpose()?,
    })
}

/// What a driver has read from its taximeter, if it names a sum.
pub(crate) fn reading_from_query(query: &TaximeterQuery) -> Result<Option<TaximeterReading>, Problem> {
    let sum = query.meter.map(|minor| amount("meter", minor)).transpose().map_err(in_query)?;
    Ok(sum.map(TaximeterReading::new))
}

/// The action, marked as checked again if its caller has said `sure`.
pub(crate) fn confirmed_if(is_sure: bool, action: Action) -> Action {
    if is_sure { action.confirmed() } else { action }
}

/// A fare that a driver proposes.
pub(crate) fn fare(minor: u64) -> Result<Amount, Problem> {
    amount("fare", minor)
}

/// The final fare that a rider accepts.
pub(crate) fn total_from_query(minor: u64) -> Result<Amount, Problem> {
    amount("total", minor).map_err(in_query)
}

/// What a user disputes.
pub(crate) fn dispute_text(json: &DisputeJson) -> Result<Text<256>, Problem> {
    if visible(&json.text).is_empty() {
        return Err(bad_value(ApiRefusal::DisputeEmpty));
    }
    signed_text(&json.text)
}

/// The comment of a rating; also checks the stars.
pub(crate) fn rating_text(json: &RateJson) -> Result<Text<140>, Problem> {
    if (1..=5).contains(&json.stars) {
        signed_text(&json.text)
    } else {
        Err(Problem::new(Code::BadValue, format!("stars {}: expected 1 to 5", json.stars)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(change: impl FnOnce(&mut RideRequestJson)) -> Result<RideOrder, Problem> {
        let mut json: RideRequestJson =
            serde_json::from_str(r#"{"from":{"lat":40.758,"lon":-73.9855},"to":{"lat":40.7,"lon":-74.0}}"#)
                .unwrap();
        change(&mut json);
        order_from_json(&json, &RiderSettings::default(), None)
    }

    #[test]
    fn wrong_values_are_named() {
        assert!(request(|_| ()).is_ok());
        let detail = |change: fn(&mut RideRequestJson)| request(change).unwrap_err().detail;
        assert_eq!(detail(|json| json.from.lat = 91.0), "latitude 91: expected a number from -90 to 90");
        assert!(detail(|json| json.class = Some("boat".into())).contains("\"boat\""));
        assert!(detail(|json| json.seats = Some(0)).contains("1 to 16"));
        assert!(detail(|json| json.currency = Some("usd".into())).contains("three upper-case letters"));
        assert!(detail(|json| json.max_fare = Some(u64::MAX)).contains("max_fare"));
        assert!(detail(|json| json.features = vec!["wings".into()]).contains("wings"));
        assert!(detail(|json| json.patience_ms = Some(0)).contains("patience_ms 0"));
        assert!(detail(|json| json.name = "x".repeat(33)).contains("at most 32"));
    }

    #[test]
    fn exchanged_coordinates_are_asked_about() {
        let at = |lat, lon| Point { lat, lon, sure: false };
        let detail = |change: &dyn Fn(&mut RideRequestJson)| request(change).unwrap_err().detail;
        let meant = "did you mean 40.7580,-73.9855?";
        assert!(detail(&|json| json.from = at(-73.9855, 40.758)).contains(meant));
        // A place in the Mediterranean, which is wrong for a ride in Nairobi.
        let ride = |json: &mut RideRequestJson, sure| {
            json.from = at(-1.2921, 36.8219);
            json.to = Some(Point { sure, ..at(36.8172, -1.2864) });
        };
        assert!(detail(&|json| ride(json, false)).contains("did you mean -1.2864,36.8172?"));
        assert!(detail(&|json| ride(json, true)).contains("at most 500 km"), "no ride goes that far");
    }

    #[test]
    fn the_settings_of_the_rider_fill_what_is_absent() {
        let rider = RiderSettings { name: "Ada".into(), open: false, ..RiderSettings::default() };
        let json: RideRequestJson = serde_json::from_str(r#"{"from":{"lat":0,"lon":0}}"#).unwrap();
        let trip = request_from_json(&json, &rider, None).unwrap();
        assert_eq!(trip.name.as_str(), "Ada");
        assert!(!trip.open && trip.to.is_none());
    }

    #[test]
    fn a_part_of_an_offer_can_be_changed() {
        let first =
            profile_from_json(ProfileJson { seats: Some(3), ..ProfileJson::default() }, None, false).unwrap();
        let json = ProfileJson { accept: Some("ask".into()), ..ProfileJson::default() };
        let second = profile_from_json(json, Some(first), false).unwrap();
        assert_eq!((second.seats.get(), second.accept_mode), (3, AcceptMode::Ask));
        // Fees that are not set follow the prices.
        let cheap = TariffChangeJson { base: Some(0), minimum: Some(200), ..TariffChangeJson::default() };
        let changed = tariff(&cheap, Tariff::default()).unwrap();
        assert_eq!((changed.cancel_fee, changed.no_show_fee), (120, 200));
        // A fee that was set stays the choice.
        let named = DriverProfile { tariff: Tariff { cancel_fee: 250, ..Tariff::default() }, ..second };
        let json = ProfileJson { tariff: Some(cheap), ..ProfileJson::default() };
        let third = profile_from_json(json, Some(named), false).unwrap();
        assert_eq!(third.tariff.cancel_fee, 250);
        let json = ProfileJson { precision: Some(6), ..ProfileJson::default() };
        assert!(profile_from_json(json, None, false).unwrap_err().detail.contains("7 to 10"));
    }
}
