//! Checks whether the next start can open the journal. The checks change nothing.

use std::path::Path;

use hailmesh_api::schemas::CheckJson;
use hailmesh_market::StoredRide;
use hailmesh_node::config::Settings;
use hailmesh_node::home::{Home, ORDERS_FILE};
use hailmesh_node::keys::IdentityKey;
use hailmesh_store::{Condition, Error, Inspection, Store, StoreUrl, Tls};
use hailmesh_wire::Ed25519;

use super::{bad, ok, warning};
use crate::cli::Global;
use crate::commands::passphrase;

const DAMAGED_HINT: &str = "keep a copy of the journal; to start without its rides, move it away and run \
                            `hailmesh store forget`";

/// `in_use` is the kind of store of the running node, which may have got it by a flag.
pub(super) async fn examine(
    global: &Global,
    dir: &Path,
    settings: &Settings,
    in_use: Option<&str>,
    checks: &mut Vec<CheckJson>,
) {
    let named: Result<StoreUrl, _> = settings.store_url(Some(dir)).parse();
    let report = home_with_key(dir).zip(named.as_ref().ok()).map(|(home, named)| home.store_report(named));
    let (own, warnings) = match report.transpose() {
        Ok(report) => report.map_or_default(|report| (report.store, report.warnings)),
        Err(error) => {
            return checks.push(bad(
                "store",
                error.to_string(),
                "the node does not start until that is done",
            ));
        }
    };
    let has_run = own.is_some();
    // The node may have its store from a flag, which this command lacks.
    let url = own.filter(|_| settings.store.url.is_none()).map_or(named, Ok);
    match url {
        // That node reports the faults of its store itself.
        Ok(url) if in_use == Some("postgres") => {
            checks.push(ok("store", "the running node keeps its journal in Postgres".to_owned()));
            checks.extend(url.tls().map(tls));
        }
        Ok(StoreUrl::Memory) => checks.push(warning(
            "store",
            "memory: the node loses its rides when it stops".to_owned(),
            "to keep them, stop the node and run `hailmesh store move home`",
        )),
        Ok(url) => {
            checks.push(journal(global, dir, &url, settings, has_run).await);
            checks.extend(url.tls().map(tls));
        }
        Err(error) => checks.push(refused(&error)),
    }
    if in_use.is_none() {
        checks.extend(orders_file(dir, settings).await);
    }
    checks.extend(warnings.into_iter().map(|text| {
        let (detail, hint) = text.rsplit_once(": ").unwrap_or((&text, ""));
        warning("journal", detail.to_owned(), hint)
    }));
    if let Err(error) = hailmesh_account::check_documents(&hailmesh_account::folder(dir)) {
        checks.push(bad("files", error, "the node does not start until that is done"));
    }
}

/// Opening a home that has no key yet would set its permissions.
fn home_with_key(dir: &Path) -> Option<Home> {
    dir.join("identity.key").exists().then(|| Home::open(dir).ok()).flatten()
}

/// The failed check of a file of orders that would stop the next start.
async fn orders_file(dir: &Path, settings: &Settings) -> Option<CheckJson> {
    let inspection =
        Store::inspect(&StoreUrl::Sqlite(dir.join(ORDERS_FILE)), None, settings.store.options()).await;
    let error = inspection.err().filter(|error| !matches!(error, Error::InUse { .. }))?;
    let hint = "restore it, or move it away and run `hailmesh store forget`; a repeated order may then send a second car";
    Some(bad("orders", error.to_string(), hint))
}

async fn journal(
    global: &Global,
    dir: &Path,
    url: &StoreUrl,
    settings: &Settings,
    has_run: bool,
) -> CheckJson {
    let home = home_with_key(dir);
    let key = home.as_ref().and_then(|home| IdentityKey::load(home, passphrase::given(global).ok()?).ok());
    let identity = key.map(|key| key.public());
    let inspection = Store::inspect(url, identity.as_ref(), settings.store.options()).await;
    let name = match url {
        StoreUrl::Sqlite(path) => match path.metadata() {
            Ok(found) => {
                if let Err(error) = hailmesh_store::room_beside(path) {
                    return bad(
                        "store",
                        error.to_string(),
                        "free space on that disk: the node needs it to work",
                    );
                }
                format!("{} ({} KiB)", path.display(), found.len().div_ceil(1024))
            }
            Err(_) => path.display().to_string(),
        },
        _ => format!("the journal in {url}"),
    };
    let is_running = || home.is_some_and(|home| home.running().is_ok_and(|process| process.is_some()));
    match inspection {
        Ok(inspection) if has_run && inspection.condition == Condition::Absent => {
            refused(&Error::Missing { what: name })
        }
        Ok(inspection) => accepted(&name, inspection),
        // That node reports the faults of its store itself.
        Err(Error::InUse { .. }) if is_running() => {
            ok("store", format!("{name} is open in the running node"))
        }
        Err(error) => refused(&error),
    }
}

fn accepted(name: &str, inspection: Inspection) -> CheckJson {
    if let Err(error) = StoredRide::read(inspection.records, &Ed25519) {
        return bad("store", format!("{name}: {error}"), DAMAGED_HINT);
    }
    match inspection.condition {
        Condition::Current => ok("store", format!("{name} opens")),
        Condition::Outdated => {
            ok("store", format!("{name} is that of an earlier release: the next start migrates it"))
        }
        Condition::Absent => {
            warning("store", format!("{name} does not exist yet"), "the first start makes it")
        }
        _ => warning(
            "store",
            format!(
                "{name} was not checked: the server answers, but only the identity key finds the journal"
            ),
            "if the key has a passphrase, give it with --passphrase-file",
        ),
    }
}

fn refused(error: &Error) -> CheckJson {
    let hint = match error {
        Error::Newer { .. } => "run the newer version of Hailmesh: this one leaves the journal as it is",
        Error::Corrupt { .. } | Error::Conflict { .. } => DAMAGED_HINT,
        Error::Missing { .. } => {
            "mount its disk or put it back; if it is lost for good, run `hailmesh store forget`"
        }
        Error::InUse { .. } => "stop the other node that uses this journal",
        Error::OtherIdentity { .. } => "use the home with that identity, or another journal",
        Error::BadUrl { .. } => "correct store.url",
        Error::Unavailable { .. } => "check the disk and the owner of the file, or the way to the server",
    };
    bad("store", error.to_string(), hint)
}

fn tls(tls: Tls) -> CheckJson {
    let detail = match tls {
        Tls::Verified => return ok("store TLS", "the node verifies the server's certificate".to_owned()),
        Tls::Off => "off: keys and contact details cross the network unencrypted",
        Tls::Optional => "unverified: the node accepts any certificate, and a server without TLS",
        Tls::IssuerVerified => "the host name is unverified: the node checks only who issued the certificate",
        _ => "unverified: the node accepts any certificate",
    };
    let hint = "add sslmode=verify-full to the address, and sslrootcert=FILE for an issuer of your own";
    warning("store TLS", detail.to_owned(), hint)
}
