//! Starts, signals and ends child processes. Nothing sleeps: a wait blocks until the process exits or
//! a deadline passes.

use std::fs;
use std::io::{self, Read, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStderr, ChildStdout, Command, ExitStatus, Output, Stdio};
use std::sync::LazyLock;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

/// Timeout of every wait for a process or for a line of its output.
pub const DEADLINE: Duration = Duration::from_mins(1);
/// Timeout of a whole command. Some compute or run a town for half a minute, and a busy machine takes far longer.
pub const COMMAND_DEADLINE: Duration = Duration::from_mins(3);

/// The libraries of the workspace that the program does not use.
const UNLINKED_CRATES: [&str; 4] = ["hailmesh_fuzz", "hailmesh_model", "hailmesh_tests", "hailmesh_web"];

/// Where Cargo puts the `hailmesh` program of the profile of the running test or bench.
///
/// # Panics
/// When the program is older than one of its sources. Cargo builds it only for the tests of its own package.
#[must_use]
pub fn built_program() -> PathBuf {
    static CHECKED: LazyLock<PathBuf> = LazyLock::new(|| {
        let this = std::env::current_exe().expect("this program has a path");
        let folder = this.ancestors().nth(5).expect("target/PROFILE/build/PACKAGE/HASH/out/PROGRAM");
        let program = folder.join(format!("hailmesh{}", std::env::consts::EXE_SUFFIX));
        let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        if let Some(source) = newer_source(&program, &workspace) {
            let remedy = "run `cargo test-cli`, or add `--test program`";
            panic!("{} is older than {}: {remedy}", program.display(), source.display());
        }
        program
    });
    CHECKED.clone()
}

/// A source file of the program that has changed since its build. The compiler lists the sources of each library in a
/// file `build/PACKAGE/HASH/out/NAME-HASH.d`, with paths from the root of the workspace.
#[must_use]
pub fn newer_source(program: &Path, workspace: &Path) -> Option<PathBuf> {
    let changed_at = |path: &Path| path.metadata().and_then(|it| it.modified()).ok();
    let built_at = changed_at(program)?;
    let is_linked = |name: &str| {
        let library = name.split('-').next().unwrap_or_default();
        library.starts_with("hailmesh") && !UNLINKED_CRATES.contains(&library)
    };
    let entries =
        |folder: PathBuf| fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let is_ours = |package: &PathBuf| {
        package.file_name().is_some_and(|name| name.to_string_lossy().starts_with("hailmesh"))
    };
    let builds = entries(program.with_file_name("build")).filter(is_ours).flat_map(entries);
    let lists = builds.flat_map(|build| entries(build.join("out")));
    let lists = lists.filter(|list| list.extension().is_some_and(|ending| ending == "d"));
    let lists = lists.filter(|list| list.file_name().and_then(|name| name.to_str()).is_some_and(is_linked));
    // The lists of unit tests and of Clippy name no library.
    let texts = lists.filter_map(|list| fs::read_to_string(list).ok()).filter(|text| text.contains(".rlib:"));
    texts
        .flat_map(|text| {
            Vec::from_iter(text.lines().filter_map(|line| line.strip_suffix(':')).map(PathBuf::from))
        })
        .filter(|source| source.is_relative())
        .find(|source| changed_at(&workspace.join(source)).is_some_and(|at| at > built_at))
}

/// Removes all environment variables except those that any program needs.
pub fn clear_env(command: &mut Command) {
    command.env_clear();
    for name in ["PATH", "SystemRoot", "TMPDIR"] {
        if let Some(value) = std::env::var_os(name) {
            command.env(name, value);
        }
    }
}

/// A Unix signal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signal {
    /// SIGCONT.
    Continue,
    /// SIGHUP, as from a terminal that closes.
    HangUp,
    /// SIGINT, as from Ctrl-C.
    Interrupt,
    /// SIGKILL.
    Kill,
    /// SIGQUIT.
    Quit,
    /// SIGSTOP.
    Stop,
    /// SIGTERM.
    Terminate,
}

impl Signal {
    /// The standard library sends only SIGKILL, so this runs `kill`.
    fn send(self, id: u32) -> io::Result<()> {
        let flag = match self {
            Self::Continue => "-CONT",
            Self::Stop => "-STOP",
            Self::HangUp => "-HUP",
            Self::Interrupt => "-INT",
            Self::Kill => "-KILL",
            Self::Quit => "-QUIT",
            Self::Terminate => "-TERM",
        };
        let ran = Command::new("kill").args([flag, &id.to_string()]).stderr(Stdio::null()).status();
        ran.map(drop).map_err(|error| io::Error::new(error.kind(), format!("`kill` cannot be run: {error}")))
    }
}

/// A child process. Dropping this value kills it and waits for its exit.
#[derive(Debug)]
pub struct Process(Child);

impl Process {
    /// Starts a command with the standard streams that it specifies.
    ///
    /// # Errors
    /// When the program cannot be started.
    pub fn spawn(command: &mut Command) -> io::Result<Self> {
        command.spawn().map(Self)
    }

    /// The process id.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.0.id()
    }

    /// Takes its stdout, which must be piped.
    pub fn stdout(&mut self) -> ChildStdout {
        self.0.stdout.take().expect("stdout is piped, and taken once")
    }

    /// Takes its stderr, which must be piped.
    pub fn stderr(&mut self) -> ChildStderr {
        self.0.stderr.take().expect("stderr is piped, and taken once")
    }

    /// Writes a line to its stdin.
    ///
    /// # Errors
    /// When stdin is not piped, or closed at either end.
    pub fn write_line(&mut self, line: &str) -> io::Result<()> {
        let stdin = self.0.stdin.as_mut().ok_or(io::ErrorKind::BrokenPipe)?;
        writeln!(stdin, "{line}")
    }

    /// Its exit status if it has exited; does not block.
    pub fn exited(&mut self) -> Option<ExitStatus> {
        self.0.try_wait().expect("a child can be waited for")
    }

    /// Sends a signal unless it has exited: its id may then belong to another process.
    ///
    /// # Errors
    /// When the signal cannot be sent.
    pub fn signal(&mut self, signal: Signal) -> io::Result<()> {
        match signal {
            _ if self.exited().is_some() => Ok(()),
            // Without the delay of starting `kill`: crash tests aim at a moment.
            Signal::Kill => self.0.kill(),
            _ => signal.send(self.id()),
        }
    }

    /// Closes its stdin and waits for its exit.
    ///
    /// # Errors
    /// When it still runs after [`DEADLINE`]; it is then killed.
    pub fn wait(&mut self) -> io::Result<ExitStatus> {
        self.wait_within(DEADLINE)
    }

    fn wait_within(&mut self, deadline: Duration) -> io::Result<ExitStatus> {
        let id = self.id();
        let (done, exited) = channel();
        // `Child::wait` has no timeout, so another thread calls it.
        std::thread::scope(|scope| {
            scope.spawn(|| done.send(self.0.wait()).ok());
            exited.recv_timeout(deadline).unwrap_or_else(|_| {
                Signal::Kill.send(id)?;
                let text = format!("the process has not exited within {} s", deadline.as_secs());
                Err(io::Error::new(io::ErrorKind::TimedOut, text))
            })
        })
    }

    /// Sends a signal and waits for the exit.
    ///
    /// # Errors
    /// As [`Process::signal`] and [`Process::wait`].
    pub fn stop(&mut self, signal: Signal) -> io::Result<ExitStatus> {
        self.signal(signal)?;
        self.wait()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

/// Runs a command until it exits, at most for [`COMMAND_DEADLINE`], and returns its output.
#[must_use]
pub fn finish(mut command: Command) -> Output {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut process = Process::spawn(&mut command).expect("the program starts");
    let (stdout, stderr) = (drain(process.stdout()), drain(process.stderr()));
    let status = process.wait_within(COMMAND_DEADLINE).unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let all = |bytes: Receiver<Vec<u8>>| bytes.recv_timeout(DEADLINE).unwrap_or_default();
    Output { status, stdout: all(stdout), stderr: all(stderr) }
}

/// Reads a pipe to its end on another thread, so that the process never blocks on it.
fn drain(mut pipe: impl Read + Send + 'static) -> Receiver<Vec<u8>> {
    let (done, all) = channel();
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        pipe.read_to_end(&mut bytes).ok();
        done.send(bytes).ok();
    });
    all
}
