//! Attempts of a call that reach their entity after the caller has its error.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::prelude::*;
use treewarden::app::{Admin, CallError};
use treewarden::runtime::AskError;
use treewarden::testkit::{NodeFault, TestCluster, TestClusterBuilder};

use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
/// The node that owns the list, and gets the faults. The calls come from node 0.
const OWNER: usize = 2;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "list", version = 1)]
struct List(Vec<u64>);

#[treewarden::entity(name = "lists", key = u64)]
impl List {
    pub fn add(&mut self, id: u64) {
        self.0.push(id);
    }

    /// A call of an `async` handler is not repeated.
    pub async fn add_once(&mut self, id: u64) {
        self.0.push(id);
    }

    /// It is rejected while the list is empty.
    pub async fn append(&mut self, cx: &mut Context<Self>, id: u64, delay: Duration) {
        sleep(delay).await;
        if self.0.is_empty() {
            cx.periodic_timer("invalid", Duration::ZERO, cx.myself().add(0));
        }
        self.0.push(id);
    }

    pub fn ids(&self) -> Vec<u64> {
        self.0.clone()
    }
}

async fn start() -> (TestCluster<Entities<List>>, ListClient) {
    let builder = TestClusterBuilder::new(3).cluster_on_postgres("postgres://db");
    let starting = builder.start(|app| Ok(app.entities::<List>()?));
    let cluster = starting.await.unwrap();
    let key = (0..).find(|&key: &u64| cluster.owner(key) == Some(OWNER));
    let list = cluster.node(0).of(key.unwrap());
    list.ids().await.unwrap();
    (cluster, list)
}

#[test]
fn call_does_not_start_after_its_deadline() {
    let faults = [
        (NodeFault::Pause, 2 * SECOND),
        (NodeFault::Pause, 40 * SECOND),
        (NodeFault::CannotReceive, 2 * SECOND),
    ];
    for (fault, length) in faults {
        simulate_small(async || {
            let (mut cluster, list) = start().await;
            cluster.inject(OWNER, fault);
            let results = tokio::join!(
                list.add(1).timeout(SECOND),
                list.add(2).timeout(SECOND).idempotency_key("key"),
                list.add_once(3).timeout(SECOND),
            );
            let timeout = || Err(CallError::Ask(AskError::Timeout));
            assert_eq!(results, (timeout(), timeout(), timeout()));
            sleep(length).await;
            cluster.repair(OWNER).await.unwrap();
            sleep(10 * SECOND).await;
            assert_eq!(list.ids().await, Ok(vec![]), "{fault:?} for {length:?}");
        });
    }
}

#[test]
fn operation_that_a_paused_node_reads_late_does_not_run() {
    for has_link in [true, false] {
        simulate_small(async || {
            let builder = TestClusterBuilder::new(3).cluster_on_postgres("postgres://db");
            let starting = builder.start(|app| Ok((app.entities::<List>()?, app.admin())));
            let mut cluster: TestCluster<(_, Admin)> = starting.await.unwrap();
            let key = (0..).find(|&key: &u64| cluster.owner(key) == Some(OWNER));
            let key = key.unwrap();
            let (lists, admin) = cluster.node(0).clone();
            if has_link {
                assert_eq!(admin.cancel("lists", &key.to_string()).await, Ok(None));
            }
            cluster.inject(OWNER, NodeFault::Pause);
            admin.cancel("lists", &key.to_string()).await.unwrap_err();
            sleep(120 * SECOND).await;
            lists.of(key).add(1).await.unwrap();
            let repairing = async {
                sleep(SECOND).await;
                cluster.repair(OWNER).await.unwrap();
            };
            let later = lists.of(key).append(2, 4 * SECOND);
            assert_eq!(tokio::join!(later, repairing).0, Ok(()));
        });
    }
}

#[test]
fn calls_take_effect_once_although_the_clocks_differ() {
    simulate_small(async || {
        let (mut cluster, list) = start().await;
        for seconds in [7200, -7200] {
            cluster.inject(OWNER, NodeFault::ClockJump(seconds));
            let key = seconds.to_string();
            list.add(1).await.unwrap();
            list.add(2).idempotency_key(key).await.unwrap();
            list.add_once(3).await.unwrap();
        }
        assert_eq!(list.ids().await.unwrap(), [1, 2, 3, 1, 2, 3]);
    });
}

#[test]
fn rejection_is_not_reported_while_another_attempt_can_commit() {
    simulate_small(async || {
        let (mut cluster, list) = start().await;
        let append = || list.append(1, Duration::ZERO).idempotency_key("key");
        cluster.inject(OWNER, NodeFault::Pause);
        assert_eq!(append().await, Err(AskError::Timeout.into()));
        assert!(matches!(append().await, Err(CallError::Rejected(_))));
    });
}

#[test]
fn attempts_that_have_joined_a_slow_one_share_its_rejection() {
    simulate_small(async || {
        let cluster = TestCluster::start(1, |app| Ok(app.entities::<List>()?));
        let cluster = cluster.await.unwrap();
        let append = cluster.node(0).of(1).append(1, 10 * SECOND);
        let result = append.idempotency_key("key").await;
        assert!(matches!(result, Err(CallError::Rejected(_))), "{result:?}");
    });
}
