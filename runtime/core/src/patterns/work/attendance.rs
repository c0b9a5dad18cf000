//! [`Attendance`]: makes a supervised task known to the queues from which it takes items.
//!
//! [`WorkQueue::next`](super::WorkQueue::next) has no argument that identifies its caller. The
//! supervisor therefore lends the task's attendance to its thread for each poll.

use std::{
    cell::Cell,
    mem::ManuallyDrop,
    sync::{Arc, Weak},
};

use treewarden_base::sync::MutexExt;

use super::{Inner, State};
use crate::base::queue_status::QueueStatus;

thread_local! {
    /// Each poll takes its value back, so it needs no destructor, which would slow every access.
    static CURRENT: Cell<ManuallyDrop<Option<Attendance>>> =
        const { Cell::new(ManuallyDrop::new(None)) };
}

#[inline]
fn replace_current(attendance: Option<Attendance>) -> Option<Attendance> {
    ManuallyDrop::into_inner(CURRENT.replace(ManuallyDrop::new(attendance)))
}

/// The work queues of one task. The task counts as their worker until this is dropped.
#[derive(Default)]
pub struct Attendance(Option<Box<Joined>>);

#[derive(Default)]
struct Joined {
    seats: Vec<Seat>,
    has_lost_item: bool,
}

/// Counts a task among the workers of one queue.
struct Seat {
    queue: Weak<dyn Attended>,
    status: Arc<QueueStatus>,
}

/// A queue without the type of its items.
trait Attended: Send + Sync {
    fn leave(&self);
}

impl<T: Send> Attended for Inner<T> {
    fn leave(&self) {
        let mut state = self.state.locked();
        state.supervised_tasks -= 1;
        state.review_workers();
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        if let Some(queue) = self.queue.upgrade() {
            queue.leave();
        }
    }
}

impl Attendance {
    /// Calls `run`, which polls or drops the task. Also returns whether a queue has lost an item
    /// because the task has dropped it.
    #[inline]
    pub fn during<R>(&mut self, run: impl FnOnce() -> R) -> (R, bool) {
        struct TakeBack<'a> {
            owner: &'a mut Attendance,
            outer: Option<Attendance>,
        }
        impl Drop for TakeBack<'_> {
            #[inline]
            fn drop(&mut self) {
                *self.owner = replace_current(self.outer.take()).unwrap_or_default();
            }
        }

        let outer = replace_current(Some(std::mem::take(self)));
        let take_back = TakeBack { owner: self, outer };
        let output = run();
        drop(take_back);

        let joined = self.0.as_mut();
        let has_lost_item = joined.is_some_and(|joined| std::mem::take(&mut joined.has_lost_item));
        (output, has_lost_item)
    }

    /// Leaves the queues, and returns them.
    #[inline]
    pub fn end(&mut self) -> Vec<Arc<QueueStatus>> {
        let Some(joined) = self.0.take() else {
            return Vec::new();
        };
        let seats = joined.seats.iter();
        seats.map(|seat| seat.status.clone()).collect()
    }
}

/// Calls `change` on the queues of the supervised task on this thread. Returns `false` in other code.
fn change_current(change: impl FnOnce(&mut Joined)) -> bool {
    let Some(mut attendance) = replace_current(None) else {
        return false;
    };
    change(attendance.0.get_or_insert_default());
    replace_current(Some(attendance));
    true
}

/// Counts the supervised task on this thread as a worker. Returns `false` in other code.
pub(super) fn join<T: Send + 'static>(queue: &Arc<Inner<T>>, state: &mut State<T>) -> bool {
    change_current(|Joined { seats, .. }| {
        let is_known = |seat: &Seat| Arc::ptr_eq(&seat.status, &state.status);
        if seats.iter().any(is_known) {
            return;
        }

        // The seat of a dropped queue takes no lock when it is dropped.
        seats.retain(|seat| !seat.status.is_dropped());
        seats.push(Seat {
            queue: Arc::downgrade(queue) as _,
            status: state.status.clone(),
        });
        state.supervised_tasks += 1;
        state.review_workers();
    })
}

/// Records that the supervised task on this thread has dropped an item that is not redelivered.
pub(super) fn note_lost_item() {
    change_current(|joined| joined.has_lost_item = true);
}
