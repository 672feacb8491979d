//! The Debian package: it installs, runs, and leaves nothing behind.

use std::path::Path;
use std::process::Command;

use crate::process::{Place, program};

fn run(command: &mut Command) -> String {
    let output = command.output().expect("a program that is there");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Makes the packages of the program beside this test, and returns the one for Debian.
pub(crate) fn make(out: &Path) -> String {
    let place = Place::new("bundle");
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/package");
    let mut package = Command::new("bash");
    package.arg(script);
    // xz takes minutes for a debug build.
    package.env("DPKG_DEB_COMPRESSOR_TYPE", "none");
    package.arg("--bundle").arg(crate::site::bundle(&place));
    let made = run(package.arg("--program").arg(program()).arg("--out").arg(out));
    made.lines().find(|line| line.ends_with(".deb")).expect("a package").to_owned()
}

/// What happens inside: the files that are there afterwards are those that were there before, but for the co-op's
/// account.
const CONTAINER_SCRIPT: &str = r#"set -eu
files() { find / -xdev \( -path /proc -o -path /sys -o -path /dev -o -path /run -o -path /tmp -o -path /var/log -o -path /var/lib/dpkg -o -path /var/lib/hailmesh-coop -o -path '/etc/*-' -o -name .pwd.lock \) -prune -o -print | sort; }
mkdir -p /etc/systemd/system/multi-user.target.wants /root/.config/systemd/user/default.target.wants
files > /tmp/before
dpkg --install /tmp/hailmesh.deb
for wanted in bin/hailmesh share/applications/hailmesh.desktop share/man/man1/hailmesh.1.gz lib/systemd/user/hailmesh-rider.service \
  lib/systemd/system/hailmesh-coop.service lib/systemd/system/hailmesh-coop-backup.timer
do test -s "/usr/$wanted"; done
test "$(stat -c %U:%a ~hailmesh)" = hailmesh:700
HOME=/tmp hailmesh demo --rides 1
# It finds its bundle, and gets as far as the certificate.
HOME=/tmp hailmesh relay --web https://localhost:0 2>&1 | grep -e --web-cert
# With a stand-in for systemd, an upgrade restarts what runs, and a removal stops it.
mkdir -p /tmp/bin /run/systemd/system
printf '#!/bin/sh\necho "$*" >> /tmp/asked\n[ $1 != list-units ] || echo user@1000.service loaded\n' > /tmp/bin/systemctl
chmod +x /tmp/bin/systemctl
PATH=/tmp/bin:$PATH dpkg --install /tmp/hailmesh.deb
grep '^try-restart .*hailmesh-coop.service' /tmp/asked
grep -e '--machine 1000@ try-restart .*hailmesh-driver.service' /tmp/asked
if grep '^stop' /tmp/asked; then exit 1; fi
ln -s /usr/lib/systemd/system/hailmesh-coop.service /etc/systemd/system/multi-user.target.wants
ln -s /usr/lib/systemd/user/hailmesh-driver.service /root/.config/systemd/user/default.target.wants
PATH=/tmp/bin:$PATH dpkg --purge hailmesh
grep '^stop .*hailmesh-coop.service' /tmp/asked
grep -e '--machine 1000@ stop .*hailmesh-driver.service' /tmp/asked
files > /tmp/after
diff /tmp/before /tmp/after
"#;

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "mmdebstrap"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs mmdebstrap, dpkg-deb and user namespaces"
)]
fn the_package_installs_runs_and_leaves_nothing_behind_in_a_bare_debian() {
    let place = Place::new("package");
    let package = make(&place.path("out"));
    let inside = place.path("inside.sh");
    std::fs::write(&inside, CONTAINER_SCRIPT).expect("a folder of ours");
    // The program wants the C library of the system that built it, or a newer one.
    let system = run(Command::new("sh").args(["-c", ". /etc/os-release; echo $VERSION_CODENAME"]));
    let mut debian = Command::new("mmdebstrap");
    debian.args(["--variant=essential", "--include=passwd", "--format=null"]);
    debian.arg(format!("--customize-hook=upload {package} /tmp/hailmesh.deb"));
    debian.arg(format!("--customize-hook=upload {} /tmp/inside.sh", inside.display()));
    debian.arg("--customize-hook=chroot \"$1\" sh /tmp/inside.sh");
    run(debian.args([system.trim(), "-"]));
}
