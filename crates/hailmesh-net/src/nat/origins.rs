//! `/hailmesh/origin/1` (P15.14): a relay tells each end of a circuit a pseudonym of the other end's address.
//!
//! Without it all who come through one relay share the limits of one address (P20).

use std::collections::VecDeque;
use std::io;
use std::net::IpAddr;

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use hailmesh_types::PeerKey;
use libp2p::request_response::{Behaviour, Codec, Config, ProtocolSupport};
use libp2p::{PeerId, StreamProtocol};

/// Maximum number of notes that wait for their connections.
const NOTES_MAX: usize = 256;
/// Maximum number of notes on their way over one connection.
const STREAMS_MAX: usize = 32;

/// What a relay says.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Note {
    pub(crate) peer: PeerKey,
    pseudonym: [u8; 32],
}

pub(crate) type NoteBehaviour = Behaviour<NoteCodec>;

pub(crate) fn behaviour() -> NoteBehaviour {
    let protocols = [(StreamProtocol::new("/hailmesh/origin/1"), ProtocolSupport::Full)];
    Behaviour::with_codec(NoteCodec, protocols, Config::default().with_max_concurrent_streams(STREAMS_MAX))
}

/// The key of the peer and the pseudonym, 32 bytes each; the answer is empty.
#[derive(Clone)]
pub(crate) struct NoteCodec;

impl Codec for NoteCodec {
    type Protocol = StreamProtocol;
    type Request = Note;
    type Response = ();

    async fn read_request<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<Note> {
        let mut parts = [[0; 32]; 2];
        io.read_exact(parts.as_flattened_mut()).await?;
        Ok(Note { peer: PeerKey::from_bytes(parts[0]), pseudonym: parts[1] })
    }

    async fn read_response<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<()> {
        io.read(&mut [0]).await.map(drop)
    }

    async fn write_request<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        note: Note,
    ) -> io::Result<()> {
        io.write_all([*note.peer.as_bytes(), note.pseudonym].as_flattened()).await
    }

    async fn write_response<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        _: &mut T,
        (): (),
    ) -> io::Result<()> {
        Ok(())
    }
}

/// The pseudonyms that this node makes as a relay, and those that it has heard.
pub(crate) struct Origins {
    secret: [u8; 32],
    heard: VecDeque<(PeerId, Note)>,
}

impl Origins {
    pub(crate) fn new(transport_secret: &[u8; 32]) -> Self {
        let secret = blake3::derive_key("hailmesh pseudonyms of addresses, version 1", transport_secret);
        Self { secret, heard: VecDeque::new() }
    }

    /// The note about a peer at an address. Each reader gets another pseudonym, so two cannot compare them.
    pub(crate) fn note(&self, peer: PeerKey, at: IpAddr, reader: &PeerId) -> Note {
        let prefix = match at {
            IpAddr::V4(v4) => v4.octets().to_vec(),
            IpAddr::V6(v6) => v6.octets()[..7].to_vec(),
        };
        Note {
            peer,
            pseudonym: blake3::keyed_hash(&self.secret, &[reader.to_bytes(), prefix].concat()).into(),
        }
    }

    pub(crate) fn hear(&mut self, relay: PeerId, note: Note) {
        self.heard.push_front((relay, note));
        self.heard.truncate(NOTES_MAX);
    }

    /// A key that stands for this relay and the address of a peer behind it.
    pub(crate) fn of(&self, relay: &PeerId, peer: PeerKey) -> Option<PeerKey> {
        let (_, note) = self.heard.iter().find(|(by, note)| by == relay && note.peer == peer)?;
        Some(PeerKey::from_bytes(blake3::keyed_hash(&note.pseudonym, &relay.to_bytes()).into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pseudonym_depends_on_address_reader_and_relay() {
        let (teller, mut origins) = (Origins::new(&[1; 32]), Origins::new(&[2; 32]));
        let [relay, other_relay, reader, other_reader] = [(); 4].map(|()| PeerId::random());
        let mut origin = |relay, number, at: &str, reader| {
            let peer = PeerKey::from_bytes([number; 32]);
            origins.hear(relay, teller.note(peer, at.parse().unwrap(), &reader));
            origins.of(&relay, peer).unwrap()
        };
        let first = origin(relay, 1, "2001:db8:0:1::1", reader);
        assert_eq!(origin(relay, 2, "2001:db8:0:2::2", reader), first);
        assert_ne!(origin(relay, 3, "2001:db8:0:100::1", reader), first);
        assert_ne!(origin(relay, 1, "2001:db8:0:1::1", other_reader), first);
        assert_ne!(origin(other_relay, 1, "2001:db8:0:1::1", reader), first);
        for _ in 0..NOTES_MAX {
            origin(relay, 9, "192.0.2.1", reader);
        }
        assert_eq!(origins.of(&relay, PeerKey::from_bytes([2; 32])), None);
    }
}
