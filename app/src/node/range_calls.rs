//! Calls to the owner of a range, and the services that handle them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, Either, select};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep};
use treewarden_base::backoff::grown;
use treewarden_base::lease::Token;
use treewarden_entities::{Entities, Entity, EntityContext, Kind, ShardId};
use treewarden_persistence::Store;
use treewarden_persistence::actor::cbor;
use treewarden_runtime::{AskError, Failure};

use super::Shared;
use crate::base::backups::STORES;
use crate::base::{Range, deadline};
use crate::protocol::{RangeCall, RangeError, RangeErrorKind};

/// The first pause between the attempts to notify an owner.
const BACKOFF_FIRST: Duration = Duration::from_millis(50);
/// The longest pause between the attempts to notify an owner.
const BACKOFF_MAX: Duration = Duration::from_secs(2);
const QUERY_PAUSE: Duration = Duration::from_millis(200);
/// The timeout of one attempt to notify an owner.
const NOTIFY_ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout of all attempts to notify an owner.
const NOTIFY_TOTAL_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the store of a shard that this process owns with this fencing token.
pub(crate) type StoreOf =
    Arc<dyn Fn(ShardId, Token) -> BoxFuture<'static, Result<Store, Failure>> + Send + Sync>;

type Service =
    Box<dyn Fn(Range, Store, Bytes) -> BoxFuture<'static, Result<Bytes, Failure>> + Send + Sync>;

/// The functions that the owner of a range runs for other nodes, by name.
#[derive(Default)]
pub(crate) struct RangeServices(BTreeMap<String, Service>);

impl RangeServices {
    /// Adds a service. Its calls run concurrently, and the store may be closed during one.
    pub(crate) fn add<Q, R, F>(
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
    pub(crate) fn into_kind(self, store_of: StoreOf) -> Kind<RangeServer> {
        let services = Arc::new(self);
        Kind::new(STORES, move |_: &String| RangeServer {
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

fn decode<R: DeserializeOwned>(range: Range, reply: &[u8]) -> Result<R, Failure> {
    cbor::decode(reply).map_err(|error| RangeError::undecodable(range, error).into())
}

/// What a service does with its store.
#[derive(Clone, Copy, PartialEq)]
enum Access {
    /// Its reply may come from memory, so it must be confirmed.
    Read,
    /// The store fences its writes.
    Any,
}

type Calling<'a> = BoxFuture<'a, Result<Bytes, Failure>>;

pub(crate) type RangeCalls = Entities<String, RangeCall>;

pub(crate) struct RangeServer {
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
            let error = RangeError::unknown_service(&call.service);
            call.reply.send(Err(error));
            return Ok(());
        };
        let deadline = cx.message().and_then(|message| message.deadline());
        // The handler waits for the store, so that none is opened after its range has left.
        match (self.store_of)(ShardId::of(cx.key()), cx.token()).await {
            Ok(_) if deadline.is_some_and(|deadline| deadline <= Instant::now()) => {
                let error = AskError::Expired.into();
                call.reply.send(Err(RangeError::failed(&error, false)));
            }
            Ok(store) => {
                let serving = service(Range::of(cx.key()), store.clone(), call.request);
                tokio::spawn(async move {
                    let served = serving.await;
                    let failed = |error| RangeError::failed(&error, store.is_closed());
                    call.reply.send(served.map_err(failed));
                });
            }
            Err(error) => call.reply.send(Err(RangeError::failed(&error, false))),
        }
        Ok(())
    }
}

/// The generic methods only encode and decode, so that the calls are compiled once.
impl Shared {
    /// Calls a service on the owner of a range, once. After an error, it may or may not have run.
    pub(crate) async fn call_range<R: DeserializeOwned>(
        &self,
        range: Range,
        service: &str,
        request: &impl Serialize,
    ) -> Result<R, Failure> {
        self.call_range_within(range, service, request, self.call_timeout)
            .await
    }

    /// Like [`call_range`](Self::call_range), with another timeout than that of the app's calls.
    pub(crate) async fn call_range_within<R: DeserializeOwned>(
        &self,
        range: Range,
        service: &str,
        request: &impl Serialize,
        timeout: Duration,
    ) -> Result<R, Failure> {
        let calling = self.call_encoded(range, service, Access::Any, encode(request)?, timeout);
        decode(range, &calling.await?)
    }

    /// Calls a service that only reads, once.
    pub(crate) async fn read_range_within<R: DeserializeOwned>(
        &self,
        range: Range,
        service: &str,
        request: &impl Serialize,
        timeout: Duration,
    ) -> Result<R, Failure> {
        let reading = self.call_encoded(range, service, Access::Read, encode(request)?, timeout);
        decode(range, &reading.await?)
    }

    /// Calls a service that only reads, and repeats that if the range moves or loses its owner,
    /// until the timeout of the app's calls.
    pub(crate) async fn query_range<R: DeserializeOwned>(
        &self,
        range: Range,
        service: &str,
        request: &impl Serialize,
    ) -> Result<R, Failure> {
        self.query_range_within(range, service, request, self.call_timeout)
            .await
    }

    /// Like [`query_range`](Self::query_range), with another timeout for the service. A range that
    /// stays unavailable still fails within the timeout of the app's calls.
    pub(crate) async fn query_range_within<R: DeserializeOwned>(
        &self,
        range: Range,
        service: &str,
        request: &impl Serialize,
        timeout: Duration,
    ) -> Result<R, Failure> {
        let querying = self.query_encoded(range, service, encode(request)?, timeout);
        decode(range, &querying.await?)
    }

    /// Calls an idempotent service, and retries across a move or a failover.
    pub(crate) async fn notify_range(
        &self,
        range: Range,
        service: &str,
        request: &impl Serialize,
    ) -> Result<(), Failure> {
        let notifying = self.notify_encoded(range, service, encode(request)?);
        notifying.await.map(drop)
    }

    fn call_encoded<'a>(
        &'a self,
        range: Range,
        service: &'a str,
        access: Access,
        request: Bytes,
        timeout: Duration,
    ) -> Calling<'a> {
        Box::pin(async move {
            let calls = self.range_calls()?;
            let call = |reply| RangeCall {
                service: service.to_owned(),
                request,
                reply,
            };
            let ask = Box::pin(async move {
                let arrival = Instant::now();
                let deadline = deadline(timeout);
                let reply = calls.ask(&range.key(), call).timeout(timeout).await?;
                if access == Access::Read
                    && reply.is_ok()
                    && let Some(confirming) = self.agreement.confirm_reply(arrival, deadline)
                {
                    confirming.await?;
                }
                Ok(reply)
            });
            let reply = self.home.run(ask, || Err(AskError::Disconnected)).await;
            let reply = reply.map_err(|error| RangeError::unanswered(range, error))?;
            Ok(reply.map_err(|error| RangeError::new(range, error))?)
        })
    }

    fn query_encoded<'a>(
        &'a self,
        range: Range,
        service: &'a str,
        request: Bytes,
        timeout: Duration,
    ) -> Calling<'a> {
        Box::pin(async move {
            let retries_end = deadline(self.call_timeout);
            let deadline = deadline(timeout);
            let may_pass = |error: &Failure| {
                let kinds = [RangeErrorKind::Interrupted, RangeErrorKind::StoreClosed];
                let is_in_time = Instant::now() + QUERY_PAUSE < retries_end;
                let is_awaited =
                    RangeErrorKind::Unavailable.matches(error) && self.agreement.expects_owners();
                self.profile.repeats_calls
                    && is_in_time
                    && (is_awaited || kinds.iter().any(|kind| kind.matches(error)))
            };
            loop {
                let failover = self.agreement.failover(range);
                let left = deadline.saturating_duration_since(Instant::now());
                let calling =
                    self.call_encoded(range, service, Access::Read, request.clone(), left);
                match select(calling, failover).await {
                    Either::Left((Err(error), _)) if may_pass(&error) => {}
                    Either::Left((result, _)) => return result,
                    Either::Right(_) => continue,
                }
                sleep(QUERY_PAUSE).await;
            }
        })
    }

    fn notify_encoded<'a>(&'a self, range: Range, service: &'a str, request: Bytes) -> Calling<'a> {
        Box::pin(async move {
            let started = Instant::now();
            let mut failures = 0;
            loop {
                let calling = self.call_encoded(
                    range,
                    service,
                    Access::Any,
                    request.clone(),
                    NOTIFY_ATTEMPT_TIMEOUT,
                );
                match calling.await {
                    Err(_) if started.elapsed() < NOTIFY_TOTAL_TIMEOUT => {}
                    result => return result,
                }
                failures += 1;
                sleep(grown(BACKOFF_FIRST, BACKOFF_MAX, 2.0, failures)).await;
            }
        })
    }
}
