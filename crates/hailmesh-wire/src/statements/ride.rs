//! The statements after FIRM: from EN_ROUTE to RATING (P4.8).

use hailmesh_types::{AgreementId, Amount, Cell, Duration, PublicKey, StatementId, Text, Timestamp};

use super::{Extensions, ItemCode, body};
use crate::DecodeError;
use crate::codec::{Bytes, Cells, Codec, List, Reader, Secret, U8, Writer, record};

record! {
    /// The driver is on its way (P8.2).
    pub struct EnRoute ("P4.8") {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the EN_ROUTE was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the EN_ROUTE belongs to.
        pub agreement_id: AgreementId,
        /// Time until arrival.
        pub eta: Duration,
        /// The extensions of the EN_ROUTE (P2.11).
        pub ext: Extensions,
    }
}
body!(direct EnRoute);

record! {
    /// The driver is at the pickup (P8.3).
    pub struct Arrived ("P4.8") {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the ARRIVED was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the ARRIVED belongs to.
        pub agreement_id: AgreementId,
        /// The cell of the driver, resolution 7 to 9.
        pub cell: Cell as Cells<7, 9>,
        /// The extensions of the ARRIVED (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Arrived);

record! {
    /// The driver shows the code that it got from the rider (P8.6).
    pub struct BoardAsk ("P4.8") {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the BOARD_ASK was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the BOARD_ASK belongs to.
        pub agreement_id: AgreementId,
        /// The boarding code: six ASCII digits.
        pub code: [u8; 6] as Digits,
        /// The extensions of the BOARD_ASK (P2.11).
        pub ext: Extensions,
    }
}
body!(direct BoardAsk);

/// Six ASCII digits, which no log may show.
struct Digits;

impl Codec for Digits {
    type Value = [u8; 6];

    fn write(value: &[u8; 6], out: &mut Writer) {
        out.bytes(value);
    }

    fn read(input: &mut Reader<'_>) -> Result<[u8; 6], DecodeError> {
        let code: [u8; 6] = input.bytes_of()?;
        if code.iter().all(u8::is_ascii_digit) {
            Ok(code)
        } else {
            Err(DecodeError::value("is not six digits"))
        }
    }

    fn show(_value: &[u8; 6], f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("<private>")
    }
}

record! {
    /// The driver proves that driver and rider have met (P8.4).
    pub struct Boarded ("P4.8") {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the BOARDED was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the BOARDED belongs to.
        pub agreement_id: AgreementId,
        /// The boarding secret, which only the rider's node had before.
        pub board_secret: [u8; 16] as Secret<16>,
        /// The extensions of the BOARDED (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Boarded);

record! {
    /// A part of the final fare.
    pub struct FareItem ("P4.8") {
        /// The code of the item.
        pub code: ItemCode,
        /// The amount; a discount is subtracted.
        pub amount: Amount,
    }
}

record! {
    /// The driver proposes the final fare (P9.3).
    pub struct Complete ("P4.8", check_complete) {
        /// The addressee: the rider's key.
        pub to: PublicKey,
        /// When the COMPLETE was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the COMPLETE belongs to.
        pub agreement_id: AgreementId,
        /// The CONFIRM of the agreement.
        pub confirm_id: StatementId,
        /// The boarding secret, if the driver has it.
        pub board_secret: Option<[u8; 16]> as Option<Secret<16>>,
        /// Distance driven, metres.
        pub dist: u32,
        /// Ride time.
        pub ride_time: Duration,
        /// Waiting time.
        pub wait: Duration,
        /// The items, 1 to 8, each code at most once.
        pub items: Vec<FareItem> as List<FareItem, 1, 8>,
        /// The final fare.
        pub total: Amount,
        /// Whether the fare differs from the agreed one (P9.4).
        pub amended: bool,
        /// The extensions of the COMPLETE (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Complete);

fn check_complete(complete: &Complete) -> Result<(), DecodeError> {
    let mut seen = 0_u16;
    for item in &complete.items {
        let bit = 1_u16 << item.code.code();
        if seen & bit != 0 {
            return Err(DecodeError::new("P4.11", format!("item {} occurs twice", item.code)));
        }
        seen |= bit;
    }
    Ok(())
}

record! {
    /// The rider agrees to the final fare, which ends both slots (P4.8).
    pub struct Cosign ("P4.8") {
        /// The addressee: the driver's key.
        pub to: PublicKey,
        /// When the COSIGN was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the COSIGN belongs to.
        pub agreement_id: AgreementId,
        /// The ACCEPT of the agreement.
        pub accept_id: StatementId,
        /// The COMPLETE that this COSIGN agrees to.
        pub complete_id: StatementId,
        /// The rider's slot.
        pub slot: u64,
        /// The final fare.
        pub total: Amount,
        /// The extensions of the COSIGN (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Cosign);

record! {
    /// A claim that the other side did not come (P9.6, P9.7).
    pub struct NoShow ("P4.8") {
        /// The addressee: the other side's key.
        pub to: PublicKey,
        /// When the NO_SHOW was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the NO_SHOW belongs to.
        pub agreement_id: AgreementId,
        /// The ARRIVED of the driver.
        pub arrived_id: Option<StatementId>,
        /// How long the claimant waited.
        pub waited: Duration,
        /// The fee that the claimant claims.
        pub fee: Amount,
        /// A STATUS of the other side with one entry, at most 400 bytes.
        pub heard: Option<Vec<u8>> as Option<Bytes<400>>,
        /// The extensions of the NO_SHOW (P2.11).
        pub ext: Extensions,
    }
}
body!(direct NoShow);

record! {
    /// A party disputes a statement (P4.8).
    pub struct Dispute ("P4.8") {
        /// The addressee: the other side's key.
        pub to: PublicKey,
        /// When the DISPUTE was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the DISPUTE belongs to.
        pub agreement_id: AgreementId,
        /// The disputed statement.
        pub about: StatementId,
        /// What kind of dispute; the protocol names none yet.
        pub code: u8,
        /// The signer's explanation of the dispute.
        pub text: Text<256>,
        /// The extensions of the DISPUTE (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Dispute);

impl Dispute {
    /// The dispute text that a rider's node writes when its user declines a bill.
    pub const DECLINED: &str = "the rider does not agree to this fare";
    /// The dispute text that a rider's node sends automatically for a bill that does not add up.
    pub const WRONG_SUM: &str = "the items do not make this fare";

    /// Whether the dispute only declines a bill, so that the rider's signature of a fare settles it (P8.14).
    #[must_use]
    pub fn only_declines_bill(&self) -> bool {
        [Self::DECLINED, Self::WRONG_SUM].contains(&self.text.as_str())
    }
}

record! {
    /// A party rates the other side (P8.12).
    pub struct Rating ("P4.8") {
        /// The addressee: the other side's key.
        pub to: PublicKey,
        /// When the RATING was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the RATING belongs to.
        pub agreement_id: AgreementId,
        /// The COMPLETE, if there was one.
        pub complete_id: Option<StatementId>,
        /// Stars, 1 to 5.
        pub stars: u8 as U8<1, 5>,
        /// Bits without a meaning in version 1.
        pub tags: u32,
        /// The comment that goes with the rating.
        pub text: Text<140>,
        /// The extensions of the RATING (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Rating);
