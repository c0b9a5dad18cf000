//! Work that continues after a handler has returned: the replies of a persistent entity that wait
//! for their events.
//!
//! The host polls this work itself, so it needs no task, and the entity can handle further messages
//! in the meantime. The work outlives its entity and its host, because its events may still become
//! durable.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use treewarden_runtime::plumbing::guest::{Guest, Travelling};

use super::Host;
use super::handlers::{Done, Task};
use super::resident::Stage;
use crate::context::{Background, EntityContext};
use crate::entity::Entity;

/// The background work of one entity. It resolves to the hash of the entity's key.
pub(super) struct BackgroundWork {
    hash: u64,
    work: Option<Background>,
}

impl BackgroundWork {
    pub(super) fn new(hash: u64, work: Background) -> Self {
        let work = Some(work);
        Self { hash, work }
    }
}

impl Future for BackgroundWork {
    type Output = u64;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<u64> {
        // The work is not a handler, so it inherits no context and is not part of wait cycles.
        let outside = Guest::new(0, &Travelling::default());
        let polled = outside.poll(Pin::new(&mut self.work), cx, |()| false);
        polled.map(|result| {
            if let Err(panic) = result {
                tracing::error!(%panic, "the background work of an entity panicked");
            }
            self.hash
        })
    }
}

impl<E, F, R> Host<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>> + Send + 'static,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F + Send + 'static,
{
    /// Lets an idle entity see the result of its background work. A busy entity checks it at the
    /// end of its handler.
    pub(super) fn background_ended(&mut self, hash: u64) {
        let found = self
            .shards
            .find_by(hash, &|resident| matches!(resident.stage, Stage::Idle(_)));
        if let Some((resident, token)) = found
            && let Stage::Idle(entity) = &mut resident.stage
            && let Err(failure) = entity.check_background()
        {
            self.lifecycle.repair(resident, token, failure);
            self.after(hash);
        }
    }
}
