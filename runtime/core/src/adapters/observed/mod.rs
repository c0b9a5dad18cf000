//! [`Observed`]: a wrapper that traces, counts and times the handlers of an actor.
//!
//! This is a wrapper and not a flag in the run loop, so unobserved actors pay nothing. Each span
//! covers one handler. By default it has no local parent, because the sender may have finished long
//! ago or run on another node. The spans of one request are linked by its request ID and trace
//! parent, which asks inherit and propagate. If a subscriber layer assigns span IDs, the handler's
//! own span becomes the trace parent of its asks. Metric labels name types, never individual actors
//! or requests, so their number is bounded.

use std::{any::type_name, fmt, sync::Arc};

use tracing::{Instrument, Span, field::Empty};

use crate::{
    actor::{Actor, context::Context},
    failure::exit::ExitReason,
    message::{
        envelope::{MessageContext, Sender},
        with_context::Scoped,
    },
};

#[cfg(feature = "metrics")]
mod meters;
pub(crate) mod own_parent;

/// A wrapper that adds tracing spans and metrics to the handlers of an actor.
///
/// It is transparent: it has the messages, labels, address and exit reasons of the inner actor.
///
/// Each handler runs in a span `handle` (level `INFO`, target `treewarden::handle`) without a
/// parent, unless the system [propagates spans](crate::SystemBuilder::propagate_spans).
/// The span has these fields:
///
/// - `actor` is the type of the actor, and `path` is its path.
/// - `label` is the label of the message.
/// - `incarnation` is the number of the incarnation, starting at 1.
/// - `request_id`, `attempt` and `trace_parent` come from the [`MessageContext`], if the message
///   has one.
/// - `otel.kind` applies to messages with a trace parent. It is `server` for an ask from another
///   node and `consumer` for a tell, whose sender does not wait. It is not set for a local ask.
/// - `otel.status_code` is `ERROR` if the handler returned an error. The failure itself is logged.
///
/// An ask in the handler propagates the fields of the context, also to other nodes. With a layer
/// that assigns span IDs, such as that of `treewarden-operate`, its `trace_parent` is the span of
/// the handler that asks, so that spans nest; otherwise it is that of the request.
///
/// With the feature `metrics`, these metrics are reported to the recorder of the `metrics` crate:
///
/// - `actor.messages` is a counter with the labels `actor`, `message` and `outcome`. The outcome is
///   `handled`, `failed` (an error), `panicked` or `cut` (killed, cancelled or abandoned).
/// - `actor.message.process.duration` is a histogram in seconds, with the labels `actor` and
///   `message`.
/// - `actor.starts` is a counter of started incarnations, with the label `actor`.
///
/// The application installs subscriber and recorder; without a recorder nothing is recorded. An
/// instance uses the recorder that was installed when it was created. Mailbox fill levels are in
/// [`System::snapshot`](crate::System::snapshot).
///
/// ```
/// use treewarden_runtime::{Actor, Context, Failure, Observed, System};
///
/// struct Greeter;
///
/// impl Actor for Greeter {
///     type Msg = String;
///     type Error = Failure;
///
///     async fn handle(&mut self, name: String, _: &mut Context<Self>) -> Result<(), Failure> {
///         tracing::info!("hello, {name}"); // inside the span
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let system = System::new("app");
/// let greeter = system.spawn(Observed::new(Greeter));
/// greeter.tell("world".to_owned()).await?;
/// # Ok(()) }
/// ```
///
#[doc = include_str!("../../../docs/metrics.md")]
pub struct Observed<A: Actor> {
    actor: A,
    /// Set when the actor starts.
    path: Option<Arc<str>>,
    #[cfg(feature = "metrics")]
    meters: meters::Meters,
}

impl<A: Actor> Observed<A> {
    /// Wraps an actor to observe its handlers.
    pub fn new(actor: A) -> Self {
        Self {
            actor,
            path: None,
            #[cfg(feature = "metrics")]
            meters: meters::Meters::new(type_name::<A>()),
        }
    }

    /// Returns the span of a handler, and the context that its asks inherit if that differs from
    /// the message's.
    fn span(&self, label: &'static str, cx: &Context<Self>) -> (Span, Option<Arc<MessageContext>>) {
        let path = self.path.as_deref();
        let context = cx.message();
        // The trace parent is the W3C `traceparent` of a distributed trace. It is unrelated to the
        // local `parent:` of the span below.
        let trace_parent = context.and_then(MessageContext::trace_parent);
        // Without a trace parent, the span has no kind, because a consumer or server span would
        // start a new trace.
        let kind = trace_parent
            .and(context)
            .and_then(|context| match context.sender() {
                Sender::Tells => Some("consumer"),
                Sender::Asks => None,
                Sender::AsksFromElsewhere => Some("server"),
            });

        // The run loop has entered the sender's span. If it is not the current one, it belongs to
        // another subscriber, and its ID would mean nothing, or an unrelated span, to this one.
        let parent = context.and_then(MessageContext::span);
        let parent = parent.filter(|parent| **parent == Span::current());

        // The context has a local span only if the system propagates spans. Otherwise `parent:` is
        // `None`, which keeps the current span from becoming the parent. The `Empty` fields are
        // declared here so that they can be recorded later.
        let make = || {
            tracing::info_span!(
                target: "treewarden::handle",
                parent: parent.and_then(Span::id),
                "handle",
                actor = type_name::<A>(),
                path,
                label,
                incarnation = cx.incarnation(),
                request_id = Empty,
                attempt = Empty,
                trace_parent = trace_parent,
                otel.kind = kind,
                otel.status_code = Empty,
            )
        };

        let Some(context) = context else {
            return (make(), None);
        };

        // In a trace, this span becomes the parent of the handler's own asks. A subscriber layer
        // that assigns span IDs reports the span's `traceparent` while `make` runs, and `announced`
        // captures it. Without such a layer, the asks keep the message's trace parent.
        let (span, own_trace_parent) = match trace_parent {
            None => (make(), None),
            Some(_) => own_parent::announced(make),
        };
        if !span.is_disabled() {
            describe(&span, context);
        }
        (span, own_trace_parent.map(|parent| context.within(parent)))
    }
}

fn describe(span: &Span, context: &MessageContext) {
    if let Some(id) = context.request_id() {
        span.record("request_id", id.get());
    }
    span.record("attempt", context.attempt());
}

impl<A: Actor> Actor for Observed<A> {
    type Msg = A::Msg;
    type Error = A::Error;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.path = Some(cx.path());
        #[cfg(feature = "metrics")]
        self.meters.started();
        self.actor.started(&mut cx.wrapped()).await
    }

    async fn handle(&mut self, message: A::Msg, cx: &mut Context<Self>) -> Result<(), A::Error> {
        let label = A::label(&message);
        let (span, inherited) = self.span(label, cx);
        #[cfg(feature = "metrics")]
        let measured = self.meters.begin(label);
        let mut wrapped = cx.wrapped();

        // If this span is filtered out, the current one is the sender's.
        let own_span = span.clone();
        let handled = async {
            // The call is in the span too, because a handler may do work before it returns a future.
            let handled = self.actor.handle(message, &mut wrapped).await;
            if handled.is_err() {
                own_span.record("otel.status_code", "ERROR");
            }
            handled
        };
        let handled = Scoped::new(inherited, handled.instrument(span)).await;
        #[cfg(feature = "metrics")]
        measured.end(handled.is_ok());
        handled
    }

    async fn stopped(&mut self, reason: &ExitReason, cx: &mut Context<Self>) {
        self.actor.stopped(reason, &mut cx.wrapped()).await;
    }

    fn label(message: &A::Msg) -> &'static str {
        A::label(message)
    }
}

impl<A: Actor> fmt::Debug for Observed<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Observed")
            .field("actor", &type_name::<A>())
            .field("path", &self.path)
            .finish_non_exhaustive()
    }
}
