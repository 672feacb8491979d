//! Reads the file of a map.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;

use hailmesh_places::Entry;
use hailmesh_roads::NetworkError;
use hailmesh_types::GeoPoint;
use miniz_oxide::deflate::compress_to_vec_zlib;
use sqlx::Row as _;
use sqlx::sqlite::{SqliteConnectOptions, SqlitePool, SqlitePoolOptions, SqliteRow};

use crate::pack::{Columns, MAGIC, PACK_LIMIT, PLACES_MAX, Pack, STEP_E7, TileKey};
use crate::pieces::{Manifest, PieceHash, PieceStore};
use crate::region::Region;
use crate::source::{Reply, Source};
use crate::text::inert;
use crate::{About, RegionError};

/// Maximum size in bytes of the roads. A town of a million people has 1 MB.
const ROADS_BYTES_MAX: u32 = 128 << 20;

/// Of too many places, the houses that are farthest away are left out.
const PLACES_QUERY: &str = "SELECT * FROM place ORDER BY weight, abs(lat_e7 - ?) + abs(lon_e7 - ?) LIMIT ?";

impl Region {
    /// Opens a map, or a [`Pack`].
    ///
    /// # Errors
    /// When there is none, or the file is something else.
    pub async fn open(path: &Path) -> Result<Self, RegionError> {
        let no_map = || RegionError::NoMap(path.display().to_string());
        let mut start = [0; MAGIC.len()];
        let mut file = path.is_file().then(|| std::fs::File::open(path).ok()).flatten().ok_or_else(no_map)?;
        if file.read_exact(&mut start).is_ok() && start == *MAGIC {
            let bytes = PACK_LIMIT.read(start.chain(file))?;
            return Pack::from_bytes(&bytes).map(Self::from).ok_or_else(no_map);
        }
        let (file, about) = MapFile::open(path).await.ok_or_else(no_map)?;
        let file = Arc::new(file);
        let pieces =
            file.manifest().await.map(|manifest| (manifest, Arc::clone(&file) as Arc<dyn PieceStore>));
        Ok(Self::new(file, about, pieces))
    }
}

/// A map in its SQLite file.
#[derive(Debug, Clone)]
struct MapFile(SqlitePool);

impl MapFile {
    /// None if the file is no map.
    async fn open(path: &Path) -> Option<(Self, About)> {
        let options = SqliteConnectOptions::new().filename(path).read_only(true);
        let pool = SqlitePoolOptions::new().max_connections(2).connect_with(options).await.ok()?;
        let text: String = sqlx::query_scalar("SELECT text FROM about").fetch_one(&pool).await.ok()?;
        Some((Self(pool), About::read(&text)?))
    }

    /// None in a map without a manifest of this version.
    async fn manifest(&self) -> Option<Manifest> {
        let bytes: Vec<u8> = sqlx::query_scalar("SELECT data FROM manifest").fetch_one(&self.0).await.ok()?;
        Manifest::from_bytes(&bytes)
    }

    async fn tile(&self, (level, x, y): TileKey) -> Result<Option<Vec<u8>>, RegionError> {
        let found = sqlx::query_scalar("SELECT data FROM square WHERE level = ? AND x = ? AND y = ?");
        Ok(found.bind(level).bind(x).bind(y).fetch_optional(&self.0).await?)
    }

    async fn tiles(&self) -> Result<BTreeMap<TileKey, Vec<u8>>, RegionError> {
        let rows = sqlx::query_as("SELECT level, x, y, data FROM square").fetch_all(&self.0).await?;
        Ok(rows.into_iter().map(|(level, x, y, data)| ((level, x, y), data)).collect())
    }

    /// The bytes of the road network; none in a map without the table `roads`.
    async fn roads(&self) -> Result<Option<Vec<u8>>, NetworkError> {
        let tables = sqlx::query("SELECT 1 FROM sqlite_schema WHERE name = 'roads'");
        if tables.fetch_optional(&self.0).await.map_err(|_| NetworkError::Unreadable)?.is_none() {
            return Ok(None);
        }
        let data = sqlx::query_scalar("SELECT data FROM roads WHERE length(data) <= ?").bind(ROADS_BYTES_MAX);
        let data = data.fetch_optional(&self.0).await.map_err(|_| NetworkError::Unreadable)?;
        data.ok_or(NetworkError::NoRoads).map(Some)
    }

    async fn places(&self, near: GeoPoint) -> Result<Vec<Entry>, RegionError> {
        let places = sqlx::query(PLACES_QUERY).bind(near.lat_e7()).bind(near.lon_e7()).bind(PLACES_MAX);
        Ok(places.map(|row| entry(&row)).fetch_all(&self.0).await?.into_iter().flatten().collect())
    }
}

impl PieceStore for MapFile {
    fn read(&self, hash: PieceHash) -> Reply<'_, Option<Vec<u8>>, RegionError> {
        let piece = sqlx::query_scalar("SELECT data FROM piece WHERE hash = ?").bind(hash.to_vec());
        Box::pin(async { Ok(piece.fetch_optional(&self.0).await?) })
    }
}

impl Source for MapFile {
    fn tile(&self, key: TileKey) -> Reply<'_, Option<Vec<u8>>, RegionError> {
        Box::pin(Self::tile(self, key))
    }

    fn roads(&self) -> Reply<'_, Option<Vec<u8>>, NetworkError> {
        Box::pin(Self::roads(self))
    }

    fn places(&self, near: GeoPoint) -> Reply<'_, Vec<Entry>, RegionError> {
        Box::pin(Self::places(self, near))
    }

    fn pack<'a>(&'a self, about: &'a About) -> Reply<'a, Pack, RegionError> {
        Box::pin(async move {
            let middle = about.middle().ok_or_else(|| RegionError::NoMap("its bounds".to_owned()))?;
            let (roads, places) =
                (self.roads().await.ok().flatten(), pack_places(self.places(middle).await?));
            Ok(Pack { about: about.clone(), roads, places, tiles: self.tiles().await? })
        })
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

/// The texts of places must be inert, so that they hold no line break and no tab.
pub(super) fn pack_places(mut places: Vec<Entry>) -> Vec<u8> {
    // The houses of a street are then neighbours, and differ little.
    places.sort_by(|a, b| (&a.kind, &a.detail, &a.name, a.at).cmp(&(&b.kind, &b.detail, &b.name, b.at)));
    let mut columns = Columns::default();
    let mut before = (0, 0);
    for Entry { name, kind, detail, at, weight, other_names, number, postal } in places {
        for (column, text) in
            columns.0.iter_mut().zip([name, kind, detail, other_names.join("\t"), number, postal])
        {
            column.extend([&text, "\n"]);
        }
        let here = (at.lat_e7() / STEP_E7, at.lon_e7() / STEP_E7);
        columns.1.push(here.0 - before.0);
        columns.2.push(here.1 - before.1);
        columns.3.push(weight);
        before = here;
    }
    compress_to_vec_zlib(&minicbor::to_vec(columns).unwrap_or_default(), 9)
}
