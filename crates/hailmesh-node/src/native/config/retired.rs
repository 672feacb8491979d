//! Settings without effect. A configuration that names one still loads, with a warning.

use crate::settings::template::RETIRED_SETTINGS;

pub(super) fn is_retired(key: &str) -> bool {
    RETIRED_SETTINGS.iter().any(|(retired, _)| *retired == key)
}

/// Takes the retired keys out of a file, and returns those that it had.
pub(super) fn remove(table: &mut toml::Table) -> Vec<&'static str> {
    let mut take = |key: &str| {
        let (section, name) = key.split_once('.')?;
        table.get_mut(section)?.as_table_mut()?.remove(name)
    };
    RETIRED_SETTINGS.into_iter().map(|(key, _)| key).filter(|key| take(key).is_some()).collect()
}

pub(super) fn warning(keys: &[&str], origin: &str) -> String {
    let (have, them) = if keys.len() == 1 { ("has", "it") } else { ("have", "them") };
    format!("{} ({origin}) {have} no effect in this version; you can remove {them}", keys.join(", "))
}
