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

/// Maximum size in bytes of the receipts of one statement. Base64 adds a third, and the other cells less than that.
const RECEIPTS_BYTES_MAX: usize = STATEMENT_FILE_BYTES_MAX / 5 * 3;
/// What is allowed for the notes beside each receipt. Few rides have any.
const NOTES_BYTES: usize = 100;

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

/// A driver's statement: a table for spreadsheets with a row for each fare or fee in the earnings, oldest first,
/// and a total for each currency. Amounts are in whole units. The kinds `driver-signed fare` and `driver-signed fee`
/// are collected without the rider's signature. The column `receipt` holds the receipt in Base64, which proves the row;
/// for a claim, the notes that settle it follow behind spaces, and then the correction file of a corrected ride. The
/// columns `taximeter`, `corrected`, `left_to_pay` and `to_refund` follow. The last two go by the payments that the
/// driver has recorded.
#[utoipa::path(get, path = "/v1/statement", tag = "rides", params(StatementQuery), responses(
    (status = 200, description = "The statement", content((String = "text/csv"))),
    (status = 409, description = "This node is no driver", body = Problem)
))]
pub(crate) async fn statement(
    State(app): State<App>,
    Params(query): Params<StatementQuery>,
) -> Result<Response, Problem> {
    let (from, to) = app.shown_part(period(query.from.as_deref(), query.to.as_deref())?);
    let rows = app.account.statement_rows(from, to).await?;
    if rows.iter().map(|(proof, _)| proof.receipt.len() + NOTES_BYTES).sum::<usize>() > RECEIPTS_BYTES_MAX {
        let detail = "from, to: too many rides for one statement; choose a shorter period";
        return Err(Problem::new(Code::BadParameter, detail));
    }
    let offset = query.from.and_then(|text| Pieces::parse(&text).ok()?.to_numeric_offset());
    let table = write_statement(rows.into_iter().rev(), offset.unwrap_or(Offset::UTC));
    Ok(([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], table).into_response())
}
