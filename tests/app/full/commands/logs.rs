use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Metadata, Subscriber};
use treewarden::prelude::Supervisor;

use super::*;

/// Records each event with the fields of the span that it is in.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Lines>>);

#[derive(Default)]
struct Lines {
    spans: Vec<String>,
    entered: Vec<String>,
    events: Vec<String>,
}

impl Log {
    fn has(&self, parts: &[&str]) -> bool {
        let events = &self.0.lock().unwrap().events;
        events
            .iter()
            .any(|line| parts.iter().all(|part| line.contains(part)))
    }
}

impl Subscriber for Log {
    fn enabled(&self, _: &Metadata<'_>) -> bool {
        true
    }

    fn new_span(&self, span: &Attributes<'_>) -> Id {
        let spans = &mut self.0.lock().unwrap().spans;
        spans.push(span.values().to_string());
        Id::from_u64(spans.len() as u64)
    }

    fn event(&self, event: &Event<'_>) {
        let lines = &mut *self.0.lock().unwrap();
        lines
            .events
            .push(format!("{} {event:?}", lines.entered.concat()));
    }

    fn enter(&self, id: &Id) {
        let lines = &mut *self.0.lock().unwrap();
        lines
            .entered
            .push(lines.spans[id.into_u64() as usize - 1].clone());
    }

    fn exit(&self, _: &Id) {
        self.0.lock().unwrap().entered.pop();
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}
}

#[tokio::test]
async fn log_names_the_entity_and_the_command() {
    let log = Log::default();
    let script = Script::default();
    let dir = treewarden_test_support::temp_dir();
    let _subscribed = treewarden::testkit::subscribe(log.clone());
    let system = System::new("test");
    let config = AppConfig::new("test").data_dir(dir.path());
    let mut app = App::open(&system, config).await.unwrap();
    let desk = office(&mut app, &script).unwrap().desks.of("alice");
    let tree = Supervisor::one_for_one("test").child(app.child());
    let tree = tree.start(&system).await.unwrap();

    desk.note("log".into()).await.unwrap();
    assert!(log.has(&["in the handler", "desks", "alice", "note"]));

    tokio::time::pause();
    desk.note("hang".into()).await.unwrap_err();
    tokio::time::sleep(Duration::from_secs(2)).await;
    tokio::time::resume();
    assert!(log.has(&["has not returned", "desks/alice", "call note"]));
    script.release();
    tree.shutdown().await;
}
