//! A member who is going somewhere, and the desk's bookings.

use hailmesh_market::Action;
use hailmesh_market::rules::Heading;
use hailmesh_sim::cluster::people::{HERE, place};
use hailmesh_sim_tools::day::{Habits, Town};

use super::bookings::{settle, trip};

#[test]
fn a_booking_that_leads_elsewhere_is_driven_only_if_it_was_promised() {
    for (promises, served) in [(0.0, 0), (1.0, 1)] {
        let mut town = Town::new(108);
        let mut habits = Habits::RELIABLE;
        habits.promises = promises;
        let car = town.add_car(place(HERE).0, habits);
        town.book(trip().in_minutes(60)).unwrap();
        let heading = Heading::toward(place("40.866,-73.9855").0, town.cluster.time(car));
        town.cluster.execute(car, Action::Head(Some(heading))).unwrap();
        assert_eq!(settle(&mut town).bookings.served, served);
    }
}
