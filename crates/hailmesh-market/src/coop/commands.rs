//! What a marketplace is told of its issuers and their members, and what it shows of them.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_types::{CashStep, PublicKey, Timestamp};
use hailmesh_wire::{Credential, CredentialMode, Topic, Verified};

use super::vehicle::vouched;
use super::{COMPLAINT_PREFIX, Coop, CoopCommand, CoopView, Vouched};
use crate::codes::Refusal;
use crate::journal::RideId;
use crate::marketplace::{Marketplace, Side};
use crate::output::Output;
use crate::rider::Rider;
use crate::shared::Shared;

impl Marketplace {
    pub(crate) fn on_coop_command(&mut self, command: CoopCommand) -> Result<(), Refusal> {
        let shared = &mut self.shared;
        shared.is_running()?;
        match command {
            CoopCommand::Rules(rules) => {
                Arc::make_mut(&mut shared.config).issuers.clone_from(&rules.issuers);
                shared.admission.admit_members_of(&mut shared.book, rules.issuers.clone());
                if shared.coop.rules.as_ref().is_some_and(|before| before.issuers != rules.issuers) {
                    // It has ignored the offers of drivers who had their new credential first (P27.7).
                    shared.catch_up_again();
                }
                shared.coop.rules = Some(rules);
            }
            CoopCommand::Member(member) => {
                let Side::Driver(driver) = &mut self.side else {
                    return Err(Refusal::RiderCannotJoin);
                };
                member.iter().try_for_each(|member| shared.check_own(&member.credential))?;
                shared.coop.member = member;
                driver.follow_credential(shared);
            }
            CoopCommand::Revocation(bytes) => {
                if shared.take_revocation(&bytes) {
                    shared.out(Output::Publish { topic: Topic::evidence(&shared.config.network), bytes });
                }
            }
            CoopCommand::Choices(choices) => shared.coop.choices = choices,
            CoopCommand::PromisedTimes(promised_times) => shared.coop.promised_times = promised_times,
            CoopCommand::Prices(prices) => {
                if std::mem::replace(&mut shared.coop.prices, prices) != shared.coop.prices
                    && let Side::Driver(driver) = &self.side
                {
                    driver.offer_changed(shared);
                }
            }
            CoopCommand::Hail(identity) => shared.coop.hail(identity),
            CoopCommand::CashStep(currency, minor) => {
                let step = minor.and_then(CashStep::from_minor).map(|step| (currency, step));
                if std::mem::replace(&mut shared.coop.cash_step, step) != step
                    && let Side::Driver(driver) = &self.side
                {
                    driver.offer_changed(shared);
                }
            }
        }
        if let Side::Rider(_) = &self.side {
            Rider::warn_if_revoked(shared);
        }
        self.run_timers();
        Ok(())
    }

    /// The commands that bring a new marketplace to the state of this one. They may be asked of one whose
    /// store has failed.
    #[must_use]
    pub fn coop_commands(&self) -> Vec<CoopCommand> {
        let Coop { rules, prices, cash_step, member, choices, hailed, promised_times, .. } =
            &*self.shared.coop;
        let revocations = self.shared.admission.certificates().revocations();
        (rules.clone().map(CoopCommand::Rules).into_iter())
            .chain((!prices.is_empty()).then(|| CoopCommand::Prices(prices.clone())))
            .chain(cash_step.map(|(currency, step)| CoopCommand::CashStep(currency, Some(step.minor()))))
            .chain(revocations.map(|it| CoopCommand::Revocation(Arc::clone(it.bytes()))))
            .chain(member.is_some().then(|| CoopCommand::Member(member.clone())))
            .chain([CoopCommand::Choices(choices.clone())])
            .chain(hailed.iter().copied().map(CoopCommand::Hail))
            .chain((!promised_times.is_empty()).then(|| CoopCommand::PromisedTimes(promised_times.clone())))
            .collect()
    }

    /// Signs a rider's complaint with the key of its ride (P28.6); none once that key is erased (P17.5).
    pub(crate) fn complaint_signature(&self, ride: RideId, content: &[u8]) -> Option<[u8; 64]> {
        let Side::Rider(rider) = &self.side else { return None };
        let signer = rider.signer_of(&self.shared.rides.get(&ride)?.slot?.key)?;
        Some(self.shared.signatures.sign(signer, &hailmesh_wire::prefixed(COMPLAINT_PREFIX, &[content])))
    }

    /// What this node knows of its issuers and their members.
    #[must_use]
    pub fn coop_view(&self, now: Timestamp) -> CoopView {
        let shared = &self.shared;
        let mut passed_over = BTreeMap::new();
        let live = shared.book.drivers().filter(|booked| booked.expires() > now);
        for flaw in live.filter_map(|booked| shared.flaw_of(booked, now)) {
            *passed_over.entry(flaw).or_default() += 1;
        }
        let revocations = shared.admission.certificates().revocations();
        CoopView {
            issuers: shared.config.issuers.clone(),
            revocations: revocations.map(|it| Arc::clone(it.bytes())).collect(),
            unknown_issuer: shared.admission.unknown_issuer,
            flaw: self.own_flaw(now),
            passed_over,
        }
    }

    /// Who stands behind the driver of a ride; none without an agreement, or without a credential of an issuer
    /// that counts here.
    #[must_use]
    pub fn vouched(&self, ride: RideId) -> Option<Vouched> {
        let one = self.shared.agreements.get(&self.shared.rides.get(&ride)?.slot?)?;
        let vouched =
            Vouched { is_revoked: one.ended.is_none() && self.shared.is_revoked(one), ..vouched(one)? };
        (one.ended.is_some() || self.shared.config.issuers.contains(&vouched.issuer)).then_some(vouched)
    }
}

impl Shared {
    fn check_own(&self, credential: &Verified<Credential>) -> Result<(), Refusal> {
        let body = credential.body();
        if body.subject != PublicKey::from(self.keys.identity.verifying_key()) {
            Err(Refusal::CredentialOfOtherDriver)
        } else if credential.network() != self.network {
            Err(Refusal::CredentialOfOtherNetwork)
        } else if body.mode != CredentialMode::Accountable || !body.roles.allows(hailmesh_types::Role::Driver)
        {
            Err(Refusal::CredentialOfOtherKind)
        } else {
            Ok(())
        }
    }

    /// Takes a REVOCATION that did not come by gossip. Returns whether it is valid and new.
    pub(crate) fn take_revocation(&mut self, bytes: &Arc<[u8]>) -> bool {
        self.admission.take_revocation(&mut self.book, self.now, bytes)
    }
}
