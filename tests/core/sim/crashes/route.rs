//! A ride with a stop and two changes: both sides must end with one route and one total (P30).

use hailmesh_market::route::{ChangeState, Itinerary, NewRoute, RouteCommand};
use hailmesh_market::{RideView, Role, Waypoint};
use hailmesh_sim::cluster::people::place;
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_types::Text;
use hailmesh_wire::RideState;

/// The stop, and the destination of each change.
const PLACES: [&str; 3] = ["40.7560,-73.9870", "40.7769,-73.8740", "40.7700,-73.9650"];

pub(crate) fn waypoint(index: u8) -> Waypoint {
    Waypoint::new(place(PLACES[usize::from(index)]).0, Text::default())
}

fn boarded_ride(cluster: &Cluster, name: Name) -> Option<(RideView, Itinerary)> {
    let was_boarded = |ride: &RideView| ride.history.iter().any(|step| step.state == RideState::InProgress);
    let ride = cluster.rides(name).into_iter().find(was_boarded)?;
    let itinerary = cluster.hosts[name].market.as_ref()?.itinerary(ride.ride, cluster.time(name))?;
    Some((ride, itinerary))
}

/// The rider signs two changes and waits for no answer. The driver passes the stop, and accepts changes up to this
/// number. Returns whether the person is busy with that.
pub(crate) fn act(cluster: &mut Cluster, name: Name, awaited: u8) -> bool {
    let Some((view, route)) = boarded_ride(cluster, name).filter(|(view, _)| view.total.is_none()) else {
        return false;
    };
    let (ride, now) = (view.ride, cluster.time(name));
    let (number, state) = route.change.map_or((0, None), |change| (change.number, Some(change.state)));
    let command = match view.role {
        Role::Rider if route.can_change && number < 2 => {
            let route = NewRoute::new(Vec::new(), Some(waypoint(number + 1)));
            let quote = cluster.hosts[name].market.as_mut().unwrap().quote_change(now, ride, &route).unwrap();
            RouteCommand::Change(ride, route, quote.total.amount)
        }
        Role::Rider => return false,
        Role::Driver if route.passed < route.via.len() => RouteCommand::Passed(ride, 1),
        Role::Driver if state == Some(ChangeState::Pending) => RouteCommand::Accept(ride, number),
        Role::Driver => return number < awaited,
    };
    cluster.execute(name, command).ok();
    true
}

/// What the two nodes do not show alike yet.
pub(crate) fn unsettled(cluster: &Cluster, awaited: u8) -> Option<String> {
    let [driver, rider] = [0, 1].map(|name| {
        let (view, route) = boarded_ride(cluster, name)?;
        // Places that come after the end are not kept.
        Some((
            view.total,
            view.signed,
            route.total,
            route.change.map(|it| (it.number, it.state)),
            route.proof,
        ))
    });
    let is_right = driver.as_ref().is_none_or(|(billed, _, total, _, proof)| {
        *billed == total.map(|total| total.amount) && (awaited == 0 || proof.is_some())
    });
    let is_missing = driver.is_none() && cluster.hosts.iter().all(|host| host.crashes == 0);
    (driver != rider || !is_right || is_missing)
        .then(|| format!("the driver has {driver:?}, the rider {rider:?}"))
}
