//! Finds and cancels the handler that runs a message or a timer, on any node.

use std::time::Duration;

use treewarden_runtime::Failure;

use crate::base::Range;
use crate::delivery::kinds::work_of;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::inspection::Listed;
use crate::protocol::{Handling, INTERRUPT, envelope, fingerprint};
use crate::supervision::{Source, Supervision};
use crate::tables::{Queue, payload};

const TIMEOUT: Duration = Duration::from_secs(2);

impl Handling {
    /// Returns `None` for a record that has no handler or no attempt, or that is unreadable.
    pub(super) async fn of(queue: &Queue, id: u64) -> Option<Self> {
        let (kind, entity) = queue.with(|queue, _| {
            Some((
                queue.kind,
                queue.entity(id).filter(|_| queue.is_tried(id))?.clone(),
            ))
        })?;
        let queued = payload(queue, id).await.ok()??;
        let command = work_of(kind).describe(&envelope(&queued).ok()?, &mut Listed::default());
        let (entity_type, key) = entity.split_once('/')?;
        Some(Self {
            entity_type: entity_type.into(),
            key: key.into(),
            command: fingerprint(&command.ok()??),
        })
    }

    /// Returns for how long its handler has been running on this node.
    pub(super) fn elapsed(&self, shared: &Shared) -> Option<Duration> {
        let entity_type = shared.get::<Supervision>().types.get(&*self.entity_type)?;
        let (command, elapsed) = entity_type.running(&self.key)?;
        (command.source != Source::Call && fingerprint(&command.encoded) == self.command)
            .then_some(elapsed)
    }

    /// Cancels its handler, if that is running.
    pub(super) async fn interrupt(&self, shared: &Shared) -> Result<(), Failure> {
        shared
            .call_range_within(Range::of(&self.key), INTERRUPT, self, TIMEOUT)
            .await
    }
}

pub(super) fn serve(wiring: &mut Wiring) {
    let shared = wiring.shared.clone();
    wiring
        .services
        .add(INTERRUPT, move |_, _, handling: Handling| {
            if handling.elapsed(&shared).is_some() {
                shared.get::<Supervision>().types[&*handling.entity_type]
                    .handlers
                    .cancel(&handling.key);
            }
            std::future::ready(Ok(()))
        });
}
