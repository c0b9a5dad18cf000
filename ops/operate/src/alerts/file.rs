//! Formats the alert rules for Prometheus.

use std::fmt::Write;

use super::{Rule, expr::short, rules};

/// The URL of the runbook, which has a section named after each alert.
const RUNBOOK: &str = "https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md";

/// Returns the alert rules as a rule file for Prometheus 2.42 or later.
///
/// This is the content of `ops/operate/alerts/treewarden.rules.yml`.
#[must_use]
pub fn prometheus_rules() -> String {
    let mut file = "\
# Alerts for a service on Treewarden. Prometheus 2.42 or later:
#
#   rule_files: [treewarden.rules.yml]
#   scrape_configs: [{job_name: treewarden, scrape_interval: 15s, ...}]
#
# Generated from ops/operate/src/alerts/rules.rs; a test compares the two.
groups:
  - name: treewarden
    interval: 15s
    rules:
"
    .to_owned();
    for rule in rules() {
        add(&mut file, &rule);
    }
    file
}

fn add(file: &mut String, rule: &Rule) {
    let mut line = |line: std::fmt::Arguments<'_>| {
        // Writing to a string cannot fail.
        let _ = writeln!(file, "      {line}");
    };
    line(format_args!("- alert: {}", rule.name));
    line(format_args!("  expr: {}", quoted(&rule.expr.to_string())));
    if !rule.lasts.is_zero() {
        line(format_args!("  for: {}", short(rule.lasts)));
    }
    if !rule.stays.is_zero() {
        line(format_args!("  keep_firing_for: {}", short(rule.stays)));
    }
    line(format_args!(
        "  labels: {{severity: {}}}",
        rule.severity.kind()
    ));
    line(format_args!("  annotations:"));
    line(format_args!("    summary: {}", quoted(rule.summary)));
    line(format_args!("    runbook_url: {}", runbook_url(rule.name)));
}

/// Returns the URL of the runbook section for an alert.
#[must_use]
pub fn runbook_url(rule: &str) -> String {
    format!("{RUNBOOK}#{}", rule.to_lowercase())
}

/// Quotes a YAML string. Within single quotes, only the quote character needs escaping.
fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}
