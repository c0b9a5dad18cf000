//! How a persistent actor sets, cancels and hears its timers: each time together with the events of the handler.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::error::TimersError;
use super::timers::{Due, Fired, TIMERS, Timers, VERSION};
use crate::actor::{Effects, EventSourced};
use crate::{Expected, NewEvent};

/// Old versions of the timers are deleted after so many changes.
const DELETED: u64 = 64;

impl<A: EventSourced> Effects<'_, A> {
    /// Sets a durable timer, atomically with the events of this message. It replaces a timer of the
    /// same name.
    ///
    /// The timer fires once. If the process is down when it is due, it fires at the next start.
    ///
    /// # Errors
    ///
    /// Fails with [`TimersError::TooMany`] or [`TimersError::OtherStore`]. The timers are unchanged.
    /// If the handler returns the former, the message is rejected and the actor keeps running.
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
        self.persist_beside(&timers.journal, Expected::Any, event);
        timers.changed();
        let (journal, shared) = (timers.journal.clone(), timers.shared.clone());
        self.then(move || {
            let last = journal.last_sequence();
            if last >= shared.deleted.load(Ordering::Relaxed) + DELETED {
                shared.deleted.store(last, Ordering::Relaxed);
                // It is queued at once, or another time will do.
                drop(journal.delete_to(last - 1));
            }
        });
    }
}
