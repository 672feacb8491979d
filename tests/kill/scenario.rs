//! Rides, and what people do in them. All of them end within seconds. Those in which people wait
//! for minutes are in `tests/core/sim/crashes`, on virtual time.

use hailmesh_node::config::Settings;
use hailmesh_sim::cluster::people::{DriverHabit, HERE, RiderHabit};

/// A ride of one driver and one rider.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Scenario {
    pub(crate) name: &'static str,
    pub(crate) driver: DriverHabit,
    pub(crate) rider: RiderHabit,
    /// Whether both meet again. Their next slots name how the ones before ended.
    pub(crate) again: bool,
    /// Whether the rider rates what is completed.
    pub(crate) rates: bool,
}

impl Scenario {
    const fn plain(name: &'static str) -> Self {
        Self { name, driver: DriverHabit::Drives, rider: RiderHabit::Rides, again: false, rates: false }
    }

    /// The settings of every node: the quickest timers that the protocol allows.
    pub(crate) fn settings(&self) -> Settings {
        let mut settings = Settings::default();
        settings.network.name = "kill".to_owned();
        settings.network.listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned()];
        settings.network.mdns = false;
        settings.driver.at = Some(HERE.to_owned());
        settings.driver.vehicle.plate = "HM 1".to_owned();
        if self.driver == DriverHabit::Haggles {
            settings.driver.accept = "ask".to_owned();
        }
        settings.rider.at = Some(CORNER.to_owned());
        let timers = &mut settings.timers;
        timers.offer_change_ms = 0;
        timers.withdraw_ms = 0;
        timers.offer_freed_ms = 0;
        timers.offer_refresh_ms = 2_000;
        timers.ask_auto_ms = 1_000;
        timers.ask_human_ms = 2_000;
        timers.hold_ms = 2_000;
        timers.hold_uncredentialed_ms = 2_000;
        timers.confirm_retry_ms = 100;
        timers.confirm_retry_max_ms = 500;
        timers.doubt_ms = 7_000;
        timers.status_ms = 2_000;
        timers.unreach_ms = 20_000;
        timers.outbox_ms = 100;
        timers.outbox_max_ms = 500;
        timers.open_after_ms = 500;
        timers.turnover_ms = 0;
        settings
    }
}

/// Where riders want to be picked up: around the corner, so that the driver is there at once.
pub(crate) const CORNER: &str = "40.7590,-73.9845";

/// All of them.
pub(crate) fn scenarios() -> Vec<Scenario> {
    let plain = Scenario::plain;
    vec![
        Scenario { again: true, rates: true, ..plain("ride") },
        Scenario { rider: RiderHabit::Cancels, again: true, ..plain("rider-cancels") },
        Scenario { driver: DriverHabit::Cancels, again: true, ..plain("driver-cancels") },
        Scenario { driver: DriverHabit::PaysToll, ..plain("toll") },
        Scenario { driver: DriverHabit::Haggles, ..plain("haggled") },
        Scenario { rider: RiderHabit::EndsAlone, ..plain("rider-ends-alone") },
        Scenario { rider: RiderHabit::StartsAgain, again: true, ..plain("rider-starts-again") },
    ]
}

/// The one of this name.
pub(crate) fn scenario(name: &str) -> Option<Scenario> {
    scenarios().into_iter().find(|one| one.name == name)
}
