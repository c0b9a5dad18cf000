//! Payments: concurrent calls to the bank, with a retry, a circuit breaker and a timeout.
//!
//! A call takes hundreds of milliseconds, so the actor runs it in a task and handles the next
//! message. At most 64 calls are in flight. Further requests wait in the mailbox until their
//! deadline, and are not shed for a short wait.

use std::sync::Arc;
use std::time::Duration;

use treewarden::prelude::*;
use treewarden::protection;
use treewarden::resilience::breaker::BreakerConfig;
use treewarden::resilience::dependency::{Dependency, DependencyConfig};
use treewarden::resilience::retry::{Class, Idempotency};

use super::bank::Bank;

/// The timeout of a call, which is several times the bank's usual latency.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(2);

/// The outcome of a charge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Charge {
    Paid,
    /// The bank was not called, or it rejected the charge.
    NotPaid,
    /// The bank did not answer in time.
    Unknown,
}

/// The bank with its circuit breaker and retry budget, which survive a crash of the actor.
pub(super) struct Payments(Kept<(Arc<Bank>, Dependency)>);

pub(super) fn child(system: &System, bank: &Arc<Bank>) -> Result<Child, Failure> {
    let breaker = BreakerConfig::default().open_for(Duration::from_secs(1));
    let calls = DependencyConfig::new(ANSWER_TIME_MAX).breaker(breaker);
    let calls = calls.build()?;
    protection::register(system, "bank", calls.breaker());
    Ok(Child::keeping("payments", (bank.clone(), calls), Payments))
}

#[treewarden::actor]
impl Payments {
    /// Charges an order. Charging the same one again is harmless.
    #[ask]
    pub(super) async fn charge(
        &mut self,
        order: u64,
        cents: u64,
        reply: Reply<Charge>,
        cx: &mut Context<Self>,
    ) {
        let (bank, calls) = self.0.clone();
        cx.spawn(async move {
            // A charge with an unknown outcome is not retried here. The settler resolves it.
            let refused = |_: &_| Class::NotHandled;
            let charge = || bank.charge(order, cents);
            reply.send(match calls.call(Idempotency::No, refused, charge).await {
                Ok(()) => Charge::Paid,
                Err(failed) if failed.maybe_handled => Charge::Unknown,
                Err(_) => Charge::NotPaid,
            });
        })
        .await;
    }
}
