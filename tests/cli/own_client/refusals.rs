//! Each mistake of a client has a clause and a field.

use std::cell::Cell;
use std::rc::Rc;

use hailmesh_types::{Amount, Duration, GeoPoint, PeerKey, Resolution, Seats, StatementId, Text};
use hailmesh_wire::{
    Accept, Attachment, Body, Confirm, ContactCard, Cosign, DropPlace, Fault, Frame, FrameContent, Kind,
    NetworkId, Opening, PickupPlace, Purpose, Request, Signed, SigningKey, Verified, commit,
};

use super::address_of;
use super::pair::{DESTINATION, DRIVER, NETWORK, PICKUP, Pair, RIDER};
use crate::machine::api_answer;
use crate::process::Place;

type Mistake = Box<dyn Fn(&Pair, &mut Frame) -> Option<()>>;

/// Changes a statement of a side, and signs it again.
fn in_body<T: Body + Clone + 'static>(side: usize, change: impl Fn(&mut T) + 'static) -> Mistake {
    Box::new(move |pair, frame| {
        let FrameContent::Statement(bytes) = &mut frame.content else { return None };
        let mut body = Signed::<T>::decode(bytes.clone()).ok()?.body().clone();
        change(&mut body);
        let (key, network) =
            (SigningKey::from_bytes(&pair.seeds[side]?), NetworkId::of(&NETWORK.parse().unwrap()));
        *bytes = Verified::sign(&key, network, body).bytes().to_vec();
        Some(())
    })
}

fn request(change: fn(&mut Request)) -> Mistake {
    in_body(RIDER, change)
}

/// Flips a bit of a REQUEST's envelope.
fn in_envelope(index: fn(usize) -> usize) -> Mistake {
    Box::new(move |_, frame| {
        let FrameContent::Statement(bytes) = &mut frame.content else { return None };
        let index = index(bytes.len());
        Signed::<Request>::decode(bytes.clone()).ok().map(|_| bytes[index] ^= 1)
    })
}

fn wrong_salt(_: &Pair, frame: &mut Frame) -> Option<()> {
    frame.attachments.iter_mut().find_map(|attachment| match attachment {
        Attachment::PickupOpening(opening) => {
            opening.salt[0] ^= 1;
            Some(())
        }
        _ => None,
    })
}

/// The rider commits to these places and this contact, and opens them with its first STATUS.
fn opens(pickup: GeoPoint, contact: Opening, drop: Opening) -> Mistake {
    let (promised, peer) = (commit(Purpose::Contact, &contact), PeerKey::from_bytes([9; 32]));
    let pickup =
        PickupPlace { point: pickup, contact: promised, peer, addrs: Vec::new() }.to_opening([1; 32]);
    let commits = (commit(Purpose::Pickup, &pickup), Some(commit(Purpose::Drop, &drop)));
    let confirm = in_body::<Confirm>(RIDER, move |body| (body.pickup_commit, body.drop_commit) = commits);
    let openings = vec![
        Attachment::PickupOpening(pickup),
        Attachment::ContactOpening(contact),
        Attachment::DropOpening(drop),
    ];
    Box::new(move |pair, frame| {
        confirm(pair, frame);
        // The driver asks, and so the rider's STATUS is the one that follows a STATUS.
        let is_status = |bytes: &[u8]| Frame::peek_kind(bytes) == Some(Kind::Status);
        let is_asked = pair.messages.last().is_some_and(|last| last.from == DRIVER && is_status(&last.bytes));
        (is_asked && is_status(&frame.encode())).then(|| frame.attachments = openings.clone())
    })
}

/// Turns the empty note at the end of an opening from a byte string into CBOR's text.
fn with_text(mut opening: Opening) -> Opening {
    *opening.content.last_mut().unwrap() = 0x60;
    opening
}

/// The clause and the field of each refusal, as its counter has them.
fn refusals_after(mistake: Mistake) -> Vec<String> {
    let label = |(what, fault): (_, Fault)| format!("{what} {} {}", fault.clause, fault.field);
    faults_after(mistake).into_iter().map(label).collect()
}

/// Requires a refusal whose line in the log begins so.
fn assert_logged(mistake: Mistake, wanted: &str) {
    let line = |(what, fault): (_, Fault)| format!("{what} {} {}", fault.clause, fault.wording());
    let lines: Vec<_> = faults_after(mistake).into_iter().map(line).collect();
    assert!(lines.iter().any(|line| line.starts_with(wanted)), "{wanted}: {lines:?}");
}

/// What both sides have refused once the mistake has been made.
fn faults_after(mistake: Mistake) -> Vec<(&'static str, Fault)> {
    let (mut pair, is_made) = (Pair::new(), Rc::new(Cell::new(false)));
    let made = Rc::clone(&is_made);
    pair.tampering = Some(Box::new(move |pair, bytes| {
        let Ok(mut frame) = Frame::decode(&bytes) else { return bytes };
        made.set(made.get() || mistake(pair, &mut frame).is_some());
        frame.encode()
    }));
    pair.ride(|_| !is_made.get());
    pair.nodes.iter_mut().flat_map(|node| node.take_refusals()).collect()
}

#[test]
fn each_mistake_is_refused_with_its_clause_and_field() {
    const UNKNOWN: StatementId = StatementId::from_bytes([7; 32]);

    let mistakes: [(Mistake, &str); 15] = [
        (in_envelope(|length| length - 1), "REQUEST P2.5 signature"),
        (in_envelope(|_| 5), "REQUEST P5.6 network_id"),
        (request(|body| body.issued = body.issued - Duration::from_mins(10)), "REQUEST P5.6 issued"),
        (request(|body| body.offer_id = UNKNOWN), "REQUEST P6.20 offer_id"),
        (request(|body| body.driver_slot = 9), "REQUEST P6.20 driver_slot"),
        (request(|body| body.party = Seats::new(16).unwrap()), "REQUEST P6.20 party"),
        (request(|body| body.max_fare = Amount::ZERO), "REQUEST P9.2 max_fare"),
        (
            request(|body| body.drop_cell = Some(body.pickup_cell.parent(Resolution::new(6).unwrap()))),
            "REQUEST P6.20 drop_cell",
        ),
        (in_body::<Accept>(DRIVER, |body| body.offer_id = UNKNOWN), "ACCEPT P7.20 another offer"),
        (in_body::<Confirm>(RIDER, |body| body.accept_id = UNKNOWN), "CONFIRM P6.6 accept_id"),
        (in_body::<Confirm>(RIDER, |body| body.slot = 3), "CONFIRM P6.6 slot"),
        (in_body::<Confirm>(RIDER, |body| body.drop_commit = None), "CONFIRM P4.7 drop_commit"),
        (Box::new(wrong_salt), "opening P5.3 pickup_commit"),
        (in_body::<Cosign>(RIDER, |body| body.total = Amount::ZERO), "COSIGN P6.17 total"),
        (in_body::<Cosign>(RIDER, |body| body.complete_id = UNKNOWN), "COSIGN P6.17 complete_id"),
    ];
    for (mistake, reason) in mistakes {
        let refusals = refusals_after(mistake);
        assert!(refusals.iter().any(|refusal| refusal == reason), "{reason}: {refusals:?}");
    }
    assert_eq!(refusals_after(Box::new(|_, _| None)), [""; 0], "an honest ride");
}

#[test]
fn a_figure_in_a_wrong_unit_is_logged_with_its_bound() {
    assert_logged(
        request(|body| body.issued = body.issued + Duration::from_mins(10)),
        "REQUEST P5.6 issued is 600 s ahead of this clock: at most 30 s",
    );
    assert_logged(
        request(|body| body.issued = body.issued - Duration::from_mins(10)),
        "REQUEST P5.6 issued is 600 s behind this clock",
    );
    assert_logged(
        request(|body| body.max_fare = Amount::ZERO),
        "REQUEST P9.2 max_fare is below the fare of ",
    );
    assert_logged(
        request(|body| {
            let airport = hailmesh_types::Cell::at("40.6413,-73.7781".parse().unwrap(), Resolution::TOPIC);
            (body.drop_cell, body.dist, body.ride_time) =
                (Some(airport), 30_000, Duration::from_millis(3_600));
        }),
        "REQUEST P6.20 ride_time is too small for these cells: expected at least ",
    );
}

#[test]
fn a_malformed_opening_and_a_place_in_a_wrong_unit_are_logged() {
    let [from, to] = [PICKUP, DESTINATION].map(|place| place.parse::<GeoPoint>().unwrap());
    let contact = || {
        ContactCard { name: Text::default(), phone: Text::default(), note: Text::default() }
            .to_opening([2; 32])
    };
    let drop = |point| DropPlace { point, note: Text::default() }.to_opening([3; 32]);
    let in_e6 = |point: GeoPoint| GeoPoint::from_e7(point.lat_e7() / 10, point.lon_e7() / 10).unwrap();
    for (mistake, wanted) in [
        (opens(from, with_text(contact()), drop(to)), "opening P2.2 contact note is not a byte string"),
        (opens(from, contact(), with_text(drop(to))), "opening P2.2 drop note is not a byte string"),
        (opens(in_e6(from), contact(), drop(to)), "opening P9.8 pickup_cell does not hold the opened place"),
        (opens(from, contact(), drop(in_e6(to))), "opening P9.8 drop_cell does not hold the opened place"),
    ] {
        assert_logged(mistake, wanted);
    }
    let refusals = refusals_after(opens(from, contact(), drop(to)));
    assert!(!refusals.iter().any(|refusal| refusal.starts_with("opening")), "{refusals:?}");
}

#[test]
fn a_running_node_logs_and_counts_a_refusal() {
    let (place, other) = (Place::new("refusing"), Place::new("another"));
    let driver = place.driver(&["-vv"]);
    let _rider = other.node(&["rider", "--bootstrap", &address_of(&driver)]);
    assert!(driver.wait_line("clause=P25.5").contains("field=protocolVersion"));
    let counter = r#"hailmesh_net_refusals_total{what="peer",clause="P25.5",field="protocolVersion"}"#;
    assert!(api_answer(&place.home("driver"), "/metrics").contains(counter));
}
