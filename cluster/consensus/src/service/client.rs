//! Brings a call to whoever can serve it: the shell around [`Search`]. It has no task, and knows no more than who answered last.

use std::collections::{HashMap, HashSet};
use std::sync::Mutex;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{NodeId, State};
use treewarden_cluster::remote::{RemoteAskError, RemoteRef};

use super::error::{ConsensusError, Unserved};
use super::handle::Consensus;
use super::message::{Call, Message, NotServed, Served, TARGET};
use super::search::{Said, Search, Step};
use crate::engine::Request;
use crate::state::{KEY_MAX, Limit};

/// A voter that doesn't answer for so long is passed by, if the call can be repeated.
const ATTEMPT_MAX: Duration = Duration::from_secs(2);
/// How long a voter that left a call without an answer has to show that it is still there, before it gets another one.
const GREET_MAX: Duration = Duration::from_millis(200);

/// Longer timeouts are cut to this, so that a deadline cannot overflow.
const TIMEOUT_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

#[derive(Default)]
pub(crate) struct Client {
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    /// Who served the last call.
    leader: Option<String>,
    voters: HashMap<String, RemoteRef<Message>>,
    /// Those that left a call without an answer.
    suspects: HashSet<String>,
}

/// What came of asking one voter.
enum Asked {
    Served(Served),
    Not(Said),
    /// It wasn't done, and no other voter would do it.
    Refused(ConsensusError),
    /// There was no answer, and the call may have been served.
    Unknown(String),
}

impl Client {
    fn known<R>(&self, with: impl FnOnce(&mut Known) -> R) -> R {
        with(&mut self.known.locked())
    }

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
        // Why an earlier attempt may have been served after all.
        let mut doubt: Option<String> = None;
        let end = |doubt: Option<String>, why: Unserved| match doubt {
            Some(doubt) => ConsensusError::Unknown {
                why: format!("{doubt}; then: {why}"),
            },
            None => why.into(),
        };
        loop {
            let voter = match search.next() {
                Step::Ask(voter) => voter,
                Step::Pause(pause) if Instant::now() + pause < deadline => {
                    sleep(pause).await;
                    continue;
                }
                Step::Pause(_) => return Err(end(doubt, search.trouble())),
                Step::GiveUp(why) => return Err(end(doubt, why)),
            };
            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Err(end(doubt, search.trouble()));
            }
            let limit = match can_repeat {
                true => left.min(ATTEMPT_MAX + call.patience()),
                false => left,
            };
            match self.ask(consensus, &voter, &call, limit).await {
                Asked::Served(answer) => {
                    if !matches!(call, Call::Changes { .. }) {
                        self.known(|known| {
                            if known.leader.as_deref() != Some(&voter) {
                                known.leader = Some(voter);
                            }
                        });
                    }
                    return Ok(answer);
                }
                Asked::Not(said) => search.heard(&voter, said),
                Asked::Refused(error) => return Err(error),
                Asked::Unknown(why) if can_repeat => {
                    if call.changes() {
                        doubt = Some(format!("{voter}: {why}"));
                    }
                    let is_lost = false;
                    search.heard(&voter, Said::Unreachable { why, is_lost });
                }
                Asked::Unknown(why) => {
                    let why = format!("{voter}: {why}");
                    return Err(ConsensusError::Unknown { why });
                }
            }
        }
    }

    async fn ask(&self, consensus: &Consensus, voter: &str, call: &Call, limit: Duration) -> Asked {
        let node = &consensus.inner.node;
        if *voter == *node.id().name.as_str() {
            return match consensus.voter() {
                Some(here) => match tokio::time::timeout(limit, here.serve(call.clone())).await {
                    Ok(Ok(answer)) => Asked::Served(answer),
                    Ok(Err(refusal)) => refusal.into(),
                    Err(_) => Asked::Unknown("no answer in time".into()),
                },
                None => Asked::Not(Said::NotReady {
                    why: "its part has not started: is the child of consensus in its tree?".into(),
                }),
            };
        }
        let remote = match self.reference(node, voter) {
            Ok(remote) => remote,
            Err(said) => return Asked::Not(said),
        };
        if self.known(|known| known.suspects.contains(voter)) {
            // Followers name a leader that has died for a while. A call would wait until its node has been dialled in vain.
            let greeted = remote.ask(|reply| Message::Greet { reply });
            if let Err(error) = greeted.timeout(GREET_MAX.min(limit)).await {
                return Asked::Not(Said::Unreachable {
                    why: error.to_string(),
                    is_lost: false,
                });
            }
            self.known(|known| known.suspects.remove(voter));
        }
        let call = call.clone();
        let asked = remote.ask(|reply| Message::Call { call, reply });
        match asked.timeout(limit).await {
            Ok(Ok(answer)) => Asked::Served(answer),
            Ok(Err(refusal)) => refusal.into(),
            Err(RemoteAskError::NotOpened(_)) => Asked::Not(Said::NotReady {
                why: "its part has not started: is the child of consensus in its tree?".into(),
            }),
            Err(error) if error.is_safe_to_retry() => Asked::Not(Said::Unreachable {
                why: error.to_string(),
                is_lost: false,
            }),
            Err(error) => {
                self.known(|known| known.suspects.insert(voter.to_owned()));
                Asked::Unknown(error.to_string())
            }
        }
    }

    /// Where a voter is now.
    fn reference(&self, node: &Node, voter: &str) -> Result<RemoteRef<Message>, Said> {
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

/// The boot of a node that can be reached, as far as membership knows.
pub(crate) fn locate(node: &Node, name: &str) -> Result<NodeId, Said> {
    let lost = |why: &str, is_lost| Said::Unreachable {
        why: why.to_owned(),
        is_lost,
    };
    let member = node
        .member(name)
        .ok_or_else(|| lost("this node has not met it yet", false))?;
    match member.state {
        State::Alive | State::Suspect => Ok(member.id),
        State::Unreachable => Err(lost("its node is unreachable", true)),
        State::Down(_) => Err(lost("its node is down", true)),
    }
}

impl From<NotServed> for Asked {
    fn from(why: NotServed) -> Self {
        match why {
            NotServed::Follows { leader } => Self::Not(Said::Follows { leader }),
            NotServed::NoMajority { since, waiting_for } => {
                Self::Not(Said::NoMajority { since, waiting_for })
            }
            NotServed::NotReady { why } => Self::Not(Said::NotReady { why }),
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

    /// Whether it may be served twice without harm, also with something else between.
    fn can_repeat(&self) -> bool {
        match self {
            Self::Change(request) => match request {
                // The same owner keeps what it has.
                Request::Acquire { .. } | Request::Release { .. } => true,
                // Another write may have come between, which the repetition would undo or trip over.
                Request::Put { .. } | Request::Delete { .. } => false,
            },
            Self::Voters { .. } => false,
            Self::Get { .. } | Self::List { .. } | Self::Changes { .. } | Self::Report => true,
        }
    }

    fn changes(&self) -> bool {
        matches!(self, Self::Change(_) | Self::Voters { .. })
    }

    /// How long its answer waits for something to tell.
    pub(crate) fn patience(&self) -> Duration {
        match self {
            Self::Changes { patience, .. } => *patience,
            _ => Duration::ZERO,
        }
    }
}
