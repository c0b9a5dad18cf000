//! The first pass of a publish, which offers the message to each subscriber and never waits.
//!
//! In a large topic, this pass yields between slices. A later message must not overtake it then, so
//! the unfinished passes of a topic form a queue, and each publisher advances the oldest one. No
//! publisher therefore depends on another one being polled.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Mutex};

use tracing::Span;
use treewarden_base::sync::MutexExt;

use super::cleanup::clean_up;
use super::subscribers::{PAGE, Subscriber};
use super::{Published, SlowSubscriber, Topic};
use crate::actor::cell::poll_budget::YieldNow;
use crate::message::error::TellError;

/// A publish to at most this many subscribers does not yield. It takes about a millisecond.
pub(super) const WHOLE_MAX: usize = 4096;

/// The number of subscribers after which a larger publish yields. A single-threaded runtime polls
/// 61 tasks before it returns to its main future, so the woken tasks never pile up.
pub(super) const SLICE: usize = PAGE;

/// The result of a pass.
pub(super) struct Offered<T> {
    pub(super) published: Published,
    /// The subscribers for which the publisher has to wait.
    pub(super) full: Vec<Owed<T>>,
}

/// A full subscriber that is still to get a message. If the publish is dropped, it gets a notice.
pub(super) struct Owed<T> {
    pub(super) subscriber: Subscriber<T>,
    pub(super) is_settled: bool,
}

impl<T> Drop for Owed<T> {
    fn drop(&mut self) {
        if !self.is_settled {
            self.subscriber.status.resync();
        }
    }
}

impl<T> Default for Offered<T> {
    fn default() -> Self {
        Self {
            published: Published::default(),
            full: Vec::new(),
        }
    }
}

/// The progress of a pass.
struct Pass<T> {
    /// The numbers of the subscribers that are left. Later ones have subscribed after the publish.
    numbers: std::ops::Range<u64>,
    offered: Offered<T>,
}

/// A pass in the queue of its topic, with what another publisher needs to advance it.
struct QueuedPass<T> {
    pass: Pass<T>,
    message: T,
    span: Span,
    /// A panic of the user's code, which belongs to the publisher of this message.
    panic: Option<Box<dyn Any + Send>>,
}

impl<T: Clone + Send + 'static> Pass<T> {
    /// Offers the message to about `count` further subscribers, or to all that are left.
    fn advance(&mut self, topic: &Topic<T>, message: &T, count: usize) {
        let mut visited = 0;
        while visited < count && !self.numbers.is_empty() {
            let subscribers = topic.inner.subscribers.locked();
            let (page, next_number) = subscribers.page_from(self.numbers.start);
            drop(subscribers);

            let end = self.numbers.end;
            for subscriber in page.iter().take_while(|subscriber| subscriber.number < end) {
                self.offer(topic, subscriber, message.clone());
            }
            visited += page.len();
            self.numbers.start = next_number;
        }
    }

    fn offer(&mut self, topic: &Topic<T>, subscriber: &Subscriber<T>, message: T) {
        let Offered { published, full } = &mut self.offered;
        match (subscriber.recipient.try_tell(message), subscriber.slow) {
            (Ok(()), _) => published.delivered += 1,
            (Err(TellError::Full(())), SlowSubscriber::Wait) => full.push(Owed {
                subscriber: subscriber.clone(),
                is_settled: false,
            }),
            // A subscriber that is gone never returns. A stopped one may be started again, so it
            // stays subscribed and only misses this message.
            (Err(TellError::Gone(())), _)
            | (Err(TellError::Full(())), SlowSubscriber::Unsubscribe) => {
                if topic.inner.remove(subscriber.number) {
                    subscriber.status.send_notice(true);
                }
                published.unsubscribed += 1;
                topic.miss(subscriber);
            }
            (Err(TellError::Full(()) | TellError::TooHeavy(()) | TellError::Stopped(())), _) => {
                published.missed += 1;
                topic.miss(subscriber);
            }
        }
    }
}

impl<T: Clone + Send + 'static> QueuedPass<T> {
    fn advance(&mut self, topic: &Topic<T>) {
        let _entered = self.span.enter();
        let advance = || self.pass.advance(topic, &self.message, SLICE);
        if let Err(panic) = catch_unwind(AssertUnwindSafe(advance)) {
            self.panic = Some(panic);
            self.pass.numbers = 0..0;
        }
    }

    fn is_finished(&self) -> bool {
        self.pass.numbers.is_empty()
    }
}

/// A [`QueuedPass`] behind a trait, so that a topic is `Send` and `Sync` for any type of message.
pub(super) trait Queued<T>: Send + Sync {
    /// Advances the pass by a slice, and returns whether it is finished. Returns `None` if another
    /// publisher is advancing it.
    fn try_advance(&self, topic: &Topic<T>) -> Option<bool>;
}

impl<T: Clone + Send + 'static> Queued<T> for Mutex<QueuedPass<T>> {
    fn try_advance(&self, topic: &Topic<T>) -> Option<bool> {
        let mut pass = self.try_locked()?;
        pass.advance(topic);
        Some(pass.is_finished())
    }
}

/// The publisher's hold on its queued pass. Dropping it leaves the rest of the pass to a task.
pub(super) struct Sliced<'a, T: Clone + Send + 'static> {
    topic: &'a Topic<T>,
    own: Arc<Mutex<QueuedPass<T>>>,
}

impl<T: Clone + Send + 'static> Topic<T> {
    /// Offers a message to all subscribers at once. Returns `None` if they are too many, or if that
    /// would overtake an earlier pass.
    pub(super) fn offer_whole(&self, message: &T) -> Option<Offered<T>> {
        let (mut pass, count) = self.new_pass();
        if count > WHOLE_MAX || !self.inner.passes.locked().is_empty() {
            return None;
        }
        pass.advance(self, message, usize::MAX);
        Some(pass.offered)
    }

    /// Queues a pass over the present subscribers.
    pub(super) fn offer_in_slices(&self, message: T) -> Sliced<'_, T> {
        let own = Arc::new(Mutex::new(QueuedPass {
            pass: self.new_pass().0,
            message,
            span: Span::current(),
            panic: None,
        }));
        self.inner.passes.locked().push_back(own.clone());
        Sliced { topic: self, own }
    }

    /// Returns a pass over the present subscribers, and their number.
    fn new_pass(&self) -> (Pass<T>, usize) {
        let subscribers = self.inner.subscribers.locked();
        let pass = Pass {
            numbers: 0..subscribers.next_number(),
            offered: Offered::default(),
        };
        (pass, subscribers.count())
    }

    /// Advances the oldest pass by a slice, unless another publisher is advancing it.
    fn advance_oldest(&self) {
        let Some(oldest) = self.inner.passes.locked().front().cloned() else {
            return;
        };
        let Some(is_finished) = oldest.try_advance(self) else {
            return;
        };

        let mut passes = self.inner.passes.locked();
        if is_finished
            && passes
                .front()
                .is_some_and(|first| Arc::ptr_eq(first, &oldest))
        {
            passes.pop_front();
        }
    }
}

impl<T: Clone + Send + 'static> Sliced<'_, T> {
    pub(super) async fn finish(self) -> Offered<T> {
        loop {
            self.topic.advance_oldest();
            if self.own.try_locked().is_some_and(|own| own.is_finished()) {
                break;
            }
            YieldNow::default().await;
        }

        let mut own = self.own.locked();
        let offered = std::mem::take(&mut own.pass.offered);
        let panic = own.panic.take();
        drop(own);
        panic.map_or(offered, |panic| resume_unwind(panic))
    }
}

impl<T: Clone + Send + 'static> Drop for Sliced<'_, T> {
    fn drop(&mut self) {
        let is_done = |own: &QueuedPass<T>| own.is_finished() && own.pass.offered.full.is_empty();
        if is_done(&self.own.locked()) {
            return;
        }

        let topic = self.topic.clone();
        let own = self.own.clone();
        clean_up(Box::new(move || {
            if !own.locked().is_finished() {
                topic.advance_oldest();
            }

            // No publisher will wait for the full subscribers.
            let mut own = own.locked();
            let full = &mut own.pass.offered.full;
            full.truncate(full.len().saturating_sub(SLICE));
            !is_done(&own)
        }));
    }
}
