//! One run of one workload, in a process of its own.

use std::sync::atomic::Ordering;
use std::time::Instant;

use treewarden_bench_support::memory::peak_resident_bytes;

use crate::common::{DENIED, NOTES, cpu_time, note};
use crate::systems::System;
use crate::workload::Workload;

/// Runs a workload, checks its result, and prints a line of `NAME=VALUE` pairs. The time includes
/// the start of the runtime and the spawns.
pub(crate) fn measure(system: System, workload: Workload, size: u64) -> Result<(), String> {
    let size = workload.valid_size(size);
    let expected = workload.expected(size);

    let started = Instant::now();
    let cpu_before = cpu_time();
    let result = system.run(workload.name, size)?;
    let wall = started.elapsed().as_secs_f64();
    let cpu = (cpu_time() - cpu_before).as_secs_f64();
    if result != expected.result {
        return Err(format!("the result is {result}, not {}", expected.result));
    }

    let operations = expected.operations as f64;
    if workload.name == "philosophers" {
        let denied = DENIED.load(Ordering::Relaxed) as f64;
        note("denied_per_meal", denied / operations);
    }
    print!(
        "{} {} ops={operations} wall_ms={:.1} ns={:.1} cpu_ns={:.1} peak_mb={:.1}",
        system.name(),
        workload.name,
        wall * 1e3,
        wall * 1e9 / operations,
        cpu * 1e9 / operations,
        peak_resident_bytes() as f64 / f64::from(1 << 20),
    );
    for (name, value) in NOTES.lock().unwrap().iter() {
        print!(" {name}={value:.1}");
    }
    println!();
    Ok(())
}
