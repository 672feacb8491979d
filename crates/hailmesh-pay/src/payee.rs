//! A driver's payment code, and the code for one ride.

use std::fmt;

use hailmesh_types::Money;

use crate::error::PayeeError;
use crate::reading::{CODE_BYTES_MAX, Reading, Scheme, is_hidden};
use crate::{emv, epc, iban, pasted, plain_text, upi};

/// The longest code with what copying has added.
const PASTED_BYTES_MAX: usize = 2 * CODE_BYTES_MAX;

/// Where a driver takes transfers. Name and account are what the code says: no bank has confirmed them.
#[derive(Clone, PartialEq, Eq)]
pub struct Payee(Reading);

/// What a rider scans, copies or opens to pay.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Request {
    /// The text of the QR code. That of SEPA needs error correction M.
    pub code: String,
    /// Whether the code names the amount; if not, the payer types it.
    pub has_amount: bool,
    /// A link that opens a bank's app, for a merchant's account. It always begins with `upi://pay?`.
    pub link: Option<String>,
}

impl Payee {
    /// Reads the text of a QR code, an IBAN with a name, or a UPI id. Labels, quotes, invisible marks and line
    /// breaks are removed where the result is beyond doubt, and a part of such a code is refused. Any other text
    /// is of [`Scheme::Other`].
    ///
    /// # Errors
    /// See [`PayeeError`].
    pub fn parse(text: &str) -> Result<Self, PayeeError> {
        if text.trim().len() > PASTED_BYTES_MAX {
            return Err(PayeeError::TooLong);
        }
        let reading = read(text.trim())?;
        // Escapes make a link grow.
        if reading.code.len() > CODE_BYTES_MAX {
            return Err(PayeeError::TooLong);
        }
        Ok(Self(reading))
    }

    /// What is stored and sent: it names no amount, and [`Payee::parse`] makes an equal payee of it.
    #[must_use]
    pub fn code(&self) -> &str {
        &self.0.code
    }

    /// The payment system.
    #[must_use]
    pub fn scheme(&self) -> Scheme {
        self.0.scheme
    }

    /// The holder of the account; empty if the code names none.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.0.name
    }

    /// The IBAN, key, number or id; for a text of no known form the text itself. It may be empty.
    #[must_use]
    pub fn account(&self) -> &str {
        &self.0.account
    }

    /// Whether an app can scan the code. A bare key or an account number can only be copied.
    #[must_use]
    pub fn is_scannable(&self) -> bool {
        self.scheme() != Scheme::Other || emv::is_code(self.code()) || plain_text::is_code(self.code())
    }

    /// The code for paying `total`. It names the amount if the scheme allows that, the currency is the
    /// scheme's, and the amount is positive and fits the scheme's field.
    #[must_use]
    pub fn request(&self, total: Money) -> Request {
        let with_amount = match self.scheme() {
            Scheme::Pix | Scheme::PromptPay => emv::with_amount(self.code(), self.scheme(), total),
            Scheme::Upi => upi::with_amount(self.code(), total),
            Scheme::Sepa => epc::with_amount(self.code(), total),
            Scheme::Qris | Scheme::Other => None,
        };
        let has_amount = with_amount.is_some();
        let code = with_amount.unwrap_or_else(|| self.code().to_owned());
        let link = (self.scheme() == Scheme::Upi).then(|| upi::link(&code)).flatten();
        Request { code, has_amount, link }
    }
}

fn read(raw: &str) -> Result<Reading, PayeeError> {
    let text = &pasted::plain_lines(raw);
    if text.is_empty() {
        return Err(PayeeError::Empty);
    }
    if let Some(code) = epc::find(text) {
        let has_control = raw.lines().any(|line| line.trim().contains(char::is_control));
        return if has_control { Err(PayeeError::Hidden) } else { epc::read(code) };
    }
    if let Some(code) = emv::find(raw) {
        return emv::read(&code);
    }
    if emv::is_code(text) {
        // No repair has helped; this names the fault.
        return Err(emv::read(text).err().unwrap_or(PayeeError::Hidden));
    }
    if let Some(inner) = pasted::quoted(text) {
        return read(inner);
    }
    if let Some(link) = upi::find(text) {
        return upi::read(link);
    }
    if epc::is_fragment(text) || upi::is_fragment(text) {
        return Err(PayeeError::Damaged);
    }
    let account = if plain_text::is_random_key(text) { Ok(None) } else { iban::find(text) };
    if let Ok(Some(account)) = &account {
        return epc::of_account(account);
    }
    if emv::is_fragment(text) {
        return Err(PayeeError::Damaged);
    }
    if let Some(reading) = upi::read_id(text) {
        return reading;
    }
    match (plain_text::after_label(text), account) {
        (Some(inner), Ok(_)) => read(inner),
        (Some(inner), Err(_)) if plain_text::is_random_key(inner) => read(inner),
        (_, Err(error)) => Err(error),
        (None, Ok(_)) if raw.trim_matches(is_hidden).contains(is_hidden) => Err(PayeeError::Hidden),
        (None, Ok(_)) => Ok(plain_text::reading(text)),
    }
}

impl fmt::Debug for Payee {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Payee").field("scheme", &self.scheme()).finish_non_exhaustive()
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request").field("has_amount", &self.has_amount).finish_non_exhaustive()
    }
}
