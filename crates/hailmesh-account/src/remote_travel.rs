//! Driving times from another thread. The marketplace cannot wait, so it gets a guess until the answer has come.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use futures::future::{BoxFuture, join_all};
use hailmesh_node::NodeHandle;
use hailmesh_node::market::matching::{DRIVE_MAX, Spot, StraightLine, TravelTime};
use hailmesh_node::roads::times::{RoutedDrive, TimeModel};
use hailmesh_node::roads::{Estimate, Trip};
use hailmesh_region::MissingRoads;
use hailmesh_rt::time::Instant;
use hailmesh_types::{Class, Duration, GeoPoint, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, oneshot};

/// Maximum number of answers that are kept, and of questions that wait.
const ANSWERS_MAX: usize = 8_192;
const JOBS_MAX: usize = 512;
/// A guess starts from one of so many last drives, if its ends are together within this distance, metres.
const RECENT_DRIVES_MAX: usize = 32;
const SIMILAR_DRIVE_M: f64 = 1_000.0;
/// After this time a question is asked again whose pieces could not be downloaded.
const RETRY_DELAY: std::time::Duration = std::time::Duration::from_secs(3);
/// How often a reading is repeated for its guesses. Cars move, so there may always be a new one.
const REPEATS_MAX: usize = 4;

/// What the thread with the map says of a trip.
pub type TripAnswer = Result<Estimate, MissingRoads>;

enum Job {
    Ask(Trip),
    /// The map is new; see [`TravelTime::learns`].
    Renew {
        learns: bool,
        times: Option<TimeModel>,
    },
    /// Dropped once the node has the results of all earlier jobs.
    Flush {
        _done: oneshot::Sender<()>,
    },
}

#[derive(Default)]
struct State {
    /// Each with the time at which it came; none while it is first asked.
    answers: HashMap<Trip, Option<(TripAnswer, Instant)>>,
    recent_drives: VecDeque<([GeoPoint; 2], Duration)>,
    guesses: u64,
    learns: bool,
    times: Option<TimeModel>,
}

/// See the module's documentation.
pub struct RemoteTravel {
    line: StraightLine,
    jobs: mpsc::Sender<Job>,
    state: Mutex<State>,
}

impl RemoteTravel {
    /// Gives a node the times that `ask` finds.
    pub(crate) fn start(
        node: NodeHandle,
        ask: impl Fn(Trip) -> BoxFuture<'static, TripAnswer> + Send + Sync + 'static,
    ) -> Arc<Self> {
        let (jobs, mut inbox) = mpsc::channel(JOBS_MAX);
        let travel = Arc::new(Self { line: node.straight_line(), jobs, state: Mutex::default() });
        let own = Arc::clone(&travel);
        hailmesh_rt::spawn(async move {
            let (mut batch, mut has_news) = (Vec::new(), true);
            while !has_news || node.use_travel_time(Arc::<Self>::clone(&own)).await.is_ok() {
                batch.clear();
                inbox.recv_many(&mut batch, JOBS_MAX).await;
                has_news = join_all(batch.iter().map(|job| own.run(job, &ask))).await.contains(&true);
            }
        });
        travel
    }

    /// Returns whether the marketplace may have waited for this.
    async fn run(&self, job: &Job, ask: &impl Fn(Trip) -> BoxFuture<'static, TripAnswer>) -> bool {
        match *job {
            Job::Ask(trip) => {
                let answer = ask(trip).await;
                let mut state = self.state();
                if let (Ok(Ok((_, time))), false) = (answer, trip.is_ride) {
                    state.recent_drives.push_front(([trip.from, trip.to].map(Spot::centre), time));
                    state.recent_drives.truncate(RECENT_DRIVES_MAX);
                }
                let before = state.answers.insert(trip, Some((answer, Instant::now()))).flatten();
                trip.is_ride && before.is_none_or(|(before, _)| before != answer)
            }
            Job::Renew { learns, ref times } => {
                let mut state = self.state();
                *state = State { learns, times: times.clone(), guesses: state.guesses, ..State::default() };
                true
            }
            Job::Flush { .. } => false,
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Forgets all answers, because the other thread has a new map.
    pub async fn renew(&self, learns: bool) {
        self.renew_with(learns, None).await;
    }

    /// Renews the travel times for a map that may have its town's recorded times.
    pub async fn renew_with(&self, learns: bool, times: Option<TimeModel>) {
        let _stopped = self.jobs.send(Job::Renew { learns, times }).await;
    }

    /// None until it has come.
    pub(crate) fn answer(&self, trip: Trip) -> Option<TripAnswer> {
        let (mut state, ask) = (self.state(), || self.jobs.try_send(Job::Ask(trip)).is_ok());
        if state.answers.len() >= ANSWERS_MAX {
            state.answers.clear();
        }
        match state.answers.get_mut(&trip) {
            Some(Some((answer, at))) => {
                if *answer == Err(MissingRoads::NoMap) && at.elapsed() >= RETRY_DELAY && ask() {
                    *at = Instant::now();
                }
                return Some(*answer);
            }
            None if ask() => _ = state.answers.insert(trip, None),
            _ => {}
        }
        state.guesses += 1;
        None
    }

    /// Repeats a reading until it rests on no guess.
    pub(crate) async fn exactly<F: Future>(&self, read: impl Fn() -> F) -> F::Output {
        for _ in 0..REPEATS_MAX {
            let (before, (done, flushed)) = (self.guesses(), oneshot::channel());
            drop(self.jobs.send(Job::Flush { _done: done }).await);
            hailmesh_rt::reply(&self.jobs, flushed).await;
            let result = read().await;
            if self.guesses() == before {
                return result;
            }
        }
        read().await
    }

    /// The time of the most similar recent drive, corrected by the straight line. So the arrival of a car does not
    /// jump with each position.
    fn guess(&self, from: GeoPoint, to: GeoPoint) -> Option<Duration> {
        let state = self.state();
        let apart =
            state.recent_drives.iter().map(|it| (it.0[0].distance_m(from) + it.0[1].distance_m(to), it));
        let (_, ([start, end], time)) =
            apart.min_by(|a, b| a.0.total_cmp(&b.0)).filter(|it| it.0 <= SIMILAR_DRIVE_M)?;
        let [own, other] = [from.distance_m(to), start.distance_m(*end)].map(|metres| self.line.over(metres));
        Some(time.saturating_add(own).saturating_sub(other).max(own.min(*time).half()))
    }
}

impl TravelTime for RemoteTravel {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        self.drive_by(Class::STANDARD, from, to)
    }

    fn drive_by(&self, class: Class, from: Spot, to: Spot) -> Duration {
        let by_road = match self.answer(Trip::drive(from, to, class)) {
            Some(answer) => answer.ok().and_then(Result::ok).map(|(_, time)| time),
            None => self.guess(from.centre(), to.centre()),
        };
        by_road.unwrap_or_else(|| self.line.drive(from, to)).min(DRIVE_MAX)
    }

    fn ride(&self, from: GeoPoint, to: GeoPoint, class: Class) -> Option<(u32, Duration)> {
        self.answer(Trip::ride(from, to, class))?.ok()?.ok()
    }

    fn in_traffic(&self, ends: [Spot; 2], start: Timestamp, time: Duration) -> Duration {
        let estimate =
            |times: &TimeModel| times.estimate(RoutedDrive { ends: ends.map(Spot::centre), start, time });
        self.state().times.as_ref().map_or(time, estimate)
    }

    fn learns(&self) -> bool {
        self.state().learns
    }

    fn guesses(&self) -> u64 {
        self.state().guesses
    }
}
