//! Leases from mocks of Consul and Kubernetes. `tests/e2e/tests/leases` uses real servers.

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

mod consul;
mod fixture;
mod kubernetes;
mod mock;
mod secrets;
