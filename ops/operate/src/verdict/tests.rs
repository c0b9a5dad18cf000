use std::time::{Duration, UNIX_EPOCH};

use treewarden_runtime::{NodeReading, Severity, Slice, SystemEvent};

use super::*;
use crate::{Cursor, event::EventLog, health::HealthReport as Report};

/// A builder of events, whose times are given in seconds since the start.
#[derive(Default)]
struct Scene(EventLog);

fn at(seconds: u64) -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(1_000_000 + seconds)
}

fn reading(second: u64) -> Reading {
    let mut reading = crate::reading::nothing();
    reading.at = at(second);
    reading
}

impl Scene {
    fn tell(&mut self, second: u64, path: &str, kind: &'static str, reason: &'static str) {
        let severity = match kind {
            "child.exited" | "child.start_failed" => Severity::Warn,
            "child.escalated"
            | "tree.ended"
            | "member.unreachable"
            | "member.down"
            | "self.down"
            | "partition.undecided"
            | "voter.damaged" => Severity::Error,
            _ => Severity::Info,
        };
        let text = format!("{kind} {reason}");
        let occurrence = SystemEvent::new(path, kind, text)
            .severity(severity)
            .reason(reason);
        self.0.record(occurrence, at(second));
    }

    fn verdict(&self, second: u64) -> Diagnosis {
        // A reading from before all events cannot correct them.
        self.verdict_with(second, &reading(0))
    }

    fn verdict_with(&self, second: u64, reading: &Reading) -> Diagnosis {
        let events = self.0.since(Cursor::default()).events;
        Diagnosis::of(reading, &events, &Report::ok(), at(second))
    }

    fn findings(&self, second: u64) -> Vec<(String, String)> {
        let findings = self.verdict(second).findings.into_iter();
        findings
            .map(|finding| (finding.path.to_string(), finding.what))
            .collect()
    }
}

#[test]
fn recovered_crash_is_no_finding_but_is_remembered() {
    let mut scene = Scene::default();
    assert!(scene.verdict(0).is_well());
    scene.tell(1, "/app/a", "child.exited", "failed");
    assert_eq!(
        scene.findings(2),
        [("/app/a".into(), "is down: crashed once".into())]
    );
    assert_eq!(scene.verdict(2).since(), Some(at(1)));
    scene.tell(3, "/app/a", "child.started", "");
    let verdict = scene.verdict(4);
    assert!(verdict.is_well());
    assert_eq!(verdict.last.map(|event| event.number), Some(1));
}

#[test]
fn crash_loop_is_reported_for_five_minutes_even_while_running() {
    let mut scene = Scene::default();
    for round in 0..31 {
        scene.tell(20 * round, "/app/a", "child.exited", "failed");
        scene.tell(20 * round + 1, "/app/a", "child.started", "");
    }
    let expected = "crashed 31 times and is no longer down";
    assert_eq!(scene.findings(700), [("/app/a".into(), expected.into())]);
    assert_eq!(scene.verdict(700).since(), Some(at(0)));
    assert!(scene.verdict(600 + 301).is_well());
}

#[test]
fn root_cause_lists_its_effects_and_the_preceding_change() {
    let mut scene = Scene::default();
    scene.tell(0, "deploy", "deploy.done", "");
    scene.tell(5, "/app/db/pool", "child.exited", "failed");
    scene.tell(6, "/app/db/pool", "child.escalated", "failed");
    scene.tell(7, "/app/db", "child.exited", "escalated");
    scene.tell(8, "/other", "child.exited", "panicked");
    let verdict = scene.verdict(9);
    let paths: Vec<_> = verdict
        .findings
        .iter()
        .map(|finding| &*finding.path)
        .collect();
    assert_eq!(paths, ["/app/db/pool", "/other"]);
    assert_eq!(verdict.findings[0].drags, ["/app/db".into()]);
    let before = verdict.findings[0].before.as_ref();
    assert_eq!(before.map(|event| event.kind), Some("deploy.done"));
}

#[test]
fn stopped_or_finished_child_is_no_finding() {
    let mut scene = Scene::default();
    scene.tell(0, "/app/a", "child.exited", "failed");
    scene.tell(1, "/app/a", "child.stopped", "");
    scene.tell(2, "/b", "child.start_failed", "failed");
    assert_eq!(scene.findings(3).len(), 1);
}

#[test]
fn unready_node_is_reported_unless_a_finding_explains_it() {
    let scene = Scene::default();
    let report = Report::down(vec![crate::HealthReason::new(
        "node",
        None,
        "it was taken out of service",
    )]);
    let verdict = Diagnosis::of(&crate::reading::nothing(), &[], &report, at(0));
    assert!(verdict.findings[0].what.contains("taken out of service"));
    assert!(scene.verdict(0).is_well());
}

#[test]
fn finding_clears_with_the_event_that_ends_its_cause() {
    for (path, failure, recovery) in [
        ("member/b", "member.down", "member.joined"),
        ("member/b", "member.unreachable", "member.reachable"),
        ("node", "self.down", "self.rejoined"),
        ("consensus", "voter.damaged", "voter.recovered"),
        ("/app/a", "child.escalated", "child.started"),
        ("/app", "tree.ended", "tree.started"),
    ] {
        let mut scene = Scene::default();
        scene.tell(1, path, failure, "");
        assert!(!scene.verdict(2).is_well(), "{failure}");
        scene.tell(3, path, recovery, "");
        assert_eq!(scene.findings(4), [], "{failure}");
    }
}

#[test]
fn cluster_finding_follows_the_membership_without_a_recovery_event() {
    let cluster = |own: &str, of_b: &str| {
        let mut reading = reading(2);
        reading.nodes = vec![crate::ClusterNode {
            name: "a".into(),
            state: own.into(),
            members: vec![("b".into(), of_b.into())],
        }];
        reading
    };
    for (path, failure, failing) in [
        ("member/b", "member.down", cluster("alive", "down")),
        (
            "member/b",
            "member.unreachable",
            cluster("alive", "unreachable"),
        ),
        (
            "node",
            "partition.undecided",
            cluster("alive", "unreachable"),
        ),
        ("node", "self.down", cluster("down", "alive")),
    ] {
        let mut scene = Scene::default();
        scene.tell(1, path, failure, "");
        assert!(!scene.verdict_with(2, &failing).is_well(), "{failure}");
        assert!(
            scene.verdict_with(2, &cluster("alive", "alive")).is_well(),
            "{failure}"
        );
    }
}

#[test]
fn crashed_child_is_down_only_while_it_exists_and_does_not_run() {
    let mut scene = Scene::default();
    scene.tell(1, "/app/a", "child.exited", "failed");
    for (state, is_well) in [
        (Some("restarting"), false),
        (Some("running"), true),
        (None, true),
    ] {
        let mut roots = Slice::of("/".into());
        let mut app = Slice::of("/app".into());
        roots
            .nodes
            .push(NodeReading::new("/app", "supervisor", "running"));
        app.nodes
            .extend(state.map(|state| NodeReading::new("/app/a", "actor", state)));
        let mut reading = reading(2);
        reading.census.add(&roots);
        reading.census.add(&app);
        assert_eq!(
            scene.verdict_with(2, &reading).is_well(),
            is_well,
            "{state:?}"
        );
    }
    // Its tree has ended.
    assert!(!scene.verdict_with(2, &reading(2)).is_well());
}

fn report(problems: Vec<treewarden_runtime::HealthProblem>) -> Report {
    let mut report = Report::ok();
    crate::health::Problems::default().add_to(&mut report, problems, std::time::Instant::now());
    report
}

#[test]
fn identical_failures_are_one_finding_and_a_different_error_is_another() {
    let mut scene = Scene::default();
    for number in 0..40 {
        scene.tell(
            1,
            &format!("/app/pool{number}/worker"),
            "child.exited",
            "failed",
        );
    }
    scene.tell(2, "/app/mail", "child.exited", "panicked");
    let findings = scene.verdict(3).findings;
    let counts: Vec<_> = findings
        .iter()
        .map(|finding| (finding.count, finding.alike.len()))
        .collect();
    assert_eq!(counts, [(40, 20), (1, 0)]);
    assert_eq!(&*findings[1].path, "/app/mail");
}

#[test]
fn lost_node_comes_before_the_problems_that_it_may_explain() {
    use treewarden_runtime::HealthProblem;
    let failing = |store| {
        HealthProblem::degraded("projection/totals", "the read model is failing").with_detail(store)
    };
    let ready = report(vec![
        HealthProblem::not_ready("catalog", "the prices are not loaded"),
        HealthProblem::not_ready("sharding/shop", "this node has no session"),
        failing("in one store"),
        failing("in another store"),
        HealthProblem::degraded("consensus", "the voter cannot reach a majority"),
    ]);
    let mut scene = Scene::default();
    let findings = |scene: &Scene, second| -> Vec<String> {
        let events = scene.0.since(Cursor::default()).events;
        let verdict = Diagnosis::of(&reading(0), &events, &ready, at(second));
        let line = |finding: &Finding| match &finding.caused_by {
            Some(root) => format!("{} by {root}", finding.path),
            None => finding.path.to_string(),
        };
        verdict.findings.iter().map(line).collect()
    };
    let by_layer = ["catalog", "consensus", "sharding/shop", "projection/totals"];
    assert_eq!(findings(&scene, 1), by_layer);

    // Only the loss of the store's majority is worse news.
    scene.tell(100, "member/b", "member.unreachable", "");
    let expected = [
        "consensus",
        "member/b",
        "sharding/shop by member/b",
        "projection/totals by member/b",
        "catalog",
    ];
    assert_eq!(findings(&scene, 101), expected);
    // The problems of this report start at the time of the verdict.
    assert_eq!(findings(&scene, 4000)[4], "projection/totals");
}

#[test]
fn queue_is_a_problem_once_a_delivery_is_a_minute_late() {
    use crate::keys::app_queue;

    let paths = |oldest_seconds: f64| {
        let labels = [
            (app_queue::APP, "shop".into()),
            (app_queue::QUEUE, "timers".into()),
        ];
        let age = treewarden_runtime::MetricFamily::gauge(app_queue::OLDEST_SECONDS, "");
        let mut reading = reading(0);
        reading.parts.push(age.sample(labels, oldest_seconds));

        let findings = Scene::default().verdict_with(0, &reading).findings;
        Vec::from_iter(findings.iter().map(|finding| finding.path.to_string()))
    };

    assert_eq!(paths(59.0), [""; 0]);
    assert_eq!(paths(60.0), ["app/shop/timers"]);
}
