//! `hailmesh fleet`: many drivers behind one address.
//!
//! The fleet has a node of its own, a relay, whose API it serves. That node gossips for all cars, and riders reach them
//! at its port. Where only a public relay can reach them, each car keeps a reservation there instead.

mod cars;

use std::sync::Arc;

use hailmesh_account::{
    Account, AccountSetup, FIX_TTL_DEFAULT, Fleet, FleetRules, MapFiles, MemoryStorage, NODE_FOLDER,
    SharedMap, folder, open_fleet_journal,
};
use hailmesh_api::{Server, periods_json, profile_json};
use hailmesh_market::Role;
use hailmesh_node::config::{NetworkSettings, Settings};
use hailmesh_node::home::Home;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::status::is_far;
use hailmesh_node::{FleetNode, Multiaddr, NodeConfig, StartError, Store};
use prometheus_client::registry::Registry;
use tokio_util::sync::CancellationToken;

use self::cars::Cars;
use super::{NodeLaunch, follow_token, remove_api_file, setup};
use crate::cli::driver::ShiftArgs;
use crate::cli::fleet::FleetArgs;
use crate::cli::{DriverArgs, Global, RoleArg};
use crate::commands::{joined, offer, passphrase, settings};
use crate::exit::{Exit, Failure};
use crate::fleet_home;
use crate::homes::Homes;
use crate::output::{self, Output};

pub(in crate::commands) async fn run(
    global: &Global,
    homes: &Homes,
    args: FleetArgs,
    out: Output,
) -> Result<Exit, Failure> {
    if args.openapi {
        out.raw(hailmesh_api::fleet_openapi_json().as_bytes())?;
        return Ok(Exit::Ok);
    }
    let of_cars = DriverArgs { tariff: args.tariff, accept: args.accept, ..DriverArgs::default() };
    let shift = ShiftArgs { next_ride: args.next_ride, taximeter: args.taximeter, ..ShiftArgs::default() };
    let flags = settings::of_shift(settings::of_driver(settings::of_global(global), &of_cars)?, &shift);
    let mut launch = NodeLaunch::load(global, homes, RoleArg::Fleet, flags, out)?;
    launch.settings.driver.at = None;
    let depots = args.depot.iter().map(|depot| depot.point).collect();
    launch.run_fleet(FleetRules::new(args.pause_after.unwrap_or(FIX_TTL_DEFAULT), depots)).await
}

fn bad_config(error: String) -> Failure {
    Failure::new(Exit::BadConfig, error)
}

impl NodeLaunch<'_> {
    async fn run_fleet(mut self, rules: FleetRules) -> Result<Exit, Failure> {
        let mut signals = self.begin()?;
        let addr = self.api_addr()?;
        let addr =
            addr.ok_or_else(|| bad_config("a fleet needs its API: set api.enabled = true".to_owned()))?;
        self.settings.store.url.as_deref().map(fleet_home::check_store).transpose()?;
        if passphrase::given(self.global)?.is_some() {
            let refusal = bad_config("a fleet cannot encrypt the keys of its cars".to_owned());
            return Err(refusal.hint("give no passphrase, and keep the fleet's home on an encrypted disk"));
        }
        let joined = joined::read(self.homes, &self.settings, &self.loaded)?;
        let home =
            Home::open(self.homes.of(self.role)).map_err(|error| self.refused(&StartError::from(error)))?;
        let _lock = home.lock().map_err(|error| self.refused(&StartError::from(error)))?;
        fleet_home::claim(&home)?;
        let (identity, token_file) = (self.identity(&home)?, self.watch_token(&home)?);
        MapFiles::new(self.maps(&home)).check().await.map_err(bad_config)?;
        let map = Arc::new(SharedMap::new(MapFiles::new(self.maps(&home))));

        // A mistake in the defaults of the cars shows now, and not at the first car.
        let (mut usual, source) = (self.settings.clone(), |key: &str| self.loaded.source(key));
        let coop = joined.clone().map(|joined| joined::client(joined, &identity, &home));
        let documents = Arc::new(MemoryStorage::default());
        let reading = setup::read(Some(Role::Driver), documents, coop, map.clone(), &mut usual, source);
        let (new_car, warnings) = reading.await.map_err(bad_config)?;
        self.warn(&warnings);
        usual.check().map_err(|error| self.refused(&StartError::from(error)))?;

        let journal =
            open_fleet_journal(&self.settings, &home, &identity).await.map_err(|it| self.refused(&it))?;
        let store = journal.0.clone();
        let (node, own) = self.start_own_node(&home, &usual, &store, &map).await?;
        let owes_proofs = joined.is_none() && usual.market_config().is_ok_and(|config| config.pow_bits > 0);
        let (settings, loaded) = (self.settings.clone(), self.loaded.clone());
        let host = Cars { fleet: node, settings, loaded, said: Default::default(), joined, map, owes_proofs };
        let fleet = Fleet::start(&own, journal, Arc::new(host), rules).await.map_err(Failure::failed)?;
        let served = self.serve(&own, &home, Some(addr), Some(fleet.clone())).await;
        if let Ok(server) = &served {
            self.fleet_banner(&own, &fleet, &new_car, &home, server.as_ref()).await;
            crate::service::notify_ready();
            output::say("Ready.");
            tokio::select! {
                () = signals.next() => {}
                () = follow_token(&home, server.as_ref(), token_file) => {}
            }
            self.out
                .remark("stopping; open rides go on at the next start. Press Ctrl-C again to stop at once");
        }
        remove_api_file(&home);
        tokio::select! {
            () = async { fleet.stop().await; own.node().shutdown().await; store.close().await } => {}
            () = signals.next() => std::process::exit(Exit::Interrupted as i32),
        }
        if let Some(server) = served? {
            server.stop().await;
        }
        Ok(Exit::Ok)
    }

    async fn start_own_node(
        &self,
        fleet: &Home,
        usual: &Settings,
        journal: &Store,
        map: &Arc<SharedMap>,
    ) -> Result<(FleetNode, Account), Failure> {
        let mut settings = usual.clone();
        let bootstrap = usual.network.bootstrap_addrs().map_err(|error| bad_config(error.to_string()))?;
        let has_public_relay = bootstrap.iter().any(is_public);
        if has_public_relay
            && !["network.listen", "network.external"].iter().any(|key| self.loaded.is_said(key))
        {
            settings.network = NetworkSettings { listen: Vec::new(), mdns: false, ..settings.network };
        }
        // Riders who come through a public relay cannot dial a port in a private network.
        let has_port = move |own: &[Multiaddr]| {
            !has_public_relay || own.iter().any(|it| is_public(it) && !is_circuit(it))
        };
        let starting = async {
            let home = Home::open(fleet.dir().join(NODE_FOLDER))?;
            let identity = IdentityKey::load_or_create(&home, None)?;
            let config = NodeConfig {
                role: None,
                settings,
                home: Some(home),
                identity,
                registry: Registry::default(),
            };
            FleetNode::start(config, journal, has_port).await
        };
        let node = starting.await.map_err(|error| self.refused(&error))?;
        let mut setup = AccountSetup::default();
        setup.storage = Some(folder(fleet.dir()));
        setup.map = map.clone();
        let account = Account::start(node.node().clone(), setup, CancellationToken::new());
        Ok((node, account))
    }

    async fn fleet_banner(
        &self,
        own: &Account,
        fleet: &Fleet,
        new_car: &AccountSetup,
        home: &Home,
        server: Option<&Server>,
    ) {
        let (out, Ok(status)) = (self.out, own.node().status().await) else { return };
        out.remark(format!("hailmesh {} · fleet on network {}", status.version, status.network));
        out.remark(format!("home       {}", home.dir().display()));
        if let Some(coop) = &new_car.coop {
            out.remark(format!("co-op      {}", output::theirs(&coop.profile().name)));
        }
        status.addresses.iter().for_each(|address| out.remark(format!("listening  {address}")));
        server.into_iter().for_each(|server| out.remark(format!("api        {}", server.url())));
        let usual = new_car.offer.as_ref().filter(|_| !new_car.lacks_prices).map(|usual| {
            offer::in_force(&profile_json(usual), &periods_json(own, usual, hailmesh_account::now()))
        });
        out.remark(format!(
            "new cars   {}",
            usual.as_deref().unwrap_or("need prices of their own, or --tariff")
        ));
        let cars = fleet.cars();
        let in_service = cars.iter().filter(|car| car.is_in_service()).count();
        let failed = cars.iter().filter(|car| car.account().is_err()).count();
        let failed = if failed == 0 { String::new() } else { format!(", {failed} failed") };
        out.remark(format!("cars       {in_service} in service{failed}"));
        out.remark(match in_service {
            0 => "next       add a car with PUT /v1/cars/CAR, and send its position with PUT /v1/positions",
            _ => "next       each car is offered from its next position; `hailmesh status` lists the cars",
        });
    }
}

/// Whether an address is on the internet. Only a node there can be a relay.
fn is_public(address: &Multiaddr) -> bool {
    const LOCAL_DOMAINS: [&str; 5] = [".local", ".localhost", ".internal", ".lan", ".home.arpa"];
    let text = address.to_string();
    let host = text.split('/').nth(2).unwrap_or_default();
    is_far(address) && host.contains(['.', ':']) && !LOCAL_DOMAINS.iter().any(|domain| host.ends_with(domain))
}

fn is_circuit(address: &Multiaddr) -> bool {
    address.to_string().contains("/p2p-circuit")
}
