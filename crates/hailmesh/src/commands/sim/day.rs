//! `hailmesh sim day`.

use hailmesh_sim::city::settings::OTHER_NODE_SETTINGS;
use hailmesh_sim_tools::day::Day;
use serde_json::json;

use super::preset::NODE_SETTINGS_LABEL;
use crate::cli::sim_day::SimDayArgs;
use crate::exit::{Exit, Failure};
use crate::output::Output;

pub(crate) fn run(args: &SimDayArgs, out: Output) -> Result<Exit, Failure> {
    let mut day = Day::default();
    (day.seed, day.hours, day.cars) = (args.seed, args.hours, args.cars);
    (day.street_rides, day.calls, day.bookings) = (args.street_rides, args.calls, args.bookings);
    (day.loss, day.crashes, day.desk_off_minutes) = (args.loss, args.crashes, args.desk_off);
    day.changes = args.changes;
    out.remark(format!("simulating {} h with {} cars", day.hours, day.cars));
    let report = tokio::task::block_in_place(|| day.run());
    if out.json {
        let mut document = json!(report);
        document["on_time_share"] = json!(report.on_time_share());
        document["real_node_settings"] = json!(false);
        out.document(&document)?;
    } else {
        report.to_string().lines().try_for_each(|line| out.line(line))?;
        // The cars of a day show where their shifts begin.
        out.line(format!("{NODE_SETTINGS_LABEL}: {OTHER_NODE_SETTINGS}"))?;
    }
    Ok(if report.violations.is_empty() && report.unsettled == 0 { Exit::Ok } else { Exit::AssertionFailed })
}
