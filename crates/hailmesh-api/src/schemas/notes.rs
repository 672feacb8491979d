//! Messages and payment.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{AccountJson, Money};

/// What the two people of a ride have told each other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MessagesJson {
    /// Oldest first.
    pub items: Vec<MessageJson>,
    /// False once the other side's node has answered that it takes no messages.
    pub supported: bool,
    /// How many more messages this side may send.
    pub left: u32,
    /// The other side's number: digits, perhaps after a `+`.
    pub phone: Option<String>,
    /// The rider's name for the pickup.
    pub pickup: Option<String>,
    /// The rider's name for the destination, from boarding on.
    pub drop: Option<String>,
    /// Since when the waiting of a car at the pickup counts. Each absence of the car moves this time on.
    pub waiting_since: Option<String>,
    /// Until when waiting costs nothing.
    pub waiting_free_until: Option<String>,
    /// From when its driver may claim a no-show.
    pub no_show_at: Option<String>,
    /// Whether those times are only the driver's word, because this rider's node has heard of the arrival late.
    #[serde(default)]
    pub waiting_unwitnessed: bool,
}

/// A message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MessageJson {
    /// `driver` or `rider`.
    pub by: String,
    /// Whether this side is the sender.
    pub own: bool,
    /// When, by the sender's clock.
    pub at: String,
    /// The name of the phrase, if it is one.
    pub phrase: Option<String>,
    /// The text; of a phrase, its English.
    pub text: String,
    /// Whether the other side's node has it.
    pub delivered: bool,
    /// Whether a relay keeps it for the other side.
    #[serde(default)]
    pub posted: bool,
}

/// Something to tell the other side: exactly one of the fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SayJson {
    /// A text of at most 600 bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// The name of a phrase, which the other side reads in its own language.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phrase: Option<String>,
    /// The user's number, for this ride.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phone: Option<String>,
}

/// A rider's names for the two ends of a ride. The driver gets at most 200 bytes of each.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PlaceLabelsJson {
    /// The pickup.
    pub pickup: String,
    /// The destination.
    pub drop: String,
}

/// What a ride costs, how it can be paid, and whether it is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PaymentJson {
    /// The fare or fee that binds the rider.
    pub total: Option<Money>,
    /// What the rider adds.
    pub tip: Option<Money>,
    /// Both together, whether or not they are paid. Where banks send only whole units, it is rounded down to those. The
    /// driver's claim takes the place of `total`, unless this rider can still accept that.
    pub due: Option<Money>,
    /// `due`, rounded down to notes and coins.
    pub cash: Option<Money>,
    /// What is left to pay of `due`, if anything.
    pub rest: Option<Money>,
    /// `rest`, rounded down to notes and coins.
    pub rest_in_cash: Option<Money>,
    /// The smallest coin or note, minor units. It is known while something is due, and to the driver of an open ride.
    pub cash_step: Option<u32>,
    /// The driver's code for a transfer of `rest`.
    pub payee: Option<PayeeJson>,
    /// The driver's word on what it has received. The ride is paid once the balance of `account` is settled.
    pub paid: Option<PaidJson>,
    /// The money of an agreed ride.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<AccountJson>,
    /// False once the other side's node has answered that it takes no notes.
    pub supported: bool,
}

/// A code for a bank's or a wallet's app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PayeeJson {
    /// `qris`, `pix`, `promptpay`, `upi`, `sepa` or `other`.
    pub scheme: String,
    /// The name in the code, which no bank has confirmed.
    pub name: String,
    /// The account in the code.
    pub account: String,
    /// The code.
    pub code: String,
    /// Whether it holds the amount. If not, the payer types it.
    pub has_amount: bool,
    /// What opens the payer's app, if the account is a merchant's and the scheme has links.
    pub link: Option<String>,
    /// The QR code of `code`, row by row, with 1 for a dark module; empty for a text that no app scans.
    pub qr: Vec<String>,
}

/// The driver's word on what it has received.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PaidJson {
    /// All that the driver has received.
    pub amount: Money,
    /// The method of the last payment: `cash`, `transfer`, `card` or `account`.
    pub method: String,
    /// When the driver has recorded the last payment.
    pub at: String,
}

/// A tip.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TipJson {
    /// Minor units; 0 takes a tip back.
    pub amount: u64,
}

/// A payment that a driver has received, or a refund that it has given.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReceivedJson {
    /// `cash`, `transfer`, `card` or `account`. It is only a label.
    pub method: String,
    /// Minor units; the default is all that is open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<u64>,
    /// The total of the earlier payments, or of the earlier refunds, minor units. A further one needs it, so that a retry
    /// never counts twice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<u64>,
}

/// A payment or a refund that only the driver's own books hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LateEntryJson {
    /// Your name for the entry, such as the number of an invoice. It replaces the ride's entry of the same name, so a retry
    /// never counts twice.
    pub reference: String,
    /// `payment` or `refund`.
    pub kind: String,
    /// `cash`, `transfer`, `card` or `account`.
    pub method: String,
    /// Minor units. Zero removes the entry.
    pub amount: u64,
}

/// What has really changed hands in a ride: `amount` or `refunded`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CorrectedPaymentJson {
    /// `cash`, `transfer`, `card` or `account`.
    pub method: String,
    /// All that the driver has received, minor units. Without either sum, that is the ride's sum and its tip.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<u64>,
    /// All that the driver has given back, minor units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refunded: Option<u64>,
}

/// What a driver tells each of its riders. An empty text means none; in a change, a missing field stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DriverCardJson {
    /// The text of the QR code by which the driver takes transfers, an IBAN and a name, or a UPI id.
    pub code: String,
    /// The driver's number.
    pub phone: String,
}

/// A driver's card, and what its code says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OwnPayeeJson {
    /// The code; empty if there is none.
    pub code: String,
    /// The number; empty if there is none.
    pub phone: String,
    /// The code as a rider gets it, without an amount.
    pub payee: Option<PayeeJson>,
    /// Why the saved code is given to no rider.
    pub refused: Option<String>,
}
