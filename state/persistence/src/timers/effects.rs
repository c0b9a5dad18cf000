//! Lets a persistent actor set, cancel and fire its timers, atomically with the events of a
//! handler.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::error::TimersError;
use super::pending::{OWNER, journal_of};
use super::timers::{Due, Fired, TIMERS, Timers, VERSION};
use crate::actor::{Effects, EventSourced};
use crate::{Expected, NewEvent};

/// Old versions of the timers are deleted after this many changes.
const DELETED: u64 = 64;

impl<A: EventSourced> Effects<'_, A> {
    /// Sets a durable timer, atomically with the events of this message. It replaces a timer of the
    /// same name.
    ///
    /// The timer fires once. If the process is down when it is due, it fires at the next start.
    ///
    /// # Errors
    ///
    /// Fails with [`TimersError::TooMany`] or [`TimersError::OtherStore`]. The timers are
    /// unchanged. If the handler returns the former, the message is rejected and the actor keeps
    /// running.
    pub fn timer(
        &mut self,
        timers: &mut Timers<A::Msg>,
        name: impl Into<Arc<str>>,
        delay: Duration,
    ) -> Result<(), TimersError> {
        self.set_timer(timers, name.into(), delay, None)
    }

    /// Sets a durable timer that fires after each `period` until it is cancelled. Missed ticks fire
    /// as one, with their count in [`Fired::missed`].
    ///
    /// # Errors
    ///
    /// See [`timer`](Self::timer).
    pub fn timer_every(
        &mut self,
        timers: &mut Timers<A::Msg>,
        name: impl Into<Arc<str>>,
        period: Duration,
    ) -> Result<(), TimersError> {
        self.set_timer(timers, name.into(), period, Some(period))
    }

    /// Cancels a durable timer, atomically with the events of this message. Returns `false` if
    /// there is no timer with this name.
    ///
    /// The timer does not fire, even if its message is already in the mailbox.
    pub fn cancel_timer(&mut self, timers: &mut Timers<A::Msg>, name: &str) -> bool {
        self.undo_on_rejection(timers, name.into());
        let is_cancelled = timers.shared.schedule().cancel(name);
        if is_cancelled {
            self.write_timers(timers);
        }
        is_cancelled
    }

    /// Cancels all of these timers and deletes their journal, atomically with the events of this
    /// message. Timers can be set again afterwards.
    pub fn delete_timers(&mut self, timers: &mut Timers<A::Msg>) {
        for (name, _) in timers.pending() {
            self.undo_on_rejection(timers, name.clone());
            timers.shared.schedule().cancel(&name);
        }
        self.delete_beside(&timers.journal);
        timers.changed();
        let shared = timers.shared.clone();
        self.then(move || shared.deleted.store(0, Ordering::Relaxed));
    }

    /// Returns the timer that `due` refers to, and records that it has fired, atomically with the
    /// events of this message. Returns `None` if the timer was cancelled or replaced, or has
    /// already fired.
    ///
    /// If the handler fails, or the process stops before the events are durable, the timer fires
    /// again.
    pub fn due(&mut self, timers: &mut Timers<A::Msg>, due: Due) -> Option<Fired> {
        let now = timers.now().at;
        let name = timers.shared.schedule().name_of(due.id)?;
        self.undo_on_rejection(timers, name);
        let ring = timers.shared.schedule().take(due.id, now)?;
        self.write_timers(timers);
        Some(ring.into())
    }

    fn set_timer(
        &mut self,
        timers: &mut Timers<A::Msg>,
        name: Arc<str>,
        delay: Duration,
        period: Option<Duration>,
    ) -> Result<(), TimersError> {
        let owned = self.store.check_owns(&timers.journal);
        owned.map_err(TimersError::OtherStore)?;
        self.undo_on_rejection(timers, name.clone());
        let now = timers.now();
        if !timers.shared.schedule().set(name, delay, period, now) {
            return Err(TimersError::TooMany);
        }
        self.write_timers(timers);
        Ok(())
    }

    /// The timers in memory change at once, so a rejected message has to change them back.
    fn undo_on_rejection(&mut self, timers: &Timers<A::Msg>, name: Arc<str>) {
        let shared = timers.shared.clone();
        let before = shared.schedule().get(&name);
        self.on_rejection(move || {
            shared.schedule().restore(name, before);
            shared.changed.notify_one();
        });
    }

    fn write_timers(&mut self, timers: &mut Timers<A::Msg>) {
        let payload = timers.shared.schedule().encode();
        let event = NewEvent::new(TIMERS, VERSION, &payload);
        // Each event has all timers, so only the last one of a message is needed.
        self.forget_beside(&timers.journal);
        if **timers.journal.name() != *journal_of(self.journal) {
            let owner = NewEvent::new(OWNER, VERSION, self.journal.as_bytes());
            self.persist_beside(&timers.journal, Expected::Any, owner);
        }
        self.persist_beside(&timers.journal, Expected::Any, event);
        timers.changed();
        let journal = timers.journal.clone();
        let shared = timers.shared.clone();
        self.then(move || {
            // A separate handle stays tied to the current journal. If a deletion is already queued,
            // the store rejects `delete_to` instead of applying it to the next journal.
            let journal = journal.store().journal(journal.name().clone());
            let last = journal.last_sequence();
            if last >= shared.deleted.load(Ordering::Relaxed) + DELETED {
                shared.deleted.store(last, Ordering::Relaxed);
                // If the deletion cannot be queued at once, a later one covers these events.
                // The event before the last one can name the owner.
                drop(journal.delete_to(last - 2));
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::task::Poll;

    use tokio::task::coop::unconstrained;
    use treewarden_runtime::plumbing::guest::Travelling;
    use treewarden_runtime::{Context, Failure, System};

    use super::*;
    use crate::Store;
    use crate::actor::{Host, Persistent, PersistentOptions, Release};
    use crate::storage::SimulatedDisk;

    struct Alarm(Option<Timers<Msg>>);

    enum Msg {
        Set,
        Delete,
    }

    impl EventSourced for Alarm {
        type Msg = Msg;
        type Event = ();
        type State = ();
        type Error = Failure;

        fn apply((): &mut (), (): &()) {}

        async fn handle(
            &mut self,
            msg: Msg,
            (): &(),
            cx: &mut Effects<'_, Self>,
        ) -> Result<(), Failure> {
            let timers = self.0.as_mut().expect("it has timers");
            match msg {
                Msg::Set => cx.timer(timers, "unpaid", Duration::from_hours(24))?,
                Msg::Delete => cx.delete_timers(timers),
            }
            Ok(())
        }
    }

    /// Lets the test decide when the effects run.
    struct Manual(Option<Release>);

    impl Host<Alarm> for Manual {
        fn context(&mut self) -> &mut Context<Persistent<Alarm>> {
            unreachable!("the handler needs no context")
        }

        fn take_message(&mut self) -> Travelling {
            Travelling::default()
        }

        fn is_stopping(&self) -> bool {
            false
        }

        fn run(&mut self, release: Release) {
            self.0 = Some(release);
        }
    }

    #[tokio::test]
    async fn trimming_deleted_timers_keeps_those_that_are_set_later() {
        let storage = SimulatedDisk::seeded(1).storage();
        let store = Store::open(storage).await.expect("it opens");
        let system = System::new("test");
        let idle =
            system.spawn(PersistentOptions::new().actor(Alarm(None), &store.journal("idle")));
        let load = || Timers::load(&store, "a", idle.clone(), |_| Msg::Set);
        let alarm = Alarm(Some(load().await.expect("no timers")));
        let mut actor = PersistentOptions::new().actor(alarm, &store.journal("a"));
        let mut host = Manual(None);
        for _ in 0..DELETED {
            actor.handle_in(Msg::Set, &mut host).await.expect("a timer");
        }
        store.transaction().commit().await.expect("a commit");

        let paused = store.inner.queue.committing.lock().await;
        actor
            .handle_in(Msg::Delete, &mut host)
            .await
            .expect("a deletion");
        for _ in 1..DELETED {
            actor.handle_in(Msg::Set, &mut host).await.expect("a timer");
        }
        // The first effect trims the old journal, behind all queued writes.
        let mut release = host.0.take().expect("effects are held");
        let once = poll_fn(|cx| Poll::Ready(release.as_mut().poll(cx)));
        assert!(unconstrained(once).await.is_pending());
        drop(paused);
        release.await;
        assert_eq!(load().await.expect("the timers").pending().len(), 1);
    }
}
