//! Callers that stop polling a future without dropping it.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use futures_util::FutureExt;
use treewarden_persistence::{Expected, NewEvent, StoreOptions};
use treewarden_test_support::soon;

use super::fixture::memory::Database;
use super::fixture::{open, put_all};

/// Polls a future at most `polls` times, and returns whether it has ended.
async fn ends_within(mut future: Pin<&mut impl Future>, mut polls: usize) -> bool {
    poll_fn(|cx| {
        polls -= 1;
        match future.as_mut().poll(cx) {
            Poll::Pending if polls > 0 => Poll::Pending,
            polled => Poll::Ready(polled.is_ready()),
        }
    })
    .await
}

#[tokio::test]
async fn paused_purge_holds_up_no_other_purge() {
    for polls in 1.. {
        let database = Database::default();
        let store = open(&database).await;
        put_all(&store, 10, 100).await;

        // The writer's thread can finish each commit before the purge waits for it.
        database.contents().yields = true;
        let mut paused = Box::pin(store.purge(Duration::MAX));
        if ends_within(paused.as_mut(), polls).await {
            return assert!(polls > 1, "the purge has never waited");
        }
        soon(store.purge(Duration::MAX)).await.unwrap();
        paused.await.unwrap();
    }
}

#[tokio::test]
async fn paused_append_holds_up_no_other_append() {
    let database = Database::default();
    let options = StoreOptions::new().queue_bytes(1);
    let store = options.open(database.storage(true)).await.unwrap();
    let journal = store.journal("a");
    let append = || journal.append(Expected::Any, &[NewEvent::new("note", 1, b"text")]);

    // Each append needs the whole queue, so the second one waits for capacity. The lock keeps the
    // writer's thread from freeing that capacity earlier.
    let (first, paused) = {
        let _locked = database.contents();
        let first = append();
        let mut paused = append();
        assert!((&mut paused).now_or_never().is_none());
        (first, paused)
    };

    first.await.unwrap();
    assert_eq!(soon(append()).await.unwrap().sequence, 3);
    paused.await.unwrap();
}
