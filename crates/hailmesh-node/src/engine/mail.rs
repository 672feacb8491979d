//! The mail of a relay (P33.6). One task answers FETCH from memory, and another writes, so that no disk holds up
//! gossip or a reader.

use std::sync::Arc;

use hailmesh_market::Origin;
use hailmesh_market::mail::{MailAnswer, MailStore, StoredMessage};
use hailmesh_market::tables::HashKey;
use hailmesh_net as net;
use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::RejectReason;
use hailmesh_wire::mail::MailFrame;
use parking_lot::{Mutex, MutexGuard};
use prometheus_client::registry::Registry;
use tokio::sync::{mpsc, oneshot};

use crate::platform::home::Home;
use crate::status::metrics::MailMetrics;

/// Maximum number of frames that wait for each task.
const WAITING_FRAMES_MAX: usize = 1_024;

/// A peer's frame, and the way to reply.
pub(super) struct MailRequest {
    pub(super) frame: MailFrame,
    pub(super) peer: PeerKey,
    pub(super) origin: Origin,
    pub(super) reply: Reply,
    pub(super) net: net::Handle,
}

pub(super) enum Reply {
    Exchange(u64),
    /// To the cars of this fleet.
    Local(oneshot::Sender<Vec<u8>>),
}

/// A frame with its time. A job without one only drops old mail.
type Job = (Timestamp, Option<MailRequest>);

/// The loop's end of the tasks, which end with it.
pub(crate) struct MailService {
    fetches: mpsc::Sender<Job>,
    writes: mpsc::Sender<Job>,
}

impl MailService {
    /// Starts the tasks with the mail in the home. Without a home, the mail is in memory only.
    pub(crate) fn start(
        home: Option<Home>,
        phones: usize,
        random: &[u8; 32],
        registry: &mut Registry,
    ) -> Self {
        let metrics = MailMetrics::register(registry);
        let (fetches, waiting_fetches) = mpsc::channel(WAITING_FRAMES_MAX);
        let (writes, waiting_writes) = mpsc::channel(WAITING_FRAMES_MAX);
        let words = random.as_chunks().0;
        let hash_key = HashKey::new([0, 1].map(|at| u64::from_le_bytes(words[at])));
        hailmesh_rt::spawn(async move {
            let letters = on_disk(home.as_ref(), Home::letters).await.unwrap_or_default();
            let store = Arc::new(Mutex::new(MailStore::new(letters, hash_key).for_phones(phones)));
            let keeper = MailKeeper { store, home, metrics, is_failing: false };
            hailmesh_rt::spawn(keeper.clone().serve(waiting_fetches));
            keeper.serve(waiting_writes).await;
        });
        Self { fetches, writes }
    }

    /// Has a frame answered. If too many wait, its exchange fails, and the peer tries again.
    pub(super) fn answer(&self, now: Timestamp, request: MailRequest) {
        let net = request.net.clone();
        let jobs = if matches!(request.frame, MailFrame::Fetch(_)) { &self.fetches } else { &self.writes };
        if jobs.try_send((now, Some(request))).is_err() {
            net.note_refused_mail();
        }
    }

    /// Has the letters deleted whose time is over.
    pub(super) fn expire(&self, now: Timestamp) {
        let _busy = self.writes.try_send((now, None));
    }
}

/// The mailboxes, and their copy on the disk.
#[derive(Clone)]
struct MailKeeper {
    store: Arc<Mutex<MailStore>>,
    home: Option<Home>,
    metrics: MailMetrics,
    /// Whether the last write has failed.
    is_failing: bool,
}

impl MailKeeper {
    async fn serve(mut self, mut jobs: mpsc::Receiver<Job>) {
        while let Some((now, request)) = jobs.recv().await {
            if let Some(request) = request {
                self.answer(now, request).await;
            } else {
                let deletions = self.store().expire(now);
                for deletion in deletions {
                    self.write(deletion).await;
                }
            }
            self.metrics.letters(self.store().letters().len());
        }
    }

    async fn answer(&mut self, now: Timestamp, MailRequest { frame, peer, origin, reply, net }: MailRequest) {
        let mut answer = self.store().answer(now, peer, origin, frame);
        if let Some(letter) = answer.change.take()
            && !self.write(letter).await
        {
            answer = MailAnswer::refused(RejectReason::Busy);
        }
        if answer.is_limited {
            net.note_refused_mail();
        }
        match reply {
            Reply::Exchange(exchange) => {
                let _ = net.send(net::Command::Reply { exchange, frame: answer.reply }).await;
            }
            Reply::Local(reply) => drop(reply.send(answer.reply)),
        }
    }

    /// Stores or deletes a letter, and returns whether that has worked.
    async fn write(&mut self, letter: StoredMessage) -> bool {
        let address = letter.address;
        let error =
            on_disk(self.home.as_ref(), move |home| home.set_letter(&letter)).await.and_then(Result::err);
        let was_failing = std::mem::replace(&mut self.is_failing, error.is_some());
        let Some(error) = error else { return true };
        self.metrics.write_failure();
        if !was_failing {
            tracing::warn!(%error, "mail cannot be stored: check the disk, and the folder `mail` of the home");
        }
        self.store().remove(&address);
        false
    }

    fn store(&self) -> MutexGuard<'_, MailStore> {
        self.store.lock()
    }
}

async fn on_disk<T: Send + 'static>(
    home: Option<&Home>,
    work: impl FnOnce(&Home) -> T + Send + 'static,
) -> Option<T> {
    let home = home.cloned();
    hailmesh_rt::spawn_blocking(move || home.as_ref().map(work)).await.ok()?
}
