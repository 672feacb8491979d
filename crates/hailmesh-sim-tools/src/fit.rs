//! Fits a [`TimeModel`] to recorded trips, by ridge regression with robust weights.

mod days_off;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use hailmesh_roads::times::{DayKind, DaysOff, FACTOR_MAX, RoutedDrive, Term, TimeModel};
use hailmesh_types::Duration;
use nalgebra::{DMatrix, DVector};
use serde::Serialize;

use days_off::Comparison;

/// A map tells nothing of a place, or of a town, with fewer trips.
pub const TRIPS_MIN: usize = 10;
/// The maximum number of places in a model, the busiest first.
const PLACES_MAX: usize = 600;
/// The variance of a trip's logarithm around its estimate.
const NOISE_VARIANCE: f64 = 0.06;
/// The scale of Geman and McClure's weights. A trip that is off by this logarithm, as after an errand, counts a quarter.
const RESIDUAL_SCALE: f64 = 0.6;
const REWEIGHTING_ROUNDS: usize = 4;
const FOLDS: usize = 5;
/// An estimate is good within this time, or this share of the recorded time.
const GOOD_ERROR_S: f64 = 120.0;
const GOOD_ERROR_SHARE: f64 = 0.25;

/// A drive and the time that it took.
#[derive(Clone, Copy)]
pub struct Sample {
    /// The drive on the plain map.
    pub drive: RoutedDrive,
    /// The recorded time.
    pub took: Duration,
}

impl Sample {
    /// The logarithm of the recorded time over an estimate.
    fn log_ratio(&self, estimate: Duration) -> f64 {
        (seconds(self.took) / seconds(estimate)).ln()
    }

    /// Whether the trip can have been a plain drive.
    pub(crate) fn is_likely(&self) -> bool {
        self.log_ratio(self.drive.time).abs() <= FACTOR_MAX.ln()
    }
}

/// How far estimates are from recorded times.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Accuracy {
    /// The median absolute error.
    pub median_error_s: f64,
    /// The mean absolute error.
    pub mean_error_s: f64,
    /// The share of the estimates within two minutes or 25 %.
    pub good_share: f64,
}

impl Accuracy {
    fn of(samples: &[Sample], estimates: impl Iterator<Item = Duration>) -> Self {
        let errors: Vec<f64> =
            estimates.zip(samples).map(|(time, it)| (seconds(time) - seconds(it.took)).abs()).collect();
        let is_good =
            |(error, it): &(&f64, &Sample)| **error <= GOOD_ERROR_S.max(GOOD_ERROR_SHARE * seconds(it.took));
        Self {
            median_error_s: median(errors.iter().copied()).unwrap_or_default(),
            mean_error_s: errors.iter().sum::<f64>() / errors.len() as f64,
            good_share: errors.iter().zip(samples).filter(is_good).count() as f64 / errors.len() as f64,
        }
    }
}

/// A model with its cross-validated accuracy.
#[derive(Debug)]
pub struct Fit {
    /// The number of trips that were used.
    pub trips: usize,
    /// The accuracy of the plain map.
    pub before: Accuracy,
    /// The accuracy on trips that were held out.
    pub after: Accuracy,
    /// The model of all trips, if its mean error is smaller than the plain map's.
    pub model: Option<TimeModel>,
}

impl Fit {
    /// Fits the weights of a model that has its town and clock. It needs [`TRIPS_MIN`] likely trips.
    /// Without days off that a user has stated, the trips decide.
    #[must_use]
    pub fn of(town: &TimeModel, mut samples: Vec<Sample>, stated: Option<DaysOff>) -> Option<Self> {
        let fitted = |samples: &[Sample]| match stated {
            Some(days) => regress(&town.clone().with_days_off(days), samples, REWEIGHTING_ROUNDS),
            None => fitted(town, samples),
        };
        samples.retain(Sample::is_likely);
        if samples.len() < TRIPS_MIN {
            return None;
        }
        let without = |fold: usize| {
            let others = samples.iter().enumerate().filter(|(index, _)| index % FOLDS != fold);
            fitted(&others.map(|(_, sample)| *sample).collect::<Vec<_>>())
        };
        let models: Vec<TimeModel> = (0..FOLDS).map(without).collect();
        let held_out =
            models.iter().cycle().zip(&samples).map(|(model, sample)| model.estimate(sample.drive));
        let before = Accuracy::of(&samples, samples.iter().map(|sample| sample.drive.time));
        let after = Accuracy::of(&samples, held_out);
        let model = (after.mean_error_s.round() < before.mean_error_s.round()).then(|| fitted(&samples));
        Some(Self { trips: samples.len(), before, after, model })
    }
}

/// The model of these likely trips.
pub(crate) fn fitted(town: &TimeModel, samples: &[Sample]) -> TimeModel {
    let days = compare_days_off(town, DaysOff::default(), samples).map(|days| days.choice());
    regress(&town.clone().with_days_off(days.unwrap_or_default()), samples, REWEIGHTING_ROUNDS)
}

/// The days off that these likely trips suggest, if they contradict those of a model.
pub(crate) fn other_days_off(model: &TimeModel, samples: &[Sample]) -> Option<DaysOff> {
    compare_days_off(model, model.days_off()?, samples)?.contradiction()
}

fn compare_days_off(town: &TimeModel, assumed: DaysOff, samples: &[Sample]) -> Option<Comparison> {
    let hourless = regress(&town.clone().with_utc_offsets(Vec::new()), samples, 0);
    let residuals =
        samples.iter().map(|sample| (sample.drive.start, sample.log_ratio(hourless.estimate(sample.drive))));
    Comparison::of(town, assumed, residuals)
}

/// Iteratively reweighted least squares.
fn regress(town: &TimeModel, samples: &[Sample], reweighting_rounds: usize) -> TimeModel {
    let terms = supported_terms(town, samples);
    let column = |(term, value)| Some((terms.binary_search(&term).ok()?, value));
    let rows: Vec<Vec<(usize, f64)>> =
        samples.iter().map(|it| town.terms(it.drive).filter_map(column).collect()).collect();
    let penalties = terms.iter().map(|term| NOISE_VARIANCE / prior_deviation(*term).powi(2));
    let penalties = DMatrix::from_diagonal(&DVector::from_iterator(terms.len(), penalties));
    let mut model = town.clone();
    for round in 0..=reweighting_rounds {
        let mut normal = penalties.clone();
        let mut moments = DVector::zeros(terms.len());
        for (sample, row) in samples.iter().zip(&rows) {
            let residual = if round == 0 { 0.0 } else { sample.log_ratio(model.estimate(sample.drive)) };
            let weight = (1.0 + (residual / RESIDUAL_SCALE).powi(2)).powi(-2);
            for &(column, value) in row {
                moments[column] += weight * value * sample.log_ratio(sample.drive.time);
                row.iter()
                    .for_each(|&(other, its_value)| normal[(other, column)] += weight * value * its_value);
            }
        }
        let weights = normal.cholesky().expect("the penalties make it positive definite").solve(&moments);
        model = model.with_weights(terms.iter().copied().zip(weights.iter().copied()));
    }
    model
}

/// The terms of these trips in their order, without the places at which too few begin or end.
fn supported_terms(town: &TimeModel, samples: &[Sample]) -> Vec<Term> {
    let mut trips_at: BTreeMap<Term, usize> = BTreeMap::new();
    for sample in samples {
        let places: BTreeSet<Term> =
            sample.drive.ends.into_iter().flat_map(|end| town.places_of(end)).collect();
        places.into_iter().for_each(|place| *trips_at.entry(place).or_default() += 1);
    }
    let mut places: Vec<_> = trips_at.into_iter().filter(|(_, trips)| *trips >= TRIPS_MIN).collect();
    places.sort_by_key(|(_, trips)| Reverse(*trips));
    let all = samples.iter().flat_map(|sample| town.terms(sample.drive)).map(|(term, _)| term);
    let mut terms: BTreeSet<Term> = all.filter(|term| !matches!(term, Term::Place(..))).collect();
    terms.extend(places.into_iter().take(PLACES_MAX).map(|(place, _)| place));
    terms.into_iter().collect()
}

/// How large a term's weight is expected to be before any trip is seen.
const fn prior_deviation(term: Term) -> f64 {
    match term {
        Term::Constant => 1.0,
        Term::Length | Term::Detour => 0.2,
        Term::Period(DayKind::Any, _) => 0.15,
        Term::Period(..) => 0.1,
        Term::Hour(DayKind::Any, _) => 0.06,
        Term::Hour(..) => 0.04,
        Term::Place(..) => 0.12,
    }
}

fn seconds(time: Duration) -> f64 {
    f64::from(time.as_millis()) / 1e3
}

pub(crate) fn median(values: impl Iterator<Item = f64>) -> Option<f64> {
    let mut values: Vec<f64> = values.filter(|value| value.is_finite()).collect();
    values.sort_by(f64::total_cmp);
    Some(values.get(values.len() / 2)?.midpoint(values[(values.len() - 1) / 2]))
}
