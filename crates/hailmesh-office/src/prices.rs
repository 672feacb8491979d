//! The prices of a draft with their periods, and how they enter a profile.

use hailmesh_coop::{ANSWER_BYTES_MAX, OfficeContact, PriceList, Profile, Sealed};
use hailmesh_types::{CashStep, Periods};
use hailmesh_wire::SigningKey;
use jiff::tz::TimeZone;

use crate::draft::{ClassDraft, Draft};
use crate::time::{column, shown};
use crate::time_zone;

/// The maximum size of a signed profile's text. The news hold it with escapes, and the revocations.
const PROFILE_BYTES_MAX: usize = ANSWER_BYTES_MAX / 4;

impl Draft {
    pub(crate) fn price_list(&self, zone: &TimeZone) -> PriceList {
        let of_class = |class: &ClassDraft| {
            let mut prices = class.fares.prices(self.currency);
            prices.state_waiting(class.wait_per_min);
            prices.has_taximeter = class.has_taximeter;
            if !class.periods.is_empty() {
                prices.periods = Periods::in_zone(class.periods.clone(), zone, shown(column(crate::now())));
            }
            prices
        };
        PriceList {
            currency: self.currency,
            cash_step: self
                .cash_step
                .and_then(CashStep::from_minor)
                .unwrap_or_else(|| CashStep::of(self.currency)),
            classes: self.classes.iter().map(of_class).collect(),
            time_zone: Some(time_zone::name_of(zone).to_owned()),
        }
    }
}

/// The zone of signed periods, if this machine's rules give it other offsets within the next year.
pub(crate) fn outdated_zone(signed: &PriceList, now: hailmesh_types::Timestamp) -> Option<String> {
    let name = signed.time_zone.clone()?;
    let zone = time_zone::read_time_zone(&name).ok()?;
    let mut all = signed.classes.iter().map(|class| &class.periods);
    all.any(|periods| !periods.list.is_empty() && !periods.follows(&zone, shown(column(now)))).then_some(name)
}

/// Signs a profile with its contact and prices.
pub(crate) fn seal(
    root: &SigningKey,
    profile: &Profile,
    contact: &OfficeContact,
    prices: &PriceList,
) -> Result<Sealed<Profile>, String> {
    let sealed = Sealed::with_prices(root, profile, contact, prices);
    let has_periods = prices.classes.iter().any(|class| !class.periods.list.is_empty());
    if has_periods && sealed.text.len() > PROFILE_BYTES_MAX {
        return Err("periods: the profile is too long for phones; use fewer periods or dates".to_owned());
    }
    Ok(sealed)
}
