//! How a rider's searches resume after a check of the link (P8.17, P12.4).

use super::Rider;
use crate::context::Context;
use crate::offers::Offers;
use crate::peers::Peers;
use crate::peers::link_check::LinkCheck;
use crate::shared::Shared;

impl Rider {
    /// A message of a peer has come.
    pub(crate) fn on_link_proven(&mut self, shared: &mut Shared) {
        match shared.peers.note_heard(&mut shared.context) {
            Some(LinkCheck::HadGap) if !shared.peers.link().is_congested(shared.context.now()) => {
                shared.peers.end_gap(&mut shared.context);
                shared.offers.catch_up_after_gap(&mut shared.context, &mut shared.peers);
                self.on_reconnected(shared);
            }
            Some(_) => {
                self.repeat_lost_question(shared);
                self.wake_searches(&mut shared.context);
            }
            None => {}
        }
    }

    /// A gap that is too short to notice may have swallowed the question for cars (P15.4). A search that has asked no car
    /// yet repeats it once, and waits for the answer anew.
    fn repeat_lost_question(&mut self, shared: &mut Shared) {
        if !shared.peers.exchanges().awaits_cars() || shared.peers.link().is_congested(shared.context.now()) {
            return;
        }
        let mut is_due = false;
        for search in self.searches.values_mut().filter(|search| search.first_request.is_none()) {
            is_due |= !std::mem::replace(&mut search.has_repeated_question, true);
        }
        if is_due {
            shared.offers.catch_up_again(&mut shared.context, &mut shared.peers);
        }
    }

    /// An answer has come, and may have made room in the window. By a later evaluation, the next check would have closed it.
    pub(crate) fn on_link_measured(&self, context: &mut Context, peers: &mut Peers, offers: &mut Offers) {
        if offers.catch_up_after_gap(context, peers)
            || peers.link().is_congested(context.now()) && peers.link().room(context.now()) > 0
        {
            self.wake_searches(context);
        }
    }
}
