//! Reads and changes what the user has chosen for a running marketplace.

use std::sync::Arc;

use super::{Marketplace, Side};
use crate::coop::OwnPeriods;
use crate::preferences::Preferences;
use crate::rules::NodeRules;

impl Marketplace {
    /// The user's present choices.
    #[must_use]
    pub const fn preferences(&self) -> Preferences {
        self.shared.context.preferences()
    }

    /// Where a driver is going, until that ends.
    #[must_use]
    pub const fn heading(&self) -> Option<crate::rules::Heading> {
        self.shared.whereabouts.heading()
    }

    /// Replaces the user's choices. Agreed rides stay as they are.
    pub fn set_preferences(&mut self, preferences: Preferences) {
        self.shared.context.set_preferences(preferences);
        if let Side::Driver(driver) = &mut self.side {
            driver.follow_drop_off(&mut self.shared.offers_mut());
            driver.offer_changed(&mut self.shared.context, &self.shared.signing);
        }
    }

    /// Follows these rules from the next input on. The journal does not hold them, so set them after each recovery.
    pub fn set_rules(&mut self, rules: NodeRules) {
        self.shared.context.set_rules(rules);
    }

    /// The cells in which this driver's shifts began, the latest first (P14.9). The journal does not hold them.
    #[must_use]
    pub fn shift_starts(&self) -> &[hailmesh_types::Cell] {
        self.shared.whereabouts.starts()
    }

    /// Gives a new marketplace the [`Marketplace::shift_starts`] of an earlier one.
    pub fn restore_shift_starts(&mut self, starts: Vec<hailmesh_types::Cell>) {
        self.shared.whereabouts.restore_starts(starts);
    }

    /// Gives a driver periods of its own, from its next offer on. The journal does not hold them.
    pub fn set_own_periods(&mut self, periods: Option<Arc<OwnPeriods>>) {
        self.shared.coop.set_own_periods(periods);
    }

    /// The periods of [`Marketplace::set_own_periods`].
    #[must_use]
    pub fn own_periods(&self) -> Option<Arc<OwnPeriods>> {
        self.shared.coop.own_periods()
    }

    /// The rules that this marketplace follows.
    #[must_use]
    pub const fn rules(&self) -> &NodeRules {
        self.shared.context.rules()
    }
}
