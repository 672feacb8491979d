//! The poster with the QR code of the link.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use hailmesh_api::qr_rows;

use crate::messages::PrintedText;
use crate::{Office, web_files};

/// The light border that a reader of QR codes needs, in modules.
const QUIET_ZONE_MODULES: usize = 4;

impl Office {
    /// The poster as one HTML file that loads nothing.
    #[must_use]
    pub fn poster(&self) -> String {
        self.poster_with(&format!("<style>\n{}</style>", text_of("poster.css")))
    }

    /// The poster of the site, whose policy forbids inline styles.
    pub(crate) fn served_poster(&self) -> String {
        self.poster_with(r#"<link rel="stylesheet" href="/staff/poster.css">"#)
    }

    /// Fills the template in one pass, so that braces in a name stay text.
    fn poster_with(&self, style: &str) -> String {
        let (profile, link) = (self.profile(), self.link().to_string());
        let (mut sections, mut complaints) = (String::new(), Vec::new());
        let texts = [PrintedText::Heading, PrintedText::Body, PrintedText::Complaints];
        for (language, texts) in in_every_language(texts) {
            let [heading, body, label] = texts.map(|text| escaped(&text));
            let _ = write!(
                sections,
                r#"<section lang="{language}" dir="auto"><h2>{heading}</h2><p>{body}</p></section>"#
            );
            complaints.push(format!(r#"<bdi lang="{language}">{label}</bdi>"#));
        }
        let value = |key: &str| match key {
            "name" => Some(escaped(&profile.name)),
            "link" => Some(escaped(&link)),
            "host" => profile.url.split_once("://").map(|(_, host)| escaped(host)),
            "complaint_number" => Some(escaped(profile.complaint_number.as_deref().unwrap_or_default())),
            "qr" => qr_rows(&link).map(|rows| svg(&rows)),
            "sections" => Some(sections.clone()),
            "complaints" => Some(complaints.join(" · ")),
            "style" => Some(style.to_owned()),
            _ => None,
        };
        let template = text_of("poster.html");
        let mut parts = template.split("{{");
        let mut page = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            match part.split_once("}}").and_then(|(key, rest)| Some((value(key)?, rest))) {
                Some((value, rest)) => page.extend([&value, rest]),
                None => page.extend(["{{", part]),
            }
        }
        page
    }
}

/// These texts in each language that has all of them, with its code. Paper cannot ask its reader's language.
pub(crate) fn in_every_language<const N: usize>(texts: [PrintedText; N]) -> Vec<(String, [String; N])> {
    let codes = texts.map(|text| text.message().code);
    let translated = |language: String| {
        let mut catalogue: BTreeMap<String, String> =
            serde_json::from_str(&text_of(&format!("words/{language}.json"))).ok()?;
        let texts = codes.each_ref().map(|code| catalogue.remove(code).unwrap_or_default());
        texts.iter().all(|text| !text.is_empty()).then_some((language, texts))
    };
    web_files::languages().into_iter().filter_map(translated).collect()
}

fn text_of(name: &str) -> String {
    String::from_utf8_lossy(&web_files::file(name).unwrap_or_default()).into_owned()
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
        .replace('\'', "&#39;")
}

fn svg(rows: &[String]) -> String {
    let mut path = String::new();
    for (y, row) in rows.iter().enumerate() {
        for (x, _) in row.match_indices('1') {
            let _ = write!(path, "M{} {}h1v1h-1z", x + QUIET_ZONE_MODULES, y + QUIET_ZONE_MODULES);
        }
    }
    let side = rows.len() + 2 * QUIET_ZONE_MODULES;
    format!(
        "<svg viewBox=\"0 0 {side} {side}\" role=\"img\" aria-label=\"QR code\" shape-rendering=\"crispEdges\">\
         <rect width=\"{side}\" height=\"{side}\" fill=\"#fff\"/><path fill=\"#000\" d=\"{path}\"/></svg>"
    )
}
