use ed25519_dalek::SigningKey;
use hailmesh_types::{Amount, Cell, Class, Features, GeoPoint, Hash, Resolution, Seats, Tariff};
use hailmesh_wire::{
    Accept, AcceptMode, Body, DriverOffer, DriverTerms, Extensions, FareKind, NetworkId, Prev, Request,
    Verified,
};

use self::AcceptMode::{Ask, Auto};
use self::Question::{Dial, Probe};
use super::*;
use crate::book::BookedDriver;
use crate::config::Timers;
use crate::order::RideOrder;
use crate::peers::link::LinkState;
use crate::rider::asked::{Asked, PendingAccept};
use crate::rider::certificates::Certificates;
use crate::rider::stage::Stage;
use crate::trust::certificates::Level;

const REQUEST: Question = Question::Request { limit: None };

fn now() -> Timestamp {
    Timestamp::from_millis(1_800_000_000_000).unwrap()
}

const fn seconds(count: u32) -> Duration {
    Duration::from_secs(count)
}

fn pickup() -> GeoPoint {
    "40.7580,-73.9855".parse().unwrap()
}

fn signed<T: Body>(signer: u8, body: T) -> Verified<T> {
    Verified::sign(&SigningKey::from_bytes(&[signer; 32]), NetworkId::of(&"test".parse().unwrap()), body)
}

/// A free car so many minutes away. They also name it.
fn car(minutes: u8, accept_mode: AcceptMode) -> Ranked {
    let terms = DriverTerms {
        class: Class::STANDARD,
        seats: Seats::ONE,
        features: Features::NONE,
        tariff: Tariff::default(),
        accept_mode,
    };
    let offer = DriverOffer {
        seq: 1,
        issued: now(),
        ttl: seconds(120),
        cell: Cell::at(pickup(), Resolution::DRIVER),
        slot: 0,
        live: Some(terms),
        addrs: Vec::new(),
        cert_id: None,
        certs: Vec::new(),
        pow: None,
        head: None,
        ext: Extensions::NONE,
    };
    let since = now() - seconds(100);
    let drive = seconds(60 * u32::from(minutes));
    Ranked {
        booked: BookedDriver {
            offer: signed(minutes, offer),
            cert: None,
            since,
            level: Level::L0,
            repeats: false,
        },
        drive,
        compared_drive: drive,
        least_drive: drive,
        penalty: Duration::ZERO,
        fare: None,
        fare_ms: 0,
        rule_ms: 0,
        due: since,
        is_first: false,
        is_connected: false,
    }
}

/// A car whose cell hides up to four minutes.
fn doubtful_car(minutes: u8, accept_mode: AcceptMode) -> Ranked {
    let car = car(minutes, accept_mode);
    Ranked { least_drive: car.drive.saturating_sub(seconds(240)), ..car }
}

/// A REQUEST that was sent so long ago. A driver who decides has answered WAIT.
fn asked(car: Ranked, age_ms: u32) -> Asked {
    let request = Request {
        to: *car.booked.key(),
        issued: now() - Duration::from_millis(age_ms),
        offer_id: car.booked.offer.id(),
        driver_slot: 0,
        rider_slot: 0,
        attempt: 1,
        nonce: [0; 16],
        pickup_cell: Cell::at(pickup(), Resolution::PICKUP),
        drop_cell: None,
        dist: 1_000,
        ride_time: seconds(300),
        party: Seats::ONE,
        class: Class::STANDARD,
        features: Features::NONE,
        max_fare: Amount::MAX,
        ttl: seconds(15),
        counter_id: None,
        invite_id: None,
        cert_id: None,
        certs: Vec::new(),
        pow: None,
        ext: Extensions::NONE,
    };
    Asked {
        request: signed(0, request),
        counter: None,
        human: car.is_human(),
        answer_time: Duration::from_millis(300),
        waits: car.is_human(),
        is_queued: false,
        preference: car.preference(),
        offer: car.booked,
    }
}

struct Case {
    search: Search,
    cars: Survey,
    link: LinkSnapshot,
}

impl Case {
    /// A search of ten seconds on a clear link.
    fn of(ranked: impl IntoIterator<Item = Ranked>) -> Self {
        let request = RideOrder { patience: seconds(600), ..RideOrder::new(pickup(), None) };
        let started = now() - seconds(10);
        let ride = "01J00000000000000000000000".parse().unwrap();
        let key = SigningKey::from_bytes(&[0; 32]).verifying_key().into();
        let round_trip = Duration::from_millis(200);
        Self {
            search: Search::new(ride, key, request, Certificates::default(), &Timers::default(), started),
            cars: Survey { ranked: ranked.into_iter().collect(), ..Survey::default() },
            link: LinkSnapshot {
                state: LinkState::Clear,
                is_doubted: false,
                round_trip,
                room: 48,
                spare_room: 48,
            },
        }
    }

    fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    fn asking(mut self, asked: Asked) -> Self {
        self.search.last_request = Some(asked.request.body().issued);
        self.search.first_request = self.search.last_request;
        self.search.asks.insert(asked.request.id(), asked);
        self
    }

    fn with_pending_accept(self, car: Ranked) -> Self {
        let asked = asked(car, 1_000);
        let accept = Accept {
            to: self.search.key,
            issued: now(),
            request_id: asked.request.id(),
            offer_id: asked.offer.offer.id(),
            tariff_hash: Hash::from_bytes([0; 32]),
            lane: 0,
            slot: 0,
            prev: Prev::FIRST,
            fare_kind: FareKind::Fixed,
            fare: Amount::ZERO,
            eta: seconds(60),
            hold: seconds(10),
            pickup_by: now() + seconds(600),
            vehicle_commit: Hash::from_bytes([0; 32]),
            ext: Extensions::NONE,
        };
        let pending = PendingAccept { asked, accept: signed(1, accept), until: now() + seconds(5) };
        self.with(|case| _ = case.search.stage.hold_accept(pending))
    }

    fn plan(&self) -> Plan<'_> {
        plan(&self.search, &self.cars, self.link, now(), 0)
    }

    /// The questions with their cars, and the milliseconds to the next evaluation.
    fn steps(&self) -> (Vec<(Question, u32)>, Option<u64>) {
        let plan = self.plan();
        let questions =
            plan.questions.iter().map(|(question, car)| (*question, car.drive.as_millis() / 60_000));
        (questions.collect(), plan.next_evaluation_at.map(|at| at.millis_since(now())))
    }
}

#[test]
fn a_search_without_a_car() {
    use WaitsFor::*;
    let two = |mode| Case::of([car(2, mode), car(5, mode)]);
    let later = |car| Ranked { due: now() + seconds(3), ..car };
    let limited = |limit_s| Question::Request { limit: Some(seconds(limit_s)) };
    let queued = |car| Asked { is_queued: true, ..asked(car, 500) };
    let congested = |case: &mut Case| {
        case.link = LinkSnapshot { state: LinkState::Congested, room: 1, spare_room: 0, ..case.link }
    };
    #[rustfmt::skip]
    let table = [
        ("asks the best car", two(Auto), vec![(REQUEST, 2)], 400, CarAnswering),
        ("rings the best phone", two(Ask), vec![(REQUEST, 2)], 100, DriverDeciding),
        ("knows no car", Case::of([]).with(|it| it.cars.shortage = Some(NoCarKnown)), vec![], 5_000, NoCarKnown),
        ("has only just come", two(Auto).with(|it| it.cars.is_early = true), vec![], 100, LookingAround),
        ("waits for its turn", Case::of([later(car(2, Auto))]), vec![], 3_000, RivalsTurn),
        ("takes a car whose turn has come", Case::of([later(car(2, Auto)), car(5, Auto)]), vec![(REQUEST, 5)], 400, CarAnswering),
        ("gives a REQUEST its time", two(Auto).asking(asked(car(1, Auto), 100)), vec![], 300, CarAnswering),
        ("hedges after that time", two(Auto).asking(asked(car(1, Auto), 400)), vec![(REQUEST, 2)], 400, CarAnswering),
        ("hedges no more than K", [6, 7, 8].iter().fold(two(Auto), |it, n| it.asking(asked(car(*n, Auto), 500))), vec![], 300, CarAnswering),
        ("has only a silent car", Case::of([]).asking(asked(car(1, Auto), 900)), vec![], 5_000, NoCarAnswers),
        ("leaves the first driver alone", two(Ask).asking(asked(car(1, Ask), 5_000)), vec![], 3_000, DriverDeciding),
        ("then rings a second phone", two(Ask).asking(asked(car(1, Ask), 8_000)), vec![(REQUEST, 2)], 100, DriverDeciding),
        ("unless it has had a gap", two(Ask).asking(asked(car(1, Ask), 8_000)).with(|it| it.search.online_since = Some(now() - seconds(4))), vec![], 4_000, DriverDeciding),
        ("rings a better phone at once", two(Ask).asking(asked(car(4, Ask), 500)), vec![(REQUEST, 2)], 100, DriverDeciding),
        ("stands in a car's queue", Case::of([]).asking(queued(car(1, Ask))), vec![], 5_000, RivalsTurn),
        ("probes doubtful cars", Case::of([doubtful_car(5, Ask), doubtful_car(6, Ask)]), vec![(Probe, 5), (Probe, 6)], 1_350, ComparingCars),
        ("limits the one doubtful car", Case::of([doubtful_car(5, Ask), car(7, Ask)]), vec![(limited(465), 5)], 100, DriverDeciding),
        ("dials ahead of a long round trip", two(Auto).with(|it| it.link.round_trip = seconds(1)), vec![(Dial, 2), (Dial, 5), (REQUEST, 2)], 400, CarAnswering),
        ("sends no probe when congested", Case::of([doubtful_car(5, Ask), doubtful_car(8, Ask)]).with(congested), vec![(REQUEST, 5)], 100, DriverDeciding),
        ("waits for the window", two(Auto).with(|it| it.link.room = 0), vec![], 100, SlowConnection),
        ("doubts its signal", two(Auto).with(|it| it.link.is_doubted = true), vec![], 5_000, SlowConnection),
    ];
    for (name, case, questions, next_evaluation_ms, waits_for) in table {
        assert_eq!(
            (case.steps(), case.plan().waits_for),
            ((questions, Some(next_evaluation_ms)), waits_for),
            "{name}"
        );
    }
}

#[test]
fn a_search_with_a_pending_accept() {
    let far_better = || Case::of([car(2, Auto)]).with_pending_accept(car(9, Auto));
    #[rustfmt::skip]
    let table = [
        ("confirms the best car", Case::of([car(5, Auto)]).with_pending_accept(car(2, Auto)), vec![], true),
        ("asks no car that is a little better", Case::of([car(1, Auto)]).with_pending_accept(car(2, Auto)), vec![], true),
        ("waits for a better driver", Case::of([]).asking(asked(car(1, Ask), 2_000)).with_pending_accept(car(2, Ask)), vec![], false),
        ("asks a far better car", far_better(), vec![(REQUEST, 2)], false),
        ("waits for the window to ask it", far_better().with(|it| it.link.room = 0), vec![], false),
        ("confirms when the hold runs out", far_better().with(|case| if let Stage::HoldingAccept(pending) = &mut case.search.stage { pending.until = now() }), vec![], true),
    ];
    for (name, case, questions, confirms) in table {
        assert_eq!((case.steps().0, case.plan().confirms), (questions, confirms), "{name}");
    }
}

#[test]
fn a_search_beside_an_agreed_car() {
    let limit = Some(seconds(400));
    let beside = |cars: Vec<Ranked>| Case::of(cars).with(|it| it.cars.change_limit = limit);
    let two = || beside(vec![car(5, Auto), car(2, Auto)]);
    #[rustfmt::skip]
    let table = [
        ("asks the nearest car", two(), vec![(Question::Request { limit }, 2)], None),
        ("asks one at a time", two().asking(asked(car(1, Auto), 600)), vec![], None),
        ("waits for its turn", beside(vec![Ranked { due: now() + seconds(8), ..car(2, Auto) }]), vec![], Some(8_000)),
        ("needs spare room", two().with(|it| it.link.spare_room = 0), vec![], Some(100)),
    ];
    for (name, case, questions, next_evaluation_ms) in table {
        assert_eq!(case.steps(), (questions, next_evaluation_ms), "{name}");
    }
}
