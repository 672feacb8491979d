//! The values of a key-value journal: CBOR items, one after the other.

use std::sync::Arc;

use hailmesh_market::journal::{Bound, KeyRecord, Record, RideId, SecretPurpose, SecretSeed, SlotRef};
use hailmesh_types::{
    AgreementId, Amount, Currency, PeerKey, Private, PublicKey, Role, StatementId, Timestamp,
};
use hailmesh_wire::{Kind, Outcome, RideState};
use minicbor::bytes::{ByteArray, ByteVec};
use minicbor::{Decode, Decoder, Encode};

use crate::memory::OrderRow;
use crate::rows::{role_code, role_from_code, state_from_name};

pub(super) trait Value: Sized {
    fn put(&self, out: &mut Vec<u8>);
    fn get(from: &mut Decoder<'_>) -> Option<Self>;
}

pub(super) fn encode(value: &impl Value) -> Vec<u8> {
    let mut out = Vec::new();
    value.put(&mut out);
    out
}

/// None unless the bytes are exactly one value.
pub(super) fn decode<T: Value>(bytes: &[u8]) -> Option<T> {
    let mut from = Decoder::new(bytes);
    T::get(&mut from).filter(|_| from.position() == bytes.len())
}

fn put(item: impl Encode<()>, out: &mut Vec<u8>) {
    // Writing to memory cannot fail.
    let _written = minicbor::encode(item, out);
}

fn get<'a, T: Decode<'a, ()>>(from: &mut Decoder<'a>) -> Option<T> {
    from.decode().ok()
}

/// Values that are one item: the type, that of the item, and the ways there and back.
macro_rules! items {
    ($($name:ty as $item:ty: |$own:ident| $there:expr, |$read:ident| $back:expr;)*) => {$(
        impl Value for $name {
            fn put(&self, out: &mut Vec<u8>) {
                let $own = self;
                put(<$item>::from($there), out);
            }

            fn get(from: &mut Decoder<'_>) -> Option<Self> {
                let $read: $item = get(from)?;
                $back
            }
        }
    )*};
}

items! {
    bool as bool: |it| *it, |it| Some(it);
    u8 as u8: |it| *it, |it| Some(it);
    u64 as u64: |it| *it, |it| Some(it);
    String as String: |it| it, |it| Some(it);
    [u8; 32] as ByteArray<32>: |it| *it, |it| Some(*it);
    Arc<[u8]> as ByteVec: |it| it.to_vec(), |it| Some(Vec::from(it).into());
    Private<Vec<u8>> as ByteVec: |it| it.expose().clone(), |it| Some(Private(it.into()));
    SecretSeed as ByteArray<32>: |it| it.0, |it| Some(Self(*it));
    PublicKey as ByteArray<32>: |it| *it.as_bytes(), |it| Self::from_bytes(&it).ok();
    PeerKey as ByteArray<32>: |it| *it.as_bytes(), |it| Some(Self::from_bytes(*it));
    StatementId as ByteArray<32>: |it| *it.as_bytes(), |it| Some(Self::from_bytes(*it));
    AgreementId as ByteArray<32>: |it| *it.as_bytes(), |it| Some(Self::from_bytes(*it));
    RideId as ByteArray<16>: |it| it.to_bytes(), |it| Some(Self::from_bytes(*it));
    Currency as ByteArray<3>: |it| *it.as_bytes(), |it| Self::from_bytes(*it).ok();
    Timestamp as u64: |it| it.as_millis(), |it| Self::from_millis(it).ok();
    Amount as u64: |it| it.minor(), |it| Self::from_minor(it).ok();
    Role as i64: |it| role_code(*it), |it| role_from_code(it);
    Kind as u8: |it| it.code(), |it| Self::from_code(it);
    Outcome as u8: |it| it.code(), |it| Self::from_code(it);
    SecretPurpose as u8: |it| *it as u8, |it| Self::from_code(it);
    RideState as String: |it| it.name(), |it| state_from_name(&it);
}

/// Whether it is there, and then the value.
impl<T: Value> Value for Option<T> {
    fn put(&self, out: &mut Vec<u8>) {
        self.is_some().put(out);
        self.iter().for_each(|value| value.put(out));
    }

    fn get(from: &mut Decoder<'_>) -> Option<Self> {
        if bool::get(from)? { T::get(from).map(Some) } else { Some(None) }
    }
}

/// Their number, and then the values.
impl<T: Value> Value for Vec<T> {
    fn put(&self, out: &mut Vec<u8>) {
        (self.len() as u64).put(out);
        self.iter().for_each(|value| value.put(out));
    }

    fn get(from: &mut Decoder<'_>) -> Option<Self> {
        (0..u64::get(from)?).map(|_| T::get(from)).collect()
    }
}

impl<A: Value, B: Value> Value for (A, B) {
    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
        self.1.put(out);
    }

    fn get(from: &mut Decoder<'_>) -> Option<Self> {
        Some((A::get(from)?, B::get(from)?))
    }
}

/// Structures: their fields in this order.
macro_rules! structures {
    ($($name:ident { $($field:ident),* })*) => {$(
        impl Value for $name {
            fn put(&self, out: &mut Vec<u8>) {
                $(self.$field.put(out);)*
            }

            fn get(from: &mut Decoder<'_>) -> Option<Self> {
                Some(Self { $($field: Value::get(from)?),* })
            }
        }
    )*};
}

structures! {
    SlotRef { key, lane, slot }
    KeyRecord { key, role, secret, cert, created, until, replaces_lost }
    Bound { slot, role, ride, counterparty, peer, request, accept, agreement, fare, currency, at, deadline }
}

/// A variant: its number, and then its fields in this order.
macro_rules! variants {
    ($type:ty: $($number:literal $name:ident { $($field:tt: $value:ident),* })*) => {
        impl Value for $type {
            fn put(&self, out: &mut Vec<u8>) {
                match self {
                    $(Self::$name { $($field: $value),* } => {
                        u8::put(&$number, out);
                        $($value.put(out);)*
                    })*
                }
            }

            fn get(from: &mut Decoder<'_>) -> Option<Self> {
                match u8::get(from)? {
                    $($number => Some(Self::$name { $($field: Value::get(from)?),* }),)*
                    _ => None,
                }
            }
        }
    };
}

variants! {
    OrderRow:
    1 Header {}
    2 Open { 0: a }
    3 Ended { 0: a, 1: b }
    4 Entry { 0: a }
}

variants! {
    Record:
    1 Key { 0: a }
    2 KeyErased { key: a }
    3 SeqReserved { key: a, below: b }
    4 Bound { 0: a }
    5 Firm { slot: a, at: b }
    6 Progress { slot: a, phase: b, wrong_codes: c, at: d }
    7 Peer { slot: a, peer: b }
    8 Ended { slot: a, outcome: b, shown: c, proof: d, at: e }
    9 Statement { slot: a, kind: b, id: c, own: d, bytes: e }
    10 Secret { slot: a, purpose: b, bytes: c }
    11 OutboxPut { slot: a, statement: b, to: c, peer: d, bytes: e, at: f }
    12 OutboxDone { statement: a }
    13 Evidence { accused: a, kind: b, bytes: c, at: d }
    14 Ban { key: a, until: b }
}
