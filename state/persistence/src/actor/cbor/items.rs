//! Walks encoded CBOR without decoding it. The input has been decoded before, so its depth is
//! bounded.

use std::collections::{BTreeMap, HashMap};

use super::nesting::Header;

const BREAK: u8 = 0xff;

/// The bytes of one data item.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Item<'a>(pub(super) &'a [u8]);

impl<'a> Item<'a> {
    pub(super) fn is_null(self) -> bool {
        self.0 == [0xf6]
    }

    pub(super) fn is_map(self) -> bool {
        self.0.first().is_some_and(|first| first >> 5 == 5)
    }

    /// Returns whether this is an array, or a tag, which has one element.
    pub(super) fn is_list(self) -> bool {
        Header::read(self.0).is_some_and(|header| matches!(header.major, 4 | 6))
    }

    /// Returns the bytes before and after the children of a collection.
    pub(super) fn delimiters(self) -> (&'a [u8], &'a [u8]) {
        match Header::read(self.0) {
            Some(header) if header.argument.is_some() => (&self.0[..header.length], &[]),
            Some(header) => (&self.0[..header.length], &[BREAK]),
            None => (&[], &[]),
        }
    }

    pub(super) fn text(self) -> Option<&'a str> {
        let header = Header::read(self.0).filter(|header| header.major == 3)?;
        str::from_utf8(&self.0[header.length..]).ok()
    }

    /// Returns the elements of an array, the keys and values of a map, or the content of a tag.
    pub(super) fn children(self) -> impl Iterator<Item = Item<'a>> {
        let header = Header::read(self.0).filter(|header| matches!(header.major, 4..=6));
        let mut rest = header.map_or(&[][..], |header| &self.0[header.length..]);
        std::iter::from_fn(move || rest.split_off(..length(rest)?).map(Item))
    }

    /// Returns the entries of a map, or nothing for another item.
    pub(super) fn entries(self) -> impl Iterator<Item = (Item<'a>, Item<'a>)> {
        let mut children = self.children().take_while(move |_| self.is_map());
        std::iter::from_fn(move || children.next().zip(children.next()))
    }

    /// Returns whether two items are equal, apart from the map entries that only one of them has.
    pub(super) fn agrees_with(self, other: Self) -> bool {
        if self.is_map() && other.is_map() {
            let others: BTreeMap<_, _> = other.entries().collect();
            let agrees = |(key, value): (Self, Self)| {
                others
                    .get(&key)
                    .is_none_or(|other| value.agrees_with(*other))
            };
            self.entries().all(agrees)
        } else if self.is_list() && other.is_list() {
            let mut pairs = self.children().zip(other.children());
            self.children().count() == other.children().count()
                && pairs.all(|(own, other)| own.agrees_with(other))
        } else {
            self == other
        }
    }

    /// Returns an encoding that does not depend on the order of map entries.
    pub(super) fn canonical(self) -> Vec<u8> {
        if !self.is_map() && !self.is_list() {
            return self.0.to_vec();
        }
        let mut parts = Vec::new();
        if self.is_map() {
            for (key, value) in self.entries() {
                parts.push([key.0, &value.canonical()].concat());
            }
            parts.sort();
        } else {
            parts.extend(self.children().map(Self::canonical));
        }
        let (start, end) = self.delimiters();
        [start, &parts.concat(), end].concat()
    }

    /// Like [`canonical`](Self::canonical), without the entries of a map that `shape` lacks.
    pub(super) fn canonical_within(self, shape: Self) -> Vec<u8> {
        if !self.is_map() || !shape.is_map() {
            return self.canonical();
        }
        let own: BTreeMap<_, _> = self.entries().collect();
        let entry = |(key, shape): (Self, Self)| {
            let value = own.get(&key).unwrap_or(&shape);
            [key.0, &value.canonical_within(shape)].concat()
        };
        let mut parts: Vec<_> = shape.entries().map(entry).collect();
        parts.sort();
        let (start, end) = shape.delimiters();
        [start, &parts.concat(), end].concat()
    }

    /// Adds `step` to the count of each map key, at any depth.
    pub(super) fn count_keys(self, counts: &mut HashMap<Item<'a>, i64>, step: i64) {
        for (at, child) in self.children().enumerate() {
            if self.is_map() && at % 2 == 0 {
                *counts.entry(child).or_default() += step;
            }
            child.count_keys(counts, step);
        }
    }
}

/// Appends the shortest header of a map with this many entries.
pub(super) fn put_map_header(entries: usize, into: &mut Vec<u8>) {
    const MAP: u8 = 5 << 5;
    let (code, width) = match entries {
        0..24 => (entries as u8, 0),
        24..0x100 => (24, 1),
        0x100..0x1_0000 => (25, 2),
        _ => (26, 4),
    };
    into.push(MAP | code);
    into.extend_from_slice(&(entries as u32).to_be_bytes()[4 - width..]);
}

/// Returns the length of the first item, or `None` at the end of a collection.
fn length(bytes: &[u8]) -> Option<usize> {
    let header = Header::read(bytes).filter(|_| bytes[0] != BREAK)?;
    let mut end = header.length;
    let children = match (header.major, header.argument) {
        (2 | 3, Some(length)) => return end.checked_add(length.try_into().ok()?),
        (2..=5, None) => {
            while *bytes.get(end)? != BREAK {
                end += length(&bytes[end..])?;
            }
            return Some(end + 1);
        }
        (4, Some(items)) => items,
        (5, Some(entries)) => entries.saturating_mul(2),
        (6, _) => 1,
        _ => 0,
    };
    for _ in 0..children {
        end += length(bytes.get(end..)?)?;
    }
    Some(end)
}
