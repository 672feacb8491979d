//! The one topic on which relays pass all messages to each other (P13.12).

use std::collections::{HashSet, VecDeque};

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::NetworkName;
use libp2p::gossipsub::{IdentTopic, Message, MessageId, TopicHash};

use crate::gossip::parse;

/// Every live offer is refreshed within this time (P13.9).
const HISTORY_TIME: Duration = Duration::from_mins(1);
/// Fewer messages than a peer may send at once (P20).
const HISTORY_MAX: usize = 768;

pub(super) fn topic(network: &NetworkName) -> IdentTopic {
    IdentTopic::new(format!("/hailmesh/1/{network}/relays"))
}

pub(super) fn wrap(topic: &TopicHash, data: &[u8]) -> Vec<u8> {
    [topic.as_str().as_bytes(), &[0], data].concat()
}

/// The message inside, if its topic is one of this network.
pub(super) fn unwrap(wrapped: &Message, network: &NetworkName) -> Option<Message> {
    let mut parts = wrapped.data.splitn(2, |byte| *byte == 0);
    let topic = TopicHash::from_raw(str::from_utf8(parts.next()?).ok()?);
    parse(&topic).filter(|topic| topic.network() == network)?;
    Some(Message { topic, data: parts.next()?.to_vec(), source: None, sequence_number: None })
}

/// The latest forwarded messages, wrapped. A relay that connects gets them, and their copies are dropped.
#[derive(Default)]
pub(super) struct History {
    messages: VecDeque<(Instant, MessageId, Vec<u8>)>,
    ids: HashSet<MessageId>,
}

impl History {
    pub(super) fn contains(&self, id: &MessageId) -> bool {
        self.ids.contains(id)
    }

    pub(super) fn add(&mut self, id: MessageId, wrapped: Vec<u8>) {
        self.ids.insert(id.clone());
        self.messages.push_back((Instant::now(), id, wrapped));
        if self.messages.len() > HISTORY_MAX
            && let Some((_, oldest, _)) = self.messages.pop_front()
        {
            self.ids.remove(&oldest);
        }
    }

    pub(super) fn recent(&self) -> impl Iterator<Item = &Vec<u8>> {
        self.messages.iter().filter(|(at, ..)| at.elapsed() < HISTORY_TIME).map(|(.., wrapped)| wrapped)
    }
}
