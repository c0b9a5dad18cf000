//! Without a crash, the state of each key and singleton counts its accepted tells, in order.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::oneshot;
use tokio::time::sleep;
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;
use treewarden_test_support::seeds::for_seeds;

use crate::simulation::cluster::{Kind, SECOND, Stop};
use crate::simulation::tallies::{Caller, Msg, SINGLETON, Tallies, Work};

const KEYS: [&str; 6] = [SINGLETON, "a", "b", "c", "d", "e"];
const HOSTS: usize = 3;

/// This machine runs no tallies, and never stops.
const CLIENT: usize = HOSTS;

/// The calls of one machine.
struct Calling {
    goes_on: Arc<AtomicBool>,
    ended: oneshot::Receiver<()>,
}

struct Deploy {
    tallies: Tallies,
    random: Random,
    callers: [Option<Calling>; HOSTS + 1],
}

impl Deploy {
    fn start(&mut self, machine: usize) {
        if machine == CLIENT {
            self.tallies.cluster.start(machine, Kind::Plain);
        } else {
            self.tallies.start(machine);
        }

        let goes_on = Arc::new(AtomicBool::new(true));
        let random = Random::new(self.random.next_u64());
        let caller = self.tallies.caller(machine);
        let calling = call_at_random(caller, machine, random, goes_on.clone());
        let ended = self.tallies.cluster.spawn(machine, calling);
        self.callers[machine] = Some(Calling { goes_on, ended });
    }

    fn stop_calling(&mut self, machine: usize) {
        let Calling { goes_on, ended } = self.callers[machine].take().unwrap();
        goes_on.store(false, Ordering::Relaxed);
        self.tallies.cluster.join(ended);
    }

    fn run_below(&mut self, seconds: u32) {
        let time = self.random.duration_below(seconds * SECOND);
        self.tallies.cluster.run_for(time);
    }

    /// Queues work for 200 seconds, on behalf of a sender of its own.
    fn send_backlog(&mut self, key: &'static str) {
        self.tallies.on(CLIENT, async move |caller| {
            for _ in 0..200 {
                assert!(caller.add(key, "backlog", Work::Sleep(SECOND)).await);
            }
        });
    }

    /// Makes a host fail its next starts. Those of a key end before its last attempt.
    fn fail_starts(&mut self, machine: usize) {
        let failures = KEYS.map(|key| ((machine, key.to_owned()), self.random.below(4) as u32));
        (self.tallies.journal.locked().failing_starts).extend(failures);
    }

    /// Restarts one host, or two whose stops overlap.
    fn restart(&mut self) {
        let first = self.random.below(HOSTS);
        let second = (first + 1 + self.random.below(HOSTS - 1)) % HOSTS;
        let machines = &[first, second][..=self.random.below(2)];
        let order = [Stop::TreeFirst, Stop::NodeFirst][self.random.below(2)];
        machines.iter().for_each(|one| self.stop_calling(*one));

        let mut stops = Vec::new();
        for machine in machines {
            stops.push(self.tallies.cluster.begin_stop(*machine, order));
            self.run_below(2);
        }
        for (machine, stopping) in machines.iter().zip(stops) {
            self.tallies.cluster.end_stop(*machine, stopping);
        }
        machines.iter().for_each(|one| self.start(*one));
        self.tallies.cluster.run_for(2 * SECOND);
    }
}

async fn call_at_random(
    caller: Caller,
    machine: usize,
    mut random: Random,
    goes_on: Arc<AtomicBool>,
) {
    let sender = format!("n{machine}");
    while goes_on.load(Ordering::Relaxed) {
        let [key, other] = [(); 2].map(|()| KEYS[random.below(KEYS.len())]);
        for _ in 0..=random.below(3) {
            let work = match random.below(4) {
                0 => Work::Sleep(random.duration_below(SECOND / 10)),
                1 => Work::Tell(other.to_owned()),
                _ => Work::None,
            };
            assert!(caller.add(key, &sender, work).await, "{key} refuses");
        }

        // An ask can wait behind a backlog, and its caller must outlive that.
        if machine == CLIENT && random.one_in(2) {
            let (tally, journal) = (caller.of(key), caller.journal.clone());
            let time = random.duration_below(SECOND / 2);
            treewarden_base::task::detach(async move {
                if let Err(error) = tally.ask(|reply| Msg::Defer(time, reply)).await {
                    let violation = format!("an ask to {key} has failed: {error:?}");
                    journal.locked().violations.push(violation);
                }
            });
        }
        sleep(random.duration_below(SECOND)).await;
    }
}

#[test]
fn state_counts_the_accepted_tells_in_order_through_deploys() {
    for_seeds(8, |seed| {
        let mut deploy = Deploy {
            tallies: Tallies::new(seed, HOSTS + 1),
            random: Random::new(seed),
            callers: Default::default(),
        };
        for machine in 0..=HOSTS {
            deploy.start(machine);
            deploy.run_below(1);
        }
        deploy.tallies.cluster.run_for(2 * SECOND);

        for _ in 0..2 {
            if deploy.random.one_in(2) {
                let key = KEYS[deploy.random.below(2)];
                deploy.send_backlog(key);
            }
            if deploy.random.one_in(2) {
                let machine = deploy.random.below(HOSTS);
                deploy.fail_starts(machine);
            }
            deploy.run_below(2);
            deploy.restart();
        }
        (0..=HOSTS).for_each(|machine| deploy.stop_calling(machine));
        deploy.tallies.assert_nothing_is_lost(CLIENT);
    });
}
