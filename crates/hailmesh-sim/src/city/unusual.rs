//! The rarer requests that real riders send, and that an application must not stumble over.

use hailmesh_market::{RideOrder, Waypoint};
use hailmesh_types::{Seats, Text};

use super::shared::Shared;

/// Of so many requests in a row, one is of each unusual kind.
const REQUESTS_PER_ROUND: u32 = 8;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unusual {
    /// The ride goes by the meter, and the passenger says where.
    NoDestination,
    /// One stop, halfway.
    Stop,
    /// Four people, for whom someone else orders, with texts that break careless code.
    Party,
}

impl Shared {
    /// What is unusual about a request of an open run.
    pub(super) fn unusual(&self, request: u32) -> Option<Unusual> {
        let kind = match request % REQUESTS_PER_ROUND {
            2 => Unusual::NoDestination,
            4 => Unusual::Stop,
            6 => Unusual::Party,
            _ => return None,
        };
        self.options.is_open.then_some(kind)
    }

    /// The order with which a rider asks for its plain ride.
    pub(super) fn order_of(&self, request: u32, plain: RideOrder) -> RideOrder {
        let mut order = plain;
        order.allows_taximeter = self.allows_taximeter(request);
        match self.unusual(request) {
            None => {}
            Some(Unusual::NoDestination) => order.to = None,
            Some(Unusual::Stop) => {
                let trip = self.request(request);
                let roads = self.roads();
                let halfway_ms = roads.drive(trip.from_junction, trip.to_junction).ms / 2;
                let stop = roads.junction_after(trip.from_junction, trip.to_junction, halfway_ms);
                order.via.push(Waypoint::new(roads.point(stop), Text::default()));
            }
            Some(Unusual::Party) => {
                order.is_for_passenger = true;
                order.party = Seats::new(4).unwrap_or(Seats::ONE);
                order.name = Text::new("Zoë O'Brien, 李").unwrap_or_default();
                order.phone = Text::new("+1 212 555 0100").unwrap_or_default();
                order.note = Text::new("=\"side door\" <b>; two bags").unwrap_or_default();
            }
        }
        order
    }
}
