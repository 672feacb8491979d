//! The small files of a home, which must all be readable before its node starts.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_coop::Base64;
use hailmesh_node::Multiaddr;
use hailmesh_types::Hash;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::account::{HeadingFile, SavedPreferences, ShiftStart};
use crate::coop::complaints::FiledComplaint;
use crate::coop::membership::MembershipState;
use crate::desk::Records;
use crate::desk::rides::RideCopy;
use crate::storage::{Document, Storage};
use crate::user::choices::ChosenDriver;
use crate::user::details::UserDetails;
use crate::user::driver_card::PayeeCard;
use crate::user::online_time::OnlinePeriod;
use crate::user::shift::ShiftFile;

type Check = fn(&Document) -> Result<(), String>;

const DOCUMENTS: [(&str, Check); 16] = [
    ("me.json", holds::<UserDetails>),
    ("payee.json", holds::<PayeeCard>),
    ("hours.json", holds::<Vec<OnlinePeriod>>),
    ("preferences.json", holds::<SavedPreferences>),
    ("start.json", holds::<ShiftStart>),
    ("shift.json", holds::<ShiftFile>),
    ("heading.json", holds::<HeadingFile>),
    ("drivers.json", holds::<Vec<ChosenDriver>>),
    ("revocations.json", holds::<Vec<Base64>>),
    ("member.json", holds::<MembershipState>),
    ("complaints.json", holds::<Vec<FiledComplaint>>),
    ("bookings.json", holds::<BTreeMap<String, Records>>),
    ("booked-rides.json", holds::<BTreeMap<String, RideCopy>>),
    ("sessions.json", holds::<BTreeMap<String, IgnoredAny>>),
    ("host-mark", |file| is_whole(file, |bytes| bytes.len() == size_of::<Hash>())),
    ("ports", |file| is_whole(file, lists_addresses)),
];

fn is_whole(file: &Document, check: impl Fn(&[u8]) -> bool) -> Result<(), String> {
    if file.bytes()?.is_none_or(|bytes| check(&bytes)) {
        Ok(())
    } else {
        Err(file.explain("damaged; remove it"))
    }
}

fn lists_addresses(bytes: &[u8]) -> bool {
    str::from_utf8(bytes).is_ok_and(|text| text.lines().all(|line| line.parse::<Multiaddr>().is_ok()))
}

fn holds<T: DeserializeOwned>(document: &Document) -> Result<(), String> {
    document.read_whole::<T>().map(drop)
}

/// Reads every document. A node that ran without one would act against its user's choices, and then overwrite them.
///
/// # Errors
/// Names the first document that is damaged or unreadable, and the remedy.
pub fn check_documents(storage: &Arc<dyn Storage>) -> Result<(), String> {
    DOCUMENTS.iter().try_for_each(|(name, check)| check(&Document::new(Some(Arc::clone(storage)), name)))
}
