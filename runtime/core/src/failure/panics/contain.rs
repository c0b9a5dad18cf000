//! Runs and drops the values of users without letting their panics reach Treewarden's own tasks.
//!
//! A destructor may also call back into the component that drops it. A component that drops values
//! under its lock therefore holds a [`Deferral`], which postpones them until it has unlocked.

use std::{
    cell::{Cell, RefCell},
    marker::PhantomData,
    ops::{Deref, DerefMut},
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use treewarden_base::local::LocalExt;

use super::describe;
use crate::failure::exit::Panic;

thread_local! {
    /// The number of live [`Deferral`]s on this thread.
    static DEPTH: Cell<usize> = const { Cell::new(0) };
    static HAS_DEFERRED: Cell<bool> = const { Cell::new(false) };
    static DEFERRED: RefCell<Vec<Box<dyn FnOnce()>>> = const { RefCell::new(Vec::new()) };
}

/// Calls `user_code`, and returns its panic as an error. The panic's payload is dropped safely.
#[inline]
pub fn contain<T>(user_code: impl FnOnce() -> T) -> Result<T, Panic> {
    catch_unwind(AssertUnwindSafe(user_code)).map_err(describe)
}

/// Logs that a value of `owner` panicked when it was dropped.
#[cold]
pub fn log_drop_panic(owner: &str, panic: &Panic) {
    tracing::error!(path = owner, %panic, "a value panicked when it was dropped");
}

/// Postpones the calls of [`when_unlocked`] on this thread until the last deferral is dropped.
pub struct Deferral(PhantomData<*const ()>);

impl Deferral {
    /// Starts a deferral. Drop it after the lock's guard.
    #[inline]
    pub fn begin() -> Self {
        DEPTH.store(DEPTH.load() + 1);
        Self(PhantomData)
    }
}

impl Drop for Deferral {
    #[inline]
    fn drop(&mut self) {
        let depth = DEPTH.load() - 1;
        DEPTH.store(depth);
        if depth == 0 && HAS_DEFERRED.load() {
            run_deferred();
        }
    }
}

fn run_deferred() {
    HAS_DEFERRED.store(false);
    for call in DEFERRED.take() {
        // Each call reports the panics of its own value, so this only protects the other calls.
        let _ = contain(call);
    }
}

/// Calls `call` now, or when this thread's last [`Deferral`] is dropped.
pub fn when_unlocked(call: impl FnOnce() + 'static) {
    if is_deferring() {
        defer(Box::new(call));
    } else {
        call();
    }
}

fn is_deferring() -> bool {
    // Nothing can be stored while the thread's locals are being destroyed.
    DEPTH.load() > 0 && DEFERRED.try_with(|_| ()).is_ok()
}

fn defer(call: Box<dyn FnOnce()>) {
    HAS_DEFERRED.store(true);
    DEFERRED.with_borrow_mut(|deferred| deferred.push(call));
}

/// The child or actor against which the panic of a value is reported.
pub trait Owner: 'static {
    /// Reports that one of the owner's values panicked when it was dropped.
    fn blame(&self, panic: Panic);
}

impl Owner for &'static str {
    fn blame(&self, panic: Panic) {
        log_drop_panic(self, &panic);
    }
}

impl Owner for Arc<str> {
    fn blame(&self, panic: Panic) {
        log_drop_panic(self, &panic);
    }
}

/// A user's value that is dropped [outside locks](when_unlocked). A panic of its destructor is
/// reported against its owner.
pub struct Contained<T: 'static, O: Owner>(Option<(T, O)>);

const PRESENT: &str = "the value is present until it is dropped";

impl<T, O: Owner> Contained<T, O> {
    /// Wraps a value of `owner`.
    pub fn new(value: T, owner: O) -> Self {
        Self(Some((value, owner)))
    }

    /// Returns the owner.
    pub fn owner(&self) -> &O {
        &self.0.as_ref().expect(PRESENT).1
    }

    /// Returns the value, whose panics the caller must then contain.
    pub fn into_inner(mut self) -> T {
        self.0.take().expect(PRESENT).0
    }
}

impl<T, O: Owner> Deref for Contained<T, O> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.as_ref().expect(PRESENT).0
    }
}

impl<T, O: Owner> DerefMut for Contained<T, O> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0.as_mut().expect(PRESENT).0
    }
}

impl<T, O: Owner> Drop for Contained<T, O> {
    fn drop(&mut self) {
        if let Some((value, owner)) = self.0.take() {
            when_unlocked(move || {
                if let Err(panic) = contain(|| drop(value)) {
                    owner.blame(panic);
                }
            });
        }
    }
}
