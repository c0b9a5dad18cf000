//! Tells and asks to the holder of a name, which are repeated if that holder has not handled them.

use std::sync::Arc;

use tokio::{task::yield_now, time::Instant};
use treewarden_runtime::{
    AskError, TellError,
    plumbing::{
        relay::{AttemptGuard, Erased},
        routing::AskTerms,
    },
};

use super::{Call, Named, deadline_of, waiting::NoHolder};
use crate::{
    groups::{ClusterRef, ClusterTellError, local::LocalAsks},
    remote::{OpenRefusal, RemoteAskError, RemoteMessage, RemoteTellError, repeatable::Repeatable},
};

/// What the route of an ask adds to each attempt.
pub(in crate::groups::calls) trait Attempts<M> {
    /// Updates the message for an attempt with `holder`. The result lives until that attempt ends.
    fn prepare(
        &mut self,
        message: &mut M,
        holder: &ClusterRef<M>,
        deadline: Option<Instant>,
    ) -> Option<AttemptGuard>;

    /// Rebuilds the message from what a stopped actor has returned.
    fn restore(&self, returned: Erased) -> Option<M>;
}

/// The attempts of an ask whose message goes to the holder as it is.
pub(in crate::groups::calls) struct Unchanged;

impl<M: 'static> Attempts<M> for Unchanged {
    fn prepare(
        &mut self,
        _: &mut M,
        _: &ClusterRef<M>,
        _: Option<Instant>,
    ) -> Option<AttemptGuard> {
        None
    }

    fn restore(&self, returned: Erased) -> Option<M> {
        Some(*returned.downcast().ok()?)
    }
}

impl<M: RemoteMessage> Named<M> {
    pub(in crate::groups::calls) async fn tell(
        self: &Arc<Self>,
        mut message: M,
    ) -> Result<(), ClusterTellError<M>> {
        let mut deadline = Instant::now() + self.wait_time;
        loop {
            let holder = match self.wait_for_holder(deadline, Call::Tell).await {
                Ok(holder) => holder,
                Err(reason) => return Err(self.tell_error(reason, message)),
            };

            let told = if holder.is_stopped {
                Err(ClusterTellError::Local(TellError::Stopped(message)))
            } else {
                holder.actor.tell(message).await
            };
            let Err(error) = told else {
                return Ok(());
            };

            // The time that the tell has waited for capacity does not count.
            deadline = Instant::now() + self.wait_time;
            let is_repeated = match error {
                ClusterTellError::Local(TellError::Stopped(_) | TellError::Gone(_)) => {
                    self.is_replaced(&holder, Call::Tell, deadline, || true)
                        .await
                }
                ClusterTellError::Remote(
                    RemoteTellError::Disconnected(_) | RemoteTellError::NodeDown(_),
                ) => true,
                _ => false,
            };
            if !is_repeated {
                return Err(error);
            }
            message = error.into_message();

            // A holder that was just started opens its mailbox only when its task runs.
            if holder.actor.is_local() {
                yield_now().await;
            }
        }
    }

    /// Asks the holder of the name. If the holder has not handled the request because it has
    /// stopped or has no link, waits for a holder again and repeats the request.
    pub(in crate::groups::calls) async fn ask(
        self: &Arc<Self>,
        terms: AskTerms,
        mut request: Repeatable<M>,
        mut attempts: impl Attempts<M>,
    ) -> Result<Erased, RemoteAskError> {
        // A leave waits for this ask, unless that wait has already begun.
        let _pending = self.groups.directory.asks_by_name.try_read();

        // This deadline limits only the waits for a holder. The reply is awaited under `terms`,
        // which may have no deadline.
        let own_deadline = deadline_of(&terms);
        let next_deadline = || own_deadline.unwrap_or_else(|| Instant::now() + self.wait_time);
        let mut deadline = next_deadline();
        if self.groups.directory.links().is_none() {
            return Err(RemoteAskError::ShutDown);
        }

        loop {
            let holder = self.wait_for_holder(deadline, Call::Ask).await;
            let holder = holder.map_err(|reason| self.ask_error(reason))?;
            if holder.is_stopped {
                if self
                    .is_replaced(&holder, Call::Ask, deadline, || true)
                    .await
                {
                    continue;
                }
                return Err(AskError::Dead.into());
            }

            let incarnation = holder.incarnation();
            let message = request
                .message_mut()
                .expect("a repeatable request has its message");
            let guard = attempts.prepare(message, &holder.actor, own_deadline);

            // A holder that hands over waits for the asks that it has accepted.
            let pending = holder.asks.clone().map(LocalAsks::begin);
            let answer = match &holder.actor {
                ClusterRef::Local(actor) => request.ask_local(actor, terms.clone(), guard).await,
                // The box keeps the future of a local ask small.
                ClusterRef::Remote(actor) => {
                    Box::pin(request.ask_remote(actor, terms.clone())).await
                }
            };
            drop(pending);
            let error = match answer {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            deadline = next_deadline();
            if !request.can_repeat(|returned| attempts.restore(returned)) {
                return Err(error);
            }

            // The request was not sent, and `wait_for_holder` waits for the link.
            if error == RemoteAskError::NotConnected {
                continue;
            }

            // Other errors are safe to retry too, but they come from a running holder. A repeat
            // would fail in the same way, or add to its overload.
            let has_stopped = matches!(
                error,
                RemoteAskError::Ask(AskError::Dead)
                    | RemoteAskError::NotOpened(OpenRefusal::UnknownTarget)
                    | RemoteAskError::NodeDown
            );

            // While the stopped holder still has the name, a repeat would go to it again.
            let has_restarted = || holder.incarnation() != incarnation;
            let is_repeated = has_stopped
                && self
                    .is_replaced(&holder, Call::Ask, deadline, has_restarted)
                    .await;
            if !is_repeated {
                return Err(error);
            }
        }
    }

    fn tell_error(&self, reason: NoHolder, message: M) -> ClusterTellError<M> {
        ClusterTellError::Remote(match reason {
            NoHolder::TimedOut | NoHolder::Deserted | NoHolder::SelfAsk => {
                RemoteTellError::NoReceiver {
                    message,
                    target: self.describe(),
                }
            }
            NoHolder::TooManyCalls => RemoteTellError::Full(message),
            NoHolder::ShutDown => RemoteTellError::ShutDown(message),
        })
    }

    fn ask_error(&self, reason: NoHolder) -> RemoteAskError {
        match reason {
            NoHolder::TimedOut | NoHolder::Deserted => RemoteAskError::NoReceiver {
                target: self.describe(),
            },
            NoHolder::TooManyCalls => AskError::Refused.into(),
            NoHolder::SelfAsk => AskError::SelfAsk.into(),
            NoHolder::ShutDown => RemoteAskError::ShutDown,
        }
    }
}
