//! The durable timers of a sharded entity fire on its next owner, although no message arrives.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::lease::Token;
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entities, Kind, ShardId};
use treewarden_persistence::actor::{Effects, EventSourced, PersistentOptions};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::timers::{Due, Timers};
use treewarden_runtime::{Failure, Init, Reply};
use treewarden_sharding::{Sharding, Stores};
use treewarden_supervisor::{Supervisor, Tree};

use crate::lab::{Lab, drain, soon, start_node, until};

const KEYS: u64 = 4;

/// The keys whose timers have fired on one node.
type Fired = Arc<Mutex<BTreeSet<u64>>>;

struct Clock {
    key: u64,
    timers: Timers<Msg>,
    fired: Fired,
}

#[derive(Serialize, Deserialize)]
enum Msg {
    Start(Reply<()>),
    #[serde(skip)]
    Due(Due),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/clock";
    const VERSION: u32 = 1;
}

impl EventSourced for Clock {
    type Msg = Msg;
    type Event = ();
    type State = ();
    type Error = Failure;

    fn apply((): &mut (), (): &()) {}

    async fn handle(
        &mut self,
        msg: Msg,
        (): &(),
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Start(reply) => {
                cx.timer_every(&mut self.timers, "tick", Duration::from_millis(500))?;
                cx.reply(reply, ());
            }
            Msg::Due(due) => {
                let fired = cx.due(&mut self.timers, due).map(|_| self.key);
                self.fired.lock().unwrap().extend(fired);
            }
        }
        Ok(())
    }
}

struct Part {
    sharding: Sharding,
    clocks: Entities<u64, Msg>,
    fired: Fired,
    tree: Tree,
}

impl Part {
    async fn start(lab: &Lab, node: &Arc<Node>, disks: &Arc<Vec<SimulatedDisk>>) -> Self {
        let sharding = Sharding::new(node.clone(), lab.config(&Arc::default())).unwrap();
        let disks = disks.clone();
        let stores = Stores::new(move |range| disks[usize::from(range)].storage());
        let fired = Fired::default();

        let captured = (stores.clone(), sharding.clone(), fired.clone());
        let make = move |key: u64, init: Init<Msg>| {
            let (stores, sharding, fired) = captured.clone();
            async move {
                let token = Token(sharding.locate(&key).token);
                let store = stores.store(ShardId::of(&key), token).await?;
                let name = format!("clocks/{key}");
                let timers = Timers::load(&store, &name, init.myself(), Msg::Due).await?;
                Ok(Clock { key, timers, fired })
            }
        };
        let kind = Kind::persistent_in("clocks", stores.by_shard(), PersistentOptions::new(), make);
        let clocks = sharding.kind_with_stores(kind, &stores).unwrap();

        let tree = Supervisor::one_for_one("test").child(sharding.child());
        Self {
            tree: tree.start(node.system()).await.unwrap(),
            sharding,
            clocks,
            fired,
        }
    }

    async fn until_all_have_fired(&self) {
        let count = || self.fired.lock().unwrap().len() as u64;
        until(async || (count() == KEYS).then_some(())).await;
    }
}

#[tokio::test]
async fn durable_timers_fire_after_a_move_and_after_a_restart() {
    let lab = Lab::calm();
    let disks = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    let node_a = start_node("a", None).await;
    let a = Part::start(&lab, &node_a, &disks).await;
    for key in 0..KEYS {
        soon(a.clocks.ask(&key, Msg::Start)).await.unwrap();
    }

    let node_b = start_node("b", Some(&node_a)).await;
    let b = Part::start(&lab, &node_b, &disks).await;
    until(async || a.sharding.report().nodes.contains_key("b").then_some(())).await;
    drain(&a.sharding).await;
    b.until_all_have_fired().await;

    soon(async { tokio::join!(a.tree.shutdown(), b.tree.shutdown()) }).await;
    tokio::join!(node_a.shutdown(), node_b.shutdown());
    let c = Part::start(&lab, &start_node("c", None).await, &disks).await;
    c.until_all_have_fired().await;
    soon(c.tree.shutdown()).await;
}
