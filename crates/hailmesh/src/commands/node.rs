//! `hailmesh driver`, `rider`, `relay` and `fleet`: run a node until a signal comes.

mod desk;
pub(super) mod fleet;
mod gpsd;
mod setup;
mod siblings;
mod terminal;
mod token;
mod track;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use figment::value::Dict;
use futures::future::OptionFuture;
use hailmesh_account::{Account, Fleet, MapFiles, folder};
use hailmesh_api::{ApiConfig, PublicAddress, ServeError, Server, periods_json, profile_json};
use hailmesh_market::{Action, Role, SideState};
use hailmesh_node::config::{FEES, Loaded, REQUIRED_PRICES, Settings};
use hailmesh_node::home::{Existing, Home, HomeLock, write_private};
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::{Finding, Node, NodeConfig, NodeHandle, StartError, StartOptions};
use hailmesh_office::{DESK_FOLDER, DeskService};
use hailmesh_rt::FileWatch;
use hailmesh_site::Site;
use hailmesh_types::Place;
use hailmesh_wire::RideState;
use prometheus_client::registry::Registry;
use tokio_util::sync::CancellationToken;

use self::desk::DeskLaunch;
use self::token::{follow_token, token_of};
use super::health::{Monitor, Subjects};
pub(super) use super::joined::Hosted;
use super::ride_words::{called, state};
use super::{heading, joined, links, offer, passphrase, settings, site};
use crate::cli::driver::ShiftArgs;
use crate::cli::web::WebArgs;
use crate::cli::{DriverArgs, Global, RiderArgs, RoleArg};
use crate::client::ApiFile;
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};
use crate::signals::Signals;
use crate::telemetry;
use crate::track::Track;

/// How often a relay on a full disk tries to write api.json.
const API_FILE_RETRY_DELAY: Duration = Duration::from_secs(1);

pub(super) async fn driver(
    global: &Global,
    homes: &Homes,
    args: &DriverArgs,
    shift: ShiftArgs,
    opens_app: bool,
    out: Output,
) -> Result<Exit, Failure> {
    let known = args.at.map(|at| at.point);
    let track = args.route.as_deref().map(|path| Track::read(path, args.speed, known)).transpose()?;
    let mut args = args.clone();
    if let (None, Some(track)) = (args.at, &track) {
        args.at = Some(Place { point: track.start(), sure: true });
    }
    for remark in track.iter().flat_map(Track::remarks) {
        out.remark(format!("track      {remark}"));
    }
    let flags = settings::of_shift(settings::of_driver(settings::of_global(global), &args)?, &shift);
    let mut launch = NodeLaunch::load(global, homes, RoleArg::Driver, flags, out)?;
    if opens_app && !launch.loaded.is_said("driver.accept") {
        // A user is at this machine.
        launch.settings.driver.accept = "ask".to_owned();
    }
    if shift.gpsd.is_some() {
        launch.settings.driver.at = None;
    }
    NodeLaunch { track, shift, opens_app, ..launch }.run(WebArgs::default(), None).await
}

pub(super) async fn rider(
    global: &Global,
    homes: &Homes,
    args: &RiderArgs,
    opens_app: bool,
    out: Output,
) -> Result<Exit, Failure> {
    let flags = settings::of_rider(settings::of_global(global), args);
    let launch = NodeLaunch::load(global, homes, RoleArg::Rider, flags, out)?;
    NodeLaunch { opens_app, ..launch }.run(WebArgs::default(), None).await
}

pub(super) async fn relay(
    global: &Global,
    homes: &Homes,
    web: WebArgs,
    out: Output,
) -> Result<Exit, Failure> {
    NodeLaunch::load(global, homes, RoleArg::Relay, settings::of_global(global), out)?.run(web, None).await
}

/// Runs a relay that serves the office of a co-op.
pub(super) async fn office(
    global: &Global,
    homes: &Homes,
    web: WebArgs,
    hosted: Hosted,
    out: Output,
) -> Result<Exit, Failure> {
    NodeLaunch::load(global, homes, RoleArg::Relay, settings::of_global(global), out)?
        .run(web, Some(hosted))
        .await
}

/// A node that is about to start.
struct NodeLaunch<'a> {
    global: &'a Global,
    homes: &'a Homes,
    out: Output,
    role: RoleArg,
    settings: Settings,
    loaded: Loaded,
    /// Whether a part of the offer is that of the last run.
    keeps_offer: bool,
    track: Option<Track>,
    shift: ShiftArgs,
    /// Whether the node opens in a browser once it runs.
    opens_app: bool,
}

impl<'a> NodeLaunch<'a> {
    /// Reads the configuration of a role's home.
    fn load(
        global: &'a Global,
        homes: &'a Homes,
        role: RoleArg,
        flags: Dict,
        out: Output,
    ) -> Result<Self, Failure> {
        let loaded = settings::load(global, homes, &homes.of(role), flags)?;
        let (settings, shift) = (loaded.settings.clone(), ShiftArgs::default());
        Ok(Self {
            global,
            homes,
            out,
            role,
            settings,
            loaded,
            keeps_offer: false,
            track: None,
            shift,
            opens_app: false,
        })
    }

    /// Starts the log, and catches signals.
    fn begin(&mut self) -> Result<Signals, Failure> {
        let json_logs = self.settings.log.format == "json";
        // The lines below tell users the same as the log, which shows only warnings unless
        // a level is set.
        let level =
            if !self.loaded.is_said("log.level") && !json_logs { "warn" } else { &self.settings.log.level };
        telemetry::start(level, json_logs)?;
        // The log in JSON tells the same, and other lines would break it.
        self.out.quiet |= json_logs;
        // From here on signals are caught: one that comes during the start ends the node
        // after it.
        let signals = Signals::new()?;
        self.warn(self.loaded.warnings());
        Ok(signals)
    }

    async fn run(mut self, web: WebArgs, hosted: Option<Hosted>) -> Result<Exit, Failure> {
        let (mut signals, dir) = (self.begin()?, &self.homes.of(self.role));
        if crate::fleet_home::is_fleet(dir) {
            let refusal = Failure::new(Exit::BadConfig, format!("{} is the home of a fleet", dir.display()));
            return Err(
                refusal.hint("run `hailmesh fleet` there, or give this node its own home with --home DIR")
            );
        }
        let api_addr = self.api_addr()?;
        let joined = match &hosted {
            Some(hosted) => hosted.apply(&mut self.settings, &self.loaded).map(|()| None)?,
            None => joined::read(self.homes, &self.settings, &self.loaded)?,
        };
        let home = Home::open(dir).map_err(|error| self.refused(&StartError::from(error)))?;
        let (identity, token_file) = (self.identity(&home)?, self.watch_token(&home)?);
        let coop = joined.map(|joined| joined::client(joined, &identity, &home));
        let site = site::open(web, home.dir(), &identity).await?;
        if site.is_some() && self.role == RoleArg::Relay {
            // Drivers' phones start with these prices.
            let is_unsaid = |name: &&str| !self.loaded.is_said(&format!("driver.tariff.{name}"));
            let kept = Vec::from_iter(REQUIRED_PRICES.into_iter().filter(is_unsaid).chain(FEES));
            self.settings
                .driver
                .tariff
                .new_tariff(&kept)
                .map_err(|why| Failure::new(Exit::BadConfig, why))?;
        }
        self.settings.network.external.extend(site.iter().map(|site| site.socket().to_string()));
        let role = match self.role {
            RoleArg::Driver => Some(Role::Driver),
            RoleArg::Rider => Some(Role::Rider),
            RoleArg::Relay | RoleArg::Fleet => None,
        };
        let map = Arc::new(MapFiles::new(self.maps(&home)));
        if role.is_some() {
            map.check().await.map_err(|error| Failure::new(Exit::BadConfig, error))?;
        }
        let source = |key: &str| self.loaded.source(key);
        let reading = setup::read(role, folder(home.dir()), coop, map, &mut self.settings, source);
        let (setup, warnings) = reading.await.map_err(|error| Failure::new(Exit::BadConfig, error))?;
        self.warn(&warnings);
        self.keeps_offer = setup.saved_offer.as_ref().is_some_and(|saved| !saved.changed().is_empty());
        let desk = hosted.as_ref().zip(site.as_ref());
        let desk = desk.map(|(it, site)| DeskService::new(it.office.clone(), site.local())).transpose()?;
        let mut registry = Registry::default();
        let mut monitor = (self.role == RoleArg::Relay).then(|| {
            let profile =
                hosted.as_ref().map(|it| it.profile.clone()).or_else(|| Some(setup.coop.as_ref()?.watch()));
            let subjects = Subjects {
                home: home.dir().to_owned(),
                office: hosted.as_ref().map(|hosted| hosted.office.clone()),
                desk: desk.clone(),
                certificate: site.as_ref().and_then(Site::certificate),
                profile: profile.filter(|_| site.is_some()),
                maps: self.maps(&home),
            };
            Monitor::new(subjects, &mut registry)
        });
        let lock_without_room = self.lock_without_room(&home)?;
        let config = NodeConfig {
            role,
            settings: self.settings.clone(),
            home: lock_without_room.is_none().then(|| home.clone()),
            identity,
            registry,
        };
        let mut options = StartOptions::default();
        setup.prepare_start(&mut options);
        // A driver in the app goes online with a button. A current ride goes on.
        let is_on_shift = !self.opens_app && !options.is_offline;
        // A car with a new heading takes no ride before its goal is found.
        let has_new_heading = self.shift.heading.heading.is_some();
        options.is_offline = !is_on_shift || has_new_heading;
        let starting = Node::start_with_options(config, options, |_| {});
        let (node, mut task) = starting.await.map_err(|error| self.refused(&error))?;
        let events = node.updates(Some(0));
        let account = Account::start(node.clone(), setup, CancellationToken::new());
        // The API must know the searches of the last run from its first answer on.
        account.orders().await;
        let preparing = async {
            let server = self.serve(&account, &home, api_addr, None).await?;
            let heading = self.begin_shift(&account, is_on_shift && has_new_heading).await;
            Ok((server, heading.inspect_err(|_| remove_api_file(&home))?))
        };
        let (server, heading) = match preparing.await {
            Ok(prepared) => prepared,
            Err(failure) => {
                // The user has asked for the API or a heading, so the node must not run without it.
                node.shutdown().await;
                let _ = task.await;
                return Err(failure);
            }
        };
        let desk_routes = desk.as_ref().map_or_default(DeskService::routes);
        let starting = desk.map(|desk| {
            let (settings, home) = (self.settings.clone(), home.dir().join(DESK_FOLDER));
            DeskLaunch { desk, relay: node.clone(), settings, home }.start()
        });
        let stop_desk = OptionFuture::from(OptionFuture::from(starting).await);
        if let Some(monitor) = &mut monitor {
            monitor.check(&node, server.as_ref()).await;
        }
        self.banner(&account, server.as_ref(), &home, heading).await;
        let site = site.map(|site| {
            let maps = self.maps(&home);
            let site =
                site.with_certifier(hosted.as_ref().map(|hosted| site::certifier(hosted.office.clone())));
            let hosted = hosted.map(|hosted| (hosted.profile, (hosted.routes)(node.clone())));
            let of_coop = hosted.or_else(|| Some((account.coop()?.watch(), axum::Router::new())));
            let root = of_coop.as_ref().map(|(profile, _)| profile.borrow().signer);
            site::banner(&site, root, maps.iter().any(|map| map.exists()), self.out);
            let site = match of_coop {
                Some((profile, office)) => site.of_coop(profile, office.merge(desk_routes)),
                None => site,
            };
            let site = match &monitor {
                Some(monitor) => site.with_readiness(monitor.readiness()),
                None => site,
            };
            let mut settings = self.settings.clone();
            let missing =
                hailmesh_account::missing_prices(&settings.driver.tariff, |key| self.loaded.is_said(key));
            settings.driver.tariff.example = missing.is_empty();
            tokio::spawn(site.serve(node.clone(), settings, maps))
        });
        let url = server.as_ref().map(Server::url);
        let teller = tokio::spawn(terminal::tell(node.clone(), events, home.clone(), url, self.out));
        let drive = self.track.map(|track| tokio::spawn(track::drive(node.clone(), track)));
        let gpsd = self.shift.gpsd.map(|address| tokio::spawn(gpsd::follow(node.clone(), address, self.out)));
        if self.settings.network.mdns {
            let network = self.settings.network.name.clone();
            tokio::spawn(siblings::connect(node.clone(), network, dir.to_owned(), self.homes.candidates()));
        }
        crate::service::notify_ready();
        output::say("Ready.");
        if let Some(link) =
            server.as_ref().filter(|_| self.opens_app).and_then(|server| server.sign_in_link().ok())
        {
            links::open(&link, self.out);
        }
        let ended = tokio::select! {
            ended = &mut task => Some(ended),
            () = signals.next() => None,
            () = follow_token(&home, server.as_ref(), token_file) => None,
            Some(()) = OptionFuture::from(monitor.map(|monitor| monitor.run(&node, server.as_ref()))) => None,
        };
        for task in drive.into_iter().chain(gpsd).chain(site) {
            task.abort();
        }
        let result = match ended {
            Some(ended) => ended,
            None => {
                warn_of_rides(&node, self.out).await;
                self.out.remark("stopping; press Ctrl-C again to stop at once");
                tokio::select! {
                    result = async { stop_desk.await; node.shutdown().await; task.await } => result,
                    () = signals.next() => {
                        remove_api_file(&home);
                        std::process::exit(Exit::Interrupted as i32);
                    }
                }
            }
        };
        remove_api_file(&home);
        account.closing().cancel();
        if let Some(server) = server {
            server.stop().await;
        }
        // The event stream ends with the node; this prints the remaining events.
        let _ = tokio::time::timeout(Duration::from_secs(1), teller).await;
        match result {
            Ok(Ok(())) => Ok(Exit::Ok),
            Ok(Err(error)) => Err(Failure::failed(error)),
            Err(error) => Err(Failure::failed(format!("the node ended: {error}"))),
        }
    }

    /// Applies a driver's flags to its running node, and returns its heading in words.
    async fn begin_shift(&self, account: &Account, goes_online: bool) -> Result<Option<String>, Failure> {
        if self.shift.gpsd.is_some() {
            account.node().execute(Action::LosePosition).await.map_err(Failure::failed)?;
        }
        let heading = heading::at_start(account, self.homes, &self.shift.heading, self.out).await?;
        let is_over = heading.is_none() && self.shift.heading.then_offline;
        if let Some(offer) = account.offer().filter(|_| goes_online && !is_over) {
            account.node().execute(Action::GoOnline(offer)).await.map_err(Failure::failed)?;
        }
        Ok(heading)
    }

    fn warn(&self, warnings: &[String]) {
        for warning in warnings {
            if self.settings.log.format == "json" {
                tracing::warn!("{warning}");
            } else {
                self.out.remark(format!("warning: {warning}"));
            }
        }
    }

    /// A relay promises nothing, so on a full disk it runs without its journal. It then holds the lock of its home
    /// here, in place of the node.
    fn lock_without_room(&self, home: &Home) -> Result<Option<HomeLock>, Failure> {
        let has_own_journal = self.role == RoleArg::Relay && self.settings.store.url.is_none();
        if !has_own_journal || hailmesh_store::room_beside(&home.store()).is_ok() {
            return Ok(None);
        }
        let lock = home.lock().map_err(|error| self.refused(&StartError::from(error)))?;
        self.warn(&[
            "the disk is full: until its next start the relay keeps peers and bans in memory".to_owned()
        ]);
        Ok(Some(lock))
    }

    fn identity(&self, home: &Home) -> Result<IdentityKey, Failure> {
        let passphrase = passphrase::needed(self.global, home)?;
        IdentityKey::load_or_create(home, passphrase).map_err(|error| self.refused(&StartError::from(error)))
    }

    fn watch_token(&self, home: &Home) -> Result<FileWatch, Failure> {
        FileWatch::new(self.settings.api.enabled.then(|| home.api_token()).as_slice())
            .map_err(|error| Failure::failed(format!("{}: {error}", home.api_token().display())))
    }

    /// The address of the API; none when it is switched off.
    fn api_addr(&self) -> Result<Option<SocketAddr>, Failure> {
        if !self.settings.api.enabled {
            return Ok(None);
        }
        let text = &self.settings.api.addr;
        let addr: SocketAddr = text.parse().map_err(|_| {
            Failure::new(
                Exit::BadConfig,
                format!("api.addr = {text:?}: expected IP:PORT such as 127.0.0.1:0"),
            )
        })?;
        // This check comes before the node starts or writes anything.
        if addr.ip().is_loopback() {
            Ok(Some(addr))
        } else {
            Err(Failure::new(Exit::BadConfig, ServeError::NotLoopback(addr)))
        }
    }

    /// Where a map may be; the first one counts.
    fn maps(&self, home: &Home) -> Vec<PathBuf> {
        match &self.settings.app.map {
            Some(map) => vec![map.into()],
            None => vec![home.map(), self.homes.map()],
        }
    }

    /// Where phones open the app.
    fn public_address(&self) -> Result<Option<PublicAddress>, Failure> {
        let app = &self.settings.app;
        let certificate = match (&app.cert, &app.key) {
            (Some(chain), Some(key)) => Some((chain.into(), key.into())),
            (None, None) => None,
            _ => return Err(Failure::new(Exit::BadConfig, "app.cert and app.key belong together: set both")),
        };
        match &app.url {
            Some(url) => Ok(Some(PublicAddress { url: url.clone(), certificate })),
            None if certificate.is_some() => {
                Err(Failure::new(Exit::BadConfig, "app.cert needs app.url, the address of the certificate"))
            }
            None => Ok(None),
        }
    }

    async fn serve(
        &self,
        account: &Account,
        home: &Home,
        addr: Option<SocketAddr>,
        fleet: Option<Fleet>,
    ) -> Result<Option<Server>, Failure> {
        let Some(addr) = addr else { return Ok(None) };
        // The token comes before the server: a program that finds api.json needs it.
        let token = token_of(home)
            .map_err(|error| Failure::failed(format!("{}: {error}", home.api_token().display())))?;
        let config = ApiConfig {
            addr,
            allow_hosts: self.settings.api.allow_hosts.clone(),
            allow_origins: self.settings.api.allow_origins.clone(),
            rider: self.settings.rider.clone(),
            maps: self.maps(home),
            outside: self.public_address()?,
            fleet: fleet.map(|fleet| (fleet, crate::statement_workbook::write as _)),
            ..ApiConfig::new(token)
        };
        let server = Server::start(account.clone(), config).await.map_err(Failure::failed)?;
        let node = account.node();
        match write_api_file(node, home, server.url()).await {
            Err(_) if self.role == RoleArg::Relay && hailmesh_store::room_beside(&home.store()).is_err() => {
                tokio::spawn(write_api_file_when_possible(node.clone(), home.clone(), server.url()));
            }
            written => written?,
        }
        Ok(Some(server))
    }

    async fn banner(&self, account: &Account, server: Option<&Server>, home: &Home, heading: Option<String>) {
        let node = account.node();
        let coop = account.coop();
        let Ok(status) = node.status().await else { return };
        let out = self.out;
        out.remark(format!(
            "hailmesh {} · {} on network {}",
            status.version,
            self.role.name(),
            status.network
        ));
        out.remark(format!("home       {}", home.dir().display()));
        if let Some(coop) = coop {
            let more = if server.is_some() { "; `hailmesh member` says more" } else { "" };
            out.remark(format!("co-op      {}{more}", output::theirs(&coop.profile().name)));
        }
        out.remark(format!("peer id    {}", status.peer_id));
        // The addresses that other nodes get; `status` shows all.
        for address in &status.addresses {
            out.remark(format!("listening  {address}"));
        }
        if let Some(server) = server {
            out.remark(format!("api        {}", server.url()));
        }
        if let (Some(_), Some(url)) = (server, &self.settings.app.url) {
            let by = if self.settings.app.cert.is_some() { "" } else { ", which a proxy of yours passes on" };
            out.remark(format!("phones     {url}{by}"));
        }
        if let Some(note) = &status.transport_note {
            out.remark(format!("note       {note}"));
        }
        // Problems that arise later are reported as they happen, and finding peers takes a
        // moment.
        let lasting = |found: &&Finding| matches!(found.name, "reach" | "position");
        for found in status.findings.iter().filter(lasting) {
            out.remark(format!("note       {found}"));
        }
        if account.lacks_prices() {
            out.remark("offer      none, until you choose your prices");
        } else if let Some(profile) = account.offer() {
            let mut periods = periods_json(account, &profile, hailmesh_account::now());
            periods.taximeter |= node.preferences().await.is_ok_and(|chosen| chosen.taximeter);
            out.remark(format!("offer      {}", offer::in_force(&profile_json(&profile), &periods)));
            if self.keeps_offer {
                out.remark("           what you have not changed is as before the restart");
            }
        }
        account.period_zone().into_iter().for_each(|zone| out.remark(format!("time zone  {zone}")));
        heading.into_iter().for_each(|heading| out.remark(format!("heading    {heading}")));
        // After a restart during a ride the user sees its state.
        let steps = terminal::open_rides(node).await;
        for (ride, next) in &steps {
            out.remark(format!("ride       {} is {}", called(&ride.summary), state(&ride.summary)));
            out.remark(format!("next       {next}"));
        }
        if !steps.is_empty() {
            return;
        }
        match self.role {
            _ if self.opens_app => {}
            RoleArg::Driver if server.is_none() && coop.is_some_and(|coop| !coop.has_pass()) => {
                out.remark("next       wait for the clerk if you have applied; `hailmesh enrol` needs api.enabled = true");
            }
            RoleArg::Rider => {
                out.remark("next       hailmesh app, or hailmesh ride request --from LAT,LON --to LAT,LON");
            }
            RoleArg::Driver if coop.is_some_and(|coop| !coop.has_pass()) => {
                out.remark("next       hailmesh enrol --name NAME --licence NUMBER --plate PLATE");
            }
            RoleArg::Driver if account.lacks_prices() => {
                out.remark(format!("next       {}", offer::CHOOSE_PRICES))
            }
            RoleArg::Driver
                if node.status().await.is_ok_and(|it| it.snapshot.state == SideState::Offline) =>
            {
                out.remark("next       your shift has ended; to begin the next, run `hailmesh offer --accept auto` (or ask)");
            }
            RoleArg::Driver if self.shift.gpsd.is_some() => {
                out.remark("next       wait for the receiver's fix")
            }
            RoleArg::Driver if self.settings.driver.at.is_none() => {
                out.remark("next       hailmesh here LAT,LON, for example hailmesh here 40.7580,-73.9855");
            }
            RoleArg::Driver => out.remark("next       wait for a rider; `hailmesh status` says how it goes"),
            RoleArg::Relay if !self.settings.network.issuers.is_empty() => {}
            RoleArg::Relay | RoleArg::Fleet => {
                out.remark("next       run `hailmesh invite` to connect others")
            }
        }
    }

    /// A failed start, with a hint.
    fn refused(&self, error: &StartError) -> Failure {
        let exit = match error.exit_code() {
            6 => Exit::AlreadyRunning,
            7 => Exit::BadConfig,
            _ => Exit::Failed,
        };
        let failure = Failure::new(exit, error);
        match exit {
            Exit::AlreadyRunning if self.homes.is_named() => {
                failure.hint("give a second node on this machine its own home with --home DIR")
            }
            Exit::AlreadyRunning => failure.hint(format!(
                "a {} runs here already; give a second one its own home with --home DIR",
                self.role.name()
            )),
            _ => failure,
        }
    }
}

/// The other side of an agreed ride counts on this node.
async fn warn_of_rides(node: &NodeHandle, out: Output) {
    let agreed = [RideState::Firm, RideState::EnRoute, RideState::Arrived, RideState::InProgress];
    let mut rides = node.rides().await.unwrap_or_default();
    rides.retain(|ride| agreed.contains(&ride.state));
    for ride in rides {
        let other = ride.role.other();
        let name = ride.name.unwrap_or_default();
        out.remark(format!(
            "ride {name} stays agreed, and the {other} counts on you: start this node again soon"
        ));
    }
}

/// Writes api.json: the address of the API, and the identity of the node.
async fn write_api_file(node: &NodeHandle, home: &Home, url: String) -> Result<(), Failure> {
    let status = node.status().await.map_err(Failure::failed)?;
    let file = ApiFile {
        url,
        pid: std::process::id(),
        peer_id: status.peer_id.to_string(),
        listen: status.listen.iter().map(ToString::to_string).collect(),
    };
    let path = home.api_json();
    let failed = |error: &dyn std::fmt::Display| Failure::failed(format!("{}: {error}", path.display()));
    let json = serde_json::to_string(&file).map_err(|error| failed(&error))?;
    write_private(&path, format!("{json}\n").as_bytes(), Existing::Replace).map_err(|error| failed(&error))
}

async fn write_api_file_when_possible(node: NodeHandle, home: Home, url: String) {
    while write_api_file(&node, &home, url.clone()).await.is_err() {
        tokio::time::sleep(API_FILE_RETRY_DELAY).await;
    }
}

/// Removes api.json, which says that a node runs here. The token stays for the next start.
fn remove_api_file(home: &Home) {
    let path = home.api_json();
    if let Err(error) = std::fs::remove_file(&path)
        && error.kind() != std::io::ErrorKind::NotFound
    {
        tracing::warn!(path = %path.display(), %error, "not removed");
    }
}
