//! How documents hold the values that have no serde of their own. A field takes part by `#[serde(with = "stored")]`.

use hailmesh_market::{Boarding, RideId};
use hailmesh_types::{AgreementId, Amount, Money, PublicKey, Timestamp};
use hailmesh_wire::RideState;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize as _, Deserializer, Serialize, Serializer};

/// A value that documents hold in another form.
pub trait Stored: Sized {
    /// That form.
    type Form: Serialize + DeserializeOwned;
    /// The value in that form.
    fn form(&self) -> Self::Form;
    /// The value of a form; none if that is invalid.
    fn of(form: Self::Form) -> Option<Self>;
}

/// Writes a value in its stored form.
pub fn serialize<S: Serializer>(value: &impl Stored, out: S) -> Result<S::Ok, S::Error> {
    value.form().serialize(out)
}

/// Reads a value from its stored form, and fails if that is invalid.
pub fn deserialize<'de, T: Stored, D: Deserializer<'de>>(input: D) -> Result<T, D::Error> {
    T::of(T::Form::deserialize(input)?).ok_or_else(|| D::Error::custom("an invalid value"))
}

impl<T: Stored> Stored for Option<T> {
    type Form = Option<T::Form>;
    fn form(&self) -> Self::Form {
        self.as_ref().map(T::form)
    }
    fn of(form: Self::Form) -> Option<Self> {
        form.map_or(Some(None), |form| T::of(form).map(Some))
    }
}

impl<T: Stored> Stored for Vec<T> {
    type Form = Vec<T::Form>;
    fn form(&self) -> Self::Form {
        self.iter().map(T::form).collect()
    }
    fn of(form: Self::Form) -> Option<Self> {
        form.into_iter().map(T::of).collect()
    }
}

macro_rules! as_text {
    ($($name:ty),+) => {$(
        impl Stored for $name {
            type Form = String;
            fn form(&self) -> Self::Form {
                self.to_string()
            }
            fn of(text: Self::Form) -> Option<Self> {
                text.parse().ok()
            }
        }
    )+};
}
as_text!(AgreementId, PublicKey, RideId);

macro_rules! by_name {
    ($($name:ty),+) => {$(
        impl Stored for $name {
            type Form = String;
            fn form(&self) -> Self::Form {
                self.name().to_owned()
            }
            fn of(name: Self::Form) -> Option<Self> {
                Self::ALL.iter().copied().find(|value| value.name() == name)
            }
        }
    )+};
}
by_name!(Boarding, RideState);

impl Stored for Timestamp {
    type Form = u64;
    fn form(&self) -> Self::Form {
        self.as_millis()
    }
    fn of(ms: Self::Form) -> Option<Self> {
        Self::from_millis(ms).ok()
    }
}

impl Stored for Money {
    type Form = (u64, String);
    fn form(&self) -> Self::Form {
        (self.amount.minor(), self.currency.to_string())
    }
    fn of((minor, currency): Self::Form) -> Option<Self> {
        Some(Self { amount: Amount::from_minor(minor).ok()?, currency: currency.parse().ok()? })
    }
}
