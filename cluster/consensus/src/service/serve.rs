//! Serves the calls of clients.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::message::{Call, NotServed, Served, WireEntry};
use super::voter::Voter;
use crate::engine::{Refusal, Request, VoterId};
use crate::state::{Item, State};

/// A pending response. It is boxed to keep the engine's futures out of the caller's.
pub(crate) type Serving<'v> = Pin<Box<dyn Future<Output = Result<Served, NotServed>> + Send + 'v>>;

impl Voter {
    pub(crate) fn serve(&self, call: Call) -> Serving<'_> {
        match call {
            // Changes are the most frequent calls, and need a much smaller future than the others.
            Call::Change(request) => Box::pin(self.change(request)),
            call => Box::pin(self.answer(call)),
        }
    }

    async fn change(&self, request: Request) -> Result<Served, NotServed> {
        let changed = self.engine.propose(request).await.map(Served::Changed);
        changed.map_err(|refusal| self.not_served(refusal))
    }

    async fn answer(&self, call: Call) -> Result<Served, NotServed> {
        let served = match call {
            Call::Change(request) => return self.change(request).await,
            Call::Get { key } => {
                let look = move |state: &State| state.get(&key).map(|item| entry(&key, item));
                self.engine.read(look).await.map(Served::Entry)
            }
            Call::List { prefix } => {
                let look = move |state: &State| Served::Entries {
                    entries: state
                        .items(&prefix)
                        .map(|(key, item)| entry(key, item))
                        .collect(),
                    revision: state.revision(),
                };
                self.engine.read(look).await
            }
            Call::Changes {
                prefix,
                after,
                wait,
            } => return self.changes(&prefix, after, wait).await,
            Call::Voters { remove, add } => return self.change_voters(remove, add).await,
            Call::Report => return Ok(Served::Report(Box::new(self.report().await))),
        };
        served.map_err(|refusal| self.not_served(refusal))
    }

    /// Waits until a key with this prefix has changed after the revision `after`. Any voter that
    /// has a leader can serve this.
    ///
    /// After `wait`, but at most a minute, it returns no entries. [`Served::Forgotten`] means that
    /// this voter does not know all changes since `after`, so the client must list the entries
    /// again.
    async fn changes(
        &self,
        prefix: &str,
        mut after: u64,
        wait: Duration,
    ) -> Result<Served, NotServed> {
        let until = Instant::now() + wait.min(Duration::from_secs(60));
        let mut changes = self.engine.changes();
        let mut status = self.engine.status_changes();

        loop {
            // Both channels are marked as seen before the read, so that a later change ends the
            // wait.
            changes.borrow_and_update();
            let leader = status.borrow_and_update().leader;

            // A voter without a leader receives no changes. The refusal makes the client try
            // another voter, instead of taking the silence for an unchanged map.
            if leader.is_none() {
                return Err(self.not_served(Refusal::NotLeader { leader }));
            }

            let found = self.engine.read_stale(|state| news(state, prefix, after));
            match found {
                // Skipping the changes to other keys keeps `after` within the changes that the
                // voter remembers. It never decreases, although this voter may lag behind the
                // client.
                News::Nothing { revision } => after = after.max(revision),
                News::Forgotten => return Ok(Served::Forgotten),
                News::Changes { entries, revision } => {
                    return Ok(Served::Changes { entries, revision });
                }
            }

            tokio::select! {
                changed = changes.changed() => if changed.is_err() {
                    return Err(NotServed::NotReady { why: "it has stopped".into() });
                },
                _ = status.changed() => {}
                () = sleep_until(until) => {
                    return Ok(Served::Changes { entries: Vec::new(), revision: after });
                }
            }
        }
    }

    /// Converts a refusal of the engine into the reply to a client, which knows voters by the names
    /// of their nodes and not by their IDs.
    pub(crate) fn not_served(&self, refusal: Refusal) -> NotServed {
        let names = |ids: Vec<VoterId>| {
            let status = self.engine.status();
            let name = |id: VoterId| {
                let name = status.voters.get(&id).cloned();
                name.unwrap_or_else(|| format!("voter {id}"))
            };
            let mut names: Vec<String> = ids.into_iter().map(name).collect();
            names.sort();
            names
        };

        match refusal {
            Refusal::NotLeader {
                leader: Some(leader),
            } => NotServed::Follows {
                leader: names(vec![leader]).pop(),
            },
            // A voter that has not joined the store reports why. For any other, an election is
            // assumed, and the client waits for it.
            Refusal::NotLeader { leader: None } => match self.why_not_ready() {
                Some(why) => NotServed::NotReady { why },
                None => NotServed::Follows { leader: None },
            },
            Refusal::NoMajority { since, waiting_for } => NotServed::NoMajority {
                since,
                waiting_for: names(waiting_for),
            },
            Refusal::Unknown { why } => NotServed::Unknown { why },
            // The client tries another voter after `NotReady`.
            Refusal::Stopped { why } => NotServed::NotReady { why },
            Refusal::Held { .. } => NotServed::Held,
            Refusal::Changed { revision } => NotServed::Conflict { found: revision },
            // The client does not retry these, such as an exceeded limit or an impossible change.
            other => NotServed::Invalid {
                why: other.to_string(),
            },
        }
    }
}

enum News {
    Nothing {
        revision: u64,
    },
    Forgotten,
    Changes {
        entries: Vec<WireEntry>,
        revision: u64,
    },
}

fn news(state: &State, prefix: &str, after: u64) -> News {
    let revision = state.revision();
    if revision <= after {
        return News::Nothing { revision };
    }
    let Some(changed) = state.changed_since(after) else {
        return News::Forgotten;
    };
    // Each key is reported once, with its last change.
    let changed: BTreeMap<&str, u64> = changed.filter(|(key, _)| key.starts_with(prefix)).collect();
    if changed.is_empty() {
        return News::Nothing { revision };
    }
    let entries = changed
        .into_iter()
        .map(|(key, revision)| match state.get(key) {
            Some(item) => entry(key, item),
            None => WireEntry {
                key: key.to_owned(),
                value: None,
                revision,
            },
        });
    let mut entries: Vec<WireEntry> = entries.collect();
    entries.sort_by_key(|entry| entry.revision);
    News::Changes { entries, revision }
}

fn entry(key: &str, item: &Item) -> WireEntry {
    WireEntry {
        key: key.to_owned(),
        value: Some(item.value.clone().into()),
        revision: item.revision,
    }
}
