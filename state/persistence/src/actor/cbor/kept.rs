//! Keeps the stored fields that a type ignores, and adds them to its later encodings.
//!
//! A field returns to the place where it was. Field names and map keys identify a place. An element
//! of a list has no name, and its position changes with the list, so only its known content
//! identifies it. If the place is gone or cannot be identified, the write is refused.
//!
//! A field belongs to one variant of an enum, and may be the new name of a field that this release
//! has. The map around it must therefore keep its keys and its tag.
//!
//! A write is also refused if it may [move](super::owners) the owner of a field. Each write is
//! compared with the previous one, because separate edits add up to what looks like a move.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::items::{Item, put_map_header};
use super::owners::{self, Owner, Place};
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
    Map(MapPlaces),
    /// All elements, each with the canonical encoding of its known content.
    List(Vec<(Vec<u8>, Option<Kept>)>),
    /// The value has no certain counterpart in this release's encoding.
    Unidentified,
}

struct MapPlaces {
    /// The encoded keys and values of the map's own unknown fields.
    fields: Vec<(Vec<u8>, Vec<u8>)>,
    /// The known entries that have unknown fields, by their encoded keys.
    entries: BTreeMap<Vec<u8>, Kept>,
    /// The known keys beside `fields`. A key that was not stored has the canonical encoding of its
    /// default. It is not written, because a release with `#[serde(alias)]` would see it twice.
    known: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// The first value, if it can be the tag of an enum.
    tag: Option<Vec<u8>>,
}

/// An encoding to which the unknown fields are being added.
#[derive(Default)]
struct Merged {
    bytes: Vec<u8>,
    /// The positions of the possible tags that have changed.
    changed_tags: Vec<Range<usize>>,
}

impl Merged {
    /// Returns whether the value has changed a variant. Unlike free text, a tag cannot be any text.
    fn has_other_variant(&self, digest_of: DigestOf) -> bool {
        const ANY_TEXT: &[u8] = b"\x61?";
        if self.changed_tags.is_empty() {
            return false;
        }

        let mut probe = Vec::new();
        let mut copied = 0;
        for tag in &self.changed_tags {
            probe.extend_from_slice(&self.bytes[copied..tag.start]);
            probe.extend_from_slice(ANY_TEXT);
            copied = tag.end;
        }
        probe.extend_from_slice(&self.bytes[copied..]);
        digest_of(&probe).is_none()
    }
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
    collect(name, drops, verdicts, [stored, current], digest_of)
}

fn collect(
    name: &'static str,
    drops: &[&str],
    verdicts: &Verdicts<'_>,
    [stored, current]: [&[u8]; 2],
    digest_of: DigestOf,
) -> Option<UnknownFields> {
    let mut collector = Collector {
        drops,
        verdicts,
        path: Vec::new(),
        place: Place::new(),
        owners: Vec::new(),
    };
    let kept = collector.collect(Item(stored), Item(current))?;
    let owners = collector.owners;
    let previous = current.to_vec();

    let add = move |encoded: &[u8]| {
        if let Some(field) = owners::moved(&owners, [Item(&previous), Item(encoded)]) {
            return Err(would_lose(name, field));
        }

        let mut merged = Merged::default();
        let adding = kept.add_to(Item(encoded), &mut merged);
        adding.map_err(|field| would_lose(name, field))?;
        if merged.has_other_variant(digest_of) {
            return Err(would_lose(name, &kept.example));
        }

        // The added fields must not change what this release reads, for example by selecting
        // another untagged variant. A value whose digest varies can only be checked to decode.
        let expected = digest_of(encoded);
        let found = digest_of(&merged.bytes);
        if found.is_none() || (found != expected && digest_of(encoded) == expected) {
            return Err(would_lose(name, &kept.example));
        }

        // Without verdicts, each field that `encoded` lacks counts as ignored.
        let written = [&merged.bytes[..], encoded];
        let next = collect(name, &[], &Verdicts::default(), written, digest_of);
        let next = next.expect("the merged encoding has the unknown fields");
        Ok((merged.bytes, next))
    };
    Some(UnknownFields::new(verdicts.with_value.clone(), add))
}

/// Returns unknown fields that no later encoding can take.
pub(super) fn without_place(name: &'static str, field: String) -> UnknownFields {
    UnknownFields::new(Some(field.clone()), move |_| Err(would_lose(name, &field)))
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
    place: Place,
    owners: Vec<Owner>,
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
        let mut has_alias = false;

        for (key, value) in stored.entries() {
            let counterpart = known.get(&key).copied();
            self.path.push(path_part(key, count, counterpart.is_some()));
            self.place.extend_from_slice(key.0);
            let nested = match counterpart {
                Some(counterpart) => self.collect(value, counterpart),
                None if is_declared(&self.path, self.drops) => None,
                None if self.verdicts.is_ignored(&self.path) => {
                    example.get_or_insert_with(|| self.path.join("."));
                    fields.push((key.0.to_vec(), value.0.to_vec()));
                    None
                }
                None if value.is_null() => None,
                // The entry was read through an alias, and is written under another name.
                None => {
                    has_alias = true;
                    let example = self.verdicts.ignored_within(&self.path);
                    example.map(|example| Kept {
                        example,
                        places: Places::Unidentified,
                    })
                }
            };
            self.path.pop();
            self.place.truncate(self.place.len() - key.0.len());

            if let Some(nested) = nested {
                example.get_or_insert_with(|| nested.example.clone());
                entries.insert(key.0.to_vec(), nested);
            }
        }

        let example = example?;
        let owner = Owner::new(current, self.place.clone(), example.clone());
        self.owners.push(owner);

        let stored_keys: BTreeSet<_> = stored.entries().map(|(key, _)| key).collect();
        let with_default = |(key, value): (Item<'_>, Item<'_>)| {
            let is_default = !has_alias && !stored_keys.contains(&key);
            (key.0.to_vec(), is_default.then(|| value.canonical()))
        };
        let beside_fields = current.entries().filter(|_| !fields.is_empty());

        // Serde writes a tag first, either before the variant's fields or before one entry for them.
        let can_have_tag = !fields.is_empty() || count == 2;
        let first = current.entries().next().map(|(_, value)| value);
        let tag = first.filter(|value| can_have_tag && value.text().is_some());

        let places = Places::Map(MapPlaces {
            known: beside_fields.map(with_default).collect(),
            tag: tag.map(|tag| tag.0.to_vec()),
            fields,
            entries,
        });
        Some(Kept { example, places })
    }

    fn collect_list(&mut self, stored: Item<'a>, current: Item<'a>) -> Option<Kept> {
        let mut counterparts = current.children();
        let mut example = None;
        let mut elements = Vec::new();
        let by_content: BTreeMap<_, _> =
            current.children().map(|it| (it.canonical(), it)).collect();

        for element in stored.children() {
            // A set can have changed the order of its elements.
            let mut counterpart = counterparts.next().unwrap_or_default();
            if !element.agrees_with(counterpart)
                && let Some(moved) = by_content.get(&element.canonical_within(counterpart))
            {
                counterpart = *moved;
            }

            let mut kept = self.collect(element, counterpart);
            if let Some(kept) = &mut kept {
                example.get_or_insert_with(|| kept.example.clone());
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
    fn add_to(&self, value: Item<'_>, into: &mut Merged) -> Result<(), &str> {
        match &self.places {
            Places::Map(places) if value.is_map() && places.fits(value) => {
                places.add_to(value, into)
            }
            Places::List(elements) if value.is_list() => add_to_list(elements, value, into),
            _ => Err(&self.example),
        }
    }
}

impl MapPlaces {
    /// Returns whether `map` still has the places of all fields.
    fn fits(&self, map: Item<'_>) -> bool {
        let written: BTreeMap<_, _> = map.entries().map(|(key, value)| (key.0, value)).collect();
        let is_unchanged = |(key, default): (&Vec<u8>, &Option<Vec<u8>>)| {
            let value = written.get(&**key);
            value.is_some_and(|value| default.as_ref().is_none_or(|it| *it == value.canonical()))
        };
        let has_same_keys =
            written.len() == self.known.len() && self.known.iter().all(is_unchanged);

        (self.fields.is_empty() || has_same_keys)
            && self.entries.keys().all(|key| written.contains_key(&**key))
    }

    fn add_to(&self, map: Item<'_>, into: &mut Merged) -> Result<(), &str> {
        let is_default = |key: &Item<'_>| matches!(self.known.get(key.0), Some(Some(_)));
        let written: Vec<_> = map.entries().filter(|(key, _)| !is_default(key)).collect();
        let first_key = map.entries().next().map(|(key, _)| key);
        put_map_header(written.len() + self.fields.len(), &mut into.bytes);

        for (key, value) in written {
            into.bytes.extend_from_slice(key.0);
            let start = into.bytes.len();
            match self.entries.get(key.0) {
                Some(kept) => kept.add_to(value, into)?,
                None => into.bytes.extend_from_slice(value.0),
            }
            let has_changed = self.tag.as_ref().is_some_and(|tag| tag != value.0);
            if Some(key) == first_key && has_changed && value.text().is_some() {
                into.changed_tags.push(start..into.bytes.len());
            }
        }
        for (key, value) in &self.fields {
            into.bytes.extend_from_slice(key);
            into.bytes.extend_from_slice(value);
        }
        Ok(())
    }
}

fn add_to_list<'k>(
    elements: &'k [(Vec<u8>, Option<Kept>)],
    list: Item<'_>,
    into: &mut Merged,
) -> Result<(), &'k str> {
    let contents: Vec<_> = list.children().map(Item::canonical).collect();
    let before = positions(elements.iter().map(|(content, _)| content));
    let after = positions(contents.iter());

    // An element with unique content can move. Equal elements differ only in their positions, so
    // all of them must stay where they are.
    let mut kept_at = BTreeMap::new();
    for (position, (content, kept)) in elements.iter().enumerate() {
        let Some(kept) = kept else { continue };
        let target = match (&before[content][..], after.get(content).map(Vec::as_slice)) {
            ([_], Some(&[moved])) => moved,
            (equal, Some(found)) if equal == found => position,
            _ => return Err(&kept.example),
        };
        kept_at.insert(target, kept);
    }

    let (start, end) = list.delimiters();
    into.bytes.extend_from_slice(start);
    for (position, element) in list.children().enumerate() {
        match kept_at.get(&position) {
            Some(kept) => kept.add_to(element, into)?,
            None => into.bytes.extend_from_slice(element.0),
        }
    }
    into.bytes.extend_from_slice(end);
    Ok(())
}

fn positions<'c>(contents: impl Iterator<Item = &'c Vec<u8>>) -> BTreeMap<&'c Vec<u8>, Vec<usize>> {
    let mut positions = BTreeMap::<_, Vec<_>>::new();
    for (position, content) in contents.enumerate() {
        positions.entry(content).or_default().push(position);
    }
    positions
}
