//! A driver's prices are those that the driver has chosen last, and no others.

use serde_json::{Value, json};

use crate::process::{AT, Place, texts};

const OWN: &str = "base=3.25,km=0.95,min=0.20,minimum=12.00,currency=EUR";

fn state(place: &Place) -> Value {
    place.json(0, &["status"])["state"].clone()
}

fn change(place: &Place, tariff: &str) -> Value {
    place.json(0, &["offer", "--tariff", tariff])["tariff"].clone()
}

#[test]
fn a_driver_offers_nothing_until_it_has_chosen_all_prices() {
    let place = Place::of_new_user("chosen-prices");
    let lacking = place.refused(7, &["driver", "--tariff", "km=0.95,currency=EUR"]);
    assert!(lacking.contains("lacks base, per_min, minimum"), "{lacking}");
    // Another setting saves the offer, but no prices with it.
    for flags in [&["--seats", "3"][..], &[]] {
        let node = place.node(&[&["driver", "--at", AT], flags].concat());
        assert!(node.stderr().contains("--tariff example"), "{}", node.stderr());
        assert!(texts(&place.run(&["status"])).0.contains("until you choose your prices"));
        assert!(place.refused(1, &["offer", "--accept", "auto"]).contains("has chosen no prices"));
        for some in ["km=0.95", "km=0.95,currency=EUR"] {
            assert!(place.refused(2, &["offer", "--tariff", some]).contains("chosen no prices"));
        }
        assert_eq!((state(&place), &place.json(0, &["offer"])["tariff"]), (json!("offline"), &Value::Null));
        node.terminate();
    }
    let node = place.node(&["driver", "--at", AT]);
    place.json(0, &["offer", "--accept", "auto", "--tariff", OWN]);
    assert_eq!(state(&place), "free");
    node.terminate();
    let _node = place.node(&["driver", "--at", AT]);
    assert_eq!(
        (state(&place), &place.json(0, &["offer"])["tariff"]["minimum"]),
        (json!("free"), &json!(1200))
    );
}

#[test]
fn config_check_and_doctor_say_when_a_driver_has_no_prices() {
    let place = Place::of_new_user("no-prices");
    let warns = |command: &[&str]| {
        let (out, said) = texts(&place.run(command));
        (out + &said).contains("this driver has no prices")
    };
    let both_warn = || [warns(&["config", "check", "--role", "driver"]), warns(&["doctor", "--no-mdns"])];
    assert!(place.refused(0, &["config", "check", "--role", "driver"]).contains("has no prices"));
    assert!(!warns(&["config", "check", "--role", "rider"]));

    let node = place.driver(&[]);
    assert_eq!(both_warn(), [true, true], "while the node runs");
    node.terminate();
    assert_eq!(both_warn(), [true, true], "after it has stopped");

    let node = place.driver(&["--tariff", OWN]);
    assert_eq!(both_warn(), [false, false], "while the node runs with prices");
    node.terminate();
    assert_eq!(both_warn(), [false, false], "with the prices of its last run");
}

#[test]
fn a_coop_needs_its_prices() {
    let place = Place::of_new_user("coop-prices");
    let init = "coop init --name Cabs --url http://localhost:8080 --currency EUR --root-key root.key --time-zone Europe/Lisbon";
    let init: Vec<&str> = init.split(' ').collect();
    assert!(place.refused(2, &init).contains("lack base, per_km, per_min, minimum"));
    place.json(0, &[&init[..], &["--tariff", "example"]].concat());
}

#[test]
fn typed_flags_win_over_the_saved_offer_at_every_start() {
    let place = Place::of_new_user("typed-flags");
    for (tariff, per_km) in [(OWN, 95), ("example", 120)] {
        let start = ["driver", "--at", AT, "--accept", "ask", "--tariff", tariff];
        let node = place.node(&start);
        place.json(0, &["offer", "--accept", "auto", "--tariff", "km=0.50"]);
        node.terminate();
        for (flags, accept, per_km) in
            [(&start[..3], "auto", 50), (&start, "ask", per_km), (&start[..3], "ask", per_km)]
        {
            let node = place.node(flags);
            let offer = place.json(0, &["offer"]);
            assert_eq!(
                (&offer["accept"], &offer["tariff"]["per_km"]),
                (&json!(accept), &json!(per_km)),
                "{flags:?}"
            );
            node.terminate();
        }
    }
}

#[test]
fn only_the_way_of_accepting_ends_a_break() {
    let place = Place::new("break");
    let _node = place.node(&["driver", "--at", AT]);
    place.json(0, &["offer", "--off"]);
    for change in [["--tariff", "km=1.10"], ["--seats", "3"], ["--class", "large"]] {
        let (_, said) = texts(&place.run(&[&["offer"], &change[..]].concat()));
        assert!(said.contains("you offer no rides now"), "{said}");
        assert_eq!(state(&place), "offline");
    }
    assert_eq!(place.json(0, &["offer", "--accept", "auto"])["tariff"]["per_km"], 110);
    assert_eq!(state(&place), "free");
}

#[test]
fn a_whole_number_that_may_mean_whole_units_is_refused_with_both_readings() {
    let place = Place::new("whole-numbers");
    let said = place.refused(2, &["driver", "--tariff", "base=3.25,km=120,min=0.20,minimum=60,currency=EUR"]);
    assert!(said.contains("60.00 if you mean 60.00 EUR, or 0.60"), "{said}");
}

#[test]
fn a_flag_a_file_and_a_change_need_the_same_confirmation_of_doubtful_prices() {
    for (prices, doubt) in [
        ("base=0.04,per_km=0.02,per_min=0,minimum=0.06,currency=EUR", "base is 0.04 EUR"),
        ("base=0,per_km=0,per_min=0,minimum=0,currency=EUR", "every ride would be free"),
        ("base=2.50,per_km=1.20,per_min=0.30,minimum=5.00,currency=XXQ", "XXQ is no currency"),
    ] {
        let place = Place::new("doubts");
        let file = format!("[driver.tariff]\n{}'\n", prices.replace('=', "='").replace(',', "'\n"));
        std::fs::write(place.path("prices.toml"), file).unwrap();
        let node = place.node(&["driver", "--at", AT]);
        for said in [
            place.refused(2, &["offer", "--tariff", prices]),
            place.refused(7, &["fleet", "--no-mdns", "--tariff", prices]),
            place.refused(7, &["--config", "prices.toml", "config", "check", "--role", "driver"]),
        ] {
            assert!(said.contains(doubt) && said.contains("sure=true"), "{said}");
        }
        assert_eq!(place.json(0, &["offer"])["tariff"]["currency"], "USD");
        let confirmed = change(&place, &format!("{prices},sure=true"));
        node.terminate();
        assert!(place.refused(7, &["driver", "--no-mdns", "--tariff", prices]).contains(doubt));
        let _node = place.node(&["driver", "--at", AT]);
        assert_eq!(place.json(0, &["offer"])["tariff"], confirmed, "a saved offer is not questioned again");
    }
}

#[test]
fn a_low_price_with_decimals_needs_no_confirmation() {
    let place = Place::new("low-prices");
    let _node = place.node(&["driver", "--at", AT, "--tariff", "km=0.30"]);
    assert_eq!(change(&place, "min=0.05")["per_min"], 5);
}

#[test]
fn a_fee_above_its_bound_is_refused_and_a_chosen_one_outlasts_lower_prices() {
    let place = Place::new("fees");
    let too_high = format!("{OWN},no_show_fee=20.00");
    assert!(place.refused(7, &["driver", "--tariff", &too_high]).contains("at most 12.00 EUR"));
    let node = place.node(&["driver", "--at", AT, "--tariff", OWN]);
    assert!(place.refused(2, &["offer", "--tariff", "no_show_fee=20.00"]).contains("at most 12.00 EUR"));
    change(&place, "cancel_fee=10.00");
    assert_eq!(change(&place, "minimum=6.00")["cancel_fee"], 600);
    assert!(place.refused(0, &["offer"]).contains("cancel_fee of 10.00 EUR is capped at 6.00 EUR"));
    node.terminate();
    let _node = place.node(&["driver", "--at", AT]);
    assert_eq!(place.json(0, &["offer"])["tariff"]["cancel_fee"], 600);
    assert_eq!(change(&place, "minimum=12.00")["cancel_fee"], 1000);
}

#[test]
fn a_position_without_a_fix_is_an_error() {
    let place = Place::new("no-fix");
    let _node = place.node(&["driver", "--at", AT]);
    assert!(place.refused(2, &["here", "0,0"]).contains("until they have a fix"));
}
