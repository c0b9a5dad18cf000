//! Tests partition policies in the simulated network for split brains, in which two sides act as
//! the majority at the same time.
//!
//! `TREEWARDEN_SEED=N` runs one history. `TREEWARDEN_SEEDS=N` sets the number of histories (default
//! 10).

use std::time::Duration;

use treewarden_cluster::partition::{KeepOldest, PartitionPolicy, StaticQuorum};
use treewarden_test_simulators::sim::{Scenario, keep_majority};
use treewarden_test_support::soak;

type Policy = fn(Duration, usize) -> Box<dyn PartitionPolicy>;

/// Returns the number of histories, and the first split brain of each history that has one.
fn two_majorities(policy: Policy) -> (u64, Vec<String>) {
    let seeds = treewarden_test_support::seeds::seeds(soak(10, 100));
    let count = seeds.end - seeds.start;
    let mut found = Vec::new();
    for seed in seeds {
        let scenario = Scenario::from_seed(seed);
        let both = scenario
            .two_majorities(policy)
            .unwrap_or_else(|report| panic!("{report}"));
        if let Some((at, one, other)) = both.first() {
            let nodes = scenario.nodes();
            found.push(format!(
                "seed {seed} ({nodes} nodes): at {at:?} {one} and {other} have each declared the other down"
            ));
        }
    }
    (count, found)
}

#[test]
fn static_quorum_never_has_a_split_brain() {
    let (_, found) = two_majorities(|stable_after, nodes| {
        Box::new(StaticQuorum::new(nodes / 2 + 1, stable_after))
    });
    assert!(found.is_empty(), "{}", found.join("\n"));
}

/// This policy is documented as best effort, so split brains only have to be rare.
#[test]
fn keep_majority_rarely_has_a_split_brain() {
    let (count, found) = two_majorities(keep_majority);
    println!("{} of {count} histories\n{}", found.len(), found.join("\n"));
    assert!(found.len() as u64 * 50 <= count, "{}", found.join("\n"));
}

#[test]
fn keep_oldest_rarely_has_a_split_brain() {
    let (count, found) = two_majorities(|stable_after, _| Box::new(KeepOldest::new(stable_after)));
    println!("{} of {count} histories\n{}", found.len(), found.join("\n"));
    assert!(found.len() as u64 * 50 <= count, "{}", found.join("\n"));
}
