//! The driver's own offer: where, when and what is published (P13.9, P14).

use hailmesh_types::{Cell, Duration, GeoPoint, Private, PublicKey, Resolution, Role, Timestamp};
use hailmesh_wire::{AnyStatement, DriverOffer, DriverTerms, Extensions, Verified};

use super::Driver;
use super::own_offers::OwnOffers;
use crate::action::Response;
use crate::codes::{Notice, Reason, Refusal};
use crate::command::DriverProfile;
use crate::config::DEFAULT_PICKUP_MAX;
use crate::context::Context;
use crate::journal::Record;
use crate::matching::{DECISION_PERIOD, TimeExtension, with_drive_mark};
use crate::output::Output;
use crate::ride::{MarketMut, OffersMut, RidesMut};
use crate::shared::Shared;
use crate::signing::{SEQ_BLOCK_SIZE, Signing, spare_seq};
use crate::tables::rates::Bucket;
use crate::timers::Timer;
use crate::topics::published_cell::{PublishedPosition, START_RESOLUTION};
use crate::update::Update;

/// How long a car publishes nothing if it is held again right after a ride.
const HELD_PUBLISH_DELAY: Duration = Duration::from_secs(1);
/// Least time between own offers, except for a burst of three (P13.9).
const OFFER_INTERVAL_MIN: Duration = Duration::from_secs(10);
/// Several new addresses come within this time of each other.
const ADDRESS_DEBOUNCE: Duration = Duration::from_millis(100);
/// Number of offers after a start that are refreshed early. Peers may have used up this author's rate limit
/// just before its restart, and then they pass nothing on (P13.9).
const EARLY_REFRESH_COUNT: u64 = 2;
/// Life and refresh of an offer from the background. One refresh may be lost (P5.19).
const BACKGROUND_TTL: Duration = Duration::from_secs(30);
const BACKGROUND_REFRESH: Duration = Duration::from_secs(13);
const PERIOD_CHANGE_JITTER: Duration = Duration::from_secs(1);
/// After a longer break a new shift begins (P14.9).
pub const BREAK_MAX: Duration = Duration::from_hours(1);

/// What the driver has offered under its present shift key.
#[derive(Default)]
pub(super) struct OwnOffer {
    pub(super) history: OwnOffers,
    /// Whether the newest offer has not been withdrawn.
    pub(super) live: bool,
    /// The newest offer was sent with an INVITE and is not gossiped yet.
    pub(super) drafted: bool,
    /// The last sequence number that was used.
    pub(super) seq: u64,
    /// Sequence numbers below this one are reserved in the store (W10).
    pub(super) seq_limit: u64,
    /// The limit that peers apply to each author (P13.9).
    rate_limit: Bucket,
    /// How many offers were gossiped.
    published: u64,
    /// The user knows that no offer goes out near its home.
    has_warned_of_home: bool,
}

impl OwnOffer {
    /// The newest offer, unless it was withdrawn.
    pub(super) fn live_offer(&self) -> Option<&Verified<DriverOffer>> {
        self.history.last().filter(|_| self.live)
    }

    /// The next sequence number, with a block reserved in the store (W10).
    fn next_seq(&mut self, context: &mut Context, key: PublicKey) -> u64 {
        self.seq += 1;
        if self.seq >= self.seq_limit {
            self.seq_limit = self.seq + SEQ_BLOCK_SIZE;
            context.persist([Record::SeqReserved { key, below: self.seq_limit }]);
        }
        self.seq
    }
}

impl Driver {
    pub(super) fn go_online(
        &mut self,
        shared: &mut Shared,
        profile: DriverProfile,
    ) -> Result<Response, Refusal> {
        profile.tariff.check().map_err(|error| Refusal::TariffOutOfBounds {
            field: error.field,
            value: error.value.to_string(),
        })?;
        let precision = profile.precision;
        if !(7..=10).contains(&precision.get()) {
            return Err(Refusal::PrecisionOutOfBounds { value: precision.get() });
        }
        let exact = self.place();
        self.position.iter_mut().for_each(|position| position.set_resolution(precision));
        shared.estimator.set_class(profile.class);
        self.profile = Some(profile);
        if !self.online {
            // A heading that has ended during a break does not end the new shift.
            self.end_heading_if_due(&mut shared.market_mut());
            if self.offline_since.is_none_or(|since| shared.context.now() >= since + BREAK_MAX) {
                shared.whereabouts.begin_shift();
            }
            self.free_since = shared.context.now();
            self.position.iter_mut().for_each(PublishedPosition::forget_drop_off);
        }
        self.online = true;
        shared.rides.set_occupied_until(Timestamp::MIN);
        self.denied_ride = None;
        if let Some(point) = exact {
            self.on_move(&mut shared.offers_mut(), point);
        }
        self.publish(shared);
        shared.context.set_timer_by(Timer::Invite, shared.context.now() + DECISION_PERIOD);
        self.judge_crowd_later(&mut shared.context);
        Ok(Response::Done)
    }

    pub(super) fn go_offline(&mut self, shared: &mut OffersMut<'_>) {
        if std::mem::take(&mut self.online) {
            self.offline_since = Some(shared.context.now());
        }
        self.requests.expected = None;
        self.withdraw(shared);
        self.refuse_pending(&mut shared.rides_mut(), &Reason::NoLongerFree);
        shared.context.clear_timer(Timer::Invite);
    }

    /// Sets background mode (P5.19). Leaving it waits for the next refresh, which spares the author's rate limit.
    pub(crate) fn set_background(&mut self, shared: &mut Shared, is_background: bool) {
        self.is_background = is_background;
        let is_unmarked =
            |own: &Verified<DriverOffer>| TimeExtension::Background.read(&own.body().ext).is_none();
        if is_background && self.offer.live_offer().is_some_and(is_unmarked) {
            self.offer.drafted = false;
            self.publish(shared);
        }
    }

    /// P14.9: switches the hiding of the places where shifts began on or off.
    pub(crate) fn set_hides_start(&mut self, shared: &mut MarketMut<'_>, hides: bool) {
        shared.whereabouts.set_hides_start(hides);
        if let Some(point) = self.place() {
            self.on_move(&mut shared.offers_mut(), point);
        }
    }

    /// The user or its receiver has given a position.
    pub(crate) fn on_fix(&mut self, shared: &mut MarketMut<'_>, point: GeoPoint) {
        if self.position_lost_at.is_some_and(|at| shared.context.now() >= at + BREAK_MAX) {
            shared.whereabouts.begin_shift();
        }
        self.on_move(&mut shared.offers_mut(), point);
        if self.position_lost_at.take().is_some() {
            self.offer_changed(shared.context, shared.signing);
        }
    }

    /// The node has moved.
    pub(crate) fn on_move(&mut self, shared: &mut OffersMut<'_>, point: GeoPoint) {
        let precision = self.profile.as_ref().map_or(Resolution::DRIVER, |profile| profile.precision);
        let is_free = self.is_free();
        let block = is_free.then(|| shared.estimator.block_if_cut_off(point)).flatten();
        let position = self.position.get_or_insert_with(|| PublishedPosition::new(precision));
        position.hide_in(shared.whereabouts.hidden_cells());
        position
            .set_block(block.filter(|block| {
                !shared.whereabouts.hidden_cells().contains(&block.parent(START_RESOLUTION))
            }));
        if is_free
            && position.lingering_cell(point).is_some_and(|cell| shared.estimator.is_cut_off(point, cell))
        {
            position.leave_cell();
        }
        let changed = position.update(shared.context.now(), point).is_some();
        shared.context.set_or_clear_timer(Timer::Position, position.next_deadline());
        self.follow_drop_off(shared);
        if changed {
            self.on_cell_changed(shared);
        }
    }

    /// The car is in another cell. The times of marked offers must not show that.
    fn on_cell_changed(&self, shared: &mut OffersMut<'_>) {
        if self.offered_drop_off().is_none() {
            self.listen(shared.context, shared.peers, shared.offers);
            self.offer_changed(shared.context, shared.signing);
        }
    }

    pub(super) fn on_position_tick(&mut self, shared: &mut OffersMut<'_>) {
        let Some(position) = self.position.as_mut() else { return };
        let changed = position.tick(shared.context.now()).is_some();
        shared.context.set_or_clear_timer(Timer::Position, position.next_deadline());
        if changed {
            self.on_cell_changed(shared);
        }
    }

    /// A ride has brought the driver to this place. It counts unless the user has set another one
    /// after `since`, when the driver set out.
    pub(super) fn move_with_ride(
        &mut self,
        shared: &mut MarketMut<'_>,
        since: Option<Timestamp>,
        place: Option<GeoPoint>,
    ) {
        if let (Some(since), Some(place)) = (since, place)
            && shared.whereabouts.here().is_none_or(|seen| seen.at <= since)
        {
            shared.moved(Private(place));
            self.on_move(&mut shared.offers_mut(), place);
        }
    }

    /// The content of the offer has changed. The driver publishes it again soon, at a moment that
    /// does not show what happened (P13.9).
    pub(crate) fn offer_changed(&self, context: &mut Context, signing: &Signing) {
        let most = context.config().timers.offer_change;
        let delay = if self.offer.published == 0 { Duration::ZERO } else { context.jitter(most) };
        self.publish_after(context, signing, delay);
    }

    /// The driver has other addresses. Riders need them at once, and since the offer names them, its
    /// moment hides nothing.
    pub(crate) fn addresses_changed(&self, context: &mut Context, signing: &Signing) {
        self.publish_after(context, signing, ADDRESS_DEBOUNCE);
    }

    fn publish_after(&self, context: &mut Context, signing: &Signing, delay: Duration) {
        if !self.online || signing.halted().is_some() {
            return;
        }
        context.set_timer_by(Timer::Publish, context.now() + delay);
        context.set_timer_by(Timer::Invite, context.now() + delay);
    }

    /// A slot has ended and the next one is open. After a ride a rider may wait for this car,
    /// so it says so soon, and invites at once.
    pub(super) fn slot_opened(&mut self, shared: &mut OffersMut<'_>, after_ride: bool) {
        if self.shift.lacks_credential(shared.context, shared.coop)
            || !self.shift.is_valid(shared.context.now())
        {
            shared.context.set_timer_by(Timer::Rotate, shared.context.now());
        }
        if self.is_promised() {
            return shared.rides_mut().share_position();
        }
        if !after_ride {
            self.requests.serve_next_soon(shared.context);
            self.offer_changed(shared.context, shared.signing);
            return shared.context.set_timer_by(Timer::Invite, shared.context.now());
        }
        self.ride_ends = None;
        self.reopen(shared);
    }

    /// The car can take a ride again, now or after its drop-off. Riders ask it in their turns (P5.17).
    pub(super) fn reopen(&mut self, shared: &mut OffersMut<'_>) {
        self.listen_again(shared.context, shared.peers, shared.offers);
        if self.drop_off.is_some() {
            self.listen(shared.context, shared.peers, shared.offers);
        }
        self.free_since = shared.context.now();
        self.requests.contested_since = Some(shared.context.now());
        if self.online && shared.signing.halted().is_none() {
            let delay = shared.context.jitter(shared.context.config().timers.offer_freed);
            shared.context.set_timer_by(Timer::Publish, shared.context.now() + delay);
            shared.context.set_timer_by(Timer::Invite, shared.context.now());
        }
    }

    /// Publishes the offer of the open or held slot, as far as the author's rate limit allows.
    pub(crate) fn publish(&mut self, shared: &mut Shared) {
        let now = shared.context.now();
        let refresh = if self.offer.published < EARLY_REFRESH_COUNT {
            now + OFFER_INTERVAL_MIN.saturating_add(shared.context.jitter(Duration::from_secs(2)))
        } else if self.is_background {
            shared.context.refresh_after().min(now + BACKGROUND_REFRESH)
        } else {
            shared.context.refresh_after()
        };
        self.follow_drop_off(&mut shared.offers_mut());
        self.end_heading_if_due(&mut shared.market_mut());
        let is_offered =
            !self.is_taken() && self.online && !self.is_position_lost() && shared.signing.halted().is_none();
        let Some(cell) = self.cell().filter(|_| is_offered) else { return };
        if self.is_home(&shared.context) {
            if !std::mem::replace(&mut self.offer.has_warned_of_home, true) {
                shared.context.tell(Notice::AtHome);
            }
            return self.withdraw(&mut shared.offers_mut());
        }
        self.offer.has_warned_of_home = false;
        let quiet_until = self.quiet_until(&shared.rides);
        if now < quiet_until {
            return shared.context.set_timer(Timer::Publish, quiet_until);
        }
        if !self.shift.is_vouched(&shared.context)
            && !shared.signing.has_worked_for_offer(&self.shift.key, cell, &mut shared.context)
        {
            return;
        }
        // A car that is held before its offer is out publishes nothing, unless the hold takes long
        // (P6.21).
        let publish_at = self.free_since + HELD_PUBLISH_DELAY;
        if self.is_held() && (self.offer.drafted || !self.offer.live) && now < publish_at {
            return shared.context.set_timer(Timer::Publish, publish_at);
        }
        let Some(offer) = self.current_offer(&mut shared.rides_mut(), cell) else {
            return shared.context.set_timer(Timer::Publish, now + OFFER_INTERVAL_MIN);
        };
        let seq = offer.body().seq;
        self.offer.drafted = false;
        self.offer.published += 1;
        shared.offers.publish_offer(cell, offer.bytes(), true, &mut shared.context);
        shared.context.tell(Update::OfferPublished { role: Role::Driver, seq });
        // All cars of a town change their prices at the same minute.
        let change = self
            .next_period_change(&shared.context, &shared.coop, refresh)
            .map(|at| at + shared.context.jitter(PERIOD_CHANGE_JITTER));
        shared.context.set_timer(Timer::Publish, change.unwrap_or(refresh));
    }

    /// The present offer: the one that only went with an INVITE, or a new one if the author's rate limit
    /// allows.
    pub(super) fn current_offer(
        &mut self,
        shared: &mut RidesMut<'_>,
        cell: Cell,
    ) -> Option<Verified<DriverOffer>> {
        let drafted = self.offer.drafted && shared.context.now() < self.free_since + OFFER_INTERVAL_MIN;
        let is_current = |own: &DriverOffer| {
            own.slot == self.chain.lane.slot
                && own.cell == cell
                && !self.is_mispriced(shared.coop, own, shared.context.now())
        };
        match self
            .offer
            .history
            .last()
            .filter(|own| drafted && self.may_offer(shared.context) && is_current(own.body()))
        {
            Some(draft) => Some(draft.clone()),
            None => self.new_offer(shared, cell, shared.context.now()),
        }
    }

    fn may_offer(&self, context: &Context) -> bool {
        // Peers would reject an offer that its own certificate does not cover (P27.1).
        let has_ended = !context.config().issuers.is_empty() && context.now() > self.shift.until;
        !has_ended && !self.is_position_lost() && !self.is_home(context)
    }

    /// An offer with the prices of a time, if the author's rate limit allows.
    pub(super) fn new_offer(
        &mut self,
        shared: &mut RidesMut<'_>,
        cell: Cell,
        priced_at: Timestamp,
    ) -> Option<Verified<DriverOffer>> {
        // Offers differ in their delay, so an author stays a tenth below the rate that its peers allow.
        let mut rate = shared.context.config().limits.author;
        rate.every_us = rate.every_us.saturating_add(rate.every_us / 10);
        if !self.may_offer(shared.context)
            || shared.peers.awaits_addresses()
            || !self.offer.rate_limit.take(rate, shared.context.now())
        {
            return None;
        }
        let offer = self.draft_offer(shared, cell, Some(priced_at))?;
        self.offer.history.push(offer.clone(), shared.context.now());
        self.offer.live = true;
        Some(offer)
    }

    pub(super) fn withdraw_due(&mut self, shared: &mut OffersMut<'_>) {
        if self.is_taken() {
            self.withdraw(shared);
            self.leave_if_busy(shared.context, shared.peers, shared.offers);
        }
    }

    /// Withdraws the offer, if one is out.
    pub(crate) fn withdraw(&mut self, shared: &mut OffersMut<'_>) {
        shared.context.clear_timer(Timer::Publish);
        let Some(cell) = self.offer.live_offer().map(|offer| offer.body().cell) else {
            return;
        };
        let Some(offer) = self.draft_offer(&mut shared.rides_mut(), cell, None) else { return };
        self.offer.live = false;
        self.offer.drafted = false;
        shared.offers.publish_offer(cell, offer.bytes(), false, shared.context);
        shared.context.tell(Update::OfferWithdrawn { role: Role::Driver });
    }

    /// An offer with the prices of a time, or without one a withdrawal.
    fn draft_offer(
        &mut self,
        shared: &mut RidesMut<'_>,
        cell: Cell,
        priced_at: Option<Timestamp>,
    ) -> Option<Verified<DriverOffer>> {
        let live = priced_at.is_some();
        let seq = self.offer.next_seq(shared.context, self.shift.key);
        let profile = self.profile.as_ref()?;
        // While held, still the held slot; once firm, the one after (P4.2).
        let slot = self.chain.lane.slot + u64::from(self.is_promised());
        let head = slot.checked_sub(1).and_then(|before| Some(self.chain.binding(before)?.accept));
        if head.is_none() && slot > 0 {
            return None;
        }
        // Without issuers, a certificate only tells listeners who drives today.
        let cert = self.shift.cert.as_ref().filter(|_| !shared.context.config().issuers.is_empty());
        let credential = self.shift.credential.iter().map(|credential| credential.bytes());
        let certs = cert.iter().map(|cert| cert.bytes()).chain(credential).filter(|_| live && cert.is_some());
        let step = shared.coop.cash_step(profile.tariff.currency);
        let ext = TimeExtension::Pace
            .append(Extensions::of_cash_step(step), shared.estimator.pace_to_tell(shared.context));
        let ext = TimeExtension::Background.append(ext, self.is_background.then_some(BACKGROUND_REFRESH));
        let far_limit = Some(shared.context.pickup_limit()).filter(|limit| *limit > DEFAULT_PICKUP_MAX);
        let ext = TimeExtension::PickupLimit.append(ext, far_limit);
        let ext = if self.tells_drive() { with_drive_mark(ext) } else { ext };
        let busy_time = self.busy_time(shared.context.now());
        let ext = TimeExtension::FreeIn.append(ext, self.offered_drop_off().map(|_| busy_time));
        let ext = ext.with_taximeter(self.has_taximeter(shared.context, shared.coop));
        let ttl = shared.context.config().timers.offer_ttl;
        let mut body = DriverOffer {
            seq,
            issued: shared.context.now(),
            ttl: if live && self.is_background { ttl.min(BACKGROUND_TTL) } else { ttl },
            cell,
            slot,
            live: priced_at.map(|at| DriverTerms {
                class: profile.class,
                seats: profile.seats,
                features: profile.features,
                tariff: self
                    .ruled_tariff(shared.view(), profile, at)
                    .with_fees_in(step)
                    .with_longer_cancel_free(busy_time),
                accept_mode: profile.accept_mode,
            }),
            addrs: if live { shared.peers.addresses().to_vec() } else { Vec::new() },
            cert_id: cert.map(|cert| cert.id()),
            certs: certs.map(|bytes| bytes.to_vec()).collect(),
            pow: shared.signing.work_for_offer(&self.shift.key, cell, shared.context),
            head,
            ext: if live { ext } else { Extensions::NONE },
        };
        body.fit_addresses();
        Some(shared.signing.sign(&self.shift.signer, body))
    }

    /// The withdrawal of the offer that was sent last, see
    /// [`Marketplace::final_withdrawal`](crate::Marketplace::final_withdrawal).
    pub(crate) fn final_withdrawal(
        &mut self,
        context: &Context,
        signing: &Signing,
        sent: &AnyStatement,
    ) -> Option<Output> {
        let AnyStatement::DriverOffer(offer) = sent else { return None };
        let body = offer.body();
        if body.live.is_none() || *offer.signer() != self.shift.key {
            return None;
        }
        let withdrawn = DriverOffer {
            seq: spare_seq(&mut self.offer.seq, self.offer.seq_limit, body.seq)?,
            issued: context.now(),
            live: None,
            addrs: Vec::new(),
            certs: Vec::new(),
            pow: signing.work_for_offer(&self.shift.key, body.cell, context),
            ext: Extensions::NONE,
            ..body.clone()
        };
        let bytes = signing.sign(&self.shift.signer, withdrawn).bytes().clone();
        Some(Output::Publish { topic: context.offer_topic(Role::Driver, body.cell), bytes })
    }
}
