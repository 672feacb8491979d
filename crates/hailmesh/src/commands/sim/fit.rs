//! `hailmesh map import --trips`, which reads the simulator's trip files.

use std::path::Path;

use hailmesh_region::{Draft, EarlierFit, Region};
use hailmesh_roads::times::{DaysOff, TimeModel, ZoneOrigin};
use hailmesh_sim::fit::{Accuracy, Fit, TRIPS_MIN};
use hailmesh_sim::scenario::{FittedTrips, zones};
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
    let zone = time_zone.unwrap_or_else(|| guessed_zone(plain.about().middle(), out));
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
    report(fit, &fitted, out)?;
    match (fit.model.as_ref().map(TimeModel::days_off), fitted.other_days_off) {
        (Some(Some(used)), Some(other)) => say(format!(
            "warning: the trips contradict a week with {} off, so quotes on some days may be far off; if the town has \
             {} off, add --days-off {}",
            names(used).join(" and "),
            names(other).join(" and "),
            names(other).join(",").to_lowercase()
        )),
        (Some(None), _) if days_off.is_some() => {
            say("warning: --days-off has no effect: the trips have no dates")
        }
        _ => {}
    }
    Ok(fitted.fit.and_then(|fit| fit.model).map(|model| model.with_zone_origin(zone_origin)))
}

/// This machine's time zone, unless the town lies elsewhere. Then its longitude decides.
fn guessed_zone(town: Option<GeoPoint>, out: Output) -> TimeZone {
    let now = Timestamp::now();
    let own = TimeZone::system();
    let elsewhere = town.filter(|town| !zones::fits(&own, *town, now));
    let zone = elsewhere.map_or(own, |town| zones::solar_offset(town).to_time_zone());
    let guess = format!("the town's time zone is taken to be {}", zones::name(&zone, now));
    // Servers run in UTC wherever they are.
    let has_changes = hailmesh_types::zones::changes(&zone, now).next().is_some();
    if !has_changes && (elsewhere.is_some() || zone.to_offset(now).is_zero()) {
        say(format!("warning: {guess}, without summer time; --time-zone names the right one"));
    } else {
        out.remark(format!("{guess}; --time-zone names another"));
    }
    zone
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
    let days_off = fit.model.as_ref().and_then(TimeModel::days_off).map(names).unwrap_or_default();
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
