//! Distributed tracing of requests across actors and nodes.
//!
//! - [`Traces`] is a layer for your `tracing` subscriber. It assigns IDs to the spans of a trace.
//! - Each handler of an [`Observed`](treewarden_runtime::Observed) actor is a span. Your own spans
//!   in the handler and the handlers that it **asks** are its children, even on other nodes.
//! - A **tell** with a context,
//!   `tell_with(message, MessageContext::inherited().unwrap_or_default())`, starts a new trace with
//!   a link to the sender, because the sender does not wait for it.
//! - An [`edge`](crate::edge) reads and forwards the W3C headers `traceparent` and `tracestate`.
//! - `Otlp` (feature `otlp`) exports spans to a collector.
//!
//! Tracing costs nothing without the layer. With it, spans outside a trace cost one pass over their
//! fields.
//!
#![doc = include_str!("propagation.md")]
//!
#![doc = include_str!("collectors.md")]

mod context;
mod layer;
mod names;
#[cfg(feature = "otlp")]
mod otlp;
mod span;

pub use context::{NoTraceParent, TraceContext};
pub use layer::Traces;
#[cfg(feature = "otlp")]
pub use otlp::{Otlp, OtlpBuilder, OtlpCounts, OtlpError};
use span::EVENTS_MAX;
pub(crate) use span::TEXT_BYTES_MAX;
pub(crate) use span::error_chain;
pub use span::{Attributes, FinishedSpan, SpanEvent, SpanKind, Value};

pub(crate) use layer::trace_of;
