//! A relay in a process of its own, so that its cost can be measured and another release can take its place.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use hailmesh_demo::slow_link::SlowLink;
use hailmesh_types::PublicKey;
use tempfile::TempDir;
use tokio::time::{Instant, sleep};

use crate::client::Client;
use crate::exit::Failure;

/// The name of the network. Only `main` asks for proofs of work.
pub(super) const NETWORK: &str = "town";
const START_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A running relay, which is killed when this value is dropped.
pub(super) struct Relay {
    /// Where phones dial. A relay serves only at a public address, and a name counts as one.
    pub(super) address: String,
    command: Command,
    process: Child,
    home: TempDir,
    _link: Option<SlowLink>,
}

impl Relay {
    /// Starts a relay at `own`. It names all others, past their slow links.
    pub(super) async fn start(
        program: &Path,
        link: Option<SlowLink>,
        own: SocketAddr,
        all: &[SocketAddr],
    ) -> Result<Self, Failure> {
        link.iter().for_each(|link| link.leads_to(own));
        let address = format!("/dns4/localhost/tcp/{}", link.as_ref().map_or(own, SlowLink::at).port());
        let tcp = |at: &SocketAddr| format!("/ip4/{}/tcp/{}", at.ip(), at.port());
        let home = tempfile::tempdir().map_err(Failure::failed)?;
        let mut command = Command::new(program);
        // The user's settings must not lead this relay into a real network.
        for (name, _) in
            std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("HAILMESH_"))
        {
            command.env_remove(name);
        }
        command.args(["relay", "--quiet", "--no-mdns", "--network", NETWORK, "--api", "127.0.0.1:0"]);
        command
            .args(["--listen", &tcp(&own), "--external", &address])
            .arg("--home")
            .arg(home.path().join(NETWORK));
        command.args(
            all.iter()
                .filter(|other| **other != own)
                .flat_map(|other| ["--bootstrap".to_owned(), tcp(other)]),
        );
        let process = spawn(&mut command)?;
        let mut relay = Self { address, command, process, home, _link: link };
        relay.client().await?;
        Ok(relay)
    }

    /// Kills the relay, and starts it again so that it forwards the revocations of `issuer`.
    pub(super) fn restart(&mut self, issuer: PublicKey) -> Result<(), Failure> {
        self.kill();
        self.process = spawn(self.command.env("HAILMESH_NETWORK__ISSUERS", issuer.to_string()))?;
        Ok(())
    }

    pub(super) fn process_id(&self) -> u32 {
        self.process.id()
    }

    pub(super) async fn metrics(&mut self) -> Result<String, Failure> {
        let bytes = self.client().await?.file_at("/metrics", "*/*", START_TIMEOUT).await?;
        String::from_utf8(bytes).map_err(Failure::failed)
    }

    async fn client(&mut self) -> Result<Client, Failure> {
        let deadline = Instant::now() + START_TIMEOUT;
        loop {
            if let Ok(Some(status)) = self.process.try_wait() {
                return Err(Failure::failed(format!("a relay has ended ({status})")));
            }
            match Client::open(&self.home.path().join(NETWORK)).await {
                Err(_) if Instant::now() < deadline => sleep(POLL_INTERVAL).await,
                opened => return Ok(opened?.0),
            }
        }
    }

    fn kill(&mut self) {
        let _had_ended = self.process.kill();
        let _status = self.process.wait();
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.kill();
    }
}

fn spawn(command: &mut Command) -> Result<Child, Failure> {
    let spawned = command.stdin(Stdio::null()).stdout(Stdio::null()).spawn();
    spawned.map_err(|error| {
        Failure::failed(format!("cannot start {}: {error}", command.get_program().display()))
    })
}

/// A port for each relay. It is held until that relay starts, so that no connection takes it.
pub(super) fn hold_ports(count: u8) -> std::io::Result<Vec<TcpListener>> {
    (0..count).map(|_| TcpListener::bind((Ipv4Addr::LOCALHOST, 0))).collect()
}
