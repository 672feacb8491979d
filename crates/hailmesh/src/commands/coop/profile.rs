//! `hailmesh coop init` and `sign`: the two commands that need the root key.

use std::io;
use std::path::Path;

use figment::value::Dict;
use hailmesh_account::{MapFiles, MapSource as _, PeriodZone, missing_prices};
use hailmesh_coop::{Fares, OfficeContact, PriceList};
use hailmesh_node::home::{Existing, Home, write_private};
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::market::coop::ClassPrices;
use hailmesh_office::{
    ClassDraft, DRAFT_FILE, Draft, Office, STORE_FILE, Signing, native_relays, site_relay,
};
use hailmesh_types::{Amount, Money, Period, Tariff, zones};
use jiff::tz::TimeZone;
use serde_json::json;

use super::{Maps, serve};
use crate::cli::coop::{InitArgs, SignArgs};
use crate::cli::{DriverArgs, Global, RoleArg};
use crate::commands::{passphrase, prices, settings};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

const NAME_ZONE: &str = "name the town's zone, such as --time-zone Europe/Lisbon";
/// The default fare band, percent of each price.
const DEFAULT_FARE_BAND_PERCENT: (u16, u16) = (80, 120);

pub(super) async fn init(global: &Global, homes: &Homes, args: InitArgs, out: Output) -> Result<(), Failure> {
    let (dir, key_file) = (homes.of(RoleArg::Relay), args.root_key.clone());
    if dir.join(STORE_FILE).exists() {
        return Err(Failure::failed(format!("{} has a co-op already", dir.display()))
            .hint("to change it, edit coop.toml there and run `hailmesh coop sign`"));
    }
    if key_file.symlink_metadata().is_ok() {
        return Err(Failure::failed(format!(
            "--root-key {}: it exists, and is never overwritten",
            key_file.display()
        ))
        .hint("name a new file"));
    }
    let url = args.url.to_string();
    serve::site_of(&url).map_err(|why| Failure::usage(format!("--url: {why}")))?;
    let mut relays = if args.relay.is_empty() { native_relays(&url).into() } else { args.relay.clone() };
    if !relays.contains(&site_relay(&url)) {
        relays.insert(0, site_relay(&url));
    }
    let class = fares(global, homes, &args, out)?;
    let zone = args.time_zone.clone().unwrap_or_else(TimeZone::system);
    if args.time_zone.is_none() && !zones::is_of_town(&zone) {
        return Err(Failure::usage(
            "this machine's time zone names no town, so bookings would be at the wrong hour",
        )
        .hint(NAME_ZONE));
    }
    let draft = Draft {
        classes: vec![class],
        name: args.name,
        url,
        relays,
        currency: args.currency,
        cash_step: None,
        emergency_number: args.emergency,
        complaint_number: args.complaints,
        street_hails: true,
        contact: OfficeContact {
            address: args.office_address,
            hours: args.office_hours,
            number: args.office_number,
        },
        time_zone: Some(zone.clone()),
    };
    let root = IdentityKey::ephemeral().map_err(Failure::failed)?;
    let network =
        global.network.clone().unwrap_or_else(|| format!("coop-{}", &root.public().to_string()[..10]));
    let network = network.parse().map_err(Failure::usage)?;
    let maps = Maps::of(global, homes)?;
    let home = Home::open(&dir).map_err(|error| Failure::new(Exit::BadConfig, error))?;
    let staged = maps.stage(None).await?;
    let map = staged.as_ref().map(|staged| staged.hashes);
    let region = MapFiles::new(staged.iter().map(|staged| staged.source.clone()).collect()).open().await;
    if let Some(why) = PeriodZone::of_office(&zone).misfit(region.and_then(|map| map.about().middle())) {
        return Err(Failure::usage(why).hint(NAME_ZONE));
    }
    // The key comes first: a co-op without it could never be changed.
    let exported = root.export(passphrase::given(global)?).map_err(Failure::failed)?;
    write_key(&key_file, &exported)
        .map_err(|error| Failure::failed(format!("--root-key {}: {error}", key_file.display())))?;
    let office = Office::found(&home, root.signing_key(), network, &draft, map).await;
    let office = office.inspect_err(|_| {
        let _ = std::fs::remove_file(&key_file);
    })?;
    let map = staged.map(|staged| maps.publish(staged)).transpose()?;
    print(&office, home.dir(), map.as_deref(), out)?;
    if draft.emergency_number.is_none() {
        out.remark(format!(
            "warning: without --emergency, each phone guesses the emergency number by its time zone; \
             set emergency_number in {DRAFT_FILE} and run `hailmesh coop sign`"
        ));
    }
    out.remark(format!(
        "\nThe root key is in {} alone. Copy it to two drives that stay offline, and delete it here.\n\
         Only `hailmesh coop sign` needs it. If it is lost, the profile can never change.\n\
         next: hailmesh coop serve",
        key_file.display()
    ));
    Ok(())
}

/// A removable drive may have no hard links, on which [`Existing::Keep`] relies.
fn write_key(path: &Path, key: &[u8]) -> io::Result<()> {
    write_private(path, key, Existing::Keep)
        .or_else(|error| if path.exists() { Err(error) } else { write_private(path, key, Existing::Replace) })
}

/// The prices of --tariff, read as those of a driver, and the price for waiting if it names one.
fn fares(global: &Global, homes: &Homes, args: &InitArgs, out: Output) -> Result<ClassDraft, Failure> {
    let tariff = Some(format!("currency={},{}", args.currency, args.tariff.as_deref().unwrap_or_default()));
    let flags = settings::of_driver(Dict::new(), &DriverArgs { tariff, ..DriverArgs::default() })?;
    let loaded = settings::load(global, homes, &homes.of(RoleArg::Relay), flags)?;
    let written = &loaded.settings.driver.tariff;
    let missing = missing_prices(written, |key| loaded.is_said(key));
    if !missing.is_empty() {
        return Err(Failure::usage(format!("the co-op's prices lack {}", missing.join(", "))).hint(
            "add --tariff base=2.50,km=1.20,min=0.30,minimum=5.00 with your own prices, or --tariff example",
        ));
    }
    let tariff = written.new_tariff(&[]).map_err(Failure::usage)?;
    let (Tariff { base, per_km, per_min, minimum, .. }, (low_percent, high_percent)) =
        (tariff, DEFAULT_FARE_BAND_PERCENT);
    let fares = Fares { class: args.class, base, per_km, per_min, minimum, low_percent, high_percent };
    if (Tariff { wait_per_min: tariff.wait_per_min, ..fares.tariff(args.currency) }) != tariff {
        let why = format!("--tariff: expected only base, km, min, minimum and wait, in {}", args.currency);
        return Err(Failure::usage(why).hint("the fees for cancelling follow from these prices"));
    }
    written.warnings().iter().for_each(|warning| out.remark(format!("warning: {warning}")));
    Ok(ClassDraft::new(fares, written.wait_per_min.as_ref().map(|_| tariff.wait_per_min)))
}

pub(super) async fn sign(
    global: &Global,
    homes: &Homes,
    office: &Office,
    args: &SignArgs,
    out: Output,
) -> Result<(), Failure> {
    if !args.root_key.exists() {
        return Err(Failure::failed(format!(
            "--root-key {}: there is no such file",
            args.root_key.display()
        ))
        .hint("name the file that `hailmesh coop init` has written"));
    }
    if args.new_issuer && !args.revocations_repeated && office.is_restored().await? {
        return Err(Failure::failed(
            "this office is a backup, so a new issuer would vouch for drivers who were revoked since",
        )
        .hint("repeat those revocations with `hailmesh coop revoke`, then add --revocations-repeated"));
    }
    let root = passphrase::key_in(global, &args.root_key)?;
    let (before, draft, maps) = (office.profile(), office.draft()?, Maps::of(global, homes)?);
    serve::site_of(&draft.url)
        .map_err(|why| Failure::new(Exit::BadConfig, format!("{DRAFT_FILE}: url: {why}")))?;
    let has_periods = PeriodZone::of_coop(&office.draft_price_list()?).is_some();
    if let Some(why) = prices::misfit_of_office(homes).await.filter(|_| has_periods) {
        return Err(Failure::new(Exit::BadConfig, why));
    }
    let staged = maps.stage(Some(&before)).await?;
    let signing = Signing {
        map: staged.as_ref().map(|staged| staged.hashes),
        new_issuer: args.new_issuer,
        number: args.number,
    };
    let had_taximeter: Vec<_> = office.price_list().taximeter_classes().collect();
    let profile = office.sign(root.signing_key(), &draft, signing).await?;
    let map = staged.map(|staged| maps.publish(staged)).transpose()?;
    print(office, &homes.of(RoleArg::Relay), map.as_deref(), out)?;
    for warning in prices::warnings_of_office(office, homes).await? {
        output::say(format!("warning: {warning}"));
    }
    for class in office.price_list().taximeter_classes().filter(|class| !had_taximeter.contains(class)) {
        output::say(format!(
            "warning: the class {class} now charges by the taximeter. Its cars refuse riders whose orders and bookings \
             do not allow a taximeter"
        ));
    }
    let outpriced = office.outpriced_bookings().await?.join(", ");
    if !outpriced.is_empty() {
        output::say(format!(
            "warning: these bookings were quoted below the new prices, and may get no car: {outpriced}. \
             `hailmesh coop desk show ID` has a new quote to offer each passenger"
        ));
    }
    if profile.map != before.map {
        out.remark("this profile has a new map: phones fetch it when they next start");
    }
    let restart = crate::service::coop_instruction("restart", &homes.of(RoleArg::Relay));
    if profile.url != before.url {
        out.remark(format!("warning: the link has changed: {restart}, and print new posters and stickers"));
    } else if serve::listen(&profile) != serve::listen(&before) {
        out.remark(format!("the relay's ports have changed: {restart}"));
    }
    if args.new_issuer {
        out.remark(
            "the old issuer no longer counts, and members fetch new credentials by themselves. If its key was \
             stolen, also run `hailmesh coop staff --new` and check `hailmesh coop members`",
        );
    }
    out.remark(
        "next: take the root key offline again; a running `hailmesh coop serve` has the profile already",
    );
    Ok(())
}

fn print(office: &Office, home: &Path, map: Option<&Path>, out: Output) -> Result<(), Failure> {
    let (profile, link, draft) = (office.profile(), office.link().to_string(), home.join(DRAFT_FILE));
    let zone = office.time_zone_name()?;
    if out.json {
        return out.document(
            &json!({ "link": link, "file": draft.to_string_lossy(), "profile": profile, "time_zone": zone }),
        );
    }
    let no_map = "none: run `hailmesh map import TOWN.osm.pbf`, then `hailmesh coop sign`";
    let fields = vec![
        ("co-op", profile.name.clone()),
        ("link", link),
        ("profile", format!("{}, from {}", profile.number, draft.display())),
        ("fares", in_words(&office.price_list())),
        ("time zone", format!("{zone}, for bookings and periods; time_zone in {DRAFT_FILE} sets it")),
        ("relays", profile.relays.join("\n")),
        ("map", map.map_or_else(|| no_map.to_owned(), |map| map.display().to_string())),
    ];
    output::fields(out, fields)
}

fn in_words(list: &PriceList) -> String {
    let money = |minor: u32| Money {
        amount: Amount::from_minor(minor.into()).unwrap_or(Amount::MAX),
        currency: list.currency,
    };
    let line = |prices: &ClassPrices| {
        let ClassPrices { class, usual, band_percent: [low, high], periods, has_taximeter } = prices;
        let taximeter = if *has_taximeter { "; an estimate for the taximeter" } else { "" };
        let waiting =
            prices.stated_waiting().map(|minor| format!("; waiting {} a minute", money(minor).number()));
        let [base, per_km, per_min] =
            [usual.base, usual.per_km, usual.per_min].map(|minor| money(minor).number());
        let names: Vec<&str> = periods.list.iter().map(Period::name).collect();
        let periods =
            if names.is_empty() { String::new() } else { format!("; periods: {}", names.join(", ")) };
        format!(
            "{class}: {base} + {per_km} a km + {per_min} a minute, at least {}{}; band {low} to {high} %{periods}{taximeter}",
            money(usual.minimum),
            waiting.unwrap_or_default()
        )
    };
    list.classes.iter().map(line).collect::<Vec<_>>().join("\n")
}
