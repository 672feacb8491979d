//! `coop.toml`, the store and its backup.

use std::assert_matches;
use std::fs;
use std::path::Path;

use hailmesh_node::home::{Home, check_private};
use hailmesh_office::{DRAFT_FILE, Inspection, Office, OfficeError, STORE_FILE, Signing};
use sqlx::ConnectOptions as _;
use sqlx::sqlite::SqliteConnectOptions;

use crate::common::{HOUR, ROOT, credential, day, draft, enrol, founded, key, revocation};

#[tokio::test]
async fn the_draft_is_read_as_people_edit_it() {
    let (dir, office) = founded().await;
    assert_eq!(office.draft().unwrap(), draft());
    assert_eq!(office.profile().complaint_number.unwrap(), "+12125550100");
    let path = dir.path().join(DRAFT_FILE);
    let text = fs::read_to_string(&path).unwrap();
    let sign = async |old: &str, new: &str| {
        fs::write(&path, text.replace(old, new)).unwrap();
        office.sign(&key(ROOT), &office.draft()?, Signing::default()).await
    };
    for (old, new, named) in [
        ("\"3.00\"", "3", "base"),
        ("street_hails", "street_hail", "street_hail"),
        ("= 120", "= 99", "high_percent"),
        ("/tcp/4001", "/tcp", "relays"),
        ("# office_number = \"", "office_number = \"*21*", "office_number"),
        ("# office_hours = \"", &format!("office_hours = \"{}", "x".repeat(128)), "office_hours"),
    ] {
        let error = sign(old, new).await.unwrap_err();
        assert_matches!(&error, OfficeError::Draft { why, .. } if why.contains(named));
    }
    let profile = sign("\"3.00\"", "4.0").await.unwrap();
    assert_eq!((profile.number, profile.fares[0].base), (2, 400));

    let (home, network) = (Home::open(dir.path()).unwrap(), "other".parse().unwrap());
    assert_matches!(
        Office::found(&home, &key(1), network, &draft(), None).await,
        Err(OfficeError::Conflict(_))
    );
    assert_eq!(Office::open(dir.path()).await.unwrap().profile(), profile);
}

#[tokio::test]
async fn an_address_that_is_added_later_counts_once_it_is_signed() {
    let (dir, office) = founded().await;
    let path = dir.path().join(DRAFT_FILE);
    let is_unsigned =
        async || Inspection::of(dir.path()).await.unwrap().has_unsigned_changes(dir.path()).unwrap();
    assert!(!is_unsigned().await);
    fs::write(&path, fs::read_to_string(&path).unwrap().replace("# office_", "office_")).unwrap();
    assert!(is_unsigned().await);
    office.sign(&key(ROOT), &office.draft().unwrap(), Signing::default()).await.unwrap();
    assert!(!is_unsigned().await);
}

#[tokio::test]
async fn a_backup_is_a_home_whose_revocations_outrank_those_that_it_missed() {
    let ((dir, office), now) = (founded().await, day(1));
    let serial = enrol(&office, now, 1, "AA-1").await.serial;
    credential(&office, now, 1).await;
    let copy = dir.path().join("backup");
    let second = Office::open(dir.path()).await.unwrap();
    let (files, _) = tokio::join!(second.backup(&copy, None, None), enrol(&office, now, 2, "BB-1"));
    assert!(files.unwrap().iter().all(|file| file.exists() && check_private(file).is_ok()));
    assert_matches!(office.backup(&copy, None, None).await, Err(OfficeError::Conflict(_)));
    second.revoke_member(now, serial, "").await.unwrap();
    let missed = revocation(&office, now).await;
    assert_eq!(missed.serials, [u64::from(serial)]);

    let restored = Office::open(&copy).await.unwrap();
    assert!(crate::common::ask(&restored, now, 1, None).await.pass.is_none());
    restored.revoke_member(now + HOUR, serial, "").await.unwrap();
    assert!(revocation(&restored, now + HOUR).await.seq > missed.seq);
    let signing = Signing { number: Some(10), ..Signing::default() };
    assert_eq!(restored.sign(&key(ROOT), &restored.draft().unwrap(), signing).await.unwrap().number, 10);
    assert!(restored.sign(&key(ROOT), &draft(), signing).await.is_err());
}

/// Overwrites files that are there already, as `cp` does.
fn copy_files(from: &Path, to: &Path, names: &[&str]) {
    let to = Home::open(to).unwrap();
    for name in names {
        fs::copy(from.join(name), to.dir().join(name)).unwrap();
    }
}

#[tokio::test]
async fn a_copy_opens_only_as_a_move_or_as_a_restore() {
    let ((dir, office), now) = (founded().await, day(1));
    enrol(&office, now, 1, "AA-1").await;
    let all = [DRAFT_FILE, STORE_FILE, "last-change"];
    let [moved, restored, bare] = ["moved", "restored", "bare"].map(|name| dir.path().join(name));
    for (copy, names) in [(&moved, &all[..]), (&restored, &all), (&bare, &all[..2])] {
        copy_files(dir.path(), copy, names);
        assert_matches!(Office::open(copy).await, Err(OfficeError::Copied(_)));
        assert_matches!(Inspection::of(copy).await, Err(OfficeError::Copied(_)));
        assert!(
            names.iter().all(|name| fs::read(copy.join(name)).ok() == fs::read(dir.path().join(name)).ok())
        );
    }
    Office::adopt(&moved).await.unwrap();
    let renamed = dir.path().join("renamed");
    fs::rename(&moved, &renamed).unwrap();
    assert!(!Office::forget_later_changes(&renamed).await.unwrap());
    assert!(!Office::open(&renamed).await.unwrap().is_restored().await.unwrap());
    assert!(Office::forget_later_changes(&restored).await.unwrap());
    assert!(Office::open(&restored).await.unwrap().is_restored().await.unwrap());

    // The copy of the whole home is put back in place.
    copy_files(dir.path(), &bare, &all);
    enrol(&office, now, 2, "BB-1").await;
    copy_files(&bare, dir.path(), &all);
    assert_matches!(Office::open(dir.path()).await, Err(OfficeError::Copied(_)));
}

#[tokio::test]
async fn an_older_store_is_refused_unless_it_is_a_backup() {
    let ((dir, office), now) = (founded().await, day(1));
    let serial = enrol(&office, now, 1, "AA-1").await.serial;
    let [plain, backup] = ["plain", "backup"].map(|name| dir.path().join(name));
    copy_files(dir.path(), &plain, &[STORE_FILE]);
    office.backup(&backup, None, None).await.unwrap();
    office.revoke_member(now, serial, "").await.unwrap();

    copy_files(&plain, dir.path(), &[STORE_FILE]);
    assert_matches!(office.sign_in_link(now, "Ana").await, Err(OfficeError::Older(_)));
    assert_matches!(Office::adopt(dir.path()).await, Err(OfficeError::Older(_)));
    assert_matches!(Office::open(dir.path()).await, Err(OfficeError::Older(_)));
    copy_files(&backup, dir.path(), &[STORE_FILE]);
    assert!(Office::open(dir.path()).await.unwrap().is_restored().await.unwrap());
}

#[tokio::test]
async fn the_store_of_a_newer_release_is_refused() {
    let (dir, _office) = founded().await;
    let mut raw = SqliteConnectOptions::new().filename(dir.path().join(STORE_FILE)).connect().await.unwrap();
    let newer = "INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time) \
                 VALUES (9999, 'later', 1, x'00', 0)";
    sqlx::query(newer).execute(&mut raw).await.unwrap();
    assert_matches!(Office::open(dir.path()).await, Err(OfficeError::Newer(_)));
}

#[tokio::test]
async fn an_audit_entry_that_was_stored_without_a_code_keeps_its_detail() {
    let (dir, office) = founded().await;
    office.sign_in_link(day(1), "Ana").await.unwrap();
    let mut raw = SqliteConnectOptions::new().filename(dir.path().join(STORE_FILE)).connect().await.unwrap();
    let older = "ALTER TABLE audit DROP COLUMN message; DELETE FROM _sqlx_migrations WHERE version = 3";
    sqlx::raw_sql(older).execute(&mut raw).await.unwrap();
    let log = Office::open(dir.path()).await.unwrap().audit_log(None, 1).await.unwrap().items;
    assert_eq!((log[0].detail.as_str(), &log[0].message), ("for Ana", &None));
}

#[tokio::test]
async fn a_draft_in_another_encoding_is_refused() {
    let (dir, office) = founded().await;
    let path = dir.path().join(DRAFT_FILE);
    let text = fs::read_to_string(&path).unwrap();
    let (before, after) = text.split_at(text.find("\nname = ").unwrap() + "\nname = '".len());
    fs::write(&path, [before.as_bytes(), b"T\xe1xis ", after.as_bytes()].concat()).unwrap();
    let error = office.draft().unwrap_err().to_string();
    let line = before.matches('\n').count() + 1;
    assert!(
        error.contains(&format!("line {line}: a letter cannot be read; save the file as UTF-8")),
        "{error}"
    );
}
