//! Leases from servers: PostgreSQL, etcd and ZooKeeper, which these tests start themselves; Consul and Kubernetes as mocks that answer as documented.
//!
//! | module | subject |
//! |---|---|
//! | `postgres`, `etcd`, `zookeeper`, `consul`, `kubernetes` | what each promises |
//! | `real` | a real Consul and a real kube-apiserver, for `.ci/kubernetes-and-consul` |
//! | `process` | servers of our own, in folders that are removed with them |
//! | `mock` | a server within the test, and its clock |
//! | `proxy` | a way to a server on which answers get lost |
#![cfg(all(
    unix,
    feature = "conformance",
    feature = "postgres",
    feature = "etcd",
    feature = "zookeeper",
    feature = "consul",
    feature = "kubernetes"
))]

/// What the suite wants to know of each server that runs as a process.
macro_rules! is_a_process {
    () => {
        fn ttl(&self) -> Duration {
            Duration::from_secs(1)
        }

        fn set_running(&self, is_running: bool) -> Coming<'_, bool> {
            self.process.set_running(is_running);
            Box::pin(async { true })
        }
    };
}

/// What it wants to know of each mock.
macro_rules! is_a_mock {
    () => {
        fn pass(&self, time: Duration) -> Coming<'_, ()> {
            Box::pin(tokio::time::advance(time))
        }

        fn is_clock_moved(&self) -> bool {
            true
        }

        fn set_running(&self, is_running: bool) -> Coming<'_, bool> {
            Mock::set_running(self, is_running);
            Box::pin(async { true })
        }
    };
}

mod consul;
mod etcd;
mod kubernetes;
mod mock;
mod postgres;
mod proxy;
mod real;
mod zookeeper;

use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use treewarden_base::lease::{Lease, Token};

/// What a subject of the conformance suite does.
type Coming<'s, T> = Pin<Box<dyn Future<Output = T> + Send + 's>>;

/// A lease from a server that may still have to start.
async fn eventually(leases: &dyn Lease, name: &str) -> Token {
    let ttl = Duration::from_secs(60);
    let mut last = None;
    for _ in 0..100 {
        match leases.acquire(name, "me", ttl).await {
            Ok(token) => return token,
            Err(error) => last = Some(error),
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("the server doesn't answer: {last:?}");
}
