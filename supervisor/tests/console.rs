//! The task names that tokio-console shows. It reads them from tokio's spans.

use std::convert::Infallible;
use std::fmt::Debug;
use std::sync::{Arc, Mutex};

use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Metadata, Subscriber};
use treewarden_runtime::{Actor, Context, System};
use treewarden_supervisor::{Child, Supervisor};

#[derive(Clone, Default)]
struct TaskNames(Arc<Mutex<Vec<String>>>);

impl Subscriber for TaskNames {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.name() == "runtime.spawn"
    }

    fn new_span(&self, span: &Attributes<'_>) -> Id {
        span.record(&mut |field: &Field, value: &dyn Debug| {
            if field.name() == "task.name" {
                self.0.lock().unwrap().push(format!("{value:?}"));
            }
        });
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}
    fn record_follows_from(&self, _: &Id, _: &Id) {}
    fn event(&self, _: &Event<'_>) {}
    fn enter(&self, _: &Id) {}
    fn exit(&self, _: &Id) {}
}

struct Idle;

impl Actor for Idle {
    type Msg = ();
    type Error = Infallible;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Infallible> {
        Ok(())
    }
}

#[tokio::test]
async fn tasks_are_named_by_their_paths() {
    let names = TaskNames::default();
    let _subscribed = tracing::subscriber::set_default(names.clone());
    let tree = Supervisor::one_for_one("shop")
        .child(Child::actor("stock", |_| async { Ok(Idle) }))
        .child(Child::spawned("prices", std::future::pending::<()>));
    tree.start(&System::new("shop")).await.unwrap();
    let names = names.0.lock().unwrap();
    for path in ["/shop", "/shop/stock", "/shop/prices"] {
        assert!(names.iter().any(|name| name == path), "{path} in {names:?}");
    }
}
