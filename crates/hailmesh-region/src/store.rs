//! The file of a map.

use std::path::{Path, PathBuf};
use std::str::FromStr as _;
use std::sync::Arc;

use hailmesh_places::{Entry, Fit, Found, Gazetteer};
use hailmesh_roads::{Network, NetworkError};
use hailmesh_types::GeoPoint;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePool, SqlitePoolOptions, SqliteRow};
use sqlx::{ConnectOptions as _, Connection as _, Row as _};
use tokio::sync::OnceCell;

use crate::names::inert;
use crate::squares::{LEVELS, Spot, Square, nearest_street};
use crate::town::Town;
use crate::{About, Place, RegionError};

const ATTRIBUTION: &str = "© OpenStreetMap contributors";
/// A place farther from every street than this has no street, metres.
const STREET_M: f64 = 150.0;
/// Most bytes of a square; a dense one has 100 kB.
const SQUARE_MAX: usize = 16 << 20;
/// Most places that a search knows, and most bytes of the roads. A town of a million people has a fifth as
/// many places, and roads of 1 MB.
const PLACES_MAX: u32 = 1_000_000;
const ROADS_MAX: u32 = 128 << 20;

/// Of too many places, the houses that are farthest away are left out.
const PLACES: &str = "SELECT * FROM place ORDER BY weight, abs(lat_e7 - ?) + abs(lon_e7 - ?) LIMIT ?";

/// Maps of release 9cefeb8 lack the table `roads` and the last three columns of `place`. A map without routes
/// has no row in `roads`.
const TABLES: &str = "
CREATE TABLE about (text TEXT NOT NULL) STRICT;
CREATE TABLE square (level INTEGER, x INTEGER, y INTEGER, data BLOB NOT NULL, PRIMARY KEY (level, x, y))
  STRICT, WITHOUT ROWID;
CREATE TABLE place (id INTEGER PRIMARY KEY, name TEXT NOT NULL, kind TEXT NOT NULL, detail TEXT NOT NULL,
  lat_e7 INTEGER NOT NULL, lon_e7 INTEGER NOT NULL, weight INTEGER NOT NULL,
  other_names TEXT NOT NULL, number TEXT NOT NULL, postal TEXT NOT NULL) STRICT;
CREATE TABLE roads (data BLOB NOT NULL) STRICT;";

/// Writes a map beside its place, and moves it there once it is whole.
pub(crate) async fn write(path: &Path, town: &Town, roads: Option<&Network>) -> Result<About, RegionError> {
    let mut unfinished = path.as_os_str().to_owned();
    unfinished.push(".part");
    let unfinished = PathBuf::from(unfinished);
    match std::fs::remove_file(&unfinished) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let written = fill(&unfinished, town, roads).await.and_then(|about| {
        std::fs::rename(&unfinished, path)?;
        Ok(about)
    });
    if written.is_err() {
        // The disk may be full, and the error of the writing says more than that of the removal.
        let _ = std::fs::remove_file(&unfinished);
    }
    written
}

async fn fill(path: &Path, town: &Town, roads: Option<&Network>) -> Result<About, RegionError> {
    let options = SqliteConnectOptions::new()
        .filename(path)
        .create_if_missing(true)
        // Until it is whole, a cut-off file is made anew anyway.
        .journal_mode(SqliteJournalMode::Off);
    let mut connection = options.connect().await?;
    sqlx::raw_sql(TABLES).execute(&mut connection).await?;
    let mut all = connection.begin().await?;
    for ((level, x, y), square) in &town.squares.0 {
        let text = serde_json::to_vec(square).unwrap_or_default();
        let insert = sqlx::query("INSERT INTO square VALUES (?, ?, ?, ?)").bind(level).bind(x).bind(y);
        insert.bind(compress_to_vec_zlib(&text, 6)).execute(&mut *all).await?;
    }
    for (id, place) in (1_i64..).zip(&town.places) {
        sqlx::query("INSERT INTO place VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
            .bind(id)
            .bind(&place.name)
            .bind(&place.kind)
            .bind(&place.detail)
            .bind(place.at.lat_e7())
            .bind(place.at.lon_e7())
            .bind(place.weight)
            .bind(place.other_names.join("\n"))
            .bind(&place.number)
            .bind(&place.postal)
            .execute(&mut *all)
            .await?;
    }
    if let Some(roads) = roads {
        sqlx::query("INSERT INTO roads VALUES (?)").bind(roads.to_bytes()).execute(&mut *all).await?;
    }
    let bounds = town.corners.map_or([0.0; 4], |(low, high)| [low.lat(), low.lon(), high.lat(), high.lon()]);
    let about = About { attribution: ATTRIBUTION.to_owned(), bounds, places: town.places.len() as u64 };
    let text = serde_json::to_string(&about).unwrap_or_default();
    sqlx::query("INSERT INTO about VALUES (?)").bind(text).execute(&mut *all).await?;
    all.commit().await?;
    connection.close().await?;
    Ok(about)
}

/// A map that is read.
#[derive(Debug, Clone)]
pub struct Region {
    pool: SqlitePool,
    about: About,
    /// Made at the first search.
    gazetteer: Arc<OnceCell<Arc<Gazetteer>>>,
}

impl Region {
    /// Opens a map.
    ///
    /// # Errors
    /// When there is none, or the file is something else.
    pub async fn open(path: &Path) -> Result<Self, RegionError> {
        let no_map = || RegionError::NoMap(path.display().to_string());
        let options = SqliteConnectOptions::from_str("sqlite:")?.filename(path).read_only(true);
        let pool = SqlitePoolOptions::new().max_connections(2).connect_with(options).await;
        let pool = pool.map_err(|_| no_map())?;
        let text: String =
            sqlx::query_scalar("SELECT text FROM about").fetch_one(&pool).await.map_err(|_| no_map())?;
        let mut about: About = serde_json::from_str(&text).map_err(|_| no_map())?;
        about.attribution = inert(&about.attribution);
        Ok(Self { pool, about, gazetteer: Arc::default() })
    }

    /// What is known of it.
    #[must_use]
    pub const fn about(&self) -> &About {
        &self.about
    }

    /// What is drawn in a square: JSON, packed as HTTP's `deflate`. None where nothing is.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn square(&self, level: u8, x: u32, y: u32) -> Result<Option<Vec<u8>>, RegionError> {
        let found = sqlx::query_scalar("SELECT data FROM square WHERE level = ? AND x = ? AND y = ?");
        Ok(found.bind(level).bind(x).bind(y).fetch_optional(&self.pool).await?)
    }

    /// The road network; none in a map that was made before maps had one.
    ///
    /// # Errors
    /// Why the map has no routes.
    pub async fn roads(&self) -> Result<Option<Network>, NetworkError> {
        let tables = sqlx::query("SELECT 1 FROM sqlite_schema WHERE name = 'roads'");
        if tables.fetch_optional(&self.pool).await.map_err(|_| NetworkError::Unreadable)?.is_none() {
            return Ok(None);
        }
        let data = sqlx::query_scalar("SELECT data FROM roads WHERE length(data) <= ?").bind(ROADS_MAX);
        let data: Option<Vec<u8>> =
            data.fetch_optional(&self.pool).await.map_err(|_| NetworkError::Unreadable)?;
        let data = data.ok_or(NetworkError::NoRoads)?;
        let read = tokio::task::spawn_blocking(move || Network::from_bytes(&data)).await;
        read.unwrap_or(Err(NetworkError::Unreadable)).map(Some)
    }

    /// The places that match a text best ([`Gazetteer::search`]).
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn search(&self, text: &str, near: GeoPoint, limit: u8) -> Result<Vec<Found>, RegionError> {
        // In a task of its own, so that the index is finished even if this caller does not wait for it.
        let (region, text) = (self.clone(), text.to_owned());
        let search = async move {
            let gazetteer = Arc::clone(region.gazetteer.get_or_try_init(|| region.index(near)).await?);
            let found = tokio::task::spawn_blocking(move || gazetteer.search(&text, near, limit.into()));
            Ok(found.await.map_err(std::io::Error::other)?)
        };
        tokio::spawn(search).await.map_err(std::io::Error::other)?
    }

    /// [`Region::search`], without saying which place is sure.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn find(&self, text: &str, near: GeoPoint, limit: u8) -> Result<Vec<Place>, RegionError> {
        let place = |Found { entry: Entry { name, kind, detail, at, .. }, fit }| Place {
            name,
            kind,
            detail,
            at,
            fits: fit != Fit::Similar,
        };
        Ok(self.search(text, near, limit).await?.into_iter().map(place).collect())
    }

    async fn index(&self, near: GeoPoint) -> Result<Arc<Gazetteer>, RegionError> {
        let places = sqlx::query(PLACES).bind(near.lat_e7()).bind(near.lon_e7()).bind(PLACES_MAX);
        let places = places.map(|row| entry(&row)).fetch_all(&self.pool).await?;
        let index = move || Arc::new(Gazetteer::new(places.into_iter().flatten().collect()));
        Ok(tokio::task::spawn_blocking(index).await.map_err(std::io::Error::other)?)
    }

    /// The street of a place; none when it is at no street.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn street(&self, place: GeoPoint) -> Result<Option<String>, RegionError> {
        let (x, y) = Spot::of(place).square(LEVELS[1]);
        let mut squares = Vec::new();
        for at in (x - 1..=x + 1).flat_map(|x| (y - 1..=y + 1).map(move |y| (x, y))) {
            let (Ok(x), Ok(y)) = (u32::try_from(at.0), u32::try_from(at.1)) else { continue };
            let Some(packed) = self.square(LEVELS[1], x, y).await? else { continue };
            squares
                .extend(serde_json::from_slice::<Square>(&unpacked(&packed)).ok().map(|square| (at, square)));
        }
        let nearest = nearest_street(&squares, place).filter(|(away, _)| *away < STREET_M);
        Ok(nearest.map(|(_, name)| inert(&name)))
    }
}

/// The JSON of a square; empty if its bytes are damaged.
#[must_use]
pub fn unpacked(square: &[u8]) -> Vec<u8> {
    decompress_to_vec_zlib_with_limit(square, SQUARE_MAX).unwrap_or_default()
}

/// A map may come from anywhere, so its texts are made inert when they are read, too.
fn entry(row: &SqliteRow) -> Option<Entry> {
    let text = |column: &str| row.try_get(column).ok().map(inert);
    let (name, kind) = (text("name")?, text("kind")?);
    let number = text("number").or_else(|| (kind == "address").then(|| number_in(&name).to_owned()));
    let other_names: &str = row.try_get("other_names").unwrap_or_default();
    Some(Entry {
        detail: text("detail")?,
        at: GeoPoint::from_e7(row.try_get("lat_e7").ok()?, row.try_get("lon_e7").ok()?).ok()?,
        weight: row.try_get("weight").ok()?,
        other_names: other_names.lines().map(inert).collect(),
        number: number.unwrap_or_default(),
        postal: text("postal").unwrap_or_default(),
        name,
        kind,
    })
}

/// The house number at the end of the name of an address: from the last word that begins with a digit.
fn number_in(name: &str) -> &str {
    let mut ends = name.rmatch_indices(' ').map(|(at, _)| &name[at + 1..]);
    ends.find(|end| end.starts_with(char::is_numeric)).unwrap_or_default()
}
