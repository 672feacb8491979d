//! Notes about the route, and the change file (P30): their bounds, and their golden vectors.

use hailmesh_types::{AgreementId, Duration, Private, StatementId, Text};
use hailmesh_wire::route::{Change, ChangePlaces, Progress, RouteNote};
use hailmesh_wire::{
    AnyStatement, Body, ChangeProof, Complete, Cosign, Extensions, FareItem, ItemCode, Kind, NetworkId, Note,
    NoteContent, Payment, Receipt, Verified, Waypoint,
};
use serde_json::{Value, json};

use crate::ride::{DRIVER, Plan, RIDER, Ride, STRANGER, amount, at, key, public, sign};
use crate::vectors::{golden, hex, seal};

fn place(label: &str) -> Waypoint {
    Waypoint::new("41.1496,-8.6109".parse().unwrap(), Text::new(label).unwrap())
}

fn note(content: RouteNote) -> Note {
    let to = if content.content_type() < 15 { DRIVER } else { RIDER };
    let agreement = Ride::honest(Plan::default()).confirm.body().agreement_id;
    Note::new(public(to), at(700_000), agreement, 0, &NoteContent::Route(content))
}

fn places(via: Vec<Waypoint>, to: Waypoint) -> RouteNote {
    RouteNote::Places(ChangePlaces { salt: Private([7; 16]), from: to.point, via, to })
}

fn change(edit: impl Fn(&mut Change)) -> RouteNote {
    let mut change = Change {
        number: 2,
        after: Progress { route: 1, passed: 3 },
        dist: 9_400,
        ride_time: Duration::from_mins(25),
        total: amount(2_750),
        places: StatementId::from_bytes([3; 32]),
    };
    edit(&mut change);
    RouteNote::Change(change)
}

fn meaning(content: &RouteNote) -> Value {
    let place = |it: &Waypoint| json!([it.point.0.lat_e7(), it.point.0.lon_e7(), it.label.0.as_str()]);
    match content {
        RouteNote::Stops(stops) => json!({ "stops": Value::from_iter(stops.iter().map(place)) }),
        RouteNote::Places(ChangePlaces { from, via, to, .. }) => json!({
            "from": [from.0.lat_e7(), from.0.lon_e7()], "places": Value::from_iter(via.iter().chain([to]).map(place)),
        }),
        RouteNote::Change(it) => json!({
            "change": it.number, "after": [it.after.route, it.after.passed], "dist": it.dist,
            "ride_time": it.ride_time.as_millis(), "total": it.total.minor(), "places": it.places.to_string(),
        }),
        RouteNote::Answer(id, is_accepted) => json!({ "answer": id.to_string(), "accepted": is_accepted }),
        RouteNote::Progress(it) => json!({ "progress": [it.route, it.passed] }),
    }
}

fn valid_notes() -> Value {
    let longest = place(&"é".repeat(64));
    let contents = [
        RouteNote::Stops(vec![place("Farmácia"), place("")]),
        places(Vec::new(), place("")),
        places(vec![longest.clone(); 3], longest),
        change(|_| {}),
        RouteNote::Answer(StatementId::from_bytes([4; 32]), false),
        RouteNote::Progress(Progress { route: 4, passed: 3 }),
    ];
    Value::from_iter(contents.map(|content| {
        let (says, note) = (meaning(&content), note(content.clone()));
        assert_eq!(Note::decode_body(&note.encode_body()).unwrap().read(), Some(NoteContent::Route(content)));
        let signer = if note.to == public(DRIVER) { RIDER } else { DRIVER };
        json!({ "counter": 0, "says": says, "envelope": hex(sign(signer, note).bytes()) })
    }))
}

fn refused_notes() -> Value {
    let raw = |content_type, parts: &[&[u8]]| Note {
        content_type,
        content: parts.concat(),
        ..note(change(|_| {}))
    };
    let notes = [
        ("no stop", raw(12, &[])),
        ("four stops", note(RouteNote::Stops(vec![place(""); 4]))),
        ("a stop off the globe", raw(12, &[&[0x7f; 8], &[0]])),
        ("a label that is cut off", raw(12, &[&[0; 8], &[2], b"a"])),
        ("a label with an escape", raw(12, &[&[0; 8], &[1, 0x1b]])),
        ("too long a label", raw(12, &[&[0; 8], &[129], &[b'a'; 129]])),
        ("no destination", raw(13, &[&[0; 24]])),
        ("five places", note(places(vec![place(""); 4], place("")))),
        ("a change after itself", note(change(|it| it.number = 1))),
        ("a fifth change", note(change(|it| it.number = 5))),
        ("too long a ride", note(change(|it| it.dist = 500_001))),
        ("a byte after a change", raw(14, &[&change(|_| {}).encode(), &[0]])),
        ("neither yes nor no", raw(15, &[&[2; 33]])),
        ("a fourth stop is passed", raw(16, &[&[0, 4]])),
    ];
    Value::from_iter(notes.map(|(name, note)| {
        let bytes = seal(&key(RIDER), Kind::Note.code(), &note.encode_body());
        assert_eq!(AnyStatement::decode(bytes.clone()).expect_err(name).clause, "P26.2", "{name}");
        json!({ "name": name, "envelope": hex(bytes), "clause": "P26.2" })
    }))
}

/// The receipt of a ride whose bill rests on this change.
fn receipt(change: &Verified<Note>) -> Receipt {
    let (mut ride, total) = (Ride::honest(Plan::default()), amount(2_750));
    let items = vec![FareItem { code: ItemCode::Distance, amount: total }];
    let ext = Extensions::of_billed_change(Some(change.id()));
    ride.complete =
        sign(DRIVER, Complete { items, total, amended: true, ext, ..ride.complete.body().clone() });
    ride.cosign =
        sign(RIDER, Cosign { complete_id: ride.complete.id(), total, ..ride.cosign.body().clone() });
    ride.receipt()
}

#[test]
fn vectors() {
    let body = note(change(|_| {}));
    let asked = sign(RIDER, body.clone());
    let answered =
        |by, id, yes| ChangeProof::new(asked.bytes(), sign(by, note(RouteNote::Answer(id, yes))).bytes());
    let accepted = |asked: Verified<Note>| {
        let answer = sign(DRIVER, note(RouteNote::Answer(asked.id(), true)));
        (ChangeProof::new(asked.bytes(), answer.bytes()), receipt(&asked))
    };
    let (file, billed) = accepted(asked.clone());
    assert!(Payment::decode(&file.encode()).is_err());
    let facts = ChangeProof::decode(&file.encode()).unwrap().verify(&billed).unwrap();
    let facts = json!({ "number": facts.number, "total": facts.total.amount.minor(), "dist": facts.dist_m });
    let valid = [json!({ "receipt": hex(billed.encode()), "change": hex(file.encode()), "facts": facts })];

    let (other, later) = (AgreementId::from_bytes([9; 32]), sign(RIDER, note(change(|it| it.number = 3))));
    let main = NetworkId::of(&"main".parse().unwrap());
    let invalid = [
        ("declined", (answered(DRIVER, asked.id(), false), billed.clone())),
        ("accepted by the rider", (answered(RIDER, asked.id(), true), billed.clone())),
        ("the answer to another change", (answered(DRIVER, later.id(), true), billed)),
        ("a bill for a later change", (file, receipt(&later))),
        ("a stranger's change", accepted(sign(STRANGER, body.clone()))),
        ("of another ride", accepted(sign(RIDER, Note { agreement_id: other, ..body.clone() }))),
        ("of another network", accepted(Verified::sign(&key(RIDER), main, body))),
        ("places in place of a change", accepted(sign(RIDER, note(places(Vec::new(), place("")))))),
    ]
    .map(|(name, (file, receipt))| {
        assert_eq!(file.verify(&receipt).expect_err(name).clause, "P30.10", "{name}");
        json!({ "name": name, "receipt": hex(receipt.encode()), "change": hex(file.encode()), "clause": "P30.10" })
    });
    let all =
        json!({ "notes": valid_notes(), "refused": refused_notes(), "valid": valid, "invalid": invalid });
    golden("routes.json", &all);
}
