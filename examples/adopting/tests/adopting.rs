//! Tests the behavior that docs/guides/embedding.md describes, before and after supervision.

use std::time::Duration;

use adopting::{after, before, shop::Db};
use tokio::net::TcpListener;
use tokio::time::sleep;

/// Runs the service with a one-minute database outage. Returns the number of price reads, and
/// whether the mail server was closed.
async fn outcome<E>(run: impl AsyncFnOnce(Db, TcpListener) -> Result<(), E>) -> (u64, bool) {
    let db = Db::default();
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let outage = tokio::spawn({
        let db = db.clone();
        async move {
            sleep(Duration::from_secs(65)).await;
            db.set_away(true);
            sleep(Duration::from_secs(60)).await;
            db.set_away(false);
        }
    });
    // By the time `run` returns, the mails of the unsupervised version have failed too.
    let _ = run(db.clone(), listener).await;
    outage.await.expect("it does not panic");
    (
        db.executed("select prices"),
        db.executed("close the mail server") == 1,
    )
}

#[tokio::test(start_paused = true)]
async fn supervised_loops_survive_an_outage_that_ends_plain_tasks() {
    let ten_minutes = || sleep(Duration::from_secs(600));
    let run = async |db, listener| before::run(db, listener, ten_minutes()).await;
    assert_eq!(outcome(run).await, (7, false), "they ended with the outage");
    let run = async |db, listener| after::run(db, listener, ten_minutes()).await;
    let (read, is_closed) = outcome(run).await;
    // One read every ten seconds, except during the outage and for up to 30 seconds after it.
    assert!((50..=56).contains(&read), "{read}");
    assert!(is_closed);
}
