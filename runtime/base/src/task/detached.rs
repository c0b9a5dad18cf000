//! Tasks whose result no caller awaits.
//!
//! Tokio discards the panic of such a task, so its component would stop working unnoticed. Here,
//! the panic is logged and recorded, and the health checks of the process report it.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, Location, catch_unwind};
use std::pin::Pin;
use std::sync::Mutex;
use std::task::Poll;

use tokio::runtime::Handle;

use crate::env::PerProcess;
use crate::sync::MutexExt;

type Work = Pin<Box<dyn Future<Output = ()> + Send>>;
type SpawnSite = &'static Location<'static>;

#[derive(Default)]
struct Record {
    count: u64,
    /// The number of the latest crash of each site, counted from 1.
    latest: BTreeMap<SpawnSite, u64>,
}

static RECORD: PerProcess<Mutex<Record>> = PerProcess::new(Mutex::default);

/// A reader of the panics of detached tasks. It sees those in this process since its creation.
#[derive(Debug)]
pub struct Crashes {
    count_before: u64,
}

impl Default for Crashes {
    fn default() -> Self {
        let count_before = RECORD.get().locked().count;
        Self { count_before }
    }
}

impl Crashes {
    /// Returns the lines that have spawned the crashed tasks.
    #[must_use]
    pub fn sites(&self) -> Vec<SpawnSite> {
        let record = RECORD.get();
        let record = record.locked();
        let recent = record.latest.iter();
        let recent = recent.filter(|(_, number)| **number > self.count_before);
        recent.map(|(site, _)| *site).collect()
    }
}

/// Spawns a task whose result no caller awaits. Its panic is logged, and fails the health check.
#[track_caller]
pub fn detach(work: impl Future<Output = ()> + Send + 'static) {
    drop(tokio::spawn(reporting(work)));
}

/// Like [`detach`], on another runtime.
#[track_caller]
pub fn detach_on(runtime: &Handle, work: impl Future<Output = ()> + Send + 'static) {
    drop(runtime.spawn(reporting(work)));
}

/// Returns a future that reports its panic like [`detach`], for a task in a `JoinSet` whose results
/// are not read.
#[track_caller]
pub fn reporting(work: impl Future<Output = ()> + Send + 'static) -> Work {
    reporting_boxed(Box::pin(work), Location::caller())
}

fn reporting_boxed(mut work: Work, site: SpawnSite) -> Work {
    Box::pin(poll_fn(move |cx| {
        catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(cx))).unwrap_or_else(|payload| {
            let text = payload.downcast_ref::<String>().map(String::as_str);
            report(site, text.or(payload.downcast_ref::<&str>().copied()));
            Poll::Ready(())
        })
    }))
}

fn report(site: SpawnSite, panic: Option<&str>) {
    {
        let record = RECORD.get();
        let mut record = record.locked();
        record.count += 1;
        let number = record.count;
        record.latest.insert(site, number);
    }
    tracing::error!(
        spawned_at = %site,
        panic,
        "a background task panicked, so its component has stopped working; restart the process"
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn panic_is_seen_only_by_readers_that_existed_before() {
        let earlier = Crashes::default();
        detach(async {});
        tokio::task::yield_now().await;
        assert!(earlier.sites().is_empty());

        for _ in 0..2 {
            detach(async { panic!("a bug") });
        }
        tokio::task::yield_now().await;
        let files: Vec<_> = earlier.sites().iter().map(|site| site.file()).collect();
        assert_eq!(files, [file!()]);
        assert!(Crashes::default().sites().is_empty());
    }
}
