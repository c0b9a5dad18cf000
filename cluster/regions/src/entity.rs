//! The entity that owns a replicated state, and is its only writer in a region.
//!
//! A change is durable before any caller or region sees it. So a replica never forgets a change
//! that others know, unless its store is restored. A restored store has a new history id, which
//! makes it a new replica.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entity, EntityContext, Key, ShardId};
use treewarden_persistence::{Expected, Journal, Store};
use treewarden_runtime::plumbing::guest;
use treewarden_runtime::{AskError, Failure, Reply, wire::codec};
use treewarden_sharding::Stores;

use crate::crdt::Replica;
use crate::record::{Nesting, Record};
use crate::replicated::{Change, Replicated, STATE_BYTES_MAX};

/// The message of a replicated entity: a message of the application, or another region's state.
#[derive(Serialize, Deserialize)]
pub struct Input<M>(pub(crate) Source<M>);

#[derive(Serialize, Deserialize)]
pub(crate) enum Source<M> {
    Application(M),
    /// The reply is the replica that has stored the state, or the reason why it is unreadable.
    Region(Record, Reply<Result<Replica, String>>),
}

impl<M: RemoteMessage> RemoteMessage for Input<M> {
    const NAME: &'static str = M::NAME;
    /// The bit distinguishes this type from the application's message.
    const VERSION: u32 = M::VERSION | 1 << 30;
    const COMPATIBLE_SINCE: u32 = M::COMPATIBLE_SINCE | 1 << 30;

    fn introduced_in(&self) -> u32 {
        match &self.0 {
            Source::Application(message) => message.introduced_in() | 1 << 30,
            Source::Region(..) => 0,
        }
    }
}

/// The location of an entity type's journals.
pub(crate) enum Home {
    Process(Store),
    Cluster(Stores),
}

/// The [`Entity`] that runs a [`Replicated`] state.
pub struct ReplicatedEntity<S> {
    home: Arc<Home>,
    journal: Option<Journal>,
    /// The sequence of the event that holds `state`. An append of a cancelled incarnation may still
    /// arrive, and must not be overwritten.
    sequence: u64,
    state: S,
    bytes: usize,
    nesting: Nesting,
}

impl<S: Replicated> ReplicatedEntity<S> {
    pub(crate) fn new(home: Arc<Home>) -> Self {
        Self {
            home,
            journal: None,
            sequence: 0,
            state: S::default(),
            bytes: 0,
            nesting: Nesting::Limited,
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
            // The last event stays, because the append may fail. A failed deletion only wastes
            // space until the next change.
            drop(journal.delete_to(last - 1));
        }
        self.sequence = appending.await?.sequence;
        self.state = state;
        self.bytes = record.len();
        Ok(())
    }

    /// Rejects a change whose key or state would be read back as another value, or that other regions
    /// could not reproduce by merging.
    fn check(&self, key: &S::Key, next: &S, record: &Record) -> Result<(), Failure> {
        let unreadable = |part: &str, cause: String| {
            Failure::msg(format!(
                "rejected a change, because its {part} could not be read back: {cause}; before you \
                 change a stored type, see the documentation of `Replicated`"
            ))
        };
        codec::try_out(key).map_err(|cause| unreadable("key", cause))?;
        if self.nesting == Nesting::Limited {
            codec::try_out(next).map_err(|cause| unreadable("state", cause))?;
        }

        let mut merged = self.state.clone();
        merged.merge(next);
        if Record::new(key, &merged, self.nesting)? == *record {
            Ok(())
        } else {
            Err(Failure::msg(
                "rejected a change that other regions could not reproduce by merging; change fields \
                 through their methods (`clear`, not `= Default::default()`), and merge every field \
                 in Convergent::merge",
            ))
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
            self.state = record.state(Nesting::Unlimited)?;
            self.bytes = record.len();
            if Record::new(cx.key(), &self.state, Nesting::Limited).is_err() {
                self.nesting = Nesting::Unlimited;
            }
        }
        self.journal = Some(journal);
        Ok(())
    }

    async fn handle(
        &mut self,
        Input(input): Self::Msg,
        cx: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        let key = cx.key();

        // A restored store may have lost changes. It has a new history ID, and so is a new replica.
        let replica = Replica(self.journal().store().history());
        let mut change = Change {
            key,
            replica,
            replies: Vec::new(),
        };

        // The message changes a copy, so that a rejected change leaves the state as it was.
        let mut next = self.state.clone();
        let is_local = matches!(input, Source::Application(_));
        match input {
            Source::Application(message) => next.handle(message, &mut change)?,
            // An unreadable state does not fail the entity, which keeps serving its own region.
            Source::Region(record, reply) => {
                let merged = record.state(self.nesting).map(|theirs| next.merge(&theirs));
                change.reply(
                    reply,
                    merged.map(|()| replica).map_err(|why| why.to_string()),
                );
            }
        }

        // An unchanged state is not written, which also ends its forwarding between regions.
        let record = Record::new(key, &next, self.nesting)?;
        if record != Record::new(key, &self.state, self.nesting)? {
            // Only local changes are limited, or the regions could not converge. A state that is
            // above the limit can still be changed, as long as it does not grow.
            if is_local && record.len() > STATE_BYTES_MAX.max(self.bytes) {
                tracing::warn!(
                    path = %cx.path(), bytes = record.len(),
                    "rejected a change, because the state would exceed {STATE_BYTES_MAX} bytes; \
                     divide it among several keys"
                );
                let bytes_max = STATE_BYTES_MAX as u32;

                // The askers get this error instead of their replies, and the entity keeps running.
                guest::reject(AskError::TooLarge { bytes_max }, change.replies);
                return Ok(());
            }
            if is_local {
                self.check(key, &next, &record)?;
            }
            self.write(next, record).await?;
        }

        // Replies are sent last, so that no caller or region sees a change that is not durable.
        change.replies.into_iter().for_each(|reply| reply());
        Ok(())
    }

    /// This is an estimate: trees in memory take several times the size of their encoding.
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
