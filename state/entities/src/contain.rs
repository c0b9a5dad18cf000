//! Runs and drops the values of users outside their handlers, so that a panic cannot stop a host.
//!
//! A panic in a destructor aborts the process if another panic is already unwinding, unless the
//! destructor catches it. Values that may both panic are therefore dropped one at a time.

use std::any::type_name;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use treewarden_runtime::Panic;

use crate::key::Key;

/// Returns the path of the entity that a panic is reported against.
pub(crate) type PathOf<'a> = &'a dyn Fn() -> Arc<str>;

/// Runs `code`, and returns its panic as an error.
#[inline]
pub(crate) fn attempt<T>(code: impl FnOnce() -> T) -> Result<T, Panic> {
    match catch_unwind(AssertUnwindSafe(code)) {
        Ok(value) => Ok(value),
        Err(payload) => Err(Panic::from_payload(payload)),
    }
}

/// Like [`attempt`], but compiled once.
fn attempt_erased(code: &mut dyn FnMut()) -> Result<(), Panic> {
    attempt(code)
}

/// Logs that `what` has panicked.
#[cold]
pub(crate) fn report(path: &str, what: &str, panic: &Panic) {
    tracing::error!(%path, %panic, "{what} panicked");
}

/// Drops a value that belongs to an entity, and logs a panic in its destructor.
pub(crate) fn drop_value<T>(path: PathOf<'_>, value: T) {
    let mut value = Some(value);
    if let Err(panic) = attempt_erased(&mut || drop(value.take())) {
        report_drop(&path(), type_name::<T>(), &panic);
    }
}

#[cold]
fn report_drop(path: &str, value_type: &str, panic: &Panic) {
    tracing::error!(%path, value_type, %panic, "the destructor of an entity's value panicked");
}

/// Drops a key. The report of a panic names only its type, because its text is gone by then.
#[inline]
pub(crate) fn drop_key<K>(key: K) {
    if let Err(panic) = attempt(|| drop(key)) {
        report_key(type_name::<K>(), "destructor", &panic);
    }
}

/// Compares two keys. If that panics, it compares their texts, which also identify them.
#[inline]
pub(crate) fn is_same_key<K: Key>(one: &K, other: &K) -> bool {
    match attempt(|| one == other) {
        Ok(is_same) => is_same,
        Err(panic) => {
            report_key(type_name::<K>(), "comparison", &panic);
            one.text() == other.text()
        }
    }
}

#[cold]
pub(crate) fn report_key(key_type: &str, what: &str, panic: &Panic) {
    tracing::error!(key_type, %panic, "the {what} of an entity's key panicked");
}

/// A key that is dropped with [`drop_key`].
#[derive(Debug)]
pub(crate) struct ContainedKey<K>(Option<K>);

impl<K> ContainedKey<K> {
    pub(crate) fn new(key: K) -> Self {
        Self(Some(key))
    }
}

impl<K> Deref for ContainedKey<K> {
    type Target = K;

    fn deref(&self) -> &K {
        self.0.as_ref().expect("only the destructor takes the key")
    }
}

impl<K> Drop for ContainedKey<K> {
    fn drop(&mut self) {
        if let Some(key) = self.0.take() {
            drop_key(key);
        }
    }
}
