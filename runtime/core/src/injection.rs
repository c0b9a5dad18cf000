//! Where messages go wrong on purpose: the seam for experiments with faults.
//!
//! Whoever experiments gives the system an [`Injector`], and [marks](crate::host::HostHandle::inject) the actors that it is asked about. The mark is
//! a bit among their orders, which a run loop reads before each message anyway: an actor without it pays nothing.

use std::{
    any::Any,
    future::Future,
    pin::Pin,
    sync::{Arc, OnceLock, Weak},
};

use crate::{
    envelope::MessageContext,
    host::HostHandle,
    system::{Inner, System},
};

/// What becomes of a message that an [`Injector`] was asked about.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fate {
    /// It is handled.
    Handled,
    /// It is dropped before its handler. An asker is told that there is no reply.
    Dropped,
    /// It is taken away, and its asker hears nothing.
    Lost,
    /// The incarnation panics with this text.
    Panics(String),
}

/// What is asked before a message: resolves when it has waited for as long as it is to wait.
pub type Injecting = Pin<Box<dyn Future<Output = Fate> + Send>>;

/// Says what goes wrong with the messages of marked actors.
pub trait Injector: Any + Send + Sync {
    /// Asked before each message of a marked actor. The time until it resolves counts as that of the handler.
    fn inject(
        &self,
        path: Arc<str>,
        label: &'static str,
        context: Option<&MessageContext>,
    ) -> Injecting;

    /// Takes a message that is [lost](Fate::Lost). Its asker waits for as long as it is kept.
    fn keep(&self, path: &str, message: Box<dyn Any + Send>);
}

/// A [`System`] that ends when nobody else holds it.
#[derive(Clone)]
pub struct WeakSystem(Weak<Inner>);

impl WeakSystem {
    /// The system, if somebody holds it.
    pub fn upgrade(&self) -> Option<System> {
        let inner = self.0.upgrade()?;
        Some(System { inner })
    }
}

impl std::fmt::Debug for WeakSystem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("WeakSystem")
    }
}

impl System {
    /// Asks the injector that `make` returns about marked actors, unless there is one already. Returns the one that the system has: it keeps the
    /// first for good.
    #[doc(hidden)]
    pub fn injector_or(&self, make: impl FnOnce() -> Arc<dyn Injector>) -> &Arc<dyn Injector> {
        self.injector().get_or_init(make)
    }

    /// The orders of the actor at this path.
    #[doc(hidden)]
    pub fn host_at(&self, path: &str) -> Option<HostHandle> {
        let roots = self.inner.roots.that_may_have(path);
        roots.into_iter().find_map(|root| root.host(path))
    }

    /// Ends what runs at this path as a crash would, whatever kind of child it is. False: there is nothing.
    #[doc(hidden)]
    pub fn kill_at(&self, path: &str) -> bool {
        let roots = self.inner.roots.that_may_have(path);
        roots.into_iter().any(|root| root.kill(path))
    }

    /// The system, for those whom it holds itself.
    #[doc(hidden)]
    pub fn downgrade(&self) -> WeakSystem {
        WeakSystem(Arc::downgrade(&self.inner))
    }

    pub(crate) fn injector(&self) -> &OnceLock<Arc<dyn Injector>> {
        &self.inner.injector
    }
}
