//! `hailmesh coop`: the office of a co-op, whose files are in the relay's home.

mod backup;
mod complaints;
pub(super) mod copies;
mod desk;
mod maps;
mod members;
mod profile;
mod report;
mod serve;
mod staff;

use std::path::{Path, PathBuf};

use hailmesh_node::config::Settings;
use hailmesh_office::{Office, OfficeError};
use serde_json::json;

pub(super) use self::maps::{Maps, prepare_import};
use super::settings;
use crate::cli::coop::CoopCommand;
use crate::cli::{Global, RoleArg};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::Output;

pub(super) async fn run(
    global: &Global,
    homes: &Homes,
    action: CoopCommand,
    out: Output,
) -> Result<Exit, Failure> {
    let office = open(homes.of(RoleArg::Relay));
    match action {
        CoopCommand::Init(args) => profile::init(global, homes, args, out).await?,
        CoopCommand::Sign(args) => profile::sign(global, homes, &office.await?, &args, out).await?,
        CoopCommand::Serve(args) => return serve::run(global, homes, office.await?, args, out).await,
        CoopCommand::Staff { new } => staff::token(&office.await?, new, out).await?,
        CoopCommand::Clerk(action) => staff::clerk(&office.await?, action, out).await?,
        CoopCommand::Audit(args) => staff::audit(&office.await?, &args, out).await?,
        CoopCommand::Poster { out: file } => poster(&office.await?, file.as_deref(), out)?,
        CoopCommand::Members => members::list(&office.await?, out).await?,
        CoopCommand::Approve { code, papers } => {
            members::approve(&office.await?, &code, &papers, out).await?
        }
        CoopCommand::Decline { code } => members::decline(&office.await?, &code, out).await?,
        CoopCommand::Renew { member, papers } => {
            members::renew(&office.await?, &member, &papers, out).await?
        }
        CoopCommand::Revoke { member, unknown, reason } => {
            members::revoke(&office.await?, &member, unknown, &reason.unwrap_or_default(), out).await?;
        }
        CoopCommand::Erase(args) => members::erase(&office.await?, &args.member, out).await?,
        CoopCommand::ClosedComplaints(args) => complaints::closed(&office.await?, args.page, out).await?,
        CoopCommand::Complaints { close: None } => complaints::list(&office.await?, out).await?,
        CoopCommand::Complaints { close: Some(id) } => complaints::close(&office.await?, id, out).await?,
        CoopCommand::Backup(args) => {
            backup::run(&office.await?, &Maps::of(global, homes)?, &args, out).await?
        }
        CoopCommand::Desk(args) => {
            return desk::run(&office.await?, &homes.of(RoleArg::Relay), args.action, out).await;
        }
        CoopCommand::Report { files } => return report::run(&office.await?, &files, out).await,
    }
    Ok(Exit::Ok)
}

fn relay_settings(global: &Global, homes: &Homes) -> Result<Settings, Failure> {
    Ok(settings::load(global, homes, &homes.of(RoleArg::Relay), settings::of_global(global))?.settings)
}

fn poster(office: &Office, file: Option<&Path>, out: Output) -> Result<(), Failure> {
    let (html, link) = (office.poster(), office.link().to_string());
    let Some(file) = file else {
        return if out.json {
            out.document(&json!({ "link": link, "html": html }))
        } else {
            out.raw(html.as_bytes())
        };
    };
    crate::output::file::write(file, html.as_bytes())?;
    if out.json {
        return out.document(&json!({ "link": link, "file": file.to_string_lossy() }));
    }
    out.line(format!("wrote {}: open it in a browser, and print it", file.display()))
}

/// Opens the office of a home, or says where the co-op of this machine is.
async fn open(home: PathBuf) -> Result<Office, Failure> {
    match Office::open(home).await {
        Ok(office) => Ok(office.acting_as(&staff::actor())),
        Err(ref error @ OfficeError::Missing(ref home)) => {
            let usual = "`hailmesh coop init` founds one; --home names another folder";
            Err(Failure::failed(error).hint(crate::service::coop_hint(home).as_deref().unwrap_or(usual)))
        }
        Err(error) => Err(error.into()),
    }
}
