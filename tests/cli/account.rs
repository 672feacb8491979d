//! The account of a ride on the terminal, in the feed and in the books: balances, further payments and refunds, unusual
//! sums, and commands that could mean two rides.

use serde_json::{Value, json};

use crate::process::{FROM, Node, Place, TO, get, texts};

/// The cell under a heading in the first row of a table.
pub(crate) fn cell<'t>(table: &'t str, heading: &str) -> &'t str {
    let mut rows = table.lines().map(|row| {
        let mut is_quoted = false;
        row.trim_end().split(move |letter| {
            is_quoted ^= letter == '"';
            letter == ',' && !is_quoted
        })
    });
    let column = rows.next().unwrap().position(|name| name == heading).expect(heading);
    rows.next().unwrap().nth(column).unwrap()
}

/// A driver whose rides cost 12.00, and a rider.
struct Town {
    place: Place,
    nodes: [Node; 2],
}

impl Town {
    fn new(network: &str) -> Self {
        let place = Place::new(network);
        let nodes = [
            place.driver(&["--tariff", "base=3.25,km=0.95,min=0.20,minimum=12.00,currency=EUR"]),
            place.rider(&[]),
        ];
        Self { place, nodes }
    }

    fn board(&self) {
        self.place.wait_offer(&self.place.home("rider"));
        self.place.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
        self.place.board(&self.place);
    }

    /// Takes a ride that both have signed, and returns its name.
    fn ride(&self) -> String {
        self.board();
        self.says("driver", "ride complete");
        let ride = self.place.newest(&self.place.home("driver"));
        self.place.wait_state(&self.place.home("driver"), ride["ride_id"].as_str().unwrap(), "completed");
        self.shows("rider", "ride show", "completed");
        ride["name"].as_str().unwrap().to_owned()
    }

    fn run(&self, side: &str, command: &str) -> (Option<i32>, String) {
        let home = self.place.home(side);
        let output = self
            .place
            .run(&[&["--home", home.to_str().unwrap()][..], &Vec::from_iter(command.split(' '))].concat());
        let (out, err) = texts(&output);
        (output.status.code(), out + &err)
    }

    fn says(&self, side: &str, command: &str) -> String {
        let (code, said) = self.run(side, command);
        assert_eq!(code, Some(0), "{command}: {said}");
        said
    }

    #[track_caller]
    fn refuses(&self, side: &str, command: &str, wanted: &[&str]) {
        let (code, said) = self.run(side, command);
        assert!(code != Some(0) && wanted.iter().all(|text| said.contains(text)), "{command}: {said}");
    }

    /// Waits until a command prints this.
    fn shows(&self, side: &str, command: &str, wanted: &str) {
        let home = self.place.home(side);
        let events = Node::spawn(self.place.command(&[
            "--home",
            home.to_str().unwrap(),
            "events",
            "--after",
            "0",
            "--json",
        ]));
        events.wait_stdout(|_| self.says(side, command).contains(wanted));
        events.kill();
    }

    /// The driver's earnings of today: the total, the tips, what is left to pay, and what must go back.
    fn earnings(&self) -> [u64; 4] {
        let day = self.place.json(0, &["earnings"])["items"][0].take();
        ["total", "tips", "left_to_pay", "to_refund"].map(|name| day[name]["amount"].as_u64().unwrap_or(0))
    }

    /// Waits for an entry of the feed.
    fn feeds(&self, side: &str, is_wanted: impl Fn(&Value) -> bool) {
        let read = |name| std::fs::read_to_string(self.place.home(side).join(name)).unwrap();
        let (api, token) = (serde_json::from_str::<Value>(&read("api.json")).unwrap(), read("api-token"));
        let mut after = json!(0);
        loop {
            let answer =
                get(api["url"].as_str().unwrap(), token.trim(), &format!("/v1/feed?after={after}&wait=2m"));
            let page: Value = serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap();
            if page["items"].as_array().unwrap().iter().any(&is_wanted) {
                return;
            }
            assert_ne!(page["next"], after, "the {side}'s feed has no such entry");
            after = page["next"].clone();
        }
    }
}

#[test]
fn a_surplus_after_a_correction_is_owed_back_and_is_no_tip() {
    let town = Town::new("refund");
    town.ride();
    town.says("driver", "ride paid --method card");
    town.says("driver", "ride correct --total 8.00");
    town.shows("rider", "ride show", "the driver owes you 4.00 EUR");
    town.shows("driver", "ride list", "you owe the rider 4.00 EUR");
    assert_eq!(town.earnings(), [800, 0, 0, 400]);
    assert_eq!(cell(&town.says("driver", "statement --from 2020-01-01"), "to_refund"), "4.00");
    assert_eq!(
        ["paid", "balance", "open"].map(|name| cell(&town.says("rider", "export"), name).to_owned()),
        ["12.00", "driver_owes", "4.00"]
    );
    town.says("rider", "ride receipt --out receipt");
    assert!(town.says("rider", "verify receipt").contains("the driver owes the rider 4.00 EUR"));
    town.refuses("rider", "ride receipt", &["corrected", "--out"]);

    town.refuses("driver", "ride refund --amount 5", &["owes only 4.00 EUR"]);
    town.says("driver", "ride refund --amount 3");
    town.refuses("driver", "ride refund --amount 3", &["--after 3.00EUR"]);
    for _retry in 0..2 {
        assert!(town.says("driver", "ride refund --after 3 --method transfer").contains("settled"));
    }
    town.shows("rider", "ride show", "confirm-refund");
    town.shows("rider", "ride show", "1.00 EUR by transfer, says the driver");
    town.says("rider", "ride confirm-refund --total 4");
    town.shows("driver", "ride show", "1.00 EUR by transfer, say both");
    for side in ["driver", "rider"] {
        town.feeds(side, |entry| entry["refund_confirmed"] == true && entry["balance"]["state"] == "settled");
    }
    assert_eq!(town.earnings(), [800, 0, 0, 0]);
    town.says("rider", "ride receipt --out refunded");
    assert_eq!(town.place.json(0, &["verify", "refunded"])["payment"]["method"], "card");
    assert!(town.says("rider", "verify refunded").contains("12.00 EUR by card, and has given 4.00 EUR back"));
}

#[test]
fn a_ride_without_a_sum_is_not_called_free() {
    let town = Town::new("no-sum");
    town.board();
    assert!(town.says("rider", "ride pay").contains("no final sum yet"));
}

#[test]
fn a_forgotten_toll_leaves_a_rest_and_the_tip_stays() {
    let town = Town::new("rest");
    town.ride();
    town.says("rider", "ride pay --tip 2");
    town.shows("driver", "ride show", "2.00 EUR");
    town.says("driver", "ride paid");
    town.says("driver", "ride correct --total 15.50 --extra 3.50");
    assert_eq!(town.earnings(), [1_200, 200, 0, 0]);
    town.feeds("rider", |entry| entry["asked"]["amount"] == 1_550);
    town.says("rider", "ride accept --total 15.50");
    for side in ["driver", "rider"] {
        town.shows(side, "ride show", "3.50 EUR left to pay");
        assert!(!town.says(side, "ride show").contains("is paid"));
    }
    assert_eq!(town.earnings(), [1_550, 200, 350, 0]);
    town.refuses("driver", "ride paid --amount 3.50", &["--after 14.00EUR", "--paid"]);
    town.says("driver", "ride paid --after 14 --method account");
    town.shows("rider", "ride show", "the ride is paid, with 17.50 EUR");
    assert_eq!(town.earnings(), [1_550, 200, 0, 0]);
}

#[test]
fn a_table_has_the_same_columns_whatever_its_rides() {
    let town = Town::new("columns");
    let headings = |command| town.says("driver", command).lines().next().unwrap().to_owned();
    let commands = ["export", "statement --from 2020-01-01"];
    let without_rides = commands.map(headings);
    town.ride();
    town.nodes[1].kill();
    town.says("driver", "ride correct --total 9.00");
    town.says("driver", "ride paid --amount 8.00");
    assert_eq!(commands.map(headings), without_rides);
    let [export, statement] = commands.map(|command| town.says("driver", command));
    assert_eq!(town.earnings(), [900, 0, 100, 0]);
    assert_eq!(["earned", "paid", "open"].map(|name| cell(&export, name)), ["9.00", "8.00", "1.00"]);
    assert_eq!(["amount", "left_to_pay"].map(|name| cell(&statement, name)), ["9.00", "1.00"]);
    assert_eq!([cell(&export, "taximeter"), cell(&statement, "taximeter")], ["false", "no"]);
    let partial = town.place.refused_by_any(&["export"]);
    assert!(partial.contains("its rides would be missing") && partial.contains("--home"), "{partial}");
}

#[test]
fn an_export_counts_a_claim_as_the_earnings_do() {
    let town = Town::new("claimed");
    town.ride();
    town.nodes[1].kill();
    town.says("driver", "ride correct --total 14.00");
    let day = town.place.json(0, &["earnings"])["items"][0].take();
    assert_eq!([&day["total"]["amount"], &day["claimed"]["amount"]], [1_200, 200]);
    let export = town.says("driver", "export");
    let cells = ["total", "earned", "claimed", "signed_by_rider"].map(|name| cell(&export, name));
    assert_eq!(cells, ["14.00", "12.00", "2.00", "false"]);
}

#[test]
fn an_unanswered_discount_lowers_the_earnings_and_the_statement() {
    let town = Town::new("discount");
    town.ride();
    town.nodes[1].kill();
    town.says("driver", "ride correct --total 11.00");
    assert_eq!(town.earnings(), [1_100, 0, 1_100, 0]);
    let statement = town.says("driver", "statement --from 2020-01-01");
    assert_eq!([cell(&statement, "amount"), cell(&statement, "kind")], ["11.00", "fare"]);
}

#[test]
fn a_script_signs_no_unusual_sum_and_no_bill_that_it_has_not_named() {
    let town = Town::new("unusual");
    town.board();
    town.refuses(
        "driver",
        "ride complete --extra 150",
        &["162.00 EUR is unusual beside 12.00 EUR", "--sure"],
    );
    town.says("driver", "ride complete --extra 1.50");
    town.shows("rider", "ride show", "13.50 EUR");
    town.refuses("rider", "ride accept", &["add --total 13.50EUR"]);
    town.says("rider", "ride accept --total 13.50");
    town.shows("driver", "ride show", "completed");
    for (side, command) in [
        ("driver", "ride correct --total 1.15"),
        ("driver", "ride correct --total 1150"),
        ("driver", "ride paid --amount 1350"),
        ("rider", "ride correct --total 1.35"),
        ("rider", "ride pay --tip 200"),
    ] {
        town.refuses(side, command, &["is unusual beside 13.50 EUR", "--sure"]);
    }
    town.says("driver", "ride paid");
    town.refuses("driver", "ride correct --paid 1400", &["unusual", "--sure"]);
    town.says("driver", "ride correct --paid 30 --sure");
    assert_eq!(town.earnings(), [1_350, 1_650, 0, 0]);
}

#[test]
fn a_command_that_could_mean_two_rides_names_both() {
    let town = Town::new("two-rides");
    let first = town.ride();
    town.says("driver", "ride paid");
    town.says("driver", &format!("here {FROM}"));
    let second = town.ride();
    for command in ["ride correct --paid 10", "ride correct --total 10"] {
        town.refuses("driver", command, &[&first, &second]);
    }
    assert!(town.says("driver", "ride paid").contains(&second));

    // Only one correction waits, so its answer needs no name.
    town.says("rider", &format!("ride correct {first} --total 9"));
    town.feeds("driver", |entry| entry["asked"]["amount"] == 900);
    town.says("driver", "ride decline");
    town.shows("rider", &format!("ride show {first}"), "has declined");
    town.refuses("driver", &format!("ride decline {first}"), &["no bill, claim or correction waits"]);
}
