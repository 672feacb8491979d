//! A desk: a rider with many rides at once, each with its own key and search (P31.7).
//!
//! The rest of the rider knows one search, `Rider::search`. Before each input, a desk selects the search that the
//! input is about, and suspends the others with their timers. For any other rider, selecting does nothing.

use std::collections::BTreeMap;

use ed25519_dalek::SigningKey;
use hailmesh_types::{Cell, Duration, PublicKey, Resolution, Role, StatementId, Timestamp};
use hailmesh_wire::{Credential, CredentialMode, Extensions, Roles, ShiftCert};

use super::Rider;
use super::search::Search;
use crate::journal::{RideId, SecretSeed};
use crate::shared::Shared;
use crate::timers::Timer;

/// The timers that belong to the selected search. [`Timer::Pending`] stands for those of a suspended one.
const SEARCH_TIMERS: [Timer; 5] =
    [Timer::Hedge, Timer::Decide, Timer::OpenAfter, Timer::Patience, Timer::Publish];
/// How long the credential of a ride lasts.
const CREDENTIAL_LIFE: Duration = Duration::from_secs(12 * 3_600);
/// How far the credential of a ride is backdated, in case the clock is set back.
const CREDENTIAL_LEAD_TIME: Duration = Duration::from_secs(600);
/// The serial of a ride's credential. No member has it, so no revocation names it.
const CREDENTIAL_SERIAL: u64 = u64::MAX;

/// The searches that are not selected.
#[derive(Default)]
pub(super) struct Desk(BTreeMap<RideId, Box<SuspendedSearch>>);

struct SuspendedSearch {
    search: Search,
    due: [Option<Timestamp>; SEARCH_TIMERS.len()],
}

/// What the REQUESTs of a desk's ride present.
#[derive(Default)]
pub(super) struct Certificates {
    pub(super) leaf: Option<StatementId>,
    pub(super) bytes: Vec<Vec<u8>>,
}

impl Certificates {
    /// Vouches for a ride key under an identity of its own, so that drivers count each caller apart (P31.8).
    pub(super) fn issue(shared: &mut Shared, issuer: &SecretSeed, key: PublicKey) -> Self {
        let identity = SigningKey::from_bytes(&shared.random());
        let (issued, ext) = (shared.now, Extensions::NONE);
        let (from, until) = (issued - CREDENTIAL_LEAD_TIME, issued + CREDENTIAL_LIFE);
        let credential = Credential {
            serial: CREDENTIAL_SERIAL,
            issued,
            mode: CredentialMode::Accountable,
            subject: identity.verifying_key().into(),
            roles: Roles::RIDER,
            from,
            until,
            classes: Vec::new(),
            vehicle_commit: None,
            ext: Extensions::NONE,
        };
        let credential = shared.sign(&SigningKey::from_bytes(&issuer.0), credential);
        let (role, cred_id) = (Role::Rider, Some(credential.id()));
        let cert =
            ShiftCert { serial: 0, issued, subject: key, role, from, until, cred_id, replaces: None, ext };
        let cert = shared.sign(&identity, cert);
        Self { leaf: Some(cert.id()), bytes: vec![cert.bytes().to_vec(), credential.bytes().to_vec()] }
    }
}

impl Rider {
    /// All searches, the selected one first.
    pub(super) fn searches(&self) -> impl Iterator<Item = &Search> {
        self.search.iter().chain(self.desk.iter().flat_map(|desk| desk.0.values().map(|one| &one.search)))
    }

    /// Selects the search of this ride key, or none.
    pub(crate) fn select_key(&mut self, shared: &mut Shared, key: &PublicKey) {
        self.select(shared, |search| search.key == *key);
    }

    pub(crate) fn select_ride(&mut self, shared: &mut Shared, ride: RideId) {
        self.select(shared, |search| search.ride == ride);
    }

    pub(super) fn select_request(&mut self, shared: &mut Shared, request: &StatementId) {
        self.select(shared, |search| search.asks.contains_key(request));
    }

    fn select(&mut self, shared: &mut Shared, is_it: impl Fn(&Search) -> bool) {
        let Some(Desk(suspended)) = &mut self.desk else { return };
        if self.search.as_ref().is_some_and(&is_it) {
            return;
        }
        let due = SEARCH_TIMERS.map(|timer| shared.timers.take(timer));
        if let Some(search) = self.search.take() {
            shared.timers.set_or_clear(Timer::Pending(search.ride), due.into_iter().flatten().min());
            suspended.insert(search.ride, Box::new(SuspendedSearch { search, due }));
        }
        if let Some((ride, found)) = suspended.extract_if(.., |_, one| is_it(&one.search)).next() {
            shared.timers.clear(Timer::Pending(ride));
            for (timer, at) in SEARCH_TIMERS.into_iter().zip(found.due) {
                shared.timers.set_or_clear(timer, at);
            }
            self.search = Some(found.search);
        }
    }

    /// Does something for the selected search, and for each other one that needs a car.
    pub(crate) fn for_each_search(
        &mut self,
        shared: &mut Shared,
        mut act: impl FnMut(&mut Self, &mut Shared),
    ) {
        act(self, shared);
        let Some(Desk(suspended)) = &self.desk else { return };
        let rides = suspended.iter().filter(|(_, one)| !one.search.paused).map(|(ride, _)| *ride);
        for ride in rides.collect::<Vec<_>>() {
            self.select_ride(shared, ride);
            act(self, shared);
        }
    }

    /// A timer of a suspended search is due. It runs here, or two such searches could select each other for ever.
    pub(super) fn on_suspended_due(&mut self, shared: &mut Shared, ride: RideId) {
        self.select_ride(shared, ride);
        for timer in SEARCH_TIMERS {
            match shared.timers.take(timer) {
                Some(at) if at <= shared.now => self.on_timer(shared, timer),
                later => shared.timers.set_or_clear(timer, later),
            }
        }
    }

    /// A desk listens around each pickup that needs a car, or around the member who has promised it.
    pub(super) fn listen_for_all(&self, shared: &mut Shared) {
        let place = |search: &Search| {
            let member = search.order.desk.as_ref().and_then(|desk| desk.member_area);
            member.map_or_else(|| Cell::at(search.order.request.from.0, Resolution::RIDER), |area| area.0)
        };
        let places: Vec<Cell> = self.searches().filter(|search| !search.paused).map(place).collect();
        shared.hear_partners_around_all(&places);
    }
}
