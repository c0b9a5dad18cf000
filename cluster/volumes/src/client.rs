//! Routes a call to a replica that can serve it: first the last known leader, then each replica in
//! turn.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_cluster::remote::RemoteRef;

use crate::message::{Call, Message, NotServed, Served};
use crate::shared::Shared;

/// The timeout of one attempt. Retries are safe, because a repeated write is applied only once.
const ATTEMPT_MAX: Duration = Duration::from_secs(3);
/// The timeout of the probe that precedes a call to a node whose last call got no response.
const GREET_MAX: Duration = Duration::from_millis(200);
/// How often a call that has no response checks whether its node has been replaced.
const REPLACED_CHECK: Duration = Duration::from_millis(100);
/// How long a call waits for a majority. After a failure, the writer must reopen its store.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(60);
/// The shortest pause between two rounds.
const PAUSE_MIN: Duration = Duration::from_millis(2);
/// The longest pause between two rounds.
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// Why a call has failed for its store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CallError {
    /// There is no such file.
    NotFound,
    /// The call may have taken effect. The text describes the cause.
    Failed(String),
}

impl CallError {
    pub(crate) fn shut_down() -> Self {
        Self::Failed("the tokio runtime has shut down".into())
    }
}

impl Shared {
    /// Sends a call to the replicas of a volume until one serves it, or until the time `until`.
    ///
    /// Each round asks each replica at most once. `until` is checked only between rounds, so the
    /// call can take longer.
    pub(crate) async fn call(
        &self,
        volume: u16,
        call: Call,
        until: Instant,
    ) -> Result<Served, CallError> {
        let mut pause = PAUSE_MIN;
        let mut last_error = None;

        loop {
            let elected = self.elected(volume);
            // `next` is the best guess, and is asked before the rest of `untried`.
            let mut next = self.first(volume, &call);
            let mut untried = self.nodes(volume);
            while let Some(node) = next.take().or_else(|| untried.pop()) {
                untried.retain(|other| *other != node);
                match self.ask(&node, volume, &call, elected.as_deref()).await {
                    Ok(served) => {
                        // Any replica serves reads, so a read does not identify the leader.
                        if !matches!(call, Call::Read { .. }) {
                            self.set_leader(volume, Some(node));
                        }
                        return Ok(served);
                    }
                    Err(NotServed::NotFound) => return Err(CallError::NotFound),
                    Err(NotServed::Elsewhere { leader }) => {
                        self.set_leader(volume, None);
                        // Followers keep naming a dead leader for a while, so it is asked only once
                        // per round.
                        next = leader.filter(|leader| untried.contains(leader));
                        last_error = Some(format!("{node} is not the leader"));
                    }
                    Err(NotServed::Unknown { why }) => {
                        self.set_leader(volume, None);
                        last_error = Some(format!("{node}: {why}"));
                    }
                }
            }

            if Instant::now() + pause > until {
                let cause = match call {
                    Call::Read { .. } => "no reachable replica has the data intact",
                    _ => "no majority of the replicas responds",
                };
                let last = last_error
                    .as_deref()
                    .unwrap_or("the volume has no replicas yet");
                return Err(CallError::Failed(format!("{cause}; {last}")));
            }

            sleep(pause).await;
            pause = (2 * pause).min(PAUSE_MAX);
        }
    }

    /// Returns the node to ask first: this node for a read that its replica can serve now, and
    /// otherwise the leader, as far as it is known.
    fn first(&self, volume: u16, call: &Call) -> Option<String> {
        if let Call::Read { seen, .. } = *call
            && self.local_replica(volume).is_some_and(|present| {
                present.replica.applied() >= seen && !present.replica.has_stalled()
            })
        {
            return Some(self.node.id().name.to_string());
        }
        self.elected(volume).or_else(|| self.leader(volume))
    }

    /// Returns the node that leads according to the replica on this node.
    fn elected(&self, volume: u16) -> Option<String> {
        self.node_of(volume, self.local_replica(volume)?.replica.leader()?)
    }

    /// Waits until `node` is unreachable, or until another node has replaced the leader `before`. A
    /// paused or cut off node sends no error, so a call to it would otherwise wait for its whole timeout.
    async fn until_replaced(
        &self,
        node: &str,
        volume: u16,
        is_read: bool,
        before: Option<&str>,
    ) -> NotServed {
        loop {
            sleep(REPLACED_CHECK).await;
            if let Err(why) = self.remote(node) {
                return NotServed::Unknown { why: why.into() };
            }
            // Any replica serves reads.
            let leader = self.elected(volume).filter(|now| now != node && !is_read);
            if leader.is_some() && leader.as_deref() != before {
                return NotServed::Elsewhere { leader };
            }
        }
    }

    /// Returns the nodes with replicas in reverse order of preference. This node is asked first.
    /// Leaving replicas are asked last: they are often dead, but one may still lead.
    fn nodes(&self, volume: u16) -> Vec<String> {
        let me = self.node.id().name;
        let table = self.table.borrow();
        let known = table.get(&volume).into_iter();
        let nodes = known.flat_map(|(one, _)| one.leaving.values().chain(one.replicas.values()));
        let mut nodes: Vec<String> = nodes.cloned().collect();
        nodes.sort_by_key(|node| *node == *me.as_str());
        nodes
    }

    /// Makes one attempt to have `node` serve a call.
    ///
    /// `elected` is the leader at the start of the round, because an election can end between two
    /// attempts.
    async fn ask(
        &self,
        node: &str,
        volume: u16,
        call: &Call,
        elected: Option<&str>,
    ) -> Result<Served, NotServed> {
        let unknown = |why: String| NotServed::Unknown { why };
        if *node == *self.node.id().name.as_str() {
            let served = timeout(ATTEMPT_MAX, self.serve(volume, call.clone())).await;
            return served.unwrap_or_else(|_| Err(unknown("the request timed out".into())));
        }

        let remote = self.remote(node).map_err(|why| unknown(why.into()))?;
        // A suspect is a node whose last call got no response.
        if self.suspects.contains(node) {
            // Without this probe, a call to a dead node would wait for the connection attempt to
            // time out.
            let greeted = remote.ask(|reply| Message::Greet { reply });
            let greeted = greeted.timeout(GREET_MAX).await;
            greeted.map_err(|error| unknown(error.to_string()))?;
            self.suspects.remove(node);
        }

        let is_read = matches!(call, Call::Read { .. });
        let served = tokio::select! {
            biased;
            served = send(&remote, volume, call.clone()) => served,
            // A paused or cut off node sends no error, so the call would wait for its whole
            // timeout.
            refusal = self.until_replaced(node, volume, is_read, elected) => {
                self.suspects.insert(node.to_owned());
                Err(SendError::Refused(refusal))
            }
        };

        served.map_err(|error| match error {
            SendError::Refused(refusal) => refusal,
            SendError::Silent(why) => {
                self.suspects.insert(node.to_owned());
                unknown(why)
            }
        })
    }
}

enum SendError {
    Refused(NotServed),
    /// The node did not respond.
    Silent(String),
}

async fn send(remote: &RemoteRef<Message>, volume: u16, call: Call) -> Result<Served, SendError> {
    let ask = remote.ask(|reply| Message::Call {
        volume,
        call,
        reply,
    });
    match ask.timeout(ATTEMPT_MAX).await {
        Ok(served) => served.map_err(SendError::Refused),
        Err(error) => Err(SendError::Silent(error.to_string())),
    }
}
