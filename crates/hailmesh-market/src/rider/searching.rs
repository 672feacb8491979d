//! The beginning and the end of a search for a ride (P7.1 to P7.6).

use hailmesh_types::{PublicKey, Role};
use hailmesh_wire::RideState;

use super::certificates::Certificates;
use super::choice::Survey;
use super::offer::opens_at;
use super::search::{Declined, Search};
use super::stage::Stage;
use super::{Chain, Rider};
use crate::action::Response;
use crate::codes::{Reason, Refusal, WaitsFor};
use crate::handshake::{RiderChain, RiderEvent};
use crate::journal::RideId;
use crate::order::RideOrder;
use crate::ride::{MarketMut, Rides};
use crate::shared::Shared;
use crate::timers::Timer;
use crate::view::NoMatch;

impl Rider {
    /// P7.1: the user wants a ride. It gets one at a time (P3.4), unless it orders for others.
    pub(crate) fn request_ride(
        &mut self,
        shared: &mut Shared,
        order: RideOrder,
    ) -> Result<Response, Refusal> {
        let ride_request = &order;
        let id = order.desk.as_ref().map(|desk| desk.ride).or(order.id);
        if let Some(ride) = id.filter(|id| shared.rides.contains(id)) {
            return Ok(Response::Ride(ride));
        }
        self.is_desk |= order.desk.is_some();
        if order.desk.is_none() && !order.is_parallel {
            self.check_is_free(&shared.rides)?;
        }
        if ride_request.patience.as_millis() < 1_000 {
            return Err(Refusal::PatienceTooShort { time_ms: ride_request.patience });
        }
        order.check()?;
        let (signer, until) = self.take_ride_key(&mut shared.context, &mut shared.signing, &shared.rides);
        let key = PublicKey::from(signer.verifying_key());
        let ride = match id {
            Some(id) => shared.rides.begin_ride(id, Role::Rider, &mut shared.context),
            None => shared.rides.new_ride(Role::Rider, &mut shared.context),
        };
        let certificates = order
            .desk
            .as_ref()
            .map(|desk| Certificates::issue(&mut shared.context, &shared.signing, &desk.issuer, key));
        let certificates = certificates.unwrap_or_default();
        self.has_parallel_rides |= order.is_parallel;
        let mut chain = Chain { signer, until, chain: RiderChain::default(), seq: 0, seq_limit: 0 };
        chain.chain.transition(RiderEvent::Want);
        shared.signing.add_key(key, &chain.signer);
        self.chains.insert(key, chain);
        self.here = Some(ride_request.from);
        let search = Search::new(
            ride,
            key,
            order,
            certificates,
            &shared.context.config().timers,
            shared.context.now(),
        );
        let deadline = search.deadline;
        self.searches.insert(ride, Box::new(search));
        shared.context.set_timer(Timer::Patience.of(ride), deadline);
        shared.context.set_timer(Timer::OpenAfter.of(ride), opens_at(&shared.context, &shared.peers));
        self.listen(&mut shared.offers_mut());
        self.continue_search(shared, ride);
        Ok(Response::Ride(ride))
    }

    /// Refuses a further ride while one is sought or under way.
    fn check_is_free(&self, rides: &Rides) -> Result<(), Refusal> {
        if let Some(search) = self.searches.values().next() {
            return Err(Refusal::Busy { ride: search.ride });
        }
        let Some(slot) = self.bound() else { return Ok(()) };
        let ride = rides.agreement(&slot).map(|agreement| agreement.bound.ride);
        Err(ride.map_or(Refusal::StoreUnavailable, |ride| Refusal::Busy { ride }))
    }

    /// Ends a search if there is no other driver to ask, and only the user can agree to a proposed
    /// fare.
    pub(super) fn stop_if_alone(&mut self, shared: &mut Shared, ride: RideId) {
        let Some(search) = self.searches.get(&ride) else { return };
        if search.asks.is_empty()
            && search.stage.pending_accept().is_none()
            && search.rank_drivers(shared.view(), &self.experience).ranked.is_empty()
        {
            self.stop_search(shared, ride, RideState::Declined, Some(Reason::DriverCountered));
        }
    }

    /// P8.17: this node was cut off, so the drivers that have not answered it may never have been asked. It asks the
    /// best one again before it reads the late answers of the others.
    pub(crate) fn on_reconnected(&mut self, shared: &mut Shared) {
        self.experience.standings.forgive_silence();
        self.wide_search.begin_again();
        for ride in self.searching_rides().collect::<Vec<_>>() {
            let Some(search) = self.searches.get_mut(&ride) else { continue };
            search.forgive_silence(&mut shared.context);
            self.continue_search(shared, ride);
        }
    }

    /// Whether a REQUEST for this ride waits for its answer.
    pub(crate) fn is_asking(&self, ride: RideId) -> bool {
        self.searches
            .get(&ride)
            .is_some_and(|search| !search.asks.is_empty() || search.stage.pending_accept().is_some())
    }

    /// What the search for this ride waits for. Beside a car, that is only its user's consent to a dearer one.
    pub(crate) fn waits_for(&self, ride: RideId) -> Option<&WaitsFor> {
        let search = self.searches.get(&ride)?;
        if self.is_shopping(ride) { Some(&search.waits_for) } else { search.dearer_car.as_ref() }
    }

    /// What the user has asked for, while the search lasts.
    pub(crate) fn order_of(&self, ride: RideId) -> Option<&RideOrder> {
        self.searches.get(&ride).map(|search| &search.order)
    }

    /// Whether every driver that could be asked for this ride has declined or not answered.
    pub(crate) fn is_declined(&self, ride: RideId) -> bool {
        let search = self.searches.get(&ride).filter(|search| !search.stage.is_agreed());
        search.is_some_and(|search| search.declined == Declined::All) && !self.is_asking(ride)
    }

    /// P7.6: patience is over.
    pub(super) fn on_patience_over(&mut self, shared: &mut Shared, ride: RideId) {
        let was_left = self.searches.get(&ride).is_some_and(|search| search.agreed.is_some());
        self.stop_search(shared, ride, RideState::Expired, was_left.then_some(Reason::NoOtherCar));
    }

    /// Ends the search that is on, with the reasons why no driver was found.
    pub(crate) fn stop_search(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        shown: RideState,
        reason: Option<Reason>,
    ) {
        if !self.is_shopping(ride) {
            return;
        }
        let Some(search) = self.searches.get(&ride) else { return };
        let Survey { explain, shortage, .. } = search.rank_drivers(shared.view(), &self.experience);
        let peers = u32::try_from(shared.peers.count()).unwrap_or(u32::MAX);
        let key = search.key;
        let (mut answers, countered) = (search.answers.clone(), search.countered);
        let declined = shown == RideState::Expired && !answers.is_empty() && search.all_answered;
        if matches!(shortage, Some(WaitsFor::TaximeterCar { .. })) {
            answers.insert(NoMatch::TAXIMETER.to_owned(), 1);
        }
        if let Some(chain) = self.chains.get_mut(&key) {
            chain.chain.transition(RiderEvent::Stop);
        }
        if let Some(entry) = shared.rides.get_mut(&ride) {
            let asked = entry.asked;
            entry.no_match = Some(NoMatch { explain, asked, answers, countered, peers });
        }
        self.withdraw(&mut shared.context, &shared.signing, &mut shared.offers, ride);
        self.drop_search(shared, ride);
        let shown = if declined { RideState::Declined } else { shown };
        shared.rides.set_ride(ride, shown, reason, &mut shared.context);
    }

    /// Forgets a search whose ride is over.
    pub(super) fn drop_search(&mut self, shared: &mut Shared, ride: RideId) {
        if self.searches.contains_key(&ride) {
            self.end_asking(shared, ride);
            self.searches.remove(&ride);
        }
    }

    /// The rider needs no other car. Its ride request stays known until the ride is over.
    pub(super) fn end_asking(&mut self, shared: &mut Shared, ride: RideId) {
        self.withdraw(&mut shared.context, &shared.signing, &mut shared.offers, ride);
        self.dismiss_deciding(&mut shared.market_mut(), ride);
        let asks = self.searches.get_mut(&ride).map_or_default(|search| std::mem::take(&mut search.asks));
        for request in asks.keys() {
            shared.context.clear_timer(Timer::Ask(*request));
        }
        shared.context.clear_timer(Timer::Listen);
        for timer in [Timer::Decide, Timer::OpenAfter, Timer::Patience] {
            shared.context.clear_timer(timer.of(ride));
        }
        // The key is for the next ride. It comes now, because before that the disk was needed for
        // promises.
        self.prepare_ride_key(&mut shared.context, &mut shared.signing, &shared.rides);
    }

    /// P7.21: continues with the next slot and new REQUESTs, if there is patience left. The rider
    /// does not ask the driver that failed for a while.
    pub(super) fn search_again(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
        failed: PublicKey,
        is_silence: bool,
    ) -> bool {
        let now = shared.context.now();
        self.dismiss_deciding(shared, ride);
        let Some(search) = self.searches.get_mut(&ride) else { return false };
        if now >= search.deadline || shared.signing.halted().is_some() {
            return false;
        }
        let Some(chain) = self.chains.get_mut(&search.key) else { return false };
        chain.chain.transition(RiderEvent::Want);
        (search.stage, search.is_open_to_invites) = (Stage::Seeking, false);
        search.need = None;
        search.attempt = search.attempt.saturating_add(1);
        search.asks.clear();
        search.note_fell_through(now, failed, is_silence);
        search.failed_changes += usize::from(std::mem::take(&mut search.has_changed));
        shared.context.set_timer(Timer::Patience.of(ride), search.deadline);
        shared.context.set_timer(Timer::OpenAfter.of(ride), opens_at(shared.context, shared.peers));
        shared.context.wake_search(ride, now);
        self.listen(&mut shared.offers_mut());
        true
    }
}
