//! Serves a rider's booked rides under the routes of its own: it reads their copies, and acts through the desk (P31.14).

use std::sync::Arc;

use axum::Json;
use axum::extract::{FromRequest as _, Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use hailmesh_account::{AccountRefusal, DeskClient, OwnBooking};
use hailmesh_coop::booking::{BookingRefusal, CORRECTION_PART, RideAction, RideReply};
use hailmesh_node::market::RideId;
use hailmesh_rt::time::{Duration, sleep, timeout};
use serde_json::{Value, json};

use super::bookings;
use super::rides::ANSWER_TIMEOUT;
use crate::account_json::chosen_json;
use crate::app::App;
use crate::auth::{Caller, Scope};
use crate::http::extract::{Body, BookingPath, Params, accepts_json};
use crate::schemas::{Code, ComplaintJson, Problem, ReceiptJson};

/// How often a cancellation looks whether the desk's node has ended the ride.
const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(400);

/// Answers a request for a booked ride, and passes on any other. Like a booking, such a ride needs the scope `ride`.
pub(crate) async fn intercept(State(app): State<App>, request: Request, next: Next) -> Response {
    let may_ride = request.extensions().get().is_some_and(|Caller(scope)| scope.allows(&[Scope::Ride]));
    let rest = request.uri().path().trim_start_matches("/v1/rides/").to_owned();
    let (id, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    match (app.account.desk(), id.parse()) {
        (Ok(desk), Ok(ride)) if may_ride && desk.ride(ride, |_| ()).is_some() => {
            BookedRide { app: &app, desk, ride }.answer(path, request).await.into_response()
        }
        _ => next.run(request).await,
    }
}

struct BookedRide<'a> {
    app: &'a App,
    desk: &'a Arc<DeskClient>,
    ride: RideId,
}

impl BookedRide<'_> {
    async fn answer(&self, path: &str, request: Request) -> Result<Response, Problem> {
        self.desk.watch();
        let method = request.method().to_string();
        match (method.as_str(), path) {
            ("GET" | "HEAD", _) => self.read(path, accepts_json(request.headers())),
            (_, "/cancel") => self.cancel(request).await,
            (_, "/complaint") => {
                let Body(words, _) = Body::<ComplaintJson>::from_request(request, &()).await?;
                self.app.account.restored_coop().await?.complain(self.ride, words.text, words.contact)?;
                self.app.account.refresh_coop().await;
                self.read("/driver", true)
            }
            _ => {
                let mut action = RideAction::new(&method, path);
                action.query = request.uri().query().unwrap_or_default().into();
                let body = String::from_request(request, &()).await;
                action.body = body.map_err(|why| Problem::new(Code::BadBody, why.body_text()))?;
                self.respond(self.desk.ask_ride(self.ride, Some(action)).await?)
            }
        }
    }

    fn booking(&self) -> Option<OwnBooking> {
        self.desk.bookings().ok()?.into_iter().find(|own| own.ride() == Some(self.ride))
    }

    async fn cancel(&self, request: Request) -> Result<Response, Problem> {
        let own =
            self.booking().ok_or_else(|| Problem::with_message(Code::WrongState, BookingRefusal::Over))?;
        let fee = Params::from_request(request, &()).await?;
        let _cancelling = bookings::cancel(State(self.app.clone()), BookingPath(own.id()), fee).await?;
        let ended = async {
            while self.desk.ride(self.ride, |copy| copy.ended_ms) == Some(None) {
                sleep(CANCEL_POLL_INTERVAL).await;
                self.desk.ask_ride(self.ride, None).await?;
            }
            self.desk.refresh().await;
            Ok::<_, Problem>(())
        };
        timeout(ANSWER_TIMEOUT, ended).await.unwrap_or(Ok(()))?;
        self.read("", true)
    }

    fn read(&self, path: &str, wants_json: bool) -> Result<Response, Problem> {
        let found = self.desk.ride(self.ride, |copy| (copy.file(path), copy.parts.get(path).cloned()));
        let (file, part) = found.unwrap_or_default();
        if part.is_none() && path == CORRECTION_PART {
            return Err(Problem::new(Code::NoReceipt, "the desk has shown no correction of this ride"));
        }
        let Some(file) = file else { return self.respond(part) };
        let ending = match path {
            "/payment-proof" => "payment",
            CORRECTION_PART => "correction",
            "/change-proof" => "receipt.change",
            _ if wants_json => {
                let (ride_id, bytes) = (self.ride.to_string(), file.0.len() as u64);
                return Ok(Json(ReceiptJson { ride_id, receipt: file.to_string(), bytes }).into_response());
            }
            _ => "receipt",
        };
        let name = format!("attachment; filename=\"{}.{ending}\"", self.ride);
        Ok(([(header::CONTENT_DISPOSITION, name)], file.0).into_response())
    }

    /// The response of the desk's node, with the fields that only this rider knows.
    fn respond(&self, reply: Option<RideReply>) -> Result<Response, Problem> {
        let missing = || Problem::with_message(Code::WrongState, AccountRefusal::CoopUnreachable);
        let RideReply { status, mut body, .. } = reply.ok_or_else(missing)?;
        let (account, key) = (&self.app.account, body.get("key").and_then(Value::as_str).map(str::to_owned));
        for (name, value) in &mut body {
            *value = match (name.as_str(), account.coop()) {
                ("for_passenger", _) => json!(self.booking().is_some_and(|own| own.is_for_passenger)),
                ("coop", Some(coop)) => json!(coop.profile().name),
                ("complaint", Some(coop)) => json!(coop.complaint_status(self.ride)?),
                ("choice", _) => {
                    let chosen = account
                        .chosen_drivers()?
                        .into_iter()
                        .find(|driver| Some(&driver.key) == key.as_ref());
                    json!(chosen.map(|driver| chosen_json(driver).choice))
                }
                _ => continue,
            };
        }
        let mut response = Json(body).into_response();
        if status != StatusCode::OK {
            *response.status_mut() = StatusCode::from_u16(status).map_err(|_| missing())?;
            response
                .headers_mut()
                .insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        }
        Ok(response)
    }
}
