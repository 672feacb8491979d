//! Why an account refuses something, or fails.

use hailmesh_coop::booking::BookingRefusal;
use hailmesh_node::NodeError;
use hailmesh_node::market::coop::Ineligibility;
use hailmesh_types::{Message, messages};

/// Why an account refuses something, or fails.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The node refuses or fails.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// A document cannot be read or written; the text names it.
    #[error("{0}")]
    Storage(String),
    /// The key of an order has come with other terms before.
    #[error("the key {key:?} belongs to {other}: repeat the first request, or use a new key")]
    KeyReused {
        /// The key.
        key: String,
        /// What it belongs to, such as `another trip or passenger`.
        other: String,
    },
    /// The node has no co-op.
    #[error("this node has joined no co-op")]
    NoCoop,
    /// This kind of node cannot do that.
    #[error("{0}")]
    WrongRole(&'static str),
    /// A value is not allowed.
    #[error(transparent)]
    BadValue(Message),
    /// There is no such thing.
    #[error(transparent)]
    NotFound(Message),
    /// That is not possible now.
    #[error(transparent)]
    WrongState(Message),
}

impl From<BookingRefusal> for Error {
    fn from(refusal: BookingRefusal) -> Self {
        if refusal == BookingRefusal::Unknown {
            Self::NotFound(refusal.into())
        } else {
            Self::WrongState(refusal.into())
        }
    }
}

impl Error {
    pub(crate) fn other_trip(key: &str) -> Self {
        Self::KeyReused { key: key.to_owned(), other: "another trip or passenger".to_owned() }
    }

    /// Its code, its arguments and its English.
    #[must_use]
    pub fn message(&self) -> Message {
        match self {
            Self::BadValue(message) | Self::NotFound(message) | Self::WrongState(message) => message.clone(),
            Self::Node(NodeError::Refused(refusal)) => refusal.message(),
            Self::Node(_) | Self::Storage(_) | Self::KeyReused { .. } | Self::NoCoop | Self::WrongRole(_) => {
                Message::plain(self)
            }
        }
    }
}

messages! {
    /// What an account tells its user when it refuses.
    pub enum AccountRefusal {
        BadPhone = "bad_phone" => "phone: expected 6 to 15 digits, perhaps after a +",
        TooManyDrivers { max: usize } = "too_many_drivers" => format!("at most {max} drivers can be kept"),
        TooManyComplaints = "too_many_complaints" => "too many complaints wait for the co-op",
        CoopUnreachable = "coop_unreachable" => "the co-op cannot be reached",
        BookingNeedsCoop = "booking_needs_coop" =>
            "booking ahead needs the desk of a co-op, and this node has joined none; rides for now work without one",
        TooManyBookings { max: usize } = "too_many_bookings" => format!("at most {max} bookings can be open"),
        BlockWithoutIssuers = "block_without_issuers" =>
            "only drivers of a co-op or another issuer have a lasting key, so this choice would have no effect: join a co-op",
        PricesMissing = "prices_missing" =>
            "this driver has chosen no prices: run `hailmesh offer --tariff base=2.50,km=1.20,min=0.30,minimum=5.00,currency=USD` \
             with your own, or `hailmesh offer --tariff example`",
        BooksIncomplete = "books_incomplete" =>
            "the journal may lack rides of that period: `hailmesh doctor` says why, and `hailmesh store forget` accepts the loss",
        OrderLost = "order_lost" =>
            "the journal has lost the newest state of the order with this key, which may have a car: use another key, or \
             free this one with `hailmesh store forget`",
        EarlierStoreNotErased = "earlier_store_not_erased" =>
            "an earlier store may still hold those details: stop the node, and run `hailmesh store clear`",
        NoLiveSite = "no_live_site" => "no relay's site takes a live link now",
        LiveLinkNotEnded = "live_link_not_ended" => "the site cannot be reached: the link ends as soon as it can",
        NoCredential = "offer_without_credential" => Ineligibility::NoCredential,
        CredentialEnded = "offer_credential_ended" => Ineligibility::Ended,
        CredentialRevoked = "offer_credential_revoked" => Ineligibility::Revoked,
        OtherClass = "offer_other_class" => format!("{}: enrol again to change it", Ineligibility::OtherClass),
        OtherVehicle = "offer_other_vehicle" => format!("{}: enrol again to change it", Ineligibility::OtherVehicle),
        OutsideBand = "offer_outside_band" => Ineligibility::OutsideBand,
    }
}
