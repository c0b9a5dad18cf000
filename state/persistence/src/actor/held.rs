//! Effects that wait for their events to be durable.
//!
//! One task for each actor that has something to wait for, and none otherwise. It goes through the appends in their order, so effects happen in the
//! order in which they were called for. After an append that failed none of them happens any more.

use std::collections::VecDeque;
use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};

use tokio::sync::Notify;

use crate::{AppendError, Appending};
use treewarden_base::sync::MutexExt;

/// So many messages may wait for their events. Then the actor waits as well.
const HELD_MAX: usize = 16 << 10;

pub(super) enum Effect {
    /// Told whether the events are durable.
    Run(Box<dyn FnOnce(bool) + Send>),
    Wait(Pin<Box<dyn Future<Output = ()> + Send>>),
}

impl Effect {
    /// A function to be called when the events are durable, and not otherwise.
    pub(super) fn then(function: impl FnOnce() + Send + 'static) -> Self {
        Self::Run(Box::new(|is_durable| {
            if is_durable {
                function();
            }
        }))
    }
}

/// What one message called for.
pub(super) struct Held {
    appending: Option<Appending>,
    effects: Vec<Effect>,
}

impl Held {
    pub(super) fn new(appending: Option<Appending>, effects: Vec<Effect>) -> Self {
        Self { appending, effects }
    }
}

/// All that an actor holds back.
#[derive(Default)]
pub(super) struct HeldBack {
    queue: Mutex<Queue>,
    /// Some of it has gone.
    moved: Notify,
}

#[derive(Default)]
struct Queue {
    waiting: VecDeque<Held>,
    /// Whether a task goes through it.
    is_served: bool,
    /// Events were not written: the state of the actor is worth nothing.
    has_failed: bool,
}

impl HeldBack {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.locked()
    }

    /// Whether everything that the actor has written is durable, and every earlier effect has happened.
    pub(super) fn is_clear(&self) -> bool {
        let queue = self.queue();
        queue.waiting.is_empty() && !queue.is_served && !queue.has_failed
    }

    /// Holds something back. `true`: nobody serves the queue, so the caller has to start [`serve`](Self::serve).
    pub(super) fn push(&self, held: Held) -> bool {
        let mut queue = self.queue();
        if queue.has_failed {
            drop(queue);
            refuse(held.effects);
            return false;
        }
        queue.waiting.push_back(held);
        !std::mem::replace(&mut queue.is_served, true)
    }

    /// Waits until there are fewer than the most that may wait.
    pub(super) async fn room(&self) {
        self.until(|queue| queue.waiting.len() < HELD_MAX).await;
    }

    /// Waits until everything has happened or been refused.
    pub(super) async fn settled(&self) {
        self.until(|queue| queue.waiting.is_empty() && !queue.is_served)
            .await;
    }

    async fn until(&self, is_so: impl Fn(&Queue) -> bool) {
        loop {
            let moved = self.moved.notified();
            if is_so(&self.queue()) {
                return;
            }
            moved.await;
        }
    }

    /// Goes through the queue until it is empty. `on_failure` is called once, when events were not written.
    pub(super) async fn serve(self: Arc<Self>, on_failure: impl FnOnce(AppendError)) {
        loop {
            let next = {
                let mut queue = self.queue();
                let next = queue.waiting.pop_front();
                queue.is_served = next.is_some();
                next
            };
            self.moved.notify_waiters();
            let Some(Held { appending, effects }) = next else {
                return;
            };
            let outcome = match appending {
                Some(appending) => appending.await.map(drop),
                None => Ok(()),
            };
            match outcome {
                Ok(()) => happen(effects).await,
                Err(error) => {
                    let rest = {
                        let mut queue = self.queue();
                        queue.has_failed = true;
                        std::mem::take(&mut queue.waiting)
                    };
                    refuse(effects);
                    // What was seen by the messages behind may never have been.
                    rest.into_iter().for_each(|held| refuse(held.effects));
                    on_failure(error);
                    self.queue().is_served = false;
                    self.moved.notify_waiters();
                    return;
                }
            }
        }
    }
}

/// Has effects happen, one after the other.
pub(super) async fn happen(effects: Vec<Effect>) {
    for effect in effects {
        match effect {
            Effect::Run(run) => run(true),
            Effect::Wait(wait) => wait.await,
        }
    }
}

fn refuse(effects: Vec<Effect>) {
    for effect in effects {
        if let Effect::Run(run) = effect {
            run(false);
        }
    }
}
