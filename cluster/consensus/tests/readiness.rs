//! When the node of a voter is ready.

use treewarden_test_support::{temp_dir, until_some};

use crate::lab::{ABC, Part, start};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_is_ready_once_it_has_caught_up_and_stays_ready_without_a_leader() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &["a", "b", "d"]).await;
    let client = parts.pop().unwrap();
    assert_eq!(client.problem(), None);
    parts[0].stays_unready_until("c did not answer").await;
    let c = Part::start("c", &ABC, &scratch.path().join("c"), &[&client]).await;
    for part in parts.iter().chain([&c]) {
        part.until_healthy().await;
    }

    for part in parts {
        part.stop().await;
    }
    let problem = until_some("a health problem", || async { c.problem() }).await;
    assert!(!problem.blocks_readiness, "{problem}");
    assert!(problem.reason.contains("majority"), "{problem}");

    c.stop().await;
    let c = Part::start("c", &ABC, &scratch.path().join("c"), &[&client]).await;
    c.stays_unready_until("has not caught up").await;
    let _a = Part::start("a", &ABC, &scratch.path().join("a"), &[&c]).await;
    c.until_healthy().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wiped_voters_are_unready_and_bootstrap_nothing_beside_a_survivor() {
    let scratch = temp_dir();
    let parts = start(&scratch, &ABC).await;
    parts[2].until_healthy().await;
    for part in parts {
        part.stop().await;
    }
    for name in ["a", "b"] {
        std::fs::remove_dir_all(scratch.path().join(name)).unwrap();
    }
    let wiped = start(&scratch, &["a", "b"]).await;
    wiped[0].stays_unready_until("c did not answer").await;
    let _c = Part::start("c", &ABC, &scratch.path().join("c"), &[&wiped[0]]).await;
    for part in &wiped {
        part.stays_unready_until("has lost its disk").await;
    }
}
