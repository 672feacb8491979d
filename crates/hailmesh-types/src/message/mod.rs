//! What a node tells its user: a stable code with named arguments, and the same in English.

mod arg;
mod input;

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

pub use arg::{Arg, ToArg};
pub use input::InputRefusal;

/// A notice, a refusal, a reason or an objection. Programs decide and translate by its code, never by its text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Message {
    /// The message's code, in snake case. Its meaning and the names of its arguments never change.
    pub code: String,
    /// The message's arguments. A name that ends in `_ms` is a duration, one in `_m` a distance.
    #[serde(default)]
    pub args: BTreeMap<String, Arg>,
    /// The message in English; the wording may change.
    pub text: String,
}

impl Message {
    /// The code of a message that is not translated.
    pub const OTHER: &str = "other";

    /// An untranslated message, for operators and programmers only.
    pub fn plain(text: impl fmt::Display) -> Self {
        Self::new(Self::OTHER, [], text)
    }

    /// Builds a message from its code, arguments and English text, for [`messages!`](crate::messages).
    #[doc(hidden)]
    pub fn new<const N: usize>(code: &str, args: [(&str, Option<Arg>); N], text: impl fmt::Display) -> Self {
        let args = args.into_iter().filter_map(|(name, arg)| Some((name.to_owned(), arg?))).collect();
        Self { code: code.to_owned(), args, text: text.to_string() }
    }

    /// Replaces the message's English text, keeping its code and arguments.
    #[must_use]
    pub fn with_text(self, text: impl fmt::Display) -> Self {
        Self { text: text.to_string(), ..self }
    }

    /// Prefixes the message's English text with the name of a field.
    #[must_use]
    pub fn in_field(self, field: &str) -> Self {
        Self { text: format!("{field}: {}", self.text), ..self }
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for Message {}

/// Declares an enum of messages, each as `Variant { arguments } = "code" => English`.
///
/// The English is anything with `Display`, and sees the arguments by reference. The enum gets `CODES`, `message()`,
/// `Display` and `Into<Message>`.
#[doc(hidden)]
#[macro_export]
macro_rules! messages {
    (
        $(#[$meta:meta])*
        $vis:vis enum $name:ident {$(
            $(#[$doc:meta])*
            $variant:ident $({ $($arg:ident: $type:ty),* $(,)? })? = $code:literal => $english:expr,
        )*}
    ) => {
        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[non_exhaustive]
        $vis enum $name {$(
            $(#[$doc])*
            #[doc = concat!("The code `", $code, "`.")]
            $variant $({ $(#[doc = concat!("The argument `", stringify!($arg), "`.")] $arg: $type),* })?,
        )*}

        impl $name {
            /// Each code, with the names of its arguments.
            $vis const CODES: &[(&str, &[&str])] = &[$(($code, &[$($(stringify!($arg)),*)?])),*];

            /// Converts the variant to a message with code, arguments and English text.
            #[must_use]
            $vis fn message(&self) -> $crate::Message {
                match self {$(
                    Self::$variant { $($($arg),*)? } => $crate::Message::new(
                        $code,
                        [$($((stringify!($arg), $crate::ToArg::to_arg($arg))),*)?],
                        $english,
                    ),
                )*}
            }
        }

        impl From<$name> for $crate::Message {
            fn from(typed: $name) -> Self {
                typed.message()
            }
        }

        impl $crate::ToArg for $name {
            fn to_arg(&self) -> Option<$crate::Arg> {
                $crate::ToArg::to_arg(&self.message())
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(&self.message().text)
            }
        }
    };
}
