//! `coop.toml`: the part of the profile that a co-op edits.

use std::fmt::Write as _;
use std::net::IpAddr;
use std::path::Path;

use hailmesh_coop::{Fares, MapHashes, OfficeContact, Profile};
use hailmesh_node::Multiaddr;
use hailmesh_node::config::{WrittenPeriod, WrittenPeriods, price, tariff_warnings};
use hailmesh_node::home::{SMALL_FILE_LIMIT, read_within};
use hailmesh_node::market::coop::ClassPrices;
use hailmesh_types::{Amount, Currency, Money, NetworkName, Period, PublicKey, Tariff, plain_text};
use jiff::tz::TimeZone;
use serde::Deserialize;
use toml::Value;

use crate::error::OfficeError;
use crate::time_zone::{name_of, read_time_zone};

/// Name of the draft in the home.
pub const DRAFT_FILE: &str = "coop.toml";
/// Where a relay listens for native nodes by default.
const NATIVE_PORT: u16 = 4001;

/// What a co-op decides, and signs as its [`Profile`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Draft {
    /// Its name.
    pub name: String,
    /// The origin of its site.
    pub url: String,
    /// Multiaddresses of its relays.
    pub relays: Vec<String>,
    /// The currency of every fare.
    pub currency: Currency,
    /// The smallest sum that is paid in cash, minor units.
    pub cash_step: Option<u32>,
    /// The prices of each class.
    pub classes: Vec<ClassDraft>,
    /// What the emergency screen dials; spaces, hyphens and brackets are dropped.
    pub emergency_number: Option<String>,
    /// Where riders call to complain, in the same form.
    pub complaint_number: Option<String>,
    /// Whether a rider may hail one car by its sticker.
    pub street_hails: bool,
    /// Where the staff are.
    pub contact: OfficeContact,
    /// The time zone of the co-op; by default that of the machine.
    pub time_zone: Option<TimeZone>,
}

/// A section `[[fares]]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClassDraft {
    pub(crate) fares: Fares,
    pub(crate) wait_per_min: Option<u32>,
    pub(crate) periods: Vec<Period>,
    pub(crate) has_taximeter: bool,
    /// Those that a driver would get for the same prices.
    pub(crate) warnings: Vec<String>,
}

impl ClassDraft {
    /// A class without periods. A minute of waiting is in minor units, and by default costs as much as one under way.
    #[must_use]
    pub const fn new(fares: Fares, wait_per_min: Option<u32>) -> Self {
        Self { fares, wait_per_min, periods: Vec::new(), has_taximeter: false, warnings: Vec::new() }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DraftToml {
    name: String,
    url: String,
    relays: Vec<String>,
    currency: String,
    cash_step: Option<Value>,
    emergency_number: Option<String>,
    complaint_number: Option<String>,
    office_address: Option<String>,
    office_hours: Option<String>,
    office_number: Option<String>,
    time_zone: Option<String>,
    street_hails: bool,
    fares: Vec<FaresToml>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FaresToml {
    class: String,
    base: Value,
    per_km: Value,
    per_min: Value,
    minimum: Value,
    wait_per_min: Option<Value>,
    low_percent: u16,
    high_percent: u16,
    #[serde(default)]
    taximeter: bool,
    #[serde(default)]
    periods: Vec<WrittenPeriod>,
}

/// The WebSocket of the site at this origin.
#[must_use]
pub fn site_relay(url: &str) -> String {
    let is_tls = url.starts_with("https:");
    let (host, port) = host_and_port(url);
    let port = port.unwrap_or(if is_tls { "443" } else { "80" });
    format!("{host}/tcp/{port}{}/ws", if is_tls { "/tls" } else { "" })
}

/// TCP and QUIC on the usual port of the host of this origin.
#[must_use]
pub fn native_relays(url: &str) -> [String; 2] {
    let (host, _) = host_and_port(url);
    [format!("{host}/tcp/{NATIVE_PORT}"), format!("{host}/udp/{NATIVE_PORT}/quic-v1")]
}

/// The host of an origin as the start of a multiaddress, and its port.
fn host_and_port(url: &str) -> (String, Option<&str>) {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let split = rest.rsplit_once(':').filter(|(_, port)| !port.contains(']'));
    let (host, port) = split.map_or((rest, None), |(host, port)| (host, Some(port)));
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
    (ip.map_or_else(|_| format!("/dns/{host}"), |ip| Multiaddr::from(ip).to_string()), port)
}

impl Draft {
    pub(crate) fn read(path: &Path) -> Result<Self, OfficeError> {
        let bytes = read_within(path, SMALL_FILE_LIMIT).map_err(|error| error.to_string());
        let draft =
            bytes.and_then(|bytes| Self::from_toml(&plain_text(&bytes).map_err(|error| error.to_string())?));
        draft.map_err(|why| OfficeError::Draft { path: path.to_owned(), why })
    }

    fn from_toml(text: &str) -> Result<Self, String> {
        let written: DraftToml =
            toml::from_str(text).map_err(|error| error.to_string().trim_end().to_owned())?;
        let currency = written.currency.parse().map_err(|error| format!("currency: {error}"))?;
        let time_zone = written
            .time_zone
            .as_deref()
            .map(read_time_zone)
            .transpose()
            .map_err(|why| format!("time_zone: {why}"))?;
        let step = |value: &Value| {
            let step = Money::read(&as_written(value), Some(currency));
            let step = step.map_err(|error| format!("cash_step: {error}"))?;
            let minor = u32::try_from(step.amount.minor()).ok().filter(|_| step.currency == currency);
            minor.ok_or_else(|| format!("cash_step = {value}: expected a coin or a note of {currency}"))
        };
        let contact = OfficeContact {
            address: written.office_address,
            hours: written.office_hours,
            number: written.office_number,
        };
        Ok(Self {
            cash_step: written.cash_step.as_ref().map(step).transpose()?,
            classes: written
                .fares
                .iter()
                .map(|fares| fares.read(text, currency))
                .collect::<Result<_, _>>()?,
            name: written.name,
            url: written.url,
            relays: written.relays,
            currency,
            emergency_number: written.emergency_number,
            complaint_number: written.complaint_number,
            street_hails: written.street_hails,
            contact: contact.cleaned().map_err(|error| error.to_string())?,
            time_zone,
        })
    }

    pub(crate) fn profile(
        &self,
        number: u64,
        network: NetworkName,
        issuer: PublicKey,
        map: Option<MapHashes>,
    ) -> Result<Profile, String> {
        let is_address = |relay: &&String| relay.parse::<Multiaddr>().is_ok_and(|it| !it.is_empty());
        if let Some(bad) = self.relays.iter().find(|relay| !is_address(relay)) {
            return Err(format!("relays: {bad:?}: expected a multiaddress such as /dns/HOST/tcp/4001"));
        }
        if self.relays.is_empty() {
            return Err("relays: expected at least one".to_owned());
        }
        let dialled = |number: &Option<String>| {
            number.as_ref().map(|it| it.replace([' ', '-', '(', ')'], "")).filter(|it| !it.is_empty())
        };
        let profile = Profile {
            number,
            name: self.name.trim().to_owned(),
            url: self.url.trim().trim_end_matches('/').to_ascii_lowercase(),
            network,
            relays: self.relays.clone(),
            issuers: vec![issuer],
            currency: self.currency,
            cash_step: self.cash_step,
            fares: self.classes.iter().map(|class| class.fares).collect(),
            map,
            emergency_number: dialled(&self.emergency_number),
            complaint_number: dialled(&self.complaint_number),
            street_hails: self.street_hails,
        };
        profile.check().map_err(|error| error.to_string())?;
        Ok(profile)
    }

    pub(crate) fn to_toml(&self, zone: &TimeZone) -> String {
        let time_zone = name_of(zone);
        let Self { currency, street_hails, ref contact, .. } = *self;
        let quoted = |text: &str| Value::from(text).to_string();
        let money = |minor: u32| {
            Money { amount: Amount::from_minor(minor.into()).unwrap_or(Amount::MAX), currency }.number()
        };
        let optional = |key: &str, value: Option<&str>, example: &str| match value {
            Some(value) => format!("{key} = {}", quoted(value)),
            None => format!("# {key} = {}", quoted(example)),
        };
        let (name, url) = (quoted(&self.name), quoted(&self.url));
        let relays: String = self.relays.iter().map(|relay| format!("    {},\n", quoted(relay))).collect();
        let step_example = if currency.digits() == 0 { "10" } else { "0.50" };
        let cash_step = optional("cash_step", self.cash_step.map(money).as_deref(), step_example);
        let emergency = optional("emergency_number", self.emergency_number.as_deref(), "112");
        let complaint = optional("complaint_number", self.complaint_number.as_deref(), "+12125550100");
        let address = optional("office_address", contact.address.as_deref(), "12 Harbour Road");
        let hours = optional("office_hours", contact.hours.as_deref(), "Monday to Friday, 9 to 17");
        let number = optional("office_number", contact.number.as_deref(), "+12125550101");
        let mut text = format!(
            "\
# The profile of the co-op. A change counts once it is signed: hailmesh coop sign --root-key FILE

# What riders read after \"Member of\".
name = {name}

# The address of the app. Posters and stickers hold it, so choose one that lasts.
url = {url}

# Where nodes connect. Browsers dial the addresses that end in /ws, native nodes the others.
# With a second relay, rides go on while this machine is down.
relays = [
{relays}]

# The currency of every fare (ISO 4217).
currency = \"{currency}\"

# Rides are booked in this time zone. Without it, in that of this machine. A change counts for bookings at once, and for
# periods once it is signed.
time_zone = \"{time_zone}\"

# Cash is rounded to this sum. Without it, to the usual coin of the currency.
{cash_step}

# What the emergency screen dials. Without it, the number of the country.
{emergency}

# Where riders call to complain. The app and the poster show it.
{complaint}

# Where and when drivers show their papers to a clerk. Riders who find no car are offered the number, too.
{address}
{hours}
{number}

# Whether a rider may hail one car by its sticker.
street_hails = {street_hails}

# One section for each class that members drive; the first is the usual one. The classes are standard, large,
# premium, two-wheeler, three-wheeler and wheelchair. Write prices with their decimals: a whole number counts
# the smallest unit. A member may ask from low_percent (0 to 100) to high_percent (100 to 500) of each price.
# Without wait_per_min, a minute of waiting costs as much as one under way.
# With taximeter = true the prices give an estimate, and riders pay what the car's taximeter shows.
"
        );
        for ClassDraft { fares, wait_per_min, .. } in &self.classes {
            let Fares { class, base, per_km, per_min, minimum, low_percent, high_percent } = *fares;
            let [base, per_km, per_min, minimum] = [base, per_km, per_min, minimum].map(money);
            let waiting = optional("wait_per_min", wait_per_min.map(money).as_deref(), &per_min);
            let _ = write!(
                text,
                "\n[[fares]]\nclass = \"{class}\"\nbase = \"{base}\"\nper_km = \"{per_km}\"\n\
                 per_min = \"{per_min}\"\nminimum = \"{minimum}\"\n{waiting}\n\
                 low_percent = {low_percent}\nhigh_percent = {high_percent}\n# taximeter = true\n"
            );
        }
        text + "\n# Other prices at some times, for the class above. The first period that matches counts; `hailmesh prices`\n\
            # shows the week. Without days or dates, a period holds every day.\n\
            # [[fares.periods]]\n# name = \"night\"\n# days = [\"fri\", \"sat\"]\n# from = \"21:00\"\n# to = \"06:00\"\n\
            # tariff = { per_km = \"1.44\" }\n"
    }
}

impl FaresToml {
    fn read(&self, text: &str, currency: Currency) -> Result<ClassDraft, String> {
        let fares = self.fares(currency)?;
        let wait_per_min =
            self.wait_per_min.as_ref().map(|value| self.price("wait_per_min", value, currency));
        let wait_per_min = wait_per_min.transpose()?;
        let mut prices = fares.prices(currency);
        let uncapped = Tariff { wait_per_min: wait_per_min.unwrap_or(fares.per_min), ..prices.usual };
        prices.state_waiting(wait_per_min);
        let written = WrittenPeriods { text: text.to_owned(), list: self.periods.clone() };
        let periods = written.read(currency)?;
        written.check_order(&periods, crate::now())?;
        for (index, period) in periods.iter().enumerate() {
            check_dearness(&prices, period).map_err(|why| written.mistake(index, &why))?;
        }
        let warnings = tariff_warnings(uncapped).into_iter().chain(written.warnings(&prices.usual));
        let warnings = warnings.map(|warning| format!("fares of {}: {warning}", fares.class)).collect();
        Ok(ClassDraft { fares, wait_per_min, periods, has_taximeter: self.taximeter, warnings })
    }

    fn price(&self, name: &str, value: &Value, currency: Currency) -> Result<u32, String> {
        price(name, &as_written(value), Some(currency))
            .map_err(|error| format!("fares of {}: {name} = {value}: expected {}", self.class, error.allowed))
    }

    fn fares(&self, currency: Currency) -> Result<Fares, String> {
        let class = self.class.parse().map_err(|error| format!("fares: {error}"))?;
        let read = |name: &str, value: &Value| self.price(name, value, currency);
        Ok(Fares {
            class,
            base: read("base", &self.base)?,
            per_km: read("per_km", &self.per_km)?,
            per_min: read("per_min", &self.per_min)?,
            minimum: read("minimum", &self.minimum)?,
            low_percent: self.low_percent,
            high_percent: self.high_percent,
        })
    }
}

/// Refuses a period whose band reaches above that which `high_percent` can give the usual prices.
fn check_dearness(prices: &ClassPrices, period: &Period) -> Result<(), String> {
    let [usual, most] =
        [prices.usual, prices.band_of(Some(period)).most].map(|it| it.period_prices().map(u64::from));
    // The fifth price is that of waiting, which the percentages do not scale.
    match (0..4).find(|&index| most[index] > 5 * usual[index]) {
        Some(index) => Err(format!(
            "{}: with high_percent this is over five times the usual price",
            Period::PRICES[index]
        )),
        None => Ok(()),
    }
}

/// A price with or without quotes. A number keeps its point: 5.0 is not the whole number 5.
fn as_written(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
