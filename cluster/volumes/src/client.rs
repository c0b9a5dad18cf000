//! The way to whoever can do something: first the one that did it last, then one copy after the other.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::storage::{StorageError, StorageErrorKind};

use crate::message::{Call, Message, NotServed, Served};
use crate::shared::Shared;

/// How long a copy has for an answer. Asking again does no harm: a write that comes twice is done once.
const ATTEMPT_MAX: Duration = Duration::from_secs(3);
/// How long a node that left a call without an answer has to show that it is still there, before it gets another one.
const GREET_MAX: Duration = Duration::from_millis(200);
/// How long calls wait for a majority. Then they fail, and whoever writes has to open its store again.
const PATIENCE: Duration = Duration::from_secs(60);
/// Between two rounds, at first and at most.
const PAUSE: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(100));

impl Shared {
    /// Has a copy of the volume do it, and says what for in errors.
    pub(crate) async fn call(
        &self,
        volume: u16,
        call: Call,
        attempt: &str,
    ) -> Result<Served, StorageError> {
        let until = Instant::now() + PATIENCE;
        let mut pause = PAUSE.0;
        let mut last = String::from("nobody has it yet");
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
                        // Followers name a leader that has died for a while: it is asked once in a round.
                        next = leader.filter(|leader| untried.contains(leader));
                        last = format!("{node} has no copy that leads");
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

    /// The copy of this node, for what it can read at once; else the one that leads.
    fn first(&self, volume: u16, call: &Call) -> Option<String> {
        if let Call::Read { seen, .. } = *call
            && self
                .copy(volume)
                .is_some_and(|copy| copy.replica.applied() >= seen)
        {
            return Some(self.node.id().name.to_string());
        }
        self.leader(volume)
    }

    /// Who has copies, to be asked from the end: this node first, and last those that leave. They are often dead, but one may still lead.
    fn nodes(&self, volume: u16) -> Vec<String> {
        let me = self.node.id().name;
        let known = self.assignment(volume);
        let mut nodes: Vec<String> = known
            .into_iter()
            .flat_map(|one| one.leaving.into_values().chain(one.copies.into_values()))
            .collect();
        nodes.sort_by_key(|node| *node == *me.as_str());
        nodes
    }

    async fn ask(&self, node: &str, volume: u16, call: &Call) -> Result<Served, NotServed> {
        let unknown = |why: String| NotServed::Unknown { why };
        if *node == *self.node.id().name.as_str() {
            let served = timeout(ATTEMPT_MAX, self.serve(volume, call.clone())).await;
            return served.unwrap_or_else(|_| Err(unknown("no answer in time".into())));
        }
        let remote = self.remote(node).map_err(|why| unknown(why.into()))?;
        if self.suspects.locked().contains(node) {
            // A call would wait until a node that has died has been dialled in vain.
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
