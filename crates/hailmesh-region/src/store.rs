//! The file of a map.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use hailmesh_places::Entry;
use hailmesh_roads::{Network, NetworkError};
use hailmesh_types::GeoPoint;
use miniz_oxide::deflate::compress_to_vec_zlib;
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePool, SqlitePoolOptions, SqliteRow};
use sqlx::{ConnectOptions as _, Connection as _, Row as _};

use crate::names::inert;
use crate::pack::{PLACES_MAX, TileKey};
use crate::town::Town;
use crate::{About, RegionError};

const ATTRIBUTION: &str = "© OpenStreetMap contributors";
/// Most bytes of the roads. A town of a million people has 1 MB.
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

/// A map in its SQLite file.
#[derive(Debug, Clone)]
pub(crate) struct MapFile(SqlitePool);

impl MapFile {
    /// None if the file is no map.
    pub(crate) async fn open(path: &Path) -> Option<(Self, About)> {
        let options = SqliteConnectOptions::new().filename(path).read_only(true);
        let pool = SqlitePoolOptions::new().max_connections(2).connect_with(options).await.ok()?;
        let text: String = sqlx::query_scalar("SELECT text FROM about").fetch_one(&pool).await.ok()?;
        Some((Self(pool), About::read(&text)?))
    }

    pub(crate) async fn tile(&self, (level, x, y): TileKey) -> Result<Option<Vec<u8>>, RegionError> {
        let found = sqlx::query_scalar("SELECT data FROM square WHERE level = ? AND x = ? AND y = ?");
        Ok(found.bind(level).bind(x).bind(y).fetch_optional(&self.0).await?)
    }

    pub(crate) async fn tiles(&self) -> Result<BTreeMap<TileKey, Vec<u8>>, RegionError> {
        let rows = sqlx::query_as("SELECT level, x, y, data FROM square").fetch_all(&self.0).await?;
        Ok(rows.into_iter().map(|(level, x, y, data)| ((level, x, y), data)).collect())
    }

    /// The bytes of the road network; none in a map of release 9cefeb8.
    pub(crate) async fn roads(&self) -> Result<Option<Vec<u8>>, NetworkError> {
        let tables = sqlx::query("SELECT 1 FROM sqlite_schema WHERE name = 'roads'");
        if tables.fetch_optional(&self.0).await.map_err(|_| NetworkError::Unreadable)?.is_none() {
            return Ok(None);
        }
        let data = sqlx::query_scalar("SELECT data FROM roads WHERE length(data) <= ?").bind(ROADS_MAX);
        let data = data.fetch_optional(&self.0).await.map_err(|_| NetworkError::Unreadable)?;
        data.ok_or(NetworkError::NoRoads).map(Some)
    }

    pub(crate) async fn places(&self, near: GeoPoint) -> Result<Vec<Entry>, RegionError> {
        let places = sqlx::query(PLACES).bind(near.lat_e7()).bind(near.lon_e7()).bind(PLACES_MAX);
        Ok(places.map(|row| entry(&row)).fetch_all(&self.0).await?.into_iter().flatten().collect())
    }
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
