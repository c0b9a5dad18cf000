//! Cases for the expiry of leases.

use super::subject::{Bench, TooSlow};
use super::{Case, cases};

pub(super) const CASES: &[Case] = cases![
    "a lease expires, and the next owner gets a higher token" => run_out,
    "timely renewals keep a lease for longer than its TTL" => prolonged,
    "a renewal with a shorter TTL does not cut the earlier grant short" => shortened,
    "the previous owner of an expired lease gets a higher token" => own,
];

async fn run_out(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    let name = bench.name("run out");
    let first = bench.take(&a, &name).await;
    bench.is_refused(&b, &name, first).await?;
    bench.run_out().await;
    let second = bench.take(&b, &name).await;
    assert!(second.token > first.token);
    // The previous owner is refused, and its release does not affect the new owner.
    bench.is_refused(&a, &name, second).await?;
    bench.release(&a, &name, first.token).await;
    bench.is_refused(&a, &name, second).await
}

async fn prolonged(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    let name = bench.name("prolonged");
    let first = bench.take(&a, &name).await;
    let mut last = first;
    while first.since.elapsed() < bench.ttl * 3 / 2 {
        bench.subject.pass(bench.ttl / 4).await;
        let kept = bench.take(&a, &name).await;
        bench.is_in_time(last)?;
        assert_eq!(kept.token, first.token);
        bench.is_refused(&b, &name, kept).await?;
        last = kept;
    }
    Ok(())
}

async fn shortened(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    let name = bench.name("shortened");
    let ttl = bench.long_ttl();
    let first = bench.ask(&a, &name, ttl).await.expect("a free lease");
    bench.take(&a, &name).await;
    // Some providers count the time from when a waiting owner first sees the renewal.
    let at_once = bench.ask(&b, &name, bench.ttl).await;
    bench.run_out().await;
    let later = bench.ask(&b, &name, bench.ttl).await;
    if first.since.elapsed() >= ttl {
        return Err(TooSlow);
    }
    assert!(at_once.or(later).is_none(), "b gets what a still holds");
    Ok(())
}

async fn own(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let name = bench.name("own");
    let first = bench.take(&a, &name).await;
    bench.run_out().await;
    let second = bench.take(&a, &name).await;
    assert!(second.token > first.token);
    Ok(())
}
