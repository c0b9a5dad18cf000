//! The `traceparent` header of W3C Trace Context, level 1.

use std::io::Write;
use std::sync::Arc;
use std::{fmt, str::FromStr};

use treewarden_base::env::PerProcess;
use treewarden_base::random::{SharedRandom, fresh_seed};

const HEADER_BYTES: usize = 55;

/// The identity of a span, and its trace's sampling decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct TraceContext {
    /// The trace ID, which is never 0.
    pub trace_id: u128,
    /// The span ID, which is never 0.
    pub span_id: u64,
    /// Whether the service that started the trace has sampled it.
    pub is_sampled: bool,
}

/// The error for an invalid `traceparent`. The standard requires starting a new trace in this case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid W3C traceparent; expected a value like 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
)]
pub struct NoTraceParent;

/// The ID generator. It has random seeds, so that processes do not generate the same sequence.
struct Ids {
    process: u64,
    next: SharedRandom,
}

static IDS: PerProcess<Ids> = PerProcess::new(|| Ids {
    process: fresh_seed(),
    next: SharedRandom::new(fresh_seed()),
});

/// Returns a random non-zero ID.
fn id() -> u64 {
    IDS.get().next.next_u64().max(1)
}

impl TraceContext {
    /// Creates the first span of a new trace.
    #[must_use]
    pub fn root(is_sampled: bool) -> Self {
        Self {
            trace_id: (u128::from(IDS.get().process) << 64) | u128::from(id()),
            span_id: id(),
            is_sampled,
        }
    }

    /// Creates another span in the same trace.
    #[must_use]
    pub fn child(self) -> Self {
        Self {
            span_id: id(),
            ..self
        }
    }

    /// Returns the `traceparent` with one allocation.
    pub(crate) fn to_shared(self) -> Arc<str> {
        let mut header = [0; HEADER_BYTES];
        write!(&mut header[..], "{self}").expect("the header has a fixed length");
        str::from_utf8(&header).expect("it is ASCII").into()
    }
}

impl fmt::Display for TraceContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let flags = u8::from(self.is_sampled);
        write!(
            f,
            "00-{:032x}-{:016x}-{flags:02x}",
            self.trace_id, self.span_id
        )
    }
}

impl FromStr for TraceContext {
    type Err = NoTraceParent;

    fn from_str(header: &str) -> Result<Self, NoTraceParent> {
        let mut parts = header.split('-');
        let mut next = |digits: usize| {
            let part = parts.next().filter(|part| part.len() == digits);
            let is_hex = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
            let part = part.filter(|part| part.bytes().all(is_hex));
            part.and_then(|part| u128::from_str_radix(part, 16).ok())
                .ok_or(NoTraceParent)
        };
        let version = next(2)?;
        let trace_id = next(32)?;
        let span_id = next(16)?;
        let flags = next(2)?;
        // Later versions may have more fields, but version 0 must not.
        let has_more = parts.next().is_some();
        if version == 0xff || version == 0 && has_more || trace_id == 0 || span_id == 0 {
            return Err(NoTraceParent);
        }
        Ok(Self {
            trace_id,
            span_id: span_id as u64,
            is_sampled: flags & 1 == 1,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn traceparent_is_parsed_according_to_the_standard() {
        let trace = "4bf92f3577b34da6a3ce929d0e0e4736";
        let good = |text: &str| text.parse::<TraceContext>().is_ok();
        for (text, is_good) in [
            (format!("00-{trace}-00f067aa0ba902b7-01"), true),
            (format!("00-{trace}-00f067aa0ba902b7-00"), true),
            (format!("00-{trace}-00f067aa0ba902b7-01-more"), false),
            (format!("cc-{trace}-00f067aa0ba902b7-01-more"), true),
            (format!("ff-{trace}-00f067aa0ba902b7-01"), false),
            (format!("00-{trace}-0000000000000000-01"), false),
            (format!("00-{}-00f067aa0ba902b7-01", "0".repeat(32)), false),
            (
                format!("00-{}-00f067aa0ba902b7-01", trace.to_uppercase()),
                false,
            ),
            (format!("00-{trace}-+0f067aa0ba902b7-01"), false),
            (format!("00-{trace}-00f067aa0ba902b7"), false),
            (format!(" 00-{trace}-00f067aa0ba902b7-01"), false),
            (String::new(), false),
            ("ä-ö-ü".to_owned(), false),
        ] {
            assert_eq!(good(&text), is_good, "{text:?}");
        }
    }

    #[test]
    fn context_round_trips_through_its_header() {
        let text = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
        let context: TraceContext = text.parse().expect("it is one");
        assert_eq!(context.to_string(), text);
        let child = context.child();
        assert_eq!(child.trace_id, context.trace_id);
        assert_ne!(child.span_id, context.span_id);
        assert_ne!(
            TraceContext::root(true).trace_id,
            TraceContext::root(true).trace_id
        );
    }
}
