//! A co-op, its members, and what a rider thinks of them.

use hailmesh_types::Message;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The co-op that this node has joined.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CoopJson {
    /// The co-op's name.
    pub name: String,
    /// The co-op's link.
    pub link: String,
    /// The number of its profile.
    pub number: u64,
    /// The currency of its fares.
    pub currency: String,
    /// The smallest sum that is paid in cash, minor units.
    pub cash_step: Option<u32>,
    /// What the emergency screen dials.
    pub emergency_number: Option<String>,
    /// Where riders call to complain.
    pub complaint_number: Option<String>,
    /// Whether a rider may hail one car by its sticker.
    pub street_hails: bool,
    /// The classes that members drive, the usual one first.
    pub fares: Vec<FaresJson>,
    /// What went wrong when the node last asked the co-op: `unreachable`, `profile` or `refused`.
    pub problem: Option<NamedJson>,
    /// How many members nearby this node would not ask, by the name of their flaw.
    pub passed_over: BTreeMap<String, u32>,
    /// The membership of a driver.
    pub member: Option<MemberJson>,
    /// Where applicants show their papers to a clerk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub office_address: Option<String>,
    /// When a clerk is there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub office_hours: Option<String>,
    /// What applicants dial, and riders who find no car.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub office_number: Option<String>,
}

/// Something that is wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct NamedJson {
    /// The fault's stable name.
    pub name: String,
    /// A sentence for people.
    pub text: String,
    /// What this object says in English, with a code. Absent for a person's words, and where there is no code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = super::MessageSchema, required = false)]
    pub message: Option<Message>,
}

/// The default prices of a class, and its fare band.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct FaresJson {
    /// The class.
    pub class: String,
    /// The default.
    pub usual: PricesJson,
    /// The lowest.
    pub least: PricesJson,
    /// The highest, surge included.
    pub most: PricesJson,
}

/// Prices in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PricesJson {
    /// The flat charge.
    pub base: u32,
    /// A kilometre.
    pub per_km: u32,
    /// A minute under way.
    pub per_min: u32,
    /// The least fare.
    pub minimum: u32,
}

/// A driver's membership of its co-op.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MemberJson {
    /// `stranger`, `member`, `ended` or `revoked`.
    pub state: String,
    /// What waits for a clerk.
    pub application: Option<ApplicationJson>,
    /// Why the staff have revoked the driver or declined its application.
    pub reason: Option<String>,
    /// Whether they have declined its last application.
    pub declined: bool,
    /// The name that riders see.
    pub name: Option<String>,
    /// The photograph that they see, as a `data:` URL.
    pub photo: Option<String>,
    /// The vehicle of the credential.
    pub vehicle: Option<MemberVehicleJson>,
    /// When the credential ends, unless it is renewed.
    pub credential_until: Option<String>,
    /// The last day of the licence or the insurance, whichever ends first, as the end of that day in UTC. The papers
    /// count until that day ends in the town.
    pub papers_end: Option<String>,
    /// Whether the licence or the insurance ends within two weeks.
    pub ends_soon: bool,
    /// Why riders do not take this driver: `no_credential`, `ended`, `revoked`, `other_class`, `other_vehicle`
    /// or `outside_band`.
    pub flaw: Option<NamedJson>,
    /// For street hails.
    pub sticker: Option<StickerJson>,
}

/// An application that waits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ApplicationJson {
    /// The driver's name.
    pub name: String,
    /// The number of the driving licence.
    pub licence: String,
    /// The class of the vehicle.
    pub class: String,
    /// The vehicle's plate.
    pub plate: String,
    /// The vehicle's model.
    pub model: String,
    /// The vehicle's colour.
    pub colour: String,
    /// What the driver shows the clerk; none until the co-op has the application.
    pub code: Option<String>,
}

/// What a driver says of itself to become a member, or to change its vehicle.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EnrolmentJson {
    /// The driver's name.
    pub name: String,
    /// The number of the driving licence.
    pub licence: String,
    /// The class of the vehicle; the default is the co-op's usual one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// The vehicle's plate.
    pub plate: String,
    /// The vehicle's model.
    #[serde(default)]
    pub model: String,
    /// The vehicle's colour.
    #[serde(default)]
    pub colour: String,
}

/// The vehicle of a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MemberVehicleJson {
    /// The vehicle's class.
    pub class: String,
    /// The vehicle's plate.
    pub plate: String,
    /// The vehicle's model.
    pub model: String,
    /// The vehicle's colour.
    pub colour: String,
}

/// The sticker in a member's car.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct StickerJson {
    /// The co-op's link with the member's key.
    pub link: String,
    /// The sticker's QR code, row by row, with 1 for a dark module.
    pub qr: Vec<String>,
}

/// The driver of a ride, as its issuer vouches for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct VouchedJson {
    /// The driver's identity key, which stays over shifts.
    pub key: String,
    /// The name of the driver's co-op.
    pub coop: Option<String>,
    /// Whether the vehicle of the ride is that of the credential.
    pub checked: bool,
    /// Whether its credential is revoked, while the ride is under way. Cancelling is free then.
    #[serde(default)]
    pub revoked: bool,
    /// The driver's name, once its node has sent it. The node forgets it when it stops.
    pub name: Option<String>,
    /// The driver's photograph as a `data:` URL, once its node has sent it.
    pub photo: Option<String>,
    /// What this rider thinks of it.
    pub choice: Option<Choice>,
    /// The last complaint about this ride: `waiting`, `sent` or `refused`.
    pub complaint: Option<String>,
}

/// What a rider thinks of a driver.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Choice {
    /// Asked first, if it costs at most 5 min more than the best car.
    Favourite,
    /// Never asked.
    Blocked,
}

/// A choice, with what reminds the rider of the driver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChoiceJson {
    /// The choice.
    pub choice: Choice,
    /// The driver's name; without it the known one stays.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The driver's plate, kept like `name`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plate: Option<String>,
}

/// A favourite or blocked driver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ChosenJson {
    /// The driver's identity key.
    pub key: String,
    /// The choice.
    pub choice: Choice,
    /// The driver's name; may be empty.
    pub name: String,
    /// The driver's plate; may be empty.
    pub plate: String,
}

/// The favourite and blocked drivers of a rider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DriversJson {
    /// The latest choice last.
    pub items: Vec<ChosenJson>,
}

/// What a rider tells the co-op about a ride.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ComplaintJson {
    /// What has happened.
    pub text: String,
    /// How the co-op can reach the rider.
    #[serde(default)]
    pub contact: String,
}
