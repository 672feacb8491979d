//! `hailmesh relay --web`: finds the bundle, opens the site, and shows its link.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use hailmesh_api::qr_rows;
use hailmesh_node::keys::IdentityKey;
use hailmesh_office::Office;
use hailmesh_site::{Acme, Bundle, CertificateSource, MapCertifier, Site, SiteError};
use hailmesh_types::PublicKey;

use super::links::drawn;
use crate::cli::web::WebArgs;
use crate::exit::{Exit, Failure};
use crate::output::Output;

/// In the home: the account and the certificate.
pub(super) const ACME_FOLDER: &str = "acme";
/// Where a bundle may be, from the folder of the program: in a package, and in a checkout.
const BUNDLE_PATHS: [&str; 2] = ["../share/hailmesh/bundle", "../bundle"];
const BUNDLE_HINT: &str =
    "the package has one; in the source, `deploy/bundle` makes one, and --web-bundle DIR names it";

/// The site that the flags ask for, if any.
pub(super) async fn open(
    args: WebArgs,
    home: &Path,
    identity: &IdentityKey,
) -> Result<Option<Site>, Failure> {
    let Some(link) = args.web else { return Ok(None) };
    let lacking = || {
        Failure::new(Exit::BadConfig, "serving the app needs the bundle, the node for browsers")
            .hint(BUNDLE_HINT)
    };
    let bundle = Bundle::read(&args.web_bundle.or_else(installed).ok_or_else(lacking)?).map_err(refused)?;
    let certificate = match args.web_cert.zip(args.web_key) {
        Some((chain, key)) => CertificateSource::Files(chain, key),
        None => {
            let mut acme = Acme::new(home.join(ACME_FOLDER));
            (acme.directory, acme.root) = (args.web_acme, args.web_acme_root);
            CertificateSource::Acme(acme)
        }
    };
    let site = Site::open(link, certificate, bundle).await.map_err(refused)?;
    let site = site.with_push(identity, args.web_push.unwrap_or_default()).map_err(refused)?;
    Ok(Some(if args.web_no_redirect { site } else { site.with_redirect().await }))
}

fn installed() -> Option<PathBuf> {
    let program = std::env::current_exe().ok()?;
    BUNDLE_PATHS
        .iter()
        .filter_map(|beside| Some(program.parent()?.join(beside)))
        .find(|folder| Bundle::is_in(folder))
}

fn refused(error: SiteError) -> Failure {
    match &error {
        SiteError::Bundle { .. } => {
            Failure::new(Exit::BadConfig, format!("the bundle in {error}")).hint(BUNDLE_HINT)
        }
        SiteError::Bind { source, .. } if source.kind() == ErrorKind::PermissionDenied => {
            Failure::failed(format!("--web: {error}"))
                .hint("ports below 1024 need CAP_NET_BIND_SERVICE, which hailmesh-relay.service grants")
        }
        SiteError::Bind { .. } => Failure::failed(format!("--web: {error}")),
        _ => Failure::new(Exit::BadConfig, format!("--web: {error}")),
    }
}

pub(super) fn banner(site: &Site, root: Option<PublicKey>, has_map: bool, out: Output) {
    let link = site.link().to_string();
    // For a log in JSON, which has no banner.
    tracing::info!(link, bundle = site.bundle().hash(), "the site is open");
    out.remark(format!("bundle     {}", site.bundle().hash()));
    if !has_map {
        out.remark("note       phones get no map: `hailmesh map import TOWN.osm.pbf` makes one");
    }
    let (riders, drivers) = match root {
        Some(root) => (format!("{link}/#{root}"), format!("{link}/drive#{root}")),
        None => (link.clone(), format!("{link}/drive")),
    };
    out.remark(format!("riders     {riders}"));
    out.remark(format!("drivers    {drivers}"));
    if let Some(rows) = qr_rows(&riders) {
        out.picture(&drawn(&rows));
    }
}

/// Signs the pieces of the map with the key of this office.
pub(super) fn certifier(office: Office) -> MapCertifier {
    MapCertifier(Box::new(move |certificate| {
        let office = office.clone();
        Box::pin(async move { office.certify_map(certificate).await.ok() })
    }))
}
