//! The id of a journal's feed, which a copy of the journal must not keep.

use hailmesh_store::Store;
use hailmesh_store::orders::OrderWrite;
use hailmesh_types::Hash;
use serde_json::Value;

use crate::error::StartError;

/// Gives the feed another id, because programs may have read entries under its present one that it lacks.
pub(crate) async fn with_new_feed_id(store: &Store) -> Result<Option<OrderWrite>, StartError> {
    let header = store.orders().await?.header.and_then(|body| serde_json::from_str::<Value>(&body).ok());
    let Some(Value::Object(mut header)) = header else { return Ok(None) };
    let mut id = [0; 32];
    getrandom::fill(&mut id).map_err(|error| StartError::Random(error.to_string()))?;
    header.insert("feed_id".to_owned(), Hash::from_bytes(id).to_string()[..32].into());
    Ok(Some(OrderWrite::Header(Value::Object(header).to_string())))
}
