//! Why a payment code is refused.

use hailmesh_types::{Message, messages};

/// Why a text cannot serve as a payment code. No sentence repeats the text, which is personal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PayeeError {
    /// There is nothing but white space.
    #[error("the payment code is empty")]
    Empty,
    /// It exceeds [`CODE_BYTES_MAX`](crate::CODE_BYTES_MAX), or the limit of its scheme.
    #[error("the payment code is too long")]
    TooLong,
    /// It has a control character, or one that changes the order in which text is shown.
    #[error("the payment code has a line break or a hidden character")]
    Hidden,
    /// It is a part of a known code, or its fields are cut, repeated or missing.
    #[error("the payment code is incomplete or damaged; scan or copy it again")]
    Damaged,
    /// The CRC of a merchant's code is wrong.
    #[error("the checksum of the payment code is wrong; scan or copy it again")]
    Checksum,
    /// The length or the check digits of an IBAN are wrong.
    #[error("the IBAN has a wrong, missing or extra character")]
    Iban,
    /// An IBAN comes without one name of 1 to 70 characters.
    #[error("write the name of the account holder after the IBAN, in at most 70 characters")]
    Name,
    /// It names an amount or one payment, and must not be changed.
    #[error("this code is for one payment or a fixed amount; use your permanent code, which has no amount")]
    FixedAmount,
}

messages! {
    /// The codes of [`PayeeError`].
    pub enum PayeeRefusal {
        Empty = "payee_empty" => PayeeError::Empty,
        TooLong = "payee_too_long" => PayeeError::TooLong,
        Hidden = "payee_hidden_character" => PayeeError::Hidden,
        Damaged = "payee_damaged" => PayeeError::Damaged,
        Iban = "payee_iban" => PayeeError::Iban,
        Name = "payee_name" => PayeeError::Name,
        FixedAmount = "payee_fixed_amount" => PayeeError::FixedAmount,
    }
}

impl From<PayeeError> for Message {
    fn from(error: PayeeError) -> Self {
        let refusal = match error {
            PayeeError::Empty => PayeeRefusal::Empty,
            PayeeError::TooLong => PayeeRefusal::TooLong,
            PayeeError::Hidden => PayeeRefusal::Hidden,
            PayeeError::Damaged | PayeeError::Checksum => PayeeRefusal::Damaged,
            PayeeError::Iban => PayeeRefusal::Iban,
            PayeeError::Name => PayeeRefusal::Name,
            PayeeError::FixedAmount => PayeeRefusal::FixedAmount,
        };
        refusal.message().with_text(error)
    }
}
