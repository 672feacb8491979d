//! A node on an operating system: its home, its key file and its configuration file.

pub(crate) mod config;
pub mod home;
mod host_mark;
mod key_file;
mod last_ports;
mod mail_files;
mod start_mark;
mod stored_relays;
pub(crate) mod stores;
