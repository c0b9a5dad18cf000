//! A store begins exactly once.

use std::time::Duration;

use treewarden_consensus::{ConsensusError, Unserved};
use treewarden_test_support::{soon, temp_dir, until_some};

use crate::lab::{ABC, Part};

const MOMENT: Duration = Duration::from_millis(500);

/// Whether a node writes nothing, and says this. On a busy machine it may say for a while that
/// nobody answers.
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
async fn a_store_begins_when_all_voters_are_there_and_not_before() {
    let scratch = temp_dir();
    let a = Part::start("a", &ABC, &scratch.path().join("a"), &[]).await;
    let b = Part::start("b", &ABC, &scratch.path().join("b"), &[&a]).await;
    until_some("the member", || async { a.node.member("b") }).await;
    let why = "before all voters are there, and c did not answer";
    until_some("the refusal", || refuses(&a, why)).await;
    let c = Part::start("c", &ABC, &scratch.path().join("c"), &[&a]).await;
    soon(c.consensus.put("k", "v")).await.unwrap();
    assert!(soon(b.consensus.get("k")).await.unwrap().is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn voters_whose_lists_differ_begin_nothing() {
    let scratch = temp_dir();
    let a = Part::start("a", &ABC, &scratch.path().join("a"), &[]).await;
    let _b = Part::start("b", &["b", "a", "c"], &scratch.path().join("b"), &[&a]).await;
    let _c = Part::start("c", &ABC, &scratch.path().join("c"), &[&a]).await;
    until_some("the refusal", || refuses(&a, "those of b say [b, a, c]")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_voters_stop_and_start_again_with_what_they_had() {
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
