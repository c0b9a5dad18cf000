//! Random requests, whose results must match those of [`Memory`].

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::future::try_join_all;
use treewarden_base::lease::Token;
use treewarden_base::random::Random;

use super::subject::{Asker, Bench, Grant, TooSlow};
use super::{Case, cases};
use crate::memory::Memory;

pub(super) const CASES: &[Case] = cases![
    "a random script has the outcomes that it has in memory" => scripted,
];

const SEEDS: u64 = 2;
const STEPS: usize = 30;
/// The maximum number of expiries per script. Each takes a TTL, in real time with a real server.
const ENDS_MAX: usize = 2;
const OWNERS: [&str; 3] = ["a", "b", "c"];
const LEASES: [&str; 2] = ["x", "y"];

/// The outcome of a request, without the token, which differs between providers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Answer {
    Taken,
    Kept,
    Held,
}

/// One provider that follows the script.
struct Side<'b> {
    bench: &'b Bench<'b>,
    askers: Vec<Asker>,
    /// The highest token of each lease.
    highest: HashMap<usize, Token>,
    last: HashMap<usize, (usize, Grant)>,
}

async fn scripted(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let runs = (0..SEEDS).map(|seed| run(bench, seed));
    if bench.subject.is_clock_moved() {
        for run in runs {
            run.await?;
        }
        Ok(())
    } else {
        try_join_all(runs).await.map(drop)
    }
}

/// Sends one random sequence of requests to both the model and the provider under test. About a
/// tenth of the steps lets all leases expire, a fifth releases a lease, and the rest acquire one.
async fn run(bench: &Bench<'_>, seed: u64) -> Result<(), TooSlow> {
    let mut random = Random::new(seed);

    // The in-memory provider is the model: both sides get the same requests, and must agree.
    let memory = Memory::new();
    let in_memory = |owner: &&str| Asker {
        client: Arc::new(memory.clone()),
        owner: (*owner).to_owned(),
    };
    let mut expected = Side::new(bench, OWNERS.iter().map(in_memory).collect());
    let asker = |owner: &&str| bench.asker(owner);
    let mut tested = Side::new(bench, OWNERS.iter().map(asker).collect());
    let names: Vec<String> = LEASES
        .iter()
        .map(|lease| bench.name(&format!("{seed} {lease}")))
        .collect();

    // Expiries are limited, because each one has to wait for a TTL.
    let mut expiries_left = ENDS_MAX;
    for step in 0..STEPS {
        let owner = random.next_u64() as usize % OWNERS.len();
        let lease = random.next_u64() as usize % LEASES.len();
        let name = &names[lease];

        match random.next_u64() % 10 {
            0 if expiries_left > 0 => {
                expiries_left -= 1;
                // Waiting owners keep polling, because some providers count the TTL from a poll.
                for (lease, name) in names.iter().enumerate() {
                    if let Some(&(holder, _)) = expected.last.get(&lease) {
                        for waiting in (0..OWNERS.len()).filter(|&owner| owner != holder) {
                            expected.acquire(waiting, lease, name).await?;
                            tested.acquire(waiting, lease, name).await?;
                        }
                    }
                }
                bench.run_out().await;

                // `last` has the holder and the latest grant of each lease. If an expired grant
                // stayed there, `acquire` would report that the test is too slow.
                expected.last.clear();
                tested.last.clear();
            }

            1..=2 => {
                // The owner need not be the holder, in which case the release must have no effect.
                expected.release(owner, lease, name).await;
                tested.release(owner, lease, name).await;
            }

            _ => {
                let wanted = expected.acquire(owner, lease, name).await?;
                let answer = tested.acquire(owner, lease, name).await?;
                assert_eq!(
                    answer, wanted,
                    "seed {seed}, step {step}: {} asks for {}",
                    OWNERS[owner], LEASES[lease]
                );
            }
        }
    }
    Ok(())
}

impl<'b> Side<'b> {
    fn new(bench: &'b Bench<'b>, askers: Vec<Asker>) -> Self {
        Self {
            bench,
            askers,
            highest: HashMap::new(),
            last: HashMap::new(),
        }
    }

    async fn acquire(&mut self, owner: usize, lease: usize, name: &str) -> Result<Answer, TooSlow> {
        let bench = self.bench;
        let granted = bench.ask(&self.askers[owner], name, bench.ttl).await;
        if let Some((_, last)) = self.last.get(&lease) {
            bench.is_in_time(*last)?;
        }
        let Some(grant) = granted else {
            return Ok(Answer::Held);
        };
        self.last.insert(lease, (owner, grant));
        let highest = self.highest.entry(lease).or_default();
        assert!(grant.token >= *highest, "a token has fallen");
        if std::mem::replace(highest, grant.token) == grant.token {
            Ok(Answer::Kept)
        } else {
            Ok(Answer::Taken)
        }
    }

    async fn release(&mut self, owner: usize, lease: usize, name: &str) {
        let token = self.highest.get(&lease).copied().unwrap_or_default();
        self.bench.release(&self.askers[owner], name, token).await;
        if self
            .last
            .get(&lease)
            .is_some_and(|(last, _)| *last == owner)
        {
            self.last.remove(&lease);
        }
    }
}
