//! The body of a push (RFC 8291), and the proof of its sender (RFC 8292).

use aws_lc_rs::aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::agreement::{ECDH_P256, PrivateKey, UnparsedPublicKey, agree};
use aws_lc_rs::error::Unspecified;
use aws_lc_rs::hmac;
use aws_lc_rs::rand::{self, SystemRandom};
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde_json::json;

/// The size of a record, as the header states it.
const RECORD_BYTES: u32 = 4_096;
/// Shorter texts are padded, so that the push service cannot tell them apart.
const PADDED_BYTES: usize = 32;
/// How long a proof is valid, seconds.
pub(super) const PROOF_LIFETIME_S: i64 = 12 * 3_600;

/// HKDF with SHA-256, for one block.
fn derive(salt: &[u8], secret: &[u8], info: &[u8]) -> hmac::Tag {
    let mac = |key: &[u8], data: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), data);
    mac(mac(salt, secret).as_ref(), &[info, &[1]].concat())
}

/// The keys of a browser's subscription.
#[derive(Clone)]
pub(super) struct BrowserKeys {
    pub(super) public: [u8; 65],
    pub(super) auth: [u8; 16],
}

impl BrowserKeys {
    /// The header `Topic` for a name: 32 characters of base64url, which differ between subscriptions.
    pub(super) fn topic(&self, name: &str) -> String {
        BASE64_URL_SAFE_NO_PAD
            .encode(&derive(&self.auth, name.as_bytes(), b"hailmesh-topic-v1").as_ref()[..24])
    }

    pub(super) fn encrypt(&self, text: &str) -> Result<Vec<u8>, Unspecified> {
        let mut salt = [0; 16];
        rand::fill(&mut salt)?;
        self.encrypt_with(&PrivateKey::generate(&ECDH_P256)?, &salt, text)
    }

    fn encrypt_with(&self, own: &PrivateKey, salt: &[u8; 16], text: &str) -> Result<Vec<u8>, Unspecified> {
        let public = own.compute_public_key()?;
        let info = [&b"WebPush: info\0"[..], &self.public, public.as_ref()].concat();
        let browser = UnparsedPublicKey::new(&ECDH_P256, &self.public);
        let secret = agree(own, browser, Unspecified, |shared| Ok(derive(&self.auth, shared, &info)))?;
        let key = derive(salt, secret.as_ref(), b"Content-Encoding: aes128gcm\0");
        let nonce = derive(salt, secret.as_ref(), b"Content-Encoding: nonce\0");
        let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key.as_ref()[..16])?);
        let nonce = Nonce::try_assume_unique_for_key(&nonce.as_ref()[..12])?;
        // The 2 marks the last record.
        let mut record = [text.as_bytes(), &[2]].concat();
        record.resize(record.len().max(PADDED_BYTES), 0);
        key.seal_in_place_append_tag(nonce, Aad::empty(), &mut record)?;
        Ok([&salt[..], &RECORD_BYTES.to_be_bytes(), &[65], public.as_ref(), &record].concat())
    }
}

/// The key to which browsers bind their subscriptions.
#[derive(Debug)]
pub(super) struct VapidKey(EcdsaKeyPair);

impl VapidKey {
    /// The same secret gives the same key.
    pub(super) fn derive(secret: &[u8]) -> Result<Self, Unspecified> {
        let private = derive(&[], secret, b"hailmesh-vapid-v1");
        let public = PrivateKey::from_private_key(&ECDH_P256, private.as_ref())?.compute_public_key()?;
        let algorithm = &ECDSA_P256_SHA256_FIXED_SIGNING;
        Ok(Self(EcdsaKeyPair::from_private_key_and_public_key(algorithm, private.as_ref(), public.as_ref())?))
    }

    pub(super) fn public(&self) -> String {
        BASE64_URL_SAFE_NO_PAD.encode(self.0.public_key())
    }

    /// The header `Authorization` of a site for the origin of a push service.
    pub(super) fn authorisation(&self, site: &str, service: &str, now_s: i64) -> Result<String, Unspecified> {
        let expires = now_s + PROOF_LIFETIME_S;
        let parts =
            [json!({ "typ": "JWT", "alg": "ES256" }), json!({ "aud": service, "exp": expires, "sub": site })];
        let signed = parts.map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = BASE64_URL_SAFE_NO_PAD.encode(self.0.sign(&SystemRandom::new(), signed.as_bytes())?);
        Ok(format!("vapid t={signed}.{signature}, k={}", self.public()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::decode;

    #[test]
    fn the_example_of_rfc_8291() {
        let public =
            "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
        let keys =
            BrowserKeys { public: decode(public).unwrap(), auth: decode("BTBZMqHH6r4Tts7J_aSIgg").unwrap() };
        let own = decode::<32>("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw").unwrap();
        let own = PrivateKey::from_private_key(&ECDH_P256, &own).unwrap();
        let salt = decode("DGv6ra1nlYgDCS1FRnbzlw").unwrap();
        let body = keys.encrypt_with(&own, &salt, "When I grow up, I want to be a watermelon").unwrap();
        assert_eq!(
            BASE64_URL_SAFE_NO_PAD.encode(body),
            "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK\
             6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
        );
    }
}
