//! Rebuilding a marketplace from its journal (P11.6).

use std::collections::BTreeMap;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{PublicKey, Role, Timestamp};
use hailmesh_wire::{AnyStatement, AnyVerified, Ed25519, RideState, Signatures};

use crate::config::Config;
use crate::driver::{Driver, Shifts, key_in_use};
use crate::journal::{KeyRecord, Record, RecoverError, SlotRef};
use crate::marketplace::{Marketplace, Side};
use crate::output::Output;
use crate::ride::Agreement;
use crate::ride::history::{Draft, add_to_draft, made, restore_agreement};
use crate::rider::Rider;
use crate::shared::{Keys, Shared};
use crate::timers::Timer;

impl Marketplace {
    /// A marketplace that continues from its journal. Without records it is a new one.
    ///
    /// # Errors
    /// A configuration value outside its bounds, or a journal that cannot be trusted:
    /// then nothing must be signed with its keys.
    pub fn recover(
        config: impl Into<Arc<Config>>,
        keys: Keys,
        seed: [u8; 32],
        records: impl IntoIterator<Item = Record>,
        now: Timestamp,
    ) -> Result<Self, RecoverError> {
        Self::recover_with(config, keys, seed, records, now, Arc::new(Ed25519))
    }

    /// A marketplace that continues from its journal, with a simulation's signatures ([`Marketplace::new_with`]).
    ///
    /// # Errors
    /// A configuration value outside its bounds, or a journal that cannot be trusted.
    pub fn recover_with(
        config: impl Into<Arc<Config>>,
        keys: Keys,
        seed: [u8; 32],
        records: impl IntoIterator<Item = Record>,
        now: Timestamp,
        signatures: Arc<dyn Signatures>,
    ) -> Result<Self, RecoverError> {
        let mut shared = Shared::new(config.into(), &keys, seed, now, signatures)?;
        let journal = JournalKeys::read(&mut shared, records)?;
        let restored = journal.side(&mut shared, keys.role);
        shared.witness_again();
        let under_way = shared.rearm();
        let side = match restored {
            Some(Side::Driver(mut driver)) => {
                for slot in under_way {
                    driver.expect_end(&mut shared, slot);
                }
                driver.start(&mut shared, &keys);
                Side::Driver(driver)
            }
            Some(Side::Rider(mut rider)) => {
                rider.start(&mut shared, &keys);
                Side::Rider(rider)
            }
            Some(Side::Relay) | None => Side::new(&mut shared, &keys, Shifts::of(journal.held.values())),
        };
        Ok(Self::opened(shared, side))
    }
}

/// The keys in a journal.
#[derive(Default)]
struct JournalKeys {
    held: BTreeMap<PublicKey, KeyRecord>,
    erased: Vec<PublicKey>,
    seqs: BTreeMap<PublicKey, u64>,
}

impl JournalKeys {
    /// Reads all records. Agreements, evidence and the outbox go into `shared`.
    fn read(shared: &mut Shared, records: impl IntoIterator<Item = Record>) -> Result<Self, RecoverError> {
        let mut keys = Self::default();
        let mut drafts: BTreeMap<SlotRef, Draft> = BTreeMap::new();
        let mut rows = Vec::new();
        let now = shared.now;
        for record in records {
            match record {
                Record::Key(key) => {
                    keys.held.insert(key.key, key);
                }
                Record::KeyErased { key } => keys.erased.push(key),
                Record::SeqReserved { key, below } => {
                    let used = keys.seqs.entry(key).or_default();
                    *used = below.max(*used);
                }
                Record::OutboxPut { slot, statement, peer, bytes, at, .. } => {
                    rows.push((slot, statement, peer, bytes, at));
                }
                Record::OutboxDone { statement } => rows.retain(|(_, id, ..)| *id != statement),
                Record::Evidence { .. } => shared.evidence_count += 1,
                // Only a key that an issuer vouches for is banned for good where there are issuers.
                Record::Ban { key, until } => shared.admission.ban(now, &key, until, until.is_none()),
                of_slot => add_to_draft(&mut drafts, of_slot),
            }
        }
        for (slot, draft) in drafts {
            shared.restore_slot(slot, draft)?;
        }
        let unknown = |key: &PublicKey| !keys.held.contains_key(key) && !keys.erased.contains(key);
        if shared.agreements.keys().any(|slot| unknown(&slot.key)) {
            return Err(RecoverError::Orphan);
        }
        for (slot, statement, peer, bytes, at) in rows {
            let Ok(kind) = AnyStatement::decode(bytes.clone()).map(|statement| statement.kind()) else {
                continue;
            };
            let periods = shared.config.timers;
            // Statements for a rider go to its last transport identity (W12).
            let one = shared.agreements.get(&slot).filter(|one| one.role() == Role::Driver);
            let peer = one.map_or(peer, Agreement::peer);
            shared.outbox.put(slot, statement, kind, peer, bytes, at.min(now), &periods);
        }
        Ok(keys)
    }

    /// The side with the keys that are still in use; none when there are none.
    fn side(&self, shared: &mut Shared, role: Option<Role>) -> Option<Side> {
        let role = role?;
        let usable = self.held.values().filter(|key| key.role == role && !self.erased.contains(&key.key));
        let seq = |key: &KeyRecord| self.seqs.get(&key.key).copied().unwrap_or(0);
        if role == Role::Driver {
            let current = key_in_use(usable.clone())?;
            for former in usable.filter(|key| key.key != current.key) {
                shared.keys.former.insert(former.key, Arc::new(SigningKey::from_bytes(&former.secret.0)));
            }
            let shifts = Shifts::of(self.held.values());
            let driver = Driver::restore(shared, shifts, current, seq(current));
            driver.take_over(shared);
            return Some(Side::Driver(Box::new(driver)));
        }
        let mut rider = Rider::new(shared);
        let mut unused = Vec::new();
        for key in usable {
            if !rider.restore(shared, key, seq(key)) {
                unused.push(Record::KeyErased { key: key.key });
            }
        }
        if !unused.is_empty() {
            shared.persist(unused);
        }
        Some(Side::Rider(Box::new(rider)))
    }
}

impl Shared {
    fn restore_slot(&mut self, slot: SlotRef, draft: Draft) -> Result<(), RecoverError> {
        let (one, steps) = restore_agreement(slot, draft, &*self.signatures)?;
        let (ride, role, at) = (one.bound.ride, one.role(), one.bound.at);
        if !self.rides.contains_key(&ride) {
            self.add_ride(ride, role, made(ride, at));
        }
        if let Some(entry) = self.rides.get_mut(&ride) {
            entry.went_on(&one, &steps);
        }
        self.agreements.insert(slot, one);
        Ok(())
    }

    /// The statements that other parties signed about this node's agreements. The witness compares
    /// new ones with them, also after a restart (P7.22).
    fn witness_again(&mut self) {
        let signatures = Arc::clone(&self.signatures);
        let Self { agreements, witness, now, .. } = self;
        let now = *now;
        for one in agreements.values() {
            // Contradictions among them were found before the restart.
            if one.role() == Role::Rider {
                witness.observe_accept(now, &one.accept, Some(&one.offer), Some(&one.request), None);
            }
            if let Some(confirm) = &one.confirm {
                witness.observe_confirm(now, confirm, true);
            }
            for stored in one.statements.iter().filter(|stored| !stored.own) {
                let read = AnyVerified::from_own_journal(Arc::clone(&stored.bytes), &*signatures);
                match read {
                    Ok(AnyVerified::Ack(ack)) => witness.observe_ack(now, &ack),
                    Ok(AnyVerified::Void(void)) => witness.observe_void(now, &void),
                    Ok(AnyVerified::Release(release)) => witness.observe_release(now, &release),
                    Ok(AnyVerified::Cosign(cosign)) => witness.observe_cosign(now, &cosign),
                    _ => Vec::new(),
                };
            }
        }
    }

    /// P11.6: restarts the holds with min(hold, what remains by the wall clock), makes the outbox
    /// due, and sends a STATUS to every open counterparty. Returns the firm rides of a driver.
    fn rearm(&mut self) -> Vec<SlotRef> {
        let (now, periods) = (self.now, self.config.timers);
        let mut under_way = Vec::new();
        let mut dials = Vec::new();
        for one in self.agreements.values_mut().filter(|one| one.ended.is_none()) {
            let (slot, firm) = (one.slot(), one.firm_at.is_some());
            let drives = one.role() == Role::Driver;
            if !firm {
                let (timer, most) = match one.role() {
                    Role::Driver => (Timer::Hold(slot), periods.hold),
                    Role::Rider => (Timer::Doubt(slot), periods.doubt),
                };
                self.timers.set(timer, one.bound.deadline.min(now + most).max(now));
            }
            one.heard = now;
            dials.push(Output::Dial { peer: one.peer(), addrs: one.addrs.clone() });
            self.timers.set(Timer::Status(slot), now);
            if drives && one.is_in_progress() && one.complete.is_some() || one.has_bill_after_void() {
                self.timers.set(Timer::Cosign(slot), now + periods.cosign);
            }
            if drives && firm {
                under_way.push(slot);
                if one.phase == RideState::Firm || one.is_next_ride() {
                    self.timers.set(Timer::EnRoute(slot), now);
                }
            }
        }
        let last = self.awaits_notes_after_restart();
        dials.extend(last.map(|one| Output::Dial { peer: one.peer(), addrs: one.addrs.clone() }));
        for dial in dials {
            self.out(dial);
        }
        for slot in self.agreements.keys().copied().collect::<Vec<_>>() {
            self.send_stops(slot);
            self.queue_note(slot);
        }
        self.arm_outbox();
        under_way
    }
}
