//! DRIVER_OFFER (P4.2) and RIDER_OFFER (P4.3).

use std::fmt;

use hailmesh_types::{
    Amount, Cell, Class, Currency, Duration, Features, PeerKey, Seats, StatementId, Tariff, Timestamp,
};

use super::{AcceptMode, Addrs, Certs, Extensions, body};
use crate::DecodeError;
use crate::codec::{self, Cells, Codec, Millis, Reader, RecordReader, RecordWriter, U16, U64, Writer, codes};
use crate::limits::{ADDR_BYTES_MAX, STATEMENT_BYTES_MAX};

/// Maximum number of bytes that an envelope adds to its body (P2.1).
const ENVELOPE_BYTES: usize = 115;
/// Bounds of `ttl` (P4.2).
type Ttl = Millis<10_000, 120_000>;
/// Bounds of `cell` (P4.2).
type OfferCell = Cells<7, 10>;
/// Bounds of `seq` (P4.2).
type Seq = U64<1, { u64::MAX }>;
/// Bounds of `attempt` (P4.3).
type Attempt = U16<1, { u16::MAX }>;

/// A binary multiaddress of at most 80 bytes. Only the network crate interprets it. `Debug` prints no
/// address.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(Vec<u8>);

impl Address {
    /// Wraps a binary multiaddress after checking its length.
    ///
    /// # Errors
    /// The address is longer than 80 bytes.
    pub fn new(bytes: impl Into<Vec<u8>>) -> Result<Self, DecodeError> {
        let bytes = bytes.into();
        if bytes.len() <= ADDR_BYTES_MAX {
            Ok(Self(bytes))
        } else {
            let found = bytes.len();
            Err(DecodeError::new(
                "P2",
                format!("an address of {found} bytes: at most {ADDR_BYTES_MAX} are allowed"),
            ))
        }
    }

    /// The prefix that groups neighbouring IP addresses: a whole IPv4 address, or 48 bits of an IPv6 one.
    /// None for other addresses.
    #[must_use]
    pub fn neighbourhood(&self) -> Option<[u8; 7]> {
        // The codes of multiaddresses.
        const IP4: u8 = 4;
        const IP6: u8 = 41;
        match *self.0.as_slice() {
            [IP4, a, b, c, d, ..] => Some([IP4, a, b, c, d, 0, 0]),
            [IP6, a, b, c, d, e, f, ..] => Some([IP6, a, b, c, d, e, f]),
            _ => None,
        }
    }

    /// The bytes of the multiaddress.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<address>")
    }
}

impl Codec for Address {
    type Value = Self;

    fn write(value: &Self, out: &mut Writer) {
        out.bytes(&value.0);
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let bytes = input.bytes()?;
        if bytes.len() > ADDR_BYTES_MAX {
            return Err(DecodeError::value(format!("of {} bytes: at most {ADDR_BYTES_MAX}", bytes.len())));
        }
        Ok(Self(bytes.to_vec()))
    }
}

codes! {
    /// Whether an offer is live or withdrawn.
    pub enum OfferStatus {
        /// The driver is available, or the rider wants a ride.
        Live = 1 "live",
        /// The author has withdrawn the offer.
        Withdrawn = 2 "withdrawn",
    }
}

/// The terms of a live driver's offer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriverTerms {
    /// The class of the vehicle.
    pub class: Class,
    /// Free seats.
    pub seats: Seats,
    /// The features of the vehicle.
    pub features: Features,
    /// The tariff; binding until `issued` + `ttl` + 30 s (P9.2).
    pub tariff: Tariff,
    /// Whether node or user decides on requests.
    pub accept_mode: AcceptMode,
}

/// A driver's offer of availability (P4.2).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriverOffer {
    /// The offer's sequence number: at least 1, strictly rising per key.
    pub seq: u64,
    /// When the DRIVER_OFFER was issued, by its signer's clock.
    pub issued: Timestamp,
    /// How long the DRIVER_OFFER is valid, 10 s to 120 s.
    pub ttl: Duration,
    /// The cell of the driver, resolution 7 to 10.
    pub cell: Cell,
    /// The open slot: during a hold the held one, once firm the next one.
    pub slot: u64,
    /// The terms; absent in a withdrawn offer.
    pub live: Option<DriverTerms>,
    /// Where to reach the driver, at most 3; only in a live offer.
    pub addrs: Vec<Address>,
    /// The leaf certificate.
    pub cert_id: Option<StatementId>,
    /// At most 2 certificates of at most 288 bytes; only in a live offer and with
    /// `cert_id`.
    pub certs: Vec<Vec<u8>>,
    /// Proof of work (P16.6).
    pub pow: Option<[u8; 8]>,
    /// The ACCEPT that bound slot − 1; absent exactly when `slot` is 0.
    pub head: Option<StatementId>,
    /// The extensions of the DRIVER_OFFER (P2.11).
    pub ext: Extensions,
}

/// The terms of a live rider's offer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RiderTerms {
    /// The class of vehicle.
    pub class: Class,
    /// Seats needed.
    pub seats: Seats,
    /// Features that the vehicle must have.
    pub features: Features,
    /// Number of the search, at least 1; rises with every new search for the same ride.
    pub attempt: u16,
    /// The most that the ride may cost.
    pub max_fare: Option<(Amount, Currency)>,
    /// The transport key to dial.
    pub peer: PeerKey,
}

/// A rider's offer, which says that the rider looks for a ride (P4.3). It never holds an exact
/// position, a destination or an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RiderOffer {
    /// The offer's sequence number: at least 1, strictly rising per key.
    pub seq: u64,
    /// When the RIDER_OFFER was issued, by its signer's clock.
    pub issued: Timestamp,
    /// How long the RIDER_OFFER is valid, 10 s to 120 s.
    pub ttl: Duration,
    /// The cell of the pickup, resolution 7 to 10.
    pub cell: Cell,
    /// The open slot; once the rider has confirmed, the next one.
    pub slot: u64,
    /// The terms; absent in a withdrawn offer.
    pub live: Option<RiderTerms>,
    /// The leaf certificate.
    pub cert_id: Option<StatementId>,
    /// At most 2 certificates of at most 288 bytes; only in a live offer and with
    /// `cert_id`.
    pub certs: Vec<Vec<u8>>,
    /// Proof of work (P16.6).
    pub pow: Option<[u8; 8]>,
    /// The extensions of the RIDER_OFFER (P2.11).
    pub ext: Extensions,
}

body!(dated DriverOffer with certs);
body!(dated RiderOffer with certs);

macro_rules! standing {
    ($name:ident) => {
        impl $name {
            /// Whether the offer is live, not withdrawn.
            #[must_use]
            pub const fn is_live(&self) -> bool {
                self.live.is_some()
            }

            /// The status as encoded.
            #[must_use]
            pub const fn status(&self) -> OfferStatus {
                if self.is_live() { OfferStatus::Live } else { OfferStatus::Withdrawn }
            }

            /// The moment at which the offer expires: `issued` + `ttl`.
            #[must_use]
            pub fn expires(&self) -> Timestamp {
                self.issued + self.ttl
            }
        }
    };
}

standing!(DriverOffer);
standing!(RiderOffer);

impl DriverOffer {
    /// Leaves out the last addresses until the statement is within its size. Beside two certificates, three long
    /// ones have no room (P13.10).
    pub fn fit_addresses(&mut self) {
        let is_long = |offer: &Self| {
            !offer.certs.is_empty()
                && codec::encode::<Self>(offer).len() + ENVELOPE_BYTES > STATEMENT_BYTES_MAX
        };
        while is_long(self) && self.addrs.pop().is_some() {}
    }
}

/// A field of a live offer.
fn put_live<T, C: Codec>(record: &mut RecordWriter<'_>, live: Option<&T>, field: impl Fn(&T) -> &C::Value) {
    match live {
        Some(terms) => record.put::<C>(field(terms)),
        None => record.skip(),
    }
}

/// Refuses fields that a withdrawn offer must not have.
fn forbid_all(record: &mut RecordReader<'_, '_>, fields: &[&'static str]) -> Result<(), DecodeError> {
    fields.iter().try_for_each(|field| record.forbid(field))
}

/// Checks the last fields, which both kinds of offer have.
fn check_tail(
    clause: &'static str,
    is_live: bool,
    cert_id: Option<&StatementId>,
    certs: &[Vec<u8>],
) -> Result<(), DecodeError> {
    let refuse = |what: &str| Err(DecodeError::new(clause, what));
    if !is_live && !certs.is_empty() {
        return refuse("certs in a withdrawn offer");
    }
    if cert_id.is_none() && !certs.is_empty() {
        return refuse("certs without cert_id");
    }
    Ok(())
}

impl Codec for DriverOffer {
    type Value = Self;

    fn write(offer: &Self, out: &mut Writer) {
        let live = offer.live.as_ref();
        let mut record = out.record();
        record.put::<Seq>(&offer.seq);
        record.put::<Timestamp>(&offer.issued);
        record.put::<Ttl>(&offer.ttl);
        record.put::<OfferStatus>(&offer.status());
        record.put::<OfferCell>(&offer.cell);
        record.put::<u64>(&offer.slot);
        put_live::<_, Class>(&mut record, live, |terms| &terms.class);
        put_live::<_, Seats>(&mut record, live, |terms| &terms.seats);
        put_live::<_, Features>(&mut record, live, |terms| &terms.features);
        put_live::<_, Tariff>(&mut record, live, |terms| &terms.tariff);
        put_live::<_, AcceptMode>(&mut record, live, |terms| &terms.accept_mode);
        record.put::<Addrs>(&offer.addrs);
        record.put::<Option<StatementId>>(&offer.cert_id);
        record.put::<Certs>(&offer.certs);
        record.put::<Option<[u8; 8]>>(&offer.pow);
        record.put::<Option<StatementId>>(&offer.head);
        record.put::<Extensions>(&offer.ext);
        record.close();
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut record = input.record("P4.2")?;
        let seq = record.take::<Seq>("seq")?;
        let issued = record.take::<Timestamp>("issued")?;
        let ttl = record.take::<Ttl>("ttl")?;
        let status = record.take::<OfferStatus>("status")?;
        let cell = record.take::<OfferCell>("cell")?;
        let slot = record.take::<u64>("slot")?;
        let live = match status {
            OfferStatus::Live => Some(DriverTerms {
                class: record.take::<Class>("class")?,
                seats: record.take::<Seats>("seats")?,
                features: record.take::<Features>("features")?,
                tariff: record.take::<Tariff>("tariff")?,
                accept_mode: record.take::<AcceptMode>("accept_mode")?,
            }),
            OfferStatus::Withdrawn => {
                forbid_all(&mut record, &["class", "seats", "features", "tariff", "accept_mode"])?;
                None
            }
        };
        let offer = Self {
            seq,
            issued,
            ttl,
            cell,
            slot,
            live,
            addrs: record.take::<Addrs>("addrs")?,
            cert_id: record.take::<Option<StatementId>>("cert_id")?,
            certs: record.take::<Certs>("certs")?,
            pow: record.take::<Option<[u8; 8]>>("pow")?,
            head: record.take::<Option<StatementId>>("head")?,
            ext: record.take::<Extensions>("ext")?,
        };
        record.close()?;
        if !offer.is_live() && !offer.addrs.is_empty() {
            return Err(DecodeError::new("P4.2", "addrs in a withdrawn offer"));
        }
        check_tail("P4.2", offer.is_live(), offer.cert_id.as_ref(), &offer.certs)?;
        if offer.head.is_some() == (offer.slot == 0) {
            let found = if offer.slot == 0 { "present" } else { "missing" };
            return Err(DecodeError::new("P4.2", format!("head is {found} with slot {}", offer.slot)));
        }
        Ok(offer)
    }
}

impl Codec for RiderOffer {
    type Value = Self;

    fn write(offer: &Self, out: &mut Writer) {
        let live = offer.live.as_ref();
        let max_fare = live.and_then(|terms| terms.max_fare);
        let mut record = out.record();
        record.put::<Seq>(&offer.seq);
        record.put::<Timestamp>(&offer.issued);
        record.put::<Ttl>(&offer.ttl);
        record.put::<OfferStatus>(&offer.status());
        record.put::<OfferCell>(&offer.cell);
        record.put::<u64>(&offer.slot);
        put_live::<_, Class>(&mut record, live, |terms| &terms.class);
        put_live::<_, Seats>(&mut record, live, |terms| &terms.seats);
        put_live::<_, Features>(&mut record, live, |terms| &terms.features);
        put_live::<_, Attempt>(&mut record, live, |terms| &terms.attempt);
        record.put::<Option<Amount>>(&max_fare.map(|(fare, _)| fare));
        record.put::<Option<Currency>>(&max_fare.map(|(_, currency)| currency));
        put_live::<_, PeerKey>(&mut record, live, |terms| &terms.peer);
        record.put::<Option<StatementId>>(&offer.cert_id);
        record.put::<Certs>(&offer.certs);
        record.put::<Option<[u8; 8]>>(&offer.pow);
        record.put::<Extensions>(&offer.ext);
        record.close();
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut record = input.record("P4.3")?;
        let seq = record.take::<Seq>("seq")?;
        let issued = record.take::<Timestamp>("issued")?;
        let ttl = record.take::<Ttl>("ttl")?;
        let status = record.take::<OfferStatus>("status")?;
        let cell = record.take::<OfferCell>("cell")?;
        let slot = record.take::<u64>("slot")?;
        let live = match status {
            OfferStatus::Live => Some(RiderTerms {
                class: record.take::<Class>("class")?,
                seats: record.take::<Seats>("seats")?,
                features: record.take::<Features>("features")?,
                attempt: record.take::<Attempt>("attempt")?,
                max_fare: take_max_fare(&mut record)?,
                peer: record.take::<PeerKey>("peer")?,
            }),
            OfferStatus::Withdrawn => {
                let never = ["class", "seats", "features", "attempt", "max_fare", "currency", "peer"];
                forbid_all(&mut record, &never)?;
                None
            }
        };
        let offer = Self {
            seq,
            issued,
            ttl,
            cell,
            slot,
            live,
            cert_id: record.take::<Option<StatementId>>("cert_id")?,
            certs: record.take::<Certs>("certs")?,
            pow: record.take::<Option<[u8; 8]>>("pow")?,
            ext: record.take::<Extensions>("ext")?,
        };
        record.close()?;
        check_tail("P4.3", offer.is_live(), offer.cert_id.as_ref(), &offer.certs)?;
        Ok(offer)
    }
}

fn take_max_fare(record: &mut RecordReader<'_, '_>) -> Result<Option<(Amount, Currency)>, DecodeError> {
    let fare = record.take::<Option<Amount>>("max_fare")?;
    let currency = record.take::<Option<Currency>>("currency")?;
    match (fare, currency) {
        (Some(fare), Some(currency)) => Ok(Some((fare, currency))),
        (None, None) => Ok(None),
        (Some(_), None) => Err(DecodeError::new("P4.3", "max_fare without currency")),
        (None, Some(_)) => Err(DecodeError::new("P4.3", "currency without max_fare")),
    }
}
