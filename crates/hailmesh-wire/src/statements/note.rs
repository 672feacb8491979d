//! NOTE: what the two people of a ride tell each other (P26). It changes no state of the ride.

use std::fmt;

use hailmesh_types::{AgreementId, Amount, PublicKey, Role, StatementId, Text, Timestamp};

use super::handover::Handover;
use super::{Extensions, body};
use crate::DecodeError;
use crate::codec::{Bytes, U8, codes, record};
use crate::correction::{CorrectionNote, PassengerState};
use crate::limits::{NOTE_BYTES_MAX, NOTES_MAX};
use crate::movement::{MovementKind, PaymentMethod, PaymentTotals};
use crate::route::RouteNote;
use crate::site::{LiveLink, SiteToken};

record! {
    /// A message, a number, the name of a place, or a step of the payment (P26).
    pub struct Note ("P26.1", check_note) {
        /// The addressee: the other side's key.
        pub to: PublicKey,
        /// When the NOTE was issued, by its signer's clock.
        pub issued: Timestamp,
        /// The id of the agreement that the NOTE belongs to.
        pub agreement_id: AgreementId,
        /// How many notes the signer has made about the agreement before.
        pub counter: u8 as U8<0, { NOTES_MAX - 1 }>,
        /// The type of the content; later releases may add some.
        pub content_type: u8,
        /// The content as encoded: [`Note::read`] gives its meaning.
        pub content: Vec<u8> as Bytes<NOTE_BYTES_MAX>,
        /// The extensions of the NOTE (P2.11).
        pub ext: Extensions,
    }
}
body!(direct Note);

fn check_note(note: &Note) -> Result<(), DecodeError> {
    NoteContent::decode(note.content_type, &note.content).map(drop)
}

impl Note {
    /// A note with this content.
    #[must_use]
    pub fn new(
        to: PublicKey,
        issued: Timestamp,
        agreement_id: AgreementId,
        counter: u8,
        content: &NoteContent,
    ) -> Self {
        let (content_type, content) = content.encode();
        Self { to, issued, agreement_id, counter, content_type, content, ext: Extensions::NONE }
    }

    /// Decodes the note's content; none for a type, a phrase or a way of paying that this release does not know.
    #[must_use]
    pub fn read(&self) -> Option<NoteContent> {
        NoteContent::decode(self.content_type, &self.content).ok().flatten()
    }
}

codes! {
    /// A sentence that each side reads in its own language.
    #[non_exhaustive]
    pub enum Phrase {
        /// I am on my way.
        OnMyWay = 1 "on-my-way",
        /// I am here.
        IAmHere = 2 "i-am-here",
        /// Where are you?
        WhereAreYou = 3 "where-are-you",
        /// I will be there in two minutes.
        TwoMinutes = 4 "two-minutes",
        /// I am running late.
        RunningLate = 5 "running-late",
        /// I cannot find you.
        CannotFindYou = 6 "cannot-find-you",
        /// Please call me.
        PleaseCall = 7 "please-call",
        /// OK.
        Okay = 8 "ok",
        /// Thank you.
        ThankYou = 9 "thank-you",
        /// Something was left in the vehicle.
        LeftSomething = 10 "left-something",
    }
}

impl Phrase {
    /// The sentence in English.
    #[must_use]
    pub const fn english(self) -> &'static str {
        match self {
            Self::OnMyWay => "I am on my way",
            Self::IAmHere => "I am here",
            Self::WhereAreYou => "Where are you?",
            Self::TwoMinutes => "I will be there in two minutes",
            Self::RunningLate => "I am running late",
            Self::CannotFindYou => "I cannot find you",
            Self::PleaseCall => "Please call me",
            Self::Okay => "OK",
            Self::ThankYou => "Thank you",
            Self::LeftSomething => "Something was left in the vehicle",
        }
    }
}

/// A telephone number that is safe to dial: 6 to 15 digits, perhaps after a `+`. It is no short number and no
/// code that changes a phone's settings. `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct PhoneNumber(String);

impl PhoneNumber {
    /// The number in a text as people write it, with spaces, hyphens, dots, slashes or brackets; none for anything else.
    #[must_use]
    pub fn from_text(text: &str) -> Option<Self> {
        let plain = Text::<64>::phone(text).ok()?;
        Self::exact(&plain.as_str().replace([' ', '-', '.', '/', '(', ')'], ""))
    }

    fn exact(number: &str) -> Option<Self> {
        let digits = number.strip_prefix('+').unwrap_or(number);
        let is_number = (6..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
        is_number.then(|| Self(number.to_owned()))
    }

    /// The telephone number as it is dialled.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for PhoneNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<phone>")
    }
}

/// What a note says. `Debug` shows its type only.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum NoteContent {
    /// A predefined phrase, which each side reads in its own language.
    Phrase(Phrase),
    /// A message in the sender's words.
    Text(Text<NOTE_BYTES_MAX>),
    /// The code by which the driver takes transfers. The first one counts.
    Payee(String),
    /// The driver's first payment, before any correction. What it has beyond the receipt's sum is a tip.
    Paid {
        /// The amount that the driver has received, tip included.
        amount: Amount,
        /// The payment method.
        method: PaymentMethod,
        /// The id of the driver's payee note, if one was sent.
        payee: Option<StatementId>,
    },
    /// The tip that the rider adds to the total. The last one counts.
    Tip(Amount),
    /// The sender's telephone number. The last one counts.
    Phone(PhoneNumber),
    /// The rider's name for the pickup.
    PickupLabel(Text<200>),
    /// The rider's name for the destination.
    DropLabel(Text<200>),
    /// The rider's word that it owes what the driver's VOID claims. The first one counts.
    Agreed(Amount),
    /// The push token by which the driver has a site notify the rider. The last one counts.
    PushToken(SiteToken),
    /// The live link to which the driver reports the ride; none stops the reports. The last one counts.
    LiveLink(Option<LiveLink>),
    /// Stops, a change, or the answer to one.
    Route(RouteNote),
    /// The driver drives on, and asks for no signature of these bills any more.
    BillsWithdrawn(Vec<StatementId>),
    /// A step toward another ending of the ride.
    Correction(CorrectionNote),
    /// The rider's word on whether its passenger has boarded. The last one counts.
    Passenger(PassengerState),
    /// The driver's word on the payment, in place of an earlier one. Nodes only read it: they send [`Self::Totals`].
    PaymentCorrected {
        /// The amount that the driver has received, tip included.
        amount: Amount,
        /// The payment method.
        method: PaymentMethod,
        /// The id of the driver's payee note, if one was sent.
        payee: Option<StatementId>,
    },
    /// The driver's running totals after a further payment, a refund, or the correction of either. The last one counts.
    Totals(PaymentTotals),
    /// The rider's word that it has got this much back in all. The last one counts.
    RefundConfirmed(Amount),
    /// The driver names a nearer car of its fleet, and waives its cancellation fee.
    Handover(Handover),
}

impl NoteContent {
    /// The number of the note's content type (P26.2).
    #[must_use]
    pub const fn content_type(&self) -> u8 {
        match self {
            Self::Phrase(_) => 1,
            Self::Text(_) => 2,
            Self::Payee(_) => 3,
            Self::Paid { .. } => 4,
            Self::Tip(_) => 5,
            Self::Phone(_) => 6,
            Self::PickupLabel(_) => 7,
            Self::DropLabel(_) => 8,
            Self::Agreed(_) => 9,
            Self::PushToken(_) => 10,
            Self::LiveLink(_) => 11,
            Self::Route(note) => note.content_type(),
            Self::BillsWithdrawn(_) => 17,
            Self::Correction(_) => 18,
            Self::Passenger(_) => 19,
            Self::PaymentCorrected { .. } => 20,
            Self::Totals(_) => 21,
            Self::RefundConfirmed(_) => 22,
            Self::Handover(_) => 23,
        }
    }

    /// Whether the note is a phrase or a text.
    #[must_use]
    pub const fn is_message(&self) -> bool {
        matches!(self, Self::Phrase(_) | Self::Text(_))
    }

    /// The totals that a driver's word on the payment states. Only [`Self::Totals`] names a tip.
    #[must_use]
    pub const fn payment(&self) -> Option<PaymentTotals> {
        match *self {
            Self::Paid { amount, method, payee } | Self::PaymentCorrected { amount, method, payee } => {
                Some(PaymentTotals {
                    kind: MovementKind::Payment,
                    is_correction: matches!(self, Self::PaymentCorrected { .. }),
                    method,
                    received: amount,
                    tipped: Amount::ZERO,
                    returned: Amount::ZERO,
                    payee,
                })
            }
            Self::Totals(totals) => Some(totals),
            _ => None,
        }
    }

    /// Whether `side` may send a note with this content.
    #[must_use]
    pub fn may_come_from(&self, side: Role) -> bool {
        match self {
            Self::Phrase(_) | Self::Text(_) | Self::Phone(_) | Self::Correction(_) => true,
            Self::Payee(_)
            | Self::Paid { .. }
            | Self::PaymentCorrected { .. }
            | Self::Totals(_)
            | Self::BillsWithdrawn(_)
            | Self::Handover(_)
            | Self::Route(RouteNote::Answer(..) | RouteNote::Progress(_)) => side == Role::Driver,
            Self::Tip(_)
            | Self::PickupLabel(_)
            | Self::DropLabel(_)
            | Self::Agreed(_)
            | Self::RefundConfirmed(_)
            | Self::Passenger(_)
            | Self::PushToken(_)
            | Self::LiveLink(_)
            | Self::Route(_) => side == Role::Rider,
        }
    }

    /// Whether a receiver accepts the note's content: texts must not be empty, nor too long in bytes.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        let (content_type, bytes) = self.encode();
        bytes.len() <= NOTE_BYTES_MAX && Self::decode(content_type, &bytes).is_ok()
    }

    fn encode(&self) -> (u8, Vec<u8>) {
        let bytes = match self {
            Self::Phrase(phrase) => vec![phrase.code()],
            Self::Text(text) => text.as_str().into(),
            Self::Payee(code) => code.as_str().into(),
            Self::Paid { amount, method, payee } | Self::PaymentCorrected { amount, method, payee } => {
                let payee = payee.as_ref().map_or(&[][..], |id| id.as_bytes());
                [&amount.minor().to_be_bytes()[..], &[method.code()], payee].concat()
            }
            Self::Totals(totals) => totals.encode(),
            Self::Tip(amount) | Self::Agreed(amount) | Self::RefundConfirmed(amount) => {
                amount.minor().to_be_bytes().into()
            }
            Self::Phone(number) => number.as_str().into(),
            Self::PickupLabel(label) | Self::DropLabel(label) => label.as_str().into(),
            Self::Route(note) => note.encode(),
            Self::BillsWithdrawn(bills) => bills.iter().flat_map(StatementId::as_bytes).copied().collect(),
            Self::Correction(note) => note.encode(),
            Self::Handover(handover) => handover.encode(),
            Self::Passenger(state) => vec![state.code()],
            Self::PushToken(token) => token.encode(),
            Self::LiveLink(link) => link.as_ref().map_or_default(LiveLink::encode),
        };
        (self.content_type(), bytes)
    }

    fn decode(content_type: u8, bytes: &[u8]) -> Result<Option<Self>, DecodeError> {
        fn text<const N: usize>(bytes: &[u8]) -> Option<Text<N>> {
            Text::new(std::str::from_utf8(bytes).ok()?).ok().filter(|text| !text.is_empty())
        }
        let amount = |bytes: &[u8]| Amount::from_minor(u64::from_be_bytes(bytes.try_into().ok()?)).ok();
        let utf8 = std::str::from_utf8(bytes).ok().filter(|text| !text.is_empty());
        let content = match (content_type, bytes) {
            (1, [phrase]) => return Ok(Phrase::from_code(*phrase).map(Self::Phrase)),
            (2, _) => text(bytes).map(Self::Text),
            (3, _) => utf8.map(|code| Self::Payee(code.to_owned())),
            (4 | 20, _) if matches!(bytes.len(), 9 | 41) => {
                let Some(method) = PaymentMethod::from_code(bytes[8]) else { return Ok(None) };
                let payee = bytes[9..].try_into().ok().map(StatementId::from_bytes);
                amount(&bytes[..8]).map(|amount| match content_type {
                    4 => Self::Paid { amount, method, payee },
                    _ => Self::PaymentCorrected { amount, method, payee },
                })
            }
            (19, [state]) => return Ok(PassengerState::from_code(*state).map(Self::Passenger)),
            (1 | 4 | 19 | 20, _) => None,
            (5, _) => amount(bytes).map(Self::Tip),
            (6, _) => utf8.and_then(PhoneNumber::exact).map(Self::Phone),
            (7, _) => text(bytes).map(Self::PickupLabel),
            (8, _) => text(bytes).map(Self::DropLabel),
            (9, _) => amount(bytes).map(Self::Agreed),
            (10, _) => SiteToken::decode(bytes).map(Self::PushToken),
            (11, []) => Some(Self::LiveLink(None)),
            (11, _) => LiveLink::decode(bytes).map(|link| Self::LiveLink(Some(link))),
            (12..=16, _) => RouteNote::decode(content_type, bytes).map(Self::Route),
            (17, _) => match bytes.as_chunks() {
                (bills @ [_, ..], []) => {
                    Some(Self::BillsWithdrawn(bills.iter().copied().map(StatementId::from_bytes).collect()))
                }
                _ => None,
            },
            (18, _) => CorrectionNote::decode(bytes).map(Self::Correction),
            (21, _) => match PaymentTotals::decode(bytes) {
                Some(totals) => return Ok(totals.map(Self::Totals)),
                None => None,
            },
            (22, _) => amount(bytes).map(Self::RefundConfirmed),
            (23, _) => return Ok(Handover::decode(bytes).map(Self::Handover)),
            _ => return Ok(None),
        };
        let malformed = || DecodeError::new("P26.2", format!("a malformed note of type {content_type}"));
        content.map(Some).ok_or_else(malformed)
    }
}

impl fmt::Debug for NoteContent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<note of type {}>", self.content_type())
    }
}
