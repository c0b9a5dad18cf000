//! A rolling upgrade that adds a command, an event version and an entity type, and its rollback.

use std::cell::Cell;
use std::time::Duration;

use futures_util::future::{BoxFuture, join_all};
use serde::{Deserialize, Serialize};
use treewarden::app::{App, Call, CallError, Context, DurableEntity, Entities, Stored};
use treewarden::runtime::Failure;
use treewarden::sharding::Sharding;
use treewarden::testkit::TestCluster;
use treewarden_test_support::{soak, until_async, until_some};

const KEYS: u64 = 16;
/// It only guards against hangs.
const TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "deposited", version = 1)]
struct OldEuros(u64);

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "deposited", version = 1, from(2 = Cents))]
struct Euros(u64);

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "deposited", version = 2, from(1 = Euros))]
struct Cents(u64);

impl From<Cents> for Euros {
    fn from(cents: Cents) -> Self {
        Self(cents.0 / 100)
    }
}

impl From<Euros> for Cents {
    fn from(euros: Euros) -> Self {
        Self(100 * euros.0)
    }
}

/// The account of the first release.
#[derive(Default)]
struct Old(u64);

#[treewarden::entity(name = "accounts", key = u64, event = OldEuros)]
impl Old {
    /// Deposits one euro. Returns the total, and whether the deposit is audited.
    pub fn deposit(&self, cx: &mut Context<Self>) -> (u64, bool) {
        cx.persist(OldEuros(1));
        (self.0 + 1, false)
    }

    fn apply(&mut self, event: &OldEuros) {
        self.0 += event.0;
    }
}

/// The account of step 1, which understands the changes and uses none of them.
#[derive(Default)]
struct Reading(u64);

#[treewarden::entity(name = "accounts", key = u64, event = Euros)]
impl Reading {
    pub fn audit(&self, cx: &mut Context<Self>) {
        cx.send(cx.of::<Audit>(*cx.key() + 1).record());
    }

    pub fn deposit(&self, cx: &mut Context<Self>) -> (u64, bool) {
        cx.persist(Euros(1));
        (self.0 + 1, false)
    }

    fn apply(&mut self, event: &Euros) {
        self.0 += event.0;
    }
}

/// The account of step 2. Its messages go to other keys, so they cross nodes and releases.
#[derive(Default)]
struct Writing(u64);

#[treewarden::entity(name = "accounts", key = u64, event = Cents)]
impl Writing {
    pub fn audit(&self, cx: &mut Context<Self>) {
        cx.send(cx.of::<Audit>(*cx.key() + 1).record());
    }

    pub fn deposit(&self, cx: &mut Context<Self>) -> (u64, bool) {
        cx.persist(Cents(100));
        cx.send(cx.of::<Self>(*cx.key() + 1).audit());
        (self.0 / 100 + 1, true)
    }

    fn apply(&mut self, event: &Cents) {
        self.0 += event.0;
    }
}

/// The new entity type. The key `n + 2` counts the audited deposits of the account `n`.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "audit", version = 1)]
struct Audit(u64);

#[treewarden::entity(name = "audits", key = u64)]
impl Audit {
    pub fn record(&mut self) {
        self.0 += 1;
    }

    pub fn total(&self) -> u64 {
        self.0
    }
}

#[derive(Clone)]
enum Service {
    Old(Entities<Old>),
    Reading(Entities<Reading>, Entities<Audit>),
    Writing(Entities<Writing>),
}

/// Returns the release of a step of the upgrade. Step 0 is the first release.
fn release(step: u8) -> impl Fn(&mut App) -> Result<(Service, Sharding), Failure> {
    move |app| {
        let service = match step {
            0 => Service::Old(app.entities()?),
            1 => Service::Reading(app.entities()?, app.entities()?),
            _ => {
                app.entities::<Audit>()?;
                Service::Writing(app.entities()?)
            }
        };
        Ok((service, app.sharding().cloned().unwrap()))
    }
}

/// Adds an idempotency key, which covers a failover on a busy machine. It hides no conflict of
/// versions, because a call does not repeat itself after `UnknownCommand` or `Incompatible`.
fn once<E: DurableEntity>(
    call: Call<E, (u64, bool)>,
    id: &str,
) -> BoxFuture<'static, Result<(u64, bool), CallError>> {
    call.idempotency_key(id).timeout(TIMEOUT).into_future()
}

/// The acknowledged deposits.
#[derive(Default)]
struct Load {
    total: u64,
    audited: [u64; KEYS as usize],
}

impl Load {
    /// Makes one deposit to each account, and checks its total.
    async fn round(&mut self, service: &Service) {
        self.total += 1;
        let id = &self.total.to_string();
        let deposit = |key: u64| match service {
            Service::Old(accounts) => once(accounts.of(key).deposit(), id),
            Service::Reading(accounts, _) => once(accounts.of(key).deposit(), id),
            Service::Writing(accounts) => once(accounts.of(key).deposit(), id),
        };
        let replies = join_all((0..KEYS).map(deposit)).await;
        for (key, reply) in replies.into_iter().enumerate() {
            let (total, is_audited) = reply.expect("no request fails");
            assert_eq!(total, self.total, "account {key}");
            self.audited[key] += u64::from(is_audited);
        }
    }
}

#[test]
fn no_request_fails_in_an_upgrade_and_its_rollback() {
    crate::app::simulate_small(async || {
        let mut cluster = TestCluster::start(3, release(0)).await.unwrap();
        let mut load = Load::default();
        load.round(&cluster.node(0).0).await;
        // Each pair is a step, and the number of nodes that get it. A lower step is a rollback.
        let all = [(1, 1), (0, 1), (1, 3), (2, 3), (1, 3)];
        for &(step, nodes) in soak(&[(1, 3), (2, 1), (1, 1)][..], &all) {
            for node in 0..nodes {
                eprintln!("deploying step {step} on node {node}");
                // Like a load balancer, the clients avoid the node that is being replaced.
                let others = [1, 2].map(|next: usize| cluster.node((node + next) % 3).0.clone());
                let is_replaced = Cell::new(false);
                let replace = async {
                    // A node that stops waits only a few seconds for its ranges to move.
                    let is_drained = async || {
                        let sharding = cluster.node(node).1.clone();
                        let draining = async move { sharding.drain(TIMEOUT).await };
                        cluster.spawn(node, draining).await.unwrap() == 0
                    };
                    until_async("the node is drained", is_drained).await;
                    cluster.stop(node).await;
                    cluster.restart_with(node, release(step)).await.unwrap();
                    cluster.ready().await;
                    is_replaced.set(true);
                };
                let requests = async {
                    for service in others.iter().cycle().take_while(|_| !is_replaced.get()) {
                        load.round(service).await;
                        tokio::time::sleep(Duration::from_millis(200)).await;
                    }
                };
                tokio::join!(replace, requests);
                load.round(&cluster.node(node).0).await;
            }
        }

        let Service::Reading(_, audits) = &cluster.node(0).0 else {
            unreachable!("the last roll has deployed step 1");
        };
        assert!(load.audited.iter().sum::<u64>() > 0);
        for (key, expected) in (2_u64..).zip(load.audited) {
            let arrived = async || {
                let total = audits.of(key).total().await.ok();
                total.filter(|total| *total >= expected)
            };
            assert_eq!(until_some("the audits arrive", arrived).await, expected);
        }
    });
}
