//! Takes up the rides of the journal after a start (P11.6).

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_types::{PeerKey, Role, StatementId, Timestamp};
use hailmesh_wire::{AnyStatement, AnyVerified, RideState};

use super::history::{Draft, made, restore_agreement};
use super::{Agreement, Rides, RidesMut};
use crate::context::Context;
use crate::journal::{RecoverError, SlotRef};
use crate::offers::Offers;
use crate::output::Output;
use crate::signing::Signing;
use crate::timers::Timer;

impl Rides {
    /// Takes up a row of the outbox, which is due at `at` or now.
    pub(crate) fn restore_row(
        &mut self,
        slot: SlotRef,
        statement: StatementId,
        peer: PeerKey,
        bytes: Arc<[u8]>,
        at: Timestamp,
        context: &Context,
    ) {
        let Ok(kind) = AnyStatement::decode(bytes.clone()).map(|statement| statement.kind()) else { return };
        // Statements go to the other side's last transport identity (W12).
        let peer = self.agreements.get(&slot).map_or(peer, Agreement::peer);
        self.outbox.put(slot, statement, kind, peer, bytes, at.min(context.now()), &context.config().timers);
    }

    /// The statements that other parties signed about this node's agreements. The witness compares
    /// new ones with them, also after a restart (P7.22).
    pub(crate) fn witness_again(&self, context: &Context, signing: &Signing, offers: &mut Offers) {
        let (now, signatures, witness) = (context.now(), signing.signatures(), offers.witness());
        for agreement in self.agreements.values() {
            // Contradictions among them were found before the restart.
            if agreement.role() == Role::Rider {
                witness.observe_accept(
                    now,
                    &agreement.accept,
                    Some(&agreement.offer),
                    Some(&agreement.request),
                    None,
                );
            }
            if let Some(confirm) = &agreement.confirm {
                witness.observe_confirm(now, confirm, true);
            }
            for stored in agreement.statements.iter().filter(|stored| !stored.own) {
                let read = AnyVerified::from_own_journal(Arc::clone(&stored.bytes), signatures);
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
}

impl RidesMut<'_> {
    pub(crate) fn restore_slot(&mut self, slot: SlotRef, draft: Draft) -> Result<(), RecoverError> {
        let (agreement, steps) = restore_agreement(slot, draft, self.signing.signatures())?;
        let (ride, role, at) = (agreement.bound.ride, agreement.role(), agreement.bound.at);
        if !self.rides.by_id.contains_key(&ride) {
            self.rides.add_ride(ride, role, made(ride, at));
        }
        if let Some(entry) = self.rides.by_id.get_mut(&ride) {
            entry.went_on(&agreement, &steps);
        }
        self.rides.agreements.insert(slot, agreement);
        Ok(())
    }

    /// P11.6: restarts the holds with min(hold, what remains by the wall clock), makes the outbox
    /// due, and sends a STATUS to every open counterparty. Returns the firm rides of a driver.
    pub(crate) fn rearm(&mut self) -> Vec<SlotRef> {
        let (now, periods) = (self.context.now(), self.context.config().timers);
        let mut under_way = Vec::new();
        let mut dials = Vec::new();
        for agreement in self.rides.agreements.values_mut().filter(|agreement| agreement.ended.is_none()) {
            let (slot, firm) = (agreement.slot(), agreement.firm_at.is_some());
            let drives = agreement.role() == Role::Driver;
            if !firm {
                let (timer, most) = match agreement.role() {
                    Role::Driver => (Timer::Hold(slot), periods.hold),
                    Role::Rider => (Timer::Doubt(slot), periods.doubt),
                };
                self.context.set_timer(timer, agreement.bound.deadline.min(now + most).max(now));
            }
            agreement.heard = now;
            dials.push(Output::Dial { peer: agreement.peer(), addrs: agreement.addrs.clone() });
            self.context.set_timer(Timer::Status(slot), now);
            if drives && agreement.is_in_progress() && agreement.complete.is_some()
                || agreement.has_bill_after_void()
            {
                self.context.set_timer(Timer::Cosign(slot), now + periods.cosign);
            }
            if drives && firm {
                under_way.push(slot);
                if agreement.phase == RideState::Firm || agreement.is_next_ride() {
                    self.context.set_timer(Timer::EnRoute(slot), now);
                }
            }
        }
        // A driver's key is not settled yet, so it tells its riders later.
        let is_awaited = |agreement: &&Agreement| {
            agreement.role() == Role::Rider && self.view().has_new_identity(agreement)
        };
        let awaited = self.rides.agreements.values().filter(is_awaited);
        let drivers: BTreeMap<PeerKey, &Agreement> =
            awaited.map(|agreement| (agreement.peer(), agreement)).collect();
        dials.extend(
            drivers
                .into_iter()
                .map(|(peer, agreement)| Output::Dial { peer, addrs: agreement.addrs.clone() }),
        );
        for dial in dials {
            self.context.out(dial);
        }
        for slot in self.rides.agreements.keys().copied().collect::<Vec<_>>() {
            self.send_stops(slot);
            self.rides.queue_note(slot, self.context);
        }
        self.rides.arm_outbox(self.context);
        under_way
    }
}
