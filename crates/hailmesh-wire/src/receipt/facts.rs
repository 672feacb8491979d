//! The facts that a receipt proves (P10.5).

use hailmesh_types::{
    AgreementId, Amount, CashStep, Currency, Duration, Money, NetworkName, PublicKey, Role, StatementId,
    Timestamp,
};

use super::parts::Parts;
use crate::chain::Standing;
use crate::codec::codes;
use crate::statements::Status;
use crate::{
    BillParts, Dispute, FareItem, FareKind, NoShow, Outcome, RideState, Signatures, Signed, Verified,
};

codes! {
    /// How well a no-show claim is supported (P9.7).
    pub enum ClaimGrade {
        /// The claim alone.
        G0 = 0 "G0",
        /// The other side's node had received the ARRIVED.
        G1 = 1 "G1",
        /// The other side ended the ride because of this claim.
        G2 = 2 "G2",
    }
}

/// What a verified receipt proves to have been signed. It does not prove that a ride took
/// place (P24.5).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReceiptFacts {
    /// The network that the receipt's statements were signed for.
    pub network: NetworkName,
    /// The driver's shift key.
    pub driver: PublicKey,
    /// The rider's ride key.
    pub rider: PublicKey,
    /// The identity behind the driver's key, if the receipt holds its SHIFT_CERT.
    pub driver_identity: Option<PublicKey>,
    /// The identity behind the rider's key, if the receipt holds its SHIFT_CERT.
    pub rider_identity: Option<PublicKey>,
    /// The issuer that vouches for the driver, if the receipt holds the CREDENTIAL.
    pub driver_issuer: Option<PublicKey>,
    /// The issuer that vouches for the rider, if the receipt holds the CREDENTIAL.
    pub rider_issuer: Option<PublicKey>,
    /// The REQUEST, which gives the ride its name (P8.13).
    pub request: StatementId,
    /// The id of the receipt's agreement.
    pub agreement: AgreementId,
    /// Fare or cap of the ACCEPT, before waiting.
    pub fare: (Amount, Currency),
    /// Whether `fare` is a fixed fare or the cap of a metered one.
    pub fare_kind: FareKind,
    /// Whether the REQUEST took up a COUNTER: the fare is then settled like a fixed one.
    pub countered: bool,
    /// Whether the car charged by its taximeter, so that `fare` is an estimate.
    pub is_by_taximeter: bool,
    /// The smallest sum that is paid in this ride (P9.9).
    pub cash_step: CashStep,
    /// When the rider signed the CONFIRM, as the CONFIRM says.
    pub agreed_at: Timestamp,
    /// The proven states of the ride in their order; the last is how it ended, if it did.
    pub states: Vec<RideState>,
    /// Both have signed the agreement. Always true: a receipt without it does not verify.
    pub agreed: bool,
    /// The driver acknowledged.
    pub firm: bool,
    /// The driver has said ARRIVED.
    pub arrived: bool,
    /// The driver showed the boarding secret.
    pub boarded: bool,
    /// The driver proposed a final fare.
    pub completed: bool,
    /// The rider agreed to the final fare.
    pub cosigned: bool,
    /// The fare that the driver proposed; only a claim unless `cosigned`.
    pub asked: Option<Amount>,
    /// The items of the fare that the driver proposed.
    pub items: Vec<FareItem>,
    /// The parts of the fare, as people read them.
    pub bill: Option<BillParts>,
    /// How long the driver says that the car waited.
    pub waited: Duration,
    /// The final fare that both have signed.
    pub total: Option<Amount>,
    /// Which side ended the ride first, and the outcome; `ends` has both sides.
    pub ended: Option<(Role, Outcome)>,
    /// The signed ends; an end that answers another one follows it.
    pub ends: Vec<(Role, Outcome)>,
    /// The fee that the driver claims in its VOID.
    pub fee_claimed: Option<Amount>,
    /// The fee that the rider concedes in its RELEASE.
    pub fee_conceded: Option<Amount>,
    /// The sides that claim a no-show, and how well each claim is supported.
    pub no_shows: Vec<(Role, ClaimGrade)>,
    /// What the parties dispute, in their own words. A declined bill is settled by a co-signed one (P8.14).
    pub disputes: Vec<(Role, String)>,
    /// The ratings: the key that rated, and 1 to 5 stars. Two different ratings of one
    /// author cancel each other (P8.12), and so do ratings of a ride that was not
    /// completed.
    pub rated: Vec<(PublicKey, u8)>,
}

/// Derives the facts from verified statements.
pub(super) fn facts(
    network: &NetworkName,
    parts: &Parts,
    currency: Currency,
    (driver, rider): (Standing, Standing),
    signatures: &dyn Signatures,
) -> ReceiptFacts {
    let accept = parts.accept.body();
    let ends = ends(parts);
    let boarded = parts.boarded.is_some()
        || parts.complete.as_ref().is_some_and(|complete| complete.body().board_secret.is_some())
        || parts.void.as_ref().is_some_and(|void| void.body().board_secret.is_some());
    let bill = parts.complete.as_ref().map(|complete| complete.body());
    let asked = bill.map(|bill| bill.total);
    let is_settled = |dispute: &Verified<Dispute>| {
        parts.cosign.is_some()
            && dispute.signer() == parts.confirm.signer()
            && dispute.body().only_declines_bill()
    };
    let unsettled = parts.disputes.iter().filter(|dispute| !is_settled(dispute));
    let is_by_taximeter = parts.request.body().is_by_taximeter(parts.offer.body());
    let kind = if parts.counter.is_some() { FareKind::Fixed } else { accept.fare_kind };
    let fare = Money { amount: accept.fare, currency };
    let mut facts = ReceiptFacts {
        network: network.clone(),
        driver: *parts.accept.signer(),
        rider: *parts.confirm.signer(),
        driver_identity: driver.identity,
        rider_identity: rider.identity,
        driver_issuer: driver.issuer,
        rider_issuer: rider.issuer,
        request: parts.request.id(),
        agreement: parts.confirm.body().agreement_id,
        fare: (accept.fare, currency),
        fare_kind: accept.fare_kind,
        countered: parts.counter.is_some(),
        is_by_taximeter,
        cash_step: parts.request.body().ext.cash_step(),
        agreed_at: parts.confirm.body().issued,
        states: Vec::new(),
        agreed: true,
        firm: parts.ack.is_some(),
        arrived: parts.arrived.is_some(),
        boarded,
        completed: asked.is_some(),
        cosigned: parts.cosign.is_some(),
        asked,
        items: bill.map_or_default(|bill| bill.items.clone()),
        bill: bill.map(|bill| BillParts::new(bill, fare, (!is_by_taximeter).then_some(kind))),
        waited: bill.map_or(Duration::ZERO, |bill| bill.wait),
        total: parts.cosign.as_ref().map(|cosign| cosign.body().total),
        ended: ends.first().copied(),
        ends,
        fee_claimed: parts.void.as_ref().map(|void| void.body().fee),
        fee_conceded: parts.release.as_ref().map(|release| release.body().fee),
        no_shows: parts.no_shows.iter().map(|no_show| graded(parts, no_show, signatures)).collect(),
        disputes: unsettled.map(|dispute| disputed(parts, dispute)).collect(),
        rated: Vec::new(),
    };
    let is_unconfirmed_ride = parts.void.as_ref().is_some_and(|void| void.body().ends_unconfirmed_ride());
    facts.states = states(&facts, is_unconfirmed_ride);
    if facts.states.last() == Some(&RideState::Completed) {
        facts.rated = rated(parts);
    }
    facts
}

fn disputed(parts: &Parts, dispute: &Verified<Dispute>) -> (Role, String) {
    let is_driver = dispute.signer() == parts.accept.signer();
    (if is_driver { Role::Driver } else { Role::Rider }, dispute.body().text.to_string())
}

/// The signed ends. COSIGN ends both sides. A VOID that only answers a RELEASE, or names it, follows
/// it; every other VOID comes first.
fn ends(parts: &Parts) -> Vec<(Role, Outcome)> {
    let cosign = parts.cosign.as_ref().map(|_| (Role::Rider, Outcome::Completed));
    let void = parts.void.as_ref().map(|void| (Role::Driver, void.body().outcome));
    let release = parts.release.as_ref().map(|release| (Role::Rider, release.body().outcome));
    let named = parts.void.as_ref().and_then(|void| void.body().ref_id);
    let names_it = parts.release.as_ref().is_some_and(|release| named == Some(release.id()));
    let answers = (names_it || matches!(void, Some((_, Outcome::NotChosen | Outcome::RiderReleased))))
        && release.is_some_and(|(_, outcome)| outcome != Outcome::CounterpartyVoid);
    let pair = if answers { [release, void] } else { [void, release] };
    cosign.into_iter().chain(pair.into_iter().flatten()).collect()
}

fn states(facts: &ReceiptFacts, is_unconfirmed_ride: bool) -> Vec<RideState> {
    let mut states = vec![RideState::Requested, RideState::Held, RideState::Committed];
    for (is_proven, state) in [
        (facts.firm, RideState::Firm),
        (facts.arrived, RideState::Arrived),
        (facts.boarded, RideState::InProgress),
    ] {
        if is_proven {
            states.push(state);
        }
    }
    let end = facts.ended.and_then(|(_, outcome)| outcome.shown_as());
    states.extend(if is_unconfirmed_ride { Some(RideState::Completed) } else { end });
    states
}

fn graded(parts: &Parts, no_show: &Verified<NoShow>, signatures: &dyn Signatures) -> (Role, ClaimGrade) {
    let claim = Some(no_show.id());
    let is_driver = no_show.signer() == parts.accept.signer();
    if is_driver {
        let countersigned = parts.release.as_ref().is_some_and(|release| release.body().ref_id == claim);
        (Role::Driver, if countersigned { ClaimGrade::G2 } else { heard(parts, no_show, signatures) })
    } else {
        let countersigned = parts.void.as_ref().is_some_and(|void| void.body().ref_id == claim);
        (Role::Rider, if countersigned { ClaimGrade::G2 } else { ClaimGrade::G0 })
    }
}

/// The claim has grade G1 when a STATUS of the rider says that its node had received the
/// ARRIVED.
fn heard(parts: &Parts, no_show: &Verified<NoShow>, signatures: &dyn Signatures) -> ClaimGrade {
    let claim = no_show.body();
    let status = claim.heard.as_deref().map(Signed::<Status>::decode).and_then(Result::ok);
    let status = status.filter(|status| status.network() == no_show.network());
    let status = status.and_then(|status| status.verify_by(parts.confirm.signer(), signatures).ok());
    let knew = status.is_some_and(|status| {
        let body = status.body();
        body.to == *no_show.signer()
            && claim.arrived_id.is_some()
            && matches!(&body.entries[..], [entry] if entry.agreement_id == claim.agreement_id
                && entry.heard_last == claim.arrived_id)
    });
    if knew { ClaimGrade::G1 } else { ClaimGrade::G0 }
}

fn rated(parts: &Parts) -> Vec<(PublicKey, u8)> {
    let by = |author: &PublicKey| parts.ratings.iter().filter(|rating| rating.signer() == author).count();
    parts
        .ratings
        .iter()
        .filter(|rating| by(rating.signer()) == 1)
        .map(|rating| (*rating.signer(), rating.body().stars))
        .collect()
}
