//! Computes the state of an event-sourced entity as a subscriber does, without activating it.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use futures_util::FutureExt;
use tokio::time::timeout;
use treewarden_persistence::actor::Model;
use treewarden_runtime::Panic;

use super::TIMEOUT;
use crate::entity::{DurableEntity, EntityRef};
use crate::features::subscriptions::{Subscribe, Subscription};
use crate::node::Shared;
use crate::protocol::inspection::{CurrentState, Owned, STATE_BYTES, abbreviated};

/// Subscribes to the text of the states of the entity with a key.
pub(crate) type States = fn(Arc<Shared>, String) -> Subscription<Option<String>>;

/// Returns `None` for a state-stored type, whose report has its stored state.
pub(crate) fn states_of<E: DurableEntity>() -> Option<States> {
    if const { matches!(E::MODEL, Model::StateStored) } {
        return None;
    }
    Some(|shared, key| EntityRef::<E>::new(shared, key).states_with(E::state_as_text))
}

/// Returns whether the entity has events, and has not been suspected or found unreadable.
pub(super) fn may_compute(owned: &Owned) -> bool {
    owned
        .stored
        .as_ref()
        .is_some_and(|stored| !stored.events.is_empty())
        && owned
            .held
            .as_ref()
            .is_some_and(|held| held.suspects.is_empty())
        && owned.recovery_error.is_none()
}

pub(super) async fn first(
    mut states: Subscription<Option<String>>,
) -> Result<CurrentState, String> {
    let cause = match timeout(TIMEOUT, AssertUnwindSafe(states.recv()).catch_unwind()).await {
        Ok(Ok(Ok(state))) => {
            return Ok(CurrentState {
                sequence: state.position.sequence(),
                content: state.value.map(|value| abbreviated(&value, STATE_BYTES)),
            });
        }
        Ok(Ok(Err(error))) => error.to_string(),
        Ok(Err(panic)) => format!("panic: {}", Panic::from_payload(panic)),
        Err(_) => format!("no result within {TIMEOUT:?}"),
    };
    Err(format!("failed to compute its current state: {cause}"))
}
