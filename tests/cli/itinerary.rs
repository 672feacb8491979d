//! Stops, a change on the way and a ride for someone else, between two processes.

use serde_json::Value;

use crate::process::{FROM, Node, Place, TO, text};

pub(crate) const STOP: &str = "40.7650,-73.9800";
pub(crate) const FARTHER: &str = "40.7300,-73.9900";

impl Place {
    /// This driver boards a rider. Returns the ride as the rider sees it.
    pub(crate) fn board(&self, rider: &Self) -> Value {
        let home = rider.home("rider");
        let ride = rider.newest(&home);
        let id = ride["ride_id"].as_str().expect("an id");
        let code = rider.wait_state(&home, id, "en_route")["boarding_code"].take();
        self.json(0, &["ride", "board", "--code", code.as_str().expect("six digits")]);
        rider.wait_state(&home, id, "in_progress")
    }

    /// Waits for the bill, and accepts it unless this rider's node has.
    pub(crate) fn accept_bill(&self) -> Value {
        let events = Node::spawn(self.command(&["events", "--after", "0", "--json"]));
        let event =
            events.wait_stdout(|line| line.contains("fare_disputed") || line.contains("\"completed\""));
        if event.contains("fare_disputed") { self.accept_total() } else { self.json(0, &["ride", "show"]) }
    }

    /// Accepts the bill that this rider's node shows.
    pub(crate) fn accept_total(&self) -> Value {
        let total = self.json(0, &["ride", "show"])["total"].take();
        let currency = total["currency"]
            .as_str()
            .expect("a bill")
            .parse::<hailmesh_types::Currency>()
            .expect("a currency");
        self.json(
            0,
            &["ride", "accept", "--total", &currency.written(total["amount"].as_u64().expect("a sum"))],
        )
    }
}

#[test]
fn a_ride_for_a_passenger_has_a_stop_and_a_change_that_verifies() {
    let mut place = Place::new("itinerary");
    place.go_through(&[
        "env",
        "HAILMESH_DRIVER__VEHICLE__PLATE=HM 7",
        "HAILMESH_RIDER__NAME=Booker",
        "HAILMESH_RIDER__PHONE=5550199",
    ]);
    let (driver, _rider) = (place.driver(&["--accept", "ask"]), place.rider(&[]));
    place.wait_offer(&place.home("rider"));
    let trip = |command: &[&'static str], more: &[&'static str]| {
        [command, &["--from", FROM, "--to", TO], more].concat()
    };
    let quote = |more| place.json(0, &trip(&["quote"], more))["items"][0].take();
    let [direct, back, with_stop] = [&[][..], &["--return"], &["--via", STOP]].map(quote);
    assert_eq!(back["dist_m"].as_u64(), direct["dist_m"].as_u64().map(|metres| 2 * metres));
    assert!(with_stop["fare"]["amount"].as_u64() > direct["fare"]["amount"].as_u64());
    let four = ["--via", STOP, "--via", FARTHER, "--via", STOP, "--return"];
    assert!(place.refused(2, &trip(&["quote"], &four)).contains("at most 3"));
    assert!(place.refused(1, &trip(&["ride", "request"], &["--pickup-at", "+2h"])).contains("hailmesh join"));

    let request = Node::spawn(
        place.command(&trip(&["ride", "request"], &["--via", STOP, "--passenger", "Passenger One"])),
    );
    driver.wait_line("1 stop");
    assert_eq!(place.json(0, &["ride", "accept"])["fare"], with_stop["fare"]);
    let passed_on = request.wait_stdout(|line| line.contains("Your car: HM 7"));
    let code = place.json(0, &["ride", "passenger-text"])["boarding_code"].take();
    assert!(passed_on.contains(code.as_str().expect("six digits")), "{passed_on}");
    let shown = place.wait_shown(&place.home("driver"), "Passenger One");
    assert!(!shown.contains("Booker") && !shown.contains("5550199"), "{shown}");
    let change = ["ride", "change", "--to", FARTHER];
    assert!(place.refused(1, &change).contains("after boarding"));
    place.board(&place);
    place.wait_shown(&place.home("driver"), "40.76500,-73.98000");

    let total = place.json(2, &change)["total"].take();
    place.refused(2, &[&change[..], &["--total", "1.00"]].concat());
    let sum = hailmesh::output::money(&serde_json::from_value(total.clone()).expect("money"));
    let ask = || {
        let asking = Node::spawn(place.command(&[&change[..], &["--total", &sum]].concat()));
        driver.wait_line("answer the change");
        asking
    };
    let asking = ask();
    assert_eq!(place.json(0, &["ride", "decline"])["total"], with_stop["fare"]);
    assert_eq!(asking.ended(), Some(4));
    let asking = ask();
    assert!(place.refused(2, &["ride", "accept"]).contains("add --total"), "it is the second change");
    place.json(0, &["ride", "accept", "--total", &sum]);
    assert_eq!(asking.ended(), Some(0));
    assert_eq!(place.json(0, &["ride", "continue"])["passed"], 1);
    assert_eq!(place.json(0, &["ride", "complete"])["total"], total);
    place.accept_bill();

    place.json(0, &["ride", "receipt", "--out", "ride.receipt"]);
    let facts = place.json(0, &["verify", "ride.receipt"]);
    assert_eq!([&facts["total"], &facts["change"]["total"]], [&total; 2]);
    assert!(place.refused(8, &["verify", "ride.receipt.change"]).contains("without its receipt"));
    let mut bytes = std::fs::read(place.path("ride.receipt.change")).expect("the change file");
    *bytes.last_mut().expect("a signature") ^= 1;
    std::fs::write(place.path("altered"), bytes).expect("written");
    let refusal = place.refused(8, &["verify", "ride.receipt", "--change", &text(&place.path("altered"))]);
    assert!(refusal.contains("not a valid change file"), "{refusal}");
}
