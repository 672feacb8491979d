//! Logs: structured, on stderr, without places and keys.

use std::fmt;
use std::io::{self, IsTerminal as _, Write};
use std::sync::LazyLock;

use clap::ValueEnum;
use tracing::{Level, Metadata};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::format::{DefaultFields, Writer};
use tracing_subscriber::fmt::{FormatFields, MakeWriter};

use crate::exit::{Exit, Failure};
use crate::output::inert;

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// Text for people.
    Pretty,
    /// One JSON object per line.
    Json,
}

impl LogFormat {
    /// The value in the configuration.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pretty => "pretty",
            Self::Json => "json",
        }
    }
}

/// Starts the log. `level` is a level or a filter (`info,hailmesh_net=debug`); a level
/// alone applies to the crates of Hailmesh, others stay at `warn`.
///
/// # Errors
/// When the filter cannot be read. A second call changes nothing.
pub fn start(level: &str, json: bool) -> Result<(), Failure> {
    let plain = matches!(level, "off" | "error" | "warn" | "info" | "debug" | "trace");
    let filter = match level {
        // Failed connection attempts are normal, but libp2p logs them at `warn`.
        _ if plain => format!(
            "{},libp2p=error,quinn=error,sqlx=error,hyper=warn,reqwest=warn,netlink_proto=error,libp2p_mdns=error,\
             multistream_select=error,yamux=error,hickory_proto=error,hickory_resolver=error",
            if level == "debug" || level == "trace" {
                format!(
                    "warn,hailmesh={level},hailmesh_api={level},hailmesh_node={level},hailmesh_net={level},\
                     hailmesh_store={level},hailmesh_market={level}"
                )
            } else {
                level.to_owned()
            }
        ),
        filter => filter.to_owned(),
    };
    let filter = EnvFilter::try_new(&filter).map_err(|error| {
        Failure::new(
            Exit::BadConfig,
            format!("log.level = {level:?}: expected error, warn, info, debug, trace or a filter ({error})"),
        )
    })?;
    let colours =
        io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    let builder = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_ansi(colours)
        .with_writer(Redacted { json, level: Level::INFO });
    let started = if json {
        builder.json().try_init()
    } else {
        builder.with_target(false).fmt_fields(OneLine).try_init()
    };
    if let Err(error) = started {
        tracing::debug!(%error, "logging was started before");
    }
    Ok(())
}

/// Writes the message and the fields of a log line so that a stranger's text in them starts no line and
/// steers no terminal. The colours of the line are added around them.
struct OneLine;

impl<'writer> FormatFields<'writer> for OneLine {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'writer>, fields: R) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&inert::one_line(&text))
    }
}

/// Writes log lines to stderr and removes text that looks like a key or a coordinate.
///
/// Types keep these out of log lines already; this is the second line of defence, for
/// lines of other people's crates.
#[derive(Debug, Clone, Copy)]
struct Redacted {
    json: bool,
    level: Level,
}

impl<'a> MakeWriter<'a> for Redacted {
    type Writer = Self;

    fn make_writer(&'a self) -> Self {
        *self
    }

    fn make_writer_for(&'a self, line: &Metadata<'_>) -> Self {
        Self { level: *line.level(), ..*self }
    }
}

impl Write for Redacted {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // The subscriber hands over whole lines.
        let text = String::from_utf8_lossy(bytes);
        let text = if self.json { inert::json(&text) } else { text.as_ref().into() };
        // Writing to a closed terminal fails. The subscriber would report that error on stderr, and
        // panic when this fails, too.
        let _ = io::stderr().lock().write_all(with_priority(self.level, redact(&text)).as_bytes());
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let _ = io::stderr().lock().flush();
        Ok(())
    }
}

/// Gives each line the priority of a level, if stderr is the journal of systemd. The journal removes that prefix.
pub(crate) fn with_priority(level: Level, text: String) -> String {
    static IS_JOURNAL: LazyLock<bool> = LazyLock::new(is_stderr_the_journal);
    if !*IS_JOURNAL {
        return text;
    }
    let priority = match level {
        Level::ERROR => 3,
        Level::WARN => 4,
        Level::INFO => 6,
        _ => 7,
    };
    text.split_inclusive('\n').map(|line| format!("<{priority}>{line}")).collect()
}

/// A desktop's terminals inherit the variable, so its presence is not enough.
#[cfg(target_os = "linux")]
fn is_stderr_the_journal() -> bool {
    use std::os::unix::fs::MetadataExt as _;
    let Ok(stream) = std::env::var("JOURNAL_STREAM") else { return false };
    std::fs::metadata("/proc/self/fd/2").is_ok_and(|file| stream == format!("{}:{}", file.dev(), file.ino()))
}

#[cfg(not(target_os = "linux"))]
fn is_stderr_the_journal() -> bool {
    false
}

/// Digits of a key that may be shown: enough to tell two apart in one log.
const KEY_DIGITS_SHOWN: usize = 8;

/// Shortens words of 32 or more letters and digits (keys, ids, peer ids, tokens), and hides
/// numbers with four or more decimals (coordinates) unless a unit follows them.
fn redact(line: &str) -> String {
    let mut out = String::with_capacity(line.len());
    let mut rest = line;
    while let Some(first) = rest.chars().next() {
        if !first.is_ascii_alphanumeric() {
            out.push(first);
            rest = &rest[first.len_utf8()..];
            continue;
        }
        let end = rest.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(rest.len());
        let (word, after) = rest.split_at(end);
        if word.len() >= 32 {
            out.push_str(&word[..KEY_DIGITS_SHOWN]);
            out.push('…');
            rest = after;
            continue;
        }
        let is_number = word.bytes().all(|byte| byte.is_ascii_digit());
        if is_number
            && word.len() <= 3
            && let Some(fraction) = after.strip_prefix('.')
        {
            let digits = fraction.find(|c: char| !c.is_ascii_digit()).unwrap_or(fraction.len());
            let next = fraction[digits..].chars().next();
            // 1.234567ms is a time; 10.0.0.1 has no four decimals.
            if digits >= 4 && !next.is_some_and(|c| c.is_alphabetic()) {
                out.push_str("<redacted>");
                rest = &fraction[digits..];
                continue;
            }
        }
        out.push_str(word);
        rest = after;
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_and_places_are_redacted() {
        let key = "ab".repeat(32);
        assert_eq!(redact(&format!("key={key} x")), "key=abababab… x");
        let peer = "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN";
        assert_eq!(redact(&format!("/p2p/{peer}")), "/p2p/12D3KooW…");
        assert_eq!(redact("at 40.7580,-73.9855 now"), "at <redacted>,-<redacted> now");
        assert_eq!(redact("{\"lat\":40.758012}"), "{\"lat\":<redacted>}");
    }

    #[test]
    fn times_addresses_and_ride_ids_are_kept() {
        for line in [
            "2026-11-22T15:04:05.123456Z  INFO ride{id=01JDC9W4QK7M3E5ZJ8V5T2B1AX}: firm in 3.271828ms",
            "listening on /ip4/127.0.0.1/udp/4001/quic-v1",
            "10.0.0.1 is “here”",
        ] {
            assert_eq!(redact(line), line);
        }
    }

    #[test]
    fn a_field_holds_no_line_break_or_control_character() {
        let log = tempfile::NamedTempFile::new().unwrap();
        let subscriber = tracing_subscriber::fmt().with_ansi(false).fmt_fields(OneLine);
        tracing::subscriber::with_default(subscriber.with_writer(log.reopen().unwrap()).finish(), || {
            tracing::warn!(agent = %"a\u{1b}[2J\nERROR\u{202e}", "a peer\nsays");
        });
        let line = std::fs::read_to_string(log.path()).unwrap();
        assert!(line.ends_with("a peer\\nsays agent=a\\u{1b}[2J\\nERROR\\u{202e}\n"), "{line}");
    }
}
