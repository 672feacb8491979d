//! Tells which version wrote a journal, from its list of applied migrations.

use super::Connection;
use super::read::Columns;
use crate::Error;
use crate::native::migrations::Migrations;

/// The format of a journal that this version can open.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    /// The first format: see [`super::first_release`].
    FirstRelease,
    /// The journal has no migration yet.
    Empty,
    /// It lacks some of the numbered migrations.
    Behind,
    /// It has them all.
    Current,
}

impl Format {
    /// Reads the format, and writes nothing.
    ///
    /// # Errors
    /// [`Error::Newer`]; [`Error::Corrupt`] for a migration that no release had.
    pub(crate) async fn of<C: Connection>(c: &mut C, what: &str, known: &Migrations) -> Result<Self, Error> {
        // The newest comes first: a newer version may keep the older rows in another way.
        let sql = "SELECT version, CASE WHEN success THEN 1 ELSE 0 END, checksum FROM _sqlx_migrations \
                   ORDER BY version DESC";
        let rows = c.fetch(sql, &[]).await?;
        let (applied, newest) = (rows.len(), known.newest());
        let corrupt = |detail| Error::Corrupt { what: what.to_owned(), detail };
        for row in rows {
            let mut columns = Columns::new(what, "_sqlx_migrations", row);
            let version = columns.number()?;
            if version > newest {
                return Err(Error::Newer { what: what.to_owned(), found: version, known: newest });
            }
            if columns.number::<u8>()? == 0 {
                return Err(corrupt(format!("migration {version} was applied only in part")));
            }
            let checksum = columns.bytes()?;
            if (applied, version) == (1, 1) && known.is_first_release(&checksum) {
                return Ok(Self::FirstRelease);
            }
            if known.checksum(version) != Some(checksum.as_slice()) {
                return Err(corrupt(format!("its migration {version} is not that of any release")));
            }
        }
        Ok(match applied {
            0 => Self::Empty,
            _ if applied < known.numbered.iter().count() => Self::Behind,
            _ => Self::Current,
        })
    }
}
