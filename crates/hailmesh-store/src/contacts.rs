//! Which secrets of a ride are other people's contact details, and which rides lose them.

use std::time::Duration;

use hailmesh_market::journal::{RideId, SecretPurpose};
use hailmesh_types::Timestamp;

/// How long other people's contact details stay after a ride has ended, unless the user sets a period.
pub const CONTACTS_KEPT: Duration = Duration::from_hours(30 * 24);

/// A choice among the rides that have ended. It never includes an open ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum EndedRides {
    /// Every one.
    All,
    /// Those that ended before this time.
    Before(Timestamp),
    /// This one.
    One(RideId),
    /// As `Before`, for a desk: a rider's slots also lose their places and codes, which are those of callers.
    AllSecretsBefore(Timestamp),
    /// As `AllSecretsBefore`, for one ride.
    AllSecretsOf(RideId),
}

/// The secrets that no erasure takes, because the ride's account rests on them. They name no person and no place.
pub(crate) const LASTING_SECRETS: [SecretPurpose; 3] =
    [SecretPurpose::Boarding, SecretPurpose::Arrival, SecretPurpose::Notes];

impl EndedRides {
    /// Whether a rider's slots lose every secret but the [`LASTING_SECRETS`].
    pub(crate) const fn takes_all_secrets(self) -> bool {
        matches!(self, Self::AllSecretsBefore(_) | Self::AllSecretsOf(_))
    }

    /// The first and the last id that a chosen ride can have.
    pub(crate) fn ids(self) -> [RideId; 2] {
        match self {
            Self::One(ride) | Self::AllSecretsOf(ride) => [ride, ride],
            Self::All | Self::Before(_) | Self::AllSecretsBefore(_) => {
                [[0; 16], [0xff; 16]].map(RideId::from_bytes)
            }
        }
    }

    /// Every slot of a chosen ride ended before this time, in milliseconds.
    pub(crate) const fn before_ms(self) -> u64 {
        match self {
            Self::Before(time) | Self::AllSecretsBefore(time) => time.as_millis(),
            Self::All | Self::One(_) | Self::AllSecretsOf(_) => Timestamp::MAX.as_millis() + 1,
        }
    }
}
