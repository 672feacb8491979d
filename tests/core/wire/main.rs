//! What decodes and verifies, and what the crate refuses; fares, receipts and evidence against the
//! protocol; and the golden vectors that every other implementation can read.

mod bounds;
mod canonical;
mod card;
mod common;
mod corrections;
mod evidence;
mod fare;
mod frames;
mod honest;
mod notes;
mod prev;
mod receipt;
mod ride;
mod route;
mod samples;
mod signatures;
mod sizes;
mod vectors;
