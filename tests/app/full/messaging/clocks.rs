//! Wrong wall clocks. Each test has its own process, because the clock is global.

use std::time::Instant;

use treewarden_base::clock::set_off;
use treewarden_test_support::{in_own_process, until_async};

use super::*;

const YEAR_MS: i64 = 365 * 24 * 3600 * 1000;

async fn append(app: &Cluster, key: &str) -> usize {
    let call = app.node(0).of("a").append(HashMap::new());
    call.idempotency_key(key).await.unwrap()
}

#[tokio::test]
async fn wrong_clock_expires_no_idempotency_key() {
    if !in_own_process() {
        return;
    }
    let (mut app, _) = start().await;
    let mut keys = Vec::new();
    for ahead_ms in [-YEAR_MS, 0, YEAR_MS, 0] {
        let _wrong = set_off(ahead_ms);
        for restarts in [false, true] {
            if restarts {
                crash(&mut app).await;
            }
            keys.push(keys.len().to_string());
            for (index, key) in keys.iter().enumerate().rev() {
                assert_eq!(append(&app, key).await, index + 1);
            }
        }
    }
}

#[tokio::test]
async fn key_from_the_future_expires_despite_frequent_restarts() {
    if !in_own_process() {
        return;
    }
    const RETENTION: Duration = Duration::from_secs(1);
    let (mut app, _) = start_with(|config| config.idempotency_retention(RETENTION)).await;
    let wrong = set_off(YEAR_MS);
    let started = Instant::now();
    append(&app, "1").await;
    drop(wrong);
    until_async("the key has expired", async || {
        tokio::time::sleep(RETENTION / 3).await;
        crash(&mut app).await;
        append(&app, "1").await == 2
    })
    .await;
    assert!(started.elapsed() >= RETENTION);
}
