//! Measures each operation at each size, prints a table, and writes the list of results.

use std::io;

use serde_json::json;
use tokio::runtime::Runtime;
use treewarden_bench_support::stats;

use crate::cli::Plan;
use crate::operation::Operation;

/// The numbers of existing items at which each operation is measured.
const SIZES: [usize; 3] = [1000, 10_000, 100_000];

pub(crate) fn run(plan: Plan, operations: &[Operation]) -> io::Result<()> {
    println!(
        "{:<44} {:>10} {:>10} {:>10} {:>7}",
        "operation, ns", SIZES[0], SIZES[1], SIZES[2], "ratio"
    );
    let is_wanted = |operation: &&Operation| {
        plan.only.is_empty() || plan.only.iter().any(|word| operation.name.contains(word))
    };
    let mut results = Vec::new();
    for operation in operations.iter().filter(is_wanted) {
        let mut ns = [0.0; SIZES.len()];
        for (ns, size) in ns.iter_mut().zip(SIZES) {
            *ns = median(operation, size, plan.rounds)?;
        }
        let [first, middle, last] = ns;
        let ratio = last / first;
        let name = operation.name;
        println!("{name:<44} {first:>10.0} {middle:>10.0} {last:>10.0} {ratio:>7.1}");
        results.push(json!({
            "operation": name,
            "ns_1000": first,
            "ns_10000": middle,
            "ns_100000": last,
            "ratio": ratio,
        }));
    }
    plan.json.write(&results)
}

/// Returns the median over the rounds. Each round has a new runtime, so no state carries over.
fn median(operation: &Operation, size: usize, rounds: usize) -> io::Result<f64> {
    let mut all = Vec::with_capacity(rounds);
    for _ in 0..rounds {
        let runtime: Runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .build()?;
        all.push(runtime.block_on((operation.measure)(size)));
    }
    Ok(stats::median(all).expect("there is a round"))
}
