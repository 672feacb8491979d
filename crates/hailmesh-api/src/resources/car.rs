//! The parameters by which an action names one of a ride's other cars.

use hailmesh_node::market::Action;
use serde::Deserialize;
use utoipa::IntoParams;

use crate::schemas::{Code, Problem};

/// The car that an action is about.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
#[into_params(parameter_in = Query)]
pub(crate) struct CarQuery {
    /// For riders: the `agreement` of one of the ride's `other_cars`. The default is the car that the ride shows.
    pub(super) car: Option<String>,
}

impl CarQuery {
    pub(super) fn address(&self, action: Action) -> Result<Action, Problem> {
        let Some(car) = &self.car else { return Ok(action) };
        let car = car.parse().map_err(|error| Problem::new(Code::BadParameter, format!("car: {error}")))?;
        Ok(Action::ForCar(car, Box::new(action)))
    }
}

/// What a user accepts, and of which car.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(crate) struct AnswerQuery {
    /// The final fare, claim or correction that the user has seen, minor units. The node refuses if the other side has
    /// changed it since. It may be left out for a request, and while the driver has sent only one bill.
    pub(super) total: Option<u64>,
    /// For riders: the `agreement` of one of the ride's `other_cars`. The default is the car that the ride shows.
    pub(super) car: Option<String>,
}
