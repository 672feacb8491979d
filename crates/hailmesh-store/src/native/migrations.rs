//! The files of `migrations/`, as sqlx wants them.
//!
//! Its macro reads the folder by itself, but it comes with a crate that compiles SQLite a
//! second time, for every build.

use std::borrow::Cow;

use sqlx::SqlSafeStr as _;
use sqlx::migrate::{Migration, MigrationType, Migrator};

/// Both databases have the same migrations, in files of the same names.
macro_rules! files {
    ($database:literal) => {
        [(1, "journal", include_str!(concat!("../../../../migrations/", $database, "/0001_journal.sql")))]
    };
}

/// The migrations of one database.
pub(crate) struct Migrations {
    pub(crate) numbered: Migrator,
    /// Turns the schema of release 3337542 into that of migration 0001.
    pub(crate) first_release_sql: &'static str,
    /// SHA-384 of the migration 0001 of that release, in hexadecimal digits.
    first_release_checksum: &'static str,
}

impl Migrations {
    pub(crate) fn newest(&self) -> i64 {
        self.numbered.iter().map(|migration| migration.version).max().unwrap_or(0)
    }

    pub(crate) fn checksum(&self, version: i64) -> Option<&[u8]> {
        let migration = self.numbered.iter().find(|migration| migration.version == version)?;
        Some(&migration.checksum)
    }

    pub(crate) fn is_first_release(&self, checksum: &[u8]) -> bool {
        let digits: String = checksum.iter().map(|byte| format!("{byte:02x}")).collect();
        digits == self.first_release_checksum
    }
}

pub(crate) fn sqlite() -> Migrations {
    Migrations {
        numbered: migrator(&files!("sqlite")),
        first_release_sql: include_str!("../../../../migrations/first-release/sqlite.sql"),
        first_release_checksum: "c92c57e4c80d4c2e10c42ba4e3143e9093fa680da27bbabd45cc9a038767145b\
                                 c9b42825b4880d9642ac5f603e15941d",
    }
}

#[cfg(feature = "postgres")]
pub(crate) fn postgres() -> Migrations {
    Migrations {
        numbered: migrator(&files!("postgres")),
        first_release_sql: include_str!("../../../../migrations/first-release/postgres.sql"),
        first_release_checksum: "16e9d29686c153d07a2681050624056aea1dcc9f8a2363917242d0c8c074d3f9\
                                 17cbe59159dc8453d8be57371375e1ce",
    }
}

fn migrator(files: &[(i64, &'static str, &'static str)]) -> Migrator {
    let migration = |(number, name, sql): &(i64, &'static str, &'static str)| {
        Migration::new(*number, Cow::Borrowed(*name), MigrationType::Simple, (*sql).into_sql_str(), false)
    };
    Migrator::with_migrations(files.iter().map(migration).collect())
}

#[cfg(test)]
mod tests {
    use std::fs;

    #[test]
    fn every_file_is_built_in() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../migrations/sqlite");
        let mut names: Vec<String> = fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort_unstable();
        let built_in: Vec<String> =
            files!("sqlite").iter().map(|(number, name, _)| format!("{number:04}_{name}.sql")).collect();
        assert_eq!(names, built_in);
    }
}
