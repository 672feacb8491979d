//! A ride in a co-op, whose office answers in this process.

use std::path::Path;
use std::sync::{Arc, Mutex};

use futures::future::BoxFuture;
use hailmesh_account::{Coop, HttpAnswer, Joined, OfficeTransport, folder};
use hailmesh_coop::{
    COMPLAINTS_PATH, Complaint, Fares, Grant, Issuer, MEMBER_PATH, MemberState, MemberStatus, NEWS_PATH,
    News, Profile, Question, Sealed,
};
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::wire::{MemberCard, Receipt, SigningKey};
use hailmesh_types::{Class, Currency, Text, Timestamp};
use serde_json::json;

use crate::bookings::TestDesk;
use crate::story::Party;

const URL: &str = "https://coop.example";

/// It approves every application at once.
#[derive(Debug, Clone, Default)]
pub(crate) struct Office {
    member: Arc<Mutex<MemberStatus>>,
    pub(crate) desk: Arc<Mutex<TestDesk>>,
    complaints: Arc<Mutex<Vec<Complaint>>>,
}

impl Office {
    fn issuer() -> Issuer {
        Issuer::new(SigningKey::from_bytes(&[2; 32]), &"api-coop".parse().unwrap())
    }

    pub(crate) fn profile(&self) -> Profile {
        let (base, per_km, per_min, minimum) = (250, 120, 30, 500);
        Profile {
            number: 1,
            name: "Test Co-op".to_owned(),
            url: URL.to_owned(),
            network: "api-coop".parse().unwrap(),
            relays: Vec::new(),
            issuers: vec![Self::issuer().public()],
            currency: Currency::USD,
            cash_step: Some(50),
            fares: vec![Fares {
                class: Class::STANDARD,
                base,
                per_km,
                per_min,
                minimum,
                low_percent: 80,
                high_percent: 120,
            }],
            map: None,
            emergency_number: None,
            complaint_number: None,
            street_hails: true,
        }
    }

    fn sealed(&self) -> Sealed<Profile> {
        Sealed::new(&SigningKey::from_bytes(&[1; 32]), &self.profile())
    }

    pub(crate) fn joined_by(&self, identity: &IdentityKey, home: &Path) -> Arc<Coop> {
        let joined = Joined::join(folder(home), &self.sealed().signer, self.sealed()).unwrap();
        Arc::new(Coop::new(joined, identity.signing_key().clone(), folder(home), Box::new(self.clone())))
    }

    fn status(&self, question: &Sealed<Question>) -> MemberStatus {
        let (asked, mut member) = (question.open().unwrap().unwrap(), self.member.lock().unwrap());
        if let Some(application) = asked.application {
            let now = Timestamp::from_millis(asked.at).unwrap();
            let papers_end = Timestamp::from_millis(asked.at + 10 * 86_400_000).unwrap();
            let card =
                MemberCard { name: Text::new(application.name).unwrap(), photo: Some(vec![0xff, 0xd8]) };
            let grant = Grant {
                serial: 1,
                identity: question.signer,
                card,
                vehicle: application.vehicle,
                salt: [3; 32],
                papers_end,
            };
            (member.state, member.papers_end) = (MemberState::Member, Some(papers_end.as_millis()));
            member.pass = Some(Self::issuer().pass(now, &grant).unwrap());
        }
        member.clone()
    }
}

impl OfficeTransport for Office {
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer> {
        let answer = match url.strip_prefix(URL).expect("the profile's origin") {
            NEWS_PATH => json!(News { profile: self.sealed(), revocations: Vec::new() }),
            MEMBER_PATH => json!(self.status(&serde_json::from_str(&body.unwrap()).unwrap())),
            COMPLAINTS_PATH => {
                self.complaints.lock().unwrap().push(serde_json::from_str(&body.unwrap()).unwrap());
                json!({})
            }
            hailmesh_coop::COMPLAINT_PROOF_PATH => json!({}),
            path => {
                return Box::pin(std::future::ready(self.desk.lock().unwrap().answer(
                    &self.profile(),
                    path,
                    body,
                )));
            }
        };
        Box::pin(std::future::ready(Ok((200, answer.to_string().into_bytes()))))
    }

    fn is_browser(&self) -> bool {
        false
    }
}

/// Uses every operation that needs a co-op.
pub(crate) async fn ride<'d>(office: &Office, driver: &mut Party<'d>, rider: &mut Party<'d>) {
    driver.call("DELETE", "/v1/offer", "", None, 200).await;
    driver.call("PUT", "/v1/offer", "", Some(json!({})), 409).await;
    let application = json!({ "name": "Driver One", "licence": "L1", "plate": "T 1" });
    let member =
        &driver.call("POST", "/v1/coop/enrolment", "", Some(application), 200).await.json()["member"];
    assert_eq!((&member["state"], &member["ends_soon"]), (&json!("member"), &json!(true)));
    driver.call("PUT", "/v1/offer", "", Some(json!({ "vehicle": { "plate": "T 2" } })), 422).await;
    driver.call("PUT", "/v1/offer", "", Some(json!({})), 200).await;
    rider.call("POST", "/v1/coop/refresh", "", None, 200).await;
    assert_eq!(rider.call("GET", "/v1/coop", "", None, 200).await.json()["name"], "Test Co-op");

    let invite = rider.call("GET", "/v1/invite", "", None, 200).await.json();
    driver.call("POST", "/v1/peers", "", Some(json!({ "address": invite["invite"] })), 202).await;
    let ride = rider.request_ride("in-a-coop", 90_000, "?wait=90s").await;
    let id = ride["ride_id"].as_str().unwrap();
    assert_eq!(ride["fare"]["amount"].as_u64().unwrap() % 50, 0, "the co-op's cash step");
    let vouched = rider.call("GET", "/v1/rides/{id}/driver", id, None, 200).await.json();
    assert_eq!((&vouched["coop"], &vouched["checked"]), (&json!("Test Co-op"), &json!(true)));

    let complaint = json!({ "text": "too fast" });
    let sent = rider.call("POST", "/v1/rides/{id}/complaint", id, Some(complaint), 200).await.json();
    assert_eq!(sent["complaint"], "sent");
    let receipt = Receipt::decode(&office.complaints.lock().unwrap()[0].receipt.0).unwrap();
    assert_eq!(receipt.verify(&[]).unwrap().driver_issuer, Some(Office::issuer().public()));

    let key = vouched["key"].as_str().unwrap();
    rider.call("PUT", "/v1/drivers/{key}", key, Some(json!({ "choice": "blocked" })), 200).await;
    assert_eq!(rider.call("GET", "/v1/drivers", "", None, 200).await.json()["items"][0]["key"], key);
    assert_eq!(rider.call("DELETE", "/v1/drivers/{key}", key, None, 200).await.json()["items"], json!([]));
}
