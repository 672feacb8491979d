//! Finds the ride that a command is for.
//!
//! The user gives the name of the ride, the beginning of its id, or nothing. The command
//! narrows the choice: `arrive`, for example, fits only a driver's ride that is on its way.
//! If both sides of a ride run on one machine, the command uses the rider's, unless only
//! the driver can do it; a correction must name its side. Between a driver's two rides, its plan decides the next step. A command that signs a
//! sum or cannot be undone never guesses between two rides.

use hailmesh_api::schemas::{ListedRideJson, ListedRidesJson, PlannedRideJson, PriceJson, RideSummary};
use hailmesh_market::RideId;
use hailmesh_node::RIDES_MAX;
use hailmesh_types::Role;
use hailmesh_wire::RideState;

use super::plan;
use super::ride_words::{called, cost, row_of};
use crate::client::{self, Client};
use crate::exit::Failure;
use crate::homes::Homes;

/// The actions that fit either of a driver's two rides for its user, and cannot be undone.
const IRREVERSIBLE_ACTIONS: [&str; 4] = ["cancel", "dispute", "end", "say"];
/// Stands for `accept` with a total. Without one, it means an open ride rather than a claim or a correction.
pub(super) const ACCEPT_SUM: &str = "accept --total";
/// The actions that sign a sum. A ride in which they are possible is in doubt if it is not the last one.
const SUM_ACTIONS: [&str; 4] = ["paid", "tip", "correct", "correct-payment"];
/// Maximum number of rides that a refusal lists.
const NAMED_RIDES_MAX: usize = 10;

/// A ride and the node that it is on.
#[derive(Debug)]
pub(super) struct SelectedRide<N = Client> {
    pub(super) node: N,
    pub(super) ride: RideSummary,
    price: Option<PriceJson>,
    /// Whether the node lists the action for which the ride is sought.
    lists_action: bool,
}

impl<N> SelectedRide<N> {
    pub(super) const fn new(node: N, ride: RideSummary, price: Option<PriceJson>) -> Self {
        Self { node, ride, price, lists_action: false }
    }
}

impl SelectedRide {
    /// The path of one of its resources.
    pub(super) fn path(&self, part: &str) -> String {
        format!("/v1/rides/{}/{part}", self.ride.ride_id)
    }

    /// A failure with the name of the ride instead of its id.
    pub(super) fn named(&self, failure: Failure) -> Failure {
        Failure { message: failure.message.replace(&self.ride.ride_id, called(&self.ride)), ..failure }
    }
}

/// Finds the ride that `given` names for this action, the last part of its path in the API.
///
/// # Errors
/// When no ride matches, or several do: then with a list of them.
pub(super) async fn find(homes: &Homes, given: Option<&str>, action: &str) -> Result<SelectedRide, Failure> {
    let nodes = client::running(homes).await?;
    if let Some(id) = given.and_then(|given| given.parse::<RideId>().ok()) {
        for (node, _) in nodes {
            if let Some(ride) = node.find_ride(id).await? {
                return Ok(SelectedRide::new(node, ride.summary, ride.price));
            }
        }
        return Err(unknown(&id.to_string()));
    }
    // People say `amber otter` for `amber-otter`.
    let name = given.map(|given| given.trim().to_lowercase().replace(' ', "-"));
    let (mut rides, mut plan) = (Vec::<SelectedRide>::new(), Vec::new());
    for (node, _) in nodes {
        let query: Vec<_> = name.iter().map(|name| ("name", name.clone())).collect();
        let mut own = node.query::<ListedRidesJson>("/v1/rides", &query).await?.items;
        let mut possible = Vec::new();
        for action in listed_as(action) {
            let query = [("action", (*action).to_owned()), ("limit", RIDES_MAX.to_string())];
            possible.extend(node.query::<ListedRidesJson>("/v1/rides", &query).await?.items);
        }
        if given.is_none() {
            plan.extend(plan::of(&node).await?);
            let older: Vec<_> = possible.iter().filter(|ride| !has(&own, ride)).cloned().collect();
            own.extend(older);
        }
        rides.extend(own.into_iter().map(|ride| SelectedRide {
            lists_action: has(&possible, &ride),
            ..SelectedRide::new(node.clone(), ride.summary, ride.price)
        }));
    }
    let sides: Vec<_> = rides
        .iter()
        .map(|side| (side.ride.agreement.clone(), side.ride.role.clone(), side.node.home().to_owned()))
        .collect();
    let found = choose(rides, &plan, given, action)?;
    let sides =
        sides.iter().filter(|(agreement, ..)| agreement.is_some() && *agreement == found.ride.agreement);
    let homes_of_sides =
        Vec::from_iter(sides.map(|(_, role, home)| format!("--home {} ({role})", home.display())));
    if action == "correct" && homes_of_sides.len() > 1 {
        return Err(Failure::usage("both sides of this ride run here, and either can correct it")
            .hint(format!("choose one with {}", homes_of_sides.join(" or "))));
    }
    let is_in_doubt = IRREVERSIBLE_ACTIONS.contains(&action) && found.ride.role() == Some(Role::Driver);
    match is_in_doubt.then(|| plan::ask_which(&plan, action)).transpose()?.flatten() {
        Some(name) => Box::pin(find(homes, Some(&name), action)).await,
        None => Ok(found),
    }
}

fn has(rides: &[ListedRideJson], ride: &ListedRideJson) -> bool {
    rides.iter().any(|other| other.summary.ride_id == ride.summary.ride_id)
}

/// The node's names for a command whose ride its state alone does not tell.
fn listed_as(action: &str) -> &'static [&'static str] {
    const ALONE: [&str; 7] =
        ["confirm-refund", "correct", "correct-payment", "deny-boarding", "paid", "refund", "tip"];
    match action {
        "accept" | ACCEPT_SUM => &["accept", "accept-change"],
        "decline" => &["decline", "decline-change"],
        _ => ALONE.iter().position(|name| *name == action).map_or(&[], |at| &ALONE[at..=at]),
    }
}

fn choose<N>(
    mut rides: Vec<SelectedRide<N>>,
    plan: &[PlannedRideJson],
    given: Option<&str>,
    action: &str,
) -> Result<SelectedRide<N>, Failure> {
    if let Some(given) = given {
        rides.retain(|found| is_meant(&found.ride, given));
        if rides.is_empty() {
            return Err(unknown(given));
        }
    }
    // If both sides run on one machine, some actions fit only one of them in any state.
    if let Some(side) = side(action)
        && rides.iter().any(|found| found.ride.role() == Some(side))
    {
        rides.retain(|found| found.ride.role() == Some(side));
    }
    let open = |found: &SelectedRide<N>| found.ride.is_open();
    let fits = |found: &SelectedRide<N>| fits(action, &found.ride);
    let is_last_in_doubt =
        given.is_none() && SUM_ACTIONS.contains(&action) && rides.iter().any(|it| it.lists_action);
    let last =
        rides.iter().filter(|found| is_last_in_doubt && fits(found)).map(|found| found.ride.created_ms).max();
    let mut chosen =
        take(&mut rides, |found| found.lists_action || fits(found) && Some(found.ride.created_ms) == last);
    if action == "accept" && chosen.iter().any(open) {
        chosen.retain(open);
    }
    let is_listed = !chosen.is_empty();
    if chosen.is_empty() {
        chosen = take(&mut rides, |found| open(found) && fits(found));
    }
    if chosen.is_empty() {
        chosen = one_side(take(&mut rides, fits));
        if given.is_none() {
            // Of the ended rides the last one counts: to rate it, or for its receipt.
            chosen.sort_by_key(|found| std::cmp::Reverse(found.ride.created_ms));
            chosen.truncate(1);
        }
    }
    if chosen.is_empty() {
        // The action is not possible now: the node gives the reason.
        chosen = take(&mut rides, open);
    }
    if chosen.is_empty() {
        let needs_open = !matches!(action, "show" | "watch" | "rate" | "receipt" | "dispute" | "complain");
        if given.is_none() && needs_open {
            return Err(
                Failure::failed("no ride is under way").hint("`hailmesh ride list` shows earlier ones")
            );
        }
        chosen = rides;
    }
    let mut chosen = one_side(chosen);
    if let Some(on_board) = plan::on_board(plan).filter(|_| !is_listed)
        && chosen.iter().all(|found| found.ride.role() == Some(Role::Driver))
        && chosen.iter().any(|found| found.ride.ride_id == on_board.ride_id)
    {
        chosen.retain(|found| found.ride.ride_id == on_board.ride_id);
    }
    if chosen.len() > 1 {
        chosen.sort_by_key(|found| std::cmp::Reverse(found.ride.created_ms));
        let entry = |SelectedRide { ride, price, .. }: &SelectedRide<N>| {
            format!("{}\n    id {}", row_of(ride, cost(ride, price.as_ref())).join("  "), ride.ride_id)
        };
        let list: Vec<String> = chosen.iter().take(NAMED_RIDES_MAX).map(entry).collect();
        let what = match given {
            Some(given) => format!("{given} matches several rides. Give more of the name or id"),
            None => "which ride? This could mean several, so give a name".to_owned(),
        };
        let text = format!("{what}:\n  {}", list.join("\n  "));
        return Err(Failure::usage(text));
    }
    chosen.pop().ok_or_else(|| {
        Failure::failed("there is no ride for this command").hint("`hailmesh ride list` shows all of them")
    })
}

/// Keeps one of the two sides of a ride on one machine: that of the first node, a rider's.
fn one_side<N>(mut rides: Vec<SelectedRide<N>>) -> Vec<SelectedRide<N>> {
    let mut agreements = Vec::new();
    rides.retain(|found| {
        let agreement = &found.ride.agreement;
        let is_new = agreement.is_none() || !agreements.contains(agreement);
        agreements.push(agreement.clone());
        is_new
    });
    rides
}

fn take<N>(
    rides: &mut Vec<SelectedRide<N>>,
    which: impl Fn(&SelectedRide<N>) -> bool,
) -> Vec<SelectedRide<N>> {
    rides.extract_if(.., |found| which(found)).collect()
}

fn is_meant(ride: &RideSummary, given: &str) -> bool {
    // People say `amber otter` for `amber-otter`.
    let given = given.trim().to_lowercase().replace(' ', "-");
    ride.ride_id.to_lowercase().starts_with(&given) || called(ride).starts_with(&given)
}

/// The side that an action belongs to; none if both have it.
fn side(action: &str) -> Option<Role> {
    match action {
        "counter" | "en-route" | "arrive" | "board" | "board-unconfirmed" | "continue" | "complete"
        | "paid" | "refund" | "correct-payment" | "withdraw-bill" => Some(Role::Driver),
        "allow-fare" | "change" | "confirm-boarding" | "confirm-refund" | "deny-boarding" | "share"
        | "tip" => Some(Role::Rider),
        _ => None,
    }
}

/// Whether an action fits a ride in this state.
pub(super) fn fits(action: &str, ride: &RideSummary) -> bool {
    let driver = ride.role() == Some(Role::Driver);
    let is = |state: RideState| ride.state() == Some(state);
    let coming = is(RideState::Firm) || is(RideState::EnRoute);
    match action {
        "accept" | ACCEPT_SUM if !driver && ride.claimed.is_some() => true,
        "accept" | ACCEPT_SUM | "decline" => {
            is(if driver { RideState::Requested } else { RideState::InProgress })
        }
        "confirm-boarding" | "deny-boarding" => ride.agreement.is_some() && ride.cost.is_none(),
        "allow-fare" => coming || is(RideState::Requested),
        "counter" => is(RideState::Requested),
        "en-route" | "arrive" => coming,
        "board" => coming || is(RideState::Arrived),
        "change" | "continue" | "complete" | "withdraw-bill" | "end" => is(RideState::InProgress),
        "cancel" => ride.is_open() && !is(RideState::InProgress),
        "share" => ride.is_open(),
        "no-show" if driver => is(RideState::Arrived),
        "no-show" => coming,
        "rate" => is(RideState::Completed),
        "receipt" | "dispute" | "say" | "complain" => ride.agreement.is_some(),
        "pay" | "paid" | "refund" | "confirm-refund" | "tip" | "correct" | "correct-payment" => {
            ride.agreement.is_some() && !ride.is_open()
        }
        _ => true,
    }
}

fn unknown(given: &str) -> Failure {
    Failure::failed(format!("no ride {given} on the nodes that run here")).hint(
        "`hailmesh ride list` shows all rides, and `hailmesh booking list` booked ones; for one on another node, add --home with that node's home",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A ride of a node: its name, side and state. The newest come last.
    fn rides(of: &[(&'static str, Role, RideState)]) -> Vec<SelectedRide<&'static str>> {
        let found = of.iter().enumerate().map(|(place, (name, role, state))| SelectedRide {
            price: None,
            lists_action: false,
            node: *name,
            ride: RideSummary {
                ride_id: format!("01M8223K7D{place:016}"),
                name: Some((*name).to_owned()),
                role: role.name().to_owned(),
                state: state.name().to_owned(),
                cancelled_by: None,
                counterparty: None,
                agreement: Some(format!(
                    "{name}{}",
                    if *state == RideState::Requested { role.name() } else { "" }
                )),
                fare: None,
                cost: None,
                claimed: None,
                balance: None,
                disputed: false,
                created_ms: 1_790_000_000_000 + place as u64,
            },
        });
        found.collect()
    }

    fn chosen(
        of: &[(&'static str, Role, RideState)],
        given: Option<&str>,
        action: &str,
    ) -> Result<String, String> {
        let found = choose(rides(of), &[], given, action);
        found.map(|found| format!("{} {}", found.ride.role, found.node)).map_err(|failure| failure.message)
    }

    #[test]
    fn the_only_candidate_needs_no_name() {
        let of = [
            ("old-oak", Role::Driver, RideState::Completed),
            ("amber-otter", Role::Driver, RideState::EnRoute),
        ];
        assert_eq!(chosen(&of, None, "arrive").as_deref(), Ok("driver amber-otter"));
        assert_eq!(chosen(&of, None, "rate").as_deref(), Ok("driver old-oak"), "only that one is over");
        // The node handles an action that is not possible now, and gives the reason.
        assert_eq!(chosen(&of, None, "complete").as_deref(), Ok("driver amber-otter"));
        assert_eq!(chosen(&of, Some("OLD"), "show").as_deref(), Ok("driver old-oak"));
        assert_eq!(chosen(&of, Some("amber otter"), "show").as_deref(), Ok("driver amber-otter"));
        assert!(chosen(&of, Some("elm"), "show").unwrap_err().contains("no ride elm"));
        assert!(chosen(&[], None, "arrive").is_err());
    }

    #[test]
    fn the_action_selects_among_two_sides_on_one_machine() {
        let of = [
            ("amber-otter", Role::Rider, RideState::Arrived),
            ("amber-otter", Role::Driver, RideState::Arrived),
        ];
        for action in ["board", "complete"] {
            assert_eq!(chosen(&of, None, action).as_deref(), Ok("driver amber-otter"), "{action}");
        }
        assert_eq!(chosen(&of, Some("amber"), "show").as_deref(), Ok("rider amber-otter"));
        let of = [
            ("amber-otter", Role::Rider, RideState::Completed),
            ("amber-otter", Role::Driver, RideState::Completed),
        ];
        assert_eq!(chosen(&of, None, "rate").as_deref(), Ok("rider amber-otter"));
    }

    #[test]
    fn an_ambiguous_choice_lists_all_candidates() {
        let of = [
            ("amber-otter", Role::Driver, RideState::Requested),
            ("amber-owl", Role::Driver, RideState::Requested),
        ];
        for given in [None, Some("amber")] {
            let message = chosen(&of, given, "accept").unwrap_err();
            assert!(message.contains("amber-otter") && message.contains("amber-owl"), "{message}");
        }
        assert_eq!(chosen(&of, Some("amber-ow"), "accept").as_deref(), Ok("driver amber-owl"));
    }
}
