//! Handlers at work: polled in place, and set aside only if they have to wait.
//!
//! The future of a handler is built in a box that stays, so a handler that is ready at once costs no allocation. One that waits keeps its box, is polled
//! beside the others when it is woken, and the next handler gets another box. The future has the entity in it, and gives it back when it ends.

use std::future::Future;
use std::mem;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use futures_util::stream::{FuturesUnordered, Stream, StreamExt};
use tokio::runtime::Handle;
use treewarden_runtime::plumbing::guest::Guest;
use treewarden_runtime::{ActorRef, Failure, Panic, TellError};

use super::order::{Order, Own};
use crate::context::EntityContext;
use crate::entity::{EndReason, Entity};
use crate::key::{Key, ShardId};

/// So many boxes are kept for handlers that will have to wait.
const SPARE_MAX: usize = 16;

/// What an entity is to do.
pub(crate) enum Task<M> {
    Start,
    Handle(M),
    /// Like `Handle`, for the message of a reminder.
    Remind(M),
    End(EndReason),
}

impl<M> Task<M> {
    pub(super) fn work<E: Entity<Msg = M>>(&self) -> Work {
        match self {
            Self::Start => Work::Starting,
            Self::Handle(message) => Work::Handling(E::label(message)),
            Self::Remind(message) => Work::Reminding(E::label(message)),
            Self::End(_) => Work::Ending,
        }
    }
}

/// What an entity has done.
pub(crate) struct Done<E: Entity> {
    pub(super) entity: E,
    pub(super) cx: EntityContext<E>,
    pub(super) task: DoneTask,
}

/// One that has ended, and how.
pub(super) type Outcome<E> = (Whose<<E as Entity>::Key>, Result<Done<E>, Panic>);

pub(super) enum DoneTask {
    Started(Result<(), Failure>),
    Handled(Result<(), Failure>),
    Ended(EndReason),
}

/// The future of one task of an entity. A function that is `async` itself would keep its arguments twice.
#[expect(clippy::manual_async_fn, reason = "the future would be larger")]
pub(crate) fn run<E: Entity>(
    mut entity: E,
    mut cx: EntityContext<E>,
    task: Task<E::Msg>,
) -> impl Future<Output = Done<E>> + Send + 'static {
    async move {
        let task = match task {
            Task::Handle(message) | Task::Remind(message) => {
                let handled = entity.handle(message, &mut cx).await;
                DoneTask::Handled(handled.map_err(Into::into))
            }
            Task::Start => DoneTask::Started(entity.started(&mut cx).await.map_err(Into::into)),
            Task::End(reason) => {
                entity.stopped(&reason, &mut cx).await;
                DoneTask::Ended(reason)
            }
        };
        Done { entity, cx, task }
    }
}

type FutureBox<F> = Pin<Box<Option<F>>>;

/// The handlers of one host. `F` is the future that `R` ([`run`]) makes.
pub(super) struct Handlers<E: Entity, F, R> {
    run: R,
    /// Where the next handler is built.
    place: FutureBox<F>,
    spare: Vec<FutureBox<F>>,
    waiting: FuturesUnordered<Waiting<E::Key, F>>,
    /// How many these are.
    count: usize,
    alarm: Arc<Alarm<E::Key, E::Msg>>,
    waker: Waker,
}

/// Whose handler it is.
#[derive(Debug)]
pub(super) struct Whose<K> {
    pub(super) hash: u64,
    pub(super) key: K,
    pub(super) work: Work,
}

/// What an entity was doing, for reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Work {
    Starting,
    /// A message with this label.
    Handling(&'static str),
    /// A reminder with this label.
    Reminding(&'static str),
    Ending,
}

/// A handler that was set aside.
struct Waiting<K, F> {
    place: Option<FutureBox<F>>,
    guest: Guest,
    whose: Option<Whose<K>>,
}

/// One that was set aside, and has ended.
struct Finished<K, F, D> {
    place: FutureBox<F>,
    whose: Whose<K>,
    done: Result<D, Panic>,
}

impl<E, F, R> Handlers<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>>,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F,
{
    pub(super) fn new(run: R, host: ActorRef<Order<E::Key, E::Msg>>) -> Self {
        let alarm = Arc::new(Alarm {
            is_raised: AtomicBool::new(false),
            is_queued: AtomicBool::new(false),
            host,
            runtime: Handle::current(),
        });
        Self {
            run,
            place: Box::pin(None),
            spare: Vec::new(),
            waiting: FuturesUnordered::new(),
            count: 0,
            waker: alarm.clone().into(),
            alarm,
        }
    }

    /// How many were set aside.
    #[inline]
    pub(super) fn waiting(&self) -> usize {
        self.count
    }

    /// Has the entity with this key do something. `None`: it has to wait, and [`next`](Self::next) says when it is done.
    #[inline]
    pub(super) fn begin(
        &mut self,
        (hash, key): (u64, &E::Key),
        guest: Guest,
        entity: E,
        cx: EntityContext<E>,
        task: Task<E::Msg>,
    ) -> Option<Result<Done<E>, Panic>> {
        let work = task.work::<E>();
        self.place.set(Some((self.run)(entity, cx, task)));
        // One that waits is polled again at once, with a waker that leads here.
        let mut once = Context::from_waker(Waker::noop());
        match guest.poll(self.place.as_mut(), &mut once, has_failed) {
            Poll::Ready(done) => Some(done),
            Poll::Pending => {
                let whose = Whose {
                    hash,
                    key: key.clone(),
                    work,
                };
                self.set_aside(guest, whose);
                None
            }
        }
    }

    #[cold]
    fn set_aside(&mut self, guest: Guest, whose: Whose<E::Key>) {
        let next = self.spare.pop().unwrap_or_else(|| Box::pin(None));
        self.waiting.push(Waiting {
            place: Some(mem::replace(&mut self.place, next)),
            guest,
            whose: Some(whose),
        });
        self.count += 1;
        self.alarm.is_raised.store(true, Ordering::SeqCst);
    }

    /// Whether one that was set aside may be able to go on.
    #[inline]
    pub(super) fn is_woken(&self) -> bool {
        self.alarm.is_raised.load(Ordering::Relaxed)
    }

    /// From here on the host is told again when one can go on.
    pub(super) fn lower_alarm(&self) {
        self.alarm.is_raised.store(false, Ordering::SeqCst);
    }

    /// The message came that says that the alarm is raised.
    pub(super) fn note_woken(&self) {
        self.alarm.is_queued.store(false, Ordering::SeqCst);
    }

    /// Leaves the alarm as it is, and has the host look again when it has been through its mailbox.
    pub(super) fn look_later(&self) {
        self.alarm.tell_host();
    }

    /// Has the host look again, after others have had their turn.
    pub(super) fn raise_alarm(&self) {
        self.waker.wake_by_ref();
    }

    /// Polls those that can go on. Returns the next one that has ended; `None`: none can.
    pub(super) fn next(&mut self) -> Option<Outcome<E>> {
        let mut cx = Context::from_waker(&self.waker);
        match Pin::new(&mut self.waiting).poll_next(&mut cx) {
            Poll::Ready(Some(finished)) => Some(self.take(finished)),
            Poll::Ready(None) | Poll::Pending => None,
        }
    }

    /// The next one that has ended, for those who have nothing else to do. `None`: none waits.
    pub(super) async fn finish_one(&mut self) -> Option<Outcome<E>> {
        let finished = self.waiting.next().await?;
        Some(self.take(finished))
    }

    fn take(
        &mut self,
        finished: Finished<E::Key, F, Done<E>>,
    ) -> (Whose<E::Key>, Result<Done<E>, Panic>) {
        self.count -= 1;
        if self.spare.len() < SPARE_MAX {
            self.spare.push(finished.place);
        }
        (finished.whose, finished.done)
    }

    /// Drops those of one shard where they wait, and says whose they were.
    pub(super) fn cut_off(&mut self, shard: ShardId) -> Vec<Whose<E::Key>> {
        let mut cut_off = Vec::new();
        for mut waiting in mem::take(&mut self.waiting) {
            let is_meant = |whose: &mut Whose<E::Key>| ShardId::of_hash(whose.hash) == shard;
            match waiting.whose.take_if(is_meant) {
                Some(whose) => cut_off.push(whose),
                None => self.waiting.push(waiting),
            }
        }
        self.count = self.waiting.len();
        self.raise_alarm();
        cut_off
    }
}

fn has_failed<E: Entity>(done: &Done<E>) -> bool {
    matches!(
        done.task,
        DoneTask::Started(Err(_)) | DoneTask::Handled(Err(_))
    )
}

// The future is pinned in its box.
impl<K, F> Unpin for Waiting<K, F> {}

impl<K, F, E> Future for Waiting<K, F>
where
    F: Future<Output = Done<E>>,
    E: Entity<Key = K>,
{
    type Output = Finished<K, F, Done<E>>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        const ENDED: &str = "a handler is not polled after it has ended";
        let Self { place, guest, .. } = &mut *self;
        let future = place.as_mut().expect(ENDED).as_mut();
        guest.poll(future, cx, has_failed).map(|done| Finished {
            place: self.place.take().expect(ENDED),
            whose: self.whose.take().expect(ENDED),
            done,
        })
    }
}

impl<K, F> Drop for Waiting<K, F> {
    /// Its host has ended, or its shard is needed elsewhere.
    fn drop(&mut self) {
        if let Some(place) = &mut self.place {
            self.guest.cut_off(place.as_mut());
        }
    }
}

/// Tells the host that a handler can go on.
struct Alarm<K, M> {
    /// The host has been told, or looks anyway.
    is_raised: AtomicBool,
    /// A message that says so is in its mailbox.
    is_queued: AtomicBool,
    host: ActorRef<Order<K, M>>,
    runtime: Handle,
}

impl<K: Key, M: Send + 'static> Wake for Alarm<K, M> {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if !self.is_raised.swap(true, Ordering::SeqCst) {
            self.tell_host();
        }
    }
}

impl<K: Key, M: Send + 'static> Alarm<K, M> {
    fn tell_host(&self) {
        if self.is_queued.swap(true, Ordering::SeqCst) {
            return;
        }
        if let Err(TellError::Full(woken)) = self.host.try_tell(Order::own(Own::Woken)) {
            // The host looks at the alarm after each message that it handles, but all that fill its mailbox may have expired.
            let host = self.host.clone();
            self.runtime
                .spawn(async move { host.tell(woken).await.is_ok() });
        }
    }
}
