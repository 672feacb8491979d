//! `hailmesh inspect`.

use hailmesh_wire::{Frame, Kind, Receipt, pad};
use serde_json::Value;

use super::hex;
use super::pair::{Pair, RIDER};
use crate::process::{Place, text, texts};

fn request_frame() -> Vec<u8> {
    let mut pair = Pair::new();
    pair.ride(|_| true);
    pair.messages
        .into_iter()
        .map(|message| message.bytes)
        .find(|bytes| Frame::peek_kind(bytes) == Some(Kind::Request))
        .unwrap()
}

#[test]
fn a_frame_is_read_from_hex_or_a_file_with_or_without_padding() {
    let (place, frame) = (Place::new("inspect"), request_frame());
    let padded = pad(&frame).unwrap();
    let (binary, digits) = (place.path("binary"), place.path("digits"));
    std::fs::write(&binary, &padded).unwrap();
    std::fs::write(&digits, format!("{}\r\n", hex(&padded).to_uppercase())).unwrap();
    for input in [hex(&frame), hex(&padded), text(&binary), text(&digits)] {
        let (shown, _) = texts(&place.run(&["inspect", &input]));
        assert!(shown.contains("kind: REQUEST") && shown.contains("    party: 1\n"), "{shown}");
    }
    assert!(place.refused(1, &["inspect", "abc"]).contains("hexadecimal"));
}

#[test]
fn colons_are_read_and_a_typing_error_breaks_no_clause() {
    let (place, frame) = (Place::new("inspect"), request_frame());
    let colons = frame.iter().map(|byte| hex(&[*byte])).collect::<Vec<_>>().join(":");
    let digits = hex(&frame);
    for (input, wanted) in [
        (colons, "kind: REQUEST"),
        (digits[1..].to_owned(), "each byte needs two"),
        (digits.replacen('0', "O", 1), "not hexadecimal: 'O' is no digit"),
    ] {
        std::fs::write(place.path("digits"), format!("{input}\n")).unwrap();
        for argument in [input.as_str(), "digits"] {
            let (shown, said) = texts(&place.run(&["inspect", argument]));
            assert!(format!("{shown}{said}").contains(wanted), "{wanted}: {shown}{said}");
        }
    }
}

#[test]
fn the_first_clause_that_is_broken_is_named() {
    let (place, frame) = (Place::new("inspect"), request_frame());
    let mut forged = frame.clone();
    *forged.last_mut().unwrap() ^= 1;
    let trailing_null = [&[frame[0] + 1], &frame[1..], &[0xf6]].concat();
    let short = pad(&frame).unwrap()[..400].to_vec();
    for (bytes, network, clause) in [
        (forged, "test", "P2.5"),
        (trailing_null, "test", "P2.4"),
        (short, "test", "P5.1"),
        (frame, "main", "P5.6"),
    ] {
        let (shown, said) = texts(&place.run(&["inspect", "--json", "--network", network, &hex(&bytes)]));
        let shown: Value = serde_json::from_str(&shown).unwrap();
        assert!(shown["fault"]["clause"] == clause && said.contains(clause), "{shown} {said}");
    }
}

#[test]
fn envelopes_that_are_not_wrapped_are_named_in_a_receipt_and_in_offers() {
    let (place, mut pair) = (Place::new("inspect"), Pair::new());
    let ride = pair.ride(|_| true).unwrap();
    let statements = Receipt::decode(&pair.nodes[RIDER].receipt(ride).unwrap()).unwrap().statements;
    // `[1, "test", [envelope, …]]`, with each envelope as an array.
    let head = [&[0x83, 1, 0x44][..], b"test", &[0x80 + u8::try_from(statements.len()).unwrap()]];
    std::fs::write(place.path("receipt"), [head.concat(), statements.concat()].concat()).unwrap();
    for command in ["verify", "inspect"] {
        let said = place.refused_by_any(&[command, &text(&place.path("receipt"))]);
        assert!(said.contains("receipt: statements holds an element that is not a byte string"), "{said}");
        assert!(!said.contains("only an unchanged file"), "{said}");
    }
    // `[1, OFFERS, payload]`, whose payload is `[[]]`.
    let said = place.refused_by_any(&["inspect", "830107428180"]);
    assert!(said.contains("OFFERS holds an element that is not a byte string"), "{said}");
}

#[test]
fn every_field_of_every_golden_vector_has_a_name() {
    let place = Place::new("inspect");
    let vectors: Value =
        serde_json::from_str(include_str!("../../../crates/hailmesh-wire/tests/vectors/statements.json"))
            .unwrap();
    for vector in vectors["statements"].as_array().unwrap() {
        let (shown, _) = texts(&place.run(&["inspect", "--json", vector["envelope"].as_str().unwrap()]));
        let shown = &serde_json::from_str::<Value>(&shown).unwrap()["decoded"];
        let body = shown["body"].as_object().unwrap();
        assert!(body.keys().all(|name| name.parse::<u8>().is_err()), "{shown}");
        assert!(body.get("ext").is_none_or(|ext| ext[0]["id"].is_number()), "{shown}");
        assert_eq!(shown["id"], vector["id"]);
    }
}
