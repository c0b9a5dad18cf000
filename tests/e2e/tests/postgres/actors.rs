//! Persistent actors work unchanged on a store in PostgreSQL.

use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentChild, Stored};
use treewarden_runtime::{Failure, Reply, System};
use treewarden_supervisor::{Child, Supervisor};

use super::open;
use super::server::Server;

/// Sums the numbers that it receives.
struct Sum;

struct Add(u64, Reply<u64>);

struct Added(u64);

#[derive(Clone, Default)]
struct Total(u64);

macro_rules! stored {
    ($type:ident, $name:literal) => {
        impl Stored for $type {
            fn format(&self) -> (&'static str, u32) {
                ($name, 1)
            }

            fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
                into.extend_from_slice(&self.0.to_le_bytes());
                Ok(())
            }

            fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
                Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
            }
        }
    };
}

stored!(Added, "added");
stored!(Total, "total");

impl EventSourced for Sum {
    type Msg = Add;
    type Event = Added;
    type State = Total;
    type Error = Failure;

    fn apply(state: &mut Total, event: &Added) {
        state.0 += event.0;
    }

    async fn handle(
        &mut self,
        Add(n, reply): Add,
        _: &Total,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(Added(n));
        cx.reply_with(reply, |total| total.0);
        Ok(())
    }
}

#[tokio::test]
async fn persistent_actor_recovers_its_state() {
    let Some(server) = Server::shared() else {
        return;
    };
    for expected in [10, 20, 30] {
        // Only the storage differs from a store in files.
        let store = open(super::in_schema(server, "actors"));
        let child = Child::persistent("sum", &store, |_init| async { Ok(Sum) });
        let supervisor = Supervisor::one_for_one("app").child(child);
        let tree = supervisor
            .start(&System::new("test"))
            .await
            .expect("the tree starts");
        let sum = tree.actor::<Add>("sum").expect("it is there");
        for _ in 0..9 {
            sum.ask(|reply| Add(1, reply)).await.expect("an answer");
        }
        assert_eq!(
            sum.ask(|reply| Add(1, reply)).await.expect("an answer"),
            expected
        );
        tree.shutdown().await;
        store.close().await.expect("it closes");
    }
}
