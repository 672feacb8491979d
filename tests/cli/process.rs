//! Runs the `hailmesh` program as a user does. No test sleeps: each waits for a line, an exit or a
//! state, with a timeout.

use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::Mutex;

use hailmesh_tests::lines::Lines;
pub(crate) use hailmesh_tests::process::{DEADLINE, finish};
use hailmesh_tests::process::{Process, Signal, built_program, clear_env};
use serde_json::Value;

/// The position and the trip of the examples.
pub(crate) const AT: &str = "40.7580,-73.9855";
pub(crate) const FROM: &str = "40.7590,-73.9845";
pub(crate) const TO: &str = "40.7484,-73.9857";

/// The program under test, which is beside the tests.
pub(crate) fn program() -> PathBuf {
    let program = built_program();
    assert!(program.exists(), "{} is missing: run `cargo test-cli`", program.display());
    program
}

/// A user with their own homes, and a network that only this test uses.
pub(crate) struct Place {
    folder: tempfile::TempDir,
    network: String,
    /// The program that runs every command: `unshare …`, `env …`.
    through: Vec<String>,
    /// Whether the user's environment chooses the example prices.
    has_prices: bool,
}

impl Place {
    pub(crate) fn new(network: &str) -> Self {
        let folder = tempfile::Builder::new().prefix("hailmesh-cli-").tempdir().expect("a temporary folder");
        Self { folder, network: network.to_owned(), through: Vec::new(), has_prices: true }
    }

    /// A user who has chosen no prices.
    pub(crate) fn of_new_user(network: &str) -> Self {
        Self { has_prices: false, ..Self::new(network) }
    }

    /// Runs all further commands through another program.
    pub(crate) fn go_through(&mut self, program: &[&str]) {
        self.through = program.iter().map(|word| (*word).to_owned()).collect();
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The default home of a role for this user.
    pub(crate) fn home(&self, role: &str) -> PathBuf {
        self.folder.path().join("data/hailmesh").join(role)
    }

    /// The program with an environment of this user only.
    pub(crate) fn command(&self, args: &[&str]) -> Command {
        let mut command = match self.through.split_first() {
            Some((first, more)) => {
                let mut command = Command::new(first);
                command.args(more).arg(program());
                command
            }
            None => Command::new(program()),
        };
        clear_env(&mut command);
        command.env("HOME", self.folder.path()).env("XDG_DATA_HOME", self.folder.path().join("data"));
        command.env("XDG_CONFIG_HOME", self.folder.path().join("config"));
        command.envs(self.has_prices.then_some(("HAILMESH_DRIVER__TARIFF__EXAMPLE", "true")));
        command.current_dir(self.folder.path()).args(args).stdin(Stdio::null());
        command
    }

    /// Runs the program until it ends.
    pub(crate) fn run(&self, args: &[&str]) -> Output {
        finish(self.command(args))
    }

    /// Runs the program, which must end with `code`, and returns its stdout as JSON (null
    /// when empty).
    pub(crate) fn json(&self, code: i32, args: &[&str]) -> Value {
        let mut all = args.to_vec();
        all.push("--json");
        let output = self.run(&all);
        let (out, err) = texts(&output);
        assert_eq!(output.status.code(), Some(code), "{args:?}\nstdout: {out}\nstderr: {err}");
        if out.trim().is_empty() {
            return Value::Null;
        }
        serde_json::from_str(out.trim()).unwrap_or_else(|error| panic!("{args:?}: {error}\n{out}"))
    }

    /// Runs the program, which must end with `code`, and returns its stderr.
    pub(crate) fn refused(&self, code: i32, args: &[&str]) -> String {
        let output = self.run(args);
        let (out, err) = texts(&output);
        assert_eq!(output.status.code(), Some(code), "{args:?}\nstdout: {out}\nstderr: {err}");
        err
    }

    /// Runs the program, which must fail with any code, and returns its stderr.
    pub(crate) fn refused_by_any(&self, args: &[&str]) -> String {
        let output = self.run(args);
        let (out, err) = texts(&output);
        assert!(!output.status.success(), "{args:?}\nstdout: {out}\nstderr: {err}");
        err
    }

    /// Starts a node on loopback in this user's network, without mDNS.
    pub(crate) fn node(&self, args: &[&str]) -> Node {
        let node = self.start(args);
        node.wait_ready();
        node
    }

    /// As [`Place::node`], but does not wait until the node is ready.
    pub(crate) fn start(&self, args: &[&str]) -> Node {
        let mut all = args.to_vec();
        all.extend(["--network", &self.network, "--no-mdns"]);
        if !args.contains(&"--listen") {
            all.extend(["--listen", "/ip4/127.0.0.1/tcp/0"]);
        }
        Node::spawn(self.command(&all))
    }

    pub(crate) fn driver(&self, more: &[&str]) -> Node {
        let mut args = vec!["driver", "--at", AT];
        args.extend(more);
        self.node(&args)
    }

    /// A rider that knows the address of the driver.
    pub(crate) fn rider(&self, more: &[&str]) -> Node {
        let home = self.home("driver");
        let invite = self.json(0, &["--home", &text(&home), "invite"]);
        let invite = invite["invite"].as_str().expect("a line").to_owned();
        let mut args = vec!["rider", "--at", AT, "--bootstrap", &invite];
        args.extend(more);
        self.node(&args)
    }

    /// Waits until the book of a home holds a driver.
    pub(crate) fn wait_offer(&self, home: &Path) {
        let watch = Node::spawn(self.command(&["--home", &text(home), "offers", "--watch", "--json"]));
        let heard = |line: &str| {
            serde_json::from_str::<Value>(line)
                .is_ok_and(|offers| offers["items"].as_array().is_some_and(|i| !i.is_empty()))
        };
        watch.wait_stdout(heard);
        watch.kill();
    }

    /// Waits until a ride of a home is in a state, and returns the ride.
    pub(crate) fn wait_state(&self, home: &Path, ride: &str, state: &str) -> Value {
        let at = text(home);
        let events = Node::spawn(self.command(&["--home", &at, "events", "--after", "0", "--json"]));
        let now = self.json(0, &["--home", &at, "ride", "show", ride]);
        if now["state"] != state {
            events.wait_stdout(|line| {
                let event: Value = serde_json::from_str(line).unwrap_or_default();
                event["type"] == "ride" && event["ride_id"] == ride && event["state"] == state
            });
        }
        events.kill();
        self.json(0, &["--home", &at, "ride", "show", ride])
    }

    /// Waits until the other side of a ride has sent its position, and returns the ride.
    pub(crate) fn wait_seen(&self, home: &Path, ride: &str) -> Value {
        let at = text(home);
        let events = Node::spawn(self.command(&["--home", &at, "events", "--after", "0", "--json"]));
        events.wait_stdout(|line| {
            let event: Value = serde_json::from_str(line).unwrap_or_default();
            event["type"] == "seen" && event["ride_id"] == ride
        });
        events.kill();
        self.json(0, &["--home", &at, "ride", "show", ride])
    }

    /// The newest ride of a home.
    pub(crate) fn newest(&self, home: &Path) -> Value {
        let rides = self.json(0, &["--home", &text(home), "ride", "list"]);
        rides["items"][0].clone()
    }
}

pub(crate) fn text(path: &Path) -> String {
    path.to_str().expect("paths of these tests are text").to_owned()
}

pub(crate) fn texts(output: &Output) -> (String, String) {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&output.stdout), text(&output.stderr))
}

pub(crate) fn get(url: &str, token: &str, path: &str) -> String {
    let host = url.strip_prefix("http://").expect("plain HTTP on loopback");
    let mut stream = std::net::TcpStream::connect(host).expect("it listens");
    let request = format!(
        "GET {path} HTTP/1.1\r\nHost: {host}\r\nAuthorization: Bearer {token}\r\nConnection: close\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).expect("sent");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("an answer");
    answer
}

/// A running process whose stdout and stderr are collected. It is killed when this value is dropped.
pub(crate) struct Node {
    /// None once a test has waited for its exit.
    process: Mutex<Option<Process>>,
    id: String,
    errors: Lines,
    output: Lines,
}

impl Node {
    pub(crate) fn spawn(mut command: Command) -> Self {
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = Process::spawn(&mut command).expect("the program starts");
        let (errors, output) = (Lines::of(process.stderr()), Lines::of(process.stdout()));
        Self { id: process.id().to_string(), process: Mutex::new(Some(process)), errors, output }
    }

    /// Waits until the node serves. It consumes no line: a warning may come before `Ready.` or after it.
    pub(crate) fn wait_ready(&self) {
        let found = self.errors.peek(|line| line.contains("Ready."));
        found.unwrap_or_else(|why| panic!("the node is not ready: {why}\n{}", self.errors.text()));
    }

    /// Waits for a line on stderr.
    pub(crate) fn wait_line(&self, wanted: &str) -> String {
        self.wait_any_line(&[wanted])
    }

    /// Waits for a line on stderr that has one of these texts.
    pub(crate) fn wait_any_line(&self, wanted: &[&str]) -> String {
        let found = self.errors.wait(|line| wanted.iter().any(|text| line.contains(text)));
        found.unwrap_or_else(|why| panic!("{wanted:?}: {why}\n{}", self.errors.text()))
    }

    /// Waits for a line on stdout.
    pub(crate) fn wait_stdout(&self, wanted: impl Fn(&str) -> bool) -> String {
        let found = self.output.wait(wanted);
        found.unwrap_or_else(|why| {
            panic!("{why}\nstdout: {}\nstderr: {}", self.output.text(), self.errors.text())
        })
    }

    /// Everything on stderr so far.
    pub(crate) fn stderr(&self) -> String {
        self.errors.text()
    }

    /// Kills the process with SIGKILL.
    pub(crate) fn kill(&self) {
        self.end(Signal::Kill);
    }

    /// Sends SIGTERM; returns the exit code.
    pub(crate) fn terminate(&self) -> Option<i32> {
        self.end(Signal::Terminate)
    }

    /// Sends SIGHUP, as a closing terminal does.
    pub(crate) fn hang_up(&self) {
        self.signal(Signal::HangUp);
    }

    /// The process id.
    pub(crate) fn id(&self) -> &str {
        &self.id
    }

    /// Sends SIGINT; returns the exit code.
    pub(crate) fn interrupt(&self) -> Option<i32> {
        self.end(Signal::Interrupt)
    }

    /// Waits for the end, and after an exit for the last line of the output; returns the exit code.
    pub(crate) fn ended(&self) -> Option<i32> {
        let mut process =
            self.process.lock().expect("no test panics").take().expect("it has not ended before");
        let status = process.wait().unwrap_or_else(|error| panic!("{error}\n{}", self.stderr()));
        // A child of a process that a signal has killed may still hold the pipes.
        let code = status.code()?;
        for lines in [&self.errors, &self.output] {
            lines.wait_closed().expect("the pipes close with the process");
        }
        Some(code)
    }

    fn end(&self, signal: Signal) -> Option<i32> {
        self.signal(signal);
        self.ended()
    }

    pub(crate) fn signal(&self, signal: Signal) {
        let mut process = self.process.lock().expect("no test panics");
        process.as_mut().expect("it has not ended before").signal(signal).expect("the signal is sent");
    }
}
