//! The plan of the kills: targets, times and durations. The seed determines the plan; the
//! victims also depend on the state of the nodes at that time.

use std::sync::Arc;
use std::time::Duration;

use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;
use tokio::sync::broadcast::Receiver;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::node::Role;
use crate::people::draws;
use crate::stage::{KillTrigger, SharedState};

/// The random stream of the plan; people use those below.
const PLAN_STREAM: u64 = 1 << 32;
/// How long a kill that needs a settlement waits for one.
const SETTLEMENT_TIMEOUT: Duration = Duration::from_secs(30);

/// The target of a kill.
#[derive(Debug, Clone, Copy)]
enum KillTarget {
    /// Any node, in any state.
    Any,
    /// A rider, this long after it has requested a ride.
    Asking(Duration),
    /// A driver, this long after it has signed an ACCEPT.
    Accepting(Duration),
    /// The driver or the rider of an open agreement.
    Riding,
    /// Both of them at the same time.
    Both,
    /// The relay.
    Relay,
}

impl KillTarget {
    const fn name(self) -> &'static str {
        match self {
            Self::Any => "any node",
            Self::Asking(_) => "a rider that asks",
            Self::Accepting(_) => "a driver that accepts",
            Self::Riding => "one side of an agreement",
            Self::Both => "both sides of an agreement",
            Self::Relay => "the relay",
        }
    }
}

/// A kill of the plan.
#[derive(Debug)]
struct PlannedKill {
    /// Time since the previous kill.
    after: Duration,
    aim: KillTarget,
    /// Chooses among the possible victims.
    draw: u64,
    /// Time until the process is started again.
    down: Duration,
}

impl PlannedKill {
    fn draw(rng: &mut ChaCha8Rng, per_minute: u32) -> Self {
        let share = f64::from(rng.random_range(1..=1_000_000)) / 1_000_000.0;
        let mean = Duration::from_mins(1).as_secs_f64() / f64::from(per_minute);
        // A settlement takes ten to twenty milliseconds with a disk.
        let aim = match rng.random_range(0..100) {
            0..26 => KillTarget::Any,
            26..52 => KillTarget::Asking(Duration::from_millis(rng.random_range(0..30))),
            52..74 => KillTarget::Accepting(Duration::from_millis(rng.random_range(0..8))),
            74..89 => KillTarget::Riding,
            89..97 => KillTarget::Both,
            _ => KillTarget::Relay,
        };
        // Mostly a quick restart; often one after holds and ACK timeouts have expired (15 s), if
        // there may be one; sometimes one after the other side has given up (60 s).
        let is_settling = matches!(aim, KillTarget::Asking(_) | KillTarget::Accepting(_));
        let down = match rng.random_range(0..100) {
            0..40 => 0..1_000,
            40..60 => 1_000..8_000,
            60..80 if !is_settling => 1_000..8_000,
            60..96 => 8_000..25_000,
            _ => 62_000..75_000,
        };
        Self {
            after: Duration::from_secs_f64(-mean * share.ln()),
            aim,
            draw: rng.random_range(0..u64::MAX),
            down: Duration::from_millis(rng.random_range(down)),
        }
    }
}

/// Kills and restarts nodes until the stage is closed; then it starts all that are down.
///
/// With `roll_back` drivers restart with an old copy of their home: the soak must detect
/// this.
pub(crate) async fn run(stage: Arc<SharedState>, per_minute: u32, roll_back: bool) {
    let mut rng = draws(stage.seed, PLAN_STREAM);
    let mut moments = stage.moments.subscribe();
    let mut restarts = JoinSet::new();
    while !stage.is_closing() {
        let strike = PlannedKill::draw(&mut rng, per_minute.max(1));
        let closing = stage.closing.notified();
        tokio::select! {
            () = sleep(strike.after) => {}
            () = closing => break,
        }
        for victim in aim(&stage, &strike, &mut moments).await {
            let node = &stage.nodes[victim];
            if stage.is_closing() || !node.take() {
                continue;
            }
            node.kill();
            if roll_back && node.role == Role::Driver {
                node.roll_back().expect("a home can be copied");
            }
            *stage.board().kills.entry(strike.aim.name()).or_default() += 1;
            restarts.spawn(again(Arc::clone(&stage), victim, strike.down));
        }
        while restarts.try_join_next().is_some() {}
    }
    while restarts.join_next().await.is_some() {}
}

/// The victims of a kill; none when there is no possible victim.
async fn aim(stage: &SharedState, strike: &PlannedKill, moments: &mut Receiver<KillTrigger>) -> Vec<usize> {
    let one = |from: &[usize]| -> Vec<usize> {
        let number = usize::try_from(strike.draw % from.len().max(1) as u64).unwrap_or_default();
        from.get(number).copied().into_iter().collect()
    };
    match strike.aim {
        KillTarget::Any => {
            let all = stage.nodes.iter().filter(|node| !node.spared && node.role != Role::Relay);
            one(&all.map(|node| node.index).collect::<Vec<_>>())
        }
        KillTarget::Relay => {
            stage.nodes.iter().filter(|node| node.role == Role::Relay).map(|node| node.index).collect()
        }
        KillTarget::Asking(after) => {
            let asks = |moment| match moment {
                KillTrigger::Asked(node) => (!stage.nodes[node].spared).then_some(node),
                KillTrigger::Held(_) => None,
            };
            next(moments, asks, after).await
        }
        KillTarget::Accepting(after) => {
            let accepts = |moment| match moment {
                KillTrigger::Held(node) => (!stage.nodes[node].spared).then_some(node),
                KillTrigger::Asked(_) => None,
            };
            next(moments, accepts, after).await
        }
        KillTarget::Riding | KillTarget::Both => {
            let bound: Vec<(usize, String)> =
                stage.board().bound.iter().map(|(node, agreement)| (*node, agreement.clone())).collect();
            let nodes: Vec<usize> = bound.iter().map(|(node, _)| *node).collect();
            let first = one(&nodes);
            if matches!(strike.aim, KillTarget::Riding) {
                return first;
            }
            let agreement =
                bound.iter().find(|(node, _)| first.contains(node)).map(|(_, agreement)| agreement);
            bound.iter().filter(|(_, other)| Some(other) == agreement).map(|(node, _)| *node).collect()
        }
    }
}

/// Waits for the next matching moment, and then for the delay.
async fn next(
    moments: &mut Receiver<KillTrigger>,
    wanted: impl Fn(KillTrigger) -> Option<usize>,
    after: Duration,
) -> Vec<usize> {
    // Earlier moments do not count.
    *moments = moments.resubscribe();
    let found = async {
        loop {
            match moments.recv().await {
                Ok(moment) => {
                    if let Some(node) = wanted(moment) {
                        return Some(node);
                    }
                }
                Err(tokio::sync::broadcast::error::RecvError::Lagged(_)) => {}
                Err(tokio::sync::broadcast::error::RecvError::Closed) => return None,
            }
        }
    };
    let Ok(Some(node)) = timeout(SETTLEMENT_TIMEOUT, found).await else { return Vec::new() };
    sleep(after).await;
    vec![node]
}

/// Restarts a killed node.
async fn again(stage: Arc<SharedState>, victim: usize, down: Duration) {
    let node = &stage.nodes[victim];
    // All nodes run again when the kills are over.
    if !stage.is_closing() {
        let _sooner = timeout(down, stage.closing.notified()).await;
    }
    match node.start().await {
        Ok(took) => {
            let mut board = stage.board();
            board.restarts += 1;
            board.ready.push(took);
        }
        Err(why) => stage.violation(format!("{} does not start again: {why}", node.name)),
    }
    stage.is_back(node);
    node.give_back();
}
