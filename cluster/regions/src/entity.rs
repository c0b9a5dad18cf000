//! The entity around a replicated state: the one writer of that state in its region.
//!
//! A change is durable before anybody sees it, other regions included. So a replica never forgets what others know of it, unless its store goes back in time; and
//! then the store has another history, which is another replica.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entity, EntityContext, Key, ShardId};
use treewarden_persistence::{Expected, Journal, Store};
use treewarden_runtime::plumbing::guest;
use treewarden_runtime::{AskError, Failure, Reply};
use treewarden_sharding::Stores;

use crate::crdt::Replica;
use crate::record::Record;
use crate::replicated::{Change, Replicated, STATE_BYTES_MAX};

/// What a replicated entity gets: a message of the application, or a state of another region.
#[derive(Serialize, Deserialize)]
pub struct Input<M>(pub(crate) Source<M>);

#[derive(Serialize, Deserialize)]
pub(crate) enum Source<M> {
    Application(M),
    /// Answered with who has it durably, or why it can't be read.
    Region(Record, Reply<Result<Replica, String>>),
}

impl<M: RemoteMessage> RemoteMessage for Input<M> {
    const NAME: &'static str = M::NAME;
    /// Not to be taken for the bare message.
    const VERSION: u32 = M::VERSION | 1 << 30;
}

/// Where the journals of a kind are.
pub(crate) enum Home {
    Process(Store),
    Cluster(Stores),
}

/// A [`Replicated`] state as an [`Entity`].
pub struct ReplicatedEntity<S> {
    home: Arc<Home>,
    journal: Option<Journal>,
    /// Of the event that `state` is. An append of an incarnation that was cut off may still arrive, and must not be written over.
    sequence: u64,
    state: S,
    bytes: usize,
}

impl<S: Replicated> ReplicatedEntity<S> {
    pub(crate) fn new(home: Arc<Home>) -> Self {
        Self {
            home,
            journal: None,
            sequence: 0,
            state: S::default(),
            bytes: 0,
        }
    }

    fn journal(&self) -> &Journal {
        self.journal.as_ref().expect("it has started")
    }

    async fn write(&mut self, state: S, record: Record) -> Result<(), Failure> {
        let journal = self.journal();
        let last = self.sequence;
        let appending = journal.append(Expected::At(last), &[record.event()]);
        if last > 1 {
            // Not the last one, because the append may fail. Only room depends on it, and the next change deletes what is left.
            drop(journal.delete_to(last - 1));
        }
        self.sequence = appending.await?.sequence;
        (self.state, self.bytes) = (state, record.len());
        Ok(())
    }

    /// Refuses a change that other regions could not follow.
    fn check(&self, key: &S::Key, next: &S, record: &Record) -> Result<(), Failure> {
        let mut merged = self.state.clone();
        merged.merge(next);
        match Record::new(key, &merged)? == *record {
            true => Ok(()),
            false => Err(Failure::msg(
                "other regions would not get the same state from this change: change fields by their methods (`clear`, not `= Default::default()`), and merge each of them in Convergent::merge",
            )),
        }
    }
}

impl<S: Replicated> Entity for ReplicatedEntity<S> {
    type Key = S::Key;
    type Msg = Input<S::Msg>;
    type Error = Failure;

    async fn started(&mut self, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        let store = match &*self.home {
            Home::Process(store) => store.clone(),
            Home::Cluster(stores) => stores.store(ShardId::of(cx.key()), cx.token()).await?,
        };
        let journal = store.journal(format!("{}/{}", cx.entities().kind(), cx.key().text()));
        self.sequence = journal.last_sequence();
        if let Some(record) = Record::last(&journal).await? {
            (self.state, self.bytes) = (record.state()?, record.len());
        }
        self.journal = Some(journal);
        Ok(())
    }

    async fn handle(
        &mut self,
        Input(input): Self::Msg,
        cx: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        let (key, replica) = (cx.key(), Replica(self.journal().store().history()));
        let mut change = Change {
            key,
            replica,
            replies: Vec::new(),
        };
        let mut next = self.state.clone();
        let is_local = matches!(input, Source::Application(_));
        match input {
            Source::Application(message) => next.handle(message, &mut change)?,
            // What can't be read is no failure of this entity, which goes on for its own region.
            Source::Region(record, reply) => {
                let merged = record.state().map(|theirs| next.merge(&theirs));
                change.reply(
                    reply,
                    merged.map(|()| replica).map_err(|why| why.to_string()),
                );
            }
        }
        let record = Record::new(key, &next)?;
        if record != Record::new(key, &self.state)? {
            if is_local && record.len() > STATE_BYTES_MAX.max(self.bytes) {
                tracing::warn!(
                    path = %cx.path(), bytes = record.len(),
                    "rejected a change, because the state would exceed {STATE_BYTES_MAX} bytes; \
                     divide it among several keys"
                );
                let bytes_max = STATE_BYTES_MAX as u32;
                guest::reject(AskError::TooLarge { bytes_max }, change.replies);
                return Ok(());
            }
            if is_local {
                self.check(key, &next, &record)?;
            }
            self.write(next, record).await?;
        }
        change.replies.into_iter().for_each(|reply| reply());
        Ok(())
    }

    /// A guess: trees in memory take some times as much as their bytes.
    fn memory(&self) -> usize {
        size_of::<Self>() + 4 * self.bytes
    }
}

impl<S> fmt::Debug for ReplicatedEntity<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ReplicatedEntity")
            .field(&self.journal)
            .finish()
    }
}
