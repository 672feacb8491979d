//! One side of a ride turns dishonest after boarding, and signs what it likes about changes (P30).

use std::sync::Arc;

use hailmesh_market::route::{ChangeState, Itinerary, NewRoute, RouteCommand};
use hailmesh_market::{Action, Config, Record, Role, Waypoint};
use hailmesh_sim::cluster::people::{HERE, NEAR, THERE, place, profile, ride_request};
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_types::{Amount, Duration, Private, StatementId, Tariff, Text};
use hailmesh_wire::route::{Change, ChangePlaces, Progress, RouteNote};
use hailmesh_wire::{
    AcceptMode, Body, Complete, Confirm, Extensions, FareItem, Frame, FrameContent, ItemCode, Note,
    NoteContent, RideState, Signed, SigningKey, SimulatedSignatures, Verified,
};

const DRIVER: Name = 0;
const RIDER: Name = 1;
const FAR: &str = "40.7769,-73.8740";

struct Ride {
    cluster: Cluster,
    confirm: Signed<Confirm>,
    counter: u8,
}

fn waypoint(at: &str) -> Waypoint {
    Waypoint::new(place(at).0, Text::default())
}

fn sent<T: Body>(cluster: &Cluster) -> impl Iterator<Item = Signed<T>> {
    cluster.sent.iter().filter_map(|(_, _, frame)| match Frame::decode(frame).ok()?.content {
        FrameContent::Statement(bytes) => Signed::decode(bytes).ok(),
        _ => None,
    })
}

impl Ride {
    fn boarded(mode: AcceptMode) -> Self {
        let mut cluster = Cluster::new(Arc::new(SimulatedSignatures::new([7; 32])), 1);
        for role in [Role::Driver, Role::Rider] {
            let name = cluster.add(Some(role), Config::default());
            cluster.start(name);
        }
        cluster.go_online(DRIVER, HERE, profile(mode));
        cluster.execute(RIDER, Action::from(ride_request(NEAR, THERE))).unwrap();
        assert!(cluster.run_until(60_000, |cluster| !cluster.rides(DRIVER).is_empty()));
        let ride = cluster.rides(DRIVER)[0].ride;
        cluster.execute(DRIVER, Action::Accept(ride)).ok();
        assert!(cluster.run_until(60_000, |cluster| cluster.rides(RIDER)[0].state == RideState::EnRoute));
        let secret = cluster.rides(RIDER).remove(0).boarding_secret.unwrap().0;
        cluster.execute(DRIVER, Action::Board(ride, secret)).unwrap();
        cluster.run(900_000);
        let confirm = sent(&cluster).next().unwrap();
        Self { cluster, confirm, counter: 0 }
    }

    fn itinerary(&self, name: Name) -> Itinerary {
        let market = self.cluster.hosts[name].market.as_ref().unwrap();
        market.itinerary(self.cluster.rides(name)[0].ride, self.cluster.time(name)).unwrap()
    }

    fn forge<T: Body>(&mut self, by: Name, body: T) -> StatementId {
        let (host, own) = (&self.cluster.hosts[by], [self.confirm.body().to, *self.confirm.signer()][by]);
        let key = host.journal.records.iter().find_map(|record| match record {
            Record::Key(key) if key.key == own => Some(SigningKey::from_bytes(&key.secret.0)),
            _ => None,
        });
        let signed =
            Verified::sign_with(&*self.cluster.signatures, &key.unwrap(), self.confirm.network(), body);
        self.cluster.ask_by_hand(host.peer, 1 - by, Frame::statement(signed.bytes()).encode());
        signed.id()
    }

    fn forge_note(&mut self, by: Name, content: RouteNote) -> StatementId {
        let Confirm { to, issued, agreement_id, .. } = *self.confirm.body();
        let to = [*self.confirm.signer(), to][by];
        self.counter += 1;
        self.forge(by, Note::new(to, issued, agreement_id, self.counter - 1, &NoteContent::Route(content)))
    }

    /// The honest rider signs a change. Returns its id and total.
    fn change(&mut self, to: &str) -> (Option<StatementId>, Amount) {
        let (ride, now) = (self.cluster.rides(RIDER)[0].ride, self.cluster.time(RIDER));
        let route = NewRoute::new(Vec::new(), Some(waypoint(to)));
        let market = self.cluster.hosts[RIDER].market.as_mut().unwrap();
        let total = market.quote_change(now, ride, &route).unwrap().total.amount;
        self.cluster.execute(RIDER, RouteCommand::Change(ride, route, total)).unwrap();
        self.cluster.run(1_000);
        (sent::<Note>(&self.cluster).last().map(|note| note.id()), total)
    }

    fn forge_bill(&mut self, change: Option<StatementId>, total: Amount) {
        let bill = Complete {
            to: *self.confirm.signer(),
            issued: self.cluster.time(DRIVER),
            agreement_id: self.confirm.body().agreement_id,
            confirm_id: self.confirm.id(),
            board_secret: None,
            dist: 0,
            ride_time: Duration::ZERO,
            wait: Duration::ZERO,
            items: vec![FareItem { code: ItemCode::Base, amount: total }],
            total,
            amended: change.is_some(),
            ext: Extensions::of_billed_change(change),
        };
        self.forge(DRIVER, bill);
    }
}

#[test]
fn no_answers_and_no_bill_make_a_rider_pay_more_than_the_change_in_force() {
    // Route 0 is that of the REQUEST, 1 a dearer change, 2 a cheaper one, and 3 one that the driver has made up.
    type Answers = &'static [(usize, bool)];
    let cases: [(Answers, [usize; 4]); 6] = [
        (&[], [0, 1, 2, 0]),
        (&[(3, true)], [0, 1, 2, 0]),
        (&[(1, false), (1, true)], [0, 0, 2, 0]),
        (&[(2, false), (1, true)], [0; 4]),
        (&[(1, true), (2, true)], [2; 4]),
        (&[(2, true), (2, false), (1, true)], [2; 4]),
    ];
    for (answers, in_force) in cases {
        for (named, in_force) in in_force.into_iter().enumerate() {
            let mut ride = Ride::boarded(AcceptMode::Ask);
            let mut routes = vec![(None, ride.itinerary(RIDER).total.unwrap().amount)];
            routes.extend([FAR, HERE].map(|to| ride.change(to)));
            let (after, total, places) = (Progress::default(), routes[1].1, ride.confirm.id());
            let made_up = Change { number: 3, after, dist: 1, ride_time: Duration::ZERO, total, places };
            routes.push((Some(ride.forge_note(DRIVER, RouteNote::Change(made_up))), total));
            for (route, yes) in answers {
                ride.forge_note(DRIVER, RouteNote::Answer(routes[*route].0.unwrap(), *yes));
            }
            ride.forge_bill(routes[named].0, routes[named].1);
            let (view, due) = (ride.cluster.rides(RIDER).remove(0), routes[in_force].1);
            assert_eq!(
                (view.fare.unwrap().0, view.signed),
                (due, routes[named].1 <= due),
                "{answers:?} {named}"
            );
        }
    }
}

#[test]
fn a_driver_declines_a_change_that_cannot_be_true_and_takes_no_cheap_one_by_itself() {
    fn priced(change: &mut Change, dist: u32, seconds: u32) {
        (change.dist, change.ride_time) = (dist, Duration::from_secs(seconds));
        change.total = Tariff::default().fare(dist, change.ride_time, Duration::ZERO).unwrap().total;
    }
    type Lie = fn(&mut Change);
    let lies: [(Lie, Option<ChangeState>); 7] = [
        (|_| {}, Some(ChangeState::Accepted)),
        (|it| priced(it, 10_000, 1), Some(ChangeState::Pending)),
        (|it| priced(it, 5_000, 9_000), Some(ChangeState::Declined)),
        (|it| it.total = Amount::ZERO, Some(ChangeState::Declined)),
        (|it| it.after.passed = 3, Some(ChangeState::Declined)),
        (|it| it.places = StatementId::from_bytes([0; 32]), Some(ChangeState::Declined)),
        (|it| it.number = 2, None),
    ];
    for (index, (lie, state)) in lies.into_iter().enumerate() {
        let mut ride = Ride::boarded(AcceptMode::Auto);
        let places =
            ChangePlaces { salt: Private([0; 16]), from: place(NEAR), via: Vec::new(), to: waypoint(FAR) };
        let (places, after) = (ride.forge_note(RIDER, RouteNote::Places(places)), Progress::default());
        let mut change =
            Change { number: 1, after, dist: 0, ride_time: Duration::ZERO, total: Amount::ZERO, places };
        priced(&mut change, 13_000, 2_400);
        lie(&mut change);
        let id = ride.forge_note(RIDER, RouteNote::Change(change));
        ride.forge_note(RIDER, RouteNote::Answer(id, true));
        assert_eq!(ride.itinerary(DRIVER).change.map(|change| change.state), state, "lie {index}");
    }
}
