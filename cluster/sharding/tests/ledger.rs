//! A persistent entity, and checks that work with any storage. `tests/e2e/tests/postgres` includes this
//! file too.

use std::net::SocketAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_base::lease::{Lease, LeaseFuture, Token};
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entities, Kind};
use treewarden_leases::memory::Memory;
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentOptions, Stored};
use treewarden_persistence::storage::Storage;
use treewarden_runtime::{Failure, Reply, System};
use treewarden_sharding::{Sharding, ShardingConfig, Stores};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_node as test_node;

use treewarden_test_support::{DEADLINE, soon, until};

const KEYS: u64 = 4;

/// An entity that stores numbers. The field is the name of its node.
pub(crate) struct Ledger(pub(crate) &'static str);

#[derive(Serialize, Deserialize)]
pub(crate) enum LedgerMsg {
    Write(u64),
    Read(Reply<(String, Vec<u64>)>),
}

impl RemoteMessage for LedgerMsg {
    const NAME: &'static str = "test/ledger";
    const VERSION: u32 = 1;
}

pub(crate) struct Written(pub(crate) u64);

impl Stored for Written {
    fn format(&self) -> (&'static str, u32) {
        ("written", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend(self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

impl EventSourced for Ledger {
    type Msg = LedgerMsg;
    type Event = Written;
    type State = Vec<u64>;
    type Error = Failure;

    fn apply(numbers: &mut Vec<u64>, event: &Written) {
        numbers.push(event.0);
    }

    async fn handle(
        &mut self,
        msg: LedgerMsg,
        _: &Vec<u64>,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            LedgerMsg::Write(number) => cx.persist(Written(number)),
            LedgerMsg::Read(reply) => {
                let node = self.0.to_owned();
                cx.reply_with(reply, move |numbers| (node, numbers.clone()));
            }
        }
        Ok(())
    }
}

pub(crate) async fn start(
    config: ShardingConfig,
    name: &'static str,
    seed: Option<SocketAddr>,
    stores: Stores,
) -> (Arc<Node>, Sharding, Entities<u64, LedgerMsg>, Tree) {
    let system = System::new(name);
    let of_node = test_node::config(name).seeds(seed);
    let node = Arc::new(Node::start(&system, of_node).await.unwrap());
    // No handler is cancelled, however slow the disk is.
    let sharding = Sharding::new(node.clone(), config.hand_over_within(DEADLINE)).unwrap();
    let make = move |_: u64, _| async move { Ok(Ledger(name)) };
    let kind = Kind::persistent_in("ledgers", stores.by_shard(), PersistentOptions::new(), make);
    let ledgers = sharding.kind_with_stores(kind, &stores).unwrap();
    let tree = Supervisor::one_for_one("app").child(sharding.child());
    (node, sharding, ledgers, tree.start(&system).await.unwrap())
}

/// Writes before, during and after the move of all ranges from `a` to `b`.
pub(crate) async fn writes_across_a_move<S: Storage>(
    storage: impl Fn(u16) -> S + Clone + Send + Sync + 'static,
) {
    let config = ShardingConfig::by_leases("test", Arc::new(Memory::new()))
        .session(2 * DEADLINE)
        .balance_after(std::time::Duration::from_millis(300))
        .delivery_timeout(DEADLINE);
    let start = |name, seed| start(config.clone(), name, seed, Stores::new(storage.clone()));
    let (a, sharding, ledgers, tree_of_a) = start("a", None).await;
    let write = async |number| {
        for key in 0..KEYS {
            let told = ledgers.tell(&key, LedgerMsg::Write(number));
            soon(told).await.unwrap();
        }
    };
    let all_have = async |node: &str, count| {
        for key in 0..KEYS {
            let read = soon(ledgers.ask(&key, LedgerMsg::Read)).await;
            assert_eq!(
                read,
                Ok((node.into(), (0..count).collect::<Vec<_>>())),
                "{key}"
            );
        }
    };
    write(0).await;
    all_have("a", 1).await;

    let (_b, _, _, tree_of_b) = start("b", Some(a.local_addr())).await;
    until("b has a session", || {
        sharding.report().nodes.contains_key("b")
    })
    .await;
    let draining = tokio::spawn(soon(async move {
        while sharding.drain(DEADLINE).await > 0 {
            tokio::task::yield_now().await;
        }
    }));
    let mut count = 1;
    while !draining.is_finished() {
        write(count).await;
        count += 1;
        tokio::time::sleep(std::time::Duration::from_millis(5)).await;
    }
    draining.await.unwrap();
    write(count).await;
    all_have("b", count + 1).await;
    soon(tree_of_a.shutdown()).await;
    soon(tree_of_b.shutdown()).await;
}

/// Leases whose tokens are higher by a constant.
#[derive(Debug)]
struct Raised(Memory, u64);

impl Lease for Raised {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: std::time::Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move { Ok(Token(self.0.acquire(name, owner, ttl).await?.0 + self.1)) })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        self.0.release(name, owner, Token(token.0 - self.1))
    }
}

/// Restarts a cluster with ever higher lease tokens. A store refuses a token that has decreased.
pub(crate) async fn writes_with_all_sizes_of_tokens<S: Storage>(
    storage: impl Fn(u16) -> S + Clone + Send + Sync + 'static,
) {
    let mut last = 0;
    for (number, raised_by) in (0..).zip([0, 1 << 47, 1 << 48, (1 << 63) - (1 << 43)]) {
        let config = ShardingConfig::by_leases("test", Arc::new(Raised(Memory::new(), raised_by)));
        let config = config.session(2 * DEADLINE).delivery_timeout(DEADLINE);
        let (_node, sharding, ledgers, tree) =
            start(config, "a", None, Stores::new(storage.clone())).await;
        soon(ledgers.tell(&7, LedgerMsg::Write(number)))
            .await
            .unwrap();
        let token = sharding.locate(&7_u64).token;
        assert!(
            std::mem::replace(&mut last, token) < token,
            "raised by {raised_by}"
        );
        let read = soon(ledgers.ask(&7, LedgerMsg::Read)).await;
        assert_eq!(read, Ok(("a".into(), (0..=number).collect::<Vec<_>>())));
        soon(tree.shutdown()).await;
    }
}
