//! Each check with its thresholds and its words.

use std::path::{Path, PathBuf};

use hailmesh_coop::Profile;
use hailmesh_node::NodeStatus;
use hailmesh_office::{
    BookingCounts, DRAFT_FILE, DeskService, Inspection, Office, OfficeError, STORE_FILE, last_backup,
};
use hailmesh_sdk::joining::hash_of;
use hailmesh_site::{CertificateState, Validity};
use jiff::{SignedDuration, Timestamp};

use super::Check;
use crate::exit::Failure;
use crate::service::coop_instruction;

/// A daily backup has failed twice by then.
const BACKUP_AGE_MAX: SignedDuration = SignedDuration::from_hours(49);
/// With less left, a certificate that the operator renews gets a warning.
const CERTIFICATE_LEFT_MIN: SignedDuration = SignedDuration::from_hours(14 * 24);
/// With less, the disk gets a warning.
const FREE_BYTES_MIN: u64 = 256 << 20;
/// A stored time may be so far in the future.
const CLOCK_TOLERANCE: SignedDuration = SignedDuration::from_mins(5);
/// The time from New Year after which the time zone rules of an earlier year get a warning.
const TIME_ZONE_DATA_DELAY: SignedDuration = SignedDuration::from_hours(240 * 24);
const CLOCK_HINT: &str = "check it with `timedatectl`, and set it with NTP";

pub(super) fn office(home: &Path, inspection: Result<&Inspection, &OfficeError>) -> Check {
    match inspection {
        Ok(_) => Check::ok("office", format!("{} is intact", home.join(STORE_FILE).display())),
        Err(error @ OfficeError::Newer(_)) => Check::failed("office", error.to_string(), "upgrade Hailmesh"),
        Err(error @ (OfficeError::Copied(_) | OfficeError::Older(_))) => {
            Check::failed("office", error.to_string(), "until then, the co-op does not start")
        }
        Err(error) => Check::failed(
            "office",
            error.to_string(),
            "check the disk and the file's owner; if it is damaged, keep a copy and restore a backup",
        ),
    }
}

pub(super) async fn desk(desk: &DeskService) -> Check {
    let hint = "booked rides may get no car; the desk goes on by itself once the cause is gone";
    let counts = desk.counts().await.unwrap_or_default();
    desk.problem()
        .map_or_else(|| bookings("it takes bookings", counts), |why| Check::failed("desk", why, hint))
        .with_gauge("hailmesh_bookings_waiting", "Bookings that need a clerk", counts.waiting.into())
        .with_gauge(
            "hailmesh_bookings_failed",
            "Bookings that have failed in the last 24 hours",
            counts.failed.into(),
        )
}

pub(super) fn stopped_desk(home: &Path, counts: BookingCounts) -> Check {
    if counts.due == 0 {
        return bookings("no booking is due within the hour", counts);
    }
    let detail = format!("it does not answer; bookings due within the hour: {}", counts.due);
    let hint = format!("{}: no booking gets a car without it", coop_instruction("start", home));
    Check::failed("desk", detail, &hint)
}

/// The desk logs each booking that needs a clerk, so the warning is quiet.
fn bookings(state: &str, counts: BookingCounts) -> Check {
    let named = [
        ("bookings that need a clerk", counts.waiting),
        ("restored and not confirmed", counts.unconfirmed),
        ("failed in the last 24 h", counts.failed),
    ];
    let found = named.iter().filter(|(_, count)| *count > 0);
    let detail = found.fold(state.to_owned(), |detail, (name, count)| format!("{detail}; {name}: {count}"));
    if counts.waiting == 0 {
        return Check::ok("desk", detail);
    }
    Check::warning("desk", detail, "call their passengers; `hailmesh coop desk list` shows them first")
        .quiet()
}

pub(super) fn time_zone_data() -> Check {
    let Some(version) = hailmesh_office::time_zone_data_version() else {
        return Check::ok("time zones", "this machine's rules name no version");
    };
    let detail = format!("the desk converts times by the rules of tzdata {version}");
    if version >= (Timestamp::now() - TIME_ZONE_DATA_DELAY).strftime("%Y").to_string() {
        return Check::ok("time zones", detail);
    }
    Check::warning(
        "time zones",
        detail,
        "update the package tzdata: with old rules a car may come an hour off",
    )
}

pub(super) fn restore(inspection: &Inspection) -> Option<Check> {
    let day = inspection.copied_at?.strftime("%Y-%m-%d");
    Some(Check::warning(
        "restore",
        format!("the office is a backup of {day}, so it issues no credentials"),
        "repeat those revocations, then run `hailmesh coop sign --new-issuer --revocations-repeated`",
    ))
}

pub(super) fn disk(home: &Path) -> Check {
    let store = home.join(STORE_FILE);
    let Some(free) = hailmesh_store::free_bytes(&store) else {
        return Check::ok("disk", "it does not say how much is free");
    };
    let detail = format!("{} MiB are free for {}", free >> 20, home.display());
    let check = if hailmesh_store::room_beside(&store).is_err() {
        Check::failed("disk", detail, "make room: staff cannot approve or revoke on a full disk")
    } else if free < FREE_BYTES_MIN {
        Check::warning("disk", detail, "make room, for example by removing old backups")
    } else {
        Check::ok("disk", detail)
    };
    let free = i64::try_from(free).unwrap_or(i64::MAX);
    check.with_gauge("hailmesh_disk_free_bytes", "Free space on the disk of the office", free)
}

/// `served` is the link of the running site.
pub(super) fn profile(home: &Path, inspection: &Inspection, served: Option<&str>) -> Check {
    let Profile { number, url, .. } = &inspection.profile;
    if let Some(served) = served.filter(|served| served != url) {
        let detail = format!("profile {number} names {url}, but the site is at {served}");
        return Check::failed("profile", detail, &coop_instruction("restart", home));
    }
    if let Some(zone) = inspection.outdated_zone() {
        let detail = format!("the periods of profile {number} have outdated clock rules for {zone}");
        return Check::warning(
            "profile",
            detail,
            "they may begin an hour off until you run `hailmesh coop sign`",
        );
    }
    match inspection.has_unsigned_changes(home) {
        Ok(false) => Check::ok("profile", format!("profile {number} is signed, and matches {DRAFT_FILE}")),
        Ok(true) => Check::warning(
            "profile",
            format!("{DRAFT_FILE} has changes that profile {number} lacks"),
            "they count after `hailmesh coop sign`",
        )
        .quiet(),
        Err(error) => Check::warning("profile", error.to_string(), "correct it before you sign again"),
    }
}

/// The map that the next start would find.
pub(super) fn stored_map(found: Result<Option<PathBuf>, Failure>) -> Check {
    match found {
        Ok(Some(path)) => Check::ok("map", format!("{} is the signed map", path.display())),
        Ok(None) => Check::ok("map", "the profile names none"),
        Err(failure) => Check::failed("map", failure.message, &failure.hint.unwrap_or_default()),
    }
}

/// The map that a running site serves: the first of `maps` that exists.
pub(super) async fn served_map(profile: &Profile, maps: &[PathBuf], has_office: bool) -> Check {
    let Some(signed) = &profile.map else { return stored_map(Ok(None)) };
    if let Some(path) = maps.iter().find(|path| path.exists())
        && hash_of(path).await.is_ok_and(|hash| hash == signed.file)
    {
        return stored_map(Ok(Some(path.clone())));
    }
    let hint = if has_office {
        "copy town.map from a backup into the home, and restart the co-op"
    } else {
        "run `hailmesh join LINK` again"
    };
    Check::failed("map", format!("the site does not have the map of profile {}", profile.number), hint)
}

/// What the offers of other nodes say of this clock.
pub(super) fn clock_apart(status: &NodeStatus) -> Option<Check> {
    let found = status.findings.iter().find(|found| found.name == "clock")?;
    Some(Check::failed("clock", &found.what, &found.hint).quiet())
}

/// What members' requests to the office say of it. The running office must answer for that.
pub(super) async fn clock_of_members(running: &Office) -> Option<Check> {
    match running.warnings(hailmesh_office::now()).await {
        Ok(warnings) => {
            let warning = warnings.into_iter().find(|warning| warning.kind == "clock")?;
            Some(Check::warning("clock", warning.text, CLOCK_HINT))
        }
        Err(error) => Some(Check::failed("office", error.to_string(), "look at the log of the co-op")),
    }
}

/// What the store says of it. Only a warning: the clock may have been ahead, and be right again.
pub(super) fn clock_behind(inspection: &Inspection) -> Option<Check> {
    let ahead = inspection.last_approval.duration_since(Timestamp::now());
    (ahead > CLOCK_TOLERANCE).then(|| {
        let detail = format!(
            "the office has an approval {} in the future: the clock is behind, or was ahead",
            span(ahead)
        );
        Check::warning("clock", detail, CLOCK_HINT)
    })
}

pub(super) fn certificate(state: &CertificateState) -> Check {
    const CHECK_NAME: &str = "certificate";
    let hint = if state.is_automatic {
        "the running relay tries again within an hour, and at each start"
    } else {
        "replace its files; the relay uses the new ones at once"
    };
    let why = state.problem.as_ref().map_or_default(|why| format!(": {why}"));
    let Some(Validity { from, until, .. }) = state.validity else {
        let hint = if state.is_automatic && why.is_empty() { "the relay is ordering one" } else { hint };
        return Check::failed(CHECK_NAME, format!("the site has none{why}"), hint).quiet();
    };
    let (now, day) = (Timestamp::now(), until.strftime("%Y-%m-%d"));
    let left = until.duration_since(now);
    // ACME renews when a third is left.
    let left_min = if state.is_automatic { until.duration_since(from) / 4 } else { CERTIFICATE_LEFT_MIN };
    let detail = format!("{} left, until {day}{why}", span(left));
    let check = if left.is_negative() {
        Check::failed(CHECK_NAME, format!("it has expired on {day}{why}"), hint)
    } else if from.duration_since(now) > CLOCK_TOLERANCE {
        let detail = format!("it begins only in {}", span(from.duration_since(now)));
        Check::failed(CHECK_NAME, detail, "check the clock of this machine")
    } else if left < left_min || state.problem.is_some() {
        // A failed order is in the log already.
        Check { is_quiet: state.is_automatic, ..Check::warning(CHECK_NAME, detail, hint) }
    } else {
        Check::ok(CHECK_NAME, detail)
    };
    check.with_gauge(
        "hailmesh_certificate_left_seconds",
        "Time until the certificate expires",
        left.as_secs(),
    )
}

pub(super) fn backup(home: &Path) -> Check {
    let hint = "run `hailmesh coop backup DIR`; hailmesh-coop-backup.timer does so daily";
    let Some(at) = last_backup(home) else {
        return Check::warning("backup", "none is recorded", hint).quiet();
    };
    let age = Timestamp::now().duration_since(at);
    let check = if age < -CLOCK_TOLERANCE {
        Check::warning("backup", format!("the last one is dated {} in the future", span(age)), hint)
    } else if age > BACKUP_AGE_MAX {
        Check::warning("backup", format!("the last one is {} old", span(age)), hint)
    } else {
        Check::ok("backup", format!("the last one is {} old", span(age)))
    };
    check.with_gauge("hailmesh_backup_age_seconds", "Time since the last backup", age.as_secs())
}

fn span(span: SignedDuration) -> String {
    match span.as_secs().abs() {
        seconds @ 0..7_200 => format!("{} min", seconds / 60),
        seconds @ 7_200..172_800 => format!("{} h", seconds / 3_600),
        seconds => format!("{} days", seconds / 86_400),
    }
}
