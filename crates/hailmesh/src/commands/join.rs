//! `hailmesh join`: takes a co-op's profile and its map for all nodes of this user.

use hailmesh_account::Joined;
use hailmesh_sdk::joining;
use serde_json::json;

use crate::cli::member::JoinArgs;
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

pub(super) async fn run(homes: &Homes, args: &JoinArgs, out: Output) -> Result<Exit, Failure> {
    let Some(link) = &args.link else { return leave(homes, out) };
    let joined = joining::join(link, homes.shared(), |line| out.remark(line)).await;
    let joined = joined.map_err(|error| match error.hint {
        Some(hint) => Failure::failed(error.what).hint(hint),
        None => Failure::failed(error.what),
    })?;
    let profile = joined.profile();
    if out.json {
        out.document(
            &json!({ "name": profile.name, "number": profile.number, "network": profile.network.as_str() }),
        )?;
    } else {
        out.line(format!("you have joined {}", output::theirs(&profile.name)))?;
    }
    out.remark("next: start, or restart, `hailmesh app`, `hailmesh rider` or `hailmesh driver`");
    Ok(Exit::Ok)
}

fn leave(homes: &Homes, out: Output) -> Result<Exit, Failure> {
    let file = homes.shared().join(Joined::FILE);
    if !file.exists() {
        return Err(Failure::usage("you have joined no co-op"));
    }
    std::fs::remove_file(&file).map_err(|error| Failure::failed(format!("{}: {error}", file.display())))?;
    out.remark("you have left the co-op; a node that runs stays in it until it starts again");
    Ok(Exit::Ok)
}
