//! The flags of `hailmesh coop`.

mod desk;

use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args, Subcommand};
use hailmesh_site::Link;
use hailmesh_types::{Class, Currency};
use jiff::civil::Date;

pub(crate) use self::desk::DeskArgs;
pub(crate) use self::desk::{BookArgs, DeskAction, EditArgs};
use super::backup::BackupArgs;
use super::class;

const ROOT_KEY_FILE: &str = "hailmesh-root.key";

/// What to do with a co-op.
#[derive(Debug, Subcommand)]
pub(crate) enum CoopCommand {
    /// Found a co-op: write coop.toml, make its keys, and sign its first profile.
    Init(InitArgs),
    /// Sign the next profile from coop.toml and the present map.
    Sign(SignArgs),
    /// Run the co-op's relay with the app, the issuer, the desk and the staff page.
    Serve(ServeArgs),
    /// Print the token with which programs use the staff API, as the end of a link.
    Staff {
        /// Make a new token, and sign all clerks out.
        #[arg(long, env = "HAILMESH_COOP_NEW_TOKEN", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
        new: bool,
    },
    /// Write the poster with the QR code as one HTML file.
    Poster {
        /// File to write it to. Default: stdout.
        #[arg(long, value_name = "FILE", env = "HAILMESH_COOP_POSTER")]
        out: Option<PathBuf>,
    },
    /// List the applications that wait, and the members.
    Members,
    /// Approve an application after checking the driver's papers in person.
    ///
    /// A new or revoked member needs --photo, --licence-ends and --insurance-ends.
    Approve {
        /// The code on the driver's screen.
        code: String,
        /// What was checked.
        #[command(flatten)]
        papers: PapersArgs,
    },
    /// Decline an application.
    Decline {
        /// The application's code.
        code: String,
    },
    /// Enter new papers or a new photograph of a member.
    Renew {
        /// The member's serial, plate or key.
        member: String,
        /// What was checked.
        #[command(flatten)]
        papers: PapersArgs,
    },
    /// Revoke a member: riders stop asking that driver.
    Revoke {
        /// The member's serial, plate or key.
        member: String,
        /// After a restore: the serial is of a member whom the backup does not know.
        #[arg(long, env = "HAILMESH_COOP_UNKNOWN", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
        unknown: bool,
        /// What the driver is told, at most 200 characters.
        #[arg(long, value_name = "TEXT", env = "HAILMESH_COOP_REASON", hide_env_values = true)]
        reason: Option<String>,
    },
    /// List riders' complaints.
    Complaints {
        /// Mark this complaint as dealt with.
        #[arg(long, value_name = "ID", env = "HAILMESH_COOP_CLOSE")]
        close: Option<u32>,
    },
    /// Copy the co-op into a folder, even while it runs; omits the root key.
    ///
    /// The folder is a data directory. To restore it, put it in the place of the relay's data directory, or name it
    /// with --home.
    Backup(BackupArgs),
    /// Verify members' statements, and add them up.
    ///
    /// Only the receipts count, and a ride in two files counts once. An altered row, or a receipt of another
    /// network or of a driver who is not a member, is named with its file and line, and the exit code is 8.
    ///
    /// The report cannot know of rides that a driver leaves out. A receipt proves what was signed, not that a
    /// ride took place.
    Report {
        /// Files of `hailmesh statement`.
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
    /// Let clerks sign in to the staff page, and sign them out.
    #[command(subcommand)]
    Clerk(ClerkAction),
    /// Show who approved, renewed, revoked or erased what, and when; the newest first.
    Audit(AuditArgs),
    /// Erase the personal details of a revoked member for good. The revocation stays.
    Erase(EraseArgs),
    /// List the complaints that were dealt with, the newest first.
    ClosedComplaints(PageArgs),
    /// Book rides for callers, and follow all bookings, while the co-op is served.
    Desk(DeskArgs),
}

/// `hailmesh coop clerk`.
#[derive(Debug, Subcommand)]
pub(crate) enum ClerkAction {
    /// Print a link that signs one browser in, once and within a day.
    Link {
        /// The clerk's name, which the audit log shows.
        name: String,
    },
    /// List the sessions, and the links that are not used yet.
    List,
    /// End all sessions and links of a clerk.
    SignOut {
        /// The clerk's name.
        name: String,
    },
}

/// `hailmesh coop audit`.
#[derive(Debug, Args)]
pub(crate) struct AuditArgs {
    /// Only the history of the member with this serial, plate or key.
    pub member: Option<String>,
    /// Which entries.
    #[command(flatten)]
    pub list: PageArgs,
}

/// `hailmesh coop erase`.
#[derive(Debug, Args)]
pub(crate) struct EraseArgs {
    /// The member's serial, plate or key.
    pub member: String,
}

/// A part of a long list.
#[derive(Debug, Args)]
pub(crate) struct PageArgs {
    /// The page; each has 50 entries.
    #[arg(long, env = "HAILMESH_COOP_PAGE", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    pub page: u32,
}

/// `hailmesh coop init`.
#[derive(Debug, Args)]
pub(crate) struct InitArgs {
    /// What riders read after "Member of", at most 64 characters.
    #[arg(long, env = "HAILMESH_COOP_NAME")]
    pub name: String,
    /// The address of the app, `https://HOST[:PORT]`. To try it on this machine: `http://localhost:8080`.
    #[arg(long, env = "HAILMESH_COOP_URL")]
    pub url: Link,
    /// The currency of every fare, such as EUR.
    #[arg(long, value_name = "CODE", env = "HAILMESH_COOP_CURRENCY", value_parser = currency)]
    pub currency: Currency,
    /// The class that members drive: standard, large, premium, two-wheeler, three-wheeler, wheelchair. coop.toml
    /// takes more than one.
    #[arg(long, env = "HAILMESH_COOP_CLASS", default_value = "standard", value_parser = class)]
    pub class: Class,
    /// The default prices: base=2.50,km=1.20,min=0.30,minimum=5.00, or `example` for a trial. Members may ask 80 to 120 % of each.
    #[arg(long, env = "HAILMESH_COOP_TARIFF")]
    pub tariff: Option<String>,
    /// The town's time zone, in which rides are booked, such as Europe/Lisbon [default: that of this machine, if it is a town's].
    #[arg(long, value_name = "NAME", env = "HAILMESH_COOP_TIME_ZONE", value_parser = hailmesh_office::read_time_zone)]
    pub(crate) time_zone: Option<jiff::tz::TimeZone>,
    /// What the emergency screen dials [default: the number of the country].
    #[arg(long, value_name = "NUMBER", env = "HAILMESH_COOP_EMERGENCY")]
    pub emergency: Option<String>,
    /// Where riders call to complain.
    #[arg(long, value_name = "NUMBER", env = "HAILMESH_COOP_COMPLAINTS")]
    pub complaints: Option<String>,
    /// Where drivers show their papers to a clerk.
    #[arg(long, value_name = "TEXT", env = "HAILMESH_COOP_OFFICE_ADDRESS")]
    pub office_address: Option<String>,
    /// When a clerk is there.
    #[arg(long, value_name = "TEXT", env = "HAILMESH_COOP_OFFICE_HOURS")]
    pub office_hours: Option<String>,
    /// What applicants dial, and riders who find no car.
    #[arg(long, value_name = "NUMBER", env = "HAILMESH_COOP_OFFICE_NUMBER")]
    pub office_number: Option<String>,
    /// An address at which nodes connect, beside the site's WebSocket; repeatable, this machine's first
    /// [default: HOST at TCP and QUIC port 4001].
    #[arg(long, value_name = "MULTIADDR", env = "HAILMESH_COOP_RELAYS", value_delimiter = ',')]
    pub relay: Vec<String>,
    /// Where to write the root key, which belongs offline. --passphrase-file encrypts it.
    #[arg(long, value_name = "FILE", env = "HAILMESH_COOP_ROOT_KEY", default_value = ROOT_KEY_FILE)]
    pub root_key: PathBuf,
}

/// `hailmesh coop sign`.
#[derive(Debug, Args)]
pub(crate) struct SignArgs {
    /// The file of the root key.
    #[arg(long, value_name = "FILE", env = "HAILMESH_COOP_ROOT_KEY", default_value = ROOT_KEY_FILE)]
    pub root_key: PathBuf,
    /// Replace the issuer's key, as after every restore. Credentials of the old one stop counting, and members fetch new ones.
    #[arg(long, env = "HAILMESH_COOP_NEW_ISSUER", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub new_issuer: bool,
    /// After a restore: every revocation since the backup has been repeated.
    #[arg(long, requires = "new_issuer", env = "HAILMESH_COOP_REVOCATIONS_REPEATED", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub revocations_repeated: bool,
    /// The number of the profile. After restoring a backup, give one above all that were ever signed
    /// [default: the next].
    #[arg(long, env = "HAILMESH_COOP_NUMBER")]
    pub number: Option<u32>,
}

/// `hailmesh coop serve`.
#[derive(Debug, Args)]
pub(crate) struct ServeArgs {
    /// The certificate of the site with its chain, PEM. Default: the relay gets and renews one from Let's
    /// Encrypt, and accepts their terms for you.
    #[arg(long, value_name = "FILE", env = "HAILMESH_WEB_CERT", requires = "web_key")]
    pub web_cert: Option<PathBuf>,
    /// The key of the certificate, PEM.
    #[arg(long, value_name = "FILE", env = "HAILMESH_WEB_KEY", requires = "web_cert")]
    pub web_key: Option<PathBuf>,
    /// The directory of another ACME authority.
    #[arg(long, value_name = "URL", env = "HAILMESH_WEB_ACME", conflicts_with = "web_cert")]
    pub web_acme: Option<String>,
    /// The certificate by which that directory is trusted, PEM.
    #[arg(long, value_name = "FILE", env = "HAILMESH_WEB_ACME_ROOT", requires = "web_acme")]
    pub web_acme_root: Option<PathBuf>,
    /// The folder that `deploy/bundle` has made [default: that of the package, or target/bundle].
    #[arg(long, value_name = "DIR", env = "HAILMESH_WEB_BUNDLE")]
    pub web_bundle: Option<PathBuf>,
    /// Leave port 80 to another program. Without this a site on port 443 redirects it.
    #[arg(long, env = "HAILMESH_WEB_NO_REDIRECT", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub web_no_redirect: bool,
    /// The push services by which phones are notified: origins with commas between them, or `none` [default:
    /// those of Google, Mozilla, Apple and Microsoft].
    #[arg(long, value_name = "ORIGINS", env = "HAILMESH_WEB_PUSH")]
    pub(crate) web_push: Option<hailmesh_site::PushServices>,
}

/// The papers of a member.
#[derive(Debug, Args)]
pub(crate) struct PapersArgs {
    /// The driver's photograph, a JPEG of at most 8 MiB. Riders see the square in its middle.
    #[arg(long, value_name = "FILE", env = "HAILMESH_COOP_PHOTO")]
    pub photo: Option<PathBuf>,
    /// The last day of the driving licence; it counts until midnight in the town.
    #[arg(long, value_name = "YYYY-MM-DD", env = "HAILMESH_COOP_LICENCE_ENDS", value_parser = hailmesh_office::read_day)]
    pub licence_ends: Option<Date>,
    /// The last day of the insurance; it counts until midnight in the town.
    #[arg(long, value_name = "YYYY-MM-DD", env = "HAILMESH_COOP_INSURANCE_ENDS", value_parser = hailmesh_office::read_day)]
    pub insurance_ends: Option<Date>,
}

fn currency(text: &str) -> Result<Currency, &'static str> {
    text.trim().to_ascii_uppercase().parse().map_err(|_| "expected three letters of ISO 4217, such as EUR")
}
