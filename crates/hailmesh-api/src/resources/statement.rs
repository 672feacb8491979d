//! A driver's statement for a period.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use hailmesh_coop::{STATEMENT_FILE_BYTES_MAX, write_statement};
use hailmesh_node::RIDES_MAX;
use hailmesh_node::market::RideView;
use hailmesh_types::Role;
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use serde::Deserialize;

use crate::app::App;
use crate::http::extract::Params;
use crate::http::problem::{Code, Problem};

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
    let from = query.from.as_deref().map_or(Ok(0), |text| millis("from", text))?;
    let to = query.to.as_deref().map_or(Ok(u64::MAX), |text| millis("to", text))?;
    if to < from {
        return Err(Problem::new(Code::BadParameter, "to: expected a time after from"));
    }
    if app.node.role() != Some(Role::Driver) {
        return Err(Problem::new(Code::WrongRole, "only a driver has a statement"));
    }
    let (mut receipts, mut bytes, mut before) = (Vec::new(), 0, None);
    loop {
        let page = app.node.rides_page(before, RIDES_MAX).await?;
        for ride in &page.items {
            if is_signed(ride)
                && (from..to).contains(&ride.created.as_millis())
                && let Some(receipt) = app.node.receipt(ride.ride).await?
            {
                bytes += receipt.len();
                receipts.push(receipt);
            }
        }
        if bytes > RECEIPTS_BYTES_MAX {
            let detail = "from, to: too many rides for one statement; choose a shorter period";
            return Err(Problem::new(Code::BadParameter, detail));
        }
        before = page.next.filter(|last| last.made().is_none_or(|made| made.as_millis() >= from));
        if before.is_none() {
            break;
        }
    }
    let offset = query.from.and_then(|text| Pieces::parse(&text).ok()?.to_numeric_offset());
    let table = write_statement(receipts.into_iter().rev(), offset.unwrap_or(Offset::UTC));
    Ok(([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], table).into_response())
}

/// Whether this is a driver's ride that is over, and for which the rider has signed a fare or a fee.
fn is_signed(ride: &RideView) -> bool {
    ride.role == Role::Driver && ride.state.is_over() && (ride.signed || ride.conceded.is_some())
}

fn millis(name: &str, text: &str) -> Result<u64, Problem> {
    let time: jiff::Timestamp = text.parse().map_err(|_| {
        Problem::new(Code::BadParameter, format!("{name}: expected a time such as 2026-03-01T00:00:00Z"))
    })?;
    Ok(u64::try_from(time.as_millisecond()).unwrap_or(0))
}
