//! Seeded protocol faults. They show that the checks can find faults.
//!
//! Each one changes what the model does *around* the tables (their inputs, the written
//! records, the sent messages), or the output of a table. The production code has no switch
//! for them.

/// A seeded fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Mutant {
    /// M1: a node sends statements before they are durable.
    SendBeforePersist,
    /// M2: the outbox does not repeat statements.
    NoResend,
    /// M3: a lapse is not answered with VOID.
    SilentLapse,
    /// M4: a slot is used again after a lapse.
    SlotReused,
    /// M5: a rider that gets no ACK moves on without signing RELEASE.
    NoRelease,
    /// M6: a driver accepts while it is HELD.
    AcceptWhileHeld,
    /// M7: a driver acknowledges after it recorded a lapse.
    AckAfterLapse,
    /// M8: a driver becomes firm on another rider's CONFIRM.
    AnyConfirm,
    /// M9: a RELEASE frees the slot without a check of its ACCEPT and signer.
    AnyRelease,
    /// M10: a driver ends COMPLETED without a COSIGN.
    CompletedAlone,
    /// M11: a node trusts STATUS: a slot ends without a signed end.
    StatusBelieved,
    /// M12: restart from an old store without replacing the key.
    OldStore,
    /// M13: a rider confirms an ACCEPT that it has declined before.
    ConfirmReleased,
    /// M14: a rider accepts an ACK from any key, if it names the CONFIRM.
    AnyAck,
    /// M15: a driver cancels without signing VOID.
    SilentCancel,
    /// M16: the shift key is replaced while a slot is bound.
    RotateWhileBound,
    /// M17: the driver does not store the proof of a RELEASE.
    ProofLost,
    /// M18: the driver's FIRM is not durable.
    FirmForgotten,
    /// M19: a COSIGN counts for the current ride, even if it is for another one.
    AnyCosign,
    /// M20: a rider sends statements before they are durable.
    RiderSendsFirst,
    /// M21: a rider changes to another car without a RELEASE for the first one.
    SilentChange,
    /// M30: the new car of a handover becomes firm before the old one has ended.
    EarlyTakeover,
}

impl Mutant {
    /// All of them.
    pub const ALL: [Self; 22] = [
        Self::SendBeforePersist,
        Self::NoResend,
        Self::SilentLapse,
        Self::SlotReused,
        Self::NoRelease,
        Self::AcceptWhileHeld,
        Self::AckAfterLapse,
        Self::AnyConfirm,
        Self::AnyRelease,
        Self::CompletedAlone,
        Self::StatusBelieved,
        Self::OldStore,
        Self::ConfirmReleased,
        Self::AnyAck,
        Self::SilentCancel,
        Self::RotateWhileBound,
        Self::ProofLost,
        Self::FirmForgotten,
        Self::AnyCosign,
        Self::RiderSendsFirst,
        Self::SilentChange,
        Self::EarlyTakeover,
    ];

    /// Its name in reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::SendBeforePersist => "M1 send before persist",
            Self::NoResend => "M2 no outbox resend",
            Self::SilentLapse => "M3 a lapse is not answered with VOID",
            Self::SlotReused => "M4 slot re-used after a lapse",
            Self::NoRelease => "M5 rider moves on without signing RELEASE",
            Self::AcceptWhileHeld => "M6 driver accepts while HELD",
            Self::AckAfterLapse => "M7 driver acknowledges after it recorded a lapse",
            Self::AnyConfirm => "M8 driver firm on another rider's CONFIRM",
            Self::AnyRelease => "M9 RELEASE frees the slot without matching ACCEPT and rider",
            Self::CompletedAlone => "M10 driver ends COMPLETED without a COSIGN",
            Self::StatusBelieved => "M11 STATUS is believed",
            Self::OldStore => "M12 restart from an old store without replacing the key",
            Self::ConfirmReleased => "M13 released ACCEPT confirmed later",
            Self::AnyAck => "M14 ACK taken from anybody",
            Self::SilentCancel => "M15 driver cancels without signing VOID",
            Self::RotateWhileBound => "M16 shift key replaced while bound",
            Self::ProofLost => "M17 proof of a RELEASE not kept",
            Self::FirmForgotten => "M18 driver's FIRM not durable",
            Self::AnyCosign => "M19 COSIGN of another ride counts",
            Self::RiderSendsFirst => "M20 rider sends before it persists",
            Self::SilentChange => "M21 rider changes cars without a RELEASE",
            Self::EarlyTakeover => "M30 new car of a handover is firm beside the old one",
        }
    }
}
