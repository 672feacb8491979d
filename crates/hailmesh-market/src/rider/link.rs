//! How a rider's searches resume after a check of the link (P8.17, P12.4).

use super::Rider;
use crate::presence::link_check::LinkCheck;
use crate::shared::Shared;

impl Rider {
    /// A message of a peer has come.
    pub(crate) fn on_link_proven(&mut self, shared: &mut Shared) {
        match shared.note_heard() {
            Some(LinkCheck::HadGap) if !shared.link.is_congested(shared.now) => {
                shared.end_gap();
                self.on_reconnected(shared);
            }
            Some(_) => self.wake_searches(shared),
            None => {}
        }
    }

    /// An answer has come, and may have made room in the window. By a later look, the next check would have closed it.
    pub(crate) fn on_link_measured(&self, shared: &mut Shared) {
        if shared.catch_up_after_gap()
            || shared.link.is_congested(shared.now) && shared.link.room(shared.now) > 0
        {
            self.wake_searches(shared);
        }
    }
}
