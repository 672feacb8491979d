//! The flags of `hailmesh coop backup`.

use std::path::PathBuf;

use clap::{Args, value_parser};
use hailmesh_office::BackupRecipient;

pub(crate) const RECIPIENT_VARIABLE: &str = "HAILMESH_COOP_BACKUP_ENCRYPT_TO";

/// Where and how a backup is stored.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct BackupArgs {
    /// A new or empty folder; with --keep, the folder of the series.
    pub(crate) dir: PathBuf,
    /// Write into a folder inside DIR that is named by the time, and remove all but the newest COUNT of these.
    #[arg(long, value_name = "COUNT", env = "HAILMESH_COOP_BACKUP_KEEP", value_parser = value_parser!(u16).range(1..))]
    pub(crate) keep: Option<u16>,
    /// Encrypt each file to this public key of `age-keygen`, age1…; `age --decrypt` opens them. The key holds for later
    /// backups, too.
    #[arg(long, value_name = "KEY", env = RECIPIENT_VARIABLE)]
    pub(crate) encrypt_to: Option<BackupRecipient>,
    /// Do not encrypt this one backup.
    #[arg(long, env = "HAILMESH_COOP_BACKUP_PLAIN", value_parser = clap::builder::BoolishValueParser::new())]
    pub(crate) plain: bool,
}
