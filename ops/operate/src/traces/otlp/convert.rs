//! Converts spans to the types of OpenTelemetry's exporter.

use opentelemetry::{
    InstrumentationScope, Key, KeyValue, SpanId, TraceFlags, TraceId,
    trace::{Event, Link, SpanContext, SpanKind as OtelKind, Status, TraceState},
};
use opentelemetry_sdk::trace::{SpanData, SpanEvents, SpanLinks};

use super::super::{Attributes, FinishedSpan, SpanKind, TraceContext, Value};

fn context(context: TraceContext, is_remote: bool) -> SpanContext {
    let flags = if context.is_sampled {
        TraceFlags::SAMPLED
    } else {
        TraceFlags::NOT_SAMPLED
    };
    SpanContext::new(
        TraceId::from(context.trace_id),
        SpanId::from(context.span_id),
        flags,
        is_remote,
        TraceState::default(),
    )
}

fn attributes(attributes: &Attributes) -> Vec<KeyValue> {
    let pairs = attributes.iter().map(|(name, value)| {
        let key = Key::from(name.to_owned());
        match value {
            Value::Bool(value) => KeyValue::new(key, *value),
            Value::Int(value) => KeyValue::new(key, *value),
            Value::Float(value) => KeyValue::new(key, *value),
            Value::Text(value) => KeyValue::new(key, value.clone()),
        }
    });
    pairs.collect()
}

pub(super) fn span(span: FinishedSpan, scope: InstrumentationScope) -> SpanData {
    // The span of a tell starts its own trace, and `follows` links it to the span of the sender.
    let mut links = SpanLinks::default();
    let follows = span.follows.map(|followed| {
        let is_remote = true;
        let dropped_attributes = 0;
        Link::new(context(followed, is_remote), Vec::new(), dropped_attributes)
    });
    links.links.extend(follows);

    let mut events = SpanEvents::default();
    events.dropped_count = span.events_dropped;
    events.events.extend(span.events.into_iter().map(|event| {
        let dropped = event.attributes.dropped();
        Event::new(event.name, event.at, attributes(&event.attributes), dropped)
    }));

    SpanData {
        span_context: context(span.context, false),
        // OpenTelemetry marks a root span with an invalid parent ID.
        parent_span_id: span.parent.map_or(SpanId::INVALID, SpanId::from),
        parent_span_is_remote: span.is_parent_remote,
        span_kind: match span.kind {
            SpanKind::Internal => OtelKind::Internal,
            SpanKind::Server => OtelKind::Server,
            SpanKind::Client => OtelKind::Client,
            SpanKind::Producer => OtelKind::Producer,
            SpanKind::Consumer => OtelKind::Consumer,
        },
        name: span.name,
        start_time: span.began,
        end_time: span.ended,
        dropped_attributes_count: span.attributes.dropped(),
        attributes: attributes(&span.attributes),
        events,
        links,
        status: if span.is_error {
            Status::error("")
        } else {
            Status::Unset
        },
        instrumentation_scope: scope,
    }
}
