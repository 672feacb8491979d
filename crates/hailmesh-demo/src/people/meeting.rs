//! How a rider of this process tells a simulated driver its boarding code.

use std::collections::VecDeque;

use hailmesh_market::RideView;
use hailmesh_types::AgreementId;
use tokio::sync::watch;

/// Maximum number of codes that are kept: more than the demo can have riders.
const CODES_MAX: usize = 512;

/// The latest boarding codes that riders have said, with their agreements.
#[derive(Debug, Default)]
pub(crate) struct Meeting(watch::Sender<VecDeque<(AgreementId, String)>>);

impl Meeting {
    /// The rider of this ride says its code, if it has one.
    pub(crate) fn say(&self, view: &RideView) {
        let Some((agreement, code)) = view.agreement.zip(view.boarding_code.as_ref()) else { return };
        self.0.send_modify(|codes| {
            codes.push_front((agreement, code.expose().clone()));
            codes.truncate(CODES_MAX);
        });
    }

    /// Waits for the code of an agreement.
    pub(super) async fn hear(&self, agreement: AgreementId) -> String {
        let mut codes = self.0.subscribe();
        loop {
            if let Some((_, code)) = codes.borrow_and_update().iter().find(|(said, _)| *said == agreement) {
                return code.clone();
            }
            // This fails only without a sender.
            let _ = codes.changed().await;
        }
    }
}
