//! The simulated drivers and riders of the demo.
//!
//! They live at one of two paces. In *compressed* time a drive takes about a second, so that a number of rides is
//! soon reached. Otherwise cars take as long as their nodes expect, and a person can ride along.

mod driver;
mod meeting;
mod rider;
mod rides;

use std::sync::Arc;

use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use self::driver::SimulatedDriver;
use self::meeting::Meeting;
use self::rider::{Demand, SimulatedRider};
pub(super) use self::rides::next_place;
pub use self::rides::{known, pay, reach, reasons, ride_request, said};
use super::city::City;
use super::watch::Watch;
use super::{DemoConfig, Scene};

/// What all simulated people share.
#[derive(Debug)]
pub(super) struct SharedState {
    pub(super) city: City,
    pub(super) meeting: Meeting,
    pub(super) watch: Watch,
    pub(super) closing: CancellationToken,
    config: DemoConfig,
    scenes: mpsc::UnboundedSender<Scene>,
}

impl SharedState {
    pub(super) fn new(
        city: City,
        config: DemoConfig,
        scenes: mpsc::UnboundedSender<Scene>,
        closing: CancellationToken,
    ) -> Arc<Self> {
        let watch = Watch::new(city.riders.len());
        Arc::new(Self { city, meeting: Meeting::default(), watch, closing, config, scenes })
    }

    /// Starts all people; they end when the stage is closed.
    pub(super) fn open(self: &Arc<Self>) -> JoinSet<Option<()>> {
        let mut people = JoinSet::new();
        for number in 0..self.city.drivers.len() {
            let driver = SimulatedDriver::new(Arc::clone(self), number);
            people.spawn(self.closing.clone().run_until_cancelled_owned(driver.work()));
        }
        let demand = Arc::new(Demand::new(&self.config));
        for number in 0..self.city.riders.len() {
            let rider = SimulatedRider::new(Arc::clone(self), Arc::clone(&demand), number);
            people.spawn(self.closing.clone().run_until_cancelled_owned(rider.travel()));
        }
        people
    }

    /// Time is compressed in a city without a page, and on the way to a number of rides while no person looks.
    pub(super) fn is_time_compressed(&self) -> bool {
        !self.config.is_watched || self.config.rides.is_some() && !self.watch.has_viewer()
    }

    /// The draws of the person with this number. Drivers come first.
    fn rng(&self, person: usize) -> ChaCha8Rng {
        let mut rng = ChaCha8Rng::seed_from_u64(self.config.seed);
        rng.set_stream(person as u64 + 1);
        rng
    }

    fn tell(&self, scene: Scene) {
        // At the end of the demo the receiver is gone.
        let _ = self.scenes.send(scene);
    }
}
