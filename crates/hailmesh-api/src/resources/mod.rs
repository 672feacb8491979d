//! The resources of the API, by subject.

pub(crate) mod booked_rides;
pub(crate) mod bookings;
pub(crate) mod coop;
pub(crate) mod diagnostics;
pub(crate) mod drivers;
pub(crate) mod earnings;
pub(crate) mod events;
pub(crate) mod health;
pub(crate) mod history;
pub(crate) mod itinerary;
pub(crate) mod me;
pub(crate) mod messages;
pub(crate) mod money;
pub(crate) mod network;
pub(crate) mod node;
pub(crate) mod offer;
pub(crate) mod offers;
pub(crate) mod payment;
pub(crate) mod places;
pub(crate) mod promises;
pub(crate) mod rides;
pub(crate) mod routes;
pub(crate) mod sessions;
pub(crate) mod sharing;
pub(crate) mod statement;
pub(crate) mod trips;
