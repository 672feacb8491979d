//! A node through its public interface: its configuration, its home, and a ride.

mod config;
mod home;
mod ride;
