//! The periods that a driver follows.

use axum::Json;
use axum::extract::State;
use hailmesh_account::Account;
use hailmesh_node::market::DriverProfile;
use hailmesh_types::{Period, Timestamp};

use crate::app::App;
use crate::json::to_json::tariff;
use crate::schemas::{Code, Problem, TariffPeriodJson, TariffPeriodsJson};

/// The times at which this driver asks other prices: by its own settings, or else by its co-op's profile.
#[utoipa::path(get, path = "/v1/offer/periods", tag = "offers", responses(
    (status = 200, body = TariffPeriodsJson),
    (status = 404, description = "This node offers nothing", body = Problem)
))]
pub(crate) async fn list(State(app): State<App>) -> Result<Json<TariffPeriodsJson>, Problem> {
    let offer = app.account.offer().ok_or_else(|| Problem::new(Code::NoOffer, "this node offers nothing"))?;
    let periods = periods_json(&app.account, &offer, app.node.now().await?);
    Ok(Json(TariffPeriodsJson { taximeter: has_taximeter(&app, &offer).await?, ..periods }))
}

/// Whether this driver charges by its taximeter, by its own choice or by that of its co-op.
pub(super) async fn has_taximeter(app: &App, car: &DriverProfile) -> Result<bool, Problem> {
    Ok(has_class_taximeter(&app.account, car) || app.node.preferences().await?.taximeter)
}

fn has_class_taximeter(account: &Account, car: &DriverProfile) -> bool {
    account.coop().is_some_and(|coop| coop.price_list().taximeter_classes().any(|class| class == car.class))
}

/// The periods that a driver follows with an offer, and whether its co-op prescribes a taximeter.
#[must_use]
pub fn periods_json(account: &Account, offer: &DriverProfile, now: Timestamp) -> TariffPeriodsJson {
    let periods = account.periods_of(offer);
    let current = periods.at(now);
    let item = |period: &Period| {
        let [from, to] = period.hours();
        TariffPeriodJson {
            name: period.name().to_owned(),
            days: period.days().into_iter().map(str::to_owned).collect(),
            dates: period.dates(),
            from,
            to,
            tariff: tariff(&period.tariff(&offer.tariff)),
            current: current.is_some_and(|current| std::ptr::eq(current, period)),
        }
    };
    TariffPeriodsJson {
        items: periods.list.iter().map(item).collect(),
        taximeter: has_class_taximeter(account, offer),
    }
}
