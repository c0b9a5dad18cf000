//! A service to inject faults into, and a sink that records its events.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use treewarden_chaos::{BeginError, Begun, Chaos, Settings};
use treewarden_runtime::{
    Actor, ActorRef, Context, EventSink, Failure, Reply, System, SystemEvent,
};
use treewarden_supervisor::{Child, Supervisor, Tree};

/// An actor that replies with its incarnation.
pub(crate) struct Worker;

impl Actor for Worker {
    type Msg = Reply<u64>;
    type Error = Failure;

    async fn handle(&mut self, reply: Reply<u64>, cx: &mut Context<Self>) -> Result<(), Failure> {
        reply.send(cx.incarnation());
        Ok(())
    }

    fn label(_: &Reply<u64>) -> &'static str {
        "Which"
    }
}

/// Keeps all events.
#[derive(Default)]
pub(crate) struct Heard(Mutex<Vec<SystemEvent>>);

impl EventSink for Heard {
    fn record(&self, occurrence: SystemEvent) {
        self.0.lock().expect("nobody panics").push(occurrence);
    }
}

impl Heard {
    /// Returns the events whose kind has this prefix, each as `kind path: text`.
    pub(crate) fn of(&self, kind: &str) -> Vec<String> {
        let heard = self.0.lock().expect("nobody panics");
        let heard = heard.iter().filter(|event| event.kind.starts_with(kind));
        let line = |event: &SystemEvent| format!("{} {}: {}", event.kind, event.path, event.text);
        heard.map(line).collect()
    }
}

/// A tree `/app` with the child `mail` and three `carts`.
pub(crate) struct Service {
    pub(crate) system: System,
    pub(crate) tree: Tree,
    pub(crate) chaos: Chaos,
    pub(crate) heard: Arc<Heard>,
}

impl Service {
    pub(crate) async fn start() -> Self {
        let system = System::new("test");
        let heard = Arc::new(Heard::default());
        system.event_sink_or(|| heard.clone());
        let worker = |id: &str| Child::actor(id, |_| async { Ok(Worker) });
        let carts = Supervisor::one_for_one("carts")
            .intensity(1000, Duration::from_secs(1))
            .children([worker("a"), worker("b"), worker("c")]);
        let app = Supervisor::one_for_one("app")
            .intensity(1000, Duration::from_secs(1))
            .child(worker("mail"))
            .child(carts);
        let tree = app.start(&system).await.expect("it starts");
        let chaos = Chaos::attach(&system, Settings::on());
        Self {
            system,
            tree,
            chaos,
            heard,
        }
    }

    pub(crate) fn begin(&self, order: &str) -> Result<Begun, BeginError> {
        let order = order
            .parse()
            .unwrap_or_else(|error| panic!("{order}: {error}"));
        self.chaos.begin(&order, "eve")
    }

    pub(crate) fn actor(&self, path: &str) -> ActorRef<Reply<u64>> {
        self.tree.actor(path).expect("it is there")
    }

    /// The incarnations of the carts.
    pub(crate) fn carts(&self) -> [u64; 3] {
        ["a", "b", "c"].map(|id| self.actor(&format!("carts/{id}")).incarnation())
    }
}
