//! The office through its methods and its routes.

mod applications;
mod common;
mod complaints;
mod faults;
mod files;
mod members;
mod photos;
mod routes;
mod staff;
