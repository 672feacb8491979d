//! The superseded names still work.
#![expect(deprecated, reason = "released programs use them")]

use hailmesh_node::home::Home;
use hailmesh_office::{Office, OfficeError};

use crate::common::*;

#[tokio::test]
async fn a_member_comes_and_goes() {
    let (dir, now) = (tempfile::tempdir().unwrap(), day(1));
    let home = Home::open(dir.path()).unwrap();
    let office = Office::create(&home, &key(ROOT), "test".parse().unwrap(), &draft(), None).await.unwrap();
    let code = office.answer(now, HERE, &question(now, 1, Some("AA-1"))).await.unwrap().code.unwrap();
    let serial = office.approve(now, &code, papers()).await.unwrap().serial;
    assert!(matches!(office.decline(now, &code).await, Err(OfficeError::Unknown(_))));
    assert!(matches!(office.erase(now, serial).await, Err(OfficeError::Conflict(_))));
    office.revoke(now, serial, "").await.unwrap();
    office.erase(now, serial).await.unwrap();
}
