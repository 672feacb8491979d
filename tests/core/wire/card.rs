//! The card of a member and its two frames (P27.4), and the size of a member's offer (P13.10).

use hailmesh_types::{AgreementId, Class, Features, SURGE_MAX, Tariff, Text, Timestamp};
use hailmesh_wire::limits::{
    ADDR_BYTES_MAX, CERT_BYTES_MAX, FRAME_BYTES_MAX, PHOTO_BYTES_MAX, STATEMENT_BYTES_MAX,
};
use hailmesh_wire::{Address, CardFrame, DriverOffer, DriverTerms, Frame, MemberCard, VehicleCard, pad};
use serde_json::{Value, json};

use crate::ride::{DRIVER, Plan, Ride, sign};
use crate::vectors::{golden, hex};

fn card(name: &str, photo: Option<Vec<u8>>) -> MemberCard {
    MemberCard { name: Text::of_characters(name).unwrap(), photo }
}

/// A card with any bytes for its name, of 24 to 255, and no photograph.
fn named(name: &[u8]) -> Vec<u8> {
    [&[0x81, 0x58, u8::try_from(name.len()).unwrap()], name].concat()
}

#[test]
fn golden_vectors() {
    let cards = [card("Driver One", Some(vec![0xff, 0xd8, 0xff, 0xd9])), card("運転手", None)].map(|card| {
        let frame = CardFrame::Card(card.clone());
        assert_eq!(CardFrame::decode(&frame.encode()).as_ref(), Ok(&frame));
        let vehicle = VehicleCard {
            plate: Text::new("HM 1").unwrap(),
            model: Text::new("Estate").unwrap(),
            colour: Text::new("blue").unwrap(),
            photo: Some(card.hash()),
            credential_salt: Some([5; 32]),
        };
        json!({
            "card": hex(card.encode()), "frame": hex(frame.encode()), "hash": card.hash().to_string(),
            "name": card.name.as_str(), "photo": card.photo.as_ref().map(hex),
            "vehicle": hex(vehicle.to_opening([0; 32]).content),
            "vehicle_commit": vehicle.credential_commit().unwrap().to_string(),
        })
    });
    let who = CardFrame::Who(AgreementId::from_bytes([2; 32]));
    assert_eq!(CardFrame::decode(&who.encode()).as_ref(), Ok(&who));
    let who = json!([{ "agreement": hex([2; 32]), "frame": hex(who.encode()) }]);
    golden("cards.json", &json!({ "cards": Value::from_iter(cards), "who": who }));
}

#[test]
fn the_largest_card_fits_into_a_frame_and_a_larger_one_is_refused() {
    let largest = CardFrame::Card(card(&"𠮷".repeat(64), Some(vec![0xff; PHOTO_BYTES_MAX])));
    assert_eq!(pad(&largest.encode()).unwrap().len(), FRAME_BYTES_MAX);
    assert_eq!(CardFrame::decode(&largest.encode()), Ok(largest));

    assert!(MemberCard::decode(&named(&[b'a'; 64])).is_ok());
    let photo = card("Driver One", Some(vec![0xff; PHOTO_BYTES_MAX + 1])).encode();
    for refused in [named(&[b'a'; 65]), named(&[0xff; 30]), named(&[0x1b; 30]), photo] {
        assert_eq!(MemberCard::decode(&refused).unwrap_err().clause, "P27.4");
    }
}

#[test]
fn the_frames_of_a_card_have_one_form_and_are_no_other_frames() {
    for frame in [CardFrame::Who(AgreementId::from_bytes([2; 32])), CardFrame::Card(card("Driver One", None))]
    {
        let bytes = frame.encode();
        assert!(Frame::decode(&bytes).is_err());
        assert!(CardFrame::decode(&[&bytes[..], &[0]].concat()).is_err());
        assert!((0..bytes.len()).all(|end| CardFrame::decode(&bytes[..end]).is_err()));
        for (at, other) in [(1, 2), (2, 7), (2, bytes[2] ^ 1)] {
            let mut changed = bytes.clone();
            changed[at] = other;
            assert!(CardFrame::decode(&changed).is_err(), "{other} at {at}");
        }
    }
}

#[test]
fn an_offer_with_two_certificates_leaves_out_no_more_addresses_than_it_must() {
    let usual = Ride::honest(Plan::default()).offer;
    let price = 4_000_000_000;
    let fees = Tariff::usual_fees(price, price, price);
    let terms = DriverTerms {
        class: Class::from_code(u16::MAX),
        features: Features::from_bits(u32::MAX),
        tariff: Tariff {
            base: price,
            per_km: price,
            per_min: price,
            minimum: price,
            surge: SURGE_MAX,
            ..fees
        },
        ..usual.body().live.clone().unwrap()
    };
    for size in 150..=CERT_BYTES_MAX {
        let mut offer = DriverOffer {
            seq: u64::MAX,
            issued: Timestamp::MAX,
            slot: u64::MAX,
            live: Some(terms.clone()),
            addrs: vec![Address::new([4; ADDR_BYTES_MAX]).unwrap(); 3],
            cert_id: Some(usual.id()),
            certs: vec![vec![0; size]; 2],
            pow: Some([0; 8]),
            head: Some(usual.id()),
            ..usual.body().clone()
        };
        offer.fit_addresses();
        let (addresses, bytes) = (offer.addrs.len(), sign(DRIVER, offer).bytes().len());
        assert!(bytes <= STATEMENT_BYTES_MAX && addresses > 0, "{bytes} bytes with {addresses} addresses");
        // The envelope is counted at its longest, a few bytes more than here.
        assert!(addresses == 3 || bytes + ADDR_BYTES_MAX + 8 > STATEMENT_BYTES_MAX, "{bytes} bytes");
    }
}
