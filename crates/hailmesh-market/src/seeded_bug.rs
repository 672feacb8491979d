//! Faults that a test puts into the market, to show that the checks of service and of mistakes find them. Without the feature
//! `seeded-bugs`, none can be active, and the compiler removes their code.

/// A fault of the market.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ServiceBug {
    /// Cars are sorted without their cost.
    IgnoresCost,
    /// A wide search repeats only after ten minutes.
    RareWideSearch,
    /// A rider with a rival asks three minutes late.
    LateTurn,
    /// A car refuses each REQUEST that has a weighted drive.
    RefusesRivals,
    /// The wide search reaches a ninth as far.
    ShortWideSearch,
    /// A car's queue never sets its timer.
    QueueWithoutTimer,
    /// A new offer does not wake a search.
    IgnoresNewOffers,
    /// Every drive is estimated at half its time.
    HalvesEstimates,
    /// The window never holds a question back.
    IgnoresCongestion,
    /// A driver claims the fare for a boarding that its rider has confirmed and taken back.
    ClaimsOnTakenBackWord,
    /// Erasing the contact details of a ride also erases its payments and refunds.
    ErasesPayments,
    /// Waiting counts from the driver's report of the arrival, wherever the car is.
    WaitsAnywhere,
}

#[cfg(feature = "seeded-bugs")]
thread_local!(static ACTIVE: std::cell::Cell<Option<ServiceBug>> = const { std::cell::Cell::new(None) });

#[cfg(feature = "seeded-bugs")]
impl ServiceBug {
    /// Gives all marketplaces on this thread the fault while `run` runs.
    pub fn during<T>(self, run: impl FnOnce() -> T) -> T {
        ACTIVE.set(Some(self));
        let result = run();
        ACTIVE.set(None);
        result
    }

    pub(crate) fn is_active(self) -> bool {
        ACTIVE.get() == Some(self)
    }
}

#[cfg(not(feature = "seeded-bugs"))]
impl ServiceBug {
    pub(crate) const fn is_active(self) -> bool {
        false
    }
}
