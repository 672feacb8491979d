use super::*;

const ROUND_TRIP: Duration = Duration::from_millis(200);

/// A link over a relay, with a clock. Each backoff is the longest possible.
struct Line {
    link: Link,
    now: Timestamp,
    sent: u64,
}

impl Line {
    fn new() -> Self {
        let link = Link { path: Some(NetworkPath::new(ROUND_TRIP, true)), ..Link::default() };
        Self { link, now: Timestamp::from_millis(1_800_000_000_000).unwrap(), sent: 0 }
    }

    fn send(&mut self, traffic: Traffic) -> OutboundId {
        self.sent += 1;
        self.link.on_sent(self.now, OutboundId(self.sent), traffic);
        OutboundId(self.sent)
    }

    fn wait(&mut self, time: Duration) {
        self.now = self.now + time;
    }

    fn answer(&mut self, id: OutboundId, after: Duration) {
        self.wait(after);
        self.link.on_answer(self.now, id, |most| most);
        self.link.on_ended(self.now, id);
    }

    fn exchange(&mut self, traffic: Traffic, took: Duration) {
        let id = self.send(traffic);
        self.answer(id, took);
    }

    fn reading(&self) -> (LinkState, usize, usize) {
        let LinkSnapshot { state, room, spare_room, .. } = self.link.snapshot(self.now, false);
        (state, room, spare_room)
    }
}

#[test]
fn silent_and_late_cars_say_nothing_of_the_link() {
    let mut line = Line::new();
    line.send(Traffic::Request);
    assert_eq!(line.reading(), (LinkState::Clear, 47, 47));
    line.exchange(Traffic::Request, Duration::from_secs(5));
    assert_eq!(line.reading(), (LinkState::Clear, 48, 48));
}

#[test]
fn a_late_check_closes_the_window_and_prompt_answers_open_it() {
    let mut line = Line::new();
    let check = line.send(Traffic::Check);
    assert_eq!(line.reading(), (LinkState::Clear, 0, 0));
    line.answer(check, Duration::from_secs(2));
    assert_eq!(line.reading(), (LinkState::Congested, 0, 0));
    assert_eq!(line.link.round_trip(line.now), Duration::from_secs(2));
    line.wait(Duration::from_secs(8));
    assert_eq!(line.reading(), (LinkState::Congested, 2, 0));

    (0..6).for_each(|_| line.exchange(Traffic::Request, ROUND_TRIP));
    assert_eq!(line.reading(), (LinkState::Slowed, 8, 8));
    line.exchange(Traffic::Request, ROUND_TRIP);
    assert_eq!(line.reading(), (LinkState::Clear, 48, 48));
}

#[test]
fn of_checks_that_are_sent_together_only_the_first_answer_counts() {
    let mut line = Line::new();
    let [prompt, late] = [Traffic::Check; 2].map(|check| line.send(check));
    line.answer(prompt, ROUND_TRIP);
    line.answer(late, Duration::from_secs(5));
    assert_eq!(line.reading(), (LinkState::Clear, 48, 48));
}

#[test]
fn one_gap_slows_the_link_and_a_second_congests_it_for_a_minute() {
    let mut line = Line::new();
    for state in [LinkState::Slowed, LinkState::Congested] {
        line.link.on_gap(line.now, Duration::from_secs(4), |_| Duration::ZERO);
        assert_eq!(line.reading().0, state);
    }
    line.wait(SLOWDOWN_TTL);
    assert_eq!(line.reading(), (LinkState::Clear, 48, 48));
}

#[test]
fn a_short_queue_that_stands_is_congestion() {
    let mut line = Line::new();
    let states = [(); 5].map(|()| {
        line.exchange(Traffic::Check, Duration::from_millis(600));
        line.link.is_congested(line.now)
    });
    assert_eq!(states, [false, false, false, false, true]);
}

#[test]
fn a_quote_begins_with_one_probe() {
    let mut line = Line::new();
    assert_eq!(line.link.slow_start_room(line.now), 1);
    let probe = line.send(Traffic::Request);
    assert_eq!(line.link.slow_start_room(line.now), 0);
    line.answer(probe, ROUND_TRIP);
    assert_eq!(line.link.slow_start_room(line.now), 48);
}
