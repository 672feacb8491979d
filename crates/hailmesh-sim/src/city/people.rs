//! What people tell each other face to face, beside the car and without a network.

use hailmesh_types::{AgreementId, Amount, Role};

use crate::roads::Junction;

/// Something one person tells or shows another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Remark {
    /// A driver to the rider it came for: I am here.
    Here(Arrival),
    /// The rider to the driver: what its node says is the boarding code, or the secret
    /// behind the QR code.
    Code {
        /// The agreement of the ride.
        agreement: AgreementId,
        /// Six digits, or 26 characters.
        code: String,
        /// Where to go, in case the driver's node has no destination.
        direction: Option<Junction>,
    },
    /// The rider to the driver: I am no longer waiting for you.
    Gone {
        /// The agreement of the ride.
        agreement: AgreementId,
    },
    /// The rider to the driver: I have booked, and come at my time.
    Later {
        /// The agreement of the ride.
        agreement: AgreementId,
        /// The booked time, milliseconds.
        at_ms: u64,
    },
    /// The driver to the rider: we are there.
    There {
        /// The time of arrival at the destination, milliseconds.
        at_ms: u64,
        /// When the driver has sent the bill, milliseconds.
        billed_ms: u64,
    },
    /// The driver to the rider: this is what the ride costs, whatever the phones say.
    Sum(TrueSum),
}

/// A car at a pickup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Arrival {
    /// The agreement that brought it.
    pub(super) agreement: AgreementId,
    /// When it came, milliseconds.
    pub(super) at_ms: u64,
    /// Where it set out.
    pub(super) set_out: Junction,
    /// Road to the pickup, metres.
    pub(super) drive_m: u32,
    /// Drive to the pickup, milliseconds.
    pub(super) drive_ms: u32,
    /// The driver's node could not read the code: show the secret.
    pub(super) show_secret: bool,
}

/// How long a person waits for an answer before it says the same again, milliseconds.
pub(super) const REPEAT_DELAY_MS: u64 = 2_000;

/// What a ride has really cost, where the driver's node was told another sum or none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TrueSum {
    pub(super) agreement: AgreementId,
    /// The sum with its toll.
    pub(super) total: Amount,
    pub(super) toll: Amount,
    /// When the driver has named it, milliseconds.
    pub(super) said_ms: u64,
    /// Whether the driver has sent no bill by then.
    pub(super) is_unbilled: bool,
    /// Who proposes the correction, and from when, milliseconds.
    pub(super) corrector: Role,
    pub(super) noticed_ms: u64,
}
