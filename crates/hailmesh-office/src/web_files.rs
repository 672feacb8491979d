//! The files of the staff page and the poster.

use std::borrow::Cow;

use rust_embed::RustEmbed;

#[derive(RustEmbed)]
#[folder = "web/"]
struct Files;

/// The scripts with which the app translates and, with `drawing/`, draws its map. The staff page must not load them
/// from `/app/`, which the service worker answers from caches that the app can write.
const APP_SCRIPTS: [&str; 4] = ["language.js", "map.js", "message-format.js", "settings.js"];

/// A file of `web/` by its bare name, a catalogue as `words/CODE.json`, or one of the app's scripts.
pub(crate) fn file(name: &str) -> Option<Cow<'static, [u8]>> {
    let bare = name.strip_prefix("words/").or(name.strip_prefix("drawing/")).unwrap_or(name);
    let is_bare = bare.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    let name = is_bare.then_some(name)?;
    if APP_SCRIPTS.contains(&name) || name.starts_with("drawing/") {
        return hailmesh_app::file(name);
    }
    Files::get(name).map(|file| file.data)
}

/// The codes of the languages that have a catalogue: English, then the others in order.
pub(crate) fn languages() -> Vec<String> {
    let code = |path: &str| Some(path.strip_prefix("words/")?.strip_suffix(".json")?.to_owned());
    let mut codes: Vec<String> = Files::iter().filter_map(|path| code(&path)).collect();
    codes.sort_by_key(|code| (code != "en", code.clone()));
    codes
}

/// The media type of such a file; none if it is not served under its name, as the pages are not.
pub(crate) fn media_type(name: &str) -> Option<&'static str> {
    match name.rsplit_once('.')?.1 {
        "css" => Some("text/css; charset=utf-8"),
        "js" => Some("text/javascript; charset=utf-8"),
        "json" => Some("application/json"),
        "svg" => Some("image/svg+xml"),
        _ => None,
    }
}
