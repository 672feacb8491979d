//! Drivers and riders that abuse the notes of a firm ride (P26).

use std::collections::{BTreeMap, VecDeque};

use hailmesh_types::{AgreementId, Amount, Duration, PeerKey, PublicKey, Text, Timestamp};
use hailmesh_wire::limits::NOTES_MAX;
use hailmesh_wire::{Confirm, Frame, Note, NoteContent, Outcome, PaymentMethod, Verified};

use super::Adversary;
use super::driving::{Car, CarState, Deviation, Received};
use super::riding::{AcceptHandler, ReceivedAccept, Rider};
use super::stage::{Reply, Stage};

/// How long it waits for an answer before it goes on without.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// The key of a stranger to the ride.
const STRANGER_KEY: u32 = 200_000;

/// One side of an agreement.
#[derive(Clone, Copy)]
struct Party {
    key: u32,
    other: PublicKey,
    peer: PeerKey,
    agreement: AgreementId,
}

fn text(words: &str) -> NoteContent {
    NoteContent::Text(Text::new(words).unwrap_or_default())
}

impl Party {
    fn note(self, stage: &mut Stage, counter: u8, content: &NoteContent) -> Frame {
        let note = Note::new(self.other, stage.now(), self.agreement, counter, content);
        Frame::statement(stage.sign(self.key, note).bytes())
    }

    fn speak_before_firm(self, stage: &mut Stage) {
        let early = self.note(stage, 0, &text("before firm"));
        stage.send(self.peer, early.encode());
    }

    /// Both sides say the same, so that each says what only the other may. Of the texts, only the numbers count.
    fn abuse(self, stage: &mut Stage, end: Frame) -> FrameScript {
        let payee = |code: &str| NoteContent::Payee(code.to_owned());
        let amount = Amount::from_minor(500).unwrap_or_default();
        let foreign = Self { agreement: AgreementId::from_bytes(stage.bytes()), ..self };
        let mut notes = vec![
            (self, 0, payee("first@bank")),
            (self, 0, payee("swapped@bank")),
            (self, 1, payee("second@bank")),
            (self, 2, NoteContent::Tip(amount)),
            (self, 3, NoteContent::PickupLabel(Text::new("label").unwrap_or_default())),
            (self, 4, NoteContent::Paid { amount, method: PaymentMethod::Cash, payee: None }),
            (self, 5, text("5")),
            (self, 5, text("a counter again")),
            (self, 7, text("out of turn")),
            (Self { key: STRANGER_KEY, ..self }, 6, text("of a stranger")),
            (foreign, 6, text("of another ride")),
        ];
        notes.extend((6..NOTES_MAX).map(|counter| (self, counter, text(&counter.to_string()))));
        notes.push((self, NOTES_MAX - 1, text("one too many")));
        let notes = notes.iter().map(|(party, counter, content)| party.note(stage, *counter, content));
        FrameScript { peer: self.peer, frames: notes.chain([end]).collect() }
    }
}

/// Frames for one peer, of which the last ends the ride.
pub(super) struct FrameScript {
    peer: PeerKey,
    frames: VecDeque<Frame>,
}

/// A program that gets rides, and has something to say in each.
pub(super) trait ScriptSource: Adversary + Default {
    fn speeches(&mut self) -> &mut Vec<FrameScript>;
}

/// Sends each frame of a speech when the one before is answered: a node takes notes only in their order.
#[derive(Default)]
pub(super) struct ScriptSender<S> {
    speaker: S,
    /// By the number of the frame that is under way: when it went, and the rest.
    waiting: BTreeMap<u64, (Timestamp, FrameScript)>,
    /// Timer turns so far. The speaker's pace is counted in them, since a host may hurry its attackers.
    turns: u32,
}

impl<S: ScriptSource> ScriptSender<S> {
    fn go_on(&mut self, stage: &mut Stage, mut speech: FrameScript) {
        if let Some(frame) = speech.frames.pop_front() {
            stage.attempt();
            self.waiting.insert(stage.send(speech.peer, frame.encode()), (stage.now(), speech));
        }
    }
}

impl<S: ScriptSource> Adversary for ScriptSender<S> {
    fn pace(&self) -> Duration {
        ANSWER_TIMEOUT
    }

    fn on_timer(&mut self, stage: &mut Stage) {
        let now = stage.now();
        if self.turns.is_multiple_of(self.speaker.pace().as_millis() / ANSWER_TIMEOUT.as_millis()) {
            self.speaker.on_timer(stage);
        }
        self.turns += 1;
        let mut due = std::mem::take(self.speaker.speeches());
        let unanswered = self.waiting.extract_if(.., |_, (sent, _)| now >= *sent + ANSWER_TIMEOUT);
        due.extend(unanswered.map(|(_, (_, speech))| speech));
        for speech in due {
            self.go_on(stage, speech);
        }
    }

    fn on_request(&mut self, stage: &mut Stage, from: PeerKey, frame: &Frame) -> Option<Reply> {
        self.speaker.on_request(stage, from, frame)
    }

    fn on_response(&mut self, stage: &mut Stage, ask: u64, frame: &Frame) {
        match self.waiting.remove(&ask) {
            Some((_, speech)) => self.go_on(stage, speech),
            None => self.speaker.on_response(stage, ask, frame),
        }
    }
}

/// A driver that swaps its payee, says all the rest, and cancels.
#[derive(Default)]
pub(super) struct PayeeSwap {
    speeches: Vec<FrameScript>,
    last: Option<AgreementId>,
}

impl Deviation for PayeeSwap {
    fn confirm(
        &mut self,
        stage: &mut Stage,
        state: &mut CarState,
        confirm: &Received<Confirm>,
    ) -> Option<Reply> {
        let (given, agreement) = (state.taken(confirm)?, confirm.body().agreement_id);
        if self.last.replace(agreement) != Some(agreement) && state.chain.head() == Some(given.accept.id()) {
            let party = Party { key: 0, other: *confirm.signer(), peer: confirm.from, agreement };
            party.speak_before_firm(stage);
            let void = stage.void(0, &given.accept, Some(confirm), Outcome::DriverCancelled);
            self.speeches.push(party.abuse(stage, Frame::statement(void.bytes())));
        }
        state.acknowledge(stage, confirm)
    }
}

impl ScriptSource for Car<PayeeSwap> {
    fn speeches(&mut self) -> &mut Vec<FrameScript> {
        &mut self.trick.speeches
    }
}

/// A rider that says the same, and cancels.
#[derive(Default)]
pub(super) struct NoteFlood(Vec<FrameScript>);

fn rider(caught: &ReceivedAccept, confirm: &Verified<Confirm>) -> Party {
    Party {
        key: caught.key,
        other: caught.driver,
        peer: caught.peer(),
        agreement: confirm.body().agreement_id,
    }
}

impl AcceptHandler for NoteFlood {
    fn accepted(&mut self, stage: &mut Stage, caught: &ReceivedAccept) -> Option<Verified<Confirm>> {
        let confirm = caught.confirm(stage);
        rider(caught, &confirm).speak_before_firm(stage);
        stage.tell(caught.peer(), &confirm);
        Some(confirm)
    }

    fn firm(&mut self, stage: &mut Stage, caught: &ReceivedAccept, confirm: &Verified<Confirm>) {
        let accept = caught.accept.id();
        let release =
            stage.release(caught.key, caught.driver, accept, Some(confirm), Outcome::RiderCancelled);
        self.0.push(rider(caught, confirm).abuse(stage, Frame::statement(release.bytes())));
    }
}

impl ScriptSource for Rider<NoteFlood> {
    fn speeches(&mut self) -> &mut Vec<FrameScript> {
        &mut self.taker.0
    }
}
