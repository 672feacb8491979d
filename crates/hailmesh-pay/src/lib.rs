//! Hands a payment over to cash or to a bank's app. Hailmesh itself moves no money.
//!
//! A [`Payee`] is the payment code of a driver, and [`Payee::request`] makes the code for the total of a ride.
//! [`cash`] rounds a total to what coins and notes can pay. The crate uses no files, clock or network.
#![forbid(unsafe_code)]

mod coins;
mod emv;
mod epc;
mod error;
mod iban;
mod pasted;
mod payee;
mod plain_text;
mod reading;
mod upi;

pub use coins::{cash, cash_in_steps, transfer};
pub use error::{PayeeError, PayeeRefusal};
pub use payee::{Payee, Request};
pub use reading::{CODE_BYTES_MAX, Scheme};
