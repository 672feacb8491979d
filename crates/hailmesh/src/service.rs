//! What the program knows of systemd: which services this machine has, and how to report to it.

use std::path::{Path, PathBuf};
use std::process::Command;

/// The links to the system's enabled units.
const ENABLED_UNITS_FOLDER: &str = "/etc/systemd/system/multi-user.target.wants";
const COOP_HOME: &str = "/var/lib/hailmesh-coop/.local/share/hailmesh/relay";

/// The system's units in `deploy/` that run a node.
const SERVICES: [Service; 3] = [
    Service { unit: "hailmesh-coop", home: COOP_HOME, account: Some("hailmesh") },
    Service { unit: "hailmesh-coop-relay", home: COOP_HOME, account: Some("hailmesh") },
    Service { unit: "hailmesh-relay", home: "/var/lib/hailmesh", account: None },
];
/// A user's units in `deploy/linux/`.
const USER_UNITS: [&str; 2] = ["hailmesh-driver", "hailmesh-rider"];

struct Service {
    unit: &'static str,
    home: &'static str,
    /// The service's account, unless systemd makes one for each run.
    account: Option<&'static str>,
}

impl Service {
    /// The service that is enabled, or else one whose home this account can see.
    fn installed() -> Option<&'static Self> {
        let link = |it: &Self| Path::new(ENABLED_UNITS_FOLDER).join(it.unit).with_extension("service");
        let enabled = SERVICES.iter().find(|it| link(it).exists());
        enabled.or_else(|| SERVICES.iter().find(|it| Path::new(it.home).is_dir()))
    }

    fn is_among(&self, homes: &[PathBuf]) -> bool {
        homes.iter().any(|home| home == Path::new(self.home))
    }

    /// The command of this process, as root runs it for this service. A command that names a home has none.
    fn command(&self) -> Option<String> {
        let words: Vec<String> =
            std::env::args_os().skip(1).map(|word| word.to_string_lossy().into()).collect();
        if words.iter().any(|word| word.starts_with("--home")) {
            return None;
        }
        let words = shlex::try_join(words.iter().map(String::as_str)).ok()?;
        Some(match self.account {
            Some(account) => {
                format!("su - {account} -c {}", shlex::try_quote(&format!("hailmesh {words}")).ok()?)
            }
            None => format!("hailmesh --home {} {words}", self.home),
        })
    }

    fn redirection(&self) -> Option<String> {
        Some(format!("for this machine's service {}, run as root: {}", self.unit, self.command()?))
    }
}

/// What to do on a machine with a service, when no node runs in these homes.
pub(crate) fn node_hint(homes: &[PathBuf]) -> Option<String> {
    let service = Service::installed()?;
    let unit = service.unit;
    if service.is_among(homes) {
        return Some(format!("as root, run `systemctl start {unit}`; `journalctl -u {unit}` has its log"));
    }
    service.redirection().filter(|_| !homes.iter().any(|home| home.is_dir()))
}

/// What to do on a co-op's machine, when this home holds no co-op.
pub(crate) fn coop_hint(home: &Path) -> Option<String> {
    Service::installed().filter(|it| it.account.is_some() && home != Path::new(it.home))?.redirection()
}

/// How to `start` or `restart` the co-op of this home. A copy that is started by hand would take its service's ports.
pub(crate) fn coop_instruction(verb: &str, home: &Path) -> String {
    if home == Path::new(COOP_HOME) {
        format!("run `systemctl {verb} hailmesh-coop` as root")
    } else {
        format!("{verb} `hailmesh coop serve`")
    }
}

/// A unit that systemd is to keep running.
pub(crate) struct EnabledUnit {
    pub(crate) name: String,
    /// In the words of systemd: `running`, `auto-restart`, `dead`.
    pub(crate) state: String,
    /// The command that prints its errors.
    pub(crate) journal_command: String,
}

/// The enabled units of the system and of this user, or those of one home. Without systemd there are none.
pub(crate) fn enabled_units(home: Option<&Path>) -> Vec<EnabledUnit> {
    let services = SERVICES.iter().filter(|it| home.is_none_or(|home| home == Path::new(it.home)));
    let of_system = services.filter_map(|service| enabled_unit("--system", service.unit));
    let of_user =
        USER_UNITS.iter().filter(|_| home.is_none()).filter_map(|unit| enabled_unit("--user", unit));
    of_system.chain(of_user).collect()
}

fn enabled_unit(scope: &str, name: &str) -> Option<EnabledUnit> {
    let shown =
        Command::new("systemctl").args([scope, "show", name, "--property=UnitFileState,SubState"]).output();
    let shown = String::from_utf8(shown.ok()?.stdout).ok()?;
    let value = |key| shown.lines().find_map(|line| line.strip_prefix(key));
    value("UnitFileState=").filter(|state| state.starts_with("enabled"))?;
    let selector = if scope == "--user" { "--user-unit" } else { "-u" };
    Some(EnabledUnit {
        name: name.to_owned(),
        state: value("SubState=")?.to_owned(),
        journal_command: format!("journalctl {selector} {name}"),
    })
}

/// Tells systemd that the node serves. Outside a service, it does nothing.
pub(crate) fn notify_ready() {
    #[cfg(target_os = "linux")]
    if let Err(error) = sd_notify::notify(&[sd_notify::NotifyState::Ready]) {
        tracing::warn!(%error, "systemd cannot be told that the node is ready");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_co_op_of_the_service_is_restarted_through_systemd() {
        let restart = |home| coop_instruction("restart", Path::new(home));
        assert_eq!(restart(COOP_HOME), "run `systemctl restart hailmesh-coop` as root");
        assert_eq!(restart("/srv/trial"), "restart `hailmesh coop serve`");
    }
}
