//! A rolling restart under load, in simulation.

use std::collections::BTreeMap;

use tokio::sync::RwLock;
use tokio::time::sleep;
use treewarden::testkit::{NodeFault, Simulation};

use super::*;

const KEYS: usize = 100;

/// The nodes that a load balancer uses. Each request holds a read lock of its node.
type Backends = Mutex<BTreeMap<usize, Arc<RwLock<Entities<Probe>>>>>;

fn millis(range: std::ops::Range<u64>) -> Duration {
    Duration::from_millis(Simulation::random(range))
}

/// Sends calls without idempotency keys while there are backends, and returns their number.
async fn load(backends: &Backends) -> usize {
    let mut calls = Vec::new();
    let current = || {
        backends
            .lock()
            .unwrap()
            .values()
            .cloned()
            .collect::<Vec<_>>()
    };
    while let all = current()
        && !all.is_empty()
    {
        let number = calls.len();
        let node = all[number % all.len()].clone().try_read_owned().unwrap();
        calls.push(tokio::spawn(async move {
            let entity = node.of((number % KEYS).to_string());
            let called = entity.act(vec![Step::Deliver(number.to_string())]).await;
            called.inspect_err(|error| Simulation::note(format!("call {number}: {error}")))
        }));
        sleep(millis(1..200)).await;
    }
    let results = futures_util::future::try_join_all(calls).await.unwrap();
    assert_eq!(results.iter().find(|result| result.is_err()), None);
    results.len()
}

#[test]
fn rolling_restart_fails_no_call_and_repeats_no_delivery() {
    // With fewer ranges, all moves would end before the next node stops.
    Simulation::new().ranges(&[64]).run(async || {
        let script = Script::default();
        let provided = script.clone();
        let starting = TestCluster::start(3, move |app| {
            let outside = provided.clone();
            app.outbox::<Text>("texts", async move |delivery| {
                outside.run(&delivery.message.0).await;
                sleep(Duration::from_secs(3)).await;
                Ok(())
            })?;
            probes(app, &provided)
        });
        let mut cluster = starting.await.unwrap();
        let backends = Backends::default();
        let add = |cluster: &Cluster, node| {
            let backend = Arc::new(RwLock::new(cluster.node(node).clone()));
            backends.lock().unwrap().insert(node, backend);
        };
        for node in 0..3 {
            add(&cluster, node);
            cluster.inject(node, NodeFault::DiskSlow(millis(1..40)));
            cluster.inject(
                node,
                NodeFault::BadNetwork {
                    delay: millis(1..20),
                    loss: 0.0,
                },
            );
        }
        let restarts = async {
            for node in 0..3 {
                // As in Kubernetes, the next node stops while ranges still move to the previous one.
                sleep(millis(1..3000)).await;
                let backend = backends.lock().unwrap().remove(&node).unwrap();
                drop(backend.write().await);
                cluster.stop(node).await;
                cluster.restart(node).await.unwrap();
                until("the node is ready", || {
                    !cluster
                        .system(node)
                        .health()
                        .read()
                        .iter()
                        .any(|problem| problem.blocks_readiness)
                })
                .await;
                add(&cluster, node);
            }
            backends.lock().unwrap().clear();
        };
        let (calls, ()) = tokio::join!(load(&backends), restarts);
        let runs = || (0..calls).map(|number| script.runs(&number.to_string()));
        while runs().any(|runs| runs == 0)
            || (0..3).any(|node| metric(cluster.system(node), "app_queue_pending", "") > 0.0)
        {
            sleep(Duration::from_secs(1)).await;
        }
        assert_eq!(runs().position(|runs| runs != 1), None);
    });
}
