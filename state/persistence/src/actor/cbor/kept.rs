//! Keeps the stored fields that a type ignores, and adds them to its later encodings.
//!
//! A field returns to the place where it was. Field names and map keys identify a place. An element
//! of a list has no name, and its position changes with the list, so only its known content
//! identifies it. If the place is gone or cannot be identified, the write is refused.
//!
//! An accepted write keeps every place, so the fields of one recovery serve all later writes.

use std::collections::{BTreeMap, VecDeque};

use super::items::{Item, put_map_header};
use super::unknown::{DigestOf, Verdicts, is_declared, path_part};
use super::{CodecError, UnknownFields};
use crate::abbreviated::Abbreviated;

/// The unknown fields within one value.
struct Kept {
    /// The path of one of them, for an error.
    example: String,
    places: Places,
}

enum Places {
    Map {
        /// The encoded keys and values of the map's own unknown fields.
        fields: Vec<(Vec<u8>, Vec<u8>)>,
        /// The known entries that have unknown fields, by their encoded keys.
        entries: BTreeMap<Vec<u8>, Kept>,
    },
    /// All elements, each with the canonical encoding of its known content.
    List(Vec<(Vec<u8>, Option<Kept>)>),
    /// The value has no certain counterpart in this release's encoding.
    Unidentified,
}

/// Returns the fields of `stored` that its decoded value, encoded as `current`, has ignored.
pub(super) fn keep(
    name: &'static str,
    drops: &[&str],
    verdicts: &Verdicts<'_>,
    [stored, current]: [&[u8]; 2],
    digest_of: DigestOf,
) -> Option<UnknownFields> {
    if !verdicts.has_ignored() {
        return None;
    }
    let mut collector = Collector {
        drops,
        verdicts,
        path: Vec::new(),
    };
    let kept = collector.collect(Item(stored), Item(current))?;

    Some(UnknownFields::new(move |encoded| {
        let mut merged = Vec::with_capacity(encoded.len());
        let adding = kept.add_to(Item(encoded), &mut merged);
        adding.map_err(|field| would_lose(name, field))?;

        // The added fields must not change what this release reads, for example by selecting
        // another untagged variant. A value whose digest varies can only be checked to decode.
        let expected = digest_of(encoded);
        let found = digest_of(&merged);
        if found.is_none() || (found != expected && digest_of(encoded) == expected) {
            return Err(would_lose(name, &kept.example));
        }
        Ok(merged)
    }))
}

/// Returns unknown fields that no later encoding can take.
pub(super) fn without_place(name: &'static str, field: String) -> UnknownFields {
    UnknownFields::new(move |_| Err(would_lose(name, &field)))
}

fn would_lose(name: &str, field: &str) -> CodecError {
    format!(
        "this change of {name:?} would erase the stored field `{}`, which this release does not \
         know; deploy a release that has the field, or declare it in #[stored(drops(..))]",
        Abbreviated(field)
    )
    .into()
}

struct Collector<'a> {
    drops: &'a [&'a str],
    verdicts: &'a Verdicts<'a>,
    path: Vec<&'a str>,
}

impl<'a> Collector<'a> {
    fn collect(&mut self, stored: Item<'a>, current: Item<'a>) -> Option<Kept> {
        if stored == current {
            None
        } else if stored.is_map() {
            self.collect_map(stored, current)
        } else {
            self.collect_list(stored, current)
        }
    }

    fn collect_map(&mut self, stored: Item<'a>, current: Item<'a>) -> Option<Kept> {
        let known: BTreeMap<_, _> = current.entries().collect();
        let count = stored.entries().count();
        let mut example = None;
        let mut fields = Vec::new();
        let mut entries = BTreeMap::new();

        for (key, value) in stored.entries() {
            let counterpart = known.get(&key).copied();
            self.path.push(path_part(key, count, counterpart.is_some()));
            let nested = match counterpart {
                Some(counterpart) => self.collect(value, counterpart),
                None if value.is_null() || is_declared(&self.path, self.drops) => None,
                None if self.verdicts.is_ignored(&self.path) => {
                    example.get_or_insert_with(|| self.path.join("."));
                    fields.push((key.0.to_vec(), value.0.to_vec()));
                    None
                }
                // The entry was read through an alias, and is written under another name.
                None => self
                    .verdicts
                    .ignored_within(&self.path)
                    .map(|example| Kept {
                        example,
                        places: Places::Unidentified,
                    }),
            };
            self.path.pop();

            if let Some(nested) = nested {
                example.get_or_insert_with(|| nested.example.clone());
                entries.insert(key.0.to_vec(), nested);
            }
        }

        Some(Kept {
            example: example?,
            places: Places::Map { fields, entries },
        })
    }

    fn collect_list(&mut self, stored: Item<'a>, current: Item<'a>) -> Option<Kept> {
        let mut counterparts = current.children();
        let mut example = None;
        let mut elements = Vec::new();

        for element in stored.children() {
            let counterpart = counterparts.next().unwrap_or_default();
            let mut kept = self.collect(element, counterpart);
            if let Some(kept) = &mut kept {
                example.get_or_insert_with(|| kept.example.clone());
                // A set can have changed the order of its elements.
                if !element.agrees_with(counterpart) {
                    kept.places = Places::Unidentified;
                }
            }
            elements.push((counterpart.canonical(), kept));
        }

        Some(Kept {
            example: example?,
            places: Places::List(elements),
        })
    }
}

impl Kept {
    /// Appends `value` with the unknown fields, or returns the path of a field that has no place.
    fn add_to(&self, value: Item<'_>, into: &mut Vec<u8>) -> Result<(), &str> {
        match &self.places {
            Places::Map { fields, entries } if value.is_map() => {
                add_to_map(fields, entries, value, into)
            }
            Places::List(elements) if value.is_list() => add_to_list(elements, value, into),
            _ => Err(&self.example),
        }
    }
}

fn add_to_map<'k>(
    fields: &[(Vec<u8>, Vec<u8>)],
    entries: &'k BTreeMap<Vec<u8>, Kept>,
    map: Item<'_>,
    into: &mut Vec<u8>,
) -> Result<(), &'k str> {
    let written: BTreeMap<_, _> = map.entries().map(|(key, value)| (key.0, value)).collect();
    for (key, kept) in entries {
        if !written.contains_key(&**key) {
            return Err(&kept.example);
        }
    }

    // A field that the type writes but never reads has a newer value now.
    let added = fields
        .iter()
        .filter(|(key, _)| !written.contains_key(&**key));
    put_map_header(map.entries().count() + added.clone().count(), into);
    for (key, value) in map.entries() {
        into.extend_from_slice(key.0);
        match entries.get(key.0) {
            Some(kept) => kept.add_to(value, into)?,
            None => into.extend_from_slice(value.0),
        }
    }
    for (key, value) in added {
        into.extend_from_slice(key);
        into.extend_from_slice(value);
    }
    Ok(())
}

fn add_to_list<'k>(
    elements: &'k [(Vec<u8>, Option<Kept>)],
    list: Item<'_>,
    into: &mut Vec<u8>,
) -> Result<(), &'k str> {
    // Elements with equal content are matched in their order.
    let mut unmatched = BTreeMap::<_, VecDeque<_>>::new();
    for (content, kept) in elements {
        unmatched.entry(content).or_default().push_back(kept);
    }

    let (start, end) = list.delimiters();
    into.extend_from_slice(start);
    for element in list.children() {
        let equal = unmatched.get_mut(&element.canonical());
        match equal.and_then(VecDeque::pop_front) {
            Some(Some(kept)) => kept.add_to(element, into)?,
            _ => into.extend_from_slice(element.0),
        }
    }
    into.extend_from_slice(end);

    match unmatched.into_values().flatten().flatten().next() {
        Some(kept) => Err(&kept.example),
        None => Ok(()),
    }
}
