//! The office of a co-operative.
#![forbid(unsafe_code)]
