//! Crashes several members at once, and measures the time until the first and the last member
//! detect it.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use treewarden_bench_support::memory;
use treewarden_cluster::membership::Rng;

use super::{repeat, systems};
use crate::arena::{Act, Arena, TOLD_FROM};
use crate::cli::Plan;
use crate::measure::traffic;
use crate::systems::System;

/// The time within which every member must detect the crashes.
const LIMIT: Duration = Duration::from_secs(120);
/// The limit for [large](crate::arena::TOLD_FROM) clusters, which are slow to simulate.
const LIMIT_OF_MANY: Duration = Duration::from_secs(30);

pub(super) fn run(plan: &mut Plan) {
    let nodes = plan.nodes;
    let crashes = plan.crashes;
    let limit = if nodes < TOLD_FROM {
        LIMIT
    } else {
        LIMIT_OF_MANY
    };
    for system in systems(plan, &System::MAIN) {
        repeat(
            plan,
            "crash",
            system,
            nodes,
            json!({ "anomalies": crashes }),
            |seed, figures| {
                let memory_before = memory::resident_bytes();
                let mut arena = Arena::formed(system, nodes, seed);
                figures.measure_memory(&arena, memory_before);
                let mut rng = Rng::new(seed);
                let mut order: Vec<usize> = (0..nodes).collect();
                rng.shuffle(&mut order);
                let crashed: BTreeSet<usize> = order.into_iter().take(crashes).collect();
                arena.run_for(rng.duration_below(Duration::from_secs(1)));
                let crashed_at = arena.now();
                for node in &crashed {
                    arena.schedule(crashed_at, Act::Crash(*node));
                }
                let before = traffic(&arena);
                arena.run_for(limit);
                figures.time_crashes(&arena, &crashed, crashed_at);
                figures.count_false_positives(&arena, &crashed);
                figures.add_traffic(&arena, before);
            },
        );
    }
}
