//! [`Claim`]: the lease of an exclusive singleton, from the first request until the work has stopped.
//!
//! | the machine says | nothing is held | a lease is asked for | it is held |
//! |---|---|---|---|
//! | begin | it is asked for; the work begins with it | | |
//! | stop | | nobody is told | the work stops; then it is released |
//!
//! When it ends by itself, the machine is told, and says stop. A member that is not the oldest asks [once in a while](super::reserve), too, and stands in for
//! the oldest if it gets the lease.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use treewarden_base::lease::Token;
use treewarden_leases::hold::{Held, hold};

use super::election::ActiveWork;
use super::machine::Machine;
use super::options::Right;
use super::reserve::Reserve;
use crate::agent::AgentHandle;
use crate::membership::NodeId;

/// How often a member looks whether enough others answer, before it asks out of turn.
const LOOKS: u32 = 6;

/// The lease of one election.
#[derive(Debug)]
pub(super) struct Claim {
    right: Right,
    name: String,
    /// Which election of this process it is, and how often it has asked: whoever asks again is somebody else, because what ran before may still do so.
    number: u64,
    asked: u64,
    reserve: Reserve,
    state: State,
}

#[derive(Debug)]
enum State {
    Free,
    /// In a task, because it goes on while nobody looks. Who asks once may get nothing.
    Asks(JoinSet<Option<Held>>),
    /// It has just been granted, and the work has not begun.
    Granted(Held),
    Works(Held),
    /// It is over, and the work has been told to stop.
    Stops(Held),
}

impl Claim {
    pub(super) fn new(
        right: Right,
        reserve: Reserve,
        (cluster, singleton): (&str, &str),
        number: u64,
    ) -> Self {
        let name = right.name.clone();
        Self {
            name: name.unwrap_or_else(|| format!("singleton/{cluster}/{singleton}")),
            right,
            number,
            asked: 0,
            reserve,
            state: State::Free,
        }
    }

    /// It is this member's turn: the lease is asked for until it is there.
    pub(super) fn ask(&mut self, me: &NodeId) {
        let before = std::mem::replace(&mut self.state, State::Free);
        if let State::Granted(_) = before {
            self.state = before;
            return;
        }
        let (lease, name, owner) = (self.right.lease.clone(), self.name.clone(), self.owner(me));
        let ttl = self.right.ttl;
        let mut asking = JoinSet::new();
        asking.spawn(async move {
            // It asked out of turn just now, and may have got it.
            if let State::Asks(mut tried) = before
                && let Some(Ok(Some(held))) = tried.join_next().await
            {
                return Some(held);
            }
            Some(hold(lease, name, owner, ttl).await)
        });
        self.state = State::Asks(asking);
    }

    /// It is another one's turn, which may not be able to ask: if that has lasted for long enough, the lease is asked for, once.
    pub(super) fn ask_out_of_turn(
        &mut self,
        now: Duration,
        elders: Option<usize>,
        agent: &AgentHandle,
        contact: Duration,
    ) {
        let is_free = matches!(self.state, State::Free);
        if !self.reserve.observe(now, elders.filter(|_| is_free)) {
            return;
        }
        let (lease, name) = (self.right.lease.clone(), self.name.clone());
        let (owner, ttl, agent) = (self.owner(&agent.id()), self.right.ttl, agent.clone());
        let mut asking = JoinSet::new();
        asking.spawn(async move {
            // Whoever was cut off leaves it to the others.
            let mut looks = 0..LOOKS;
            while !agent.is_in_touch(contact).await {
                looks.next()?;
                sleep(contact / LOOKS).await;
            }
            let asked = timeout(ttl / 2, lease.acquire(&name, &owner, ttl)).await;
            asked.ok()?.ok()?;
            tracing::info!(
                lease = name,
                "the oldest member is not running this singleton, so this node stands in"
            );
            Some(hold(lease, name, owner, ttl).await)
        });
        self.state = State::Asks(asking);
    }

    fn owner(&mut self, me: &NodeId) -> String {
        self.asked += 1;
        format!("{me}/{}.{}", self.number, self.asked)
    }

    /// When to look again whether to ask out of turn.
    pub(super) fn poll_timeout(&self) -> Option<Duration> {
        self.reserve.poll_timeout()
    }

    /// Resolves when there is something new: the lease was granted, or is over. Cancel safe.
    pub(super) async fn changed(&mut self) {
        match &mut self.state {
            State::Free => pending().await,
            State::Asks(asking) => match asking.join_next().await {
                Some(Ok(Some(held))) => self.state = State::Granted(held),
                Some(Ok(None)) => self.state = State::Free,
                // The provider has panicked, or the runtime ends.
                Some(Err(error)) => {
                    tracing::error!(lease = self.name, %error, "the lease provider failed; this node will not request the lease again");
                    self.state = State::Asks(JoinSet::new());
                }
                None => pending().await,
            },
            State::Granted(_) => {}
            State::Works(held) => drop(held.ended().await),
            State::Stops(_) => pending().await,
        }
    }

    /// The token, once, when the work is to begin.
    pub(super) fn begin(
        &mut self,
        machine: &mut Machine,
        me: &NodeId,
        active_work: &Arc<ActiveWork>,
    ) -> Option<Token> {
        let held = match std::mem::replace(&mut self.state, State::Free) {
            State::Granted(held) => held,
            other => {
                self.state = other;
                return None;
            }
        };
        match (machine.is_working(), held.is_held()) {
            (true, true) => {}
            (true, false) => {
                // Nobody looked for so long.
                drop(held);
                self.ask(me);
                return None;
            }
            (false, true) if machine.is_free() => machine.stand_in(),
            (false, _) => {
                self.state = State::Granted(held);
                self.release(active_work);
                return None;
            }
        }
        let token = held.token();
        self.state = State::Works(held);
        Some(token)
    }

    /// Whether somebody was told to begin, and has not said yet that the work has stopped.
    pub(super) fn works(&self) -> bool {
        matches!(self.state, State::Works(_) | State::Stops(_))
    }

    /// Whether the work has to stop because the lease is over. True once.
    pub(super) fn ends(&mut self) -> bool {
        match std::mem::replace(&mut self.state, State::Free) {
            State::Works(held) if !held.is_held() => {
                self.state = State::Stops(held);
                true
            }
            other => {
                self.state = other;
                false
            }
        }
    }

    /// Resolves when the lease can be somebody else's.
    pub(super) async fn lapsed(&self) {
        match &self.state {
            State::Works(held) | State::Stops(held) => held.lapsed().await,
            _ => pending().await,
        }
    }

    /// The work has ended, or never began. Gives the lease back, which counts as work that a leave waits for.
    pub(super) fn release(&mut self, active_work: &Arc<ActiveWork>) {
        let held = match std::mem::replace(&mut self.state, State::Free) {
            State::Free => None,
            State::Asks(mut asking) => asking.try_join_next().and_then(Result::ok).flatten(),
            State::Granted(held) | State::Works(held) | State::Stops(held) => Some(held),
        };
        let Some(held) = held else {
            return;
        };
        let (active_work, number) = (active_work.clone(), u64::MAX - self.number);
        active_work.set(number, true);
        // In a task of its own, because it must not be lost with a future that is dropped. Whether it succeeded is in the log.
        tokio::spawn(async move {
            let _ = held.release().await;
            active_work.set(number, false);
        });
    }
}
