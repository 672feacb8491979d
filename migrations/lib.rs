//! The SQL files of this folder, for the crates `hailmesh-store` and `hailmesh-office`.
//!
//! A published crate holds no file outside its folder, so this folder is a crate. The files are listed by hand,
//! because the macro of sqlx compiles SQLite a second time.
#![forbid(unsafe_code)]

/// The number, the name and the SQL of a migration.
pub type MigrationFile = (i64, &'static str, &'static str);

/// The journal in SQLite.
pub const SQLITE: &[MigrationFile] = &[
    (1, "journal", include_str!("sqlite/0001_journal.sql")),
    (2, "orders", include_str!("sqlite/0002_orders.sql")),
    (3, "next_ride", include_str!("sqlite/0003_next_ride.sql")),
    (4, "no_samples", include_str!("sqlite/0004_no_samples.sql")),
    (5, "slots_by_request", include_str!("sqlite/0005_slots_by_request.sql")),
    (6, "cars", include_str!("sqlite/0006_cars.sql")),
];
/// The journal in Postgres.
pub const POSTGRES: &[MigrationFile] = &[
    (1, "journal", include_str!("postgres/0001_journal.sql")),
    (2, "orders", include_str!("postgres/0002_orders.sql")),
    (3, "next_ride", include_str!("postgres/0003_next_ride.sql")),
    (4, "no_samples", include_str!("postgres/0004_no_samples.sql")),
    (5, "slots_by_request", include_str!("postgres/0005_slots_by_request.sql")),
    (6, "cars", include_str!("postgres/0006_cars.sql")),
];
/// A co-op's store.
pub const OFFICE: &[MigrationFile] = &[
    (1, "members", include_str!("office/0001_members.sql")),
    (2, "staff", include_str!("office/0002_staff.sql")),
    (3, "audit_codes", include_str!("office/0003_audit_codes.sql")),
    (4, "bookings", include_str!("office/0004_bookings.sql")),
    (5, "booking_changes", include_str!("office/0005_booking_changes.sql")),
    (6, "receipts", include_str!("office/0006_receipts.sql")),
    (7, "accounts", include_str!("office/0007_accounts.sql")),
];

/// Turns the SQLite journal of the first format into that of migration 1.
pub const FIRST_RELEASE_SQLITE: &str = include_str!("first-release/sqlite.sql");
/// Turns the Postgres journal of the first format into that of migration 1.
pub const FIRST_RELEASE_POSTGRES: &str = include_str!("first-release/postgres.sql");

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    #[test]
    fn every_file_is_listed_under_its_number_and_name() {
        for (folder, files) in [("sqlite", SQLITE), ("postgres", POSTGRES), ("office", OFFICE)] {
            let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
            assert_eq!(fs::read_dir(&folder).unwrap().count(), files.len());
            for (number, name, sql) in files {
                assert_eq!(fs::read_to_string(folder.join(format!("{number:04}_{name}.sql"))).unwrap(), *sql);
            }
        }
    }
}
