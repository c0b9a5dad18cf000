//! Formats a [`Report`] as Markdown: the verdict, the expected and measured values, and the events.
//!
//! Text from the service may quote user input, so it is always escaped.

use std::{fmt::Write, time::Duration};

use super::{
    machine::rounded,
    report::{Report, Spread},
};

/// The maximum number of events in the Markdown report. The JSON report has all of them.
const EVENTS_MAX: usize = 60;

pub(super) fn page(report: &Report) -> String {
    let mut page = String::new();
    // Writing to a string cannot fail.
    let _ = write(report, &mut page);
    page
}

fn write(report: &Report, page: &mut String) -> std::fmt::Result {
    writeln!(page, "# {}\n", plain(&report.name))?;
    writeln!(page, "**{}**\n", plain(&report.verdict.to_string()))?;
    let nodes = report.nodes.iter();
    let nodes: Vec<_> = nodes
        .map(|(name, addr)| format!("{} ({})", plain(name), plain(addr)))
        .collect();
    writeln!(
        page,
        "{}, by {}, on {}; it took {}. To repeat it, use seed {}.\n",
        plain(&report.begun),
        plain(&report.by),
        nodes.join(", "),
        words(report.took),
        report.seed
    )?;
    // Only a game day, which is an exercise for people, has a story.
    if !report.story.is_empty() {
        writeln!(page, "{}\n", plain(&report.story))?;
        for role in &report.roles {
            writeln!(page, "- {}", plain(role))?;
        }
        let hints = report.hints_given.len();
        writeln!(
            page,
            "\nHints that were given: {hints}. {}\n",
            plain(&report.solution)
        )?;
    }

    // Markdown requires a header row, so the summary table has an empty one.
    writeln!(page, "| | |\n|---|---|")?;
    let time = |time: Option<Duration>| time.map_or("-".into(), words);
    writeln!(page, "| noticed after | {} |", time(report.noticed_after))?;
    writeln!(
        page,
        "| recovered after | {} |",
        time(report.well_again_after)
    )?;
    for (event, is_seen) in &report.events_expected {
        let seen = if *is_seen { "seen" } else { "**not seen**" };
        writeln!(page, "| expected event {} | {seen} |", plain(event))?;
    }
    let lost = report.lost.iter().filter(|(_, count)| **count > 0);
    let lost: Vec<_> = lost
        .map(|(what, count)| format!("{count} {}", plain(what)))
        .collect();
    let lost = if lost.is_empty() {
        "nothing".into()
    } else {
        lost.join(", ")
    };
    writeln!(page, "| lost | {lost} |")?;

    writeln!(
        page,
        "\n## Faults\n\n| at | for | node | effect |\n|---|---|---|---|"
    )?;
    for fault in &report.faults {
        let at = words(fault.at);
        let lasts = words(fault.lasts);
        let node = plain(&fault.node);
        let text = plain(&fault.text);
        writeln!(page, "| {at} | {lasts} | {node} | {text} |")?;
    }

    writeln!(
        page,
        "\n## Measurements\n\n| | expected | before | during | after |\n|---|---|---|---|---|"
    )?;
    for measure in &report.measures {
        let [before, during, after] = [measure.before, measure.during, measure.after].map(spread);
        let name = plain(&measure.name);
        let bound = plain(&measure.bound);
        writeln!(page, "| {name} | {bound} | {before} | {during} | {after} |")?;
    }

    writeln!(
        page,
        "\n## Events\n\n| at | node | path | event |\n|---|---|---|---|"
    )?;
    for event in report.events.iter().take(EVENTS_MAX) {
        let at = event.at_seconds.round();
        let node = plain(&event.node);
        let path = plain(&event.path);
        let kind = plain(&event.kind);
        let text = plain(&event.text);
        writeln!(page, "| {at} s | {node} | {path} | {kind}: {text} |")?;
    }
    let more = report.events.len().saturating_sub(EVENTS_MAX) as u64 + report.events_left_out;
    if more > 0 {
        writeln!(page, "\n{more} more events are not shown.")?;
    }
    writeln!(
        page,
        "\n## Action items\n\n| action | owner | due |\n|---|---|---|\n| | | |"
    )
}

fn words(time: Duration) -> String {
    format!("{} s", rounded(time.as_secs_f64()))
}

fn spread(spread: Option<Spread>) -> String {
    match spread {
        None => "-".into(),
        Some(Spread { min, max }) if min == max => rounded(min).to_string(),
        Some(Spread { min, max }) => format!("{} to {}", rounded(min), rounded(max)),
    }
}

/// Escapes a text for Markdown and HTML, and puts it on one line.
fn plain(text: &str) -> String {
    let mut plain = String::new();
    for letter in text.chars() {
        match letter {
            '<' => plain += "&lt;",
            '&' => plain += "&amp;",
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '#' | '~' => {
                plain.push('\\');
                plain.push(letter);
            }
            letter if letter.is_control() => plain.push(' '),
            letter => plain.push(letter),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_input_is_escaped() {
        assert_eq!(
            plain("<img src=x> [a](b) | `c`\n# *d*"),
            "&lt;img src=x> \\[a\\](b) \\| \\`c\\` \\# \\*d\\*"
        );
    }
}
