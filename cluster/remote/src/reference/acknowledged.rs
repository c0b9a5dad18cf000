//! Acknowledged messages, which are resent until the receiver reports that the handler returned
//! `Ok`, or until the deadline.
//!
//! An acknowledged message is an ask with an empty reply. An ask already has a number and a
//! deadline, fails when the link is lost, and reports whether the request was certainly not
//! handled. A delivery adds a number that all attempts share, and a receipt that the run loop
//! signals when the handler has returned. A numbered stream that resumes after a reconnect would
//! keep the order, but one message that cannot be handled would block all later messages.

use std::{
    fmt,
    future::{Future, IntoFuture},
    pin::Pin,
    sync::{Arc, OnceLock},
    time::Duration,
};

use tokio::{
    sync::oneshot,
    time::{Instant, sleep, timeout_at},
};
use treewarden_base::attempts::{Attempts, Effect};
use treewarden_runtime::{AskError, MessageContext, plumbing::waits::Reporting};

use super::ask::Waiting;
use crate::{
    error::RemoteAskError,
    frame::WireDelivery,
    inbound::deliveries::DeliveryId,
    message::{Cold, Exported, Note, Outgoing, RemoteMessage, Sink, hand_over, next_number},
    outbound::peer::{Peer, Target},
};

/// The default timeout of a delivery.
const TIMEOUT_DEFAULT: Duration = Duration::from_secs(30);

/// A message that is resent until it is acknowledged, created by
/// [`RemoteRef::deliver`](crate::RemoteRef::deliver). Nothing is sent before it is awaited.
///
/// The delivery succeeds when the actor's handler has returned `Ok` for the message. Until then it
/// is retried with backoff if the link is lost, the actor is not exposed, the link has no free
/// channel, the mailbox rejects the message, or the handler fails or panics. Resent messages have no
/// order among each other.
///
/// The pauses shrink near the deadline, but not below
/// [`backoff_min`](crate::LinkConfig::backoff_min). The delivery fails as soon as the remaining time
/// is too short for a pause and another attempt.
///
/// One boot of the receiving node drops duplicates of a message that is in the mailbox or has been
/// handled. It therefore handles the message successfully at most once, even if the sending node
/// rejoins under a new boot in the meantime. Another boot of the receiver does not know the
/// message, but a reference never outlives the boot of its node.
///
/// The receiver remembers the messages of 8 boots of each sending node. It forgets a message early
/// only if 8 other boots of its sender have delivered messages since its last attempt.
///
/// Without a [`timeout`](Self::timeout) or [`deadline`](Self::deadline), the delivery is retried
/// for 30 seconds. A message that is still in the mailbox then expires.
///
/// The message must not contain a [`Reply`](treewarden_runtime::Reply).
///
/// # Cancel safety
///
/// Dropping the future stops the retries. An attempt that is in flight may still be handled.
#[must_use = "a delivery is not sent until it is awaited"]
pub struct RemoteDelivery<'a, M> {
    target: &'a Arc<Target>,
    message: M,
    context: Option<MessageContext>,
    deadline: Option<Instant>,
}

impl<'a, M: RemoteMessage> RemoteDelivery<'a, M> {
    pub(crate) fn new(target: &'a Arc<Target>, message: M) -> Self {
        Self {
            target,
            message,
            context: None,
            deadline: None,
        }
    }

    /// Stops retrying after `timeout` from now.
    pub fn timeout(self, timeout: Duration) -> Self {
        self.deadline(Instant::now() + treewarden_base::duration::capped(timeout))
    }

    /// Stops retrying at `deadline`.
    pub fn deadline(mut self, deadline: Instant) -> Self {
        self.deadline = Some(deadline);
        self
    }

    /// Sends `context` with the message. The delivery stops at the context's deadline, or at its own
    /// if that is earlier.
    pub fn context(mut self, context: MessageContext) -> Self {
        self.context = Some(context);
        self
    }

    /// Sends attempts with backoff until one is acknowledged, an error is permanent, or no time is
    /// left for another attempt.
    async fn run(self) -> Result<(), DeliveryError> {
        let of_context = self.context.as_ref().and_then(MessageContext::deadline);
        let deadline = self.deadline.into_iter().chain(of_context).min();
        let deadline = deadline.unwrap_or_else(|| Instant::now() + TIMEOUT_DEFAULT);
        let peer = &self.target.peer;
        let context = self.context.unwrap_or_default().with_deadline(deadline);

        let message = self.message;

        // The message is encoded without a context and a note, because each attempt adds its own.
        let encoded = self.target.encode(&message, None, None);
        let payload = match encoded {
            Ok(outgoing) if outgoing.replies().is_empty() => {
                // Only the encoded bytes are needed from here on.
                hand_over(message);
                outgoing.payload.into_vec()
            }
            Ok(outgoing) => {
                // A reply can be used only once, so the message could not be resent.
                outgoing.disarm();
                return Err(DeliveryError::HasReply);
            }
            Err(error) => {
                return Err(DeliveryError::NotHandled {
                    attempts: 0,
                    reason: RemoteAskError::from_encode(error),
                });
            }
        };

        // All attempts have the same ID, by which the receiver recognizes a repeat.
        let delivery = peer.next_delivery();
        let mut remembered = Remembered {
            peer,
            delivery,
            expires_soon: deadline <= Instant::now() + TIMEOUT_DEFAULT,
            needs_release: false,
        };

        let mut attempts = Attempts::NONE;
        let mut may_be_in_transit = false;
        loop {
            let context = context.clone().with_attempt(attempts.count());
            attempts.start();
            remembered.needs_release = true;
            let attempted_at = Instant::now();
            let outcome = attempt(self.target, &payload, context, delivery, deadline).await;
            let Err(reason) = outcome else {
                // An attempt on a lost link could still arrive, and must be recognized then.
                if !may_be_in_transit {
                    remembered.release();
                }
                return Ok(());
            };

            attempts.fail(Effect::possible_unless(reason.is_safe_to_retry()));
            may_be_in_transit |= reason == AskError::Disconnected.into();
            remembered.needs_release = attempts.may_have_run();
            let reason = reason.without_not_connected();

            // A reference belongs to one boot and each attempt has the same bytes, so these errors
            // would recur.
            let is_final = match &reason {
                RemoteAskError::NodeDown
                | RemoteAskError::ShutDown
                | RemoteAskError::TooLarge { .. }
                | RemoteAskError::Undecodable => true,
                RemoteAskError::NotOpened(refusal) => !refusal.may_pass(),
                _ => false,
            };

            let pause = next_pause(peer, attempts.count(), attempted_at.elapsed(), deadline);
            let Some(pause) = pause.filter(|_| !is_final) else {
                return Err(DeliveryError::after(attempts, reason));
            };
            sleep(pause).await;
        }
    }
}

impl DeliveryError {
    /// Returns the error of a delivery whose last attempt has failed for this reason.
    fn after(attempts: Attempts, reason: RemoteAskError) -> Self {
        let may_have_run = attempts.may_have_run();
        let attempts = attempts.count();
        if may_have_run {
            Self::Unknown { attempts, reason }
        } else {
            Self::NotHandled { attempts, reason }
        }
    }
}

/// Returns the pause before the next attempt, or `None` if no time is left for that attempt.
fn next_pause(
    peer: &Peer,
    attempts: u32,
    last_attempt: Duration,
    deadline: Instant,
) -> Option<Duration> {
    let remaining = deadline.saturating_duration_since(Instant::now());
    let backoff = peer.backoff(attempts);
    if backoff < remaining {
        return Some(backoff);
    }

    // The other half is left for the response. An attempt that the deadline cuts off would turn a
    // certain refusal into an unknown outcome.
    let half = remaining / 2;
    let backoff_min = peer.backoff(1);
    (half >= backoff_min.max(last_attempt)).then_some(half)
}

/// The receiver's record of a delivery. If this guard is dropped, the record is released later.
struct Remembered<'a> {
    peer: &'a Peer,
    delivery: DeliveryId,
    /// Whether the deadline is so near that the receiver can do without a release.
    expires_soon: bool,
    /// Whether the receiver may have a record, or may still create one.
    needs_release: bool,
}

impl Remembered<'_> {
    fn release(mut self) {
        self.needs_release = false;
        if self.expires_soon {
            self.peer.release_once(self.delivery);
        } else {
            self.peer.release(self.delivery);
        }
    }
}

impl Drop for Remembered<'_> {
    fn drop(&mut self) {
        if self.needs_release && !self.expires_soon {
            self.peer.release_later(self.delivery);
        }
    }
}

/// Sends the message once, and waits for the outcome.
async fn attempt(
    target: &Arc<Target>,
    payload: &[u8],
    context: MessageContext,
    delivery: DeliveryId,
    deadline: Instant,
) -> Result<(), RemoteAskError> {
    let peer = &target.peer;

    // If the attempt fails with an error that `AskError` cannot express, the peer stores that error
    // here.
    let note: Note = Arc::new(OnceLock::new());
    let (answered, answer) = oneshot::channel();

    // The acknowledgement is the reply to this number, which is new for each attempt.
    let number = next_number();
    let sink = Sink::new(
        Box::new(move |outcome| {
            // The receiver is gone if the delivery was dropped.
            let _ = answered.send(outcome);
        }),
        note.clone(),
    );

    let outgoing = Outgoing {
        payload: payload.to_vec().into(),
        cold: Some(Box::new(Cold {
            context: Some(context),
            replies: vec![Exported { number, sink }],
            delivery: Some(WireDelivery {
                boot: delivery.boot.0,
                delivery: delivery.number,
                number,
            }),
        })),
    };

    // The guard unregisters the attempt when this function returns or is cancelled.
    let in_flight = InFlight { target, number };
    match target.send(outgoing) {
        // `None` means that the message is queued for the link. With `Some`, it waits for credit or
        // queue capacity.
        Ok(None) => {}
        Ok(Some(ticket)) => {
            Waiting { target, ticket }
                .until_sent(Some(deadline))
                .await?
        }
        Err((unsent, outgoing)) => {
            // The error is returned here, so the sink must not report another when it is dropped.
            outgoing.disarm();
            return Err(peer.ask_error(unsent));
        }
    }

    let outcome = timeout_at(deadline, Reporting::new(answer, &**target)).await;
    drop(in_flight);
    match outcome {
        Ok(Ok(Ok(_acknowledged))) => Ok(()),
        Ok(Ok(Err(error))) => Err(note.get().cloned().unwrap_or(error.into())),
        Ok(Err(_)) => Err(AskError::NoReply.into()),
        Err(_) => Err(AskError::Timeout.into()),
    }
}

/// A guard that unregisters an attempt when its caller stops waiting.
struct InFlight<'a> {
    target: &'a Target,
    number: u64,
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.target.peer.forget_ask(self.number);
    }
}

impl<'a, M: RemoteMessage> IntoFuture for RemoteDelivery<'a, M> {
    type Output = Result<(), DeliveryError>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send + 'a>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.run())
    }
}

impl<M> fmt::Debug for RemoteDelivery<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RemoteDelivery")
            .field("target", &self.target)
            .field("deadline", &self.deadline)
            .finish_non_exhaustive()
    }
}

/// The reason why a delivery ended without an acknowledgement.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DeliveryError {
    /// The message contains a reply, which can be sent only once. Nothing was sent.
    #[error(
        "a message that contains a reply cannot be resent, so it was not sent; use `ask` instead"
    )]
    HasReply,
    /// The message was not handled. It is safe to send it again, to any actor.
    #[error("the message was not handled by attempt {attempts}: {reason}")]
    NotHandled {
        /// The number of attempts.
        attempts: u32,
        /// The error of the last attempt.
        reason: RemoteAskError,
    },
    /// The message may have been handled, or may still be. Its link was lost, its handler failed,
    /// the mailbox discarded it after accepting it, or the deadline passed before the
    /// acknowledgement arrived. Sending it to another boot or another actor is safe only if it may
    /// be handled twice.
    #[error(
        "the message was not acknowledged by attempt {attempts}, and may have been handled: {reason}"
    )]
    Unknown {
        /// The number of attempts.
        attempts: u32,
        /// The error of the last attempt.
        reason: RemoteAskError,
    },
}

impl DeliveryError {
    /// Returns `true` if the message was certainly not handled.
    #[must_use]
    pub fn is_safe_to_retry(&self) -> bool {
        match self {
            Self::HasReply | Self::NotHandled { .. } => true,
            Self::Unknown { .. } => false,
        }
    }
}
