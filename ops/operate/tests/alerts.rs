//! Alerts fire at the right times, and each has a runbook section.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, SystemTime},
};

use treewarden_operate::{
    alerts::{Evaluator, Needs, prometheus_rules, rules},
    audit,
};

use crate::common::histories::{History, STEP, firing};
use crate::common::read;

const FILE: &str = "ops/operate/alerts/treewarden.rules.yml";

#[test]
fn rule_file_matches_the_built_in_rules() {
    if std::env::var_os("TREEWARDEN_WRITE").is_some() {
        let path = format!("{}/../../{FILE}", env!("CARGO_MANIFEST_DIR"));
        std::fs::write(path, prometheus_rules()).unwrap();
    }
    assert!(
        read(FILE) == prometheus_rules(),
        "{FILE} is not up to date: run this test with TREEWARDEN_WRITE=1, and read the difference"
    );
}

/// The sections of the runbook, by name.
fn sections(runbook: &str) -> BTreeMap<&str, &str> {
    let sections = runbook.split("\n## ").skip(1);
    sections
        .filter_map(|section| section.split_once('\n'))
        .collect()
}

fn check_section(sections: &BTreeMap<&str, &str>, name: &str, parts: &[&str]) {
    let section = sections.get(name);
    let section = section.unwrap_or_else(|| panic!("docs/RUNBOOK.md has no section {name}"));
    for part in parts {
        assert!(section.contains(part), "{name}: {part} is missing");
    }
}

#[test]
fn each_alert_has_a_complete_runbook_section() {
    let runbook = read("docs/RUNBOOK.md");
    let sections = sections(&runbook);
    for rule in rules() {
        let parts = ["**Diagnose:**", "**Fix:**", "**Escalate:**"];
        check_section(&sections, rule.name, &parts);
    }
}

#[test]
fn each_audit_rule_has_a_section_and_no_section_is_orphaned() {
    let runbook = read("docs/RUNBOOK.md");
    let mut sections = sections(&runbook);
    for rule in audit::rules() {
        check_section(&sections, rule.name, &["**Diagnose:**", "**Fix:**"]);
        let anchor = format!("#{}", rule.name.to_lowercase());
        assert!(rule.runbook().ends_with(&anchor), "{}", rule.runbook());
    }
    sections.remove("Why is this entity stuck?");
    sections.retain(|name, _| {
        let is_alert = rules().iter().any(|rule| rule.name == *name);
        !is_alert && !audit::rules().iter().any(|rule| rule.name == *name)
    });
    assert!(sections.is_empty(), "{:?}", sections.keys());
}

/// Returns a series that is constant until minute 10, and then rises by `rate` at each step.
fn rises(rate: f64) -> Vec<f64> {
    (0..120)
        .map(|step| f64::from(step - 40_i32.min(step)) * rate)
        .collect()
}

/// Returns the minute in which the alert first fires.
fn fires_at(name: &str, history: &History) -> Option<usize> {
    let fires = |alerts: &BTreeSet<(&str, _)>| alerts.iter().any(|(alert, _)| *alert == name);
    firing(history).iter().position(fires).map(|step| step / 4)
}

#[test]
fn sustained_errors_page_after_five_minutes_but_one_does_not() {
    let requests = |outcome, values| {
        (
            format!("treewarden_requests_total{{service=\"shop\", outcome={outcome:?}}}"),
            values,
        )
    };
    let steady = |rate: f64| {
        (0..120)
            .map(|step| f64::from(step) * rate)
            .collect::<Vec<_>>()
    };
    let failing = History::from([
        requests("ok", steady(100.0)),
        requests("error", rises(10.0)),
    ]);
    assert_eq!(fires_at("ErrorRate", &failing), Some(15));
    let at_night = History::from([requests("ok", steady(0.0)), requests("error", rises(1.0))]);
    assert_eq!(fires_at("ErrorRate", &at_night), None);
}

#[test]
fn alert_notifies_once_when_it_fires_and_once_when_it_resolves() {
    let mut evaluator = Evaluator::new(rules(), Needs::Node);
    let mut told = Vec::new();
    for step in 0..80 {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(step * STEP);
        let hung = if (20..60).contains(&step) { 5 } else { 0 };
        evaluator.read(
            now,
            None,
            &format!("# TYPE x gauge\ntreewarden_handlers_hung {hung}\n"),
        );
        let notices = evaluator.evaluate(now);
        told.extend(
            notices
                .into_iter()
                .map(|notice| (step, notice.rule, notice.over.is_some())),
        );
    }
    assert_eq!(
        told,
        [(24, "ThreadsHeld", false), (60, "ThreadsHeld", true)]
    );
}
