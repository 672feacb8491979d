//! Sums that the user types or must agree to.

use std::io::{self, IsTerminal as _};

use hailmesh_api::schemas::{self, RideSummary};
use hailmesh_types::Money;

use super::prompt::confirm;
use crate::exit::Failure;
use crate::output;

/// Parses a sum into minor units of the currency of the ride.
pub(super) fn sum_for(flag: &str, text: &str, ride: &RideSummary) -> Result<u64, Failure> {
    let currency = ride.fare.as_ref().and_then(|fare| fare.currency.parse().ok());
    let sum = Money::read(text, currency).map_err(|error| Failure::usage(format!("{flag}: {error}")))?;
    if let Some(own) = currency.filter(|own| *own != sum.currency) {
        return Err(Failure::usage(format!("{flag} {text}: the ride is in {own}")));
    }
    Ok(sum.amount.minor())
}

/// The fee of a cancellation in minor units. The user must have seen it before paying it.
pub(super) fn agree_to_fee(fee: Option<&schemas::Money>, agreed: Option<&str>) -> Result<u64, Failure> {
    let Some(fee) = fee.filter(|fee| fee.amount > 0) else { return Ok(0) };
    let sum = output::money(fee);
    let agreed = match agreed {
        Some(text) => {
            Money::read(text, fee.currency.parse().ok()).is_ok_and(|agreed| agreed.to_string() == sum)
        }
        None if io::stdin().is_terminal() => {
            confirm(&format!("cancelling now costs {sum}; cancel all the same?"))?
        }
        None => false,
    };
    let sum = sum.replace(' ', "");
    agreed
        .then_some(fee.amount)
        .ok_or_else(|| Failure::usage(format!("cancelling now costs {sum}: to accept it, add --fee {sum}")))
}
