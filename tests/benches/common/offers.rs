//! Signed offers of cars that do not exist.

use ed25519_dalek::SigningKey;
use hailmesh_net::Multiaddr;
use hailmesh_types::{
    Cell, Class, Features, GeoPoint, PublicKey, Resolution, Role, Seats, Tariff, Timestamp,
};
use hailmesh_wire::{
    AcceptMode, Address, DriverOffer, DriverTerms, Extensions, NetworkId, ShiftCert, Subject, Topic, Verified,
};

/// Places in a district; further cars share them.
const PLACES: u32 = 1_000;

/// The offer of driver `number`, somewhere in the cell of `topic`.
pub(crate) fn offer(number: u32, topic: &Topic) -> Vec<u8> {
    let Subject::Drivers(district) = topic.subject() else { panic!("not a topic of offers") };
    let network = NetworkId::of(topic.network());
    let driver = key(number, 1);
    let identity = key(number, 2);
    let ms = std::time::UNIX_EPOCH.elapsed().expect("after 1970").as_millis();
    let now = Timestamp::from_millis(u64::try_from(ms).expect("before the end of time")).expect("a time");
    let subject = PublicKey::from(driver.verifying_key());
    let cert = ShiftCert {
        serial: number.into(),
        issued: now,
        subject,
        role: Role::Driver,
        from: now,
        until: now + hailmesh_types::Duration::from_hours(12),
        cred_id: None,
        replaces: None,
        ext: Extensions::NONE,
    };
    let cert = Verified::sign(&identity, network, cert);
    let addr: Multiaddr =
        format!("/ip4/203.0.113.{}/udp/4001/quic-v1", number % 256).parse().expect("an address");
    let body = DriverOffer {
        seq: 1,
        issued: now,
        ttl: hailmesh_types::Duration::from_mins(2),
        cell: place(number, district),
        slot: 0,
        live: Some(DriverTerms {
            class: Class::STANDARD,
            seats: Seats::new(4).expect("a number of seats"),
            features: Features::NONE,
            tariff: Tariff::default(),
            accept_mode: AcceptMode::Auto,
        }),
        addrs: vec![Address::new(addr.to_vec()).expect("a short address")],
        cert_id: Some(cert.id()),
        certs: vec![cert.bytes().to_vec()],
        pow: None,
        head: None,
        ext: Extensions::NONE,
    };
    Verified::sign(&driver, network, body).bytes().to_vec()
}

/// A key for every number and purpose.
fn key(number: u32, purpose: u8) -> SigningKey {
    let mut seed = [purpose; 32];
    seed[..4].copy_from_slice(&number.to_be_bytes());
    SigningKey::from_bytes(&seed)
}

/// A cell of the precision of drivers in this district: a spiral from its centre.
fn place(number: u32, district: Cell) -> Cell {
    let centre = district.centre();
    let turn = f64::from(number) * 2.4;
    let far_e7 = 70_000.0 * (f64::from(number % PLACES) / f64::from(PLACES)).sqrt();
    #[expect(clippy::cast_possible_truncation, reason = "a fraction of a degree")]
    let shifted = |e7: i32, by: f64| e7 + (by * far_e7) as i32;
    let point = GeoPoint::from_e7(shifted(centre.lat_e7(), turn.sin()), shifted(centre.lon_e7(), turn.cos()));
    let cell = Cell::at(point.expect("a place"), Resolution::PICKUP);
    if cell.parent(Resolution::TOPIC) == district { cell } else { Cell::at(centre, Resolution::PICKUP) }
}
