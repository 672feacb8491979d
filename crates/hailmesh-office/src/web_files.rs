//! The files of the staff page and the poster.

use std::borrow::Cow;

use rust_embed::RustEmbed;

#[derive(RustEmbed)]
#[folder = "web/"]
struct Files;

/// A file of `web/` by its bare name.
pub(crate) fn file(name: &str) -> Option<Cow<'static, [u8]>> {
    let is_bare = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    Files::get(Some(name).filter(|_| is_bare)?).map(|file| file.data)
}

/// The media type of such a file; none if it is not served under its name, as the pages are not.
pub(crate) fn media_type(name: &str) -> Option<&'static str> {
    match name.rsplit_once('.')?.1 {
        "css" => Some("text/css; charset=utf-8"),
        "js" => Some("text/javascript; charset=utf-8"),
        "svg" => Some("image/svg+xml"),
        _ => None,
    }
}
