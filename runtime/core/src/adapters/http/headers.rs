//! Parses and writes the request headers for the timeout, criticality and trace.
//!
//! Invalid headers are ignored, as the standards require. A request is therefore served even if a
//! proxy corrupts a header.

use std::time::Duration;

use ::http::{
    HeaderMap, HeaderValue,
    header::{CONTENT_TYPE, HeaderName},
};
use tokio::time::Instant;

use crate::{Criticality, MessageContext};

const GRPC_TIMEOUT: &str = "grpc-timeout";
const CONNECT_TIMEOUT: &str = "connect-timeout-ms";
const ENVOY_TIMEOUT: &str = "x-envoy-expected-rq-timeout-ms";
const PRIORITY: &str = "priority";
const TRACE_PARENT: &str = "traceparent";
const TRACE_STATE: &str = "tracestate";

/// The maximum number of digits in `grpc-timeout`.
const GRPC_DIGITS_MAX: usize = 8;
const GRPC_NUMBER_MAX: u128 = 99_999_999;

/// The headers of a request that the layer reads. Of a repeated header, it has the first value.
#[derive(Default)]
pub(super) struct Incoming<'h> {
    grpc_timeout: Option<&'h HeaderValue>,
    connect_timeout: Option<&'h HeaderValue>,
    envoy_timeout: Option<&'h HeaderValue>,
    trace_parent: Option<&'h HeaderValue>,
    /// The urgency of RFC 9218, from all values. The RFC's default urgency is 3.
    urgency: Option<u8>,
}

impl<'h> Incoming<'h> {
    /// Finds the headers in one pass, which costs less than hashing each of their names.
    pub(super) fn read(headers: &'h HeaderMap) -> Self {
        let mut found = Self::default();
        for (name, value) in headers {
            let first = match name.as_str() {
                GRPC_TIMEOUT => &mut found.grpc_timeout,
                CONNECT_TIMEOUT => &mut found.connect_timeout,
                ENVOY_TIMEOUT => &mut found.envoy_timeout,
                TRACE_PARENT => &mut found.trace_parent,
                PRIORITY => {
                    found.urgency = urgency(value).or(found.urgency);
                    continue;
                }
                _ => continue,
            };
            first.get_or_insert(value);
        }
        found
    }

    /// Returns the shortest timeout.
    pub(super) fn time_left(&self) -> Option<Duration> {
        let millis = |value| text(value)?.parse().ok().map(Duration::from_millis);
        let timeouts = [
            self.grpc_timeout.and_then(text).and_then(grpc_timeout),
            self.connect_timeout.and_then(millis),
            self.envoy_timeout.and_then(millis),
        ];
        timeouts.into_iter().flatten().min()
    }

    /// Maps the urgency of a trusted caller to a criticality.
    pub(super) fn criticality(&self) -> Option<Criticality> {
        match self.urgency? {
            0..=2 => Some(Criticality::Critical),
            3 => Some(Criticality::Default),
            4..=7 => Some(Criticality::Sheddable),
            _ => None,
        }
    }

    /// Returns whether any client marks this request as background work. An urgency of 4 does not,
    /// because a browser can send it with every `fetch`.
    pub(super) fn is_background(&self) -> bool {
        matches!(self.urgency, Some(5..=7))
    }

    /// Returns the W3C `traceparent` header if it is valid.
    pub(super) fn trace_parent(&self) -> Option<&'h str> {
        text(self.trace_parent?).filter(|parent| is_trace_parent(parent))
    }
}

/// Returns whether these are the headers of a gRPC call.
#[must_use]
pub fn is_grpc(headers: &HeaderMap) -> bool {
    let kind = headers.get(CONTENT_TYPE).map(HeaderValue::as_bytes);
    kind.is_some_and(|kind| kind.trim_ascii_start().starts_with(b"application/grpc"))
}

fn text(value: &HeaderValue) -> Option<&str> {
    value.to_str().ok().map(str::trim)
}

/// Returns the shortest timeout in the caller's headers.
#[must_use]
pub fn time_left(headers: &HeaderMap) -> Option<Duration> {
    Incoming::read(headers).time_left()
}

/// Parses a `grpc-timeout` value, which has at most eight digits and a unit.
fn grpc_timeout(text: &str) -> Option<Duration> {
    let (number, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    let is_number = number.bytes().all(|byte| byte.is_ascii_digit());
    if !is_number || number.len() > GRPC_DIGITS_MAX {
        return None;
    }
    let number = number.parse().ok()?;
    match unit {
        "H" => Some(Duration::from_secs(number * 3600)),
        "M" => Some(Duration::from_secs(number * 60)),
        "S" => Some(Duration::from_secs(number)),
        "m" => Some(Duration::from_millis(number)),
        "u" => Some(Duration::from_micros(number)),
        "n" => Some(Duration::from_nanos(number)),
        _ => None,
    }
}

/// Returns the urgency in one `priority` header.
fn urgency(value: &HeaderValue) -> Option<u8> {
    // Each member may have parameters. If `u` is repeated, the last value applies.
    let mut urgency = text(value)?.split(',').filter_map(|member| {
        let member = member.split(';').next()?.trim();
        member.strip_prefix("u=")?.parse::<u8>().ok()
    });
    urgency.next_back()
}

fn is_trace_parent(parent: &str) -> bool {
    let is_hex = |part: &str, length: usize| {
        let is_digit = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        part.len() == length && part.bytes().all(is_digit)
    };
    let is_id = |part: &str, length| is_hex(part, length) && part.bytes().any(|byte| byte != b'0');
    let mut parts = parent.split('-');
    let version = parts.next().unwrap_or_default();
    is_hex(version, 2)
        && version != "ff"
        && parts.next().is_some_and(|trace| is_id(trace, 32))
        && parts.next().is_some_and(|span| is_id(span, 16))
        && parts.next().is_some_and(|flags| is_hex(flags, 2))
        // Later versions may have more fields.
        && (version != "00" || parts.next().is_none())
}

/// Returns the values of all `tracestate` headers.
pub(super) fn trace_state(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    let values = headers
        .iter()
        .filter(|(name, _)| name.as_str() == TRACE_STATE);
    values.filter_map(|(_, value)| value.to_str().ok())
}

/// Propagates the context of the current request or message to another service: the time until its
/// deadline (`grpc-timeout`), its criticality (`priority`) and its trace (`traceparent`). Without a
/// current context, it does nothing.
///
/// It replaces the priority that `headers` already has, so a proxy does not forward that of an
/// untrusted client. It also replaces the trace if the context has one. It keeps a `grpc-timeout`
/// that is shorter.
///
/// The layer of this module reads these headers, for both gRPC and plain HTTP requests.
pub fn outgoing_headers(headers: &mut HeaderMap) {
    let Some(context) = MessageContext::inherited() else {
        return;
    };
    if let Some(deadline) = context.deadline() {
        let left = deadline.saturating_duration_since(Instant::now());
        let given = headers
            .get(GRPC_TIMEOUT)
            .and_then(text)
            .and_then(grpc_timeout);
        let left = given.map_or(left, |given| given.min(left));
        // The time is rounded up. Otherwise the receiver would give up just before the deadline, and
        // its response would look like a failure of its own.
        let timeout = match left.as_nanos().div_ceil(1_000_000) {
            // Send at least 1 ms, because some receivers treat 0 as invalid.
            ms if ms <= GRPC_NUMBER_MAX => format!("{}m", ms.max(1)),
            ms => format!("{}S", ms.div_ceil(1000).min(GRPC_NUMBER_MAX)),
        };
        insert(headers, GRPC_TIMEOUT, &timeout);
    }
    match context.criticality() {
        Criticality::Critical => insert(headers, PRIORITY, "u=1"),
        Criticality::Default => drop(headers.remove(PRIORITY)),
        Criticality::Sheddable => insert(headers, PRIORITY, "u=5"),
    }
    if let Some(parent) = context.trace_parent() {
        insert(headers, TRACE_PARENT, parent);
        match context.trace_state() {
            Some(state) => insert(headers, TRACE_STATE, state),
            None => drop(headers.remove(TRACE_STATE)),
        }
    }
}

fn insert(headers: &mut HeaderMap, name: &'static str, value: &str) {
    if let Ok(value) = HeaderValue::from_str(value) {
        headers.insert(HeaderName::from_static(name), value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(lines: &[(&'static str, &str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in lines {
            headers.append(*name, value.parse().expect("a header"));
        }
        headers
    }

    fn criticality(headers: &HeaderMap) -> Option<Criticality> {
        Incoming::read(headers).criticality()
    }

    fn trace_parent(headers: &HeaderMap) -> Option<&str> {
        Incoming::read(headers).trace_parent()
    }

    #[test]
    fn shortest_valid_timeout_header_applies() {
        let time_left = |lines: &[_]| time_left(&headers(lines)).map(|left| left.as_micros());
        for (timeout, expected_us) in [
            ("1H", Some(3_600_000_000)),
            ("2M", Some(120_000_000)),
            ("3S", Some(3_000_000)),
            ("250m", Some(250_000)),
            ("7u", Some(7)),
            ("2000n", Some(2)),
            ("99999999H", Some(99_999_999 * 3_600_000_000)),
            ("0m", Some(0)),
            // These values are invalid.
            ("100000000m", None),
            ("m", None),
            ("", None),
            ("5", None),
            ("-5m", None),
            ("+5m", None),
            ("5 m", None),
            ("5ms", None),
        ] {
            assert_eq!(
                time_left(&[("grpc-timeout", timeout)]),
                expected_us,
                "{timeout:?}"
            );
        }
        let all = [
            ("grpc-timeout", "3S"),
            ("x-envoy-expected-rq-timeout-ms", "1500"),
            ("connect-timeout-ms", "2000"),
        ];
        assert_eq!(time_left(&all), Some(1_500_000));
        assert_eq!(time_left(&[]), None);
    }

    #[test]
    fn the_urgency_of_a_request_is_its_criticality() {
        for (priority, expected) in [
            ("u=0", Some(Criticality::Critical)),
            ("u=2, i", Some(Criticality::Critical)),
            ("i, u=3", Some(Criticality::Default)),
            ("u=7", Some(Criticality::Sheddable)),
            ("u=1, u=5;x=1", Some(Criticality::Sheddable)),
            ("i", None),
            ("u=8", None),
            ("u=-1", None),
            ("urgent", None),
            ("", None),
        ] {
            let headers = headers(&[("priority", priority)]);
            assert_eq!(criticality(&headers), expected, "{priority:?}");
        }
        let in_two_lines = headers(&[("priority", "i"), ("priority", "u=6")]);
        assert_eq!(criticality(&in_two_lines), Some(Criticality::Sheddable));
    }

    #[test]
    fn invalid_trace_parent_is_ignored() {
        const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
        for (parent, is_one) in [
            (format!("00-{TRACE}-00f067aa0ba902b7-01"), true),
            (format!("01-{TRACE}-00f067aa0ba902b7-01-more"), true),
            (format!("00-{TRACE}-00f067aa0ba902b7-01-more"), false),
            (format!("ff-{TRACE}-00f067aa0ba902b7-01"), false),
            (format!("00-{TRACE}-0000000000000000-01"), false),
            (
                format!("00-{}-00f067aa0ba902b7-01", TRACE.to_uppercase()),
                false,
            ),
            (format!("00-{TRACE}"), false),
            ("nonsense".to_owned(), false),
        ] {
            let headers = headers(&[("traceparent", &parent)]);
            assert_eq!(trace_parent(&headers).is_some(), is_one, "{parent}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn outgoing_headers_replace_what_a_client_has_sent() {
        let context = MessageContext::new()
            .with_deadline(Instant::now() + Duration::from_secs(2))
            .with_trace_parent("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01");
        for (given, expected) in [("9S", "2000m"), ("1S", "1000m")] {
            let mut sent = headers(&[
                ("priority", "u=0"),
                ("priority", "u=1"),
                ("tracestate", "another=trace"),
                ("grpc-timeout", given),
            ]);
            let write = async { outgoing_headers(&mut sent) };
            context.clone().scope(write).await;
            assert!(!sent.contains_key(PRIORITY) && !sent.contains_key(TRACE_STATE));
            assert_eq!(sent[GRPC_TIMEOUT], expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn outgoing_headers_parse_back_to_the_same_context() {
        let mut sent = HeaderMap::new();
        outgoing_headers(&mut sent);
        assert!(sent.is_empty(), "there is no request: {sent:?}");
        let parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
        for criticality_sent in [
            Criticality::Sheddable,
            Criticality::Default,
            Criticality::Critical,
        ] {
            let context = MessageContext::new()
                .with_deadline(Instant::now() + Duration::from_millis(1500))
                .with_criticality(criticality_sent)
                .with_trace_parent(parent);
            let mut sent = HeaderMap::new();
            context.scope(async { outgoing_headers(&mut sent) }).await;
            assert_eq!(time_left(&sent), Some(Duration::from_millis(1500)));
            assert_eq!(criticality(&sent).unwrap_or_default(), criticality_sent);
            assert_eq!(trace_parent(&sent), Some(parent));
        }
    }
}
