//! Ride keys: one signing key for each ride request, stored before it is needed (P3, P17).

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{Cell, Duration, Private, PublicKey, Role, Timestamp};
use hailmesh_wire::RideState;

use super::{Chain, Rider};
use crate::codes::Reason;
use crate::context::Context;
use crate::handshake::{Binding, RiderChain, RiderSlot};
use crate::journal::{KeyRecord, Record, SecretSeed};
use crate::matching::desk_pickup_at;
use crate::ride::{Agreement, Rides};
use crate::shared::Shared;
use crate::signing::{Keys, Signer, Signing};

/// Life of a ride key, at most 24 h (P3).
const RIDE_LIFE: Duration = Duration::from_hours(24);

impl Rider {
    /// The node starts.
    pub(crate) fn start(&mut self, shared: &mut Shared, keys: &Keys) {
        if keys.lost {
            self.replace_keys(shared);
        }
        if shared.rides.agreements().any(|agreement| desk_pickup_at(agreement.request.body()).is_some()) {
            self.is_desk = true;
        }
        self.prepare_ride_key(&mut shared.context, &mut shared.signing, &shared.rides);
        Self::resume_riders_words(shared);
        // People mostly want a car where they were: the node hears those around before it is asked.
        let last = shared.rides.agreements().max_by_key(|agreement| agreement.bound.at);
        if let Some(pickup) = last.and_then(Agreement::pickup) {
            self.here = Some(Private(pickup.point));
            self.listen(&mut shared.offers_mut());
        }
    }

    /// Takes up a key of the journal, if it is still needed.
    pub(crate) fn restore(
        &mut self,
        signing: &mut Signing,
        rides: &Rides,
        record: &KeyRecord,
        seq: u64,
    ) -> bool {
        // A ride key that bound nothing, or has no slot left to be asked about, is of no
        // further use: every wanted ride has a fresh one (P17.4).
        if !rides.slots().any(|slot| slot.key == record.key) {
            return false;
        }
        let signer = Arc::new(SigningKey::from_bytes(&record.secret.0));
        signing.add_key(record.key, &signer);
        let chain = chain_of_agreements(rides, &record.key);
        self.chains.insert(record.key, Chain { signer, until: record.until, chain, seq, seq_limit: seq });
        true
    }

    /// P11.8: ride keys of a journal that was restored or copied sign nothing.
    fn replace_keys(&mut self, shared: &mut Shared) {
        let mut records = shared.market_mut().give_up_live();
        for key in std::mem::take(&mut self.chains).into_keys() {
            shared.signing.forget_key(&key);
            records.push(Record::KeyErased { key });
        }
        shared.context.persist(records);
        let open = shared.rides.iter().filter(|(_, ride)| !ride.state.is_over());
        let open: Vec<_> = open.map(|(id, _)| *id).collect();
        for ride in open {
            let why = Some(Reason::JournalRestored);
            shared.rides.set_ride(ride, RideState::Cancelled, why, &mut shared.context);
        }
    }

    /// Makes the key of the next wanted ride durable ahead of time (W9), so that a
    /// search starts without waiting for the disk, and its first proof of work.
    pub(super) fn prepare_ride_key(&mut self, context: &mut Context, signing: &mut Signing, rides: &Rides) {
        self.erase_old_keys(context, signing, rides);
        let now = context.now();
        if self.spare.as_ref().is_some_and(|(_, until)| *until >= now + Duration::from_hours(1)) {
            return;
        }
        let signer = Arc::new(SigningKey::from_bytes(&context.random()));
        let key = PublicKey::from(signer.verifying_key());
        let until = now + RIDE_LIFE;
        context.persist([Record::Key(KeyRecord {
            key,
            role: Role::Rider,
            secret: SecretSeed(signer.to_bytes()),
            cert: None,
            created: now,
            until,
            replaces_lost: false,
        })]);
        if let Some((unused, _)) = self.spare.replace((signer, until)) {
            // The probes of a quote may have made the key known.
            signing.forget_key(&unused.verifying_key().into());
        }
        self.prepare_work(context, signing);
    }

    /// Orders the proofs of work that a ride from here would need now, or early in the next hour.
    pub(crate) fn prepare_work(&self, context: &mut Context, signing: &mut Signing) {
        let Some((signer, _)) =
            self.spare.as_ref().filter(|_| context.config().pow_bits > 0 && !self.is_desk)
        else {
            return;
        };
        let key = PublicKey::from(signer.verifying_key());
        signing.has_worked_for_request(&key, context);
        // During a ride the place changes, and no search is near.
        if let Some(here) = self.here.filter(|_| self.bound().is_none()) {
            signing.has_worked_for_offer(
                &key,
                Cell::at(*here.expose(), context.config().rider_precision),
                context,
            );
        }
    }

    /// P17.5: a ride key past its life is erased once its agreements have ended, no notes pass
    /// any more, and nothing of it is on its way.
    fn erase_old_keys(&mut self, context: &mut Context, signing: &mut Signing, rides: &Rides) {
        let needs_key =
            |agreement: &Agreement| agreement.ended.is_none() || agreement.delivers_notes(context.now());
        let open = |key: &PublicKey| {
            rides.agreements().any(|agreement| agreement.slot().key == *key && needs_key(agreement))
                || rides.outbox().has_key(key)
        };
        let is_searching = |key: &PublicKey| self.searches.values().any(|search| search.key == *key);
        let is_dead =
            |key: &PublicKey, chain: &Chain| context.now() > chain.until && !is_searching(key) && !open(key);
        let dead: Vec<PublicKey> =
            self.chains.iter().filter(|(key, chain)| is_dead(key, chain)).map(|(key, _)| *key).collect();
        for key in &dead {
            self.chains.remove(key);
            signing.forget_key(key);
        }
        context.persist(dead.into_iter().map(|key| Record::KeyErased { key }));
    }

    /// The secret of a ride key that is not erased yet.
    pub(crate) fn signer_of(&self, key: &PublicKey) -> Option<&Signer> {
        self.chains.get(key).map(|chain| &chain.signer)
    }

    /// The key for a ride that is wanted now.
    pub(super) fn take_ride_key(
        &mut self,
        context: &mut Context,
        signing: &mut Signing,
        rides: &Rides,
    ) -> (Signer, Timestamp) {
        self.prepare_ride_key(context, signing, rides);
        let fresh = || (Arc::new(SigningKey::from_bytes(&context.random())), context.now() + RIDE_LIFE);
        self.spare.take().unwrap_or_else(fresh)
    }
}

/// The chain of a ride key, rebuilt from its agreements.
fn chain_of_agreements(rides: &Rides, key: &PublicKey) -> RiderChain {
    let of_key = rides.agreements().filter(|agreement| agreement.slot().key == *key);
    RiderChain::from_journal(of_key.map(|agreement| {
        let confirm =
            agreement.confirm.as_ref().map_or_else(|| agreement.bound.accept, |confirm| confirm.id());
        RiderSlot {
            slot: agreement.slot().slot,
            binding: Binding { accept: agreement.bound.accept, driver: agreement.counterparty(), confirm },
            firm: agreement.firm_at.is_some(),
            boarded: agreement.is_in_progress() && !agreement.rests_on_riders_word(),
            ended: agreement.ended.map(|ended| ended.outcome),
        }
    }))
}
