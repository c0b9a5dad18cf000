//! [`SpanFields`]: the fields of a span, which are kept in case an event is logged inside it.
//!
//! Most spans have no event. Their fields are therefore copied into inline buffers, and become
//! [`Attributes`] only for a log line.

use std::fmt::{self, Write};
use std::ops::Range;

use smallvec::SmallVec;
use tracing::field::{Field, Visit};
use tracing::span::{Attributes as SpanAttributes, Record};

use crate::traces::{Attributes, TEXT_BYTES_MAX, Value, error_chain};

/// A span's field of this name is a message label, and would collide with an event's text.
const MESSAGE: &str = "message";

#[derive(Default)]
pub(super) struct SpanFields {
    fields: SmallVec<(&'static str, Kept), 10>,
    texts: Texts,
    /// Whether the span has been created. Later values replace each other, so they own their text.
    is_created: bool,
}

enum Kept {
    Value(Value),
    Text(Range<usize>),
}

#[derive(Default)]
struct Texts(SmallVec<u8, 256>);

impl Write for Texts {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.extend_from_slice_copy(text.as_bytes());
        Ok(())
    }
}

impl SpanFields {
    pub(super) fn of(attributes: &SpanAttributes<'_>) -> Self {
        let mut fields = Self::default();
        attributes.record(&mut fields);
        fields.fields.retain(|(name, _)| *name != MESSAGE);
        fields.is_created = true;
        fields
    }

    pub(super) fn record(&mut self, values: &Record<'_>) {
        values.record(self);
    }

    pub(super) fn get(&self, name: &str) -> Option<Value> {
        let (_, kept) = self.fields.iter().find(|field| field.0 == name)?;
        Some(self.value(kept))
    }

    /// Copies all fields, replacing the attributes with the same names.
    pub(super) fn add_to(&self, attributes: &mut Attributes) {
        for (name, kept) in &self.fields {
            attributes.set(*name, self.value(kept));
        }
    }

    fn value(&self, kept: &Kept) -> Value {
        match kept {
            Kept::Value(value) => value.clone(),
            Kept::Text(range) => (&*String::from_utf8_lossy(&self.texts.0[range.clone()])).into(),
        }
    }

    fn set(&mut self, field: &Field, kept: Kept) {
        let name = field.name();
        match self.fields.iter_mut().find(|field| field.0 == name) {
            Some(field) => field.1 = kept,
            None => self.fields.push((name, kept)),
        }
    }

    fn set_text(&mut self, field: &Field, text: impl fmt::Display) {
        if self.is_created {
            return self.set(field, Kept::Value((&*text.to_string()).into()));
        }
        let start = self.texts.0.len();
        // A value that fails to format keeps the text that it has written.
        let _ = write!(self.texts, "{text}");
        // The limit may fall inside a character of up to four bytes, which `value` then removes.
        self.texts.0.truncate(start + TEXT_BYTES_MAX + 4);
        self.set(field, Kept::Text(start..self.texts.0.len()));
    }
}

impl Visit for SpanFields {
    fn record_f64(&mut self, field: &Field, value: f64) {
        self.set(field, Kept::Value(Value::Float(value)));
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.set(field, Kept::Value(value.into()));
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        match i64::try_from(value) {
            Ok(value) => self.record_i64(field, value),
            Err(_) => self.set_text(field, value),
        }
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.set(field, Kept::Value(value.into()));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.set_text(field, value);
    }

    fn record_error(&mut self, field: &Field, value: &(dyn std::error::Error + 'static)) {
        self.set_text(field, error_chain(value));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.set_text(field, format_args!("{value:?}"));
    }
}
