//! The kinds of statement (P4.1).

use crate::codec::codes;
use crate::limits::{EVIDENCE_BYTES_MAX, PROOF_BYTES_MAX, STATEMENT_BYTES_MAX};

codes! {
    /// The kind of a statement.
    pub enum Kind {
        /// A driver is available.
        DriverOffer = 0x01 "DRIVER_OFFER",
        /// A rider wants a ride.
        RiderOffer = 0x02 "RIDER_OFFER",
        /// A rider asks a driver.
        Request = 0x10 "REQUEST",
        /// A driver binds itself for a short time, the hold.
        Accept = 0x11 "ACCEPT",
        /// A rider binds itself.
        Confirm = 0x12 "CONFIRM",
        /// A driver acknowledges that the agreement is firm.
        Ack = 0x13 "ACK",
        /// A driver ends a slot.
        Void = 0x14 "VOID",
        /// A rider ends a slot and frees the driver's.
        Release = 0x15 "RELEASE",
        /// A party declines.
        Reject = 0x16 "REJECT",
        /// A driver names another fare.
        Counter = 0x17 "COUNTER",
        /// A party says what it knows of its agreements.
        Status = 0x18 "STATUS",
        /// A driver invites a rider to send a REQUEST.
        Invite = 0x19 "INVITE",
        /// The driver is on its way.
        EnRoute = 0x20 "EN_ROUTE",
        /// The driver is at the pickup.
        Arrived = 0x21 "ARRIVED",
        /// The driver shows the code that it got from the rider.
        BoardAsk = 0x22 "BOARD_ASK",
        /// The driver shows the boarding secret.
        Boarded = 0x23 "BOARDED",
        /// The driver proposes the final fare.
        Complete = 0x24 "COMPLETE",
        /// The rider agrees to the final fare.
        Cosign = 0x25 "COSIGN",
        /// A party claims that the other one did not come.
        NoShow = 0x26 "NO_SHOW",
        /// A party disputes a statement.
        Dispute = 0x27 "DISPUTE",
        /// A party rates the other one.
        Rating = 0x28 "RATING",
        /// A party tells the other one something that changes no state.
        Note = 0x29 "NOTE",
        /// Proof that a key broke the rules.
        Evidence = 0x30 "EVIDENCE",
        /// An issuer revokes credentials.
        Revocation = 0x31 "REVOCATION",
        /// An issuer vouches for a key.
        Credential = 0x40 "CREDENTIAL",
        /// An identity key vouches for a shift or ride key.
        ShiftCert = 0x41 "SHIFT_CERT",
    }
}

impl Kind {
    /// Whether a statement of this kind is sent to one addressee, named at index 0 of the body.
    #[must_use]
    pub const fn is_direct(self) -> bool {
        matches!(self.code(), 0x10..=0x2f)
    }

    /// Whether a statement of this kind is published on a topic (P13.1).
    #[must_use]
    pub const fn is_gossip(self) -> bool {
        matches!(self, Self::DriverOffer | Self::RiderOffer | Self::Evidence | Self::Revocation)
    }

    /// Maximum size in bytes of a statement of this kind (P4.1). RELEASE and COSIGN must fit into the
    /// next ACCEPT as its proof (P3.5): otherwise a rider could send one that is too long,
    /// and the driver could not prove the end of its slot.
    #[must_use]
    pub const fn bytes_max(self) -> usize {
        match self {
            Self::Evidence | Self::Revocation => EVIDENCE_BYTES_MAX,
            Self::Release | Self::Cosign => PROOF_BYTES_MAX,
            _ => STATEMENT_BYTES_MAX,
        }
    }
}
