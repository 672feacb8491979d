//! What a node tells its user, as typed values. `message()` gives the stable code and the named arguments of one,
//! and `Display` its English.
//!
//! Each is declared once, with its code, its arguments and its English. The `CODES` of each enum follow from that.

mod notice;
mod objection;
mod reason;
mod refusal;
mod refusal_kind;
mod waits_for;

pub use notice::Notice;
pub use objection::Objection;
pub use reason::Reason;
pub use refusal::{BoardingRefusal, Refusal};
pub use refusal_kind::RefusalKind;
pub use waits_for::WaitsFor;

/// Declares messages whose English is a value of the type after `->`, and their conversion to that type.
macro_rules! messages_as {
    // A variant that the plain type lacks takes the nearest one, and has its own text behind that.
    (@first $first:expr $(, $other:expr)?) => { $first };
    (
        $(#[$meta:meta])*
        pub enum $name:ident -> $plain:ty {
            $( $variant:ident $({ $($arg:ident: $type:ty),* })? = $code:literal => $form:expr $(=> $text:expr)?, )*
        }
    ) => {
        hailmesh_types::messages! {
            $(#[$meta])*
            pub enum $name {
                $( $variant $({ $($arg: $type),* })? = $code => messages_as!(@first $($text,)? $form), )*
            }
        }

        impl From<$name> for $plain {
            fn from(message: $name) -> Self {
                match &message {
                    $( $name::$variant { $($($arg),*)? } => { $($(let _ = $arg;)*)? $form } )*
                }
            }
        }
    };
}
use messages_as;
