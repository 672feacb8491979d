//! The fields of events by their type, for both the stream and the document.

use std::collections::BTreeMap;

use hailmesh_node::market::Update;
use hailmesh_node::wire::EvidenceKind;
use hailmesh_node::{NodeEvent, NodeUpdate};
use hailmesh_types::{Arg, Message};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::json::to_json::{time, wanted_json};
use crate::schemas::{ArgSchema, EventJson, MessageSchema, Money};

/// An event as the stream and the command line print it.
#[must_use]
pub fn update_event(update: &NodeUpdate) -> EventJson {
    // An enum with a tag becomes an object, and the tag is a string.
    let mut fields = match serde_json::to_value(EventFields::new(update)) {
        Ok(Value::Object(fields)) => fields,
        _ => serde_json::Map::new(),
    };
    let kind = match fields.remove("type") {
        Some(Value::String(kind)) => kind,
        _ => String::new(),
    };
    EventJson { id: update.id, at: time(update.at), kind, fields: fields.into_iter().collect() }
}

/// The fields of an event besides `id` and `at`.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(crate) enum EventFields {
    /// A ride has entered another state.
    Ride {
        ride_id: String,
        /// The name that both sides use for the ride, once they know of each other.
        name: Option<String>,
        /// The role of this node in the ride.
        role: String,
        /// The new state.
        state: String,
        /// The side whose user cancelled it, if it is `cancelled`.
        cancelled_by: Option<String>,
        /// The reason, if it is not obvious.
        reason: Option<String>,
        /// What this object says in English, with a code. Absent for a person's words, and where there is no code.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = MessageSchema, required = false)]
        message: Option<Message>,
    },
    /// A rider waits for the answer of this driver: accept, decline or counter.
    Asked {
        ride_id: String,
        /// The name that both sides use for the ride, once they know of each other.
        name: Option<String>,
        /// The fare without waiting; the greatest one when there is no destination.
        fare: Money,
        /// The fare by the driver's tariff; more than `fare` when the rider offers less.
        tariff_fare: Money,
        /// Seats needed.
        seats: u8,
        /// Time to the pickup.
        pickup_ms: u64,
        /// Length of the ride by road; null when the rider names no destination.
        dist_m: Option<u32>,
        /// Time under way.
        ride_time_ms: Option<u64>,
        /// Straight distance from the pickup to the destination, roughly.
        away_m: Option<u32>,
        /// Direction from the pickup to the destination; null when they are too close.
        towards: Option<String>,
        /// How long the rider waits for an answer.
        until: String,
        /// How long the rider waits for an answer, as a duration.
        valid_ms: u64,
    },
    /// The driver proposes a final fare that needs the rider's consent: accept or decline.
    FareDisputed {
        ride_id: String,
        /// The name that both sides use for the ride, once they know of each other.
        name: Option<String>,
        /// The proposed fare, minor units.
        total: u64,
        /// Why the rider has to decide.
        doubt: String,
        /// What this object says in English, with a code. Absent for a person's words, and where there is no code.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = MessageSchema, required = false)]
        message: Option<Message>,
    },
    /// The other side of a confirmed ride has told something that the ride shows now: where it is, the exact pickup,
    /// who waits there, the destination, or the vehicle.
    Seen {
        ride_id: String,
        /// The name that both sides use for the ride, once they know of each other.
        name: Option<String>,
    },
    /// The rider's node has refused the boarding code.
    BoardingRefused {
        ride_id: String,
        /// The name that both sides use for the ride, once they know of each other.
        name: Option<String>,
        /// The reason.
        reason: String,
        /// What this object says in English, with a code. Absent for a person's words, and where there is no code.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = MessageSchema, required = false)]
        message: Option<Message>,
    },
    /// The node has published or changed its offer.
    OfferPublished {
        /// Driver or rider offer.
        role: String,
        /// The offer's sequence number.
        seq: u64,
    },
    /// The node has withdrawn its offer.
    OfferWithdrawn {
        /// Driver or rider offer.
        role: String,
    },
    /// A key has signed two statements that contradict each other.
    Evidence {
        /// The key.
        accused: String,
        /// The kind of evidence.
        code: String,
    },
    /// This home was copied or rolled back: the node signs nothing with its key any more.
    Cloned {
        /// The key.
        key: String,
    },
    /// The node has replaced a signing key.
    KeyReplaced {
        /// The new key.
        key: String,
    },
    /// A notice for the user.
    Notice {
        /// The text.
        text: String,
        /// As in a `Message`.
        code: String,
        /// As in a `Message`.
        #[schema(value_type = BTreeMap<String, ArgSchema>)]
        args: BTreeMap<String, Arg>,
    },
    /// A peer has connected or disconnected.
    Peers {
        /// Peers connected now.
        peers: u64,
        /// `up` or `down`.
        change: String,
    },
    /// A problem of the node.
    Problem {
        /// The problem.
        what: String,
        /// What the user can do about it.
        hint: String,
    },
}

impl EventFields {
    /// None for a gap, which has a form of its own.
    fn new(update: &NodeUpdate) -> Option<Self> {
        let peers =
            |peers: usize, change: &str| Self::Peers { peers: peers as u64, change: change.to_owned() };
        match &update.event {
            NodeEvent::Market(event) => Self::of_market(event, update),
            NodeEvent::PeerUp { peers: now } => Some(peers(*now, "up")),
            NodeEvent::PeerDown { peers: now } => Some(peers(*now, "down")),
            NodeEvent::Problem(problem) => {
                Some(Self::Problem { what: problem.what.clone(), hint: problem.hint.clone() })
            }
            NodeEvent::Lagged { .. } => None,
        }
    }

    fn of_market(event: &Update, update: &NodeUpdate) -> Option<Self> {
        let name = update.ride_name.clone();
        let message = event.message();
        Some(match event {
            Update::Ride { ride, role, state, reason } => Self::Ride {
                ride_id: ride.to_string(),
                name,
                role: role.name().to_owned(),
                state: state.name().to_owned(),
                cancelled_by: update.cancelled_by.map(|role| role.name().to_owned()),
                reason: reason.as_ref().map(ToString::to_string),
                message,
            },
            Update::Asked { ride, wanted } => {
                let valid_ms = wanted.until.millis_since(update.at);
                let wanted = wanted_json(wanted);
                Self::Asked {
                    ride_id: ride.to_string(),
                    name,
                    fare: wanted.fare,
                    tariff_fare: wanted.tariff_fare,
                    seats: wanted.seats,
                    pickup_ms: wanted.pickup_ms,
                    dist_m: wanted.dist_m,
                    ride_time_ms: wanted.ride_time_ms,
                    away_m: wanted.away_m,
                    towards: wanted.towards,
                    until: wanted.until,
                    valid_ms,
                }
            }
            Update::FareDisputed { ride, total, objection } => Self::FareDisputed {
                ride_id: ride.to_string(),
                name,
                total: total.minor(),
                doubt: objection.to_string(),
                message,
            },
            Update::Seen { ride } => Self::Seen { ride_id: ride.to_string(), name },
            Update::BoardingRefused { ride, refusal } => Self::BoardingRefused {
                ride_id: ride.to_string(),
                name,
                reason: refusal.to_string(),
                message,
            },
            Update::OfferPublished { role, seq } => {
                Self::OfferPublished { role: role.name().to_owned(), seq: *seq }
            }
            Update::OfferWithdrawn { role } => Self::OfferWithdrawn { role: role.name().to_owned() },
            Update::Evidence { accused, kind } => {
                let name = EvidenceKind::from_code(*kind).map_or("unknown", |kind| kind.name());
                Self::Evidence { accused: accused.to_string(), code: name.to_owned() }
            }
            Update::Cloned { key } => Self::Cloned { key: key.to_string() },
            Update::KeyReplaced { key } => Self::KeyReplaced { key: key.to_string() },
            _ => {
                let Message { code, args, text, .. } = message?;
                Self::Notice { text, code, args }
            }
        })
    }
}
