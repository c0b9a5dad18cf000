//! Request and response: [`Ask`].
//!
//! Where the host takes messages at once this is an ask of the runtime, with all that comes with it. Else the message goes its way like a tell, and the
//! answer comes back through a channel.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{AskError, MessageContext, Reply, TellError};

use crate::cycle::{self, Wait};
use crate::handle::{Entities, Inner};
use crate::host::Order;
use crate::key::{Key, ShardId};
use crate::session::ReplyGuard;

/// The future of an answer, created by [`Entities::ask`]. Nothing is sent before it is first polled.
///
/// Without a [`timeout`](Self::timeout) or [`deadline`](Self::deadline) it waits until there is an answer, or until there can be none: because the entity
/// failed while it handled the request, or dropped the reply.
///
/// Two entities that ask each other in their handlers wait for each other. The ask that closes such a circle ends with [`AskError::Timeout`] after ten
/// seconds, if not before, and the log says so.
///
/// If you drop the future after it has been polled, the request may still be handled.
#[must_use = "nothing is asked before the future is polled"]
pub struct Ask<'a, K: Send + 'static, M: Send + 'static, T: Send + 'static, F> {
    way: Way<'a, K, M, T, F>,
    guard: ReplyGuard,
    /// Who is asked; 0 once that has been looked at.
    guest: usize,
    /// Who waits, if that is an entity.
    wait: Option<Box<Wait>>,
}

enum Way<'a, K: Send + 'static, M: Send + 'static, T: Send + 'static, F> {
    /// With the hash of its key.
    Direct(
        treewarden_runtime::Ask<'a, Order<K, M>, T, F>,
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
    F: FnOnce(Reply<T>) -> Order<K, M>,
{
    #[inline]
    pub(crate) fn new(
        entities: &'a Entities<K, M>,
        hash: u64,
        guard: ReplyGuard,
        question: F,
    ) -> Self {
        let inner = &*entities.inner;
        let way = match inner.direct(hash) {
            Some(host) => Way::Direct(host.ask(question), inner, hash),
            None => Way::Later(Box::new(Later {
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
            way,
            guard,
            guest,
            wait: None,
        }
    }

    #[cold]
    pub(crate) fn key_too_long(entities: &'a Inner<K, M>) -> Self {
        let bytes_max = entities.key_max as u32;
        let rejected = std::future::ready(Err(AskError::TooLarge { bytes_max }));
        Self {
            way: Way::Later(Box::new(Later {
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
        }
    }

    /// Gives up after `timeout` from now. If the request still waits then, it is not handled any more.
    pub fn timeout(self, timeout: Duration) -> Self {
        // A sum past the end of time is no deadline.
        match Instant::now().checked_add(timeout) {
            Some(deadline) => self.deadline(deadline),
            None => self,
        }
    }

    /// Gives up at `deadline`. If the request still waits then, it is not handled any more.
    pub fn deadline(mut self, deadline: Instant) -> Self {
        self.way = match self.way {
            Way::Direct(ask, entities, hash) => Way::Direct(ask.deadline(deadline), entities, hash),
            Way::Later(mut later) => {
                later.deadline = Some(deadline);
                Way::Later(later)
            }
        };
        self
    }

    /// Sends `context` along. If it has a deadline, that also applies to the ask.
    ///
    /// Without this, an ask that is first polled inside a handler inherits the context of the current message, as asks of actors do.
    pub fn context(mut self, context: MessageContext) -> Self {
        self.way = match self.way {
            Way::Direct(ask, entities, hash) => Way::Direct(ask.context(context), entities, hash),
            Way::Later(mut later) => {
                later.deadline = later.deadline.or(context.deadline());
                later.context = Some(context);
                Way::Later(later)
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
    F: FnOnce(Reply<T>) -> Order<K, M>,
{
    type Output = Result<T, AskError>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = &mut *self;
        let asked = std::mem::take(&mut this.guest);
        if asked != 0 {
            match cycle::current_entity() {
                0 => {}
                waiter if waiter == asked => return Poll::Ready(Err(AskError::SelfAsk)),
                waiter => this.note_wait(waiter, asked),
            }
        }
        let polled = match &mut this.way {
            Way::Direct(ask, entities, hash) => {
                let polled = Pin::new(ask).poll(cx);
                if asked != 0 {
                    entities.look_again(*hash);
                }
                polled
            }
            Way::Later(later) => later.poll(cx),
        };
        if polled.is_ready() {
            this.wait = None;
        } else if this.wait.is_some() && this.gives_up(cx) {
            return Poll::Ready(Err(AskError::Timeout));
        }
        polled.map(|reply| this.guard.release(reply))
    }
}

impl<K: Send + 'static, M: Send + 'static, T: Send + 'static, F> Ask<'_, K, M, T, F> {
    /// Returns the entity type and the key hash of the target.
    fn target(&self) -> (&Inner<K, M>, u64) {
        match &self.way {
            Way::Direct(_, entities, hash) => (entities, *hash),
            Way::Later(later) => (later.entities, later.hash),
        }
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
            "deadlock: entities ask each other in their handlers, in a circle; one ask has failed \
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
    F: FnOnce(Reply<T>) -> Order<K, M>,
{
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Result<T, AskError>> {
        if let Some(question) = self.question.take() {
            self.begin(question);
        }
        let asking = self.asking.as_mut();
        asking
            .expect("an ask is not polled after it has ended")
            .as_mut()
            .poll(cx)
    }

    fn begin(&mut self, question: F) {
        let inherited = || {
            let inherited = MessageContext::inherited();
            self.deadline = self
                .deadline
                .into_iter()
                .chain(inherited.as_ref().and_then(MessageContext::deadline))
                .min();
            inherited
        };
        let context = self.context.take().or_else(inherited);
        let deadline = self.deadline;
        let context = match deadline {
            Some(deadline) => Some(context.unwrap_or_default().with_deadline(deadline)),
            None => context,
        };
        let (answered, mut answer) = oneshot::channel();
        let reply = Reply::from_fn(move |result| {
            // Whoever asked may have gone.
            let _ = answered.send(result);
        });
        let letter = question(reply).into_letter(Travelling::from(context));
        let (entities, hash) = (self.entities, self.hash);
        self.asking = Some(Box::pin(async move {
            let Some(deadline) = deadline else {
                entities.send(hash, letter).await.map_err(not_sent)?;
                return answer.await.unwrap_or(Err(AskError::NoReply));
            };
            match timeout_at(deadline, entities.send(hash, letter)).await {
                Ok(sent) => sent.map_err(not_sent)?,
                // It never got there.
                Err(_) => return Err(AskError::Expired),
            }
            match timeout_at(deadline, &mut answer).await {
                Ok(answer) => answer.unwrap_or(Err(AskError::NoReply)),
                Err(_) => Err(AskError::Timeout),
            }
        }));
    }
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
