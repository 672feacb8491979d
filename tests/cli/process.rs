//! Starts, watches and ends processes. No test sleeps: each waits for a line, an exit or a
//! state, with a timeout.

use std::io::{BufRead as _, BufReader, Read, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use serde_json::Value;

/// Timeout of every step.
pub(crate) const DEADLINE: Duration = Duration::from_secs(60);

/// The position and the trip of the examples.
pub(crate) const AT: &str = "40.7580,-73.9855";
pub(crate) const FROM: &str = "40.7590,-73.9845";
pub(crate) const TO: &str = "40.7484,-73.9857";

/// The program under test, which is beside the tests.
pub(crate) fn program() -> PathBuf {
    let test = std::env::current_exe().expect("a test knows itself");
    let folder = test.parent().and_then(Path::parent).expect("target/PROFILE/deps/TEST");
    let program = folder.join(format!("hailmesh{}", std::env::consts::EXE_SUFFIX));
    assert!(program.exists(), "{} is missing: run `cargo build -p hailmesh` first", program.display());
    program
}

/// A user with their own homes, and a network that only this test uses.
pub(crate) struct Place {
    folder: tempfile::TempDir,
    network: String,
    /// The program that runs every command: `unshare …`, `env …`.
    through: Vec<String>,
}

impl Place {
    pub(crate) fn new(network: &str) -> Self {
        let folder = tempfile::Builder::new().prefix("hailmesh-cli-").tempdir().expect("a temporary folder");
        Self { folder, network: network.to_owned(), through: Vec::new() }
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
        command.env_clear();
        for name in ["PATH", "SystemRoot", "TMPDIR"] {
            if let Some(value) = std::env::var_os(name) {
                command.env(name, value);
            }
        }
        command.env("HOME", self.folder.path()).env("XDG_DATA_HOME", self.folder.path().join("data"));
        command.env("XDG_CONFIG_HOME", self.folder.path().join("config"));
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

/// Runs a command until it ends, at most for [`DEADLINE`].
pub(crate) fn finish(mut command: Command) -> Output {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the program starts");
    let stdout = drain(child.stdout.take());
    let stderr = drain(child.stderr.take());
    let status = wait(&mut child, DEADLINE).unwrap_or_else(|| panic!("{command:?} does not end"));
    let all = |lines: Receiver<Vec<u8>>| lines.recv_timeout(DEADLINE).unwrap_or_default();
    Output { status, stdout: all(stdout), stderr: all(stderr) }
}

fn drain(pipe: Option<impl Read + Send + 'static>) -> Receiver<Vec<u8>> {
    let (done, all) = channel();
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        if let Some(mut pipe) = pipe {
            let _ = pipe.read_to_end(&mut bytes);
        }
        let _ = done.send(bytes);
    });
    all
}

/// Waits for a process to end; none after the timeout. A thread waits for the process, and
/// this one for the thread.
fn wait(child: &mut Child, deadline: Duration) -> Option<ExitStatus> {
    let id = child.id().to_string();
    let (done, ended) = channel();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let _ = done.send(child.wait().expect("a child can be waited for"));
        });
        match ended.recv_timeout(deadline) {
            Ok(status) => Some(status),
            Err(_) => {
                signal("KILL", &id);
                None
            }
        }
    })
}

fn signal(name: &str, id: &str) {
    let done = Command::new("kill").args([&format!("-{name}"), id]).stderr(Stdio::null()).status();
    assert!(done.is_ok(), "`kill` is there");
}

/// A running process.
pub(crate) struct Node {
    child: Mutex<Option<Child>>,
    id: String,
    errors: Lines,
    output: Lines,
}

/// The lines of a process.
struct Lines(Arc<(Mutex<Written>, Condvar)>);

#[derive(Default)]
struct Written {
    lines: Vec<String>,
    /// So many lines are consumed.
    read: usize,
    is_closed: bool,
}

impl Lines {
    fn of(pipe: Option<impl Read + Send + 'static>) -> Self {
        let lines = Arc::new((Mutex::new(Written::default()), Condvar::new()));
        let shared = Arc::clone(&lines);
        std::thread::spawn(move || {
            let (written, changed) = &*shared;
            for line in pipe.into_iter().flat_map(|pipe| BufReader::new(pipe).lines().map_while(Result::ok)) {
                written.lock().expect("no reader panics").lines.push(line);
                changed.notify_all();
            }
            written.lock().expect("no reader panics").is_closed = true;
            changed.notify_all();
        });
        Self(lines)
    }

    /// Waits for a line, and consumes all up to it.
    fn wait(&self, wanted: impl Fn(&str) -> bool) -> Result<String, String> {
        let (mut written, at) = self.find(wanted)?;
        written.read = at + 1;
        Ok(written.lines[at].clone())
    }

    /// Waits for a line that is not consumed yet.
    fn find(&self, wanted: impl Fn(&str) -> bool) -> Result<(MutexGuard<'_, Written>, usize), String> {
        let (written, changed) = &*self.0;
        let mut written = written.lock().expect("no reader panics");
        let (mut at, end) = (written.read, Instant::now() + DEADLINE);
        loop {
            match written.lines.get(at) {
                Some(line) if wanted(line) => return Ok((written, at)),
                Some(_) => at += 1,
                None if written.is_closed => return Err("the process has ended".to_owned()),
                None => {
                    let left = end.checked_duration_since(Instant::now()).ok_or("the line does not come")?;
                    written = changed.wait_timeout(written, left).expect("no reader panics").0;
                }
            }
        }
    }

    fn all(&self) -> String {
        self.0.0.lock().expect("no reader panics").lines.iter().flat_map(|line| [line, "\n"]).collect()
    }
}

impl Node {
    pub(crate) fn spawn(mut command: Command) -> Self {
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the program starts");
        let errors = Lines::of(child.stderr.take());
        let output = Lines::of(child.stdout.take());
        Self { id: child.id().to_string(), child: Mutex::new(Some(child)), errors, output }
    }

    /// Waits until the node serves. It consumes no line: a warning may come before `Ready.` or after it.
    pub(crate) fn wait_ready(&self) {
        let found = self.errors.find(|line| line.contains("Ready.")).map(drop);
        found.unwrap_or_else(|why| panic!("the node is not ready: {why}\n{}", self.errors.all()));
    }

    /// Waits for a line on stderr.
    pub(crate) fn wait_line(&self, wanted: &str) -> String {
        let found = self.errors.wait(|line| line.contains(wanted));
        found.unwrap_or_else(|why| panic!("{wanted:?}: {why}\n{}", self.errors.all()))
    }

    /// Waits for a line on stdout.
    pub(crate) fn wait_stdout(&self, wanted: impl Fn(&str) -> bool) -> String {
        let found = self.output.wait(wanted);
        found.unwrap_or_else(|why| {
            panic!("{why}\nstdout: {}\nstderr: {}", self.output.all(), self.errors.all())
        })
    }

    /// Everything on stderr so far.
    pub(crate) fn stderr(&self) -> String {
        self.errors.all()
    }

    /// Kills the process with SIGKILL.
    pub(crate) fn kill(&self) {
        self.end("KILL");
    }

    /// Sends SIGTERM; returns the exit code.
    pub(crate) fn terminate(&self) -> Option<i32> {
        self.end("TERM")
    }

    /// Sends SIGHUP, as a closing terminal does.
    pub(crate) fn hang_up(&self) {
        signal("HUP", &self.id);
    }

    /// The process id.
    pub(crate) fn id(&self) -> &str {
        &self.id
    }

    /// Sends SIGINT; returns the exit code.
    pub(crate) fn interrupt(&self) -> Option<i32> {
        self.end("INT")
    }

    /// Waits for the end; returns the exit code.
    pub(crate) fn ended(&self) -> Option<i32> {
        let mut child = self.child.lock().expect("no reader panics").take().expect("it has not ended before");
        wait(&mut child, DEADLINE).unwrap_or_else(|| panic!("it does not end\n{}", self.stderr())).code()
    }

    fn end(&self, name: &str) -> Option<i32> {
        signal(name, &self.id);
        self.ended()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Ok(mut child) = self.child.lock()
            && let Some(child) = child.as_mut()
        {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
