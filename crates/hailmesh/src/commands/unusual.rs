//! The one question about a sum that a node takes for a typing error.

use std::io::{self, IsTerminal as _};

use reqwest::Method;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::prompt::confirm;
use super::select_ride::SelectedRide;
use crate::client::CodedFailure;
use crate::exit::Failure;

/// Sends a request, which says whether its sum is confirmed. If the node doubts the sum, the user is asked at the
/// terminal. A script is refused.
pub(super) async fn send<T>(
    is_sure: bool,
    request: impl AsyncFn(bool) -> Result<T, CodedFailure>,
) -> Result<T, CodedFailure> {
    match request(is_sure).await {
        Err(CodedFailure { failure, code }) if code.ends_with("sum_unusual") => {
            if io::stdin().is_terminal() && confirm(&format!("{}; is it right?", failure.message))? {
                return request(true).await;
            }
            Err(Failure::hint(failure, "nothing is signed: correct the sum, or add --sure").into())
        }
        answer => answer,
    }
}

/// Posts an action of a ride, whose path may have a query.
pub(super) async fn post<T: DeserializeOwned>(
    found: &SelectedRide,
    action: &str,
    body: &impl Serialize,
    is_sure: bool,
) -> Result<T, CodedFailure> {
    send(is_sure, async |is_sure| {
        let sure = if !is_sure {
            ""
        } else if action.contains('?') {
            "&sure=true"
        } else {
            "?sure=true"
        };
        let request = found.node.request(Method::POST, &(found.path(action) + sure));
        found.node.coded_answer(request.json(body)).await
    })
    .await
}
