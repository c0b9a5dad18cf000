//! Measures a job.

use std::process;
use std::time::{Duration, Instant};

use treewarden_bench_support::memory::resident_bytes;

use super::job::Job;
use crate::os::cpu_time;
use crate::run::Run;

/// A measured run has at least this many operations, however long they take.
const OPS_MIN: u64 = 3;

#[derive(Clone, Copy)]
pub(crate) struct Timer {
    /// The intended length of a measured run.
    pub(crate) run_time: Duration,
    /// The process of the other node, whose CPU time also counts.
    pub(crate) other_process: Option<u32>,
}

impl Timer {
    /// Warms up with ever larger runs, and then measures a run of the intended length.
    pub(crate) async fn measure(self, job: Job) -> Run {
        let mut wanted = 2 * job(1).await;
        loop {
            let started = Instant::now();
            let ops = job(wanted).await;
            let took = started.elapsed();

            // A shorter trial says too little about the speed.
            if took > self.run_time / 8 {
                let count = (ops as f64 * self.run_time.div_duration_f64(took)) as u64;
                return self.measure_once(job, count.max(OPS_MIN)).await;
            }
            wanted = 4 * ops;
        }
    }

    /// Measures one run of `count` operations, without a warm-up.
    pub(crate) async fn measure_once(self, job: Job, count: u64) -> Run {
        let resident_before = resident_bytes() as f64;
        let cpu_before = self.cpu_time();
        let started = Instant::now();
        let ops = job(count).await;
        let wall = started.elapsed();
        let cpu = self.cpu_time() - cpu_before;

        Run {
            ops,
            wall_ns: wall.as_nanos() as f64 / ops as f64,
            cpu_ns: cpu.as_nanos() as f64 / ops as f64,
            resident_bytes: (resident_bytes() as f64 - resident_before) / ops as f64,
        }
    }

    fn cpu_time(self) -> Duration {
        let processes = [process::id()].into_iter().chain(self.other_process);
        processes
            .map(|id| cpu_time(id).expect("both nodes run"))
            .sum()
    }
}
