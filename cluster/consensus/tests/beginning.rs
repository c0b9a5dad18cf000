//! A store is bootstrapped exactly once.

use std::time::Duration;

use treewarden_consensus::{ConsensusError, Unserved};
use treewarden_test_support::{soon, temp_dir, until_some};

use crate::lab::{ABC, Part};

const MOMENT: Duration = Duration::from_millis(500);

/// Returns `Some` if a write is rejected with a reason that contains `said`. On a busy machine, it
/// may first fail for a while because no voter responds.
async fn refuses(part: &Part, said: &str) -> Option<()> {
    match part.consensus.within(MOMENT).put("k", "v").await {
        Ok(revision) => panic!("a store has begun: {revision}"),
        Err(ConsensusError::Unserved(Unserved::NotReady { why, .. })) => {
            why.contains(said).then_some(())
        }
        Err(_) => None,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn store_is_bootstrapped_only_when_all_voters_are_up() {
    let scratch = temp_dir();
    let a = Part::start("a", &ABC, &scratch.path().join("a"), &[]).await;
    let b = Part::start("b", &ABC, &scratch.path().join("b"), &[&a]).await;
    until_some("the member", || async { a.node.member("b") }).await;
    let why = "before all voters are reachable, and c did not answer";
    until_some("the refusal", || refuses(&a, why)).await;
    let c = Part::start("c", &ABC, &scratch.path().join("c"), &[&a]).await;
    soon(c.consensus.put("k", "v")).await.unwrap();
    assert!(soon(b.consensus.get("k")).await.unwrap().is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voters_with_different_lists_do_not_bootstrap() {
    let scratch = temp_dir();
    let a = Part::start("a", &ABC, &scratch.path().join("a"), &[]).await;
    let _b = Part::start("b", &["b", "a", "c"], &scratch.path().join("b"), &[&a]).await;
    let _c = Part::start("c", &ABC, &scratch.path().join("c"), &[&a]).await;
    until_some("the refusal", || refuses(&a, "those of b say [b, a, c]")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_survives_a_restart_of_all_voters() {
    let scratch = temp_dir();
    let parts = crate::lab::start(&scratch, &ABC).await;
    let revision = soon(parts[0].consensus.put("k", "v")).await.unwrap();
    for part in parts {
        part.stop().await;
    }
    let parts = crate::lab::start(&scratch, &ABC).await;
    let found = until_some("a read", || async {
        parts[2].consensus.get("k").await.ok()
    })
    .await;
    assert_eq!(found.unwrap().revision, revision);
}
