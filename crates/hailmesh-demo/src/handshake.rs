//! What the page shows of a visitor's newest agreement. All of it is read from the signed receipt.

use hailmesh_api::schemas::Money;
use hailmesh_market::RideView;
use hailmesh_node::NodeHandle;
use hailmesh_terminal::output;
use hailmesh_wire::{AnyStatement, Receipt};
use serde::Serialize;

#[derive(Debug, Serialize)]
pub(super) struct Handshake {
    /// The ride's two words.
    name: String,
    /// REQUEST, ACCEPT, CONFIRM and ACK, as far as they have come.
    messages: Vec<Message>,
    /// The fare that both sides have signed, once the receipt proves it.
    verified_total: Option<String>,
    is_over: bool,
}

#[derive(Debug, Serialize)]
struct Message {
    kind: &'static str,
    /// When it was signed, milliseconds since 1970.
    issued_ms: u64,
}

impl Handshake {
    /// None while the ride has no receipt that verifies.
    pub(super) async fn of(node: &NodeHandle, view: &RideView) -> Option<Self> {
        let receipt = Receipt::decode(&node.receipt(view.ride).await.ok()??).ok()?;
        let facts = receipt.verify(&[]).ok()?;
        let total =
            facts.total.map(|total| Money { amount: total.minor(), currency: facts.fare.1.to_string() });
        Some(Self {
            name: view.name.clone()?,
            messages: receipt.statements.iter().filter_map(|bytes| Message::decode(bytes)).collect(),
            verified_total: total.as_ref().map(output::money),
            is_over: view.state.is_over(),
        })
    }
}

impl Message {
    /// None for a statement that is no part of the handshake.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let statement = AnyStatement::decode(bytes.to_vec()).ok()?;
        let kind = match statement {
            AnyStatement::Request(_) => "REQUEST",
            AnyStatement::Accept(_) => "ACCEPT",
            AnyStatement::Confirm(_) => "CONFIRM",
            AnyStatement::Ack(_) => "ACK",
            _ => return None,
        };
        Some(Self { kind, issued_ms: statement.issued()?.as_millis() })
    }
}
