//! Alerts fire identically in the evaluator and in Prometheus.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
    process::Command,
};

use treewarden_base::random::Random;
use treewarden_operate::alerts::{prometheus_rules, rules};
use treewarden_test_support::temp_dir;

use crate::operate::common::histories::{Firing, History, STEP, firing};
use crate::operate::common::{program, write};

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
        let prefix = if name.starts_with("up{") {
            ""
        } else {
            "treewarden_"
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
        ("app_activity_outcomes_total{outcome=\"failed\"}", 0.0, 2.0),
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
