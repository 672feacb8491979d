//! The flags of `hailmesh relay`.

use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};
use hailmesh_site::Link;

/// What a relay serves to browsers.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct WebArgs {
    /// Serve the app to phones at this link, `https://NAME[:PORT]`. To try it on this machine:
    /// `http://localhost:8080`.
    #[arg(long, value_name = "LINK", env = "HAILMESH_WEB")]
    pub(crate) web: Option<Link>,
    /// The certificate of the link with its chain, PEM. Default: the relay gets and renews one from Let's
    /// Encrypt, and accepts their terms for you.
    #[arg(long, value_name = "FILE", env = "HAILMESH_WEB_CERT", requires_all = ["web", "web_key"])]
    pub(crate) web_cert: Option<PathBuf>,
    /// The key of the certificate, PEM.
    #[arg(long, value_name = "FILE", env = "HAILMESH_WEB_KEY", requires = "web_cert")]
    pub(crate) web_key: Option<PathBuf>,
    /// The directory of another ACME authority.
    #[arg(
        long,
        value_name = "URL",
        env = "HAILMESH_WEB_ACME",
        requires = "web",
        conflicts_with = "web_cert"
    )]
    pub(crate) web_acme: Option<String>,
    /// The certificate by which that directory is trusted, PEM.
    #[arg(long, value_name = "FILE", env = "HAILMESH_WEB_ACME_ROOT", requires = "web_acme")]
    pub(crate) web_acme_root: Option<PathBuf>,
    /// The folder that `deploy/bundle` has made [default: that of the package, or target/bundle].
    #[arg(long, value_name = "DIR", env = "HAILMESH_WEB_BUNDLE")]
    pub(crate) web_bundle: Option<PathBuf>,
    /// Leave port 80 to another program. Without this a site on port 443 redirects it.
    #[arg(long, env = "HAILMESH_WEB_NO_REDIRECT", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) web_no_redirect: bool,
    /// The push services by which phones are notified: origins with commas between them, or `none` [default:
    /// those of Google, Mozilla, Apple and Microsoft].
    #[arg(long, value_name = "ORIGINS", env = "HAILMESH_WEB_PUSH")]
    pub(crate) web_push: Option<hailmesh_site::PushServices>,
}
