//! The handlers that are running, and their cancellation.
//!
//! A handler is listed before its first poll, so one that blocks its thread is reported too. Its
//! effects commit only if it leaves the list without having been cancelled.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use bytes::Bytes;
use dashmap::DashMap;
use tokio::time::{Instant, Sleep, sleep_until};
use tracing::Span;
use treewarden_runtime::plumbing::spans;
use treewarden_runtime::{Failure, MessageContext, Panic};

use super::{EntityType, Supervision, stopping};
use crate::node::{AnyEntity, Shared};
use crate::protocol::{Origin, Refusal, Retrier, command_name};

tokio::task_local! {
    /// The work that repeats the handler or the outside call that is being polled.
    pub(crate) static RETRIER: Option<Retrier>;
}

/// Returns the work that may repeat the code that is running.
pub(crate) fn current_retrier() -> Option<Retrier> {
    RETRIER.try_with(|retrier| *retrier).ok().flatten()
}

/// What has sent a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    Call,
    Message,
    Timer,
}

impl Source {
    pub(crate) fn of(origin: Option<&Origin>) -> Self {
        match origin {
            None | Some(Origin::Call { .. } | Origin::Attempt(_)) => Self::Call,
            Some(Origin::Message(_) | Origin::Pipelined(..)) => Self::Message,
            Some(
                Origin::Timer { .. }
                | Origin::Tick(_)
                | Origin::Report { .. }
                | Origin::Declared { .. },
            ) => Self::Timer,
        }
    }
}

/// A command and its entity.
#[derive(Clone)]
pub(crate) struct Command {
    pub(crate) entity: Arc<dyn AnyEntity>,
    pub(crate) encoded: Bytes,
    pub(crate) source: Source,
}

impl Command {
    pub(super) fn key(&self) -> &str {
        self.entity.key()
    }
}

/// Leaves out the arguments, which may be personal data.
impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let source = match self.source {
            Source::Call => "call",
            Source::Message => "message",
            Source::Timer => "timer",
        };
        write!(f, "{source} {}", command_name(&self.encoded))
    }
}

#[derive(Clone, Copy)]
enum Cancellation {
    Operator,
    Timeout,
    Stop,
}

pub(super) const CANCELLATIONS: [&str; 3] = ["operator", "timeout", "stop"];

struct Entry {
    command: Command,
    since: Instant,
    is_reported: bool,
    cancellation: Option<Cancellation>,
    waker: Option<Waker>,
}

/// The running handlers of one entity type.
pub(crate) struct Handlers {
    /// The entries by the address of their entity, which is unique to an incarnation.
    running: DashMap<usize, Entry>,
    timeout: Duration,
    pub(super) failed: AtomicU64,
    pub(super) cancelled: [AtomicU64; CANCELLATIONS.len()],
}

impl Handlers {
    pub(super) fn new(timeout: Duration) -> Self {
        Self {
            running: DashMap::new(),
            timeout,
            failed: AtomicU64::new(0),
            cancelled: Default::default(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    /// Returns the commands for which `select` returns a value, the oldest first.
    fn select<T>(&self, mut select: impl FnMut(&mut Entry) -> Option<T>) -> Vec<(Command, T)> {
        let mut found = Vec::new();
        for mut entry in self.running.iter_mut() {
            if let Some(value) = select(&mut entry) {
                found.push((entry.since, entry.command.clone(), value));
            }
        }
        found.sort_by(|a, b| (a.0, a.1.key()).cmp(&(b.0, b.1.key())));
        found
            .into_iter()
            .map(|handler| (handler.1, handler.2))
            .collect()
    }

    /// Returns the commands that have run for at least `limit`, with their durations.
    pub(super) fn running_for(&self, limit: Duration) -> Vec<(Command, Duration)> {
        let now = Instant::now();
        self.select(|entry| Some(now - entry.since).filter(|elapsed| *elapsed >= limit))
    }

    /// Like [`running_for`](Self::running_for), but returns each command only once.
    pub(super) fn newly_running_for(&self, limit: Duration) -> Vec<(Command, Duration)> {
        let now = Instant::now();
        self.select(|entry| {
            let elapsed = now - entry.since;
            (elapsed >= limit && !std::mem::replace(&mut entry.is_reported, true))
                .then_some(elapsed)
        })
    }

    /// Cancels the command that an entity is handling, and returns it.
    pub(crate) fn cancel(&self, key: &str) -> Option<Command> {
        self.cancel_for(Cancellation::Operator, Some(key))
    }

    pub(super) fn cancel_all(&self) {
        self.cancel_for(Cancellation::Stop, None);
    }

    fn cancel_for(&self, reason: Cancellation, key: Option<&str>) -> Option<Command> {
        let mut cancelled = self.select(|entry| {
            key.is_none_or(|key| key == entry.command.key()).then(|| {
                entry.cancellation.get_or_insert(reason);
                entry.waker.take()
            })
        });
        cancelled
            .iter()
            .flat_map(|handler| &handler.1)
            .for_each(Waker::wake_by_ref);
        cancelled.pop().map(|handler| handler.0)
    }
}

type Handler<'a> = Pin<&'a mut (dyn Future<Output = Result<(), Failure>> + Send + 'a)>;

/// Runs a handler in its span, until it returns, panics or is cancelled.
pub(crate) struct Running<'a> {
    handler: Handler<'a>,
    entity_type: &'a EntityType,
    /// Its place in the list, until it has ended.
    id: Option<usize>,
    deadline: Option<Instant>,
    timer: Option<Pin<Box<Sleep>>>,
    span: Span,
    /// The context of the handler's calls, if its span is part of a trace.
    traced: Option<MessageContext>,
    retrier: Option<Retrier>,
}

impl<'a> Running<'a> {
    /// Lists a handler as running, so that it can be reported and cancelled. The handler first runs
    /// when the result is polled.
    ///
    /// It fails if the app is stopping and no longer starts handlers.
    pub(crate) fn start(
        shared: &'a Shared,
        command: Command,
        retrier: Option<Retrier>,
        handler: Handler<'a>,
    ) -> Result<Self, Refusal> {
        let supervision = shared.get::<Supervision>();
        let name = command.entity.entity_type();
        if supervision.stopping.is_closed() {
            return Err(stopping::refusal());
        }

        let entity_type = &supervision.types[name];
        let since = Instant::now();
        let (span, traced) = span(name, &command);

        // An entity runs one handler at a time, so its address identifies the entry.
        let handlers = &entity_type.handlers;
        let id = Arc::as_ptr(&command.entity).addr();
        let entry = Entry {
            command,
            since,
            is_reported: false,
            cancellation: None,
            waker: None,
        };
        handlers.running.insert(id, entry);
        // The periodic check for hung handlers sleeps while the node is idle.
        supervision.note_activity();

        // A timeout too long to represent means no deadline.
        let deadline = since.checked_add(handlers.timeout);
        Ok(Self {
            handler,
            entity_type,
            id: Some(id),
            deadline,
            timer: None,
            span,
            traced,
            retrier,
        })
    }

    /// Returns the handler's error, if it has ended with one, or the reason to cancel it.
    fn poll_handler(&mut self, cx: &mut Context<'_>) -> Poll<Result<Option<String>, Cancellation>> {
        let entered = self.span.enter();
        let handler = self.handler.as_mut();
        let poll = || match &self.traced {
            Some(context) => std::pin::pin!(context.clone().scope(handler)).poll(cx),
            None => handler.poll(cx),
        };
        let poll = || RETRIER.sync_scope(self.retrier, poll);
        let (polled, is_interrupted) =
            stopping::in_handler(|| catch_unwind(AssertUnwindSafe(poll)));
        drop(entered);
        match polled {
            _ if is_interrupted => Poll::Ready(Err(Cancellation::Stop)),
            Ok(Poll::Ready(result)) => {
                Poll::Ready(Ok(result.err().map(|error| format!("{error:#}"))))
            }
            Err(panic) => Poll::Ready(Ok(Some(format!("panic: {}", Panic::from_payload(panic))))),
            Ok(Poll::Pending) => self.poll_cancellation(cx).map(Err),
        }
    }

    fn poll_cancellation(&mut self, cx: &mut Context<'_>) -> Poll<Cancellation> {
        if let Some(id) = self.id
            && let Some(mut entry) = self.entity_type.handlers.running.get_mut(&id)
        {
            match entry.cancellation {
                Some(reason) => return Poll::Ready(reason),
                None => entry.waker = Some(cx.waker().clone()),
            }
        }
        let Some(deadline) = self.deadline else {
            return Poll::Pending;
        };
        let timer = self
            .timer
            .get_or_insert_with(|| Box::pin(sleep_until(deadline)));
        timer.as_mut().poll(cx).map(|()| Cancellation::Timeout)
    }

    fn leave(&mut self) -> Option<Entry> {
        let id = self.id.take()?;
        Some(self.entity_type.handlers.running.remove(&id)?.1)
    }

    /// Counts and logs a command that has failed or was cancelled, and returns its refusal.
    ///
    /// `ended` is `Ok` with the error of a handler that has failed or panicked, and `Err` with the
    /// reason of a cancellation.
    #[cold]
    fn refuse(&self, entry: &Entry, ended: Result<String, Cancellation>) -> Refusal {
        let EntityType { name, handlers, .. } = self.entity_type;
        let command = &entry.command;
        let elapsed = entry.since.elapsed();
        let entity = format!("{name}/{}", command.key());
        self.span.record("otel.status_code", "ERROR");

        let reason = match ended {
            Err(reason) => reason,
            Ok(error) => {
                handlers.failed.fetch_add(1, Ordering::Relaxed);
                // The sender of a message or a timer logs its failure, once.
                if command.source == Source::Call {
                    tracing::warn!(
                        target: "treewarden::app",
                        entity, %command, error, "a handler has failed; nothing was changed"
                    );
                }
                return Refusal::failed(format!("the handler has failed: {error}"));
            }
        };

        handlers.cancelled[reason as usize].fetch_add(1, Ordering::Relaxed);
        tracing::warn!(
            target: "treewarden::app",
            entity, %command, ?elapsed, reason = CANCELLATIONS[reason as usize],
            "a handler was cancelled; nothing was changed"
        );

        let by = match reason {
            Cancellation::Operator => "an operator",
            Cancellation::Timeout => "handler_timeout",
            // The sender treats this refusal like the loss of the node, so the next owner can
            // handle the command.
            Cancellation::Stop => return Refusal::interrupted(),
        };
        Refusal::cancelled(format!(
            "{by} has cancelled the {command} of {name} after {elapsed:.1?}"
        ))
    }
}

impl Future for Running<'_> {
    type Output = Result<(), Refusal>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let ended = ready!(self.poll_handler(cx));
        let entry = self.leave().expect("it is not polled after completion");
        Poll::Ready(match entry.cancellation.map_or(ended, Err).transpose() {
            None => Ok(()),
            Some(ended) => Err(self.refuse(&entry, ended)),
        })
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.leave();
    }
}

/// Returns the span of a command, with the fields of an observed actor's span.
fn span(entity_type: &str, command: &Command) -> (Span, Option<MessageContext>) {
    if !tracing::span_enabled!(target: "treewarden::handle", tracing::Level::INFO) {
        return (Span::none(), None);
    }
    let context = MessageContext::inherited().unwrap_or_default();
    let make = || {
        tracing::info_span!(
            target: "treewarden::handle",
            parent: None,
            "handle",
            actor = entity_type,
            key = command.key(),
            label = command_name(&command.encoded),
            request_id = context.request_id(),
            trace_parent = context.trace_parent(),
            otel.status_code = tracing::field::Empty,
        )
    };
    let (span, own) = match context.trace_parent() {
        Some(_) => spans::announced(make),
        None => (make(), None),
    };
    (span, own.map(|own| context.with_trace_parent(own)))
}
