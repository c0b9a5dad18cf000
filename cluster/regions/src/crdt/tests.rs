use std::collections::BTreeSet;

use treewarden_base::random::Random;

use super::*;

const EU: Replica = Replica(1);
const US: Replica = Replica(2);

fn merged<C: Convergent>(one: &C, other: &C) -> C {
    let mut both = one.clone();
    both.merge(other);
    both
}

#[test]
fn insertion_wins_over_a_concurrent_removal() {
    let mut eu = Set::default();
    eu.insert(EU, "apples");
    eu.insert(EU, "pears");
    let mut us = eu.clone();
    eu.clear();
    us.insert(US, "apples");
    assert!(merged(&eu, &us).iter().eq(&["apples"]));
    assert_eq!(merged(&eu, &us), merged(&us, &eu));
}

#[test]
fn concurrent_writes_are_kept_until_the_next_write() {
    let mut eu = Register::default();
    let mut us = Register::default();
    eu.set(EU, "Berlin");
    us.set(US, "Boston");
    assert_eq!(merged(&eu, &us).get(), merged(&us, &eu).get());
    eu.merge(&us);
    assert!(eu.get_all().eq(&["Berlin", "Boston"]));
    eu.set(EU, "Bern");
    assert!(merged(&us, &eu).get_all().eq(&["Bern"]));
}

#[test]
fn removed_items_leave_no_tombstones() {
    let mut set = Set::default();
    for item in 0..10_000 {
        set.insert(EU, item);
        set.remove(&item);
    }
    assert!(postcard::to_vec(&set).unwrap().len() < 8);
}

#[test]
fn encoding_of_format_1_is_stable() {
    let mut all: (Counter, Register<u8>, Set<u8>, Map<u8, u8>) = Default::default();
    all.0.add(EU, 5);
    all.0.add(US, -3);
    all.1.set(US, 7);
    all.2.insert(US, 8);
    all.3.insert(US, 9, 10);
    let bytes: [&[u8]; 4] = [
        &[1, 1, 5, 1, 2, 3],
        &[1, 1, 1, 2, 7, 1, 2, 1],
        &[1, 8, 1, 1, 2, 1, 2, 1],
        &[1, 9, 1, 1, 2, 10, 1, 2, 1],
    ];
    assert_eq!(postcard::to_vec(&all).unwrap(), bytes.concat());
    assert_eq!(postcard::from_bytes(&bytes.concat()), Ok(all));
}

/// The CRDTs, together with a model that remembers every operation.
#[derive(Clone, Debug, Default, PartialEq)]
struct Checked {
    map: Map<u64, u64>,
    counters: GrowOnlyMap<u64, Counter>,
    written: BTreeSet<(u64, u64)>,
    replaced: BTreeSet<(u64, u64)>,
    added: BTreeSet<(u64, u64, i64)>,
}

impl Convergent for Checked {
    fn merge(&mut self, other: &Self) {
        self.map.merge(&other.map);
        self.counters.merge(&other.counters);
        self.written.extend(&other.written);
        self.replaced.extend(&other.replaced);
        self.added.extend(&other.added);
    }
}

impl Checked {
    fn change(&mut self, by: Replica, step: u64, random: &mut Random) {
        let key = random.up_to(2);
        let amount = random.up_to(20) as i64 - 10;
        self.counters.entry(key).add(by, amount);
        self.added.insert((key, step, amount));
        self.replaced
            .extend(self.written.range((key, 0)..(key + 1, 0)));
        if random.one_in(3) {
            self.map.remove(&key);
        } else {
            self.map.insert(by, key, step);
            self.written.insert((key, step));
        }
    }

    fn check(&self, seed: u64) {
        let of_key = |key| self.map.get_all(&key).map(move |value| (key, *value));
        let held: BTreeSet<_> = (0..=2).flat_map(of_key).collect();
        assert_eq!(held, &self.written - &self.replaced, "seed {seed}");
        for key in 0..=2 {
            let added = self.added.iter().filter(|added| added.0 == key);
            let sum: i64 = added.map(|added| added.2).sum();
            let counted = self.counters.get(&key).map_or(0, Counter::value);
            assert_eq!(counted, sum.into(), "seed {seed}");
        }
    }
}

#[test]
fn replicas_converge_with_late_duplicate_and_reordered_states() {
    for seed in 0..300 {
        let mut random = Random::new(seed);
        let mut replicas: [Checked; 3] = Default::default();
        let mut sent = vec![Checked::default()];
        for step in 0..60 {
            let at = random.below(3);
            if random.one_in(2) {
                replicas[at].change(Replica(at as u64), step, &mut random);
            } else {
                replicas[at].merge(&sent[random.below(sent.len())]);
            }
            replicas[at].check(seed);
            sent.push(replicas[at].clone());
        }
        let [a, b, c] = &replicas;
        let all = merged(&merged(a, b), c);
        all.check(seed);
        assert_eq!(all, merged(&merged(c, b), a), "seed {seed}");
        assert_eq!(all, merged(b, &merged(a, c)), "seed {seed}");
        assert_eq!(all, merged(&all, a), "seed {seed}");
    }
}
