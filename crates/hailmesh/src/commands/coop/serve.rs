//! `hailmesh coop serve`: a relay with the site, the office and its desk.

use std::path::Path;
use std::time::Duration;

use hailmesh_coop::{Profile, Sealed};
use hailmesh_node::{NodeError, NodeHandle};
use hailmesh_office::{Office, now, site_relay};
use hailmesh_site::Link;
use tokio::sync::watch;

use super::{Maps, relay_settings};
use crate::cli::coop::ServeArgs;
use crate::cli::web::WebArgs;
use crate::cli::{Global, RoleArg};
use crate::commands::node::{self, Hosted};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::Output;

/// How often the relay looks for what staff and terminal commands have changed.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(super) async fn run(
    global: &Global,
    homes: &Homes,
    office: Office,
    args: ServeArgs,
    out: Output,
) -> Result<Exit, Failure> {
    let (sealed, profile, maps) =
        (office.news(now()).await?.profile, office.profile(), Maps::of(global, homes)?);
    super::backup::remember_service_recipient(&office);
    let map = maps.keep(&profile).await?;
    check_pack(&profile, &map).await?;
    let zone_misfit = maps.zone_misfit(&homes.of(RoleArg::Relay), &profile).await;
    let link = site_of(&profile.url).map_err(|why| Failure::new(Exit::BadConfig, format!("url: {why}")))?;
    let ServeArgs { web_cert, web_key, web_acme, web_acme_root, web_bundle, web_no_redirect, web_push } =
        args;
    let web = WebArgs {
        web: Some(link),
        web_cert,
        web_key,
        web_acme,
        web_acme_root,
        web_bundle,
        web_no_redirect,
        web_push,
    };
    let (newest, receiver) = watch::channel(sealed);
    let (url, maps) = (profile.url.clone(), vec![map.clone()]);
    // A log in JSON takes no other lines.
    let has_banner = relay_settings(global, homes)?.log.format != "json";
    let hosted_office = office.clone();
    let routes = Box::new(move |node| {
        if has_banner {
            out.remark(format!("poster     {url}/poster"));
            out.remark(format!("staff      {url}/staff; `hailmesh coop clerk link NAME` signs a clerk in"));
            if let Ok(zone) = office.time_zone_name() {
                out.remark(format!(
                    "desk       books in the time zone {zone}; time_zone in coop.toml sets it"
                ));
            }
        }
        if let Some(why) = &zone_misfit {
            tracing::warn!("the desk refuses times of day and bookings from the app: {why}");
        }
        tokio::spawn(follow(office.clone(), node, newest));
        hailmesh_office::routes(office, maps)
    });
    node::office(
        global,
        homes,
        web,
        Hosted { office: hosted_office, profile: receiver, listen: listen(&profile), map, routes },
        out,
    )
    .await
}

/// The site at the address of a profile.
pub(super) fn site_of(url: &str) -> Result<Link, String> {
    if url.trim_end_matches('/').ends_with(":0") {
        return Err("expected a port from 1 to 65535, since the link must last".to_owned());
    }
    url.parse()
}

/// Phones would refuse another pack than that of the profile.
async fn check_pack(profile: &Profile, map: &Path) -> Result<(), Failure> {
    if profile.map.is_none() || Some(hailmesh_office::map_hashes(map).await?) == profile.map {
        return Ok(());
    }
    let why = format!("this release packs {} otherwise than profile {} says", map.display(), profile.number);
    Err(Failure::new(Exit::BadConfig, why).hint("sign it again: `hailmesh coop sign --root-key FILE`"))
}

/// Where this machine must listen for native nodes: on the ports that the profile gives for the site's host, or
/// else for the first host that it names.
pub(super) fn listen(profile: &Profile) -> Vec<String> {
    let site = site_relay(&profile.url);
    let native: Vec<(&str, &str)> =
        profile.relays_for(false).filter_map(|relay| host_and_transport(relay)).collect();
    let own = host_and_transport(&site).filter(|(own, _)| native.iter().any(|(host, _)| host == own));
    let Some((own, _)) = own.or(native.first().copied()) else { return Vec::new() };
    let interfaces: &[&str] = match own {
        "localhost" | "127.0.0.1" => &["/ip4/127.0.0.1"],
        "::1" => &["/ip6/::1"],
        _ => &["/ip4/0.0.0.0", "/ip6/::"],
    };
    let first =
        |kind: &str| native.iter().find(|(host, transport)| *host == own && transport.starts_with(kind));
    let transports = ["tcp/", "udp/"].into_iter().filter_map(first);
    transports
        .flat_map(|(_, transport)| interfaces.iter().map(move |ip| format!("{ip}/{transport}")))
        .collect()
}

/// `HOST` and `tcp/4001` of `/dns/HOST/tcp/4001/p2p/ID`.
fn host_and_transport(address: &str) -> Option<(&str, &str)> {
    let (_, rest) = address.split("/p2p/").next()?.strip_prefix('/')?.split_once('/')?;
    rest.split_once('/')
}

/// Gives the site and the node each new profile and revocation, until the node ends.
async fn follow(office: Office, node: NodeHandle, newest: watch::Sender<Sealed<Profile>>) {
    let (mut told, mut is_failing) = (None, false);
    loop {
        match office.news(now()).await {
            Ok(news) if told.as_ref() == Some(&news) => is_failing = false,
            Ok(news) => {
                newest
                    .send_if_modified(|known| std::mem::replace(known, news.profile.clone()) != news.profile);
                match office.inform(&node, &news).await {
                    Ok(()) => told = Some(news),
                    Err(NodeError::Stopped) => return,
                    // The node's own store has failed, which it reports itself.
                    Err(_) => {}
                }
            }
            Err(error) if !std::mem::replace(&mut is_failing, true) => {
                tracing::error!(%error, "the relay gets no revocations");
            }
            Err(_) => {}
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
