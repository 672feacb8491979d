//! `hailmesh doctor`: finds problems and says how to solve them.

mod store;

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use hailmesh_api::schemas::{CheckJson, DiagnosticsJson};
use hailmesh_node::config::{Loaded, Settings};
use hailmesh_node::home::check_private;
use hailmesh_types::Timestamp;

use super::health::{self, Check};
use super::prices::{self, NO_PRICES, SET_PRICES};
use super::{offer, role_of, settings};
use crate::cli::{Global, RoleArg};
use crate::client::Client;
use crate::exit::{Exit, Failure};
use crate::fleet_home;
use crate::homes::Homes;
use crate::output::Output;
use crate::service::{self, EnabledUnit};

/// Timeout of a bootstrap address.
const DIAL_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) async fn run(global: &Global, homes: &Homes, out: Output) -> Result<Exit, Failure> {
    let mut checks = vec![clock()];
    checks.extend(service::enabled_units(global.home.as_deref()).iter().map(unit));
    let mut found: Vec<_> = homes.candidates().into_iter().filter(|home| home.is_dir()).collect();
    let fleet = homes.of(RoleArg::Fleet);
    if !homes.is_named() && fleet_home::is_fleet(&fleet) {
        found.push(fleet);
    }
    if found.is_empty() {
        let usual = "start a node: `hailmesh rider`, or `hailmesh driver --at LAT,LON`";
        checks.push(match service::node_hint(&homes.candidates()) {
            Some(hint) => bad("home", "this account has no node".to_owned(), &hint),
            None => bad("home", "there is no home yet".to_owned(), usual),
        });
    }
    for home in &found {
        let before = checks.len();
        examine(global, homes, home, &mut checks).await;
        if found.len() > 1 {
            let name =
                role_of(home).map_or_else(|| home.display().to_string(), |role| role.name().to_owned());
            for check in &mut checks[before..] {
                check.name = format!("{name}: {}", check.name);
            }
        }
    }
    let report = DiagnosticsJson { ok: checks.iter().all(|check| check.result != "failed"), checks };
    if out.json {
        out.document(&report)?;
    } else {
        for check in &report.checks {
            out.line(format!("{:<8} {:<18} {}", check.result, check.name, check.detail))?;
            if let Some(hint) = &check.hint {
                out.line(format!("{:27} → {hint}", ""))?;
            }
        }
    }
    Ok(if report.ok { Exit::Ok } else { Exit::Failed })
}

async fn examine(global: &Global, homes: &Homes, home: &Path, checks: &mut Vec<CheckJson>) {
    checks.push(permissions(home));
    checks.push(match home.join("identity.key").metadata() {
        Ok(_) => match check_private(&home.join("identity.key")) {
            Ok(()) => ok("key", "only you can read identity.key".to_owned()),
            Err(error) => {
                bad("key", error.to_string(), "set its mode to 0600; make a new key if others may know it")
            }
        },
        Err(_) => warning("key", "no key yet".to_owned(), "the node makes one at its first start"),
    });
    let loaded = match settings::load(global, homes, home, settings::of_global(global)) {
        Ok(loaded) => {
            checks.push(ok("configuration", "can be read".to_owned()));
            Some(loaded)
        }
        Err(failure) => {
            checks.push(bad(
                "configuration",
                failure.message,
                "correct it, then run `hailmesh config check`",
            ));
            None
        }
    };
    let of_office = health::of_office_at_rest(global, homes, home).await;
    let running = Client::open(home).await;
    // A relay waits for others to dial it.
    let is_relay = !of_office.is_empty() || running.as_ref().is_ok_and(|(_, node)| node.role().is_none());
    if let Some(loaded @ Loaded { settings, .. }) = &loaded {
        let in_use = running.as_ref().ok().map(|(_, node)| node.store.as_str());
        store::examine(global, home, settings, in_use, checks).await;
        // A running node may have got its addresses from a flag, which this command cannot see.
        let has_peers = running.as_ref().is_ok_and(|(_, node)| node.peers > 0);
        let needs_address = !is_relay && !has_peers;
        if needs_address || !settings.network.bootstrap.is_empty() {
            bootstrap(settings, checks).await;
        }
        // A running node knows its own prices and zone.
        if running.is_err() && !is_relay && role_of(home) != Some(RoleArg::Rider) {
            if prices::are_missing(loaded, homes, home, role_of(home)).await {
                checks.push(warning("prices", NO_PRICES.to_owned(), SET_PRICES));
            }
            match prices::zone_check(loaded, homes, home).await {
                Ok(check) => checks.extend(check),
                Err(failure) => {
                    checks.push(bad("prices", failure.message, "correct it, then run `hailmesh prices`"))
                }
            }
        }
    }
    checks.extend(of_office.iter().map(Check::json));
    match running {
        Ok((client, node)) => {
            checks.push(ok("api", format!("{} answers at {}", node.role, client.file().url)));
            if offer::lacks_prices(&client).await {
                checks.push(warning("prices", NO_PRICES.to_owned(), offer::CHOOSE_PRICES));
            }
            match client.get::<DiagnosticsJson>("/v1/diagnostics").await {
                Ok(inside) => {
                    let has_news = |check: &CheckJson| check.name != "store" || check.result != "ok";
                    for check in inside.checks.into_iter().filter(has_news) {
                        merge(check, &of_office, checks);
                    }
                }
                Err(failure) => {
                    checks.push(bad("diagnostics", failure.message, "look at the log of the node"))
                }
            }
        }
        Err(failure) => {
            checks.extend(health::of_desk_at_rest(home).await.as_ref().map(Check::json));
            checks.extend(health::of_certificate_at_rest(home).as_ref().map(Check::json));
            let hint = failure.hint.as_deref().unwrap_or("start the node again");
            checks.push(warning("api", failure.message.clone(), hint));
        }
    }
}

fn unit(EnabledUnit { name, state, journal_command }: &EnabledUnit) -> CheckJson {
    if state == "running" {
        return ok("service", format!("{name} runs"));
    }
    bad(
        "service",
        format!("{name} is enabled, but does not run ({state})"),
        &format!("`{journal_command}` says why"),
    )
}

/// Adds a check of the running node. Of one that this command has made too, the node's is some seconds older, and
/// counts only if it has failed.
fn merge(check: CheckJson, own: &[Check], checks: &mut Vec<CheckJson>) {
    let is_repeated = own.iter().any(|own| own.name == check.name);
    match checks.iter_mut().rfind(|known| is_repeated && known.name == check.name) {
        Some(known) if check.result == "failed" && known.result != "failed" => *known = check,
        Some(_) => {}
        None => checks.push(check),
    }
}

fn clock() -> CheckJson {
    let ms = jiff::Timestamp::now().as_millisecond();
    match u64::try_from(ms).ok().and_then(|ms| Timestamp::from_millis(ms).ok()) {
        // Only a running node can tell whether the clock is right, because it compares it
        // with those of others.
        Some(_) => ok("time", format!("{}", jiff::Timestamp::now().strftime("%Y-%m-%d %H:%M:%S UTC"))),
        None => {
            bad("time", format!("{ms} ms since 1970 is not a time of the protocol"), "set it, best with NTP")
        }
    }
}

#[cfg(unix)]
fn permissions(home: &Path) -> CheckJson {
    use std::os::unix::fs::PermissionsExt as _;
    match home.metadata() {
        Ok(found) if found.permissions().mode() & 0o077 == 0 => {
            ok("home", format!("only you can read {}", home.display()))
        }
        Ok(found) => bad(
            "home",
            format!(
                "{} has mode {:o}: other users can read it",
                home.display(),
                found.permissions().mode() & 0o7777
            ),
            &format!("chmod 700 {}", home.display()),
        ),
        Err(error) => bad("home", format!("{}: {error}", home.display()), "check the path and its owner"),
    }
}

#[cfg(not(unix))]
fn permissions(home: &Path) -> CheckJson {
    ok("home", home.display().to_string())
}

async fn bootstrap(settings: &Settings, checks: &mut Vec<CheckJson>) {
    let addresses = match settings.network.bootstrap_addrs() {
        Ok(addresses) => addresses,
        Err(error) => return checks.push(bad("bootstrap", error.to_string(), "correct the address")),
    };
    if addresses.is_empty() {
        let detail = if settings.network.mdns {
            "no address in the settings: without --bootstrap, the node finds peers on the local network only"
        } else {
            "no address in the settings, and mDNS is off: without --bootstrap, the node finds no peers"
        };
        return checks.push(warning(
            "bootstrap",
            detail.to_owned(),
            "run `hailmesh invite` on another node and pass the line with --bootstrap",
        ));
    }
    for address in addresses {
        let text = address.to_string();
        checks.push(match tcp_of(&text) {
            None => ok("bootstrap", format!("{text}: only the node can test this kind of address")),
            Some(target) => {
                match tokio::time::timeout(DIAL_TIMEOUT, tokio::net::TcpStream::connect(target)).await {
                    Ok(Ok(_)) => ok("bootstrap", format!("{text} accepts connections")),
                    Ok(Err(error)) => bad(
                        "bootstrap",
                        format!("{text}: {error}"),
                        "check that the node there runs and its port is open",
                    ),
                    Err(_) => bad(
                        "bootstrap",
                        format!("{text}: no answer in {} s", DIAL_TIMEOUT.as_secs()),
                        "check that the node there runs and its port is open",
                    ),
                }
            }
        });
    }
}

/// The address behind `/ip4/…/tcp/…` or `/ip6/…/tcp/…`.
fn tcp_of(multiaddr: &str) -> Option<SocketAddr> {
    let mut parts = multiaddr.split('/').skip(1);
    let ip = match parts.next()? {
        "ip4" | "ip6" => parts.next()?.parse().ok()?,
        _ => return None,
    };
    (parts.next()? == "tcp").then_some(())?;
    Some(SocketAddr::new(ip, parts.next()?.parse().ok()?))
}

fn ok(name: &str, detail: String) -> CheckJson {
    CheckJson { name: name.to_owned(), result: "ok".to_owned(), detail, hint: None }
}

fn warning(name: &str, detail: String, hint: &str) -> CheckJson {
    CheckJson { name: name.to_owned(), result: "warning".to_owned(), detail, hint: Some(hint.to_owned()) }
}

fn bad(name: &str, detail: String, hint: &str) -> CheckJson {
    CheckJson { name: name.to_owned(), result: "failed".to_owned(), detail, hint: Some(hint.to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tcp_addresses_are_found() {
        assert_eq!(tcp_of("/ip4/192.0.2.7/tcp/4001/p2p/12D3"), Some("192.0.2.7:4001".parse().unwrap()));
        assert_eq!(tcp_of("/ip6/::1/tcp/1"), Some("[::1]:1".parse().unwrap()));
        assert_eq!(tcp_of("/ip4/192.0.2.7/udp/4001/quic-v1"), None);
        assert_eq!(tcp_of("/dns4/example.org/tcp/1"), None);
    }
}
