//! A town whose co-op vouches for its drivers (P27, P28): production marketplaces, and what the co-op really signs.

mod attackers;
mod bookings;
mod endings;
mod heading;
mod periods;
mod promises;
mod service;
mod town;
