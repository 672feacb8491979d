//! What a node keeps for its user beside the journal.

pub(crate) mod choices;
pub(crate) mod details;
pub(crate) mod driver_card;
pub(crate) mod driver_shifts;
pub(crate) mod online_time;
pub(crate) mod saved_offer;
pub(crate) mod shift;
