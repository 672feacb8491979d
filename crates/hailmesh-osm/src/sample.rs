//! Writes small extracts, for tests.
#![expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "samples are small")]

use miniz_oxide::deflate::compress_to_vec_zlib;

use crate::{Members, Tags};

fn varint(mut value: u64, out: &mut Vec<u8>) {
    while value >= 0x80 {
        out.push((value & 0x7f) as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

fn zigzag(value: i64) -> u64 {
    ((value << 1) ^ (value >> 63)) as u64
}

fn number(field: u64, value: u64, out: &mut Vec<u8>) {
    varint(field << 3, out);
    varint(value, out);
}

fn bytes(field: u64, value: &[u8], out: &mut Vec<u8>) {
    varint(field << 3 | 2, out);
    varint(value.len() as u64, out);
    out.extend_from_slice(value);
}

fn packed(field: u64, values: impl IntoIterator<Item = u64>, out: &mut Vec<u8>) {
    let mut list = Vec::new();
    values.into_iter().for_each(|value| varint(value, &mut list));
    bytes(field, &list, out);
}

/// An extract of places (id, latitude and longitude in 1e-7 degree) and ways.
#[must_use]
pub fn extract(nodes: &[(i64, i64, i64)], ways: &[(&[i64], Tags<'_>)]) -> Vec<u8> {
    with_tags(nodes, &[], ways)
}

/// The same with tags of some places.
#[must_use]
pub fn with_tags(
    nodes: &[(i64, i64, i64)],
    tagged: &[(i64, (&str, &str))],
    ways: &[(&[i64], Tags<'_>)],
) -> Vec<u8> {
    let mut strings = vec![String::new()];
    let mut group = Vec::new();
    for &(id, lat_e7, lon_e7) in nodes {
        let mut node = Vec::new();
        let first = strings.len() as u64;
        let mut tags = 0;
        for (_, (key, value)) in tagged.iter().filter(|(tagged, _)| *tagged == id) {
            strings.extend([(*key).to_owned(), (*value).to_owned()]);
            tags += 1;
        }
        packed(2, (0..tags).map(|at| first + 2 * at), &mut node);
        packed(3, (0..tags).map(|at| first + 2 * at + 1), &mut node);
        number(1, zigzag(id), &mut node);
        number(8, zigzag(lat_e7), &mut node);
        number(9, zigzag(lon_e7), &mut node);
        bytes(1, &node, &mut group);
    }
    for (id, (refs, tags)) in (0..).zip(ways) {
        let mut way = Vec::new();
        number(1, id, &mut way);
        let first = strings.len() as u64;
        for (key, value) in *tags {
            strings.extend([(*key).to_owned(), (*value).to_owned()]);
        }
        packed(2, (0..tags.len() as u64).map(|at| first + 2 * at), &mut way);
        packed(3, (0..tags.len() as u64).map(|at| first + 2 * at + 1), &mut way);
        let deltas = refs.iter().scan(0, |before, &id| Some(zigzag(id - std::mem::replace(before, id))));
        packed(8, deltas, &mut way);
        bytes(3, &way, &mut group);
    }
    block(&strings, &group)
}

/// A block with a relation of no members.
#[must_use]
pub fn relation() -> Vec<u8> {
    relation_of(&[], &[], &[])
}

/// A block with a relation of these ways and places. [`extract`] numbers its ways from 0.
#[must_use]
pub fn relation_of(ways: Members<'_>, places: Members<'_>, tags: Tags<'_>) -> Vec<u8> {
    let members = || ways.iter().chain(places);
    let texts = tags.iter().flat_map(|(key, value)| [*key, *value]).chain(members().map(|(_, role)| *role));
    let strings: Vec<String> = std::iter::once("").chain(texts).map(str::to_owned).collect();
    let (mut relation, mut group) = (Vec::new(), Vec::new());
    number(1, 1, &mut relation);
    packed(2, (0..tags.len() as u64).map(|at| 1 + 2 * at), &mut relation);
    packed(3, (0..tags.len() as u64).map(|at| 2 + 2 * at), &mut relation);
    packed(8, 1 + 2 * tags.len() as u64..strings.len() as u64, &mut relation);
    let deltas = members().scan(0, |before, &(id, _)| Some(zigzag(id - std::mem::replace(before, id))));
    packed(9, deltas, &mut relation);
    packed(10, ways.iter().map(|_| 1).chain(places.iter().map(|_| 0)), &mut relation);
    bytes(4, &relation, &mut group);
    block(&strings, &group)
}

/// The header of a file that requires these features.
#[must_use]
pub fn header(required: &[&str]) -> Vec<u8> {
    let (mut header, mut blob) = (Vec::new(), Vec::new());
    required.iter().for_each(|feature| bytes(4, feature.as_bytes(), &mut header));
    bytes(1, &header, &mut blob);
    framed("OSMHeader", &blob)
}

/// A block with one way that holds the positions of its places (`LocationsOnWays`).
#[must_use]
pub fn located_way(places: &[(i64, i64, i64)], tags: Tags<'_>) -> Vec<u8> {
    let texts = tags.iter().flat_map(|(key, value)| [*key, *value]);
    let strings: Vec<String> = std::iter::once("").chain(texts).map(str::to_owned).collect();
    let (mut way, mut group) = (Vec::new(), Vec::new());
    packed(2, (0..tags.len() as u64).map(|at| 1 + 2 * at), &mut way);
    packed(3, (0..tags.len() as u64).map(|at| 2 + 2 * at), &mut way);
    for (field, part) in (8..).zip(0..3) {
        let values = places.iter().map(|&(id, lat, lon)| [id, lat, lon][part]);
        let deltas = values.scan(0, |before, value| Some(zigzag(value - std::mem::replace(before, value))));
        packed(field, deltas, &mut way);
    }
    bytes(3, &way, &mut group);
    block(&strings, &group)
}

/// A small block without elements that unpacks to a little more than so many bytes.
#[must_use]
pub fn filler(size: usize) -> Vec<u8> {
    let (mut block, mut blob) = (Vec::new(), Vec::new());
    // No reader knows a field of this number.
    bytes(99, &vec![0; size], &mut block);
    bytes(3, &compress_to_vec_zlib(&block, 1), &mut blob);
    framed("OSMData", &blob)
}

fn block(strings: &[String], group: &[u8]) -> Vec<u8> {
    let mut table = Vec::new();
    strings.iter().for_each(|text| bytes(1, text.as_bytes(), &mut table));
    let mut block = Vec::new();
    bytes(1, &table, &mut block);
    bytes(2, group, &mut block);
    let mut blob = Vec::new();
    bytes(1, &block, &mut blob);
    framed("OSMData", &blob)
}

fn framed(kind: &str, blob: &[u8]) -> Vec<u8> {
    let mut header = Vec::new();
    bytes(1, kind.as_bytes(), &mut header);
    number(3, blob.len() as u64, &mut header);
    let mut file = (header.len() as u32).to_be_bytes().to_vec();
    file.extend(header);
    file.extend(blob);
    file
}
