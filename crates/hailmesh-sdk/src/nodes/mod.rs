//! Real nodes: `network` and `builder` start them, and `driver` and `rider` use what `running` shares.

mod builder;
mod driver;
mod error;
mod network;
mod rider;
mod running;

pub use builder::Builder;
pub use driver::{Driver, Job};
pub use error::Error;
pub use network::Network;
pub use rider::{Ride, Rider, Trip};
pub use running::Receipt;
