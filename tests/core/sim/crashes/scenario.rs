//! Rides, and what people do in them.

use hailmesh_market::Config;
use hailmesh_sim::cluster::Drops;
use hailmesh_sim::cluster::people::{DriverHabit, RiderHabit};
use hailmesh_types::Duration;
use hailmesh_wire::Kind;

/// Time for a rider to change to a nearer car.
pub(crate) const CAR_CHANGE_MS: u64 = 8_000;

/// A ride and the people in it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Scenario {
    pub(crate) name: &'static str,
    pub(crate) drivers: usize,
    pub(crate) riders: usize,
    pub(crate) driver: DriverHabit,
    pub(crate) rider: RiderHabit,
    /// When drivers begin to offer, and riders to look.
    pub(crate) online_ms: u64,
    pub(crate) wanted_ms: u64,
    /// When the second driver turns up beside the rider. No car arrives until [`CAR_CHANGE_MS`] after that.
    pub(crate) nearer_ms: Option<u64>,
    /// Whether both meet again. Their next slots name how the ones before ended.
    pub(crate) again: bool,
    /// Whether the driver takes next rides, and keeps its passenger until it has one.
    pub(crate) chains: bool,
    /// Whether both rate what is completed.
    pub(crate) rates: bool,
    /// Whether both write notes, and the rider tips and pays.
    pub(crate) writes: bool,
    /// The ride has a stop and two changes, and the driver bills once it has seen so many of them.
    pub(crate) changes: Option<u8>,
    /// What the network loses in every schedule of this scenario.
    pub(crate) drops: Option<Drops>,
    tune: fn(&mut Config),
}

impl Scenario {
    const fn plain(name: &'static str) -> Self {
        Self {
            name,
            drivers: 1,
            riders: 1,
            driver: DriverHabit::Drives,
            rider: RiderHabit::Rides,
            online_ms: 0,
            wanted_ms: 1_000,
            nearer_ms: None,
            again: false,
            chains: false,
            rates: false,
            writes: false,
            changes: None,
            drops: None,
            tune: |_| {},
        }
    }

    /// The configuration of every node: the protocol's, with a shorter wait for a COSIGN
    /// and for a driver that is late, which are the longest.
    pub(crate) fn config(&self) -> Config {
        let mut config = Config::default();
        config.timers.cosign = Duration::from_secs(30);
        config.timers.no_show_late = Duration::ZERO;
        (self.tune)(&mut config);
        config
    }
}

/// All of them.
pub(crate) fn scenarios() -> Vec<Scenario> {
    let plain = Scenario::plain;
    vec![
        Scenario { again: true, rates: true, ..plain("ride") },
        Scenario {
            online_ms: 2_000,
            wanted_ms: 0,
            tune: |config| config.timers.open_after = Duration::ZERO,
            ..plain("invited")
        },
        Scenario { driver: DriverHabit::Haggles, ..plain("haggled") },
        Scenario { driver: DriverHabit::Mistypes, ..plain("wrong-code") },
        Scenario { driver: DriverHabit::PaysToll, ..plain("toll") },
        Scenario { rider: RiderHabit::Cancels, again: true, ..plain("rider-cancels") },
        Scenario {
            rider: RiderHabit::CancelsInDoubt,
            drops: Some(|kind, at_ms| at_ms < 10_000 && kind == Kind::Ack),
            ..plain("rider-cancels-in-doubt")
        },
        Scenario { driver: DriverHabit::Cancels, again: true, ..plain("driver-cancels") },
        Scenario {
            drops: Some(|kind, at_ms| at_ms < 12_000 && matches!(kind, Kind::Confirm | Kind::Status)),
            ..plain("hold-lapses")
        },
        Scenario {
            drops: Some(|kind, at_ms| at_ms < 30_000 && matches!(kind, Kind::Ack | Kind::Status)),
            ..plain("no-ack")
        },
        Scenario { driver: DriverHabit::MissesRider, again: true, ..plain("no-rider") },
        Scenario {
            driver: DriverHabit::StaysAway,
            rider: RiderHabit::MissesDriver,
            again: true,
            ..plain("no-driver")
        },
        Scenario {
            driver: DriverHabit::PaysToll,
            rider: RiderHabit::Disputes,
            again: true,
            ..plain("disputed")
        },
        Scenario { rider: RiderHabit::EndsAlone, again: true, ..plain("rider-ends-alone") },
        Scenario { rider: RiderHabit::StartsAgain, again: true, ..plain("rider-starts-again") },
        Scenario {
            drivers: 2,
            tune: |config| config.timers.hedge_step = Duration::ZERO,
            ..plain("two-drivers")
        },
        Scenario { drivers: 2, nearer_ms: Some(3_000), ..plain("nearer-car") },
        Scenario { drivers: 2, tune: |config| config.hide_start = true, ..plain("hidden-cars") },
        Scenario { riders: 2, ..plain("two-riders") },
        Scenario { riders: 2, chains: true, ..plain("next-ride") },
        Scenario {
            riders: 2,
            chains: true,
            driver: DriverHabit::PaysToll,
            rider: RiderHabit::Disputes,
            ..plain("next-ride-after-dispute")
        },
        Scenario { writes: true, ..plain("notes") },
        Scenario { changes: Some(2), ..plain("changes") },
        Scenario {
            changes: Some(0),
            drops: Some(|kind, at_ms| at_ms < 15_000 && kind == Kind::Note),
            ..plain("change-crosses-bill")
        },
    ]
}
