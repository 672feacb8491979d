//! The address of a journal.

use std::borrow::Cow;
use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use hailmesh_types::Private;
use url::Url;

use crate::Error;

/// The parameters of a Postgres address whose values are names, paths or free text.
const TEXT_PARAMETERS: [&str; 9] =
    ["application_name", "dbname", "host", "options", "password", "sslcert", "sslkey", "sslrootcert", "user"];

/// The address of a store: `sqlite:PATH`, `postgres://…` or `memory`.
///
/// `Display` and `Debug` hide the password of a Postgres address.
#[derive(Clone, PartialEq, Eq)]
pub enum StoreUrl {
    /// In memory: every key is lost at the end of the process (P11.7).
    Memory,
    /// A file.
    Sqlite(PathBuf),
    /// A database server, with its complete URL. Several nodes may share a database: each
    /// identity has its own schema.
    Postgres(Private<String>),
}

impl FromStr for StoreUrl {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let bad = |detail: &str| Error::BadUrl { value: redacted(text), detail: detail.to_owned() };
        let unknown = |detail| bad(&format!("{detail}; expected sqlite:PATH, postgres://… or memory"));
        if text == "memory" {
            return Ok(Self::Memory);
        }
        if text.starts_with("postgres://") || text.starts_with("postgresql://") {
            if !is_well_formed(text) {
                return Err(bad(
                    "the address cannot be read. Check its port. Percent-encode the signs in its password, such as %3F for ?, \
                     or give the password in PGPASSWORD",
                ));
            }
            return Ok(Self::Postgres(Private(text.to_owned())));
        }
        let Some(path) = text.strip_prefix("sqlite:") else {
            return Err(unknown("unknown kind of store"));
        };
        // `sqlite:///var/x` is the same file as `sqlite:/var/x`.
        let path = if path.starts_with("///") { &path[2..] } else { path };
        match path {
            "" => Err(unknown("no path given")),
            ":memory:" | "::memory:" => Err(unknown("write memory for a journal in memory")),
            _ if path.contains('\0') => Err(unknown("a path cannot hold a zero byte")),
            _ => Ok(Self::Sqlite(PathBuf::from(path))),
        }
    }
}

impl StoreUrl {
    /// The address without any password, which may then come from `PGPASSWORD` or `~/.pgpass`.
    #[must_use]
    pub fn without_password(&self) -> String {
        let shown = self.to_string();
        if !matches!(self, Self::Postgres(_)) {
            return shown;
        }
        let (place, query) = shown.split_once('?').unwrap_or((&shown, ""));
        let parameters: Vec<&str> = query.split('&').filter(|part| !part.ends_with("=***")).collect();
        format!("{}?{}", place.replace(":***@", "@"), parameters.join("&")).trim_end_matches('?').to_owned()
    }
}

impl fmt::Display for StoreUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Memory => f.write_str("memory"),
            Self::Sqlite(path) => write!(f, "sqlite:{}", path.display()),
            Self::Postgres(url) => f.write_str(&redacted(url.expose())),
        }
    }
}

impl fmt::Debug for StoreUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Whether no part of a password has strayed into the port, path, query or fragment of a URL. That happens to a pasted
/// password with one of `/?#&`, and the result may still be a valid URL, as in `postgres://user:123?abc@host`.
fn is_well_formed(url: &str) -> bool {
    let is_parameter = |(name, value): (Cow<'_, str>, Cow<'_, str>)| {
        TEXT_PARAMETERS.contains(&&*name) || !(value.is_empty() || name.contains('@') || value.contains('@'))
    };
    Url::parse(url).is_ok_and(|url| {
        url.fragment().is_none() && !url.path().contains('@') && url.query_pairs().all(is_parameter)
    })
}

/// A URL with `***` in place of each password, in the authority or in a parameter. Of a text that has an unknown form
/// and may hold a password, only the scheme stays. All else keeps its spelling, because homes know their store by it.
pub(crate) fn redacted(url: &str) -> String {
    let Some((scheme, rest)) = url.split_once("://") else {
        let may_have_password = url.contains('@') || url.to_ascii_lowercase().contains("password");
        return if may_have_password { "…" } else { url }.to_owned();
    };
    if !is_well_formed(url) {
        return format!("{scheme}://…");
    }
    let (place, query) = rest.split_once('?').map_or((rest, None), |(place, query)| (place, Some(query)));
    // A password may hold an unescaped '@': the last one counts.
    let place = match place.rsplit_once('@') {
        Some((user, host)) => match user.split_once(':') {
            Some((name, _)) => format!("{name}:***@{host}"),
            None => place.to_owned(),
        },
        None => place.to_owned(),
    };
    let query = query.map(|query| {
        let hide = |part: &str| match part.split_once('=') {
            Some((name, _)) if name.to_ascii_lowercase().contains("password") => format!("{name}=***"),
            _ => part.to_owned(),
        };
        format!("?{}", query.split('&').map(hide).collect::<Vec<_>>().join("&"))
    });
    format!("{scheme}://{place}{}", query.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_sqlite_postgres_and_memory() {
        assert_eq!("memory".parse(), Ok(StoreUrl::Memory));
        assert_eq!("sqlite:a b.db".parse(), Ok(StoreUrl::Sqlite("a b.db".into())));
        assert_eq!("sqlite:/x/y.db".parse(), Ok(StoreUrl::Sqlite("/x/y.db".into())));
        assert_eq!("sqlite:///x/y.db".parse(), Ok(StoreUrl::Sqlite("/x/y.db".into())));
        for text in ["postgres://h/d", "postgresql://u@h:5432/d"] {
            assert_eq!(text.parse(), Ok(StoreUrl::Postgres(Private(text.to_owned()))));
        }
    }

    #[test]
    fn other_forms_are_refused_with_value_and_forms() {
        for bad in ["", "sqlite", "sqlite:", "sqlite::memory:", "mysql://h/d", "/tmp/x.db", "Memory"] {
            let error = bad.parse::<StoreUrl>().expect_err(bad).to_string();
            assert!(error.contains(&format!("{bad:?}")), "{error}");
            for form in ["sqlite:PATH", "postgres://", "memory"] {
                assert!(error.contains(form), "{error}");
            }
        }
    }

    #[test]
    fn passwords_are_hidden() {
        for (url, shown) in [
            ("postgres://u:geheim@h/d", "postgres://u:***@h/d"),
            ("postgres://u:gehe@im:x@h:1/d?sslmode=require", "postgres://u:***@h:1/d?sslmode=require"),
            ("postgres://u:ge%3Fheim@[::1]/d", "postgres://u:***@[::1]/d"),
            ("postgres://h:1/d?user=u@h&password=ge@heim", "postgres://h:1/d?user=u@h&password=***"),
            ("postgres://h/d?user=u&password=geheim", "postgres://h/d?user=u&password=***"),
            ("postgres://u@h/d", "postgres://u@h/d"),
        ] {
            let parsed: StoreUrl = url.parse().expect("an address");
            assert_eq!(parsed.to_string(), shown);
            assert_eq!(format!("{parsed:?}"), shown);
            assert_eq!(parsed.without_password(), shown.replace(":***", "").replace("&password=***", ""));
        }
        for other in ["mysql://u:geheim@h/d", "u:geheim@h/d", "host=h password=geheim"] {
            let error = other.parse::<StoreUrl>().expect_err("refused").to_string();
            assert!(!error.contains("geheim"), "{error}");
        }
    }

    #[test]
    fn a_password_that_breaks_the_address_is_refused_and_not_shown() {
        let in_authority =
            ["Tr0ub?dor", "123?dor", "123?dor=x", "?dor", "123/dor", "123#dor", "a@b?dor", "a@b/dor"]
                .map(|password| format!("postgres://u:{password}@h/d"));
        let in_query = ["a&dor", "a#dor"].map(|password| format!("postgres://h/d?password={password}"));
        for address in in_authority.into_iter().chain(in_query) {
            let error = address.parse::<StoreUrl>().expect_err(&address).to_string();
            assert!(error.starts_with("store \"postgres://…\"") && error.contains("%3F"), "{error}");
            assert_eq!(StoreUrl::Postgres(Private(address)).to_string(), "postgres://…");
        }
    }
}
