//! Writes the file of a map.

use std::path::{Path, PathBuf};

use hailmesh_roads::{Network, NetworkError};
use miniz_oxide::deflate::compress_to_vec_zlib;
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode};
use sqlx::{ConnectOptions as _, Connection as _};

use super::town::Town;
use crate::pack::TileKey;
use crate::{About, Pieces, RegionError};

const ATTRIBUTION: &str = "© OpenStreetMap contributors";

/// A stored map may lack the table `roads` and the last three columns of `place`. A map without routes
/// has no row in `roads`. The pieces of a map without `manifest` and `piece` are made from `place` and `roads`.
const SCHEMA: &str = "
CREATE TABLE about (text TEXT NOT NULL) STRICT;
CREATE TABLE square (level INTEGER, x INTEGER, y INTEGER, data BLOB NOT NULL, PRIMARY KEY (level, x, y))
  STRICT, WITHOUT ROWID;
CREATE TABLE place (id INTEGER PRIMARY KEY, name TEXT NOT NULL, kind TEXT NOT NULL, detail TEXT NOT NULL,
  lat_e7 INTEGER NOT NULL, lon_e7 INTEGER NOT NULL, weight INTEGER NOT NULL,
  other_names TEXT NOT NULL, number TEXT NOT NULL, postal TEXT NOT NULL) STRICT;
CREATE TABLE roads (data BLOB NOT NULL) STRICT;
CREATE TABLE manifest (data BLOB NOT NULL) STRICT;
CREATE TABLE piece (hash BLOB PRIMARY KEY, data BLOB NOT NULL) STRICT;";

pub(super) fn about(town: &Town) -> About {
    let bounds = town.corners.map_or([0.0; 4], |(low, high)| [low.lat(), low.lon(), high.lat(), high.lon()]);
    About { attribution: ATTRIBUTION.to_owned(), bounds, places: town.places.len() as u64 }
}

/// The tiles as a map stores them.
pub(super) fn packed_tiles(town: &Town) -> impl Iterator<Item = (TileKey, Vec<u8>)> {
    let packed = |tile| compress_to_vec_zlib(&serde_json::to_vec(tile).unwrap_or_default(), 6);
    // A line at the edge of the globe may reach into a tile beyond it.
    town.tiles.0.iter().filter_map(move |(&(level, x, y), tile)| {
        Some(((level, x.try_into().ok()?, y.try_into().ok()?), packed(tile)))
    })
}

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
        // No durability is needed: an incomplete file is written again.
        .journal_mode(SqliteJournalMode::Off);
    let mut connection = options.connect().await?;
    sqlx::raw_sql(SCHEMA).execute(&mut connection).await?;
    let mut all = connection.begin().await?;
    for ((level, x, y), tile) in packed_tiles(town) {
        let insert = sqlx::query("INSERT INTO square VALUES (?, ?, ?, ?)").bind(level).bind(x).bind(y);
        insert.bind(tile).execute(&mut *all).await?;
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
    let roads = roads.map(Network::to_bytes);
    if let Some(roads) = &roads {
        sqlx::query("INSERT INTO roads VALUES (?)").bind(roads).execute(&mut *all).await?;
    }
    let about = about(town);
    let text = serde_json::to_string(&about).unwrap_or_default();
    sqlx::query("INSERT INTO about VALUES (?)").bind(text).execute(&mut *all).await?;
    // From the bytes, whose positions are rounded, so that a pack gives the same routes.
    let roads = roads.ok_or(NetworkError::NoRoads).and_then(|bytes| Network::from_bytes(&bytes).map(Some));
    let pieces = Pieces::new(about.clone(), roads, &town.places);
    sqlx::query("INSERT INTO manifest VALUES (?)").bind(pieces.manifest()).execute(&mut *all).await?;
    for (hash, bytes) in pieces.bytes {
        sqlx::query("INSERT INTO piece VALUES (?, ?)").bind(&hash[..]).bind(bytes).execute(&mut *all).await?;
    }
    all.commit().await?;
    connection.close().await?;
    Ok(about)
}
