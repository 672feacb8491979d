//! `hailmesh earnings`: a driver's earnings by day.

use std::collections::BTreeMap;

use hailmesh_api::types::{HoursJson, Money, RidesJson};
use hailmesh_types::Role;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use crate::client::{self, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// Rides on a page.
const PAGE: u16 = 500;

pub(super) async fn run(homes: &Homes, days: u16, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Driver, out).await?;
    let today = jiff::Zoned::now().date();
    let first = today.checked_sub(jiff::Span::new().days(i64::from(days) - 1)).map_err(Failure::usage)?;
    // By day and currency: rides, and in minor units what both sides have signed and what is unsigned or disputed.
    let mut sums: BTreeMap<(Date, String), (u32, u64, u64)> = BTreeMap::new();
    let mut before = None;
    'pages: loop {
        let mut query = vec![("limit", PAGE.to_string())];
        query.extend(before.take().map(|ride| ("before", ride)));
        let page: RidesJson = node.query("/v1/rides", &query).await?;
        for ride in page.items {
            let day = day(ride.created_ms)?;
            if day < first {
                break 'pages;
            }
            let is_driver = ride.role() == Some(Role::Driver);
            let is_unsettled = ride.claimed.is_some() || ride.disputed;
            let money = ride.claimed.or(ride.cost).filter(|money| is_driver && money.amount > 0);
            let Some(money) = money else { continue };
            let sum = sums.entry((day, money.currency)).or_default();
            sum.0 += 1;
            *(if is_unsettled { &mut sum.2 } else { &mut sum.1 }) += money.amount;
        }
        before = page.next;
        if before.is_none() {
            break;
        }
    }
    let hours: HoursJson = node.get("/v1/hours").await?;
    let mut online: BTreeMap<Date, u64> = BTreeMap::new();
    for time in hours.items {
        *online.entry(day(time.from_ms)?).or_default() += time.to_ms - time.from_ms;
    }
    let online_ms = |day: &Date| online.get(day).copied().unwrap_or_default();
    let money = |currency: &String, amount| Money { amount, currency: currency.clone() };
    if out.json {
        let days = sums.iter().map(|((day, currency), (rides, earned, claimed))| {
            serde_json::json!({
                "day": day.to_string(),
                "rides": rides,
                "total": money(currency, *earned),
                "claimed": money(currency, *claimed),
                "online_ms": online_ms(day),
            })
        });
        out.document(&serde_json::json!({ "items": days.collect::<Vec<_>>() }))?;
        return Ok(Exit::Ok);
    }
    if sums.is_empty() {
        out.remark(format!("nothing earned since {first}"));
        return Ok(Exit::Ok);
    }
    let row = |((day, currency), (rides, earned, claimed)): (&(Date, String), &(u32, u64, u64))| {
        let minutes = online_ms(day) / 60_000;
        let online = format!("{}:{:02} h", minutes / 60, minutes % 60);
        let sum = |amount| output::money(&money(currency, amount));
        let claimed = if *claimed == 0 { String::new() } else { sum(*claimed) };
        vec![day.to_string(), rides.to_string(), online, sum(*earned), claimed]
    };
    let mut columns = vec!["DAY", "RIDES", "ONLINE", "SIGNED BY BOTH", "UNSIGNED OR DISPUTED"];
    let mut rows: Vec<Vec<String>> = sums.iter().rev().map(row).collect();
    if rows.iter().all(|row| row[4].is_empty()) {
        columns.truncate(4);
        rows.iter_mut().for_each(|row| row.truncate(4));
    }
    out.table(&columns, rows)?;
    Ok(Exit::Ok)
}

fn day(created_ms: u64) -> Result<Date, Failure> {
    let at = jiff::Timestamp::from_millisecond(i64::try_from(created_ms).unwrap_or(i64::MAX));
    Ok(at.map_err(Failure::failed)?.to_zoned(TimeZone::system()).date())
}
