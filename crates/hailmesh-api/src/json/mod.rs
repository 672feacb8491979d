//! Converts between the types of the node and the JSON of the API.

pub(crate) mod account;
pub(crate) mod bookings;
pub(crate) mod event;
pub(crate) mod from_json;
pub(crate) mod itinerary;
pub(crate) mod next;
pub(crate) mod price;
pub(crate) mod to_json;
pub(crate) mod trip;
pub(crate) mod values;
