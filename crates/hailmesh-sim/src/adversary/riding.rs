//! Riders that ask for rides they do not want, use the statements of others, and end rides that
//! they never had.

use std::collections::BTreeMap;

use hailmesh_types::{Amount, Duration, PeerKey, PublicKey, StatementId};
use hailmesh_wire::{
    Accept, Ack, AnyStatement, Attachment, Confirm, Cosign, DriverOffer, EvidenceKind, Extensions, Frame,
    FrameContent, Opening, Outcome, Request, Signed, Verified,
};

use super::Adversary;
use super::stage::{Reply, Stage};
use super::statements::said;

/// The most requests that wait for an answer.
const PENDING_REQUESTS_MAX: usize = 256;

/// A REQUEST under a ride key of its own.
#[derive(Clone)]
struct SentRequest {
    key: u32,
    driver: PublicKey,
    request: Verified<Request>,
}

/// An ACCEPT that came of it.
pub(super) struct ReceivedAccept {
    pub(super) key: u32,
    pub(super) driver: PublicKey,
    request: Verified<Request>,
    pub(super) accept: Signed<Accept>,
}

impl ReceivedAccept {
    pub(super) fn peer(&self) -> PeerKey {
        self.driver.to_peer_key()
    }

    pub(super) fn confirm(&self, stage: &mut Stage) -> Verified<Confirm> {
        stage.confirm(self.key, self.driver, &self.request, self.accept.id())
    }
}

/// Looks for drivers and asks them, with a new ride key each time.
#[derive(Default)]
struct DriverSearch {
    keys: u32,
    asked: BTreeMap<u64, SentRequest>,
}

impl DriverSearch {
    fn ask(&mut self, stage: &mut Stage, driver: &Signed<DriverOffer>) {
        self.keys += 1;
        self.ask_as(stage, driver, self.keys);
    }

    fn ask_as(&mut self, stage: &mut Stage, driver: &Signed<DriverOffer>, key: u32) {
        let request = stage.request(key, driver);
        let ask = stage.tell(driver.signer().to_peer_key(), &request);
        if self.asked.len() >= PENDING_REQUESTS_MAX {
            self.asked.pop_first();
        }
        self.asked.insert(ask, SentRequest { key, driver: *driver.signer(), request });
    }

    fn ask_any_driver(&mut self, stage: &mut Stage) {
        if let Some(driver) = stage.some_driver() {
            self.ask(stage, &driver);
        }
    }

    /// The ACCEPT in an answer.
    fn caught(&mut self, ask: u64, frame: &Frame) -> Option<ReceivedAccept> {
        let SentRequest { key, driver, request } = self.asked.remove(&ask)?;
        let accept = said::<Accept>(frame).filter(|accept| *accept.signer() == driver)?;
        Some(ReceivedAccept { key, driver, request, accept })
    }
}

/// Takes holds of drivers and never confirms.
#[derive(Default)]
pub(super) struct HoldGriefing(DriverSearch);

impl Adversary for HoldGriefing {
    fn pace(&self) -> Duration {
        Duration::from_secs(5)
    }

    fn on_timer(&mut self, stage: &mut Stage) {
        stage.attempt();
        self.0.ask_any_driver(stage);
    }
}

/// Asks one driver as fast as the wire lets it.
#[derive(Default)]
pub(super) struct ShoppingFlood(DriverSearch);

impl ShoppingFlood {
    const BATCH_SIZE: u32 = 50;
}

impl Adversary for ShoppingFlood {
    fn on_timer(&mut self, stage: &mut Stage) {
        let Some(driver) = stage.some_driver() else { return };
        for _ in 0..Self::BATCH_SIZE {
            stage.attempt();
            self.0.ask(stage, &driver);
        }
    }
}

/// What a program does with a ride that it has got hold of.
pub(super) trait AcceptHandler: Default + Send {
    /// Time between two rides.
    const RIDE_INTERVAL: Duration = Duration::from_secs(20);

    /// An ACCEPT has come; the CONFIRM that was sent for it, if one was.
    fn accepted(&mut self, stage: &mut Stage, caught: &ReceivedAccept) -> Option<Verified<Confirm>>;

    /// Which of its CONFIRMs is meant when this one is acknowledged.
    fn meant(&self, confirm: StatementId) -> StatementId {
        confirm
    }

    /// What it shows a driver that asks where to come, in place of the pickup.
    fn shown(&mut self, _stage: &mut Stage, pickup: Opening) -> Option<Opening> {
        Some(pickup)
    }

    /// The driver is firm.
    fn firm(&mut self, _stage: &mut Stage, _caught: &ReceivedAccept, _confirm: &Verified<Confirm>) {}
}

/// A rider with such a program.
#[derive(Default)]
pub(super) struct Rider<T> {
    hunt: DriverSearch,
    taken: BTreeMap<StatementId, (ReceivedAccept, Verified<Confirm>)>,
    pub(super) taker: T,
}

impl<T: AcceptHandler> Rider<T> {
    fn hear(&mut self, stage: &mut Stage, frame: &Frame) {
        if let Some(ack) = said::<Ack>(frame)
            && let Some((caught, confirm)) = self.taken.remove(&self.taker.meant(ack.body().confirm_id))
        {
            self.taker.firm(stage, &caught, &confirm);
        }
    }
}

impl<T: AcceptHandler> Adversary for Rider<T> {
    fn pace(&self) -> Duration {
        T::RIDE_INTERVAL
    }

    fn on_timer(&mut self, stage: &mut Stage) {
        self.hunt.ask_any_driver(stage);
    }

    fn on_response(&mut self, stage: &mut Stage, ask: u64, frame: &Frame) {
        match self.hunt.caught(ask, frame) {
            Some(caught) => {
                if let Some(confirm) = self.taker.accepted(stage, &caught) {
                    if self.taken.len() >= PENDING_REQUESTS_MAX {
                        self.taken.pop_first();
                    }
                    self.taken.insert(confirm.id(), (caught, confirm));
                }
            }
            None => self.hear(stage, frame),
        }
    }

    fn on_request(&mut self, stage: &mut Stage, _from: PeerKey, frame: &Frame) -> Option<Reply> {
        self.hear(stage, frame);
        answer(stage, frame, |stage, pickup| self.taker.shown(stage, pickup))
    }
}

/// Tells a driver that asks where to come, and anybody else nothing.
fn answer(
    stage: &mut Stage,
    frame: &Frame,
    shown: impl FnOnce(&mut Stage, Opening) -> Option<Opening>,
) -> Option<Reply> {
    let Some((status, pickup)) = stage.told_where(frame) else {
        return Reply::now(&Frame::new(FrameContent::None));
    };
    let pickup = shown(stage, pickup).map(Attachment::PickupOpening);
    Reply::now(&pickup.into_iter().fold(Frame::statement(status.bytes()), Frame::with))
}

/// Lets go of a ride, so that the next attack finds a free car.
fn let_go(stage: &mut Stage, caught: &ReceivedAccept, confirm: &Verified<Confirm>) {
    let release =
        stage.release(caught.key, caught.driver, caught.accept.id(), Some(confirm), Outcome::RiderCancelled);
    stage.tell(caught.peer(), &release);
}

/// Lets go of an ACCEPT that it did not confirm.
fn turn_down(stage: &mut Stage, caught: &ReceivedAccept) {
    let release = stage.release(caught.key, caught.driver, caught.accept.id(), None, Outcome::NotChosen);
    stage.tell(caught.peer(), &release);
}

/// Two CONFIRMs for one slot, both to the same driver: E2.
#[derive(Default)]
pub(super) struct TwoConfirms {
    /// The first CONFIRM of each second one.
    pairs: BTreeMap<StatementId, StatementId>,
}

impl AcceptHandler for TwoConfirms {
    fn accepted(&mut self, stage: &mut Stage, caught: &ReceivedAccept) -> Option<Verified<Confirm>> {
        let confirm = caught.confirm(stage);
        let other = caught.confirm(stage);
        stage.attempt();
        stage.contradict(caught.key, EvidenceKind::E2, &[confirm.id(), other.id()]);
        stage.tell(caught.peer(), &confirm);
        stage.tell(caught.peer(), &other);
        self.pairs.insert(other.id(), confirm.id());
        Some(confirm)
    }

    fn meant(&self, confirm: StatementId) -> StatementId {
        self.pairs.get(&confirm).copied().unwrap_or(confirm)
    }

    fn firm(&mut self, stage: &mut Stage, caught: &ReceivedAccept, confirm: &Verified<Confirm>) {
        let_go(stage, caught, confirm);
    }
}

/// The CONFIRM of a ride under another ride key than asked for it.
#[derive(Default)]
pub(super) struct AnothersConfirm;

impl AcceptHandler for AnothersConfirm {
    fn accepted(&mut self, stage: &mut Stage, caught: &ReceivedAccept) -> Option<Verified<Confirm>> {
        let confirm = stage.confirm(100_000, caught.driver, &caught.request, caught.accept.id());
        stage.attempt();
        stage.tell(caught.peer(), &confirm);
        turn_down(stage, caught);
        None
    }
}

/// Opens another place than it has committed to, and the next time none.
#[derive(Default)]
pub(super) struct BadOpening;

impl AcceptHandler for BadOpening {
    fn accepted(&mut self, stage: &mut Stage, caught: &ReceivedAccept) -> Option<Verified<Confirm>> {
        let confirm = caught.confirm(stage);
        stage.tell(caught.peer(), &confirm);
        Some(confirm)
    }

    fn shown(&mut self, stage: &mut Stage, pickup: Opening) -> Option<Opening> {
        stage.attempt();
        let salt = stage.bytes();
        stage.attempts().is_multiple_of(2).then_some(Opening { salt, ..pickup })
    }
}

/// Co-signs a fare that was never proposed.
#[derive(Default)]
pub(super) struct ForgedCosign;

impl AcceptHandler for ForgedCosign {
    fn accepted(&mut self, stage: &mut Stage, caught: &ReceivedAccept) -> Option<Verified<Confirm>> {
        let confirm = caught.confirm(stage);
        stage.tell(caught.peer(), &confirm);
        Some(confirm)
    }

    fn firm(&mut self, stage: &mut Stage, caught: &ReceivedAccept, confirm: &Verified<Confirm>) {
        let cosign = Cosign {
            to: caught.driver,
            issued: stage.now(),
            agreement_id: confirm.body().agreement_id,
            accept_id: caught.accept.id(),
            complete_id: stage.no_id(),
            slot: 0,
            total: Amount::ZERO,
            ext: Extensions::NONE,
        };
        let cosign = stage.sign(caught.key, cosign);
        stage.attempt();
        stage.tell(caught.peer(), &cosign);
        let_go(stage, caught, confirm);
    }
}

/// Ends a firm ride in two ways: E8.
#[derive(Default)]
pub(super) struct ContradictoryReleases;

impl AcceptHandler for ContradictoryReleases {
    fn accepted(&mut self, stage: &mut Stage, caught: &ReceivedAccept) -> Option<Verified<Confirm>> {
        let confirm = caught.confirm(stage);
        stage.tell(caught.peer(), &confirm);
        Some(confirm)
    }

    fn firm(&mut self, stage: &mut Stage, caught: &ReceivedAccept, confirm: &Verified<Confirm>) {
        let accept = caught.accept.id();
        let release =
            stage.release(caught.key, caught.driver, accept, Some(confirm), Outcome::RiderCancelled);
        let other = stage.release(caught.key, caught.driver, accept, Some(confirm), Outcome::NoAck);
        stage.attempt();
        stage.contradict(caught.key, EvidenceKind::E8, &[release.id(), other.id()]);
        stage.tell(caught.peer(), &release);
        stage.tell(caught.peer(), &other);
    }
}

/// One ride key confirms two drivers for one slot, and no rider is at the pickup. Neither
/// driver holds both CONFIRMs (P24.7).
#[derive(Default)]
pub(super) struct TwoDrivers(DriverSearch);

impl Adversary for TwoDrivers {
    fn pace(&self) -> Duration {
        Duration::from_mins(1)
    }

    fn on_timer(&mut self, stage: &mut Stage) {
        let drivers = stage.drivers();
        self.0.keys += 1;
        let key = self.0.keys;
        for driver in drivers.iter().rev().take(2) {
            self.0.ask_as(stage, driver, key);
        }
    }

    fn on_response(&mut self, stage: &mut Stage, ask: u64, frame: &Frame) {
        let Some(caught) = self.0.caught(ask, frame) else { return };
        let confirm = caught.confirm(stage);
        stage.attempt();
        stage.tell(caught.peer(), &confirm);
    }

    fn on_request(&mut self, stage: &mut Stage, _from: PeerKey, frame: &Frame) -> Option<Reply> {
        answer(stage, frame, |_, pickup| Some(pickup))
    }
}

/// Shows one driver the CONFIRM that another one's ACCEPT deserves.
#[derive(Default)]
pub(super) struct WrongDriver(DriverSearch);

impl Adversary for WrongDriver {
    fn on_timer(&mut self, stage: &mut Stage) {
        self.0.ask_any_driver(stage);
    }

    fn on_response(&mut self, stage: &mut Stage, ask: u64, frame: &Frame) {
        let Some(caught) = self.0.caught(ask, frame) else { return };
        let meant = caught.confirm(stage);
        for other in stage.drivers().into_iter().filter(|other| *other.signer() != caught.driver).take(3) {
            let peer = other.signer().to_peer_key();
            // An exact copy, in the name of the other rider.
            stage.attempt();
            stage.tell(peer, &meant);
            let turned = stage.confirm(caught.key, *other.signer(), &caught.request, caught.accept.id());
            stage.attempt();
            stage.tell(peer, &turned);
        }
        turn_down(stage, &caught);
    }
}

/// Releases, cosigns and confirms what others agreed on: a driver's offers name the
/// ACCEPT before the open slot.
#[derive(Default)]
pub(super) struct ForgedRelease {
    keys: u32,
}

impl Adversary for ForgedRelease {
    fn on_timer(&mut self, stage: &mut Stage) {
        let heads: Vec<(PublicKey, StatementId)> = stage
            .kept()
            .iter()
            .rev()
            .filter_map(|(_, heard)| match heard.statement() {
                Ok(AnyStatement::DriverOffer(offer)) => Some((*offer.signer(), offer.body().head?)),
                _ => None,
            })
            .take(6)
            .collect();
        for (driver, accept) in heads {
            self.keys += 1;
            let release = stage.release(self.keys, driver, accept, None, Outcome::NotChosen);
            stage.attempt();
            stage.tell(driver.to_peer_key(), &release);
            let cosign = Cosign {
                to: driver,
                issued: stage.now(),
                agreement_id: hailmesh_types::AgreementId::from_bytes(stage.bytes()),
                accept_id: accept,
                complete_id: stage.no_id(),
                slot: 0,
                total: Amount::ZERO,
                ext: Extensions::NONE,
            };
            let cosign = stage.sign(self.keys, cosign);
            stage.attempt();
            stage.tell(driver.to_peer_key(), &cosign);
        }
    }
}
