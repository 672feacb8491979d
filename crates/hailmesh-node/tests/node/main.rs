//! A node through its public interface: its configuration, its home, and a ride.

mod compat;
mod config;
mod home;
mod ride;
