//! The status and the commands that a voter's admin socket offers to operators.
#![cfg(unix)]

use std::path::Path;

use treewarden_consensus::control::{self, ControlError, Order};
use treewarden_consensus::{ConsensusError, Report, VoterState};
use treewarden_test_support::{soon, temp_dir, until_some};

use crate::lab::{ABC, Part, start};

async fn order(dir: &Path, order: Order) -> Result<Report, String> {
    try_order(dir, order).await.expect("a voter listens")
}

async fn try_order(dir: &Path, order: Order) -> Result<Result<Report, String>, ControlError> {
    let dir = dir.to_owned();
    let asked = tokio::task::spawn_blocking(move || control::order(&dir, &order));
    soon(asked).await.unwrap()
}

async fn is_well(dir: &Path) -> Report {
    until_some("a healthy store", || async {
        // A voter does not listen while it reopens its files.
        let report = try_order(dir, Order::Status).await.ok()?.ok()?;
        report.is_healthy().then_some(report)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_reports_leader_missing_voters_and_config_mismatches() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &ABC).await;
    let report = is_well(&scratch.path().join("a")).await;
    let leads = report
        .voters
        .iter()
        .filter(|voter| voter.state == VoterState::Leads);
    assert_eq!(
        leads.map(|voter| &voter.node).next(),
        report.leader.as_ref()
    );
    let c = parts.pop().unwrap();
    c.stop().await;
    let report = until_some("a leader", || async {
        let report = order(&scratch.path().join("a"), Order::Status).await.ok()?;
        report.leader.is_some().then_some(report)
    })
    .await;
    assert!(!report.is_healthy());
    assert!(matches!(
        report.voters.iter().find(|v| v.node == "c").unwrap().state,
        VoterState::Missing { .. }
    ));
    let _c = Part::start(
        "c",
        &["c", "a", "b"],
        &scratch.path().join("c"),
        &[&parts[0]],
    )
    .await;
    // The order of the voter list does not matter once a store exists.
    is_well(&scratch.path().join("a")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_that_lost_its_disk_does_not_vote_until_it_is_replaced() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &ABC).await;
    soon(parts[0].consensus.put("k", "v")).await.unwrap();
    parts.pop().unwrap().stop().await;
    std::fs::remove_dir_all(scratch.path().join("c")).unwrap();
    let c = Part::start("c", &ABC, &scratch.path().join("c"), &[&parts[0]]).await;
    let missing = until_some("the problem", || async {
        let report = order(&scratch.path().join("c"), Order::Status).await.ok()?;
        report
            .problems
            .iter()
            .find(|p| p.contains("lost its disk"))
            .cloned()
    })
    .await;
    assert!(missing.contains("treewarden voters replace c"), "{missing}");
    // The commands go to a, which must be able to reach the new c. Also, b may not have been part
    // of any majority yet.
    until_some("the other voters", || async {
        let report = order(&scratch.path().join("a"), Order::Status).await.ok()?;
        let is_settled = report.voters.iter().all(|voter| match &voter.state {
            VoterState::Missing { why } => voter.node == "c" && why.contains("lost its disk"),
            VoterState::Follows { behind } => *behind == 0,
            _ => true,
        });
        (is_settled && report.leader.is_some()).then_some(())
    })
    .await;
    let replace = |old: &str, new: &str| Order::Replace {
        old: old.into(),
        new: new.into(),
    };
    let refused = order(&scratch.path().join("a"), replace("b", "b"))
        .await
        .unwrap_err();
    assert!(refused.contains("has its disk"), "{refused}");
    order(&scratch.path().join("a"), replace("c", "c"))
        .await
        .unwrap();
    let report = is_well(&scratch.path().join("a")).await;
    assert_eq!(report.voters.len(), 3);
    // The new voter counts, so the store tolerates the loss of another one.
    parts.remove(1).stop().await;
    until_some("a write", || async { c.consensus.put("k", "w").await.ok() }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voter_moves_to_another_node_and_stale_config_is_reported() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &ABC).await;
    soon(parts[0].consensus.put("k", "v")).await.unwrap();
    let orders = scratch.path().join("a");
    let add = |node: &str| Order::Add { node: node.into() };
    let refused = order(&orders, add("d")).await.unwrap_err();
    assert!(refused.contains("start d with its name"), "{refused}");
    let d = Part::start(
        "d",
        &["a", "b", "d"],
        &scratch.path().join("d"),
        &[&parts[0]],
    )
    .await;
    until_some("the member", || async { parts[0].node.member("d") }).await;
    let refused = order(&orders, Order::Remove { node: "x".into() })
        .await
        .unwrap_err();
    assert!(refused.contains("the voters are a, b, c"), "{refused}");
    parts.pop().unwrap().stop().await;
    let replace = Order::Replace {
        old: "c".into(),
        new: "d".into(),
    };
    let report = order(&orders, replace).await.unwrap();
    let voters = report.voters.iter().map(|voter| voter.node.as_str());
    assert_eq!(voters.collect::<Vec<_>>(), ["a", "b", "d"]);
    let problems = report.problems.join("; ");
    assert!(
        problems.contains("settings of a name the voters a, b, c"),
        "{problems}"
    );
    // A node with the old voter list still finds the new voter.
    parts.remove(1).stop().await;
    until_some("a write", || async {
        parts[0].consensus.put("k", "w").await.ok()
    })
    .await;
    drop(d);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voter_recovers_from_a_disk_failure_without_a_restart() {
    let find = |dir: &Path, start: &str| {
        let mut files = std::fs::read_dir(dir).unwrap().flatten();
        let found = files.find(|file| file.file_name().to_string_lossy().starts_with(start));
        found.map(|file| file.path())
    };
    let scratch = temp_dir();
    let parts = start(&scratch, &ABC).await;
    for leads in [false, true] {
        let leader = is_well(&scratch.path().join("a")).await.leader.unwrap();
        let failing = ABC.iter().position(|name| (*name == leader) == leads);
        let failing = failing.unwrap();
        // Removing the epoch file makes it look as if another process had taken over the files.
        let log = find(&scratch.path().join(ABC[failing]), "log-").unwrap();
        std::fs::remove_file(find(&log, "EPOCH.").unwrap()).unwrap();
        // A leader that fails during a write cannot know whether the other voters have it.
        if let Err(error) = soon(parts[(failing + 1) % 3].consensus.put("k", "v")).await {
            let is_in_doubt = matches!(error, ConsensusError::Unknown { .. });
            assert!(is_in_doubt, "{error}");
        }
        // The voter reopens its files.
        until_some("the reopened log", || async { find(&log, "EPOCH.") }).await;
        until_some("a write", || async {
            parts[failing].consensus.put("k", "w").await.ok()
        })
        .await;
        is_well(&scratch.path().join("a")).await;
        let tree = parts[failing].tree.inspect();
        assert_eq!(
            tree.children[0].restarts, 0,
            "its supervisor had nothing to do"
        );
    }
}

#[test]
fn directory_without_a_voter_is_named_in_the_error() {
    let scratch = temp_dir();
    let error = control::order(&scratch.path().join("nobody"), &Order::Status).unwrap_err();
    assert!(matches!(error, ControlError::NoVoter { .. }));
    assert!(error.to_string().contains("nobody"), "{error}");
}
