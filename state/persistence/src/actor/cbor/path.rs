//! Finds the path of the field at which a decoder has failed, such as `orders[2].price`.
//!
//! A deserializer that tracks its path would compile each type's decoder a second time. The path
//! therefore comes from the number of bytes that the failed decoder has read.
//!
//! A collection ends at the same byte as its last item, so that number does not show which of them
//! has failed. A *probe* decides: it declares one more item in the collection, and decodes again.
//! If the decoder asks for that item, it has accepted all earlier ones.

use std::fmt::Write;

use super::ReadError;
use super::items::Item;
use super::nesting::Header;

// The major types of CBOR.
const BYTES: u8 = 2;
const TEXT: u8 = 3;
const ARRAY: u8 = 4;
const MAP: u8 = 5;
const TAG: u8 = 6;
const SIMPLE: u8 = 7;

/// Decodes a value from the start of the bytes, advances them, and returns the error.
pub(super) type Decoder = fn(&mut &[u8]) -> Option<ReadError>;

/// Returns the path of the failure, which is empty for the value itself. `read` holds the bytes
/// that `decoder` has consumed until `error`.
pub(super) fn of_failure(read: &[u8], error: &ReadError, decoder: Decoder) -> String {
    let mut open = open_collections(read);
    if let ReadError::Semantic(..) = error {
        let incomplete = open
            .iter()
            .rposition(|collection| !collection.is_complete());
        let mut complete = incomplete.map_or(0, |index| index + 1)..open.len();
        let failed =
            complete.find(|index| open[*index].probe(read, decoder) == Probe::AskedForMore);
        open.truncate(failed.unwrap_or(open.len()));
    }
    let mut path = String::new();
    for collection in open.iter().filter(|collection| collection.started > 0) {
        if collection.header.major == ARRAY {
            let _ = write!(path, "[{}]", collection.started - 1);
        } else if collection.header.major == MAP {
            let in_key = collection.started % 2 == 1;
            // The key of an enum's map is the variant, and an unknown variant is not a place.
            if !in_key || collection.probe(read, decoder) != Probe::RejectedLength {
                path += if path.is_empty() { "" } else { "." };
                path += &key_name(&read[collection.key..]);
            }
            if in_key {
                break;
            }
        }
    }
    path
}

/// An array, a map or a string of chunks that contains the last byte that was read.
struct Collection {
    offset: usize,
    header: Header,
    /// The number of items that have started. The keys of a map count as items.
    started: u64,
    /// The offset of a map's latest key.
    key: usize,
}

#[derive(PartialEq)]
enum Probe {
    AskedForMore,
    RejectedLength,
    FailedAsBefore,
}

impl Collection {
    fn is_complete(&self) -> bool {
        let items_per_entry = if self.header.major == MAP { 2 } else { 1 };
        let entries = self.header.argument;
        entries.is_some_and(|entries| entries.saturating_mul(items_per_entry) == self.started)
    }

    fn probe(&self, read: &[u8], decoder: Decoder) -> Probe {
        let Some(entries) = self.header.argument else {
            return Probe::FailedAsBefore;
        };
        // The code 27 announces a length of eight bytes.
        let mut longer = read[..self.offset].to_vec();
        longer.push(self.header.major << 5 | 27);
        longer.extend(entries.saturating_add(1).to_be_bytes());
        longer.extend(&read[self.offset + self.header.length..]);
        let mut rest = &longer[..];
        match decoder(&mut rest) {
            Some(ReadError::Io(_)) => Probe::AskedForMore,
            _ if rest.is_empty() => Probe::FailedAsBefore,
            _ => Probe::RejectedLength,
        }
    }
}

/// Returns the collections around the last byte, from the outermost to the innermost.
fn open_collections(read: &[u8]) -> Vec<Collection> {
    let mut open = Vec::<Collection>::new();
    let mut next_offset = 0;
    while let Some(header) = read.get(next_offset..).and_then(Header::read) {
        let offset = next_offset;
        next_offset += header.length;

        // A complete collection is closed only when another header follows, because until then it
        // contains the last byte.
        while open.pop_if(|last| last.is_complete()).is_some() {}
        match (header.major, header.argument) {
            // A tag is part of the item that follows it.
            (TAG, _) => continue,
            // A break ends a collection of indefinite length.
            (SIMPLE, None) => {
                open.pop();
                continue;
            }
            _ => {}
        }

        // The keys and values of a map alternate.
        if let Some(parent) = open.last_mut() {
            if parent.started % 2 == 0 {
                parent.key = offset;
            }
            parent.started += 1;
        }

        // The content of a string has no headers, unless the string consists of chunks.
        match (header.major, header.argument) {
            (BYTES | TEXT, Some(length)) => {
                next_offset = next_offset.saturating_add(length.try_into().unwrap_or(usize::MAX));
            }
            // This covers arrays, maps, and strings of indefinite length, whose items are chunks.
            (BYTES..=MAP, _) => open.push(Collection {
                offset,
                header,
                started: 0,
                key: offset,
            }),
            _ => {}
        }
    }
    open
}

/// Returns the text or number at the start of `bytes`, or `?` for another key.
fn key_name(bytes: &[u8]) -> String {
    let name = Header::read(bytes).and_then(|header| match (header.major, header.argument?) {
        (0, number) => Some(number.to_string()),
        (1, number) => Some((-1 - i128::from(number)).to_string()),
        (TEXT, length) => {
            let end = header.length.checked_add(length.try_into().ok()?)?;
            Item(bytes.get(..end)?).text().map(str::to_owned)
        }
        (SIMPLE, 20) => Some("false".to_owned()),
        (SIMPLE, 21) => Some("true".to_owned()),
        _ => None,
    });
    name.unwrap_or_else(|| "?".to_owned())
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;
    use std::net::Ipv4Addr;

    use ciborium::{Value, cbor};
    use serde::Deserialize;

    use super::super::{decode, encode};

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    #[expect(dead_code, reason = "the tests only decode")]
    struct Order {
        #[serde(default)]
        lines: Vec<Line>,
        status: Option<Status>,
        #[serde(default)]
        stock: HashMap<i8, (u8, Line)>,
        #[serde(default)]
        hosts: HashMap<Ipv4Addr, u8>,
        loose: Option<Loose>,
        inner: Option<Box<Order>>,
    }

    #[derive(Debug, Deserialize)]
    #[expect(dead_code, reason = "the tests only decode")]
    struct Line {
        price: u8,
        count: u8,
    }

    #[derive(Debug, Deserialize)]
    #[expect(dead_code, reason = "the tests only decode")]
    enum Status {
        Open,
        Paid { line: Line, at: u8 },
    }

    #[derive(Debug, Deserialize)]
    #[serde(untagged)]
    #[expect(dead_code, reason = "the tests only decode")]
    enum Loose {
        Line(Line),
    }

    fn encoded(value: Result<Value, ciborium::value::Error>) -> Vec<u8> {
        let mut bytes = Vec::new();
        encode(&value.unwrap(), &mut bytes).unwrap();
        bytes
    }

    #[test]
    fn error_names_the_item_that_failed() {
        let line = cbor!({"price" => 1, "count" => 1}).unwrap();
        let cases = [
            (cbor!(1), ""),
            (cbor!({"lines" => 1}), "lines"),
            (cbor!({"lines" => {"price" => 1}}), "lines"),
            (
                cbor!({"lines" => [line, {"price" => "x"}]}),
                "lines[1].price",
            ),
            // The next three fail at the last byte.
            (cbor!({"lines" => [{"price" => 300}]}), "lines[0].price"),
            (cbor!({"lines" => [{"price" => 1}]}), "lines[0]"),
            (
                cbor!({"status" => {"Paid" => {"line" => line}}}),
                "status.Paid",
            ),
            (cbor!({"lines" => [{}, line]}), "lines[0]"),
            (cbor!({"status" => "Lost"}), "status"),
            (cbor!({"status" => {"Lost" => 1}}), "status"),
            (cbor!({"inner" => {"extra" => 1}}), "inner.extra"),
            (
                cbor!({"stock" => {-3 => [1, {"count" => 1}]}}),
                "stock.-3[1]",
            ),
            (cbor!({"stock" => {3 => [1]}}), "stock.3"),
            (cbor!({"hosts" => {[1, 2, 3, 400] => 1}}), "hosts.?"),
            (cbor!({"loose" => {"price" => 1, "count" => "x"}}), "loose"),
        ];
        for (value, path) in cases {
            let error = decode::<Order>(&encoded(value)).unwrap_err().to_string();
            let place = error.strip_prefix("at `");
            let named = place.map_or("", |place| place.split('`').next().unwrap());
            assert_eq!(named, path, "{error}");
        }
    }

    #[test]
    fn collection_that_ends_with_a_break_is_named() {
        let error = decode::<Order>(b"\xbf\x65lines\x9f\xbf\x65price\x01\xff\xff\xff");
        let error = error.unwrap_err().to_string();
        assert_eq!(error, "at `lines[0]`: missing field `count`");
    }

    #[test]
    fn any_damaged_byte_or_truncation_is_decoded_without_a_panic() {
        let line = cbor!({"price" => 1, "count" => 1}).unwrap();
        let bytes = encoded(cbor!({"lines" => [line], "stock" => {3 => [1, line]}}));
        for offset in 0..bytes.len() {
            assert!(decode::<Order>(&bytes[..offset]).is_err());
            for byte in 0..=u8::MAX {
                let mut damaged = bytes.clone();
                damaged[offset] = byte;
                let _ = decode::<Order>(&damaged);
            }
        }
    }
}
