//! Parses OpenStreetMap extracts as PBF, as described at <https://wiki.openstreetmap.org/wiki/PBF_Format>, and as the
//! XML that its website exports.
//!
//! The parser reads only what roads and maps need: positions, ways, members of relations, and tags. It hands on each
//! element as it is read. A derived decoder, such as that of `prost`, first collects all of a block, so that a hostile
//! file of 31 kB takes 500 MiB.
#![forbid(unsafe_code)]

mod blobs;
pub mod sample;
mod xml;

use std::io::{self, BufReader, Read};

use blobs::{Blobs, too_large};

/// Maximum number of entries of a list of one way or relation. OpenStreetMap allows 2,000 places in a way and
/// 32,000 members in a relation.
const LIST_MAX: usize = 1_000_000;

/// The number of first bytes that show a file's form.
const SNIFFED_BYTES: u64 = 64;
/// The first bytes of packed files, with the packer and the command that unpacks them.
const PACKERS: [(&[u8], &str, &str); 4] = [
    (b"\x1f\x8b", "gzip", "gunzip"),
    (b"BZh", "bzip2", "bunzip2"),
    (b"\xfd7zXZ", "xz", "unxz"),
    (b"PK\x03\x04", "zip", "unzip"),
];

/// Keys and values.
pub type Tags<'b> = &'b [(&'b str, &'b str)];

/// The value of a key.
#[must_use]
pub fn tag<'b>(tags: Tags<'b>, key: &str) -> Option<&'b str> {
    tags.iter().find(|(known, _)| *known == key).map(|(_, value)| *value)
}

/// Members of a relation: their ids and roles.
pub type Members<'b> = &'b [(i64, &'b str)];

/// What an extract holds.
#[derive(Debug)]
pub enum Element<'b> {
    /// A place, in 1e-7 degree.
    Place {
        /// Its id.
        id: i64,
        /// Latitude.
        lat: i64,
        /// Longitude.
        lon: i64,
        /// Its tags.
        tags: Tags<'b>,
    },
    /// A way.
    Way {
        /// Its id.
        id: i64,
        /// Its places in order.
        refs: &'b [i64],
        /// Its tags.
        tags: Tags<'b>,
    },
    /// A relation.
    Relation {
        /// The ways among its members, with their roles.
        ways: &'b [(i64, &'b str)],
        /// Its tags.
        tags: Tags<'b>,
    },
}

/// Why a file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum PbfError {
    /// The file has another form.
    #[error("this is no OpenStreetMap file: a .osm.pbf or .osm file is needed")]
    NotPbf,
    /// The blocks are packed in another way.
    #[error(
        "it is not packed with zlib: `osmium cat FILE -o CITY.osm.pbf` makes a file of it that can be read"
    )]
    NotZlib,
    /// The file is cut off or damaged.
    #[error("it is damaged or ends early ({0}): download it again")]
    Damaged(&'static str),
    /// Most points of its roads have no position.
    #[error(
        "it lacks the points of its roads, as a file of `osmium add-locations-to-ways` does once another tool has \
         rewritten it: import that file itself, or the original extract"
    )]
    MissingPoints,
    /// The server that exported it has given up, with this remark.
    #[error("it is incomplete, because its server wrote {0:?}: export it again, or export a smaller area")]
    Incomplete(String),
    /// It cannot be read, is beyond a limit ([`io::ErrorKind::FileTooLarge`]), or requires a feature that
    /// this crate lacks ([`io::ErrorKind::Unsupported`]).
    #[error(transparent)]
    Io(#[from] io::Error),
}

type Found<T> = Result<T, PbfError>;

/// What takes the elements of an extract; its error ends the reading.
type Each<'e> = &'e mut dyn FnMut(Element<'_>) -> io::Result<()>;

/// The same, with the places among the members of a relation.
type EachWithPlaces<'e> = &'e mut dyn FnMut(Element<'_>, Members<'_>) -> io::Result<()>;

/// Gives every element of an extract to `each`, in the order of the file. Places may follow ways, and may
/// come more than once: extracts can be joined, and a way that holds the positions of its places
/// (`LocationsOnWays`) gives them, without tags, before itself.
///
/// # Errors
/// When the file is no extract, is damaged or incomplete, is beyond a limit, or requires an unknown feature.
pub fn read(reader: impl Read, each: &mut dyn FnMut(Element<'_>)) -> Found<()> {
    try_read(reader, &mut |element, _| {
        each(element);
        Ok(())
    })
}

/// As [`read`], until `each` fails. With a relation, `each` also gets the places among its members.
///
/// # Errors
/// Those of [`read`], and that of `each` as [`PbfError::Io`].
pub fn try_read(mut reader: impl Read, each: EachWithPlaces<'_>) -> Found<()> {
    let mut start = Vec::new();
    reader.by_ref().take(SNIFFED_BYTES).read_to_end(&mut start)?;
    let reader = start.as_slice().chain(reader);
    if is_xml(&start) {
        return xml::read(BufReader::new(reader), each);
    }
    if let Some((_, packer, command)) = PACKERS.iter().find(|(signature, ..)| start.starts_with(signature)) {
        let how = format!("this is packed with {packer}: unpack it with `{command} FILE` first");
        return Err(io::Error::new(io::ErrorKind::Unsupported, how).into());
    }
    let mut blobs = Blobs::new(reader);
    while let Some(bytes) = blobs.next_block()? {
        block(&bytes, each)?;
    }
    Ok(())
}

fn is_xml(start: &[u8]) -> bool {
    start.strip_prefix(b"\xef\xbb\xbf").unwrap_or(start).trim_ascii_start().starts_with(b"<")
}

/// How places of a block are written: steps and origins, in 1e-9 degree.
struct Grid {
    step: i64,
    lat: i64,
    lon: i64,
}

impl Grid {
    fn e7(&self, lat: i64, lon: i64) -> (i64, i64) {
        let of = |origin: i64, steps: i64| origin.saturating_add(self.step.saturating_mul(steps)) / 100;
        (of(self.lat, lat), of(self.lon, lon))
    }
}

fn block(block: &[u8], each: EachWithPlaces<'_>) -> Found<()> {
    let mut strings: Vec<&str> = Vec::new();
    let mut grid = Grid { step: 100, lat: 0, lon: 0 };
    for field in Fields(block) {
        match field? {
            (1, Value::Bytes(table)) => {
                for string in Fields(table) {
                    if let (1, Value::Bytes(text)) = string? {
                        strings.push(std::str::from_utf8(text).unwrap_or_default());
                    }
                }
            }
            (17, Value::Number(step)) => grid.step = step.cast_signed(),
            (19, Value::Number(origin)) => grid.lat = origin.cast_signed(),
            (20, Value::Number(origin)) => grid.lon = origin.cast_signed(),
            _ => {}
        }
    }
    for field in Fields(block) {
        let (2, Value::Bytes(group)) = field? else { continue };
        for member in Fields(group) {
            let alone: Each<'_> = &mut |element| each(element, &[]);
            match member? {
                (1, Value::Bytes(place)) => one_place(place, &grid, &strings, alone)?,
                (2, Value::Bytes(places)) => dense_places(places, &grid, &strings, alone)?,
                (3, Value::Bytes(way)) => one_way(way, &grid, &strings, alone)?,
                (4, Value::Bytes(relation)) => one_relation(relation, &strings, each)?,
                _ => {}
            }
        }
    }
    Ok(())
}

fn one_place(place: &[u8], grid: &Grid, strings: &[&str], each: Each<'_>) -> Found<()> {
    let (mut id, mut lat, mut lon) = (0, 0, 0);
    let (mut keys, mut values) = (Vec::new(), Vec::new());
    for field in Fields(place) {
        match field? {
            (1, Value::Number(number)) => id = signed(number),
            (2, Value::Bytes(packed)) => keys = numbers(packed)?,
            (3, Value::Bytes(packed)) => values = numbers(packed)?,
            (8, Value::Number(number)) => lat = signed(number),
            (9, Value::Number(number)) => lon = signed(number),
            _ => {}
        }
    }
    let (lat, lon) = grid.e7(lat, lon);
    each(Element::Place { id, lat, lon, tags: &tags(&keys, &values, strings) })?;
    Ok(())
}

/// Many places: each is written as its difference from the one before, and the tags of all are
/// one list, with a 0 after each place.
fn dense_places(places: &[u8], grid: &Grid, strings: &[&str], each: Each<'_>) -> Found<()> {
    let (mut ids, mut lats, mut lons, mut tagged) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for field in Fields(places) {
        match field? {
            (1, Value::Bytes(packed)) => ids = summed(packed)?,
            (8, Value::Bytes(packed)) => lats = summed(packed)?,
            (9, Value::Bytes(packed)) => lons = summed(packed)?,
            (10, Value::Bytes(packed)) => tagged = numbers(packed)?,
            _ => {}
        }
    }
    let mut tagged = tagged.into_iter();
    for ((id, lat), lon) in ids.into_iter().zip(lats).zip(lons) {
        let (mut keys, mut values) = (Vec::new(), Vec::new());
        while let Some(key) = tagged.next().filter(|key| *key != 0) {
            keys.push(key);
            values.extend(tagged.next());
        }
        let (lat, lon) = grid.e7(lat, lon);
        each(Element::Place { id, lat, lon, tags: &tags(&keys, &values, strings) })?;
    }
    Ok(())
}

fn one_way(way: &[u8], grid: &Grid, strings: &[&str], each: Each<'_>) -> Found<()> {
    let (mut id, mut keys, mut values, mut refs) = (0, Vec::new(), Vec::new(), Vec::new());
    let (mut lats, mut lons) = (Vec::new(), Vec::new());
    for field in Fields(way) {
        match field? {
            (1, Value::Number(number)) => id = number.cast_signed(),
            (2, Value::Bytes(packed)) => keys = numbers(packed)?,
            (3, Value::Bytes(packed)) => values = numbers(packed)?,
            (8, Value::Bytes(packed)) => refs = summed(packed)?,
            (9, Value::Bytes(packed)) => lats = summed(packed)?,
            (10, Value::Bytes(packed)) => lons = summed(packed)?,
            _ => {}
        }
    }
    check_lists(&[keys.len(), refs.len()])?;
    for ((&id, lat), lon) in refs.iter().zip(lats).zip(lons) {
        let (lat, lon) = grid.e7(lat, lon);
        each(Element::Place { id, lat, lon, tags: &[] })?;
    }
    each(Element::Way { id, refs: &refs, tags: &tags(&keys, &values, strings) })?;
    Ok(())
}

fn one_relation(relation: &[u8], strings: &[&str], each: EachWithPlaces<'_>) -> Found<()> {
    /// The types of members.
    const PLACE: u64 = 0;
    const WAY: u64 = 1;
    let (mut keys, mut values) = (Vec::new(), Vec::new());
    let (mut roles, mut ids, mut types) = (Vec::new(), Vec::new(), Vec::new());
    for field in Fields(relation) {
        match field? {
            (2, Value::Bytes(packed)) => keys = numbers(packed)?,
            (3, Value::Bytes(packed)) => values = numbers(packed)?,
            (8, Value::Bytes(packed)) => roles = numbers(packed)?,
            (9, Value::Bytes(packed)) => ids = summed(packed)?,
            (10, Value::Bytes(packed)) => types = numbers(packed)?,
            _ => {}
        }
    }
    check_lists(&[keys.len(), ids.len()])?;
    let members = |wanted: u64| -> Vec<(i64, &str)> {
        let members = ids.iter().zip(&types).zip(&roles).filter(|((_, kind), _)| **kind == wanted);
        members.map(|((id, _), role)| (*id, text(strings, *role).unwrap_or_default())).collect()
    };
    each(Element::Relation { ways: &members(WAY), tags: &tags(&keys, &values, strings) }, &members(PLACE))?;
    Ok(())
}

fn check_lists(lengths: &[usize]) -> Found<()> {
    if lengths.iter().all(|length| *length <= LIST_MAX) {
        return Ok(());
    }
    Err(too_large(format!("a way or relation has more points, members or tags than the limit of {LIST_MAX}")))
}

fn tags<'b>(keys: &[u64], values: &[u64], strings: &[&'b str]) -> Vec<(&'b str, &'b str)> {
    let both = |(key, value): (&u64, &u64)| Some((text(strings, *key)?, text(strings, *value)?));
    keys.iter().zip(values).filter_map(both).collect()
}

fn text<'b>(strings: &[&'b str], index: u64) -> Option<&'b str> {
    strings.get(usize::try_from(index).ok()?).copied()
}

// ---- protocol buffers, as far as they are needed ----

enum Value<'b> {
    Number(u64),
    Bytes(&'b [u8]),
    /// Of a form that no field here has.
    Other,
}

/// The fields of a message, with their numbers.
struct Fields<'b>(&'b [u8]);

impl<'b> Iterator for Fields<'b> {
    type Item = Found<(u64, Value<'b>)>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.0.is_empty() {
            return None;
        }
        let field = self.field();
        if field.is_err() {
            self.0 = &[];
        }
        Some(field)
    }
}

impl<'b> Fields<'b> {
    fn field(&mut self) -> Found<(u64, Value<'b>)> {
        let tag = varint(&mut self.0)?;
        let value = match tag & 7 {
            0 => Value::Number(varint(&mut self.0)?),
            1 => self.take(8).map(|_| Value::Other)?,
            2 => {
                let size = varint(&mut self.0)?;
                Value::Bytes(self.take(usize::try_from(size).unwrap_or(usize::MAX))?)
            }
            5 => self.take(4).map(|_| Value::Other)?,
            _ => return Err(PbfError::Damaged("a field of no known form")),
        };
        Ok((tag >> 3, value))
    }

    fn take(&mut self, size: usize) -> Found<&'b [u8]> {
        let (taken, rest) =
            self.0.split_at_checked(size).ok_or(PbfError::Damaged("a field is longer than its block"))?;
        self.0 = rest;
        Ok(taken)
    }
}

fn varint(bytes: &mut &[u8]) -> Found<u64> {
    let mut number = 0;
    for shift in (0..64).step_by(7) {
        let (first, rest) = bytes.split_first().ok_or(PbfError::Damaged("a number is cut off"))?;
        *bytes = rest;
        number |= u64::from(first & 0x7f) << shift;
        if first & 0x80 == 0 {
            return Ok(number);
        }
    }
    Err(PbfError::Damaged("a number is too long"))
}

fn numbers(mut packed: &[u8]) -> Found<Vec<u64>> {
    let mut numbers = Vec::new();
    while !packed.is_empty() {
        numbers.push(varint(&mut packed)?);
    }
    Ok(numbers)
}

/// Numbers that are written as differences.
fn summed(packed: &[u8]) -> Found<Vec<i64>> {
    let mut sum = 0_i64;
    let add = |number: u64| {
        sum = sum.wrapping_add(signed(number));
        sum
    };
    Ok(numbers(packed)?.into_iter().map(add).collect())
}

/// 0, -1, 1, -2, … are written as 0, 1, 2, 3, ….
const fn signed(number: u64) -> i64 {
    (number >> 1).cast_signed() ^ -(number & 1).cast_signed()
}
