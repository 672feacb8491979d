//! The threads that run the shards of a window.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvError, Sender, channel};
use std::thread::Scope;

use crate::city::shard::{Broadcast, Shard, Window};
use crate::city::shared::Shared;

/// A window with fewer events for each shard takes less time than handing it to other threads.
const PARALLEL_EVENTS_MIN: usize = 8;
/// How often a thread looks for a message before it sleeps: about a millisecond, as long as most windows
/// take. To wake a thread for each takes longer.
const SPINS_MAX: u32 = 20_000;
const SPINS_PER_YIELD: u32 = 200;

/// A window's work for one thread.
struct Job {
    shard: Shard,
    window: Window,
    gossip: Arc<Vec<Broadcast>>,
}

/// A thread that runs one shard at a time, until this is dropped.
pub(super) struct Worker {
    jobs: Sender<Job>,
    done: Receiver<Shard>,
}

impl Worker {
    pub(super) fn spawn<'scope>(scope: &'scope Scope<'scope, '_>, shared: &'scope Shared) -> Self {
        let (jobs, inbox) = channel();
        let (outbox, done) = channel();
        scope.spawn(move || work(shared, &inbox, &outbox));
        Self { jobs, done }
    }
}

/// Runs one window: the first shard on this thread, and each other one on its worker, unless little happens.
pub(super) fn run_window(
    shared: &Shared,
    shards: &mut [Shard],
    workers: &[Worker],
    window: Window,
    gossip: Vec<Broadcast>,
) {
    if workers.is_empty() || shards.iter().all(|shard| shard.events_in(window) < PARALLEL_EVENTS_MIN) {
        return shards.iter_mut().for_each(|shard| shard.run(shared, window, &gossip));
    }
    let gossip = Arc::new(gossip);
    let (first, others) = shards.split_at_mut(1);
    for (shard, worker) in others.iter_mut().zip(workers) {
        let shard = std::mem::replace(shard, Shard::new(1, 1));
        // A worker ends early only by a panic, which its scope passes on.
        let _ = worker.jobs.send(Job { shard, window, gossip: Arc::clone(&gossip) });
    }
    first[0].run(shared, window, &gossip);
    for (shard, worker) in others.iter_mut().zip(workers) {
        if let Ok(back) = receive(&worker.done) {
            *shard = back;
        }
    }
}

fn work(shared: &Shared, inbox: &Receiver<Job>, outbox: &Sender<Shard>) {
    while let Ok(Job { mut shard, window, gossip }) = receive(inbox) {
        shard.run(shared, window, &gossip);
        drop(gossip);
        if outbox.send(shard).is_err() {
            return;
        }
    }
}

/// The next message, as soon as it comes.
fn receive<T>(from: &Receiver<T>) -> Result<T, RecvError> {
    for look in 0..SPINS_MAX {
        if let Ok(message) = from.try_recv() {
            return Ok(message);
        }
        // On a busy machine, the sender may be waiting for this core.
        if look % SPINS_PER_YIELD == 0 { std::thread::yield_now() } else { std::hint::spin_loop() }
    }
    from.recv()
}
