//! The link of a co-op, and the sticker of a member (P28.2).

use std::fmt;
use std::str::FromStr;

use hailmesh_types::PublicKey;

/// `https://HOST/#KEY`, and on a sticker `&hail=KEY` after it. A browser sends nothing after the `#`.
///
/// Parsing leaves out what messengers add: punctuation around the link, parameters before and after the `#`, and
/// percent-encoding of its separators.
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
        let is_no_word = |sign: char| !sign.is_ascii_alphanumeric();
        let text = text.trim_start_matches(is_no_word).to_ascii_lowercase();
        let text = text.replace("%23", "#").replace("%3d", "=");
        let (url, keys) = text.split_once('#').ok_or("expected the whole link, https://HOST/#KEY")?;
        let url = url.split_once('?').map_or(url, |(url, _)| url);
        let url = url.trim_end_matches('/').trim_end_matches("/drive").to_owned();
        if !is_origin(&url) {
            return Err("expected https://HOST before the #; on this machine, http://localhost:PORT");
        }
        let key = |text: &str| {
            let word = text.split(is_no_word).next().unwrap_or_default();
            word.parse().map_err(|_| "expected a key of 64 hexadecimal digits after the #")
        };
        let keys = keys.replace("%26", "&").replace("&amp;", "&");
        let hail = keys.split_once("&hail=").map(|(_, hail)| hail);
        Ok(Self { url, root: key(&keys)?, hail: hail.map(key).transpose()? })
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/#{}", self.url, self.root)?;
        self.hail.map_or(Ok(()), |hail| write!(f, "&hail={hail}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The keys of the first two test vectors of RFC 8032.
    const ROOT_KEY: &str = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
    const MEMBER_KEY: &str = "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c";

    fn read(text: &str) -> Result<String, &'static str> {
        let link: Link = text.replace("ROOT", ROOT_KEY).replace("CAR", MEMBER_KEY).parse()?;
        Ok(link.to_string().replace(ROOT_KEY, "ROOT").replace(MEMBER_KEY, "CAR"))
    }

    #[test]
    fn ignores_text_that_messengers_append_to_a_link() {
        for text in [
            "https://a.org/#ROOT.",
            "(https://a.org/#ROOT)",
            "\u{200e}<https://a.org/#ROOT>\n",
            "https://a.org/#ROOT?utm_source=x",
            "https://a.org/#ROOT&fbclid=x",
            "https://a.org/#ROOT%29%2E",
            "https://a.org/?fbclid=x#ROOT",
            "https://a.org?fbclid=x#ROOT",
            "HTTPS://A.org/drive/?a=b#ROOT",
            "https://a.org/%23ROOT",
        ] {
            assert_eq!(read(text).as_deref(), Ok("https://a.org/#ROOT"), "{text}");
        }
        for end in ["&hail=CAR&fbclid=x", "&hail=CAR!", "%26hail%3DCAR%20", "&amp;hail=CAR", "?a=b&hail=CAR"]
        {
            let link = read(&format!("https://a.org/#ROOT{end}"));
            assert_eq!(link.as_deref(), Ok("https://a.org/#ROOT&hail=CAR"), "{end}");
        }
    }

    #[test]
    fn a_damaged_link_is_refused() {
        let short = format!("https://a.org/#{}.", &ROOT_KEY[..63]);
        for text in [
            &*short,
            "https://a.org/#ROOT0",
            "https://a.org/#ROOT&hail=",
            "https://a.org/#ROOT&hail=CARx",
            "https://a.org/?fbclid=x",
            "https://a.org/other#ROOT",
            "https://a.org@b.org/#ROOT",
            "http://a.org/#ROOT",
        ] {
            assert!(read(text).is_err(), "{text}");
        }
    }
}
