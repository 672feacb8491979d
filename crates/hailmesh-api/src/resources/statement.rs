//! A driver's statement for a period.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use hailmesh_coop::{RideProof, STATEMENT_FILE_BYTES_MAX, write_statement_of};
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use serde::Deserialize;

use super::earnings::period;
use crate::app::App;
use crate::http::extract::Params;
use crate::schemas::{Code, Problem};

/// Maximum size in bytes of the receipts of one statement. Base64 adds a third, and the other cells less than that.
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

/// A driver's statement: a table for spreadsheets with a row for each fare or fee in the earnings, oldest first,
/// and a total for each currency. Amounts are in whole units. The kinds `driver-signed fare` and `driver-signed fee`
/// are collected without the rider's signature. The column `receipt` holds the receipt in Base64, which proves the row;
/// for a claim, the note that settles it follows behind a space, and then the correction file of a corrected
/// ride. If a fare came from a taximeter, a column `taximeter` follows, and if a sum was corrected, a column `corrected`.
#[utoipa::path(get, path = "/v1/statement", tag = "rides", params(StatementQuery), responses(
    (status = 200, description = "The statement", content((String = "text/csv"))),
    (status = 409, description = "This node is no driver", body = Problem)
))]
pub(crate) async fn statement(
    State(app): State<App>,
    Params(query): Params<StatementQuery>,
) -> Result<Response, Problem> {
    let (from, to) = period(query.from.as_deref(), query.to.as_deref())?;
    let mut proofs = Vec::new();
    let mut bytes = 0;
    for earned in app.account.earnings(from, to).await?.into_iter().filter(|earned| earned.total > 0) {
        let Some(receipt) = app.node.receipt(earned.ride.ride).await? else { continue };
        let notes = app.node.notes(earned.ride.ride).await?;
        let paid_note = notes.paid.filter(|_| earned.is_driver_signed).map(|paid| paid.proof.paid);
        let settling_note = paid_note.or(notes.agreed_note).map(|note| note.to_vec());
        bytes += receipt.len() + settling_note.as_ref().map_or(0, Vec::len);
        bytes += notes.correction.as_ref().map_or(0, |correction| correction.encode().len());
        proofs.push(RideProof::new(receipt, settling_note).with_correction(notes.correction));
        if bytes > RECEIPTS_BYTES_MAX {
            let detail = "from, to: too many rides for one statement; choose a shorter period";
            return Err(Problem::new(Code::BadParameter, detail));
        }
    }
    let offset = query.from.and_then(|text| Pieces::parse(&text).ok()?.to_numeric_offset());
    let table = write_statement_of(proofs.into_iter().rev(), offset.unwrap_or(Offset::UTC));
    Ok(([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], table).into_response())
}
