//! From an ACCEPT to the end of a slot on the rider's side (P7).

use hailmesh_types::{Money, PeerKey, PublicKey, Role, Tariff, Text};
use hailmesh_wire::{
    Accept, Ack, Attachment, Confirm, ContactCard, DropPlace, EndReason, FareKind, Fault, Kind, Opening,
    Outcome, PickupPlace, Prev, Purpose, RejectReason, RideState, Verified, Void, agreement_id, board_hash,
    commit, fare_limit, tariff_hash, tariff_of,
};

use super::bill::agree_to_crossed_bill;
use super::choice::longest_drive;
use super::search::{KnownTerms, Search};
use super::{Asked, Rider};
use crate::codes::{Notice, Reason};
use crate::context::Context;
use crate::handshake::{RiderEvent, RiderWrite};
use crate::journal::{Bound, Record, RideId, SecretPurpose, SlotRef};
use crate::matching::{DRIVE_MAX, ETA_STEP, next_ride_consent};
use crate::peers::{About, Responder};
use crate::ride::agreement::opening_bytes;
use crate::ride::ending::EndingTerms;
use crate::ride::{Agreement, MarketMut, OffersMut, Rides, RidesMut, RidesView};
use crate::shared::Shared;
use crate::timers::Timer;

/// What a CONFIRM needs before it is sent.
struct Draft {
    confirm: Verified<Confirm>,
    pickup: Opening,
    contact: Opening,
    drop: Option<Opening>,
    secret: [u8; 16],
    code: String,
}

impl Search {
    /// The ride is firm on these terms. Returns those of the car before, if there was one.
    fn note_firm(
        &mut self,
        context: &Context,
        rides: &mut Rides,
        ride: RideId,
        terms: Option<KnownTerms>,
    ) -> Option<KnownTerms> {
        if let (Some(since), Some(entry)) = (self.first_request, rides.get_mut(&ride)) {
            entry.settle_ms = Some(context.now().millis_since(since));
        }
        // A cheap false car must not make the car that was left for it too dear.
        if self.stage.left_car().is_some() { self.agreed } else { std::mem::replace(&mut self.agreed, terms) }
    }

    /// Checks an ACCEPT (P7.20). The error is the reason that the user sees.
    fn check_accept(
        &self,
        shared: RidesView<'_>,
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
        if !self.may_take(accept.signer(), shared.context.now()) {
            return Err("another car");
        }
        if self.handed_to(shared.context.now()).is_some_and(|handed| body.fare > handed.fare.amount) {
            return Err("a fare above the agreed one");
        }
        if body.offer_id != request.offer_id || body.offer_id != offer.id() {
            return Err("another offer");
        }
        if self.order.rules_out_taximeter_of(offer.body()) {
            return Err("a taximeter");
        }
        if body.tariff_hash != tariff_hash(&terms.tariff) {
            return Err("another tariff");
        }
        if body.lane != 0 || body.slot < request.driver_slot {
            return Err("an old slot");
        }
        if body.prev.check_driver(body.slot, shared.signing.signatures()).is_err() {
            return Err("a broken chain");
        }
        let counter = asked.counter.as_ref().map(|counter| counter.body());
        match fare_limit(&terms.tariff, request, counter) {
            Ok(limit)
                if body.fare <= self.order.desk.as_ref().map_or(limit, |desk| limit.min(desk.fare_max)) => {}
            _ => return Err("a fare above the limit"),
        }
        if !self.order.is_promised() && !shared.coop.allows_fare(request, body.fare, shared.context.now()) {
            return Err("a fare outside the band");
        }
        if shared.offers.admission().is_banned(accept.signer(), asked.offer.identity(), shared.context.now())
        {
            return Err("banned");
        }
        if shared.offers.admission().certificates().leads_to_revoked(offer.body().cert_id.as_ref()) {
            return Err("revoked");
        }
        // P27.1: the receipt would not verify, and so carry no complaint.
        let window = asked.offer.cert.as_ref().map(|cert| cert.body().from..=cert.body().until);
        let is_unprovable = window.is_some_and(|window| !window.contains(&body.issued))
            || request.drop_cell.is_none() && body.fare_kind == FareKind::Fixed;
        if asked.offer.level.is_credentialed() && is_unprovable {
            return Err("no valid receipt");
        }
        let most = longest_drive(shared.context, shared.context.now(), &self.order, Some(self));
        // Times are rounded up on the wire, so the least possible time counts.
        if body.eta.saturating_sub(ETA_STEP) > most {
            return Err("a pickup too late");
        }
        Ok(())
    }
}

impl Rider {
    /// An ACCEPT that is addressed to one of our ride keys (P7.2, P7.3, P7.7, P7.8).
    pub(crate) fn on_accept(&mut self, shared: &mut Shared, to: &mut Responder, accept: &Verified<Accept>) {
        let body = accept.body();
        let driver = *accept.signer();
        let ride = self.ride_of_key(&body.to);
        let search = ride.and_then(|ride| self.searches.get_mut(&ride));
        let asked = search
            .and_then(|search| search.take_ask(&mut shared.context, &body.to, &body.request_id, &driver));
        // A late ACCEPT is still an answer.
        let late = if asked.is_none() { self.asked_lately(&body.request_id, &driver) } else { None };
        let asked = asked.or_else(|| late.clone().filter(|late| self.still_wants(late, &body.to)));
        let behind = asked.as_ref().or(late.as_ref());
        let found = shared.offers.witness().observe_accept(
            shared.context.now(),
            accept,
            behind.map(|asked| &asked.offer.offer),
            behind.map(|asked| &asked.request),
            behind.and_then(|asked| asked.counter.as_ref()),
        );
        shared.offers.accuse(found, &mut shared.context, &shared.signing);
        let Some((mut asked, ride)) = asked.zip(ride) else {
            return self.take_accept(&mut shared.market_mut(), to, None, accept);
        };
        if let Some(search) = self.searches.get_mut(&ride) {
            search.note_accepted_drive(shared.view(), &mut asked, body);
        }
        // P7.21: the copy of a released ACCEPT cannot be confirmed, so it must not displace one that waits.
        let is_released =
            self.chains.get(&body.to).is_some_and(|own| own.chain.released.contains(&accept.id()));
        let search = self.searches.get(&ride).filter(|_| self.is_shopping(ride) && !is_released);
        if search.is_some_and(|search| search.check_accept(shared.view(), &asked, accept).is_ok()) {
            return self.weigh_accept(shared, ride, to, asked, accept);
        }
        self.take_accept(&mut shared.market_mut(), to, Some(&asked), accept);
        self.continue_search(shared, ride);
    }

    /// P7.20: a driver need not agree again because a REQUEST was long on its way, while the search that sent it
    /// goes on.
    pub(super) fn still_wants(&self, late: &Asked, key: &PublicKey) -> bool {
        let request = late.request.body();
        let is_same = |search: &Search| {
            search.key == *key && search.attempt == request.attempt && self.is_shopping(search.ride)
        };
        late.request.signer() == key
            && self.searches.values().any(|search| is_same(search))
            && self.chains.get(key).is_some_and(|chain| chain.chain.next_slot() == request.rider_slot)
    }

    /// Takes an ACCEPT if it is valid and no other is taken yet; otherwise declines it.
    pub(super) fn take_accept(
        &mut self,
        shared: &mut MarketMut<'_>,
        to: &mut Responder,
        asked: Option<&Asked>,
        accept: &Verified<Accept>,
    ) {
        let (driver, key, id) = (*accept.signer(), accept.body().to, accept.id());
        let ride = self.ride_of_key(&key);
        let open = ride.and_then(|ride| self.searches.get(&ride)).zip(asked);
        let misfit = open.and_then(|(search, asked)| search.check_accept(shared.view(), asked, accept).err());
        if let Some(why) = misfit {
            shared.context.note_refusal(Kind::Accept.name(), Fault::new("P7.20", why));
        }
        // P7.23: while another ACCEPT is taken, the rider does not even draft a CONFIRM.
        let draft = open
            .filter(|(search, asked)| {
                misfit.is_none()
                    && (self.is_shopping(search.ride)
                        || self.is_better(shared.view(), search.ride, asked, accept))
            })
            .and_then(|(search, asked)| self.draft_confirm(&mut shared.rides_mut(), search, asked, accept));
        let Some(chain) = self.chains.get_mut(&key) else {
            return to.refuse(RejectReason::Unknown, Fault::new("P5.6", "to"));
        };
        let confirm = draft.as_ref().map_or(id, |draft| draft.confirm.id());
        let event = RiderEvent::Accept { accept: id, driver, chosen: draft.is_some(), confirm };
        let step = chain.chain.transition(event);
        let slot = SlotRef { key, lane: 0, slot: chain.chain.slot };
        let Some(ride) = ride else { return self.carry_out(&mut shared.offers_mut(), to, slot, &step.sends) };
        if let ([left @ .., RiderWrite::Bind { .. }], Some(draft), Some(asked)) =
            (step.writes.as_slice(), draft, asked)
        {
            let records =
                if left.is_empty() { Vec::new() } else { self.leave_for_nearer(shared, ride, driver) };
            self.commit(&mut shared.offers_mut(), slot, asked, accept, draft, records);
        } else if let (Some(why), Some(search)) = (misfit, self.searches.get_mut(&ride)) {
            search.note_misfit(shared.context.now(), driver, why);
        }
        self.carry_out(&mut shared.offers_mut(), to, slot, &step.sends);
        if !step.writes.is_empty() {
            self.dismiss_deciding(shared, ride);
        }
    }

    fn draft_confirm(
        &self,
        shared: &mut RidesMut<'_>,
        search: &Search,
        asked: &Asked,
        accept: &Verified<Accept>,
    ) -> Option<Draft> {
        let (pickup_salt, drop_salt, contact_salt) =
            (shared.context.random(), shared.context.random(), shared.context.random());
        let secret: [u8; 16] = shared.context.random();
        let fresh = u64::from_le_bytes(shared.context.random()) % 1_000_000;
        let fresh = search.order.desk.as_ref().map_or(fresh, |desk| desk.code.0.into());
        // The user of a ride that goes on with another car may have the code in mind.
        let before = self
            .bound_slot(&search.key)
            .and_then(|slot| shared.rides.agreement(&slot)?.secrets.get(&SecretPurpose::Code));
        let code = before.map_or_else(
            || format!("{fresh:06}"),
            |code| String::from_utf8_lossy(code.expose()).into_owned(),
        );
        let chain = self.chains.get(asked.request.signer())?;
        let ride_request = &search.order;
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
        let name = if ride_request.name.is_empty() {
            &shared.context.config().rider_name
        } else {
            &ride_request.name
        };
        let contact = ContactCard {
            name: name.clone(),
            phone: ride_request.phone.clone(),
            note: ride_request.note.clone(),
        };
        let contact = contact.to_opening(contact_salt);
        let place = PickupPlace {
            point: *ride_request.from.expose(),
            contact: commit(Purpose::Contact, &contact),
            peer: shared.signing.transport(),
            addrs: shared.peers.addresses().to_vec(),
        };
        let pickup = place.to_opening(pickup_salt);
        let drop = ride_request
            .to
            .as_ref()
            .map(|to| DropPlace { point: *to.expose(), note: Text::default() }.to_opening(drop_salt));
        let body = Confirm {
            to: *accept.signer(),
            issued: shared.context.now(),
            accept_id: accept.id(),
            agreement_id: agreement_id(&asked.request.id(), &accept.id()),
            slot,
            prev,
            pickup_commit: commit(Purpose::Pickup, &pickup),
            drop_commit: drop.as_ref().map(|drop| commit(Purpose::Drop, drop)),
            board_hash: board_hash(&secret),
            ext: next_ride_consent(search.order.consents_to_next_ride(shared.context.preferences())),
        };
        let confirm = shared.signing.sign(&chain.signer, body);
        Some(Draft { confirm, pickup, contact, drop, secret, code })
    }

    /// P7.2, W4: the CONFIRM uses up the slot. `records` become durable with it.
    fn commit(
        &mut self,
        shared: &mut OffersMut<'_>,
        slot: SlotRef,
        asked: &Asked,
        accept: &Verified<Accept>,
        draft: Draft,
        mut records: Vec<Record>,
    ) {
        let Some(search) = self.searches.values_mut().find(|search| search.key == slot.key) else { return };
        let (ride, now) = (search.ride, shared.context.now());
        let is_dearer = search.agreed.is_some_and(|before| accept.body().fare > before.fare.amount);
        let why = (!records.is_empty() && !is_dearer).then_some(Reason::NearerCar);
        search.stage.agree();
        (search.need, search.dearer_car) = (None, None);
        search.left_cars.retain(|left| left != accept.signer());
        let ack_timeout = search.ack_timeout(shared.context, shared.peers);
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
            deadline: now + ack_timeout,
        };
        let Asked { offer, request, counter, .. } = asked;
        let mut agreement = Agreement::new(
            bound.clone(),
            offer.offer.clone(),
            counter.clone(),
            request.clone(),
            accept.clone(),
        );
        agreement.confirm = Some(draft.confirm.clone());
        agreement.is_driver_vouched =
            !shared.context.config().issuers.is_empty() && offer.level.is_credentialed();
        records.push(Record::Bound(bound));
        records.extend(agreement.note(&offer.offer, false));
        records.extend(counter.as_ref().and_then(|counter| agreement.note(counter, false)));
        records.extend(agreement.note(request, true));
        records.extend(agreement.note(accept, false));
        records.extend(agreement.note(&draft.confirm, true));
        records.push(agreement.keep(SecretPurpose::Pickup, opening_bytes(&draft.pickup)));
        records.push(agreement.keep(SecretPurpose::Contact, opening_bytes(&draft.contact)));
        records.extend(draft.drop.map(|drop| agreement.keep(SecretPurpose::Drop, opening_bytes(&drop))));
        records.push(agreement.keep(SecretPurpose::Boarding, draft.secret.to_vec()));
        records.push(agreement.keep(SecretPurpose::Code, draft.code.into_bytes()));
        records.extend(agreement.keep_order(&search.order));
        shared.offers.pin(&driver);
        // The witness compares a false boarding with this node's CONFIRM (E4c).
        shared.offers.witness().observe_confirm(now, &draft.confirm, true);
        shared.rides.add_agreement(agreement, shared.context);
        let retry = now + shared.context.config().timers.confirm_retry;
        records.extend(shared.rides_mut().queue(
            slot,
            Kind::Confirm,
            draft.confirm.id(),
            draft.confirm.bytes(),
            retry,
        ));
        shared.context.persist(records);
        if let Some(entry) = shared.rides.get_mut(&ride) {
            (entry.slot, entry.request, entry.refusal) = (Some(slot), Some(request.id()), None);
        }
        for timer in [Timer::Decide, Timer::OpenAfter, Timer::Patience] {
            shared.context.clear_timer(timer.of(ride));
        }
        shared.context.set_timer(Timer::Doubt(slot), now + ack_timeout);
        shared.rides.set_ride(ride, RideState::Committed, why, shared.context);
    }

    /// Handles a driver's ACK, which makes the ride firm (P7.9, W5).
    pub(crate) fn on_ack(&mut self, shared: &mut Shared, to: &mut Responder, ack: &Verified<Ack>) {
        let body = ack.body();
        let (driver, confirm) = (*ack.signer(), body.confirm_id);
        let Some(slot) = shared.rides.slot_by_agreement(&body.agreement_id) else {
            return to.refuse(RejectReason::Unknown, Fault::new("P7.9", "agreement_id"));
        };
        let theirs = |agreement: &Agreement| {
            agreement.counterparty() == driver
                && agreement.confirm.as_ref().is_some_and(|own| own.id() == confirm)
                && agreement.accept.body().slot == body.slot
        };
        if !shared.rides.agreement(&slot).is_some_and(theirs) {
            return to.refuse(RejectReason::Bad, Fault::new("P7.9", "signer, confirm_id or slot"));
        }
        let witnessed = shared.offers.witness().observe_ack(shared.context.now(), ack);
        shared.offers.accuse(witnessed, &mut shared.context, &shared.signing);
        let Some(chain) = self.chains.get_mut(&slot.key) else {
            return to.refuse(RejectReason::Unknown, Fault::new("P5.6", "to"));
        };
        let step = chain.chain.transition(RiderEvent::Ack { confirm, driver });
        if let [RiderWrite::Firm { .. }] = step.writes.as_slice() {
            self.become_firm(shared, to, slot, ack);
        }
        self.carry_out(&mut shared.offers_mut(), to, slot, &step.sends);
    }

    fn become_firm(&mut self, shared: &mut Shared, from: &Responder, slot: SlotRef, ack: &Verified<Ack>) {
        let now = shared.context.now();
        let search = self.searches.values().find(|search| search.key == slot.key);
        let silence = search.map_or(shared.context.config().timers.doubt, |search| {
            search.ack_timeout(&shared.context, &shared.peers)
        });
        let vehicle = from.attachments.iter().rev().find_map(|attachment| match attachment {
            Attachment::VehicleOpening(opening) => Some(opening.clone()),
            _ => None,
        });
        shared.rides.drop_rows(&slot, |kind| kind == Kind::Confirm, &mut shared.context);
        let mut records = vec![Record::Firm { slot, at: now }];
        let Some(agreement) = shared.rides.agreement_mut(&slot) else { return };
        agreement.heard = now;
        agreement.silence_max = silence;
        agreement.phase = RideState::Firm;
        agreement.firm_at = Some(now);
        let ride = agreement.bound.ride;
        let agreed = Money { amount: agreement.bound.fare, currency: agreement.bound.currency };
        // Another car need not match the longer free time of a marked offer.
        let free_max = if agreement.is_next_ride() { Tariff::default().cancel_free } else { DRIVE_MAX };
        let is_by_taximeter = agreement.is_by_taximeter();
        let known = tariff_of(agreement.offer.body()).map(|tariff| KnownTerms {
            fare: agreed,
            tariff: Tariff { cancel_free: tariff.cancel_free.min(free_max), ..*tariff },
            is_estimate: is_by_taximeter,
        });
        records.extend(agreement.note(ack, false));
        let promised = agreement.accept.body().vehicle_commit;
        let opened = vehicle.filter(|opening| commit(Purpose::Vehicle, opening) == promised);
        records.extend(opened.map(|opening| agreement.keep(SecretPurpose::Vehicle, opening_bytes(&opening))));
        shared.context.persist(records);
        shared.context.clear_timer(Timer::Doubt(slot));
        shared.context.set_timer(Timer::Status(slot), now + silence.half());
        shared.rides_mut().begin_sharing();
        let before = self.searches.get_mut(&ride).and_then(|search| {
            search.order.handed_to = None;
            search.order.allows_taximeter &= is_by_taximeter || !search.order.asks_about_taximeter;
            search.note_firm(&shared.context, &mut shared.rides, ride, known)
        });
        self.end_asking(shared, ride);
        let news = before.map(|_| Reason::OtherCar { sum: agreed });
        shared.rides.set_ride(ride, RideState::Firm, news, &mut shared.context);
        shared.rides.announce_other_car(slot, &mut shared.context);
        shared.rides.warn_of_unseen_stops(slot, &mut shared.context);
        self.experience.standings.answered(ack.signer());
        // The rider may have learned of a nearer car since it asked this one.
        if let Some(car) = self.leavable(shared.view(), ride)
            && let Some(search) = self.searches.get_mut(&ride)
        {
            search.change_within = car.within;
            shared.context.wake_search(ride, now + silence.half());
        }
        self.leave_if_firm(&mut shared.offers_mut());
    }

    /// Handles a driver's VOID (P7.10, P7.13).
    pub(crate) fn on_void(&mut self, shared: &mut Shared, to: &mut Responder, void: &Verified<Void>) {
        let body = void.body();
        let (accept, driver, now) = (body.accept_id, *void.signer(), shared.context.now());
        let Some(slot) = shared.rides.slot_by_accept(&accept) else {
            // An ACCEPT that this rider did not take has ended. The answer is empty (P5.5). It
            // ends only once, too.
            let asked = self.was_asked(&body.to, &driver);
            let witnessed = shared.offers.witness().observe_void_of_untaken(now, void, asked);
            shared.offers.accuse(witnessed, &mut shared.context, &shared.signing);
            return to.nothing();
        };
        let Some(agreement) =
            shared.rides.agreement(&slot).filter(|agreement| agreement.counterparty() == driver)
        else {
            return to.refuse(RejectReason::Unknown, Fault::new("P7.10", "accept_id"));
        };
        let own_end = agreement.own_end().map(|stored| stored.id);
        let witnessed = shared.offers.witness().observe_void(now, void);
        shared.offers.accuse(witnessed, &mut shared.context, &shared.signing);
        // P5.5: a VOID shows that RELEASE or COSIGN has arrived if it answers or names it. The
        // driver repeats any other VOID until it has them.
        let answers = match to.about {
            Some(About::Row(id, _)) => Some(id),
            _ => body.ref_id,
        };
        if let Some(id) = own_end.filter(|id| answers == Some(*id)) {
            shared.rides.note_delivered(&id, &mut shared.context);
        }
        let record = shared.rides.note_theirs(slot, void, &shared.context);
        if shared
            .rides
            .agreement(&slot)
            .is_some_and(|agreement| agreement.is_firm() && agreement.has_bill_after_void())
        {
            shared.context.persist(record);
            shared.context.set_timer_by(Timer::Cosign(slot), now + shared.context.config().timers.cosign);
            return to.nothing();
        }
        let terms = EndingTerms { ref_id: Some(void.id()), ..EndingTerms::default() };
        self.apply(shared, to, slot, RiderEvent::Void { accept, driver }, record, terms);
        shared.rides.correct_end(slot, &mut shared.context);
        agree_to_crossed_bill(&mut shared.rides_mut(), slot);
    }

    /// P8.15: cancels the ride with a silent driver as unreachable.
    pub(crate) fn leave_silent(&mut self, shared: &mut Shared, slot: SlotRef) {
        let Some(agreement) = shared.rides.agreement(&slot) else { return };
        let (ride, driver) = (agreement.bound.ride, agreement.counterparty());
        self.experience.standings.left(shared.context.now(), driver);
        let terms = EndingTerms { reason: EndReason::Unreachable, ..EndingTerms::default() };
        self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
        let (is_searching, ride) = (self.searches.contains_key(&ride), shared.rides.name_of(ride));
        shared.context.tell(if is_searching {
            Notice::LeftSilentDriverSearching { ride }
        } else {
            Notice::LeftSilentDriver { ride }
        });
    }

    /// P27.6: a revocation may have come with any input.
    pub(crate) fn warn_if_revoked(shared: &mut RidesMut<'_>) {
        if shared.offers.admission().certificates().revocations().any(|list| !list.body().serials.is_empty())
        {
            shared.rides.firm_slots(None).into_iter().for_each(|slot| shared.warn_if_revoked(slot));
        }
    }

    /// P27.3: leaves a car that is not that of its driver's credential.
    pub(crate) fn leave_if_other_vehicle(&mut self, shared: &mut Shared, sender: Option<PeerKey>) {
        if shared.context.config().issuers.is_empty() || shared.signing.halted().is_some() {
            return;
        }
        let Some(slot) = shared.rides.firm_slots(sender).into_iter().find(|slot| {
            shared.rides.is_other_vehicle(*slot, &mut shared.context, &mut shared.coop, &mut shared.peers)
        }) else {
            return;
        };
        let Some(ride) = shared.rides.agreement(&slot).map(|agreement| agreement.bound.ride) else { return };
        let name = shared.rides.name_of(ride);
        let terms = EndingTerms { reason: EndReason::VehicleMismatch, ..EndingTerms::default() };
        self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
        shared.context.tell(Notice::LeftOtherVehicle { ride: name });
    }

    pub(super) fn on_ack_timeout(&mut self, shared: &mut Shared, slot: SlotRef) {
        let terms = EndingTerms { reason: EndReason::Unreachable, ..EndingTerms::default() };
        self.apply(shared, &mut Responder::none(), slot, RiderEvent::DoubtEnded, None, terms);
    }
}
