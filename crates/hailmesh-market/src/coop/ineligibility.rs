//! Why riders do not take a driver where issuers vouch for drivers (P27.2).

use std::fmt;

/// What is wrong with a driver. `Display` is a sentence for that driver.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Ineligibility {
    /// The driver shows no credential of an issuer that counts here.
    NoCredential,
    /// The driver's credential has ended.
    Ended,
    /// The issuer has revoked the driver's credential.
    Revoked,
    /// The driver offers a class that its credential does not name.
    OtherClass,
    /// The driver's vehicle is not that of its credential.
    OtherVehicle,
    /// The driver's prices are outside the fare band.
    OutsideBand,
}

impl Ineligibility {
    /// A stable name in snake case.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::NoCredential => "no_credential",
            Self::Ended => "ended",
            Self::Revoked => "revoked",
            Self::OtherClass => "other_class",
            Self::OtherVehicle => "other_vehicle",
            Self::OutsideBand => "outside_band",
        }
    }
}

impl fmt::Display for Ineligibility {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoCredential => "riders here take only drivers with a credential, and you have none",
            Self::Ended => "your credential has ended",
            Self::Revoked => "your credential is revoked",
            Self::OtherClass => "your credential is for another class of vehicle",
            Self::OtherVehicle => "your credential is for another vehicle",
            Self::OutsideBand => "your prices are outside the co-op's fare band",
        })
    }
}
