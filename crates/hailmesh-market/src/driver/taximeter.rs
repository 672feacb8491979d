//! A driver who charges by its taximeter (P9.15).

use super::Driver;
use crate::context::Context;
use crate::coop::Coop;
use crate::journal::RideId;

impl Driver {
    /// Whether the driver's next offer is for the taximeter, by its own choice or by that of its co-op.
    pub(super) fn has_taximeter(&self, context: &Context, coop: &Coop) -> bool {
        let of_class = self.profile.as_ref().and_then(|profile| coop.prices(profile.class));
        context.preferences().taximeter || of_class.is_some_and(|prices| prices.has_taximeter)
    }

    /// Whether the REQUEST that waits for the user is for a ride by the taximeter.
    pub(crate) fn is_asked_by_taximeter(&self, context: &Context, coop: &Coop, ride: RideId) -> bool {
        self.has_taximeter(context, coop)
            && self.pending_request(ride).is_some_and(|request| request.taximeter_consent().is_some())
    }
}
