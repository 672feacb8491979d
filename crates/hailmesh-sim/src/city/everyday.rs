//! What happens to real phones and people all day, long after a [plan of faults](super::fault) has ended.

use std::fmt;
use std::ops::Range;

use hailmesh_market::Input;
use hailmesh_types::{GeoPoint, METRES_PER_DEGREE, PeerKey, Period, Tariff};

use super::crowd::Crowd;
use super::host::{Host, RELAY_HOST};
use super::shared::Shared;
use crate::draws::Draws;
use crate::start_time::WARM_UP_MS;

/// The share of the riders who allow a taximeter, in a town that has some.
const CONSENTING_SHARE: f64 = 0.8;
/// A phone has at most one tunnel in each period of this length, milliseconds.
const TUNNEL_PERIOD_MS: u32 = 600_000;
const TUNNEL_MS: (u32, u32) = (3_000, 90_000);
/// The length of the gap in which a rider orders, and how long after the order it may begin, milliseconds.
const ORDER_GAP_MS: (u32, u32) = (3_000, 10_000);
const ORDER_GAP_DELAY_MAX_MS: u32 = 2_000;
/// The shortest and the longest outage of a phone, milliseconds.
const OUTAGE_MS: (u32, u32) = (5_000, 3 * 3_600_000);
/// TCP delivers a frame if the signal returns within this time. Later the node replaces the connection (P15.11).
const RETRANSMISSION_MAX_MS: u64 = 2_000;
/// The standard deviation of a good fix and of a bad one, metres, and the share of bad ones.
const FIX_ERRORS_M: [f64; 2] = [10.0, 100.0];
const BAD_FIX_SHARE: f64 = 0.05;

/// The everyday conditions of a town. Shares are from 0 to 1.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Everyday {
    /// The share of the drivers whose nodes accept for them.
    pub(super) automatic: f64,
    /// The share of the rides that their driver cancels on the way to the pickup, and their rider as it gets in.
    pub(super) cancelled: f64,
    /// The share of the orders, and of each phone's periods, with a gap in the signal.
    pub(super) gaps: f64,
    /// The share of the phones that lose their signal for good.
    pub(super) vanishing: f64,
    /// How many addresses all phones share; none if each has its own.
    pub(super) addresses: Option<u32>,
    /// The share of the phones with one outage of seconds to hours.
    pub(super) outages: f64,
    /// The share of the pickups at which another person gets in, and the driver starts without a code.
    pub(super) wrong_passengers: f64,
    /// The share of the drives to a pickup on which the car stops for good. With a passenger, a third as many do.
    pub(super) stopping: f64,
    /// The share of the drives to a pickup with a passing mishap, such as a fuel stop, a ferry or a detour.
    pub(super) mishaps: f64,
    /// The share of the bills with a toll.
    pub(super) tolls: f64,
    /// The share of the cars that charge by their taximeter.
    pub(super) taximeters: f64,
    /// The share of the spoken codes, taximeters' sums and tolls that a driver gets wrong.
    pub(super) slips: f64,
    /// The minutes at which a period begins and ends, and its prices in percent of the usual ones.
    pub(super) period: Option<([u32; 2], u32)>,
    pub(super) crowd: Option<Crowd>,
    /// Whether all cars are one fleet, which hands rides from car to car.
    pub(super) has_handovers: bool,
}

impl Everyday {
    pub(super) fn period(&self, usual: &Tariff) -> Option<Period> {
        let (minutes, percent) = self.period?;
        let [from, to] = minutes.map(|minute| format!("{:02}:{:02}", minute / 60, minute % 60));
        let period = Period::new("drawn").and_then(|period| period.starting(&from)?.ending(&to)).ok()?;
        let mut prices = Period::PRICES.into_iter().zip(usual.period_prices());
        prices.try_fold(period, |period, (name, price)| period.with_price(name, price * percent / 100)).ok()
    }
}

impl fmt::Display for Everyday {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            automatic, cancelled, gaps, vanishing, outages, wrong_passengers, stopping, tolls, ..
        } = self;
        write!(f, "automatic {automatic}, cancelled {cancelled}, gaps {gaps}, vanishing {vanishing}")?;
        write!(f, ", outages {outages}, wrong passengers {wrong_passengers}")?;
        write!(f, ", stopping {stopping}, tolls {tolls}")?;
        if self.mishaps > 0.0 {
            write!(f, ", mishaps {}", self.mishaps)?;
        }
        if self.taximeters > 0.0 {
            write!(f, ", taximeters {}", self.taximeters)?;
        }
        if self.has_handovers {
            f.write_str(", handovers")?;
        }
        if self.slips > 0.0 {
            write!(f, ", slips {}", self.slips)?;
        }
        if let Some(([from, to], percent)) = self.period {
            write!(f, ", prices at {percent} % from minute {from} to {to}")?;
        }
        if let Some(Crowd { riders, kbit_s, .. }) = self.crowd {
            write!(f, ", a crowd of {riders} at {kbit_s} kbit/s")?;
        }
        self.addresses.map_or(Ok(()), |count| write!(f, ", {count} addresses"))
    }
}

impl Shared {
    fn taximeter_share(&self) -> f64 {
        self.options.everyday.map_or(0.0, |everyday| everyday.taximeters)
    }

    /// Whether the car of a host charges by its taximeter.
    pub(super) fn has_taximeter(&self, host: u32) -> bool {
        host < self.fleet && Draws::of(self.seed, 0x7a81, host.into(), 0).chance(self.taximeter_share())
    }

    /// Whether the rider of a request takes such a car.
    pub(super) fn allows_taximeter(&self, request: u32) -> bool {
        self.taximeter_share() > 0.0
            && Draws::of(self.seed, 0x7a82, request.into(), 0).chance(CONSENTING_SHARE)
    }

    /// Whether the driver of a car decides on each request.
    pub(super) fn decides(&self, host: u32) -> bool {
        let automatic = self.options.everyday.map_or(0.0, |everyday| everyday.automatic);
        self.drivers_decide && !Draws::of(self.seed, 0xa070, host.into(), 0).chance(automatic)
    }

    /// The position that the receiver of a moving car reports. In a town with traffic, it is noisy.
    pub(super) fn fix(&self, host: u32, at_ms: u64, place: GeoPoint) -> GeoPoint {
        if self.options.everyday.is_none() || !self.options.has_traffic {
            return place;
        }
        let mut draws = Draws::of(self.seed, 0xf1c5, host.into(), at_ms);
        let degrees = FIX_ERRORS_M[usize::from(draws.chance(BAD_FIX_SHARE))] / METRES_PER_DEGREE;
        let east = degrees * draws.normal() / place.lat().to_radians().cos();
        GeoPoint::from_degrees(place.lat() + degrees * draws.normal(), place.lon() + east).unwrap_or(place)
    }

    /// Whether a person cancels the ride for which it has set out at this time.
    pub(super) fn cancels(&self, host: u32, left_ms: u64) -> bool {
        let cancelled = self.options.everyday.map_or(0.0, |everyday| everyday.cancelled);
        Draws::of(self.seed, 0xca9c, host.into(), left_ms).chance(cancelled)
    }

    /// Whether a driver or rider says no to next rides. A fifth of those in a town do, and all others say yes.
    pub(super) fn refuses_next_ride(&self, host: u32) -> bool {
        self.options.has_next_rides
            && self.options.everyday.is_some()
            && Draws::of(self.seed, 0x9e87, host.into(), 0).chance(0.2)
    }

    /// How long after getting in a passenger names another destination, and which. Only towns with next rides have that.
    pub(super) fn new_destination(&self, host: u32) -> Option<(u64, GeoPoint)> {
        let mut draws = Draws::of(self.seed, 0xde57, host.into(), 0);
        (self.options.has_next_rides && self.options.everyday.is_some() && draws.chance(0.2)).then(|| {
            let other = self.request(draws.between(1, self.scenario.requests.len() as u32) - 1);
            (draws.log_uniform(30_000, 600_000).into(), self.roads().point(other.to_junction))
        })
    }

    /// Whether a driver whose typed code has no answer gets no long code either.
    pub(super) fn stays_dark(&self, host: u32, arrived_ms: u64) -> bool {
        self.options.everyday.is_some() && Draws::of(self.seed, 0xda2c, host.into(), arrived_ms).chance(0.75)
    }

    /// Whether a driver who has arrived at this time takes another person for its passenger.
    pub(super) fn takes_wrong_passenger(&self, host: u32, arrived_ms: u64) -> bool {
        let share = self.options.everyday.map_or(0.0, |everyday| everyday.wrong_passengers);
        Draws::of(self.seed, 0x3709, host.into(), arrived_ms).chance(share)
    }

    /// The end of a host's latest gap in the signal that has begun by a time: 0 without one, and `u64::MAX` if the
    /// signal never returns.
    pub(super) fn signal_since_ms(&self, host: u32, at_ms: u64) -> u64 {
        let Some(everyday) = &self.options.everyday else { return 0 };
        let period = at_ms / u64::from(TUNNEL_PERIOD_MS);
        let gaps = [
            self.tunnel(everyday, host, period.saturating_sub(1)),
            self.tunnel(everyday, host, period),
            self.gap_at_order(everyday, host),
            self.vanishing(everyday, host),
            self.outage(everyday, host),
        ];
        gaps.into_iter().flatten().filter(|gap| gap.start <= at_ms).map(|gap| gap.end).max().unwrap_or(0)
    }

    /// When gossip from or to a host goes on, which waits for the signal; none if that never returns.
    pub(super) fn gossip_passes_ms(&self, host: u32, at_ms: u64) -> Option<u64> {
        Some(self.signal_since_ms(host, at_ms).max(at_ms)).filter(|ms| *ms < u64::MAX)
    }

    /// How long a frame waits for the signal of two hosts; none if its connection does not outlast the gap.
    pub(super) fn signal_wait_ms(&self, hosts: [u32; 2], at_ms: u64) -> Option<u64> {
        let [first_ms, second_ms] = hosts.map(|host| self.signal_since_ms(host, at_ms));
        Some(first_ms.max(second_ms).saturating_sub(at_ms))
            .filter(|wait_ms| *wait_ms <= RETRANSMISSION_MAX_MS)
    }

    /// When the last rider has given up. Phones have no new trouble after that, so that all rides can end.
    pub(super) fn evening_ms(&self) -> u64 {
        WARM_UP_MS + self.scenario.hour_ms + self.patience_ms
    }

    fn tunnel(&self, everyday: &Everyday, host: u32, period: u64) -> Option<Range<u64>> {
        let mut draws = Draws::of(self.seed, 0x7a99, host.into(), period);
        let from_ms = period * u64::from(TUNNEL_PERIOD_MS) + u64::from(draws.between(0, TUNNEL_PERIOD_MS));
        let until_ms = from_ms + u64::from(draws.between(TUNNEL_MS.0, TUNNEL_MS.1));
        (draws.chance(everyday.gaps) && until_ms < self.evening_ms()).then_some(from_ms..until_ms)
    }

    fn gap_at_order(&self, everyday: &Everyday, host: u32) -> Option<Range<u64>> {
        let mut draws = Draws::of(self.seed, 0x7a9a, host.into(), 0);
        let from_ms = self.order_ms(host)? + u64::from(draws.between(0, ORDER_GAP_DELAY_MAX_MS));
        let until_ms = from_ms + u64::from(draws.between(ORDER_GAP_MS.0, ORDER_GAP_MS.1));
        draws.chance(everyday.gaps).then_some(from_ms..until_ms)
    }

    fn vanishing(&self, everyday: &Everyday, host: u32) -> Option<Range<u64>> {
        let mut draws = Draws::of(self.seed, 0x7a9b, host.into(), 0);
        let from_ms = self.any_time_of(host, &mut draws);
        draws.chance(everyday.vanishing).then_some(from_ms..u64::MAX)
    }

    fn outage(&self, everyday: &Everyday, host: u32) -> Option<Range<u64>> {
        let mut draws = Draws::of(self.seed, 0x7a9c, host.into(), 0);
        draws.chance(everyday.outages).then(|| {
            let from_ms = self.any_time_of(host, &mut draws);
            from_ms..self.evening_ms().min(from_ms + u64::from(draws.log_uniform(OUTAGE_MS.0, OUTAGE_MS.1)))
        })
    }

    /// A moment of a driver's day, or of a rider's wait.
    fn any_time_of(&self, host: u32, draws: &mut Draws) -> u64 {
        let life = self.order_ms(host).map_or(0..self.evening_ms(), |ms| ms..ms + self.patience_ms);
        life.start + draws.next() % (life.end - life.start)
    }

    /// The crowd whose line and address a host shares.
    pub(super) fn crowd_of(&self, host: u32) -> Option<&Crowd> {
        let crowd = self.options.everyday.as_ref()?.crowd.as_ref()?;
        crowd.includes(self.order_ms(host)? - WARM_UP_MS).then_some(crowd)
    }

    /// When the rider of a host orders; none for a car.
    fn order_ms(&self, host: u32) -> Option<u64> {
        let request = self.scenario.requests.get(host.checked_sub(self.fleet)? as usize)?;
        Some(WARM_UP_MS + request.t_ms)
    }
}

impl Host {
    /// A peer has connected.
    pub(super) fn on_connected(&mut self, shared: &Shared, at_ms: u64, peer: PeerKey, host: u32) {
        let keeps_mail = host == RELAY_HOST && shared.options.has_mail;
        if let Some(market) = self.market.as_mut().filter(|_| keeps_mail) {
            market.peer_keeps_mail(self.clock.reads(at_ms), peer);
        }
        self.input(shared, at_ms, Input::PeerConnected { peer, origin: shared.origin(host) });
    }
}
