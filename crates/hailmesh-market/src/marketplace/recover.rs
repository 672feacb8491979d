//! Rebuilding a marketplace from its journal (P11.6).

use std::collections::BTreeMap;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{PublicKey, Role, Timestamp};
use hailmesh_wire::{Ed25519, Signatures};

use super::{Marketplace, Side};
use crate::config::Config;
use crate::context::Context;
use crate::driver::{Driver, Shifts, key_in_use};
use crate::journal::{KeyRecord, Record, RecoverError, SlotRef};
use crate::ride::Rides;
use crate::ride::history::{Draft, add_to_draft};
use crate::rider::Rider;
use crate::shared::Shared;
use crate::signing::{Keys, Signing};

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
        let restored = journal.side(&mut shared.context, &mut shared.signing, &shared.rides, keys.role);
        shared.rides.witness_again(&shared.context, &shared.signing, &mut shared.offers);
        let under_way = shared.rides_mut().rearm();
        let side = match restored {
            Some(Side::Driver(mut driver)) => {
                for slot in under_way {
                    driver.expect_end(
                        &mut shared.context,
                        &shared.peers,
                        &mut shared.offers,
                        &shared.rides,
                        slot,
                    );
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
        let now = shared.context.now();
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
                Record::Evidence { .. } => shared.offers.count_evidence(),
                // Only a key that an issuer vouches for is banned for good where there are issuers.
                Record::Ban { key, until } => {
                    shared.offers.admission_mut().ban(now, &key, until, until.is_none())
                }
                of_slot => add_to_draft(&mut drafts, of_slot),
            }
        }
        for (slot, draft) in drafts {
            shared.rides_mut().restore_slot(slot, draft)?;
        }
        shared.rides.show_counted_cars();
        let unknown = |key: &PublicKey| !keys.held.contains_key(key) && !keys.erased.contains(key);
        if shared.rides.slots().any(|slot| unknown(&slot.key)) {
            return Err(RecoverError::Orphan);
        }
        for (slot, statement, peer, bytes, at) in rows {
            shared.rides.restore_row(slot, statement, peer, bytes, at, &shared.context);
        }
        Ok(keys)
    }

    /// The side with the keys that are still in use; none when there are none.
    fn side(
        &self,
        context: &mut Context,
        signing: &mut Signing,
        rides: &Rides,
        role: Option<Role>,
    ) -> Option<Side> {
        let role = role?;
        let usable = self.held.values().filter(|key| key.role == role && !self.erased.contains(&key.key));
        let seq = |key: &KeyRecord| self.seqs.get(&key.key).copied().unwrap_or(0);
        if role == Role::Driver {
            let current = key_in_use(usable.clone())?;
            let former_keys = usable.filter(|key| key.key != current.key);
            for former in former_keys.clone() {
                signing.keep_former_key(former.key, Arc::new(SigningKey::from_bytes(&former.secret.0)));
            }
            let shifts = Shifts::of(self.held.values());
            let mut driver = Driver::restore(context, signing, rides, shifts, current, seq(current));
            former_keys.for_each(|former| driver.note_replaced(former.key, former.until));
            driver.take_over(signing);
            return Some(Side::Driver(Box::new(driver)));
        }
        let mut rider = Rider::new(context);
        let mut unused = Vec::new();
        for key in usable {
            if !rider.restore(signing, rides, key, seq(key)) {
                unused.push(Record::KeyErased { key: key.key });
            }
        }
        if !unused.is_empty() {
            context.persist(unused);
        }
        Some(Side::Rider(Box::new(rider)))
    }
}
