//! A rider's complaints, kept in `complaints.json` until the office has them (P28.6).

use hailmesh_coop::{Base64, COMPLAINTS_PATH, Complaint, SignedComplaint};
use hailmesh_node::NodeHandle;
use hailmesh_node::market::RideId;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use super::Coop;
use super::office::Failure;
use crate::http::problem::{Code, Problem};

/// Most complaints that wait, and most that are remembered.
const WAITING_MAX: usize = 32;
const KEPT_MAX: usize = 256;

/// What has become of a complaint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Fate {
    Waiting,
    Sent,
    Refused,
}

impl Fate {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Sent => "sent",
            Self::Refused => "refused",
        }
    }
}

/// A complaint. Its receipt stays in the journal, and its words go once the office has answered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Filed {
    ride: String,
    fate: Fate,
    words: Option<Complaint>,
}

impl Coop {
    /// Keeps a complaint for the next round.
    pub(crate) fn complain(&self, ride: RideId, text: String, contact: String) -> Result<(), Problem> {
        let words = Complaint { receipt: Base64::default(), text, contact }.cleaned();
        let words = words.map_err(|error| Problem::new(Code::BadValue, error.to_string()))?;
        let filed = Filed { ride: ride.to_string(), fate: Fate::Waiting, words: Some(words) };
        let changed = self.complaints.change(|all| {
            if all.contains(&filed) {
                return Ok(());
            }
            if all.iter().filter(|one| one.fate == Fate::Waiting).count() >= WAITING_MAX {
                return Err(Problem::new(Code::WrongState, "too many complaints wait for the co-op"));
            }
            if let Some(oldest) =
                all.iter().position(|one| one.fate != Fate::Waiting).filter(|_| all.len() >= KEPT_MAX)
            {
                all.remove(oldest);
            }
            all.push(filed);
            Ok(())
        });
        changed.map(drop)
    }

    /// What has become of the last complaint about a ride.
    pub(crate) fn fate(&self, ride: RideId) -> Result<Option<Fate>, Problem> {
        Ok(self.complaints.get()?.iter().rfind(|one| one.ride == ride.to_string()).map(|one| one.fate))
    }

    /// Sends those that wait. One that the office cannot take yet holds up no other.
    pub(crate) async fn send_complaints(&self, node: &NodeHandle) -> Result<(), Failure> {
        let mut outcome = Ok(());
        for filed in self.complaints.get()? {
            let (Some(words), Ok(ride)) = (filed.words.clone(), filed.ride.parse()) else { continue };
            let receipt = Base64(node.receipt(ride).await.map_err(Problem::from)?.unwrap_or_default());
            let complaint = Complaint { receipt, ..words };
            let signature =
                node.sign_complaint(ride, complaint.signed_bytes()).await.map_err(Problem::from)?;
            let signed = SignedComplaint::new(complaint, signature);
            let fate = match self.post::<IgnoredAny>(COMPLAINTS_PATH, &signed).await {
                Ok(_) => Fate::Sent,
                Err(Failure::Refused(_)) => Fate::Refused,
                Err(failure) => {
                    outcome = Err(failure);
                    continue;
                }
            };
            self.complaints.change(|all| {
                all.iter_mut()
                    .filter(|one| **one == filed)
                    .for_each(|one| (one.fate, one.words) = (fate, None));
                Ok(())
            })?;
        }
        outcome
    }
}
