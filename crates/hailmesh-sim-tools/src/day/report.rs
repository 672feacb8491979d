//! What has become of the passengers of a day.

use std::fmt;

use hailmesh_coop::booking::{BookingNews, ON_TIME_TOLERANCE};
use hailmesh_market::route::ChangeState;
use hailmesh_sim::cluster::Cluster;
use serde::Serialize;

use super::passenger::{Channel, Passenger};

/// The passengers of one kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct RideCounts {
    /// Passengers who rode.
    pub served: u32,
    /// Passengers who cancelled.
    pub cancelled: u32,
    /// Passengers who got no ride, and were told so unless a restore lost their call.
    pub unserved: u32,
}

/// The figures of a [`Town`](super::Town).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct DayReport {
    /// Riders who looked for a car with their own node.
    pub street: RideCounts,
    /// Callers who wanted a car at once.
    pub calls: RideCounts,
    /// Bookings ahead, in the app or by telephone.
    pub bookings: RideCounts,
    /// The bookings whose passenger was on board at most five minutes after the booked time.
    pub on_time: u32,
    /// Bookings whose car was called in another period of the tariff than that of their pickup.
    pub across_periods: usize,
    /// Bookings without a ride because the desk was off.
    pub missed_by_desk: u32,
    /// The longest time from a booked pickup until its rider was told that no car comes, seconds.
    pub longest_untold_s: u64,
    /// Calls and bookings that were not taken, because the desk was off.
    pub refused: u32,
    /// Calls and callers' bookings that were taken after the backup from which the desk was restored.
    pub lost_by_restore: u32,
    /// Bookings without a ride whose car the desk could no longer follow, as after a restore.
    pub contact_lost: u32,
    /// Served rides with stops.
    pub with_stops: u32,
    /// Served rides with an accepted change.
    pub changed: u32,
    /// Passengers who still wait, or ride. At the end of a day, each was dropped without being told.
    pub unsettled: usize,
    /// How often a host was started again.
    pub restarts: u32,
    /// Frames between nodes.
    pub frames: u64,
    /// Records that the desk wrote.
    pub desk_writes: u64,
    /// Violations that the [checker](hailmesh_sim::checker) has found, such as a person bound twice.
    pub violations: Vec<String>,
}

impl DayReport {
    /// The share of the bookings that were on time, of all that their riders did not cancel.
    #[must_use]
    pub fn on_time_share(&self) -> Option<f64> {
        let wanted = self.bookings.served + self.bookings.unserved;
        (wanted > 0).then(|| f64::from(self.on_time) / f64::from(wanted))
    }

    pub(super) fn count(&mut self, passenger: &Passenger, cluster: &Cluster) {
        let is_ahead = passenger.trip.lead.is_some();
        let counts = match passenger.channel {
            Channel::Street(host, ride) => {
                let market = cluster.hosts[host].market.as_ref();
                let change = market.and_then(|market| market.itinerary(ride, cluster.time(host))?.change);
                self.changed += u32::from(change.is_some_and(|change| change.state == ChangeState::Accepted));
                &mut self.street
            }
            _ if is_ahead => &mut self.bookings,
            _ => &mut self.calls,
        };
        if let Some(boarded_at) = passenger.boarded_at {
            counts.served += 1;
            self.on_time += u32::from(is_ahead && boarded_at <= passenger.ready_at() + ON_TIME_TOLERANCE);
            self.with_stops += u32::from(passenger.trip.goals().len() > 1);
        } else if passenger.has_cancelled {
            counts.cancelled += 1;
        } else {
            counts.unserved += 1;
            self.lost_by_restore += u32::from(passenger.is_lost);
            if let Some((status, told_at)) = passenger.told.as_ref().filter(|_| is_ahead) {
                self.missed_by_desk += u32::from(status.news.last() == Some(&BookingNews::DeskOff));
                self.contact_lost += u32::from(status.news.last() == Some(&BookingNews::ContactLost));
                self.longest_untold_s =
                    self.longest_untold_s.max(told_at.millis_since(passenger.ready_at()) / 1_000);
            }
        }
    }
}

impl fmt::Display for DayReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name, counts) in
            [("street rides", self.street), ("calls", self.calls), ("bookings", self.bookings)]
        {
            let RideCounts { served, cancelled, unserved } = counts;
            writeln!(f, "{name:<14}{served} served, {cancelled} cancelled, {unserved} without a car")?;
        }
        if let Some(share) = self.on_time_share() {
            writeln!(
                f,
                "on time       {:.1} % of the bookings that were not cancelled (within 5 min)",
                100.0 * share
            )?;
        }
        writeln!(f, "periods       {} cars called across a change of the tariff", self.across_periods)?;
        writeln!(f, "routes        {} with stops, {} changed on the way", self.with_stops, self.changed)?;
        writeln!(
            f,
            "desk off      {} bookings missed, {} calls and bookings not taken",
            self.missed_by_desk, self.refused
        )?;
        writeln!(f, "restores      {} calls lost, whose callers cannot be told", self.lost_by_restore)?;
        let minutes = self.longest_untold_s.div_ceil(60);
        writeln!(
            f,
            "never told    {}; the others at most {minutes} min after the booked time",
            self.unsettled
        )?;
        writeln!(
            f,
            "work          {} frames, {} writes of the desk, {} restarts",
            self.frames, self.desk_writes, self.restarts
        )?;
        write!(f, "violations    {}", self.violations.len())?;
        self.violations.iter().try_for_each(|violation| write!(f, "\n  {violation}"))
    }
}
