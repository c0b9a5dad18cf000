//! A semaphore for the whole cluster, whose slots are leases.
//!
//! One range keeps the slots of a function in its holds. A grant is durable before it is used, and
//! a renewal is only in memory, so a new owner gives each slot a whole lease. A holder counts its
//! lease from before its request, and thus stops before the slot can go to another attempt.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedMutexGuard, oneshot, watch};
use tokio::time::{Instant, sleep, timeout, timeout_at};
use treewarden_base::task;
use treewarden_resilience::Dice;
use treewarden_runtime::Failure;

use crate::base::{Range, range_count};
use crate::deployment::Wiring;
use crate::entity::Function;
use crate::node::Shared;
use crate::protocol::{SLOTS, SlotOperation, hash};
use crate::tables::{Holds, Messaging, State, serve_range};

/// How long the owner keeps a slot without a renewal.
const OWNER_LEASE: Duration = Duration::from_secs(30);
/// How long the holder uses a slot without a renewal. It stops before the owner frees the slot.
const HOLDER_LEASE: Duration = Duration::from_secs(28);
const RENEW_EVERY: Duration = Duration::from_secs(3);
/// How long a request waits for a free slot.
const WAIT: Duration = Duration::from_secs(2);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// A slot, with the end of its lease. Dropping it releases it.
pub(crate) struct Slot(watch::Receiver<Instant>);

impl Slot {
    /// Waits for a slot. It is cancel safe, because a task releases a slot that comes too late.
    pub(crate) async fn take(
        shared: &Arc<Shared>,
        function: &Function,
        limit: usize,
    ) -> Result<Self, Failure> {
        let turn = function.requesting.clone().lock_owned().await;
        let holder = Holder {
            shared: shared.clone(),
            queue: function.queue.clone(),
            token: Dice::unseeded().roll(),
        };
        let (grant, granted) = oneshot::channel();
        task::spawn(holder.hold(limit, turn, grant));
        granted.await?
    }

    pub(crate) fn is_valid(&self) -> bool {
        Instant::now() < *self.0.borrow()
    }

    /// Waits until the lease has ended.
    pub(crate) async fn lost(&mut self) {
        loop {
            let until = *self.0.borrow_and_update();
            if !matches!(timeout_at(until, self.0.changed()).await, Ok(Ok(()))) {
                return;
            }
        }
    }
}

struct Holder {
    shared: Arc<Shared>,
    queue: Arc<str>,
    token: u64,
}

impl Holder {
    /// Returns the end of the lease, if this holder has a slot afterwards.
    async fn ask(&self, operation: SlotOperation) -> Result<Option<Instant>, Failure> {
        let home = Range((hash(&self.queue, "") % u32::from(range_count())) as u16);
        let request = (&*self.queue, self.token, operation);
        let sent = Instant::now();
        let is_held: bool = self
            .shared
            .call_range_within(home, SLOTS, &request, REQUEST_TIMEOUT)
            .await?;
        Ok(is_held.then_some(sent + HOLDER_LEASE))
    }

    /// Acquires a slot, sends it to `grant`, and renews its lease until the `Slot` is dropped.
    async fn hold(
        self,
        limit: usize,
        turn: OwnedMutexGuard<()>,
        grant: oneshot::Sender<Result<Slot, Failure>>,
    ) {
        // Each request waits at the owner for up to `WAIT`, so this loop needs no pause. `None`
        // means that no slot became free, so there is nothing to release if the caller has left.
        let taken = loop {
            match self.ask(SlotOperation::Take(limit)).await.transpose() {
                Some(taken) => break taken,
                None if grant.is_closed() => return,
                None => {}
            }
        };
        // A node requests one slot of a function at a time, and the next request can start now.
        drop(turn);

        // A stopping node waits for the release below. Otherwise the slot would stay taken until
        // its lease expires.
        let _busy = self.shared.get::<Messaging>().drain.calling();
        match taken {
            Ok(until) => {
                let lease = watch::Sender::new(until);

                // If the caller has left, the `Slot` is dropped here, which closes `lease` at once.
                drop(grant.send(Ok(Slot(lease.subscribe()))));
                tokio::select! {
                    () = lease.closed() => {}
                    () = self.renew(&lease) => {}
                }
            }
            // The slot may have been granted nevertheless.
            Err(error) => drop(grant.send(Err(error))),
        }

        // If the release fails, the lease expires instead.
        drop(self.ask(SlotOperation::Release).await);
    }

    /// Returns if the owner no longer knows the slot.
    async fn renew(&self, lease: &watch::Sender<Instant>) {
        loop {
            sleep(RENEW_EVERY).await;
            match self.ask(SlotOperation::Renew).await {
                Ok(Some(until)) => lease.send_modify(|end| *end = until),
                Ok(None) => return,
                Err(_) => {}
            }
        }
    }
}

impl State {
    fn slots_of(&self, queue: &str) -> usize {
        self.stored
            .slots
            .values()
            .filter(|slot| *slot == queue)
            .count()
    }

    /// Frees the slots whose leases have ended. Inherited ones count as renewed at `opened`.
    fn expire_slots(&mut self, opened: Instant, now: Instant) {
        let slots = &mut self.stored.slots;
        let renewed = &mut self.slots_renewed;
        slots.retain(|token, _| now < *renewed.get(token).unwrap_or(&opened) + OWNER_LEASE);
        renewed.retain(|token, _| slots.contains_key(token));
    }
}

/// Applies a holder's operation at the range that keeps the slots of `queue`. `token` identifies
/// the holder. Returns whether it has a slot afterwards.
async fn operate(
    holds: Arc<Holds>,
    queue: String,
    token: u64,
    operation: SlotOperation,
) -> Result<bool, Failure> {
    // The result of the wait is ignored, because the count is checked again under the lock. An
    // expiry does not end the wait: leases expire only below, when a holder requests a slot.
    if let SlotOperation::Take(limit) = operation {
        let _ = timeout(WAIT, holds.until(|holds| holds.slots_of(&queue) < limit)).await;
    }

    let is_held = holds.change(|state| {
        let now = Instant::now();
        match operation {
            SlotOperation::Take(limit) => {
                state.expire_slots(holds.opened, now);
                if state.slots_of(&queue) < limit {
                    state.stored.slots.insert(token, queue);
                }
            }

            // Every operation that leaves the slot held renews it below.
            SlotOperation::Renew => {}
            SlotOperation::Release => drop(state.stored.slots.remove(&token)),
        }
        let is_held = state.stored.slots.contains_key(&token);
        state.slots_renewed.extend(is_held.then_some((token, now)));
        is_held
    });

    // Renewals need no write, because the next owner counts inherited slots as just renewed.
    let must_save = matches!(
        (operation, is_held),
        (SlotOperation::Take(_), true) | (SlotOperation::Release, _)
    );
    if must_save {
        holds.save().await?;
    }
    Ok(is_held)
}

pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(wiring, SLOTS, |_, state, (queue, token, operation)| {
        operate(state.holds.clone(), queue, token, operation)
    });
}
