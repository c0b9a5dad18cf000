//! [`Reply`]: the one-shot reply channel of an ask.
//!
//! Each ask allocates one small slot (see `mailbox/answer`). A `Reply` that is dropped unanswered
//! fails the ask with the most specific cause that the runtime knows (see `scope`).

use std::{fmt, mem::ManuallyDrop, task::Waker};

use crate::base::lifo;
use crate::{
    mailbox::answer::{self, Right},
    message::{error::AskError, scope},
};

/// The receiving end of a reply channel.
pub(crate) type Answer<T> = answer::Answer<Result<T, AskError>>;

/// The reply channel of one ask. Call [`send`](Self::send) to reply.
///
/// You can keep it, move it to another task or thread, or put it into another message, to answer
/// later. If you drop it without answering, the asker gets an [`AskError`] with the cause, or
/// [`NoReply`](AskError::NoReply) if there is no other cause.
#[doc(alias = "RpcReplyPort", alias = "ReplySender", alias = "replyTo")]
#[must_use = "dropping a reply tells the asker that there is none"]
pub struct Reply<T: Send + 'static> {
    pub(crate) right: Right<Result<T, AskError>>,
}

impl<T: Send + 'static> Reply<T> {
    /// Creates a reply channel. Sending the reply wakes `asker`.
    #[inline]
    pub(crate) fn channel(asker: Waker) -> (Self, Answer<T>) {
        let (right, answer) = answer::channel(asker);
        (Self { right }, answer)
    }

    /// A reply that calls `answered` exactly once: with the answer, or with the reason why there is
    /// none.
    ///
    /// It runs in the task that sends or drops the reply, so it must not block. If the reply is
    /// discarded inside a message, it gets the error of that message, even if a handler has
    /// forwarded it there. Use an ask to learn whether a retry is safe.
    pub fn from_fn(answered: impl FnOnce(Result<T, AskError>) + Send + 'static) -> Self {
        Self {
            right: Right::calling(Box::new(answered)),
        }
    }

    /// Sends the answer. If the asker has gone away, the answer is dropped; that is not an error.
    ///
    /// # Examples
    ///
    /// ```
    /// # use treewarden_runtime::{Actor, Context, Failure, Reply, System};
    /// struct Oracle;
    ///
    /// impl Actor for Oracle {
    ///     type Msg = Reply<u64>;
    ///     type Error = Failure;
    ///
    ///     async fn handle(&mut self, reply: Reply<u64>, _: &mut Context<Self>) -> Result<(), Failure> {
    ///         reply.send(42);
    ///         Ok(())
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let oracle = system.spawn(Oracle);
    /// assert_eq!(oracle.ask(|reply| reply).await?, 42);
    /// # Ok(())
    /// # }
    /// ```
    #[inline(always)]
    pub fn send(self, answer: T) {
        // Every path consumes the reply, so `ManuallyDrop` saves the handler a destructor call.
        let mut reply = ManuallyDrop::new(self);
        let unsent = if scope::is_fenced() {
            Some(answer)
        } else {
            reply.right.answer_asker(answer, Ok)
        };
        if let Some(answer) = unsent {
            ManuallyDrop::into_inner(reply).send_otherwise(answer);
        }
    }

    /// Handles all uncommon cases out of line, so that a short handler stays small enough to be
    /// inlined.
    #[inline(never)]
    fn send_otherwise(mut self, answer: T) {
        if scope::is_given_up() {
            self.refuse(AskError::CrashedWhileHandling);
        } else {
            self.right.answer(Ok(answer));
        }
        if lifo::may_block() {
            lifo::share_woken_task();
        }
    }

    /// Fails the ask with a runtime error. Use it when forwarding asks.
    ///
    /// With an error that is [safe to retry](AskError::is_safe_to_retry), the handler declares that
    /// the request has had no effect, and may be sent again.
    pub fn refuse(mut self, error: AskError) {
        self.right.refuse(Err(error));
    }

    /// Returns whether the caller has stopped waiting, so that a reply would be dropped. Use it to
    /// skip expensive work.
    ///
    /// For an ask from another node, it is `true` only once that node's link has ended. It stays
    /// `false` for a reply from [`from_fn`](Self::from_fn), and for a local ask to a durable entity.
    /// In these cases, also check the [deadline](crate::MessageContext::deadline) of the message.
    pub fn is_abandoned(&self) -> bool {
        self.right.is_abandoned()
    }
}

impl<T: Send + 'static> Drop for Reply<T> {
    #[inline]
    fn drop(&mut self) {
        if !self.right.is_used() {
            abandon(self.right.take_mut());
        }
    }
}

/// Settles an ask whose reply was dropped, either now or when the handler's outcome is known.
#[cold]
fn abandon<T: Send + 'static>(mut right: Right<Result<T, AskError>>) {
    let is_of_ask = is_of_ask(&mut right);
    scope::abandon(Box::new(move |error| right.refuse(Err(error))), is_of_ask);
}

/// Returns whether an asker waits for the reply, and not merely a function.
pub(crate) fn is_of_ask<V>(right: &mut Right<V>) -> bool {
    let of_callback = right.with_callback(|callback| callback.is_of_ask());
    of_callback.unwrap_or(true)
}

impl<T: Send + 'static> fmt::Debug for Reply<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reply").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::task::Poll;

    use super::*;

    fn taken<T>(answer: &mut Answer<T>) -> Option<Result<T, AskError>> {
        match answer.poll(std::task::Waker::noop()) {
            Poll::Ready(answer) => answer,
            Poll::Pending => None,
        }
    }

    #[test]
    fn a_reply_is_as_small_as_a_pointer() {
        assert_eq!(size_of::<Reply<u64>>(), size_of::<usize>());
        assert_eq!(size_of::<Reply<[u64; 100]>>(), size_of::<usize>());
    }

    #[test]
    fn an_answer_is_taken_once() {
        let (reply, mut answer) = Reply::channel(Waker::noop().clone());
        assert_eq!(taken(&mut answer), None);
        reply.send(7);
        assert_eq!(taken(&mut answer), Some(Ok(7)));
    }

    #[test]
    fn dropped_reply_yields_no_reply_error() {
        let (reply, mut answer) = Reply::<u8>::channel(Waker::noop().clone());
        drop(reply);
        assert_eq!(taken(&mut answer), Some(Err(AskError::NoReply)));
    }

    #[test]
    fn discarded_reply_yields_the_discard_error() {
        let (reply, mut answer) = Reply::<u8>::channel(Waker::noop().clone());
        scope::discarding(AskError::Dead, || drop(reply));
        assert_eq!(taken(&mut answer), Some(Err(AskError::Dead)));
    }

    #[test]
    fn reply_dropped_in_a_handler_is_settled_by_its_outcome() {
        let (reply, mut answer) = Reply::<u8>::channel(Waker::noop().clone());
        let entered = scope::enter(1);
        drop(reply);
        assert_eq!(taken(&mut answer), None);
        assert!(scope::is_unsettled());
        scope::settle_unanswered(AskError::CrashedWhileHandling);
        drop(entered);
        assert_eq!(
            taken(&mut answer),
            Some(Err(AskError::CrashedWhileHandling))
        );
    }

    #[test]
    fn an_answer_to_a_caller_that_went_away_is_no_error() {
        let (reply, answer) = Reply::channel(Waker::noop().clone());
        drop(answer);
        assert!(reply.is_abandoned());
        reply.send(1);
    }

    #[test]
    fn messages_with_replies_can_be_shared_between_threads() {
        fn is_sync<T: Send + Sync>() {}
        is_sync::<Reply<std::cell::Cell<u8>>>();
    }
}
