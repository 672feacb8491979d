//! What some tests need of the machine, and whether this machine has it.
//!
//! This build script sets `cfg(lacks = "NAME")` for every need that is not met. A test names its
//! need in a `cfg_attr` (CONTRIBUTING.md shows how), and the test runner then reports it as ignored.
//! Cargo runs the script again when a program or a Python module comes or goes; `tidy/skips.rs`
//! notices the changes that no file shows, such as a container engine that has started.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, UNIX_EPOCH};
use std::{env, fs};

use Thing::{
    AllTests, Bundle, ContainerEngine, ExampleRider, LoopbackRange, Module, Namespaces, Package, Postgres,
    PostgresPrograms, Program, Root, RushHour,
};

/// The names of the needs, and what each consists of.
const NEEDS: &[(&str, &[Thing])] = &[
    ("browser", &[Program("chromium"), Module("playwright")]),
    (
        "client-generator",
        &[Module("openapi_python_client"), Module("openapi_spec_validator"), Module("pytest")],
    ),
    ("code-readers-node", &[Program("node"), Package("pix-utils"), Package("promptparse"), Package("upiqr")]),
    ("code-readers-python", &[Module("qriskit"), Module("segno")]),
    ("containers", &[ContainerEngine]),
    (
        "client-generator-node",
        &[Program("node"), Package("openapi-typescript"), Package("openapi-fetch"), Package("typescript")],
    ),
    ("decoder", &[Module("cbor2"), Module("cryptography"), Module("blake3")]),
    ("example-rider", &[ExampleRider]),
    ("faketime", &[Program("faketime")]),
    ("firefox", &[Program("firefox-esr"), Module("cryptography"), Module("websockets")]),
    ("gpsd", &[Program("gpsd"), Program("gpsfake")]),
    ("initdb", &[PostgresPrograms]),
    ("loopback-range", &[LoopbackRange]),
    ("mmdebstrap", &[Program("dpkg-deb"), Program("mmdebstrap"), Program("unshare"), Namespaces]),
    ("namespaces", &[Program("unshare"), Program("nsenter"), Program("ip"), Namespaces]),
    ("pebble", &[Program("pebble"), Module("playwright")]),
    ("perl", &[Program("perl")]),
    ("phone", &[Program("chromium"), Module("playwright"), Bundle]),
    ("pgbouncer", &[PostgresPrograms, Program("pgbouncer")]),
    ("postgres", &[Postgres]),
    ("root", &[Root]),
    ("routers", &[Program("unshare"), Program("nsenter"), Program("ip"), Program("nft"), Namespaces]),
    ("rush-hour", &[RushHour]),
    ("script", &[Program("script")]),
    ("time", &[AllTests]),
];

const ALL_TESTS: &str = "HAILMESH_TEST_ALL";
const POSTGRES_URL: &str = "HAILMESH_TEST_POSTGRES_URL";
const PYTHON: &str = "HAILMESH_TEST_PYTHON";
const RUSH_HOUR: &str = "HAILMESH_TEST_RUSH_HOUR";

/// Debian keeps the programs of the server here, outside `PATH`.
const POSTGRES_VERSIONS: &str = "/usr/lib/postgresql";

/// One thing that a machine may lack.
#[derive(Clone, Copy)]
enum Thing {
    /// A program in `PATH`.
    Program(&'static str),
    /// What `deploy/bundle` makes.
    Bundle,
    /// A module of [`python`].
    Module(&'static str),
    /// A package of npm in `.ci/readers`.
    Package(&'static str),
    /// A [`node`] that js-libp2p runs on, and the packages of the example rider.
    ExampleRider,
    /// `initdb` and `postgres`, and for root a way to run them as another user.
    PostgresPrograms,
    /// These programs, or the address of a server.
    Postgres,
    /// A kernel that lets this user make user, network and mount namespaces.
    Namespaces,
    /// The right to give files to other users.
    Root,
    /// Further addresses on loopback, such as 127.0.0.2. macOS has none.
    LoopbackRange,
    /// A running container engine with Compose.
    ContainerEngine,
    /// The folder [`rush_hour`], whose records the repository may not hold.
    RushHour,
    /// The variable [`ALL_TESTS`], by which a user asks for the slow tests.
    AllTests,
}

/// The result of looking for things.
#[derive(Default)]
struct Survey {
    /// The names of the needs that are not met.
    lacks: Vec<&'static str>,
    /// Files that were found, and folders in which missing things would appear.
    watched: Vec<PathBuf>,
}

fn main() {
    let survey = survey();
    if env::args().any(|argument| argument == "--lacks") {
        return println!("{}", survey.lacks.join(" "));
    }
    let names: Vec<&str> = NEEDS.iter().map(|(name, _)| *name).collect();
    println!("cargo::rustc-check-cfg=cfg(lacks, values(\"{}\"))", names.join("\", \""));
    for name in &survey.lacks {
        println!("cargo::rustc-cfg=lacks=\"{name}\"");
    }
    println!("cargo::rustc-env=LACKS={}", survey.lacks.join(" "));
    println!("cargo::rustc-env=BUNDLE={}", bundle().display());
    println!("cargo::rustc-env=PYTHON={}", python());
    println!("cargo::rustc-env=RUSH_HOUR={}", rush_hour().display());
    println!("cargo::rustc-env=SURVEY={}", env::current_exe().expect("a program has a path").display());

    // A write to this file asks for a new survey. Cargo takes a file of this run for a change.
    let stamp = Path::new(&env::var_os("OUT_DIR").expect("cargo sets it")).join("stamp");
    let old = UNIX_EPOCH + Duration::from_secs(1);
    fs::File::create(&stamp).and_then(|file| file.set_modified(old)).expect("a file in OUT_DIR");
    // A path that does not exist would count as changed in every build.
    for path in survey.watched.iter().chain([&stamp]).filter(|path| path.is_absolute() && path.exists()) {
        println!("cargo::rerun-if-changed={}", path.display());
    }
    for variable in ["CI", "DOCKER_HOST", "PATH", ALL_TESTS, POSTGRES_URL, PYTHON, RUSH_HOUR] {
        println!("cargo::rerun-if-env-changed={variable}");
    }
}

/// Looks for all needs. In CI a thing that can be installed counts as present, so that its tests
/// run, and fail without it.
fn survey() -> Survey {
    let is_ci = env::var("CI").is_ok_and(|value| !["", "0", "false"].contains(&value.as_str()));
    let mut survey = Survey::default();
    for (name, things) in NEEDS {
        let is_met = |thing: &Thing| (is_ci && thing.is_installable()) || survey.finds(*thing);
        if !things.iter().all(is_met) {
            survey.lacks.push(name);
        }
    }
    survey
}

/// The Python of the tests.
fn python() -> String {
    env::var(PYTHON).unwrap_or_else(|_| "python3".to_owned())
}

/// The folder of the bundle.
fn bundle() -> PathBuf {
    let builds = env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into());
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(builds).join("bundle")
}

/// The folder of the recorded rush hour.
fn rush_hour() -> PathBuf {
    let beside = || Path::new(env!("CARGO_MANIFEST_DIR")).join("../../shared/data/manhattan-rush-hour");
    env::var_os(RUSH_HOUR).map_or_else(beside, PathBuf::from)
}

impl Thing {
    fn is_installable(self) -> bool {
        !matches!(self, Namespaces | Root | LoopbackRange | ContainerEngine | RushHour | AllTests)
    }
}

impl Survey {
    fn finds(&mut self, thing: Thing) -> bool {
        match thing {
            Program(name) => self.finds_in(path(), name),
            Module(name) => self.finds_module(name),
            Package(name) => {
                let readers = Path::new(env!("CARGO_MANIFEST_DIR")).join("../.ci/readers");
                let file = readers.join("node_modules").join(name).join("package.json");
                self.note(file.is_file().then_some(file), vec![readers])
            }
            ExampleRider => {
                let example =
                    Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/hailmesh-wire/examples/rider");
                let file = example.join("node_modules/libp2p/package.json");
                let major = output("node", &["-p", "parseInt(process.versions.node)"]);
                let is_new = major.and_then(|major| major.trim().parse::<u32>().ok()) >= Some(26);
                self.note(file.is_file().then_some(file), vec![example]) && is_new
            }
            Bundle => {
                // An empty folder can be watched, and one that does not exist cannot.
                let _there = fs::create_dir_all(bundle());
                self.finds_in(vec![bundle()], "SHA256SUMS")
            }
            PostgresPrograms => {
                let versions = fs::read_dir(POSTGRES_VERSIONS).into_iter().flatten().flatten();
                let mut folders = path();
                folders.extend(versions.map(|version| version.path().join("bin")));
                ["initdb", "postgres"].iter().all(|name| self.finds_in(folders.clone(), name))
                    && (!self.finds(Root) || self.finds(Program("setpriv")))
            }
            Postgres => env::var_os(POSTGRES_URL).is_some() || self.finds(PostgresPrograms),
            // Only a refusal counts: `unshare` itself can be installed.
            Namespaces => {
                let tried = Command::new("unshare").args(["-rnm", "true"]).output();
                !tried.is_ok_and(|tried| !tried.status.success())
            }
            Root => output("id", &["-u"]).is_some_and(|user| user.trim() == "0"),
            LoopbackRange => std::net::UdpSocket::bind("127.0.0.2:0").is_ok(),
            ContainerEngine => output("docker", &["compose", "version"])
                .and_then(|_| output("docker", &["version"]))
                .is_some(),
            RushHour => rush_hour().is_dir(),
            AllTests => env::var_os(ALL_TESTS).is_some(),
        }
    }

    fn finds_in(&mut self, folders: Vec<PathBuf>, name: &str) -> bool {
        let found = folders.iter().map(|folder| folder.join(name)).find(|file| file.is_file());
        self.note(found, folders)
    }

    fn finds_module(&mut self, name: &str) -> bool {
        // The first line is the file of the module or empty, the others are the folders of modules.
        let script = "import importlib.util, sys; spec = importlib.util.find_spec(sys.argv[1]); \
                      print(spec and spec.origin or '', *(p for p in sys.path if p.endswith('-packages')), sep='\\n')";
        let Some(answer) = output(&python(), &["-c", script, name]) else { return self.note(None, path()) };
        let mut lines = answer.lines();
        let found = lines.next().filter(|file| !file.is_empty()).map(PathBuf::from);
        self.note(found, lines.map(PathBuf::from).collect())
    }

    /// Notes what to watch, and returns whether the file was found.
    fn note(&mut self, found: Option<PathBuf>, folders: Vec<PathBuf>) -> bool {
        let is_found = found.is_some();
        self.watched.extend(found.map_or(folders, |file| vec![file]));
        is_found
    }
}

fn path() -> Vec<PathBuf> {
    env::var_os("PATH").map_or_default(|path| env::split_paths(&path).collect())
}

/// What a program prints, if it is there and succeeds.
fn output(program: &str, args: &[&str]) -> Option<String> {
    let ran = Command::new(program).args(args).stdin(Stdio::null()).output().ok()?;
    ran.status.success().then(|| String::from_utf8_lossy(&ran.stdout).into_owned())
}
