//! `hailmesh map import --trips`, which reads the simulator's trip files.

use std::path::Path;

use hailmesh_region::{Draft, EarlierFit, Region};
use hailmesh_roads::times::{DaysOff, TimeModel, ZoneOrigin};
use hailmesh_sim_tools::fit::{Accuracy, Fit, TRIPS_MIN};
use hailmesh_sim_tools::trip_files::{FittedTrips, zones};
use hailmesh_types::GeoPoint;
use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::cli::app::{TimesArgs, WEEKDAYS};
use crate::cli::sim_trips::TripArgs;
use crate::exit::{Exit, Failure};
use crate::output::{Output, file, one_line, say};

/// The town's times for a new map: a fit to the trips of the flags, or else that of the map at `target`.
pub(crate) async fn times_for(
    draft: &Draft,
    target: &Path,
    args: &TimesArgs,
    out: Output,
) -> Result<Option<TimeModel>, Failure> {
    if args.plain {
        return Ok(None);
    }
    if let Some(trips) = &args.trips
        && let Some(times) = tokio::task::block_in_place(|| fit(draft.preview(), trips, args.clone(), out))?
    {
        return Ok(Some(times));
    }
    match draft.earlier_fit(target).await {
        Some(EarlierFit::Suited(times)) => {
            say("the earlier map's fit to recorded trips stays; --plain drops it");
            return Ok(Some(times));
        }
        Some(EarlierFit::Unsuited) => {
            say(
                "warning: the earlier map's fit is for another area or other speeds, and is dropped; --trips fits the new map",
            );
            file::save_aside(target)?;
        }
        None if args.trips.is_some() => say("warning: the map stays plain"),
        None => {}
    }
    Ok(None)
}

/// The model of a file's trips, if it improves the plain map.
fn fit(plain: Region, file: &Path, args: TimesArgs, out: Output) -> Result<Option<TimeModel>, Failure> {
    let TimesArgs { time_zone, days_off, sheet, column, date_order, time_unit, .. } = args;
    let named = |zone: &TimeZone| ZoneOrigin::Named(zones::name(zone, Timestamp::now()));
    let zone_origin = time_zone.as_ref().map_or(ZoneOrigin::Guessed, named);
    let zone = time_zone.map_or_else(|| zone_of_machine(plain.about().middle(), out), Ok)?;
    let flags = TripArgs {
        sheet,
        column,
        date_order,
        time_unit,
        time_zone: Some(zone.clone()),
        ..TripArgs::default()
    };
    let trips = super::trips::recorded(file, plain, &flags)?;
    let is_untimed = trips.is_empty();
    let fitted = trips.fit(&zone, days_off, Timestamp::now());
    fitted.remarks.iter().for_each(|remark| super::scenario::tell(one_line(remark).into_owned(), out));
    if is_untimed {
        let what = format!("{}: no trip has a duration or an arrival time that can be read", file.display());
        return Err(Failure::new(Exit::BadConfig, what).hint("name its column: --column duration=NAME"));
    }
    let Some(fit) = &fitted.fit else {
        say(format!("warning: there is no fit: fewer than {TRIPS_MIN} trips have a route and a likely time"));
        return Ok(None);
    };
    match (fit.model.as_ref().map(TimeModel::days_off), fitted.other_days_off) {
        (Some(Some(used)), Some(other)) => {
            let what = format!("the trips contradict a week with {} off", names(used).join(" and "));
            let [used, other] = [used, other].map(|days| names(days).join(",").to_lowercase());
            if days_off.is_none() {
                return Err(Failure::usage(format!(
                    "{what}: choose with --days-off {other} or --days-off {used}"
                )));
            }
            say(format!("warning: {what}, and suggest --days-off {other}"));
        }
        (Some(None), _) if days_off.is_some() => {
            say("warning: --days-off has no effect: the trips have no dates")
        }
        _ => {}
    }
    report(fit, &fitted, out)?;
    Ok(fitted.fit.and_then(|fit| fit.model).map(|model| model.with_zone_origin(zone_origin)))
}

/// This machine's time zone, if that can be the town's.
fn zone_of_machine(town: Option<GeoPoint>, out: Output) -> Result<TimeZone, Failure> {
    let now = Timestamp::now();
    let zone = TimeZone::system();
    let name = zones::name(&zone, now);
    // Servers run in UTC wherever they are.
    let is_utc = zone.to_offset(now).is_zero() && hailmesh_types::zones::changes(&zone, now).next().is_none();
    if is_utc || town.is_some_and(|town| !zones::fits(&zone, town, now)) {
        return Err(Failure::usage(format!(
            "--trips needs the town's time zone, and this machine's ({name}) does not tell it: name it, as in \
             --time-zone Europe/Lisbon"
        )));
    }
    out.remark(format!("the town's time zone is taken to be {name}; --time-zone names another"));
    Ok(zone)
}

fn names(days: DaysOff) -> Vec<&'static str> {
    days.weekdays().map(|day| WEEKDAYS[usize::from(day)]).collect()
}

fn report(
    fit: &Fit,
    FittedTrips { left_out, untimed, .. }: &FittedTrips,
    out: Output,
) -> Result<(), Failure> {
    let row = |name: &str, Accuracy { median_error_s, mean_error_s, good_share }: Accuracy| {
        let good = format!("{:.0} %", 100.0 * good_share);
        vec![name.to_owned(), format!("{median_error_s:.0} s"), format!("{mean_error_s:.0} s"), good]
    };
    let days_off = fit.model.as_ref().and_then(TimeModel::days_off).map_or_default(names);
    if out.json {
        out.document(&serde_json::json!({
            "trips": fit.trips, "before": fit.before, "after": fit.after, "fitted": fit.model.is_some(),
            "days_off": days_off, "left_out": left_out, "untimed": untimed,
        }))?;
    } else {
        if !days_off.is_empty() {
            out.remark(format!("the days off are {}", days_off.join(" and ")));
        }
        out.remark(format!(
            "the times of {} trips, each held out from the fit that estimates it:",
            fit.trips
        ));
        let rows = vec![row("plain", fit.before), row("fitted", fit.after)];
        out.table(&["MAP", "MEDIAN ERROR", "MEAN ERROR", "WITHIN 2 MIN OR 25 %"], rows)?;
    }
    if fit.model.is_none() {
        say("warning: the fit is no better than the plain map, and is not used");
    }
    Ok(())
}
