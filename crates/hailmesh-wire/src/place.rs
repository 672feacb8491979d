//! The content of openings (P5.3): exact places, contacts and the vehicle. A node shows
//! each to one party, at a defined moment (P8.7); `Debug` never prints them.

use std::fmt;

use hailmesh_types::{GeoPoint, Hash, PeerKey, Text};

use crate::codec::{self, Codec, Reader, RecordReader, RecordWriter, Secret, Writer};
use crate::limits::OPENING_CONTENT_BYTES_MAX;
use crate::statements::Addrs;
use crate::{Address, DecodeError, Opening, Purpose};

const CLAUSE: &str = "P5.3";
/// Maximum size in bytes of a contact card that are not text: the heads of the record and of three strings.
const CONTACT_HEADS_BYTES: usize = 8;

/// Where to pick up the rider, and how to reach the rider's node.
#[derive(Clone, PartialEq, Eq)]
pub struct PickupPlace {
    /// The exact place.
    pub point: GeoPoint,
    /// Commitment to the [`ContactCard`].
    pub contact: Hash,
    /// The rider's transport key.
    pub peer: PeerKey,
    /// Where to reach the rider's node, at most 3.
    pub addrs: Vec<Address>,
}

/// The passenger's contact details. The driver sees them at the pickup, not before.
#[derive(Clone, PartialEq, Eq)]
pub struct ContactCard {
    /// The name of the passenger.
    pub name: Text<32>,
    /// A telephone number.
    pub phone: Text<24>,
    /// Directions to the place.
    pub note: Text<200>,
}

/// The destination.
#[derive(Clone, PartialEq, Eq)]
pub struct DropPlace {
    /// The exact place.
    pub point: GeoPoint,
    /// Directions to the place.
    pub note: Text<200>,
}

/// The vehicle that comes.
#[derive(Clone, PartialEq, Eq)]
pub struct VehicleCard {
    /// The number plate.
    pub plate: Text<16>,
    /// The model.
    pub model: Text<32>,
    /// The colour.
    pub colour: Text<16>,
    /// Hash of a photograph.
    pub photo: Option<Hash>,
    /// The salt that opens the commitment in the CREDENTIAL.
    pub credential_salt: Option<[u8; 32]>,
}

macro_rules! opening {
    ($name:ident, $hidden:literal) => {
        impl $name {
            /// The opening with this salt.
            #[must_use]
            pub fn to_opening(&self, salt: [u8; 32]) -> Opening {
                Opening { salt, content: codec::encode::<Self>(self) }
            }

            /// Reads the content of an opening.
            ///
            /// # Errors
            /// P5.3 when the content has another form.
            pub fn from_opening(opening: &Opening) -> Result<Self, DecodeError> {
                codec::decode::<Self>(&opening.content)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str($hidden)
            }
        }
    };
}

opening!(PickupPlace, "<pickup>");
opening!(ContactCard, "<contact>");
opening!(DropPlace, "<destination>");
opening!(VehicleCard, "<vehicle>");

/// The short form of a card: each text cut to as many bytes as it may have characters (P5.3). None for a
/// card that is short already, and for other openings.
pub(crate) fn short_card(purpose: Purpose, opening: &Opening) -> Option<Vec<u8>> {
    fn cut<const N: usize>(text: &Text<N>) -> Text<N> {
        text.beginning(N)
    }
    let content = match purpose {
        Purpose::Pickup | Purpose::Drop => return None,
        Purpose::Contact => {
            let ContactCard { name, phone, note } = &ContactCard::from_opening(opening).ok()?;
            codec::encode::<ContactCard>(&ContactCard { name: cut(name), phone: cut(phone), note: cut(note) })
        }
        Purpose::Vehicle => {
            let card = VehicleCard::from_opening(opening).ok()?;
            // The number tells cars apart. It ends a plate in Japan, and begins it in Thailand.
            let digits = |part: &Text<16>| part.as_str().bytes().filter(u8::is_ascii_digit).count();
            let plate = std::cmp::max_by_key(card.plate.end(16), cut(&card.plate), digits);
            let (model, colour) = (cut(&card.model), cut(&card.colour));
            codec::encode::<VehicleCard>(&VehicleCard { plate, model, colour, ..card })
        }
    };
    (content != opening.content).then_some(content)
}

/// A text on a card: at most `N` characters.
struct Characters<const N: usize>;

impl<const N: usize> Codec for Characters<N> {
    type Value = Text<N>;

    fn write(value: &Text<N>, out: &mut Writer) {
        out.bytes(value.as_str().as_bytes());
    }

    fn read(input: &mut Reader<'_>) -> Result<Text<N>, DecodeError> {
        let text = std::str::from_utf8(input.bytes()?).map_err(|_| DecodeError::value("is not UTF-8"))?;
        Text::of_characters(text).map_err(|error| DecodeError::value(error.to_string()))
    }
}

pub(crate) fn put_point(record: &mut RecordWriter<'_>, point: GeoPoint) {
    record.put_int(point.lat_e7());
    record.put_int(point.lon_e7());
}

pub(crate) fn take_point(
    record: &mut RecordReader<'_, '_>,
    clause: &'static str,
) -> Result<GeoPoint, DecodeError> {
    let (lat, lon) = (record.take_int("lat")?, record.take_int("lon")?);
    // The text of a `GeoError` names the place, which logs must not hold.
    GeoPoint::from_e7(lat, lon).map_err(|_| DecodeError::new(clause, "a place off the globe"))
}

impl Codec for PickupPlace {
    type Value = Self;

    fn write(place: &Self, out: &mut Writer) {
        let mut record = out.record();
        put_point(&mut record, place.point);
        record.put::<Hash>(&place.contact);
        record.put::<PeerKey>(&place.peer);
        record.put::<Addrs>(&place.addrs);
        record.close();
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut record = input.record(CLAUSE)?;
        let place = Self {
            point: take_point(&mut record, CLAUSE)?,
            contact: record.take::<Hash>("contact")?,
            peer: record.take::<PeerKey>("peer")?,
            addrs: record.take::<Addrs>("addrs")?,
        };
        record.close()?;
        Ok(place)
    }
}

impl Codec for ContactCard {
    type Value = Self;

    fn write(card: &Self, out: &mut Writer) {
        let mut record = out.record();
        record.put::<Characters<32>>(&card.name);
        record.put::<Characters<24>>(&card.phone);
        let used = CONTACT_HEADS_BYTES + card.name.as_str().len() + card.phone.as_str().len();
        record.put::<Characters<200>>(&card.note.beginning(OPENING_CONTENT_BYTES_MAX - used));
        record.close();
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut record = input.record(CLAUSE)?;
        let card = Self {
            name: record.take::<Characters<32>>("name")?,
            phone: record.take::<Characters<24>>("phone")?,
            note: record.take::<Characters<200>>("note")?,
        };
        record.close()?;
        Ok(card)
    }
}

impl Codec for DropPlace {
    type Value = Self;

    fn write(place: &Self, out: &mut Writer) {
        let mut record = out.record();
        put_point(&mut record, place.point);
        record.put::<Text<200>>(&place.note);
        record.close();
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut record = input.record(CLAUSE)?;
        let place = Self { point: take_point(&mut record, CLAUSE)?, note: record.take::<Text<200>>("note")? };
        record.close()?;
        Ok(place)
    }
}

impl Codec for VehicleCard {
    type Value = Self;

    fn write(card: &Self, out: &mut Writer) {
        let mut record = out.record();
        record.put::<Characters<16>>(&card.plate);
        record.put::<Characters<32>>(&card.model);
        record.put::<Characters<16>>(&card.colour);
        record.put::<Option<Hash>>(&card.photo);
        record.put::<Option<Secret<32>>>(&card.credential_salt);
        record.close();
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut record = input.record(CLAUSE)?;
        let card = Self {
            plate: record.take::<Characters<16>>("plate")?,
            model: record.take::<Characters<32>>("model")?,
            colour: record.take::<Characters<16>>("colour")?,
            photo: record.take::<Option<Hash>>("photo")?,
            credential_salt: record.take::<Option<Secret<32>>>("credential_salt")?,
        };
        record.close()?;
        Ok(card)
    }
}
