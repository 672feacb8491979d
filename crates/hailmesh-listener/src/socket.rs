//! WebSockets: that of a browser's node to this relay, and bridges to other nodes.

use std::io;

use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::response::Response;
use futures::future::ready;
use futures::{AsyncRead, AsyncWrite, SinkExt as _, StreamExt as _, TryStreamExt as _, stream};
use hailmesh_net::{BridgeTarget, Handle, WEB_MESSAGE_BYTES_MAX};
use rw_stream_sink::RwStreamSink;
use tokio::time::timeout;

use crate::limiter::ConnectionLimiter;
use crate::server::{HANDSHAKE_TIMEOUT, Visitor};

/// Maximum number of bridges at a time.
pub const BRIDGES_MAX: usize = 1_024;
/// The read buffer of a socket: most messages are smaller, and a relay has thousands.
const BUFFER_BYTES: usize = 4 << 10;
/// A browser passes on only whole messages, and its node judges the link by what arrives (P15.11). So one fits a packet.
const SENT_MESSAGE_BYTES_MAX: usize = 1_200;

/// Makes the visitor a peer. It keeps its permit until it has proved a key.
pub fn peer(upgrade: WebSocketUpgrade, visitor: Visitor, net: Handle) -> Response {
    bounded(upgrade).on_upgrade(async move |socket| {
        visitor.permit.run(timeout(HANDSHAKE_TIMEOUT, net.accept(bytes_of(socket), visitor.from))).await;
    })
}

/// Connects the visitor with another node of this relay.
pub fn bridge(
    upgrade: WebSocketUpgrade,
    visitor: &Visitor,
    bridges: &ConnectionLimiter,
    net: Handle,
    target: BridgeTarget,
) -> Response {
    let permit = bridges.acquire(visitor.from.ip());
    bounded(upgrade).on_upgrade(async move |socket| permit.run(net.bridge(bytes_of(socket), target)).await)
}

fn bounded(upgrade: WebSocketUpgrade) -> WebSocketUpgrade {
    upgrade
        .max_frame_size(WEB_MESSAGE_BYTES_MAX)
        .max_message_size(WEB_MESSAGE_BYTES_MAX)
        .read_buffer_size(BUFFER_BYTES)
        // TLS would join buffered messages into one record, of which a browser gets nothing until its end.
        .write_buffer_size(0)
        .max_write_buffer_size(8 * WEB_MESSAGE_BYTES_MAX)
}

/// The binary messages of a socket as one stream. Text ends it.
fn bytes_of(socket: WebSocket) -> impl AsyncRead + AsyncWrite + Send + Unpin + 'static {
    let socket = socket.sink_map_err(io::Error::other).with_flat_map(|bytes: Vec<u8>| {
        let messages = bytes.chunks(SENT_MESSAGE_BYTES_MAX).map(|part| Ok(Message::binary(part.to_vec())));
        stream::iter(Vec::from_iter(messages))
    });
    let socket = socket.map(|message| message.map_err(io::Error::other)).try_filter_map(|message| {
        ready(match message {
            Message::Binary(bytes) => Ok(Some(Vec::from(bytes))),
            Message::Text(_) => Err(io::ErrorKind::InvalidData.into()),
            Message::Ping(_) | Message::Pong(_) | Message::Close(_) => Ok(None),
        })
    });
    RwStreamSink::new(socket)
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use axum::Router;
    use axum::routing::get;
    use futures::AsyncWriteExt as _;
    use hyper_util::rt::TokioIo;
    use hyper_util::service::TowerToHyperService;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio_util::io::InspectWriter;

    use super::*;

    const SENT_BYTES: usize = 8_000;
    const REQUEST: &str = "GET / HTTP/1.1\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\
                           Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";

    /// TLS makes one record of each write.
    #[tokio::test]
    async fn each_message_is_a_write_of_its_own() {
        let send = async |upgrade: WebSocketUpgrade| {
            bounded(upgrade).on_upgrade(async |socket| {
                let mut stream = bytes_of(socket);
                stream.write_all(&[7; SENT_BYTES]).await.unwrap();
                stream.flush().await.unwrap();
            })
        };
        let (mut browser, site) = tokio::io::duplex(2 * SENT_BYTES);
        let writes = Arc::new(Mutex::new(Vec::new()));
        let noted = Arc::clone(&writes);
        let site = InspectWriter::new(site, move |bytes: &[u8]| noted.lock().unwrap().push(bytes.len()));
        let service = TowerToHyperService::new(Router::new().route("/", get(send)));
        let connection =
            hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(site), service);
        tokio::spawn(connection.with_upgrades());
        browser.write_all(REQUEST.as_bytes()).await.unwrap();
        assert!(browser.read_to_end(&mut Vec::new()).await.unwrap() > SENT_BYTES);
        assert_eq!(writes.lock().unwrap().iter().max(), Some(&(SENT_MESSAGE_BYTES_MAX + 4)));
    }
}
