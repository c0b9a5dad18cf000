//! A bulkhead limits the calls in flight to one service, so that a service that hangs cannot take
//! the resources of the others.
//!
//! Here, reports and payments share eight connections, and twenty calls for reports hang.
//!
//! ```text
//! $ cargo run -p basics --example bulkheads
//! without a bulkhead: reports hold 8 of 8 connections, and 0 were rejected
//!     the payment fails: no answer in time
//! with a bulkhead of 3: reports hold 3 of 8 connections, and 17 were rejected
//!     the payment succeeds
//! ```

use std::{future::pending, sync::Arc, time::Duration};

use tokio::sync::{AcquireError, Semaphore};
use tokio::{task::JoinSet, time::sleep};
use treewarden::prelude::*;
use treewarden::resilience::bulkhead::BulkheadConfig;
use treewarden::resilience::dependency::{Dependency, DependencyConfig};
use treewarden::resilience::retry::{Class, Idempotency};

const CONNECTIONS: usize = 8;

/// Stands in for a service that accepts a request and never replies.
async fn fetch_report(pool: &Semaphore) -> Result<(), AcquireError> {
    let _connection = pool.acquire().await?;
    pending().await
}

/// Stands in for a healthy service.
async fn pay(pool: &Semaphore) -> Result<(), AcquireError> {
    let _connection = pool.acquire().await?;
    Ok(())
}

fn classify(_: &AcquireError) -> Class {
    Class::NotHandled
}

async fn pay_while_reports_hang(title: &str, reports: Dependency) -> Result<(), Failure> {
    let pool = Arc::new(Semaphore::new(CONNECTIONS));
    let mut calls = JoinSet::new();
    for _ in 0..20 {
        let reports = reports.clone();
        let pool = pool.clone();
        calls.spawn(async move {
            let fetch = || fetch_report(&pool);
            reports.call(Idempotency::No, classify, fetch).await
        });
    }
    sleep(Duration::from_millis(50)).await;

    // Only the calls that the bulkhead has rejected have returned.
    let rejected = std::iter::from_fn(|| calls.try_join_next()).count();
    let held = CONNECTIONS - pool.available_permits();
    println!(
        "{title}: reports hold {held} of {CONNECTIONS} connections, and {rejected} were rejected"
    );

    let payments = DependencyConfig::new(Duration::from_millis(200)).build()?;
    let payment = payments.call(Idempotency::No, classify, || pay(&pool));
    match payment.await {
        Ok(()) => println!("    the payment succeeds"),
        Err(failed) => println!("    the payment fails: {}", failed.reason),
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Failure> {
    let reports = DependencyConfig::new(Duration::from_secs(60)).build()?;
    pay_while_reports_hang("without a bulkhead", reports).await?;

    let reports = DependencyConfig::new(Duration::from_secs(60))
        .bulkhead(BulkheadConfig::new(3))
        .build()?;
    pay_while_reports_hang("with a bulkhead of 3", reports).await
}
