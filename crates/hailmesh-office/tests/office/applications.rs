//! Codes, and the bound of applications.

use std::net::Ipv6Addr;

use hailmesh_coop::{MemberState, WAITING_MAX};
use hailmesh_office::{OfficeError, Papers};

use crate::common::{ask, day, enrol, founded, papers, question};

#[tokio::test]
async fn an_application_has_one_code_until_it_is_decided_or_expires() {
    let ((_dir, office), now) = (founded().await, day(1));
    let first = ask(&office, now, 1, Some("AA-1")).await.code.unwrap();
    assert_eq!(ask(&office, now, 1, Some("AA-1")).await.code.as_ref(), Some(&first));
    let code = ask(&office, now, 1, Some("AA-2")).await.code.unwrap();
    // A clerk who has read the first application must not approve the second.
    assert!(matches!(office.approve_application(now, &first, papers()).await, Err(OfficeError::Unknown(_))));
    let without_photo = Papers { photo: None, ..papers() };
    assert!(matches!(
        office.approve_application(now, &code, without_photo).await,
        Err(OfficeError::Invalid(_))
    ));
    let typed = format!(" {}-{}", &code[..3], &code[3..]).to_lowercase();
    let member = office.approve_application(now, &typed, papers()).await.unwrap();
    let again = ask(&office, now, 1, Some("AA-2")).await;
    assert_eq!((again.state, again.code), (MemberState::Member, None));

    let code = ask(&office, now, 2, Some("BB-1")).await.code.unwrap();
    assert_eq!(office.overview(now).await.unwrap().waiting[0].same_licence, Some(member.serial));
    office.decline_application(now, &code).await.unwrap();
    let declined = ask(&office, now, 2, Some("BB-1")).await;
    assert!(declined.code.is_none() && declined.reason.unwrap().contains("declined"));

    let code = ask(&office, now, 2, Some("BB-2")).await.code.unwrap();
    assert_eq!(ask(&office, day(7), 2, None).await.code.as_ref(), Some(&code));
    assert!(matches!(
        office.approve_application(day(8), &code, papers()).await,
        Err(OfficeError::Unknown(_))
    ));
}

#[tokio::test]
async fn a_flood_stays_bounded_and_pushes_out_only_itself() {
    let ((_dir, office), now) = (founded().await, day(1));
    let apply = async |driver: u16, site: u16| {
        let from = Ipv6Addr::new(0x2001, 0xdb8, site, driver, 0, 0, 0, 1).into();
        office.answer_question(now, from, &question(now, driver, Some("AA-1"))).await.unwrap().code.unwrap()
    };
    let mut honest = vec![apply(1, 1).await, apply(2, 2).await];
    for driver in (100..).take(WAITING_MAX) {
        apply(driver, 2).await;
    }
    honest.push(apply(3, 3).await);
    apply(99, 2).await;
    let waiting = office.overview(now).await.unwrap().waiting;
    assert_eq!(waiting.len(), WAITING_MAX);
    assert!(honest.iter().all(|code| waiting.iter().any(|application| application.code == *code)));
    assert_eq!(enrol(&office, now, 4, "DD-1").await.state, MemberState::Member);
}
