//! One junction of a route as its driver sees it, and what the driver must be told there.

use hailmesh_types::GeoPoint;

use crate::Vehicle;
use crate::label::Label;
use crate::plane::{bearing_along, turn_angle};
use crate::profile::Rotation;
use crate::sector::ArmRef;

/// The types of OSRM's manoeuvres.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Manoeuvre {
    /// The first of a route.
    Depart,
    /// Into another road.
    Turn,
    /// A turn that stays on the same road.
    Continue,
    /// The obvious way on has another name.
    NewName,
    /// The road ends at another one.
    EndOfRoad,
    /// The road divides.
    Fork,
    /// Towards a motorway.
    OnRamp,
    /// Off a motorway.
    OffRamp,
    /// From a ramp into a motorway.
    Merge,
    /// Into a roundabout.
    Roundabout,
    /// Out of it.
    ExitRoundabout,
    /// The last of a route.
    Arrive,
}

impl Manoeuvre {
    /// As OSRM writes it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Depart => "depart",
            Self::Turn => "turn",
            Self::Continue => "continue",
            Self::NewName => "new name",
            Self::EndOfRoad => "end of road",
            Self::Fork => "fork",
            Self::OnRamp => "on ramp",
            Self::OffRamp => "off ramp",
            Self::Merge => "merge",
            Self::Roundabout => "roundabout",
            Self::ExitRoundabout => "exit roundabout",
            Self::Arrive => "arrive",
        }
    }
}

/// Up to this angle a way leads only slightly aside, degrees.
pub(crate) const SLIGHT_DEGREES: f64 = 40.0;
/// A greater bend at a junction is announced even where it is the obvious way.
const ANNOUNCED_BEND_DEGREES: f64 = 45.0;
/// A greater turn into the same road is a U-turn.
pub(crate) const TURN_BACK_DEGREES: f64 = 140.0;
/// A road is the obvious way if it is so much straighter than each other one, degrees.
const OBVIOUS_LEAD_DEGREES: f64 = 30.0;
/// What counts towards that lead: keeping the name, each rank, being no ramp, and at most all of these.
const NAME_LEAD_DEGREES: f64 = 15.0;
const RANK_LEAD_DEGREES: f64 = 20.0;
const RAMP_LEAD_DEGREES: f64 = 60.0;
const LEAD_DEGREES_MAX: f64 = 40.0;
/// A driver judges the direction of a road by this length of it, metres.
const SIGHT_M: f64 = 15.0;

pub(crate) fn bearing_of(road: impl Iterator<Item = GeoPoint>) -> f64 {
    bearing_along(road, SIGHT_M)
}

/// A road at a junction.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Branch<'s> {
    pub(crate) label: &'s Label,
    /// From straight ahead, degrees; positive to the right.
    pub(crate) angle: f64,
    /// Whether the vehicle may turn into it.
    is_open: bool,
}

#[derive(Debug)]
pub(crate) struct Intersection<'s> {
    pub(crate) from: &'s Label,
    /// The bearing on arrival.
    pub(crate) bearing: f64,
    pub(crate) taken: Branch<'s>,
    /// Whether that is the road of arrival.
    is_u_turn: bool,
    /// Whether the road that is taken looks like a slip lane: a ramp, or a one-way road without a name.
    pub(crate) takes_slip_lane: bool,
    mini_roundabout: Option<Rotation>,
    others: Vec<Branch<'s>>,
}

impl<'s> Intersection<'s> {
    pub(crate) fn new(entry: ArmRef<'s>, exit: ArmRef<'s>, vehicle: Vehicle) -> Self {
        let bearing = (bearing_of(entry.shape()) + 180.0) % 360.0;
        // A restriction over several links makes copies of them.
        let is_same = |a: ArmRef<'_>, b: ArmRef<'_>| a.shape().eq(b.shape());
        let branch = |arm: ArmRef<'s>| Branch {
            label: arm.label(),
            angle: turn_angle(bearing, bearing_of(arm.shape())),
            is_open: entry.turns(vehicle, false).any(|(open, _)| is_same(open, arm)),
        };
        let is_other = |arm: &ArmRef<'_>| {
            !arm.link().properties.is_copy && !is_same(*arm, entry) && !is_same(*arm, exit)
        };
        let others = entry.siblings().filter(is_other).map(branch).collect();
        let to = exit.label();
        Self {
            from: entry.label(),
            bearing,
            taken: branch(exit),
            is_u_turn: is_same(entry, exit),
            takes_slip_lane: to.is_ramp || exit.is_one_way(vehicle) && !to.is_named() && !to.is_service(),
            mini_roundabout: entry.junction().mini_roundabout,
            others,
        }
    }

    /// Which exit is taken, from 1, if the junction is a mini-roundabout.
    pub(crate) fn mini_roundabout_exit(&self, is_left_hand: bool) -> Option<u32> {
        let rotation = self.mini_roundabout?;
        let is_clockwise = rotation == Rotation::Clockwise || rotation == Rotation::Untagged && is_left_hand;
        let is_passed = |it: &Branch<'_>| self.is_u_turn || (it.angle < self.taken.angle) == is_clockwise;
        Some(1 + self.alternatives().map(is_passed).map(u32::from).sum::<u32>())
    }

    /// The other roads that a driver might take for the way on.
    fn alternatives(&self) -> impl Iterator<Item = &Branch<'s>> {
        let counts_service = self.taken.label.is_service();
        self.others.iter().filter(move |it| it.is_open && (counts_service || !it.label.is_service()))
    }

    /// Whether a driver who stays in a roundabout passes an exit.
    pub(crate) fn passes_exit(&self) -> bool {
        self.alternatives().any(|it| !it.label.is_roundabout)
    }

    /// Whether a driver who is told nothing takes the route's road rather than this one.
    fn is_preferred_to(&self, other: &Branch<'_>) -> bool {
        let importance = |label: &Label| {
            f64::from(label.is_same_road(self.from) && !label.is_ramp) * NAME_LEAD_DEGREES
                - f64::from(label.rank.max(self.from.rank)) * RANK_LEAD_DEGREES
                - f64::from(label.is_ramp && !self.from.is_ramp) * RAMP_LEAD_DEGREES
        };
        let lead = (importance(self.taken.label) - importance(other.label))
            .clamp(-LEAD_DEGREES_MAX, LEAD_DEGREES_MAX);
        other.angle.abs() - self.taken.angle.abs() + lead > OBVIOUS_LEAD_DEGREES
    }

    /// The manoeuvre outside a roundabout, with the angle that names its side.
    pub(crate) fn manoeuvre(&self) -> Option<(Manoeuvre, f64)> {
        let (from, Branch { label: to, angle, .. }) = (self.from, self.taken);
        let is_same_road = from.is_same_road(to);
        if self.is_u_turn || is_same_road && angle.abs() > TURN_BACK_DEGREES && !self.others.is_empty() {
            return Some((Manoeuvre::Continue, 180.0));
        }
        if from.is_ramp
            && to.is_motorway()
            && angle.abs() < ANNOUNCED_BEND_DEGREES
            && let Some(main) = self.others.iter().find(|it| it.label.is_motorway() && it.angle.abs() > 90.0)
        {
            return Some((Manoeuvre::Merge, SLIGHT_DEGREES.copysign(main.angle)));
        }
        let apart = |other: &Branch<'_>| (other.angle - angle).abs();
        let rival = self
            .alternatives()
            .filter(|it| !self.is_preferred_to(it))
            .min_by(|a, b| apart(a).total_cmp(&apart(b)));
        let turn = match () {
            () if to.is_motorway_ramp() && from.is_motorway() => Manoeuvre::OffRamp,
            () if to.is_motorway_ramp() && !from.is_ramp => Manoeuvre::OnRamp,
            () if is_same_road => Manoeuvre::Continue,
            () if self.is_end_of_road() => Manoeuvre::EndOfRoad,
            () => Manoeuvre::Turn,
        };
        if let Some(rival) = rival {
            if angle.abs().max(rival.angle.abs()) > SLIGHT_DEGREES {
                return Some((turn, angle));
            }
            let side = SLIGHT_DEGREES.copysign(angle - rival.angle);
            let is_ramp = matches!(turn, Manoeuvre::OffRamp | Manoeuvre::OnRamp);
            return Some((if is_ramp { turn } else { Manoeuvre::Fork }, side));
        }
        let is_junction = self.others.iter().any(|it| !it.label.is_service());
        if is_junction && angle.abs() > ANNOUNCED_BEND_DEGREES {
            return Some((turn, angle));
        }
        (to.is_named() && !is_same_road).then_some((Manoeuvre::NewName, angle))
    }

    fn is_end_of_road(&self) -> bool {
        let is_across = |it: &Branch<'_>| (it.angle.abs() - 90.0).abs() < SLIGHT_DEGREES;
        matches!(&self.others[..], [other] if is_across(other) && is_across(&self.taken) && other.angle * self.taken.angle < 0.0)
    }
}
