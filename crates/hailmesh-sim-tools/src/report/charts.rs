//! Plots as SVG, drawn by plotters.
//!
//! Ink is written as a colour that no series has and then replaced by `currentColor`, so
//! that a plot follows the light or dark colours of the page it is in.

use std::collections::BTreeSet;
use std::ops::Range;

use hailmesh_sim::quoted::inert;
use hailmesh_sim::report::{Bin, Curves, Look, Report, groups};
use plotters::coord::types::RangedCoordf64;
use plotters::prelude::*;
use plotters::style::RGBColor;

use super::answer::Answer;

/// Width and height of a plot; pages scale it.
const SIZE: (u32, u32) = (720, 320);
const FONT: (&str, u32) = ("sans-serif", 19);
/// Stands for the colour of text until the plot is in a page.
const TEXT_COLOUR: RGBColor = RGBColor(1, 2, 3);
/// How [`TEXT_COLOUR`] looks in SVG.
const TEXT_COLOUR_SVG: &str = "#010203";
/// Lines of policies, readable on white and on black.
const SERIES_COLOURS: [RGBColor; 6] = [
    RGBColor(59, 130, 246),
    RGBColor(245, 158, 11),
    RGBColor(16, 163, 127),
    RGBColor(239, 68, 68),
    RGBColor(168, 85, 247),
    RGBColor(20, 165, 185),
];

/// The lengths of an axis that can be drawn; a report from elsewhere may hold any number.
const AXIS_LENGTHS: Range<f64> = 1e-9..1e15;

/// A line with a name.
struct Line {
    name: String,
    points: Vec<(f64, f64)>,
}

/// The colour of a policy, the same in every plot of a report.
pub(super) fn colour(report: &Report, policy: &str) -> RGBColor {
    let before = report.summary.runs.iter().map(|run| run.policy.as_str()).take_while(|name| *name != policy);
    let place = before.collect::<BTreeSet<_>>().len();
    SERIES_COLOURS[place % SERIES_COLOURS.len()]
}

/// Share of the requests of a fleet that were picked up within so many seconds.
pub(super) fn waits(report: &Report, fleet: u32) -> Option<String> {
    let lines = lines(report, fleet, |curves| {
        let requested: u64 = curves.iter().map(|curve| curve.requested()).sum();
        let mut served = 0_u64;
        let mut points = vec![(0.0, 0.0)];
        for bin in 0..curves.first().map_or(0, |curve| curve.waits.len()) {
            served +=
                curves.iter().map(|curve| u64::from(curve.waits.get(bin).copied().unwrap_or(0))).sum::<u64>();
            points.push((
                (bin + 1) as f64 * curves[0].wait_bin_s,
                served as f64 / requested.max(1) as f64 * 100.0,
            ));
        }
        points
    });
    // Few are picked up at once: there is room above the beginning of the lines.
    let legend = SeriesLabelPosition::UpperLeft;
    plot(report, ("picked up within (s)", "share of all requests (%)"), (0.0, 100.0), &lines, legend)
}

/// Share of requests served, by the time of the request.
pub(super) fn served(report: &Report, fleet: u32) -> Option<String> {
    let share = |bin: Bin| 100.0 * f64::from(bin.served) / f64::from(bin.requested.max(1));
    over_time(report, fleet, "share served (%)", share, |least, _| ((least - 5.0).max(0.0), 100.0))
}

/// Mean wait with lost requests, by the time of the request.
pub(super) fn waited(report: &Report, fleet: u32) -> Option<String> {
    let mean = |bin: Bin| bin.waited_s / f64::from(bin.requested.max(1));
    over_time(report, fleet, "mean wait, lost ones included (s)", mean, |_, most| (0.0, most * 1.05))
}

/// Messages a node and second.
pub(super) fn said(report: &Report, fleet: u32) -> Option<String> {
    looked(report, fleet, "messages a node and second", |look| Some(look.messages), |most| most * 1.05)
}

/// Share of the live offers on its topics that a node knew.
pub(super) fn viewed(report: &Report, fleet: u32) -> Option<String> {
    looked(report, fleet, "live offers known (%)", |look| Some(look.view? * 100.0), |_| 100.0)
}

/// A line for each policy of nodes: the mean over its seeds of something at each look.
fn looked(
    report: &Report,
    fleet: u32,
    unit: &str,
    value: impl Fn(&Look) -> Option<f64>,
    top: impl Fn(f64) -> f64,
) -> Option<String> {
    let lines = lines(report, fleet, |curves| {
        let count = curves.iter().map(|curve| curve.looks.len()).max().unwrap_or(0);
        let points = (0..count).filter_map(|place| {
            let looks: Vec<&Look> = curves.iter().filter_map(|curve| curve.looks.get(place)).collect();
            let values: Vec<f64> = looks.iter().filter_map(|look| value(look)).collect();
            let minutes = looks.first()?.at_s / 60.0;
            (!values.is_empty()).then(|| (minutes, values.iter().sum::<f64>() / values.len() as f64))
        });
        points.collect()
    });
    let most = lines.iter().flat_map(|line| line.points.iter().map(|point| point.1)).fold(0.0, f64::max);
    plot(report, ("time (min)", unit), (0.0, top(most)), &lines, SeriesLabelPosition::LowerRight)
}

/// A figure against the number of cars, with a line for each policy that has run with several fleets.
pub(super) fn by_fleet(report: &Report, metric: &str, unit: &str, factor: f64) -> Option<String> {
    let mut lines: Vec<Line> = Vec::new();
    for group in groups(&report.summary.runs) {
        let point = group.mean(metric).map(|mean| (f64::from(group.fleet), mean * factor));
        match lines.iter_mut().find(|line| line.name == group.policy) {
            Some(line) => line.points.extend(point),
            None => lines.push(Line { name: group.policy.to_owned(), points: Vec::from_iter(point) }),
        }
    }
    lines.retain(|line| line.points.len() > 1);
    let most = lines.iter().flat_map(|line| &line.points).map(|point| point.1).fold(0.0, f64::max);
    plot(report, ("cars", unit), (0.0, most * 1.05), &lines, SeriesLabelPosition::LowerRight)
}

/// The customers who are on time against the number of cars, with the level that is asked for.
pub(super) fn service(report: &Report, answer: &Answer) -> Option<String> {
    let most = answer.policies.iter().flat_map(|answer| &answer.tried).map(|tried| tried.fleet).max()?;
    let right = (f64::from(most) * 1.05).max(10.0);
    draw(|area| {
        let mut chart = chart(area, ("cars", right), ("customers of 100", 0.0..103.0))?;
        let level = [0.0, right].map(|cars| (cars, answer.level.share.clamp(0.0, 1.0) * 100.0));
        chart.draw_series(DashedLineSeries::new(level, 6, 6, TEXT_COLOUR.mix(0.6).into()))?;
        for of_policy in answer.policies.iter().rev() {
            let colour = colour(report, &of_policy.policy);
            let points =
                of_policy.tried.iter().map(|tried| (f64::from(tried.fleet), tried.worst().max(0.0) * 100.0));
            chart
                .draw_series(LineSeries::new(points, colour.filled().stroke_width(2)).point_size(4))?
                .label(inert(&answer.label(&of_policy.policy)))
                .legend(swatch(colour));
        }
        draw_legend(&mut chart, SeriesLabelPosition::LowerRight)
    })
}

/// The trips of each hour of the day, and how many of them were on time.
pub(super) fn hours(answer: &Answer) -> Option<String> {
    let most = answer.hours.iter().map(|hour| hour.trips).max()?;
    draw(|area| {
        let mut chart = chart(
            area,
            ("hour of the day", 24.0),
            ("trips, all days together", 0.0..(f64::from(most) * 1.3).max(10.0)),
        )?;
        let series = [
            ("late, or no car", SERIES_COLOURS[3], answer.hours.map(|hour| hour.trips)),
            ("on time", SERIES_COLOURS[0], answer.hours.map(|hour| hour.on_time)),
        ];
        for (name, colour, counts) in series {
            let bar = |(hour, count): (u8, u32)| {
                Rectangle::new(
                    [(f64::from(hour) + 0.1, 0.0), (f64::from(hour) + 0.9, count.min(most).into())],
                    colour.filled(),
                )
            };
            chart.draw_series((0..).zip(counts).map(bar))?.label(name).legend(swatch(colour));
        }
        draw_legend(&mut chart, SeriesLabelPosition::UpperLeft)
    })
}

/// A line for each policy of a fleet; the curves of its seeds become one.
fn lines(report: &Report, fleet: u32, points: impl Fn(&[&Curves]) -> Vec<(f64, f64)>) -> Vec<Line> {
    let groups = groups(&report.summary.runs);
    let of_fleet = groups.iter().filter(|group| group.fleet == fleet);
    let named = of_fleet.map(|group| {
        let curves: Vec<&Curves> = report
            .curves
            .iter()
            .filter(|curve| curve.fleet == fleet && curve.policy == group.policy)
            .collect();
        Line { name: group.policy.to_owned(), points: points(&curves) }
    });
    named.filter(|line| line.points.len() > 1).collect()
}

fn over_time(
    report: &Report,
    fleet: u32,
    unit: &str,
    value: impl Fn(Bin) -> f64,
    range: impl Fn(f64, f64) -> (f64, f64),
) -> Option<String> {
    let lines = lines(report, fleet, |curves| {
        let count = curves.iter().map(|curve| curve.bins.len()).max().unwrap_or(0);
        let sums = (0..count).map(|place| {
            let bins = curves.iter().filter_map(|curve| curve.bins.get(place));
            bins.fold(Bin::default(), |sum, bin| Bin {
                requested: sum.requested.saturating_add(bin.requested),
                served: sum.served.saturating_add(bin.served),
                waited_s: sum.waited_s + bin.waited_s,
            })
        });
        // A minute without requests has no share.
        let told = sums.enumerate().filter(|(_, bin)| bin.requested > 0);
        told.map(|(place, bin)| ((place as f64 + 0.5) * curves[0].bin_s / 60.0, value(bin))).collect()
    });
    let values = || lines.iter().flat_map(|line| line.points.iter().map(|point| point.1));
    let range = range(values().fold(f64::MAX, f64::min), values().fold(0.0, f64::max));
    plot(report, ("time of the request (min)", unit), range, &lines, SeriesLabelPosition::LowerLeft)
}

fn plot(
    report: &Report,
    (x, y): (&str, &str),
    range: (f64, f64),
    lines: &[Line],
    legend: SeriesLabelPosition,
) -> Option<String> {
    let right = lines.iter().filter_map(|line| line.points.last()).map(|point| point.0).fold(0.0, f64::max);
    if lines.is_empty() || !AXIS_LENGTHS.contains(&right) || !AXIS_LENGTHS.contains(&(range.1 - range.0)) {
        return None;
    }
    draw(|area| {
        let mut chart = chart(area, (x, right), (y, range.0..range.1))?;
        for line in lines {
            let colour = colour(report, &line.name);
            chart
                .draw_series(LineSeries::new(line.points.iter().copied(), colour.stroke_width(2)))?
                .label(inert(&line.name))
                .legend(swatch(colour));
        }
        draw_legend(&mut chart, legend)
    })
}

/// An empty chart, with the title and the extent of each axis.
fn chart<'a, 'b>(
    area: &'a Area<'b>,
    (x, right): (&str, f64),
    (y, range): (&str, Range<f64>),
) -> Result<Chart<'a, 'b>, DrawError> {
    let height = range.end - range.start;
    let mut chart = ChartBuilder::on(area)
        .margin(12)
        .set_label_area_size(LabelAreaPosition::Left, 64)
        .set_label_area_size(LabelAreaPosition::Bottom, 48)
        .build_cartesian_2d(0.0..right, range)?;
    axes(&mut chart, (x, right), (y, height))?;
    Ok(chart)
}

fn swatch(colour: RGBColor) -> impl Fn((i32, i32)) -> Rectangle<(i32, i32)> {
    move |(x, y)| Rectangle::new([(x, y - 2), (x + 16, y + 2)], colour.filled())
}

fn draw_legend<'a, 'b: 'a>(
    chart: &mut Chart<'a, 'b>,
    position: SeriesLabelPosition,
) -> Result<(), DrawError> {
    let font = FONT.into_font().color(&TEXT_COLOUR);
    Ok(chart
        .configure_series_labels()
        .position(position)
        .label_font(font)
        .border_style(TRANSPARENT)
        .margin(8)
        .draw()?)
}

/// Axes and a faint grid. Each axis has its title and its length.
fn axes(
    chart: &mut Chart<'_, '_>,
    (x, width): (&str, f64),
    (y, height): (&str, f64),
) -> Result<(), DrawError> {
    // About ten labels stand on an axis, and no two may read the same.
    let label = |length: f64| {
        let decimals = (1.0 - length.log10().floor()).max(0.0) as usize;
        move |value: &f64| format!("{value:.decimals$}")
    };
    chart
        .configure_mesh()
        .light_line_style(TRANSPARENT)
        .bold_line_style(TEXT_COLOUR.mix(0.12))
        .axis_style(TEXT_COLOUR.mix(0.5))
        .label_style(FONT.into_font().color(&TEXT_COLOUR))
        .axis_desc_style(FONT.into_font().color(&TEXT_COLOUR))
        .x_desc(x)
        .y_desc(y)
        .x_label_formatter(&label(width))
        .y_label_formatter(&label(height))
        .draw()?;
    Ok(())
}

type Chart<'a, 'b> = ChartContext<'a, SVGBackend<'b>, Cartesian2d<RangedCoordf64, RangedCoordf64>>;
type Area<'a> = DrawingArea<SVGBackend<'a>, plotters::coord::Shift>;
type DrawError = Box<dyn std::error::Error>;

/// What a drawing leaves behind; a plot that cannot be drawn is left out of its page.
fn draw(paint: impl FnOnce(&Area<'_>) -> Result<(), DrawError>) -> Option<String> {
    let mut svg = String::new();
    {
        let area = SVGBackend::with_string(&mut svg, SIZE).into_drawing_area();
        paint(&area).ok()?;
        area.present().ok()?;
    }
    Some(svg.replace(TEXT_COLOUR_SVG, "currentColor"))
}

#[cfg(test)]
mod tests {
    use hailmesh_sim::report::sample::report;

    use super::*;

    #[test]
    fn plots_are_svg_in_the_colours_of_their_page() {
        let report = report();
        let plots = [
            waits(&report, 10),
            served(&report, 20),
            waited(&report, 10),
            said(&report, 10),
            viewed(&report, 10),
            by_fleet(&report, "served_share", "%", 100.0),
        ];
        for plot in plots {
            let plot = plot.expect("drawn");
            assert!(plot.starts_with("<svg") && plot.trim_end().ends_with("</svg>"), "{plot}");
            assert!(plot.contains("currentColor") && !plot.contains(TEXT_COLOUR_SVG));
        }
        let waits = waits(&report, 10).expect("drawn");
        assert!(waits.contains("batched:5") && waits.contains("p2p"), "{waits}");
    }

    #[test]
    fn without_anything_to_draw_there_is_no_plot() {
        let mut report = report();
        assert_eq!(waits(&report, 99), None);
        report.curves.iter_mut().for_each(|curve| curve.wait_bin_s = f64::MAX);
        assert_eq!(waits(&report, 10), None);
        report.summary.runs.retain(|run| run.fleet == 10);
        assert_eq!(by_fleet(&report, "served_share", "%", 100.0), None);
        report.curves.clear();
        assert_eq!(served(&report, 10), None);
    }
}
