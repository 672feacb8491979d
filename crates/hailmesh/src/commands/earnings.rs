//! `hailmesh earnings`: a driver's earnings by day.

use std::collections::BTreeMap;

use hailmesh_api::schemas::{EarnedJson, EarningsJson, HoursJson, Money};
use jiff::civil::Date;
use jiff::tz::TimeZone;

use super::statement::{REQUEST_TIMEOUT, day_at, midnight, zone_of_days};
use crate::client::{self, Client, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// Maximum number of days that one request asks for.
const REQUEST_DAYS_MAX: usize = 366;

pub(super) async fn run(homes: &Homes, days: u16, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Driver, out).await?;
    let hours: HoursJson = node.get("/v1/hours").await?;
    let zone = zone_of_days(&hours)?;
    let today = day_at(jiff::Timestamp::now(), &zone);
    let first = today.checked_sub(jiff::Span::new().days(i64::from(days) - 1)).map_err(Failure::usage)?;
    let dates: Vec<Date> = first.series(jiff::Span::new().days(1)).take(days.into()).collect();
    let mut sums = Vec::new();
    for dates in dates.chunks(REQUEST_DAYS_MAX) {
        sums.extend(earned(&node, dates, &zone).await?);
    }
    let mut online: BTreeMap<Date, u64> = BTreeMap::new();
    for time in hours.items {
        *online.entry(day(time.from_ms, &zone)?).or_default() += time.to_ms - time.from_ms;
    }
    let online_ms = |day: &Date| online.get(day).copied().unwrap_or_default();
    if out.json {
        let days = sums.iter().map(|(day, sum)| {
            let mut item = serde_json::json!({
                "day": day.to_string(),
                "rides": sum.rides,
                "total": sum.total,
                "tips": sum.tips,
                "claimed": sum.claimed,
                "driver_signed": sum.driver_signed,
                "online_ms": online_ms(day),
            });
            let parts = [
                ("by_taximeter", &sum.by_taximeter),
                ("taximeter_sum", &sum.taximeter_sum),
                ("corrected", &sum.corrected),
                ("left_to_pay", &sum.left_to_pay),
                ("to_refund", &sum.to_refund),
            ];
            for (name, part) in parts.into_iter().filter(|(_, part)| part.is_some()) {
                item[name] = serde_json::json!(part);
            }
            item
        });
        out.document(&serde_json::json!({ "items": days.collect::<Vec<_>>() }))?;
        return Ok(Exit::Ok);
    }
    if sums.is_empty() {
        out.remark(format!("nothing earned since {first}"));
        return Ok(Exit::Ok);
    }
    let row = |(day, sum): &(Date, EarnedJson)| {
        let minutes = online_ms(day) / 60_000;
        let online = format!("{}:{:02} h", minutes / 60, minutes % 60);
        let if_any = |sum: &Money| if sum.amount == 0 { String::new() } else { output::money(sum) };
        let [total, tips] = [&sum.total, &sum.tips].map(output::money);
        vec![day.to_string(), sum.rides.to_string(), online, total, tips, if_any(&sum.claimed)]
    };
    let mut columns = vec!["DAY", "RIDES", "ONLINE", "EARNED", "TIPS", "CLAIMED, NOT SIGNED"];
    let mut rows: Vec<Vec<String>> = sums.iter().rev().map(row).collect();
    if sums.iter().all(|(_, sum)| sum.claimed.amount == 0) {
        columns.pop();
        rows.iter_mut().for_each(|row| row.truncate(columns.len()));
    }
    out.table(&columns, rows)?;
    for (day, sum) in sums.iter().rev() {
        let parts = [
            (&sum.driver_signed, "of that you have collected without the rider's signature"),
            (&sum.corrected, "of that is from rides whose ending was corrected"),
            (&sum.taximeter_sum, "of that came from the taximeter"),
            (&sum.left_to_pay, "left to pay, by the payments that you have recorded"),
            (&sum.to_refund, "to give back to riders; `hailmesh ride list` shows to whom"),
        ];
        for (part, what) in parts.into_iter().filter_map(|(part, what)| Some((part.as_ref()?, what))) {
            out.remark(format!("{day}: {} {what}", output::money(part)));
        }
    }
    Ok(Exit::Ok)
}

/// The node's sums of these consecutive days, one for each currency that has brought something.
async fn earned(node: &Client, dates: &[Date], zone: &TimeZone) -> Result<Vec<(Date, EarnedJson)>, Failure> {
    let days = dates.iter().copied().map(Ok).chain(dates.last().map(|last| last.tomorrow()));
    let times: Vec<String> =
        days.map(|day| midnight(day?, zone)).collect::<Result<_, _>>().map_err(Failure::usage)?;
    let [from, split @ .., to] = &times[..] else { return Ok(Vec::new()) };
    let path = format!("/v1/earnings?from={from}&to={to}&split={}", split.join(","));
    let answer = node.file_at(&path, "application/json", REQUEST_TIMEOUT).await?;
    let earnings: EarningsJson = serde_json::from_slice(&answer).map_err(Failure::failed)?;
    let by_day = dates.iter().zip(earnings.periods);
    let sums = by_day.flat_map(|(day, period)| period.totals.into_iter().map(move |sum| (*day, sum)));
    Ok(sums.filter(|(_, sum)| sum.rides > 0 || sum.tips.amount > 0 || sum.to_refund.is_some()).collect())
}

fn day(at_ms: u64, zone: &TimeZone) -> Result<Date, Failure> {
    let at = jiff::Timestamp::from_millisecond(i64::try_from(at_ms).unwrap_or(i64::MAX));
    Ok(day_at(at.map_err(Failure::failed)?, zone))
}
