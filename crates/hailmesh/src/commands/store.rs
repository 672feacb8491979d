//! `hailmesh store`: what a change of the store has left behind.

use hailmesh_node::StartError;
use hailmesh_node::home::Home;
use hailmesh_store::Options;
use serde_json::json;

use super::key;
use crate::cli::Global;
use crate::cli::store::{StoreAction, StoreArgs};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::Output;

pub(super) async fn run(
    global: &Global,
    homes: &Homes,
    args: &StoreArgs,
    out: Output,
) -> Result<Exit, Failure> {
    let home = key::existing(&homes.single(args.role)?)?;
    match args.action {
        StoreAction::Clear => clear(global, &home, out).await,
        StoreAction::Forget => {
            home.forget_missing_stores().map_err(refused)?;
            out.remark("the next start gives up each earlier store that it cannot read");
            Ok(Exit::Ok)
        }
    }
}

async fn clear(global: &Global, home: &Home, out: Output) -> Result<Exit, Failure> {
    let identity = key::load(global, home)?.public();
    let stores = home.clear_copied_orders(&identity, Options::default()).await.map_err(refused)?;
    if out.json {
        let items = stores.iter().map(|store| {
            let error = store.outcome.as_ref().err().map(ToString::to_string);
            json!({ "store": store.address, "cleared": store.outcome == Ok(true), "error": error })
        });
        out.document(&json!({ "items": items.collect::<Vec<_>>() }))?;
    } else if stores.is_empty() {
        out.line("no earlier store has a copy of the orders")?;
    } else {
        for store in &stores {
            out.line(match &store.outcome {
                Ok(true) => format!("{}: its orders and its feed are deleted", store.address),
                Ok(false) => {
                    format!("{}: left alone, because it is gone or a node has used it since", store.address)
                }
                Err(error) => format!("{}: not cleared: {error}", store.address),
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
