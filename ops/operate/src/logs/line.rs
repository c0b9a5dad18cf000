//! Formats an event as one line of JSON, with the fields of the Elastic Common Schema.

use std::time::SystemTime;

use serde::{Serialize, Serializer};
use tracing::Level;

use crate::traces::{Attributes, TraceContext, Value};

/// The version of the schema.
const ECS: &str = "8.11.0";

/// The service fields that every line has.
#[derive(Clone, Debug, Default)]
pub(super) struct Service {
    pub(super) name: String,
    pub(super) version: Option<String>,
    pub(super) node: Option<String>,
}

/// The data of one log line.
pub(super) struct Entry<'a> {
    pub(super) at: SystemTime,
    pub(super) level: Level,
    pub(super) target: &'a str,
    pub(super) trace: Option<TraceContext>,
    /// The fields of the event and its enclosing spans, without the message.
    pub(super) fields: Attributes,
    pub(super) message: String,
}

/// Maps field names to their names in the schema, or in its `treewarden` namespace.
const PLACES: [(&str, &str); 9] = [
    ("error", "error.message"),
    ("failure", "error.message"),
    ("error.type", "error.type"),
    ("backtrace", "error.stack_trace"),
    ("path", "treewarden.path"),
    ("incarnation", "treewarden.incarnation"),
    ("request_id", "treewarden.request_id"),
    ("attempt", "treewarden.attempt"),
    ("node", "treewarden.node"),
];

/// Fields that only serve tracing, and are omitted from log lines.
const TIES: [&str; 4] = ["trace_parent", "otel.kind", "otel.name", "otel.status_code"];

impl Service {
    /// Formats an entry as one line, including the line feed.
    pub(super) fn line(&self, entry: &Entry<'_>) -> Vec<u8> {
        let mut line = Line(Vec::with_capacity(512));
        let at = humantime::format_rfc3339_millis(entry.at).to_string();
        line.add("@timestamp", &at);
        line.add("log.level", &entry.level.as_str().to_lowercase());
        line.add("message", &entry.message);
        line.add("ecs.version", ECS);
        line.add("log.logger", entry.target);
        line.add("service.name", &self.name);
        line.add_some("service.version", self.version.as_ref());
        line.add_some("service.node.name", self.node.as_ref());

        if let Some(trace) = entry.trace {
            line.add("trace.id", &format!("{:032x}", trace.trace_id));
            line.add("span.id", &format!("{:016x}", trace.span_id));
        }

        // `error` and `failure` map to the same key, which must appear only once.
        let mut has_error = false;
        for (name, value) in entry.fields.iter() {
            if TIES.contains(&name) {
                continue;
            }
            let mapping = PLACES.iter().find(|(field, _)| *field == name);
            match mapping {
                Some((_, key)) if *key == "error.message" && has_error => {}
                Some((_, key)) => {
                    has_error |= *key == "error.message";
                    line.add(key, value);
                }
                // A dot would create a nested object under a key that is a string in other lines.
                None => line.add(&format!("labels.{}", name.replace('.', "_")), value),
            }
        }

        line.end()
    }
}

struct Line(Vec<u8>);

impl Line {
    fn add<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) {
        self.0.push(if self.0.is_empty() { b'{' } else { b',' });
        // Neither write can fail: the target is in memory, and the values are strings and numbers.
        let _ = serde_json::to_writer(&mut self.0, name);
        self.0.push(b':');
        let _ = serde_json::to_writer(&mut self.0, value);
    }

    fn add_some<T: Serialize>(&mut self, name: &str, value: Option<T>) {
        if let Some(value) = value {
            self.add(name, &value);
        }
    }

    fn end(mut self) -> Vec<u8> {
        self.0.extend(b"}\n");
        self.0
    }
}

impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Bool(value) => serializer.serialize_bool(*value),
            Self::Int(value) => serializer.serialize_i64(*value),
            Self::Float(value) => serializer.serialize_f64(*value),
            Self::Text(value) => serializer.serialize_str(value),
        }
    }
}
