use std::time::Duration;

use treewarden_runtime::{
    MetricFamily,
    protection::{MetricValue, Passage, ProtectionSnapshot},
};

use super::*;
use crate::{Outcome, Requests, reading::nothing};

#[test]
fn special_characters_in_names_stay_within_one_label() {
    let mut reading = nothing();
    let name = "a\"} 1\nevil{x=\"\\";
    let seen = ProtectionSnapshot::new(name, "breaker", "open", Passage::Blocked);
    reading.protections = vec![seen.metric("opened", MetricValue::Count(3))];
    let text = text(&reading);
    let label = r#"{name="a\"} 1\nevil{x=\"\\"}"#;
    assert!(
        text.contains(&format!("\ntreewarden_breaker_state{label} 2\n")),
        "{text}"
    );
    assert!(
        text.contains(&format!("\ntreewarden_breaker_opened_total{label} 3\n")),
        "{text}"
    );
    assert!(!text.contains("\nevil"));
}

#[test]
fn guards_with_one_name_share_a_series_with_the_worst_state() {
    let mut reading = nothing();
    let seen = |passage| ProtectionSnapshot::new("db", "breaker", "", passage);
    reading.protections = vec![seen(Passage::Blocked), seen(Passage::Free)];
    let text = text(&reading);
    assert_eq!(text.matches("\ntreewarden_breaker_state{").count(), 1);
    assert!(text.contains("\ntreewarden_breaker_state{name=\"db\"} 2\n"));
}

#[test]
fn control_characters_in_labels_become_visible_text() {
    let mut reading = nothing();
    let family = MetricFamily::gauge("x", "X.");
    reading.parts = vec![family.sample([("a", "\r\0\t\u{1b}\u{85}ä".into())], 1.0)];
    reading.requests = vec![Requests::new("a\rb".into()).reading()];
    let text = text(&reading);
    assert!(
        text.contains(r#"treewarden_x{a="\\r\\u{0}\\t\\u{1b}\\u{85}ä"} 1"#),
        "{text}"
    );
    assert!(!text.contains(|c: char| c.is_control() && c != '\n'));
}

#[test]
fn duplicate_series_are_summed_unless_a_sum_hides_the_problem() {
    let mut reading = nothing();
    let twice = |family: MetricFamily, first, second| {
        family
            .sample([("a", "1".into()), ("b", "2".into())], first)
            .sample([("b", "2".into()), ("a", "1".into())], second)
    };
    reading.parts = vec![
        twice(MetricFamily::gauge("outbox_pending", ""), 1.0, 18.0),
        twice(MetricFamily::counter("busy_seconds_total", ""), 2.0, 3.0),
        twice(MetricFamily::gauge("store_writable", ""), 1.0, 0.0),
        twice(MetricFamily::gauge("lag_seconds", ""), 7.0, 9.0),
    ];
    let breaker = ProtectionSnapshot::new("db", "breaker", "open", Passage::Blocked);
    reading.protections = vec![breaker.metric("opened", MetricValue::Count(3)); 2];
    let text = text(&reading);
    for line in [
        r#"outbox_pending{a="1",b="2"} 19"#,
        r#"busy_seconds_total{a="1",b="2"} 5"#,
        r#"store_writable{a="1",b="2"} 0"#,
        r#"lag_seconds{a="1",b="2"} 9"#,
        r#"breaker_opened_total{name="db"} 6"#,
    ] {
        assert!(
            text.contains(&format!("\ntreewarden_{line}\n")),
            "{line} is not in {text}"
        );
    }
    assert!(!text.contains(r#"{b="2""#), "{text}");
}

#[test]
fn series_beyond_the_limit_are_omitted_and_counted() {
    let mut reading = nothing();
    let mut many = MetricFamily::gauge("many", "Too many.");
    for number in 0..5000 {
        many.push([("number", number.to_string().into())], 1.0);
    }
    reading.parts = vec![many];
    reading.requests = vec![Requests::new("shop".into()).reading()];
    let text = text(&reading);
    let series = text.lines().filter(|line| !line.starts_with('#')).count();
    assert_eq!(series, SERIES_MAX);
    assert!(text.contains("\ntreewarden_series 1000\n"));
    let all = 5000 + series_without(&reading);
    assert!(
        text.contains(&format!(
            "\ntreewarden_series_left_out {}\n",
            all - SERIES_MAX
        )),
        "{text}"
    );
}

fn series_without(reading: &Reading) -> usize {
    let mut reading = reading.clone();
    reading.parts.clear();
    let text = text(&reading);
    text.lines().filter(|line| !line.starts_with('#')).count()
}

#[test]
fn histogram_buckets_are_cumulative() {
    let requests = Requests::new("shop".into());
    for (outcome, millis) in [
        (Outcome::Ok, 3),
        (Outcome::Error, 30),
        (Outcome::of_status(503), 20_000),
    ] {
        requests.record(outcome, Duration::from_millis(millis));
    }
    let mut reading = nothing();
    reading.requests = vec![requests.reading()];
    let text = text(&reading);
    for line in [
        "treewarden_requests_total{service=\"shop\",outcome=\"refused\"} 1",
        "treewarden_request_seconds_bucket{service=\"shop\",le=\"0.005\"} 1",
        "treewarden_request_seconds_bucket{service=\"shop\",le=\"0.05\"} 2",
        "treewarden_request_seconds_bucket{service=\"shop\",le=\"10\"} 2",
        "treewarden_request_seconds_bucket{service=\"shop\",le=\"+Inf\"} 3",
        "treewarden_request_seconds_sum{service=\"shop\"} 20.033",
        "treewarden_request_seconds_count{service=\"shop\"} 3",
    ] {
        assert!(
            text.contains(&format!("\n{line}\n")),
            "{line} is not in {text}"
        );
    }
}
