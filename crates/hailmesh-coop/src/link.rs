//! The link of a co-op, and the sticker of a member (P28.2).

use std::fmt;
use std::str::FromStr;

use hailmesh_types::PublicKey;

/// `https://HOST/#KEY`, and on a sticker `&hail=KEY` after it. A browser sends nothing after the `#`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// `https://HOST[:PORT]`, or `http://localhost[:PORT]`.
    pub url: String,
    /// The key that signs the profile.
    pub root: PublicKey,
    /// The identity key of the driver whose sticker it is.
    pub hail: Option<PublicKey>,
}

/// Whether a text is an origin that browsers trust, without a path.
pub(crate) fn is_origin(url: &str) -> bool {
    let is_local = |rest: &&str| rest.split(':').next() == Some("localhost");
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://").filter(is_local));
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-.:[]".contains(&byte);
    rest.is_some_and(|rest| (1..=260).contains(&rest.len()) && rest.bytes().all(is_plain))
}

impl FromStr for Link {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (url, keys) = text.trim().split_once('#').ok_or("expected the whole link, https://HOST/#KEY")?;
        let url = url.trim_end_matches('/').trim_end_matches("/drive").to_ascii_lowercase();
        if !is_origin(&url) {
            return Err("expected https://HOST before the #; on this machine, http://localhost:PORT");
        }
        let key =
            |text: &str| text.parse().map_err(|_| "expected a key of 64 hexadecimal digits after the #");
        let (root, hail) = keys.split_once("&hail=").map_or((keys, None), |(root, hail)| (root, Some(hail)));
        Ok(Self { url, root: key(root)?, hail: hail.map(key).transpose()? })
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/#{}", self.url, self.root)?;
        self.hail.map_or(Ok(()), |hail| write!(f, "&hail={hail}"))
    }
}
