//! The files of `migrations/`, as sqlx wants them.

use std::borrow::Cow;

use hailmesh_migrations::MigrationFile;
use sqlx::SqlSafeStr as _;
use sqlx::migrate::{Migration, MigrationType, Migrator};

/// The migrations of one database.
pub(crate) struct Migrations {
    pub(crate) numbered: Migrator,
    /// Turns the schema of the first format into that of migration 0001.
    pub(crate) first_release_sql: &'static str,
    /// SHA-384 of the migration 0001 of that format, in hexadecimal digits.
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
        data_encoding::HEXLOWER.encode(checksum) == self.first_release_checksum
    }
}

pub(crate) fn sqlite() -> Migrations {
    Migrations {
        numbered: migrator(hailmesh_migrations::SQLITE),
        first_release_sql: hailmesh_migrations::FIRST_RELEASE_SQLITE,
        first_release_checksum: "c92c57e4c80d4c2e10c42ba4e3143e9093fa680da27bbabd45cc9a038767145b\
                                 c9b42825b4880d9642ac5f603e15941d",
    }
}

#[cfg(feature = "postgres")]
pub(crate) fn postgres() -> Migrations {
    Migrations {
        numbered: migrator(hailmesh_migrations::POSTGRES),
        first_release_sql: hailmesh_migrations::FIRST_RELEASE_POSTGRES,
        first_release_checksum: "16e9d29686c153d07a2681050624056aea1dcc9f8a2363917242d0c8c074d3f9\
                                 17cbe59159dc8453d8be57371375e1ce",
    }
}

fn migrator(files: &[MigrationFile]) -> Migrator {
    let migration = |(number, name, sql): &MigrationFile| {
        Migration::new(*number, Cow::Borrowed(*name), MigrationType::Simple, (*sql).into_sql_str(), false)
    };
    Migrator::with_migrations(files.iter().map(migration).collect())
}
