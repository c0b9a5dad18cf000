//! Who goes to sleep: those whom nobody has needed for a while, and others if there are too many.
//!
//! Time is counted in ticks, of which the longest allowed idleness has four. Each entity notes the tick at which it was needed, so a message pays for a
//! store and not for a look at the clock. At each tick all are looked at, some thousands at a time. There are ticks only while somebody is awake.

use std::future::Future;
use std::mem;
use std::time::Duration;

use treewarden_runtime::{Context, Timer};

use super::Host;
use super::handlers::{Done, Task};
use super::order::{Order, Own};
use crate::context::EntityContext;
use crate::entity::{EndReason, Entity};

/// So many ticks after the one at which it was needed, an entity has been idle for long enough.
const TICKS: u16 = 4;
/// So many entities are looked at before messages have their turn.
const LOOKS_MAX: usize = 8 << 10;

/// How far the host is in looking for idle entities.
#[derive(Debug, Default)]
pub(super) struct Sweep {
    /// The next tick, while there are ticks.
    tick: Option<Timer>,
    /// The place of the shard that is next.
    next: Option<usize>,
    /// Whether it was said that all are busy.
    is_crowded: bool,
}

impl<E, F, R> Host<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>> + Send + 'static,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F + Send + 'static,
{
    pub(super) fn start_ticking(&mut self, cx: &mut Context<Self>) {
        if self.sweep.tick.is_none() {
            self.tick_later(cx);
        }
    }

    fn tick_later(&mut self, cx: &mut Context<Self>) {
        let idle_after = self.lifecycle.config.idle_after.unwrap_or(Duration::MAX);
        let tick = cx.send_after(idle_after / u32::from(TICKS), Order::own(Own::Tick));
        self.sweep.tick = Some(tick);
    }

    /// The host ends.
    pub(super) fn stop_ticking(&mut self) {
        if let Some(tick) = self.sweep.tick.take() {
            tick.cancel();
        }
    }

    pub(super) fn tick(&mut self, cx: &mut Context<Self>) {
        self.lifecycle.now = self.lifecycle.now.wrapping_add(1);
        if self.lifecycle.figures().awake.get() == 0 {
            self.sweep.tick = None;
            return;
        }
        self.tick_later(cx);
        self.sweep.next.get_or_insert(0);
        self.sweep_on(cx);
    }

    /// Looks at some more of the entities.
    pub(super) fn sweep_on(&mut self, cx: &mut Context<Self>) {
        let mut looks = 0;
        while let Some(place) = self.sweep.next.take() {
            if place == self.shards.len() {
                return;
            }
            self.sweep.next = Some(place + 1);
            looks += 1 + self.sweep_shard(place);
            if looks > LOOKS_MAX {
                // Without room for it, the next tick goes on.
                let _ = cx.myself().try_tell(Order::own(Own::Sweep));
                return;
            }
        }
    }

    fn sweep_shard(&mut self, place: usize) -> usize {
        let (id, shard) = self.shards.at(place);
        let (count, token) = (shard.table.len(), shard.token.unwrap_or_default());
        let now = self.lifecycle.now;
        for resident in shard.table.iter_mut() {
            if now.wrapping_sub(resident.used_at) > TICKS && resident.is_idle() {
                self.lifecycle.end(resident, token, EndReason::Idle);
            }
        }
        shard.table.retain(|resident| !resident.is_gone());
        if shard.table.len() < count {
            self.shards.shrink(place);
            self.finish_closing(id);
        }
        count
    }

    /// Sends idle entities to sleep until no more are awake than may be.
    #[cold]
    pub(super) fn make_room(&mut self) {
        let awake = self.lifecycle.figures().awake.get() as usize;
        for hash in mem::take(&mut self.lifecycle.newcomers) {
            self.eviction.admit(hash, &self.shards, awake);
        }
        self.lifecycle.has_grown = false;
        while self.lifecycle.is_over() {
            let Some(hash) = self.eviction.next(&mut self.shards) else {
                if !mem::replace(&mut self.sweep.is_crowded, true) {
                    let kind = self.lifecycle.entities().kind();
                    tracing::warn!(%kind, "more entities are busy than may be awake: the limit is exceeded until some of them are done");
                }
                return;
            };
            self.sweep.is_crowded = false;
            // The policy has forgotten it, so it goes also if its actor has just begun something: that is finished first.
            let found = self.shards.find_by(hash, |resident| resident.is_at_rest());
            if let Some((resident, token)) = found {
                let has_ended = self.lifecycle.end(resident, token, EndReason::Displaced);
                self.lifecycle.leaving += usize::from(!has_ended);
                self.after(hash);
            }
        }
    }
}
