//! The data that is recorded for a span, and its limits.

use std::{borrow::Cow, fmt, time::SystemTime};

use tracing::field::{Field, Visit};

use super::TraceContext;

/// The maximum number of attributes of a span or event. Further ones are dropped and counted.
pub(crate) const ATTRIBUTES_MAX: usize = 64;
/// The maximum number of events of a span. Later ones are dropped and counted.
pub(crate) const EVENTS_MAX: usize = 64;
/// The length in bytes at which text values are truncated.
pub(crate) const TEXT_BYTES_MAX: usize = 16 * 1024;

/// A sampled span that has ended.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FinishedSpan {
    /// The span's IDs.
    pub context: TraceContext,
    /// The ID of the parent span, or `None` for the root of a trace.
    pub parent: Option<u64>,
    /// Whether the parent is in another process.
    pub is_parent_remote: bool,
    /// A link to the span in another trace that caused this one without waiting for it.
    pub follows: Option<TraceContext>,
    /// The name of the operation, which has low cardinality.
    pub name: Cow<'static, str>,
    /// The span's role in a call.
    pub kind: SpanKind,
    /// When the span started.
    pub began: SystemTime,
    /// When the span ended.
    pub ended: SystemTime,
    /// The attributes, named according to OpenTelemetry's semantic conventions.
    pub attributes: Attributes,
    /// The events that were logged in the span.
    pub events: Vec<SpanEvent>,
    /// The number of events that exceeded the limit of 64.
    pub events_dropped: u32,
    /// Whether the operation failed.
    pub is_error: bool,
}

/// An event that was logged in a span.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SpanEvent {
    /// When the event was logged.
    pub at: SystemTime,
    /// The message.
    pub name: Cow<'static, str>,
    /// The event's fields, including `level` and `target`.
    pub attributes: Attributes,
}

/// The role of a span in a call, as OpenTelemetry defines it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SpanKind {
    /// An operation within this process.
    #[default]
    Internal,
    /// Handles a remote request whose caller waits.
    Server,
    /// Sends a remote request and waits for the response.
    Client,
    /// Sends a message without waiting.
    Producer,
    /// Handles a message whose sender does not wait.
    Consumer,
}

impl SpanKind {
    pub(super) fn of(text: &str) -> Self {
        let is = |kind: &str| text.eq_ignore_ascii_case(kind);
        match () {
            () if is("server") => Self::Server,
            () if is("client") => Self::Client,
            () if is("producer") => Self::Producer,
            () if is("consumer") => Self::Consumer,
            () => Self::Internal,
        }
    }
}

/// The value of an attribute.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// A boolean.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// A floating-point number.
    Float(f64),
    /// A string of at most 16 KiB.
    Text(String),
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        let mut end = text.len().min(TEXT_BYTES_MAX);
        while !text.is_char_boundary(end) {
            end -= 1;
        }
        Self::Text(text[..end].to_owned())
    }
}

/// A set of at most 64 attributes with unique names.
#[derive(Clone, Debug, Default)]
pub struct Attributes {
    pairs: Vec<(Cow<'static, str>, Value)>,
    dropped: u32,
}

impl Attributes {
    /// Returns the names and values in insertion order.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.pairs.iter().map(|(name, value)| (&**name, value))
    }

    /// Returns the value of an attribute.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.iter()
            .find_map(|(other, value)| (other == name).then_some(value))
    }

    /// Returns the number of attributes that exceeded the limit.
    #[must_use]
    pub fn dropped(&self) -> u32 {
        self.dropped
    }

    pub(crate) fn set(&mut self, name: impl Into<Cow<'static, str>>, value: impl Into<Value>) {
        let name = name.into();
        let value = value.into();
        let at = self.pairs.iter().position(|(other, _)| *other == name);
        match at {
            Some(at) => self.pairs[at].1 = value,
            None if self.pairs.len() < ATTRIBUTES_MAX => self.pairs.push((name, value)),
            None => self.dropped += 1,
        }
    }

    pub(crate) fn take(&mut self, name: &str) -> Option<Value> {
        let at = self.pairs.iter().position(|(other, _)| other == name)?;
        Some(self.pairs.remove(at).1)
    }

    pub(crate) fn take_text(&mut self, name: &str) -> Option<String> {
        match self.take(name)? {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }
}

impl From<bool> for Value {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl From<i64> for Value {
    fn from(value: i64) -> Self {
        Self::Int(value)
    }
}

impl Visit for Attributes {
    fn record_f64(&mut self, field: &Field, value: f64) {
        self.set(field.name(), Value::Float(value));
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.set(field.name(), value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        match i64::try_from(value) {
            Ok(value) => self.set(field.name(), value),
            // OTLP has only signed 64-bit integers.
            Err(_) => self.set(field.name(), Value::Text(value.to_string())),
        }
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.set(field.name(), value);
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.set(field.name(), value);
    }

    fn record_error(&mut self, field: &Field, value: &(dyn std::error::Error + 'static)) {
        self.set(field.name(), &*error_chain(value));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.set(field.name(), &*format!("{value:?}"));
    }
}

/// Returns the message of an error, followed by those of its sources.
pub(crate) fn error_chain(value: &dyn std::error::Error) -> String {
    treewarden_base::text::with_sources(value.to_string(), value)
}
