//! Sends requests to entities.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::time::Instant;
use treewarden_runtime::{AskError, Criticality, MessageContext};

use super::error::CallError;
use super::request::{DELETE, Request, Response, encode_headers};
use super::retrying::with_retries;
use crate::messaging::{Origin, Trace};
use crate::shared::Shared;
use crate::supervision::{EntityType, is_in_handler};

/// This stands in for a timeout that the clock cannot represent.
const TIMEOUT_MAX: Duration = Duration::from_secs(30 * 365 * 24 * 3600);

/// An entity sheds a request this soon after its start, or before its deadline. A refusal in
/// between means that the route to its owner was blocked, and a retry may find another owner.
const SHED_WITHIN: Duration = Duration::from_secs(4);

pub(crate) fn deadline(timeout: Duration) -> Instant {
    Instant::now() + timeout.min(TIMEOUT_MAX)
}

/// What a caller can set.
#[derive(Default)]
pub(super) struct CallOptions {
    pub(super) timeout: Option<Duration>,
    pub(super) criticality: Option<Criticality>,
    pub(super) idempotency_key: Option<String>,
}

fn find<'a>(shared: &'a Shared, entity_type: &str) -> Result<&'a EntityType, CallError> {
    let found = shared
        .try_supervision()
        .and_then(|it| it.types.get(entity_type));
    found.ok_or_else(|| {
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
    options: CallOptions,
) -> BoxFuture<'a, Result<Bytes, CallError>> {
    Box::pin(async move {
        let to = find(shared, entity_type)?;
        let pending = to.calls.start(key);
        let inherited = MessageContext::inherited().unwrap_or_default();
        let own = deadline(options.timeout.unwrap_or(shared.call_timeout));
        // A command that has started commits even after its deadline, so its calls must still work.
        let deadline = inherited
            .deadline()
            .filter(|_| !is_in_handler())
            .map_or(own, |it| it.min(own));
        let criticality = options.criticality.unwrap_or(inherited.criticality());
        let context = inherited
            .with_deadline(deadline)
            .with_criticality(criticality);
        // A handler's call finishes work that was already admitted.
        let admitted = match is_in_handler() {
            true => Ok(None),
            false => {
                shared
                    .supervision()
                    .admission
                    .enter(key, Some(criticality), deadline)
                    .await
            }
        };
        let result = match (&admitted, options.idempotency_key) {
            (Err(error), _) => Err((*error).into()),
            (Ok(_), None) => match ask(shared, to, key, (command, Bytes::new()), context).await {
                Ok(response) => response.map_err(CallError::from),
                Err(error) => Err(error.into()),
            },
            (Ok(_), Some(once)) => {
                let request = (command, encode_headers(&Origin::Call { key: once }));
                let attempt = || ask(shared, to, key, request.clone(), context.clone());
                with_retries(&to.calls, deadline, attempt).await
            }
        };
        if let Err(CallError::Ask(error)) = result {
            shared.supervision().stopping.note_error(error);
        }
        pending.finish(result.as_ref().err());
        shared.supervision().note_activity();
        result
    })
}

/// Makes one attempt.
async fn ask(
    shared: &Shared,
    to: &EntityType,
    key: &String,
    (command, headers): (Bytes, Bytes),
    context: MessageContext,
) -> Result<Response, AskError> {
    if !shared.supervision().admits_request() {
        return Err(AskError::Dead);
    }
    let ask = to.requests.ask(key, |reply| Request {
        command,
        headers,
        reply,
        has_joined: false,
    });
    let (begun, deadline) = (Instant::now(), context.deadline());
    let was_shed = || {
        begun.elapsed() < SHED_WITHIN
            || deadline.is_some_and(|at| at < Instant::now() + SHED_WITHIN)
    };
    match ask.context(context).await {
        // The next owner can handle the request, as after the loss of the node.
        Ok(Err(refusal)) if refusal.is_interrupted() => Err(AskError::Disconnected),
        // Links have one code for both errors.
        Err(AskError::Refused) if was_shed() => Err(AskError::Shed),
        asked => asked,
    }
}

/// Deletes an entity of any type.
pub(crate) async fn delete(
    shared: &Shared,
    entity_type: &str,
    key: &String,
) -> Result<(), CallError> {
    // An operator must get through to an overloaded entity.
    let options = CallOptions {
        criticality: Some(Criticality::Critical),
        ..CallOptions::default()
    };
    call(shared, entity_type, key, DELETE, options)
        .await
        .map(drop)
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
    let (to, request) = (
        find(shared, entity_type)?,
        (command, encode_headers(origin)),
    );
    let _permit = shared
        .supervision()
        .admission
        .enter(key, None, deadline)
        .await?;
    let context = origin.trace().map(Trace::context).unwrap_or_default();
    let context = context.with_deadline(deadline);
    Ok(ask(shared, to, key, request, context).await?)
}
