//! [`Inheritance`], the side of a handover that the heir runs.
//!
//! A bucket opens on its new host while the actors on the old one still run. Each key waits only for its
//! own previous actor. If it waited for the whole bucket, an actor that calls another key of its bucket
//! could never finish.

use std::{sync::Arc, time::Duration};

use tokio::{
    sync::watch,
    time::{sleep, timeout},
};
use treewarden_base::task;
use treewarden_cluster::{
    membership::NodeId,
    remote::{Lane, OpenRefusal, Packed, RemoteAskError, RemoteMessage},
};
use treewarden_runtime::ActorRef;

use super::{
    Provider, RETRY_INTERVAL,
    protocol::{Batch, Item, Subject},
    state::States,
};
use crate::{log_limit::log_limited, succession::reachable_member};

/// How long a seat that ends waits for a reachable predecessor.
const COMPLETION_TIMEOUT: Duration = Duration::from_secs(60);

/// A seat on another node that may still run actors, or have their tells.
#[derive(Clone, PartialEq)]
pub(crate) struct Predecessor {
    pub(crate) node: NodeId,
    pub(crate) revision: u64,
}

/// The predecessors of a seat, and the states of its actors.
pub(crate) struct Inheritance {
    pub(super) provider: Arc<Provider>,
    pub(super) seat: usize,
    pub(crate) states: Arc<States>,
    sources: watch::Sender<Vec<Source>>,
}

struct Source {
    predecessor: Predecessor,
    next_batch: u64,
    is_whole: bool,
    /// Whether it can send nothing more. Its actors may still run.
    is_silent: bool,
    has_ended: bool,
}

impl Inheritance {
    /// With `is_new`, no node has had the seat before.
    pub(crate) fn new(provider: &Arc<Provider>, seat: usize, is_new: bool) -> Arc<Self> {
        Arc::new(Self {
            provider: provider.clone(),
            seat,
            states: States::new(provider, is_new),
            sources: watch::Sender::default(),
        })
    }

    /// Adds a predecessor, and offers this seat as its heir.
    pub(crate) fn claim(self: &Arc<Self>, predecessor: Predecessor) {
        self.sources.send_modify(|sources| {
            sources.retain(|source| !source.has_ended && source.predecessor != predecessor);
            sources.push(Source {
                predecessor: predecessor.clone(),
                next_batch: 0,
                is_whole: false,
                is_silent: false,
                has_ended: false,
            });
        });

        // The task must not keep a seat alive whose host was killed.
        let (provider, seat) = (self.provider.clone(), self.seat);
        let ended = self.until_ended(predecessor.node.clone());
        let inheritance = Arc::downgrade(self);
        task::detach(async move {
            let Predecessor { node, revision } = predecessor;
            let claiming = async {
                let claim = |ended| Subject::Claim { revision, ended };
                while let Err(error) = provider.ask((&node, Lane::Control), seat, claim).await {
                    if is_final(&error) {
                        return false;
                    }
                    sleep(RETRY_INTERVAL).await;
                }
                true
            };
            let has_confirmed = tokio::select! {
                biased;
                () = ended => return,
                has_confirmed = claiming => has_confirmed,
            };
            match inheritance.upgrade() {
                Some(inheritance) if has_confirmed => inheritance.retain(|other| *other != node),
                Some(inheritance) => inheritance.sources.send_modify(|sources| {
                    let same = sources
                        .iter_mut()
                        .filter(|one| one.predecessor.node == node);
                    same.for_each(|source| source.is_silent = true);
                }),
                None => {}
            }
        });
    }

    /// Records that the seat is not new. Only a predecessor can then vouch for a missing state.
    pub(crate) fn note_earlier_holder(&self) {
        if self.sources.borrow().is_empty() {
            self.states.set_whole(false);
        }
    }

    /// Stops waiting for the predecessors that `may_run` rejects.
    pub(crate) fn retain(&self, may_run: impl Fn(&NodeId) -> bool) {
        self.change(|source| {
            if !may_run(&source.predecessor.node) {
                source.is_whole = false;
                source.has_ended = true;
            }
        });
    }

    /// Applies `change` to each predecessor that has not ended.
    fn change(&self, mut change: impl FnMut(&mut Source)) {
        self.sources.send_if_modified(|sources| {
            let (mut is_changed, mut has_ended) = (false, false);
            for source in sources.iter_mut().filter(|source| !source.has_ended) {
                change(source);
                is_changed = true;
                has_ended |= source.has_ended;
            }
            if is_changed {
                (self.states).set_whole(sources.iter().any(|source| source.is_whole));
            }
            has_ended
        });
    }

    /// Returns the predecessors that have not ended.
    pub(crate) fn pending(&self) -> Vec<Predecessor> {
        let sources = self.sources.borrow();
        let pending = sources.iter().filter(|source| !source.has_ended);
        pending.map(|source| source.predecessor.clone()).collect()
    }

    fn until_ended(&self, node: NodeId) -> impl Future<Output = ()> + use<> {
        let mut sources = self.sources.subscribe();
        let is_pending =
            move |source: &Source| source.predecessor.node == node && !source.has_ended;
        async move { _ = sources.wait_for(|all| !all.iter().any(&is_pending)).await }
    }

    /// Waits until each predecessor has ended or has confirmed that the key has left it. The node
    /// `confirmed` has already done so.
    pub(crate) async fn wait_for(&self, key: &str, confirmed: Option<&NodeId>) {
        for Predecessor { node, revision } in self.pending() {
            if Some(&node) == confirmed {
                continue;
            }
            let asking = async {
                let question = |stopped| Subject::WhenStopped {
                    revision,
                    key: key.to_owned(),
                    stopped,
                };
                loop {
                    let there = (&node, Lane::Control);
                    match self.provider.ask(there, self.seat, question).await {
                        Ok(is_whole) => return is_whole,
                        Err(_) => sleep(RETRY_INTERVAL).await,
                    }
                }
            };

            tokio::select! {
                biased;
                () = self.until_ended(node.clone()) => {}
                is_whole = asking => self.change(|source| {
                    if source.predecessor.node == node {
                        source.is_whole = is_whole;
                    }
                }),
            }
        }
    }

    /// Waits until no predecessor is expected to send more. An unreachable one may still run actors.
    pub(crate) async fn until_complete(&self) {
        let node = &self.provider.node;
        let may_send = |source: &Source| {
            let is_reachable = reachable_member(node, &source.predecessor.node).is_some();
            is_reachable && !source.is_silent && !source.has_ended
        };
        let complete = async {
            let mut events = node.events();
            let mut sources = self.sources.subscribe();
            while sources.borrow_and_update().iter().any(may_send) {
                tokio::select! {
                    biased;
                    _ = sources.changed() => {}
                    event = events.next() => if event.is_none() {
                        return;
                    },
                }
            }
        };
        if !self.pending().is_empty() {
            let _ = timeout(COMPLETION_TIMEOUT, complete).await;
        }
    }

    /// Passes the items of a batch to `take`, unless it is a repeat. Returns whether it is expected.
    pub(crate) fn receive(
        &self,
        from: &NodeId,
        batch: Batch,
        take: impl FnOnce(Vec<Item>),
    ) -> bool {
        let is_sender = |source: &Source| source.predecessor.node == *from;
        let sources = self.sources.borrow();
        match sources.iter().find(|source| is_sender(source)) {
            Some(source) if batch.number < source.next_batch => return true,
            Some(source) if !source.has_ended => drop(sources),
            _ => return false,
        }

        // A key of this batch can start at once, and the others as soon as the last batch is recorded.
        self.change(|source| {
            if is_sender(source) {
                source.is_whole = batch.is_whole;
                source.next_batch = batch.number + 1;
            }
        });
        take(batch.items);
        self.change(|source| source.has_ended = batch.is_last && is_sender(source));
        true
    }

    /// Puts a predecessor's tell at the head of the queue of `actor`.
    pub(crate) fn queue<M: RemoteMessage>(&self, tell: Packed, actor: Option<&ActorRef<M>>) {
        match (tell.unpack(&self.provider.links), actor) {
            (Ok((message, context)), Some(actor)) => actor.inherit(message, context),
            (Ok(_), None) => self.provider.count_dead_letter(),
            (Err(error), _) => {
                self.provider.count_dead_letter();
                log_limited!(
                    self.provider,
                    warn,
                    "failed to decode a tell from the previous holder; it became a dead letter",
                    name = &*self.provider.name,
                    %error
                );
            }
        }
    }
}

/// Returns whether a repeat of a request would fail too.
fn is_final(error: &RemoteAskError) -> bool {
    matches!(
        error,
        RemoteAskError::NodeDown
            | RemoteAskError::ShutDown
            | RemoteAskError::NotOpened(OpenRefusal::UnknownTarget)
    )
}
