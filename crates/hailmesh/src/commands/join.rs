//! `hailmesh join`: takes a co-op's profile and its map for all nodes of this user.

use std::path::Path;

use hailmesh_account::{Joined, OfficeTransport as _, folder};
use hailmesh_coop::{Link, MAP_PATH, NEWS_PATH, News};
use hailmesh_node::home::Home;
use hailmesh_types::{FileLimit, Hash};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use crate::cli::member::JoinArgs;
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::office_client::{OfficeClient, cause};
use crate::output::{self, Output};

/// The largest map that is downloaded.
const MAP_FILE_LIMIT: FileLimit = FileLimit::mib(1_024);

pub(super) async fn run(homes: &Homes, args: &JoinArgs, out: Output) -> Result<Exit, Failure> {
    let Some(link) = &args.link else { return leave(homes, out) };
    let news = news(link).await?;
    // Nothing is written for a profile that is refused.
    let known =
        Joined::read(folder(homes.shared())).ok().flatten().filter(|it| it.sealed().signer == link.root);
    let profile = news.profile.accept(&link.root, known.as_ref().map(Joined::profile));
    let profile =
        profile.map_err(|error| Failure::failed(error).hint("check the link, or tell the co-op's staff"))?;
    Home::open(homes.shared()).map_err(Failure::failed)?;
    if let Some(map) = profile.map {
        download(&format!("{}{MAP_PATH}", link.url), map.file, &homes.map(), out).await?;
    }
    Joined::join(folder(homes.shared()), &link.root, news.profile).map_err(Failure::failed)?;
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

async fn news(link: &Link) -> Result<News, Failure> {
    let answer = OfficeClient.call(format!("{}{NEWS_PATH}", link.url), None).await;
    let (status, bytes) =
        answer.map_err(|why| Failure::failed(format!("{} cannot be reached: {why}", link.url)))?;
    // P28: from this status on, the office is busy or in trouble.
    if status >= 429 {
        let why = format!("{} cannot answer now (status {status})", link.url);
        return Err(Failure::failed(why).hint("try again later; if it lasts, tell the co-op"));
    }
    serde_json::from_slice(&bytes)
        .map_err(|_| Failure::failed(format!("{} is not the office of a co-op", link.url)))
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

pub(super) async fn hash_of(path: &Path) -> std::io::Result<Hash> {
    let (mut file, mut hasher, mut piece) =
        (tokio::fs::File::open(path).await?, Sha256::new(), vec![0; 1 << 16]);
    while let read @ 1.. = file.read(&mut piece).await? {
        hasher.update(&piece[..read]);
    }
    Ok(Hash::from_bytes(hasher.finalize().into()))
}

/// Gets the map unless it is there. Another one is kept beside it.
async fn download(url: &str, hash: Hash, target: &Path, out: Output) -> Result<(), Failure> {
    let present = hash_of(target).await.ok();
    if present == Some(hash) {
        return Ok(());
    }
    out.remark("downloading the map");
    let part = target.with_added_extension("part");
    let fetch = async {
        let mut answer = OfficeClient::send(url, None).await?.error_for_status().map_err(cause)?;
        let (mut file, mut size) = (tokio::fs::File::create(&part).await?, 0);
        while let Some(piece) = answer.chunk().await.map_err(cause)? {
            size += piece.len() as u64;
            MAP_FILE_LIMIT.check(size)?;
            file.write_all(&piece).await?;
        }
        file.flush().await?;
        file.sync_all().await?;
        if hash_of(&part).await? != hash {
            return Err("it is not the one that the profile names".into());
        }
        if present.is_some() {
            let kept = target.with_added_extension("before");
            tokio::fs::rename(target, &kept).await?;
            out.remark(format!("the map that you had is {}", kept.display()));
        }
        Ok::<(), Box<dyn std::error::Error>>(tokio::fs::rename(&part, target).await?)
    };
    fetch.await.map_err(|error| {
        let _gone = std::fs::remove_file(&part);
        Failure::failed(format!("the co-op's map: {error}"))
    })
}
