//! The push services that a relay sends to. An endpoint is a stranger's URL.

use std::str::FromStr;

use reqwest::Url;

use crate::Link;

/// Those of Chrome, Chromium, Firefox, Safari and Edge.
const KNOWN: &str = "https://fcm.googleapis.com,https://jmt17.google.com,\
    https://updates.push.services.mozilla.com,https://*.push.apple.com,https://*.notify.windows.com";

/// Origins, separated by commas, or `none`. `*.` before a name stands for its subdomains.
#[derive(Debug, Clone)]
pub struct PushServices(Vec<Service>);

#[derive(Debug, Clone)]
struct Service {
    origin: Url,
    is_wildcard: bool,
}

impl Default for PushServices {
    fn default() -> Self {
        KNOWN.parse().expect("the known services are origins")
    }
}

impl FromStr for PushServices {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let service = |text: &str| {
            let link: Link = text.replacen("https://*.", "https://", 1).parse()?;
            let origin = Url::parse(&link.to_string()).map_err(|error| error.to_string())?;
            Ok(Service { origin, is_wildcard: text.contains('*') })
        };
        text.split(',').filter(|_| text != "none").map(service).collect::<Result<_, _>>().map(Self)
    }
}

impl PushServices {
    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The endpoint as it will be requested, if it is at one of the services.
    pub(super) fn admit(&self, endpoint: &str) -> Option<Url> {
        let url =
            Url::parse(endpoint).ok().filter(|url| url.username().is_empty() && url.password().is_none())?;
        let serves = |Service { origin, is_wildcard }: &Service| {
            let prefix =
                url.host_str().zip(origin.host_str()).and_then(|(host, known)| host.strip_suffix(known));
            (url.scheme(), url.port()) == (origin.scheme(), origin.port())
                && prefix.is_some_and(
                    |prefix| if *is_wildcard { prefix.ends_with('.') } else { prefix.is_empty() },
                )
        };
        self.0.iter().any(serves).then_some(url)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_endpoints_of_known_services_are_admitted() {
        let known = PushServices::default();
        for good in [
            "https://fcm.googleapis.com/fcm/send/a:b",
            "https://updates.push.services.mozilla.com:443/wpush/v2/a",
            "https://web.push.apple.com/a",
            "https://wns2-par02p.notify.windows.com/w/?token=a",
        ] {
            assert!(known.admit(good).is_some(), "{good}");
            assert!("none".parse::<PushServices>().unwrap().admit(good).is_none());
        }
        for bad in [
            "",
            "http://fcm.googleapis.com/a",
            "https://fcm.googleapis.com:8443/a",
            "https://a.fcm.googleapis.com/a",
            "https://fcm.googleapis.com.example.org/a",
            "https://fcm.googleapis.com@example.org/a",
            "https://user@fcm.googleapis.com/a",
            "https://example.org\\.push.apple.com/a",
            "https://example.org#.push.apple.com",
            "https://notpush.apple.com/a",
            "https://192.0.2.1/a",
            "http://localhost/a",
        ] {
            assert!(known.admit(bad).is_none(), "{bad}");
        }
        for bad in ["", "example.org", "http://example.org", "https://*", "https://example.org/path"] {
            assert!(bad.parse::<PushServices>().is_err(), "{bad}");
        }
    }
}
