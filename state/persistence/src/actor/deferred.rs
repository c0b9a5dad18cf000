//! Effects that wait for their events to be durable.
//!
//! An actor has one [`Release`] future while it has deferred effects, and none otherwise. That future
//! awaits the appends in order, so effects run in the order in which they were requested. After an
//! append has failed or an effect has panicked, no further effect runs.

use std::collections::VecDeque;
use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::Poll;

use tokio::sync::Notify;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Failure, Panic};

use super::host::Release;
use crate::Appending;
use crate::abbreviated::Abbreviated;

/// The maximum number of messages whose effects are deferred. At this limit, the actor waits too.
const HELD_MAX: usize = 16 << 10;

pub(super) enum Effect {
    /// A function whose argument is whether the events are durable.
    Run(Box<dyn FnOnce(bool) + Send>),
    Wait(Pin<Box<dyn Future<Output = ()> + Send>>),
}

impl Effect {
    /// Creates an effect that calls `function` only if the events are durable.
    pub(super) fn then(function: impl FnOnce() + Send + 'static) -> Self {
        Self::Run(Box::new(|is_durable| {
            if is_durable {
                function();
            }
        }))
    }
}

/// The pending append and the effects of one message.
pub(super) struct Deferred {
    appending: Option<Appending>,
    effects: Vec<Effect>,
}

impl Deferred {
    pub(super) fn new(appending: Option<Appending>, effects: Vec<Effect>) -> Self {
        Self { appending, effects }
    }

    /// Waits for the events, and then runs or refuses the effects.
    async fn release(self) -> Result<(), Failure> {
        if let Some(appending) = self.appending
            && let Err(error) = appending.await
        {
            refuse(self.effects);
            return Err(error.into());
        }
        let mut happening = pin!(happen(self.effects));
        poll_fn(
            |cx| match catch_unwind(AssertUnwindSafe(|| happening.as_mut().poll(cx))) {
                Ok(polled) => polled.map(Ok),
                Err(payload) => {
                    let error = format!("an effect panicked: {}", Panic::from_payload(payload));
                    Poll::Ready(Err(Failure::msg(error)))
                }
            },
        )
        .await
    }
}

/// The deferred effects of one actor.
pub(super) struct DeferredQueue {
    /// The name of the journal, for the log.
    journal: Arc<str>,
    queue: Mutex<Queue>,
    /// Notified when the queue has capacity again, and when its release has ended.
    moved: Notify,
}

#[derive(Default)]
struct Queue {
    /// The messages behind the one that is being released.
    waiting: VecDeque<Deferred>,
    /// Whether a [`Release`] exists.
    is_served: bool,
    /// The failure that has made the state of the actor unusable.
    failure: Option<Failure>,
    on_failure: Option<Box<dyn FnOnce(Failure) + Send>>,
}

impl DeferredQueue {
    pub(super) fn new(journal: Arc<str>) -> Self {
        Self {
            journal,
            queue: Mutex::default(),
            moved: Notify::new(),
        }
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.locked()
    }

    /// Returns whether all events are durable and all effects have run, or the reason why they
    /// never will.
    pub(super) fn is_clear(&self) -> Result<bool, Failure> {
        let queue = self.queue();
        queue.failure.clone().map_or(Ok(!queue.is_served), Err)
    }

    /// Calls `report` at the first failure, or now if there has been one.
    pub(super) fn on_failure(&self, report: impl FnOnce(Failure) + Send + 'static) {
        let mut queue = self.queue();
        let Some(failure) = queue.failure.clone() else {
            queue.on_failure = Some(Box::new(report));
            return;
        };
        drop(queue);
        report(failure);
    }

    /// Defers effects. The caller must run the release, if one is returned.
    pub(super) fn push(self: &Arc<Self>, deferred: Deferred) -> Option<Release> {
        let mut queue = self.queue();
        if queue.failure.is_some() {
            drop(queue);
            refuse(deferred.effects);
            return None;
        }
        if std::mem::replace(&mut queue.is_served, true) {
            queue.waiting.push_back(deferred);
            return None;
        }
        drop(queue);
        Some(Box::pin(self.clone().serve(deferred)))
    }

    /// Waits until fewer than `HELD_MAX` messages are queued.
    pub(super) async fn room(&self) {
        self.until(|queue| queue.waiting.len() < HELD_MAX).await;
    }

    /// Waits until all effects have run or were refused.
    pub(super) async fn settled(&self) {
        self.until(|queue| !queue.is_served).await;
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

    /// Releases `first`, and then the queue until it is empty.
    async fn serve(self: Arc<Self>, first: Deferred) {
        let mut next = Some(first);
        while let Some(deferred) = next {
            next = match deferred.release().await {
                Ok(()) => self.pop(),
                Err(failure) => return self.fail(failure),
            };
        }
    }

    fn pop(&self) -> Option<Deferred> {
        let mut queue = self.queue();
        let was_full = queue.waiting.len() >= HELD_MAX;
        let next = queue.waiting.pop_front();
        queue.is_served = next.is_some();
        drop(queue);
        if was_full || next.is_none() {
            self.moved.notify_waiters();
        }
        next
    }

    #[cold]
    fn fail(&self, failure: Failure) {
        tracing::warn!(journal = %Abbreviated(&self.journal), error = %failure, "failed to write the events of an actor or to run their effects; it restarts from its durable state");
        let (rest, report) = {
            let mut queue = self.queue();
            queue.failure = Some(failure.clone());
            (std::mem::take(&mut queue.waiting), queue.on_failure.take())
        };
        // The later messages were handled in a state that may never become durable.
        rest.into_iter()
            .for_each(|deferred| refuse(deferred.effects));
        if let Some(report) = report {
            report(failure);
        }
        self.queue().is_served = false;
        self.moved.notify_waiters();
    }
}

/// Runs the effects in order.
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
