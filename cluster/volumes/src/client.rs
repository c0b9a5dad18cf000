//! Routes a call to a replica that can serve it: first the last known leader, then each replica in
//! turn.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::storage::{StorageError, StorageErrorKind};

use crate::message::{Call, Message, NotServed, Served};
use crate::shared::Shared;

/// The timeout of one attempt. Retries are safe, because a repeated write is applied only once.
const ATTEMPT_MAX: Duration = Duration::from_secs(3);
/// The timeout of the probe that precedes a call to a node whose last call got no response.
const GREET_MAX: Duration = Duration::from_millis(200);
/// How long a call waits for a majority. After a failure, the writer must reopen its store.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);
/// The shortest and the longest pause between two rounds.
const PAUSE: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(100));

impl Shared {
    /// Sends a call to the replicas of a volume until one serves it. `attempt` describes the
    /// operation in errors.
    pub(crate) async fn call(
        &self,
        volume: u16,
        call: Call,
        attempt: &str,
    ) -> Result<Served, StorageError> {
        let until = Instant::now() + CALL_TIMEOUT;
        let mut pause = PAUSE.0;
        let mut last = String::from("the volume has no replicas yet");
        loop {
            let mut next = self.first(volume, &call);
            let mut untried = self.nodes(volume);
            while let Some(node) = next.take().or_else(|| untried.pop()) {
                untried.retain(|other| *other != node);
                match self.ask(&node, volume, &call).await {
                    Ok(served) => {
                        if !matches!(call, Call::Read { .. }) {
                            self.set_leader(volume, Some(node));
                        }
                        return Ok(served);
                    }
                    Err(NotServed::NotFound) => {
                        return Err(StorageError::new(StorageErrorKind::NotFound, attempt));
                    }
                    Err(NotServed::Elsewhere { leader }) => {
                        self.set_leader(volume, None);
                        // Followers keep naming a dead leader for a while, so it is asked only once
                        // per round.
                        next = leader.filter(|leader| untried.contains(leader));
                        last = format!("{node} is not the leader");
                    }
                    Err(NotServed::Unknown { why }) => {
                        self.set_leader(volume, None);
                        last = format!("{node}: {why}");
                    }
                }
            }
            if Instant::now() + pause > until {
                let cause = match call {
                    Call::Read { .. } => "no reachable replica has the data intact",
                    _ => "no majority of the replicas responds",
                };
                let attempt = format!("{attempt} (volume {volume}): {cause}; {last}");
                return Err(StorageError::new(StorageErrorKind::Failed, attempt));
            }
            sleep(pause).await;
            pause = (2 * pause).min(PAUSE.1);
        }
    }

    /// Returns the node to ask first: this node for a read that its replica can serve now, and
    /// otherwise the last known leader.
    fn first(&self, volume: u16, call: &Call) -> Option<String> {
        if let Call::Read { seen, .. } = *call
            && self
                .hosted(volume)
                .is_some_and(|hosted| hosted.replica.applied() >= seen)
        {
            return Some(self.node.id().name.to_string());
        }
        self.leader(volume)
    }

    /// Returns the nodes with replicas in reverse order of preference. This node is asked first.
    /// Leaving replicas are asked last: they are often dead, but one may still lead.
    fn nodes(&self, volume: u16) -> Vec<String> {
        let me = self.node.id().name;
        let known = self.assignment(volume);
        let mut nodes: Vec<String> = known
            .into_iter()
            .flat_map(|one| one.leaving.into_values().chain(one.replicas.into_values()))
            .collect();
        nodes.sort_by_key(|node| *node == *me.as_str());
        nodes
    }

    async fn ask(&self, node: &str, volume: u16, call: &Call) -> Result<Served, NotServed> {
        let unknown = |why: String| NotServed::Unknown { why };
        if *node == *self.node.id().name.as_str() {
            let served = timeout(ATTEMPT_MAX, self.serve(volume, call.clone())).await;
            return served.unwrap_or_else(|_| Err(unknown("the request timed out".into())));
        }
        let remote = self.remote(node).map_err(|why| unknown(why.into()))?;
        if self.suspects.locked().contains(node) {
            // Without this probe, a call to a dead node would wait for the connection attempt to
            // time out.
            let greeted = remote.ask(|reply| Message::Greet { reply });
            let greeted = greeted.timeout(GREET_MAX).await;
            greeted.map_err(|error| unknown(error.to_string()))?;
            self.suspects.locked().remove(node);
        }
        let call = call.clone();
        let ask = remote.ask(|reply| Message::Call {
            volume,
            call,
            reply,
        });
        ask.timeout(ATTEMPT_MAX).await.unwrap_or_else(|error| {
            self.suspects.locked().insert(node.to_owned());
            Err(unknown(error.to_string()))
        })
    }
}
