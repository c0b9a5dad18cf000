//! `children`: the cost of a supervisor's children, and the effect of one child on its siblings.
//!
//! The modules are:
//!
//! - `cli`: the command line
//! - `lives`: the time and memory per child to start, restart and stop many dynamic children
//! - `storm`: a sibling's latency while one child restarts continuously

use std::io;
use std::process::ExitCode;

use serde_json::json;

use self::cli::PROGRAM;

mod cli;
mod lives;
mod storm;

fn main() -> ExitCode {
    PROGRAM.finish(run(PROGRAM.parse(cli::parse)))
}

fn run(plan: cli::Plan) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_time()
        .build()?;
    let mut results = Vec::new();
    if std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0") {
        println!(
            "RUST_BACKTRACE is set: each failure captures a backtrace, which is most of what a restart costs"
        );
    }

    let latencies = runtime.block_on(async {
        match tokio::spawn(storm::measure()).await {
            Ok(latencies) => latencies,
            Err(ended) => std::panic::resume_unwind(ended.into_panic()),
        }
    });
    println!(
        "a sibling's answers, p99: {:.1} us quiet, {:.1} us while another child is restarted {} times",
        latencies.quiet_p99_us, latencies.storm_p99_us, latencies.restarts
    );
    results.push(json!({
        "experiment": "storm",
        "quiet_p99_us": latencies.quiet_p99_us,
        "storm_p99_us": latencies.storm_p99_us,
        "restarts": latencies.restarts,
    }));

    println!(
        "{:>9} {:>9} {:>11} {:>8} {:>11} {:>8}",
        "children", "start ns", "restart ns", "stop ns", "bytes each", "peak MB"
    );
    let mut count = plan.children.min(10_000);
    loop {
        let cost = runtime.block_on(async {
            match tokio::spawn(lives::measure(count)).await {
                Ok(cost) => cost,
                Err(ended) => std::panic::resume_unwind(ended.into_panic()),
            }
        });
        println!(
            "{count:>9} {:>9.0} {:>11.0} {:>8.0} {:>11.0} {:>8.0}",
            cost.start_ns, cost.restart_ns, cost.stop_ns, cost.bytes, cost.peak_mb
        );
        results.push(json!({
            "experiment": "lives",
            "children": count,
            "start_ns": cost.start_ns,
            "restart_ns": cost.restart_ns,
            "stop_ns": cost.stop_ns,
            "bytes_each": cost.bytes,
            "peak_mb": cost.peak_mb,
        }));
        if count == plan.children {
            break;
        }
        count = (count * 10).min(plan.children);
    }
    plan.json.write(&results)
}
