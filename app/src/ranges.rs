//! Ranges, and calls to the owner of a range.
//!
//! Every deployment divides the keys into the same ranges. A cluster has a store for each range,
//! and a single process has one store for all of them. Data of the app that is not an entity is kept
//! in [journals of a range](Range::journal), so a backup can be restored into any deployment.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use treewarden_base::env::PerProcess;
use treewarden_entities::{Entities, Entity, EntityContext, Kind, SHARDS, ShardId};
use treewarden_persistence::Store;
use treewarden_persistence::actor::cbor;
use treewarden_runtime::{AskError, Failure, Reply};

use super::deployment::{RemoteMessage, StoreOf};
use super::shared::Shared;

pub(super) const RANGES: u16 = 256;
#[cfg(feature = "cluster")]
const _: () = assert!(RANGES as usize == treewarden_sharding::RANGES);
/// The number of adjacent shards in a range.
const SHARDS_EACH: u16 = SHARDS as u16 / RANGES;

/// Returns [`RANGES`], unless a simulation uses fewer.
pub(super) fn range_count() -> u16 {
    ShardId::all().len() as u16 / SHARDS_EACH
}

/// One of the [`RANGES`] groups of keys that are stored and moved together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Range(pub(super) u16);

impl Range {
    pub(super) const JOURNAL_PREFIX: &str = "$range/";

    pub(super) fn all() -> impl Iterator<Item = Self> + Clone {
        (0..range_count()).map(Self)
    }

    /// Returns the range of the entities with this key, whatever their type.
    pub(super) fn of(key: &String) -> Self {
        Self(ShardId::of(key).get() / SHARDS_EACH)
    }

    /// Returns the name of one of this range's own journals.
    pub(super) fn journal(self, name: &str) -> String {
        format!("{}{}/{name}", Self::JOURNAL_PREFIX, self.0)
    }

    /// Splits the name of a [range's journal](Self::journal) into the range and the rest.
    pub(super) fn of_journal(journal: &str) -> Option<(Self, &str)> {
        let (range, name) = journal
            .strip_prefix(Self::JOURNAL_PREFIX)?
            .split_once('/')?;
        Some((Self(range.parse().ok()?), name))
    }

    /// Returns a key that belongs to this range.
    pub(super) fn key(self) -> String {
        static KEYS: PerProcess<Vec<String>> = PerProcess::new(|| {
            let mut keys = BTreeMap::new();
            let mut candidates = (0_u32..).map(|number| number.to_string());
            while keys.len() < range_count().into() {
                let key = candidates.next().expect("the candidates do not end");
                keys.entry(Range::of(&key)).or_insert(key);
            }
            keys.into_values().collect()
        });
        KEYS.get()[usize::from(self.0)].clone()
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The ranges that one store holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ranges {
    One(Range),
    All,
}

impl Ranges {
    pub(super) fn iter(self) -> impl Iterator<Item = Range> + Clone {
        match self {
            Self::One(Range(range)) => range..range + 1,
            Self::All => 0..range_count(),
        }
        .map(Range)
    }
}

type Service =
    Box<dyn Fn(Range, Store, Bytes) -> BoxFuture<'static, Result<Bytes, Failure>> + Send + Sync>;

/// The functions that the owner of a range runs for other nodes, by name.
#[derive(Default)]
pub(super) struct RangeServices(BTreeMap<String, Service>);

impl RangeServices {
    /// Adds a service. Its calls run concurrently, and the store may be closed during one.
    pub(super) fn add<Q, R, F>(
        &mut self,
        name: impl Into<String>,
        serve: impl Fn(Range, Store, Q) -> F + Send + Sync + 'static,
    ) where
        Q: DeserializeOwned,
        R: Serialize,
        F: Future<Output = Result<R, Failure>> + Send + 'static,
    {
        let service: Service = Box::new(move |range, store, request| {
            let serving = cbor::decode(&request).map(|request| serve(range, store, request));
            Box::pin(async move { encode(&serving.map_err(Failure::boxed)?.await?) })
        });
        self.0.insert(name.into(), service);
    }

    /// Returns the entity type that receives the calls. It has one entity in each range, so calls
    /// are routed, held during moves and checked against the owner's session like any other ask.
    pub(super) fn into_kind(self, store_of: StoreOf) -> Kind<RangeServer> {
        let services = Arc::new(self);
        Kind::new(super::backups::STORES, move |_: &String| RangeServer {
            services: services.clone(),
            store_of: store_of.clone(),
        })
    }
}

fn encode(value: &impl Serialize) -> Result<Bytes, Failure> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes).map_err(Failure::boxed)?;
    Ok(bytes.into())
}

#[derive(Serialize, Deserialize)]
pub(super) struct RangeCall {
    service: String,
    request: Bytes,
    reply: Reply<Result<Bytes, String>>,
}

impl RemoteMessage for RangeCall {
    const NAME: &'static str = "treewarden/app/range-call";
    const VERSION: u32 = 1;
}

pub(super) type RangeCalls = Entities<String, RangeCall>;

pub(super) struct RangeServer {
    services: Arc<RangeServices>,
    store_of: StoreOf,
}

impl Entity for RangeServer {
    type Key = String;
    type Msg = RangeCall;
    type Error = Failure;

    async fn handle(
        &mut self,
        call: RangeCall,
        cx: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        let Some(service) = self.services.0.get(&call.service) else {
            let error = format!("the owner's version does not have {:?}", call.service);
            call.reply.send(Err(error));
            return Ok(());
        };
        // The handler waits for the store, so that none is opened after its range has left.
        match (self.store_of)(ShardId::of(cx.key()), cx.token()).await {
            Ok(store) => {
                let serving = service(Range::of(cx.key()), store, call.request);
                tokio::spawn(async move {
                    let served = serving.await;
                    call.reply
                        .send(served.map_err(|error| format!("{error:#}")));
                });
            }
            Err(error) => call.reply.send(Err(format!("{error:#}"))),
        }
        Ok(())
    }
}

impl Shared {
    /// Calls a service on the owner of a range, once. After an error, it may or may not have run.
    pub(super) async fn call_range<R: DeserializeOwned>(
        &self,
        range: Range,
        service: &str,
        request: &impl Serialize,
    ) -> Result<R, Failure> {
        self.call_range_within(range, service, request, self.call_timeout)
            .await
    }

    /// Like [`call_range`](Self::call_range), with another timeout than that of the app's calls.
    pub(super) async fn call_range_within<R: DeserializeOwned>(
        &self,
        range: Range,
        service: &str,
        request: &impl Serialize,
        timeout: Duration,
    ) -> Result<R, Failure> {
        let calls = self.range_calls();
        let calls = calls.ok_or_else(|| Failure::msg("the app has not been started"))?;
        let (service, request) = (service.to_owned(), encode(request)?);
        let call = |reply| RangeCall {
            service,
            request,
            reply,
        };
        let ask = Box::pin(async move { calls.ask(&range.key(), call).timeout(timeout).await });
        let failed = |cause: String| Failure::msg(format!("range {range}: {cause}"));
        let reply = self.home.run(ask, || Err(AskError::Disconnected)).await;
        let reply = reply.map_err(|error| failed(error.to_string()))?;
        cbor::decode(&reply.map_err(failed)?).map_err(|error| failed(error.to_string()))
    }
}

#[cfg(all(test, feature = "cluster"))]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_those_of_a_sharding() {
        for range in Range::all() {
            assert_eq!(treewarden_sharding::range_of(&range.key()), range.0);
        }
    }
}
