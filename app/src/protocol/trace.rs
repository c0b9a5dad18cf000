//! [`Trace`]: the request that has caused a message, a timer or an outbox call.

use std::num::NonZeroU64;

use serde::{Deserialize, Serialize};
use treewarden_operate::traces::TraceContext;
use treewarden_runtime::MessageContext;

/// A trace ends after this many consecutive deliveries, so that a loop does not extend it forever.
const DEPTH_MAX: u8 = 64;

/// The two halves of the trace ID, the ID of the sender's span, and whether the trace is sampled.
type Parent = (u64, u64, u64, bool);

/// The request ID, the parent span, and the position in a chain of deliveries, from 1. It is stored
/// with each delivery, so its fields have no names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Trace(Option<NonZeroU64>, Option<Parent>, u8);

impl Trace {
    /// Returns the trace for the effects of the handler that is being polled. `cause` is the trace
    /// of its command.
    pub(crate) fn of_handler(cause: Option<Self>) -> Option<Self> {
        let depth = cause.map_or(0, |trace| trace.2);
        if depth >= DEPTH_MAX {
            return None;
        }
        let context = MessageContext::inherited()?;
        let parent = context.trace_parent().and_then(|text| text.parse().ok());
        let parent = parent.map(|parent: TraceContext| {
            let high = (parent.trace_id >> 64) as u64;
            let low = parent.trace_id as u64;
            (high, low, parent.span_id, parent.is_sampled)
        });
        let request = context.request_id();
        (request.is_some() || parent.is_some()).then_some(Self(request, parent, depth + 1))
    }

    /// Appends the form that ends a compact record. Its length shows which parts it has.
    pub(crate) fn put(self, into: &mut Vec<u8>) {
        let Self(request, parent, depth) = self;
        let is_sampled = parent.is_some_and(|parent| parent.3);
        into.push(depth << 1 | u8::from(is_sampled));
        let parent = parent
            .into_iter()
            .flat_map(|(high, low, span, _)| [high, low, span]);
        let numbers = request.map(NonZeroU64::get).into_iter().chain(parent);
        into.extend(numbers.flat_map(u64::to_le_bytes));
    }

    pub(super) fn of_bytes(bytes: &[u8]) -> Option<Self> {
        let (first, rest) = bytes.split_first()?;
        let number = |bytes: &[u8; 8]| u64::from_le_bytes(*bytes);
        let (request, parent) = match rest.as_chunks() {
            ([request], []) => (Some(request), None),
            ([high, low, span], []) => (None, Some([high, low, span])),
            ([request, high, low, span], []) => (Some(request), Some([high, low, span])),
            _ => return None,
        };
        let request = request.map(number).and_then(NonZeroU64::new);
        let parent = parent.map(|parent| parent.map(number));
        let parent = parent.map(|[high, low, span]| (high, low, span, first & 1 == 1));
        Some(Self(request, parent, first >> 1))
    }

    pub(crate) fn parent(self) -> Option<TraceContext> {
        let (high, low, span_id, is_sampled) = self.1?;
        Some(TraceContext {
            trace_id: (u128::from(high) << 64) | u128::from(low),
            span_id,
            is_sampled,
        })
    }

    /// Returns the trace ID as an operator sees it.
    pub(crate) fn id(self) -> Option<String> {
        Some(format!("{:032x}", self.parent()?.trace_id))
    }

    /// Returns the context in which the delivery runs.
    pub(crate) fn context(self) -> MessageContext {
        let mut context = MessageContext::new();
        if let Some(id) = self.0 {
            context = context.with_request_id(id);
        }
        match self.parent() {
            Some(parent) => context.with_trace_parent(parent.to_string()),
            None => context,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compact_form_keeps_each_part() {
        let request = NonZeroU64::new(9);
        for trace in [
            Trace(request, None, 1),
            Trace(None, Some((1, 2, 3, true)), DEPTH_MAX),
            Trace(request, Some((1, 2, 3, false)), 2),
        ] {
            let mut bytes = Vec::new();
            trace.put(&mut bytes);
            assert_eq!(Trace::of_bytes(&bytes), Some(trace));
        }
    }
}
