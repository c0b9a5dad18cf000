//! Passivates entities that are idle, and evicts entities when there are too many.
//!
//! Time is counted in ticks, with four ticks per idle timeout. Each entity records the tick of its
//! last use, so a message costs one store and no clock read. At each tick, all entities are
//! checked, a few thousand at a time. Ticks run only while some entity is active.

use std::future::Future;
use std::mem;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_runtime::{Context, Timer};

use super::Host;
use super::handlers::{Done, Task};
use super::lifecycle::Deferred;
use super::message::{Control, HostMessage};
use crate::context::EntityContext;
use crate::entity::{EndReason, Entity};

/// The number of ticks in the idle timeout.
const TICKS: u16 = 4;
/// This many entities are checked before the host returns to its mailbox.
const CHECKS_MAX: usize = 8 << 10;
/// The most active entities of a protected type that have no data.
const WITHOUT_DATA_MAX: u64 = 16 << 10;
/// One eviction skips at most this many of them because they are busy.
const SKIPS_MAX: usize = 16;
/// The pause before an eviction that has found no idle entity is repeated.
const EVICTION_PAUSE: Duration = Duration::from_millis(250);
/// Stopping entities are reported once they alone have exceeded a limit for this long.
const LINGERING_AFTER: Duration = Duration::from_secs(10);

/// The progress of the check for idle entities.
#[derive(Debug, Default)]
pub(super) struct Sweep {
    /// The timer of the next tick, while ticks are running.
    tick: Option<Timer>,
    /// The timer of the next eviction, while busy or stopping entities exceed a limit.
    eviction: Option<Timer>,
    /// The index of the next shard to check.
    next: Option<usize>,
    /// Whether the warning that all entities are busy has been logged.
    is_crowded: bool,
    /// Since when the evicted entities that are still stopping have exceeded a limit.
    lingering_since: Option<Instant>,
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
        let tick = cx.send_after(
            idle_after / u32::from(TICKS),
            HostMessage::control(Control::Tick),
        );
        self.sweep.tick = Some(tick);
    }

    /// Cancels the ticks and the next eviction when the host stops.
    pub(super) fn stop_ticking(&mut self) {
        let timers = [self.sweep.tick.take(), self.sweep.eviction.take()];
        for timer in timers.into_iter().flatten() {
            timer.cancel();
        }
    }

    pub(super) fn tick(&mut self, cx: &mut Context<Self>) {
        self.lifecycle.now = self.lifecycle.now.wrapping_add(1);
        if self.lifecycle.metrics().awake.get() == 0 {
            self.sweep.tick = None;
            return;
        }
        self.tick_later(cx);
        self.sweep.next.get_or_insert(0);
        self.sweep_on(cx);
    }

    /// Checks the next batch of entities.
    pub(super) fn sweep_on(&mut self, cx: &mut Context<Self>) {
        let mut checks = 0;
        while let Some(place) = self.sweep.next.take() {
            if place == self.shards.len() {
                return;
            }
            self.sweep.next = Some(place + 1);
            checks += 1 + self.sweep_shard(place);
            if checks > CHECKS_MAX {
                // If the mailbox is full, the next tick continues the check.
                let _ = cx.myself().try_tell(HostMessage::control(Control::Sweep));
                return;
            }
        }
    }

    fn sweep_shard(&mut self, place: usize) -> usize {
        let (id, shard) = self.shards.at(place);
        let count = shard.table.len();
        let token = shard.token.unwrap_or_default();
        let now = self.lifecycle.now;
        for resident in shard.table.iter_mut() {
            if now.wrapping_sub(resident.used_at) > TICKS && resident.is_idle() {
                self.lifecycle.end(resident, token, EndReason::Idle);
            }
        }
        shard.remove_all_gone();
        if shard.table.len() < count {
            self.shards.shrink(place);
            self.finish_closing(id);
        }
        count
    }

    /// Evicts entities without data while there are too many of them, or a limit is exceeded.
    fn evict_without_data(&mut self) {
        let most = self.lifecycle.config.part(WITHOUT_DATA_MAX) as usize;
        let mut skips = 0;
        while skips < SKIPS_MAX
            && (self.lifecycle.without_data.len() > most || self.lifecycle.is_over())
            && let Some(hash) = self.lifecycle.without_data.pop_front()
        {
            let Some((resident, token)) =
                self.shards.find_by(hash, &|resident| resident.has_no_data)
            else {
                continue;
            };
            if !resident.is_idle() {
                self.lifecycle.without_data.push_back(hash);
                skips += 1;
                continue;
            }
            resident.has_no_data = false;
            self.lifecycle.end(resident, token, EndReason::Displaced);
            self.after(hash);
        }
    }

    /// Evicts idle entities until the limits are met.
    #[cold]
    pub(super) fn evict(&mut self) {
        let awake = self.lifecycle.metrics().awake.get() as usize;
        for hash in mem::take(&mut self.lifecycle.activated) {
            self.eviction.admit(hash, &self.shards, awake);
        }
        self.lifecycle.has_grown = false;
        if E::FORWARDS {
            self.evict_without_data();
        }
        while self.lifecycle.is_over() {
            let Some(hash) = self.eviction.next(&mut self.shards) else {
                if !mem::replace(&mut self.sweep.is_crowded, true) {
                    let kind = self.lifecycle.entities().kind();
                    tracing::warn!(%kind, "the limit on active entities is exceeded until some of the busy ones finish");
                }
                self.lifecycle.deferred.push(Deferred::EvictLater);
                break;
            };
            self.sweep.is_crowded = false;
            // The policy has already removed the entity, so it stops even if its actor has just
            // started a handler. That handler finishes first.
            let found = self.shards.find_by(hash, &|resident| resident.is_at_rest());
            if let Some((resident, token)) = found {
                self.lifecycle.end(resident, token, EndReason::Displaced);
                self.after(hash);
            }
        }
        self.check_lingering();
    }

    /// Reports `stopped` hooks that are so slow that no eviction can keep the limits.
    fn check_lingering(&mut self) {
        let lingering = &self.lifecycle.metrics().lingering;
        let Some(count) = self.lifecycle.leaving_above_limit() else {
            if self.sweep.lingering_since.take().is_some() {
                lingering.set(0);
            }
            return;
        };

        let since = self.sweep.lingering_since.get_or_insert_with(Instant::now);
        if since.elapsed() >= LINGERING_AFTER {
            if lingering.get() == 0 {
                let kind = self.lifecycle.entities().kind();
                tracing::warn!(%kind, count, "the limit on active entities is exceeded by evicted ones that are still stopping");
            }
            lingering.set(count);
        }
        // This repeats the check until the hooks have finished.
        self.lifecycle.deferred.push(Deferred::EvictLater);
    }

    /// Repeats an eviction after a pause, unless that is already planned. The host is not notified
    /// of every way in which an entity becomes idle.
    pub(super) fn evict_later(&mut self, cx: &mut Context<Self>) {
        if self.sweep.eviction.is_none() {
            let evict = HostMessage::control(Control::EvictAgain);
            self.sweep.eviction = Some(cx.send_after(EVICTION_PAUSE, evict));
        }
    }

    pub(super) fn evict_again(&mut self) {
        self.sweep.eviction = None;
        self.evict();
    }
}
