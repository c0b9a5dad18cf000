use std::collections::{BTreeMap, BTreeSet};

use super::{SortedMap, SortedSet};
use crate::random::Random;

#[test]
fn map_behaves_like_the_standard_map() {
    let mut random = Random::new(1);
    let mut map = SortedMap::new();
    let mut model = BTreeMap::new();
    for step in 0..5000_u64 {
        let key = random.up_to(40);
        match random.up_to(20) {
            0 => {
                map.retain(|other, value| (other + *value) % 5 != key % 5);
                model.retain(|other, value| (other + *value) % 5 != key % 5);
            }
            1..=5 => assert_eq!(map.remove(&key), model.remove(&key)),
            6..=10 => {
                *map.entry(key).or_insert(step) += 1;
                *model.entry(key).or_insert(step) += 1;
            }
            _ => assert_eq!(map.insert(key, step), model.insert(key, step)),
        }
        assert_eq!(map.get(&key), model.get(&key));
        assert!(map.iter().eq(&model));
    }
    assert_eq!(format!("{map:?}"), format!("{model:?}"));
}

#[test]
fn set_behaves_like_the_standard_set() {
    let mut random = Random::new(2);
    let other = [30, 3, 7, 3, 12];
    let mut set = SortedSet::new();
    let mut model = BTreeSet::new();
    for _ in 0..5000 {
        let item = random.up_to(40);
        if random.up_to(2) == 0 {
            assert_eq!(set.remove(&item), model.remove(&item));
        } else {
            assert_eq!(set.insert(item), model.insert(item));
        }
        assert!(set.iter().eq(&model));
        assert!(
            set.difference(&other.into())
                .eq(model.difference(&other.into()))
        );
    }
}

#[test]
fn last_value_of_a_repeated_key_is_collected() {
    let map = SortedMap::from([(2, 'a'), (1, 'b'), (2, 'c')]);
    assert!(map.into_iter().eq([(1, 'b'), (2, 'c')]));
}
