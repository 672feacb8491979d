//! The deprecated ways to order keep working.
#![expect(deprecated, reason = "the subject of these tests")]

mod released;
mod searches;
