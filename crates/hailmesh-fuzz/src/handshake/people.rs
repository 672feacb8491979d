//! What people do: any command, and what ends their rides.

use hailmesh_market::{Action, Completion, RideId, RideOrder, RideView, Role};
use hailmesh_sim::cluster::people::{HERE, NEAR, THERE, place, profile, ride_request, usd};
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_types::{Duration, Text};
use hailmesh_wire::{AcceptMode, RideState};

use crate::Input;

/// How long people wait for the other side of a ride that has begun, before they end it alone.
const ALONE_MS: u64 = 60_000;

/// All people go home. The last trouble was so long ago.
pub(super) fn end_rides(cluster: &mut Cluster, since_ms: u64) {
    for name in 0..cluster.hosts.len() {
        let (role, rides) = (cluster.hosts[name].role, cluster.rides(name));
        if role == Some(Role::Driver) {
            cluster.execute(name, Action::GoOffline).ok();
        }
        for ride in rides.iter().filter(|ride| !ride.state.is_over()) {
            if let Some(command) = last_command(role == Some(Role::Driver), ride, since_ms) {
                cluster.execute(name, command).ok();
            }
        }
    }
}

/// The command that ends a ride.
fn last_command(is_driver: bool, ride: &RideView, since_ms: u64) -> Option<Action> {
    let id = ride.ride;
    match ride.state {
        RideState::Requested if is_driver => Some(Action::Decline(id)),
        RideState::InProgress if since_ms > ALONE_MS => Some(Action::EndAlone(id)),
        RideState::InProgress if is_driver => {
            ride.total.is_none().then(|| Action::Complete(id, Completion::default()))
        }
        RideState::InProgress => Some(Action::AcceptFare(id, ride.total?)),
        _ => Some(Action::Cancel(id)),
    }
}

/// Any command that a person at this host can give.
pub(super) fn any_command(cluster: &Cluster, name: Name, input: &mut Input<'_>) -> Action {
    let rides = cluster.rides(name);
    let ride = input.pick(&rides);
    let id =
        ride.map_or_else(|| "01J00000000000000000000000".parse::<RideId>().expect("an id"), |ride| ride.ride);
    match input.below(20) {
        0 => Action::GoOnline(profile(if input.chance(128) { AcceptMode::Ask } else { AcceptMode::Auto })),
        1 => Action::GoOffline,
        2 => Action::Move(place(if input.chance(128) { NEAR } else { HERE })),
        3 => Action::SharePosition(input.chance(128)),
        4 => {
            let max_fare = input.chance(128).then(|| usd(u64::from(input.short())));
            Action::from(RideOrder { max_fare, open: input.chance(128), ..ride_request(NEAR, THERE) })
        }
        5 | 6 => Action::Cancel(id),
        7 => Action::Accept(id),
        8 => Action::Decline(id),
        9 => Action::Counter(id, usd(u64::from(input.short())).amount),
        10 => Action::EnRoute(id, Some(Duration::from_millis(input.long()))),
        11 => Action::Arrive(id),
        12 => Action::Board(id, "000000".to_owned()),
        13 => {
            let code = ride.and_then(|ride| cluster.boarding_code(ride)).unwrap_or_default();
            Action::Board(id, code)
        }
        14 | 15 => {
            let completion = Completion {
                dist_m: input.chance(64).then(|| input.long()),
                ride_time: input.chance(64).then(|| Duration::from_millis(input.long())),
                extra: input.chance(64).then(|| usd(u64::from(input.short())).amount),
                ..Completion::default()
            };
            Action::Complete(id, completion)
        }
        16 => Action::EndAlone(id),
        17 => Action::NoShow(id),
        18 => Action::Rate(id, 1 + input.byte() % 5, Text::default()),
        _ => Action::Move(place(THERE)),
    }
}
