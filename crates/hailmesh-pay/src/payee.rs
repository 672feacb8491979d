//! A driver's payment code, and the code for one ride.

use std::fmt;

use hailmesh_types::Money;

use crate::error::PayeeError;
use crate::reading::{CODE_BYTES_MAX, Reading, Scheme, is_hidden};
use crate::{emv, epc, upi};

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
    /// A link that opens a bank's app. It always begins with `upi://pay?`.
    pub link: Option<String>,
}

impl Payee {
    /// Reads the text of a QR code, an IBAN followed by a name, or a UPI id. Any other text is of
    /// [`Scheme::Other`].
    ///
    /// # Errors
    /// See [`PayeeError`].
    pub fn parse(text: &str) -> Result<Self, PayeeError> {
        let text = text.trim();
        if text.is_empty() {
            return Err(PayeeError::Empty);
        }
        if text.len() > CODE_BYTES_MAX {
            return Err(PayeeError::TooLong);
        }
        let is_epc = epc::is_code(text);
        let has_hidden = |text: &str| text.chars().any(is_hidden);
        if if is_epc { text.lines().any(has_hidden) } else { has_hidden(text) } {
            return Err(PayeeError::Hidden);
        }
        let reading = if is_epc {
            epc::read(text)?
        } else if emv::is_code(text) {
            emv::read(text)?
        } else if upi::is_link(text) {
            upi::read(text)?
        } else if upi::is_bare_id(text) {
            upi::reading(text, "")
        } else if let Some(reading) = epc::read_iban(text) {
            reading?
        } else {
            let (code, account) = (text.to_owned(), text.to_owned());
            Reading { scheme: Scheme::Other, code, name: String::new(), account }
        };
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
