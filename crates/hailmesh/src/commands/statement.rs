//! `hailmesh statement`: a driver's rides of a period, with their receipts.

use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use hailmesh_api::schemas::HoursJson;
use hailmesh_coop::{StatementReading, Total};
use hailmesh_node::home::{Existing, write_private};
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde_json::{Value, json};

use crate::cli::statement::StatementArgs;
use crate::client::{self, Client, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// How long a node may take to read the rides of years.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_hours(1);
const WORKBOOK_TYPE: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

pub(super) async fn run(homes: &Homes, args: &StatementArgs, out: Output) -> Result<Exit, Failure> {
    if let Some((first, last)) = args.from.zip(args.to) {
        check_order(first, last)?;
    }
    let node = client::find(homes, Pick::Driver, out).await?;
    if node.is_fleet() {
        return of_fleet(&node, args, out).await;
    }
    if wants_workbook(args) {
        return Err(Failure::usage("only the statement of a whole fleet can be a workbook (.xlsx)")
            .hint("a driver's statement holds its receipts, and is CSV: name a file that ends in .csv"));
    }
    let zone = zone_of_days(&node.get("/v1/hours").await?)?;
    let (first, last) = period(args, day_at(jiff::Timestamp::now(), &zone)).map_err(Failure::usage)?;
    check_order(first, last)?;
    let from = midnight(first, &zone).map_err(Failure::usage)?;
    let to = last.tomorrow().and_then(|day| midnight(day, &zone)).map_err(Failure::usage)?;
    let table =
        node.file_at(&format!("/v1/statement?from={from}&to={to}"), "text/csv", REQUEST_TIMEOUT).await?;
    let reading = StatementReading::of(&table);
    if let Some(file) = &args.out {
        save(file, &table)?;
    }
    for (line, why) in &reading.faults {
        output::say(format!("warning: line {line} is not counted: {why}"));
    }
    let (totals, table) = (reading.totals(), String::from_utf8_lossy(&table));
    let sum = format!("{first} to {last}: {}", in_words(&totals));
    if out.json {
        out.document(&json!({
            "from": first.to_string(),
            "to": last.to_string(),
            "totals": totals_json(&totals),
            "csv": args.out.is_none().then_some(table),
        }))?;
    } else if let Some(file) = &args.out {
        out.line(sum)?;
        out.remark(format!("wrote the statement to {}", file.display()));
    } else {
        out.line(table.trim_end())?;
        out.remark(sum);
    }
    Ok(Exit::Ok)
}

/// One table or workbook for all cars. The fleet itself reads the days in its zone.
async fn of_fleet(fleet: &Client, args: &StatementArgs, out: Output) -> Result<Exit, Failure> {
    let today = match args.to {
        Some(last) => last,
        None => day_at(jiff::Timestamp::now(), &zone_of_fleet(fleet).await?),
    };
    let (first, last) = period(args, today).map_err(Failure::usage)?;
    check_order(first, last)?;
    let (format, kind) =
        if wants_workbook(args) { ("&format=xlsx", WORKBOOK_TYPE) } else { ("", "text/csv") };
    let bytes = fleet
        .file_at(&format!("/v1/statement?from={first}&to={last}{format}"), kind, REQUEST_TIMEOUT)
        .await?;
    if let Some(file) = &args.out {
        save(file, &bytes)?;
        out.remark(format!("wrote the statement of {first} to {last} to {}", file.display()));
    }
    let table = args.out.is_none().then(|| String::from_utf8_lossy(&bytes));
    if out.json {
        out.document(&json!({ "from": first.to_string(), "to": last.to_string(), "csv": table }))?;
    } else if let Some(table) = table {
        out.line(table.trim_end())?;
    }
    Ok(Exit::Ok)
}

/// The zone that a statement without rides names. A fleet whose zone has no name uses this machine's.
async fn zone_of_fleet(fleet: &Client) -> Result<TimeZone, Failure> {
    let path = "/v1/statement?from=2000-01-01&to=2000-01-01";
    let empty = fleet.file_at(path, "application/json", REQUEST_TIMEOUT).await?;
    let empty: Value = serde_json::from_slice(&empty).map_err(Failure::failed)?;
    let named = empty["time_zone"].as_str().and_then(|name| hailmesh_office::read_time_zone(name).ok());
    Ok(named.unwrap_or_else(TimeZone::system))
}

fn wants_workbook(args: &StatementArgs) -> bool {
    args.out.as_deref().and_then(Path::extension).is_some_and(|ending| ending.eq_ignore_ascii_case("xlsx"))
}

/// Sums for `--json`, in minor units.
pub(super) fn totals_json(totals: &[Total]) -> Vec<Value> {
    let of_currency = |total: &Total| {
        json!({
            "rides": total.rides,
            "disputed": total.disputed,
            "driver_signed": total.driver_signed,
            "amount": total.amount,
            "currency": total.currency.as_str(),
        })
    };
    totals.iter().map(of_currency).collect()
}

/// The first and the last day.
fn period(args: &StatementArgs, today: Date) -> Result<(Date, Date), jiff::Error> {
    let last = match (args.from, args.to) {
        (_, Some(last)) => last,
        (Some(_), None) => today,
        (None, None) => today.first_of_month().yesterday()?,
    };
    Ok((args.from.unwrap_or(last.first_of_month()), last))
}

pub(super) fn check_order(first: Date, last: Date) -> Result<(), Failure> {
    if last < first {
        return Err(Failure::usage(format!("the period ends on {last}, before it begins on {first}")));
    }
    Ok(())
}

/// The zone that the driver or its co-op has named, or else this machine's.
pub(super) fn zone_of_days(hours: &HoursJson) -> Result<TimeZone, Failure> {
    let named = hours.time_zone.as_deref().map(hailmesh_office::read_time_zone);
    named.unwrap_or_else(|| Ok(TimeZone::system())).map_err(Failure::failed)
}

pub(super) fn day_at(at: jiff::Timestamp, zone: &TimeZone) -> Date {
    at.to_zoned_datetime(zone.clone()).date()
}

/// The beginning of a day in a zone, for a query. It has this machine's offset, which a statement's times then have too.
pub(super) fn midnight(day: Date, zone: &TimeZone) -> Result<String, jiff::Error> {
    let at = day.to_zoned_datetime(zone.clone())?.timestamp();
    Ok(at.display_with_offset(TimeZone::system().to_offset(at)).to_string().replace('+', "%2B"))
}

fn save(file: &Path, table: &[u8]) -> Result<(), Failure> {
    write_private(file, table, Existing::Keep).map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => {
            Failure::failed(format!("{} exists already and is not overwritten", file.display()))
        }
        _ => Failure::failed(format!("{}: {error}", file.display())),
    })
}

fn in_words(totals: &[Total]) -> String {
    if totals.is_empty() {
        return "no ride with a fare or fee that is signed or collected".to_owned();
    }
    let of_currency = |total: &Total| {
        let rides = if total.rides == 1 { "ride" } else { "rides" };
        let counts = [(total.disputed, "disputed"), (total.driver_signed, "signed by the driver alone")];
        let remarks =
            counts.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!(" ({count} {what})"));
        format!("{total} for {} {rides}{}", total.rides, remarks.collect::<String>())
    };
    totals.iter().map(of_currency).collect::<Vec<_>>().join(", ")
}
