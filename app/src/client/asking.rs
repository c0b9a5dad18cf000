//! Sends requests to entities.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::time::Instant;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_runtime::{AskError, Criticality, Failure, MessageContext};

use super::caller::{Caller, with_caller};
use super::heartbeat::Heartbeat;
use super::retry_state::Safeguard;
use super::retrying::{Retries, with_retries};
use crate::base::{CallError, Range, deadline};
use crate::node::Shared;
use crate::protocol::{
    CallAttempt, CallId, DELETE, Origin, Request, Response, Retrier, Trace, encode_headers,
    key_window,
};
use crate::supervision::{EntityType, Supervision, current_retrier, is_in_handler};

/// An entity sheds a request this soon after its start, or before its deadline. A refusal in
/// between means that the route to its owner was blocked, and a retry may find another owner.
const SHED_WITHIN: Duration = Duration::from_secs(4);

/// Whether a cluster may run a command's handler again, after the entity's node was lost during a
/// call. At most one run commits.
///
/// A call with an [idempotency key](crate::Call::idempotency_key), a message and a timer are always
/// repeated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Repeatable {
    /// The handler may have effects in other systems. A call that may have started fails.
    #[default]
    No,
    /// The handler's effects are requested through its context, or are harmless to repeat.
    Yes,
    /// The handler can be repeated, and stores nothing.
    ReadOnly,
}

/// What a caller can set.
#[derive(Default)]
pub(crate) struct CallOptions {
    pub(crate) timeout: Option<Duration>,
    pub(crate) criticality: Option<Criticality>,
    pub(crate) idempotency_key: Option<String>,
    pub(crate) is_key_unique: bool,
    /// The operator who makes a call with an idempotency key.
    pub(crate) operator: Option<Box<str>>,
    pub(crate) repeatable: Repeatable,
    /// The work that has created the handle. It counts if the calling task belongs to no work.
    pub(crate) retrier: Option<Retrier>,
}

impl CallOptions {
    pub(crate) fn new(repeatable: Repeatable) -> Self {
        Self {
            repeatable,
            ..Self::default()
        }
    }
}

fn find<'a>(shared: &'a Shared, entity_type: &str) -> Result<&'a EntityType, CallError> {
    let found = shared
        .try_get::<Supervision>()
        .and_then(|supervision| supervision.types.get(entity_type));
    found.ok_or_else(|| {
        CallError::Rejected(format!(
            "the entity type {entity_type} is not running; add it with App::entities, and start \
             the app"
        ))
    })
}

/// Sends a command to an entity, and returns its encoded reply.
///
/// A call with an idempotency key can be repeated until its deadline. A call without one is
/// repeated only in a deployment in which the caller can outlive the entity's owner, and then as
/// far as `options.repeatable` allows.
///
/// The future is boxed, so that the generic caller does not compile it again.
pub(crate) fn call<'a>(
    shared: &'a Shared,
    entity_type: &'a str,
    key: &'a String,
    command: Bytes,
    options: CallOptions,
) -> BoxFuture<'a, Result<Bytes, CallError>> {
    // If the caller is an activity, this wait does not count toward its heartbeat timeout.
    Heartbeat::excuse_in_task(Box::pin(async move {
        let to = find(shared, entity_type)?;
        let supervision = shared.get::<Supervision>();
        let pending = to.calls.start(key);
        let arrival = Instant::now();
        let (context, deadline) = context_of(shared, &options);

        // An activity that has ended must not call other entities. The owner of the activity's
        // range confirms that it is pending, because this node may have lost that range.
        if let Some(caller) = Caller::outside_of(entity_type, key)
            && let Err(error) = Box::pin(caller.check(shared, deadline)).await
        {
            pending.finish(Some(&error));
            return Err(error);
        }

        // A handler's call finishes work that was already admitted, so it needs no permit.
        let admitted = if is_in_handler() {
            Ok(None)
        } else {
            supervision
                .admission
                .enter(key, Some(context.criticality()), deadline)
                .await
        };

        // This loop runs at most twice, because the second request carries no deadline.
        let command = &command;
        let context = &context;
        let send = move |mut origin: Option<Origin>| async move {
            loop {
                let headers = origin.as_ref().map(encode_headers).unwrap_or_default();
                let headers = with_caller(headers, entity_type, key);
                let asked = ask(shared, to, key, command.clone(), headers, context).await;
                // This caller still waits, so a refusal as late shows that the clocks differ.
                let is_late = matches!(&asked, Ok(Err(refusal)) if refusal.is_late());
                if !is_late || origin.as_mut().and_then(Origin::take_deadline_ms).is_none() {
                    return asked;
                }
            }
        };

        // `admitted` is only borrowed, so that one permit covers all attempts.
        let deadline_ms = shared.profile.repeats_calls.then(|| unix_ms_of(deadline));
        let retries = Retries {
            calls: &to.calls,
            deadline,
            failover: &|| shared.agreement.failover(Range::of(key)),
            is_stopping: &|| supervision.stopping.has_begun(),
        };
        let retrier = current_retrier().or(options.retrier);
        let mut result = match (&admitted, options.idempotency_key) {
            (Err(error), _) => Err((*error).into()),
            (Ok(_), Some(idempotency_key)) => {
                // A key that is used again after its expiry starts a new command. The window keeps
                // the keys that the two commands derive apart, so a unique key needs none.
                let window = if options.is_key_unique {
                    0
                } else {
                    key_window(&idempotency_key, shared.idempotency_retention, now_ms())
                };

                // The key makes every attempt safe, so it does not matter whether an earlier one is
                // in doubt.
                let attempt = |_| {
                    send(Some(Origin::Call {
                        key: idempotency_key.clone(),
                        window,
                        operator: options.operator.clone(),
                        retrier,
                        deadline_ms,
                    }))
                };
                with_retries(&retries, Safeguard::Key, attempt).await
            }
            (Ok(_), None) if shared.profile.repeats_calls => {
                call_with_id(
                    &retries,
                    supervision.call_ids.issue(),
                    options.repeatable,
                    deadline_ms,
                    retrier,
                    send,
                )
                .await
            }

            // The caller cannot outlive the owner, so this is a single attempt.
            (Ok(_), None) => {
                let origin = retrier.map(CallAttempt::single).map(Origin::Attempt);
                match send(origin).await {
                    Ok(response) => response.map_err(CallError::from),
                    Err(error) => Err(error.into()),
                }
            }
        };

        // The reply may come from the memory of a process that another one has replaced.
        if result.is_ok()
            && let Some(confirming) = shared.agreement.confirm_reply(arrival, deadline)
            && let Err(error) = confirming.await
        {
            result = Err(error.into());
        }

        // If a handler has made this call and the stop of this node may have caused the error, the
        // handler counts as interrupted.
        if let Err(CallError::Ask(error)) = result {
            supervision.stopping.note_error(error);
        }
        pending.finish(result.as_ref().err());
        supervision.note_activity();
        result
    }))
}

/// Returns the context of a call, and its deadline.
fn context_of(shared: &Shared, options: &CallOptions) -> (MessageContext, Instant) {
    let inherited = MessageContext::inherited().unwrap_or_default();
    let own = deadline(options.timeout.unwrap_or(shared.call_timeout));
    let deadline = inherited
        .deadline()
        .map_or(own, |deadline| deadline.min(own));
    let criticality = options.criticality.unwrap_or(inherited.criticality());
    let context = inherited
        .with_deadline(deadline)
        .with_criticality(criticality);
    (context, deadline)
}

/// Returns a deadline on the wall clock, rounded up.
///
/// A link carries only the remaining time, which starts again when a paused node reads its socket,
/// or when a partition ends. The owner therefore checks this time as well.
fn unix_ms_of(deadline: Instant) -> u64 {
    let left = deadline.saturating_duration_since(Instant::now());
    now_ms() + left.as_millis() as u64 + 1
}

/// Makes a call that outlives the owner of its entity, as far as its handler allows.
async fn call_with_id<F: Future<Output = Result<Response, AskError>>>(
    retries: &Retries<'_>,
    id: CallId,
    repeatable: Repeatable,
    deadline_ms: Option<u64>,
    retrier: Option<Retrier>,
    send: impl Fn(Option<Origin>) -> F,
) -> Result<Bytes, CallError> {
    let is_single = repeatable == Repeatable::No;
    let safeguard = if is_single {
        Safeguard::None
    } else {
        Safeguard::Id
    };
    let attempt = |is_in_doubt| {
        send(Some(Origin::Attempt(CallAttempt {
            id,
            supersedes: is_in_doubt && repeatable == Repeatable::Yes,
            is_single,
            deadline_ms,
            retrier,
        })))
    };
    with_retries(retries, safeguard, attempt).await
}

/// Makes one attempt. The `Response` is the entity's reply or its refusal.
async fn ask(
    shared: &Shared,
    to: &EntityType,
    key: &String,
    command: Bytes,
    headers: Bytes,
    context: &MessageContext,
) -> Result<Response, AskError> {
    // A node that is draining its commands sends requests only while handlers still run, because a
    // handler may be waiting for the reply.
    if !shared.get::<Supervision>().admits_request() {
        return Err(AskError::Dead);
    }

    let ask = to.requests.ask(key, |reply| Request {
        command,
        headers,
        reply,
        has_joined: false,
    });
    let begun = Instant::now();
    let deadline = context.deadline();

    // An entity sheds a request soon after its start or shortly before its deadline. A refusal in
    // between means that the route to the owner was blocked, and a retry may find another owner.
    let was_shed = || {
        begun.elapsed() < SHED_WITHIN
            || deadline.is_some_and(|at| at < Instant::now() + SHED_WITHIN)
    };

    match ask.context(context.clone()).await {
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
        ..CallOptions::new(Repeatable::Yes)
    };
    call(shared, entity_type, key, DELETE, options)
        .await
        .map(drop)
}

/// Makes one attempt of a request that takes effect only once. `entity` is `type/key`. The attempt
/// ends with a failover of the entity's range.
pub(crate) async fn ask_once(
    shared: &Shared,
    entity: &str,
    command: Bytes,
    origin: &Origin,
) -> Result<Response, CallError> {
    let (entity_type, key) = entity.split_once('/').unwrap_or_default();
    let key = key.to_owned();
    let deadline = deadline(shared.call_timeout);
    let to = find(shared, entity_type)?;
    let headers = encode_headers(origin);
    let admission = &shared.get::<Supervision>().admission;
    let _permit = admission.enter(&key, None, deadline).await?;
    let context = origin.trace().map(Trace::context).unwrap_or_default();
    let context = context.with_deadline(deadline);
    // A link to a lost node can stay silent for much longer than its failover takes.
    let failover = shared.agreement.failover(Range::of(&key));
    tokio::select! {
        biased;
        asked = ask(shared, to, &key, command, headers, &context) => Ok(asked?),
        () = failover => Err(AskError::Disconnected.into()),
    }
}

/// Like [`ask_once`], for a caller that treats all errors alike.
pub(crate) async fn ask_or_fail(
    shared: &Shared,
    entity: &str,
    command: Bytes,
    origin: &Origin,
) -> Result<(), Failure> {
    let response = ask_once(shared, entity, command, origin).await?;
    response
        .map(drop)
        .map_err(|error| Failure::msg(error.cause))
}
