//! State that outlives the crashes of its actor.

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use tokio::sync::{Mutex, OwnedMutexGuard};

/// The state that [`Child::keeping`](super::Child::keeping) gives to each incarnation of an actor.
///
/// The actor has exclusive access to the state until the actor is dropped.
pub struct Kept<S>(OwnedMutexGuard<S>);

impl<S> Kept<S> {
    /// Waits until the previous owner has released the state, and takes it.
    pub(super) async fn take(state: Arc<Mutex<S>>) -> Self {
        Self(state.lock_owned().await)
    }
}

impl<S> Deref for Kept<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.0
    }
}

impl<S> DerefMut for Kept<S> {
    fn deref_mut(&mut self) -> &mut S {
        &mut self.0
    }
}

impl<S: fmt::Debug> fmt::Debug for Kept<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
