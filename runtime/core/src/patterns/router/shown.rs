//! Router metrics.

use std::sync::Arc;

use super::{Balancer, Router, Routes};
use crate::{base::keys, monitoring::metric::MetricFamily, system::System};

impl<M: Send + 'static> Router<M> {
    /// Registers the number of workers in the [metrics](System::metrics) of `system`, until the
    /// router is dropped.
    ///
    /// A worker is `ready`, `ejected`, or `away` (stopping or restarting). Give each router a
    /// unique name.
    pub fn register_metrics(&self, system: &System, name: impl Into<Arc<str>>) {
        let name = name.into();
        let inner = Arc::downgrade(&self.inner);
        system.metrics().add(move || {
            let router = Router {
                owner: None,
                inner: inner.upgrade()?,
            };
            Some(vec![family(&name, router.balancer(), &router)])
        });
    }
}

fn family<M: Send + 'static>(name: &str, balancer: &Balancer, router: &Router<M>) -> MetricFamily {
    let mut ready = 0;
    let mut ejected = 0;
    let mut away = 0;
    for worker in router.targets().iter() {
        match (worker.measured.is_ejected(), balancer.is_eligible(worker)) {
            (true, _) => ejected += 1,
            (false, true) => ready += 1,
            (false, false) => away += 1,
        }
    }
    let mut family = MetricFamily::gauge(keys::router_workers::METRIC, "Workers behind a router.");
    for (state, count) in [
        (keys::router_workers::READY, ready),
        ("ejected", ejected),
        ("away", away),
    ] {
        let labels = [
            (keys::router_workers::ROUTER, name.to_owned().into()),
            (keys::router_workers::STATE, state.into()),
        ];
        family.push(labels, f64::from(count));
    }
    family
}

#[cfg(test)]
mod tests {
    use crate::{Actor, Context, Failure, Router, Routing, System};

    struct Idle;

    impl Actor for Idle {
        type Msg = ();
        type Error = Failure;

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    #[tokio::test]
    async fn router_reports_worker_counts_until_it_is_dropped() {
        let system = System::new("test");
        let router = Router::new(Routing::RoundRobin);
        let workers: Vec<_> = (0..3).map(|_| system.spawn(Idle)).collect();
        for worker in &workers {
            router.add(worker.clone());
        }
        router.eject(&workers[0], None);
        router.register_metrics(&system, "idlers");
        let seen = system.metrics().read();
        let counts: Vec<_> = seen[0].samples.iter().map(|sample| sample.value).collect();
        assert_eq!(counts, [2.0, 1.0, 0.0]);
        drop(router);
        assert!(system.metrics().read().is_empty());
    }
}
