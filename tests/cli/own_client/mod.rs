//! What the author of another client gets: vectors of a ride, reasons for refusals, and `hailmesh inspect`.
//! `demo.rs` runs the example rider, and `tests/net/stock.rs` a stock libp2p peer.

mod example;
mod inspect;
mod libraries;
mod pair;
mod refusals;
mod vectors;

use crate::process::Node;

/// Where a node listens, without its peer id.
fn address_of(node: &Node) -> String {
    let log = node.stderr();
    let listening = log.split([' ', '=', '\n']).find(|word| word.starts_with("/ip4/127.0.0.1/tcp/"));
    listening.expect("an address").to_owned()
}

fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}
