//! Handles of two stores in one write, and the repair of journals that such a write has hit.

use treewarden_persistence::AppendError;
use treewarden_persistence::actor::PersistentOptions;

use super::*;

async fn two_stores() -> (Store, Store) {
    let one = SimulatedDisk::seeded(1);
    let other = SimulatedDisk::seeded(2);
    (open(&one).await, open(&other).await)
}

#[tokio::test(start_paused = true)]
async fn a_transaction_refuses_journals_and_outboxes_of_another_store() {
    let (store, other) = two_stores().await;
    let own = store.journal("own");
    let foreign = other.journal("foreign");
    let event = NewEvent::new("paid", 1, b"");
    let begin = || store.transaction().append(&own, Expected::Any, &[event]);
    let appended = begin().append(&foreign, Expected::Any, &[event]);
    let put = begin().put(&foreign, Expected::Any, event);
    for transaction in [appended, put] {
        let error = transaction.commit().await.expect_err("another store");
        assert!(error.is_certain());
        let AppendError::OtherStore {
            journal,
            journal_store,
            store: writer,
        } = error
        else {
            panic!("{error}");
        };
        assert_eq!(
            (&*journal, journal_store, writer),
            ("foreign", other.id(), store.id())
        );
    }
    let added = Outbox::new(&other, "numbers").add_to(begin(), Number(1));
    assert!(matches!(
        added,
        Err(OutboxError::NotWritten(AppendError::OtherStore { .. }))
    ));
    assert_eq!((store.position(), other.position()), (0, 0));
}

#[tokio::test(start_paused = true)]
async fn a_transaction_refuses_a_journal_of_an_earlier_opening() {
    let disk = SimulatedDisk::seeded(1);
    let stale = open(&disk).await.journal("stale");
    stale.store().close().await.expect("it closes");
    let transaction = open(&disk).await.transaction();
    let transaction = transaction.append(&stale, Expected::Any, &[NewEvent::new("paid", 1, b"")]);
    let error = transaction.commit().await.expect_err("another opening");
    assert!(error.to_string().contains("another opening"), "{error}");
}

/// Writes to an outbox or a journal, and replies with the error.
struct Misdirected(Outbox<Number>, treewarden_persistence::Journal);

enum Misdirect {
    Deliver(Reply<Option<OutboxError>>),
    Beside(Reply<()>),
}

impl EventSourced for Misdirected {
    type Msg = Misdirect;
    type Event = Number;
    type State = ();
    type Error = Failure;

    fn apply((): &mut (), _: &Number) {}

    async fn handle(
        &mut self,
        msg: Misdirect,
        (): &(),
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Misdirect::Deliver(reply) => {
                let error = cx.deliver(&self.0, Number(1)).err();
                cx.reply(reply, error);
            }
            Misdirect::Beside(reply) => {
                cx.persist(Number(1));
                cx.persist_beside(&self.1, Expected::Any, NewEvent::new("indexed", 1, b""));
                cx.reply(reply, ());
            }
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn an_actor_cannot_write_to_an_outbox_or_journal_of_another_store() {
    let (store, other) = two_stores().await;
    let actor = Misdirected(Outbox::new(&other, "numbers"), other.journal("index"));
    let actor = PersistentOptions::new().actor(actor, &store.journal("actor"));
    let actor = System::new("test").spawn(actor);
    let error = actor.ask(Misdirect::Deliver).await.expect("it continues");
    assert!(matches!(
        error,
        Some(OutboxError::NotWritten(AppendError::OtherStore { .. }))
    ));
    let beside = actor.ask(Misdirect::Beside).await;
    assert_eq!(beside, Err(AskError::CrashedWhileHandling));
    let reason = actor.closed().await.to_string();
    assert!(
        reason.contains("journal \"index\" belongs to store"),
        "{reason}"
    );
    assert_eq!((store.position(), other.position()), (0, 0));
}

#[tokio::test(start_paused = true)]
async fn dead_letters_of_another_outbox_are_refused() {
    let (store, other) = two_stores().await;
    let outboxes = [(&store, "a"), (&store, "b"), (&other, "a")];
    let outboxes = outboxes.map(|(store, name)| Outbox::<Number>::new(store, name));
    for outbox in &outboxes {
        let sender = outbox.sender("sender", |_| async { Err(NotDelivered::permanent("no")) });
        let tree = start(vec![sender]).await;
        send(outbox, [1]).await;
        sleep(Duration::from_secs(1)).await;
        tree.shutdown().await;
    }
    let letters = outboxes[0].dead_letters(9).await.expect("a list");
    for outbox in &outboxes[1..] {
        for outcome in [
            outbox.send_again(&letters).await,
            outbox.discard(&letters).await,
        ] {
            assert!(
                matches!(outcome, Err(OutboxError::OtherOutbox { .. })),
                "{outcome:?}"
            );
        }
        assert_eq!(outbox.dead_letters(9).await.expect("a list").len(), 1);
    }
    let again = Outbox::<Number>::new(&store, "a");
    assert_eq!(again.discard(&letters).await.expect("its own"), 1);
}

/// The events of an account, with the variant that the repair adds.
enum Entry {
    Paid(u64),
    Misplaced,
}

impl Stored for Entry {
    fn format(&self) -> (&'static str, u32) {
        ("paid", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        match self {
            Self::Paid(cents) => Number(*cents).encode(into),
            Self::Misplaced => Err("it is only read".into()),
        }
    }

    fn decode(name: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match name {
            "paid" => Ok(Self::Paid(u64::from_le_bytes(bytes.try_into()?))),
            "queued" | "timers" => Ok(Self::Misplaced),
            _ => Err("unknown event".into()),
        }
    }
}

struct Account;

impl EventSourced for Account {
    type Msg = (u64, Reply<u64>);
    type Event = Entry;
    type State = u64;
    type Error = Failure;

    fn apply(balance: &mut u64, entry: &Entry) {
        if let Entry::Paid(cents) = entry {
            *balance += cents;
        }
    }

    async fn handle(
        &mut self,
        (cents, reply): Self::Msg,
        _: &u64,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(Entry::Paid(cents));
        cx.reply_with(reply, |balance| *balance);
        Ok(())
    }
}

/// Follows the procedure in the outbox guide.
#[tokio::test(start_paused = true)]
async fn a_journal_with_a_misplaced_message_can_be_repaired() {
    let (store, other) = two_stores().await;
    // What an earlier release left: the event of an outbox between the events of an account.
    send(&Outbox::new(&other, "scratch"), [7]).await;
    let mut replay = other.journal("$outbox/scratch").replay(..);
    let events = replay.next().await.expect("it reads").expect("an event");
    let queued = events.iter().next().expect("an event");
    let queued = NewEvent::new(queued.name, queued.version, queued.payload);
    let cents = 500_u64.to_le_bytes();
    let alice = store.journal("alice");
    let events = [NewEvent::new("paid", 1, &cents), queued];
    alice
        .append(Expected::Any, &events)
        .await
        .expect("it writes");

    let outbox = Outbox::new(&other, "mails");
    let receiver = Receiver::new();
    let letters = other.journal("$outbox/mails");
    let mut replay = alice.replay(..);
    while let Some(events) = replay.next().await.expect("it reads") {
        for event in events.iter().filter(|event| event.name == "queued") {
            let event = [NewEvent::new(event.name, event.version, event.payload)];
            letters
                .append(Expected::Any, &event)
                .await
                .expect("it writes");
        }
    }

    let account = Child::persistent("alice", &store, |_| async { Ok(Account) });
    let tree = start(vec![account, receiver.sender(&outbox)]).await;
    let account: ActorRef<(u64, Reply<u64>)> = tree.actor("alice").expect("it is there");
    assert_eq!(account.ask(|reply| (1, reply)).await, Ok(501));
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [7]);
    tree.shutdown().await;
}

/// Follows the procedure in the outbox guide for the journal of a state-stored actor.
#[tokio::test(start_paused = true)]
async fn a_state_with_a_misplaced_message_can_be_repaired() {
    let (store, _) = two_stores().await;
    let journal = store.journal("alice");
    let put = journal.put(Expected::At(0), NewEvent::new("balance", 1, b"500"));
    put.await.expect("it writes");
    let misplaced = journal.append(Expected::Any, &[NewEvent::new("queued", 1, b"")]);
    misplaced.await.expect("it writes");

    let read = async || {
        let state = journal.snapshot(u64::MAX).await;
        state.expect("it reads").expect("a state")
    };
    let state = read().await;
    let again = NewEvent::new(&state.name, state.version, &state.payload);
    let conflict = journal.put(Expected::At(state.sequence), again).await;
    assert!(matches!(conflict, Err(AppendError::Conflict { .. })));
    journal.put(Expected::Any, again).await.expect("it writes");
    let repaired = read().await;
    assert_eq!(repaired.payload, b"500");
    let next = journal.put(Expected::At(repaired.sequence), again).await;
    next.expect("the actor can write again");
}
