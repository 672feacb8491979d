//! A rider's favourite and blocked drivers, kept in `drivers.json` (P27.5).

use hailmesh_node::NodeHandle;
use hailmesh_node::market::coop::{Choices, CoopCommand};
use hailmesh_types::PublicKey;

use crate::http::problem::{Code, Problem};
use crate::storage::{Document, Saved};
use crate::types::{Choice, ChosenJson};

/// Most drivers.
const CHOSEN_MAX: usize = 500;

pub(crate) struct SavedChoices {
    saved: Saved<Vec<ChosenJson>>,
    /// Held while the node gets them, so that it has the last ones.
    giving: tokio::sync::Mutex<()>,
}

impl SavedChoices {
    pub(crate) fn open(document: Document) -> Self {
        Self { saved: Saved::open(document), giving: tokio::sync::Mutex::default() }
    }

    pub(crate) fn get(&self) -> Result<Vec<ChosenJson>, Problem> {
        self.saved.get()
    }

    /// Saves what the rider thinks of a driver; with none, forgets it.
    pub(crate) fn set(&self, key: &PublicKey, chosen: Option<ChosenJson>) -> Result<(), Problem> {
        let changed = self.saved.change(|all| {
            all.retain(|one| one.key != key.to_string());
            all.extend(chosen);
            if all.len() > CHOSEN_MAX {
                return Err(Problem::new(
                    Code::BadValue,
                    format!("at most {CHOSEN_MAX} drivers can be kept"),
                ));
            }
            Ok(())
        });
        changed.map(drop)
    }

    pub(crate) async fn give(&self, node: &NodeHandle) -> Result<(), Problem> {
        let _in_order = self.giving.lock().await;
        let all = self.get()?;
        let keys = |choice| {
            all.iter().filter(|one| one.choice == choice).filter_map(|one| one.key.parse().ok()).collect()
        };
        let choices = Choices { favourites: keys(Choice::Favourite), blocked: keys(Choice::Blocked) };
        Ok(node.coop(CoopCommand::Choices(choices)).await?)
    }
}
