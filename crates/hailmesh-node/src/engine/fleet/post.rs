//! The mail of all cars (P33.8). A relay takes ten frames a second of one peer, so their FETCHes go together.
//!
//! The mailboxes of evicted rides are read from the journal. A letter in one of them makes its car reload the ride, and
//! the car then fetches that letter as any other.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use hailmesh_market::Role;
use hailmesh_market::journal::RideName;
use hailmesh_market::mail::{FETCH_ALL_INTERVAL, FETCH_INTERVAL, MAIL_PERIOD, RECENT_PERIOD};
use hailmesh_rt::time::{Duration, Instant, sleep};
use hailmesh_store::Store;
use hailmesh_store::fleet::EvictedRide;
use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::Opening;
use hailmesh_wire::mail::{FETCHED_MAILBOXES_MAX, MailFrame, Mailbox, MessageTag, tag_of};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

use super::pacer::{Pace, Pacer};
use super::{Directory, ToCar, ToHub, offer};
use crate::clock::Clock;
use crate::engine::Request;

/// Below what a relay takes of one peer (P33.6).
const FRAME_PACE: Pace = Pace { interval: Duration::from_millis(110), burst: 32 };
/// Maximum number of letters that are remembered as read. Forgetting one costs a reload.
const READ_LETTERS_MAX: usize = 1 << 16;

type Address = [u8; 16];

/// A frame, and who waits for its answer. Each car has one at a time for each relay, which bounds the queues.
struct Job {
    frame: MailFrame,
    reply: oneshot::Sender<Vec<u8>>,
    is_of_car: bool,
}

#[derive(Clone)]
pub(crate) struct Post(Arc<Shared>);

struct Shared {
    node: mpsc::WeakSender<Request>,
    queues: Mutex<BTreeMap<PeerKey, mpsc::UnboundedSender<Job>>>,
    /// The letters that cars have got, by relay and mailbox.
    read: Arc<Mutex<BTreeMap<(PeerKey, Address), MessageTag>>>,
}

impl Job {
    fn mailboxes(&self) -> &[(Address, MessageTag)] {
        if let MailFrame::Fetch(mailboxes) = &self.frame { mailboxes } else { &[] }
    }
}

/// Takes the first job, and with a FETCH all others that fit into its frame.
fn next_batch(waiting: &mut VecDeque<Job>) -> Option<(MailFrame, Vec<Job>)> {
    let first = waiting.pop_front()?;
    let mut mailboxes = first.mailboxes().to_vec();
    if mailboxes.is_empty() {
        return Some((first.frame.clone(), vec![first]));
    }
    let mut batch = vec![first];
    for job in std::mem::take(waiting) {
        if (1..=FETCHED_MAILBOXES_MAX - mailboxes.len()).contains(&job.mailboxes().len()) {
            mailboxes.extend(job.mailboxes());
            batch.push(job);
        } else {
            waiting.push_back(job);
        }
    }
    Some((MailFrame::Fetch(mailboxes), batch))
}

fn letter_in(answer: &[u8]) -> Option<(Address, Vec<u8>)> {
    let MailFrame::Mail { address, sealed } = MailFrame::decode(answer).ok()? else { return None };
    Some((address, sealed))
}

impl Post {
    pub(crate) fn new(node: mpsc::WeakSender<Request>) -> Self {
        Self(Arc::new(Shared { node, queues: Mutex::default(), read: Arc::default() }))
    }

    /// The relay's answer to a car's frame; an error if the exchange fails.
    pub(super) fn exchange(&self, relay: PeerKey, frame: MailFrame) -> oneshot::Receiver<Vec<u8>> {
        self.queue(relay, frame, true)
    }

    fn queue(&self, relay: PeerKey, frame: MailFrame, is_of_car: bool) -> oneshot::Receiver<Vec<u8>> {
        let (reply, answer) = oneshot::channel();
        let mut queues = self.0.queues.lock();
        let queue = queues.entry(relay).or_insert_with(|| {
            let (queue, jobs) = mpsc::unbounded_channel();
            hailmesh_rt::spawn(serve(relay, jobs, self.0.node.clone(), Arc::clone(&self.0.read)));
            queue
        });
        let _ended = queue.send(Job { frame, reply, is_of_car });
        answer
    }

    /// Fetches the mail of the evicted rides as often as a single driver does, or as the relays' rate allows.
    pub(crate) async fn sweep(&self, directory: &Directory, journal: &Store) {
        let rounds = async |youngest: hailmesh_types::Duration, oldest, pause: hailmesh_types::Duration| loop {
            let now = Clock::start().now();
            let is_complete =
                self.sweep_period(directory, journal, now - oldest, now - youngest).await.is_some();
            let pause = if is_complete { pause } else { FETCH_INTERVAL };
            // A relay that has just connected may hold letters.
            let mut uplink = directory.uplink.subscribe();
            let pause = Duration::from_millis(pause.as_millis().into());
            let _or_earlier = hailmesh_rt::time::timeout(pause, uplink.changed()).await;
        };
        let none = hailmesh_types::Duration::ZERO;
        let _: ((), ()) = tokio::join!(
            rounds(none, RECENT_PERIOD, FETCH_INTERVAL),
            rounds(RECENT_PERIOD, MAIL_PERIOD, FETCH_ALL_INTERVAL)
        );
    }

    /// Returns none if something has failed.
    async fn sweep_period(
        &self,
        directory: &Directory,
        journal: &Store,
        from: Timestamp,
        mut to: Timestamp,
    ) -> Option<()> {
        let mut outcome = Some(());
        loop {
            let rides = journal.evicted_rides(from..=to, FETCHED_MAILBOXES_MAX).await.ok()?;
            let relays: Vec<PeerKey> = directory.uplink.borrow().relays.keys().copied().collect();
            let mailboxes: BTreeMap<Address, &EvictedRide> =
                rides.iter().map(|it| (address_of(it), it)).collect();
            let sweeps = relays.into_iter().map(|relay| self.sweep_page(directory, relay, mailboxes.clone()));
            outcome = outcome.and(futures::future::join_all(sweeps).await.into_iter().collect());
            let Some(last) = rides.get(FETCHED_MAILBOXES_MAX - 1) else { return outcome };
            // Further rides may have ended in the same millisecond.
            to = last.ended.min(to - hailmesh_types::Duration::from_millis(1));
        }
    }

    async fn sweep_page(
        &self,
        directory: &Directory,
        relay: PeerKey,
        mut rides: BTreeMap<Address, &EvictedRide>,
    ) -> Option<()> {
        while !rides.is_empty() {
            let known = |address: &Address| {
                (*address, self.0.read.lock().get(&(relay, *address)).copied().unwrap_or_default())
            };
            let answer =
                self.queue(relay, MailFrame::Fetch(rides.keys().map(known).collect()), false).await.ok()?;
            let Some((address, sealed)) = letter_in(&answer) else { break };
            let ride = rides.remove(&address)?;
            if sealed.is_empty() {
                self.0.read.lock().remove(&(relay, address));
            } else {
                offer(directory.by_name.read().get(&ride.car), ToCar::Reload(RideName::Id(ride.ride), None));
            }
        }
        Some(())
    }
}

/// The mailbox into which a ride's rider posts.
fn address_of(ride: &EvictedRide) -> Address {
    Mailbox::of(&ride.agreement, &Opening { salt: ride.salt, content: Vec::new() }, Role::Rider).address()
}

/// Exchanges the frames for one relay, one at a time.
async fn serve(
    relay: PeerKey,
    mut jobs: mpsc::UnboundedReceiver<Job>,
    node: mpsc::WeakSender<Request>,
    read: Arc<Mutex<BTreeMap<(PeerKey, Address), MessageTag>>>,
) -> Option<()> {
    let (mut waiting, mut pacer) = (VecDeque::new(), Pacer::default());
    loop {
        if waiting.is_empty() {
            waiting.push_back(jobs.recv().await?);
        }
        while !pacer.take(FRAME_PACE, Instant::now()) {
            sleep(pacer.delay(FRAME_PACE, Instant::now())).await;
        }
        waiting.extend(std::iter::from_fn(|| jobs.try_recv().ok()));
        let (frame, batch) = next_batch(&mut waiting)?;
        let (reply, answer) = oneshot::channel();
        node.upgrade()?.send(Request::OfCar(Box::new(ToHub::Mail { relay, frame, reply }))).await.ok()?;
        let Ok(answer) = answer.await else { continue };
        let Some((address, sealed)) = letter_in(&answer) else {
            batch.into_iter().for_each(|job| drop(job.reply.send(answer.clone())));
            continue;
        };
        // An answer holds one letter, so the others ask again. A letter that nobody has asked for fails them all.
        let (readers, others): (Vec<_>, Vec<_>) =
            batch.into_iter().partition(|job| job.mailboxes().iter().any(|(asked, _)| *asked == address));
        if readers.iter().any(|job| job.is_of_car) {
            let mut read = read.lock();
            if read.len() >= READ_LETTERS_MAX {
                read.pop_first();
            }
            read.insert((relay, address), tag_of(&sealed));
        }
        if !readers.is_empty() {
            others.into_iter().rev().for_each(|job| waiting.push_front(job));
        }
        readers.into_iter().for_each(|job| drop(job.reply.send(answer.clone())));
    }
}
