//! Calls by name that no change of the directory could help. They end at once.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden_cluster::ActorHandle;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage};
use treewarden_placement::singleton::Singleton;
use treewarden_runtime::{Actor, AskError, Context, ExitReason, Failure, MessageContext, Reply};
use treewarden_supervisor::Recycle;

use super::cluster::{Cluster, Kind, SECOND, Stop, past_deadline};

const NAME: &str = "desk";

#[derive(Serialize, Deserialize)]
enum Msg {
    Note(String),
    Notes(Reply<Vec<String>>),
    /// Is refused as if it had been forwarded to an actor that has stopped.
    Refuse(Reply<()>),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/desk";
    const VERSION: u32 = 1;
}

struct Desk {
    by_name: ActorHandle<Msg>,
    notes: Vec<String>,
}

impl Actor for Desk {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
        let asked = self.by_name.ask(Msg::Notes).await;
        let note = Msg::Note(format!("{asked:?}"));
        assert!(self.by_name.tell(note).await.is_ok());
        Ok(())
    }

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::Note(note) => self.notes.push(note),
            Msg::Notes(reply) => reply.send(self.notes.clone()),
            Msg::Refuse(reply) => reply.refuse(AskError::Dead),
        }
        Ok(())
    }
}

/// Starts two nodes, of which the first has the singleton.
fn started() -> Cluster {
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.start(1, Kind::Plain);
    cluster.on(0, async |program| {
        let by_name = program.node.groups().named(NAME);
        let singleton = Singleton::new(NAME, &program.node, move |_| {
            std::future::ready(Ok(Desk {
                by_name: by_name.clone(),
                notes: Vec::new(),
            }))
        });
        program.tree.start_child(singleton).await.unwrap();
    });
    cluster.run_for(3 * SECOND);
    cluster
}

#[test]
fn singleton_that_calls_its_name_at_its_start_does_not_wait() {
    let notes = started().on(1, async |program| {
        let desk = program.node.groups().named(NAME);
        desk.ask(Msg::Notes).timeout(SECOND).await
    });
    assert_eq!(notes, Ok(vec!["Err(Ask(SelfAsk))".to_owned()]));
}

#[test]
fn refusal_of_a_running_holder_is_returned_at_once() {
    let mut cluster = started();
    for machine in [0, 1] {
        cluster.on(machine, async |program| {
            let desk = program.node.groups().named(NAME);
            let began = Instant::now();
            let refused = desk.ask(Msg::Refuse).await;
            assert_eq!(refused, Err(RemoteAskError::Ask(AskError::Dead)));
            assert!(began.elapsed() < SECOND / 2, "{:?}", began.elapsed());
        });
    }
}

#[test]
fn refusal_is_returned_at_once_to_a_handler_past_its_deadline() {
    started().on(1, async |program| {
        let desk = program.node.groups().named(NAME);
        let began = Instant::now();
        let ask = desk.ask(Msg::Refuse).context(MessageContext::new());
        let refused = past_deadline(ask.into_future()).await;
        assert_eq!(refused, Err(RemoteAskError::Ask(AskError::Dead)));
        assert!(began.elapsed() < SECOND / 2, "{:?}", began.elapsed());
    });
}

/// Tells each message to its own name again, and takes a second to stop.
struct Repeater {
    by_name: ActorHandle<Msg>,
    seen: Arc<Seen>,
}

#[derive(Default)]
struct Seen {
    has_begun_to_stop: AtomicBool,
    was_tell_returned: AtomicBool,
}

impl Actor for Repeater {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        sleep(SECOND / 20).await;
        if self.by_name.tell(message).await.is_err() {
            self.seen.was_tell_returned.store(true, Ordering::SeqCst);
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        self.seen.has_begun_to_stop.store(true, Ordering::SeqCst);
        sleep(SECOND).await;
    }
}

#[test]
fn own_tell_is_returned_after_a_recycle_in_a_handover() {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    let seen = Arc::<Seen>::default();
    let for_actor = seen.clone();
    cluster.on(0, async move |program| {
        let by_name = program.node.groups().named(NAME);
        let singleton = Singleton::new(NAME, &program.node, move |_| {
            std::future::ready(Ok(Repeater {
                by_name: by_name.clone(),
                seen: for_actor.clone(),
            }))
        });
        let singleton =
            singleton.configure_actor(|child| child.recycle(Recycle::new().messages(5)));
        let repeater = singleton.handle();
        program.tree.start_child(singleton).await.unwrap();
        assert!(repeater.tell(Msg::Note(String::new())).await.is_ok());
    });

    cluster.run_until("the actor is recycled", |_| {
        seen.has_begun_to_stop.load(Ordering::SeqCst)
    });
    cluster.stop(0, Stop::TreeFirst);
    assert!(seen.was_tell_returned.load(Ordering::SeqCst));
}
