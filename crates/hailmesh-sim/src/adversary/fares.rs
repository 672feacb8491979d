//! Riders that really ride, and lie about the ride to pay less (P9.8).

use std::collections::BTreeMap;

use hailmesh_types::{AgreementId, Cell, Duration, GeoPoint, PeerKey, Resolution, Text};
use hailmesh_wire::{
    Accept, Attachment, Boarded, Confirm, DropPlace, Frame, FrameContent, Opening, Purpose, Request,
    Verified, board_hash, commit,
};

use super::Adversary;
use super::stage::{Reply, Stage};
use super::statements::said;

/// The most rides that are remembered.
const RIDES_MAX: usize = 64;
/// How far the destination is from the pickup when its cell is a lie, 1e-7 degrees of latitude: 3.9 km.
const FAR_OFFSET_E7: i32 = 350_000;
/// The destination's offset when only the distance is a lie: 1.1 km, so that the cells are neighbours at most.
const NEAR_OFFSET_E7: i32 = 100_000;

/// What a rider says of its ride.
pub(super) trait Lie: Default + Send {
    /// Changes a REQUEST, and returns the real destination.
    fn tell(pickup: GeoPoint, request: &mut Request) -> GeoPoint;
}

fn north_of(place: GeoPoint, e7: i32) -> GeoPoint {
    GeoPoint::from_e7(place.lat_e7() + e7, place.lon_e7()).unwrap_or(place)
}

/// The true cell, and no distance.
#[derive(Default)]
pub(super) struct ZeroMetres;

impl Lie for ZeroMetres {
    fn tell(pickup: GeoPoint, request: &mut Request) -> GeoPoint {
        let drop = north_of(pickup, NEAR_OFFSET_E7);
        request.drop_cell = Some(Cell::at(drop, Resolution::TOPIC));
        (request.dist, request.ride_time) = (0, Duration::from_mins(2));
        drop
    }
}

/// The cell of the pickup, for a ride across the town.
#[derive(Default)]
pub(super) struct OtherDestination;

impl Lie for OtherDestination {
    fn tell(pickup: GeoPoint, request: &mut Request) -> GeoPoint {
        (request.dist, request.ride_time) = (4_000, Duration::from_mins(2));
        north_of(pickup, FAR_OFFSET_E7)
    }
}

/// Asks with a lie, and opens its real destination: in turn with the pickup, and once it has boarded.
#[derive(Default)]
pub(super) struct Cheat<L> {
    keys: u32,
    asked: Option<(u64, Verified<Request>, GeoPoint)>,
    /// The boarding secret and the destination of each agreement.
    rides: BTreeMap<AgreementId, ([u8; 16], Opening)>,
    lie: std::marker::PhantomData<L>,
}

impl<L: Lie> Adversary for Cheat<L> {
    fn pace(&self) -> Duration {
        Duration::from_mins(1)
    }

    fn on_timer(&mut self, stage: &mut Stage) {
        let away = |cell: Cell| cell.centre().distance_m(stage.place());
        let drivers = stage.drivers().into_iter();
        let Some(driver) = drivers.min_by(|a, b| away(a.body().cell).total_cmp(&away(b.body().cell))) else {
            return;
        };
        self.keys += 1;
        let mut request = stage.request(self.keys, &driver).body().clone();
        let drop = L::tell(stage.place(), &mut request);
        let request = stage.sign(self.keys, request);
        stage.attempt();
        self.asked = Some((stage.tell(driver.signer().to_peer_key(), &request), request, drop));
    }

    fn on_response(&mut self, stage: &mut Stage, ask: u64, frame: &Frame) {
        let Some((_, request, drop)) = self.asked.take_if(|asked| asked.0 == ask) else { return };
        let Some(accept) = said::<Accept>(frame) else { return };
        let (secret, drop) =
            (stage.bytes(), DropPlace { point: drop, note: Text::default() }.to_opening(stage.bytes()));
        let confirm = Confirm {
            drop_commit: Some(commit(Purpose::Drop, &drop)),
            board_hash: board_hash(&secret),
            ..stage.confirm(self.keys, *accept.signer(), &request, accept.id()).body().clone()
        };
        if self.rides.len() >= RIDES_MAX {
            self.rides.pop_first();
        }
        self.rides.insert(confirm.agreement_id, (secret, drop));
        let confirm = stage.sign(self.keys, confirm);
        stage.tell(accept.signer().to_peer_key(), &confirm);
    }

    fn on_request(&mut self, stage: &mut Stage, _from: PeerKey, frame: &Frame) -> Option<Reply> {
        let (content, pickup, agreement) = match stage.told_where(frame) {
            Some((status, pickup)) => {
                let is_early = stage.number_of(status.signer()).is_some_and(|key| key % 2 == 1);
                let agreement = status.body().entries.first().map(|entry| entry.agreement_id);
                (Frame::statement(status.bytes()), Some(pickup), agreement.filter(|_| is_early))
            }
            None => {
                let agreement = said::<Boarded>(frame).map(|boarded| boarded.body().agreement_id);
                (Frame::new(FrameContent::None), None, agreement)
            }
        };
        let drop = agreement.and_then(|agreement| self.rides.get(&agreement)).map(|(_, drop)| drop.clone());
        let openings = [pickup.map(Attachment::PickupOpening), drop.map(Attachment::DropOpening)];
        Reply::now(&openings.into_iter().flatten().fold(content, Frame::with))
    }

    fn boarding_secret(&self, agreement: &AgreementId) -> Option<[u8; 16]> {
        self.rides.get(agreement).map(|(secret, _)| *secret)
    }
}
