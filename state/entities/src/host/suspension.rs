//! The host's side of a [`Suspension`](crate::internal::Suspension).

use super::Host;
use super::handlers::{Done, Task};
use super::resident::Stage;
use crate::context::EntityContext;
use crate::entity::Entity;

impl<E, F, R> Host<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>> + Send + 'static,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F + Send + 'static,
{
    /// Returns whether the entity is stopped under this suspension, or `None` if its shard is not
    /// open.
    pub(super) fn suspend(&mut self, hash: u64, key: &E::Key, id: u64) -> Option<bool> {
        if !self.shards.of(hash).is_open() {
            return None;
        }
        let (resident, token) = self.shards.resident(hash, key);
        if *resident.extra().suspended_by.get_or_insert(id) != id {
            return Some(false);
        }
        self.lifecycle.serve(resident, token, None);
        Some(!matches!(resident.stage, Stage::Idle(_) | Stage::Waiting))
    }

    /// Ends a suspension, and returns whether it was still in effect.
    pub(super) fn end_suspension(&mut self, hash: u64, key: &E::Key, id: u64) -> bool {
        let Some((resident, token)) = self.shards.find(hash, key) else {
            return false;
        };
        let Some(extra) = resident.extra.as_mut() else {
            return false;
        };
        if extra.suspended_by.take_if(|by| *by == id).is_none() {
            return false;
        }
        // The data that has made the entity fail may be gone now.
        extra.failures = Default::default();
        extra.rests_until = None;
        extra.cancel_rest_timer();
        self.lifecycle.end_rest(resident, token);
        self.after(hash);
        true
    }
}
