//! Compares the rate of calls with and without `EntityOptions::command_history`.
//!
//! Usage: `history [DATABASE_URL]`. The database must be empty. Each call stores one number, and
//! there is no HTTP, so the share of the history is larger than in a real service.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use treewarden::app::prelude::*;
use treewarden::prelude::{Supervisor, System};

const CALLERS: u64 = 64;
const KEYS_PER_CALLER: u64 = 16;
const ROUNDS: usize = 21;
const ROUND: Duration = Duration::from_millis(500);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter(u64);

#[treewarden::entity(name = "counters", key = u64)]
impl Counter {
    pub fn add(&mut self, amount: u64) -> u64 {
        self.0 += amount;
        self.0
    }
}

/// Returns the calls per second in one round.
async fn rate(counters: &Entities<Counter>) -> Result<f64, Failure> {
    let started = Instant::now();
    let mut callers = JoinSet::new();
    for caller in 0..CALLERS {
        let counters = counters.clone();
        callers.spawn(async move {
            let mut calls = 0;
            while started.elapsed() < ROUND {
                let key = caller * KEYS_PER_CALLER + calls % KEYS_PER_CALLER;
                counters.of(key).add(1).await?;
                calls += 1;
            }
            Ok::<u64, CallError>(calls)
        });
    }

    let calls: Result<u64, _> = callers.join_all().await.into_iter().sum();
    Ok(calls? as f64 / started.elapsed().as_secs_f64())
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let dir = tempfile::tempdir()?;
    let mut trees = Vec::new();
    let mut apps = Vec::new();
    for (name, has_history) in [("plain", false), ("history", true)] {
        let mut config = AppConfig::new(name).data_dir(dir.path().join(name));
        if let Some(url) = std::env::args().nth(1) {
            config = config.database_url(url);
        }
        let system = System::new(name);
        let mut app = App::open(&system, config).await?;
        let counters = app.entities_with(EntityOptions::new().command_history(has_history))?;
        trees.push(
            Supervisor::one_for_one(name)
                .child(app.child())
                .start(&system)
                .await?,
        );

        // This round creates the entities.
        rate(&counters).await?;
        apps.push(counters);
    }

    // The two take turns to go first, so that a drift of the machine affects both alike.
    let mut rates = [Vec::new(), Vec::new()];
    for round in 0..ROUNDS {
        for index in [round % 2, 1 - round % 2] {
            rates[index].push(rate(&apps[index]).await?);
        }
    }

    for (label, rates) in ["off", "on"].iter().zip(&mut rates) {
        rates.sort_by(f64::total_cmp);
        let [low, median, high] = [1, 2, 3].map(|quarter| rates[ROUNDS * quarter / 4]);
        println!("history {label:<3}: {median:.0} calls/s (quartiles {low:.0} and {high:.0})");
    }
    let [off, on] = rates.map(|rates| rates[ROUNDS / 2]);
    println!("ratio of the medians, on to off: {:.3}", on / off);

    for tree in trees {
        tree.shutdown().await;
    }
    Ok(())
}
