//! The time of day.

pub(crate) use hailmesh_account::now;
