//! A seeded simulation of a whole store: its network, disks, clocks, crashes, pauses and clients.
//! The history of the clients is checked after each run.
//!
//! `TREEWARDEN_SEED=7` replays one run and prints its events. `TREEWARDEN_SEEDS=1000` runs more
//! seeds.
//!
//! ```console
//! $ TREEWARDEN_SEED=7 cargo test -p treewarden-consensus simulation -- --nocapture
//! ```

mod clients;
mod damage;
mod exclusive;
mod linearizable;
mod process;
mod runtime;
mod trouble;
mod world;

use std::env;
use std::time::Duration;

use openraft::AsyncRuntime;

use self::clients::History;
use self::runtime::{SimRuntime, run_seeded};
use self::world::World;

/// The default number of runs.
const SEEDS: u64 = 4;
/// How long faults are injected, in simulated time.
const LASTS: Duration = Duration::from_secs(30);
/// How long the store may take to recover after the last fault.
const RECOVERS: Duration = Duration::from_secs(30);

/// Returns the history of the clients, and how many damaged voters were replaced.
fn run(seed: u64, lasts: Duration, prints: bool) -> Result<(History, u64), String> {
    run_seeded(seed, async move {
        let world = World::new(seed, prints);
        world.bootstrap().await;
        let history = clients::start(&world);
        trouble::cause(&world, lasts).await;
        world.heal().await;
        let answers = world.answers_again(RECOVERS).await;
        let replaced = damage::all_replaced(&world, RECOVERS).await;
        world.stop();
        let history = history.end().await;
        world.lock().broken.take().map_or(Ok(()), Err)?;
        answers?;
        replaced?;
        exclusive::check(&history.leases)?;
        for (key, operations) in &history.keys {
            linearizable::check(operations).map_err(|why| format!("{key}: {why}"))?;
        }
        let replaced = world.lock().replaced;
        Ok((history, replaced))
    })
}

fn number(name: &str) -> Option<u64> {
    let text = env::var(name).ok()?;
    Some(
        text.parse()
            .unwrap_or_else(|_| panic!("{name}={text} is no number")),
    )
}

#[test]
fn leases_are_exclusive_and_keys_linearizable_under_faults() {
    if let Some(seed) = number("TREEWARDEN_SEED") {
        let prints = true;
        match run(seed, LASTS, prints) {
            Ok((history, _)) => println!("{history}"),
            Err(why) => panic!("seed {seed}: {why}"),
        }
        return;
    }

    // The environment may select other seeds than the default ones.
    let range = treewarden_test_support::seeds::seeds(SEEDS);
    let runs = range.end - range.start;
    let mut grants = 0;
    let mut writes = 0;
    let mut replacements = 0;
    for seed in range {
        if runs > SEEDS {
            println!("seed {seed}");
        }
        let prints = false;
        match run(seed, LASTS, prints) {
            Ok((history, replaced)) => {
                replacements += replaced;
                grants += history.granted();
                writes += history.written();
            }
            Err(why) => panic!("seed {seed}: {why}\nTREEWARDEN_SEED={seed} prints what happened"),
        }
    }

    // The checks would be vacuous if the clients never succeeded, or if no voter was ever damaged.
    assert!(grants > 5 * runs, "{grants} grants in {runs} runs");
    assert!(writes > 20 * runs, "{writes} writes in {runs} runs");
    assert!(replacements >= runs / 4, "{replacements} replacements");
}

#[cfg(tokio_unstable)]
#[test]
fn the_same_seed_gives_the_same_history() {
    let lasts = env::var("TREEWARDEN_SEEDS").map_or(LASTS / 6, |_| LASTS);
    let print = |seed| run(seed, lasts, false).map(|(history, _)| history.to_string());
    let first = print(3);
    assert_eq!(first, print(3));
    assert_ne!(first, print(4));
}

#[test]
fn dead_leader_is_replaced_within_one_election() {
    let mut took = Vec::new();
    for seed in treewarden_test_support::seeds::seeds(5).take(20) {
        took.push(run_seeded(seed, async move {
            let world = World::new(seed, false);
            world.bootstrap().await;
            let answers = world.answers_again(RECOVERS).await;
            answers.expect("it begins");
            SimRuntime::sleep(Duration::from_secs(5)).await;
            let leader = world.leader().expect("somebody leads");
            world.kill(leader, false);
            let killed = world.now();
            let answers = world.answers_again(RECOVERS).await;
            answers.expect("another one leads");
            world.now() - killed
        }));
    }
    // An election starts within 1.5 seconds, and the clients poll every half second.
    let longest = took.iter().max().expect("there were some");
    assert!(*longest < Duration::from_millis(2100), "{took:?}");
}
