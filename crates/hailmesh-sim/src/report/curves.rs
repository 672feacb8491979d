//! What the plots of a run are drawn from.

use serde::{Deserialize, Serialize};

use super::figures::{count, rounded};
use crate::outcome::{Moment, RunOutcome};

/// Bins of time at most: a plot is not finer than a screen.
const BINS_MAX: u64 = 120;
/// With few requests, bins are wider, down to so many: a share of two or three requests shows only noise.
const BINS_MIN: u64 = 8;
const REQUESTS_PER_BIN: u64 = 12;
/// Maximum number of samples of a run. Those of a month would make its report tens of megabytes.
const LOOKS_MAX: usize = 240;
/// Bins of waits.
const WAIT_BINS: u64 = 60;

/// The curves of one run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Curves {
    /// The matching policy.
    pub policy: String,
    /// The number of cars.
    pub fleet: u32,
    /// Seed of the run.
    pub seed: u64,
    /// Width of a bin of waits, seconds.
    pub wait_bin_s: f64,
    /// The histogram of waits: the number of riders picked up in each bin of waiting time.
    pub waits: Vec<u32>,
    /// Width of a bin of time, seconds.
    pub bin_s: f64,
    /// What became of the requests of each bin of time.
    pub bins: Vec<Bin>,
    /// Samples of the nodes' traffic and views over time; none for a dispatcher.
    #[serde(default)]
    pub looks: Vec<Look>,
}

/// A sample of the nodes' views, and of their traffic since the previous sample.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Look {
    /// The time of the sample, seconds.
    pub at_s: f64,
    /// Nodes that were up.
    pub nodes: u32,
    /// Live offers of cars.
    pub cars: u32,
    /// Live offers of riders who waited.
    pub riders: u32,
    /// Messages a node and second.
    pub messages: f64,
    /// Bytes a node and second.
    pub bytes: f64,
    /// Share of the live offers on its topics that a node knew, 0 to 1; none when there
    /// was nothing to know.
    pub view: Option<f64>,
}

/// The requests made within one bin of time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Bin {
    /// The number of requests made in the bin.
    pub requested: u32,
    /// The bin's requests that were picked up.
    pub served: u32,
    /// The total wait of the bin's requests, lost ones as the whole patience, seconds.
    pub waited_s: f64,
}

impl Curves {
    /// The curves of a run.
    #[must_use]
    pub fn of(run: &RunOutcome) -> Self {
        let last = run.rides.iter().map(|ride| ride.requested_ms).max().unwrap_or(0);
        let most_bins = (run.rides.len() as u64 / REQUESTS_PER_BIN).clamp(BINS_MIN, BINS_MAX);
        // Whole minutes, as many of them as it takes.
        let bin_ms = 60_000 * (last / 60_000 + 1).div_ceil(most_bins);
        let mut bins = vec![Bin::default(); (last / bin_ms + 1) as usize];
        let longest = run.rides.iter().filter_map(|ride| ride.wait_ms()).max().unwrap_or(0);
        let wait_bin_ms = (run.patience_ms.max(longest).max(1)).div_ceil(WAIT_BINS);
        let mut waits = vec![0; WAIT_BINS as usize + 1];
        for ride in &run.rides {
            let bin = &mut bins[(ride.requested_ms / bin_ms) as usize];
            bin.requested += 1;
            let wait = ride.wait_ms();
            bin.waited_s += wait.unwrap_or(run.patience_ms) as f64 / 1_000.0;
            if let Some(wait) = wait {
                bin.served += 1;
                waits[(wait / wait_bin_ms) as usize] += 1;
            }
        }
        for bin in &mut bins {
            bin.waited_s = rounded(bin.waited_s, 1);
        }
        Self {
            policy: run.policy.to_string(),
            fleet: run.fleet,
            seed: run.seed,
            wait_bin_s: wait_bin_ms as f64 / 1_000.0,
            waits,
            bin_s: bin_ms as f64 / 1_000.0,
            bins,
            looks: looks(&run.moments),
        }
    }

    /// Requests of the run.
    pub fn requested(&self) -> u64 {
        self.bins.iter().map(|bin| u64::from(bin.requested)).sum()
    }
}

/// Rates between moments. The first covers the time before the first request.
fn looks(moments: &[Moment]) -> Vec<Look> {
    let step = moments.len().div_ceil(LOOKS_MAX).max(1);
    let spans = moments.iter().step_by(step).zip(moments.get(1..).unwrap_or_default().chunks(step));
    let looks = spans.map(|(before, span)| {
        let moment = span.last().unwrap_or(before);
        let span_s = moment.at_ms.saturating_sub(before.at_ms).max(1) as f64 / 1_000.0;
        let rate = |of: fn(&Moment) -> u64| {
            let per_node = span.iter().map(|moment| count(of(moment)) / f64::from(moment.nodes.max(1)));
            rounded(per_node.sum::<f64>() / span_s, 2)
        };
        Look {
            at_s: rounded(moment.at_ms as f64 / 1_000.0, 1),
            nodes: moment.nodes,
            cars: moment.cars,
            riders: moment.riders,
            messages: rate(|moment| moment.messages),
            bytes: rate(|moment| moment.bytes),
            view: moment.view.map(|thousandths| f64::from(thousandths) / 1_000.0),
        }
    });
    looks.collect()
}

#[cfg(test)]
mod tests {
    use super::super::sample::run;
    use super::*;

    #[test]
    fn every_request_is_in_one_bin() {
        let outcome = run("p2p", 1, 0, &[Some(0), None, Some(600), Some(31)]);
        let curves = Curves::of(&outcome);
        assert_eq!(curves.requested(), 4);
        assert_eq!(curves.waits.iter().sum::<u32>(), 3);
        assert_eq!((curves.waits[0], curves.waits[3], curves.waits[60]), (1, 1, 1));
        let served: Vec<u32> = curves.bins.iter().map(|bin| bin.served).collect();
        assert_eq!(served, [1, 0, 1, 1]);
        assert_eq!(curves.bins[1].waited_s, 600.0);
    }

    #[test]
    fn a_day_has_no_more_bins_than_a_screen() {
        let curves = Curves::of(&run("p2p", 1, 0, &[Some(1); 1_440]));
        assert_eq!((curves.bins.len(), curves.bin_s), (120, 720.0));
        assert_eq!(curves.requested(), 1_440);
        assert!(Curves::of(&run("p2p", 1, 0, &[])).bins.iter().all(|bin| bin.requested == 0));
    }

    #[test]
    fn a_quiet_month_has_few_bins_and_samples() {
        let mut outcome = run("p2p", 1, 0, &[Some(1); 120]);
        let moment =
            |number: u64| Moment { at_ms: number * 30_000, nodes: 10, messages: 600, ..Moment::default() };
        outcome.moments = (0..86_400).map(moment).collect();
        let curves = Curves::of(&outcome);
        assert_eq!((curves.bins.len(), curves.looks.len()), (10, 240));
        assert!(curves.looks.iter().all(|look| look.messages == 2.0));
    }

    #[test]
    fn traffic_is_a_rate_between_samples() {
        let mut outcome = run("p2p", 1, 0, &[Some(1)]);
        let moment = |at_ms, messages, view| Moment { at_ms, nodes: 10, messages, view, ..Moment::default() };
        outcome.moments =
            vec![moment(0, 9_999, None), moment(30_000, 600, Some(950)), moment(60_000, 0, None)];
        let looks = Curves::of(&outcome).looks;
        let seen: Vec<(f64, f64, Option<f64>)> =
            looks.iter().map(|look| (look.at_s, look.messages, look.view)).collect();
        assert_eq!(seen, [(30.0, 2.0, Some(0.95)), (60.0, 0.0, None)]);
    }
}
