//! A desk's orders in explored cities, among crashes of the desk and of cars.

mod comes;
mod true_ending;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use hailmesh_sdk::{Exploration, prelude::*};

use crate::placed_orders::order;
use crate::{Outcome, place, runs};

const GUESTS: [&str; 3] = ["a", "b", "c"];

/// What the desk's program keeps in its database.
#[derive(Default)]
struct Register {
    after: u64,
    latest: BTreeMap<String, FeedEntry>,
}

impl Register {
    fn count(&self, is_counted: impl Fn(OrderState) -> bool) -> usize {
        self.latest.values().filter(|entry| entry.order_state.is_some_and(&is_counted)).count()
    }
}

/// Orders for each guest, and tells each guest each new code.
async fn run_desk(network: Network, register: Rc<RefCell<Register>>, guests: OpenCity) -> Outcome {
    let desk = Rider::at(place(0.0)).home("desk").start(&network).await?;
    for key in GUESTS {
        order(&desk, key).await?;
    }
    loop {
        let after = register.borrow().after;
        for entry in desk.feed(after).await?.entries {
            assert_eq!(entry.number, register.borrow().after + 1);
            assert!(entry.signed.is_none() || entry.state == RideState::Completed, "a fee: {entry:?}");
            if let Some((ride, secret)) = desk.ride(entry.ride).await?.zip(entry.boarding_secret.clone()) {
                guests.give_code(&ride, secret).await?;
            }
            let mut register = register.borrow_mut();
            register.after += 1;
            register.latest.extend(entry.order_state.and(entry.order_key.clone()).map(|key| (key, entry)));
        }
        let is_served = |state: OrderState| state.is_over() || state == OrderState::InProgress;
        if register.borrow().count(is_served) == GUESTS.len() {
            let on_board = register.borrow().count(|state| state == OrderState::InProgress);
            assert!(desk.open_rides().await?.len() <= on_board, "a second car");
        }
    }
}

#[test]
fn no_order_ends_without_a_ride() {
    let town = City::grid().drivers(14).riders_per_hour(10.0).minutes(30).churn_per_min(0.03);
    Exploration::of(&town).vary_demand().runs(runs(4, 300)).run(async |city| {
        let register = Rc::new(RefCell::new(Register::default()));
        let (kept, guests) = (Rc::clone(&register), city.clone());
        city.program(move |network| run_desk(network, Rc::clone(&kept), guests.clone()));
        city.until_end().await;
        let register = register.borrow();
        let served = register.count(|state| matches!(state, OrderState::InProgress | OrderState::Completed));
        assert_eq!(served, GUESTS.len(), "{:?}", register.latest);
        city.check_report(Report::assert_served);
        Ok(())
    });
}
