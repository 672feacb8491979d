//! The handshake and related statements: REQUEST to INVITE (P4.5 to P4.8).

use hailmesh_types::{
    AgreementId, Amount, Cell, Class, Duration, Features, Hash, PublicKey, Seats, StatementId, Timestamp,
};

use super::{Certs, EndReason, Extensions, FareKind, Outcome, Prev, RejectReason, RideState, body};
use crate::DecodeError;
use crate::codec::{Cells, Eta, List, Millis, Secret, U8, U16, U32, record};

/// Longest time from an ACCEPT to its `pickup_by`.
const PICKUP_BY_MS_MAX: u64 = 24 * 3_600_000;
/// The only lane of version 1 (P21.1).
type Lane = U8<0, 0>;

record! {
    /// A rider asks one driver (P4.5). It binds neither side.
    pub struct Request ("P4.5", check_request) {
        /// The addressee: the driver's key.
        pub to: PublicKey,
        /// When the REQUEST was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The DRIVER_OFFER that this REQUEST answers.
        pub offer_id: StatementId,
        /// The driver's open slot, as its DRIVER_OFFER names it.
        pub driver_slot: u64,
        /// The rider's open slot.
        pub rider_slot: u64,
        /// Number of the search, as in the RIDER_OFFER; at least 1.
        pub attempt: u16 as U16<1, { u16::MAX }>,
        /// Random bytes that make the statement unique.
        pub nonce: [u8; 16],
        /// The cell of the pickup, resolution 7 to 9.
        pub pickup_cell: Cell as Cells<7, 9>,
        /// The cell of the destination, resolution 5 to 7; without it the rider directs the
        /// driver, and the fare is metered.
        pub drop_cell: Option<Cell> as Option<Cells<5, 7>>,
        /// The rider's estimate of the distance, metres, at most 500,000.
        pub dist: u32 as U32<0, 500_000>,
        /// The rider's estimate of the ride time, at most 12 h.
        pub ride_time: Duration as Millis<0, 43_200_000>,
        /// The number of passengers.
        pub party: Seats,
        /// The class wanted.
        pub class: Class,
        /// Features that the vehicle must have.
        pub features: Features,
        /// The most that the ride may cost, in the currency of the offer's tariff.
        pub max_fare: Amount,
        /// How long the REQUEST is valid, 1 s to 30 s.
        pub ttl: Duration as Millis<1_000, 30_000>,
        /// The COUNTER that this REQUEST accepts.
        pub counter_id: Option<StatementId>,
        /// The INVITE that this REQUEST accepts.
        pub invite_id: Option<StatementId>,
        /// The leaf certificate.
        pub cert_id: Option<StatementId>,
        /// At most 2 certificates of at most 288 bytes; only with `cert_id`.
        pub certs: Vec<Vec<u8>> as Certs,
        /// Proof of work (P16.6).
        pub pow: Option<[u8; 8]>,
        /// The extensions of the REQUEST (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Request with certs);

fn check_request(request: &Request) -> Result<(), DecodeError> {
    if request.cert_id.is_none() && !request.certs.is_empty() {
        return Err(DecodeError::new("P4.5", "certs without cert_id"));
    }
    Ok(())
}

record! {
    /// A driver binds one slot for a short hold (P4.6).
    pub struct Accept ("P4.6", check_accept) {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the ACCEPT was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The REQUEST that this ACCEPT answers.
        pub request_id: StatementId,
        /// The offer that the REQUEST names.
        pub offer_id: StatementId,
        /// The hash of the tariff in the offer that the REQUEST names.
        pub tariff_hash: Hash,
        /// The lane of the driver's slot; 0 in version 1.
        pub lane: u8 as Lane,
        /// The slot that this ACCEPT uses.
        pub slot: u64,
        /// How the previous slot ended.
        pub prev: Prev,
        /// Whether `fare` is a fixed fare or the cap of a metered one.
        pub fare_kind: FareKind,
        /// The fare, or its cap, before waiting.
        pub fare: Amount,
        /// Time until arrival, at most 2 h, in steps of 30 s.
        pub eta: Duration as Eta,
        /// How long the driver is bound without a CONFIRM, 1 s to 20 s.
        pub hold: Duration as Millis<1_000, 20_000>,
        /// The latest time of arrival at the pickup, at most 24 h after `issued`.
        pub pickup_by: Timestamp,
        /// Salted commitment to the vehicle, purpose 3.
        pub vehicle_commit: Hash,
        /// The extensions of the ACCEPT (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Accept);

fn check_accept(accept: &Accept) -> Result<(), DecodeError> {
    let ahead = accept.pickup_by.millis_since(accept.issued);
    if ahead > PICKUP_BY_MS_MAX {
        let what = format!("pickup_by {ahead} ms after issued: at most {PICKUP_BY_MS_MAX} are allowed");
        return Err(DecodeError::new("P4.6", what));
    }
    Ok(())
}

record! {
    /// A rider binds one slot (P4.7).
    pub struct Confirm ("P4.7") {
        /// The addressee: the driver's key.
        pub to: PublicKey,
        /// When the CONFIRM was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The ACCEPT that this CONFIRM confirms.
        pub accept_id: StatementId,
        /// The id of the agreement, derived from REQUEST and ACCEPT (P2.6).
        pub agreement_id: AgreementId,
        /// The rider slot that this CONFIRM uses.
        pub slot: u64,
        /// How the previous slot ended.
        pub prev: Prev,
        /// Salted commitment to the exact pickup, purpose 1.
        pub pickup_commit: Hash,
        /// Salted commitment to the exact destination, purpose 2; absent exactly when
        /// the REQUEST has no `drop_cell`.
        pub drop_commit: Option<Hash>,
        /// Hash of the boarding secret.
        pub board_hash: Hash,
        /// The extensions of the CONFIRM (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Confirm);

record! {
    /// A driver acknowledges that the agreement is firm (P4.8).
    pub struct Ack ("P4.8") {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the ACK was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the ACK belongs to.
        pub agreement_id: AgreementId,
        /// The CONFIRM that this ACK answers.
        pub confirm_id: StatementId,
        /// The lane of the driver's slot; 0 in version 1.
        pub lane: u8 as Lane,
        /// The driver's slot.
        pub slot: u64,
        /// The extensions of the ACK (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Ack);

record! {
    /// A driver ends a slot (P4.8).
    pub struct Void ("P4.8", check_void) {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the VOID was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The ACCEPT that bound the slot.
        pub accept_id: StatementId,
        /// The agreement; present exactly when the slot was firm.
        pub agreement_id: Option<AgreementId>,
        /// The lane of the driver's slot; 0 in version 1.
        pub lane: u8 as Lane,
        /// The driver's slot that the VOID ends.
        pub slot: u64,
        /// How the slot ended: one of the outcomes 1, 2, 3, 4, 8 and 9.
        pub outcome: Outcome,
        /// Why the driver ends the slot.
        pub reason: EndReason,
        /// The fee that the driver claims (P9.5).
        pub fee: Amount,
        /// The RELEASE, COMPLETE or NO_SHOW that this VOID answers.
        pub ref_id: Option<StatementId>,
        /// The boarding secret; present exactly with outcome 8.
        pub board_secret: Option<[u8; 16]> as Option<Secret<16>>,
        /// The extensions of the VOID (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Void);

fn check_void(void: &Void) -> Result<(), DecodeError> {
    // Outcomes 1 and 2 end a held slot, 3, 8 and 9 a firm one; a driver can cancel either
    // (P6.14).
    let firm = match void.outcome {
        Outcome::HoldLapsed | Outcome::NotChosen => Some(false),
        Outcome::RiderReleased | Outcome::CompletedUnilateral | Outcome::NoShowClaimed => Some(true),
        Outcome::DriverCancelled => None,
        other => return Err(DecodeError::new("P4.8", format!("outcome {other} in a VOID"))),
    };
    presence("agreement_id", void.agreement_id.is_some(), firm, void.outcome)?;
    let boarded = void.outcome == Outcome::CompletedUnilateral;
    presence("board_secret", void.board_secret.is_some(), Some(boarded), void.outcome)
}

record! {
    /// A rider ends a slot or declines an ACCEPT; both free the driver's slot (P4.8).
    pub struct Release ("P4.8", check_release) {
        /// The addressee: the driver's key.
        pub to: PublicKey,
        /// When the RELEASE was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The ACCEPT that the rider releases.
        pub accept_id: StatementId,
        /// The agreement; absent exactly with outcome 2.
        pub agreement_id: Option<AgreementId>,
        /// The rider's slot; absent exactly with outcome 2.
        pub slot: Option<u64>,
        /// How the slot ended: one of the outcomes 2 and 6 to 10.
        pub outcome: Outcome,
        /// Why the rider releases the driver.
        pub reason: EndReason,
        /// The fee that the rider concedes (P9.5).
        pub fee: Amount,
        /// The statement that this RELEASE answers.
        pub ref_id: Option<StatementId>,
        /// The extensions of the RELEASE (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Release);

fn check_release(release: &Release) -> Result<(), DecodeError> {
    let bound = match release.outcome {
        Outcome::NotChosen => false,
        Outcome::CounterpartyVoid
        | Outcome::NoAck
        | Outcome::CompletedUnilateral
        | Outcome::NoShowClaimed
        | Outcome::RiderCancelled => true,
        other => return Err(DecodeError::new("P4.8", format!("outcome {other} in a RELEASE"))),
    };
    presence("agreement_id", release.agreement_id.is_some(), Some(bound), release.outcome)?;
    presence("slot", release.slot.is_some(), Some(bound), release.outcome)
}

/// Checks that a field is present exactly when its outcome requires it.
fn presence(field: &str, found: bool, expected: Option<bool>, outcome: Outcome) -> Result<(), DecodeError> {
    match expected {
        Some(expected) if expected != found => {
            let found = if found { "present" } else { "missing" };
            Err(DecodeError::new("P4.8", format!("{field} is {found} with outcome {outcome}")))
        }
        _ => Ok(()),
    }
}

record! {
    /// A party declines a REQUEST, an INVITE or another statement (P4.8).
    pub struct Reject ("P4.8") {
        /// The addressee: the sender of the declined statement.
        pub to: PublicKey,
        /// When the REJECT was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The statement that this REJECT answers.
        pub about: StatementId,
        /// Why the statement is declined.
        pub reason: RejectReason,
        /// The driver's open slot.
        pub slot: Option<u64>,
        /// How long to wait before another try, at most 10 min.
        pub retry: Duration as Millis<0, 600_000>,
        /// The extensions of the REJECT (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Reject);

record! {
    /// A driver names another fare (P4.8, P5.10). It binds neither side.
    pub struct Counter ("P4.8") {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the COUNTER was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The REQUEST that this COUNTER answers.
        pub request_id: StatementId,
        /// Number of this counter-offer, 1 to 3.
        pub n: u8 as U8<1, 3>,
        /// The fare that the driver proposes.
        pub fare: Amount,
        /// Time until arrival, as in an ACCEPT.
        pub eta: Duration as Eta,
        /// How long the COUNTER is valid, 5 s to 60 s.
        pub valid: Duration as Millis<5_000, 60_000>,
        /// The extensions of the COUNTER (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Counter);

record! {
    /// What a party knows of one agreement (P4.8, P8.8).
    pub struct StatusEntry ("P4.8") {
        /// The id of the agreement that the entry describes.
        pub agreement_id: AgreementId,
        /// The state of the agreement.
        pub state: RideState,
        /// The signer's last statement about the agreement.
        pub own_last: StatementId,
        /// The last statement of the other side before which the signer has received all.
        pub heard_last: Option<StatementId>,
    }
}

record! {
    /// What a party knows of its agreements with the addressee (P4.8, P8.8). It changes no
    /// state by itself.
    pub struct Status ("P4.8") {
        /// The addressee: the other party's key.
        pub to: PublicKey,
        /// When the STATUS was issued, by its signer's clock.
        pub issued: Timestamp,
        /// Random bytes that make the statement unique.
        pub nonce: [u8; 16],
        /// The nonce of the STATUS that this STATUS answers.
        pub reply_to: Option<[u8; 16]>,
        /// The agreements, at most 4.
        pub entries: Vec<StatusEntry> as List<StatusEntry, 0, 4>,
        /// The extensions of the STATUS (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Status);

record! {
    /// A driver invites a rider to send a REQUEST (P4.8, P5.11). It binds neither side.
    pub struct Invite ("P4.8") {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the INVITE was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The RIDER_OFFER that this INVITE answers.
        pub rider_offer_id: StatementId,
        /// The driver's own offer.
        pub offer_id: StatementId,
        /// The driver's open slot.
        pub slot: u64,
        /// Time until arrival, as in an ACCEPT.
        pub eta: Duration as Eta,
        /// How long the INVITE is valid, 2 s to 10 s.
        pub valid: Duration as Millis<2_000, 10_000>,
        /// The extensions of the INVITE (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Invite);
