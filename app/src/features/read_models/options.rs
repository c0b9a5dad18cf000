//! [`ReadModelOptions`].

use std::time::Duration;

/// The name, version and limits of a read model. A `&str` converts into the default options.
#[derive(Clone, Debug)]
#[must_use = "pass them to a method such as App::view or App::export"]
pub struct ReadModelOptions {
    pub(super) name: String,
    pub(super) version: u32,
    pub(super) interval: Duration,
    pub(super) keep: u64,
    pub(super) stall_timeout: Duration,
    pub(super) handler_timeout: Option<Duration>,
    pub(super) without_deleted: bool,
}

impl ReadModelOptions {
    /// Creates the default options. The name identifies the stored data, and follows the [rules for
    /// an app's name](crate::AppConfig::new).
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            version: 1,
            interval: Duration::from_millis(500),
            keep: 1 << 30,
            stall_timeout: Duration::from_secs(30),
            handler_timeout: None,
            without_deleted: false,
        }
    }

    /// Sets the version of the read model's code. Raising it rebuilds the read model. The default
    /// is 1.
    pub fn version(mut self, version: u32) -> Self {
        self.version = version;
        self
    }

    /// Sets the pause between two updates for one store. The default is 500 ms.
    ///
    /// A shorter interval lowers the lag under load, and costs more commits. The first event after
    /// the store was idle is not delayed, nor is a backlog.
    pub fn interval(mut self, interval: Duration) -> Self {
        self.interval = interval;
        self
    }

    /// Sets how many bytes of log each store retains while the read model is behind. A read model
    /// that falls further behind is rebuilt. The default is 1 GiB.
    pub fn keep(mut self, bytes: u64) -> Self {
        self.keep = bytes;
        self
    }

    /// Sets how long one batch may take before the read model is reported as stalled. The batch is
    /// not cancelled. The default is 30 seconds.
    pub fn stall_timeout(mut self, timeout: Duration) -> Self {
        self.stall_timeout = timeout;
        self
    }

    /// Sets the time after which a batch is cancelled. It then has no effect, and is retried like
    /// one that has failed. By default, a batch that hangs is only
    /// [reported](Self::stall_timeout). Code that blocks its thread cannot be cancelled.
    pub fn handler_timeout(mut self, timeout: Duration) -> Self {
        self.handler_timeout = Some(timeout);
        self
    }

    /// Accepts that a build starts at the first remaining event of each entity. This is required
    /// for an entity type that [deletes events](crate::Snapshots::delete_events).
    pub fn without_deleted(mut self) -> Self {
        self.without_deleted = true;
        self
    }
}

impl From<&str> for ReadModelOptions {
    fn from(name: &str) -> Self {
        Self::new(name)
    }
}
