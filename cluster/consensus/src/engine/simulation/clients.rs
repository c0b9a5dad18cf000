//! The clients of the simulation: lease holders, and writers and readers of a few keys.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::AsyncRuntime;
use treewarden_base::sync::MutexExt;

use super::exclusive::Holding;
use super::linearizable::{Action, Operation, Seen};
use super::runtime::SimRuntime;
use super::world::{NoAnswer, World};
use crate::engine::{Answer, Refusal, Request, Timing, VoterId};
use crate::state::{Expected, State};

const OWNERS: usize = 4;
const WRITERS: usize = 5;
const LEASES: [&str; 3] = ["a", "b", "c"];
/// The number of seconds for which a key is used, so that its history stays short.
const KEY_LASTS: u64 = 4;

/// The operations that the clients have observed.
#[derive(Debug, Default)]
pub(super) struct History {
    pub(super) leases: Vec<Holding>,
    pub(super) keys: BTreeMap<String, Vec<Operation>>,
}

/// The running clients.
pub(super) struct Clients {
    history: Arc<Mutex<History>>,
    tasks: Vec<<SimRuntime as AsyncRuntime>::JoinHandle<()>>,
}

impl Clients {
    pub(super) async fn end(self) -> History {
        for task in self.tasks {
            task.await.expect("no client panics");
        }
        std::mem::take(&mut *self.history.locked())
    }
}

pub(super) fn start(world: &World) -> Clients {
    let history: Arc<Mutex<History>> = Arc::default();
    let owners = (0..OWNERS).map(|number| {
        let client = Client::new(world, number);
        SimRuntime::spawn(client.own(history.clone()))
    });
    let writers = (OWNERS..OWNERS + WRITERS).map(|number| {
        let client = Client::new(world, number);
        SimRuntime::spawn(client.write(history.clone()))
    });
    let rivals = LEASES
        .into_iter()
        .zip(OWNERS + WRITERS..)
        .map(|(name, number)| {
            SimRuntime::spawn(Client::new(world, number).contend(name, history.clone()))
        });
    let tasks = owners.chain(writers).chain(rivals).collect();
    Clients { history, tasks }
}

struct Client {
    world: World,
    number: usize,
    /// The rate of its clock.
    rate: f64,
    /// The voter that it sends requests to.
    voter: u64,
}

impl Client {
    fn new(world: &World, number: usize) -> Self {
        Self {
            rate: world.clock_rate(),
            world: world.clone(),
            number,
            voter: 1,
        }
    }

    async fn pause(&self, most: Duration) {
        let pause = self.world.lock().random.duration_below(most);
        SimRuntime::sleep(pause).await;
    }

    /// Switches to another voter if the last one was not the leader.
    fn learn<T>(&mut self, answer: &Result<T, NoAnswer>) {
        self.voter = match answer {
            Ok(_) | Err(NoAnswer::Refused(Refusal::Held { .. } | Refusal::Changed { .. })) => {
                return;
            }
            Err(NoAnswer::Refused(Refusal::NotLeader {
                leader: Some(VoterId(leader)),
            })) => *leader,
            Err(_) => {
                let mut inner = self.world.lock();
                let count = inner.voters.len();
                let place = inner.random.below(count);
                *inner.voters.keys().nth(place).expect("below their number")
            }
        };
    }

    async fn propose(&mut self, request: Request) -> Result<Answer, NoAnswer> {
        let ask = self.world.ask(
            self.voter,
            |core| async move { core.propose(request).await },
        );
        let answer = ask.await;
        self.learn(&answer);
        answer
    }

    /// Acquires and renews leases. Each is then released, left to expire, or forgotten in a crash.
    ///
    /// `history` receives each period in which this client believes that it holds a lease. The
    /// periods of different fencing tokens must not overlap.
    async fn own(mut self, history: Arc<Mutex<History>>) {
        let timing = Timing::default();

        // The number of the life is part of the owner's name, so each life is another owner.
        let mut life = 0;
        while !self.world.is_over() {
            let owner = format!("{}/{life}", self.number);
            let (name, ttl) = {
                let random = &mut self.world.lock().random;
                let name = LEASES[random.below(LEASES.len())].to_owned();
                (
                    name,
                    Duration::from_millis([400, 3_000, 8_000][random.below(3)]),
                )
            };

            let renewals = self.world.lock().random.up_to(8);
            let mut holding: Option<Holding> = None;
            for _ in 0..=renewals {
                let sent = self.world.now();
                let request = Request::Acquire {
                    name: name.clone(),
                    owner: owner.clone(),
                    ttl,
                };
                let answer = self.propose(request).await;
                if answer.is_ok() && self.world.lock().random.one_in(5) {
                    // The client's process pauses before it reads the response.
                    self.pause(ttl).await;
                }

                let now = self.world.now();
                if let Ok(Answer::Granted { token }) = answer {
                    // The client measures the TTL on its own clock.
                    let until = sent + timing.holder_ttl(ttl).div_f64(self.rate);
                    if holding.as_ref().is_some_and(|last| last.token != token) {
                        history.locked().leases.extend(holding.take());
                    }

                    // A grant with the same token extends the period. Any other grant starts a new
                    // period, unless it arrives after its TTL.
                    match &mut holding {
                        Some(holding) => holding.until = holding.until.max(until),
                        None if until > now => {
                            self.world
                                .print(format_args!("{owner} has {name} with {token}"));
                            holding = Some(Holding {
                                name: name.clone(),
                                owner: owner.clone(),
                                token,
                                from: now,
                                until,
                            });
                        }
                        None => {}
                    }
                }

                // A client without the lease either keeps trying or gives up on it.
                if holding.is_none() && self.world.lock().random.one_in(2) {
                    break;
                }
                self.pause(ttl / 2).await;
            }

            let (releases, restarts) = {
                let random = &mut self.world.lock().random;
                (random.one_in(2), random.one_in(2))
            };
            if let Some(mut holding) = holding {
                let token = holding.token;
                if releases {
                    // The client stops its work before it releases the lease.
                    holding.until = holding.until.min(self.world.now());
                }
                history.locked().leases.push(holding);
                if releases {
                    let request = Request::Release { name, owner, token };
                    // If the release is lost, the lease expires.
                    let _ = self.propose(request).await;
                    life += 1;
                }
            }

            // A restarted client is a new owner, which cannot renew the lease of the old one.
            if restarts {
                life += 1;
            }
            self.pause(Duration::from_millis(500)).await;
        }
    }

    /// Acquires a lease as soon as it is free, and releases it at once. A lease that expires early
    /// is only detected if another client requests it at that moment.
    async fn contend(mut self, name: &str, history: Arc<Mutex<History>>) {
        let ttl = Duration::from_millis(400);
        for life in 0.. {
            self.pause(2 * ttl).await;
            if self.world.is_over() {
                return;
            }

            let name = name.to_owned();
            let owner = format!("{}/{life}", self.number);
            let request = Request::Acquire {
                name: name.clone(),
                owner: owner.clone(),
                ttl,
            };
            let until = self.world.now() + Timing::default().holder_ttl(ttl).div_f64(self.rate);
            let Ok(Answer::Granted { token }) = self.propose(request).await else {
                continue;
            };

            // A grant that arrives after its TTL gives the client no right to act.
            let now = self.world.now();
            if now < until {
                history.locked().leases.push(Holding {
                    name: name.clone(),
                    owner: owner.clone(),
                    token,
                    from: now,
                    // The client stops its work at once, because it releases the lease next.
                    until: now,
                });
            }

            // If the release is lost, the lease expires.
            let _ = self.propose(Request::Release { name, owner, token }).await;
        }
    }

    /// Writes unique values, and reads keys.
    async fn write(mut self, history: Arc<Mutex<History>>) {
        // Each client has its own range of values, because the check of linearizability identifies
        // a put by its value.
        let mut value = self.number as u64 * 1_000_000;
        let mut last_seen: Option<(String, u64)> = None;
        while !self.world.is_over() {
            let turn = self.world.now().as_secs() / KEY_LASTS;
            let (key, choice) = {
                let random = &mut self.world.lock().random;
                (format!("{turn}/{}", random.below(2)), random.below(10))
            };

            // `choice` selects both the operation and its precondition. Puts get all three kinds of
            // precondition, and deletions get none.
            let expected = match &last_seen {
                Some((seen, revision)) if *seen == key && choice % 2 == 0 => {
                    Expected::Revision(*revision)
                }
                _ if choice == 1 => Expected::Absent,
                _ => Expected::Any,
            };

            value += 1;
            let invoked = self.world.now();
            let (action, seen) = match choice {
                0..5 => {
                    let request = Request::Put {
                        key: key.clone(),
                        value: value.to_le_bytes().into(),
                        expected,
                    };
                    let seen = written(self.propose(request).await);
                    (Action::Put { value, expected }, seen)
                }
                5 => {
                    let request = Request::Delete {
                        key: key.clone(),
                        expected,
                    };
                    let seen = written(self.propose(request).await);
                    (Action::Delete { expected }, seen)
                }
                _ => (Action::Read, self.read(&key).await),
            };

            // An operation that certainly had no effect is left out of the history.
            if let Some(seen) = seen {
                if let Seen::Value(Some((_, revision))) | Seen::Written(revision) = seen {
                    last_seen = Some((key.clone(), revision));
                }
                let operation = Operation {
                    client: self.number,
                    invoked,
                    // Without a response, the operation may take effect at any later time.
                    returned: (seen != Seen::Nothing).then(|| self.world.now()),
                    action,
                    seen,
                };
                history
                    .locked()
                    .keys
                    .entry(key)
                    .or_default()
                    .push(operation);
            }

            self.pause(Duration::from_millis(400)).await;
        }
    }

    async fn read(&mut self, key: &str) -> Option<Seen> {
        let key = key.to_owned();
        let ask = self.world.ask(self.voter, |core| async move {
            let look = |state: &State| {
                let item = state.get(&key)?;
                let value = item.value[..].try_into().expect("8 bytes");
                Some((u64::from_le_bytes(value), item.revision))
            };
            core.read(look).await
        });
        let answer = ask.await;
        self.learn(&answer);
        answer.ok().map(Seen::Value)
    }
}

/// Returns what a client knows after a change, or `None` if it certainly had no effect.
fn written(answer: Result<Answer, NoAnswer>) -> Option<Seen> {
    match answer {
        Ok(Answer::Written { revision }) => Some(Seen::Written(revision)),
        Ok(other) => panic!("{other:?} is no answer to a change"),
        Err(NoAnswer::Refused(Refusal::Changed { revision })) => Some(Seen::Changed(revision)),
        Err(NoAnswer::Refused(Refusal::Unknown { .. }) | NoAnswer::Silence) => Some(Seen::Nothing),
        Err(NoAnswer::Refused(_) | NoAnswer::Down) => None,
    }
}

impl History {
    pub(super) fn granted(&self) -> u64 {
        self.leases.len() as u64
    }

    pub(super) fn written(&self) -> u64 {
        let operations = self.keys.values().flatten();
        operations
            .filter(|operation| matches!(operation.seen, Seen::Written(_)))
            .count() as u64
    }
}

impl fmt::Display for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for holding in &self.leases {
            writeln!(f, "{holding}")?;
        }
        for (key, operations) in &self.keys {
            writeln!(f, "{key}")?;
            for operation in operations {
                writeln!(f, "  {operation}")?;
            }
        }
        Ok(())
    }
}
