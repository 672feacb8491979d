//! The mail of a relay (P33.6). A task beside the loop keeps it, so that no disk holds up gossip.

use hailmesh_market::Origin;
use hailmesh_market::mail::{MailAnswer, MailStore, StoredLetter};
use hailmesh_market::tables::HashKey;
use hailmesh_net as net;
use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::RejectReason;
use hailmesh_wire::mail::MailFrame;
use tokio::sync::mpsc;

use crate::platform::home::Home;

/// Most frames that wait for the task.
const WAITING_FRAMES_MAX: usize = 1_024;

/// A peer's frame, and the way to reply.
pub(super) struct MailRequest {
    pub(super) frame: MailFrame,
    pub(super) peer: PeerKey,
    pub(super) origin: Origin,
    pub(super) exchange: u64,
    pub(super) net: net::Handle,
}

/// The loop's end of the task, which ends with it. Each job has its time; one without a request only drops old mail.
pub(crate) struct MailService(mpsc::Sender<(Timestamp, Option<MailRequest>)>);

impl MailService {
    /// Starts the task with the mail in the home. Without a home, the mail is in memory only.
    pub(crate) fn start(home: Option<Home>, random: &[u8; 32]) -> Self {
        let (jobs, mut inbox) = mpsc::channel(WAITING_FRAMES_MAX);
        let words = random.as_chunks().0;
        let hash_key = HashKey::new([0, 1].map(|at| u64::from_le_bytes(words[at])));
        hailmesh_rt::spawn(async move {
            let letters = on_disk(home.as_ref(), Home::letters).await.unwrap_or_default();
            let mut keeper = MailKeeper { store: MailStore::new(letters, hash_key), home };
            while let Some((now, request)) = inbox.recv().await {
                keeper.serve(now, request).await;
            }
        });
        Self(jobs)
    }

    /// Has a frame answered. If too many wait, its exchange fails, and the peer tries again.
    pub(super) fn answer(&self, now: Timestamp, request: MailRequest) {
        let net = request.net.clone();
        if self.0.try_send((now, Some(request))).is_err() {
            net.note_refused_mail();
        }
    }

    /// Has the letters deleted whose time is over.
    pub(super) fn expire(&self, now: Timestamp) {
        let _busy = self.0.try_send((now, None));
    }
}

/// The mailboxes, and their copy on the disk.
struct MailKeeper {
    store: MailStore,
    home: Option<Home>,
}

impl MailKeeper {
    async fn serve(&mut self, now: Timestamp, request: Option<MailRequest>) {
        for deletion in self.store.expire(now) {
            self.write(deletion).await;
        }
        let Some(MailRequest { frame, peer, origin, exchange, net }) = request else { return };
        let mut answer = self.store.answer(now, peer, origin, frame);
        if let Some(letter) = answer.change.take()
            && !self.write(letter).await
        {
            answer = MailAnswer::refused(RejectReason::Busy);
        }
        if answer.is_limited {
            net.note_refused_mail();
        }
        let _ended = net.send(net::Command::Reply { exchange, frame: answer.reply }).await;
    }

    /// Stores or deletes a letter, and returns whether that has worked.
    async fn write(&mut self, letter: StoredLetter) -> bool {
        let address = letter.address;
        let Some(Err(error)) = on_disk(self.home.as_ref(), move |home| home.set_letter(&letter)).await else {
            return true;
        };
        tracing::debug!(%error, "storing a letter failed");
        self.store.remove(&address);
        false
    }
}

async fn on_disk<T: Send + 'static>(
    home: Option<&Home>,
    work: impl FnOnce(&Home) -> T + Send + 'static,
) -> Option<T> {
    let home = home.cloned();
    hailmesh_rt::spawn_blocking(move || home.as_ref().map(work)).await.ok()?
}
