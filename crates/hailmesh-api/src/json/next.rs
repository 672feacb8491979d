//! The next step of a ride's user, for the API, the command line and the banner of a
//! restarted node.

use hailmesh_node::market::codes::Objection;
use hailmesh_node::market::{Boarding, PossibleAction, RideView, Role};
use hailmesh_node::wire::{Balance, RideAccount, RideEnding, RideState};
use hailmesh_types::{Amount, GeoPoint, Money, Private};

use crate::schemas::NextJson;

/// The text shown as the destination when none was agreed. The driver then says how far the ride went.
pub const NAMED_ON_THE_WAY: &str = "the destination that the rider names";

/// The next step of a ride's user, if there is one. It names only an action that the node lists. Without `reveal` the
/// step has no code and no place.
pub(crate) fn next_step(ride: &RideView, reveal: bool) -> Option<NextJson> {
    let details = &ride.details;
    let step = settling_step(ride).or_else(|| usual_step(ride, reveal))?;
    let action = PossibleAction::ALL.iter().find(|action| Some(action.name()) == step.action.as_deref());
    // A search has no list, and a next ride's hint says what comes first.
    let has_list = details.fare.is_some() && details.comes_after.is_none();
    let is_impossible = has_list && action.is_some_and(|action| !details.actions.contains(action));
    Some(NextJson { action: step.action.filter(|_| !is_impossible), ..step })
}

/// The step of a ride whose ending is in question, or that should have ended.
fn settling_step(ride: &RideView) -> Option<NextJson> {
    let details = &ride.details;
    let is_listed = |action| details.actions.contains(&action);
    let step = |action: Option<PossibleAction>, text: String| {
        Some(NextJson { action: action.map(|action| action.name().to_owned()), text })
    };
    let currency = ride.fare?.1;
    let other = if ride.role == Role::Driver { "rider" } else { "driver" };
    let in_words = |ending: RideEnding| {
        let total = Money { amount: ending.total, currency };
        match ending.took_place {
            true => format!("the ride took place and costs {total}"),
            false if ending.total == Amount::ZERO => {
                "the ride did not take place and costs nothing".to_owned()
            }
            false => format!("the ride did not take place, for a fee of {total}"),
        }
    };
    let before = details.corrections.before.map_or_default(|sum| format!(" (before: {sum})"));
    if let Some(ending) = details.corrections.asked.filter(|_| is_listed(PossibleAction::Accept)) {
        return step(
            Some(PossibleAction::Accept),
            format!("the {other} says that {}{before}", in_words(ending)),
        );
    }
    if let Some(ending) = details.corrections.proposed {
        let fate = if details.is_undelivered { "has not reached" } else { "waits for the answer of" };
        return step(None, format!("you say that {}{before}, which {fate} the {other}", in_words(ending)));
    }
    if ride.account.as_ref().is_some_and(RideAccount::lacks_sum)
        && ride.role == Role::Driver
        && is_listed(PossibleAction::Correct)
    {
        return step(
            Some(PossibleAction::Correct),
            "the ride has ended before your bill: state what it costs".to_owned(),
        );
    }
    let exits = [PossibleAction::Complete, PossibleAction::End];
    let exit =
        exits.into_iter().find(|exit| details.is_overdue && details.has_boarded && is_listed(*exit))?;
    step(Some(exit), "this ride should be over by now: check that it is".to_owned())
}

/// The step of a ride that goes as rides usually do.
fn usual_step(ride: &RideView, reveal: bool) -> Option<NextJson> {
    let details = &ride.details;
    let step =
        |action: Option<&str>, text: String| Some(NextJson { action: action.map(str::to_owned), text });
    let drive = |place: Option<Private<GeoPoint>>, called: &str| match place.filter(|_| reveal) {
        Some(place) => format!("drive to {:.5},{:.5}", place.expose().lat(), place.expose().lon()),
        None => format!("drive to {called}"),
    };
    let destination = if ride.drop.is_some() { "the destination" } else { NAMED_ON_THE_WAY };
    let had_car = ride.history.iter().any(|step| step.state == RideState::Firm);
    let has_paid = ride.account.as_ref().is_some_and(|account| account.paid().is_some());
    let is_car_in_doubt = details.objections.contains(&Objection::OtherCar);
    match (ride.role, ride.state) {
        (Role::Driver, RideState::Requested) if ride.wanted.is_some() && details.is_by_taximeter => {
            step(Some("accept"), "accept or decline".to_owned())
        }
        (Role::Driver, RideState::Requested) if ride.wanted.is_some() => {
            step(Some("accept"), "accept, decline or propose another fare".to_owned())
        }
        (Role::Driver, RideState::Firm | RideState::EnRoute) if details.is_on_riders_word && details.comes_after.is_none() => {
            step(Some("board-unconfirmed"), "the rider says that the passenger is in your car: check that".to_owned())
        }
        (Role::Driver, RideState::Firm | RideState::EnRoute) => {
            let first = details.comes_after.as_ref().map(|name| format!("complete ride {name} first; after that, "));
            step(Some("arrive"), first.unwrap_or_default() + &drive(ride.pickup, "the pickup"))
        }
        (Role::Driver, RideState::Arrived) => step(Some("board"), "ask the rider for the code".to_owned()),
        (Role::Driver, RideState::InProgress) if ride.declined => {
            step(Some("complete"), "the rider has declined your bill: agree on another one".to_owned())
        }
        (Role::Driver, RideState::InProgress) if ride.total.is_some() && ride.silent => {
            step(Some("end"), "the rider's node does not answer now: wait for some minutes".to_owned())
        }
        (Role::Driver, RideState::InProgress) if ride.total.is_some() => {
            step(None, "wait until the rider accepts the final fare".to_owned())
        }
        (Role::Driver, RideState::InProgress) => step(Some("complete"), drive(ride.drop, destination)),
        (Role::Rider, RideState::Arrived) if details.boarding == Boarding::DriversWord && ride.total.is_none() => step(
            Some("confirm-boarding"),
            "the driver has started without the code: `deny-boarding` if the passenger is not in this car, or else confirm".to_owned(),
        ),
        (Role::Rider, _) if is_car_in_doubt => step(
            Some("confirm-boarding"),
            "your car has changed: `deny-boarding` if the passenger was not in this one, or else confirm".to_owned(),
        ),
        (Role::Rider, RideState::Requested) if had_car => {
            step(Some("cancel"), "your driver has cancelled, and your node looks for another car".to_owned())
        }
        (Role::Rider, RideState::Expired | RideState::Declined) if had_car => step(
            Some("request"),
            "your driver has cancelled, and no other car was found within the limit; ask again".to_owned(),
        ),
        (Role::Rider, RideState::Cancelled) if ride.cancelled_by == Some(Role::Driver) && !has_paid => {
            step(Some("request"), "your driver has cancelled; ask for another car".to_owned())
        }
        (Role::Rider, RideState::Arrived | RideState::InProgress) if ride.declined => {
            step(None, "wait for another bill, or end the ride with `end`".to_owned())
        }
        (Role::Rider, RideState::Arrived | RideState::InProgress) if ride.total.is_some() => {
            step(Some("accept"), "accept or decline the final fare".to_owned())
        }
        (Role::Rider, RideState::Firm | RideState::EnRoute | RideState::Arrived) => {
            let code = ride.boarding_code.as_ref().or(ride.boarding_secret.as_ref()).filter(|_| reveal);
            let code = code.map_or("the boarding code of the ride", |code| code.expose());
            let otherwise = match ride.state {
                _ if details.is_silent_near_pickup => {
                    "; the car's node is silent, so if you already sit in it, say so with `confirm-boarding`"
                }
                RideState::Arrived if ride.cancel_fee == Some(Amount::ZERO) => {
                    "; if no car is there, cancel the ride, which costs nothing now"
                }
                RideState::Arrived => "; if no car is there, dispute the ride: then cancelling is free",
                _ => "",
            };
            step(None, format!("tell the driver {code} when you board{otherwise}"))
        }
        (Role::Rider, RideState::InProgress) if details.is_on_riders_word => {
            step(None, "you have confirmed this car; if that was a mistake, `deny-boarding` takes it back".to_owned())
        }
        (_, RideState::Unknown) => step(
            None,
            "the journal was restored or copied during this ride: ask the other side how it ended, and what it cost".to_owned(),
        ),
        _ if !ride.state.is_over() || !ride.has_receipt => None,
        _ => money_step(ride),
    }
}

/// The step of an ended ride, which names its balance.
fn money_step(ride: &RideView) -> Option<NextJson> {
    let details = &ride.details;
    let step =
        |action: Option<&str>, text: String| Some(NextJson { action: action.map(str::to_owned), text });
    let (account, is_driver) = (ride.account.as_ref()?, ride.role == Role::Driver);
    let cause = match ride.state {
        RideState::Completed => "",
        RideState::NoShow => " for not coming to the car",
        _ => " for cancelling",
    };
    let claim = account.claim().map(|claim| claim.total);
    let (action, text) = match (account.balance, account.paid(), claim) {
        (Balance::DriverOwes(_), ..) => {
            (is_driver.then_some("refund"), account.balance.in_words(Some(ride.role))?)
        }
        (Balance::Settled, ..) if details.actions.contains(&PossibleAction::ConfirmRefund) => (
            Some("confirm-refund"),
            format!("the driver says that you have got {} back", account.refunded()?),
        ),
        (Balance::Settled, Some(paid), _) => (
            Some("receipt"),
            match account.refunded() {
                Some(refunded) => {
                    format!("settled: {paid} was paid, and {refunded} given back; keep the receipt")
                }
                None => format!("the ride is paid, with {paid}; keep the receipt"),
            },
        ),
        (_, _, Some(claimed)) if !is_driver => {
            let why = if ride.state == RideState::NoShow { cause } else { "" };
            (Some("accept"), format!("the driver claims {claimed}{why}, which you have not signed"))
        }
        (_, None, Some(claimed)) => (
            Some("receipt"),
            format!(
                "you claim {claimed}, which the rider has not signed; you can collect it, and keep the receipt"
            ),
        ),
        (Balance::RiderOwes(_) | Balance::Claimed(_), Some(paid), _) => (
            is_driver.then_some("paid"),
            format!("{}, after {paid}", account.balance.in_words(Some(ride.role))?),
        ),
        (Balance::RiderOwes(sum), ..) => (
            Some("receipt"),
            match (is_driver, cause) {
                (true, _) => format!("the rider owes you {sum}{cause}; keep the receipt"),
                (false, "") => format!("pay the driver {sum}, and keep the receipt"),
                (false, _) => format!("you owe the driver {sum}{cause}; keep the receipt"),
            },
        ),
        (Balance::Unknown, ..) if is_driver => (
            Some("receipt"),
            "the rider has not signed the fare; the receipt proves what was agreed, so keep it".to_owned(),
        ),
        (Balance::Unknown, ..) => {
            let due = if details.is_by_taximeter { "the taximeter's sum" } else { "the agreed fare" };
            (None, format!("the driver has not confirmed a payment; pay {due} unless you have"))
        }
        _ if ride.state == RideState::Completed => {
            (Some("receipt"), "settled: nothing is owed; keep the receipt".to_owned())
        }
        _ => return None,
    };
    step(action, text)
}
