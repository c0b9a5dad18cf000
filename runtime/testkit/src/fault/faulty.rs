//! [`Faulty`]: an actor whose messages go through a [`FaultPlan`] first.

use std::{fmt, panic::resume_unwind};

use treewarden_runtime::{Actor, Context, ExitReason, Failure};

use super::plan::{Crash, Fault, FaultPlan, Injected};

/// An actor whose messages go through a [`FaultPlan`] first. Made by [`FaultPlan::wrap`] and
/// [`FaultPlan::factory`].
///
/// It is transparent: it has the messages, labels, address and exit reasons of the inner actor.
pub struct Faulty<A: Actor> {
    actor: A,
    plan: FaultPlan<A::Msg>,
}

impl<A: Actor> Faulty<A> {
    pub(super) fn new(actor: A, plan: FaultPlan<A::Msg>) -> Self {
        Self { actor, plan }
    }

    async fn deliver(&mut self, message: A::Msg, cx: &Context<Self>) -> Result<(), Failure> {
        let handled = self.actor.handle(message, &mut cx.wrapped()).await;
        handled.map_err(Into::into)
    }

    fn crash(&self, nth: u64, crash: Crash) -> Result<(), Failure> {
        match crash {
            // `resume_unwind` skips the panic hook, which would print every injected panic.
            Crash::Panic => resume_unwind(Box::new(format!("injected at message {nth}"))),
            Crash::Error => Err(Failure::msg(format!("injected at message {nth}"))),
        }
    }
}

impl<A: Actor> Actor for Faulty<A> {
    type Msg = A::Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        if let Some(nth) = self.plan.failing_start() {
            self.plan.record(Injected {
                fault: Fault::StartFailed,
                nth,
                label: "start",
                path: cx.path(),
                incarnation: cx.incarnation(),
            });
            return Err(Failure::msg(format!("injected at start {nth}")));
        }
        let started = self.actor.started(&mut cx.wrapped()).await;
        started.map_err(Into::into)
    }

    async fn handle(&mut self, message: A::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        let faults = self.plan.faults_for(&message);
        let nth = faults.nth;
        let label = A::label(&message);
        let plan = self.plan.clone();
        let record = |fault| {
            plan.record(Injected {
                fault,
                nth,
                label,
                path: cx.path(),
                incarnation: cx.incarnation(),
            });
        };

        // Each fault is recorded before it is applied, because a crash or a kill may follow.
        if let Some(time) = faults.delay {
            record(Fault::Delayed(time));
            tokio::time::sleep(time).await;
        }

        // Each of these faults keeps the message from the actor, so only the first one applies.
        if let Some(crash) = faults.crash {
            record(Fault::Crashed(crash));
            return self.crash(nth, crash);
        }
        if faults.is_lost {
            record(Fault::Lost);

            // Keeping the message also keeps its reply open, so an ask waits for its deadline.
            self.plan.keep_lost(message);
            return Ok(());
        }
        // Dropping the message also drops its reply, so an ask fails at once with `NoReply`.
        if faults.is_dropped {
            record(Fault::Dropped);
            return Ok(());
        }

        if let Some(copy) = faults.duplicate {
            self.deliver(copy, cx).await?;

            // An incarnation that stops after the current message would not handle a real duplicate.
            if !cx.is_stopping() {
                record(Fault::Duplicated);
                self.deliver(message, cx).await?;
            }
        } else {
            self.deliver(message, cx).await?;
        }

        if let Some(crash) = faults.crash_after {
            record(Fault::CrashedAfter(crash));
            return self.crash(nth, crash);
        }
        Ok(())
    }

    async fn stopped(&mut self, reason: &ExitReason, cx: &mut Context<Self>) {
        self.actor.stopped(reason, &mut cx.wrapped()).await;
    }

    fn label(message: &A::Msg) -> &'static str {
        A::label(message)
    }
}

impl<A: Actor> fmt::Debug for Faulty<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Faulty")
            .field("plan", &self.plan)
            .finish_non_exhaustive()
    }
}
