//! From an ACCEPT to the end of a slot on the rider's side (P7), and how transitions of the
//! chain are carried out.

use hailmesh_types::{Duration, Money, PublicKey, Role, StatementId, Text};
use hailmesh_wire::{
    Accept, Ack, Attachment, Confirm, ContactCard, Cosign, DropPlace, EndReason, Extensions, Frame, Kind,
    Opening, Outcome, PickupPlace, Prev, Purpose, RejectReason, Release, RideState, Verified, Void,
    agreement_id, board_hash, commit, fare_limit, tariff_hash, tariff_of,
};

use super::change::NEARER_COMES;
use super::search::REFUSED;
use super::{Asked, Rider};
use crate::command::{Answer, CommandError};
use crate::exchange::{About, Responder, outlives_end};
use crate::handshake::{RiderEvent, RiderSend, RiderWrite};
use crate::journal::{Bound, Record, RideId, SecretPurpose, SlotRef};
use crate::matching::ETA_STEP;
use crate::output::Event;
use crate::ride::agreement::opening_bytes;
use crate::ride::{Agreement, EndingTerms, NoShowTerms};
use crate::shared::Shared;
use crate::timers::Timer;

/// Two drivers learned where the rider waits, and did not come.
const LEFT_TWICE: &str = "two drivers have cancelled after they learned where you wait; if that worries you, wait \
                          somewhere else and ask for a ride from there";

/// What a CONFIRM needs before it is sent.
struct Draft {
    confirm: Verified<Confirm>,
    pickup: Opening,
    contact: Opening,
    drop: Option<Opening>,
    secret: [u8; 16],
    code: String,
}

impl Rider {
    /// An ACCEPT that is addressed to one of our ride keys (P7.2, P7.3, P7.7, P7.8).
    pub(crate) fn on_accept(&mut self, shared: &mut Shared, to: &mut Responder, accept: &Verified<Accept>) {
        let body = accept.body();
        let driver = *accept.signer();
        let asked = self.take_ask(shared, &body.to, &body.request_id, &driver);
        // A late ACCEPT is not taken, but it is still an answer.
        let late = if asked.is_none() { self.asked_lately(&body.request_id, &driver) } else { None };
        let behind = asked.as_ref().or(late.as_ref());
        let found = shared.witness.observe_accept(
            shared.now,
            accept,
            behind.map(|asked| &asked.offer.offer),
            behind.map(|asked| &asked.request),
            behind.and_then(|asked| asked.counter.as_ref()),
        );
        shared.accuse(found);
        self.take_accept(shared, to, asked.as_ref(), accept);
        if asked.is_some() {
            self.continue_search(shared);
        }
    }

    /// Takes an ACCEPT if it is valid and no other is taken yet; otherwise declines it.
    fn take_accept(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        asked: Option<&Asked>,
        accept: &Verified<Accept>,
    ) {
        let (driver, key, id) = (*accept.signer(), accept.body().to, accept.id());
        let verdict = match asked {
            Some(asked) => self.check_accept(shared, asked, accept),
            None => Err("not asked"),
        };
        // P7.23: while another ACCEPT is taken, the rider does not even draft a CONFIRM.
        let draft = match (&verdict, asked) {
            (Ok(()), Some(asked)) if self.is_shopping() || self.is_better(shared, accept) => {
                self.draft_confirm(shared, asked, accept)
            }
            _ => None,
        };
        let Some(chain) = self.chains.get_mut(&key) else { return to.refuse(RejectReason::Unknown) };
        let confirm = draft.as_ref().map_or(id, |draft| draft.confirm.id());
        let event = RiderEvent::Accept { accept: id, driver, chosen: draft.is_some(), confirm };
        let step = chain.chain.transition(event);
        let slot = SlotRef { key, lane: 0, slot: chain.chain.slot };
        if let ([left @ .., RiderWrite::Bind { .. }], Some(draft), Some(asked)) =
            (step.writes.as_slice(), draft, asked)
        {
            let records = if left.is_empty() { Vec::new() } else { self.leave_for_nearer(shared) };
            self.commit(shared, slot, asked, accept, draft, records);
        } else if let (Err(why), Some(_)) = (&verdict, asked) {
            self.note_answer(shared, &driver, why);
        }
        self.carry_out(shared, to, slot, &step.sends);
    }

    /// P7.20. The error is the reason that the user sees.
    fn check_accept(
        &self,
        shared: &Shared,
        asked: &Asked,
        accept: &Verified<Accept>,
    ) -> Result<(), &'static str> {
        let body = accept.body();
        let request = asked.request.body();
        let offer = &asked.offer.offer;
        let Some(terms) = offer.body().live.as_ref() else { return Err("withdrawn") };
        if !shared.has_room() {
            return Err("node halted");
        }
        if body.offer_id != request.offer_id || body.offer_id != offer.id() {
            return Err("another offer");
        }
        if body.tariff_hash != tariff_hash(&terms.tariff) {
            return Err("another tariff");
        }
        if body.lane != 0 || body.slot < request.driver_slot {
            return Err("an old slot");
        }
        if body.prev.check_driver(body.slot, &*shared.signatures).is_err() {
            return Err("a broken chain");
        }
        let counter = asked.counter.as_ref().map(|counter| counter.body());
        match fare_limit(&terms.tariff, request, counter) {
            Ok(limit) if body.fare <= limit => {}
            _ => return Err("a fare above the limit"),
        }
        if shared.admission.is_banned(accept.signer(), asked.offer.identity(), shared.now) {
            return Err("banned");
        }
        let search = self.search.as_ref();
        let most = search.map(|search| shared.longest_drive(shared.now, &search.wish, Some(search)));
        // Times are rounded up on the wire, so the least possible time counts.
        if most.is_some_and(|most| body.eta.saturating_sub(ETA_STEP) > most) {
            return Err("a pickup too late");
        }
        Ok(())
    }

    fn draft_confirm(&self, shared: &mut Shared, asked: &Asked, accept: &Verified<Accept>) -> Option<Draft> {
        let (pickup_salt, drop_salt, contact_salt) = (shared.random(), shared.random(), shared.random());
        let secret: [u8; 16] = shared.random();
        let fresh = u64::from_le_bytes(shared.random()) % 1_000_000;
        // The user of a ride that goes on with another car may have the code in mind.
        let before =
            self.bound().and_then(|slot| shared.agreements.get(&slot)?.secrets.get(&SecretPurpose::Code));
        let code = before.map_or_else(
            || format!("{fresh:06}"),
            |code| String::from_utf8_lossy(code.expose()).into_owned(),
        );
        let chain = self.chains.get(asked.request.signer())?;
        let wish = &self.search.as_ref()?.wish;
        let slot = chain.chain.next_slot();
        let before = match (chain.chain.binding(), slot.checked_sub(1)) {
            // P7.24: the same write ends the slot before.
            (Some(left), _) => Some((Outcome::RiderCancelled, left.accept)),
            (None, Some(before)) => {
                let past = chain.chain.past.get(&before)?;
                Some((past.outcome, past.binding.accept))
            }
            (None, None) => None,
        };
        let prev = before.map_or(Prev::FIRST, |(outcome, accept)| Prev {
            outcome,
            accept_id: Some(accept),
            proof: None,
        });
        let name = if wish.name.is_empty() { &shared.config.rider_name } else { &wish.name };
        let contact = ContactCard { name: name.clone(), phone: wish.phone.clone(), note: wish.note.clone() };
        let contact = contact.to_opening(contact_salt);
        let place = PickupPlace {
            point: *wish.from.expose(),
            contact: commit(Purpose::Contact, &contact),
            peer: shared.keys.transport,
            addrs: shared.addresses.clone(),
        };
        let pickup = place.to_opening(pickup_salt);
        let drop = wish
            .to
            .as_ref()
            .map(|to| DropPlace { point: *to.expose(), note: Text::default() }.to_opening(drop_salt));
        let body = Confirm {
            to: *accept.signer(),
            issued: shared.now,
            accept_id: accept.id(),
            agreement_id: agreement_id(&asked.request.id(), &accept.id()),
            slot,
            prev,
            pickup_commit: commit(Purpose::Pickup, &pickup),
            drop_commit: drop.as_ref().map(|drop| commit(Purpose::Drop, drop)),
            board_hash: board_hash(&secret),
            ext: Extensions::NONE,
        };
        let confirm = shared.sign(&chain.signer, body);
        Some(Draft { confirm, pickup, contact, drop, secret, code })
    }

    /// P7.2, W4: the CONFIRM uses up the slot. `records` become durable with it.
    fn commit(
        &mut self,
        shared: &mut Shared,
        slot: SlotRef,
        asked: &Asked,
        accept: &Verified<Accept>,
        draft: Draft,
        mut records: Vec<Record>,
    ) {
        let Some(search) = self.search.as_mut() else { return };
        let (ride, now) = (search.ride, shared.now);
        let why = (!records.is_empty()).then_some(NEARER_COMES);
        search.paused = true;
        let doubt = search.doubt(shared);
        let driver = *accept.signer();
        let currency = asked.offer.offer.body().live.as_ref().map(|terms| terms.tariff.currency);
        let bound = Bound {
            slot,
            role: Role::Rider,
            ride,
            counterparty: driver,
            peer: driver.to_peer_key(),
            request: asked.request.id(),
            accept: accept.id(),
            agreement: draft.confirm.body().agreement_id,
            fare: accept.body().fare,
            currency: currency.unwrap_or(hailmesh_types::Currency::USD),
            at: now,
            deadline: now + doubt,
        };
        let Asked { offer, request, counter, .. } = asked;
        let mut one = Agreement::new(
            bound.clone(),
            offer.offer.clone(),
            counter.clone(),
            request.clone(),
            accept.clone(),
        );
        one.confirm = Some(draft.confirm.clone());
        records.push(Record::Bound(bound));
        records.extend(one.note(&offer.offer, false));
        records.extend(counter.as_ref().and_then(|counter| one.note(counter, false)));
        records.extend(one.note(request, true));
        records.extend(one.note(accept, false));
        records.extend(one.note(&draft.confirm, true));
        records.push(one.keep(SecretPurpose::Pickup, opening_bytes(&draft.pickup)));
        records.push(one.keep(SecretPurpose::Contact, opening_bytes(&draft.contact)));
        records.extend(draft.drop.map(|drop| one.keep(SecretPurpose::Drop, opening_bytes(&drop))));
        records.push(one.keep(SecretPurpose::Boarding, draft.secret.to_vec()));
        records.push(one.keep(SecretPurpose::Code, draft.code.into_bytes()));
        shared.book.pin(&driver);
        // The witness compares a false boarding with this node's CONFIRM (E4c).
        shared.witness.observe_confirm(now, &draft.confirm, true);
        shared.add_agreement(one);
        let retry = now + shared.config.timers.confirm_retry;
        records.extend(shared.queue(slot, Kind::Confirm, draft.confirm.id(), draft.confirm.bytes(), retry));
        shared.persist(records);
        if let Some(entry) = shared.rides.get_mut(&ride) {
            (entry.slot, entry.request) = (Some(slot), Some(request.id()));
        }
        for timer in [Timer::Hedge, Timer::Decide, Timer::OpenAfter, Timer::Patience] {
            shared.timers.clear(timer);
        }
        shared.timers.set(Timer::Doubt(slot), now + doubt);
        shared.set_ride(ride, RideState::Committed, why);
    }

    /// P7.9, W5.
    pub(crate) fn on_ack(&mut self, shared: &mut Shared, to: &mut Responder, ack: &Verified<Ack>) {
        let body = ack.body();
        let (driver, confirm) = (*ack.signer(), body.confirm_id);
        let Some(slot) = shared.slot_by_agreement(&body.agreement_id) else {
            return to.refuse(RejectReason::Unknown);
        };
        let theirs = |one: &Agreement| {
            one.counterparty() == driver
                && one.confirm.as_ref().is_some_and(|own| own.id() == confirm)
                && one.accept.body().slot == body.slot
        };
        if !shared.agreements.get(&slot).is_some_and(theirs) {
            return to.refuse(RejectReason::Bad);
        }
        let witnessed = shared.witness.observe_ack(shared.now, ack);
        shared.accuse(witnessed);
        let Some(chain) = self.chains.get_mut(&slot.key) else { return to.refuse(RejectReason::Unknown) };
        let step = chain.chain.transition(RiderEvent::Ack { confirm, driver });
        if let [RiderWrite::Firm { .. }] = step.writes.as_slice() {
            self.become_firm(shared, to, slot, ack);
        }
        self.carry_out(shared, to, slot, &step.sends);
    }

    fn become_firm(&mut self, shared: &mut Shared, from: &Responder, slot: SlotRef, ack: &Verified<Ack>) {
        let now = shared.now;
        let silence = self.search.as_ref().map_or(shared.config.timers.doubt, |search| search.doubt(shared));
        let vehicle = from.attachments.iter().rev().find_map(|attachment| match attachment {
            Attachment::VehicleOpening(opening) => Some(opening.clone()),
            _ => None,
        });
        shared.outbox.done_where(&slot, |kind| kind == Kind::Confirm);
        let mut records = vec![Record::Firm { slot, at: now }];
        let Some(one) = shared.agreements.get_mut(&slot) else { return };
        one.heard = now;
        one.silence_max = silence;
        one.phase = RideState::Firm;
        one.firm_at = Some(now);
        let ride = one.bound.ride;
        let agreed = Money { amount: one.bound.fare, currency: one.bound.currency };
        let known = tariff_of(one.offer.body()).map(|tariff| (agreed, *tariff));
        records.extend(one.note(ack, false));
        let promised = one.accept.body().vehicle_commit;
        let opened = vehicle.filter(|opening| commit(Purpose::Vehicle, opening) == promised);
        records.extend(opened.map(|opening| one.keep(SecretPurpose::Vehicle, opening_bytes(&opening))));
        shared.persist(records);
        shared.timers.clear(Timer::Doubt(slot));
        shared.timers.set(Timer::Status(slot), now + silence.half());
        shared.begin_sharing();
        let before = self.search.as_mut().and_then(|search| std::mem::replace(&mut search.agreed, known));
        let since = self.search.as_ref().and_then(|search| search.first_request);
        if let (Some(since), Some(entry)) = (since, shared.rides.get_mut(&ride)) {
            entry.settle_ms = Some(now.millis_since(since));
        }
        self.end_asking(shared);
        let news = before.map(|_| format!("another car comes, for {agreed}"));
        shared.set_ride(ride, RideState::Firm, news.as_deref());
        self.experience.standings.answered(ack.signer());
        self.rest(shared);
    }

    /// P7.10, P7.13.
    pub(crate) fn on_void(&mut self, shared: &mut Shared, to: &mut Responder, void: &Verified<Void>) {
        let body = void.body();
        let (accept, driver, now) = (body.accept_id, *void.signer(), shared.now);
        let Some(slot) = shared.slot_by_accept(&accept) else {
            // An ACCEPT that this rider did not take has ended. The answer is empty (P5.5). It
            // ends only once, too.
            let asked = self.was_asked(&body.to, &driver);
            let witnessed = shared.witness.observe_void_of_untaken(now, void, asked);
            shared.accuse(witnessed);
            return to.nothing();
        };
        let Some(one) = shared.agreements.get(&slot).filter(|one| one.counterparty() == driver) else {
            return to.refuse(RejectReason::Unknown);
        };
        let own_end = one.own_end().map(|stored| stored.id);
        let witnessed = shared.witness.observe_void(now, void);
        shared.accuse(witnessed);
        // P5.5: a VOID shows that RELEASE or COSIGN has arrived if it answers or names it. The
        // driver repeats any other VOID until it has them.
        let answers = match to.about {
            Some(About::Row(id, _)) => Some(id),
            _ => body.ref_id,
        };
        if let Some(id) = own_end.filter(|id| answers == Some(*id)) {
            shared.heard(&id);
        }
        let record = shared.note_theirs(slot, void);
        let terms = EndingTerms { ref_id: Some(void.id()), ..EndingTerms::default() };
        self.apply(shared, to, slot, RiderEvent::Void { accept, driver }, record, terms);
    }

    // ---- carrying out transitions ----

    /// Applies an event to the chain of a slot and does what it asks for.
    pub(super) fn apply(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        slot: SlotRef,
        event: RiderEvent,
        record: Option<Record>,
        terms: EndingTerms,
    ) {
        let Some(chain) = self.chains.get_mut(&slot.key) else { return };
        let was_firm = shared.agreements.get(&slot).is_some_and(|one| one.firm_at.is_some());
        let step = chain.chain.transition(event);
        let mut records: Vec<Record> = record.into_iter().collect();
        let mut ended = None;
        for write in &step.writes {
            if let RiderWrite::End { slot: number, outcome } = *write {
                let slot = SlotRef { slot: number, ..slot };
                records.extend(self.end_slot(shared, slot, outcome, to.is_asked(), terms));
                ended = Some((slot, outcome));
            }
        }
        if !records.is_empty() {
            shared.persist(records);
        }
        // P5.5: without a change, the stored end would be answered by the other side's
        // stored end, and that by ours, for ever.
        if !(to.is_answer() && step.writes.is_empty()) {
            self.carry_out(shared, to, slot, &step.sends);
        }
        if let Some((slot, outcome)) = ended {
            self.after_end(shared, slot, outcome, was_firm, terms.reason);
        }
    }

    pub(super) fn end_slot(
        &self,
        shared: &mut Shared,
        slot: SlotRef,
        outcome: Outcome,
        answered: bool,
        terms: EndingTerms,
    ) -> Vec<Record> {
        let Some(chain) = self.chains.get(&slot.key) else { return Vec::new() };
        let Some(one) = shared.agreements.get(&slot) else { return Vec::new() };
        let (to, issued) = (one.counterparty(), shared.now);
        let (kind, id, bytes) = match (outcome, one.complete.as_ref()) {
            (Outcome::Completed, Some(complete)) => {
                let body = Cosign {
                    to,
                    issued,
                    agreement_id: one.bound.agreement,
                    accept_id: one.bound.accept,
                    complete_id: complete.id(),
                    slot: slot.slot,
                    total: complete.body().total,
                    ext: Extensions::NONE,
                };
                let cosign = shared.sign(&chain.signer, body);
                (Kind::Cosign, cosign.id(), cosign.bytes().clone())
            }
            _ => {
                let body = Release {
                    to,
                    issued,
                    accept_id: one.bound.accept,
                    agreement_id: Some(one.bound.agreement),
                    slot: Some(slot.slot),
                    outcome,
                    reason: terms.reason,
                    fee: terms.fee,
                    ref_id: terms.ref_id,
                    ext: Extensions::NONE,
                };
                let release = shared.sign(&chain.signer, body);
                (Kind::Release, release.id(), release.bytes().clone())
            }
        };
        shared.outbox.done_where(&slot, |kind| !outlives_end(kind));
        let mut records = Vec::new();
        records
            .extend(shared.agreements.get_mut(&slot).and_then(|one| one.note_bytes(kind, id, true, &bytes)));
        // Also when it goes as an answer: one that is lost with this process could not be
        // asked for again, since a rider that comes back has another transport identity.
        let due = if answered { issued + shared.config.timers.outbox } else { issued };
        records.extend(shared.queue(slot, kind, id, &bytes, due));
        records.push(shared.close(slot, outcome, None));
        records
    }

    /// Sends the stored statements that a transition asks for.
    fn carry_out(&mut self, shared: &mut Shared, to: &mut Responder, slot: SlotRef, sends: &[RiderSend]) {
        for send in sends {
            let at = |number: u64| SlotRef { slot: number, ..slot };
            match *send {
                RiderSend::Confirm(number) => shared.send_last(to, at(number), Kind::Confirm),
                RiderSend::End(number) => {
                    let own_end = shared.agreements.get(&at(number)).and_then(Agreement::own_end);
                    if let Some(id) = own_end.map(|stored| stored.id) {
                        shared.send_stored(to, at(number), id);
                    }
                }
                RiderSend::NoShow(number) => shared.send_last(to, at(number), Kind::NoShow),
                RiderSend::Dispute(number) => shared.send_last(to, at(number), Kind::Dispute),
                RiderSend::NotChosen(accept, driver) => self.turn_down(shared, to, slot, accept, driver),
                RiderSend::WithdrawOffer => self.withdraw(shared),
                RiderSend::Nothing => to.nothing(),
            }
        }
    }

    /// Declines an ACCEPT (P7.3, P7.7). The rider stores nothing: it declines a repeated ACCEPT
    /// again.
    fn turn_down(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        slot: SlotRef,
        accept: StatementId,
        driver: PublicKey,
    ) {
        let Some(chain) = self.chains.get(&slot.key) else { return };
        if !self.unasked.take(shared.config.limits.unasked_releases, shared.now) {
            return;
        }
        let body = Release {
            to: driver,
            issued: shared.now,
            accept_id: accept,
            agreement_id: None,
            slot: None,
            outcome: Outcome::NotChosen,
            reason: EndReason::User,
            fee: hailmesh_types::Amount::ZERO,
            ref_id: None,
            ext: Extensions::NONE,
        };
        let release = shared.sign(&chain.signer, body);
        let addrs = shared.book.driver(&driver).map(|booked| booked.offer.body().addrs.clone());
        let frame = Frame::statement(release.bytes());
        shared.send(to, driver.to_peer_key(), addrs.unwrap_or_default(), frame, About::Once);
    }

    /// After its slot has ended, the ride is over, or the rider searches again.
    fn after_end(
        &mut self,
        shared: &mut Shared,
        slot: SlotRef,
        outcome: Outcome,
        was_firm: bool,
        why: EndReason,
    ) {
        let Some(one) = shared.agreements.get(&slot) else { return };
        let (ride, driver) = (one.bound.ride, one.counterparty());
        // A rider who gets out early still owes a fixed fare, so the node signs the bill, and says so.
        let on_board = one.boarded_at.map(|at| Duration::between(at, shared.now));
        let early = on_board.filter(|span| outcome == Outcome::Completed && one.is_early(*span));
        let theirs = shared.drivers_end(&slot);
        let mut was_left = false;
        if was_firm && outcome == Outcome::CounterpartyVoid && theirs == Some(Outcome::DriverCancelled) {
            // The next one may only want to know where people wait: then the user decides.
            was_left = self.experience.standings.left(shared.now, driver);
            if self.experience.standings.leavers(shared.now) == 2 {
                shared.notify(Event::Notice(LEFT_TWICE.to_owned()));
            }
        }
        if let Some(search) = self.search.as_mut().filter(|_| was_left) {
            search.deadline = shared.now + search.wish.patience;
        }
        let was_alone = was_firm && outcome == Outcome::RiderCancelled && why == EndReason::Unreachable;
        if outcome == Outcome::NoAck || was_alone {
            self.experience.standings.stayed_silent(shared.now, driver, REFUSED);
            if let (Some(search), Some(booked)) = (self.search.as_mut(), shared.book.driver(&driver)) {
                search.note_silent(booked, true);
            }
        }
        let reason = match outcome {
            Outcome::RiderCancelled if was_alone => {
                Some("the driver's node has said nothing since it agreed")
            }
            Outcome::NoAck => Some("the driver did not acknowledge in time"),
            Outcome::CounterpartyVoid => theirs.map(|theirs| match theirs {
                Outcome::HoldLapsed => "the driver's hold had run out",
                Outcome::DriverCancelled => "the driver cancelled",
                Outcome::NoShowClaimed => "the driver says that you did not come",
                Outcome::CompletedUnilateral => "the driver ended the ride alone",
                _ => "the driver ended the agreement",
            }),
            _ => None,
        };
        let again = matches!(outcome, Outcome::NoAck | Outcome::CounterpartyVoid) && !was_firm;
        if (again || was_alone || was_left) && self.search_again(shared, ride, Some(driver)) {
            return shared.set_ride(ride, RideState::Requested, reason);
        }
        let shown = shared.shown(&slot, outcome);
        // The view of a cancelled ride already says who cancelled, see `RideView::cancelled_by`.
        let reason = reason.filter(|_| shown != RideState::Cancelled || was_alone);
        self.drop_search(shared, ride);
        shared.set_ride(ride, shown, reason);
        if let Some(span) = early {
            shared.notify(Event::Notice(format!(
                "{}: completed {} s after you boarded; if you are not where you wanted to go, dispute the ride",
                shared.name_of(ride),
                span.as_millis() / 1_000
            )));
        }
    }

    /// P8.15: no car will come.
    pub(crate) fn leave_silent(&mut self, shared: &mut Shared, slot: SlotRef) {
        let Some(one) = shared.agreements.get(&slot) else { return };
        let (ride, driver) = (one.bound.ride, one.counterparty());
        self.experience.standings.left(shared.now, driver);
        let terms = EndingTerms { reason: EndReason::Unreachable, ..EndingTerms::default() };
        self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
        let next = if self.search.is_some() { " and looks for another" } else { ": ask again for another" };
        shared.notify(Event::Notice(format!(
            "{}: the driver's node has said nothing since it agreed, so yours has left that car at no cost{next}",
            shared.name_of(ride)
        )));
    }

    // ---- the user's own ends ----

    /// P7.6, P7.12: ends a ride before boarding, or a search.
    pub(super) fn cancel(&mut self, shared: &mut Shared, ride: RideId) -> Result<Answer, CommandError> {
        match shared.slot_to_cancel(ride)? {
            None => self.stop_search(shared, RideState::Cancelled, None),
            Some(slot) => {
                let fee = shared.agreements.get(&slot).map(|one| shared.fee_to_cancel(shared.now, one));
                let terms = EndingTerms { fee: fee.unwrap_or_default(), ..EndingTerms::default() };
                self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
            }
        }
        Ok(Answer::Ride(ride))
    }

    /// P7.18: the driver did not come.
    pub(super) fn claim_no_show(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
    ) -> Result<Answer, CommandError> {
        let wait = shared.config.timers.no_show_late;
        let (slot, terms) = shared.claim_no_show(ride, |one: &Agreement| NoShowTerms {
            since: (!one.is_car_there()).then_some(one.accept.body().pickup_by),
            wait,
            fee: hailmesh_types::Amount::ZERO,
            allowed: &[RideState::Firm, RideState::EnRoute],
        })?;
        self.apply(shared, &mut Responder::none(), slot, RiderEvent::NoShow, None, terms);
        Ok(Answer::Ride(ride))
    }

    /// P7.17: ends a ride after boarding without the driver's signature.
    pub(super) fn end_alone(&mut self, shared: &mut Shared, ride: RideId) -> Result<Answer, CommandError> {
        let slot = shared.slot_of_ride(ride)?;
        let can = |one: &Agreement| one.is_boarded() && one.ended.is_none();
        if !shared.agreements.get(&slot).is_some_and(can) {
            return Err(shared.wrong_state(ride, &[RideState::InProgress]));
        }
        let terms = EndingTerms { reason: EndReason::FareDispute, ..EndingTerms::default() };
        self.apply(shared, &mut Responder::none(), slot, RiderEvent::EndAlone, None, terms);
        Ok(Answer::Ride(ride))
    }

    pub(super) fn on_doubt_ended(&mut self, shared: &mut Shared, slot: SlotRef) {
        let terms = EndingTerms { reason: EndReason::Unreachable, ..EndingTerms::default() };
        self.apply(shared, &mut Responder::none(), slot, RiderEvent::DoubtEnded, None, terms);
    }
}
