//! A revocation that is acknowledged takes effect: under failing writes, wrong clocks, restarts and restores.

use std::assert_matches;
use std::path::Path;

use hailmesh_office::{Office, OfficeError, STORE_FILE, Signing};
use hailmesh_types::{PublicKey, Timestamp};
use hailmesh_wire::{Credential, Ed25519, Revocation, Signed};
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{AssertSqlSafe, ConnectOptions as _, Connection as _};

use crate::common::{HERE, HOUR, ROOT, credential, day, draft, enrol, founded, key, public, question};

const DAY_MS: i64 = 86_400_000;
/// How far the office's clock may be ahead, days.
const CLOCK_ERRORS: [i64; 10] = [0, 0, 1, -1, 6, -6, 40, -40, 400, -400];

/// A rider whose clock is right, with the rules of P27.6.
#[derive(Default)]
struct Rider {
    issuers: Vec<PublicKey>,
    list: Option<(PublicKey, Revocation)>,
}

impl Rider {
    async fn ask(&mut self, office: &Office, office_clock: Timestamp, now: Timestamp) {
        let news = office.news(office_clock).await.unwrap();
        self.issuers = news.profile.accept(&public(ROOT), None).unwrap().issuers;
        self.list = self.list.take().filter(|(issuer, _)| self.issuers.contains(issuer));
        for bytes in news.revocations {
            let list = Signed::<Revocation>::decode(bytes.0).unwrap().verify_with(&Ed25519).unwrap();
            let body = list.body();
            let is_newer = self.list.as_ref().is_none_or(|(_, known)| known.seq < body.seq);
            if is_newer && (body.issued..=body.until).contains(&now) {
                self.list = Some((*list.signer(), body.clone()));
            }
        }
    }

    fn takes(&self, (issuer, credential): &(PublicKey, Credential), now: Timestamp) -> bool {
        let is_listed = self.list.as_ref().is_some_and(|(_, list)| list.serials.contains(&credential.serial));
        self.issuers.contains(issuer) && now <= credential.until && !is_listed
    }
}

fn shifted(at: Timestamp, days: i64) -> Timestamp {
    Timestamp::from_millis(at.as_millis().saturating_add_signed(days * DAY_MS)).unwrap()
}

/// Makes a kind of write fail as on a full disk or after an I/O error: SQLite rolls the transaction back by itself.
async fn fail(dir: &Path, write: Option<&str>) {
    let mut raw = SqliteConnectOptions::new().filename(dir.join(STORE_FILE)).connect().await.unwrap();
    let create =
        |write| format!("CREATE TRIGGER fault BEFORE {write} BEGIN SELECT RAISE(ROLLBACK, 'full'); END");
    let sql = format!("DROP TRIGGER IF EXISTS fault; {}", write.map_or_default(create));
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut raw).await.unwrap();
    raw.close().await.unwrap();
}

#[tokio::test]
async fn no_rider_takes_a_driver_whose_revocation_was_acknowledged() {
    const WRITES: [&str; 4] =
        ["UPDATE ON office", "INSERT ON revoked", "UPDATE ON member", "INSERT ON audit"];
    let (mut acknowledged, mut failed) = (0, 0);
    for seed in 0..6_u64 {
        println!("seed {seed}");
        let mut state = seed;
        let mut below = |bound: usize| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) as usize % bound
        };
        let ((dir, mut office), mut now) = (founded().await, day(1));
        let (mut regular, mut revoked) = (Rider::default(), Vec::new());
        for driver in 1..=12 {
            let serial = enrol(&office, now, driver, &format!("AA-{driver}")).await.serial;
            let held = credential(&office, now, driver).await;
            regular.ask(&office, now, now).await;
            assert!(regular.takes(&held, now));

            let error = CLOCK_ERRORS[below(CLOCK_ERRORS.len())];
            fail(dir.path(), WRITES.get(below(3 * WRITES.len())).copied()).await;
            match office.revoke_member(shifted(now, error), serial, "").await {
                Ok(_) => {
                    acknowledged += 1;
                    revoked.push(held);
                }
                Err(_) => {
                    failed += 1;
                    regular.ask(&office, now, now).await;
                    assert!(regular.takes(&held, now), "a refusal changes nothing");
                }
            }
            if below(3) == 0 {
                office = Office::open(dir.path()).await.unwrap();
            }
            for error in [error, CLOCK_ERRORS[below(CLOCK_ERRORS.len())]] {
                let mut newcomer = Rider::default();
                for rider in [&mut regular, &mut newcomer] {
                    rider.ask(&office, shifted(now, error), now).await;
                    let taken = revoked.iter().find(|held| rider.takes(held, now));
                    assert!(taken.is_none(), "driver {driver}, clock {error} days ahead: {taken:?}");
                }
                now = now + HOUR.saturating_mul(below(36) as u32);
            }
            fail(dir.path(), None).await;
        }
    }
    assert!(acknowledged > 20 && failed > 10, "{acknowledged} acknowledged, {failed} failed");
}

#[tokio::test]
async fn a_serial_that_a_slow_clock_has_revoked_is_listed_to_the_end_of_its_credential() {
    let ((_dir, office), now) = (founded().await, day(1));
    let serial = enrol(&office, now, 1, "AA-1").await.serial;
    let held = credential(&office, now, 1).await;
    office.revoke_member(shifted(now, -20), serial, "").await.unwrap();
    let (mut rider, last) = (Rider::default(), held.1.until);
    rider.ask(&office, last, last).await;
    assert!(!rider.takes(&held, last));
}

#[tokio::test]
async fn a_restored_office_says_so_and_its_revocations_outrank_the_forgotten_ones() {
    let ((dir, office), now) = (founded().await, day(1));
    let first = enrol(&office, now, 1, "AA-1").await.serial;
    let held = credential(&office, now, 1).await;
    office.sign_in_link(now, "Ana").await.unwrap();
    let copy = dir.path().join("backup");
    office.backup(&copy, None, None).await.unwrap();
    assert!(office.warnings(now).await.unwrap().is_empty());

    let later = enrol(&office, now, 2, "BB-1").await.serial;
    let forgotten = credential(&office, now, 2).await;
    office.revoke_member(day(2), later, "").await.unwrap();
    let mut rider = Rider::default();
    rider.ask(&office, day(2), now).await;

    let restored = Office::open(&copy).await.unwrap();
    assert!(restored.sessions(now).await.unwrap().is_empty());
    assert_matches!(office.revoke_unknown(now, later + 1).await, Err(OfficeError::Invalid(_)));
    assert_matches!(restored.revoke_unknown(now, first).await, Err(OfficeError::Conflict(_)));
    restored.revoke_unknown(now, later).await.unwrap();
    let warnings = restored.revoke_member(now, first, "").await.unwrap().warnings;
    assert!(warnings[0].kind == "restored" && warnings[0].text.contains("root key"));
    rider.ask(&restored, now, now).await;
    assert!(!rider.takes(&held, now) && !rider.takes(&forgotten, now));

    restored.sign(&key(ROOT), &draft(), Signing { new_issuer: true, ..Signing::default() }).await.unwrap();
    assert!(restored.warnings(now).await.unwrap().is_empty());
}

#[tokio::test]
async fn members_whose_clocks_disagree_with_the_office_raise_a_warning() {
    let ((_dir, office), now) = (founded().await, day(1));
    for driver in 1..=3 {
        enrol(&office, now, driver, &format!("AA-{driver}")).await;
    }
    // Strangers and a single member prove nothing.
    for driver in [8, 9, 1, 1, 2] {
        assert!(office.warnings(day(2)).await.unwrap().is_empty());
        assert!(office.answer_question(day(2), HERE, &question(now, driver, None)).await.is_err());
    }
    let serial = office.find("AA-3").await.unwrap().serial;
    let warnings = office.revoke_member(day(2), serial, "").await.unwrap().warnings;
    assert!(warnings.iter().any(|warning| warning.is_of_office() && warning.text.contains("24 hours ahead")));
    assert!(office.warnings(now).await.unwrap().is_empty(), "the clock is set");
    credential(&office, day(2), 1).await;
    assert!(office.warnings(day(2)).await.unwrap().is_empty(), "a member agrees");
}
