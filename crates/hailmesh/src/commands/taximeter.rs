//! `hailmesh ride complete --meter`.

use std::io::{self, IsTerminal as _};

use hailmesh_api::schemas::CompleteJson;
use reqwest::Method;

use super::ride::{confirm, post, print_step};
use super::select_ride::SelectedRide;
use crate::client::CodedFailure;
use crate::exit::Failure;
use crate::output::Output;

/// Sends the bill for a taximeter's sum in minor units. The driver is asked again about one that the node doubts.
pub(super) async fn complete(
    found: &SelectedRide,
    sum: u64,
    is_sure: bool,
    figures: &CompleteJson,
    out: Output,
) -> Result<(), Failure> {
    let action = format!("complete?meter={sum}&sure={is_sure}");
    let request = found.node.request(Method::POST, &found.path(&action)).json(figures);
    let after = match found.node.coded_answer(request).await {
        Ok(after) => after,
        Err(CodedFailure { failure, code }) if code == "taximeter_sum_unusual" => {
            if !(io::stdin().is_terminal() && confirm(&format!("{}; is it right?", failure.message))?) {
                return Err(failure.hint("no bill is sent: correct --meter, or add --sure"));
            }
            post(found, &format!("complete?meter={sum}&sure=true"), figures).await?
        }
        Err(CodedFailure { failure, .. }) => return Err(found.node.named(failure).await),
    };
    print_step(found, "complete", &after, out).await
}
