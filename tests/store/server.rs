//! A private Postgres server for a test.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs};

use hailmesh_tests::lines::Lines;
use hailmesh_tests::process::{DEADLINE, Process, Signal};
use sqlx::postgres::PgConnectOptions;
use sqlx::{ConnectOptions, Connection};
use tempfile::TempDir;

/// Address of a server to use instead of a private one.
const URL: &str = "HAILMESH_TEST_POSTGRES_URL";

/// A private server asks every client for this password.
pub(crate) const PASSWORD: &str = "open-sesame";

/// A server that is stopped, and its files removed, when this is dropped.
pub(crate) struct Server {
    pub(crate) url: String,
    private: Option<Private>,
}

struct Private {
    programs: PathBuf,
    folder: TempDir,
    owner: Option<(u32, u32)>,
    process: Option<Process>,
}

/// PgBouncer in front of a private server, with a pool for each of its modes. It is killed when
/// this is dropped.
pub(crate) struct Pooler {
    _process: Process,
    folder: PathBuf,
    port: u16,
}

impl Pooler {
    /// The address of the pool `session`, `transaction` or `statement`.
    pub(crate) fn url(&self, pool: &str) -> String {
        format!("postgres://hailmesh@localhost:{}/{pool}?host={}", self.port, self.folder.display())
    }
}

impl Server {
    /// The server that the environment names, or else a private one.
    pub(crate) async fn start() -> Self {
        match env::var(URL) {
            Ok(url) => Self { url, private: None },
            Err(_) => Self::private().await,
        }
    }

    /// A server that a test can stop and start.
    pub(crate) async fn private() -> Self {
        let mut private = Private::new().unwrap_or_else(|reason| panic!("no Postgres server: {reason}"));
        private.run();
        let mut server = Self { url: private.url(), private: Some(private) };
        server.wait().await;
        server
    }

    /// A pooler on a socket beside that of a private server.
    pub(crate) fn pooler(&self, round_robin: bool) -> Pooler {
        let path = env::var_os("PATH").unwrap_or_default();
        let folders = env::split_paths(&path).chain(["/usr/sbin".into()]);
        let program = folders.map(|folder| folder.join("pgbouncer")).find(|program| program.exists());
        let (private, program) = self.private.as_ref().zip(program).expect("a private server, and pgbouncer");
        let (folder, round_robin) = (private.folder.path(), u16::from(round_robin));
        let (place, port) = (folder.display(), 6_432 + round_robin);
        let pool = |mode| {
            format!(
                "{mode} = host={place} dbname=postgres user=hailmesh password={PASSWORD} pool_mode={mode}\n"
            )
        };
        let settings = format!(
            "[databases]\n{}[pgbouncer]\nunix_socket_dir = {place}\nlisten_port = {port}\nauth_type = any\n\
             server_round_robin = {round_robin}\n",
            ["session", "transaction", "statement"].map(pool).concat()
        );
        fs::write(folder.join("pgbouncer.ini"), settings).expect("written");
        let mut command = private.command(program);
        command.arg("pgbouncer.ini").stderr(Stdio::piped());
        let mut process = Process::spawn(&mut command).expect("it can be run");
        let log = Lines::of(process.stderr());
        let is_up = log.wait(|line| line.contains("process up"));
        is_up.unwrap_or_else(|why| panic!("pgbouncer has not started: {why}\n{}", log.text()));
        Pooler { _process: process, folder: folder.to_owned(), port }
    }

    /// Kills a private server.
    pub(crate) fn crash(&mut self) {
        if let Some(private) = &mut self.private {
            private.stop(Signal::Quit);
        }
    }

    /// Starts a private server again on the same files.
    pub(crate) async fn restart(&mut self) {
        if let Some(private) = &mut self.private {
            private.run();
            self.wait().await;
        }
    }

    async fn wait(&mut self) {
        let options: PgConnectOptions = self.url.parse().expect("an address");
        let deadline = Instant::now() + DEADLINE;
        loop {
            match options.clone().disable_statement_logging().connect().await {
                Ok(connection) => return connection.close().await.expect("closed"),
                Err(error) => {
                    let private = self.private.as_mut().expect("only our own server is waited for");
                    let ended = private.process.as_mut().map(Process::exited);
                    assert!(ended == Some(None), "the server ended: {ended:?}\n{}", private.log());
                    assert!(Instant::now() < deadline, "no server: {error}\n{}", private.log());
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            }
        }
    }
}

impl Private {
    fn new() -> Result<Self, String> {
        let programs = programs().ok_or_else(|| {
            format!("no initdb and postgres in PATH or /usr/lib/postgresql/*/bin, and no {URL}")
        })?;
        let owner = owner()?;
        // A short path, because the name of a socket may have only about a hundred bytes.
        let folder =
            tempfile::Builder::new().prefix("hm-pg-").tempdir_in("/tmp").map_err(|e| e.to_string())?;
        let private = Self { programs, folder, owner, process: None };
        if let Some((user, group)) = owner {
            std::os::unix::fs::chown(private.folder.path(), Some(user), Some(group))
                .map_err(|e| e.to_string())?;
        }
        fs::write(private.folder.path().join("password"), PASSWORD).map_err(|e| e.to_string())?;
        let made = private
            .command("initdb")
            .args([
                "--auth=scram-sha-256",
                "--pwfile=password",
                "--username=hailmesh",
                "--encoding=UTF8",
                "--no-locale",
                "--no-sync",
                "-D",
            ])
            .arg(private.files())
            .output()
            .map_err(|error| format!("initdb cannot be run: {error}"))?;
        assert!(made.status.success(), "initdb: {}", String::from_utf8_lossy(&made.stderr));
        Ok(private)
    }

    fn files(&self) -> PathBuf {
        self.folder.path().join("files")
    }

    fn url(&self) -> String {
        format!("postgres://hailmesh:{PASSWORD}@localhost/postgres?host={}", self.folder.path().display())
    }

    fn log(&self) -> String {
        fs::read_to_string(self.folder.path().join("log")).unwrap_or_default()
    }

    /// A program of the server, or one with a full path. Postgres refuses to run as root. If the machine supports
    /// it, the server gets a signal when its test is killed.
    fn command(&self, name: impl AsRef<Path>) -> Command {
        let program = self.programs.join(name);
        let mut command = match self.owner {
            Some((user, group)) => {
                let mut command = Command::new("setpriv");
                command.args([format!("--reuid={user}"), format!("--regid={group}")]);
                command.args(["--clear-groups", "--pdeathsig", "INT"]).arg(program);
                command
            }
            None => Command::new(program),
        };
        command.current_dir(self.folder.path()).stdin(Stdio::null()).env_remove("PGDATA");
        command
    }

    fn run(&mut self) {
        let log = fs::File::options()
            .create(true)
            .append(true)
            .open(self.folder.path().join("log"))
            .expect("a log");
        let mut command = self.command("postgres");
        command.arg("-D").arg(self.files()).arg("-k").arg(self.folder.path());
        command.args(["-c", "listen_addresses=", "-c", "max_connections=40", "-c", "shared_buffers=16MB"]);
        command.stdout(Stdio::null()).stderr(log);
        self.process = Some(Process::spawn(&mut command).expect("postgres can be run"));
    }

    fn stop(&mut self, signal: Signal) {
        if let Some(mut process) = self.process.take() {
            // A server that does not stop is killed when `process` is dropped.
            process.stop(signal).ok();
        }
    }
}

impl Drop for Private {
    fn drop(&mut self) {
        self.stop(Signal::Interrupt);
    }
}

/// The folder with `initdb` and `postgres`.
pub(crate) fn programs() -> Option<PathBuf> {
    let has_both = |folder: &Path| folder.join("initdb").exists() && folder.join("postgres").exists();
    let in_path = env::var_os("PATH").map_or_default(|path| env::split_paths(&path).collect::<Vec<_>>());
    let mut installed: Vec<PathBuf> = fs::read_dir("/usr/lib/postgresql")
        .map_or_default(|entries| entries.flatten().map(|entry| entry.path().join("bin")).collect());
    installed.sort();
    in_path.into_iter().chain(installed.into_iter().rev()).find(|folder| has_both(folder))
}

/// The user of the server: this one, or another when this one is root.
fn owner() -> Result<Option<(u32, u32)>, String> {
    let number = |args: &[&str]| {
        let output = Command::new("id").args(args).output().ok().filter(|output| output.status.success())?;
        String::from_utf8(output.stdout).ok()?.trim().parse::<u32>().ok()
    };
    if number(&["-u"]) != Some(0) {
        return Ok(None);
    }
    if Command::new("setpriv").arg("--version").output().is_err() {
        return Err("it does not run as root, and there is no setpriv to run it as another user".to_owned());
    }
    let user = |name: &str| number(&["-u", name]).zip(number(&["-g", name]));
    user("postgres")
        .or_else(|| user("nobody"))
        .map(Some)
        .ok_or_else(|| "no user postgres or nobody".to_owned())
}
