//! The co-op of this node, and a driver's membership.

use std::sync::Arc;

use axum::Json;
use axum::extract::{Extension, State};
use hailmesh_coop::{Application, Base64, DECLINED, Link, MemberState, Profile, Vehicle};
use hailmesh_node::market::coop::Flaw;
use hailmesh_node::wire::MemberCard;
use hailmesh_rt::time::{Duration, timeout};
use hailmesh_types::{Tariff, Timestamp, visible};

use crate::app::App;
use crate::auth::{Caller, Scope};
use crate::coop::Coop;
use crate::http::extract::Body;
use crate::http::problem::{Code, Problem};
use crate::json::to_json::time;
use crate::qr::qr_rows;
use crate::types::{
    ApplicationJson, CoopJson, EnrolmentJson, FaresJson, MemberJson, MemberVehicleJson, NamedJson,
    PricesJson, StickerJson,
};

/// How long a request waits for the co-op. The round goes on without it.
const PATIENCE: Duration = Duration::from_secs(8);

pub(super) async fn joined(app: &App) -> Result<&Arc<Coop>, Problem> {
    let coop =
        app.coop.as_ref().ok_or_else(|| Problem::new(Code::NotFound, "this node has joined no co-op"))?;
    app.restore_coop().await;
    Ok(coop)
}

/// Asks the co-op at once, and waits a while for its answer.
pub(super) async fn ask(app: &App, coop: &Arc<Coop>) {
    let (app, coop) = (app.clone(), Arc::clone(coop));
    let _still_asking =
        timeout(PATIENCE, hailmesh_rt::spawn(async move { app.round_now(&coop).await })).await;
}

pub(super) fn photo_url(card: &MemberCard) -> Option<String> {
    card.photo.clone().map(|photo| format!("data:image/jpeg;base64,{}", Base64(photo)))
}

/// The co-op that this node has joined. A token with the scope `read` gets no personal details.
#[utoipa::path(get, path = "/v1/coop", tag = "coop", responses(
    (status = 200, body = CoopJson),
    (status = 404, description = "This node has joined none", body = Problem)
))]
pub(crate) async fn show(
    State(app): State<App>,
    Extension(Caller(scope)): Extension<Caller>,
) -> Result<Json<CoopJson>, Problem> {
    let coop = joined(&app).await?;
    let (profile, view) = (coop.profile(), app.node.coop_view().await?);
    let member = app.profile().map(|offer| {
        let of_offer = coop.misfit(&offer)?.map(|(flaw, _)| flaw);
        member_json(coop, &profile, coop.flaw(view.flaw).or(of_offer))
    });
    let member = member.transpose()?;
    let hidden =
        |all| MemberJson { application: None, reason: None, name: None, photo: None, vehicle: None, ..all };
    let prices = |it: Tariff| PricesJson {
        base: it.base,
        per_km: it.per_km,
        per_min: it.per_min,
        minimum: it.minimum,
    };
    let fares = profile.fares.iter().map(|fares| {
        let (usual, band) = (prices(fares.tariff(profile.currency)), fares.band(profile.currency));
        FaresJson {
            class: fares.class.to_string(),
            usual,
            least: prices(band.least),
            most: prices(band.most),
        }
    });
    Ok(Json(CoopJson {
        link: profile.link(coop.root()).to_string(),
        fares: fares.collect(),
        currency: profile.currency.to_string(),
        name: profile.name,
        number: profile.number,
        cash_step: profile.cash_step,
        emergency_number: profile.emergency_number,
        complaint_number: profile.complaint_number,
        street_hails: profile.street_hails,
        problem: coop.problem(),
        passed_over: view
            .passed_over
            .into_iter()
            .map(|(flaw, count)| (flaw.name().to_owned(), count))
            .collect(),
        member: member.map(|all| if scope == Scope::Read { hidden(all) } else { all }),
    }))
}

fn member_json(coop: &Coop, profile: &Profile, flaw: Option<Flaw>) -> Result<MemberJson, Problem> {
    let (papers, member) = (coop.papers()?, coop.membership().ok().flatten());
    let (ends_soon, status) = (papers.ends_in_days().is_some(), papers.status);
    let state = match (flaw, status.state) {
        (Some(Flaw::Revoked), _) => "revoked",
        (Some(Flaw::Ended), _) => "ended",
        (Some(Flaw::NoCredential), MemberState::Stranger) => "stranger",
        _ if member.is_none() => "stranger",
        _ => "member",
    };
    let papers_end = status.papers_end.and_then(|ms| Timestamp::from_millis(ms).ok());
    let link = Link { hail: Some(coop.identity()), ..profile.link(coop.root()) }.to_string();
    Ok(MemberJson {
        state: state.to_owned(),
        declined: papers.application.is_none() && status.reason.as_deref() == Some(DECLINED),
        application: papers.application.map(|Application { name, licence, vehicle }| ApplicationJson {
            name,
            licence,
            class: vehicle.class.to_string(),
            plate: vehicle.plate,
            model: vehicle.model,
            colour: vehicle.colour,
            code: status.code.as_deref().map(visible),
        }),
        reason: status.reason.as_deref().map(visible).filter(|reason| !reason.is_empty()),
        name: member.as_ref().map(|member| member.card.name.to_string()),
        photo: member.as_ref().and_then(|member| photo_url(&member.card)),
        vehicle: status.pass.and_then(|pass| pass.vehicle.cleaned().ok()).map(
            |Vehicle { class, plate, model, colour }| MemberVehicleJson {
                class: class.to_string(),
                plate,
                model,
                colour,
            },
        ),
        credential_until: member.map(|member| time(member.credential.body().until)),
        papers_end: papers_end.map(time),
        ends_soon: ends_soon && state == "member",
        flaw: flaw.map(|flaw| NamedJson { name: flaw.name().to_owned(), text: flaw.to_string() }),
        sticker: qr_rows(&link)
            .filter(|_| state == "member" && profile.street_hails)
            .map(|qr| StickerJson { link, qr }),
    })
}

/// Applies to become a member, or to change the vehicle. The node sends it until the staff have decided, and
/// on approval sets the class and the vehicle of its offer.
#[utoipa::path(post, path = "/v1/coop/enrolment", tag = "coop", request_body = EnrolmentJson, responses(
    (status = 200, body = CoopJson),
    (status = 404, description = "This node has joined no co-op", body = Problem),
    (status = 409, description = "Not a driver", body = Problem),
    (status = 422, description = "A value is not allowed", body = Problem)
))]
pub(crate) async fn enrol(
    State(app): State<App>,
    caller: Extension<Caller>,
    Body(body, _): Body<EnrolmentJson>,
) -> Result<Json<CoopJson>, Problem> {
    let coop = joined(&app).await?;
    app.need_driver()?;
    let EnrolmentJson { name, licence, class, plate, model, colour } = body;
    let class = crate::json::from_json::class(class.or_else(|| app.usual_class()).as_deref())?;
    coop.apply(&Application { name, licence, vehicle: Vehicle { class, plate, model, colour } })?;
    refresh(State(app), caller).await
}

/// Asks the co-op for news at once. The node does that by itself every five minutes.
#[utoipa::path(post, path = "/v1/coop/refresh", tag = "coop", responses(
    (status = 200, body = CoopJson),
    (status = 404, description = "This node has joined none", body = Problem)
))]
pub(crate) async fn refresh(
    State(app): State<App>,
    caller: Extension<Caller>,
) -> Result<Json<CoopJson>, Problem> {
    ask(&app, joined(&app).await?).await;
    show(State(app), caller).await
}
