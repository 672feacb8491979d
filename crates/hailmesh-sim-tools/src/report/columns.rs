//! What tables show of runs, on a terminal as in a report.

use hailmesh_sim::report::Group;

/// A figure in a table.
#[derive(Debug, Clone, Copy)]
pub struct Column {
    /// The heading of the column.
    pub head: &'static str,
    /// The unit; empty for a plain number.
    pub unit: &'static str,
    metric: &'static str,
    factor: f64,
    decimals: usize,
}

const fn column(
    head: &'static str,
    unit: &'static str,
    metric: &'static str,
    factor: f64,
    decimals: usize,
) -> Column {
    Column { head, unit, metric, factor, decimals }
}

/// The columns for what riders and drivers notice, with nodes and with dispatchers.
pub const PEOPLE: [Column; 10] = [
    column("served", "%", "served_share", 100.0, 2),
    column("wait", "s", "wait_s.mean", 1.0, 1),
    column("p50", "s", "wait_s.p50", 1.0, 0),
    column("p95", "s", "wait_s.p95", 1.0, 0),
    column("lost incl.", "s", "wait_s.all_mean", 1.0, 1),
    column("pickup", "s", "pickup_s.mean", 1.0, 1),
    column("late", "%", "late_share", 100.0, 1),
    column("changes", "", "changes_per_ride", 1.0, 2),
    column("empty km", "%", "empty_km_share", 100.0, 1),
    column("earned/h", "USD", "earnings_per_h", 1.0, 2),
];

/// The columns for what nodes did. Dispatchers have no such figures.
pub const NODES: [Column; 6] = [
    column("double bookings", "", "double_bookings", 1.0, 0),
    column("handshakes/ride", "", "handshakes_per_ride", 1.0, 2),
    column("conflicts/ride", "", "conflicts_per_ride", 1.0, 2),
    column("messages/ride", "", "messages_per_ride", 1.0, 0),
    column("traffic/node", "B/s", "bytes_per_node_s", 1.0, 0),
    column("view", "%", "view_share", 100.0, 1),
];

/// Explains [`PEOPLE`] to those who see it for the first time.
pub const LEGEND: &str = "\
p50 and p95: half of the riders, and 95 of 100, waited at most this long. Lost incl.: the mean wait if those \
who got no car count with their whole patience. Pickup: the car's drive to the rider. Late: picked up more \
than 30 s later than first told. Changes: how often a rider got another car before the pickup. Earned/h: \
fares by the fastest routes, for each car and hour.";

impl Column {
    /// The unit, for a report whose earnings are in this currency.
    #[must_use]
    pub fn unit_in<'a>(&self, currency: &'a str) -> &'a str {
        if self.metric == "earnings_per_h" { currency } else { self.unit }
    }

    /// The mean over a group's seeds, without the unit; none if a run has no value.
    #[must_use]
    pub fn cell(&self, group: &Group<'_>) -> Option<String> {
        let decimals = self.decimals;
        group.mean(self.metric).map(|value| format!("{:.decimals$}", value * self.factor))
    }

    /// The head with the unit, for tables whose cells have none.
    pub(super) fn title(&self, currency: &str) -> String {
        format!("{} {}", self.head, self.unit_in(currency)).trim_end().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_sim::report::METRICS;

    use super::*;

    #[test]
    fn every_column_has_its_figure() {
        for column in PEOPLE.iter().chain(&NODES) {
            assert!(METRICS.iter().any(|(name, _)| *name == column.metric), "{}", column.metric);
        }
    }
}
