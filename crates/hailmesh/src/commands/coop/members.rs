//! `hailmesh coop members`, `approve`, `decline`, `renew` and `revoke`.

use hailmesh_coop::{MemberState, Vehicle};
use hailmesh_node::home::read_within;
use hailmesh_office::{Member, Office, OfficeError, Overview, PHOTO_FILE_LIMIT, Papers, Photo, Waiting, now};
use serde_json::json;

use crate::cli::coop::PapersArgs;
use crate::exit::Failure;
use crate::output::{self, Output, theirs};

pub(super) async fn list(office: &Office, out: Output) -> Result<(), Failure> {
    let Overview { waiting, members, .. } = office.overview(now()).await?;
    if out.json {
        return out.document(&json!({ "waiting": waiting, "members": members }));
    }
    if waiting.is_empty() {
        out.line("no application waits")?;
    } else {
        let columns = ["CODE", "CAME", "NAME", "LICENCE", "CLASS", "VEHICLE", "NOTE"];
        out.table(&columns, waiting.iter().map(waiting_row).collect())?;
    }
    if members.is_empty() {
        out.line("no members yet")?;
    } else {
        out.line("")?;
        let columns =
            ["SERIAL", "STATE", "NAME", "CLASS", "PLATE", "LICENCE ENDS", "INSURANCE ENDS", "COMPLAINTS"];
        out.table(&columns, members.iter().map(member_row).collect())?;
    }
    if !waiting.is_empty() {
        out.remark(
            "next: hailmesh coop approve CODE --photo FILE.jpg --licence-ends DATE --insurance-ends DATE",
        );
    }
    Ok(())
}

fn waiting_row(one: &Waiting) -> Vec<String> {
    let changes = one.member.map(|serial| format!("changes member {serial}"));
    let same = one.same_licence.map(|serial| format!("member {serial} has this licence"));
    vec![
        one.code.clone(),
        local(one.at),
        theirs(&one.name),
        theirs(&one.licence),
        one.vehicle.class.to_string(),
        vehicle(&one.vehicle),
        changes.into_iter().chain(same).collect::<Vec<_>>().join("; "),
    ]
}

fn member_row(one: &Member) -> Vec<String> {
    let complaints = match (one.open_complaints, one.refused_complaints) {
        (0, 0) => String::new(),
        (open, 0) => format!("{open} open"),
        (open, refused) => format!("{open} open, {refused} refused"),
    };
    vec![
        one.serial.to_string(),
        state(one).to_owned(),
        theirs(&one.name),
        one.vehicle.class.to_string(),
        theirs(&one.vehicle.plate),
        one.licence_ends.to_string(),
        one.insurance_ends.to_string(),
        complaints,
    ]
}

pub(super) async fn approve(
    office: &Office,
    code: &str,
    args: &PapersArgs,
    out: Output,
) -> Result<(), Failure> {
    let is_whole = args.photo.is_some() && args.licence_ends.is_some() && args.insurance_ends.is_some();
    let member = office.approve(now(), code, papers(args)?).await.map_err(|error| match error {
        OfficeError::Invalid(_) if !is_whole => {
            Failure::from(error).hint("a new member needs --photo, --licence-ends and --insurance-ends")
        }
        _ => listed(error),
    })?;
    print(&member, out)?;
    let others = office.members().await?;
    let is_same = |other: &&Member| other.serial != member.serial && other.has_licence(&member.licence);
    for other in others.iter().filter(is_same).filter(|other| other.state != MemberState::Revoked) {
        let serial = other.serial;
        out.remark(format!(
            "warning: member {serial} has the same licence; if that phone is lost: hailmesh coop revoke {serial}"
        ));
    }
    Ok(())
}

pub(super) async fn decline(office: &Office, code: &str, out: Output) -> Result<(), Failure> {
    office.decline(now(), code).await.map_err(listed)?;
    if out.json {
        out.document(&json!({ "declined": code }))
    } else {
        out.line("the application is declined")
    }
}

pub(super) async fn renew(
    office: &Office,
    name: &str,
    args: &PapersArgs,
    out: Output,
) -> Result<(), Failure> {
    let serial = office.find(name).await.map_err(listed)?.serial;
    print(&office.renew(now(), serial, papers(args)?).await?, out)
}

pub(super) async fn revoke(office: &Office, name: &str, reason: &str, out: Output) -> Result<(), Failure> {
    let serial = office.find(name).await.map_err(listed)?.serial;
    print(&office.revoke(now(), serial, reason).await?, out)?;
    out.remark("riders learn of it while `hailmesh coop serve` runs");
    Ok(())
}

fn papers(args: &PapersArgs) -> Result<Papers, Failure> {
    let read = |path: &std::path::Path| {
        let file = read_within(path, PHOTO_FILE_LIMIT);
        let file = file.map_err(|error| Failure::usage(format!("--photo {}: {error}", path.display())))?;
        Photo::from_jpeg(&file).map_err(|error| Failure::usage(format!("{}: {error}", path.display())))
    };
    let photo = args.photo.as_deref().map(read).transpose()?;
    Ok(Papers { licence_ends: args.licence_ends, insurance_ends: args.insurance_ends, photo })
}

fn listed(error: OfficeError) -> Failure {
    match error {
        OfficeError::Unknown(_) => Failure::from(error).hint("`hailmesh coop members` lists them"),
        _ => error.into(),
    }
}

fn print(member: &Member, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(member);
    }
    let mut fields = vec![
        ("serial", member.serial.to_string()),
        ("state", state(member).to_owned()),
        ("reason", member.reason.as_deref().map(theirs).unwrap_or_default()),
        ("name", theirs(&member.name)),
        ("vehicle", format!("{}, {}", member.vehicle.class, vehicle(&member.vehicle))),
        ("licence", format!("{}, until {}", theirs(&member.licence), member.licence_ends)),
        ("insurance", format!("until {}", member.insurance_ends)),
    ];
    fields.extend((member.state == MemberState::Member).then(|| ("sticker", member.sticker.clone())));
    output::fields(out, fields)
}

const fn state(member: &Member) -> &'static str {
    match member.state {
        MemberState::Member => "member",
        MemberState::Ended => "ended",
        MemberState::Revoked => "revoked",
        MemberState::Stranger => "stranger",
    }
}

fn vehicle(vehicle: &Vehicle) -> String {
    let look = theirs(&format!("{} {}", vehicle.colour, vehicle.model));
    format!("{} {look}", theirs(&vehicle.plate)).trim_end().to_owned()
}

pub(super) fn local(at: jiff::Timestamp) -> String {
    output::moment(at.as_millisecond().unsigned_abs())
}
