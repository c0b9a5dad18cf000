//! The session of a node: a lease under its name. Whoever has it can own ranges; whoever gets it from a dead node's name knows that nothing of that one is
//! allowed to act any more.
//!
//! It is renewed more often than [others](treewarden_leases::hold()), and given up later: it has to outlive the time in which a replicated store has no
//! leader, and is to be short all the same, because what a dead node had is free only when it's over.
//!
//! | after the last request that succeeded was sent | what |
//! |---|---|
//! | an eighth of the ttl | it is renewed, again and again until that succeeds |
//! | seven eighths | the session is over for the node: it closes what it has, and has the rest of the time for that |
//! | 98 % | it can be over for others, by a clock that is 2 % slower; entities receive no more messages, and their replies are withheld |
//!
//! | file | subject |
//! |---|---|
//! | `machine` | when to ask, and when it is over; pure |
//! | `expiry` | the deadline that entities check |
//! | `mod` | asks, and tells who this node is |

mod expiry;
pub(crate) mod machine;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::clock::Clock;
use treewarden_base::lease::{Lease, Token};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;

pub(crate) use self::expiry::Expiry;
use self::machine::{Change, Machine, Next};
use crate::table::Owner;

/// A node may get another boot while it runs; it's looked for that at least so often.
const LOOK_AT_LEAST: Duration = Duration::from_millis(250);

/// A session that this node has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Session {
    pub(crate) owner: Owner,
    /// How its lease is called, and whose it is.
    lease: (String, String),
}

/// Under which name a node has its session.
pub(crate) fn lease_name(space: &str, node: &str) -> String {
    format!("sharding/{space}/node/{node}")
}

impl Session {
    /// Ends it in order, so that others need not wait: after all that it had is closed.
    pub(crate) async fn release(self, leases: &dyn Lease, within: Duration) {
        let (name, owner) = &self.lease;
        let released = timeout(
            within,
            leases.release(name, owner, Token(self.owner.session)),
        );
        match released.await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::debug!(%error, "the session of this node ends by itself"),
            Err(_) => tracing::debug!("the session of this node ends by itself"),
        }
    }
}

/// Has a session whenever that is possible, and shows it. When one is over, `emptied` has to resolve before the next one begins: nothing that was opened
/// under the old one may be left.
pub(crate) async fn keep<F: Future<Output = ()>>(
    (node, leases, space): (&Node, &Arc<dyn Lease>, &str),
    ttl: Duration,
    shown: &watch::Sender<Option<Session>>,
    latest: &Mutex<Arc<Expiry>>,
    emptied: impl Fn(Instant) -> F,
) {
    let clock = Clock::start();
    let mut number = 0_u64;
    loop {
        number += 1;
        let id = node.id();
        let name = lease_name(space, id.name.as_str());
        // Whoever asks again is somebody else: what ran before may still do so.
        let owner = format!("{id}/{number}");
        let mut machine = Machine::new(ttl);
        let mut expiry: Option<Arc<Expiry>> = None;
        loop {
            let mut change = match machine.next(clock.now()) {
                Next::Ask(within) => {
                    let asked = timeout(within, leases.acquire(&name, &owner, ttl)).await;
                    let answer = asked.ok();
                    if let Some(Err(error)) = &answer {
                        tracing::debug!(lease = name, %error, "asked for the session of this node");
                    }
                    machine.answered(clock.now(), answer)
                }
                Next::Sleep(time) => {
                    sleep(time.min(LOOK_AT_LEAST)).await;
                    machine.look(clock.now())
                }
            };
            let left = || machine.lapses_at().saturating_sub(clock.now());
            if expiry.as_ref().is_some_and(|expiry| !expiry.renew(left)) {
                change = Change::Ended;
            }
            match change {
                Change::None => {}
                Change::Began(token) => {
                    let session = Session {
                        owner: Owner {
                            node: id.clone(),
                            session: token.0,
                        },
                        lease: (name.clone(), owner.clone()),
                    };
                    tracing::info!(space, session = token.0, "this node can own ranges");
                    *latest.locked() = expiry.insert(Arc::new(Expiry::new(left))).clone();
                    shown.send_replace(Some(session));
                }
                Change::Ended => {
                    tracing::warn!(
                        space,
                        "the session of this node is over: it closes all that it has, and asks for another one"
                    );
                    break;
                }
            }
            if node.id() != id {
                if shown.borrow().is_some() {
                    tracing::warn!(
                        space,
                        "this node was declared down and has come back as another one: it closes all that it has"
                    );
                }
                break;
            }
        }
        let left = machine.lapses_at().saturating_sub(clock.now());
        shown.send_replace(None);
        emptied(Instant::now() + left).await;
    }
}
