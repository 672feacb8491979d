//! The client of a running node.

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures::TryStreamExt as _;
use hailmesh_api::schemas::{CheckJson, DiagnosticsJson, EventJson, LaggedJson, NodeJson, Problem, RideJson};
use hailmesh_api::{Code, Token};
use hailmesh_market::RideId;
use hailmesh_node::home::{Home, SMALL_FILE_LIMIT, read_within};
use hailmesh_types::{Role, plain_text};
use reqwest::header;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sse_stream::{Sse, SseByteStream};

use crate::cli::RoleArg;
use crate::exit::{Exit, Failure};
use crate::fleet_home;
use crate::homes::{Homes, InFleet};
use crate::output::Output;

/// Timeout of answers that the node does not delay on purpose.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

/// The file `api.json` of a home.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiFile {
    /// Address of the API.
    pub url: String,
    /// Id of the node's process.
    pub pid: u32,
    /// libp2p peer id.
    pub peer_id: String,
    /// Multiaddresses the node listens on.
    pub listen: Vec<String>,
}

/// The API of one node.
#[derive(Debug, Clone)]
pub struct Client {
    home: PathBuf,
    file: ApiFile,
    token: Token,
    http: reqwest::Client,
    /// The car of a fleet whose routes take the place of the node's.
    car: Option<String>,
    is_fleet: bool,
}

/// Which node a command uses when several run.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Pick {
    /// Prefers a rider; for commands of riders and those that change nothing.
    Rider,
    /// Prefers a driver; for commands of drivers.
    Driver,
    /// Fails when several run.
    Only,
}

/// All running nodes of these homes, riders first. A command that works in a fleet gets the car that it names, or the
/// fleet if no other node runs.
///
/// # Errors
/// Code 3 when none runs, 5 when one refuses the token, 2 when `--car` is missing or has no fleet.
pub(crate) async fn running(homes: &Homes) -> Result<Vec<(Client, NodeJson)>, Failure> {
    let fleet = homes.of(RoleArg::Fleet);
    let found = match homes.in_fleet() {
        InFleet::Nothing => return running_candidates(homes).await,
        InFleet::Car(car) => return Ok(vec![open_car(&fleet, car).await?]),
        InFleet::Whole | InFleet::UnnamedCar => match running_candidates(homes).await {
            Err(failure) if failure.exit == Exit::Unreachable && !homes.is_named() => {
                let opened = Client::open(&fleet).await;
                vec![opened.map_err(|own| if own.exit == Exit::Unreachable { failure } else { own })?]
            }
            found => found?,
        },
    };
    if *homes.in_fleet() == InFleet::UnnamedCar && found.iter().any(|(client, _)| client.is_fleet) {
        return Err(Failure::usage("in a fleet this command is for one car: add --car NAME")
            .hint("`hailmesh status` lists the cars, and `hailmesh ride list` their rides"));
    }
    Ok(found)
}

/// A car of the fleet that runs in a home, and the car's status.
async fn open_car(home: &Path, car: &str) -> Result<(Client, NodeJson), Failure> {
    match Client::open(home).await {
        Ok((fleet, _)) if fleet.is_fleet => Client { car: Some(car.to_owned()), ..fleet }.with_status().await,
        Err(failure) if fleet_home::is_fleet(home) => Err(failure),
        _ => Err(Failure::usage(format!(
            "--car names a car of a fleet, and {} is no fleet's home",
            home.display()
        ))
        .hint("leave --car out, or name the fleet's home with --home")),
    }
}

async fn running_candidates(homes: &Homes) -> Result<Vec<(Client, NodeJson)>, Failure> {
    let candidates = homes.candidates();
    let mut running = Vec::new();
    let mut refused = None;
    for home in &candidates {
        let opened = match Client::from_home(home) {
            Ok(client) => client.with_status().await,
            // No node has started in this home.
            Err(failure) if failure.exit == Exit::Unreachable && !homes.is_named() => continue,
            Err(failure) => Err(failure),
        };
        match opened {
            Ok(found) => running.push(found),
            Err(failure) if homes.is_named() => return Err(failure),
            Err(failure) => refused = Some(failure),
        }
    }
    if running.is_empty() {
        return Err(refused.unwrap_or_else(|| nothing_runs(&candidates)));
    }
    Ok(running)
}

/// Finds the node for a command.
///
/// # Errors
/// Code 3 when none runs, 5 when it refuses the token, 2 when several run and the command
/// does not name one.
pub(crate) async fn find(homes: &Homes, pick: Pick, out: Output) -> Result<Client, Failure> {
    let mut running = running(homes).await?;
    if matches!(pick, Pick::Driver) {
        running.sort_by_key(|(_, node)| node.role() != Some(Role::Driver));
    }
    if running.len() > 1 {
        let list: Vec<String> = running
            .iter()
            .map(|(client, node)| format!("--home {} ({})", client.home.display(), node.role))
            .collect();
        if !matches!(pick, Pick::Rider | Pick::Driver) {
            return Err(Failure::usage(format!(
                "{} nodes run here: choose one with {}",
                list.len(),
                list.join(" or ")
            )));
        }
        out.remark(format!(
            "{} nodes run here; this command uses the {}. For another one add {}",
            list.len(),
            running[0].1.role,
            list[1..].join(", ")
        ));
    }
    Ok(running.swap_remove(0).0)
}

/// Whether a process holds this home.
fn is_locked(home: &Path) -> bool {
    Home::open(home).and_then(|home| home.running()).is_ok_and(|pid| pid.is_some())
}

fn nothing_runs(candidates: &[PathBuf]) -> Failure {
    let places: Vec<String> = candidates.iter().map(|home| home.display().to_string()).collect();
    let usual =
        "start one with `hailmesh rider` or `hailmesh driver --at LAT,LON`, or name its home with --home";
    Failure::new(Exit::Unreachable, format!("no node runs in {}", places.join(", ")))
        .hint(crate::service::node_hint(candidates).as_deref().unwrap_or(usual))
}

impl Client {
    /// The node that runs in a home, and its status.
    ///
    /// # Errors
    /// Code 3 when none runs there, 5 when it refuses the token.
    pub async fn open(home: &Path) -> Result<(Self, NodeJson), Failure> {
        Self::from_home(home)?.with_status().await
    }

    async fn with_status(self) -> Result<(Self, NodeJson), Failure> {
        match self.get::<NodeJson>("/v1/node").await {
            Ok(node) => Ok((Self { is_fleet: node.role == RoleArg::Fleet.name(), ..self }, node)),
            // A killed node left the file, and another program uses its port now.
            Err(failure) if failure.exit == Exit::Unauthorised && !is_locked(&self.home) => {
                Err(self.gone("another program has taken its port"))
            }
            Err(failure) => Err(failure),
        }
    }

    fn from_home(home: &Path) -> Result<Self, Failure> {
        let gone = || nothing_runs(&[home.to_owned()]);
        let path = home.join("api.json");
        let text = match read_within(&path, SMALL_FILE_LIMIT) {
            Ok(text) => text,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Err(gone()),
            Err(error) => {
                return Err(Failure::new(Exit::Unreachable, format!("{}: {error}", path.display())));
            }
        };
        let file: ApiFile = serde_json::from_slice(&text)
            .map_err(|error| Failure::new(Exit::Unreachable, format!("{}: {error}", path.display())))?;
        let path = home.join("api-token");
        let token = read_within(&path, SMALL_FILE_LIMIT)
            .map_err(|error| Failure::new(Exit::Unauthorised, format!("{}: {error}", path.display())))?;
        let token = Token::parse(&plain_text(&token).unwrap_or_default())
            .map_err(|error| Failure::new(Exit::Unauthorised, format!("{}: {error}", path.display())))?;
        // A proxy from the environment must see neither the token nor the positions.
        let http = reqwest::Client::builder()
            .no_proxy()
            // The API has no TLS, and a machine may have no root certificates.
            .tls_certs_only([])
            .connect_timeout(Duration::from_secs(3))
            .build()
            .map_err(|error| Failure::failed(format!("http client: {error}")))?;
        Ok(Self { home: home.to_owned(), file, token, http, car: None, is_fleet: false })
    }

    /// Whether this is the API of a whole fleet, and not that of a node or a car.
    pub(crate) const fn is_fleet(&self) -> bool {
        self.is_fleet
    }

    fn url(&self, path: &str) -> String {
        match self.car.as_ref().zip(path.strip_prefix("/v1/")) {
            Some((car, rest)) => format!("{}/v1/cars/{car}/{rest}", self.file.url),
            None => format!("{}{path}", self.file.url),
        }
    }

    /// The home of the node.
    #[must_use]
    pub fn home(&self) -> &Path {
        &self.home
    }

    /// The content of `api.json`.
    #[must_use]
    pub const fn file(&self) -> &ApiFile {
        &self.file
    }

    fn gone(&self, why: &str) -> Failure {
        let (home, pid) = (self.home.display(), self.file.pid);
        Failure::new(Exit::Unreachable, format!("the node of {home} (process {pid}) does not answer: {why}"))
            .hint("it may have been killed: start it again, and it continues its rides")
    }

    /// A failure with the names of rides instead of their ids, as far as they have any.
    pub async fn named(&self, mut failure: Failure) -> Failure {
        let words: Vec<String> = failure.message.split([' ', ':']).map(str::to_owned).collect();
        for word in words {
            let Ok(id) = word.parse::<RideId>() else { continue };
            if let Ok(Some(ride)) = self.find_ride(id).await
                && let Some(name) = ride.summary.name
            {
                failure.message = failure.message.replace(&word, &name);
            }
        }
        failure
    }

    /// A ride; none when the node does not know it.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn find_ride(&self, ride: RideId) -> Result<Option<RideJson>, Failure> {
        let request = self.request(reqwest::Method::GET, &format!("/v1/rides/{ride}"));
        let response = self.send(request).await?;
        match response.status().as_u16() {
            200 => {
                response.json().await.map(Some).map_err(|error| self.gone(&error.without_url().to_string()))
            }
            404 => Ok(None),
            _ => Err(refusal(response).await.failure),
        }
    }

    pub(crate) fn request(&self, method: reqwest::Method, path: &str) -> reqwest::RequestBuilder {
        self.http.request(method, self.url(path)).bearer_auth(self.token.expose()).timeout(REQUEST_TIMEOUT)
    }

    async fn send(&self, request: reqwest::RequestBuilder) -> Result<reqwest::Response, Failure> {
        request.send().await.map_err(|error| {
            if error.is_connect() {
                self.gone("it does not listen")
            } else if error.is_timeout() {
                self.gone("its answer takes too long")
            } else {
                self.gone(&error.without_url().to_string())
            }
        })
    }

    async fn answer<T: DeserializeOwned>(&self, request: reqwest::RequestBuilder) -> Result<T, Failure> {
        self.coded_answer(request).await.map_err(|refused| refused.failure)
    }

    /// The answer to a request, or a failure by whose code the caller can decide.
    pub(crate) async fn coded_answer<T: DeserializeOwned>(
        &self,
        request: reqwest::RequestBuilder,
    ) -> Result<T, CodedFailure> {
        let response = self.send(request).await?;
        if !response.status().is_success() {
            let mut refused = refusal(response).await;
            if refused.code == "unknown_ride" {
                refused.failure = self.too_late(&refused.failure.message).await.unwrap_or(refused.failure);
            }
            return Err(refused);
        }
        let bytes = response.bytes().await.map_err(|error| self.gone(&error.without_url().to_string()))?;
        Ok(serde_json::from_slice(&bytes)
            .map_err(|error| Failure::failed(format!("answer of the node: {error}")))?)
    }

    /// The true reason why a node does not know the ride of an action, if it still has the record of that ride.
    async fn too_late(&self, refusal: &str) -> Option<Failure> {
        let id = refusal.split(' ').find_map(|word| word.parse::<RideId>().ok())?;
        let ride = self.find_ride(id).await.ok()??.summary;
        let (name, day) =
            (ride.name.as_ref().unwrap_or(&ride.ride_id), crate::output::moment(ride.created_ms));
        let text = format!("too late: ride {name} of {day} is over, and the node keeps only its record");
        (!ride.is_open()).then(|| Failure::failed(text).hint("`hailmesh ride show` prints that record"))
    }

    /// GET.
    ///
    /// # Errors
    /// The refusal of the node; code 3 when it does not answer.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        self.answer(self.request(reqwest::Method::GET, path)).await
    }

    /// GET with a query.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn query<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<T, Failure> {
        self.answer(self.query_request(path, query)?).await
    }

    pub(crate) fn query_request(
        &self,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<reqwest::RequestBuilder, Failure> {
        let url = reqwest::Url::parse_with_params(&self.file.url, query).map_err(Failure::failed)?;
        Ok(self.request(reqwest::Method::GET, &format!("{path}?{}", url.query().unwrap_or_default())))
    }

    /// POST with a JSON body.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn post<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, Failure> {
        self.answer(self.request(reqwest::Method::POST, path).json(body)).await
    }

    /// PUT with a JSON body.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn put<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, Failure> {
        self.answer(self.request(reqwest::Method::PUT, path).json(body)).await
    }

    /// DELETE.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn delete<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        self.answer(self.request(reqwest::Method::DELETE, path)).await
    }

    /// POST with a JSON body and an idempotency key, waiting for up to `wait`.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn post_once<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
        key: &str,
        wait: Duration,
    ) -> Result<T, Failure> {
        let and = if path.contains('?') { '&' } else { '?' };
        let path =
            if wait.is_zero() { path.to_owned() } else { format!("{path}{and}wait={}ms", wait.as_millis()) };
        let request = self
            .request(reqwest::Method::POST, &path)
            .header("idempotency-key", key)
            .timeout(REQUEST_TIMEOUT + wait)
            .json(body);
        self.answer(request).await
    }

    /// The problems that keep the node from finding others or from being found, the most
    /// important first.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn obstacles(&self) -> Result<Vec<CheckJson>, Failure> {
        let inside: DiagnosticsJson = self.get("/v1/diagnostics").await?;
        Ok(inside.checks.into_iter().filter(|check| check.result == "failed").collect())
    }

    /// The receipt of a ride.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn receipt(&self, ride: &str) -> Result<Vec<u8>, Failure> {
        self.file_at(&format!("/v1/rides/{ride}/receipt"), "application/octet-stream", REQUEST_TIMEOUT).await
    }

    /// GET of a file of this media type, which the node makes within this time.
    ///
    /// # Errors
    /// As [`Client::get`].
    pub async fn file_at(&self, path: &str, kind: &str, patience: Duration) -> Result<Vec<u8>, Failure> {
        let request = self.request(reqwest::Method::GET, path).header(header::ACCEPT, kind).timeout(patience);
        let bytes = self.granted(request).await?.bytes().await;
        Ok(bytes.map_err(|error| self.gone(&error.without_url().to_string()))?.to_vec())
    }

    /// GET of a file of any size, which is written as it arrives. An answer that is cut short fails.
    pub(crate) async fn download(
        &self,
        path: &str,
        patience: Duration,
        file: &mut File,
    ) -> Result<(), Failure> {
        let mut response = self.granted(self.request(reqwest::Method::GET, path).timeout(patience)).await?;
        while let Some(chunk) =
            response.chunk().await.map_err(|error| self.gone(&error.without_url().to_string()))?
        {
            file.write_all(&chunk)
                .map_err(|error| Failure::failed(format!("cannot write the copy: {error}")))?;
        }
        Ok(())
    }

    async fn granted(&self, request: reqwest::RequestBuilder) -> Result<reqwest::Response, Failure> {
        let response = self.send(request).await?;
        if response.status().is_success() { Ok(response) } else { Err(refusal(response).await.failure) }
    }

    /// Calls `each` with every event until it fails or the node ends.
    ///
    /// # Errors
    /// What `each` returns; code 3 when the node ends.
    pub async fn events(
        &self,
        after: Option<u64>,
        mut each: impl FnMut(StreamItem) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let path = self.url("/v1/events");
        let mut request =
            self.http.get(path).bearer_auth(self.token.expose()).header(header::ACCEPT, "text/event-stream");
        if let Some(after) = after {
            request = request.header("last-event-id", after);
        }
        let response = self.granted(request).await?;
        let chunks = response.bytes_stream().map_err(reqwest::Error::without_url);
        let mut events = SseByteStream::new(chunks);
        while let Some(event) = events.try_next().await.map_err(|error| self.gone(&error.to_string()))? {
            if let Some(item) = StreamItem::read(&event)? {
                each(item)?;
            }
        }
        Err(self.gone("the event stream ended"))
    }
}

/// An item of the event stream.
#[derive(Debug, Clone, PartialEq)]
pub enum StreamItem {
    /// An event.
    Event(EventJson),
    /// Events were lost.
    Lagged(LaggedJson),
}

impl StreamItem {
    /// None for an event without content.
    fn read(event: &Sse) -> Result<Option<Self>, Failure> {
        let Some(content) = event.data.as_deref().filter(|content| !content.is_empty()) else {
            return Ok(None);
        };
        let item = match event.event.as_deref() {
            Some("lagged") => serde_json::from_str(content).map(Self::Lagged),
            _ => serde_json::from_str(content).map(Self::Event),
        };
        item.map(Some).map_err(|error| Failure::failed(format!("event of the node: {error}")))
    }
}

/// A failure, with the code of the node's message; empty without one.
pub(crate) struct CodedFailure {
    pub(crate) failure: Failure,
    pub(crate) code: String,
}

impl From<Failure> for CodedFailure {
    fn from(failure: Failure) -> Self {
        Self { failure, code: String::new() }
    }
}

/// The refusal of a node, with its own message.
async fn refusal(response: reqwest::Response) -> CodedFailure {
    let status = response.status();
    let text = response.text().await.unwrap_or_default();
    let Ok(problem) = serde_json::from_str::<Problem>(&text) else {
        return Failure::failed(format!("the node answered {status}")).into();
    };
    let exit = match problem.code {
        Code::Unauthorised | Code::ScopeMissing | Code::HostNotAllowed | Code::OriginNotAllowed => {
            Exit::Unauthorised
        }
        Code::BadValue | Code::BadBody | Code::BadParameter => Exit::Usage,
        Code::ShuttingDown => Exit::Unreachable,
        _ => Exit::Failed,
    };
    let failure = Failure::new(exit, problem.detail);
    let failure = match problem.code {
        Code::WrongRole => failure.hint("choose another node with --home DIR"),
        Code::Busy => failure.hint("`hailmesh ride list` shows it"),
        Code::StoreUnavailable => failure.hint("`hailmesh doctor` finds the problem"),
        _ => failure,
    };
    CodedFailure { failure, code: problem.message.map_or_default(|message| message.code) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_item_is_read_by_the_name_of_its_event() {
        let read =
            |name: &str, content: &str| StreamItem::read(&Sse::default().event(name).data(content)).unwrap();
        assert_eq!(read("lagged", r#"{"missed":3}"#), Some(StreamItem::Lagged(LaggedJson { missed: 3 })));
        let ride = read("ride", r#"{"id":7,"at":"t","type":"ride","state":"firm"}"#);
        let Some(StreamItem::Event(event)) = &ride else { panic!("{ride:?}") };
        assert_eq!((event.id, event.fields["state"].as_str()), (7, Some("firm")));
        assert_eq!(read("ride", ""), None);
    }
}
