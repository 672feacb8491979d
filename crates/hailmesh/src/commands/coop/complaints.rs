//! `hailmesh coop complaints` and `closed-complaints`.

use hailmesh_office::{Filed, Office, Overview, now};
use serde_json::json;

use super::members::local;
use super::staff::name_next_page;
use crate::exit::Failure;
use crate::output::{self, Output, theirs};

pub(super) async fn list(office: &Office, out: Output) -> Result<(), Failure> {
    let Overview { complaints, members, .. } = office.overview(now()).await?;
    let flooded = members.iter().filter(|member| member.refused_complaints > 0);
    if out.json {
        let refused: Vec<_> =
            flooded.map(|it| json!({ "member": it.serial, "count": it.refused_complaints })).collect();
        return out.document(&json!({ "complaints": complaints, "refused": refused }));
    }
    let open: Vec<_> = complaints.iter().rev().filter(|complaint| !complaint.closed).collect();
    for complaint in &open {
        let member = members.iter().find(|member| member.serial == complaint.member);
        print(complaint, member.map(|member| member.vehicle.plate.as_str()), out)?;
    }
    for member in flooded {
        out.line(format!(
            "complaints about member {} were refused {} times for lack of room: close some, and riders' apps send \
             theirs again",
            member.serial, member.refused_complaints
        ))?;
    }
    if open.is_empty() {
        return out.line("no complaint is open");
    }
    out.remark("next: hailmesh coop complaints --close ID");
    Ok(())
}

pub(super) async fn closed(office: &Office, page: u32, out: Output) -> Result<(), Failure> {
    let page = office.complaints(true, page).await?;
    if out.json {
        return out.document(&page);
    }
    if page.items.is_empty() {
        return out.line("no complaint is closed");
    }
    page.items.iter().try_for_each(|complaint| print(complaint, None, out))?;
    name_next_page(&page, out);
    Ok(())
}

fn print(complaint: &Filed, plate: Option<&str>, out: Output) -> Result<(), Failure> {
    let who = [complaint.member.to_string(), theirs(&complaint.name), plate.map_or_default(theirs)];
    let who: Vec<_> = who.into_iter().filter(|part| !part.is_empty()).collect();
    let total = complaint.total.as_deref().unwrap_or("no final fare");
    let corrected = if complaint.corrected { ", corrected" } else { "" };
    let balance = complaint.balance.in_words(None).map_or_default(|words| format!(", {words}"));
    let fields = vec![
        ("complaint", format!("{}, of {}", complaint.id, local(complaint.at))),
        ("member", who.join(", ")),
        ("ride", format!("{}, {}, {total}{corrected}{balance}", complaint.ride, local(complaint.ride_at))),
        ("sent by", if complaint.signed { "the rider" } else { "someone with the receipt" }.to_owned()),
        ("text", theirs(&complaint.text)),
        ("contact", theirs(&complaint.contact)),
    ];
    output::fields(out, fields)?;
    out.line("")
}

pub(super) async fn close(office: &Office, id: u32, out: Output) -> Result<(), Failure> {
    office.settle_complaint(id.into()).await?;
    if out.json {
        out.document(&json!({ "closed": id }))
    } else {
        out.line(format!("complaint {id} is closed"))
    }
}
