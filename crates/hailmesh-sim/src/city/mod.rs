//! The city: hosts with production marketplaces, and everything around them.
//!
//! # How a run goes
//!
//! Time is cut into *windows* that are no longer than the fastest message. A message that a host
//! sends in a window arrives in a later one. So the hosts do not depend on each other within a
//! window, and any number of threads may run them. Between two windows the engine puts all
//! messages in one order, by time, host and number, and sends them on. The randomness of a link
//! is a hash of the seed and the message, not a shared stream. So one seed gives one trace with any
//! number of threads.
//!
//! * [`settings`]: the settings of a run; `prices`, `shares`: its fares and rules; `report`: what came of it.
//! * `link`, `overlay`: how long messages take, which are lost, how gossip spreads.
//! * `host`: one marketplace with its journal and its failures; `clock`: its clock; `messages`: what it hears and says.
//! * `driver`, `screen`, `rider`: what people do; `wrong_sum`: how they correct a sum; `hostile`: what attackers do.
//! * `shard`, `engine`: windows, threads, order; `shared`, `decoded`: what all hosts share.
//! * `engine::open`: a run that an application's nodes join; `unusual`: the rarer requests of its riders.
//! * `travel`: the driving times that nodes expect.
//! * [`fault`], `host_faults`: what goes wrong, by a plan; `everyday`: all day; `trial`: random plans and towns.

mod cash;
mod clock;
mod crowd;
mod decoded;
mod driver;
mod engine;
mod everyday;
pub mod fault;
mod freeze;
mod host;
mod host_faults;
mod host_person;
mod hostile;
mod link;
mod messages;
mod overlay;
mod people;
mod prices;
mod report;
mod rider;
mod screen;
pub mod settings;
mod shard;
mod shared;
mod shares;
mod travel;
mod trial;
mod unusual;
mod wrong_sum;

pub use crate::checker::{AttackTally, Losses, Settled, Violation};
pub use crate::cluster::SeededBug;
pub use crate::settings_error::SettingsError;
pub use engine::open::{AwaitedCar, ExternalId, Findings, OpenRun, ToExternal};
pub(crate) use engine::run_ruled;
pub use engine::{Progress, RelayLoad, Run, run};
pub use fault::{FaultCounts, Faults};
pub use overlay::Overlay;
pub use prices::FareLimit;
pub use report::{ByRule, Report, RuleFigures};
pub use settings::{Options, Partition, RunError, Settings, Signing};
pub(crate) use shares::{Assigned, Shares};
pub use travel::RoadTimes;
pub use trial::{Failure, Tally, TownTally, Trial, measure_fleet_towns, measure_towns, trials};
