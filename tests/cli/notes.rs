//! Messages and payment between two processes.

use std::path::Path;

use serde_json::Value;

use crate::process::{FROM, Node, Place, TO, text, texts};

impl Place {
    /// What a command prints for one home.
    pub(crate) fn says(&self, home: &Path, args: &[&str]) -> String {
        let output = self.run(&[&["--home", &text(home)], args].concat());
        let (out, err) = texts(&output);
        assert!(output.status.success(), "{args:?}: {err}");
        out
    }

    /// Waits until `ride show` of a home prints this, and returns all of it.
    pub(crate) fn wait_shown(&self, home: &Path, wanted: &str) -> String {
        let events = Node::spawn(self.command(&["--home", &text(home), "events", "--after", "0", "--json"]));
        let shown = || self.says(home, &["ride", "show"]);
        events.wait_stdout(|line| line.contains("\"seen\"") && shown().contains(wanted));
        events.kill();
        shown()
    }
}

#[test]
fn messages_and_payment_leave_a_proof_that_names_the_payee() {
    let place = Place::new("notes");
    let (driver, rider) = (place.home("driver"), place.home("rider"));
    let first = place.driver(&[]);
    assert!(place.refused(2, &["payee", "--phone", "**21*5550100#"]).contains("6 to 15 digits"));
    place.json(0, &["payee", "--code", "ada@examplebank", "--phone", "+1 (212) 555-0100"]);
    first.terminate();
    let _nodes = [place.driver(&[]), place.rider(&[])];
    place.wait_offer(&rider);

    let firm = place.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
    let ride = firm["ride_id"].as_str().expect("an id");
    let code = place.wait_state(&rider, ride, "en_route")["boarding_code"].clone();
    place.says(&rider, &["ride", "say", "Gate 4 \u{1b}[31m<b>"]);
    place.says(&driver, &["ride", "say", "i am here"]);
    let shown = place.wait_shown(&driver, "Gate 4 [31m<b>");
    assert!(!shown.contains('\u{1b}'), "{shown}");
    assert!(place.wait_shown(&rider, "I am here").contains("+12125550100"));
    let shown: Value = place.json(0, &["--home", &text(&rider), "ride", "show"]);
    assert!(shown["messages"].as_array().unwrap().iter().any(|message| message["phrase"] == "i-am-here"));

    place.json(0, &["ride", "board", "--code", code.as_str().expect("six digits")]);
    let total = place.json(0, &["ride", "complete"])["total"]["amount"].as_u64().expect("a total");
    let payment = place.json(0, &["ride", "pay", "--tip", "2.00"]);
    assert_eq!(
        (&payment["due"]["amount"], &payment["payee"]["scheme"]),
        (&(total + 200).into(), &"upi".into())
    );
    // Notes keep their order, so the tip is there before this.
    place.says(&rider, &["ride", "say", "Thank you"]);
    place.wait_shown(&driver, "Thank you");
    assert_eq!(place.json(0, &["ride", "paid", "--transfer"])["paid"]["amount"], payment["due"]);
    place.wait_shown(&rider, "by transfer, says the driver");

    let [receipt, proof] = ["receipt", "payment"].map(|name| text(&place.path(name)));
    place.says(&rider, &["ride", "receipt", "--out", &receipt]);
    place.says(&rider, &["ride", "pay", "--out", &proof]);
    let verify = ["verify", &receipt, "--payment", &proof];
    assert_eq!(place.json(0, &verify)["payment"]["amount"], payment["due"]);
    let mut bytes = std::fs::read(&proof).unwrap();
    let name = bytes.windows(4).position(|part| part == b"ada@").expect("the payee");
    bytes[name..name + 3].copy_from_slice(b"eve");
    std::fs::write(&proof, bytes).unwrap();
    assert!(place.refused(8, &verify).contains("not a valid payment file"));

    place.says(&rider, &["erase", "--all"]);
    let shown = place.says(&rider, &["ride", "show"]);
    assert!(!shown.contains("Gate 4") && shown.contains("says the driver"), "{shown}");
    for file in
        std::fs::read_dir(&rider).unwrap().flatten().filter_map(|entry| std::fs::read(entry.path()).ok())
    {
        assert!(!file.windows(6).any(|part| part == b"Gate 4"), "a file of the home still holds the message");
    }
}
