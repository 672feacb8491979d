//! The file of a map.

use std::path::{Path, PathBuf};
use std::str::FromStr as _;

use hailmesh_types::GeoPoint;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePool, SqlitePoolOptions, SqliteRow};
use sqlx::{ConnectOptions as _, Connection as _, Row as _};

use crate::names::inert;
use crate::squares::{LEVELS, Spot, Square, nearest_street};
use crate::town::Town;
use crate::{About, Place, RegionError};

const ATTRIBUTION: &str = "© OpenStreetMap contributors";
/// A place farther from every street than this has no street, metres.
const STREET_M: f64 = 150.0;
/// Most bytes of a square; a dense one has 100 kB.
const SQUARE_MAX: usize = 16 << 20;
/// Most words of a search that count.
const WORDS_MAX: usize = 8;

const ALL: &str = "
SELECT place.* FROM place_text JOIN place ON place.id = place_text.rowid WHERE place_text MATCH ?
ORDER BY weight, abs(lat_e7 - ?) + abs(lon_e7 - ?) LIMIT ?";
/// The same, with the best matches first.
const ANY: &str = "
SELECT place.* FROM place_text JOIN place ON place.id = place_text.rowid WHERE place_text MATCH ?
ORDER BY round(rank, 1), weight, abs(lat_e7 - ?) + abs(lon_e7 - ?) LIMIT ?";

const TABLES: &str = "
CREATE TABLE about (text TEXT NOT NULL) STRICT;
CREATE TABLE square (level INTEGER, x INTEGER, y INTEGER, data BLOB NOT NULL, PRIMARY KEY (level, x, y))
  STRICT, WITHOUT ROWID;
CREATE TABLE place (id INTEGER PRIMARY KEY, name TEXT NOT NULL, kind TEXT NOT NULL, detail TEXT NOT NULL,
  lat_e7 INTEGER NOT NULL, lon_e7 INTEGER NOT NULL, weight INTEGER NOT NULL) STRICT;
CREATE VIRTUAL TABLE place_text USING fts5
  (name, detail, content='', tokenize='unicode61 remove_diacritics 2', prefix='2 3');";

/// Writes a map beside its place, and moves it there once it is whole.
pub(crate) async fn write(path: &Path, town: &Town) -> Result<About, RegionError> {
    let mut unfinished = path.as_os_str().to_owned();
    unfinished.push(".part");
    let unfinished = PathBuf::from(unfinished);
    match std::fs::remove_file(&unfinished) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let written = fill(&unfinished, town).await.and_then(|about| {
        std::fs::rename(&unfinished, path)?;
        Ok(about)
    });
    if written.is_err() {
        // The disk may be full, and the error of the writing says more than that of the removal.
        let _ = std::fs::remove_file(&unfinished);
    }
    written
}

async fn fill(path: &Path, town: &Town) -> Result<About, RegionError> {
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
    for (id, named) in (1_i64..).zip(&town.places) {
        let place = &named.place;
        sqlx::query("INSERT INTO place VALUES (?, ?, ?, ?, ?, ?, ?)")
            .bind(id)
            .bind(&place.name)
            .bind(&place.kind)
            .bind(&place.detail)
            .bind(place.at.lat_e7())
            .bind(place.at.lon_e7())
            .bind(named.weight)
            .execute(&mut *all)
            .await?;
        sqlx::query("INSERT INTO place_text (rowid, name, detail) VALUES (?, ?, ?)")
            .bind(id)
            .bind(&place.name)
            .bind(&place.detail)
            .execute(&mut *all)
            .await?;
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
        Ok(Self { pool, about })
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

    /// Places whose names begin with these words, in any order: streets and stations first, then the
    /// nearest. If there is none, those with most of the words.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub async fn find(&self, text: &str, near: GeoPoint, limit: u8) -> Result<Vec<Place>, RegionError> {
        let words: Vec<&str> = text
            .split(|c: char| !c.is_alphanumeric())
            .filter(|word| !word.is_empty())
            .take(WORDS_MAX)
            .collect();
        if words.is_empty() {
            return Ok(Vec::new());
        }
        // Words hold letters and digits only, so that nothing in them is an operator of the search.
        let query: Vec<String> = words.iter().map(|word| format!("\"{word}\"*")).collect();
        let mut found = self.matching(ALL, &query.join(" "), near, limit).await?;
        for place in &mut found {
            place.fits = has_numbers(place, &words);
        }
        if found.is_empty() {
            found = self.matching(ANY, &query.join(" OR "), near, limit).await?;
            found.iter_mut().for_each(|place| place.fits = false);
        }
        Ok(found)
    }

    async fn matching(
        &self,
        sql: &'static str,
        query: &str,
        near: GeoPoint,
        limit: u8,
    ) -> Result<Vec<Place>, RegionError> {
        let rows = sqlx::query(sql)
            .bind(query)
            .bind(near.lat_e7())
            .bind(near.lon_e7())
            .bind(limit)
            .fetch_all(&self.pool)
            .await?;
        Ok(rows.iter().filter_map(place).collect())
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

/// Whether the numbers of a search are whole words of the place: house 1 is not house 12.
fn has_numbers(place: &Place, words: &[&str]) -> bool {
    let text = format!("{} {}", place.name, place.detail).to_lowercase();
    let has = |word: &str| text.split(|c: char| !c.is_alphanumeric()).any(|known| known == word);
    words
        .iter()
        .filter(|word| word.starts_with(|c: char| c.is_ascii_digit()))
        .all(|word| has(&word.to_lowercase()))
}

/// The JSON of a square; empty if its bytes are damaged.
#[must_use]
pub fn unpacked(square: &[u8]) -> Vec<u8> {
    decompress_to_vec_zlib_with_limit(square, SQUARE_MAX).unwrap_or_default()
}

/// A map may come from anywhere, so its texts are made inert when they are read, too.
fn place(row: &SqliteRow) -> Option<Place> {
    Some(Place {
        name: inert(row.try_get("name").ok()?),
        kind: inert(row.try_get("kind").ok()?),
        detail: inert(row.try_get("detail").ok()?),
        at: GeoPoint::from_e7(row.try_get("lat_e7").ok()?, row.try_get("lon_e7").ok()?).ok()?,
        fits: true,
    })
}
