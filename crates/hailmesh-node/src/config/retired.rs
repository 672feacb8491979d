//! Keys of release 3337542 that no longer act. A configuration that names one still loads, with a warning.

/// Each key with the value that was its default.
pub(super) const RETIRED: [(&str, &str); 11] = [
    ("policy.matching", "\"nearest\""),
    ("policy.seniority", "200"),
    ("policy.idleness", "500"),
    ("timers.invite_valid_ms", "5000"),
    ("timers.counter_valid_ms", "20000"),
    ("timers.collect_ms", "150"),
    ("timers.compare_ms", "0"),
    ("timers.decision_period_ms", "100"),
    ("timers.stretch_ms", "6000"),
    ("timers.yield_span_ms", "20000"),
    ("timers.no_show_wait_ms", "180000"),
];

pub(super) fn is_retired(key: &str) -> bool {
    RETIRED.iter().any(|(retired, _)| *retired == key)
}

/// Takes these keys out of a file, and returns those that it had.
pub(super) fn remove(table: &mut toml::Table) -> Vec<&'static str> {
    let mut take = |key: &str| {
        let (section, name) = key.split_once('.')?;
        table.get_mut(section)?.as_table_mut()?.remove(name)
    };
    RETIRED.into_iter().map(|(key, _)| key).filter(|key| take(key).is_some()).collect()
}

pub(super) fn warning(keys: &[&str], origin: &str) -> String {
    let (have, them) = if keys.len() == 1 { ("has", "it") } else { ("have", "them") };
    format!("{} ({origin}) {have} no effect in this version; you can remove {them}", keys.join(", "))
}
