//! The map of a co-op. The office serves a copy of the map that its profile names, so an import changes nothing
//! until it is signed.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use hailmesh_account::{MapFiles, MapSource as _};
use hailmesh_coop::{MapHashes, Profile};
use hailmesh_node::home::MAP_FILE;
use hailmesh_office::Office;
use hailmesh_sdk::joining::hash_of;

use super::relay_settings;
use crate::cli::{Global, RoleArg};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;

/// The copy, in the relay's home.
const SIGNED_FILE: &str = "signed.map";

/// Where the maps of a co-op's machine are.
pub(in crate::commands) struct Maps {
    signed: PathBuf,
    /// Where an import or a restore may have put one.
    imported: Vec<PathBuf>,
}

/// A copy of the map for the next profile. Dropping it leaves all as it was.
pub(super) struct StagedMap {
    /// The file that was copied.
    pub(super) source: PathBuf,
    pub(super) hashes: MapHashes,
    copy: PartialFile,
}

struct PartialFile(PathBuf);

impl Maps {
    pub(in crate::commands) fn of(global: &Global, homes: &Homes) -> Result<Self, Failure> {
        let home = homes.of(RoleArg::Relay);
        // `--home` may name the relay's usual home, whose map lies beside it.
        let beside = home.canonicalize().ok().filter(|home| home.ends_with(RoleArg::Relay.name()));
        let usual = [home.join(MAP_FILE), homes.map()]
            .into_iter()
            .chain(beside.map(|it| it.with_file_name(MAP_FILE)));
        let configured = relay_settings(global, homes)?.app.map;
        let imported = configured.map_or_else(|| usual.collect(), |map| vec![map.into()]);
        Ok(Self { signed: home.join(SIGNED_FILE), imported })
    }

    /// The file of the map that a profile names; none if it names none.
    pub(in crate::commands) async fn find(&self, profile: &Profile) -> Result<Option<PathBuf>, Failure> {
        let Some(hashes) = &profile.map else { return Ok(None) };
        for path in [&self.signed].into_iter().chain(&self.imported) {
            if hash_of(path).await.is_ok_and(|hash| hash == hashes.file) {
                return Ok(Some(path.clone()));
            }
        }
        Err(self.lacking(profile))
    }

    /// Why the desk refuses times of day: the time zone of the office in a home does not fit the map of its profile.
    pub(in crate::commands) async fn zone_misfit(&self, home: &Path, profile: &Profile) -> Option<String> {
        let map = MapFiles::new(vec![self.find(profile).await.ok()??]).open().await?;
        hailmesh_office::zone_misfit(home, map.about().middle())
    }

    /// The path from which to serve the map of this and all later profiles. It makes the copy if there is none,
    /// as after an upgrade or a restore.
    pub(super) async fn keep(&self, profile: &Profile) -> Result<PathBuf, Failure> {
        let Some(found) = self.find(profile).await?.filter(|found| *found != self.signed) else {
            return Ok(self.signed.clone());
        };
        // A full disk must not keep the co-op from starting.
        let kept = self.copy(&found).and_then(|copy| copy.place(&self.signed));
        Ok(kept.map_or(found, |()| self.signed.clone()))
    }

    /// Copies the map for the next profile: the one that was imported last, or else the signed one.
    pub(super) async fn stage(&self, before: Option<&Profile>) -> Result<Option<StagedMap>, Failure> {
        let source = match (self.newest_import(), before) {
            (Some(imported), _) => Some(imported.to_owned()),
            (None, Some(profile)) => self.find(profile).await?,
            (None, None) => None,
        };
        let Some(source) = source else { return Ok(None) };
        let failed = |why: &dyn std::fmt::Display| Failure::failed(format!("{}: {why}", source.display()));
        let copy = self.copy(&source).map_err(|error| failed(&format!("it cannot be copied: {error}")))?;
        let hashes = hailmesh_office::map_hashes(&copy.0).await.map_err(|error| {
            let why = error.to_string().replace(&*copy.0.to_string_lossy(), &source.to_string_lossy());
            Failure::failed(why).hint("`hailmesh map import TOWN.osm.pbf` makes a map")
        })?;
        Ok(Some(StagedMap { source, hashes, copy }))
    }

    /// Serves a staged map, once its profile is stored. If the machine stops between the two, [`Maps::keep`]
    /// makes up for it.
    pub(super) fn publish(&self, staged: StagedMap) -> Result<PathBuf, Failure> {
        let placed = staged.copy.place(&self.signed);
        placed.map_err(|error| Failure::failed(format!("{}: {error}", self.signed.display())))?;
        Ok(staged.source)
    }

    fn newest_import(&self) -> Option<&Path> {
        let dated =
            self.imported.iter().filter_map(|path| Some((path.metadata().ok()?.modified().ok()?, path)));
        dated.max_by_key(|(modified, _)| *modified).map(|(_, path)| path.as_path())
    }

    fn copy(&self, source: &Path) -> io::Result<PartialFile> {
        let copy = PartialFile(self.signed.with_added_extension(format!("{}.part", std::process::id())));
        fs::copy(source, &copy.0)?;
        File::open(&copy.0)?.sync_all()?;
        Ok(copy)
    }

    fn lacking(&self, profile: &Profile) -> Failure {
        let (number, sign) = (profile.number, "`hailmesh coop sign --root-key FILE`");
        let (what, hint) = match self.newest_import() {
            Some(map) => (
                format!("{} is not the map of profile {number}", map.display()),
                format!("put the earlier map back, or sign this one with {sign}"),
            ),
            None => (
                format!("profile {number} names a map, and this machine has none"),
                format!("copy town.map from a backup, or run `hailmesh map import TOWN.osm.pbf` and {sign}"),
            ),
        };
        Failure::new(Exit::BadConfig, what).hint(hint)
    }
}

/// Before an import to `target`: copies the signed map of a co-op on this machine, which the import may replace.
/// Returns whether the next profile of a co-op will take the import.
pub(in crate::commands) async fn prepare_import(
    global: &Global,
    homes: &Homes,
    target: &Path,
) -> Result<bool, Failure> {
    let home = homes.of(RoleArg::Relay);
    if !home.join(hailmesh_office::STORE_FILE).exists() {
        return Ok(false);
    }
    let maps = Maps::of(global, homes)?;
    let is_target = |path: &PathBuf| {
        path == target
            || path
                .canonicalize()
                .ok()
                .is_some_and(|it| target.canonicalize().is_ok_and(|target| it == target))
    };
    if is_target(&maps.signed) {
        return Err(Failure::usage(format!("--out {}: this is the co-op's signed map", target.display())));
    }
    // If the signed map is lost already, the import is the remedy.
    if maps.keep(&Office::open(home).await?.profile()).await.is_ok_and(|kept| kept != maps.signed) {
        return Err(Failure::failed(format!(
            "the co-op's signed map cannot be copied to {}",
            maps.signed.display()
        ))
        .hint("make room on the disk"));
    }
    Ok(maps.imported.iter().any(is_target))
}

impl PartialFile {
    fn place(self, target: &Path) -> io::Result<()> {
        fs::rename(&self.0, target)
    }
}

impl Drop for PartialFile {
    fn drop(&mut self) {
        let _gone = fs::remove_file(&self.0);
    }
}
