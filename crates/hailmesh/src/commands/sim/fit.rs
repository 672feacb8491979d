//! `hailmesh map import --trips`, which reads the simulator's trip files.

use std::path::Path;

use hailmesh_node::home::MAP_FILE;
use hailmesh_roads::times::TimeModel;
use hailmesh_roads::{Rights, Speeds};
use hailmesh_sim::fit::{Accuracy, Fit, TRIPS_MIN};
use hailmesh_types::GeoPoint;
use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};

use crate::cli::app::TimesArgs;
use crate::cli::sim_trips::TripArgs;
use crate::exit::{Exit, Failure};
use crate::output::{Output, one_line, say};

/// Hardly any town's clocks are further from the sun than this, seconds.
const SOLAR_DIFFERENCE_MAX_S: i32 = 2 * 3_600;

/// The town's times for the map of an extract, if the flags name trips and those improve the map.
pub(crate) async fn fit_times(
    extract: &Path,
    speeds: &Speeds,
    rights: Rights,
    args: &TimesArgs,
    out: Output,
) -> Result<Option<TimeModel>, Failure> {
    let TimesArgs { trips: Some(file), time_zone, sheet, column, date_order, time_unit } = args.clone()
    else {
        return Ok(None);
    };
    // Addresses and routes need the plain map, and a bad file must leave the earlier map in place.
    let folder =
        tempfile::tempdir().map_err(|error| Failure::failed(format!("no temporary folder: {error}")))?;
    let plain = folder.path().join(MAP_FILE);
    let imported = hailmesh_region::import_with_rights(extract, speeds, rights, &plain).await;
    let imported = imported.map_err(|error| Failure::failed(format!("{}: {error}", extract.display())))?;
    let flags = TripArgs { sheet, column, date_order, time_unit, ..TripArgs::default() };
    let trips = tokio::task::block_in_place(|| super::trips::recorded(&file, &plain, &flags))?;
    trips.remarks.iter().for_each(|remark| out.remark(one_line(remark)));
    if trips.is_empty() {
        let what = format!("{}: no trip has a duration or an arrival time", file.display());
        return Err(Failure::new(Exit::BadConfig, what).hint("name its column: --column duration=NAME"));
    }
    let zone = time_zone.unwrap_or_else(|| guessed_zone(imported.about.middle(), out));
    let Some(fit) = tokio::task::block_in_place(|| trips.fit(&zone, Timestamp::now())) else {
        say(format!(
            "warning: the map stays plain: fewer than {TRIPS_MIN} trips have a route and a likely time"
        ));
        return Ok(None);
    };
    report(&fit, out)?;
    Ok(fit.model)
}

/// This machine's time zone, unless the town lies elsewhere. Then its longitude decides.
fn guessed_zone(town: Option<GeoPoint>, out: Output) -> TimeZone {
    let solar_hours = town.map_or(0.0, |town| town.lon() / 15.0).round() as i8;
    let solar = Offset::from_hours(solar_hours).unwrap_or(Offset::UTC);
    let own = TimeZone::system();
    let difference_s = own.to_offset(Timestamp::now()).seconds() - solar.seconds();
    let zone = if difference_s.abs() <= SOLAR_DIFFERENCE_MAX_S { own } else { solar.to_time_zone() };
    let name =
        zone.iana_name().map_or_else(|| format!("UTC{}", zone.to_offset(Timestamp::now())), str::to_owned);
    out.remark(format!("the town's time zone is taken to be {name}; --time-zone names another"));
    zone
}

fn report(fit: &Fit, out: Output) -> Result<(), Failure> {
    let row = |name: &str, Accuracy { median_error_s, mean_error_s, good_share }: Accuracy| {
        let good = format!("{:.0} %", 100.0 * good_share);
        vec![name.to_owned(), format!("{median_error_s:.0} s"), format!("{mean_error_s:.0} s"), good]
    };
    if out.json {
        out.document(&serde_json::json!({
            "trips": fit.trips, "before": fit.before, "after": fit.after, "fitted": fit.model.is_some(),
        }))?;
    } else {
        out.remark(format!(
            "the times of {} trips, each held out from the fit that estimates it:",
            fit.trips
        ));
        let rows = vec![row("plain", fit.before), row("fitted", fit.after)];
        out.table(&["MAP", "MEDIAN ERROR", "MEAN ERROR", "WITHIN 2 MIN OR 25 %"], rows)?;
    }
    if fit.model.is_none() {
        say("warning: the map stays plain, because the fit is no better");
    }
    Ok(())
}
