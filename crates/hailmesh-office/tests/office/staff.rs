//! Warnings, the audit log, and erasure.

use std::assert_matches;

use hailmesh_coop::{Application, MemberState, Question, Sealed};
use hailmesh_office::{Office, OfficeError, Papers, STORE_FILE, Warning};

use crate::common::{
    HERE, ROOT, ask, day, enrol, form, founded, insured_until, key, papers, public, revocation,
};

/// The code of an application on the first day.
async fn apply(office: &Office, driver: u16, application: Application) -> Result<String, OfficeError> {
    let question = Question { coop: public(ROOT), at: day(1).as_millis(), application: Some(application) };
    Ok(office.answer_question(day(1), HERE, &Sealed::new(&key(driver), &question)).await?.code.unwrap())
}

async fn warnings(office: &Office, driver: u16, licence: &str, plate: &str) -> (String, Vec<Warning>) {
    let application = Application { licence: licence.to_owned(), ..form(plate) };
    let code = apply(office, driver, application).await.unwrap();
    let waiting = office.overview(day(1)).await.unwrap().waiting;
    let warnings = waiting.into_iter().find(|application| application.code == code).unwrap().warnings;
    (code, warnings)
}

fn kinds(warnings: &[Warning]) -> Vec<&str> {
    warnings.iter().map(|warning| warning.kind).collect()
}

#[tokio::test]
async fn a_taken_plate_and_a_revoked_licence_are_known_however_they_are_typed() {
    let ((_dir, office), now) = (founded().await, day(1));
    let serial = enrol(&office, now, 1, "B1234XYZ").await.serial;
    for plate in ["b 1234 xyz", "B-1234-XYZ", "Ｂ１２３４ＸＹＺ", "B١٢٣٤\u{3164}XYZ"] {
        assert_eq!(kinds(&warnings(&office, 2, "L-2", plate).await.1), ["same_plate"], "{plate}");
    }
    assert!(warnings(&office, 2, "L-2", "B1234XY").await.1.is_empty());
    assert_eq!(kinds(&warnings(&office, 2, "l 1", "CC-1").await.1), ["same_licence"]);

    office.revoke_member(now, serial, "Assault").await.unwrap();
    let (_, new_phone) = warnings(&office, 2, "l1", "CC-1").await;
    assert!(kinds(&new_phone) == ["revoked_licence"] && new_phone[0].text.contains("Assault"));
    let (code, old_phone) = warnings(&office, 1, "L-9", "B1234XYZ").await;
    assert!(kinds(&old_phone) == ["revoked_phone"] && old_phone[0].text.contains("Assault"));
    assert!(matches!(
        office.approve_application(now, &code, Papers::default()).await,
        Err(OfficeError::Invalid(_))
    ));
    assert_eq!(
        office.approve_application(now, &code, papers()).await.unwrap().warnings[0].text,
        old_phone[0].text
    );
    // The return has erased nothing.
    assert!(warnings(&office, 3, "L-1", "DD-1").await.1[0].text.contains("Assault"));
}

#[tokio::test]
async fn the_log_says_who_did_what_and_erasure_leaves_only_the_revocation() {
    let ((dir, office), now) = (founded().await, day(1));
    let (ana, budi) = (office.acting_as("clerk Ana"), office.acting_as("clerk Budi"));
    let application = Application { licence: "LIC4711".to_owned(), ..form("PLATE77") };
    let code = apply(&office, 1, application).await.unwrap();
    let serial = ana.approve_application(now, &code, papers()).await.unwrap().serial;
    let photo = office.member_photo(serial).await.unwrap();
    budi.renew_member(day(2), serial, insured_until("2041-02-03")).await.unwrap();
    assert!(matches!(ana.erase_member(day(2), serial).await, Err(OfficeError::Conflict(_))));
    ana.revoke_member(day(3), serial, "Assault").await.unwrap();
    assert_eq!(office.audit_log(None, 1).await.unwrap().items[0].detail, "Assault");

    assert!(budi.erase_member(day(4), serial).await.unwrap().erased);
    let log = office.audit_log(Some(&public(1)), 1).await.unwrap().items;
    let log: Vec<_> = log
        .iter()
        .map(|entry| format!("{:.10} {} {}", entry.at.to_string(), entry.actor, entry.action))
        .collect();
    let expected = [
        "2040-01-04 clerk Budi erased",
        "2040-01-03 clerk Ana revoked",
        "2040-01-02 clerk Budi renewed",
        "2040-01-01 clerk Ana approved",
    ];
    assert_eq!(log, expected);
    let file = std::fs::read(dir.path().join(STORE_FILE)).unwrap();
    let texts = ["Driver One", "LIC4711", "PLATE77", "saloon", "Assault", "2041-02-03"].map(str::as_bytes);
    for detail in texts.into_iter().chain([&photo[photo.len() - 32..]]) {
        assert!(!file.windows(detail.len()).any(|it| it == detail), "{}", String::from_utf8_lossy(detail));
    }
    assert_eq!(revocation(&office, day(4)).await.serials, [u64::from(serial)]);
    assert_eq!(ask(&office, day(4), 1, None).await.state, MemberState::Revoked);
    assert_eq!(kinds(&warnings(&office, 2, "lic 4711", "CC-1").await.1), ["revoked_licence"]);
    assert!(!enrol(&office, now, 1, "AA-1").await.erased);
}

#[tokio::test]
async fn invisible_names_endless_papers_and_an_empty_search_are_refused() {
    let ((_dir, office), now) = (founded().await, day(1));
    for blank in ["\u{3164}", "\u{2800} \u{2800}", "\u{115f}\u{1160}", "\u{ffa0}", "\u{fe0f}", "\u{1d159}"] {
        let (name, licence) = (blank.to_owned(), blank.to_owned());
        for wrong in [Application { name, ..form("A") }, Application { licence, ..form("A") }, form(blank)] {
            assert_matches!(apply(&office, 1, wrong).await, Err(OfficeError::Invalid(_)), "{blank:?}");
        }
    }
    let code =
        apply(&office, 1, Application { name: "김\u{3164}민수".to_owned(), ..form("---") }).await.unwrap();
    let endless =
        Papers { photo: papers().photo, licence_ends: papers().licence_ends, ..insured_until("9999-12-31") };
    assert!(matches!(office.approve_application(now, &code, endless).await, Err(OfficeError::Invalid(_))));
    let member = office.approve_application(now, &code, papers()).await.unwrap();
    assert_eq!(member.name, "김 민수");
    assert!(office.renew_member(now, member.serial, insured_until("2204-01-31")).await.is_err());
    for nothing in ["", " ", "-"] {
        assert!(matches!(office.find(nothing).await, Err(OfficeError::Invalid(_))));
    }
}
