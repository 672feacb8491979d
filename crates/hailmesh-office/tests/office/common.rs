//! An office in a temporary home, and drivers that ask it.

use std::net::{IpAddr, Ipv4Addr};

use hailmesh_coop::{Application, Fares, MemberStatus, OfficeContact, Question, Sealed, Vehicle};
use hailmesh_node::home::Home;
use hailmesh_office::{ClassDraft, Draft, Member, Office, Papers, Photo, native_relays, read_day};
use hailmesh_types::{Class, Duration, PublicKey, Timestamp};
use hailmesh_wire::{Credential, Ed25519, Revocation, Signed, SigningKey};
use jpeg_encoder::{ColorType, Encoder};
use tempfile::TempDir;

pub(crate) const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
pub(crate) const HOUR: Duration = Duration::from_hours(1);
/// The number of the root key.
pub(crate) const ROOT: u16 = 60_000;

pub(crate) fn key(number: u16) -> SigningKey {
    let mut seed = [7; 32];
    seed[..2].copy_from_slice(&number.to_be_bytes());
    SigningKey::from_bytes(&seed)
}

pub(crate) fn public(number: u16) -> PublicKey {
    key(number).verifying_key().into()
}

/// Noon in UTC on this day of January 2040.
pub(crate) fn day(day: u64) -> Timestamp {
    Timestamp::from_millis(2_208_988_800_000 + (day * 24 - 12) * 3_600_000).unwrap()
}

pub(crate) fn draft() -> Draft {
    let url = "https://ride.example.org".to_owned();
    let (class, low_percent, high_percent) = (Class::STANDARD, 80, 120);
    let fares = Fares { class, base: 300, per_km: 120, per_min: 30, minimum: 500, low_percent, high_percent };
    Draft {
        name: "<Town> \"Taxi\" {{link}}".to_owned(),
        relays: native_relays(&url).into(),
        url,
        currency: "EUR".parse().unwrap(),
        cash_step: Some(50),
        classes: vec![ClassDraft::new(fares, None)],
        contact: OfficeContact::default(),
        time_zone: hailmesh_office::read_time_zone("UTC").ok(),
        emergency_number: None,
        complaint_number: Some("+1 212 555-0100".to_owned()),
        street_hails: true,
    }
}

pub(crate) async fn founded() -> (TempDir, Office) {
    // A thousand commits would wait for a disk.
    let dir = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
    let (home, network) = (Home::open(dir.path()).unwrap(), "test".parse().unwrap());
    let office = Office::found(&home, &key(ROOT), network, &draft(), None).await.unwrap();
    (dir, office)
}

pub(crate) fn form(plate: &str) -> Application {
    let vehicle = Vehicle {
        class: Class::STANDARD,
        plate: plate.to_owned(),
        model: "saloon".to_owned(),
        colour: "red".to_owned(),
    };
    Application { name: "Driver One".to_owned(), licence: "L-1".to_owned(), vehicle }
}

pub(crate) fn question(now: Timestamp, driver: u16, plate: Option<&str>) -> Sealed<Question> {
    Sealed::new(
        &key(driver),
        &Question { coop: public(ROOT), at: now.as_millis(), application: plate.map(form) },
    )
}

/// With a plate the driver applies.
pub(crate) async fn ask(office: &Office, now: Timestamp, driver: u16, plate: Option<&str>) -> MemberStatus {
    office.answer_question(now, HERE, &question(now, driver, plate)).await.unwrap()
}

pub(crate) fn jpeg(width: u16, height: u16, exif: &[u8], pixel: impl Fn(u16, u16) -> [u8; 3]) -> Vec<u8> {
    let places = (0..height).flat_map(|y| (0..width).map(move |x| (x, y)));
    let (rgb, mut file): (Vec<u8>, _) = (places.flat_map(|(x, y)| pixel(x, y)).collect(), Vec::new());
    let mut encoder = Encoder::new(&mut file, 90);
    if !exif.is_empty() {
        encoder.add_exif_metadata(exif).unwrap();
    }
    encoder.encode(&rgb, width, height, ColorType::Rgb).unwrap();
    file
}

pub(crate) fn grey(shade: u8) -> Option<Photo> {
    Some(Photo::from_jpeg(&jpeg(16, 16, &[], |_, _| [shade; 3])).unwrap())
}

pub(crate) fn insured_until(day: &str) -> Papers {
    Papers { insurance_ends: read_day(day).ok(), ..Papers::default() }
}

/// Papers that end with January 2040.
pub(crate) fn papers() -> Papers {
    Papers { licence_ends: read_day("2098-12-31").ok(), photo: grey(100), ..insured_until("2040-01-31") }
}

pub(crate) async fn enrol(office: &Office, now: Timestamp, driver: u16, plate: &str) -> Member {
    let code = ask(office, now, driver, Some(plate)).await.code.unwrap();
    office.approve_application(now, &code, papers()).await.unwrap()
}

/// The issuer and the credential of the pass that a member gets.
pub(crate) async fn credential(office: &Office, now: Timestamp, driver: u16) -> (PublicKey, Credential) {
    let pass = ask(office, now, driver, None).await.pass.unwrap();
    let credential = pass.open(&public(driver), &Ed25519).unwrap().credential;
    (*credential.signer(), credential.body().clone())
}

/// The revocation in the news, which the profile's issuer must have signed.
pub(crate) async fn revocation(office: &Office, now: Timestamp) -> Revocation {
    let news = office.news(now).await.unwrap();
    let list =
        Signed::<Revocation>::decode(news.revocations[0].0.clone()).unwrap().verify_with(&Ed25519).unwrap();
    assert_eq!(news.profile.accept(&public(ROOT), None).unwrap().issuers, [*list.signer()]);
    list.body().clone()
}
