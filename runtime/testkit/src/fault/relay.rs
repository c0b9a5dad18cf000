//! Fault injection through a relay. It suits an actor that the test cannot wrap, or faults that
//! should affect only one of the actor's senders.

use std::any::type_name;

use treewarden_runtime::{Actor, ActorRef, Context, Failure, System};

use super::plan::{Fault, FaultPlan, Injected};

/// Forwards each message to the target.
struct Relay<M: Send + 'static> {
    target: ActorRef<M>,
    plan: FaultPlan<M>,
}

impl<M: Send + 'static> Actor for Relay<M> {
    type Msg = M;
    type Error = Failure;

    async fn handle(&mut self, message: M, cx: &mut Context<Self>) -> Result<(), Failure> {
        let told = match cx.message().cloned() {
            Some(context) => self.target.tell_with(message, context).await,
            None => self.target.tell(message).await,
        };
        if told.is_err() {
            self.plan.record(Injected {
                fault: Fault::NotAccepted,
                nth: self.plan.messages(),
                label: type_name::<M>(),
                path: self.target.path(),
                incarnation: self.target.incarnation(),
            });
        }
        Ok(())
    }
}

impl<M: Send + 'static> FaultPlan<M> {
    /// Spawns a relay that forwards messages to `target` in order and injects the faults of this
    /// plan.
    ///
    /// The relay has its own mailbox, so the target may still reject a message that the relay has
    /// accepted. What the target does not accept is recorded as [`Fault::NotAccepted`]. A crash
    /// stops the relay, not the target.
    pub fn between(&self, system: &System, target: &ActorRef<M>) -> ActorRef<M> {
        system.spawn(self.wrap(Relay {
            target: target.clone(),
            plan: self.clone(),
        }))
    }
}
