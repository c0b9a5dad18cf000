//! Finds and reports the stored fields that a type ignores.
//!
//! A deserializer cannot observe this inside `flatten`, `tag` or `untagged`. The decoded value is
//! therefore encoded again, and each stored field that is missing from the result is a suspect. A
//! suspect may still have been read, through an alias or with `skip_serializing_if`. A *probe*
//! decides: the field is ignored if replacing its content leaves the decoded value unchanged.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{PoisonError, RwLock};

use super::items::Item;
use crate::abbreviated::Abbreviated;

/// The encoding of `[1.5]`, which few types accept and none has as its default.
const PROBE: &[u8] = b"\x81\xf9\x3e\x00";
/// Each probe decodes the whole value, so a large value gets fewer.
const PROBED_BYTES_MAX: usize = 16 << 20;
const PROBES_MIN: usize = 8;
const PROBES_MAX: usize = 256;
/// A larger map holds data, and its entries have one type.
const FIELDS_MAX: usize = 64;
/// The number of fields that are counted separately. Further ones share the name `*`.
const COUNTED_MAX: usize = 256;

/// Simulated processes share the counts, so that a test can read the metrics of its nodes.
static COUNTS: RwLock<BTreeMap<(&str, String), u64>> = RwLock::new(BTreeMap::new());

/// Returns how often this process has ignored each field, by the names of its type and the field.
pub fn unknown_fields() -> BTreeMap<(&'static str, String), u64> {
    COUNTS
        .read()
        .unwrap_or_else(PoisonError::into_inner)
        .clone()
}

/// Counts an ignored field, and logs its first occurrence and each doubling of its count.
pub(super) fn report(name: &'static str, path: &[&str]) {
    let field = Abbreviated(path.last().copied().unwrap_or_default());
    let mut key = (name, field.to_string());
    let count = {
        let mut counts = COUNTS.write().unwrap_or_else(PoisonError::into_inner);
        if counts.len() >= COUNTED_MAX && !counts.contains_key(&key) {
            key.1 = "*".into();
        }
        *counts
            .entry(key)
            .and_modify(|count| *count += 1)
            .or_insert(1)
    };
    if count.is_power_of_two() {
        tracing::warn!(
            format = name,
            field = %Abbreviated(&path.join(".")),
            count,
            "ignored a field that this release does not know; restore its name with \
             #[serde(rename)], or declare it in #[stored(drops(..))]"
        );
    }
}

/// Returns whether one of `drops` is the end of `path`.
pub(super) fn is_declared(path: &[&str], drops: &[&str]) -> bool {
    drops.iter().any(|declared| {
        let mut names = path.iter().rev().copied();
        path.last() == Some(declared) || declared.rsplit('.').all(|part| names.next() == Some(part))
    })
}

/// Returns the name of a map's entry in a path. `count` is the number of the map's entries.
pub(super) fn path_part(key: Item<'_>, count: usize, is_known: bool) -> &str {
    let is_data = count > FIELDS_MAX && is_known;
    key.text().filter(|_| !is_data).unwrap_or("*")
}

/// Decodes bytes, and returns the digest of the value, or `None` if decoding fails.
pub(super) type DigestOf = fn(&[u8]) -> Option<u64>;

/// The paths of the suspects that were probed.
#[derive(Default)]
pub(super) struct Verdicts<'a> {
    ignored: Vec<Vec<&'a str>>,
    read: Vec<Vec<&'a str>>,
    /// The path of an ignored field that is not `None`.
    pub(super) with_value: Option<String>,
}

impl Verdicts<'_> {
    pub(super) fn has_ignored(&self) -> bool {
        !self.ignored.is_empty()
    }

    /// Returns whether the suspect with this path was ignored.
    pub(super) fn is_ignored(&self, path: &[&str]) -> bool {
        if self.read.iter().any(|read| read == path) {
            return false;
        }

        // Nested maps can have more paths than there are probes, but they repeat the names of their
        // fields. In doubt a field is kept, because a write checks that this changes no value.
        let has_name = |probed: &Vec<&str>| probed.last() == path.last();
        self.ignored.iter().any(has_name) || !self.read.iter().any(has_name)
    }

    /// Returns the path of an ignored field within the value at `path`.
    pub(super) fn ignored_within(&self, path: &[&str]) -> Option<String> {
        let found = self.ignored.iter().find(|field| field.starts_with(path));
        found.map(|field| field.join("."))
    }
}

/// Reports the fields of `stored` that its decoded value, encoded as `current`, has ignored.
///
/// `name` is the name of the format, and `drops` lists the fields that it drops on purpose, which
/// are not reported. The number of probes is limited, so some ignored fields may go unreported.
pub(super) fn check<'a>(
    name: &'static str,
    drops: &[&str],
    stored: &'a [u8],
    current: &'a [u8],
    digest_of: DigestOf,
) -> Verdicts<'a> {
    let mut verdicts = Verdicts::default();
    let mut search = Search::default();
    search.compare(Item(stored), Item(current));

    let mut probes_left = (PROBED_BYTES_MAX / stored.len().max(1)).clamp(PROBES_MIN, PROBES_MAX);
    // This caches the digest of the unchanged value, which is computed only if a probe needs it.
    let mut expected = None;
    while probes_left > 0
        && let Some(suspect) = search.suspects.pop_front()
    {
        if is_declared(&suspect.path, drops) {
            continue;
        }

        // The suspect is a slice of `stored`, so its address gives its offset.
        probes_left -= 1;
        let start = suspect.value.0.as_ptr().addr() - stored.as_ptr().addr();
        let end = start + suspect.value.0.len();
        // The field was ignored if replacing its value with `PROBE` leaves the digest unchanged.
        let probed = digest_of(&[&stored[..start], PROBE, &stored[end..]].concat());

        // A default such as the current time makes each decoded value differ from the others. There
        // is then no stable digest, and a field counts as ignored if its probe decodes at all.
        let stable = || digest_of(stored).filter(|digest| digest_of(stored) == Some(*digest));
        let is_ignored = probed
            .is_some_and(|digest| expected.get_or_insert_with(stable).unwrap_or(digest) == digest);
        if is_ignored {
            // A release that adds an `Option` would otherwise cause a warning for every value.
            if !suspect.value.is_null() {
                report(name, &suspect.path);
                verdicts.with_value = Some(suspect.path.join("."));
            }
            verdicts.ignored.push(suspect.path);
        } else {
            verdicts.read.push(suspect.path.clone());
            // The field was read, but fields inside it may still have been ignored.
            search.path = suspect.path;
            search.compare(suspect.value, suspect.renamed);
        }
    }
    verdicts
}

struct Suspect<'a> {
    path: Vec<&'a str>,
    value: Item<'a>,
    /// The most likely counterpart of the value, if the field has another name now.
    renamed: Item<'a>,
}

#[derive(Default)]
struct Search<'a> {
    path: Vec<&'a str>,
    suspects: VecDeque<Suspect<'a>>,
}

impl<'a> Search<'a> {
    fn compare(&mut self, stored: Item<'a>, current: Item<'a>) {
        if stored == current {
            return;
        }
        if !stored.is_map() {
            let mut others = current.children();
            for element in stored.children() {
                self.compare(element, others.next().unwrap_or_default());
            }
            return;
        }
        let mut others: BTreeMap<_, _> = current.entries().collect();
        let pair = |(key, value)| (key, value, others.remove(&key));
        let entries: Vec<_> = stored.entries().map(pair).collect();
        for &(key, value, other) in &entries {
            self.path
                .push(path_part(key, entries.len(), other.is_some()));
            match other {
                Some(other) => self.compare(value, other),
                None => self.suspect(value, &others),
            }
            self.path.pop();
        }
    }

    fn suspect(&mut self, value: Item<'a>, added: &BTreeMap<Item<'a>, Item<'a>>) {
        let suspects = &mut self.suspects;

        // One probe decides for all fields with one path, and it prefers a field with a value.
        if !value.is_null() {
            suspects.retain(|suspect| !suspect.value.is_null() || suspect.path != self.path);
        }
        if suspects.len() < PROBES_MAX && suspects.iter().all(|suspect| suspect.path != self.path) {
            let added = added.values().copied();
            let renamed = added.min_by_key(|candidate| candidate.0.len().abs_diff(value.0.len()));
            suspects.push_back(Suspect {
                path: self.path.clone(),
                value,
                renamed: renamed.unwrap_or_default(),
            });
        }
    }
}
