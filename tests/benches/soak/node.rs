//! A home and its process, if it runs.

use std::collections::VecDeque;
use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use hailmesh::client::Client;
use hailmesh_tests::lines::all_lines;
use hailmesh_tests::process::{DEADLINE, Process, Signal, built_program, clear_env};
use serde_json::Value;
use tokio::sync::{Notify, mpsc, oneshot};

/// Number of last lines of stderr that are kept for error reports.
const LAST_LINES: usize = 20;

/// The role of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Relay,
    Driver,
    Rider,
}

impl Role {
    pub(crate) const ALL: [Self; 3] = [Self::Relay, Self::Driver, Self::Rider];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Relay => "relay",
            Self::Driver => "driver",
            Self::Rider => "rider",
        }
    }
}

/// A message from a process.
#[derive(Debug)]
pub(crate) enum ProcessMessage {
    /// An event, as `--json` prints it.
    Event(usize, Value),
    /// A line of stderr that reports a panic.
    Panic(usize, String),
    /// The process has ended without a kill.
    Ended(usize),
}

/// The program: that of `HAILMESH_PROGRAM`, or the one beside this bench.
pub(crate) fn program() -> PathBuf {
    std::env::var_os("HAILMESH_PROGRAM").map_or_else(built_program, PathBuf::from)
}

/// The program with an environment without any of the user's variables.
pub(crate) fn command() -> Command {
    let mut command = Command::new(program());
    // The bench handles an interrupt from the terminal, and ends the nodes itself.
    command.process_group(0).stdin(Stdio::null());
    clear_env(&mut command);
    command.env("HAILMESH_DRIVER__TARIFF__EXAMPLE", "true");
    command
}

/// A node, which stays the same over kills and restarts.
pub(crate) struct Node {
    pub(crate) index: usize,
    pub(crate) name: String,
    pub(crate) role: Role,
    pub(crate) home: PathBuf,
    /// Whether it is never killed, so that its memory shows a long run.
    pub(crate) spared: bool,
    args: Vec<String>,
    alive: Mutex<Option<RunningProcess>>,
    /// Counts starts; the end of an earlier process was a kill.
    life: Arc<AtomicU32>,
    /// Killed and not started again yet: no other task may kill or start it.
    taken: AtomicBool,
    /// Signals an event of this node.
    pub(crate) wake: Notify,
    tell: mpsc::UnboundedSender<ProcessMessage>,
}

struct RunningProcess {
    process: Process,
    client: Option<Client>,
}

impl Node {
    pub(crate) fn new(
        index: usize,
        name: String,
        role: Role,
        folder: &Path,
        args: Vec<String>,
        tell: mpsc::UnboundedSender<ProcessMessage>,
    ) -> Self {
        let home = folder.join(&name);
        // One node of each side runs from the beginning to the end.
        let spared = name.ends_with("-01");
        Self {
            index,
            name,
            role,
            home,
            spared,
            args,
            alive: Mutex::new(None),
            life: Arc::default(),
            taken: AtomicBool::new(false),
            wake: Notify::new(),
            tell,
        }
    }

    /// Starts the process, waits until it is ready and returns the time that took.
    pub(crate) async fn start(&self) -> Result<Duration, String> {
        let life = self.life.fetch_add(1, Ordering::SeqCst) + 1;
        let begun = Instant::now();
        let mut command = command();
        command.arg("--home").arg(&self.home).args(&self.args).arg("--json");
        command.env("HOME", &self.home).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process =
            Process::spawn(&mut command).map_err(|error| format!("{}: {error}", program().display()))?;
        let (ready, is_ready) = oneshot::channel();
        let last = self.read_errors(&mut process, ready);
        self.read_events(&mut process, life);
        *self.alive() = Some(RunningProcess { process, client: None });
        let took = match tokio::time::timeout(DEADLINE, is_ready).await {
            Ok(Ok(())) => begun.elapsed(),
            Ok(Err(_)) => return Err(format!("it ended before it was ready: {}", joined(&last))),
            Err(_) => return Err(format!("not ready within {} s: {}", DEADLINE.as_secs(), joined(&last))),
        };
        let (client, _) = Client::open(&self.home).await.map_err(|failure| failure.message)?;
        if let Some(alive) = self.alive().as_mut() {
            alive.client = Some(client);
        }
        self.wake.notify_one();
        Ok(took)
    }

    /// Copies stderr to a file beside the home, and reports when the node is ready.
    fn read_errors(&self, process: &mut Process, ready: oneshot::Sender<()>) -> Arc<Mutex<VecDeque<String>>> {
        let last = Arc::new(Mutex::new(VecDeque::new()));
        let (kept, tell, index) = (Arc::clone(&last), self.tell.clone(), self.index);
        let path = self.home.with_extension("log");
        let mut log = std::fs::File::options().create(true).append(true).open(path).expect("a log");
        let pipe = process.stderr();
        std::thread::spawn(move || {
            let mut ready = Some(ready);
            for line in all_lines(pipe) {
                if line == "Ready."
                    && let Some(ready) = ready.take()
                {
                    let _gone = ready.send(());
                }
                if line.contains("panicked at") {
                    let _at_the_end = tell.send(ProcessMessage::Panic(index, line.clone()));
                }
                let _full = writeln!(log, "{line}");
                let mut kept = kept.lock().unwrap_or_else(PoisonError::into_inner);
                kept.push_back(line);
                if kept.len() > LAST_LINES {
                    kept.pop_front();
                }
            }
        });
        last
    }

    fn read_events(&self, process: &mut Process, life: u32) {
        let (tell, index, lives) = (self.tell.clone(), self.index, Arc::clone(&self.life));
        let pipe = process.stdout();
        std::thread::spawn(move || {
            for line in all_lines(pipe) {
                // A kill may have cut the last line.
                if let Ok(event) = serde_json::from_str(&line) {
                    let _at_the_end = tell.send(ProcessMessage::Event(index, event));
                }
            }
            if lives.load(Ordering::SeqCst) == life {
                let _at_the_end = tell.send(ProcessMessage::Ended(index));
            }
        });
    }

    /// Its API; none while it is down or starting.
    pub(crate) fn client(&self) -> Option<Client> {
        self.alive().as_ref()?.client.clone()
    }

    pub(crate) fn pid(&self) -> Option<u32> {
        self.alive().as_ref().map(|alive| alive.process.id())
    }

    /// Number of starts.
    pub(crate) fn lives(&self) -> u32 {
        self.life.load(Ordering::SeqCst)
    }

    /// Reserves it for a kill and the restart; false when another task has done so.
    pub(crate) fn take(&self) -> bool {
        !self.spared && self.client().is_some() && !self.taken.swap(true, Ordering::SeqCst)
    }

    pub(crate) fn give_back(&self) {
        self.taken.store(false, Ordering::SeqCst);
    }

    pub(crate) fn is_taken(&self) -> bool {
        self.taken.load(Ordering::SeqCst)
    }

    /// Kills the process with SIGKILL, by dropping it.
    pub(crate) fn kill(&self) {
        self.life.fetch_add(1, Ordering::SeqCst);
        *self.alive() = None;
    }

    /// Does what P24.8 forbids: copies the home of a stopped node, and restores that old
    /// state at the next call.
    pub(crate) fn roll_back(&self) -> std::io::Result<()> {
        let copy = self.home.with_extension("copy");
        if copy.exists() {
            std::fs::remove_dir_all(&self.home)?;
            files(&copy, &self.home)?;
            // With this mark the node would notice the copy, and refuse to start.
            return std::fs::remove_file(self.home.join("last-run"));
        }
        files(&self.home, &copy)
    }

    /// Sends SIGTERM; returns the exit code, or the reason why there is none.
    pub(crate) async fn terminate(&self) -> Result<i32, String> {
        self.life.fetch_add(1, Ordering::SeqCst);
        let Some(RunningProcess { mut process, .. }) = self.alive().take() else {
            return Err("it does not run".to_owned());
        };
        let stopped = tokio::task::spawn_blocking(move || process.stop(Signal::Terminate)).await;
        let status =
            stopped.map_err(|error| error.to_string())?.map_err(|error| format!("SIGTERM: {error}"))?;
        status.code().ok_or_else(|| format!("ended with {status}"))
    }

    fn alive(&self) -> std::sync::MutexGuard<'_, Option<RunningProcess>> {
        self.alive.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Copies a folder of files.
fn files(from: &Path, to: &Path) -> std::io::Result<()> {
    std::fs::create_dir(to)?;
    // A node refuses a home that other users can read.
    std::fs::set_permissions(to, std::fs::metadata(from)?.permissions())?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        std::fs::copy(entry.path(), to.join(entry.file_name()))?;
    }
    Ok(())
}

fn joined(lines: &Mutex<VecDeque<String>>) -> String {
    let lines = lines.lock().unwrap_or_else(PoisonError::into_inner);
    lines.iter().cloned().collect::<Vec<_>>().join(" | ")
}
