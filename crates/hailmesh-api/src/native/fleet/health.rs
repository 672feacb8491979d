//! The one set of checks behind a fleet's diagnostics, its readiness, its metrics and each car's `problem`.

use axum::Json;
use axum::extract::{Extension, State};
use hailmesh_account::{Account, Car, Error, Fleet};
use hailmesh_node::CarStatus;
use hailmesh_node::market::SideState;

use crate::app::App;
use crate::resources;
use crate::resources::diagnostics::{finding_check, ok};
pub(super) use crate::resources::health::{__path_healthz, healthz};
use crate::schemas::{CheckJson, DiagnosticsJson, NodeJson, Problem};

/// Maximum number of cars that the diagnostics name.
const NAMED_CARS_MAX: usize = 20;

/// How one car is doing.
pub(super) struct CarHealth {
    /// None if the car does not run.
    pub(super) status: Option<CarStatus>,
    pub(super) problem: Option<String>,
    /// Whether the problem keeps the car from new rides.
    pub(super) is_blocked: bool,
    /// Whether it has only had no time for its first fix.
    is_starting: bool,
}

impl CarHealth {
    pub(super) async fn of(fleet: &Fleet, car: &Car) -> Self {
        let running = match car.account() {
            Ok(account) => Self::of_running(fleet, &account).await.map_err(|error| error.to_string()),
            Err(why) => Err(why),
        };
        running.unwrap_or_else(|why| Self {
            status: None,
            problem: Some(why),
            is_blocked: true,
            is_starting: false,
        })
    }

    async fn of_running(fleet: &Fleet, account: &Account) -> Result<Self, Error> {
        let (status, fix) = (account.node().car_status().await?, account.last_fix().await);
        let refusal = account.refused_fix().await.map(|why| format!("its last fix was refused: {why}"));
        let needs_fix = status.snapshot.state != SideState::Offline && !status.is_positioned;
        let silence = fix.map_or_else(
            || "it has sent no fix since the fleet's start".to_owned(),
            |fix| format!("its last fix is {} s old", fix.age.as_secs()),
        );
        let unreachable = "no relay makes it reachable, and it has no port";
        let own =
            status.snapshot.halted.map(str::to_owned).or_else(|| status.flaw.map(|flaw| flaw.to_string()));
        let is_starting =
            needs_fix && own.is_none() && fix.is_none() && refusal.is_none() && !fleet.expects_fixes();
        let obstacle = own
            .or_else(|| needs_fix.then(|| refusal.clone().unwrap_or(silence)))
            .or_else(|| status.is_unreachable.then(|| unreachable.to_owned()));
        let twin =
            || account.other_car_with_plate().map(|car| format!("its plate is also that of car {car}"));
        Ok(Self {
            is_blocked: obstacle.is_some(),
            problem: obstacle.or(refusal).or_else(twin),
            is_starting,
            status: Some(status),
        })
    }

    fn is_offline(&self) -> bool {
        self.status
            .as_ref()
            .is_some_and(|it| it.snapshot.state == SideState::Offline && it.open_rides.is_some())
    }

    /// Whether a person has to see to the car.
    pub(super) fn is_troubled(&self) -> bool {
        self.problem.is_some() && !self.is_starting && !self.is_offline()
    }

    /// Whether the car should take rides, and cannot.
    fn is_down(&self) -> bool {
        self.is_troubled() && self.is_blocked
    }
}

fn check(name: &str, result: &str, detail: String, hint: &str) -> CheckJson {
    CheckJson { result: result.to_owned(), hint: Some(hint.to_owned()), ..ok(name, detail) }
}

/// The checks of what all cars share. Each failed one keeps all of them from rides.
pub(super) async fn shared_checks(app: &App, fleet: &Fleet) -> Result<Vec<CheckJson>, Problem> {
    let status = app.node.status().await?;
    let mut checks = vec![match fleet.health() {
        Ok(()) => ok("store", format!("{} works", fleet.store().kind())),
        Err(error) => {
            check("store", "failed", error.to_string(), "repair the store; the cars pause until it works")
        }
    }];
    for (name, detail) in [
        ("clock", "it agrees with the clocks of other nodes".to_owned()),
        ("peers", format!("{} connected", status.peers)),
        ("files", "the limit of open files is high enough".to_owned()),
    ] {
        let found = status.findings.iter().find(|found| found.name == name);
        checks.push(found.map_or_else(|| ok(name, detail), |found| finding_check(found, found.is_outage)));
    }
    Ok(checks)
}

/// The check of all cars together.
pub(super) fn cars_check<'a>(cars: impl Iterator<Item = &'a CarHealth>) -> CheckJson {
    let online: Vec<_> = cars.filter(|car| !car.is_offline()).collect();
    let (troubled, hint) = (
        online.iter().filter(|car| car.is_troubled()).count(),
        "`hailmesh status` names the problem of each car",
    );
    if troubled == 0 {
        ok("cars", format!("{} online", online.len()))
    } else if online.iter().all(|car| car.is_down()) {
        check("cars", "failed", "no car can take a ride".to_owned(), hint)
    } else {
        check("cars", "warning", format!("a problem with {troubled} of {} online", online.len()), hint)
    }
}

/// Readiness probe: succeeds while the fleet can take rides, even if some cars cannot. It needs no token.
#[utoipa::path(get, path = "/readyz", tag = "health", security(()), responses(
    (status = 200, description = "`ready`", body = String),
    (status = 503, description = "The journal, the clock, all relays or all cars fail", body = Problem)
))]
pub(super) async fn readyz(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
) -> Result<&'static str, Problem> {
    let (mut checks, mut cars) = (shared_checks(&app, &fleet).await?, Vec::new());
    // One car that works is enough, so a probe rarely asks more.
    for car in fleet.cars().iter().filter(|car| car.is_in_service()) {
        cars.push(CarHealth::of(&fleet, car).await);
        if cars.last().is_some_and(|last| !last.is_offline() && !last.is_down()) {
            break;
        }
    }
    checks.push(cars_check(cars.iter()));
    resources::health::readiness(&checks)
}

/// The connections of the fleet's own node, whose `role` is `fleet`. Each car has its own.
#[utoipa::path(get, path = "/v1/node", tag = "node", responses((status = 200, body = NodeJson)))]
pub(super) async fn node(
    app: State<App>,
    Extension(fleet): Extension<Fleet>,
) -> Result<Json<NodeJson>, Problem> {
    let Json(node) = resources::node::node(app).await?;
    let (store, store_healthy) = (fleet.store().kind().to_owned(), fleet.health().is_ok());
    Ok(Json(NodeJson { role: "fleet".to_owned(), store, store_healthy, ..node }))
}

/// Checks the fleet's journal, clock, relays and cars, and names up to 20 cars that have a problem.
#[utoipa::path(get, path = "/v1/diagnostics", tag = "node", responses((status = 200, body = DiagnosticsJson)))]
pub(super) async fn diagnostics(
    State(app): State<App>,
    Extension(fleet): Extension<Fleet>,
) -> Result<Json<DiagnosticsJson>, Problem> {
    let mut checks = shared_checks(&app, &fleet).await?;
    let all = fleet.cars();
    let matters = all.iter().filter(|car| car.is_in_service() || car.account().is_err());
    let mut cars =
        futures::future::join_all(matters.map(async |car| (car, CarHealth::of(&fleet, car).await))).await;
    checks.push(cars_check(cars.iter().filter(|(car, _)| car.is_in_service()).map(|(_, health)| health)));
    cars.retain(|(_, health)| health.is_troubled());
    cars.sort_by_key(|(_, health)| health.status.is_some());
    checks.extend(cars.into_iter().take(NAMED_CARS_MAX).map(|(car, health)| {
        let (name, detail) = (format!("car {}", car.name()), health.problem.unwrap_or_default());
        match health.status {
            Some(_) => CheckJson { result: "warning".to_owned(), ..ok(&name, detail) },
            None => {
                check(&name, "failed", detail, "remove the cause; the fleet starts the car again within 30 s")
            }
        }
    }));
    Ok(Json(DiagnosticsJson { ok: checks.iter().all(|check| check.result != "failed"), checks }))
}
