//! A user's state outside the marketplace: stored documents, co-op membership, the map and durable orders, with the
//! background tasks that keep the node in sync with them. It runs natively and in a browser, with or without the API.
//!
//! A program reads an [`AccountSetup`], which completes its settings, starts the node with them, and calls
//! [`Account::start`].
//!
//! This crate serves the other crates of Hailmesh. Its items may change in any release; the names and formats
//! of its documents do not.
#![forbid(unsafe_code)]

#[cfg_attr(target_family = "wasm", expect(dead_code, reason = "a browser runs no fleet"))]
mod account;
mod clock;
mod coop;
mod desk;
mod documents;
pub mod earnings;
mod error;
mod late_entries;
mod map;
#[cfg_attr(target_family = "wasm", expect(dead_code, reason = "a browser runs no fleet"))]
pub mod orders;
mod period_zone;
mod random;
mod remote_travel;
mod setup;
mod site;
mod storage;
mod user;

// The one place of this crate that knows the platform.
#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(not(target_family = "wasm"))]
pub use native::*;

pub use account::{Account, FleetRules, LastFix, plate_key};
pub use clock::now;
pub use coop::Coop;
pub use coop::complaints::ComplaintStatus;
pub use coop::joined::{Joined, apply_profile, apply_waiting_price};
pub use coop::membership::MembershipState;
pub use coop::office::{HttpAnswer, OfficeTransport, SyncError};
pub use desk::DeskClient;
pub use desk::notice::BookingNotice;
pub use desk::own_booking::{LiveState, OwnBooking};
pub use desk::rides::RideCopy;
pub use documents::check_documents;
pub use error::{AccountRefusal, Error};
pub use late_entries::LateEntries;
pub use map::{Map, MapSource, OpenMap};
pub use period_zone::{PeriodZone, ZoneSource};
pub use remote_travel::{RemoteTravel, TripAnswer};
pub use setup::{AccountSetup, missing_prices};
pub use site::Sites;
pub use storage::Saved;
pub use storage::{Document, MemoryStorage, Storage};
pub use user::choices::{Choice, ChosenDriver};
pub use user::details::{SavedPlace, UserDetails};
pub use user::driver_card::{PayeeCard, phone_number};
pub use user::driver_shifts::{DriverShift, DriverShifts};
pub use user::online_time::OnlinePeriod;
pub use user::saved_offer::{FEATURE_NAMES, SavedOffer, feature_names};
pub use user::shift::Shift;
