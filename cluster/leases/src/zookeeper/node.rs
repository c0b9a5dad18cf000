//! The name and the contents of the node that stores a lease.
//!
//! ```text
//! lease 1
//! token 2203318222851
//! ttl_ms 15000
//! owner node-1
//! ```
//!
//! The owner comes last because it can contain line breaks. A free lease has no owner.

use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use treewarden_base::lease::Token;

use super::wire::Stat;
use crate::provider::Failure;
use crate::record::Record;

const HEAD: &str = "lease 1";
const PLAIN: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');

/// Identifies one write of a node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Version {
    /// The version that a write must match. It restarts at zero if the node is deleted.
    pub(super) number: i32,
    modified: i64,
}

impl Version {
    pub(super) fn of(stat: &Stat) -> Self {
        Self {
            number: stat.version,
            modified: stat.modified,
        }
    }
}

impl PartialEq for Version {
    fn eq(&self, other: &Self) -> bool {
        self.modified == other.modified
    }
}

/// Returns the name of the node for a lease.
pub(super) fn name(lease: &str) -> String {
    utf8_percent_encode(lease, PLAIN).to_string()
}

/// Returns the contents of a node that has never been acquired.
pub(super) fn free() -> Vec<u8> {
    write(&Record {
        owner: None,
        token: Token(0),
        ttl: Duration::ZERO,
    })
}

pub(super) fn write(record: &Record) -> Vec<u8> {
    let Record { owner, token, ttl } = record;
    // Rounding up ensures that no owner takes the lease over early.
    let ttl_ms = ttl.as_nanos().div_ceil(1_000_000);
    let mut text = format!("{HEAD}\ntoken {token}\nttl_ms {ttl_ms}");
    if let Some(owner) = owner {
        text += "\nowner ";
        text += owner;
    }
    text.into_bytes()
}

pub(super) fn read(path: &str, data: &[u8]) -> Result<Record, Failure> {
    parse(data).ok_or_else(|| {
        Failure::Lasting(format!(
            "the node {path} does not contain a lease in a known format; choose another parent \
             node with ZooKeeper::folder"
        ))
    })
}

fn parse(data: &[u8]) -> Option<Record> {
    let text = std::str::from_utf8(data).ok()?;
    let mut lines = text.splitn(4, '\n');
    if lines.next()? != HEAD {
        return None;
    }
    let token = lines.next()?.strip_prefix("token ")?.parse().ok()?;
    let ttl_ms = lines.next()?.strip_prefix("ttl_ms ")?.parse().ok()?;
    let owner = match lines.next() {
        Some(owner) => Some(owner.strip_prefix("owner ")?.to_owned()),
        None => None,
    };
    Some(Record {
        owner,
        token: Token(token),
        ttl: Duration::from_millis(ttl_ms),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_round_trips_through_a_node() {
        for owner in [None, Some("me"), Some(""), Some("two\nlines\n"), Some("ü")] {
            let record = Record {
                owner: owner.map(Into::into),
                token: Token(7),
                ttl: Duration::from_millis(1500),
            };
            assert_eq!(read("/a", &write(&record)), Ok(record));
        }
    }

    #[test]
    fn node_with_other_contents_is_not_a_lease() {
        for data in [
            "",
            "lease 2\ntoken 1\nttl_ms 1",
            "lease 1\ntoken x\nttl_ms 1",
            "\u{0}",
        ] {
            assert!(
                matches!(read("/a", data.as_bytes()), Err(Failure::Lasting(_))),
                "{data:?}"
            );
        }
    }

    #[test]
    fn any_lease_name_maps_to_a_single_node() {
        assert_eq!(name("../a b/ü"), "%2E%2E%2Fa%20b%2F%C3%BC");
    }
}
