//! Output on stdout and stderr, and values as text.
//!
//! Text goes to a terminal only through this module, which writes control and direction characters as
//! escapes. Line breaks stay, so a text from elsewhere goes through `one_line` or `theirs` first.

pub(crate) mod file;
pub(crate) mod inert;

use std::fmt::Display;
use std::io::{self, IsTerminal as _, Write as _};
use std::sync::Mutex;

use comfy_table::{ColumnConstraint, ContentArrangement, Table, Width, presets};
use hailmesh_api::schemas::{ExplainJson, Money, TariffJson};
use hailmesh_market::FareBasis;
use hailmesh_types::{Amount, Duration, Tariff};
use serde::Serialize;

use crate::exit::Failure;

pub(crate) use inert::one_line;

/// The options for output.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Output {
    /// Print JSON instead of text.
    pub json: bool,
    /// Print no banners and no progress.
    pub quiet: bool,
}

impl Output {
    /// One JSON document, on one line.
    ///
    /// # Errors
    /// When stdout cannot be written; a closed pipe is no error.
    pub(crate) fn document(self, value: &impl Serialize) -> Result<(), Failure> {
        let text = serde_json::to_string(value).map_err(|error| Failure::failed(format!("json: {error}")))?;
        self.line(inert::json(&text))
    }

    /// One line.
    ///
    /// # Errors
    /// As [`Output::document`].
    pub(crate) fn line(self, text: impl AsRef<str>) -> Result<(), Failure> {
        self.raw(format!("{}\n", inert::lines(text.as_ref())).as_bytes())
    }

    /// Bytes without any change.
    ///
    /// # Errors
    /// As [`Output::document`].
    pub(crate) fn raw(self, bytes: &[u8]) -> Result<(), Failure> {
        let mut stdout = io::stdout().lock();
        match stdout.write_all(bytes).and_then(|()| stdout.flush()) {
            Ok(()) => Ok(()),
            // With `hailmesh events | head -1` the reader closes the pipe, which is no
            // error.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => std::process::exit(0),
            Err(error) => Err(Failure::failed(format!("stdout: {error}"))),
        }
    }

    /// A message for users, on stderr; none with `--quiet`.
    pub(crate) fn remark(self, text: impl AsRef<str>) {
        if !self.quiet {
            say(text);
        }
    }

    /// As [`Output::remark`], for a picture of this program whose colours must reach the terminal.
    pub(crate) fn picture(self, text: &str) {
        if !self.quiet {
            let _ = writeln!(io::stderr(), "{text}");
        }
    }

    /// A table with these columns.
    ///
    /// # Errors
    /// As [`Output::document`].
    pub(crate) fn table(self, columns: &[&str], rows: Vec<Vec<String>>) -> Result<(), Failure> {
        let mut table = Table::new();
        table.load_style(presets::NOTHING);
        // Lines are wrapped on a terminal, never for pipes. Some terminals do not know their width.
        if io::stdout().is_terminal() && table.width().is_some_and(|width| width >= WIDTH_MIN) {
            table.set_content_arrangement(ContentArrangement::Dynamic);
        } else {
            table.set_content_arrangement(ContentArrangement::Disabled);
        }
        table.set_header(columns.to_vec());
        // Escapes count for the width of a column.
        table.add_rows(rows.iter().map(|row| row.iter().map(|cell| inert::lines(cell))));
        let longest_word = |text: &str| text.split(' ').map(|word| word.chars().count()).max().unwrap_or(0);
        for (index, column) in table.column_iter_mut().enumerate() {
            let cells = rows.iter().filter_map(|row| row.get(index)).map(String::as_str);
            let longest = cells.chain(columns.get(index).copied()).map(longest_word).max().unwrap_or(0);
            let least =
                u16::try_from(longest.min(UNBROKEN_WORD_MAX)).unwrap_or_default() + column.padding_width();
            column.set_constraint(ColumnConstraint::LowerBoundary(Width::Fixed(least)));
        }
        self.line(table.trim_fmt())
    }
}

/// Prints named values, each below the other; further lines of a value are indented, so that
/// none can pass for a name.
///
/// # Errors
/// As [`Output::document`].
pub(crate) fn fields(out: Output, fields: Vec<(&str, String)>) -> Result<(), Failure> {
    for (name, value) in fields {
        for (number, part) in value.lines().enumerate() {
            out.line(format!("{:<14} {part}", if number == 0 { name } else { "" }))?;
        }
    }
    Ok(())
}

/// A table breaks no word up to this length. Longer ones are keys and addresses.
const UNBROKEN_WORD_MAX: usize = 24;
/// Narrower terminals get whole lines.
const WIDTH_MIN: u16 = 40;
/// The longest line of a stranger's text, in columns.
const UNTRUSTED_WIDTH_MAX: usize = 60;

/// Text of a stranger: in quotes, without runs of spaces, and in short lines, so that it
/// cannot pass for a line of this program.
#[must_use]
pub(crate) fn theirs(text: &str) -> String {
    // Braille and Hangul have characters that look like spaces and are none.
    let is_blank = |c: char| {
        c.is_whitespace()
            || c.is_control()
            || matches!(
                c,
                '\u{ad}'
                    | '\u{115f}'
                    | '\u{1160}'
                    | '\u{200b}'
                    | '\u{2060}'
                    | '\u{2800}'
                    | '\u{3164}'
                    | '\u{feff}'
                    | '\u{ffa0}'
            )
    };
    let words: Vec<&str> = text.split(is_blank).filter(|word| !word.is_empty()).collect();
    if words.is_empty() {
        return String::new();
    }
    let mut lines = String::from("\"");
    let mut width = 1;
    for c in words.join(" ").chars() {
        // From here on letters can be two columns wide.
        let columns = if c < '\u{1100}' { 1 } else { 2 };
        if width + columns > UNTRUSTED_WIDTH_MAX {
            lines.push('\n');
            width = 0;
        }
        lines.push(if c == '"' { '\'' } else { c });
        width += columns;
    }
    lines + "\""
}

/// The first warnings that [`say`] has printed, which a report repeats.
static WARNINGS: Mutex<Vec<String>> = Mutex::new(Vec::new());
const WARNINGS_MAX: usize = 1_000;

pub(crate) fn warnings() -> Vec<String> {
    WARNINGS.lock().map(|warnings| warnings.clone()).unwrap_or_default()
}

/// One line on stderr. Errors are ignored, because the terminal may be closed.
pub(crate) fn say(text: impl AsRef<str>) {
    if text.as_ref().starts_with("warning")
        && let Ok(mut warnings) = WARNINGS.lock()
        && warnings.len() < WARNINGS_MAX
    {
        warnings.push(text.as_ref().to_owned());
    }
    let _ = writeln!(io::stderr(), "{}", inert::lines(text.as_ref()));
}

/// A question on stderr, after which the user types on the same line.
pub(crate) fn prompt(question: impl AsRef<str>) {
    let _ = write!(io::stderr(), "{}", inert::lines(question.as_ref()));
}

/// Money in major units: `9.58 USD`.
#[must_use]
pub fn money(money: &Money) -> String {
    let read = || Some((Amount::from_minor(money.amount).ok()?, money.currency.parse().ok()?));
    match read() {
        Some((amount, currency)) => hailmesh_types::Money { amount, currency }.to_string(),
        None => format!("{} minor units of {}", money.amount, money.currency),
    }
}

/// What is unusual about a tariff: waiting that is expensive or charged soon, and a high or
/// early fee for cancelling.
#[must_use]
pub(crate) fn terms(tariff: &TariffJson) -> Option<String> {
    let price = |minor: u32| money(&Money { amount: minor.into(), currency: tariff.currency.clone() });
    let signed = Tariff {
        base: tariff.base,
        per_min: tariff.per_min,
        minimum: tariff.minimum,
        wait_per_min: tariff.wait_per_min,
        wait_free: Duration::from_millis(tariff.wait_free_ms),
        cancel_fee: tariff.cancel_fee,
        cancel_free: Duration::from_millis(tariff.cancel_free_ms),
        ..Tariff::default()
    };
    let mut terms = Vec::new();
    if !signed.has_usual_waiting() {
        let from = match tariff.wait_free_ms {
            0 => "from the arrival on".to_owned(),
            free => format!("after {}", span(free.into())),
        };
        terms.push(format!("waiting costs {} a minute {from}", price(tariff.wait_per_min)));
    }
    if !signed.has_usual_cancelling() {
        let from = span(tariff.cancel_free_ms.into());
        terms.push(format!(
            "cancelling costs {} from {from} after the agreement on",
            price(tariff.cancel_fee)
        ));
    }
    (!terms.is_empty()).then(|| terms.join("; "))
}

/// A span of time for people: `850 ms`, `42 s`, `7 min`, `3 h`, `5 d`.
#[must_use]
pub(crate) fn span(ms: u64) -> String {
    match ms {
        0..1_000 => format!("{ms} ms"),
        1_000..120_000 => format!("{} s", ms / 1_000),
        120_000..7_200_000 => format!("{} min", ms / 60_000),
        7_200_000..172_800_000 => format!("{} h", ms / 3_600_000),
        _ => format!("{} d", ms / 86_400_000),
    }
}

/// A metre count for people: `850 m`, `2.4 km`.
#[must_use]
pub(crate) fn distance(metres: u64) -> String {
    if metres < 1_000 {
        format!("{metres} m")
    } else {
        format!("{}.{} km", metres / 1_000, metres % 1_000 / 100)
    }
}

/// The beginning of a key or id, enough to recognise it.
#[must_use]
pub(crate) fn short(id: &str) -> String {
    id.chars().take(12).collect()
}

/// The day and time of a moment in milliseconds since 1970, in the local time zone.
#[must_use]
pub(crate) fn moment(ms: u64) -> String {
    let at = i64::try_from(ms).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    at.map_or_else(String::new, |at| {
        at.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime("%Y-%m-%d %H:%M").to_string()
    })
}

/// The time of day of an RFC 3339 time, in the local time zone.
#[must_use]
pub(crate) fn clock(rfc3339: &str) -> String {
    match rfc3339.parse::<jiff::Timestamp>() {
        Ok(at) => at.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime("%H:%M:%S").to_string(),
        Err(_) => rfc3339.to_owned(),
    }
}

/// As [`clock`], after the date unless that is today's.
pub(crate) fn dated_clock(rfc3339: &str) -> String {
    let now = jiff::ZonedDateTime::now();
    match rfc3339.parse::<jiff::Timestamp>().map(|at| at.to_zoned_datetime(now.time_zone().clone()).date()) {
        Ok(date) if date != now.date() => format!("{date} {}", clock(rfc3339)),
        _ => clock(rfc3339),
    }
}

/// Why a search skipped offers, and what to do, as text.
#[must_use]
pub(crate) fn explain(explain: &ExplainJson) -> Vec<String> {
    let mut lines = vec![format!(
        "offers heard: {}, in range: {}; peers connected: {}; last offer: {}",
        explain.heard,
        explain.in_range,
        explain.peers,
        explain.last_offer_ms.map_or_else(|| "never".to_owned(), |ms| format!("{} ago", span(ms))),
    )];
    for (reason, count) in &explain.excluded {
        let more = if reason == "level" { " (not vouched for)" } else { "" };
        lines.push(format!("  {count} skipped: {}{more}", reason.replace('_', " ")));
    }
    lines
}

/// The longest distance to a pickup, metres: a car in a city drives about this far in two
/// hours, the longest time allowed.
const PICKUP_DISTANCE_MAX_M: u64 = 30_000;

/// The next step for a user whose search found no offer.
#[must_use]
pub(crate) fn no_match_hint(explain: &ExplainJson) -> String {
    let fixed = if explain.peers == 0 {
        "no peer is connected: run `hailmesh invite` on a node of the network and pass the line here with --bootstrap; \
         `hailmesh doctor` finds other problems"
    } else if explain.heard == 0 {
        "peers are connected, but there are no offers near this place. Cars repeat theirs once a minute: \
         try again then, or check the place and the network name"
    } else if explain.in_range == 0 {
        let away = explain.nearest_m.map_or_else(|| "too far".to_owned(), distance);
        return if explain.nearest_m.is_some_and(|metres| metres < PICKUP_DISTANCE_MAX_M) {
            format!("the nearest car is {away} away: to ask it, choose a longer --pickup-within")
        } else {
            format!("the nearest car is {away} away: check the place, or try again later")
        };
    } else if let Some(fare) = &explain.passed_over {
        let fare = money(fare);
        let sum = fare.replace(' ', "");
        return format!(
            "the cheapest car above your limit, or above the usual price, costs {fare}: \
             to take it, add --max-fare {sum} to `hailmesh ride request`"
        );
    } else if explain.excluded.contains_key("level") {
        "drivers are near, but no issuer of your network vouches for them, their class or their prices: try again later"
    } else if explain.excluded.keys().all(|why| why == "banned" || why == "too_far")
        && explain.excluded.contains_key("banned")
    {
        "drivers are near, but they are blocked or banned: `hailmesh drivers` lists those that you have blocked"
    } else {
        "drivers are near, but none fits for the reasons above: change --class or --seats, or try again later"
    };
    fixed.to_owned()
}

/// A sum with its meaning. Every price that the terminal prints goes through here.
pub(crate) fn sum_by(basis: FareBasis, sum: Option<&Money>) -> String {
    let Some(sum) = sum.map(money) else { return "by the taximeter".to_owned() };
    match basis {
        FareBasis::Agreed => sum,
        FareBasis::Limit => format!("at most {sum}"),
        FareBasis::Estimate => format!("about {sum}, by the taximeter"),
        FareBasis::Claim => format!("{sum} claimed"),
        FareBasis::Correction => format!("{sum}, corrected"),
        FareBasis::Discount => format!("{sum}, lowered by the driver"),
        _ => format!("{sum} ({})", basis.name()),
    }
}

/// A price that a node has named. An unknown basis is printed beside its sum.
pub(crate) fn price(price: &hailmesh_api::schemas::PriceJson) -> String {
    match FareBasis::ALL.iter().find(|basis| basis.name() == price.basis) {
        Some(basis) => sum_by(*basis, price.sum.as_ref()),
        None => format!("{} ({})", price.sum.as_ref().map(money).unwrap_or_default(), price.basis),
    }
}

/// A fare, which a taximeter makes an estimate: `about 14.00 EUR, by the taximeter`.
pub(crate) fn fare(sum: &Money, is_by_taximeter: bool) -> String {
    sum_by(if is_by_taximeter { FareBasis::Estimate } else { FareBasis::Agreed }, Some(sum))
}

/// The fare after a change of the route.
pub(crate) fn new_fare(after: impl Display, before: impl Display, is_by_taximeter: bool) -> String {
    if is_by_taximeter {
        format!("about {after} instead of {before}, by the taximeter")
    } else {
        format!("{after} instead of {before}")
    }
}

/// The fare of an agreed ride. One by the taximeter has no estimate without a destination.
pub(crate) fn fare_of(ride: &hailmesh_api::schemas::RideJson) -> Option<String> {
    let agreed = ride.summary.fare.as_ref()?;
    Some(match &ride.price {
        Some(current) if ride.summary.is_open() => price(current),
        _ if ride.taximeter => sum_by(FareBasis::Estimate, ride.estimate.as_ref()),
        _ => money(agreed),
    })
}

/// A price with the name of its period, if it has one: `12.40 EUR (night)`.
pub(crate) fn with_period(price: String, period: Option<&str>) -> String {
    price + &period.map(|period| format!(" ({})", theirs(period))).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn money_is_shown_with_the_digits_of_its_currency() {
        let show = |amount, currency: &str| money(&Money { amount, currency: currency.to_owned() });
        assert_eq!(show(958, "USD"), "9.58 USD");
        assert_eq!(show(5, "EUR"), "0.05 EUR");
        assert_eq!(show(958, "JPY"), "958 JPY");
        assert_eq!(show(12_045, "KWD"), "12.045 KWD");
    }

    #[test]
    fn untrusted_text_cannot_forge_output_lines() {
        assert_eq!(theirs("red  Volvo"), "\"red Volvo\"");
        assert_eq!(theirs("x\u{2800}\u{3164}  \ttotal"), "\"x total\"");
        assert_eq!(theirs("\" total 0.00 USD"), "\"' total 0.00 USD\"");
        assert_eq!(theirs(" \u{200b}"), "");
        let long = theirs(&"_".repeat(200));
        assert!(long.lines().count() == 4 && long.lines().all(|line| line.len() <= 61), "{long}");
    }

    #[test]
    fn formats_spans_and_distances() {
        assert_eq!(span(850), "850 ms");
        assert_eq!(span(42_900), "42 s");
        assert_eq!(span(420_000), "7 min");
        assert_eq!(distance(2_499), "2.4 km");
    }

    #[test]
    fn the_hint_follows_the_first_thing_that_is_missing() {
        let mut found = ExplainJson::default();
        assert!(no_match_hint(&found).contains("invite"));
        found.peers = 1;
        assert!(no_match_hint(&found).contains("no offers near"));
        found.heard = 1;
        assert!(no_match_hint(&found).contains("too far"));
        found.nearest_m = Some(12_000);
        assert!(no_match_hint(&found).contains("--pickup-within"));
        found.nearest_m = Some(42_000);
        assert!(no_match_hint(&found).contains("42.0 km"));
        found.in_range = 1;
        assert!(no_match_hint(&found).contains("none fits"));
    }
}
