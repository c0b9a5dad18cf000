//! [`Setback`]: a failure that affects the next requests of an entity.

use bytes::Bytes;
use tokio::time::Instant;
use treewarden_runtime::{Failure, Severity, SystemEvent};

use super::request::{DELETE, Refusal, identity};
use crate::shared::Shared;
use crate::supervision::UNREADABLE_FOR;

pub(super) enum Setback {
    /// The recovery has failed, so the state is not the stored one. Only a deletion may run.
    Unreadable { cause: String, since: Instant },
    /// The last handler has failed or was cancelled. The attempts that have joined it do not run.
    Failed { headers: Bytes, refusal: Refusal },
}

impl Setback {
    /// Reports an entity whose recovery has failed.
    pub(super) fn unreadable(
        shared: &Shared,
        entity_type: &str,
        key: &str,
        failure: &Failure,
    ) -> Self {
        let cause = format!("{failure:#}");
        tracing::warn!(
            target: "treewarden::app",
            entity = format_args!("{entity_type}/{key}"), error = cause,
            "failed to recover an entity; it refuses all commands except its deletion"
        );
        let supervision = shared.supervision();
        let entity_type = &supervision.types[entity_type];
        shared.system.emit_event(|| {
            let path = entity_type.requests.path_of(&key.to_owned());
            SystemEvent::new(path, "entity.failed", &*cause)
                .severity(Severity::Warn)
                .reason("failed")
        });
        entity_type.note_unreadable(key, &cause);
        supervision.note_activity();
        Self::Unreadable {
            cause,
            since: Instant::now(),
        }
    }

    pub(super) fn is_unreadable(&self) -> bool {
        matches!(self, Self::Unreadable { .. })
    }

    /// Returns whether the entity should try to recover again, in case its data was repaired.
    pub(super) fn is_outdated(&self) -> bool {
        matches!(self, Self::Unreadable { since, .. } if since.elapsed() >= UNREADABLE_FOR)
    }

    /// Returns the reason why a request must not run. `joined` has its headers if it has joined an
    /// earlier attempt.
    pub(super) fn refusal(&self, command: &Bytes, joined: Option<&[u8]>) -> Option<Refusal> {
        match self {
            Self::Unreadable { cause, .. } => {
                (*command != DELETE).then(|| Refusal::unreadable(cause.clone()))
            }
            Self::Failed { headers, refusal } => {
                (identity(joined?) == identity(headers)).then(|| refusal.clone())
            }
        }
    }
}
