//! Input that cannot be stored is its caller's error. The trees here stop at the first crash.

use std::time::Duration;

use tokio::time::sleep;
use treewarden_persistence::actor::{
    Effects, EventSourced, PersistentChild, PersistentOptions, Snapshots, StateEffects, StateStored,
};
use treewarden_persistence::outbox::{NotDelivered, Outbox, OutboxError, Outgoing};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::timers::{Due, Timers};
use treewarden_persistence::{AppendError, Expected, NewEvent, Store};
use treewarden_runtime::{ActorRef, AskError, Failure, Reply, System};
use treewarden_supervisor::{Child, Tree};
use treewarden_testkit::LogCapture;

use crate::common::{Blob, open_inline, start_strict};

const MIB: usize = 1 << 20;
const HOUR: Duration = Duration::from_secs(3600);

fn too_large<T>(bytes_max: usize) -> Result<T, AskError> {
    let bytes_max = bytes_max as u32;
    Err(AskError::TooLarge { bytes_max })
}

enum Step {
    Persist(usize),
    Deliver(usize),
    Timer(String),
    Cancel(&'static str),
}

enum Msg {
    /// Replies with the total size of the events, and the number of timers.
    Do(Vec<Step>, Reply<(usize, usize)>),
    Due(Due),
}

struct Writer {
    outbox: Outbox<Blob>,
    timers: Timers<Msg>,
}

impl EventSourced for Writer {
    type Msg = Msg;
    type Event = Blob;
    type State = Blob;
    type Error = Failure;

    fn apply(total: &mut Blob, event: &Blob) {
        total.0 += event.0;
    }

    async fn handle(
        &mut self,
        msg: Msg,
        _: &Blob,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        let (steps, reply) = match msg {
            Msg::Do(steps, reply) => (steps, reply),
            Msg::Due(due) => {
                if cx.due(&mut self.timers, due).is_some() {
                    cx.persist(Blob(1));
                }
                return Ok(());
            }
        };
        for step in steps {
            match step {
                Step::Persist(bytes) => cx.persist(Blob(bytes)),
                Step::Deliver(bytes) => drop(cx.deliver(&self.outbox, Blob(bytes))?),
                Step::Timer(name) => cx.timer(&mut self.timers, name, HOUR)?,
                Step::Cancel(name) => assert!(cx.cancel_timer(&mut self.timers, name)),
            }
        }
        let timers = self.timers.pending().len();
        cx.reply_with(reply, move |total| (total.0, timers));
        Ok(())
    }
}

async fn start(journal: &str) -> (Store, Tree, ActorRef<Msg>) {
    let store = open_inline(&SimulatedDisk::seeded(1));
    let options = PersistentOptions::new().snapshots(Snapshots::every(1));
    let shared = store.clone();
    let child = options.child("writer", &store.journal(journal), move |init| {
        let store = shared.clone();
        async move {
            Ok(Writer {
                outbox: Outbox::new(&store, "mail"),
                timers: Timers::load(&store, "writer", init.myself(), Msg::Due).await?,
            })
        }
    });
    let tree = start_strict(&System::new("test"), vec![child]).await;
    let writer = tree.actor("writer").expect("it exists");
    (store, tree, writer)
}

async fn run(writer: &ActorRef<Msg>, steps: Vec<Step>) -> Result<(usize, usize), AskError> {
    writer.ask(|reply| Msg::Do(steps, reply)).await
}

#[tokio::test(start_paused = true)]
async fn a_message_that_cannot_be_stored_is_rejected_with_its_limit() {
    use Step::{Deliver, Persist, Timer};
    let (store, _tree, writer) = start("writer").await;
    let too_many = (0..=1000).map(|name| Timer(name.to_string())).collect();
    let cases = [
        (vec![Persist(17 * MIB)], too_large(16 * MIB)),
        (
            vec![Persist(9 * MIB), Persist(9 * MIB)],
            too_large(16 * MIB),
        ),
        (
            vec![Persist(14 * MIB), Deliver(3 * MIB)],
            too_large(16 * MIB),
        ),
        (vec![Persist(1), Deliver(5 * MIB)], too_large(4 * MIB)),
        (
            vec![Persist(1), Timer("x".repeat(17 * MIB))],
            too_large(16 * MIB),
        ),
        (
            vec![Deliver(1), Persist(usize::MAX)],
            Err(AskError::NotEncoded),
        ),
        (
            vec![Persist(1), Deliver(usize::MAX)],
            Err(AskError::NotEncoded),
        ),
        (too_many, Err(AskError::TooMany { count_max: 1000 })),
    ];
    let count = cases.len() as u64;
    for (steps, expected) in cases {
        assert_eq!(run(&writer, steps).await, expected);
    }
    assert_eq!(
        store.journals("$").len() + store.journals("writer").len(),
        0
    );
    assert_eq!(store.stats().refused, count);
    assert_eq!(run(&writer, vec![Persist(2)]).await, Ok((2, 0)));
    assert_eq!(writer.incarnation(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_rejected_message_leaves_the_timers_unchanged() {
    use Step::{Cancel, Persist, Timer};
    let (_store, _tree, writer) = start("writer").await;
    assert_eq!(run(&writer, vec![Timer("kept".into())]).await, Ok((0, 1)));
    let first = Timer("new".into());
    let second = Timer("newer".into());
    let rejected = vec![Cancel("kept"), first, second, Persist(usize::MAX)];
    assert_eq!(run(&writer, rejected).await, Err(AskError::NotEncoded));
    assert_eq!(run(&writer, Vec::new()).await, Ok((0, 1)));
    sleep(2 * HOUR).await;
    assert_eq!(
        run(&writer, Vec::new()).await,
        Ok((1, 0)),
        "one timer fired"
    );
}

#[tokio::test(start_paused = true)]
async fn a_long_journal_name_is_rejected_and_not_logged_in_full() {
    let log = LogCapture::start(tracing::Level::INFO);
    let (_store, _tree, writer) = start(&"k".repeat(100_000)).await;
    assert_eq!(run(&writer, vec![Step::Persist(1)]).await, too_large(1024));
    let lines: Vec<_> = log.take().iter().map(ToString::to_string).collect();
    assert!(lines.iter().all(|line| line.len() < 500));
    let names_it = |line: &String| line.contains("name of 100000 bytes is over the limit of 1024");
    assert!(lines.iter().any(names_it), "{lines:?}");
}

#[tokio::test(start_paused = true)]
async fn an_oversized_snapshot_is_not_saved_and_the_actor_keeps_running() {
    let (store, _tree, writer) = start("writer").await;
    for total in [9 * MIB, 18 * MIB] {
        let outcome = run(&writer, vec![Step::Persist(9 * MIB)]).await;
        assert_eq!(outcome, Ok((total, 0)));
        sleep(Duration::from_secs(1)).await;
    }
    assert_eq!(run(&writer, Vec::new()).await, Ok((18 * MIB, 0)));
    let journal = store.journal("writer");
    let payload = vec![0; 18 * MIB];
    let saved = journal
        .save_snapshot(2, NewEvent::new("blob", 1, &payload))
        .await;
    assert!(matches!(saved, Err(AppendError::TooLarge { bytes_max, .. }) if bytes_max == 16 * MIB));
    let newest = journal.snapshot(u64::MAX).await.unwrap();
    assert_eq!(newest.map(|snapshot| snapshot.sequence), Some(1));
}

struct Register;

impl StateStored for Register {
    type Msg = (Blob, Reply<usize>);
    type State = Blob;
    type Error = Failure;

    async fn handle(
        &mut self,
        (new, reply): Self::Msg,
        old: &Blob,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(new);
        cx.reply(reply, old.0);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn an_oversized_state_is_rejected_and_the_old_one_stays() {
    let store = open_inline(&SimulatedDisk::seeded(1));
    let child = Child::state_stored("register", &store, |_| async { Ok(Register) });
    let tree = start_strict(&System::new("test"), vec![child]).await;
    let register: ActorRef<(Blob, Reply<usize>)> = tree.actor("register").unwrap();
    for (bytes, expected) in [(7, Ok(0)), (17 * MIB, too_large(16 * MIB)), (1, Ok(7))] {
        assert_eq!(register.ask(|reply| (Blob(bytes), reply)).await, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn an_outbox_accepts_only_what_its_sender_can_record() {
    let store = open_inline(&SimulatedDisk::seeded(1));
    let sent = Outbox::<Blob>::new(&store, "mail")
        .send(Blob(5 * MIB))
        .await;
    assert!(matches!(sent, Err(OutboxError::TooLarge { bytes_max, .. }) if bytes_max == 4 * MIB));

    // The name fits the journal of messages, but not the journal of dead letters.
    let name = "n".repeat(1015);
    let messages = store.journal(format!("$outbox/{name}"));
    assert!(messages.append(Expected::Any, &[]).await.is_ok());
    let sent = Outbox::<Blob>::new(&store, &name).send(Blob(1)).await;
    assert!(sent.unwrap_err().to_string().contains("limit of 1024"));
}

#[tokio::test(start_paused = true)]
async fn dead_letters_with_long_ordering_keys_can_be_sent_again() {
    let store = open_inline(&SimulatedDisk::seeded(1));
    let outbox = Outbox::<Blob>::new(&store, "mail");
    for _ in 0..5 {
        let message = Outgoing::new(Blob(1)).in_order("o".repeat(4 * MIB - 100));
        outbox.send(message).await.unwrap();
    }
    let sender = outbox.sender("mail", |_| async { Err(NotDelivered::permanent("no")) });
    let tree = start_strict(&System::new("test"), vec![sender]).await;
    sleep(Duration::from_secs(10)).await;
    tree.shutdown().await;
    let dead = outbox.dead_letters(10).await.unwrap();
    assert_eq!(outbox.send_again(&dead).await.unwrap(), 5);
}

/// Each letter is a step: append an event, append nothing, or open the store again.
#[tokio::test]
async fn append_without_events_changes_nothing() {
    for steps in ["ene", "nee", "enne", "eoneoe", "enoe", "eonoeoe", "nonoe"] {
        let disk = SimulatedDisk::seeded(1);
        let mut store = open_inline(&disk);
        let mut last = 0;
        for step in steps.chars() {
            let journal = store.journal("cart");
            let event = [NewEvent::new("added", 1, b"apples")];
            if step == 'o' {
                store.close().await.unwrap();
                store = open_inline(&disk);
            } else {
                let events = &event[..usize::from(step == 'e')];
                let appended = journal.append(Expected::At(last), events).await.unwrap();
                last += events.len() as u64;
                assert_eq!(appended.sequence, last, "{steps}");
            }

            for first in 1..=last {
                let mut replay = store.journal("cart").replay(first..);
                let mut found = Vec::new();
                while let Some(events) = replay.next().await.expect(steps) {
                    found.extend(events.iter().map(|event| event.sequence));
                }
                assert!(found.into_iter().eq(first..=last), "{steps}");
            }
        }
        store.purge(Duration::ZERO).await.expect(steps);
    }
}
