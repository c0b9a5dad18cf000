//! The runtime of the simulation: tokio on one thread, with a paused clock and seeded randomness.

use openraft::rt::deterministic_rng::DeterministicRng;
use openraft_rt_tokio::TokioRuntime;
use tokio::runtime::Builder;

pub(super) type SimRuntime = DeterministicRng<TokioRuntime>;

/// Runs a simulation. With `--cfg tokio_unstable`, the seed determines the whole run.
pub(super) fn run_seeded<T>(seed: u64, simulation: impl Future<Output = T>) -> T {
    let mut builder = Builder::new_current_thread();
    // The order in which a watch channel wakes its receivers is random.
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
    let runtime = builder.enable_time().start_paused(true).build().unwrap();
    runtime.block_on(SimRuntime::scope(seed, simulation))
}
