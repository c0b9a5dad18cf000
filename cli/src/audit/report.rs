//! Merges the findings of several nodes, and formats them. It does no I/O.

use std::fmt::Write;

use serde_json::{Value, json};
use time::Date;
use treewarden_operate::api_client::plain;

use super::Accepted;

/// The response of one node.
#[derive(Clone, Debug)]
pub struct Answer {
    /// The node's address.
    pub(crate) addr: String,
    /// The body of its `/api/audit` response.
    pub(crate) body: Value,
}

impl Answer {
    /// Creates the response of the node at this address.
    pub fn new(addr: impl Into<String>, body: Value) -> Self {
        Self {
            addr: addr.into(),
            body,
        }
    }
}

/// An audit finding, on one node or on several.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    /// The finding as the service reports it, with `name`, `risk`, `path`, `reason`, `then`,
    /// `remedy` and `runbook`.
    pub(crate) body: Value,
    /// The addresses of the nodes that report it.
    pub(crate) nodes: Vec<String>,
    /// The entry that accepts it, even if that entry has expired.
    pub(crate) accepted: Option<Accepted>,
    /// Whether no entry accepts it today.
    pub(crate) is_new: bool,
}

impl Finding {
    fn text(&self, name: &str) -> String {
        plain(self.body[name].as_str().unwrap_or("")).replace('\n', " ")
    }
}

/// The result of an audit.
#[derive(Clone, Debug)]
pub struct Report {
    /// All findings, including the accepted ones, worst first.
    pub(crate) findings: Vec<Finding>,
    /// The least number of further findings that the nodes omitted. Nodes can omit the same ones.
    pub(crate) left_out: u64,
    /// The accepted entries that match no finding, and cannot match an omitted one.
    pub(crate) unused: Vec<Accepted>,
}

impl Report {
    /// Merges equal findings of different nodes, and marks those that are accepted on `today`.
    pub fn new(answers: &[Answer], accepted: &[Accepted], today: Date) -> Self {
        let mut findings: Vec<Finding> = Vec::new();
        let mut left_out = 0;

        // Findings are equal if they have the same name and path. The text is that of the first
        // node. `left_out` counts the findings beyond a node's limit for each rule.
        for Answer { addr, body } in answers {
            left_out = left_out.max(body["left_out"].as_u64().unwrap_or(0));
            for body in body["findings"].as_array().into_iter().flatten() {
                let key = |body: &Value| (body["name"].clone(), body["path"].clone());
                match findings
                    .iter_mut()
                    .find(|finding| key(&finding.body) == key(body))
                {
                    Some(known) => known.nodes.push(addr.clone()),
                    None => findings.push(Finding {
                        body: body.clone(),
                        nodes: vec![addr.clone()],
                        accepted: None,
                        is_new: true,
                    }),
                }
            }
        }

        // The worst findings come first, and an unknown risk counts as high.
        let risk = |finding: &Finding| match finding.body["risk"].as_str() {
            Some("low") => 2,
            Some("medium") => 1,
            _ => 0,
        };
        findings.sort_by_key(risk);

        let mut unused = accepted.to_vec();
        for finding in &mut findings {
            let name = finding.text("name");
            let path = finding.text("path");
            // An entry that has expired still counts as used.
            unused.retain(|accepted| !accepted.is_about(&name, &path));
            // Only a rule that has findings can have further ones that were omitted.
            unused.retain(|accepted| left_out == 0 || accepted.finding != name);
            // If several entries accept a finding, the one that expires last applies.
            let about = accepted.iter().filter(|entry| entry.is_about(&name, &path));
            finding.accepted = about.max_by_key(|entry| entry.until).cloned();
            let until = finding.accepted.as_ref().map(|accepted| accepted.until);
            finding.is_new = until.is_none_or(|until| until < today);
        }

        Self {
            findings,
            left_out,
            unused,
        }
    }

    /// Returns whether any finding is not accepted.
    pub(crate) fn has_new(&self) -> bool {
        self.left_out > 0 || self.findings.iter().any(|finding| finding.is_new)
    }

    /// Returns the report as text, grouped by the name of the finding.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        // Only the new findings are listed. The accepted ones are counted in the last line.
        let (new, still_accepted): (Vec<_>, Vec<_>) =
            self.findings.iter().partition(|finding| finding.is_new);

        // Consecutive findings with the same name share a heading and the advice below them.
        let mut previous_name = String::new();
        for (index, finding) in new.iter().enumerate() {
            let name = finding.text("name");
            if name != previous_name {
                let risk = finding.text("risk").to_uppercase();
                let _ = writeln!(text, "{risk} {name}");
            }

            let _ = write!(
                text,
                "  {}: {}",
                finding.text("path"),
                finding.text("reason")
            );
            if finding.nodes.len() > 1 {
                let _ = write!(text, " (on {} nodes)", finding.nodes.len());
            }
            // The finding is new, so this entry has expired.
            if let Some(accepted) = &finding.accepted {
                let _ = write!(text, "; it was accepted until {}", accepted.until);
            }
            text.push('\n');

            let is_last_of_name = new
                .get(index + 1)
                .is_none_or(|next| next.text("name") != name);
            if is_last_of_name {
                for (what, field) in [("then", "then"), ("do", "remedy"), ("see", "runbook")] {
                    let _ = writeln!(text, "    {what:<5}{}", finding.text(field));
                }
                text.push('\n');
            }
            previous_name = name;
        }

        if self.left_out > 0 {
            let _ = writeln!(
                text,
                "{} more of the same kinds are not shown.",
                self.left_out
            );
        }
        for accepted in &self.unused {
            let _ = writeln!(
                text,
                "{} of {} is accepted and was not found: remove it from the file, or correct its name.",
                accepted.finding, accepted.path
            );
        }

        let accepted = match still_accepted.len() {
            0 => String::new(),
            count => format!("; {count} accepted"),
        };
        let _ = match new.len() {
            0 => writeln!(text, "No audit findings{accepted}."),
            1 => writeln!(text, "One audit finding{accepted}."),
            count => writeln!(text, "{count} audit findings{accepted}."),
        };
        text
    }

    /// Returns the report as JSON.
    pub(crate) fn to_json(&self) -> Value {
        let accepted = |entry: &Accepted| json!({ "finding": entry.finding, "path": entry.path, "reason": entry.reason, "until": entry.until.to_string() });
        let finding = |finding: &Finding| {
            let mut body = finding.body.clone();
            body["nodes"] = json!(finding.nodes);
            body["new"] = finding.is_new.into();
            body["accepted"] = finding.accepted.as_ref().map(accepted).into();
            body
        };
        json!({
            "findings": self.findings.iter().map(finding).collect::<Vec<_>>(),
            "left_out": self.left_out,
            "unused": self.unused.iter().map(accepted).collect::<Vec<_>>(),
        })
    }
}

#[cfg(test)]
mod tests {
    use time::Month;

    use super::*;

    fn finding(name: &str, risk: &str, path: &str) -> Value {
        json!({ "name": name, "risk": risk, "path": path, "reason": "it is so", "then": "trouble", "remedy": "mend it", "runbook": "there" })
    }

    fn answers() -> [Answer; 2] {
        let a = json!({ "left_out": 0, "findings": [finding("OneWorker", "medium", "/app/\u{1b}[2Jmail"), finding("NoBound", "high", "/app/all")] });
        let b = json!({ "left_out": 0, "findings": [finding("NoBound", "high", "/app/all")] });
        [Answer::new("a:1", a), Answer::new("b:1", b)]
    }

    fn accepted(day: u8) -> Accepted {
        let text = format!(
            "[[accepted]]\nfinding = 'NoBound'\npath = '/app/*'\nreason = 'x'\nuntil = 2027-06-{day}"
        );
        Accepted::from_toml(&text).expect("it is right").remove(0)
    }

    #[test]
    fn equal_findings_are_merged_and_sorted_worst_first() {
        let today = Date::from_calendar_date(2027, Month::June, 15).expect("a day");
        let report = Report::new(&answers(), &[], today);
        let text = report.to_text();
        assert!(
            text.starts_with("HIGH NoBound\n  /app/all: it is so (on 2 nodes)\n    then trouble\n"),
            "{text}"
        );
        assert!(
            text.ends_with("2 audit findings.\n") && !text.contains('\u{1b}'),
            "{text}"
        );
        assert!(report.has_new());
    }

    #[test]
    fn omitted_findings_count_once_and_keep_their_accepted_entries() {
        let today = Date::from_calendar_date(2027, Month::June, 15).expect("a day");
        let body = json!({ "left_out": 10, "findings": [finding("NoBound", "high", "/other")] });
        let answers = ["a:1", "b:1", "c:1"].map(|node| Answer::new(node, body.clone()));
        let misspelled = Accepted {
            finding: "NoBund".into(),
            ..accepted(15)
        };

        let report = Report::new(&answers, &[accepted(15), misspelled], today);
        assert_eq!(report.left_out, 10);
        let unused: Vec<_> = report.unused.iter().map(|entry| &entry.finding).collect();
        assert_eq!(unused, ["NoBund"]);
    }

    #[test]
    fn acceptance_expires_and_unused_entries_are_reported() {
        let today = Date::from_calendar_date(2027, Month::June, 15).expect("a day");
        let only_b = &answers()[1..];
        let report = |accepted| Report::new(only_b, &[accepted], today);
        assert!(!report(accepted(15)).has_new());
        assert_eq!(
            report(accepted(15)).to_text(),
            "No audit findings; 1 accepted.\n"
        );
        let over = report(accepted(14));
        assert!(over.has_new());
        assert!(over.to_text().contains("it was accepted until 2027-06-14"));
        assert_eq!(over.to_json()["findings"][0]["accepted"]["reason"], "x");
        let gone = Accepted {
            path: "/gone".into(),
            ..accepted(15)
        };
        assert!(
            report(gone)
                .to_text()
                .contains("NoBound of /gone is accepted and was not found")
        );
    }
}
