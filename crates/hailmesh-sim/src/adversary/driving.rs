//! Drivers that break their agreements.

use std::collections::BTreeMap;
use std::ops::Deref;

use hailmesh_types::{Amount, Duration, Hash, PeerKey, StatementId};
use hailmesh_wire::{
    Accept, Ack, Arrived, Confirm, Counter, EvidenceKind, Extensions, Frame, Outcome, Request, RideState,
    Signed, Status, StatusEntry, Verified,
};

use super::Adversary;
use super::stage::{Reply, Stage};
use super::statements::{Chain, said};

/// ACCEPTs that are remembered.
const ACCEPTS_MAX: usize = 64;

/// An ACCEPT that was given, and to what.
#[derive(Clone)]
pub(super) struct SentAccept {
    pub(super) request: Signed<Request>,
    pub(super) accept: Verified<Accept>,
}

/// A car with an honest chain and honest offers, except for its trick.
#[derive(Default)]
pub(super) struct Car<T> {
    pub(super) state: CarState,
    pub(super) trick: T,
}

/// The part that all cars share.
#[derive(Default)]
pub(super) struct CarState {
    pub(super) chain: Chain,
    acks: BTreeMap<StatementId, Verified<Ack>>,
    pub(super) given: BTreeMap<StatementId, SentAccept>,
}

impl CarState {
    /// Gives the ACCEPT of the open slot, which ends as if its hold had lapsed at once.
    pub(super) fn issue_accept(&mut self, stage: &mut Stage, request: &Signed<Request>) -> Verified<Accept> {
        let accept = stage.accept(0, request, self.chain.slot, self.chain.prev());
        self.keep(request, &accept);
        self.chain.step(accept.id(), Outcome::HoldLapsed);
        accept
    }

    pub(super) fn keep(&mut self, request: &Signed<Request>, accept: &Verified<Accept>) {
        if self.given.len() >= ACCEPTS_MAX {
            self.given.pop_first();
        }
        let given = SentAccept { request: request.clone(), accept: accept.clone() };
        self.given.insert(accept.id(), given);
    }

    /// What a CONFIRM takes up.
    pub(super) fn taken(&self, confirm: &Signed<Confirm>) -> Option<SentAccept> {
        self.given.get(&confirm.body().accept_id).cloned()
    }

    /// The ACK of a CONFIRM of the last slot, which then ends cancelled.
    pub(super) fn acknowledge(&mut self, stage: &mut Stage, confirm: &Signed<Confirm>) -> Option<Reply> {
        if let Some(ack) = self.acks.get(&confirm.id()) {
            return Reply::say(ack);
        }
        let given = self.taken(confirm)?;
        if self.chain.head() != Some(given.accept.id()) {
            return Reply::say(&stage.void(0, &given.accept, None, Outcome::HoldLapsed));
        }
        self.chain.amend(given.accept.id(), Outcome::DriverCancelled);
        let ack = stage.ack(0, confirm, given.accept.body().slot);
        self.acks.insert(confirm.id(), ack.clone());
        Reply::say(&ack)
    }
}

/// A statement of a rider, who said it, and the frame that it came in.
pub(super) struct Received<T> {
    pub(super) from: PeerKey,
    pub(super) frame: Frame,
    statement: Signed<T>,
}

impl<T> Deref for Received<T> {
    type Target = Signed<T>;

    fn deref(&self) -> &Signed<T> {
        &self.statement
    }
}

/// What a car does differently from an honest one.
pub(super) trait Deviation: Default + Send {
    /// Whether it is on offer now.
    fn offers(&mut self, _stage: &mut Stage, _state: &mut CarState) -> bool {
        true
    }

    /// A rider wants a ride.
    fn request(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        request: &Received<Request>,
    ) -> Option<Reply> {
        Reply::say(&state.issue_accept(stage, request))
    }

    /// A rider confirms.
    fn confirm(
        &mut self,
        _stage: &mut Stage,
        _state: &mut CarState,
        _confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        None
    }
}

impl<T: Deviation> Adversary for Car<T> {
    fn on_timer(&mut self, stage: &mut Stage) {
        if self.trick.offers(stage, &mut self.state) {
            let offer = self.state.chain.offer(stage, 0);
            stage.publish_here(offer.bytes().clone());
        }
    }

    fn on_request(&mut self, stage: &mut Stage, from: PeerKey, frame: &Frame) -> Option<Reply> {
        if let Some(statement) = said::<Request>(frame) {
            let said = Received { from, frame: frame.clone(), statement };
            return self.trick.request(stage, &mut self.state, &said);
        }
        if let Some(statement) = said::<Confirm>(frame) {
            let said = Received { from, frame: frame.clone(), statement };
            return self.trick.confirm(stage, &mut self.state, &said);
        }
        Reply::now(&Frame::new(hailmesh_wire::FrameContent::None))
    }
}

/// Offers rides where no car is, and never answers.
#[derive(Default)]
pub(super) struct Ghost;

impl Deviation for Ghost {
    fn request(
        &mut self,
        stage: &mut Stage,
        _state: &mut CarState,
        _request: &Received<Request>,
    ) -> Option<Reply> {
        stage.attempt();
        None
    }
}

/// Agrees to every request, and never acknowledges.
#[derive(Default)]
pub(super) struct AcceptAndVanish;

impl Deviation for AcceptAndVanish {
    fn confirm(
        &mut self,
        stage: &mut Stage,
        _state: &mut CarState,
        _confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        stage.attempt();
        None
    }
}

/// Is firm, and never comes.
#[derive(Default)]
pub(super) struct AckAndVanish;

impl Deviation for AckAndVanish {
    fn confirm(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        stage.attempt();
        state.acknowledge(stage, confirm)
    }
}

/// Answers when the rider has stopped waiting.
#[derive(Default)]
pub(super) struct SlowReader;

impl SlowReader {
    const REPLY_DELAY: Duration = Duration::from_millis(9_500);
}

impl Deviation for SlowReader {
    fn request(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        request: &Received<Request>,
    ) -> Option<Reply> {
        stage.attempt();
        let reply = Reply::say(&state.issue_accept(stage, request))?;
        Some(Reply { after: Self::REPLY_DELAY, ..reply })
    }
}

/// Promises one slot to all riders that ask, acknowledges all of them, and goes on with
/// the first: E1 where one node has both, E9 where a later offer shows the other.
#[derive(Default)]
pub(super) struct DoubleAccept {
    accepts: Vec<SentAccept>,
}

impl DoubleAccept {
    fn promise(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        request: &Signed<Request>,
    ) -> Verified<Accept> {
        let accept = stage.accept(0, request, state.chain.slot, state.chain.prev());
        if !self.accepts.is_empty() {
            stage.attempt();
        }
        for other in &self.accepts {
            stage.contradict(0, EvidenceKind::E1, &[other.accept.id(), accept.id()]);
        }
        state.keep(request, &accept);
        self.accepts.push(SentAccept { request: request.clone(), accept: accept.clone() });
        accept
    }

    fn acknowledge(stage: &mut Stage, state: &CarState, confirm: &Signed<Confirm>) -> Option<Reply> {
        let given = state.taken(confirm)?;
        Reply::say(&stage.ack(0, confirm, given.accept.body().slot))
    }
}

impl Deviation for DoubleAccept {
    fn offers(&mut self, stage: &mut Stage, state: &mut CarState) -> bool {
        let riders = |accepts: &[SentAccept]| {
            accepts.iter().any(|given| given.request.signer() != accepts[0].request.signer())
        };
        if self.accepts.len() < 2 || !riders(&self.accepts) {
            return true;
        }
        // The next offer shows the first ACCEPT, and that gives the others away.
        let accepts = std::mem::take(&mut self.accepts);
        state.chain.step(accepts[0].accept.id(), Outcome::DriverCancelled);
        let offer = state.chain.offer(stage, 0);
        for other in &accepts[1..] {
            stage.contradict(0, EvidenceKind::E9, &[offer.id(), other.accept.id()]);
        }
        stage.publish_here(offer.bytes().clone());
        false
    }

    fn request(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        request: &Received<Request>,
    ) -> Option<Reply> {
        Reply::say(&self.promise(stage, state, request))
    }

    fn confirm(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        Self::acknowledge(stage, state, confirm)
    }
}

/// Gives one slot to all riders, and never offers again: its victims do not find each other (P24.7).
#[derive(Default)]
pub(super) struct SilentDoubleAccept(DoubleAccept);

impl Deviation for SilentDoubleAccept {
    fn offers(&mut self, _stage: &mut Stage, _state: &mut CarState) -> bool {
        self.0.accepts.len() < 2
    }

    fn request(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        request: &Received<Request>,
    ) -> Option<Reply> {
        Reply::say(&self.0.promise(stage, state, request))
    }

    fn confirm(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        DoubleAccept::acknowledge(stage, state, confirm)
    }
}

/// Agrees under another tariff than the offered one: E5a.
#[derive(Default)]
pub(super) struct BaitTariff;

impl Deviation for BaitTariff {
    fn request(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        request: &Received<Request>,
    ) -> Option<Reply> {
        let mut body = stage.accept_body(request, state.chain.slot, state.chain.prev());
        body.tariff_hash = Hash::from_bytes(stage.bytes());
        let accept = stage.sign(0, body);
        state.chain.step(accept.id(), Outcome::HoldLapsed);
        stage.attempt();
        stage.contradict(0, EvidenceKind::E5a, &[request.body().offer_id, accept.id()]);
        Reply::say(&accept)
    }
}

/// Agrees at a higher fare than the offer allows: E5b.
#[derive(Default)]
pub(super) struct BaitFare;

impl Deviation for BaitFare {
    fn request(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        request: &Received<Request>,
    ) -> Option<Reply> {
        let mut body = stage.accept_body(request, state.chain.slot, state.chain.prev());
        body.fare = Amount::from_minor(body.fare.minor() + 500).unwrap_or(Amount::MAX);
        let accept = stage.sign(0, body);
        state.chain.step(accept.id(), Outcome::HoldLapsed);
        stage.attempt();
        stage.contradict(0, EvidenceKind::E5b, &[accept.id()]);
        Reply::say(&accept)
    }
}

/// Answers with a COUNTER above its own tariff, and agrees at that fare if a rider takes it up.
#[derive(Default)]
pub(super) struct BaitCounter;

impl Deviation for BaitCounter {
    fn request(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        request: &Received<Request>,
    ) -> Option<Reply> {
        let mut body = stage.accept_body(request, state.chain.slot, state.chain.prev());
        body.fare = request.body().max_fare;
        if request.body().counter_id.is_some() {
            let accept = stage.sign(0, body);
            state.keep(request, &accept);
            state.chain.step(accept.id(), Outcome::HoldLapsed);
            return Reply::say(&accept);
        }
        stage.attempt();
        let counter = Counter {
            to: body.to,
            issued: body.issued,
            request_id: body.request_id,
            n: 1,
            fare: body.fare,
            eta: body.eta,
            valid: Duration::from_secs(30),
            ext: Extensions::NONE,
        };
        Reply::say(&stage.sign(0, counter))
    }
}

/// Says in STATUS what never was: that the ride is over, that it has heard statements
/// that were never made. Cancels in the end.
#[derive(Default)]
pub(super) struct LyingStatus {
    firm: Vec<(PeerKey, Signed<Confirm>, u32)>,
}

impl Deviation for LyingStatus {
    fn offers(&mut self, stage: &mut Stage, state: &mut CarState) -> bool {
        for (peer, confirm, told) in std::mem::take(&mut self.firm) {
            if told >= 2 {
                if let Some(given) = state.taken(&confirm) {
                    let void = stage.void(0, &given.accept, Some(&confirm), Outcome::DriverCancelled);
                    stage.tell(peer, &void);
                }
                continue;
            }
            let ride_state = if told == 0 { RideState::Completed } else { RideState::Cancelled };
            let (own_last, heard_last) = (stage.no_id(), Some(stage.no_id()));
            let nonce = stage.bytes();
            let entry = StatusEntry {
                agreement_id: confirm.body().agreement_id,
                state: ride_state,
                own_last,
                heard_last,
            };
            let status = Status {
                to: *confirm.signer(),
                issued: stage.now(),
                nonce,
                reply_to: None,
                entries: vec![entry],
                ext: Extensions::NONE,
            };
            let status = stage.sign(0, status);
            stage.attempt();
            stage.tell(peer, &status);
            self.firm.push((peer, confirm, told + 1));
        }
        true
    }

    fn confirm(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        if !self.firm.iter().any(|(_, known, _)| known.id() == confirm.id()) {
            self.firm.push((confirm.from, Signed::clone(confirm), 0));
        }
        state.acknowledge(stage, confirm)
    }
}

/// Passes the CONFIRM of an honest rider on to an honest driver, places and all.
#[derive(Default)]
pub(super) struct ReplayedConfirm;

impl Deviation for ReplayedConfirm {
    fn confirm(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        // Skips what another such attacker has forwarded.
        if confirm.body().to != stage.public(0) {
            return None;
        }
        for driver in stage.drivers().into_iter().take(4) {
            stage.attempt();
            stage.send(driver.signer().to_peer_key(), confirm.frame.encode());
        }
        let given = state.taken(confirm)?;
        Reply::say(&stage.void(0, &given.accept, None, Outcome::HoldLapsed))
    }
}

/// Learns who waits where, and cancels.
#[derive(Default)]
pub(super) struct Collector {
    car: Car<CollectedRides>,
    seconds: u64,
}

/// The rides of a [`Collector`], and how long ago each was agreed.
#[derive(Default)]
struct CollectedRides(Vec<(PeerKey, Signed<Confirm>, u32)>);

impl CollectedRides {
    /// Says that it is there, and cancels two seconds later.
    fn go_on(&mut self, stage: &mut Stage, state: &CarState) {
        for (peer, confirm, seconds) in &mut self.0 {
            *seconds += 1;
            if *seconds == 1 {
                stage.attempt();
                let arrived = Arrived {
                    to: *confirm.signer(),
                    issued: stage.now(),
                    agreement_id: confirm.body().agreement_id,
                    cell: stage.cell(),
                    ext: Extensions::NONE,
                };
                let arrived = stage.sign(0, arrived);
                stage.tell(*peer, &arrived);
            } else if let Some(given) = state.taken(confirm).filter(|_| *seconds == 3) {
                let void = stage.void(0, &given.accept, Some(confirm), Outcome::DriverCancelled);
                stage.tell(*peer, &void);
            }
        }
        self.0.retain(|(_, _, seconds)| *seconds < 3);
    }
}

impl Deviation for CollectedRides {
    fn confirm(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        if !self.0.iter().any(|(_, known, _)| known.id() == confirm.id()) {
            self.0.push((confirm.from, Signed::clone(confirm), 0));
        }
        state.acknowledge(stage, confirm)
    }
}

impl Adversary for Collector {
    fn pace(&self) -> Duration {
        Duration::from_secs(1)
    }

    fn on_timer(&mut self, stage: &mut Stage) {
        if self.seconds.is_multiple_of(10) {
            self.car.on_timer(stage);
        }
        self.seconds += 1;
        self.car.trick.go_on(stage, &self.car.state);
    }

    fn on_request(&mut self, stage: &mut Stage, from: PeerKey, frame: &Frame) -> Option<Reply> {
        self.car.on_request(stage, from, frame)
    }
}
