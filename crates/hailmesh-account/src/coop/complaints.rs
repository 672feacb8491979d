//! A rider's complaints, kept in `complaints.json` until the office has them (P28.6).

use std::collections::BTreeSet;

use hailmesh_coop::{Base64, COMPLAINT_PROOF_PATH, COMPLAINTS_PATH, Complaint, RideProof, SignedComplaint};
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::{Action, Response, RideId};
use hailmesh_node::{NodeError, NodeHandle};
use hailmesh_types::Duration;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use super::Coop;
use super::office::SyncError;
use crate::clock::now;
use crate::error::{AccountRefusal, Error};

/// Maximum number of pending complaints, and of remembered ones.
const WAITING_COMPLAINTS_MAX: usize = 32;
const COMPLAINTS_MAX: usize = 256;
/// For so long after its start a ride's account can change.
const SETTLING_TIME: Duration = Duration::from_hours(8 * 24);

/// What has become of a complaint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ComplaintStatus {
    /// The office does not have it yet.
    Waiting,
    /// The office has taken it.
    Sent,
    /// The office has refused it.
    Refused,
}

impl ComplaintStatus {
    /// Its stable name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Sent => "sent",
            Self::Refused => "refused",
        }
    }
}

/// A complaint. Its receipt stays in the journal, and its words go once the office has answered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FiledComplaint {
    ride: String,
    #[serde(rename = "fate")]
    status: ComplaintStatus,
    words: Option<Complaint>,
}

impl Coop {
    /// Keeps a complaint for the next sync.
    ///
    /// # Errors
    /// When a text is not allowed, too many wait, or it is not stored.
    pub fn complain(&self, ride: RideId, text: String, contact: String) -> Result<(), Error> {
        let words =
            Complaint { receipt: Base64::default(), text, contact }.checked().map_err(Error::BadValue)?;
        let filed =
            FiledComplaint { ride: ride.to_string(), status: ComplaintStatus::Waiting, words: Some(words) };
        let changed = self.complaints.change(|all| {
            if all.contains(&filed) {
                return Ok(());
            }
            if all.iter().filter(|complaint| complaint.status == ComplaintStatus::Waiting).count()
                >= WAITING_COMPLAINTS_MAX
            {
                return Err(Error::WrongState(AccountRefusal::TooManyComplaints.into()));
            }
            if let Some(oldest) = all
                .iter()
                .position(|complaint| complaint.status != ComplaintStatus::Waiting)
                .filter(|_| all.len() >= COMPLAINTS_MAX)
            {
                all.remove(oldest);
            }
            all.push(filed);
            Ok(())
        });
        changed.map(drop)
    }

    /// What has become of the last complaint about a ride.
    ///
    /// # Errors
    /// When the document is damaged.
    pub fn complaint_status(&self, ride: RideId) -> Result<Option<ComplaintStatus>, Error> {
        Ok(self
            .complaints
            .get()?
            .iter()
            .rfind(|complaint| complaint.ride == ride.to_string())
            .map(|complaint| complaint.status))
    }

    /// Sends the complaints that wait. One that the office cannot take yet holds up no other.
    pub(crate) async fn send_complaints<Sent: Future<Output = Result<(), SyncError>>>(
        &self,
        send: impl Fn(RideId, Complaint) -> Sent,
    ) -> Result<(), SyncError> {
        let mut outcome = Ok(());
        for filed in self.complaints.get()? {
            let (Some(words), Ok(ride)) = (filed.words.clone(), filed.ride.parse()) else { continue };
            let status = match send(ride, words).await {
                Ok(()) => ComplaintStatus::Sent,
                Err(SyncError::Refused(_)) => ComplaintStatus::Refused,
                Err(failure) => {
                    outcome = Err(failure);
                    continue;
                }
            };
            self.complaints.change(|all| {
                all.iter_mut()
                    .filter(|complaint| **complaint == filed)
                    .for_each(|complaint| (complaint.status, complaint.words) = (status, None));
                Ok(())
            })?;
        }
        outcome
    }

    /// Tells the office how the rides of sent complaints stand now, while that can change. A desk does so for its own.
    pub(crate) async fn update_complaints(&self, node: &NodeHandle) -> Result<(), SyncError> {
        let sent = self.complaints.get()?.into_iter().filter(|filed| filed.status == ComplaintStatus::Sent);
        let is_recent = |ride: &RideId| ride.made().is_some_and(|made| now() < made + SETTLING_TIME);
        for ride in
            sent.filter_map(|filed| filed.ride.parse().ok()).filter(is_recent).collect::<BTreeSet<RideId>>()
        {
            let Some(receipt) = node.receipt(ride).await.map_err(Error::from)? else { continue };
            let proof = RideProof::of_account(receipt, &node.notes(ride).await.map_err(Error::from)?);
            let sent_proofs = || self.sent_proofs.lock();
            if sent_proofs().get(&ride) != Some(&proof) {
                match self.post::<IgnoredAny>(COMPLAINT_PROOF_PATH, &proof).await {
                    Ok(_) | Err(SyncError::Refused(_)) => _ = sent_proofs().insert(ride, proof),
                    Err(failure) => return Err(failure),
                }
                sent_proofs().retain(|ride, _| is_recent(ride));
            }
        }
        Ok(())
    }

    /// Signs and sends a complaint about a ride of the rider's own node.
    pub(crate) async fn send_complaint(
        &self,
        node: &NodeHandle,
        ride: RideId,
        words: Complaint,
    ) -> Result<(), SyncError> {
        let receipt = Base64(node.receipt(ride).await.map_err(Error::from)?.unwrap_or_default());
        let complaint = Complaint { receipt, ..words };
        let sign = Action::SignComplaint { ride, content: complaint.signed_bytes() };
        let signature = match node.execute(sign).await {
            Ok(Response::Signature(signature)) => Some(signature),
            Ok(_) | Err(NodeError::Refused(Refusal::KeyErased)) => None,
            Err(error) => return Err(Error::from(error).into()),
        };
        self.post::<IgnoredAny>(COMPLAINTS_PATH, &SignedComplaint::new(complaint, signature)).await.map(drop)
    }
}
