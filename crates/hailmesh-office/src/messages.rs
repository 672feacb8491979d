//! What the office tells its staff and prints for riders, as codes with arguments. `web/words/` has each code in every
//! language. Days are `YYYY-MM-DD`.

use hailmesh_coop::booking::BookingAlert;
use hailmesh_coop::{OfficeRefusal, REVOKED_MAX};
use hailmesh_node::market::codes::Objection;
use hailmesh_types::{Message, Money, messages};

/// The refusals of other crates that a clerk can meet at the desk.
const DESK_CODES: &[(&str, &[&str])] = &[
    ("booking_in_the_past", &[]),
    ("booking_is_firm", &[]),
    ("booking_is_open", &[]),
    ("booking_no_new_quote", &[]),
    ("booking_too_far_ahead", &[]),
    ("booking_taximeter_not_allowed", &[]),
    ("booking_over", &[]),
    ("ride_too_long", &[]),
    ("text_too_long", &[]),
    ("change_total_differs", &["sum"]),
    ("sum_unusual", &["sum", "expected"]),
    ("extras_above_total", &[]),
    ("correction_expired", &[]),
    ("too_many_corrections", &[]),
];

/// Every code that the staff page, the poster and the sticker translate, with the names of its arguments.
#[must_use]
pub fn codes() -> Vec<(&'static str, &'static [&'static str])> {
    let own = [
        StaffRefusal::CODES,
        DeskRefusal::CODES,
        DeskRemark::CODES,
        BookingAlert::CODES,
        Objection::CODES,
        DESK_CODES,
        StaffWarning::CODES,
        MemberDescription::CODES,
        Action::CODES,
        Actor::CODES,
        AuditDetail::CODES,
        PrintedText::CODES,
    ];
    let shared = [OfficeRefusal::Busy, OfficeRefusal::Failed].map(|refusal| refusal.message().code);
    let shared = OfficeRefusal::CODES.iter().filter(|(code, _)| shared.iter().any(|known| known == code));
    own.into_iter().flatten().chain(shared).copied().collect()
}

messages! {
    /// Why the office refuses what a clerk asks.
    pub(crate) enum StaffRefusal {
        SignInNeeded = "sign_in_needed" =>
            "sign in with a link of `hailmesh coop clerk link NAME`, or the token of `hailmesh coop staff`",
        WrongLink = "wrong_sign_in_link" =>
            "This link is wrong, has been used, or is more than a day old. Ask for a new one.",
        NoApplication = "no_application" =>
            "no application waits with this code: compare it with the driver's screen",
        ApplicationOutdated = "application_outdated" => "the profile does not allow this application",
        NoMember { serial: Option<u32> } = "no_member" =>
            serial.map_or_else(|| "no member has this key".to_owned(), |it| format!("no member has the serial {it}")),
        NoComplaint { id: String } = "no_complaint" => format!("there is no complaint {id}"),
        PaperMissing { field: &'static str } = "paper_missing" =>
            format!("{field}: a new or revoked member needs one"),
        PaperEnded { field: &'static str, day: String } = "paper_ended" =>
            format!("{field}: {day} has passed; expected today or later"),
        PaperTooLong { field: &'static str, day: String, years: u16 } = "paper_too_long" =>
            format!("{field}: {day} is too far ahead; expected a day within {years} years"),
        BadDay { field: &'static str } = "bad_day" => format!("{field}: expected a day as YYYY-MM-DD"),
        BadPhoto = "bad_photo" => "photo: this JPEG file cannot be read",
        BadReason { max: usize } = "bad_reason" => format!("reason: expected at most {max} characters"),
        NothingToRenew = "nothing_to_renew" =>
            "expected the end of the licence, the end of the insurance, or a photograph",
        MemberRevoked { serial: u32 } = "member_revoked" =>
            format!("member {serial} is revoked: the driver must enrol again, and be approved"),
        MemberErased { serial: u32 } = "member_erased" => format!("member {serial} is revoked and erased already"),
        MemberNotRevoked { serial: u32 } = "member_not_revoked" =>
            format!("member {serial} is not revoked: revoke it first"),
        RevocationsFull = "revocations_full" => format!(
            "{REVOKED_MAX} serials were revoked within seven days, and the list holds no more: \
             `hailmesh coop sign --new-issuer` makes room"
        ),
    }
}

messages! {
    /// Why the desk refuses a clerk.
    pub(crate) enum DeskRefusal {
        Failed { why: String } = "desk_failed" => format!("the desk could not do this: {why}"),
        FeeRisen = "cancel_fee_risen" => "cancelling costs more by now: tell the caller, and cancel again",
        EditedMeanwhile = "edited_meanwhile" =>
            "another clerk has just changed the same detail, so nothing is saved: look at the booking, and edit it again",
        RideLost = "desk_ride_lost" =>
            "the desk was restored without this ride, so it cannot correct it, and knows no later sum or payment: settle \
             it with the driver and the passenger directly",
        ZoneMisfit { zone: String } = "desk_zone_misfit" => format!(
            "the time zone {zone} does not fit the map, so the desk refuses times of day and bookings from the app: set \
             time_zone in coop.toml to the town's zone"
        ),
        BadPhone = "caller_phone" => "this number cannot be dialled: correct it, or leave it out",
        BadTime = "pickup_time" =>
            r#"expected 05:00, 1730, "tomorrow 05:00", "2027-03-28 05:00", 2027-03-28T05:00+01:00 or +45m"#,
    }
}

messages! {
    /// What a clerk should know of a booking while its caller is on the line.
    pub(crate) enum DeskRemark {
        Duplicate { booking: String } = "remark_duplicate" =>
            format!("this number has another open booking near that time: {booking}"),
        SameTime { count: usize } = "remark_same_time" =>
            format!("other open bookings within 15 minutes of that time: {count}"),
        PhoneDoubtful = "remark_phone" => "this does not look like a whole phone number: read it back",
        ManySeats = "remark_seats" => "few vehicles have so many seats: count on a car only once a member has promised",
        DriverUntold = "remark_driver_untold" => "the driver has not heard of the cancellation yet, and may still come",
    }
}

messages! {
    /// Why the desk refuses a driver.
    pub(crate) enum MemberRefusal {
        NotAMember = "not_a_member" => "only members with valid papers see bookings",
    }
}

messages! {
    /// What staff must know before they act.
    pub(crate) enum StaffWarning {
        Restored { backup_utc: String } = "office_restored" => format!(
            "This office was restored from a backup of {backup_utc} UTC, and knows nothing of later credentials and \
             revocations. Revoked drivers may get rides until you repeat those revocations, bring the root key, and \
             run `hailmesh coop sign --new-issuer`."
        ),
        Clock { by_ms: u64, is_ahead: bool } = "office_clock" => format!(
            "The clock of the co-op's machine is {} {} the drivers' clocks. Until it is set, drivers get no new \
             credentials, riders may find no car, and revocations may reach riders late.",
            span(*by_ms),
            if *is_ahead { "ahead of" } else { "behind" }
        ),
        OutdatedZone { zone: String } = "outdated_zone" => format!(
            "The clock rules of {zone} have changed since the prices were signed, so periods begin at the wrong hour. \
             Bring the root key, and run `hailmesh coop sign`."
        ),
        RevokedPhone { member: MemberDescription, has_reason: bool, reason: String } = "revoked_phone" =>
            format!("This phone was revoked as {member}.{}", reason_sentence(*has_reason, reason)),
        RevokedLicence { member: MemberDescription, has_reason: bool, reason: String } = "revoked_licence" =>
            format!("This licence was revoked as {member}.{}", reason_sentence(*has_reason, reason)),
        HasBookings { bookings: String } = "has_bookings" => format!(
            "This driver has bookings: {bookings}. The desk replaces the car unless the passenger is on board. Call \
             the passengers."
        ),
        RevokedCar { plate: String } = "revoked_car" =>
            format!("The driver of {plate} is revoked. Tell the passenger not to get into that car."),
        DriverUnreached { name: String, serial: u32 } = "driver_unreached" => format!(
            "The restored desk cannot reach this ride, so the driver hears of no change or cancellation. Call {name}, \
             member {serial}."
        ),
        ChangesMember { member: MemberDescription } = "changes_member" =>
            format!("This phone belongs to {member}. Approving replaces those details."),
        SameLicence { member: MemberDescription } = "same_licence" => format!(
            "A member has the same licence number: {member}. If this is a new phone, revoke that member, or the old \
             phone can still take rides."
        ),
        SamePlate { member: MemberDescription } = "same_plate" =>
            format!("This plate is taken by {member}. Approve only if the two share the vehicle."),
        LicenceStillDrives { member: MemberDescription } = "licence_still_drives" =>
            format!("This licence number also belongs to {member}, who still gets rides."),
    }
}

messages! {
    /// A member in a warning.
    pub(crate) enum MemberDescription {
        Named { serial: u32, name: String, plate: String } = "named_member" =>
            format!("member {serial}, \"{name}\", plate \"{plate}\""),
        Erased { serial: u32 } = "erased_member" => format!("member {serial}, whose details are erased"),
    }
}

messages! {
    /// What an entry of the audit log records. The store holds the code.
    pub(crate) enum Action {
        Approved = "approved" => "Approved",
        Declined = "declined" => "Declined",
        Renewed = "renewed" => "Renewed",
        Revoked = "revoked" => "Revoked",
        Erased = "erased" => "Erased",
        ClosedComplaint = "closed_complaint" => "Closed complaint",
        Booked = "booked" => "Booked",
        EditedBooking = "edited_booking" => "Edited booking",
        RequotedBooking = "requoted_booking" => "Requoted booking",
        CancelledBooking = "cancelled_booking" => "Cancelled booking",
        AcknowledgedBooking = "acknowledged_booking" => "Acknowledged booking",
        ErasedBooking = "erased_booking" => "Erased booking",
        AcceptedBill = "accepted_bill" => "Accepted bill",
        DeclinedBill = "declined_bill" => "Declined bill",
        ProposedCorrection = "proposed_correction" => "Proposed correction",
        AcceptedCorrection = "accepted_correction" => "Accepted correction",
        DeclinedCorrection = "declined_correction" => "Declined correction",
        WithdrewCorrection = "withdrew_correction" => "Withdrew correction",
        WroteToDriver = "wrote_to_driver" => "Wrote to driver",
        ChangedDestination = "changed_destination" => "Changed destination",
        SignedProfile = "signed_profile" => "Signed profile",
        ReplacedToken = "replaced_token" => "Replaced token",
        MadeLink = "made_link" => "Made link",
        SignedIn = "signed_in" => "Signed in",
        SignedOut = "signed_out" => "Signed out",
        WrongSignIn = "wrong_sign_in" => "Wrong sign in",
    }
}

messages! {
    /// Who has acted.
    pub(crate) enum Actor {
        Clerk { name: String } = "by_clerk" => format!("clerk {name}"),
        Terminal { account: String } = "by_terminal" => format!("terminal {account}").trim_end(),
        Token = "by_token" => "token",
        Program = "by_program" => "program",
        Stranger = "by_stranger" => "stranger",
        Other { name: String } = "by_other" => name,
    }
}

messages! {
    /// The detail of an entry of the audit log. The store holds it, so codes and arguments never change.
    pub(crate) enum AuditDetail {
        Approval { plate: String, licence_ends: String, insurance_ends: String } = "audit_approval" =>
            format!("plate {plate}, licence until {licence_ends}, insurance until {insurance_ends}"),
        ApprovalDespite { approval: Message, warnings: Vec<AuditDetail> } = "audit_approval_despite" => {
            let kinds: Vec<_> = warnings.iter().map(ToString::to_string).collect();
            format!("{approval}; warned of: {}", kinds.join(", "))
        },
        Warning { kind: &'static str } = "audit_warning" => kind.replace('_', " "),
        Renewal { licence_ends: String, insurance_ends: String, has_photo: bool } = "audit_renewal" => format!(
            "licence until {licence_ends}, insurance until {insurance_ends}{}",
            if *has_photo { ", new photograph" } else { "" }
        ),
        Reason { reason: String } = "audit_reason" => reason,
        UnknownSerial = "audit_unknown_serial" => "no member has this serial",
        Application { code: String } = "audit_application" => format!("application {code}"),
        Complaint { id: String } = "audit_complaint" => format!("complaint {id}"),
        Booking { booking: String } = "audit_booking" => format!("booking {booking}"),
        BookingSum { booking: String, sum: Money } = "audit_booking_sum" => format!("booking {booking}, {sum}"),
        BookingFee { booking: String, sum: Money } = "audit_booking_fee" =>
            format!("booking {booking}, {sum} without a ride"),
        BookingEdit { booking: String, changes: Vec<AuditDetail> } = "audit_booking_edit" => {
            let changes: Vec<_> = changes.iter().map(ToString::to_string).collect();
            format!("booking {booking}: {}", changes.join(", "))
        },
        PickupTime { before: String, after: String } = "audit_pickup_time" => format!("time from {before} to {after}"),
        OrderPart { part: &'static str } = "audit_order_part" => part,
        Profile { number: u64, has_new_issuer: bool } = "audit_profile" =>
            format!("number {number}{}", if *has_new_issuer { ", with a new issuer" } else { "" }),
        Link { clerk: String } = "audit_link" => format!("for {clerk}"),
        AllSessions { clerk: String } = "audit_all_sessions" => format!("all sessions of {clerk}"),
        AllClerks = "audit_all_clerks" => "all clerks are signed out",
        FirstAddress { address: String } = "audit_first_address" => format!("the first from {address}"),
    }
}

messages! {
    /// What poster and sticker say, in all languages at once.
    pub(crate) enum PrintedText {
        Heading = "poster_heading" => "Scan to ride",
        Body = "poster_body" => "Nothing to install. See the price, the driver and the plate before you get in.",
        Complaints = "poster_complaints" => "Complaints",
    }
}

fn span(ms: u64) -> String {
    match ms.saturating_add(30_000) / 60_000 {
        minutes @ ..120 => format!("{minutes} minutes"),
        minutes @ ..2_880 => format!("{} hours", (minutes + 30) / 60),
        minutes => format!("{} days", (minutes + 720) / 1_440),
    }
}

fn reason_sentence(has_reason: bool, reason: &str) -> String {
    if has_reason { format!(" Reason: \"{reason}\"") } else { String::new() }
}
