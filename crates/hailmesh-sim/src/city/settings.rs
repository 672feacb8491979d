//! The settings of a run.

use hailmesh_market::Config;
use hailmesh_types::{Resolution, Tariff};

use super::everyday::Everyday;
use super::fault::Faults;
use super::overlay::Overlay;
use crate::FareLimit;
use crate::adversary::Behaviour;
use crate::driver_model::DriverModel;
use crate::scenario::ScenarioError;
use crate::settings_error::SettingsError;

/// What the output of a run says of nodes that have a real node's settings.
pub const REAL_NODE_SETTINGS: &str = "those of a real node";
/// How a report names settings that differ from a real node's.
pub const OTHER_NODE_SETTINGS: &str = "not those of a real node";

/// The network is in two parts for a while.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Partition {
    /// The start of the partition, milliseconds.
    pub from_ms: u64,
    /// The end of the partition, milliseconds.
    pub until_ms: u64,
    /// Share of the hosts on the first side, 0 to 1.
    pub share: f64,
    /// Whether the second side still reaches the first.
    pub one_way: bool,
}

/// How signatures are made and checked.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Signing {
    /// A keyed hash in place of Ed25519. Inside the simulation it cannot be forged either, and it is
    /// hundreds of times faster.
    #[default]
    StandIn,
    /// Ed25519, as nodes have it.
    Real,
}

/// Everything about a run that is not the scenario.
#[derive(Debug, Clone, PartialEq)]
pub struct Settings {
    /// Share of messages that are lost on a link, 0 to 0.9.
    pub loss: f64,
    /// Share of frames that arrive a second time, 0 to 1. Copies draw their own latency,
    /// and so do different frames: they overtake each other.
    pub duplication: f64,
    /// One-way latency between two nodes, evenly spread, milliseconds, 1 to 10,000. The least value is
    /// also the length of a window. Short windows cost time.
    pub latency_ms: (u32, u32),
    /// Share of the nodes that crash in a minute, 0 to 1. They come back from their
    /// journals.
    pub churn_per_min: f64,
    /// How long a crashed node is away, milliseconds.
    pub down_ms: (u32, u32),
    /// Greatest error of a node's clock, milliseconds, at most a day.
    pub skew_ms: u32,
    /// Greatest drift of a node's clock, parts per million, at most 100,000.
    pub drift_ppm: u32,
    /// Times at which the network is in two parts.
    pub partitions: Vec<Partition>,
    /// Every node crashes at this time, milliseconds.
    pub restart_all_ms: Option<u64>,
    /// A plan of further faults. With such a plan the checker reads every frame,
    /// riders' nodes stay up, and both sides of every agreement must agree at the end.
    pub faults: Option<Faults>,
    /// Nodes that cheat, in addition to the fleet; five attacks take turns.
    pub cheats: u32,
    /// Attackers, in addition to the fleet: what they do, and how many.
    pub adversaries: Vec<(Behaviour, u32)>,
    /// How finely drivers tell where they are, resolution 7 to 10.
    pub driver_precision: Resolution,
    /// How finely waiting riders tell where they are, resolution 7 to 10.
    pub rider_precision: Resolution,
    /// Share of the requests that a driver agrees to, 0 to 1. Below 1 drivers decide
    /// themselves, within seconds; otherwise their nodes answer for them.
    pub acceptance: f64,
    /// Share of their node's advice to reposition that free drivers follow, 0 to 1. They always follow their rule.
    pub follow: f64,
    /// Whether riders take a nearer car while leaving is free (P7.24).
    pub change_car: bool,
    /// Breaks that a driver takes in an hour, 0 to 60, between rides.
    pub breaks_per_h: f64,
    /// How long a break is, milliseconds.
    pub break_ms: (u32, u32),
    /// How long before it asks for a ride a rider's node is up, milliseconds.
    pub rider_lead_ms: u64,
    /// How signatures are made.
    pub signing: Signing,
    /// Worker threads, 1 to 64. The outcome does not depend on it.
    pub threads: usize,
    /// How gossip spreads.
    pub overlay: Overlay,
    /// Configuration of every node, apart from what the other settings override.
    pub node: Config,
    /// Whether every receipt is verified as a stranger would: both signatures and all.
    pub verify_receipts: bool,
}

/// The settings with which a real node starts, apart from its proof of work.
pub(crate) fn real_node() -> Config {
    Config { hide_start: true, ..Config::default() }
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            loss: 0.01,
            duplication: 0.01,
            latency_ms: (50, 200),
            churn_per_min: 0.0,
            down_ms: (5_000, 30_000),
            skew_ms: 0,
            drift_ppm: 0,
            partitions: Vec::new(),
            restart_all_ms: None,
            faults: None,
            cheats: 0,
            adversaries: Vec::new(),
            driver_precision: Resolution::DRIVER,
            rider_precision: Resolution::RIDER,
            acceptance: 1.0,
            follow: 0.5,
            change_car: true,
            breaks_per_h: 0.0,
            break_ms: (300_000, 900_000),
            rider_lead_ms: 30_000,
            signing: Signing::default(),
            threads: 1,
            overlay: Overlay::default(),
            node: real_node(),
            verify_receipts: false,
        }
    }
}

/// The people, prices and relays of a run. Unlike its [`Settings`], most hold for dispatchers too.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
#[non_exhaustive]
pub struct Options {
    /// Drivers who decide by hand, in place of [`Settings::acceptance`] and [`Settings::follow`].
    pub drivers: Option<DriverModel>,
    /// Whether all nodes are connected through a relay, as phones are. They know that of each other, and the
    /// relay passes gossip on to every listener. [`Settings::latency_ms`] is that of both links together.
    pub is_relayed: bool,
    /// What every car charges.
    pub tariff: Tariff,
    /// The most that riders pay.
    pub fare_limit: Option<FareLimit>,
    /// Whether each drive takes a random multiple of its expected time, which neither nodes nor dispatchers know.
    pub has_traffic: bool,
    /// Whether a car with a passenger takes its next ride, under nodes and built-in dispatchers alike.
    pub has_next_rides: bool,
    /// Share of the drivers' nodes that are heading somewhere, 0 to 1. Dispatchers ignore it.
    pub heading: f64,
    /// How long a rider searches for a first car, milliseconds. Without a limit, until its patience ends.
    pub search_limit_ms: Option<u32>,
    /// Share of the hosts that freeze now and then while there are faults, 0 to 1.
    pub(super) freezing: f64,
    /// Whether an application's nodes may join. Riders then send unusual requests too, and drivers claim no-shows.
    pub(super) is_open: bool,
    /// How many partners the relay has, with which it forms one group (P15.19).
    pub(super) relay_partners: u8,
    /// Whether the relays keep mail (P33).
    pub(crate) has_mail: bool,
    /// What happens to phones all day, in the trial of a town.
    pub(super) everyday: Option<Everyday>,
    /// Whether the run has the checks of service, which cost time.
    pub(crate) checks_service: bool,
}

impl Settings {
    /// Whether nodes have the settings that a real node starts with, apart from its proof of work. By default they have.
    #[must_use]
    pub fn has_real_node_settings(&self) -> bool {
        let real = real_node();
        let precisions = (self.driver_precision, self.rider_precision);
        self.node == real && self.change_car && precisions == (Resolution::DRIVER, real.rider_precision)
    }

    /// [`Settings::has_real_node_settings`] in words, for the output of a run.
    #[doc(hidden)]
    #[must_use]
    pub fn node_settings_in_words(&self) -> &'static str {
        if self.has_real_node_settings() { REAL_NODE_SETTINGS } else { OTHER_NODE_SETTINGS }
    }

    /// Whether a node can fail and come back from its journal.
    pub(super) const fn has_restarts(&self) -> bool {
        self.churn_per_min > 0.0 || self.restart_all_ms.is_some() || self.faults.is_some()
    }

    /// Checks every value.
    ///
    /// # Errors
    /// The first setting outside its bounds.
    pub fn check(&self) -> Result<(), SettingsError> {
        let refuse = |what, value: String, expected| Err(SettingsError { what, value, expected });
        let share = |what, value: f64, most: f64, expected| {
            if (0.0..=most).contains(&value) { Ok(()) } else { refuse(what, value.to_string(), expected) }
        };
        share("loss", self.loss, 0.9, "a share from 0 to 0.9")?;
        share("duplication", self.duplication, 1.0, "a share from 0 to 1")?;
        share("churn", self.churn_per_min, 1.0, "a share per minute from 0 to 1")?;
        let (least, most) = self.latency_ms;
        if !(1..=10_000).contains(&least) || !(least..=10_000).contains(&most) {
            let value = format!("{least}ms..{most}ms");
            return refuse("latency", value, "1ms to 10000ms, the smaller first");
        }
        if self.down_ms.0 > self.down_ms.1 || self.down_ms.1 > 3_600_000 {
            let value = format!("{}ms..{}ms", self.down_ms.0, self.down_ms.1);
            return refuse("down time", value, "at most an hour, the smaller first");
        }
        share("acceptance", self.acceptance, 1.0, "a share from 0 to 1")?;
        share("repositioning that drivers follow", self.follow, 1.0, "a share from 0 to 1")?;
        if !(0.0..=60.0).contains(&self.breaks_per_h) {
            return refuse("breaks an hour", self.breaks_per_h.to_string(), "0 to 60");
        }
        if self.break_ms.0 > self.break_ms.1 || self.break_ms.1 > 3_600_000 {
            let value = format!("{}ms..{}ms", self.break_ms.0, self.break_ms.1);
            return refuse("length of a break", value, "at most an hour, the smaller first");
        }
        if self.skew_ms > 86_400_000 {
            return refuse("skew of clocks", format!("{} ms", self.skew_ms), "at most 86400000 ms, a day");
        }
        if self.drift_ppm > 100_000 {
            return refuse("drift of clocks", format!("{} ppm", self.drift_ppm), "at most 100000 ppm");
        }
        if !(1..=64).contains(&self.threads) {
            return refuse("threads", self.threads.to_string(), "1 to 64");
        }
        if self.rider_lead_ms > 3_600_000 {
            return refuse("rider lead", format!("{} ms", self.rider_lead_ms), "at most 3600000 ms");
        }
        for partition in &self.partitions {
            share("share of a partition", partition.share, 1.0, "a share from 0 to 1")?;
            if partition.from_ms >= partition.until_ms {
                let value = format!("{}ms..{}ms", partition.from_ms, partition.until_ms);
                return refuse("span of a partition", value, "its beginning before its end");
            }
        }
        if let Some(faults) = &self.faults {
            share("failing disks", faults.disk, 0.9, "a share from 0 to 0.9")?;
            share("old backups", faults.backups, 1.0, "a share from 0 to 1")?;
            share("changed addresses", faults.moves, 1.0, "a share from 0 to 1")?;
            share("jumping clocks", faults.jumps, 1.0, "a share from 0 to 1")?;
            let slow = faults.slow.map_or((0.0, 0), |slow| (slow.share, slow.extra_ms));
            share("slow nodes", slow.0, 1.0, "a share from 0 to 1")?;
            let extra = faults.spikes.iter().map(|spike| spike.extra_ms).chain([slow.1]).max().unwrap_or(0);
            if extra > 60_000 {
                return refuse("delay", format!("{extra} ms"), "at most 60000 ms");
            }
        }
        let overlay = &self.overlay;
        if !(2..=12).contains(&overlay.mesh)
            || !(1..=1_000).contains(&overlay.flood)
            || !(1.0..).contains(&overlay.copies)
            || !(0.0..=1.0).contains(&overlay.lazy)
        {
            let expected = "mesh 2 to 12, flood 1 to 1000, copies at least 1, lazy 0 to 1";
            return refuse("overlay", format!("{overlay:?}"), expected);
        }
        self.node.check().map_err(|error| SettingsError {
            what: "node configuration",
            value: error.to_string(),
            expected: "the bounds of P12 and P16.6",
        })
    }
}

/// Why a run cannot begin or go on.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// A setting that is outside its bounds or would be ignored, or a dispatcher's impossible order.
    #[error(transparent)]
    Settings(#[from] SettingsError),
    /// The scenario has too few cars.
    #[error(transparent)]
    Scenario(#[from] ScenarioError),
}
