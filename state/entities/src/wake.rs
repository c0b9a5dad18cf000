//! Activates the persistent entities that have durable timers, after a restart or a move.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{BoxFuture, try_join_all};
use tokio::time::sleep;
use treewarden_base::backoff::grown;
use treewarden_base::lease::Token;
use treewarden_persistence::outbox::plumbing::is_same_opening;
use treewarden_persistence::timers::pending::PendingTimers;
use treewarden_persistence::{Store, log_limited};
use treewarden_runtime::Failure;

use crate::handle::Entities;
use crate::key::{Key, ShardId};

const PAUSE_MIN: Duration = Duration::from_secs(1);
/// The longest pause before a store is read again after an error.
const RETRY_MAX: Duration = Duration::from_secs(30);
/// The longest pause before an activation is repeated.
const REPEAT_MAX: Duration = Duration::from_secs(3600);

/// Activates the entities that have durable timers in a store. It returns once all of them have
/// changed their timers.
///
/// # Errors
///
/// Fails if the store cannot be read, or has failed.
pub async fn wake_for_timers<K: Key, M: Send + 'static>(
    entities: &Entities<K, M>,
    store: &Store,
) -> Result<(), Failure> {
    let prefix = format!("{}/", entities.kind());
    let mut waiting = Vec::new();
    for timers in PendingTimers::all(store).await? {
        let Some(text) = timers.owner.strip_prefix(&prefix) else {
            continue;
        };
        match K::parse(text) {
            Some(key) => waiting.push((key, timers)),
            None => log_limited!(
                warn,
                journal = timers.owner,
                "the durable timers of an entity wait for its next message; implement Key::parse"
            ),
        }
    }

    // An entity whose start has failed stays passivated, so the activation is repeated. It has no
    // effect on an active entity.
    let mut rounds = 0;
    while !waiting.is_empty() {
        for (key, _) in &waiting {
            entities.activate(key).await;
        }
        rounds += 1;
        sleep(grown(PAUSE_MIN, REPEAT_MAX, 2.0, rounds)).await;
        if store.has_failed() {
            return Err(Failure::msg("the store has failed"));
        }
        waiting.retain(|(_, timers)| !timers.have_changed(store));
    }
    Ok(())
}

/// Returns the store of a shard.
pub(crate) type StoreOf =
    dyn Fn(ShardId, Token) -> BoxFuture<'static, Result<Store, Failure>> + Send + Sync;

/// Runs [`wake_for_timers`] for all stores of an entity type without sharding.
pub(crate) async fn wake_in_all_stores<K: Key, M: Send + 'static>(
    entities: Entities<K, M>,
    store_of: Arc<StoreOf>,
) {
    let mut failures = 0;
    while let Err(error) = try_all_stores(&entities, &*store_of).await {
        // The store reports its own problems.
        tracing::debug!(kind = %entities.kind(), %error, "failed to read the durable timers; retrying");
        failures += 1;
        sleep(grown(PAUSE_MIN, RETRY_MAX, 2.0, failures)).await;
    }
}

async fn try_all_stores<K: Key, M: Send + 'static>(
    entities: &Entities<K, M>,
    store_of: &StoreOf,
) -> Result<(), Failure> {
    let mut stores = Vec::new();
    for (shard, token) in entities.shards().here() {
        let store = store_of(shard, token).await?;
        if !stores.iter().any(|known| is_same_opening(known, &store)) {
            stores.push(store);
        }
    }

    let waking = stores.iter().map(|store| wake_for_timers(entities, store));
    try_join_all(waking.collect::<Vec<_>>()).await.map(drop)
}
