//! Tells and asks to the holder of a name, which are repeated if that holder has not handled them.

use std::sync::Arc;

use tokio::{task::yield_now, time::Instant};
use treewarden_runtime::{AskError, TellError, plumbing::routing::AskTerms, wire};

use super::{Call, Named, deadline_of, waiting::NoHolder};
use crate::{
    groups::{ClusterRef, ClusterTellError, calls::ask::Question, local::LocalAsks},
    remote::{OpenRefusal, RemoteAskError, RemoteMessage, RemoteTellError, repeatable::Repeatable},
};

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
    ///
    /// If the ask has a deadline, `note_deadline` gets it with the message of each attempt.
    /// `note_holder` gets the receiver of each attempt.
    pub(in crate::groups::calls) async fn ask<T: Send + 'static>(
        self: &Arc<Self>,
        terms: AskTerms,
        question: Question<'_, M, T>,
        note_deadline: fn(&mut M, Instant),
        mut note_holder: impl FnMut(&ClusterRef<M>),
    ) -> Result<T, RemoteAskError> {
        // A leave waits for this ask, unless that wait has already begun.
        let _pending = self.groups.directory.asks_by_name.try_read();

        // This deadline limits only the waits for a holder. The reply is awaited under `terms`,
        // which may have no deadline.
        let own_deadline = deadline_of(&terms);
        let next_deadline = || own_deadline.unwrap_or_else(|| Instant::now() + self.wait_time);
        let mut deadline = next_deadline();
        let links = self
            .groups
            .directory
            .links()
            .ok_or(RemoteAskError::ShutDown)?;

        // An attempt consumes its message, so the request is encoded once and decoded for each
        // attempt. The links are needed only for that, and a waiting call must not keep them alive.
        let request = Repeatable::new(&links, question)?;
        drop(links);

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

            // A local handler can tell when this attempt ends. That says nothing about other askers.
            let asker = (holder.actor.is_local() && request.can_repeat()).then(Arc::default);
            let attempt = wire::with_asker(asker.as_ref(), || request.attempt())?;
            let attempt = move |reply| {
                let mut message = attempt(reply);
                if let Some(deadline) = own_deadline {
                    note_deadline(&mut message, deadline);
                }
                message
            };

            note_holder(&holder.actor);

            // A holder that hands over waits for the asks that it has accepted.
            let pending = holder.asks.clone().map(LocalAsks::begin);
            let answer = holder.actor.ask_with(terms.clone(), attempt).await;
            drop((pending, asker));
            let error = match answer {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            deadline = next_deadline();

            // The request was not sent, and `wait_for_holder` waits for the link. A request cannot
            // be repeated if it carries the replies of other askers, because they have already
            // received the failure.
            if error == RemoteAskError::NotConnected && request.can_repeat() {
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
                && request.can_repeat()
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
