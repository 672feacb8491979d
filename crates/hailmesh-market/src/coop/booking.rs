//! A driver keeps the times of its promises free (P31.5).

use hailmesh_types::{Cell, Duration, Timestamp};
use hailmesh_wire::Request;

use super::{Coop, PromisedTime};
use crate::context::Context;
use crate::estimator::Estimator;
use crate::matching::{TimeExtension, desk_pickup_at};

/// The time for boarding and paying.
const BOARDING_TIME: Duration = Duration::from_mins(2);

impl Coop {
    pub(crate) fn set_promised_times(&mut self, times: Vec<PromisedTime>) {
        self.promised_times = times;
    }

    /// The promise that a desk's REQUEST calls on. Promises do not overlap, so the time names it.
    pub(crate) fn promise_of(&self, request: &Request) -> Option<PromisedTime> {
        let pickup_at = desk_pickup_at(request)? - TimeExtension::PromiseOverdue.read(&request.ext)?;
        self.promised_times.iter().find(|promise| promise.pickup_at == pickup_at).copied()
    }

    /// Whether a car that is busy until then, and there, would miss a promise.
    pub(crate) fn runs_into_promise(
        &self,
        end: Timestamp,
        place: Cell,
        context: &Context,
        estimator: &Estimator,
    ) -> bool {
        let next = self
            .promised_times
            .iter()
            .filter(|promise| context.now() < promise.until)
            .min_by_key(|promise| promise.from);
        next.is_some_and(|promise| {
            end > promise.from || end + estimator.drive(place, promise.pickup.0, context) > promise.pickup_at
        })
    }

    /// Whether a car that is free here at that time would miss a promise by the ride of this REQUEST.
    pub(crate) fn is_reserved_against(
        &self,
        here: Cell,
        free_at: Timestamp,
        request: &Request,
        context: &Context,
        estimator: &Estimator,
    ) -> bool {
        if self.promised_times.is_empty() || self.promise_of(request).is_some() {
            return false;
        }
        let there = free_at + estimator.drive(here, request.pickup_cell, context);
        let start = desk_pickup_at(request).map_or(there, |at| at.max(there));
        self.runs_into_promise(
            start + BOARDING_TIME + request.ride_time,
            request.drop_cell.unwrap_or(request.pickup_cell),
            context,
            estimator,
        )
    }
}
