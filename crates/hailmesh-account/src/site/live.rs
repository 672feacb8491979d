//! The live link of a ride: a rider starts and stops it, and both sides report to it (P29.6, P29.7).

use std::sync::Arc;

use aes_gcm::{AeadInOut as _, Aes128Gcm, KeyInit as _};
use hailmesh_node::market::notes::LiveView;
use hailmesh_node::market::{NoteCommand, RideId, RideView, Role};
use hailmesh_node::wire::RideState;
use hailmesh_node::wire::site::{LiveLink, SiteToken, public_token};
use hailmesh_rt::time::{Duration, sleep, timeout};
use hailmesh_types::GeoPoint;
use serde_json::{Value, json};

use super::Sites;
use super::client::{Client, Outcome, base64};
use crate::clock::now;
use crate::error::{AccountRefusal, Error};
use crate::random::random;

/// Time between two reports.
const REPORT_INTERVAL: Duration = Duration::from_secs(4);
/// Every report is filled up to this length, so that the site learns nothing from it.
const REPORT_BYTES: usize = 640;
/// A report does not wait longer for the roads of its route.
const ROUTE_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a node tries to tell the site that a link has ended.
const END_TRIES_MAX: usize = 150;
/// A site has forgotten the link of a ride that ended so long ago, milliseconds.
const FORGOTTEN_AFTER_MS: u64 = 3_600_000;
/// A bill counts as an arrival if the car was last reported so near to the destination, metres.
const ARRIVAL_RADIUS_M: f64 = 300.0;

/// The nonce, and the encrypted report with its tag.
fn encrypt(link: &LiveLink, report: &Value) -> Option<String> {
    let (nonce, mut bytes) = (random::<12>().ok()?, report.to_string().into_bytes());
    bytes.resize(bytes.len().max(REPORT_BYTES), b' ');
    let tag = Aes128Gcm::new(&link.key.0.into())
        .encrypt_inout_detached(&nonce.into(), &[], bytes.as_mut_slice().into())
        .ok()?;
    Some(base64([&nonce[..], &bytes, &tag].concat()))
}

fn url(link: &LiveLink) -> String {
    format!("{}/live#{}{}", link.writer.site, base64(public_token(&link.writer.token.0)), base64(link.key.0))
}

impl Sites {
    /// The link by which others follow a ride now.
    ///
    /// # Errors
    /// When the node does not know the ride.
    pub async fn live_link(&self, ride: RideId) -> Result<Option<String>, Error> {
        Ok(self.node.notes(ride).await?.live.filter(|live| !live.is_ended).map(|live| url(&live.link)))
    }

    /// The same; if there is none, it makes one at this site, or else at the first trusted one that answers.
    ///
    /// # Errors
    /// When the ride is not under way, or no site answers.
    pub async fn start_sharing(&self, ride: RideId, site: Option<String>) -> Result<String, Error> {
        if let Some(url) = self.live_link(ride).await? {
            return Ok(url);
        }
        for site in if let Some(site) = site { vec![site] } else { self.trusted().await } {
            let link = LiveLink::new(random()?, SiteToken::new(site, random()?));
            if Client::new(self, &link.writer).post("live", "rider", String::new()).await == Outcome::Done {
                self.node.execute(NoteCommand::LiveLink(ride, Some(link.clone()))).await?;
                return Ok(url(&link));
            }
        }
        Err(Error::WrongState(AccountRefusal::NoLiveSite.into()))
    }

    /// Ends the last link of a ride.
    ///
    /// # Errors
    /// When its site has not confirmed that. Both nodes then go on trying.
    pub async fn stop_sharing(&self, ride: RideId) -> Result<(), Error> {
        let Some(live) = self.node.notes(ride).await?.live else { return Ok(()) };
        let noted = if live.is_ended {
            None
        } else {
            Some(self.node.execute(NoteCommand::LiveLink(ride, None)).await)
        };
        // A note that is not stored must not keep the link open.
        let outcome = Client::new(self, &live.link.writer).post("live", "end", String::new()).await;
        noted.transpose()?;
        match outcome {
            Outcome::Failed => Err(Error::WrongState(AccountRefusal::LiveLinkNotEnded.into())),
            Outcome::Done | Outcome::Gone => Ok(()),
        }
    }

    /// Reports until the link ends, and then tells its site so.
    pub(super) async fn serve_link(self: Arc<Self>, ride: RideId, link: LiveLink) -> Option<()> {
        let (mut client, mut car) = (Client::new(&self, &link.writer), None);
        let mut is_near = false;
        let end = loop {
            // A store that fails may work again.
            if let (Ok(notes), Ok(view)) = (self.node.notes(ride).await, self.node.ride(ride).await) {
                let view = view?;
                if view.state.is_over() && now().millis_since(view.history.last()?.at) > FORGOTTEN_AFTER_MS {
                    return None;
                }
                let Some(mut live) = notes.live.filter(|live| live.link == link && !live.is_ended) else {
                    break if is_near && view.total.is_some() { "arrived" } else { "" };
                };
                let ends = live.car.zip(view.drop);
                is_near = ends.is_some_and(|((car, _), drop)| car.0.distance_m(drop.0) < ARRIVAL_RADIUS_M);
                // A hidden car stays where it was last shown, without a time that would tell its distance.
                let left = self.time_left(&view, &live).await;
                car = live.car.or(car);
                live.car = car;
                let report = encrypt(&link, &report(&view, &live, left))?;
                if client.post("live", view.role.name(), report).await == Outcome::Gone {
                    return None;
                }
            }
            sleep(REPORT_INTERVAL).await;
        };
        for _ in 0..END_TRIES_MAX {
            if client.post("live", "end", end.to_owned()).await != Outcome::Failed {
                break;
            }
            sleep(REPORT_INTERVAL).await;
        }
        None
    }

    /// Milliseconds to the pickup, or from boarding on to the destination by way of the stops.
    async fn time_left(&self, view: &RideView, live: &LiveView) -> Option<u32> {
        if view.state != RideState::InProgress {
            return Some(view.eta.filter(|_| live.car.is_some() || view.role == Role::Rider)?.as_millis());
        }
        let ((car, _), drop, route) = (live.car?, view.drop?, self.node.itinerary(view.ride).await.ok()?);
        let stops = route.via.iter().skip(route.passed).map(|stop| stop.point.0);
        let points: Vec<_> = [car.0].into_iter().chain(stops).chain([drop.0]).collect();
        let estimate = self.map.exactly(|| self.node.estimate_ride(points.clone(), live.class));
        let (_, time) = timeout(ROUTE_TIMEOUT, estimate).await.ok()?.ok()?;
        Some(time.as_millis())
    }
}

fn report(view: &RideView, live: &LiveView, left_ms: Option<u32>) -> Value {
    let point = |at: GeoPoint| json!({ "lat": at.lat(), "lon": at.lon() });
    let goal = if view.state == RideState::InProgress { view.drop } else { view.pickup };
    let vehicle = view.vehicle.as_ref().map(|card| {
        let card = card.expose();
        json!({ "plate": card.plate.as_str(), "model": card.model.as_str(), "colour": card.colour.as_str() })
    });
    json!({
        "state": view.state.name(),
        "class": live.class.to_string(),
        "vehicle": vehicle,
        "car": live.car.map(|(car, _)| point(car.0)),
        "car_age_ms": live.car.filter(|_| !live.is_car_hidden).map(|(_, at)| now().millis_since(at)),
        "is_rough": live.is_car_hidden,
        "goal": goal.map(|goal| point(goal.0)),
        "left_ms": left_ms,
    })
}
