//! A driver's statement for a period.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use hailmesh_coop::{STATEMENT_FILE_BYTES_MAX, write_statement};
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use serde::Deserialize;

use super::earnings::period;
use crate::app::App;
use crate::http::extract::Params;
use crate::schemas::{Code, Problem};

/// Most bytes of the receipts of one statement. Base64 adds a third, and the other cells less than that.
const RECEIPTS_BYTES_MAX: usize = STATEMENT_FILE_BYTES_MAX / 5 * 3;

/// The period of a statement.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub(crate) struct StatementQuery {
    /// Only rides that began at this time or later. The table writes its times with the same offset from UTC.
    #[param(format = DateTime)]
    from: Option<String>,
    /// Only rides that began before this time.
    #[param(format = DateTime)]
    to: Option<String>,
}

/// A driver's statement: a table for spreadsheets with a row for each ride whose rider has signed a fare or a
/// fee, oldest first, and a total for each currency. Amounts are in whole units. The last column holds the
/// receipt in Base64, which proves the row.
#[utoipa::path(get, path = "/v1/statement", tag = "rides", params(StatementQuery), responses(
    (status = 200, description = "The statement", content((String = "text/csv"))),
    (status = 409, description = "This node is no driver", body = Problem)
))]
pub(crate) async fn statement(
    State(app): State<App>,
    Params(query): Params<StatementQuery>,
) -> Result<Response, Problem> {
    let (from, to) = period(query.from.as_deref(), query.to.as_deref())?;
    let (mut receipts, mut bytes) = (Vec::new(), 0);
    for ride in app.account.ended_rides(from, to).await? {
        if (ride.signed || ride.conceded.is_some())
            && let Some(receipt) = app.node.receipt(ride.ride).await?
        {
            bytes += receipt.len();
            receipts.push(receipt);
        }
        if bytes > RECEIPTS_BYTES_MAX {
            let detail = "from, to: too many rides for one statement; choose a shorter period";
            return Err(Problem::new(Code::BadParameter, detail));
        }
    }
    let offset = query.from.and_then(|text| Pieces::parse(&text).ok()?.to_numeric_offset());
    let table = write_statement(receipts.into_iter().rev(), offset.unwrap_or(Offset::UTC));
    Ok(([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], table).into_response())
}
