//! Which complaints are stored, and how many.

use std::assert_matches;
use std::net::Ipv4Addr;
use std::sync::Arc;

use hailmesh_coop::{Base64, Complaint, SignedComplaint};
use hailmesh_office::{COMPLAINTS_MAX, OPEN_COMPLAINTS_MAX, OfficeError, STORE_FILE};
use hailmesh_types::{Cell, Class, Duration, Features, Hash, Resolution, Role, Seats, Tariff};
use hailmesh_wire::{
    Accept, AcceptMode, Ack, Confirm, DriverOffer, DriverTerms, Ed25519, Extensions, FareKind, NetworkId,
    Prev, Receipt, Request, ShiftCert, Signatures as _, Signed, Verified, agreement_id, prefixed,
    tariff_hash,
};
use sqlx::ConnectOptions as _;
use sqlx::sqlite::SqliteConnectOptions;

use crate::common::{HOUR, day, enrol, founded, key, public};

const SHIFT: u16 = 901;
const RIDER: u16 = 902;

/// The receipt of an agreement with the driver of this identity.
fn receipt(network: &str, identity: u16) -> Base64 {
    receipt_of_ride(network, identity, 1)
}

fn receipt_of_ride(network: &str, identity: u16, ride: u8) -> Base64 {
    let (network, issued, tariff) = (network.parse().unwrap(), day(1), Tariff::default());
    let (id, class, features, minute) =
        (NetworkId::of(&network), Class::STANDARD, Features::NONE, Duration::from_mins(1));
    let (cell, hash) =
        (Cell::at("41.15,-8.61".parse().unwrap(), Resolution::new(9).unwrap()), Hash::from_bytes([1; 32]));
    let fare = tariff.fare(1_000, minute, Duration::ZERO).unwrap().total;
    let cert = ShiftCert {
        serial: 1,
        issued,
        subject: public(SHIFT),
        role: Role::Driver,
        from: issued,
        until: issued + HOUR,
        cred_id: None,
        replaces: None,
        ext: Extensions::NONE,
    };
    let cert = Verified::sign(&key(identity), id, cert);
    let offer = DriverOffer {
        seq: 1,
        issued,
        ttl: minute,
        cell,
        slot: 0,
        live: Some(DriverTerms { class, seats: Seats::ONE, features, tariff, accept_mode: AcceptMode::Auto }),
        addrs: Vec::new(),
        cert_id: Some(cert.id()),
        certs: Vec::new(),
        pow: None,
        head: None,
        ext: Extensions::NONE,
    };
    let offer = Verified::sign(&key(SHIFT), id, offer);
    let request = Request {
        to: public(SHIFT),
        issued,
        offer_id: offer.id(),
        driver_slot: 0,
        rider_slot: 0,
        attempt: 1,
        nonce: [ride; 16],
        pickup_cell: cell,
        drop_cell: Some(Cell::at("41.16,-8.61".parse().unwrap(), Resolution::new(7).unwrap())),
        dist: 1_000,
        ride_time: minute,
        party: Seats::ONE,
        class,
        features,
        max_fare: fare,
        ttl: Duration::from_secs(2),
        counter_id: None,
        invite_id: None,
        cert_id: None,
        certs: Vec::new(),
        pow: None,
        ext: Extensions::NONE,
    };
    let request = Verified::sign(&key(RIDER), id, request);
    let accept = Accept {
        to: public(RIDER),
        issued,
        request_id: request.id(),
        offer_id: offer.id(),
        tariff_hash: tariff_hash(&tariff),
        lane: 0,
        slot: 0,
        prev: Prev::FIRST,
        fare_kind: FareKind::Fixed,
        fare,
        eta: minute,
        hold: Duration::from_secs(8),
        pickup_by: issued + minute + minute,
        vehicle_commit: hash,
        ext: Extensions::NONE,
    };
    let accept = Verified::sign(&key(SHIFT), id, accept);
    let confirm = Confirm {
        to: public(SHIFT),
        issued,
        accept_id: accept.id(),
        agreement_id: agreement_id(&request.id(), &accept.id()),
        slot: 0,
        prev: Prev::FIRST,
        pickup_commit: hash,
        drop_commit: Some(hash),
        board_hash: hash,
        ext: Extensions::NONE,
    };
    let confirm = Verified::sign(&key(RIDER), id, confirm);
    let statements = [offer.bytes(), request.bytes(), accept.bytes(), confirm.bytes()].map(Arc::clone);
    Base64(Receipt::assemble(network, statements, vec![Arc::clone(cert.bytes())], Vec::new()).encode())
}

async fn complain(
    office: &hailmesh_office::Office,
    now: hailmesh_types::Timestamp,
    unsigned: &Complaint,
) -> Result<(), OfficeError> {
    office
        .file_complaint(now, Ipv4Addr::UNSPECIFIED.into(), &SignedComplaint::new(unsigned.clone(), None))
        .await
}

fn complaint(receipt: &Base64, text: impl ToString) -> Complaint {
    Complaint { receipt: receipt.clone(), text: text.to_string(), contact: String::new() }
}

#[tokio::test]
async fn a_complaint_needs_the_receipt_of_a_member_and_is_stored_once() {
    let ((_dir, office), now) = (founded().await, day(1));
    let serial = enrol(&office, now, 1, "AA-1").await.serial;
    office.revoke_member(now, serial, "").await.unwrap();
    let good = receipt("test", 1);
    let mut altered = good.clone();
    altered.0[200] ^= 1;
    for bad in [altered, receipt("other", 1), receipt("test", 2)] {
        assert_matches!(complain(&office, now, &complaint(&bad, "late")).await, Err(OfficeError::Invalid(_)));
    }
    for _ in 0..2 {
        complain(&office, now, &complaint(&good, "late")).await.unwrap();
    }
    let [filed] = &office.overview(now).await.unwrap().complaints[..] else { panic!("expected one") };
    assert_eq!((filed.member, filed.text.as_str()), (serial, "late"));
    assert_eq!(office.complaint_receipt(filed.id).await.unwrap(), good.0);
}

#[tokio::test]
async fn a_driver_that_spoils_the_receipt_is_complained_about_all_the_same() {
    let ((_dir, office), now) = (founded().await, day(1));
    let serial = enrol(&office, now, 1, "AA-1").await.serial;
    let mut spoilt = Receipt::decode(&receipt("test", 1).0).unwrap();
    let confirm = Signed::<Confirm>::decode(Arc::clone(&spoilt.statements[3])).unwrap();
    let (agreement_id, confirm_id, ext) = (confirm.body().agreement_id, confirm.id(), Extensions::NONE);
    let ack = Ack { to: public(RIDER), issued: now, agreement_id, confirm_id, lane: 0, slot: 7, ext };
    spoilt.statements.push(Arc::clone(Verified::sign(&key(SHIFT), confirm.network(), ack).bytes()));
    assert!(spoilt.verify(&[]).is_err());
    complain(&office, now, &complaint(&Base64(spoilt.encode()), "late")).await.unwrap();
    assert_eq!(office.overview(now).await.unwrap().complaints[0].member, serial);
}

fn signed(complaint: Complaint, signer: u16) -> SignedComplaint {
    let message = prefixed("hailmesh-complaint-v1", &[&complaint.signed_bytes()]);
    SignedComplaint::new(complaint, Some(Ed25519.sign(&key(signer), &message)))
}

#[tokio::test]
async fn a_driver_with_the_receipt_cannot_crowd_out_its_rider() {
    let ((_dir, office), now) = (founded().await, day(1));
    enrol(&office, now, 1, "AA-1").await;
    let send = async |address: u8, sent: SignedComplaint| {
        office.file_complaint(now, Ipv4Addr::new(192, 0, 2, address).into(), &sent).await
    };
    let own = receipt("test", 1);
    for number in 0..OPEN_COMPLAINTS_MAX {
        assert_eq!(send(1, signed(complaint(&own, number), SHIFT)).await.is_ok(), number < 3);
    }
    // Riders that cannot sign: of this ride at another address, and of another ride at the driver's.
    send(2, SignedComplaint::new(complaint(&own, "late"), None)).await.unwrap();
    send(1, SignedComplaint::new(complaint(&receipt_of_ride("test", 1, 2), "rude"), None)).await.unwrap();
    for address in 3..50 {
        let _ = send(address, signed(complaint(&own, format!("from {address}")), SHIFT)).await;
    }
    send(1, signed(complaint(&own, "real"), RIDER)).await.unwrap();
    let open = office.complaints(false, 1).await.unwrap();
    assert_eq!((open.total, open.items[0].text.as_str(), open.items[0].signed), (32, "real", true));
    assert!(!open.items[1].signed);
}

#[tokio::test]
async fn a_flood_of_invented_rides_is_bounded_and_the_staff_see_it() {
    let ((dir, office), now) = (founded().await, day(1));
    enrol(&office, now, 1, "AA-1").await;
    enrol(&office, now, 2, "BB-1").await;
    for ride in 0..OPEN_COMPLAINTS_MAX as u8 {
        complain(&office, now, &complaint(&receipt_of_ride("test", 1, ride), "made up")).await.unwrap();
    }
    let real = complaint(&receipt_of_ride("test", 1, 200), "real");
    assert_matches!(complain(&office, now, &real).await, Err(OfficeError::Full(_)));
    complain(&office, now, &complaint(&receipt("test", 2), "late")).await.unwrap();
    let member = office.find("AA-1").await.unwrap();
    assert_eq!((member.open_complaints, member.refused_complaints), (OPEN_COMPLAINTS_MAX, 1));
    let elsewhere = SignedComplaint::new(complaint(&receipt_of_ride("test", 1, 201), "real"), None);
    office.file_complaint(now, Ipv4Addr::new(192, 0, 2, 1).into(), &elsewhere).await.unwrap();

    // Years of closed complaints fill the store.
    let mut raw = SqliteConnectOptions::new().filename(dir.path().join(STORE_FILE)).connect().await.unwrap();
    let fill = "WITH RECURSIVE n(i) AS (SELECT count(*) + 1 FROM complaint UNION SELECT i + 1 FROM n WHERE i < ?) \
                INSERT INTO complaint (digest, member, closed, at, ride, ride_at, text, contact, receipt) \
                SELECT randomblob(32), ?, 1, 0, '', 0, '', '', x'' FROM n";
    sqlx::query(fill).bind(COMPLAINTS_MAX).bind(public(2).to_string()).execute(&mut raw).await.unwrap();
    office.settle_complaint(2).await.unwrap();
    office.settle_complaint(3).await.unwrap();
    let oldest = office.complaints(true, u32::MAX).await.unwrap();
    assert_eq!((oldest.page, oldest.items.len(), oldest.items.last().unwrap().id), (198, 50, 2));
    complain(&office, now, &real).await.unwrap();
    let stored: u32 = sqlx::query_scalar("SELECT count(*) FROM complaint").fetch_one(&mut raw).await.unwrap();
    assert_eq!(stored, COMPLAINTS_MAX);
    assert!(office.complaint_receipt(1).await.is_ok() && office.complaint_receipt(2).await.is_err());
}
