//! Direct statements of kinds that [`Kind`](crate::Kind) does not list (P25.2).
//!
//! To add a kind, declare its body with `record!`, with the fields `to`, `issued` and `ext`, and list it below as
//! `Name = code,` with a free code up to `0x2f`. [`Signed`](crate::Signed) and [`Verified`](crate::Verified) then
//! read and sign it. A node that does not know it answers UNSUPPORTED.

use crate::{DecodeError, Header};

macro_rules! added_statements {
    ($(#[$meta:meta])* $vis:vis enum $name:ident { $($kind:ident = $code:literal,)* }) => {
        $( $crate::statements::body!(added $kind = $code); )*

        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[non_exhaustive]
        $vis enum $name {
            $( #[doc = concat!("A [`", stringify!($kind), "`].")] $kind($crate::Signed<$kind>), )*
            /// A version or a kind that this release does not know.
            Unknown(Header),
        }

        impl $name {
            /// Reads a statement. None if it is left to [`AnyStatement`](crate::AnyStatement): its kind is listed
            /// there, or its envelope is malformed.
            ///
            /// # Errors
            /// The first clause that the bytes break.
            #[must_use]
            $vis fn decode(bytes: &[u8]) -> Option<Result<Self, DecodeError>> {
                let header = Header::peek(bytes).ok().filter(|header| header.kind().is_err())?;
                $(
                    if (header.version, header.kind_code) == ($crate::VERSION, $code) {
                        return Some($crate::Signed::decode(bytes).map(Self::$kind));
                    }
                )*
                Some(Ok(Self::Unknown(header)))
            }
        }
    };
}

added_statements! {
    /// A well-formed statement of a kind that [`Kind`](crate::Kind) does not list. **Its signature is not
    /// checked.**
    pub enum AddedStatement {}
}

#[cfg(test)]
mod tests {
    use hailmesh_types::{PublicKey, Timestamp};

    use super::*;
    use crate::codec::record;
    use crate::{AnyStatement, Extensions, NetworkId, Note, Signed, SigningKey, Verified};

    record! {
        struct Wave ("P25.2") {
            to: PublicKey,
            issued: Timestamp,
            ext: Extensions,
        }
    }

    added_statements! {
        enum NextRelease {
            Wave = 0x2f,
        }
    }

    #[test]
    fn an_added_kind_is_signed_and_read_and_is_unknown_to_earlier_releases() {
        let key = SigningKey::from_bytes(&[7; 32]);
        let body = Wave { to: key.verifying_key().into(), issued: Timestamp::MIN, ext: Extensions::NONE };
        let sent = Verified::sign(&key, NetworkId([1; 8]), body.clone());
        let bytes = sent.bytes().to_vec();

        let Some(Ok(NextRelease::Wave(read))) = NextRelease::decode(&bytes) else { panic!("not read") };
        assert_eq!(read.verify().unwrap().body(), &body);

        let Some(Ok(AddedStatement::Unknown(header))) = AddedStatement::decode(&bytes) else {
            panic!("known")
        };
        assert_eq!(header.kind_code, 0x2f);
        assert!(AnyStatement::decode(bytes.clone()).is_err() && Signed::<Note>::decode(bytes).is_err());
    }
}
