//! What a host writes to the log and to the health checks.

use treewarden_runtime::{HealthProblem, Mailbox};

use super::*;
use crate::simulation::{cluster::Stop, warnings::Warnings};

impl Game {
    fn health(&self, machine: usize) -> Vec<HealthProblem> {
        let read = |program: &Program| program.node.system().health().read();
        self.cluster.inspect(machine, read)
    }
}

#[test]
fn failures_of_many_keys_are_counted_in_few_lines() {
    let warnings = Warnings::collect();
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        for key in 0..200 {
            let room = rooms.of(format!("{BROKEN}{key}"));
            room.tell(Msg::Note(0)).await.unwrap();
        }
    });
    game.cluster.run_for(11 * SECOND);

    let lines = warnings.with("failed to start");
    assert_eq!(lines.len(), 4);
    assert!(lines[0].contains("this key never starts"), "{lines:?}");
    assert!(lines[3].contains("omitted=997"), "{lines:?}");
}

#[test]
fn stalled_and_hung_keys_are_logged() {
    let warnings = Warnings::collect();
    let mut game = Game::alone(|keyed| keyed.mailbox(Mailbox::bounded(1)));
    game.log.locked().cleanup = 600 * SECOND;
    game.on(0, async |rooms| {
        rooms.of(UNBORN).tell(Msg::Note(0)).await.unwrap();
        rooms.of("stops").tell(Msg::Stop).await.unwrap();
        for _ in 0..3 {
            let hung = rooms.of("hung");
            hung.tell(Msg::Sleep(600 * SECOND)).await.unwrap();
        }
    });
    game.cluster.run_for(11 * SECOND);

    for (key, text) in [
        (UNBORN, "start_timeout"),
        ("stops", "shutdown_timeout"),
        ("hung", "stall_timeout"),
    ] {
        let lines = warnings.with(text);
        let path = format!("/room/{key}");
        assert!(lines.len() == 1 && lines[0].contains(&path), "{lines:?}");
    }
}

#[test]
fn kill_by_the_host_is_no_failure() {
    let warnings = Warnings::collect();
    let mut game = Game::alone(|keyed| keyed);
    game.on(0, async |rooms| {
        rooms.of(UNBORN).tell(Msg::Note(0)).await.unwrap();
        rooms.of("a").tell(Msg::Sleep(600 * SECOND)).await.unwrap();
    });
    game.cluster.stop(0, Stop::TreeFirst);

    assert!(!warnings.with("killed").is_empty());
    for untrue in ["an actor failed", "go to the next holder"] {
        assert_eq!(warnings.with(untrue), [""; 0]);
    }
}

#[test]
fn health_reports_buckets_without_a_reachable_host() {
    let mut game = Game::new(2);
    (0..2).for_each(|machine| game.start(machine));
    game.until_balanced(2);
    game.cluster.run_for(6 * SECOND);
    assert!(game.health(0).is_empty());

    game.cluster.kill(1);
    game.cluster.run_for(20 * SECOND);
    let health = game.health(0);
    let problem = health.iter().find(|it| it.component == "keyed/room");
    let problem = problem.expect("the buckets are reported");
    let detail = problem.detail.as_deref().unwrap();
    assert!(!problem.blocks_readiness);
    assert!(detail.starts_with("64 of 128 are on n1,"), "{detail}");

    game.start(1);
    game.until_balanced(2);
    game.cluster.run_for(2 * SECOND);
    assert!(game.health(0).iter().all(|it| it.component != "keyed/room"));
}

#[test]
fn node_that_has_not_joined_shows_no_internal_name() {
    let warnings = Warnings::collect();
    let mut game = Game::new(2);
    game.start(0);
    game.cluster.run_for(20 * SECOND);

    let health = format!("{:?}", game.health(0));
    assert!(
        health.contains("singleton/room") && !health.contains('~'),
        "{health}"
    );
    assert_eq!(warnings.with("~"), [""; 0]);
}

#[test]
fn host_logs_once_that_it_cannot_report_its_broken_links() {
    let warnings = Warnings::collect();
    let mut game = Game::new(3);
    (0..3).for_each(|machine| game.start(machine));
    game.cluster.run_for(3 * SECOND);

    // Each value is added until the metadata is full.
    game.cluster.on(2, async |program| {
        for key in 0..u8::MAX {
            let agent = program.node.agent();
            let added = agent.change_metadata(|metadata| {
                metadata.values.insert(key.to_string(), "x".to_owned());
            });
            if added.await.is_err() {
                break;
            }
        }
    });
    game.cluster.stall_links(2, true);
    game.cluster.run_for(40 * SECOND);
    assert_eq!(warnings.with("shorten its metadata").len(), 1);
}
