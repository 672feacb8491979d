//! `report.md`.

use std::fmt::Write as _;

use hailmesh_sim::quoted::inert;
use hailmesh_sim::report::{DriverTable, Group, Report, groups};

use super::answer::Answer;
use super::columns::{Column, LEGEND, NODES, PEOPLE};
use super::verdict::{UnservedTable, verdict};

/// A report as Markdown: the answer if there is one, how it was made, means over seeds, every run.
#[must_use]
pub fn markdown(
    report: &Report,
    drivers: &DriverTable,
    unserved: &UnservedTable,
    answer: Option<&Answer>,
) -> String {
    let summary = &report.summary;
    let mut text = String::new();
    let rss = summary.peak_rss_mib.map_or_default(|mib| format!(", {mib:.0} MiB at most"));
    // Writing to a String cannot fail.
    let _ = write!(text, "# {}\n\n", plain(&summary.scenario));
    let opening =
        answer.map(|answer| [vec![answer.headline()], answer.paragraphs(), answer.notes().to_vec()].concat());
    for paragraph in opening.unwrap_or_else(|| vec![verdict(summary)]) {
        let _ = write!(text, "{}\n\n", plain(&paragraph));
    }
    for rows in &summary.left_out {
        let _ = write!(text, "{}\n\n", plain(&rows.to_string()));
    }
    let _ = write!(text, "## Means over seeds\n\n{LEGEND}\n\n");
    let groups = groups(&summary.runs);
    table(&mut text, report, &PEOPLE, &groups);
    text_table(
        &mut text,
        [UnservedTable::TITLE, UnservedTable::LEGEND],
        &UnservedTable::columns(),
        &unserved.rows,
    );
    text_table(&mut text, [DriverTable::TITLE, DriverTable::LEGEND], DriverTable::COLUMNS, &drivers.rows);
    let nodes: Vec<Group<'_>> = groups.into_iter().filter(Group::is_nodes).collect();
    if !nodes.is_empty() {
        text.push_str("\n## What nodes did\n\n");
        table(&mut text, report, &NODES, &nodes);
    }
    let _ = write!(
        text,
        "\n## Settings\n\n{} requests. {} runs took {:.1} s{rss}.\n\n```sh\n{}\n```\n\n",
        summary.requests,
        summary.runs.len(),
        summary.wall_s,
        inert(&report.command).replace("```", "")
    );
    if !report.settings.is_empty() {
        text.push_str("| setting | value |\n|---|---|\n");
        for (name, value) in &report.settings {
            let _ = writeln!(text, "| {} | {} |", plain(name), plain(value));
        }
        text.push('\n');
    }
    text.push_str("## Runs\n\n| fleet | policy | seed | served | events | wall s | trace hash |\n");
    text.push_str("|---:|---|---:|---:|---:|---:|---|\n");
    for run in &summary.runs {
        let _ = writeln!(
            text,
            "| {} | {} | {} | {} | {} | {:.2} | `{}` |",
            run.fleet,
            plain(&run.policy),
            run.seed,
            run.served,
            run.events,
            run.wall_s,
            plain(&run.trace_hash)
        );
    }
    text
}

fn table(text: &mut String, report: &Report, columns: &[Column], groups: &[Group<'_>]) {
    text.push_str("| fleet | policy | seeds |");
    for column in columns {
        let _ = write!(text, " {} |", plain(&column.title(report.currency())));
    }
    let _ = writeln!(text, "\n|---:|---|---|{}", "---:|".repeat(columns.len()));
    for group in groups {
        let _ = write!(text, "| {} | {} | {} |", group.fleet, plain(group.policy), group.seeds());
        for column in columns {
            let _ = write!(text, " {} |", column.cell(group).as_deref().unwrap_or("–"));
        }
        text.push('\n');
    }
}

/// A table of texts under its title and legend; nothing without rows.
fn text_table(text: &mut String, [title, legend]: [&str; 2], columns: &[&str], rows: &[Vec<String>]) {
    if rows.is_empty() {
        return;
    }
    let _ = writeln!(text, "\n## {title}\n\n{legend}\n");
    let _ = writeln!(text, "| {} |\n|{}", columns.join(" | "), "---:|".repeat(columns.len()));
    for row in rows {
        let cells: Vec<String> = row.iter().map(|cell| plain(cell)).collect();
        let _ = writeln!(text, "| {} |", cells.join(" | "));
    }
}

/// Text that does not break a table, and is no link, picture, tag or emphasis.
fn plain(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    for c in inert(text).chars() {
        match c {
            '|' | '`' => plain.push(' '),
            '<' => plain.push_str("&lt;"),
            '&' => plain.push_str("&amp;"),
            '\\' | '[' | ']' | '*' | '_' | '~' | '$' => plain.extend(['\\', c]),
            _ => plain.push(c),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use hailmesh_sim::report::sample::report;

    use super::*;

    fn plain_text(report: &Report) -> String {
        markdown(report, &DriverTable::default(), &UnservedTable::default(), None)
    }

    #[test]
    fn tables_have_a_row_for_each_group_and_run() {
        let text = plain_text(&report());
        let rows = |start: &str| text.lines().filter(|line| line.starts_with(start)).count();
        assert_eq!((rows("| 10 | p2p |"), rows("| 20 | batched:5 |")), (4, 3), "{text}");
        assert!(text.contains("| 10 | p2p | 0,1 | 66.67 |"), "{text}");
        assert!(text.contains("hailmesh sim run grid --fleet 10,20"));
        let widths: Vec<usize> = text
            .lines()
            .skip_while(|line| !line.starts_with("| fleet | policy | seeds |"))
            .take_while(|line| line.starts_with('|'))
            .map(|line| line.matches('|').count())
            .collect();
        assert!(widths.iter().all(|width| *width == widths[0]), "{widths:?}");
    }

    #[test]
    fn a_name_is_no_markup() {
        let mut report = report();
        report.summary.scenario = "<img src=x> ![a](b) *c*\n\u{1b}".to_owned();
        assert_eq!(plain_text(&report).lines().next(), Some(r"# &lt;img src=x> !\[a\](b) \*c\*\\n\\u{1b}"));
    }
}
