//! Reads the configuration file.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use hailmesh_types::{FileLimit, plain_text};
use serde::Deserialize;

use super::layers;
use crate::settings::{ConfigError, WrittenPeriod, WrittenPeriods, clipped};

/// Greatest size of a configuration file; the one that `config init` writes has 12 KiB.
const FILE_LIMIT: FileLimit = FileLimit::kib(256);

/// The file that the user names, or that of the home if there is one, with its `driver.periods`.
pub(super) fn read(
    home: &Path,
    named: Option<&Path>,
) -> Result<Option<(layers::File, WrittenPeriods)>, ConfigError> {
    let path = named.map_or_else(|| home.join(crate::native::home::CONFIG_FILE), Path::to_path_buf);
    match std::fs::File::open(&path).and_then(|file| FILE_LIMIT.read(file)) {
        Ok(bytes) => match plain_text(&bytes) {
            Ok(text) => parse(path, &text).map(Some),
            Err(error) => Err(ConfigError::Syntax { path, message: error.to_string() }),
        },
        Err(error) if named.is_none() && error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(ConfigError::Unreadable { path, source }),
    }
}

fn parse(path: PathBuf, text: &str) -> Result<(layers::File, WrittenPeriods), ConfigError> {
    let refuse = |at: usize, what: &str| {
        let before = &text[..text.floor_char_boundary(at)];
        let start = before.rfind('\n').map_or(0, |end| end + 1);
        let line = clipped(text[start..].lines().next().unwrap_or_default());
        let is_comma =
            before.ends_with(|c: char| c.is_ascii_digit()) && text[before.len()..].starts_with(',');
        let what = if is_comma { "a number with a comma needs quotes".to_owned() } else { clipped(what) };
        let message = format!("line {}: {what}: {line:?}", before.matches('\n').count() + 1);
        ConfigError::Syntax { path: path.clone(), message }
    };
    let mut table: toml::Table = toml::from_str(text)
        .map_err(|error| refuse(error.span().map_or(0, |span| span.start), error.message()))?;
    keep_prices_as_written(&mut table, text);
    let has_periods =
        table.get("driver").and_then(|driver| driver.get("periods")).is_some_and(|it| !it.is_str());
    let periods = has_periods.then(|| toml::from_str::<Periods>(text)).transpose();
    let periods =
        periods.map_err(|error| refuse(error.span().map_or(0, |span| span.start), error.message()))?;
    let list = periods.map_or_default(|periods| periods.driver.periods);
    Ok((layers::File { path, table }, WrittenPeriods { text: text.to_owned(), list }))
}

/// Reads `driver.periods` from a variable or a program, as an inline array.
pub(super) fn inline_periods(value: &str) -> Result<WrittenPeriods, String> {
    let text = format!("driver.periods = {value}");
    let periods: Periods =
        toml::from_str(&text).map_err(|error| format!("an array of periods ({})", error.message()))?;
    Ok(WrittenPeriods { text, list: periods.driver.periods })
}

#[derive(Deserialize)]
struct Periods {
    driver: DriverPeriods,
}

#[derive(Deserialize)]
struct DriverPeriods {
    periods: Vec<WrittenPeriod>,
}

#[derive(Deserialize)]
struct Prices {
    driver: DriverPrices,
}

#[derive(Deserialize)]
struct DriverPrices {
    tariff: BTreeMap<String, toml::Spanned<toml::Value>>,
}

/// To TOML `4.500` is four and a half, to a driver in Colombia 4500. As text it is read like any other price.
fn keep_prices_as_written(table: &mut toml::Table, text: &str) {
    let Ok(Prices { driver }) = toml::from_str(text) else { return };
    let Some(tariff) = table.get_mut("driver").and_then(|driver| driver.get_mut("tariff")) else { return };
    for (name, value) in driver.tariff {
        let written = text.get(value.span()).unwrap_or_default();
        let has_three_decimals = written.split_once('.').is_some_and(|(_, decimals)| decimals.len() == 3);
        if value.get_ref().is_float() && has_three_decimals {
            tariff[&name] = written.into();
        }
    }
}
