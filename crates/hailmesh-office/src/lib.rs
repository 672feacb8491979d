//! The office of a co-operative: its members, its issuer, and the page of its staff (P28).
//!
//! An [`Office`] is two files in a relay's home. `coop.toml` is the [`Draft`] of the next profile.
//! `office.sqlite` holds the signed profile, the issuer's key, the staff's token and sessions, the audit log, and all
//! applications, members and complaints. Each method is one transaction on it, so the server and terminal commands
//! can run at once. Bookings are there too, but only the server's `desk` changes them.
//!
//! Time is an argument of the methods. [`routes`] serves them over HTTP with the machine's clock.
#![forbid(unsafe_code)]

mod applications;
mod audit;
mod backup;
mod bookings;
mod complaints;
mod desk;
mod draft;
mod erasure;
mod error;
mod health;
mod last_change;
mod lists;
mod map;
mod members;
mod messages;
mod office;
mod overview;
mod page;
mod photo;
mod plain;
mod poster;
mod prices;
mod random;
mod revocation;
mod routes;
mod serializers;
mod sessions;
mod store;
mod time;
mod time_zone;
mod town_zone;
mod warnings;
mod web_files;

pub use applications::{APPLICATION_LIFE, Waiting};
pub use audit::AuditEntry;
pub use backup::{BackupRecipient, PARTIAL_FILE, last_backup};
pub use complaints::{COMPLAINTS_MAX, Filed, OPEN_COMPLAINTS_MAX};
pub use draft::{ClassDraft, DRAFT_FILE, Draft, native_relays, site_relay};
pub use error::OfficeError;
pub use health::Inspection;
pub use map::map_hashes;
pub use members::{Member, Papers};
pub use messages::codes;
pub use office::{Office, Signing};
pub use overview::Overview;
pub use page::Page;
pub use photo::{PHOTO_FILE_LIMIT, Photo};
pub use routes::routes;
pub use sessions::Session;
pub use store::STORE_FILE;
pub use time::{now, read_day};
pub use time_zone::{read_time_zone, time_zone_data_version};
pub use town_zone::zone_misfit;
pub use warnings::Warning;
pub use {
    bookings::BookingCounts,
    desk::{ACTOR_HEADER, ClerkAction, ClerkBooking, DESK_FOLDER, DeskService, PickupTime, TimeReading},
};
