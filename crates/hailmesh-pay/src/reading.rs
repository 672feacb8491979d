//! What all schemes have in common.

use hailmesh_types::{Amount, Money};

/// The longest payment code, in bytes: what a NOTE holds.
pub const CODE_BYTES_MAX: usize = 600;

/// The payment system that a code belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Scheme {
    /// Indonesia. The code is never changed: some wallets reject a static code with an amount added.
    Qris,
    /// Brazil.
    Pix,
    /// Thailand.
    PromptPay,
    /// India.
    Upi,
    /// A credit transfer in euros, as a QR code of the European Payments Council.
    Sepa,
    /// Any other code or text. It is never changed.
    Other,
}

impl Scheme {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Qris => "qris",
            Self::Pix => "pix",
            Self::PromptPay => "promptpay",
            Self::Upi => "upi",
            Self::Sepa => "sepa",
            Self::Other => "other",
        }
    }
}

/// What a code says.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Reading {
    pub(crate) scheme: Scheme,
    /// The code without an amount, so that an old amount is never shown for a ride in another currency.
    pub(crate) code: String,
    pub(crate) name: String,
    pub(crate) account: String,
}

/// The amount with a decimal point, if it is in `currency`, positive and at most `minor_max`.
pub(crate) fn number(total: Money, currency: &str, minor_max: u64) -> Option<String> {
    let fits = total.amount > Amount::ZERO && total.amount.minor() <= minor_max;
    (fits && total.currency.as_str() == currency).then(|| total.number())
}

/// Whether the field of an amount leaves it to the payer: banks write nothing, `0` or `0.00`.
pub(crate) fn is_open(amount: &str) -> bool {
    amount.chars().all(|c| matches!(c, '0' | '.'))
}

/// Whether a character can make a code look like another: a control, a line break, or a change of direction.
pub(crate) fn is_hidden(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Whether `text` begins with `start`, in either case.
pub(crate) fn begins(text: &str, start: &str) -> bool {
    text.get(..start.len()).is_some_and(|head| head.eq_ignore_ascii_case(start))
}
