//! The errors of this crate's types as messages.

use super::Message;
use crate::{Currency, GeoError, MoneyError, SEATS_MAX, SeatsError, TariffError, TextError};

crate::messages! {
    /// Why a value that a person has entered is refused. A message made from an error has that error's English.
    #[doc(hidden)]
    pub enum InputRefusal {
        AmountTooLarge = "amount_too_large" => "the amount is too large",
        BadCurrency = "bad_currency" => "expected three upper-case letters (ISO 4217)",
        NotAnAmount { typed: String } = "not_an_amount" => format!("{typed:?} is no sum of money"),
        AmbiguousAmount { typed: String } = "ambiguous_amount" => format!("{typed:?} can mean two sums"),
        TooManyDecimals { typed: String, currency: Currency, digits: u32 } = "too_many_decimals" =>
            format!("{typed:?}: {currency} has {digits} digits behind the point"),
        PriceOutOfBounds { field: &'static str } = "price_out_of_bounds" => format!("{field} is out of bounds"),
        SeatsOutOfBounds { max: u8 } = "seats_out_of_bounds" => format!("expected 1 to {max} seats"),
        TextTooLong = "text_too_long" => "the text is too long",
        TooManyCharacters { max: usize } = "too_many_characters" => format!("at most {max} characters are allowed"),
        HiddenCharacter = "hidden_character" => "the text holds a control or direction character",
        NotAPosition = "not_a_position" => "not a position",
        PositionSwapped = "position_swapped" => "latitude and longitude seem to be exchanged",
    }
}

impl From<MoneyError> for Message {
    fn from(error: MoneyError) -> Self {
        let refusal = match error.clone() {
            MoneyError::Amount(_) => InputRefusal::AmountTooLarge,
            MoneyError::Currency(_) => InputRefusal::BadCurrency,
            MoneyError::Text(typed) | MoneyError::NoCurrency(typed) => InputRefusal::NotAnAmount { typed },
            MoneyError::Unclear(typed) => InputRefusal::AmbiguousAmount { typed },
            MoneyError::Digits { text, currency, digits } => {
                InputRefusal::TooManyDecimals { typed: text, currency, digits }
            }
        };
        refusal.message().with_text(error)
    }
}

impl From<TextError> for Message {
    fn from(error: TextError) -> Self {
        let refusal = match error {
            TextError::TooLong { .. } => InputRefusal::TextTooLong,
            TextError::TooManyCharacters { max, .. } => InputRefusal::TooManyCharacters { max },
            TextError::Forbidden(_) => InputRefusal::HiddenCharacter,
        };
        refusal.message().with_text(error)
    }
}

impl From<GeoError> for Message {
    fn from(error: GeoError) -> Self {
        let refusal = match error {
            GeoError::Swapped { .. } => InputRefusal::PositionSwapped,
            _ => InputRefusal::NotAPosition,
        };
        refusal.message().with_text(error)
    }
}

impl From<SeatsError> for Message {
    fn from(error: SeatsError) -> Self {
        InputRefusal::SeatsOutOfBounds { max: SEATS_MAX }.message().with_text(error)
    }
}

impl From<TariffError> for Message {
    fn from(error: TariffError) -> Self {
        InputRefusal::PriceOutOfBounds { field: error.field }.message().with_text(error)
    }
}
