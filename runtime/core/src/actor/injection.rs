//! The extension point for injecting faults into messages, for chaos experiments.
//!
//! An experiment installs an [`Injector`] in the system and
//! [marks](crate::actor::host::HostHandle::inject) the actors that it applies to. The mark is a bit in the
//! control word, which a run loop reads before each message anyway, so unmarked actors pay nothing.

use std::{
    any::Any,
    future::Future,
    pin::Pin,
    sync::{Arc, OnceLock, Weak},
};

use crate::{
    actor::host::HostHandle,
    message::envelope::MessageContext,
    system::{Inner, System},
};

/// The decision of an [`Injector`] about a message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fate {
    /// The message is handled normally.
    Handled,
    /// The message is dropped before its handler runs. An ask fails with `NoReply`.
    Dropped,
    /// The injector keeps the message, and an asker gets no response.
    Lost,
    /// The incarnation panics with this text.
    Panics(String),
}

/// The future of an injector's decision. It resolves after any injected delay.
pub type Injecting = Pin<Box<dyn Future<Output = Fate> + Send>>;

/// Decides which faults to inject into the messages of marked actors.
pub trait Injector: Any + Send + Sync {
    /// Called before each message of a marked actor. The time until the future resolves counts as
    /// handler time.
    fn inject(
        &self,
        path: Arc<str>,
        label: &'static str,
        context: Option<&MessageContext>,
    ) -> Injecting;

    /// Takes a [lost](Fate::Lost) message. Its asker waits for as long as the injector keeps it.
    fn keep(&self, path: &str, message: Box<dyn Any + Send>);
}

/// A weak reference to a [`System`].
#[derive(Clone)]
pub struct WeakSystem(Weak<Inner>);

impl WeakSystem {
    /// Returns the system if it still exists.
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
    /// Installs the injector that `make` returns, unless the system already has one. Returns the
    /// installed injector, which is never replaced.
    #[doc(hidden)]
    pub fn injector_or(&self, make: impl FnOnce() -> Arc<dyn Injector>) -> &Arc<dyn Injector> {
        self.injector().get_or_init(make)
    }

    /// Returns the handle that controls the actor at this path.
    #[doc(hidden)]
    pub fn host_at(&self, path: &str) -> Option<HostHandle> {
        let roots = self.inner.roots.that_may_have(path);
        roots.into_iter().find_map(|root| root.host(path))
    }

    /// Kills the child at this path, of any type, as if it had crashed. Returns `false` if there is
    /// none.
    #[doc(hidden)]
    pub fn kill_at(&self, path: &str) -> bool {
        let roots = self.inner.roots.that_may_have(path);
        roots.into_iter().any(|root| root.kill(path))
    }

    /// Returns a weak reference, for components that the system itself owns.
    #[doc(hidden)]
    pub fn downgrade(&self) -> WeakSystem {
        WeakSystem(Arc::downgrade(&self.inner))
    }

    pub(crate) fn injector(&self) -> &OnceLock<Arc<dyn Injector>> {
        &self.inner.injector
    }
}
