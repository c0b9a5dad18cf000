//! Lets a simulated kill drop futures in the order of their creation.
//!
//! Tokio drops the tasks of a runtime in an order that depends on their IDs, which count through the
//! whole real process. A task whose end wakes the test must not depend on that order.

use std::future::poll_fn;
use std::sync::{Arc, Mutex, Weak};
use std::task::Poll;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use treewarden_base::env::{self, PerProcess};
use treewarden_base::sync::MutexExt;

type Slot = Mutex<Option<BoxFuture<'static, ()>>>;

static SLOTS: PerProcess<Mutex<Vec<Weak<Slot>>>> = PerProcess::new(Mutex::default);

/// Wraps the future of a task. Outside a simulation, it returns that future unchanged.
pub(crate) fn in_kill_order(work: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
    if !env::is_simulated() {
        return work;
    }
    let slot = Arc::new(Mutex::new(Some(work)));
    let slots = SLOTS.get();
    let mut slots = slots.locked();
    if slots.len() == slots.capacity() {
        slots.retain(|slot| slot.strong_count() > 0);
    }
    slots.push(Arc::downgrade(&slot));
    Box::pin(poll_fn(move |cx| match &mut *slot.locked() {
        Some(work) => work.poll_unpin(cx),
        None => Poll::Pending,
    }))
}

/// Drops the wrapped futures of the current simulated process.
#[cfg(feature = "testkit")]
pub(crate) fn drop_in_kill_order() {
    let slots = std::mem::take(&mut *SLOTS.get().locked());
    for slot in slots.iter().filter_map(Weak::upgrade) {
        let work = slot.locked().take();
        drop(work);
    }
}
