//! Sends a call to a voter that can serve it. This is the driver of [`Search`]. It has no task, and
//! remembers only which voters responded last.

use std::sync::Mutex;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::env::{HashMap, HashSet};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{NodeId, State};
use treewarden_cluster::remote::{RemoteAskError, RemoteRef};

use super::error::{ConsensusError, Unserved};
use super::handle::Consensus;
use super::message::{Call, Message, NotServed, Served, TARGET};
use super::search::{Rejection, Search, Step};
use crate::engine::Request;
use crate::state::{KEY_MAX, Limit};

/// How long an idempotent call waits for one voter before it tries another.
const ATTEMPT_MAX: Duration = Duration::from_secs(2);
/// The timeout of the probe that precedes a call to a voter whose last call got no response.
const GREET_MAX: Duration = Duration::from_millis(200);

/// Longer timeouts are cut to this, so that a deadline cannot overflow.
const TIMEOUT_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// How long a leader must be unreachable before calls go through a follower. Followers stop naming
/// a dead leader sooner, so relaying does not delay a failover.
const RELAY_AFTER: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(crate) struct Client {
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    /// The voter that served the last call.
    leader: Option<String>,
    voters: HashMap<String, RemoteRef<Message>>,
    /// The voters whose last call got no response.
    suspects: HashSet<String>,
    /// The time since which each voter has not responded to this node.
    silent_since: HashMap<String, Instant>,
}

/// The result of sending a call to one voter.
enum Asked {
    Served(Served),
    Not(Rejection),
    /// The call had no effect, and any other voter would reject it too.
    Refused(ConsensusError),
    /// There was no response, and the call may have taken effect.
    Unknown(String),
}

/// Makes a voter a suspect if the caller gives up on it. Otherwise callers whose own timeout is
/// below [`ATTEMPT_MAX`] would keep calling a leader that is paused or cut off.
struct Unanswered<'c> {
    client: &'c Client,
    voter: &'c str,
    /// When the call was sent. `None` if it was answered, or is expected to wait.
    since: Option<Instant>,
}

impl Drop for Unanswered<'_> {
    fn drop(&mut self) {
        if self.since.is_some_and(|since| since.elapsed() >= GREET_MAX) {
            let voter = self.voter.to_owned();
            self.client.known(|known| known.suspects.insert(voter));
        }
    }
}

impl Client {
    fn known<R>(&self, with: impl FnOnce(&mut Known) -> R) -> R {
        with(&mut self.known.locked())
    }

    /// Tries voters until one serves the call, the search gives up, or `within` has passed.
    ///
    /// A call that is not safe to repeat is never sent again after an attempt with an unknown
    /// outcome. It fails with [`ConsensusError::Unknown`] at once. A write that is safe to repeat
    /// fails with that error if an attempt had an unknown outcome and the later ones reach no
    /// leader.
    pub(crate) async fn call(
        &self,
        consensus: &Consensus,
        call: Call,
        within: Duration,
    ) -> Result<Served, ConsensusError> {
        call.check()?;

        let deadline = Instant::now() + within.min(TIMEOUT_MAX);
        let voters = consensus.inner.voters.iter().cloned();
        let mut search = Search::new(voters, self.known(|known| known.leader.clone()));
        let can_repeat = call.can_repeat();

        // Set if an earlier attempt may have taken effect.
        let mut doubt: Option<String> = None;
        let give_up = |doubt: Option<String>, why: Unserved| match doubt {
            Some(doubt) => ConsensusError::Unknown {
                why: format!("{doubt}; then: {why}"),
            },
            None => why.into(),
        };

        // These voters did not respond to their latest attempt in this call.
        let mut silent = HashSet::default();
        loop {
            let voter = match search.next() {
                Step::Ask(voter) => voter,
                Step::Pause(pause) if Instant::now() + pause < deadline => {
                    sleep(pause).await;
                    continue;
                }
                Step::Pause(_) => return Err(give_up(doubt, search.best_error())),
                Step::GiveUp(why) => return Err(give_up(doubt, why)),
            };

            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Err(give_up(doubt, search.best_error()));
            }

            // Only a call that is safe to repeat can abandon a slow voter and try another. A long
            // poll also gets the time for which the voter may hold it.
            let limit = if can_repeat {
                left.min(ATTEMPT_MAX + call.wait())
            } else {
                left
            };
            let mut asked = self.ask(consensus, &voter, &call, limit).await;
            self.note_silence(&voter, &asked, &mut silent);

            // A follower that keeps naming a leader that this node cannot reach can relay the call.
            let mut is_relayed = false;
            if let Asked::Not(Rejection::Follows {
                leader: Some(leader),
            }) = &asked
                && silent.contains(leader)
                && self.is_long_silent(leader)
            {
                let limit = limit.min(deadline.saturating_duration_since(Instant::now()));
                let node = &consensus.inner.node;
                if let Some(relayed) = self.ask_through(node, &voter, leader, &call, limit).await {
                    asked = relayed;
                    is_relayed = true;
                }
            }

            match asked {
                Asked::Served(answer) => {
                    // A follower can relay a call or serve a watch, so neither identifies the
                    // leader.
                    if !is_relayed && !matches!(call, Call::Changes { .. }) {
                        self.known(|known| {
                            if known.leader.as_deref() != Some(&voter) {
                                known.leader = Some(voter);
                            }
                        });
                    }
                    return Ok(answer);
                }
                Asked::Not(rejection) => search.record(&voter, rejection),
                Asked::Refused(error) => return Err(error),
                Asked::Unknown(why) if can_repeat => {
                    // A read has no effect, so a lost response leaves no doubt.
                    if call.is_write() {
                        doubt = Some(format!("{voter}: {why}"));
                    }

                    // Only membership declares a voter lost, so the search keeps trying this one.
                    let rejection = Rejection::Unreachable {
                        why,
                        is_lost: false,
                    };
                    search.record(&voter, rejection);
                }
                Asked::Unknown(why) => {
                    let why = format!("{voter}: {why}");
                    return Err(ConsensusError::Unknown { why });
                }
            }
        }
    }

    /// Records whether a voter has responded. `silent` holds those that have not in this call.
    fn note_silence(&self, voter: &str, asked: &Asked, silent: &mut HashSet<String>) {
        if let Asked::Not(Rejection::Unreachable { .. }) | Asked::Unknown(_) = asked {
            silent.insert(voter.to_owned());
            let now = Instant::now();
            self.known(|known| *known.silent_since.entry(voter.to_owned()).or_insert(now));
        } else {
            silent.remove(voter);
            self.known(|known| known.silent_since.remove(voter));
        }
    }

    fn is_long_silent(&self, voter: &str) -> bool {
        let since = self.known(|known| known.silent_since.get(voter).copied());
        since.is_some_and(|since| since.elapsed() >= RELAY_AFTER)
    }

    /// Sends a call to `leader` through `follower`, around a broken link. Returns `None` if the
    /// call had no effect.
    async fn ask_through(
        &self,
        node: &Node,
        follower: &str,
        leader: &str,
        call: &Call,
        limit: Duration,
    ) -> Option<Asked> {
        if node.id().name.as_str() == follower {
            return None;
        }
        let remote = self.reference(node, follower).ok()?;
        let leader = leader.to_owned();
        let call = call.clone();
        let asked = remote.ask(|reply| Message::Relay {
            leader,
            call,
            reply,
        });
        match asked.timeout(limit).await {
            Ok(Ok(answer)) => Some(Asked::Served(answer)),
            Ok(Err(refusal)) => {
                Some(refusal.into()).filter(|asked| !matches!(asked, Asked::Not(_)))
            }
            Err(error) if error.is_safe_to_retry() => None,
            Err(error) => Some(Asked::Unknown(error.to_string())),
        }
    }

    /// Passes on the call of a client that cannot reach `leader`.
    pub(crate) async fn relay(
        &self,
        node: &Node,
        leader: &str,
        call: Call,
    ) -> Result<Served, NotServed> {
        let not_sent = || NotServed::Follows { leader: None };
        let remote = self.reference(node, leader).map_err(|_| not_sent())?;
        // A call to a paused leader would have an unknown outcome, and a greeting has none.
        let greeted = remote.ask(|reply| Message::Greet { reply });
        greeted.timeout(GREET_MAX).await.map_err(|_| not_sent())?;
        let limit = ATTEMPT_MAX.saturating_add(call.wait()).min(TIMEOUT_MAX);
        let asked = remote.ask(|reply| Message::Call { call, reply });
        match asked.timeout(limit).await {
            Ok(result) => result,
            Err(error) if error.is_safe_to_retry() => Err(not_sent()),
            Err(error) => Err(NotServed::Unknown {
                why: error.to_string(),
            }),
        }
    }

    /// Sends a call to one voter, and waits for at most `limit` for its response.
    async fn ask(&self, consensus: &Consensus, voter: &str, call: &Call, limit: Duration) -> Asked {
        let node = &consensus.inner.node;

        // The voter of this node is called directly. A timeout leaves the outcome unknown even
        // then, because its proposal may already be in the log.
        if *voter == *node.id().name.as_str() {
            return match consensus.voter() {
                Some(here) => match tokio::time::timeout(limit, here.serve(call.clone())).await {
                    Ok(Ok(answer)) => Asked::Served(answer),
                    Ok(Err(refusal)) => refusal.into(),
                    Err(_) => Asked::Unknown("the request timed out".into()),
                },
                None => Asked::Not(Rejection::NotReady {
                    why:
                        "its voter is not running; add `consensus.child()` to its supervision tree"
                            .into(),
                }),
            };
        }

        let remote = match self.reference(node, voter) {
            Ok(remote) => remote,
            Err(rejection) => return Asked::Not(rejection),
        };

        if self.known(|known| known.suspects.contains(voter)) {
            // Followers keep naming a dead leader for a while. Without this probe, the call would
            // wait for the connection attempt to time out.
            let greeted = remote.ask(|reply| Message::Greet { reply });
            if let Err(error) = greeted.timeout(GREET_MAX.min(limit)).await {
                // The call itself was not sent, so even a write can go to another voter.
                return Asked::Not(Rejection::Unreachable {
                    why: error.to_string(),
                    is_lost: false,
                });
            }
            self.known(|known| known.suspects.remove(voter));
        }

        // If the caller drops this future while it waits, the guard can make the voter a suspect. A
        // long poll is expected to wait, so dropping it casts no suspicion on the voter.
        let mut unanswered = Unanswered {
            client: self,
            voter,
            since: call.wait().is_zero().then(Instant::now),
        };
        let call = call.clone();
        let asked = remote.ask(|reply| Message::Call { call, reply });
        let answer = asked.timeout(limit).await;
        unanswered.since = None;

        match answer {
            Ok(Ok(answer)) => Asked::Served(answer),
            Ok(Err(refusal)) => refusal.into(),
            // The node has responded, but exposes no actor for the Raft store.
            Err(RemoteAskError::NotOpened(_)) => Asked::Not(Rejection::NotReady {
                why: "its voter is not running; add `consensus.child()` to its supervision tree"
                    .into(),
            }),
            // The call certainly had no effect. `is_lost` is left to `locate`, which asks
            // membership.
            Err(error) if error.is_safe_to_retry() => Asked::Not(Rejection::Unreachable {
                why: error.to_string(),
                is_lost: false,
            }),
            Err(error) => {
                self.known(|known| known.suspects.insert(voter.to_owned()));
                Asked::Unknown(error.to_string())
            }
        }
    }

    /// Returns a reference to the current boot of a voter.
    fn reference(&self, node: &Node, voter: &str) -> Result<RemoteRef<Message>, Rejection> {
        let id = locate(node, voter)?;
        Ok(self.known(|known| {
            if let Some(there) = known.voters.get(voter)
                && *there.node() == id
            {
                return there.clone();
            }
            let there = node.remote(&id, TARGET);
            known.voters.insert(voter.to_owned(), there.clone());
            there
        }))
    }
}

/// Returns the current boot of a node, if membership considers it reachable.
pub(crate) fn locate(node: &Node, name: &str) -> Result<NodeId, Rejection> {
    let lost = |why: &str, is_lost| Rejection::Unreachable {
        why: why.to_owned(),
        is_lost,
    };
    let member = node
        .member(name)
        .ok_or_else(|| lost("this node has not discovered it yet", false))?;
    match member.state {
        State::Alive | State::Suspect => Ok(member.id),
        State::Unreachable => Err(lost("its node is unreachable", true)),
        State::Down(_) => Err(lost("its node is down", true)),
    }
}

impl From<NotServed> for Asked {
    fn from(why: NotServed) -> Self {
        match why {
            NotServed::Follows { leader } => Self::Not(Rejection::Follows { leader }),
            NotServed::NoMajority { since, waiting_for } => {
                Self::Not(Rejection::NoMajority { since, waiting_for })
            }
            NotServed::NotReady { why } => Self::Not(Rejection::NotReady { why }),
            NotServed::Unknown { why } => Self::Unknown(why),
            NotServed::Held => Self::Refused(ConsensusError::Held),
            NotServed::Conflict { found } => Self::Refused(ConsensusError::Conflict { found }),
            NotServed::Invalid { why } => Self::Refused(ConsensusError::Invalid { why }),
        }
    }
}

impl Call {
    /// Rejects a call that exceeds a limit, so that it is neither sent nor retried.
    fn check(&self) -> Result<(), ConsensusError> {
        let checked = match self {
            Self::Change(request) => request.check(),
            Self::Get { key } | Self::List { prefix: key } if key.len() > KEY_MAX => {
                Err(Limit::Key)
            }
            _ => Ok(()),
        };
        checked.map_err(|limit| ConsensusError::Invalid {
            why: limit.to_string(),
        })
    }

    /// Returns whether the call is safe to repeat, even with other calls in between.
    fn can_repeat(&self) -> bool {
        match self {
            Self::Change(request) => match request {
                // The same owner keeps its lease and token.
                Request::Acquire { .. } | Request::Release { .. } => true,
                // A repetition could undo another write, or conflict with its own first attempt.
                Request::Put { .. } | Request::Delete { .. } => false,
            },
            Self::Voters { .. } => false,
            Self::Get { .. } | Self::List { .. } | Self::Changes { .. } | Self::Report => true,
        }
    }

    fn is_write(&self) -> bool {
        matches!(self, Self::Change(_) | Self::Voters { .. })
    }

    /// Returns how long the voter may deliberately delay its response.
    pub(crate) fn wait(&self) -> Duration {
        match self {
            Self::Changes { wait, .. } => *wait,
            _ => Duration::ZERO,
        }
    }
}
