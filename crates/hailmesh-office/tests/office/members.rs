//! Passes, the end of papers, revocation, and a new issuer.

use std::assert_matches;

use hailmesh_coop::MemberState;
use hailmesh_office::{DRAFT_FILE, OfficeError, Papers, Signing};

use crate::common::{
    HOUR, ROOT, ask, credential, day, draft, enrol, founded, grey, insured_until, key, revocation,
};

#[tokio::test]
async fn a_pass_is_renewed_daily_under_one_serial_until_a_paper_ends() {
    let (_dir, office) = founded().await;
    let serial = enrol(&office, day(1), 1, "AA-1").await.serial;
    let (_, first) = credential(&office, day(1), 1).await;
    assert_eq!((first.serial, first.until), (serial.into(), day(8)));
    assert_eq!(credential(&office, day(2) - HOUR, 1).await.1, first);
    let (_, second) = credential(&office, day(2), 1).await;
    assert_eq!(
        (second.serial, second.until, second.vehicle_commit),
        (first.serial, day(9), first.vehicle_commit)
    );
    office.renew_member(day(2), serial, Papers { photo: grey(200), ..Papers::default() }).await.unwrap();
    assert_ne!(credential(&office, day(2), 1).await.1.vehicle_commit, first.vehicle_commit);

    let midnight = day(31) + HOUR.saturating_mul(12);
    assert_eq!(credential(&office, day(31), 1).await.1.until.as_millis(), midnight.as_millis() - 1);
    let ended = ask(&office, midnight, 1, None).await;
    assert_eq!((ended.state, ended.pass), (MemberState::Ended, None));
    assert!(matches!(
        office.renew_member(midnight, serial, insured_until("2040-01-31")).await,
        Err(OfficeError::Invalid(_))
    ));
    office.renew_member(day(32), serial, insured_until("2041-01-31")).await.unwrap();
    assert_eq!(credential(&office, day(32), 1).await.1.serial, first.serial);
}

#[tokio::test]
async fn papers_count_until_midnight_in_the_town() {
    let (dir, office) = founded().await;
    std::fs::write(dir.path().join(DRAFT_FILE), "time_zone = 'America/New_York'").unwrap();
    let midnight = day(31) + HOUR.saturating_mul(17);
    enrol(&office, midnight - HOUR, 1, "AA-1").await;
    assert_eq!(credential(&office, midnight - HOUR, 1).await.1.until.as_millis(), midnight.as_millis() - 1);
    assert_eq!(ask(&office, midnight, 1, None).await.state, MemberState::Ended);
}

#[tokio::test]
async fn a_credential_that_claims_too_much_is_revoked() {
    let ((_dir, office), now) = (founded().await, day(1));
    let first = enrol(&office, now, 1, "AA-1").await.serial;
    let waiting = ask(&office, now, 1, Some("AA-2")).await;
    assert_eq!(waiting.pass.unwrap().vehicle.plate, "AA-1");
    let second =
        office.approve_application(now, &waiting.code.unwrap(), Papers::default()).await.unwrap().serial;
    assert_eq!(credential(&office, now, 1).await.1.serial, u64::from(second));
    assert_eq!(revocation(&office, now).await.serials, [u64::from(first)]);

    let third = office.renew_member(now, second, insured_until("2040-01-03")).await.unwrap().serial;
    let listed = revocation(&office, now).await.serials;
    assert!(listed.contains(&second.into()) && !listed.contains(&third.into()));
}

#[tokio::test]
async fn a_revoked_serial_is_listed_while_its_credential_lasts_and_the_key_can_return() {
    let ((_dir, office), now) = (founded().await, day(1));
    let serial = enrol(&office, now, 1, "AA-1").await.serial;
    let (before, until) = (revocation(&office, now).await, credential(&office, now, 1).await.1.until);
    office.revoke_member(now, office.find("aa 1").await.unwrap().serial, "phone\nlost").await.unwrap();
    let told = ask(&office, now, 1, None).await;
    assert_eq!(
        (told.state, told.reason.as_deref(), told.pass),
        (MemberState::Revoked, Some("phone lost"), None)
    );
    assert!(matches!(
        office.renew_member(now, serial, insured_until("2041-01-01")).await,
        Err(OfficeError::Conflict(_))
    ));

    let list = revocation(&office, now).await;
    assert!(list.seq > before.seq && list.serials == [u64::from(serial)]);
    assert_eq!(revocation(&office, now + HOUR).await, list);
    assert_ne!(enrol(&office, day(2), 1, "AA-1").await.serial, serial);
    let last = revocation(&office, until).await;
    assert!(last.seq > list.seq && last.serials == list.serials);
    assert!(revocation(&office, day(14)).await.serials.is_empty());
}

#[tokio::test]
async fn a_new_issuer_signs_new_passes_and_names_the_revoked() {
    let ((_dir, office), now) = (founded().await, day(1));
    enrol(&office, now, 1, "AA-1").await;
    let revoked = enrol(&office, now, 2, "BB-1").await.serial;
    office.revoke_member(now, revoked, "").await.unwrap();
    let ((old, _), list) = (credential(&office, now, 1).await, revocation(&office, now).await);

    let signing = Signing { new_issuer: true, ..Signing::default() };
    assert_matches!(office.sign(&key(1), &draft(), signing).await, Err(OfficeError::Invalid(_)));
    let profile = office.sign(&key(ROOT), &draft(), signing).await.unwrap();
    let (new, _) = credential(&office, now, 1).await;
    assert!(profile.number == 2 && profile.issuers == [new] && new != old);
    assert_eq!(revocation(&office, now).await.serials, list.serials);
    assert_eq!(ask(&office, now, 2, None).await.pass, None);
}
