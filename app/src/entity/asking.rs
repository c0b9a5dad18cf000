//! Sends requests to entities, and repeats those that have an idempotency key.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::backoff::grown;
use treewarden_runtime::{AskError, MessageContext};

use super::Requests;
use super::error::CallError;
use super::request::{DELETE, Request, Response, encode_headers};
use crate::messaging::Origin;
use crate::shared::Shared;

/// The first and the longest pause between the attempts of a call.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(20), Duration::from_secs(1));
/// A call is repeated if it has no response after this share of its timeout.
const ATTEMPTS: u32 = 4;
/// A command that crashes its entity is not repeated until the entity is taken down.
const CRASHES_MAX: u32 = 2;
/// This stands in for a timeout that the clock cannot represent.
const TIMEOUT_MAX: Duration = Duration::from_secs(30 * 365 * 24 * 3600);

pub(crate) fn deadline(timeout: Duration) -> Instant {
    Instant::now() + timeout.min(TIMEOUT_MAX)
}

fn requests<'a>(shared: &'a Shared, entity_type: &str) -> Result<&'a Requests, CallError> {
    shared.entity_type(entity_type).ok_or_else(|| {
        CallError::Rejected(format!(
            "the entity type {entity_type} is not running; add it with App::entities, and start \
             the app"
        ))
    })
}

/// Makes a call. The future is boxed, so that the generic caller does not compile it again.
pub(super) fn call<'a>(
    shared: &'a Shared,
    entity_type: &'a str,
    key: &'a String,
    command: Bytes,
    idempotency_key: Option<String>,
    limit: Option<Duration>,
) -> BoxFuture<'a, Result<Bytes, CallError>> {
    let Some(once) = idempotency_key else {
        return Box::pin(ask(shared, entity_type, key, command, limit));
    };
    let (origin, limit) = (
        Origin::Call { key: once },
        limit.unwrap_or(shared.call_timeout),
    );
    Box::pin(ask_with_retries(
        shared,
        entity_type,
        key,
        command,
        origin,
        limit,
    ))
}

/// Makes a call without an idempotency key.
async fn ask(
    shared: &Shared,
    entity_type: &str,
    key: &String,
    command: Bytes,
    limit: Option<Duration>,
) -> Result<Bytes, CallError> {
    let ask = requests(shared, entity_type)?.ask(key, |reply| Request {
        command,
        headers: Bytes::new(),
        reply,
    });
    let response = match limit {
        Some(limit) => ask.timeout(limit).await?,
        None => timeout(shared.call_timeout, ask)
            .await
            .map_err(|_| AskError::Timeout)??,
    };
    Ok(response?)
}

/// Deletes an entity of any type.
pub(crate) async fn delete(
    shared: &Shared,
    entity_type: &str,
    key: &String,
) -> Result<(), CallError> {
    ask(shared, entity_type, key, DELETE, None).await.map(drop)
}

/// Makes one attempt of a request that takes effect only once.
pub(crate) async fn ask_once(
    shared: &Shared,
    entity_type: &str,
    key: &String,
    command: Bytes,
    origin: &Origin,
    deadline: Instant,
) -> Result<Response, CallError> {
    let headers = encode_headers(origin);
    let ask = requests(shared, entity_type)?.ask(key, |reply| Request {
        command,
        headers,
        reply,
    });
    Ok(ask.deadline(deadline).await?)
}

/// Makes a call with an idempotency key, and repeats it until it has a response or `limit` is over.
async fn ask_with_retries(
    shared: &Shared,
    entity_type: &str,
    key: &String,
    command: Bytes,
    origin: Origin,
    limit: Duration,
) -> Result<Bytes, CallError> {
    let own = deadline(limit);
    let inherited = MessageContext::inherited().and_then(|context| context.deadline());
    let deadline = inherited.map_or(own, |inherited| inherited.min(own));
    let (mut failures, mut crashes, mut is_in_doubt) = (0, 0, false);
    loop {
        // The request keeps the whole deadline, so a slow handler finishes and the next attempt
        // gets its reply.
        let asking = ask_once(shared, entity_type, key, command.clone(), &origin, deadline);
        let error = match timeout(limit / ATTEMPTS, asking).await {
            Ok(Ok(Ok(reply))) => return Ok(reply),
            Ok(Ok(Err(refusal))) => return Err(last_error(refusal.into(), is_in_doubt)),
            Ok(Err(CallError::Ask(error))) => error,
            Ok(Err(error)) => return Err(error),
            Err(_) => AskError::Timeout,
        };
        failures += 1;
        crashes += u32::from(error == AskError::CrashedWhileHandling);
        let may_pass = match error {
            AskError::CrashedWhileHandling => crashes <= CRASHES_MAX,
            AskError::Timeout | AskError::Disconnected | AskError::NoReply => true,
            AskError::Shed | AskError::SelfAsk | AskError::Incompatible => false,
            _ => error.is_safe_to_retry(),
        };
        let pause = grown(BACKOFF.0, BACKOFF.1, 2.0, failures);
        if !may_pass || Instant::now() + pause >= deadline {
            return Err(last_error(error.into(), is_in_doubt));
        }
        is_in_doubt |= !error.is_safe_to_retry();
        sleep(pause).await;
    }
}

/// Returns the error of a repeated call. It must not claim that the command has had no effect if an
/// earlier attempt may have had one.
fn last_error(error: CallError, is_in_doubt: bool) -> CallError {
    match is_in_doubt && error.is_safe_to_retry() {
        true => AskError::Timeout.into(),
        false => error,
    }
}
