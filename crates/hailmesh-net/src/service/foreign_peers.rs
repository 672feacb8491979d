//! Recognises the peers of another network or protocol (P25.5).

use hailmesh_wire::Fault;
use libp2p::{StreamProtocol, identify};

use crate::exchange::MATCH_PROTOCOL;

/// P25.5: why a peer that identifies itself so is disconnected. A stock client need not name a network, because its
/// statements and topics do.
pub(crate) fn foreignness(info: &identify::Info, own_version: &str) -> Option<Fault> {
    if info.protocol_version.starts_with("/hailmesh/") {
        return (info.protocol_version != own_version).then_some(Fault::new("P25.5", "protocolVersion"));
    }
    let is_ours = |protocol: &StreamProtocol| {
        protocol == &MATCH_PROTOCOL || protocol.as_ref().starts_with("/hailmesh/gossip/1.")
    };
    (!info.protocols.iter().any(is_ours))
        .then(|| Fault::new("P25.5", "protocols").which(format!("of its identify lack {MATCH_PROTOCOL}")))
}
