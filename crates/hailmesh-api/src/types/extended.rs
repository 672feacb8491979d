//! The one way to add a field to a request or an answer whose type is released, and therefore closed.

use serde::de::{DeserializeOwned, Error as _};
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};

/// A released type and the fields that were added later, as one JSON value: objects are merged by key, and
/// arrays by index. `openapi/extensions.rs` adds the later fields to the schema of the released type.
#[derive(Debug)]
pub(crate) struct Extended<Released, Added>(pub(crate) Released, pub(crate) Added);

impl<Released: Serialize, Added: Serialize> Serialize for Extended<Released, Added> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        let mut whole = serde_json::to_value(&self.0).map_err(S::Error::custom)?;
        merge(&mut whole, serde_json::to_value(&self.1).map_err(S::Error::custom)?);
        whole.serialize(out)
    }
}

/// The fields that `Added::default()` writes are the later ones. The released type reads the rest, and so refuses
/// unknown ones.
impl<'de, Released: DeserializeOwned, Added: Default + Serialize + DeserializeOwned> Deserialize<'de>
    for Extended<Released, Added>
{
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let later = serde_json::to_value(Added::default()).map_err(D::Error::custom)?;
        let (added, released) =
            Map::deserialize(input)?.into_iter().partition(|(name, _)| later.get(name).is_some());
        Ok(Self(
            serde_path_to_error::deserialize(Value::Object(released)).map_err(D::Error::custom)?,
            serde_path_to_error::deserialize(Value::Object(added)).map_err(D::Error::custom)?,
        ))
    }
}

/// No released value changes.
fn merge(released: &mut Value, added: Value) {
    match (released, added) {
        (Value::Object(released), Value::Object(added)) => {
            for (name, value) in added {
                if let Some(known) = released.get_mut(&name) {
                    merge(known, value);
                } else {
                    released.insert(name, value);
                }
            }
        }
        (Value::Array(released), Value::Array(added)) => {
            released.iter_mut().zip(added).for_each(|(known, value)| merge(known, value));
        }
        _ => {}
    }
}
