//! Takes the homes that the cars of a fleet of version 1 have, into the fleet's one journal.
//!
//! Each car arrives in one transaction, and only then is its home deleted. The header lists the cars that are left, so a
//! kill resumes at the next one. A car whose home cannot be used stays listed, and the others go on.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use hailmesh_node::config::{Settings, StoreSettings};
use hailmesh_node::fleet::{CarDocument, Entries, FLEET_NODE};
use hailmesh_node::home::{Home, STORE_FILE};
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::orders::{FEED_ENTRIES_KEPT, OrderWrite};
use hailmesh_node::{Archive, FleetJournal, StartError, Store};
use serde_json::Value;

use super::feed::FleetEntry;
use super::record::{CarRecord, Header, HomeRecord, check_name, new_feed_id};
use crate::documents::check_documents;
use crate::native::folder;
use crate::orders::store::encode;

/// The home of a fleet's own node, in the fleet's.
pub const NODE_FOLDER: &str = "relay";
const CARS_FOLDER: &str = "cars";
/// The relays that a node knows.
const RELAYS_FILE: &str = "relays";

type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Why each car that still has a home of its own could not be taken in.
pub type Unmigrated = BTreeMap<String, String>;

/// The homes of cars in a fleet's home, by the cars' names.
///
/// # Errors
/// When they cannot be listed.
pub fn car_homes(fleet: &Path) -> io::Result<BTreeMap<String, PathBuf>> {
    let entries = match fs::read_dir(fleet.join(CARS_FOLDER)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        entries => entries?.collect::<io::Result<Vec<_>>>()?,
    };
    let folders = entries.into_iter().filter(|entry| entry.path().is_dir());
    Ok(folders.filter_map(|entry| Some((entry.file_name().into_string().ok()?, entry.path()))).collect())
}

/// Opens a fleet's journal for a run, and first takes in what has a journal of its own. The caller holds the home's lock.
///
/// # Errors
/// When the fleet's own journal cannot be used.
pub async fn open_fleet_journal(
    settings: &Settings,
    home: &Home,
    identity: &IdentityKey,
) -> Result<(Store, Unmigrated), StartError> {
    let failed = |error: Failure| StartError::Journal(error.to_string());
    let journal = FleetJournal::open(settings, home, identity).await?;
    let is_lost = journal.is_lost;
    adopt_homes(&journal.store, home.dir(), is_lost).await.map_err(failed)?;
    let store = journal.begin_run(home).await?;
    let mut header = Header::read(&store).await.map_err(|error| failed(error.into()))?;
    let has_node_journal = home.dir().join(NODE_FOLDER).join(STORE_FILE).exists();
    let Some(header) = header.as_mut().filter(|header| !header.cars.is_empty() || has_node_journal) else {
        return Ok((store, Unmigrated::new()));
    };
    let unmigrated = migrate(store, header, settings, home, identity).await.map_err(failed)?;
    let store = FleetJournal::open(settings, home, identity).await?.store;
    header.cars.retain(|name, _| unmigrated.contains_key(name));
    header.write(&store).await.map_err(|error| failed(error.into()))?;
    Ok((store, unmigrated))
}

/// A journal that is new, or older than its cars, must not leave their rides out of the books. Any other knows its cars.
async fn adopt_homes(store: &Store, home: &Path, is_lost: bool) -> Result<(), Failure> {
    let mut header = match Header::read(store).await? {
        Some(_) if !is_lost => return Ok(()),
        Some(header) => header,
        None => Header::new(new_feed_id()?),
    };
    let known = CarRecord::read_all(store).await?;
    for name in
        car_homes(home)?.into_keys().filter(|name| check_name(name).is_ok() && !known.contains_key(name))
    {
        header.cars.entry(name).or_insert(HomeRecord { in_service: true, ..HomeRecord::default() });
    }
    Ok(header.write(store).await?)
}

async fn archive(settings: &Settings, home: &Home, identity: &IdentityKey) -> Result<Archive, Failure> {
    let url = settings.store_url(Some(home.dir())).parse()?;
    Ok(Archive::open(&url, identity.public(), &settings.store.options(), false).await?)
}

async fn migrate(
    store: Store,
    header: &Header,
    settings: &Settings,
    home: &Home,
    identity: &IdentityKey,
) -> Result<Unmigrated, Failure> {
    let records = CarRecord::read_all(&store).await?.into_iter();
    let mut owners =
        records.filter_map(|(name, record)| Some((record.ok()?.identity().public(), name))).collect();
    number_entries(&store, header).await?;
    store.close().await;
    let mut unmigrated = Unmigrated::new();
    let mut fleet = archive(settings, home, identity).await?;
    for (name, listed) in &header.cars {
        let dir = home.dir().join(CARS_FOLDER).join(name);
        let car = Car { name, listed, dir: &dir, settings, feed_id: &header.feed_id };
        if let Err(error) = car.move_into(&mut fleet, &mut owners, home.dir()).await {
            unmigrated.insert(name.clone(), format!("{error}; then start the fleet again"));
            // Its transaction may be open.
            fleet.close().await;
            fleet = archive(settings, home, identity).await?;
        }
    }
    let of_node = take_node_journal(&mut fleet, settings, home.dir()).await;
    fleet.close().await;
    of_node?;
    let _unless_a_car_is_left = fs::remove_dir(home.dir().join(CARS_FOLDER));
    Ok(unmigrated)
}

/// Gives each entry the number that it has in its car's own feed, counting back from the last one that the fleet has copied.
async fn number_entries(store: &Store, header: &Header) -> Result<(), Failure> {
    let mut numbers: BTreeMap<_, _> =
        header.cars.iter().map(|(name, car)| (name, car.cursor.number)).collect();
    let oldest = Entries::After { number: 0, car: None, limit: FEED_ENTRIES_KEPT.try_into()? };
    let mut writes = Vec::new();
    for body in store.fleet_entries(oldest).await?.iter().rev() {
        let mut entry: FleetEntry = serde_json::from_str(body)?;
        if let Some(number) = numbers.get_mut(&entry.car).filter(|_| entry.car_number == 0) {
            entry.car_number = std::mem::replace(number, number.saturating_sub(1));
            writes.push(OrderWrite::FleetEntry(entry.entry.number, encode(&entry)));
        }
    }
    Ok(store.append_with_orders(&[], &writes).await?)
}

/// The journal of the fleet's node has its peers and its bans.
async fn take_node_journal(fleet: &mut Archive, settings: &Settings, home: &Path) -> Result<(), Failure> {
    let home = Home::open(home.join(NODE_FOLDER))?;
    if !home.dir().join(STORE_FILE).exists() {
        return Ok(());
    }
    let settings = Settings { store: StoreSettings::default(), ..settings.clone() };
    let mut journal = archive(&settings, &home, &IdentityKey::load(&home, None)?).await?;
    fleet.add_car(FLEET_NODE, &mut journal, Vec::new()).await?;
    Ok(journal.delete().await?)
}

struct Car<'a> {
    name: &'a str,
    listed: &'a HomeRecord,
    dir: &'a Path,
    settings: &'a Settings,
    feed_id: &'a str,
}

impl Car<'_> {
    async fn move_into(
        &self,
        fleet: &mut Archive,
        owners: &mut BTreeMap<hailmesh_types::PublicKey, String>,
        fleet_home: &Path,
    ) -> Result<(), Failure> {
        let Self { name, listed, dir, settings, feed_id } = *self;
        let has_run = listed.in_service || listed.cursor.number > 0;
        if owners.values().any(|owner| owner == name) || !has_run && !dir.is_dir() {
            return self.delete_home().await;
        }
        if !dir.is_dir() {
            let remedy = "bring it back, or make an empty folder there to begin anew without the car's rides";
            return Err(format!("its home {} is missing: {remedy}", dir.display()).into());
        }
        let home = Home::open(dir)?;
        let (lock, identity) = (home.lock()?, IdentityKey::load_or_create(&home, None)?);
        if let Some(owner) = owners.get(&identity.public()) {
            return Err(
                format!("its home {} is a copy of that of car {owner}: empty it", dir.display()).into()
            );
        }
        check_documents(&folder(dir))?;
        let journal = FleetJournal::open(settings, &home, &identity).await?;
        let own_header = journal.store.orders().await.map(|orders| orders.header);
        journal.store.close().await;
        if journal.losses.rides_in.is_some() {
            let remedy = format!("accept that with `hailmesh store forget --home {}`", dir.display());
            return Err(format!("its journal may lack rides: {remedy}").into());
        }
        let mut record = CarRecord::new(&identity, if journal.is_lost { "" } else { feed_id });
        (record.in_service, record.has_run) = (listed.in_service, has_run);
        let own_header: Value = serde_json::from_str(own_header?.as_deref().unwrap_or("null"))?;
        record.own_feed_id = own_header["feed_id"].as_str().map(str::to_owned);
        let mut documents = self.documents()?;
        documents.push(record.document(name));
        let mut source = archive(settings, &home, &identity).await?;
        let added = fleet.add_car(name, &mut source, documents).await;
        source.close().await;
        added?;
        owners.insert(identity.public(), name.to_owned());
        // The fleet's node did not need the partners of its relay before, and that relay may be gone.
        let relays = fleet_home.join(NODE_FOLDER).join(RELAYS_FILE);
        if !relays.exists() {
            let _the_car_knows_none = fs::rename(dir.join(RELAYS_FILE), relays);
        }
        drop(lock);
        self.delete_home().await
    }

    fn documents(&self) -> io::Result<Vec<CarDocument>> {
        let mut documents = Vec::new();
        for entry in fs::read_dir(self.dir)? {
            let entry = entry?;
            if let Some(name) = entry.file_name().to_str().filter(|name| name.ends_with(".json")) {
                documents.push(CarDocument {
                    car: self.name.to_owned(),
                    name: name.to_owned(),
                    bytes: fs::read(entry.path())?,
                });
            }
        }
        Ok(documents)
    }

    /// The journal goes first: on a server, only the home's key finds it.
    async fn delete_home(&self) -> Result<(), Failure> {
        if self.dir.is_dir() {
            let home = Home::open(self.dir)?;
            if let Ok(identity) = IdentityKey::load(&home, None)
                && let Ok(journal) = archive(self.settings, &home, &identity).await
            {
                journal.delete().await?;
            }
            fs::remove_dir_all(self.dir)?;
        }
        Ok(())
    }
}
