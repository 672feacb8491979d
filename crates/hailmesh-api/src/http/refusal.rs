//! What the API itself refuses, where a person can meet it.

use hailmesh_types::{Currency, Money, messages};

messages! {
    /// Why a request is refused before it reaches the node or the account.
    pub(crate) enum ApiRefusal {
        ShortenText { count: usize } = "shorten_text" => format!("shorten it by {count} characters"),
        DisputeEmpty = "dispute_empty" => "text: say in a few words what happened",
        DestinationIsPickup = "destination_is_pickup" =>
            "destination: it is the pickup; for a ride without a fixed destination, leave it out",
        LimitMissing { dist_m: u64 } = "limit_missing" =>
            format!("the destination is {} km away: for such a ride, name max_fare", (dist_m + 500) / 1_000),
        NoPosition = "no_position" => "near: this node has no position yet, so LAT,LON is needed",
        HailsNotAllowed = "hails_not_allowed" => "street hails are not allowed here",
        NotPaid = "not_paid" => "the driver has recorded no payment for this ride",
        TipTooSmall { sum: Money } = "tip_too_small" => format!("the smallest tip is {sum}"),
        OtherCurrency { sum: Money, currency: Currency } = "other_currency" =>
            format!("{sum}: expected an amount in {currency}"),
        LinkExpired = "link_expired" =>
            "this link was used before, or is older than 10 minutes: `hailmesh app` gives a new one",
        ExtractUnusable = "extract_unusable" => "this extract cannot be used",
        ExtractIncomplete = "extract_incomplete" => "the extract did not arrive whole",
        MapBusy = "map_busy" => "another map is being made",
    }
}
