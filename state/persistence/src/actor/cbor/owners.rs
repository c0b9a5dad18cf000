//! Finds the writes that may move the owner of an unknown field to another place.
//!
//! An encoding does not show whether a value was edited or exchanged with another one. But a value
//! that moves changes two places that have its *shape*, which is the set of its keys. A write that
//! changes the place of an owner must therefore change no other place with the same shape.

use std::collections::{BTreeMap, BTreeSet};

use super::items::Item;

/// The encoded keys of a map, in sorted order.
type Shape = Vec<u8>;
/// The encoded keys that lead to a value. The elements of a list share its place.
pub(super) type Place = Vec<u8>;

/// A map that has an unknown field, at any depth.
pub(super) struct Owner {
    shape: Shape,
    place: Place,
    /// The path of that field, for an error.
    field: String,
}

impl Owner {
    pub(super) fn new(map: Item<'_>, place: Place, field: String) -> Self {
        let shape = shape_of(map);
        Self {
            shape,
            place,
            field,
        }
    }
}

/// Returns a field whose owner may have moved between two encodings.
pub(super) fn moved<'o>(owners: &'o [Owner], values: [Item<'_>; 2]) -> Option<&'o str> {
    let [before, after] = values.map(|value| {
        let mut maps = BTreeSet::new();
        add_maps(value, &[], &mut maps);
        maps
    });

    let mut changed = BTreeMap::<_, BTreeSet<_>>::new();
    for (shape, place, _) in before.symmetric_difference(&after) {
        changed.entry(shape).or_default().insert(place);
    }
    let may_have_moved = |owner: &&Owner| {
        let places = changed.get(&owner.shape);
        places.is_some_and(|places| places.len() > 1 && places.contains(&owner.place))
    };
    let owner = owners.iter().find(may_have_moved)?;
    Some(&owner.field)
}

fn shape_of(map: Item<'_>) -> Shape {
    let mut keys: Vec<_> = map.entries().map(|(key, _)| key.0).collect();
    keys.sort_unstable();
    keys.concat()
}

/// Adds each map within `value`, with its canonical encoding.
fn add_maps(value: Item<'_>, place: &[u8], maps: &mut BTreeSet<(Shape, Place, Vec<u8>)>) {
    if value.is_map() {
        maps.insert((shape_of(value), place.to_vec(), value.canonical()));
        for (key, value) in value.entries() {
            add_maps(value, &[place, key.0].concat(), maps);
        }
    } else {
        for element in value.children() {
            add_maps(element, place, maps);
        }
    }
}
