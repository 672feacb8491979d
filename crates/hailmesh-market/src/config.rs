//! The settings of a marketplace.

use hailmesh_types::{Cell, Duration, Money, NetworkName, PublicKey, Resolution, Text};

use crate::limits::Limits;
use crate::matching::DRIVE_MAX;

/// The pickup limit of a driver whose offer names none (P5.16).
pub(crate) const DEFAULT_PICKUP_MAX: Duration = Duration::from_mins(30);
use crate::trust::certificates::Level;

/// Network parameters, policy and timers of one marketplace. Timers are those of P12.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// Name of the network (P2.12).
    pub network: NetworkName,
    /// Leading zero bits of the proof of work that uncredentialed authors owe, 0 to 32.
    pub pow_bits: u8,
    /// Keys whose credentials count here.
    pub issuers: Vec<PublicKey>,
    /// Bounds of everything strangers can fill (P20).
    pub limits: Limits,
    /// Least level of drivers that a rider is shown and asks; without issuers it is L0
    /// (P16.5).
    pub driver_level: Level,
    /// Least level of riders that a driver serves (P16.5).
    pub rider_level: Level,
    /// The rider's name for the chosen driver.
    pub rider_name: Text<32>,
    /// Whether the driver of a firm ride sees where this rider is unless its user says
    /// otherwise (P8.10). Default no.
    pub share_position: bool,
    /// Time constants.
    pub timers: Timers,
    /// Assumed speed of cars for estimated times, km/h, 1 to 200. Default 20, the mean of
    /// a big city at rush hour.
    pub speed_kmh: u16,
    /// The longest drive to a pickup, 1 min to 2 h. A rider asks no car beyond it, and a driver
    /// invites and accepts no rider beyond it. Default 30 min.
    pub pickup_max: Duration,
    /// The cell of 5 km² in which this driver lives: it offers no rides from there (P14.8).
    pub home: Option<Cell>,
    /// Whether this driver shows the place where its shift begins only coarsely (P14.9). Off for cars that
    /// have been on the road for long.
    pub hide_start: bool,
    /// Whether the host evicts this driver's ended rides from memory, and reloads them when they are named (P11.10).
    pub evicts_rides: bool,
    /// The value of an hour to this rider, if it is not that of the table
    /// ([`hour_value`](crate::matching::hour_value)).
    pub hour_value: Option<Money>,
    /// How finely a waiting rider's offer shows its place, resolution 7 to 10 (P14.1).
    pub rider_precision: Resolution,
    /// Without a relay, a busy node stops listening only when it knows this many live offers. Where fewer are known,
    /// the network needs every node that passes gossip on.
    pub listen_crowd: usize,
    /// A free driver with this many free cars within 1.5 km listens to riders only, and to the
    /// other cars now and then.
    pub idle_crowd: usize,
}

/// Time constants of P12; the default is the protocol's, bounds as there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timers {
    /// How long a rider waits for the first answer of a node that auto-accepts, 1–30 s.
    pub ask_auto: Duration,
    /// How long a REQUEST may wait in a car's queue and for its driver's decision, 1–30 s.
    pub ask_human: Duration,
    /// Time between two parallel asks.
    pub hedge_step: Duration,
    /// Maximum number of parallel asks K, 1–5.
    pub hedge_max: u8,
    /// How long a driver is bound to a rider who does not answer, 2–20 s.
    pub hold: Duration,
    /// The length of a hold for uncredentialed riders where issuers are configured.
    pub hold_uncredentialed: Duration,
    /// First pause before a CONFIRM is sent again; doubles to `confirm_retry_max`.
    pub confirm_retry: Duration,
    /// Longest pause before a CONFIRM is sent again.
    pub confirm_retry_max: Duration,
    /// The ACK timeout: how long a rider stays committed without an ACK, 2–30 s.
    pub doubt: Duration,
    /// STATUS period while firm.
    pub status: Duration,
    /// Silence after which either side may end a ride before boarding without blame.
    pub unreach: Duration,
    /// How long a rider searches without an agreement before it publishes its offer, 0–60 s.
    pub open_after: Duration,
    /// How long a driver waits for COSIGN, 30–3,600 s.
    pub cosign: Duration,
    /// First pause of the outbox; doubles to `outbox_max`.
    pub outbox: Duration,
    /// Longest pause of the outbox.
    pub outbox_max: Duration,
    /// Life of an offer, 10–120 s.
    pub offer_ttl: Duration,
    /// Mean time between refreshes of an offer; jitter ± 20 %.
    pub offer_refresh: Duration,
    /// Greatest random delay before a changed offer is published.
    pub offer_change: Duration,
    /// Greatest random delay before the withdrawal at FIRM (P6.21).
    pub withdraw: Duration,
    /// Zero: riders and drivers do not wait for a better partner (P5.17). With any other value up to 600 s they do.
    pub turnover: Duration,
    /// Greatest random delay before a driver publishes its offer after a ride, at most 3 s (P13.9).
    /// It is shorter than for other changes, because a rider may wait.
    pub offer_freed: Duration,
    /// How long before the expected end of its ride a busy driver listens to offers
    /// again, 0 to 3,600 s; zero: it never stops.
    pub listen_ahead: Duration,
    /// Greatest random delay before evidence is gossiped (P18.3).
    pub evidence: Duration,
    /// Time past `pickup_by` before a rider may claim a no-show (P9.6).
    pub no_show_late: Duration,
}

impl Default for Timers {
    fn default() -> Self {
        let (ms, secs) = (Duration::from_millis, Duration::from_secs);
        Self {
            ask_auto: secs(2),
            ask_human: secs(15),
            hedge_step: ms(400),
            hedge_max: 3,
            hold: secs(8),
            hold_uncredentialed: secs(3),
            confirm_retry: ms(250),
            confirm_retry_max: secs(2),
            doubt: secs(5),
            status: secs(10),
            unreach: secs(60),
            open_after: secs(10),
            cosign: secs(120),
            outbox: ms(500),
            outbox_max: secs(30),
            offer_ttl: secs(120),
            offer_refresh: secs(50),
            offer_change: secs(3),
            withdraw: secs(5),
            turnover: secs(5),
            offer_freed: ms(200),
            listen_ahead: secs(60),
            evidence: secs(20),
            no_show_late: secs(300),
        }
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            network: NetworkName::default(),
            pow_bits: 0,
            issuers: Vec::new(),
            limits: Limits::default(),
            driver_level: Level::L2,
            rider_level: Level::L0,
            rider_name: Text::default(),
            share_position: false,
            timers: Timers::default(),
            speed_kmh: 20,
            pickup_max: DEFAULT_PICKUP_MAX,
            home: None,
            hide_start: false,
            evicts_rides: false,
            hour_value: None,
            rider_precision: Resolution::RIDER,
            listen_crowd: 24,
            idle_crowd: 12,
        }
    }
}

/// A configuration value outside its bounds.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{key} = {value}: expected {min} to {max}")]
pub struct ConfigError {
    /// The key, with the unit last.
    pub key: &'static str,
    /// The value that was given.
    pub value: u64,
    /// The least allowed value.
    pub min: u64,
    /// The greatest allowed value.
    pub max: u64,
}

impl Config {
    /// Whether riders and cars wait for their turns (P5.17).
    pub(crate) fn has_turns(&self) -> bool {
        self.timers.turnover > Duration::ZERO
    }

    /// Checks every value against the bounds of P12 and P16.6.
    ///
    /// # Errors
    /// The first key whose value is outside its bounds.
    pub fn check(&self) -> Result<(), ConfigError> {
        let within = |key, value: u64, min: u64, max: u64| {
            if (min..=max).contains(&value) { Ok(()) } else { Err(ConfigError { key, value, min, max }) }
        };
        let timers = &self.timers;
        let span = |key, span: Duration, min: u64, max: u64| within(key, span.as_millis().into(), min, max);
        within("pow_bits", self.pow_bits.into(), 0, 32)?;
        within("speed_kmh", self.speed_kmh.into(), 1, 200)?;
        within("pickup_max_ms", self.pickup_max.as_millis().into(), 60_000, DRIVE_MAX.as_millis().into())?;
        within("hedge_max", timers.hedge_max.into(), 1, 5)?;
        span("ask_auto_ms", timers.ask_auto, 1_000, 30_000)?;
        span("ask_human_ms", timers.ask_human, 1_000, 30_000)?;
        span("hedge_step_ms", timers.hedge_step, 0, 30_000)?;
        span("hold_ms", timers.hold, 2_000, 20_000)?;
        span("hold_uncredentialed_ms", timers.hold_uncredentialed, 2_000, 20_000)?;
        span("confirm_retry_ms", timers.confirm_retry, 50, 2_000)?;
        span("confirm_retry_max_ms", timers.confirm_retry_max, 50, 10_000)?;
        span("doubt_ms", timers.doubt, 2_000, 30_000)?;
        span("status_ms", timers.status, 2_000, 60_000)?;
        span("unreach_ms", timers.unreach, 3 * u64::from(timers.status.as_millis()), 3_600_000)?;
        span("open_after_ms", timers.open_after, 0, 60_000)?;
        span("cosign_ms", timers.cosign, 30_000, 3_600_000)?;
        span("outbox_ms", timers.outbox, 50, 30_000)?;
        span("outbox_max_ms", timers.outbox_max, 500, 300_000)?;
        span("offer_ttl_ms", timers.offer_ttl, 10_000, 120_000)?;
        span("offer_refresh_ms", timers.offer_refresh, 2_000, timers.offer_ttl.as_millis().into())?;
        span("offer_change_ms", timers.offer_change, 0, 10_000)?;
        span("withdraw_ms", timers.withdraw, 0, 5_000)?;
        span("turnover_ms", timers.turnover, 0, 600_000)?;
        span("offer_freed_ms", timers.offer_freed, 0, 3_000)?;
        span("listen_ahead_ms", timers.listen_ahead, 0, 3_600_000)?;
        span("evidence_ms", timers.evidence, 0, 60_000)?;
        span("no_show_late_ms", timers.no_show_late, 0, 3_600_000)
    }
}
