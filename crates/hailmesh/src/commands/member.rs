//! `hailmesh enrol` and `hailmesh member`.

use std::time::Duration;

use hailmesh_api::schemas::{CoopJson, EnrolmentJson, FaresJson, MemberJson, Money};
use hailmesh_coop::MemberState;
use serde_json::json;

use super::links::drawn;
use crate::cli::member::{EnrolArgs, MemberArgs};
use crate::client::{self, Client, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

/// How often `enrol --wait` looks at the node.
const ENROLMENT_POLL_INTERVAL: Duration = Duration::from_millis(500);

async fn coop_of(node: &Client) -> Result<CoopJson, Failure> {
    node.get("/v1/coop")
        .await
        .map_err(|failure| failure.hint("`hailmesh join LINK` joins one; then start the node again"))
}

pub(super) async fn enrol(homes: &Homes, args: EnrolArgs, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Driver, out).await?;
    coop_of(&node).await?;
    let EnrolArgs { name, licence, plate, model, colour, class, wait } = args;
    let body =
        EnrolmentJson { name, licence, class: class.map(|class| class.to_string()), plate, model, colour };
    let mut coop: CoopJson = node.post("/v1/coop/enrolment", &body).await?;
    let mut shown = None;
    while let Some(application) = coop.member.as_ref().and_then(|it| it.application.clone()).filter(|_| wait)
    {
        if let Some(code) = application.code.filter(|code| shown.as_ref() != Some(code)) {
            out.remark(format!("show the clerk your papers and the code {code}"));
            shown = Some(code);
        }
        tokio::time::sleep(ENROLMENT_POLL_INTERVAL).await;
        coop = coop_of(&node).await?;
    }
    print(&coop, out)?;
    let is_decided = |member: &MemberJson| member.application.is_none();
    let is_declined = coop
        .member
        .is_some_and(|it| is_decided(&it) && (it.state() != Some(MemberState::Member) || it.declined));
    Ok(if is_declined { Exit::Failed } else { Exit::Ok })
}

pub(super) async fn show(homes: &Homes, args: &MemberArgs, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Driver, out).await?;
    let mut coop = coop_of(&node).await?;
    if args.refresh {
        coop = node.post("/v1/coop/refresh", &json!({})).await?;
    }
    print(&coop, out).map(|()| Exit::Ok)
}

fn band(fares: &FaresJson, currency: &str) -> String {
    let sum = |minor: u32| output::money(&Money { amount: minor.into(), currency: currency.to_owned() });
    let (least, most) = (&fares.least, &fares.most);
    let prices = [
        ("base", least.base, most.base),
        ("km", least.per_km, most.per_km),
        ("min", least.per_min, most.per_min),
        ("minimum", least.minimum, most.minimum),
    ];
    let prices = prices.map(|(name, least, most)| format!("{name} {} to {}", sum(least), sum(most)));
    format!("{}: {}", fares.class, prices.join(", "))
}

fn print(coop: &CoopJson, out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(coop);
    }
    let mut lines = vec![("co-op", output::theirs(&coop.name)), ("link", coop.link.clone())];
    lines.extend(coop.fares.iter().map(|fares| ("fare band", band(fares, &coop.currency))));
    let mut add = |name, value: Option<String>| lines.extend(value.map(|value| (name, value)));
    add("emergency", coop.emergency_number.clone());
    add("complaints", coop.complaint_number.clone());
    add("problem", coop.problem.as_ref().map(|problem| problem.text.clone()));
    let Some(member) = &coop.member else { return output::fields(out, lines) };
    let day = |time: &String| time.chars().take(10).collect::<String>();
    let status = if member.state() == Some(MemberState::Stranger) { "not a member" } else { &member.state };
    add("status", Some(status.to_owned()));
    add("reason", member.reason.as_deref().map(output::theirs));
    add("name", member.name.as_deref().map(output::theirs));
    add("vehicle", member.vehicle.as_ref().map(|it| format!("{}, {}", output::theirs(&it.plate), it.class)));
    add("credential", member.credential_until.as_ref().map(|until| format!("until {}", day(until))));
    let warning = if member.ends_soon { ": show the clerk new ones soon" } else { "" };
    add("papers", member.papers_end.as_ref().map(|end| format!("until {}{warning}", day(end))));
    add("no rides", member.flaw.as_ref().map(|flaw| flaw.text.clone()));
    add("sticker", member.sticker.as_ref().map(|sticker| sticker.link.clone()));
    add("code", member.application.as_ref().and_then(|application| application.code.clone()));
    output::fields(out, lines)?;
    match (&member.application, &member.sticker) {
        (Some(waiting), _) if waiting.code.is_some() => {
            out.remark("next: show the clerk your papers and this code")
        }
        (Some(_), _) => {
            out.remark("your node sends the application when it can; `hailmesh member` shows its code")
        }
        (None, Some(sticker)) => out.picture(&drawn(&sticker.qr)),
        (None, None) if member.state() == Some(MemberState::Stranger) => {
            out.remark("next: hailmesh enrol --name NAME --licence NUMBER --plate PLATE");
        }
        (None, None) => {}
    }
    Ok(())
}
