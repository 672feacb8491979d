//! `hailmesh store`: moves a home's journal, and settles what a home knows to be lost.

use hailmesh_node::config::Settings;
use hailmesh_node::home::Home;
use hailmesh_node::{ClearedStore, StartError};
use hailmesh_store::StoreUrl;
use serde_json::json;

use super::coop::copies;
use super::{backup, key, settings};
use crate::cli::store::{StoreAction, StoreArgs, StoreCommand};
use crate::cli::{Global, RoleArg};
use crate::exit::{Exit, Failure};
use crate::fleet_home;
use crate::homes::Homes;
use crate::output::Output;

pub(super) async fn run(
    global: &Global,
    homes: &Homes,
    args: &StoreArgs,
    out: Output,
) -> Result<Exit, Failure> {
    let action = match &args.command {
        StoreCommand::Stopped(action) => action,
        StoreCommand::Backup { dir } => {
            return backup::run(&homes.of(args.role.unwrap_or(RoleArg::Fleet)), dir, out).await;
        }
    };
    let home = key::existing(&homes.single(args.role)?)?;
    let settings = settings::load(global, homes, home.dir(), settings::of_global(global))?.settings;
    if home.dir().join(hailmesh_office::STORE_FILE).exists() {
        match action {
            StoreAction::Adopt => return copies::adopt(&home, out).await.map(|()| Exit::Ok),
            StoreAction::Forget => return copies::forget(&home, out).await.map(|()| Exit::Ok),
            StoreAction::Move { .. } | StoreAction::Clear => {}
        }
    }
    if fleet_home::is_fleet(home.dir()) {
        // The cars of a fleet of version 1 have homes of their own until its next start.
        let cars = hailmesh_account::car_homes(home.dir()).map_err(Failure::failed)?;
        if let StoreAction::Move { to } = action {
            if to != "home" {
                fleet_home::check_store(to)?;
            }
            if let Some(left) = cars.values().next() {
                let refusal =
                    Failure::failed(format!("{} is not in the fleet's journal yet", left.display()));
                return Err(refusal.hint("start the fleet once, or take the folder away if it is no car's"));
            }
        }
        // Each step is safe to repeat, so a command that has stopped at one car is simply run again.
        let _lock = home.lock().map_err(key::refused_home)?;
        for (car, dir) in cars {
            let of_car = async {
                let home = key::existing(&dir)?;
                run_in(global, &home, &settings, action, Output { quiet: true, ..out }).await
            };
            let named =
                |failure: Failure| Failure { message: format!("car {car}: {}", failure.message), ..failure };
            match of_car.await.map_err(named)? {
                Exit::Ok => {}
                failed => return Ok(failed),
            }
        }
    }
    run_in(global, &home, &settings, action, out).await
}

async fn run_in(
    global: &Global,
    home: &Home,
    settings: &Settings,
    action: &StoreAction,
    out: Output,
) -> Result<Exit, Failure> {
    let named: StoreUrl = settings.store_url(Some(home.dir())).parse().map_err(Failure::usage)?;
    let options = settings.store.options();
    match action {
        StoreAction::Move { to } => {
            let (url, identity) =
                (home.store_at(to).map_err(Failure::usage)?, key::load(global, home)?.public());
            let mut shown_tenths = None;
            let mut progress = |done: u64, total: u64| {
                if shown_tenths.replace(10 * done / total) != Some(10 * done / total) {
                    out.remark(format!("copied {done} of {total} agreements"));
                }
            };
            let cleared =
                home.move_store([&named, &url], &identity, options, &mut progress).await.map_err(refused)?;
            let exit = print(&cleared, out)?;
            let start =
                if to == "home" { "without --store or store.url" } else { "with that --store or store.url" };
            out.remark(format!("the journal is in {url}: from now on, start the node {start}"));
            Ok(exit)
        }
        StoreAction::Adopt => {
            home.adopt().map_err(refused)?;
            out.remark(
                "this data directory now counts as the original: delete the one that it was moved from",
            );
            Ok(Exit::Ok)
        }
        StoreAction::Clear => {
            let identity = key::load(global, home)?.public();
            let cleared = home.clear_earlier_stores(&named, &identity, options).await.map_err(refused)?;
            if cleared.is_empty() {
                out.remark("this home has no earlier store");
            }
            print(&cleared, out)
        }
        StoreAction::Forget => {
            home.forget_losses(&named).map_err(refused)?;
            out.remark("the next start gives up the rides and orders that it cannot find, and in a copy the open ones");
            Ok(Exit::Ok)
        }
    }
}

fn print(stores: &[ClearedStore], out: Output) -> Result<Exit, Failure> {
    if out.json {
        let items = stores.iter().map(|store| {
            let error = store.outcome.as_ref().err().map(ToString::to_string);
            json!({ "store": store.address, "cleared": error.is_none(), "error": error })
        });
        out.document(&json!({ "items": items.collect::<Vec<_>>() }))?;
    } else {
        for store in stores {
            out.line(match &store.outcome {
                Ok(()) => format!("{} is deleted: the home's store has its rides", store.address),
                Err(error) => format!("{} is not deleted: {error}", store.address),
            })?;
        }
    }
    Ok(if stores.iter().all(|store| store.outcome.is_ok()) { Exit::Ok } else { Exit::Failed })
}

fn refused(error: StartError) -> Failure {
    match error {
        StartError::Home(error) => key::refused_home(error),
        _ => Failure::failed(error),
    }
}
