//! Traces: what was done for one request, by whom, on which nodes, and who waited for whom.
//!
//! - [`Traces`] is a layer of the program's `tracing` subscriber. It gives an identity to each span that belongs to a trace.
//! - The handler of an [`Observed`](treewarden_runtime::Observed) actor is a span. What it **asks** is inside it, also on other nodes. What it
//!   **tells** with a context (`tell_with(message, MessageContext::inherited().unwrap_or_default())`) begins a trace of its own, with a link
//!   back: nobody waits for it. Spans of the program's own that are entered in a handler are inside it, too.
//! - Requests bring their context in the header `traceparent` (W3C) and take it along to other services: see [`edge`](crate::edge).
//! - `Otlp` (feature `otlp`) sends spans to a collector.
//!
//! A program without the layer pays nothing. With it, only spans that belong to a trace cost more than a look.
//!
//! # Files
//!
//! | file | subject |
//! |---|---|
//! | `context` | the identity of a span, as text |
//! | `layer` | which span belongs where |
//! | `span` | what is kept of a span, and its limits |
//! | `names` | the semantic conventions |
//! | `otlp/` | the way to a collector |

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
pub use span::{
    ATTRIBUTES_MAX, Attributes, EVENTS_MAX, FinishedSpan, SpanEvent, SpanKind, TEXT_BYTES_MAX,
    Value,
};

pub(crate) use layer::trace_of;
