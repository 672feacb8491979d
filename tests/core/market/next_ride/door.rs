//! What a curious next rider learns of the passenger's door (P34.3, P34.6).

use hailmesh_market::{Action, Completion};
use hailmesh_types::{Cell, Private, Resolution};
use hailmesh_wire::{AnyStatement, FrameContent, RideState};

use super::{Party, Taxi};
use crate::matching::off;
use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

#[test]
fn no_position_and_no_time_tells_two_doors_of_a_cell_apart_before_the_car_has_arrived() {
    let cell = Cell::at(place(THERE).0, Resolution::PICKUP);
    let heard = |corner: usize, bills_early: bool| {
        let door = cell.centre().part_way_to(cell.vertices().nth(corner).unwrap(), 0.7);
        let text = |point: hailmesh_types::GeoPoint| format!("{},{}", point.lat(), point.lon());
        let mut taxi = Taxi::new(Some(true));
        let first = taxi.agree(NEAR, &text(door), Some(true));
        taxi.board(first);
        // Both cars are equally far from their doors at each moment.
        let short_of_door = |metres: f64| {
            let point = hailmesh_types::GeoPoint::from_degrees(door.lat() + metres / 111_195.0, door.lon());
            Action::Move(Private(point.unwrap()))
        };
        taxi.act(short_of_door(1_200.0), 120);
        let next = taxi.agree(&text(cell.centre()), HERE, None);
        let toll =
            Action::Complete(first.job, Completion { extra: Some(usd(250).amount), ..Completion::default() });
        taxi.act(short_of_door(800.0), 60);
        if bills_early {
            taxi.act(toll.clone(), 10);
        }
        for metres in [700.0, 300.0, 0.0] {
            taxi.act(short_of_door(metres), 30);
        }
        if !bills_early {
            taxi.act(toll, 10);
        }
        (0..16).for_each(|_| taxi.act(short_of_door(0.0), 30));
        assert_eq!(taxi.view(next).seen_at, None);

        let times: Vec<_> = taxi
            .frames(next, true)
            .into_iter()
            .filter_map(|frame| match frame.content {
                FrameContent::Statement(bytes) => match AnyStatement::decode(bytes).ok()? {
                    AnyStatement::EnRoute(said) => {
                        Some((said.body().issued + said.body().eta).as_millis() / 1_000)
                    }
                    AnyStatement::Status(said) => {
                        let standstill_ms =
                            u32::from_be_bytes(said.body().ext.get(0x0060)?.try_into().unwrap());
                        assert_eq!(standstill_ms % 60_000, 0);
                        Some(standstill_ms.into())
                    }
                    _ => None,
                },
                _ => None,
            })
            .collect();
        taxi.act(Action::Move(Private(cell.centre())), 10);
        taxi.act(Action::Arrive(next.job), 10);
        taxi.act(Action::Move(Private(cell.centre())), 20);
        assert_eq!(taxi.view(next).seen_at.map(|(point, _)| point.0), Some(cell.centre()));
        times
    };
    for bills_early in [false, true] {
        let times = heard(0, bills_early);
        assert!(times.len() > 2 && times.contains(&180_000), "{times:?}");
        (1..6).for_each(|corner| assert_eq!(heard(corner, bills_early), times));
    }
}

#[test]
fn a_car_is_shown_once_it_has_passed_the_drop_off_and_left_its_cell_behind() {
    let (mut taxi, first) = Taxi::with_passenger();
    let next = taxi.agree(&off(-2_500.0, 0.0), HERE, None);
    taxi.world.run(300_000);
    taxi.drive_to(THERE, 10);
    taxi.bill(first);
    taxi.drive_to(&off(-1_300.0, 0.0), 20);
    assert_eq!(taxi.view(next).seen_at, None);
    taxi.drive_to(&off(-1_900.0, 0.0), 20);
    assert!(taxi.view(next).seen_at.is_some());
}

#[test]
fn an_orders_own_choice_wins_over_the_preference_of_its_node() {
    for (preference, choice) in [(Some(false), true), (None, true), (Some(true), false)] {
        let mut taxi = Taxi::new(Some(true));
        let rider = taxi.world.rider();
        taxi.prefer(rider, preference);
        let mut order = ride_request(NEAR, THERE);
        order.allows_next_ride = Some(choice);
        taxi.world.execute(rider, order).unwrap();
        let ride = taxi.world.last_ride(rider).unwrap().ride;
        assert!(taxi.world.run_until(30_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
        taxi.board(Party { rider, ride, job: taxi.world.last_ride(taxi.driver).unwrap().ride });
        assert_eq!(taxi.offer().is_some(), choice);
    }
}
