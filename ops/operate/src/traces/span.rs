//! What is kept of a span until it is exported, and its limits.

use std::{borrow::Cow, fmt, time::SystemTime};

use tracing::field::{Field, Visit};

use super::TraceContext;

/// So many attributes of a span or event are kept, and the rest is counted.
pub const ATTRIBUTES_MAX: usize = 64;
/// So many events of a span are kept, the first ones, and the rest is counted.
pub const EVENTS_MAX: usize = 64;
/// A longer text is cut, in bytes.
pub const TEXT_BYTES_MAX: usize = 16 * 1024;

/// A span that has ended and is to be kept.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FinishedSpan {
    /// Its identity.
    pub context: TraceContext,
    /// The span that waited for it. `None`: the trace begins here.
    pub parent: Option<u64>,
    /// Whether that one was in another process.
    pub is_parent_remote: bool,
    /// The span that caused it without waiting, in another trace.
    pub follows: Option<TraceContext>,
    /// What was done, in few different words.
    pub name: Cow<'static, str>,
    /// Which side of a call it is.
    pub kind: SpanKind,
    /// When it began.
    pub began: SystemTime,
    /// When it ended.
    pub ended: SystemTime,
    /// What is known of it, after the semantic conventions of OpenTelemetry.
    pub attributes: Attributes,
    /// What was logged in it.
    pub events: Vec<SpanEvent>,
    /// How many events were beyond [`EVENTS_MAX`].
    pub events_dropped: u32,
    /// Whether it has failed.
    pub is_error: bool,
}

/// Something that was logged in a span.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SpanEvent {
    /// When.
    pub at: SystemTime,
    /// The message.
    pub name: Cow<'static, str>,
    /// Its fields, with `level` and `target`.
    pub attributes: Attributes,
}

/// Which side of a call a span is, as OpenTelemetry sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SpanKind {
    /// Neither.
    #[default]
    Internal,
    /// It answers somebody elsewhere who waits.
    Server,
    /// It asks somebody elsewhere, and waits.
    Client,
    /// It sends, and does not wait.
    Producer,
    /// It handles what was sent by somebody who does not wait.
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
    /// Yes or no.
    Bool(bool),
    /// A whole number.
    Int(i64),
    /// Another number.
    Float(f64),
    /// A text, of at most [`TEXT_BYTES_MAX`].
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

/// At most [`ATTRIBUTES_MAX`] names with their values, each name once.
#[derive(Clone, Debug, Default)]
pub struct Attributes {
    pairs: Vec<(Cow<'static, str>, Value)>,
    dropped: u32,
}

impl Attributes {
    /// Names and values, in the order in which they came.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.pairs.iter().map(|(name, value)| (&**name, value))
    }

    /// The value under this name.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.iter()
            .find_map(|(other, value)| (other == name).then_some(value))
    }

    /// How many were too many.
    #[must_use]
    pub fn dropped(&self) -> u32 {
        self.dropped
    }

    pub(crate) fn set(&mut self, name: impl Into<Cow<'static, str>>, value: impl Into<Value>) {
        let (name, value) = (name.into(), value.into());
        let at = self.pairs.iter().position(|(other, _)| *other == name);
        match at {
            Some(at) => self.pairs[at].1 = value,
            None if self.pairs.len() < ATTRIBUTES_MAX => self.pairs.push((name, value)),
            None => self.dropped += 1,
        }
    }

    /// Sets what the others say, too.
    pub(crate) fn extend(&mut self, others: &Self) {
        for (name, value) in &others.pairs {
            self.set(name.clone(), value.clone());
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
            // The protocol has no such number.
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
        let mut text = value.to_string();
        let mut cause = value.source();
        while let Some(error) = cause {
            text += &format!(": {error}");
            cause = error.source();
        }
        self.set(field.name(), &*text);
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.set(field.name(), &*format!("{value:?}"));
    }
}
