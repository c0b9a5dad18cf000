//! Cases for a server that is down, restarts or loses a lease.

use treewarden_base::lease::LeaseError;

use super::subject::{Bench, TooSlow};
use super::{Case, cases};

pub(super) const CASES: &[Case] = cases![
    "tokens increase after a lease is deleted" => deleted,
    "a stopped server grants nothing, and keeps its leases and tokens across a restart" => away,
];

/// Reports a skipped case, bypassing the test harness's output capture.
fn left_out(what: &str) {
    use std::io::Write;
    // A closed stderr is no reason to fail.
    let _ = writeln!(
        std::io::stderr(),
        "SKIPPED a conformance case: the subject does not support {what}"
    );
}

async fn deleted(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    let name = bench.name("deleted");
    let first = bench.take(&a, &name).await;
    if !bench.subject.delete(&name).await {
        left_out("deleting a lease");
        return Ok(());
    }
    let second = bench.take(&b, &name).await;
    assert!(second.token > first.token);
    Ok(())
}

/// Stops and restarts the server while `a` holds a lease. [`TooSlow`] means that the run was
/// inconclusive.
async fn away(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    let name = bench.name("away");

    // One lease is held during the outage, and one is free. The TTL must outlast the restart.
    let ttl = bench.long_ttl();
    let first = bench.ask(&a, &name, ttl).await.expect("a free lease");
    let released = bench.name("released before");
    let before = bench.take(&a, &released).await;
    bench.release(&a, &released, before.token).await;

    // Without a server, a client must report neither a grant nor a refusal.
    if !bench.subject.set_running(false).await {
        left_out("stopping the server");
        return Ok(());
    }
    for asker in [&a, &b] {
        let asked = asker.client.acquire(&name, &asker.owner, bench.ttl).await;
        let is_no_answer = matches!(
            asked,
            Err(LeaseError::Unavailable { .. } | LeaseError::Unknown { .. })
        );
        assert!(is_no_answer, "{asked:?} from a server that is away");
    }

    // The responses after the restart prove nothing if the lease may have expired by then.
    assert!(bench.subject.set_running(true).await);
    let grant_to_b = bench.ask(&b, &name, ttl).await;
    let renewal = bench.ask(&a, &name, ttl).await;
    if first.since.elapsed() >= ttl {
        return Err(TooSlow);
    }
    assert!(grant_to_b.is_none(), "the server has forgotten who has it");
    assert_eq!(renewal.map(|grant| grant.token), Some(first.token));

    // Fencing tokens must keep increasing, even for a lease that had no owner during the restart.
    let after = bench.take(&b, &released).await;
    assert!(after.token > before.token);
    Ok(())
}
