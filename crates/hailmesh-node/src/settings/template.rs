//! Every key with its description: the source of `config init`, of suggestions and of the
//! names of flags.

use std::sync::LazyLock;

use super::{Settings, TimerSettings};

/// The prefix of every Hailmesh environment variable.
pub const ENV_PREFIX: &str = "HAILMESH_";

/// Settings without effect, each with the value that a generated file may hold.
pub(crate) const RETIRED_SETTINGS: [(&str, &str); 11] = [
    ("policy.matching", "\"nearest\""),
    ("policy.seniority", "200"),
    ("policy.idleness", "500"),
    ("timers.invite_valid_ms", "5000"),
    ("timers.counter_valid_ms", "20000"),
    ("timers.collect_ms", "150"),
    ("timers.compare_ms", "0"),
    ("timers.decision_period_ms", "100"),
    ("timers.stretch_ms", "6000"),
    ("timers.yield_span_ms", "20000"),
    ("timers.no_show_wait_ms", "180000"),
];

/// The variable that sets a key.
pub(crate) fn env_name(path: &str) -> String {
    format!("{ENV_PREFIX}{}", path.replace('.', "__").to_ascii_uppercase())
}

/// A key that can be set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Key {
    /// The key's section and name, with dots.
    pub path: &'static str,
    /// The flag that sets the key, if one does.
    pub flag: Option<&'static str>,
    /// The key's description, with unit and bounds.
    pub doc: &'static str,
    /// An example for a key without a default.
    pub example: Option<&'static str>,
}

const fn key(path: &'static str, flag: Option<&'static str>, doc: &'static str) -> Key {
    Key { path, flag, doc, example: None }
}

const fn optional(
    path: &'static str,
    flag: Option<&'static str>,
    doc: &'static str,
    example: &'static str,
) -> Key {
    Key { path, flag, doc, example: Some(example) }
}

const PLAIN: &[Key] = &[
    key(
        "network.name",
        Some("--network"),
        "Name of the network, 1 to 16 of a-z, 0-9 and '-'. Nodes connect only within one.",
    ),
    key("network.listen", Some("--listen"), "Addresses to listen on; port 0 takes a free one."),
    key(
        "network.external",
        Some("--external"),
        "Public addresses at which others reach this node, where a router or a cloud passes them on.",
    ),
    key(
        "network.bootstrap",
        Some("--bootstrap"),
        "Addresses to dial first, or invite lines from `hailmesh invite`.",
    ),
    key("network.mdns", Some("--no-mdns"), "Whether to find peers on the local network."),
    key(
        "network.saver",
        Some("--saver"),
        "Whether the node wakes up less often, for a phone on battery; it hears what it missed some seconds later.",
    ),
    optional(
        "network.relay_phones",
        None,
        "How many phones a relay makes reachable, 1 to 32768. Its limits of connections, circuits and memory follow from that.",
        "4096",
    ),
    optional(
        "network.pow_bits",
        None,
        "Proof of work of uncredentialed authors, leading zero bits, 0 to 32. Default: 20 on main, 0 elsewhere. All nodes of a network must agree.",
        "0",
    ),
    key("network.issuers", None, "Keys whose credentials count here, 64 hexadecimal digits each."),
    optional(
        "store.url",
        Some("--store"),
        "sqlite:PATH, postgres://… or memory. A relative path starts at the folder of this file. Default: hailmesh.db in the data directory.",
        "\"sqlite:/var/lib/hailmesh/hailmesh.db\"",
    ),
    optional(
        "store.max_bytes",
        None,
        "Most bytes a SQLite journal may grow to; its log of a few MiB comes on top. When it is full, the node signs nothing more, but it loses nothing. Default: no limit.",
        "1073741824",
    ),
    optional(
        "store.forget_contacts_after",
        None,
        "How long after a ride the node keeps the other person's name, phone, note or vehicle: a period such as 30d or 12h, or never. Default: 30d.",
        "\"30d\"",
    ),
    key("api.addr", Some("--api"), "Where the local API listens, IP:PORT; port 0 takes a free one."),
    key("api.enabled", None, "Whether there is a local API."),
    key("api.allow_hosts", None, "Values of the Host header to accept besides the address itself."),
    key("api.allow_origins", None, "Values of the Origin header to accept besides its own."),
    optional(
        "app.map",
        None,
        "The map of the town, made by `hailmesh map import`. Default: town.map in the node's data directory or in the user's data folder.",
        "\"/srv/maps/town.map\"",
    ),
    optional(
        "app.url",
        None,
        "Where phones open the app. Default: phones cannot open it.",
        "\"https://car.example.org:7880\"",
    ),
    optional(
        "app.cert",
        None,
        "The certificate of app.url with its chain, PEM: the node then listens on that port itself. Default: a proxy of yours passes requests on to the API.",
        "\"/etc/letsencrypt/live/car.example.org/fullchain.pem\"",
    ),
    optional(
        "app.key",
        None,
        "The key of app.cert, PEM.",
        "\"/etc/letsencrypt/live/car.example.org/privkey.pem\"",
    ),
    optional(
        "driver.at",
        Some("--at"),
        "Position of the driver at the start, LAT,LON in degrees.",
        "\"40.7580,-73.9855\"",
    ),
    optional(
        "driver.home",
        None,
        "Where the driver lives, LAT,LON in degrees: no offer goes out from that cell of 5 km².",
        "\"40.7580,-73.9855\"",
    ),
    key("driver.seats", Some("--seats"), "Seats for passengers, 1 to 16."),
    key(
        "driver.class",
        Some("--class"),
        "standard, large, premium, two-wheeler, three-wheeler, wheelchair or a number.",
    ),
    key("driver.features", None, "What the vehicle has: ramp, child-seat, pets, luggage, quiet."),
    key("driver.accept", Some("--accept"), "auto: auto-accept; ask: the node asks its user."),
    key(
        "driver.precision",
        Some("--precision"),
        "Precision of the published position: 7 (5.16 km²) to 10 (0.015 km²).",
    ),
    key(
        "driver.discount",
        None,
        "Greatest discount on the fare, thousandths, 0 to 1000: if a rider's limit is lower by at most this, the driver makes a counter-offer instead of declining.",
    ),
    optional(
        "driver.customers",
        None,
        "Peer ids of known customers, such as a hotel. Their guests' cancellations and no-shows never lock them out.",
        "[]",
    ),
    optional(
        "driver.next_ride",
        Some("--next-ride"),
        "Whether to take a next ride while a passenger is on board, so that two rides can be open. Unless it is set, the last choice in the app holds.",
        "false",
    ),
    optional(
        "driver.taximeter",
        Some("--taximeter"),
        "Whether the car charges by its taximeter, so that the tariff gives only an estimate. Only riders who allow that get the car.",
        "false",
    ),
    optional(
        "driver.time_zone",
        None,
        "The time zone of driver.periods, and of the days in earnings and statements. Default: the co-op's, for periods that of \
         a fitted map, or else that of this machine. Periods in a guessed zone stop the start.",
        "\"Europe/Lisbon\"",
    ),
    optional(
        "driver.periods",
        None,
        "Times with other prices; the first that matches counts. Each may have days or dates. They replace a co-op's periods.",
        "[{ name = \"night\", from = \"21:00\", to = \"06:00\", tariff = { base = \"3.90\" } }]",
    ),
    key(
        "driver.tariff.example",
        Some("--tariff"),
        "Take the defaults below, which are only examples, for the prices that you do not set. Otherwise a driver \
         outside a co-op offers nothing until currency, base, per_km, per_min and minimum are set.",
    ),
    optional(
        "driver.tariff.sure",
        Some("--tariff"),
        "Confirms prices that are otherwise refused: ones far from the usual ones, four of 0, or ones in an unknown \
         currency. Default: false.",
        "true",
    ),
    key("driver.tariff.currency", Some("--tariff"), "ISO 4217, three upper-case letters."),
    key(
        "driver.tariff.base",
        Some("--tariff"),
        "The flat charge of every ride. Write prices with their decimals, 2.50 or 8000.00: a whole number counts the smallest unit.",
    ),
    key("driver.tariff.per_km", Some("--tariff"), "The price of a kilometre."),
    key("driver.tariff.per_min", Some("--tariff"), "The price of a minute under way."),
    key("driver.tariff.minimum", Some("--tariff"), "The least fare, before waiting."),
    optional(
        "driver.tariff.wait_per_min",
        Some("--tariff"),
        "The price of a minute of waiting beyond the free time, at most per_min or a fifth of the greater of minimum and base. Default: per_min.",
        "\"0.30\"",
    ),
    key("driver.tariff.wait_free_ms", Some("--tariff"), "Free waiting time, ms, at most 900,000."),
    optional(
        "driver.tariff.cancel_fee",
        Some("--tariff"),
        "The fee of a rider who cancels late, at most the greater of minimum and base. Default: three fifths of that.",
        "\"3.00\"",
    ),
    key(
        "driver.tariff.cancel_free_ms",
        Some("--tariff"),
        "How long after the agreement the rider cancels free of charge, ms, 30,000 to 600,000.",
    ),
    optional(
        "driver.tariff.no_show_fee",
        Some("--tariff"),
        "The fee of a rider who does not come, at most as for cancel_fee. Default: the greater of minimum and base.",
        "\"5.00\"",
    ),
    key(
        "driver.tariff.surge",
        Some("--tariff"),
        "Factor on base, distance and time, thousandths, 1000 to 5000. Above 1500, riders without a fare \
         limit may pass over the car, even if it is the only one.",
    ),
    key(
        "driver.vehicle.plate",
        None,
        "Number plate, at most 16 characters; shown to the rider once the ride is confirmed.",
    ),
    key("driver.vehicle.model", None, "Make and model, at most 32 characters; shown at the same time."),
    key("driver.vehicle.colour", None, "Colour, at most 16 characters; shown at the same time."),
    optional(
        "rider.at",
        Some("--at"),
        "Position of the rider at the start, LAT,LON in degrees; the node then listens before the first request.",
        "\"40.7580,-73.9855\"",
    ),
    key("rider.name", None, "Name; only the chosen driver sees it; at most 32 characters."),
    key("rider.phone", None, "Telephone number; only the chosen driver sees it; at most 24 characters."),
    optional(
        "rider.hour_value",
        None,
        "The value of an hour to the rider: the node compares cars by fare and the value of the waiting time. Default: a default for each currency.",
        "\"20 USD\"",
    ),
    key("rider.open", None, "Whether to gossip an offer with a coarse position when no driver accepts."),
    key(
        "rider.share_position",
        None,
        "Whether the driver of a confirmed ride sees the position of this rider; for one ride use `hailmesh ride share`.",
    ),
    key(
        "rider.change_car",
        None,
        "Whether to change to a nearer car that costs no more while the first one is on its way and leaving it is free.",
    ),
    optional(
        "rider.allow_next_ride",
        None,
        "Whether your driver may offer a next ride, which publishes the area (0.1 km²) and the minute of your arrival. Unless it is set, the last choice in the app holds, and without one the driver may not.",
        "true",
    ),
    optional(
        "rider.known_customer",
        None,
        "Whether the node keeps one peer id, which drivers can list in driver.customers. Peers can then link its rides.",
        "false",
    ),
    key(
        "policy.driver_level",
        None,
        "Least level of the drivers that a rider asks, l0 to l3; without issuers it is l0.",
    ),
    key("policy.rider_level", None, "Least level of the riders that a driver accepts, l0 to l3."),
    key("policy.speed_kmh", None, "Assumed speed of cars for estimated times, km/h, 1 to 200."),
    key(
        "policy.pickup_max_ms",
        None,
        "The longest drive to a pickup, ms, 60000 to 7200000: riders ask no car beyond it, and drivers invite and accept no rider beyond it.",
    ),
    key(
        "policy.listen_crowd",
        None,
        "Without a relay, a busy node stops listening only when it knows this many live offers.",
    ),
    key(
        "policy.idle_crowd",
        None,
        "A free driver stops listening to other cars for a while when it knows this many free cars nearby.",
    ),
    key(
        "log.level",
        Some("-q, -v"),
        "error, warn, info, debug, trace, or a filter such as info,hailmesh_net=debug.",
    ),
    key("log.format", Some("--log-format"), "pretty or json."),
];

/// All keys, in the order of the template.
pub static KEYS: LazyLock<Vec<Key>> = LazyLock::new(|| {
    let timers = TimerSettings::DOCS.iter().map(|(path, doc)| key(path, None, doc.trim()));
    PLAIN.iter().copied().chain(timers).collect()
});

/// A configuration file that explains every key and lists the defaults as comments.
#[must_use]
pub fn example_toml() -> String {
    let defaults = toml::Table::try_from(Settings::default()).unwrap_or_default();
    let mut out = String::from(
        "# Configuration of a Hailmesh node. Every value below is the default, commented out.\n\
         # The order of precedence: flags, environment, this file, defaults.\n",
    );
    let section = |key: &Key| split(key.path).0;
    for keys in KEYS.chunk_by(|a, b| section(a) == section(b)) {
        out.push_str(&format!("\n[{}]\n", section(&keys[0])));
        for key in keys {
            let value = lookup(&defaults, key.path).map(ToString::to_string);
            let value = value.as_deref().or(key.example).unwrap_or("\"\"");
            out.push_str(&format!(
                "# {} ({})\n# {} = {value}\n",
                key.doc,
                env_name(key.path),
                split(key.path).1
            ));
        }
        let retired = RETIRED_SETTINGS.iter().filter(|(path, _)| split(path).0 == section(&keys[0]));
        let retired: String =
            retired.map(|(path, value)| format!("# {} = {value}\n", split(path).1)).collect();
        if !retired.is_empty() {
            out.push_str(&format!("# Accepted for older files, without effect:\n{retired}"));
        }
    }
    out
}

/// The section and the name of a key.
fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('.').unwrap_or(("", path))
}

fn lookup<'a>(table: &'a toml::Table, path: &str) -> Option<&'a toml::Value> {
    let mut parts = path.split('.');
    let first = table.get(parts.next()?)?;
    parts.try_fold(first, |value, part| value.get(part))
}
