//! `report.html`: one file that needs no other.

use std::fmt::Write as _;

use hailmesh_sim::quoted::{counted, inert};
use hailmesh_sim::report::{DriverTable, Group, Map, Report, groups};

use super::answer::Answer;
use super::charts;
use super::columns::{Column, LEGEND, NODES, PEOPLE};
use super::verdict::{UnservedTable, verdict};

/// The look: the colours of the reader's system, one column on a phone.
const STYLE: &str = "\
:root{color-scheme:light dark;--line:#8884;--soft:#8881;--text:#1a1a1a;--page:#fff}\
@media(prefers-color-scheme:dark){:root{--text:#e8e8e8;--page:#15171a}}\
*{box-sizing:border-box}\
body{margin:0 auto;max-width:1100px;padding:16px;font:15px/1.5 system-ui,sans-serif;color:var(--text);background:var(--page)}\
h1{font-size:1.5em;margin:.3em 0}h2{font-size:1.15em;margin:1.6em 0 .5em}\
code{background:var(--soft);padding:.1em .3em;border-radius:4px}\
pre{background:var(--soft);padding:.7em;border-radius:6px;overflow-x:auto}pre code{background:none;padding:0}\
.wide{overflow-x:auto}table{border-collapse:collapse;font-variant-numeric:tabular-nums;font-size:.92em}\
th,td{padding:.3em .6em;border-bottom:1px solid var(--line);text-align:right;white-space:nowrap}\
th:first-child,td:first-child,td.name,th.name{text-align:left}\
.plots{display:grid;gap:16px;grid-template-columns:repeat(auto-fit,minmax(min(100%,460px),1fr))}\
figure{margin:0;border:1px solid var(--line);border-radius:8px;padding:8px}\
figcaption{font-weight:600;padding:0 4px}\
svg{display:block;width:100%;height:auto}\
svg.map{max-height:85vh}.roads{fill:none;stroke:currentColor;stroke-opacity:.22;stroke-width:1}\
.rides path{fill:none;stroke-width:1.6;stroke-opacity:.55;stroke-linejoin:round}\
.rides .lost{stroke:currentColor;stroke-dasharray:3 4}\
.answer{font-size:1.7em;line-height:1.25;font-weight:600;margin:.4em 0}h1:has(+.answer){font-size:1em;font-weight:400}\
summary{cursor:pointer;font-weight:600}\
.verdict{font-size:1.2em}.legend{font-size:.85em}.settings :is(th,td){text-align:left;white-space:normal}\
.hash{font-size:.85em;word-break:break-all;white-space:normal;text-align:left}";

/// A report as one page, which opens with the answer if there is one. It loads nothing, and reads as well offline and
/// on a phone.
#[must_use]
pub fn html(
    report: &Report,
    drivers: &DriverTable,
    unserved: &UnservedTable,
    answer: Option<&Answer>,
) -> String {
    let summary = &report.summary;
    let mut page = String::new();
    let name = escape(&summary.scenario);
    // Writing to a String cannot fail.
    let _ = write!(
        page,
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\
         <title>Hailmesh: {name}</title><style>{STYLE}</style></head><body>\n\
         <h1>{name}</h1>\n"
    );
    if let Some(answer) = answer {
        first_screen(&mut page, report, answer);
        page.push_str("<details><summary>All figures, and how they were made</summary>\n");
    }
    let _ = writeln!(page, "<p class=\"verdict\">{}</p>", escape(&verdict(summary)));
    for rows in &summary.left_out {
        let _ = writeln!(page, "<p>{}</p>", escape(&rows.to_string()));
    }
    let by_fleet = [
        ("Share served", charts::by_fleet(report, "served_share", "share served (%)", 100.0)),
        ("Wait", charts::by_fleet(report, "wait_s.mean", "mean wait of the served (s)", 1.0)),
    ];
    section(&mut page, "By the number of cars", &by_fleet);
    let all = groups(&summary.runs);
    page.push_str("<h2>Means over seeds</h2>\n");
    table(&mut page, report, &PEOPLE, &all);
    let _ = writeln!(page, "<p class=\"legend\">{LEGEND}</p>");
    text_table(
        &mut page,
        [UnservedTable::TITLE, UnservedTable::LEGEND],
        &UnservedTable::columns(),
        &unserved.rows,
    );
    text_table(&mut page, [DriverTable::TITLE, DriverTable::LEGEND], DriverTable::COLUMNS, &drivers.rows);
    let mut fleets: Vec<u32> = summary.runs.iter().map(|run| run.fleet).collect();
    fleets.sort_unstable();
    fleets.dedup();
    for fleet in fleets {
        let plots = [
            ("Waits: share of requests picked up in time", charts::waits(report, fleet)),
            ("Served share over time", charts::served(report, fleet)),
            ("Wait over time", charts::waited(report, fleet)),
            ("Messages over time", charts::said(report, fleet)),
            ("View over time", charts::viewed(report, fleet)),
        ];
        section(&mut page, &format!("{fleet} cars"), &plots);
    }
    let nodes: Vec<Group<'_>> = all.into_iter().filter(Group::is_nodes).collect();
    if !nodes.is_empty() {
        page.push_str("<h2>What nodes said and knew</h2>\n");
        table(&mut page, report, &NODES, &nodes);
    }
    if let Some(map) = &report.map {
        let _ = write!(
            page,
            "<h2>Rides</h2>\n<figure><figcaption>{}: {} of the rides; blue waited briefly, red long, dashed were \
             lost</figcaption>{}</figure>\n",
            escape(&map.title),
            map.rides.len(),
            map_svg(map)
        );
    }
    settings(&mut page, report);
    runs(&mut page, report);
    page.extend(answer.map(|_| "</details>\n"));
    page.push_str("</body></html>\n");
    page
}

fn first_screen(page: &mut String, report: &Report, answer: &Answer) {
    let _ = writeln!(page, "<p class=\"answer\">{}</p>", escape(&answer.headline()));
    for paragraph in answer.paragraphs() {
        let _ = writeln!(page, "<p>{}</p>", escape(&paragraph));
    }
    let service = format!("Picked up {}", answer.within());
    let hours = format!("The hours of the day, with {}", counted(answer.fleet().unwrap_or(0).into(), "car"));
    figures(page, &[(&service, charts::service(report, answer)), (&hours, charts::hours(answer))]);
    for note in answer.notes() {
        let _ = writeln!(page, "<p class=\"legend\">{}</p>", escape(note));
    }
}

fn section(page: &mut String, title: &str, plots: &[(&str, Option<String>)]) {
    if plots.iter().all(|(_, plot)| plot.is_none()) {
        return;
    }
    let _ = writeln!(page, "<h2>{}</h2>", escape(title));
    figures(page, plots);
}

fn figures(page: &mut String, plots: &[(&str, Option<String>)]) {
    page.push_str("<div class=\"plots\">");
    for (caption, plot) in plots {
        if let Some(plot) = plot {
            let _ = writeln!(page, "<figure><figcaption>{}</figcaption>{plot}</figure>", escape(caption));
        }
    }
    page.push_str("</div>\n");
}

fn table(page: &mut String, report: &Report, columns: &[Column], groups: &[Group<'_>]) {
    page.push_str("<div class=\"wide\"><table><tr><th>policy</th><th>fleet</th><th>runs</th>");
    for column in columns {
        let _ = write!(page, "<th>{}</th>", escape(&column.title(report.currency())));
    }
    page.push_str("</tr>\n");
    for group in groups {
        let plotters::style::RGBColor(red, green, blue) = charts::colour(report, group.policy);
        let _ = write!(
            page,
            "<tr><td><span style=\"color:rgb({red},{green},{blue})\">&#9632;</span> {}</td><td>{}</td><td>{}</td>",
            escape(group.policy),
            group.fleet,
            group.runs.len()
        );
        for column in columns {
            let _ = write!(page, "<td>{}</td>", column.cell(group).as_deref().unwrap_or("–"));
        }
        page.push_str("</tr>\n");
    }
    page.push_str("</table></div>\n");
}

/// A table of texts under its title and above its legend; nothing without rows.
fn text_table(page: &mut String, [title, legend]: [&str; 2], columns: &[&str], rows: &[Vec<String>]) {
    if rows.is_empty() {
        return;
    }
    let _ = writeln!(
        page,
        "<h2>{title}</h2>\n<div class=\"wide\"><table><tr><th>{}</th></tr>",
        columns.join("</th><th>")
    );
    for row in rows {
        let cells: Vec<String> = row.iter().map(|cell| escape(cell)).collect();
        let _ = writeln!(page, "<tr><td>{}</td></tr>", cells.join("</td><td>"));
    }
    let _ = writeln!(page, "</table></div>\n<p class=\"legend\">{legend}</p>");
}

fn settings(page: &mut String, report: &Report) {
    let summary = &report.summary;
    let rss = summary.peak_rss_mib.map_or_default(|mib| format!(", {mib:.0} MiB of memory at most"));
    let _ = writeln!(
        page,
        "<h2>Settings</h2>\n<pre><code>{}</code></pre>\n<p>{} requests. {} runs took {:.1} s{rss}.</p>\n<table class=\"settings\">",
        escape(&report.command),
        summary.requests,
        summary.runs.len(),
        summary.wall_s
    );
    for (name, value) in &report.settings {
        let _ = writeln!(page, "<tr><th>{}</th><td>{}</td></tr>", escape(name), escape(value));
    }
    page.push_str("</table>\n");
}

fn runs(page: &mut String, report: &Report) {
    page.push_str(
        "<h2>Runs</h2>\n<div class=\"wide\"><table><tr><th>policy</th><th>fleet</th><th>seed</th><th>served</th>\
         <th>events</th><th>wall s</th><th class=\"name\">trace hash</th></tr>\n",
    );
    for run in &report.summary.runs {
        let _ = writeln!(
            page,
            "<tr><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{:.2}</td><td class=\"hash\">{}</td></tr>",
            escape(&run.policy),
            run.fleet,
            run.seed,
            run.served,
            run.events,
            run.wall_s,
            escape(&run.trace_hash)
        );
    }
    page.push_str("</table></div>\n");
}

/// The map as SVG: short waits are blue, long ones red, lost requests dashed.
fn map_svg(map: &Map) -> String {
    let mut svg = String::new();
    let longest = map.rides.iter().filter_map(|ride| ride.wait_s).fold(1.0, f64::max);
    let _ = write!(
        svg,
        "<svg class=\"map\" viewBox=\"-8 -8 {} {}\" role=\"img\" aria-label=\"map of rides\">\
         <path class=\"roads\" d=\"{}\"/><g class=\"rides\">",
        map.width.saturating_add(16),
        map.height.saturating_add(16),
        escape(&map.roads)
    );
    for ride in &map.rides {
        let d = escape(&ride.path);
        let _ = match ride.wait_s {
            Some(wait) => {
                // From blue over violet to red.
                let hue = 215.0 + 145.0 * (wait / longest).clamp(0.0, 1.0);
                write!(
                    svg,
                    "<path d=\"{d}\" stroke=\"hsl({hue:.0} 80% 55%)\"><title>waited {wait:.0} s</title></path>"
                )
            }
            None => write!(svg, "<path class=\"lost\" d=\"{d}\"><title>lost</title></path>"),
        };
    }
    svg.push_str("</g></svg>");
    svg
}

/// Text for the body or an attribute of a page.
fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in inert(text).chars() {
        match c {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            _ => escaped.push(c),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use hailmesh_sim::report::MapRide;
    use hailmesh_sim::report::sample::report;

    use super::*;

    fn plain_page(report: &Report) -> String {
        html(report, &DriverTable::default(), &UnservedTable::default(), None)
    }

    #[test]
    fn a_page_needs_nothing_from_elsewhere_and_runs_nothing() {
        let mut report = report();
        report.map = Some(Map {
            title: "p2p".to_owned(),
            width: 10,
            height: 10,
            roads: "M0 0L10 10".to_owned(),
            rides: vec![
                MapRide { path: "M0 0L5 5".to_owned(), wait_s: Some(40.0) },
                MapRide { path: "M1 1L2 2".to_owned(), wait_s: None },
            ],
        });
        let page = plain_page(&report);
        let foreign = page.replace("xmlns=\"http://www.w3.org/2000/svg\"", "");
        for reference in ["http:", "https:", "src=", "href=", "@import", "url(", "<script"] {
            assert!(!foreign.contains(reference), "{reference}");
        }
        assert!(page.contains("a &lt;small&gt; city") && !page.contains("<small>"));
        // Two fleets with five plots each, two by the number of cars, one map.
        assert_eq!(page.matches("<svg").count(), 2 * 5 + 2 + 1);
        assert_eq!(page.matches("<figure>").count(), page.matches("</figure>").count());
        assert!(page.contains("prefers-color-scheme:dark") && page.contains("width=device-width"));
    }

    #[test]
    fn a_map_with_anything_but_lines_is_refused() {
        let mut report = report();
        report.map = Some(Map { roads: "M0 0\"><script>".to_owned(), ..Map::default() });
        assert!(Report::from_json(&report.to_json()).is_err());
        assert!(!plain_page(&report).contains("<script"));
    }

    #[test]
    fn names_stay_text_in_tables_and_plots() {
        let mut report = report();
        let name = "p2p</text><script>\u{202e}\u{1b}";
        report.summary.scenario = name.to_owned();
        report.summary.runs.iter_mut().for_each(|run| run.policy = name.to_owned());
        report.curves.iter_mut().for_each(|curve| curve.policy = name.to_owned());
        let page = plain_page(&report);
        assert!(page.contains("<svg") && !page.contains("<script") && !page.contains(['\u{202e}', '\u{1b}']));
    }
}
