//! A subtree whose intake forwards items to a later sibling, which must outlive it in every stop.

use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::sync::{Arc, OnceLock};

use tokio::time::sleep;
use treewarden_base::random::Random;
use treewarden_runtime::{Actor, ActorRef, Context, Failure};
use treewarden_supervisor::{Child, Recycle, Supervisor, Tree};

use super::{Fault, SECOND, pick, require};
use crate::common::{Log, Order, actor, puppet};

#[derive(Clone, Default)]
pub(super) struct Pipeline {
    sink: Arc<OnceLock<ActorRef<Order>>>,
    lost: Arc<AtomicU32>,
}

impl Actor for Pipeline {
    type Msg = ();
    type Error = Failure;

    async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
        sleep(SECOND).await;
        Ok(())
    }

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        sleep(SECOND / 100).await;
        if self.sink.get().unwrap().ask(Order::Count).await.is_err() {
            self.lost.fetch_add(1, SeqCst);
        }
        Ok(())
    }
}

impl Pipeline {
    pub(super) fn supervisor(&self, random: &mut Random) -> Supervisor {
        let pipeline = self.clone();
        let source = Child::actor("source", move |_| std::future::ready(Ok(pipeline.clone())));
        let mut source = source.intake();
        if random.one_in(2) {
            source = source.recycle(Recycle::new().age(2 * SECOND));
        }

        let strategies = [
            Supervisor::one_for_one("pipe"),
            Supervisor::one_for_all("pipe"),
            Supervisor::rest_for_one("pipe"),
        ];
        let log = Log::default();
        pick(random, &strategies).children([puppet("trigger", &log), source, puppet("sink", &log)])
    }

    /// Queues a few items at the intake.
    pub(super) fn feed(&self, tree: &Tree) {
        self.sink.get_or_init(|| actor(tree, "pipe/sink"));
        let source = tree.actor("pipe/source").unwrap();
        for _ in 0..3 {
            source.try_tell(()).unwrap();
        }
    }

    /// Makes a sibling fail while the intake has items.
    pub(super) fn feed_and_fail(&self, tree: &Tree) {
        self.feed(tree);
        actor(tree, "pipe/trigger").try_tell(Order::Fail).unwrap();
    }

    pub(super) fn judge(&self, stop: &str) -> Result<(), Fault> {
        let lost = self.lost.load(SeqCst);
        let seen = format_args!("{lost} items lost in {stop}");
        require(lost == 0, "intake exits before its siblings stop", seen)
    }
}
