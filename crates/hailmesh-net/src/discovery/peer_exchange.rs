//! The message of `/hailmesh/peers/1` (P15.15), by which a node learns of the drivers and relays of its peers.

use std::io;
use std::sync::Arc;

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use hailmesh_types::{Cell, PeerKey, Resolution};
use hailmesh_wire::limits::{ADDR_BYTES_MAX, ADDRS_MAX};
use hailmesh_wire::relays::KNOWN_RELAYS_MAX;
use libp2p::StreamProtocol;
use libp2p::request_response::{Behaviour, Codec, Config, ProtocolSupport};

pub(crate) const PROTOCOL: StreamProtocol = StreamProtocol::new("/hailmesh/peers/1");
/// Maximum number of sought keys in a message, and of listings of others.
pub(crate) const ENTRIES_MAX: usize = 24;
/// Maximum number of partners that a relay names.
pub(crate) const PARTNERS_MAX: usize = KNOWN_RELAYS_MAX - 1;
/// Maximum number of addresses of a partner: its WebSocket, and TCP and QUIC for a name, IPv4 and IPv6.
pub(crate) const PARTNER_ADDRS_MAX: usize = 6;
const DOWN_FLAG: u8 = 1;
const MUTUAL_FLAG: u8 = 2;
/// More than the largest message.
const MESSAGE_BYTES_MAX: u64 = 43_008;
/// Maximum number of messages on their way over one connection.
const STREAMS_MAX: usize = 4;

/// What a driver or a relay lets its peers pass on. Riders have none: their addresses are not public.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Listing {
    pub(crate) is_relay: bool,
    /// The cell of a free driver's topic.
    pub(crate) cell: Option<Cell>,
    /// The addresses of its offers.
    pub(crate) addrs: Vec<Vec<u8>>,
}

/// A relay that the sender's operator has named (P15.18).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Partner {
    pub(crate) key: PeerKey,
    pub(crate) addrs: Vec<Vec<u8>>,
    /// Whether the sender has no connection with it, and so passes no gossip on to it.
    pub(crate) is_down: bool,
    /// Whether it has named the sender too.
    pub(crate) is_mutual: bool,
}

/// All that a node tells one peer. Each message replaces the one before.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct PeerList {
    pub(crate) wants_peers: bool,
    pub(crate) own: Option<Listing>,
    /// Drivers that the sender does not reach at the addresses that it has.
    pub(crate) sought: Vec<PeerKey>,
    pub(crate) others: Vec<(PeerKey, Listing)>,
    /// Whether the sender wants to learn of a driver in any further cell at once (P15.17).
    pub(crate) seeks_far_cars: bool,
    /// A relay's partners. All its lists share them.
    pub(crate) partners: Arc<[Partner]>,
}

impl Listing {
    fn encode(&self, out: &mut Vec<u8>) {
        out.push(self.is_relay.into());
        out.extend(self.cell.map_or(0, Cell::index).to_be_bytes());
        put_addrs(out, &self.addrs);
    }

    fn decode(input: &mut &[u8]) -> Option<Self> {
        let is_relay = take(input)? == [1];
        let cell = match u64::from_be_bytes(take(input)?) {
            0 => None,
            index => Some(Cell::from_index(index, Resolution::TOPIC.get(), Resolution::TOPIC.get()).ok()?),
        };
        let addrs = take_addrs(input, ADDRS_MAX)?;
        Some(Self { is_relay, cell, addrs })
    }
}

impl PeerList {
    /// The cells of all drivers in the list.
    pub(crate) fn cells(&self) -> impl Iterator<Item = Cell> {
        self.own
            .iter()
            .chain(self.others.iter().map(|(_, listing)| listing))
            .filter_map(|listing| listing.cell)
    }

    /// Whether the sender exchanges all gossip with this relay.
    pub(crate) fn is_linked_to(&self, relay: &PeerKey) -> bool {
        self.partners.iter().any(|partner| partner.key == *relay && !partner.is_down)
    }

    fn encode(&self) -> Vec<u8> {
        let mut out = vec![self.wants_peers.into()];
        put_list(&mut out, self.own.as_slice(), Listing::encode);
        put_list(&mut out, &self.sought, |key, out| out.extend(key.as_bytes()));
        put_list(&mut out, &self.others, |(key, listing), out| {
            out.extend(key.as_bytes());
            listing.encode(out);
        });
        if self.seeks_far_cars || !self.partners.is_empty() {
            out.push(self.seeks_far_cars.into());
            put_partners(&mut out, &self.partners);
        }
        out
    }

    fn decode(input: &mut &[u8]) -> Option<Self> {
        let key = |input: &mut &[u8]| take(input).map(PeerKey::from_bytes);
        Some(Self {
            wants_peers: take(input)? == [1],
            own: take_list(input, 1, Listing::decode)?.pop(),
            sought: take_list(input, ENTRIES_MAX, key)?,
            others: take_list(input, ENTRIES_MAX, |input| key(input).zip(Listing::decode(input)))?,
            seeks_far_cars: take(input) == Some([1]),
            partners: take_partners(input, PARTNERS_MAX).unwrap_or_default().into(),
        })
    }
}

pub(super) fn put_partners(out: &mut Vec<u8>, partners: &[Partner]) {
    put_list(out, partners, |partner, out| {
        out.extend(partner.key.as_bytes());
        put_addrs(out, &partner.addrs);
    });
    out.extend(
        partners
            .iter()
            .map(|partner| u8::from(partner.is_down) * DOWN_FLAG + u8::from(partner.is_mutual) * MUTUAL_FLAG),
    );
}

pub(super) fn take_partners(input: &mut &[u8], most: usize) -> Option<Vec<Partner>> {
    let named = take_list(input, most, |input| take(input).zip(take_addrs(input, PARTNER_ADDRS_MAX)))?;
    let partners = named.into_iter().map(|(key, addrs)| {
        let [flags] = take(input).unwrap_or_default();
        Partner {
            key: PeerKey::from_bytes(key),
            addrs,
            is_down: flags & DOWN_FLAG != 0,
            is_mutual: flags & MUTUAL_FLAG != 0,
        }
    });
    Some(partners.collect())
}

fn put_addrs(out: &mut Vec<u8>, addrs: &[Vec<u8>]) {
    put_list(out, addrs, |addr, out| put_list(out, addr, |byte, out| out.push(*byte)));
}

fn take_addrs(input: &mut &[u8], most: usize) -> Option<Vec<Vec<u8>>> {
    take_list(input, most, |input| take_list(input, ADDR_BYTES_MAX, |input| take(input).map(|[byte]| byte)))
}

fn put_list<T>(out: &mut Vec<u8>, items: &[T], put: impl Fn(&T, &mut Vec<u8>)) {
    out.push(u8::try_from(items.len()).unwrap_or(u8::MAX));
    items.iter().for_each(|item| put(item, out));
}

fn take<const N: usize>(input: &mut &[u8]) -> Option<[u8; N]> {
    input.split_off(..N)?.try_into().ok()
}

fn take_list<T>(input: &mut &[u8], most: usize, item: impl Fn(&mut &[u8]) -> Option<T>) -> Option<Vec<T>> {
    let count = take(input).map(|[count]| usize::from(count)).filter(|count| *count <= most)?;
    (0..count).map(|_| item(input)).collect()
}

pub(crate) type PeerExchange = Behaviour<PeerListCodec>;

pub(crate) fn behaviour() -> PeerExchange {
    let config = Config::default().with_max_concurrent_streams(STREAMS_MAX);
    Behaviour::with_codec(PeerListCodec, [(PROTOCOL, ProtocolSupport::Full)], config)
}

/// One message on each stream; the answer is empty.
#[derive(Clone)]
pub(crate) struct PeerListCodec;

impl Codec for PeerListCodec {
    type Protocol = StreamProtocol;
    type Request = PeerList;
    type Response = ();

    async fn read_request<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<PeerList> {
        let mut bytes = Vec::new();
        io.take(MESSAGE_BYTES_MAX).read_to_end(&mut bytes).await?;
        PeerList::decode(&mut bytes.as_slice()).ok_or_else(|| io::ErrorKind::InvalidData.into())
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
        list: PeerList,
    ) -> io::Result<()> {
        io.write_all(&list.encode()).await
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_message_is_read_and_a_cut_or_larger_one_refused() {
        let cell = Some(Cell::at("40.758,-73.985".parse().unwrap(), Resolution::TOPIC));
        let listing = Listing { is_relay: false, cell, addrs: vec![vec![7; ADDR_BYTES_MAX]; ADDRS_MAX] };
        let key = PeerKey::from_bytes([1; 32]);
        let others = vec![(key, listing.clone()); ENTRIES_MAX];
        let partner = Partner {
            key,
            addrs: vec![vec![7; ADDR_BYTES_MAX]; PARTNER_ADDRS_MAX],
            is_down: true,
            is_mutual: true,
        };
        let mut list = PeerList {
            wants_peers: true,
            own: Some(listing),
            sought: vec![key; ENTRIES_MAX],
            others,
            seeks_far_cars: true,
            partners: vec![partner; PARTNERS_MAX].into(),
        };
        let bytes = list.encode();
        assert!(bytes.len() as u64 <= MESSAGE_BYTES_MAX);
        assert_eq!(PeerList::decode(&mut bytes.as_slice()).as_ref(), Some(&list));
        let required =
            PeerList { seeks_far_cars: false, partners: Arc::default(), ..list.clone() }.encode().len();
        assert!((0..required).step_by(97).all(|end| PeerList::decode(&mut &bytes[..end]).is_none()));
        list.sought.push(key);
        assert_eq!(PeerList::decode(&mut list.encode().as_slice()), None);
    }
}
