//! A user's account.
#![forbid(unsafe_code)]
