use std::time::{Duration, SystemTime, UNIX_EPOCH};

use treewarden_runtime::{Severity, SystemEvent};

use super::*;

fn at(seconds: u64) -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(1_000_000 + seconds)
}

fn crash(path: &str, text: &str) -> SystemEvent {
    SystemEvent::new(path, "child.exited", text)
        .severity(Severity::Warn)
        .reason("failed")
}

fn told(log: &EventLog) -> Vec<(u64, String, u64)> {
    let events = log.since(Cursor::default()).events.into_iter();
    events
        .map(|event| (event.number, event.path.to_string(), event.count))
        .collect()
}

#[test]
fn repeats_within_ten_seconds_are_merged_and_counted() {
    let mut log = EventLog::default();
    for second in [0, 9, 18] {
        log.record(crash("/app/a", "no route"), at(second));
    }
    log.record(crash("/app/a", "out of memory"), at(18));
    log.record(crash("/app/a", "no route"), at(40));
    let expected = [(1, 3), (2, 1), (3, 1)].map(|(number, count)| (number, "/app/a".into(), count));
    assert_eq!(told(&log), expected);
    let first = &log.since(Cursor::default()).events[0];
    assert_eq!((first.at, first.last_at), (at(0), at(18)));
}

#[test]
fn operator_actions_are_recorded_individually_with_their_path() {
    let mut log = EventLog::default();
    let begun = |path: &str, text: &str| SystemEvent::new(path, "action.begun", text);
    log.record(begun("/app/a", "stop, by eve"), at(0));
    log.record(begun("/app/a", "start, by eve"), at(1));
    log.record(begun("/app/a", "start, by bob"), at(2));
    for number in 0..20 {
        log.record(begun(&format!("/app/x{number}"), "stop, by eve"), at(3));
    }
    let told = told(&log);
    assert_eq!(told.len(), 23);
    assert!(
        told.iter()
            .all(|(_, path, count)| *count == 1 && !path.ends_with('*'))
    );
}

#[test]
fn mass_crash_names_the_first_children_and_counts_all() {
    let mut log = EventLog::default();
    log.record(crash("/db", "the cause of it all"), at(0));
    for number in 0..100_000 {
        let path = format!("/app/sessions/session#{number}");
        log.record(crash(&path, &format!("error {number}")), at(1));
    }
    let told = told(&log);
    assert_eq!(told.len(), 10);
    assert_eq!(told[0].1, "/db");
    assert_eq!(told[8].1, "/app/sessions/session#7");
    assert_eq!(told[9], (10, "/app/sessions/*".into(), 100_000 - 8));
}

#[test]
fn routine_events_do_not_evict_errors_and_misses_are_counted() {
    let mut log = EventLog::default();
    log.record(crash("/app/a", "first"), at(0));
    let cursor = log.since(Cursor::default()).next;
    let usual = |number: u64| SystemEvent::new(format!("x{number}"), "x.done", "");
    for number in 0..10_000 {
        log.record(usual(number), at(number));
    }
    let page = log.since(cursor);
    assert_eq!((page.events.len(), page.missed), (4095, 10_000 - 4095));
    assert_eq!(&*log.since(Cursor::default()).events[0].path, "/app/a");
    let page = log.since(page.next);
    assert_eq!((page.events.len(), page.missed), (0, 0));
    // Enough new errors eventually evict older ones.
    for number in 0..10_000 {
        log.record(crash(&format!("y{number}"), ""), at(number));
    }
    assert_eq!(told(&log).len(), 4096);
}

#[test]
fn the_memory_of_long_texts_is_bounded() {
    let mut log = EventLog::default();
    for number in 0..4096 {
        let long = format!("{number}{}", "ä".repeat(1 << 12));
        log.record(crash(&"p".repeat(400), &long), at(20 * number));
    }
    let events = log.since(Cursor::default()).events;
    assert!(events.iter().all(|event| event.text.len() <= 512));
    let bytes: usize = events.iter().map(Event::bytes).sum();
    assert!(bytes <= 2 << 20 && bytes > 1 << 20, "{bytes}");
}

#[test]
fn repeated_event_is_returned_to_a_reader_again() {
    let mut log = EventLog::default();
    log.record(crash("/app/a", ""), at(0));
    log.record(crash("/app/b", ""), at(0));
    let cursor = log.since(Cursor::default()).next;
    log.record(crash("/app/a", ""), at(5));
    let page = log.since(cursor.to_string().parse().expect("it was written so"));
    let again: Vec<_> = page.events.iter().map(|e| (e.number, e.count)).collect();
    assert_eq!((again, page.missed), (vec![(1, 2)], 0));
    // A cursor from an earlier process.
    let ahead = "900.1200".parse().expect("it is one");
    assert_eq!(log.since(ahead).events.len(), 2);
}

#[test]
fn escalation_links_to_the_crash_that_caused_it() {
    let mut log = EventLog::default();
    let first = log.record(crash("/app/db/pool", "connection refused"), at(0));
    log.record(crash("/mail", "another one"), at(0));
    let gives_up = SystemEvent::new("/app/db/pool", "child.escalated", "too often")
        .severity(Severity::Error)
        .reason("failed");
    let gives_up = log.record(gives_up, at(1));
    let ends = log.record(crash("/app/db", "").reason("escalated"), at(1));
    let mut again = SystemEvent::new("/app/db/pool", "child.started", "");
    again.incarnation = 2;
    let again = log.record(again, at(1));
    let events = log.since(Cursor::default()).events;
    let cause = |number: u64| events[number as usize - 1].cause;
    assert_eq!(cause(first), None);
    assert_eq!(cause(gives_up), Some(first));
    assert_eq!(cause(ends), Some(gives_up));
    assert_eq!(cause(again), Some(ends));
}
