//! [`Site`], which tells a reference inside a message which node is sending or receiving it.

use std::{
    cell::Cell,
    sync::atomic::{AtomicU64, Ordering},
};

use treewarden_base::local::LocalExt;

thread_local! {
    static CURRENT: Cell<Site> = const { Cell::new(Site::NONE) };
}

/// The number of one node among those of this process. It is never sent.
///
/// It is a number and not a pointer to the node, because each message sets it, and few messages
/// contain a reference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Site(u64);

impl Site {
    /// The site outside of any node.
    pub const NONE: Self = Self(0);

    /// Returns a site that no other node of this process has.
    pub fn unique() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        Self(NEXT.fetch_add(1, Ordering::Relaxed))
    }

    /// Returns the site for which this thread is encoding or decoding a value.
    #[inline]
    pub fn current() -> Self {
        CURRENT.load()
    }

    /// Makes this the current site until the guard is dropped.
    #[inline]
    pub fn enter(self) -> EnteredSite {
        EnteredSite {
            before: CURRENT.swap(self),
        }
    }
}

/// The guard of [`Site::enter`].
#[derive(Debug)]
#[must_use]
pub struct EnteredSite {
    before: Site,
}

impl Drop for EnteredSite {
    #[inline]
    fn drop(&mut self) {
        CURRENT.store(self.before);
    }
}
