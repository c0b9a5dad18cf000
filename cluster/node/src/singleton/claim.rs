//! [`Claim`], which manages the lease of an exclusive singleton from the first request until the
//! work has stopped.
//!
//! On `Begin` from the state machine, the lease is requested, and the work starts once it is
//! granted. On `Stop`, a pending request is cancelled without notifying the application. If the
//! lease is held, the work stops first, and the lease is then released.
//!
//! If the lease is lost, the state machine is notified and commands a stop. A member that is not
//! the oldest also requests the lease [occasionally](super::reserve), and stands in for the oldest
//! if it is granted.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use treewarden_base::lease::{Lease, LeaseError, Token};
use treewarden_base::task;
use treewarden_leases::hold::{Held, hold};

use super::config::Right;
use super::elections::ActiveWork;
use super::machine::Machine;
use super::reserve::Reserve;
use crate::agent::AgentHandle;
use crate::membership::NodeId;

/// How often a member retries the quorum check before it gives up a request out of turn.
const LOOKS: u32 = 6;

/// The delay before the next request to a provider that has panicked.
const PAUSE_AFTER_PANIC: Duration = Duration::from_secs(1);

/// The lease of one election.
#[derive(Debug)]
pub(super) struct Claim {
    right: Right,
    name: String,
    /// The number of this election in the process. Together with `asked`, the count of requests, it
    /// makes each request a distinct owner, because earlier work may still be running.
    number: u64,
    asked: u64,
    reserve: Reserve,
    state: State,
}

#[derive(Debug)]
enum State {
    Free,
    /// A request is in flight. It runs in a task, so that it continues while the election is not
    /// polled. A request out of turn may end without the lease.
    Asks(JoinSet<Option<Held>>),
    /// The lease was granted, and the work has not started.
    Granted(Held),
    Works(Held),
    /// The lease is ending, and the work has been told to stop.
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

    /// Requests the lease until it is granted, because it is this member's turn.
    pub(super) fn ask(&mut self, me: &NodeId) {
        let before = std::mem::replace(&mut self.state, State::Free);
        if let State::Granted(_) = before {
            self.state = before;
            return;
        }
        let lease = self.right.lease.clone();
        let name = self.name.clone();
        let owner = self.owner(me);
        let ttl = self.right.ttl;
        let mut asking = JoinSet::new();
        asking.spawn(task::erased(async move {
            // An earlier request out of turn may have acquired the lease.
            if let State::Asks(mut tried) = before
                && let Some(Ok(Some(held))) = tried.join_next().await
            {
                return Some(held);
            }
            Some(hold(lease, name, owner, ttl).await)
        }));
        self.state = State::Asks(asking);
    }

    /// Requests the lease once if it has been another member's turn for long enough, because that
    /// member may be unable to reach the provider.
    ///
    /// `elders` is the number of older candidates that are not down, or `None` if this member
    /// cannot run the singleton. `contact` is the period in which a majority must have responded.
    pub(super) fn ask_out_of_turn(
        &mut self,
        now: Duration,
        elders: Option<usize>,
        agent: &AgentHandle,
        contact: Duration,
    ) {
        // While a request is in flight or the lease is held, `None` resets the timer.
        let is_free = matches!(self.state, State::Free);
        if !self.reserve.observe(now, elders.filter(|_| is_free)) {
            return;
        }

        let lease = self.right.lease.clone();
        let name = self.name.clone();
        let owner = self.owner(&agent.id());
        let ttl = self.right.ttl;
        let agent = agent.clone();
        let mut asking = JoinSet::new();
        asking.spawn(task::erased(async move {
            // A member that is cut off from the majority must not stand in.
            let mut retries = 0..LOOKS;
            while !agent.is_in_touch(contact).await {
                retries.next()?;
                sleep(contact / LOOKS).await;
            }

            // A refusal is not retried, because an older member normally has the lease. A request
            // without a response may have had to connect first, and may have acquired the lease.
            let mut acquired = request(&*lease, &name, &owner, ttl).await;
            if let Err(LeaseError::Unknown { .. }) = acquired {
                acquired = request(&*lease, &name, &owner, ttl).await;
            }
            if let Err(error) = acquired {
                if error != LeaseError::Held {
                    tracing::info!(
                        lease = name,
                        %error,
                        "a lease request failed, so this node cannot stand in for the oldest member now"
                    );
                }
                return None;
            }

            tracing::info!(
                lease = name,
                "the oldest member is not running this singleton, so this node stands in"
            );

            // `hold` acquires the lease again for the same owner, and then keeps renewing it.
            Some(hold(lease, name, owner, ttl).await)
        }));
        self.state = State::Asks(asking);
    }

    fn owner(&mut self, me: &NodeId) -> String {
        self.asked += 1;
        format!("{me}/{}.{}", self.number, self.asked)
    }

    /// Returns when to check again for a request out of turn.
    pub(super) fn poll_timeout(&self) -> Option<Duration> {
        self.reserve.poll_timeout()
    }

    /// Resolves when the lease is granted or ends, or a request has finished. Cancel safe.
    pub(super) async fn changed(&mut self) {
        match &mut self.state {
            State::Free => pending().await,
            State::Asks(asking) => match asking.join_next().await {
                Some(Ok(Some(held))) => self.state = State::Granted(held),
                Some(Ok(None)) => self.state = State::Free,
                Some(Err(error)) if error.is_panic() => {
                    tracing::error!(lease = self.name, %error, "the lease provider panicked; this node will request the lease again");
                    asking.spawn(task::erased(async {
                        sleep(PAUSE_AFTER_PANIC).await;
                        None
                    }));
                }
                // The runtime is shutting down.
                Some(Err(_)) | None => pending().await,
            },
            State::Granted(_) => {}
            State::Works(held) => drop(held.ended().await),
            State::Stops(_) => pending().await,
        }
    }

    /// Returns the fencing token once, when the work should start. `could_work` is whether this
    /// member may still stand in for an older one.
    pub(super) fn begin(
        &mut self,
        machine: &mut Machine,
        me: &NodeId,
        could_work: bool,
        active_work: &Arc<ActiveWork>,
    ) -> Option<Token> {
        let held = match std::mem::replace(&mut self.state, State::Free) {
            State::Granted(held) => held,
            // It is this member's turn, and its request has ended in a panic.
            State::Free if machine.is_working() => {
                self.ask(me);
                return None;
            }
            other => {
                self.state = other;
                return None;
            }
        };

        // The election may have changed while the request was in flight.
        match (machine.is_working(), held.is_held()) {
            // It is this member's turn.
            (true, true) => {}
            (true, false) => {
                // The lease ended before the election was polled, so request it again.
                drop(held);
                self.ask(me);
                return None;
            }
            // A request out of turn was granted, so this member stands in for an older one.
            (false, true) if could_work => machine.stand_in(),
            // This member is not allowed to work, or the lease of a request out of turn has already
            // ended. The lease is put back because `release` takes it from the state.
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

    /// Returns whether the application was told to start, and has not yet reported a stop.
    pub(super) fn works(&self) -> bool {
        matches!(self.state, State::Works(_) | State::Stops(_))
    }

    /// Returns `true` once, when the work must stop because the lease is ending.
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

    /// Resolves when the work must stop because the lease is ending.
    pub(super) async fn ended(&self) {
        match &self.state {
            State::Works(held) | State::Stops(held) => drop(held.ended().await),
            _ => pending().await,
        }
    }

    /// Resolves when the lease may have been granted to another owner.
    pub(super) async fn lapsed(&self) {
        match &self.state {
            State::Works(held) | State::Stops(held) => held.lapsed().await,
            _ => pending().await,
        }
    }

    /// Releases the lease, after the work has stopped or if it never started. A leave waits for the
    /// release.
    pub(super) fn release(&mut self, active_work: &Arc<ActiveWork>) {
        let held = match std::mem::replace(&mut self.state, State::Free) {
            State::Free => None,
            State::Asks(mut asking) => asking.try_join_next().and_then(Result::ok).flatten(),
            State::Granted(held) | State::Works(held) | State::Stops(held) => Some(held),
        };
        let Some(held) = held else {
            return;
        };
        let active_work = active_work.clone();
        let number = u64::MAX - self.number;
        active_work.set(number, true);
        // A separate task completes the release even if the caller is cancelled. A failure is
        // logged.
        task::detach(async move {
            let _ = held.release().await;
            active_work.set(number, false);
        });
    }
}

/// Sends one request for a lease, and waits for half of its TTL.
async fn request(
    lease: &dyn Lease,
    name: &str,
    owner: &str,
    ttl: Duration,
) -> Result<Token, LeaseError> {
    let limit = ttl / 2;
    let response = timeout(limit, lease.acquire(name, owner, ttl)).await;
    response.unwrap_or_else(|_| {
        let why = format!("no response within {limit:?}");
        Err(LeaseError::Unknown { why })
    })
}
