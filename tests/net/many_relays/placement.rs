//! The ranking that all nodes must share, and a relay's room for letters (P33.6, P33.7).

use hailmesh_market::Origin;
use hailmesh_market::mail::{MailStore, StoredMessage};
use hailmesh_market::tables::HashKey;
use hailmesh_types::{PeerKey, Resolution, Timestamp};
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::relays::{GroupRelay, RelayOrder, mail_relays};

use super::town::village;

fn key(number: u8) -> PeerKey {
    PeerKey::from_bytes([number; 32])
}

/// The expected relays are worked out from the text of the clause.
#[test]
fn letters_go_where_the_protocol_says_and_first_where_browsers_can_read_them() {
    let keepers = |has_socket: fn(u8) -> bool| {
        let group: Vec<_> =
            (1..=8).map(|it| GroupRelay { key: key(it), has_socket: has_socket(it) }).collect();
        mail_relays(&group, &key(200))
    };
    assert_eq!(keepers(|_| true), [key(1), key(6)]);
    assert_eq!(keepers(|relay| relay == 2), [key(2), key(1)]);
}

#[test]
fn the_order_of_relays_tells_nothing_finer_than_an_area() {
    let (area, cells) = (Resolution::new(6).unwrap(), village(0).disk(8));
    for cell in &cells {
        let is_same_order = RelayOrder::of_area(*cell) == RelayOrder::of_area(cells[0]);
        assert_eq!(is_same_order, cell.parent(area) == cells[0].parent(area));
    }
}

#[test]
fn a_larger_relay_keeps_four_letters_for_each_phone_and_no_more() {
    let letter = |number: u128| StoredMessage::new(number.to_be_bytes(), Timestamp::MAX, vec![1]);
    let mut store = MailStore::new((1..4 * 5_000).map(letter), HashKey::new([1, 2])).for_phones(5_000);
    let mut is_refused = |secret: u8| {
        let post = MailFrame::Post { secret: [secret; 16], sealed: vec![1] };
        store.answer(Timestamp::MIN, key(1), Origin::Loopback, post).is_limited
    };
    assert_eq!([is_refused(1), is_refused(2)], [false, true]);
}
