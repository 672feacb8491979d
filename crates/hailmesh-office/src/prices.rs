//! The prices of a draft with their periods, and how they enter a profile.

use hailmesh_coop::{ANSWER_BYTES_MAX, OfficeContact, PriceList, Profile, Sealed};
use hailmesh_types::{CashStep, Class, Period, Periods};
use hailmesh_wire::SigningKey;
use jiff::tz::TimeZone;

use crate::draft::{DRAFT_FILE, Draft, too_dear};
use crate::error::Result;
use crate::time::{column, shown};
use crate::{Office, time_zone};

/// The maximum size of a signed profile's text. The news hold it with escapes, and the revocations.
const PROFILE_BYTES_MAX: usize = ANSWER_BYTES_MAX / 4;

impl Draft {
    pub(crate) fn price_list(&self, periods: &[(Class, Vec<Period>)], zone: &TimeZone) -> PriceList {
        let of_class = |fares: &hailmesh_coop::Fares| {
            let mut prices = fares.prices(self.currency);
            if let Some((_, list)) =
                periods.iter().find(|(class, list)| *class == fares.class && !list.is_empty())
            {
                prices.periods = Periods::in_zone(list.clone(), zone, shown(column(crate::now())));
            }
            prices
        };
        PriceList {
            currency: self.currency,
            cash_step: self
                .cash_step
                .and_then(CashStep::from_minor)
                .unwrap_or_else(|| CashStep::of(self.currency)),
            classes: self.fares.iter().map(of_class).collect(),
            time_zone: Some(time_zone::name_of(zone).to_owned()),
        }
    }
}

impl Office {
    /// The prices of `coop.toml`, signed or not.
    ///
    /// # Errors
    /// The first thing that is wrong in that file.
    #[doc(hidden)]
    pub fn draft_price_list(&self) -> Result<PriceList> {
        let (draft, extras) = Draft::read(&self.dir.join(DRAFT_FILE))?;
        Ok(draft.price_list(&extras.periods, &self.time_zone()?))
    }
}

/// Widens the bands of a profile to hold those of all periods, and signs it.
pub(crate) fn seal(
    root: &SigningKey,
    profile: &mut Profile,
    contact: &OfficeContact,
    prices: &PriceList,
) -> std::result::Result<Sealed<Profile>, String> {
    for (fares, own) in profile.fares.iter_mut().zip(&prices.classes) {
        *fares = own
            .periods
            .list
            .iter()
            .try_fold(*fares, |fares, period| fares.widened_for(own, period))
            .map_err(too_dear)?;
    }
    let sealed = Sealed::with_prices(root, profile, contact, prices);
    let has_periods = prices.classes.iter().any(|class| !class.periods.list.is_empty());
    if has_periods && sealed.text.len() > PROFILE_BYTES_MAX {
        return Err("periods: the profile is too long for phones; use fewer periods or dates".to_owned());
    }
    Ok(sealed)
}
