//! The basic types of Hailmesh: positions, cells, keys, ids, money, tariffs and times.
//!
//! Every type here is *parsed and valid by construction*: a [`GeoPoint`] is on the globe, a
//! [`Cell`] is a real H3 cell, a [`PublicKey`] is a usable Ed25519 key, a [`Timestamp`]
//! lies inside the range the protocol allows. Code that holds one of them need not check it
//! again.
//!
//! There is no encoding here (see `hailmesh-wire`), no clock, no randomness and no
//! I/O. Numbers are integers wherever two machines must agree on a result: positions
//! in 1e-7 degree, money in minor units, times in milliseconds.
//!
//! Clause numbers such as `P9.1` refer to `docs/protocol.md`.
#![forbid(unsafe_code)]

mod cell;
mod csv;
mod file_limit;
mod geo;
mod ids;
mod message;
mod money;
mod period;
mod periods;
mod place;
mod points;
mod private;
mod role;
mod spoken;
mod tariff;
mod text;
mod time;
mod vehicle;
#[doc(hidden)]
pub mod zones;

pub use cell::{Bounds, Cell, CellError, CellRect, METRES_PER_DEGREE, Resolution};
pub use csv::csv_field;
pub use file_limit::FileLimit;
pub use geo::{GeoError, GeoPoint, wrapped_longitude};
pub use ids::{AgreementId, Hash, KeyError, NetworkName, NetworkNameError, PeerKey, PublicKey, StatementId};
pub use message::{Arg, InputRefusal, Message, ToArg};
pub use money::{AMOUNT_MAX, Amount, CashStep, Currency, Money, MoneyError};
pub use period::{Period, PeriodError};
#[doc(hidden)]
pub use periods::{PERIODS_MAX, Periods};
pub use place::Place;
pub use private::Private;
pub use role::Role;
pub use tariff::{FareBreakdown, FareError, SURGE_MAX, SURGE_ONE, Tariff, TariffError};
#[doc(hidden)]
pub use text::ascii_digit;
pub use text::{EncodingError, Text, TextError, plain_text, visible};
pub use time::{Duration, TIME_MAX_MS, TIME_MIN_MS, TimeError, Timestamp};
pub use vehicle::{Class, ClassError, Features, SEATS_MAX, Seats, SeatsError};
