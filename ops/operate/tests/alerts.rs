//! Alerts fire identically in the evaluator and in Prometheus, and each has a runbook section.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
    process::Command,
    time::{Duration, SystemTime},
};

use treewarden_base::random::Random;
use treewarden_operate::{
    alerts::{Evaluator, Needs, prometheus_rules, rules},
    audit,
};
use treewarden_test_support::temp_dir;

use crate::common::{program, read, write};

const FILE: &str = "ops/operate/alerts/treewarden.rules.yml";

/// The scrape interval, in seconds.
const STEP: u64 = 15;

/// The value of each series at each step, by the full name of the series.
type History = BTreeMap<String, Vec<f64>>;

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

fn text_at(history: &History, step: usize) -> String {
    let mut text = String::new();
    for (name, values) in history {
        writeln!(text, "{name} {}", values[step]).unwrap();
    }
    text
}

/// Names and labels of alerts.
type Firing = BTreeSet<(&'static str, BTreeMap<String, String>)>;

/// Returns the alerts that are firing after each step.
fn firing(history: &History) -> Vec<Firing> {
    let mut evaluator = Evaluator::new(rules(), Needs::Prometheus);
    let steps = history.values().next().expect("there are series").len();
    let firing = (0..steps).map(|step| {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(step as u64 * STEP);
        evaluator.read(now, None, &text_at(history, step));
        evaluator.evaluate(now);
        let firing = evaluator.firing();
        firing
            .map(|(name, labels)| (name, labels.clone()))
            .collect()
    });
    firing.collect()
}

/// Returns a Prometheus unit test that expects the same alerts after each minute.
fn unit_test(history: &History, firing: Vec<Firing>) -> String {
    let mut file = "rule_files: [rules.yml]\nevaluation_interval: 15s\ntests:\n  - interval: 15s\n    input_series:\n".to_owned();
    for (name, values) in history {
        let values: Vec<_> = values.iter().map(f64::to_string).collect();
        writeln!(
            file,
            "      - {{series: '{name}', values: '{}'}}",
            values.join(" ")
        )
        .unwrap();
    }
    file += "    promql_expr_test:\n";
    let severity: BTreeMap<_, _> = rules()
        .into_iter()
        .map(|rule| (rule.name, rule.severity.kind()))
        .collect();
    for (step, alerts) in firing.into_iter().enumerate().step_by(4) {
        writeln!(file, "      - expr: 'ALERTS{{alertstate=\"firing\"}}'\n        eval_time: {}s\n        exp_samples:", step as u64 * STEP).unwrap();
        if alerts.is_empty() {
            file.truncate(file.len() - 1);
            file += " []\n";
        }
        for (name, labels) in alerts {
            let labels: String = labels
                .iter()
                .map(|(name, value)| format!(", {name}={value:?}"))
                .collect();
            let severity = severity[name];
            writeln!(file, "          - {{labels: 'ALERTS{{alertname=\"{name}\", alertstate=\"firing\", severity=\"{severity}\"{labels}}}', value: 1}}").unwrap();
        }
    }
    file
}

/// Generates more than an hour of random values for each metric that the rules use.
fn random_history(seed: u64) -> History {
    let mut random = Random::new(seed);
    let steps = 280;
    let mut history = History::new();
    // Each value is held for some minutes before it changes.
    let phases = |random: &mut Random, values: &[f64]| -> Vec<f64> {
        let mut all = Vec::new();
        while all.len() < steps {
            let value = values[random.below(values.len())];
            all.extend(std::iter::repeat_n(value, 8 + random.below(50)));
        }
        all.truncate(steps);
        all
    };
    let mut gauge = |name: &str, values: &[f64]| {
        let all = phases(&mut random, values);
        let prefix = match name.starts_with("up{") {
            true => "",
            false => "treewarden_",
        };
        history.insert(format!("{prefix}{name}"), all);
    };
    gauge("handlers_hung", &[0.0, 0.0, 3.0, 4.0, 8.0]);
    gauge("runtime_lag_seconds", &[0.0, 0.001, 0.1, 0.5]);
    gauge("breaker_state{name=\"bank\"}", &[0.0, 1.0, 2.0]);
    gauge(
        "router_workers{router=\"/app/pool\", state=\"ready\"}",
        &[0.0, 2.0],
    );
    // Time starts at 0. The value is constant, because the alert needs it to hold for an hour.
    let ends = [1e5, 2e9][seed as usize % 2];
    gauge("certificate_not_after_seconds", &[ends]);
    for group in ["/app", "/app/carts/*"] {
        gauge(
            &format!("queue_fullness_ratio{{group={group:?}}}"),
            &[0.0, 0.5, 0.95],
        );
        gauge(&format!("queued{{group={group:?}}}"), &[0.0, 7.0]);
    }
    for node in ["a", "b", "c"] {
        gauge(&format!("ready{{instance={node:?}}}"), &[0.0, 1.0, 1.0]);
        let up = format!("up{{instance={node:?}, job=\"treewarden\"}}");
        gauge(&up, &[0.0, 1.0, 1.0]);
        let held = format!("singleton_held{{instance={node:?}, name=\"reports\"}}");
        gauge(&held, &[0.0, 0.0, 1.0]);
        for state in ["alive", "unreachable"] {
            let members = format!("members{{instance={node:?}, state={state:?}}}");
            gauge(&members, &[1.0, 1.0, 1.0, 0.0, 2.0]);
        }
    }
    let mut counter = |name: String, rates: &[f64]| -> Vec<f64> {
        let mut count = 0.0;
        let mut values = phases(&mut random, rates);
        for value in &mut values {
            // Occasionally the process restarts, which resets the counter.
            count = if random.one_in(100) {
                0.0
            } else {
                count + *value
            };
            *value = count;
        }
        history.insert(format!("treewarden_{name}"), values.clone());
        values
    };
    for group in ["/app", "/app/carts/*"] {
        counter(
            format!("escalations_total{{group={group:?}}}"),
            &[0.0, 0.0, 0.0, 1.0],
        );
        counter(
            format!("restarts_total{{group={group:?}}}"),
            &[0.0, 0.0, 1.0],
        );
        counter(format!("handled_total{{group={group:?}}}"), &[0.0, 100.0]);
    }
    for (class, reason) in [
        ("critical", "shed"),
        ("critical", "stopped"),
        ("default", "shed"),
        ("critical", "expired"),
    ] {
        counter(
            format!("dead_letters_total{{class={class:?}, reason={reason:?}}}"),
            &[0.0, 0.0, 2.0],
        );
    }
    for (service, outcome) in [
        ("shop", "ok"),
        ("shop", "error"),
        ("shop", "refused"),
        ("mail", "ok"),
        ("mail", "error"),
    ] {
        counter(
            format!("requests_total{{service={service:?}, outcome={outcome:?}}}"),
            &[0.0, 1.0, 10.0, 100.0],
        );
    }
    // Buckets are cumulative.
    let mut sum = vec![0.0; steps];
    for bound in ["0.1", "1", "2.5", "10", "+Inf"] {
        let mut rise = 0.0;
        let rates = phases(&mut random, &[0.0, 0.0, 20.0]);
        for (sum, rate) in sum.iter_mut().zip(rates) {
            rise += rate;
            *sum += rise;
        }
        let name = format!("treewarden_request_seconds_bucket{{service=\"shop\", le={bound:?}}}");
        history.insert(name, sum.clone());
    }
    let misdirected = (0..steps).map(|step| 100.0 * step.clamp(60, 130) as f64);
    let name = "treewarden_link_events_total{kind=\"messages_misdirected\"}";
    history.insert(name.to_owned(), misdirected.collect());
    let faults = (0..steps).map(|step| f64::from(u8::from((40..150).contains(&step))));
    let degraded = (0..steps).map(|step| f64::from(u8::from((40..200).contains(&step))));
    let name = "treewarden_health_problems{status=\"degraded\"}";
    history.insert(name.to_owned(), degraded.collect());
    let faults_active = "treewarden_faults_active{fault=\"slow\"}".to_owned();
    history.insert(faults_active, faults.collect());
    for (name, well, bad) in [
        ("consensus_voting", 1.0, 0.0),
        ("consensus_damaged", 0.0, 1.0),
        ("disk_free_bytes{app=\"shop\"}", 50.0, 10.0),
        ("disk_size_bytes{app=\"shop\"}", 100.0, 100.0),
        ("disk_writable{app=\"shop\"}", 1.0, 0.0),
        ("store_writable{store=\"orders\"}", 1.0, 0.0),
        ("store_damaged_files{store=\"orders\"}", 0.0, 1.0),
        ("app_database_available{app=\"shop\"}", 1.0, 0.0),
        ("app_database_rolled_back{app=\"shop\"}", 0.0, 1.0),
        ("app_database_replaced{app=\"shop\"}", 0.0, 1.0),
        ("backup_overdue{service=\"shop\"}", 0.0, 1.0),
        ("volumes_degraded{volumes=\"shop\"}", 0.0, 3.0),
        ("volumes_blocks_awaiting_repair{volumes=\"shop\"}", 0.0, 2.0),
        ("volumes_blocks_damaged_total{volumes=\"shop\"}", 0.0, 2.0),
        ("volumes_logs_damaged_total{volumes=\"shop\"}", 0.0, 1.0),
        ("sharding_ranges_stuck{sharding=\"shop\"}", 0.0, 32.0),
        ("app_handlers_hung{kind=\"carts\"}", 0.0, 1.0),
        ("app_entities_unreadable{kind=\"carts\"}", 0.0, 1.0),
        ("projection_failing{name=\"totals\"}", 0.0, 1.0),
        ("projection_age_s{name=\"totals\"}", 1.0, 900.0),
        ("app_queue_oldest_seconds{queue=\"messages\"}", 0.1, 900.0),
        ("app_queue_stuck{queue=\"messages\"}", 0.0, 2.0),
        ("app_quarantined{app=\"shop\"}", 0.0, 1.0),
        ("app_queue_dead_letters{queue=\"outbox/mail\"}", 0.0, 2.0),
        ("regions_lag_seconds{to=\"us\"}", 0.1, 90.0),
    ] {
        let is_bad = |step| (10..15).contains(&step) || (60..130).contains(&step);
        let values = (0..steps).map(|step| if is_bad(step) { bad } else { well });
        history.insert(format!("treewarden_{name}"), values.collect());
    }
    history
}

#[test]
fn evaluator_matches_prometheus_on_random_histories() {
    let Some(promtool) = program("promtool", "prometheus") else {
        return;
    };
    let given = std::env::var("TREEWARDEN_SEED")
        .ok()
        .map(|seed| seed.parse().expect("a number"));
    let folder = temp_dir();
    write(&folder, "rules.yml", &prometheus_rules());
    let mut seen = BTreeSet::new();
    for seed in given.map_or(1..=2, |seed| seed..=seed) {
        let history = random_history(seed);
        let firing = firing(&history);
        seen.extend(firing.iter().flatten().map(|(name, _)| *name));
        let test = write(&folder, "test.yml", &unit_test(&history, firing));
        let output = Command::new(&promtool)
            .args(["test", "rules"])
            .arg(test)
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "TREEWARDEN_SEED={seed}:\n{}{}",
            String::from_utf8_lossy(&output.stdout),
            String::from_utf8_lossy(&output.stderr)
        );
    }
    if given.is_none() {
        let never: Vec<_> = rules()
            .into_iter()
            .map(|rule| rule.name)
            .filter(|name| !seen.contains(name))
            .collect();
        assert!(never.is_empty(), "no series made these fire: {never:?}");
    }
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
