//! Names spans and attributes according to OpenTelemetry's semantic conventions.

use std::borrow::Cow;

use super::{Attributes, SpanKind};

/// Maps field names to their attribute names in a trace.
const RENAMED: [(&str, &str); 4] = [
    ("path", "treewarden.path"),
    ("incarnation", "treewarden.incarnation"),
    ("request_id", "treewarden.request_id"),
    ("attempt", "treewarden.attempt"),
];

/// Returns the name and kind of a span, and adapts its attributes to the conventions.
pub(super) fn describe(
    target: &str,
    name: &'static str,
    attributes: &mut Attributes,
) -> (Cow<'static, str>, SpanKind) {
    let kind = attributes.take_text("otel.kind");
    let kind = kind.as_deref().map_or_else(SpanKind::default, SpanKind::of);
    let explicit_name = attributes.take_text("otel.name");
    // The parent is exported as a part of the span, so it is not repeated as an attribute.
    attributes.take("trace_parent");
    if target != "treewarden::handle" {
        return (explicit_name.map_or(name.into(), Into::into), kind);
    }

    // Only the spans of actors' handlers remain.
    let actor = attributes.take_text("actor").unwrap_or_default();
    let label = attributes.take_text("label").unwrap_or_default();
    for (field, attribute) in RENAMED {
        if let Some(value) = attributes.take(field) {
            attributes.set(attribute, value);
        }
    }

    let actor = without_modules(&actor);
    // A tell has a consumer span and follows the messaging conventions. Any other span follows the
    // RPC conventions.
    let name = if kind == SpanKind::Consumer {
        attributes.set("messaging.system", "treewarden");
        attributes.set("messaging.operation.name", "process");
        attributes.set("messaging.operation.type", "process");
        attributes.set("messaging.destination.name", &*actor);
        attributes.set("treewarden.message", &*label);
        format!("process {actor}")
    } else {
        let method = format!("{actor}/{label}");
        attributes.set("rpc.system.name", "treewarden");
        attributes.set("rpc.method", &*method);
        method
    };
    (name.into(), kind)
}

/// Removes module paths, so that `shop::carts::Carts<shop::Line>` becomes `Carts<Line>`.
fn without_modules(path: &str) -> String {
    let mut short = String::new();
    let mut word = 0;
    for (at, letter) in path.char_indices() {
        if letter == ':' {
            word = at + 1;
        } else if !(letter.is_alphanumeric() || letter == '_') {
            short += &path[word..at];
            short.push(letter);
            word = at + letter.len_utf8();
        }
    }
    short + &path[word..]
}

#[cfg(test)]
mod tests {
    use super::without_modules;

    #[test]
    fn type_name_omits_module_paths() {
        for (path, short) in [
            ("shop::carts::Carts", "Carts"),
            ("Carts", "Carts"),
            (
                "a::Cache<b::Key, alloc::vec::Vec<u8>>",
                "Cache<Key, Vec<u8>>",
            ),
            ("a::b::Größe", "Größe"),
        ] {
            assert_eq!(without_modules(path), short);
        }
    }
}
