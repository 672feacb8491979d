//! `hailmesh coop members`, `approve`, `decline`, `renew`, `revoke` and `erase`.

use hailmesh_coop::{MemberState, Vehicle};
use hailmesh_node::home::read_within;
use hailmesh_office::{
    Member, Office, OfficeError, Overview, PHOTO_FILE_LIMIT, Papers, Photo, Waiting, Warning, now,
};
use serde_json::json;

use crate::cli::coop::PapersArgs;
use crate::exit::Failure;
use crate::output::{self, Output, one_line, theirs};

pub(super) async fn list(office: &Office, out: Output) -> Result<(), Failure> {
    let Overview { waiting, members, warnings, .. } = office.overview(now()).await?;
    if out.json {
        return out.document(&json!({ "waiting": waiting, "members": members, "warnings": warnings }));
    }
    if waiting.is_empty() {
        out.line("no application waits")?;
    } else {
        let columns = ["CODE", "CAME", "NAME", "LICENCE", "CLASS", "VEHICLE", "NOTE"];
        out.table(&columns, waiting.iter().map(waiting_row).collect())?;
        for application in &waiting {
            for warning in &application.warnings {
                out.line(format!("{}: {}", application.code, one_line(&warning.text)))?;
            }
        }
    }
    if members.is_empty() {
        out.line("no members yet")?;
    } else {
        out.line("")?;
        let columns =
            ["SERIAL", "STATE", "NAME", "CLASS", "PLATE", "LICENCE ENDS", "INSURANCE ENDS", "COMPLAINTS"];
        out.table(&columns, members.iter().map(member_row).collect())?;
    }
    warn(&warnings);
    if !waiting.is_empty() {
        out.remark(
            "next: hailmesh coop approve CODE --photo FILE.jpg --licence-ends DATE --insurance-ends DATE",
        );
    }
    Ok(())
}

fn waiting_row(application: &Waiting) -> Vec<String> {
    let notes: Vec<_> = application.warnings.iter().map(|warning| warning.kind.replace('_', " ")).collect();
    vec![
        application.code.clone(),
        local(application.at),
        theirs(&application.name),
        theirs(&application.licence),
        application.vehicle.class.to_string(),
        vehicle(&application.vehicle),
        notes.join("; "),
    ]
}

fn member_row(member: &Member) -> Vec<String> {
    let complaints = match (member.open_complaints, member.refused_complaints) {
        (0, 0) => String::new(),
        (open, 0) => format!("{open} open"),
        (open, refused) => format!("{open} open, {refused} refused"),
    };
    let day = |day: jiff::civil::Date| if member.erased { String::new() } else { day.to_string() };
    vec![
        member.serial.to_string(),
        state(member).to_owned(),
        if member.erased { "(erased)".to_owned() } else { theirs(&member.name) },
        member.vehicle.class.to_string(),
        theirs(&member.vehicle.plate),
        day(member.licence_ends),
        day(member.insurance_ends),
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
    let member =
        office.approve_application(now(), code, papers(args)?).await.map_err(|error| match error {
            OfficeError::Invalid(_) if !is_whole => Failure::from(error)
                .hint("a new or revoked member needs --photo, --licence-ends and --insurance-ends"),
            _ => listed(error),
        })?;
    print(&member, out)?;
    warn(&member.warnings);
    if !member.warnings.is_empty() {
        out.remark(format!("to take the approval back: hailmesh coop revoke {}", member.serial));
    }
    Ok(())
}

pub(super) async fn decline(office: &Office, code: &str, out: Output) -> Result<(), Failure> {
    office.decline_application(now(), code).await.map_err(listed)?;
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
    print(&office.renew_member(now(), serial, papers(args)?).await?, out)
}

pub(super) async fn revoke(
    office: &Office,
    name: &str,
    is_unknown: bool,
    reason: &str,
    out: Output,
) -> Result<(), Failure> {
    let member = match (office.find(name).await, name.trim().parse::<u32>()) {
        (Err(OfficeError::Unknown(_)), Ok(serial)) if is_unknown => {
            return revoke_unknown(office, serial, out).await;
        }
        (Err(error @ OfficeError::Unknown(_)), Ok(_)) if office.is_restored().await? => {
            let hint = "`hailmesh coop members` lists them; if that serial was given after the backup, add --unknown";
            return Err(Failure::failed(error).hint(hint));
        }
        (found, _) => office.revoke_member(now(), found.map_err(listed)?.serial, reason).await?,
    };
    print(&member, out)?;
    warn(&member.warnings);
    out.remark(if member.warnings.iter().any(Warning::is_of_office) {
        "the revocation is stored, but may not stop the driver until that is put right"
    } else {
        "riders learn of it while `hailmesh coop serve` runs"
    });
    Ok(())
}

async fn revoke_unknown(office: &Office, serial: u32, out: Output) -> Result<(), Failure> {
    office.revoke_unknown(now(), serial).await?;
    let warnings = office.warnings(now()).await?;
    if out.json {
        out.document(
            &json!({ "serial": serial, "state": "revoked", "unknown": true, "warnings": warnings }),
        )?;
    } else {
        out.line(format!("serial {serial} is on the list of revoked serials"))?;
    }
    warn(&warnings);
    Ok(())
}

pub(super) async fn erase(office: &Office, name: &str, out: Output) -> Result<(), Failure> {
    let serial = office.find_revoked(name).await.map_err(listed)?.serial;
    let member = office.erase_member(now(), serial).await?;
    if out.json {
        return out.document(&member);
    }
    out.line(format!("the personal details of member {serial} are erased; it stays revoked"))?;
    if member.open_complaints > 0 {
        out.remark("open complaints about it stay until they are closed");
    }
    out.remark("earlier backups still hold the details");
    Ok(())
}

/// Also with `--quiet`.
fn warn(warnings: &[Warning]) {
    for warning in warnings {
        output::say(format!("warning: {}", one_line(&warning.text)));
        if warning.kind == "restored" {
            output::say(
                "hint: once the revocations are repeated, add --revocations-repeated to that command",
            );
        }
    }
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

pub(super) fn listed(error: OfficeError) -> Failure {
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
        ("reason", member.reason.as_deref().map_or_default(theirs)),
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
