//! The layer that assigns trace and span IDs, and exports finished spans.
//!
//! A span belongs to a trace if its parent does or if it has a `trace_parent`. A server or consumer
//! span without either starts a trace. Other spans cost only one pass over their fields.

use std::{fmt, sync::Arc, time::SystemTime};

use tracing::{
    Event, Level, Subscriber,
    field::{Field, Visit},
    span::{Attributes as SpanAttributes, Id, Record},
};
use tracing_subscriber::{
    layer::{Context, Layer},
    registry::{LookupSpan, SpanRef},
};
use treewarden_base::random::{SharedRandom, fresh_seed, share};
use treewarden_runtime::plumbing::spans::announce;

use super::{
    Attributes, EVENTS_MAX, FinishedSpan, SpanEvent, SpanKind, TraceContext, names::describe,
};

type Keep = Arc<dyn Fn(FinishedSpan) + Send + Sync>;

/// A `tracing-subscriber` layer that assembles spans into distributed traces.
///
/// ```
/// use tracing_subscriber::layer::SubscriberExt;
/// use treewarden_operate::traces::Traces;
///
/// let subscriber = tracing_subscriber::registry()
///     .with(Traces::new().keep(|span| println!("{} {}", span.context, span.name)));
/// # tracing::subscriber::with_default(subscriber, || ());
/// ```
///
/// Without [`keep`](Self::keep), spans get IDs for logs and for other nodes, but are not exported.
pub struct Traces {
    share: f64,
    random: SharedRandom,
    keep: Option<Keep>,
}

impl Default for Traces {
    fn default() -> Self {
        Self::new()
    }
}

impl Traces {
    /// Creates a layer that samples all traces that start in this process.
    #[must_use]
    pub fn new() -> Self {
        Self {
            share: 1.0,
            random: SharedRandom::new(fresh_seed()),
            keep: None,
        }
    }

    /// Sets the fraction, from 0 to 1, of new traces that are sampled.
    ///
    /// A trace that started in another process keeps that process's decision.
    #[must_use]
    pub fn sample_ratio(mut self, share: f64) -> Self {
        self.share = share;
        self
    }

    /// Calls `keep` with each finished span, on the thread where the span ended. It must not block.
    #[must_use]
    pub fn keep(mut self, keep: impl Fn(FinishedSpan) + Send + Sync + 'static) -> Self {
        self.keep = Some(Arc::new(keep));
        self
    }

    fn begins(&self) -> TraceContext {
        TraceContext::root(share(self.random.next_u64()) < self.share)
    }
}

impl fmt::Debug for Traces {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Traces")
            .field("share", &self.share)
            .field("keeps", &self.keep.is_some())
            .finish_non_exhaustive()
    }
}

/// The extension of each span that belongs to a trace.
pub(crate) struct Traced {
    pub(crate) context: TraceContext,
    /// The recorded data, if the span will be exported.
    recording: Option<Box<Recording>>,
}

struct Recording {
    parent: Option<u64>,
    is_parent_remote: bool,
    follows: Option<TraceContext>,
    began: SystemTime,
    attributes: Attributes,
    events: Vec<SpanEvent>,
    events_dropped: u32,
    is_error: bool,
}

/// The fields that decide which trace a span belongs to.
#[derive(Default)]
struct Origin {
    kind: SpanKind,
    trace_parent: Option<TraceContext>,
}

impl Visit for Origin {
    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            "trace_parent" => self.trace_parent = value.parse().ok(),
            "otel.kind" => self.kind = SpanKind::of(value),
            _ => {}
        }
    }

    fn record_debug(&mut self, _: &Field, _: &dyn fmt::Debug) {}
}

fn around<'a, S>(attributes: &SpanAttributes<'_>, cx: &'a Context<'_, S>) -> Option<SpanRef<'a, S>>
where
    S: Subscriber + for<'l> LookupSpan<'l>,
{
    match attributes.parent() {
        Some(parent) => cx.span(parent),
        None if attributes.is_contextual() => cx.lookup_current(),
        None => None,
    }
}

/// Returns the trace context of `span`, or else of its nearest ancestor that has one.
pub(crate) fn trace_of<'a, S: LookupSpan<'a>>(span: &SpanRef<'a, S>) -> Option<TraceContext> {
    span.scope().find_map(|span| {
        let extensions = span.extensions();
        extensions.get::<Traced>().map(|traced| traced.context)
    })
}

impl<S> Layer<S> for Traces
where
    S: Subscriber + for<'l> LookupSpan<'l>,
{
    fn on_new_span(&self, attributes: &SpanAttributes<'_>, id: &Id, cx: Context<'_, S>) {
        let Some(span) = cx.span(id) else { return };
        let mut origin = Origin::default();
        attributes.record(&mut origin);

        // The trace of an enclosing span takes precedence over a `trace_parent` field.
        let outer = around(attributes, &cx).and_then(|outer| trace_of(&outer));
        let is_consumer = origin.kind == SpanKind::Consumer;
        let (context, parent, follows) = match (outer, origin.trace_parent) {
            (Some(outer), _) => (outer.child(), Some(outer.span_id), None),
            // The sender does not wait, so its span may end before this one starts. This span
            // therefore starts a new trace, which links to the span of the sender.
            (None, Some(sender)) if is_consumer => {
                (TraceContext::root(sender.is_sampled), None, Some(sender))
            }
            (None, Some(asker)) => (asker.child(), Some(asker.span_id), None),
            (None, None) if is_consumer || origin.kind == SpanKind::Server => {
                (self.begins(), None, None)
            }
            (None, None) => return,
        };
        // The code that is creating this span can use it as the trace parent of its asks.
        announce(|| context.to_shared());

        // Every span of a trace gets a context for its children to inherit. Its data is recorded
        // only if it will be exported.
        let recording = (context.is_sampled && self.keep.is_some()).then(|| {
            let mut recorded = Attributes::default();
            attributes.record(&mut recorded);
            Box::new(Recording {
                parent,
                // An ask within this process also has a `trace_parent`, but its span is not a
                // server span.
                is_parent_remote: outer.is_none()
                    && parent.is_some()
                    && origin.kind == SpanKind::Server,
                follows,
                began: SystemTime::now(),
                attributes: recorded,
                events: Vec::new(),
                events_dropped: 0,
                is_error: false,
            })
        });
        span.extensions_mut().insert(Traced { context, recording });
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, cx: Context<'_, S>) {
        let Some(span) = cx.span(id) else { return };
        let mut extensions = span.extensions_mut();
        if let Some(recording) = extensions.get_mut().and_then(recording_of) {
            values.record(&mut recording.attributes);
        }
    }

    fn on_event(&self, event: &Event<'_>, cx: Context<'_, S>) {
        let Some(span) = cx.event_span(event) else {
            return;
        };
        let mut extensions = span.extensions_mut();
        let Some(recording) = extensions.get_mut().and_then(recording_of) else {
            return;
        };
        let level = *event.metadata().level();
        recording.is_error |= level == Level::ERROR;
        if recording.events.len() >= EVENTS_MAX {
            recording.events_dropped += 1;
            return;
        }
        let mut attributes = Attributes::default();
        event.record(&mut attributes);
        let message = attributes.take_text("message");
        attributes.set("level", level.as_str());
        attributes.set("target", event.metadata().target());
        recording.events.push(SpanEvent {
            at: SystemTime::now(),
            name: message.map_or("event".into(), Into::into),
            attributes,
        });
    }

    fn on_close(&self, id: Id, cx: Context<'_, S>) {
        let (Some(keep), Some(span)) = (&self.keep, cx.span(&id)) else {
            return;
        };
        // A span has no recording if it belongs to no trace, or if its trace is not sampled.
        let traced = span.extensions_mut().remove::<Traced>();
        let Some((context, recording)) =
            traced.and_then(|traced| Some((traced.context, traced.recording?)))
        else {
            return;
        };

        let mut recording = *recording;
        let metadata = span.metadata();
        let (name, kind) = describe(
            metadata.target(),
            metadata.name(),
            &mut recording.attributes,
        );
        let status = recording.attributes.take_text("otel.status_code");

        keep(FinishedSpan {
            context,
            parent: recording.parent,
            is_parent_remote: recording.is_parent_remote,
            follows: recording.follows,
            name,
            kind,
            began: recording.began,
            ended: SystemTime::now(),
            attributes: recording.attributes,
            events: recording.events,
            events_dropped: recording.events_dropped,
            is_error: recording.is_error
                || status.is_some_and(|status| status.eq_ignore_ascii_case("error")),
        });
    }
}

fn recording_of(traced: &mut Traced) -> Option<&mut Recording> {
    traced.recording.as_deref_mut()
}
