//! Joins a co-op over HTTPS, for embedded nodes and the command line. These items may change in any release.

use std::error::Error as _;
use std::path::Path;
use std::sync::LazyLock;
use std::time::Duration;

use futures::future::BoxFuture;
use hailmesh_account::{HttpAnswer, Joined, OfficeTransport, folder};
use hailmesh_coop::{ANSWER_BYTES_MAX, Link, MAP_PATH, NEWS_PATH, News};
use hailmesh_node::home::{Home, HomeError, MAP_FILE};
use hailmesh_types::{FileLimit, Hash};
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

/// The largest map that is downloaded.
const MAP_FILE_LIMIT: FileLimit = FileLimit::mib(1_024);
/// How long a connection may take to open, or stay silent.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// Trusts the root certificates of the system, or those that `SSL_CERT_FILE` names.
#[derive(Debug, Clone, Copy)]
pub struct OfficeClient;

impl OfficeClient {
    fn build(is_plain: bool) -> Result<reqwest::Client, String> {
        let builder = reqwest::Client::builder().connect_timeout(IDLE_TIMEOUT).read_timeout(IDLE_TIMEOUT);
        // A kept connection would belong to the runtime of its first caller.
        let builder = builder.redirect(reqwest::redirect::Policy::none()).pool_max_idle_per_host(0);
        // Plain HTTP is for this machine only, which may have no root certificates.
        if is_plain { builder.no_proxy().tls_certs_only([]) } else { builder }.build().map_err(cause)
    }

    /// Sends a request, and returns once the response headers have arrived.
    async fn send(url: &str, body: Option<String>) -> Result<reqwest::Response, String> {
        // A client loads the root certificates, and a fleet has thousands of callers.
        static PLAIN: LazyLock<Result<reqwest::Client, String>> = LazyLock::new(|| OfficeClient::build(true));
        static SECURE: LazyLock<Result<reqwest::Client, String>> =
            LazyLock::new(|| OfficeClient::build(false));
        let client = if url.starts_with("http:") { PLAIN.clone() } else { SECURE.clone() }?;
        body.map_or_else(|| client.get(url), |body| client.post(url).body(body)).send().await.map_err(cause)
    }
}

/// The root cause of an error, which is the most specific message.
pub fn cause(error: reqwest::Error) -> String {
    std::iter::successors(error.source(), |error| (*error).source())
        .last()
        .map_or_else(|| error.to_string(), ToString::to_string)
}

impl OfficeTransport for OfficeClient {
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer> {
        Box::pin(async move {
            let (mut answer, mut bytes) = (Self::send(&url, body).await?, Vec::new());
            while let Some(piece) = answer.chunk().await.map_err(cause)? {
                bytes.extend_from_slice(&piece);
                if bytes.len() > ANSWER_BYTES_MAX {
                    return Err("its answer is too long".to_owned());
                }
            }
            Ok((answer.status().as_u16(), bytes))
        })
    }

    fn is_browser(&self) -> bool {
        false
    }
}

/// Why a co-op was not joined, and what to do.
#[derive(Debug)]
#[non_exhaustive]
pub struct JoinError {
    pub what: String,
    pub hint: Option<&'static str>,
}

fn failed(what: impl ToString) -> JoinError {
    JoinError { what: what.to_string(), hint: None }
}

/// Stores a co-op's profile and map in a folder. `remark` gets lines about the download.
pub async fn join(link: &Link, dir: &Path, remark: impl Fn(&str)) -> Result<Joined, JoinError> {
    let news = news(link).await?;
    // Nothing is written for a profile that is refused.
    let profile = news.profile.accept(&link.root, known(link, dir).as_ref().map(Joined::profile));
    let hint = Some("check the link, or tell the co-op's staff");
    let profile = profile.map_err(|error| JoinError { hint, ..failed(error) })?;
    match Home::open(dir) {
        // The folder above a user's homes may be open to others: a profile and a map are public.
        Ok(_) | Err(HomeError::Loose { .. }) => {}
        Err(error) => return Err(failed(error)),
    }
    if let Some(map) = profile.map {
        download(&format!("{}{MAP_PATH}", link.url), map.file, &dir.join(MAP_FILE), remark).await?;
    }
    Joined::join(folder(dir), &link.root, news.profile).map_err(failed)
}

/// The link's co-op, if the folder has joined it.
pub(crate) fn known(link: &Link, dir: &Path) -> Option<Joined> {
    Joined::read(folder(dir)).ok().flatten().filter(|it| it.sealed().signer == link.root)
}

async fn news(link: &Link) -> Result<News, JoinError> {
    let answer = OfficeClient.call(format!("{}{NEWS_PATH}", link.url), None).await;
    let (status, bytes) = answer.map_err(|why| failed(format!("{} cannot be reached: {why}", link.url)))?;
    // P28: from this status on, the office is busy or in trouble.
    if status >= 429 {
        let why = format!("{} cannot answer now (status {status})", link.url);
        return Err(JoinError { what: why, hint: Some("try again later; if it lasts, tell the co-op") });
    }
    serde_json::from_slice(&bytes).map_err(|_| failed(format!("{} is not the office of a co-op", link.url)))
}

/// The SHA-256 of a file.
pub async fn hash_of(path: &Path) -> std::io::Result<Hash> {
    let (mut file, mut hasher, mut piece) =
        (tokio::fs::File::open(path).await?, Sha256::new(), vec![0; 1 << 16]);
    while let read @ 1.. = file.read(&mut piece).await? {
        hasher.update(&piece[..read]);
    }
    Ok(Hash::from_bytes(hasher.finalize().into()))
}

/// Gets the map unless it is there. Another one is kept beside it.
async fn download(url: &str, hash: Hash, target: &Path, remark: impl Fn(&str)) -> Result<(), JoinError> {
    let present = hash_of(target).await.ok();
    if present == Some(hash) {
        return Ok(());
    }
    remark("downloading the map");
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
            remark(&format!("the map that you had is {}", kept.display()));
        }
        Ok::<(), Box<dyn std::error::Error + Send + Sync>>(tokio::fs::rename(&part, target).await?)
    };
    fetch.await.map_err(|error| {
        let _gone = std::fs::remove_file(&part);
        failed(format!("the co-op's map: {error}"))
    })
}
