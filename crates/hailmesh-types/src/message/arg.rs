//! The arguments of messages.

use serde::{Deserialize, Serialize};

use super::Message;
use crate::{Currency, Duration, Money, Role};

/// The value of an argument, as it stands in JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Arg {
    /// A count, milliseconds or metres.
    Number(u64),
    /// Yes or no.
    Flag(bool),
    /// A name, an id, or a word of the API.
    Text(String),
    /// Several values.
    List(Vec<Arg>),
    /// An amount of money with its currency.
    Money {
        /// The amount in minor units.
        amount: u64,
        /// The ISO 4217 currency code.
        currency: String,
    },
    /// Another message.
    Message(Box<Message>),
}

/// A type that a message may have as an argument.
#[doc(hidden)]
pub trait ToArg {
    /// Converts the value to a message argument; `None` leaves the argument out.
    fn to_arg(&self) -> Option<Arg>;
}

macro_rules! to_arg {
    ($($($type:ty),+ => |$value:ident| $arg:expr;)*) => {$($(
        impl ToArg for $type {
            fn to_arg(&self) -> Option<Arg> {
                let $value = self;
                Some($arg)
            }
        }
    )+)*};
}

to_arg! {
    u8, u16, u32 => |number| Arg::Number((*number).into());
    u64 => |number| Arg::Number(*number);
    usize => |number| Arg::Number(*number as u64);
    bool => |flag| Arg::Flag(*flag);
    String, &str, Role, Currency => |text| Arg::Text(text.to_string());
    Duration => |span| Arg::Number(span.as_millis().into());
    Money => |sum| Arg::Money { amount: sum.amount.minor(), currency: sum.currency.to_string() };
    Message => |message| Arg::Message(Box::new(message.clone()));
}

impl<T: ToArg> ToArg for Option<T> {
    fn to_arg(&self) -> Option<Arg> {
        self.as_ref()?.to_arg()
    }
}

impl<T: ToArg> ToArg for Vec<T> {
    fn to_arg(&self) -> Option<Arg> {
        Some(Arg::List(self.iter().filter_map(ToArg::to_arg).collect()))
    }
}
