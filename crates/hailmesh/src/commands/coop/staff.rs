//! `hailmesh coop staff`, `clerk` and `audit`.

use hailmesh_office::{AuditEntry, Office, Page, Session, now};
use serde_json::json;

use super::members::{listed, local};
use crate::cli::coop::{AuditArgs, ClerkAction};
use crate::exit::Failure;
use crate::output::{Output, theirs};

/// Whom the audit log names for a command: the account, or the one that has used `sudo`.
pub(super) fn actor() -> String {
    let account = |name: &str| std::env::var(name).ok().filter(|account| !account.is_empty());
    let account = ["SUDO_USER", "USER", "USERNAME"].into_iter().find_map(account);
    account.map_or_else(|| "terminal".to_owned(), |account| format!("terminal {account}"))
}

pub(super) async fn token(office: &Office, is_new: bool, out: Output) -> Result<(), Failure> {
    let token = if is_new { office.replace_staff_token().await? } else { office.staff_token().await? };
    let link = format!("{}/staff#token={token}", office.profile().url);
    if out.json {
        return out.document(&json!({ "link": link, "token": token }));
    }
    out.line(link)?;
    out.remark(if is_new {
        "the earlier token no longer works, and all clerks are signed out"
    } else {
        "the token at its end is for programs, and can approve and revoke drivers; `--new` replaces it"
    });
    out.remark("a clerk signs in with a link of their own: hailmesh coop clerk link NAME");
    Ok(())
}

pub(super) async fn clerk(office: &Office, action: ClerkAction, out: Output) -> Result<(), Failure> {
    match action {
        ClerkAction::Link { name } => {
            let link = office.sign_in_link(now(), &name).await?;
            if out.json {
                return out.document(&json!({ "link": link }));
            }
            out.line(link)?;
            out.remark("this link signs one browser in, once and within a day: give it to that clerk alone");
            Ok(())
        }
        ClerkAction::List => sessions(&office.sessions(now()).await?, out),
        ClerkAction::SignOut { name } => {
            let ended = office.sign_out(now(), &name).await?;
            if out.json {
                return out.document(&json!({ "ended": ended }));
            }
            out.line(format!("{} is signed out everywhere", theirs(&name)))
        }
    }
}

fn sessions(sessions: &[Session], out: Output) -> Result<(), Failure> {
    if out.json {
        return out.document(&json!({ "sessions": sessions }));
    }
    if sessions.is_empty() {
        out.remark("next: hailmesh coop clerk link NAME");
        return out.line("no clerk is signed in");
    }
    let row = |session: &Session| {
        let since = session.signed_in_at.map_or_else(|| "link not used yet".to_owned(), local);
        vec![theirs(&session.clerk), since, local(session.until)]
    };
    out.table(&["CLERK", "SIGNED IN", "UNTIL"], sessions.iter().map(row).collect())
}

pub(super) async fn audit(office: &Office, args: &AuditArgs, out: Output) -> Result<(), Failure> {
    let member = match &args.member {
        Some(name) => Some(office.find(name).await.map_err(listed)?.identity),
        None => None,
    };
    let page = office.audit_log(member.as_ref(), args.list.page).await?;
    if out.json {
        return out.document(&page);
    }
    if page.items.is_empty() {
        return out.line("the audit log has no entry");
    }
    let row = |entry: &AuditEntry| {
        let times = if entry.count > 1 { format!(", {} times", entry.count) } else { String::new() };
        vec![
            local(entry.at),
            entry.actor.clone(),
            entry.action.replace('_', " ") + &times,
            entry.serial.map_or_default(|serial| serial.to_string()),
            entry.name.as_deref().map_or_default(theirs),
            theirs(&entry.detail),
        ]
    };
    out.table(&["WHEN", "WHO", "WHAT", "SERIAL", "MEMBER", "DETAIL"], page.items.iter().map(row).collect())?;
    name_next_page(&page, out);
    Ok(())
}

pub(super) fn name_next_page<T>(page: &Page<T>, out: Output) {
    if page.page < page.pages {
        out.remark(format!("page {} of {}; older ones: --page {}", page.page, page.pages, page.page + 1));
    }
}
