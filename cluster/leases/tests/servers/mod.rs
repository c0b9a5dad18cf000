//! Leases from servers. These tests start PostgreSQL, etcd and ZooKeeper, and use mocks of Consul
//! and Kubernetes. `.ci/kubernetes-and-consul` runs the module `real` against the real ones.

/// Implements the methods of `Subject` that all mocks share.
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

mod certificates;
mod consul;
mod etcd;
mod kubernetes;
mod mock;
mod postgres;
mod proxy;
mod real;
mod secrets;
mod zookeeper;

use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use treewarden_base::lease::{Lease, Token};

/// The future that a method of `Subject` returns.
type Coming<'s, T> = Pin<Box<dyn Future<Output = T> + Send + 's>>;

/// Acquires a lease from a server that may still be starting.
async fn eventually(leases: &dyn Lease, name: &str) -> Token {
    treewarden_test_support::until_some(name, async || {
        let result = leases.acquire(name, "me", Duration::from_secs(60)).await;
        result
            .inspect_err(|error| eprintln!("{name}: {error}"))
            .ok()
    })
    .await
}
