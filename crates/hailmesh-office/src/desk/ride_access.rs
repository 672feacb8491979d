//! Gives the holder of a booking's secret the rides of that booking, through the API of the desk's node (P31.14).

use std::collections::BTreeMap;
use std::net::IpAddr;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode, header};
use hailmesh_account::Account;
use hailmesh_api::{Embedded, Token};
use hailmesh_coop::booking::{
    Booking, BookingId, BookingRefusal, CORRECTION_PART, RIDE_PARTS, RideAction, RideAnswer, RideQuestion,
    RideReply,
};
use hailmesh_coop::{ANSWER_BYTES_MAX, Base64, Complaint, RideProof, SignedComplaint};
use hailmesh_node::config::RiderSettings;
use hailmesh_node::market::{Action, Response, RideId};
use hailmesh_types::{Message, PublicKey};
use serde_json::{Map, json};
use sha2::{Digest as _, Sha256};
use tower::ServiceExt as _;

use super::{DeskService, clerks_ending};
use crate::error::{OfficeError, Result};
use crate::now;

const HOST: &str = "desk";
/// What an answer needs beside its replies.
const ENVELOPE_BYTES: usize = 512;
/// The longest response of the node that is read.
const RESPONSE_BYTES_MAX: usize = 1 << 20;

/// The API of the desk's node, without a socket.
#[derive(Clone)]
pub(super) struct NodeApi {
    router: Router,
    token: Token,
}

impl NodeApi {
    pub(super) fn new(account: &Account) -> Option<Self> {
        let token = Token::random().ok()?;
        let api = Embedded::new(account.clone(), token.clone(), HOST, RiderSettings::default());
        Some(Self { router: api.router(), token })
    }

    async fn call(&self, ride: RideId, action: RideAction) -> Result<RideReply> {
        let request = Request::builder()
            .method(action.method.as_str())
            .uri(format!("/v1/rides/{ride}{}?{}", action.path, action.query))
            .header(header::HOST, HOST)
            .header(header::AUTHORIZATION, format!("Bearer {}", self.token.expose()))
            .header(header::CONTENT_TYPE, "application/json")
            .body(Body::from(action.body))
            .map_err(|_| OfficeError::invalid(Message::plain("query: expected that of a URL")))?;
        let (head, body) =
            self.router.clone().oneshot(request).await.map_err(OfficeError::node)?.into_parts();
        if head.status.is_server_error() {
            return Err(OfficeError::node(head.status));
        }
        let bytes = to_bytes(body, RESPONSE_BYTES_MAX).await.map_err(OfficeError::node)?;
        let mut reply = RideReply::default();
        reply.status = head.status.as_u16();
        reply.body = if head.headers.contains_key(header::CONTENT_DISPOSITION) {
            Map::from_iter([("file".to_owned(), json!(Base64(bytes.to_vec())))])
        } else {
            serde_json::from_slice(&bytes).map_err(OfficeError::node)?
        };
        Ok(reply)
    }
}

impl DeskService {
    pub(crate) async fn answer_ride(&self, from: IpAddr, question: RideQuestion) -> Result<RideAnswer> {
        let RideQuestion { secret, ride, known, action, complaint, reads_corrections, .. } = question;
        let id = BookingId::of(&secret);
        let booking = self.booking(id).await?;
        if !booking.rides().any(|own| own == ride) {
            return Err(BookingRefusal::Unknown.into());
        }
        let api = self.api.borrow().clone().ok_or_else(|| OfficeError::node("it does not run"))?;
        let view = self.account()?.node().ride(ride).await.map_err(OfficeError::node)?;
        let mut answer = RideAnswer::default();
        answer.is_over = view.ok_or(BookingRefusal::Unknown)?.state.is_over();
        if let Some(mut action) = action {
            if !action.is_allowed() {
                return Err(OfficeError::invalid(Message::plain("action: not possible in a booked ride")));
            }
            if action.path == "/live-link" {
                action.body = json!({ "site": self.site.url() }).to_string();
            }
            let asked = self.ending_for_rider(id).await?;
            if let Some((ending, agrees)) =
                asked.and_then(|it| Some((it, clerks_ending::answer(&action, it)?)))
            {
                self.answer_clerk(id, ending, agrees).await?;
                action = RideAction::new("GET", "");
            }
            let is_correction = action.path == "/correct";
            let reply = api.call(ride, action).await?;
            if is_correction && reply.status == StatusCode::OK {
                self.with_desk(|desk| desk.note_clerks_ending(id, None, None)).await??;
            }
            answer.reply = Some(reply);
        }
        let _as_stored_without_a_node = self.follow_ending(id).await;
        let status = self.booking(id).await?.status;
        if let Some(words) = complaint {
            self.complain(from, ride, &words).await?;
        }
        let mut length = ENVELOPE_BYTES + json!(answer.reply).to_string().len();
        let paths = RIDE_PARTS.into_iter().chain(reads_corrections.then_some(CORRECTION_PART));
        for path in paths.map(str::to_owned).collect::<Vec<_>>() {
            let mut part = api.call(ride, RideAction::new("GET", &path)).await?;
            if let Some(settlement) = status.settlement.filter(|_| booking.ride() == Some(ride)) {
                clerks_ending::show(&path, &mut part.body, settlement, status.quote.currency);
            }
            part.tag = Base64(Sha256::digest(json!(part.body).to_string())[..9].to_vec()).to_string();
            if known.get(&path) == Some(&part.tag) {
                continue;
            }
            let longer = length + json!(part).to_string().len();
            if longer <= ANSWER_BYTES_MAX {
                length = longer;
                answer.parts.insert(path, part);
            } else if !answer.parts.is_empty() {
                answer.is_over = false;
            }
        }
        if answer.parts.contains_key("/driver") {
            answer.is_driver_erased = booking.has_erased_driver(&self.issuer_and_conditions().await?.1);
        }
        Ok(answer)
    }

    async fn complain(&self, from: IpAddr, ride: RideId, words: &Complaint) -> Result<()> {
        let account = self.account()?;
        let receipt =
            Base64(account.node().receipt(ride).await.map_err(OfficeError::node)?.unwrap_or_default());
        let complaint = Complaint { receipt, ..words.checked().map_err(OfficeError::invalid)? };
        let sign = Action::SignComplaint { ride, content: complaint.signed_bytes() };
        let signature = match account.node().execute(sign).await {
            Ok(Response::Signature(signature)) => Some(signature),
            _ => None,
        };
        let notes = account.node().notes(ride).await.map_err(OfficeError::node)?;
        let proof = RideProof::of_account(complaint.receipt.0.clone(), &notes);
        self.office.file_complaint(now(), from, &SignedComplaint::new(complaint, signature)).await?;
        let _unless_the_receipt_is_invalid = self.office.update_complaints(&proof).await;
        Ok(())
    }

    /// For each agreement by which a member is bound now, whether its rider follows the ride.
    pub(super) async fn followed_rides(&self, member: PublicKey) -> Result<BTreeMap<String, bool>> {
        let bound = self.with_desk(|desk| {
            let own = desk
                .bookings()
                .filter(|booking| booking.has_car() && booking.expected_driver() == Some(member));
            own.filter_map(|booking| Some((booking.ride()?, booking.rider_follows))).collect::<Vec<_>>()
        });
        let mut rides = BTreeMap::new();
        for (ride, is_followed) in bound.await? {
            let view = self.account()?.node().ride(ride).await.map_err(OfficeError::node)?;
            rides.extend(view.and_then(|view| view.agreement).map(|id| (id.to_string(), is_followed)));
        }
        Ok(rides)
    }

    /// Pushes a new message or bill to a rider. The driver's node does not, because the desk's node answers it.
    pub(super) async fn push_from_driver(&self, booking: &Booking, pushed: &mut Pushed) -> Result<()> {
        let Some(exchange) = self.exchange(booking).await else { return Ok(()) };
        let messages = exchange.messages.iter().filter(|message| !message.own).count();
        let before =
            std::mem::replace(pushed, Pushed { messages, bill: exchange.bill.map(|bill| bill.total) });
        let reason = if pushed.bill.is_some() && pushed.bill != before.bill {
            "booking_bill"
        } else if messages > before.messages {
            "booking_message"
        } else {
            return Ok(());
        };
        let mut tx = self.office.begin_write().await?;
        tx.queue_push(&booking.status.id.0.to_string(), reason).await?;
        tx.commit().await.map(|()| self.push_due.notify_one())
    }
}

/// What a rider has been notified of.
#[derive(Default)]
pub(super) struct Pushed {
    messages: usize,
    bill: Option<u64>,
}
