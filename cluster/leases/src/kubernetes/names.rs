//! Maps the name of a lease to the name of its Kubernetes object.
//!
//! The letters `a` to `z`, digits, and dots and hyphens between them are kept. Every other byte
//! becomes `-x` followed by its hexadecimal value. A hyphen before an `x` is escaped too, so that
//! different names map to different objects. A name that would be too long or start with a hyphen
//! is shortened and ends with its hash. The marker `-xh` occurs only before such a hash.

use std::fmt::Write;

use ring::digest::{SHA256, digest};

/// The maximum length of an object's name.
const LENGTH_MAX: usize = 253;
const PREFIX_MAX: usize = 100;

fn is_plain(byte: u8) -> bool {
    matches!(byte, b'a'..=b'z' | b'0'..=b'9')
}

fn is_inner(byte: u8) -> bool {
    is_plain(byte) || byte == b'-'
}

/// Returns whether `name` is a valid namespace name.
pub(super) fn is_label(name: &str) -> bool {
    (1..=63).contains(&name.len())
        && name.bytes().all(is_inner)
        && !name.starts_with('-')
        && !name.ends_with('-')
}

/// Returns whether an object's name can start with `prefix`.
pub(super) fn is_prefix(prefix: &str) -> bool {
    prefix.len() <= PREFIX_MAX && prefix.bytes().all(is_inner) && !prefix.starts_with('-')
}

/// Returns the name of the object for a lease.
pub(super) fn object(prefix: &str, name: &str) -> String {
    let bytes = name.as_bytes();
    let mut object = prefix.to_owned();

    // The result must be a DNS name. `-x` starts an escape, so a literal `-x` is escaped too.
    for (at, &byte) in bytes.iter().enumerate() {
        let before = at.checked_sub(1).map(|at| bytes[at]);
        let after = bytes.get(at + 1).copied();
        let is_between = before.is_some_and(is_plain) && after.is_some_and(is_plain);
        let is_kept = match byte {
            b'.' => is_between,
            b'-' => is_between && after != Some(b'x'),
            _ => is_plain(byte),
        };
        if is_kept {
            object.push(byte.into());
        } else {
            write!(object, "-x{byte:02x}").expect("writing to a string does not fail");
        }
    }

    // With an empty prefix, the name could start with a hyphen.
    if object.len() <= LENGTH_MAX && !object.starts_with('-') {
        return object;
    }

    // Shortening loses information, so a hash of the whole name keeps the objects distinct.
    let mut hash = String::from("-xh");
    for byte in digest(&SHA256, bytes).as_ref() {
        write!(hash, "{byte:02x}").expect("writing to a string does not fail");
    }
    object.truncate(LENGTH_MAX - hash.len());

    // The cut may leave a dot or a hyphen at the end, and an escape may be at the start. No part of
    // a DNS name can start with a hyphen, so `x` stands in if nothing precedes the marker.
    match object.trim_matches(['.', '-']) {
        "" => format!("x{hash}"),
        stem => format!("{stem}{hash}"),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use treewarden_base::random::Random;

    use super::*;

    fn is_valid(object: &str) -> bool {
        let is_label = |label: &str| {
            let first = label.bytes().next();
            let last = label.bytes().last();
            first.is_some_and(is_plain) && last.is_some_and(is_plain) && label.bytes().all(is_inner)
        };
        object.len() <= LENGTH_MAX && object.split('.').all(is_label)
    }

    #[test]
    fn plain_names_stay_readable() {
        for (name, expected) in [
            ("billing", "t-billing"),
            ("shop.billing-7", "t-shop.billing-7"),
            ("journal/7", "t-journal-x2f7"),
            ("A", "t--x41"),
            ("a-x2f", "t-a-x2dx2f"),
        ] {
            assert_eq!(object("t-", name), expected);
        }
    }

    #[test]
    fn different_names_map_to_different_objects() {
        let mut random = Random::new(7);
        let mut names = HashSet::new();
        let mut objects = HashSet::new();
        for round in 0..20_000 {
            let length = match round % 100 {
                0 => 300,
                _ => 1 + random.next_u64() as usize % 5,
            };
            let some = ['a', 'x', '2', 'd', '-', '.', '/', 'é'];
            let pick = |_| some[random.next_u64() as usize % some.len()];
            let name: String = (0..length).map(pick).collect();
            let object = object("", &name);
            assert!(is_valid(&object), "{name:?} becomes {object:?}");
            let is_new = names.insert(name.clone());
            assert_eq!(
                objects.insert(object.clone()),
                is_new,
                "{name:?}: {object:?}"
            );
        }
    }
}
