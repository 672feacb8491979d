//! Shift keys: made, certified, replaced (P3, P16.2, P16.3, P17).

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{Duration, PublicKey, Role, StatementId, Timestamp};
use hailmesh_wire::{Credential, Extensions, Replacement, Replaces, ShiftCert, Signed, Verified};

use super::Driver;
use crate::context::Context;
use crate::coop::Coop;
use crate::coop::credential::credential_of;
use crate::handshake::{DriverChain, DriverSlot, Held};
use crate::journal::{KeyRecord, Record, SecretSeed};
use crate::ride::notes::SETTLING_WINDOW;
use crate::ride::{Agreement, Rides};
use crate::shared::Shared;
use crate::signing::{Halt, Keys, Signer, Signing};
use crate::timers::Timer;
use crate::update::Update;

/// Life of a shift key, at most 12 h (P17.4).
const SHIFT_LIFE: Duration = Duration::from_hours(12);
/// How long before its end a shift key is replaced, if the lane is free.
const ROTATION_LEAD_TIME: Duration = Duration::from_mins(30);
/// How long a replaced key outlasts the notes of its rides. Erasure is final, and a clock may show the wrong day.
const ERASURE_DELAY: Duration = Duration::from_hours(24);
/// The most by which a certificate's serial exceeds the one before it.
const SERIAL_STEP_MAX: u64 = 1 << 40;
/// When to try again while the lane is bound.
const ROTATION_RETRY_DELAY: Duration = Duration::from_mins(1);
/// The driver waits for a certificate that begins at most this much later, because clocks are never
/// exact.
const CLOCK_SKEW_MAX: Duration = Duration::from_mins(1);

/// When the shift keys of a journal were certified: no two windows may overlap (E7).
#[derive(Default)]
pub(crate) struct Shifts {
    known: Vec<(Timestamp, Timestamp)>,
    /// Latest end of certificates that this journal does not know.
    lost_until: Option<Timestamp>,
}

impl Shifts {
    /// The windows of the driver keys that a journal holds.
    pub(crate) fn of<'k>(held: impl Iterator<Item = &'k KeyRecord>) -> Self {
        let mut shifts = Self::default();
        for key in held.filter(|key| key.role == Role::Driver) {
            shifts.known.push((key.created, key.until));
            if key.replaces_lost {
                shifts.lost_until = shifts.lost_until.max(Some(key.created + SHIFT_LIFE));
            }
        }
        shifts
    }
}

/// The newest of these keys. Their serials tell, since a wrong clock may date a key after its successor.
pub(crate) fn key_in_use<'k>(keys: impl Iterator<Item = &'k KeyRecord>) -> Option<&'k KeyRecord> {
    let serial = |key: &KeyRecord| Some(Signed::<ShiftCert>::decode(key.cert.clone()?).ok()?.body().serial);
    keys.max_by(|record, other| match serial(record).zip(serial(other)) {
        Some((left, right)) => left.wrapping_sub(right).cast_signed().cmp(&0),
        None => record.created.cmp(&other.created),
    })
}

/// The shift key that the driver signs with, and its certificate.
pub(crate) struct Shift {
    pub(super) signer: Signer,
    pub(crate) key: PublicKey,
    pub(crate) cert: Option<Verified<ShiftCert>>,
    /// The credential that the certificate names; after a restart none until a ride or the caller shows it.
    pub(super) credential: Option<Verified<Credential>>,
    /// The window of the certificate.
    pub(super) from: Timestamp,
    pub(super) until: Timestamp,
    /// Whether the certificate replaces all keys of a lost journal.
    pub(super) replaces_lost: bool,
    /// When the shift keys of this journal were certified.
    windows: Shifts,
}

impl Shift {
    /// A shift key of the journal.
    fn restore(signing: &Signing, windows: Shifts, record: &KeyRecord) -> Self {
        let signer = Arc::new(SigningKey::from_bytes(&record.secret.0));
        let read = |cert: &Arc<[u8]>| Verified::from_own_journal(Arc::clone(cert), signing.signatures()).ok();
        Self {
            key: PublicKey::from(signer.verifying_key()),
            signer,
            cert: record.cert.as_ref().and_then(read),
            credential: None,
            from: record.created,
            until: record.until,
            replaces_lost: record.replaces_lost,
            windows,
        }
    }

    /// A new shift key in place of `old`, certified by this node's identity (P16.2).
    /// The certificate must not overlap with one that it does not replace (P16.7). After a wrong clock
    /// there may be others than `old`: if one of them begins later, the new one ends there; if one
    /// is still valid, the new one replaces them all, as if they were lost.
    fn certified(
        context: &mut Context,
        signing: &Signing,
        coop: &Coop,
        mut shifts: Shifts,
        old: Option<&Self>,
        lost: bool,
    ) -> Self {
        let now = context.now();
        let signer: Signer = Arc::new(SigningKey::from_bytes(&context.random()));
        let ahead = shifts.known.iter().map(|(from, _)| *from).filter(|from| *from > now).min();
        let until = ahead.map_or(now + SHIFT_LIFE, |ahead| ahead.min(now + SHIFT_LIFE));
        let credential = usable_credential(context, coop).cloned();
        let until = credential.as_ref().map_or(until, |credential| until.min(credential.body().until));
        if lost {
            shifts.lost_until = shifts.lost_until.max(Some(now + SHIFT_LIFE));
        }
        // Another key may be of the same millisecond as the old one.
        let of_old = old.and_then(|old| shifts.known.iter().position(|it| *it == (old.from, old.until)));
        let mut others = shifts.known.iter().enumerate().filter(|(index, _)| Some(*index) != of_old);
        let overlaps = others.any(|(_, (from, end))| *from < until && *end > now);
        // The certificates of a lost journal are unknown, except that they end by then.
        let replaces = if shifts.lost_until.is_some_and(|end| now < end) || overlaps {
            Some(Replaces { cert: None, how: Replacement::Lost })
        } else {
            old.map(|old| Replaces {
                cert: old.cert.as_ref().map(|cert| cert.id()),
                how: Replacement::Closed,
            })
        };
        shifts.known.retain(|(_, end)| *end > now);
        shifts.known.push((now, until));
        let replaces_lost = replaces.as_ref().is_some_and(|replaced| replaced.how == Replacement::Lost);
        let key = PublicKey::from(signer.verifying_key());
        // Serials rise by a random step, so two copies of a home do not choose the same one.
        let random = u64::from_le_bytes(context.random());
        let before = old.and_then(|old| old.cert.as_ref()).map(|cert| cert.body().serial);
        let body = ShiftCert {
            serial: before.map_or(random, |before| before.wrapping_add(1 + random % SERIAL_STEP_MAX)),
            issued: now,
            subject: key,
            role: Role::Driver,
            from: now,
            until,
            cred_id: credential.as_ref().map(|credential| credential.id()),
            replaces,
            ext: Extensions::NONE,
        };
        let cert = Some(signing.sign(signing.identity(), body));
        Self { signer, key, cert, credential, from: now, until, replaces_lost, windows: shifts }
    }

    /// When to replace the shift key: before its end, or exactly at its end if another key begins
    /// or its credential ends there.
    fn rotate_at(&self) -> Timestamp {
        let cut = self.windows.known.iter().any(|(from, _)| *from == self.until);
        let is_last = self.named().is_some() && self.until < self.from + SHIFT_LIFE;
        if cut || is_last { self.until } else { self.until - ROTATION_LEAD_TIME }
    }

    /// The credential that the certificate names.
    fn named(&self) -> Option<StatementId> {
        self.cert.as_ref()?.body().cred_id
    }

    /// Whether the driver has become a member with another vehicle than that of this key's credential.
    pub(super) fn has_old_vehicle(&self, coop: &Coop) -> bool {
        let both = self.credential.as_ref().zip(coop.member());
        both.is_some_and(|(old, new)| old.body().vehicle_commit != new.credential.body().vehicle_commit)
    }

    /// Whether an issuer that counts here vouches for this key.
    pub(super) fn is_vouched(&self, context: &Context) -> bool {
        self.credential
            .as_ref()
            .is_some_and(|credential| context.config().issuers.contains(credential.signer()))
    }

    /// Whether the driver has a credential that says more than that of this key. One that only lasts longer
    /// waits for the next key, unless it has cut this one short.
    pub(super) fn lacks_credential(&self, context: &Context, coop: &Coop) -> bool {
        let Some(new) = usable_credential(context, coop) else { return false };
        let terms = |credential: &Verified<Credential>| {
            (
                *credential.signer(),
                credential.body().serial,
                credential.body().classes.clone(),
                credential.body().vehicle_commit,
            )
        };
        self.credential.as_ref().is_none_or(|old| {
            terms(old) != terms(new) || old.body().until == self.until && new.body().until > self.until
        })
    }

    /// Whether the shift key can stay in use: it has enough life left, and its certificate has
    /// begun. If the clock was ahead at the start, no peer takes the certificate yet, and it covers
    /// nothing that is signed now (P8.9).
    pub(super) fn is_usable(&self, now: Timestamp) -> bool {
        now < self.rotate_at() && self.is_valid(now)
    }

    /// Whether peers take what the key signs now.
    pub(super) fn is_valid(&self, now: Timestamp) -> bool {
        now < self.until && self.from <= now + CLOCK_SKEW_MAX
    }

    fn record(&self, now: Timestamp) -> KeyRecord {
        KeyRecord {
            key: self.key,
            role: Role::Driver,
            secret: SecretSeed(self.signer.to_bytes()),
            cert: self.cert.as_ref().map(|cert| Arc::clone(cert.bytes())),
            created: now,
            until: self.until,
            replaces_lost: self.replaces_lost,
        }
    }
}

impl Driver {
    /// The driver of a new journal, with its first shift key. If an older journal was lost, the key
    /// replaces all keys in it. Otherwise their certificates would be evidence against their owner
    /// (E7).
    pub(crate) fn first(
        context: &mut Context,
        signing: &mut Signing,
        coop: &Coop,
        shifts: Shifts,
        lost: bool,
    ) -> Self {
        let shift = Shift::certified(context, signing, coop, shifts, None, lost);
        let driver = Self::new(shift, context);
        context.persist([Record::Key(driver.shift.record(context.now()))]);
        driver.take_over(signing);
        driver
    }

    /// The driver of an existing journal, with the key that it used last.
    pub(crate) fn restore(
        context: &Context,
        signing: &Signing,
        rides: &Rides,
        shifts: Shifts,
        key: &KeyRecord,
        seq: u64,
    ) -> Self {
        let shift = Shift::restore(signing, shifts, key);
        let mut driver = Self::new(shift, context);
        driver.chain = chain_of_agreements(rides, &key.key);
        (driver.offer.seq, driver.offer.seq_limit) = (seq, seq);
        for agreement in rides.agreements().filter(|agreement| agreement.role() == Role::Driver) {
            let of = agreement.slot().key;
            if of == driver.shift.key {
                driver.offer.history.push(agreement.offer.clone(), Timestamp::MIN);
                // The caller may have only a later credential, which is no reason for a new key.
                if driver.shift.credential.is_none() {
                    let shown = credential_of(&agreement.offer).cloned();
                    driver.shift.credential = shown.and_then(|it| it.verify_with(signing.signatures()).ok());
                }
            } else {
                driver.retired.entry(of).or_insert_with(|| chain_of_agreements(rides, &of));
            }
        }
        driver
    }

    /// The node starts: makes sure that the key can be used.
    pub(crate) fn start(&mut self, shared: &mut Shared, keys: &Keys) {
        if keys.lost {
            self.replace_key(shared, true);
        } else if keys.new_host {
            // The key was in use before. A copy of this home may still use it.
            self.listens_until =
                shared.context.now() + shared.context.config().timers.offer_refresh.saturating_mul(2);
        } else if !self.shift.is_usable(shared.context.now()) && self.is_free() {
            self.replace_key(shared, false);
        }
        let erased = self.erase_former_keys(&shared.context, &mut shared.signing, &shared.rides, false);
        if !erased.is_empty() {
            shared.context.persist(erased);
        }
        shared.rides_mut().plan_to_announce_key();
        self.arm_rotation(&mut shared.context, &shared.coop);
    }

    /// The shift key in use.
    pub(crate) const fn key(&self) -> PublicKey {
        self.shift.key
    }

    /// Adds the ended slots of a key to its chain, after some have been reloaded.
    pub(crate) fn take_up_slots_of(&mut self, key: PublicKey, signing: &mut Signing, rides: &Rides) {
        let stored = chain_of_agreements(rides, &key);
        if key == self.shift.key {
            self.chain.lane.past.extend(stored.lane.past);
        } else {
            self.retired.insert(key, stored);
            signing.retire_key(key);
        }
    }

    pub(crate) fn note_replaced(&mut self, key: PublicKey, at: Timestamp) {
        self.replaced_at.insert(key, at);
    }

    /// P17.5: erases the replaced keys whose rides take no more notes, or all if they are `lost`.
    fn erase_former_keys(
        &mut self,
        context: &Context,
        signing: &mut Signing,
        rides: &Rides,
        lost: bool,
    ) -> Vec<Record> {
        let then = context.now() - ERASURE_DELAY;
        // An evicted ride cannot be asked, so it may take notes for as long as any ride can.
        let may_have_evicted_ride = |key: &PublicKey| {
            context.config().evicts_rides
                && self.replaced_at.get(key).is_some_and(|at| then < *at + SETTLING_WINDOW)
        };
        let has_notes = |key: &PublicKey| {
            may_have_evicted_ride(key)
                || rides.agreements().any(|it| it.slot().key == *key && it.takes_notes(then))
        };
        let spent: Vec<PublicKey> = signing.former_keys().filter(|key| lost || !has_notes(key)).collect();
        for key in &spent {
            self.replaced_at.remove(key);
            if context.config().evicts_rides {
                self.retired.remove(key);
            }
            signing.erase_former_key(key);
        }
        spent.into_iter().map(|key| Record::KeyErased { key }).collect()
    }

    /// From now on the node signs with this driver's key, and peers reach it by that key.
    pub(crate) fn take_over(&self, signing: &mut Signing) {
        for key in self.retired.keys() {
            signing.retire_key(*key);
        }
        signing.add_key(self.shift.key, &self.shift.signer);
        signing.set_transport(self.shift.key.to_peer_key());
    }

    pub(crate) fn arm_rotation(&self, context: &mut Context, coop: &Coop) {
        let now = context.now();
        let due = if self.shift.is_usable(now) && !self.shift.lacks_credential(context, coop) {
            self.shift.rotate_at()
        } else {
            now
        };
        let begins = coop.member().map(|member| member.credential.body().from);
        let due = begins.filter(|from| *from > now).map_or(due, |from| due.min(from));
        context.set_timer(Timer::Rotate, due.max(now + ROTATION_RETRY_DELAY));
    }

    /// P16.3: replaces the shift key. The node still answers for what continues under the old one.
    fn replace_key(&mut self, shared: &mut Shared, lost: bool) {
        let shifts = std::mem::take(&mut self.shift.windows);
        let shift = Shift::certified(
            &mut shared.context,
            &shared.signing,
            &shared.coop,
            shifts,
            Some(&self.shift),
            lost,
        );
        let former = std::mem::replace(&mut self.shift, shift);
        self.forget_state_of_key(&shared.context);
        shared.offers.unpin(&former.key);
        shared.peers.forget_addresses();
        let mut records = if lost { shared.market_mut().give_up_live() } else { Vec::new() };
        // As the agreements show it now: nothing under the old key is live any more.
        self.retired.insert(former.key, chain_of_agreements(&shared.rides, &former.key));
        records.push(Record::Key(self.shift.record(shared.context.now())));
        shared.signing.keep_former_key(former.key, former.signer);
        self.note_replaced(former.key, shared.context.now());
        records.extend(self.erase_former_keys(&shared.context, &mut shared.signing, &shared.rides, lost));
        shared.context.persist(records);
        self.take_over(&mut shared.signing);
        shared.rides_mut().plan_to_announce_key();
        shared.context.tell(Update::KeyReplaced { key: self.shift.key });
        self.arm_rotation(&mut shared.context, &shared.coop);
        self.offer_changed(&mut shared.context, &shared.signing);
    }

    /// The driver has got a credential: its key must be certified under it (P27.1).
    pub(crate) fn follow_credential(&mut self, context: &mut Context, signing: &Signing, coop: &Coop) {
        let named = self.shift.named();
        let member = coop.member().filter(|member| named == Some(member.credential.id()));
        if let Some(member) = member.filter(|_| self.shift.credential.is_none()) {
            self.shift.credential = Some(member.credential.clone());
            self.offer_changed(context, signing);
        }
        self.arm_rotation(context, coop);
        if self.shift.lacks_credential(context, coop) {
            context.set_timer_by(Timer::Rotate, context.now());
        }
    }

    /// The shift key nears its end: planned replacement happens only in FREE (P16.3).
    pub(super) fn rotate_key(&mut self, shared: &mut Shared) {
        if !self.is_free()
            || !self.requests.pending.is_empty()
            || shared.signing.halted() == Some(Halt::Shutdown)
        {
            return shared.context.set_timer(Timer::Rotate, shared.context.now() + ROTATION_RETRY_DELAY);
        }
        // A copy of this home may still be heard, and a new key would hide it (P11.9).
        if shared.context.now() < self.listens_until {
            return shared.context.set_timer(Timer::Rotate, self.listens_until);
        }
        // The old offer goes first, so that riders do not ask a key that is gone.
        self.withdraw(&mut shared.offers_mut());
        self.replace_key(shared, false);
    }

    /// P11.9: looks at an offer with the signature of this driver's key. If this node did not make
    /// it, the key is in use elsewhere. It signs nothing any more, and the driver continues under a
    /// new key, which admits what was live under the old.
    pub(crate) fn check_own_offer(&mut self, shared: &mut Shared, seq: u64, slot: u64) {
        let open = self.chain.lane.slot + u64::from(self.chain.lane.held().is_some());
        if seq > self.offer.seq || slot > open {
            shared.context.tell(Update::Cloned { key: self.shift.key });
            self.replace_key(shared, true);
        }
    }
}

/// The driver's credential, if a certificate that is made now can lie in its window (P16.2).
fn usable_credential<'a>(context: &Context, coop: &'a Coop) -> Option<&'a Verified<Credential>> {
    let credential = &coop.member()?.credential;
    (credential.body().from..credential.body().until).contains(&context.now()).then_some(credential)
}

/// The chain of a driver key, rebuilt from its agreements.
fn chain_of_agreements(rides: &Rides, key: &PublicKey) -> DriverChain {
    let of_key = rides.agreements().filter(|agreement| agreement.slot().key == *key);
    DriverChain::from_journal(of_key.map(|agreement: &Agreement| {
        let bound = &agreement.bound;
        DriverSlot {
            slot: agreement.slot().slot,
            held: Held { request: bound.request, accept: bound.accept, rider: bound.counterparty },
            // Of a live slot only what W2 made durable counts.
            confirm: agreement
                .confirm
                .as_ref()
                .filter(|_| agreement.firm_at.is_some() || agreement.ended.is_some())
                .map(|confirm| confirm.id()),
            arrived: agreement.arrived_at.is_some(),
            boarded: agreement.is_in_progress() && !agreement.drives_without_secret(),
            completes: agreement.completes(),
            ended: agreement.ended.map(|ended| (ended.outcome, ended.proof)),
        }
    }))
}
