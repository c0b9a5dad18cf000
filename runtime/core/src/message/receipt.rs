//! [`Receipt`]: a callback that reports whether a message was handled.

use std::{
    any::Any,
    fmt,
    sync::{Arc, Mutex},
};

use treewarden_base::sync::MutexExt;

use crate::failure::panics::contain;

/// A callback that travels with a message and is called once with its outcome. Use it to
/// acknowledge messages, as links to other nodes do.
///
/// The outcome is *handled* if the handler returned `Ok`. It is *not handled* if the message is
/// dropped or expires, or if its handler fails, panics or is killed. The callback runs on the
/// thread where that happens, and must not block.
pub struct Receipt {
    tell: Mutex<Option<Tell>>,
    pub(crate) tag: Option<Arc<dyn Any + Send + Sync>>,
}

// The tag is immutable, so a panic cannot leave it inconsistent.
impl std::panic::UnwindSafe for Receipt {}
impl std::panic::RefUnwindSafe for Receipt {}

type Tell = Box<dyn FnOnce(bool) + Send>;

impl Receipt {
    /// `tell` is called with true if the message was handled, with false if it will not be.
    #[must_use]
    pub fn new(tell: impl FnOnce(bool) + Send + 'static) -> Self {
        Self {
            tell: Mutex::new(Some(Box::new(tell))),
            tag: None,
        }
    }

    /// Attaches a value that the receiver can read with `MessageContext::receipt_tag`. Like the
    /// receipt, it stays with this message and this process.
    #[doc(hidden)]
    #[must_use]
    pub fn tagged(mut self, tag: Arc<dyn Any + Send + Sync>) -> Self {
        self.tag = Some(tag);
        self
    }

    /// Moves the callback into a new receipt. Settling this one then has no effect.
    pub(crate) fn take(&self) -> Self {
        Self {
            tell: Mutex::new(self.tell.locked().take()),
            tag: self.tag.clone(),
        }
    }

    /// Reports the outcome. Only the first call has an effect.
    pub(crate) fn settle(&self, handled: bool) {
        let tell = self.tell.locked().take();
        if let Some(tell) = tell
            && contain(|| tell(handled)).is_err()
        {
            tracing::error!("a receipt panicked");
        }
    }
}

impl Drop for Receipt {
    fn drop(&mut self) {
        self.settle(false);
    }
}

impl fmt::Debug for Receipt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Receipt")
    }
}
