//! The poster with the QR code of the link.

use std::fmt::Write as _;

use hailmesh_api::qr_rows;

use crate::{Office, web_files};

/// The light border that a reader of QR codes needs, in modules.
const QUIET_ZONE: usize = 4;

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
        let value = |key: &str| match key {
            "name" => Some(escaped(&profile.name)),
            "link" => Some(escaped(&link)),
            "host" => profile.url.split_once("://").map(|(_, host)| escaped(host)),
            "complaint_number" => Some(escaped(profile.complaint_number.as_deref().unwrap_or_default())),
            "qr" => qr_rows(&link).map(|rows| svg(&rows)),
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
            let _ = write!(path, "M{} {}h1v1h-1z", x + QUIET_ZONE, y + QUIET_ZONE);
        }
    }
    let side = rows.len() + 2 * QUIET_ZONE;
    format!(
        "<svg viewBox=\"0 0 {side} {side}\" role=\"img\" aria-label=\"QR code\" shape-rendering=\"crispEdges\">\
         <rect width=\"{side}\" height=\"{side}\" fill=\"#fff\"/><path fill=\"#000\" d=\"{path}\"/></svg>"
    )
}
