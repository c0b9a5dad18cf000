//! [`Ask`]: request and reply.
//!
//! If the host can accept the message directly, this wraps an ask of the runtime. Otherwise the
//! message is sent like a tell, and the reply returns through a channel.

use std::fmt;
use std::future::Future;
use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::sync::oneshot;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, timeout_at};
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{AskError, MessageContext, Reply, TellError};

use crate::cycle::{self, Wait};
use crate::handle::{Entities, Inner};
use crate::host::HostMessage;
use crate::key::{Key, ShardId};
use crate::latency::Stopwatch;
use crate::session::ReplyGuard;

/// The future of a reply, created by [`Entities::ask`]. The request is sent at the first poll.
///
/// Without a [`timeout`](Self::timeout) or [`deadline`](Self::deadline), it waits until the entity
/// replies, fails while handling the request, or drops the reply.
///
/// Entities that ask each other in their handlers would deadlock. One ask of such a cycle fails
/// with [`AskError::Timeout`] after about ten seconds, and logs a warning. A key that is too long
/// for a persistent entity type fails with [`AskError::TooLarge`].
///
/// # Cancel safety
///
/// If you drop the future after it was polled, the request may still be handled.
#[must_use = "the request is sent only when the future is polled"]
pub struct Ask<'a, K: Send + 'static, M: Send + 'static, T: Send + 'static, F> {
    route: Route<'a, K, M, T, F>,
    guard: ReplyGuard,
    /// The guest number of the target, or 0 after the first poll.
    guest: usize,
    /// The edge in the wait-for graph, if the caller is an entity.
    wait: Option<Box<Wait>>,
    /// Set if this ask is in the sample that estimates latency.
    stopwatch: Option<Box<Stopwatch>>,
}

enum Route<'a, K: Send + 'static, M: Send + 'static, T: Send + 'static, F> {
    /// Includes the hash of the key.
    Direct(
        treewarden_runtime::Ask<'a, HostMessage<K, M>, T, F>,
        &'a Inner<K, M>,
        u64,
    ),
    Later(Box<Later<'a, K, M, T, F>>),
}

struct Later<'a, K, M, T, F> {
    entities: &'a Inner<K, M>,
    hash: u64,
    question: Option<F>,
    deadline: Option<Instant>,
    context: Option<MessageContext>,
    asking: Option<Asking<'a, T>>,
}

type Asking<'a, T> = Pin<Box<dyn Future<Output = Result<T, AskError>> + Send + 'a>>;

// The question is moved out, and never pinned.
impl<K: Send + 'static, M: Send + 'static, T: Send + 'static, F> Unpin for Ask<'_, K, M, T, F> {}

impl<'a, K, M, T, F> Ask<'a, K, M, T, F>
where
    K: Key,
    M: Send + 'static,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> HostMessage<K, M>,
{
    #[inline]
    pub(crate) fn new(
        entities: &'a Entities<K, M>,
        hash: u64,
        guard: ReplyGuard,
        question: F,
    ) -> Self {
        let inner = &*entities.inner;
        let route = match inner.direct(hash) {
            Some(host) => Route::Direct(host.ask(question), inner, hash),
            None => Route::Later(Box::new(Later {
                entities: inner,
                hash,
                question: Some(question),
                deadline: None,
                context: None,
                asking: None,
            })),
        };
        let guest = entities.guest(hash);
        Self {
            route,
            guard,
            guest,
            wait: None,
            stopwatch: inner.latency.sample(),
        }
    }

    #[cold]
    pub(crate) fn key_too_long(entities: &'a Inner<K, M>) -> Self {
        let bytes_max = entities.key_max as u32;
        let rejected = std::future::ready(Err(AskError::TooLarge { bytes_max }));
        Self {
            route: Route::Later(Box::new(Later {
                entities,
                hash: 0,
                question: None,
                deadline: None,
                context: None,
                asking: Some(Box::pin(rejected)),
            })),
            guard: ReplyGuard::default(),
            guest: 0,
            wait: None,
            stopwatch: None,
        }
    }

    /// Fails the ask after `timeout` from now. A request that is still queued then is not handled.
    pub fn timeout(self, timeout: Duration) -> Self {
        // A timeout that overflows the clock is no deadline.
        match Instant::now().checked_add(timeout) {
            Some(deadline) => self.deadline(deadline),
            None => self,
        }
    }

    /// Fails the ask at `deadline`. A request that is still queued then is not handled.
    pub fn deadline(mut self, deadline: Instant) -> Self {
        self.route = match self.route {
            Route::Direct(ask, entities, hash) => {
                Route::Direct(ask.deadline(deadline), entities, hash)
            }
            Route::Later(mut later) => {
                later.deadline = Some(deadline);
                Route::Later(later)
            }
        };
        self
    }

    /// Sends `context` with the request. Its deadline also applies to the ask.
    ///
    /// By default, an ask that is first polled in a handler inherits the context of the current
    /// message, as the asks of actors do.
    pub fn context(mut self, context: MessageContext) -> Self {
        self.route = match self.route {
            Route::Direct(ask, entities, hash) => {
                Route::Direct(ask.context(context), entities, hash)
            }
            Route::Later(mut later) => {
                later.context = Some(context);
                Route::Later(later)
            }
        };
        self
    }
}

impl<K, M, T, F> Future for Ask<'_, K, M, T, F>
where
    K: Key,
    M: Send + 'static,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> HostMessage<K, M>,
{
    type Output = Result<T, AskError>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = &mut *self;

        // `asked` identifies the target at the first poll, and is 0 afterwards. The current entity
        // is 0 outside the handler of an entity, where no wait can be part of a cycle.
        let asked = std::mem::take(&mut this.guest);
        if asked != 0 {
            match cycle::current_entity() {
                0 => {}
                // An entity handles one message at a time, so it cannot reply to itself.
                waiter if waiter == asked => return Poll::Ready(Err(AskError::SelfAsk)),
                waiter => this.note_wait(waiter, asked),
            }
        }
        let polled = match &mut this.route {
            Route::Direct(ask, entities, hash) => {
                let polled = Pin::new(ask).poll(cx);

                // The first poll sends the request. If the shard has left in the meantime, this
                // keeps the caller's next message from overtaking the request.
                if asked != 0 {
                    entities.check_straggler(*hash);
                }
                polled
            }
            Route::Later(later) => later.poll(&this.guard, cx),
        };
        // The caller may keep the finished future, so the wait and the latency measurement end here
        // and not when the future is dropped.
        if polled.is_ready() {
            this.wait = None;
            this.stopwatch = None;
        } else if this.wait.is_some() && this.gives_up(cx) {
            return Poll::Ready(Err(AskError::Timeout));
        }

        // Another node may own the entity by now. A reply therefore counts only if this node's
        // session is still valid, and may have to wait for a renewal that confirms this.
        match polled {
            Poll::Ready(Ok(reply)) if this.guard.must_wait() => this.hold_back(reply, cx),
            polled => polled.map(|reply| this.guard.release(reply)),
        }
    }
}

impl<'a, K: Send + 'static, M: Send + 'static, T: Send + 'static, F> Ask<'a, K, M, T, F> {
    /// Returns the entity type and the key hash of the target.
    fn target(&self) -> (&'a Inner<K, M>, u64) {
        match &self.route {
            Route::Direct(_, entities, hash) => (entities, *hash),
            Route::Later(later) => (later.entities, later.hash),
        }
    }

    /// Makes this ask wait for the renewal of the session that allows its reply.
    #[cold]
    fn hold_back(&mut self, reply: T, cx: &mut Context<'_>) -> Poll<Result<T, AskError>> {
        let confirmation = std::mem::take(&mut self.guard).confirmation();
        let mut asking = after_confirmation(confirmation, reply);
        let polled = asking.as_mut().poll(cx);

        let (entities, hash) = self.target();
        self.route = Route::Later(Box::new(Later {
            entities,
            hash,
            question: None,
            deadline: None,
            context: None,
            asking: Some(asking),
        }));
        polled
    }

    #[cold]
    fn note_wait(&mut self, waiter: usize, asked: usize) {
        let scope = self.target().0.scope.get().copied();
        self.wait = Some(Box::new(Wait::new(waiter, asked, scope)));
    }

    /// Returns whether this ask must fail to break a cycle.
    #[cold]
    fn gives_up(&mut self, cx: &mut Context<'_>) -> bool {
        if self.wait.take_if(|wait| wait.poll_deadlock(cx)).is_none() {
            return false;
        }
        let (entities, hash) = self.target();
        tracing::warn!(
            kind = %entities.kind, shard = %ShardId::of_hash(hash),
            "deadlock: entities ask each other in their handlers, in a cycle; one ask has failed \
             after {:?} to break the cycle; let one of them use tell, or ask from a separate task",
            cycle::TIMEOUT
        );
        true
    }
}

impl<K, M, T, F> Later<'_, K, M, T, F>
where
    K: Key,
    M: Send + 'static,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> HostMessage<K, M>,
{
    fn poll(&mut self, guard: &ReplyGuard, cx: &mut Context<'_>) -> Poll<Result<T, AskError>> {
        if let Some(question) = self.question.take() {
            self.begin(question, guard.clone());
        }
        let asking = self.asking.as_mut();
        asking
            .expect("an ask is not polled after completion")
            .as_mut()
            .poll(cx)
    }

    /// Builds the request, and sets `asking` to a future that sends it and waits for the reply.
    /// This runs at the first poll, so the inherited context is that of the polling handler.
    fn begin(&mut self, question: F, guard: ReplyGuard) {
        // Only an ask without its own context inherits one. The earlier deadline applies.
        let context = self.context.take().or_else(MessageContext::inherited);
        let deadline = match &context {
            Some(context) => context.deadline_of_ask(self.deadline),
            None => self.deadline,
        };
        // The deadline travels with the request, so that the host discards the request if it
        // expires in a queue.
        let context = match deadline {
            Some(deadline) => Some(context.unwrap_or_default().with_deadline(deadline)),
            None => context,
        };

        let (reply_sender, mut answer) = oneshot::channel();
        let reply = Reply::from_fn(move |result: Result<T, AskError>| {
            // The caller may have dropped the ask.
            let _ = reply_sender.send(result.map_err(|error| guard.truthful(error)));
        });
        let envelope = question(reply).into_envelope(Travelling::from(context));

        let entities = self.entities;
        let hash = self.hash;
        self.asking = Some(Box::pin(async move {
            let Some(deadline) = deadline else {
                entities.send(hash, envelope).await.map_err(not_sent)?;
                return answer.await.unwrap_or(Err(AskError::NoReply));
            };

            // Another thread can queue the request between its last poll and the check of the timer,
            // so it is polled once more. If it is queued after that, the host discards it as expired.
            let mut sending = pin!(entities.send(hash, envelope));
            let sent = match timeout_at(deadline, &mut sending).await {
                Ok(sent) => Some(sent),
                Err(_) => unconstrained(sending).now_or_never(),
            };
            sent.ok_or(AskError::Expired)?.map_err(not_sent)?;

            // The request was sent, so a timeout here leaves open whether it is handled.
            match timeout_at(deadline, &mut answer).await {
                Ok(answer) => answer.unwrap_or(Err(AskError::NoReply)),
                Err(_) => Err(AskError::Timeout),
            }
        }));
    }
}

/// It is not a method, so that it is compiled only once for each type of reply.
fn after_confirmation<T: Send + 'static>(
    confirmation: Asking<'static, ()>,
    reply: T,
) -> Asking<'static, T> {
    Box::pin(async move {
        confirmation.await?;
        Ok(reply)
    })
}

fn not_sent<M>(error: TellError<M>) -> AskError {
    match error {
        TellError::Full(_) | TellError::TooHeavy(_) => AskError::Refused,
        TellError::Stopped(_) | TellError::Gone(_) => AskError::Dead,
    }
}

impl<K: Send + 'static, M: Send + 'static, T: Send + 'static, F> fmt::Debug
    for Ask<'_, K, M, T, F>
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ask").finish_non_exhaustive()
    }
}
