//! A change that would hide stored data is refused: another model, another key type, a shared name.

use std::borrow::Cow;
use std::sync::atomic::{AtomicU32, Ordering};

use tracing::Level;
use treewarden_entities::{Entities, Key, Kind, accept_key_type};
use treewarden_persistence::actor::{
    Effects, EventSourced, PersistentChild, PersistentOptions, Snapshots, Stored, Whole,
};
use treewarden_persistence::follow::{Cursor, Follow};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{Expected, Journal, NewEvent, Store};
use treewarden_runtime::{AskError, Failure, System};
use treewarden_supervisor::{Child, Supervisor};
use treewarden_testkit::LogCapture;

use crate::durable::{Account, Paid, Pay, Purse, open, start};

type Accounts<K> = (Entities<K, Pay>, Child);

fn by_events<K: Key>(store: &Store) -> Accounts<K> {
    Kind::persistent("accounts", store, |_: K, _| async { Ok(Account) }).child()
}

fn by_state<K: Key>(store: &Store) -> Accounts<K> {
    Kind::state_stored("accounts", store, |_: K, _| async { Ok(Purse) }).child()
}

async fn pay<K: Key>(accounts: &Entities<K, Pay>, key: K) -> Result<u64, AskError> {
    accounts.ask(&key, |reply| Pay::Pay(100, reply)).await
}

/// Runs the entities for one payment of 100. Returns the balance, or the log if it fails.
async fn pay_once<K: Key>((accounts, child): Accounts<K>, key: K) -> Result<u64, String> {
    let log = LogCapture::start(Level::WARN);
    let (_system, tree) = start([child]).await;
    let balance = pay(&accounts, key).await;
    tree.shutdown().await;
    balance.map_err(|_| format!("{:?}", log.lines()))
}

#[track_caller]
fn assert_refused(outcome: Result<u64, String>, reason: &str) {
    assert!(
        outcome.as_ref().is_err_and(|log| log.contains(reason)),
        "{outcome:?}"
    );
}

async fn new_store() -> Store {
    open(&SimulatedDisk::seeded(1)).await
}

/// Writes a payment of 100 as earlier releases did, without a record of the entity type.
async fn write_unrecorded(store: &Store, journal: &str) {
    let cents = 100_u64.to_le_bytes();
    let events = [NewEvent::new("paid", 1, &cents)];
    store
        .journal(journal)
        .append(Expected::Any, &events)
        .await
        .unwrap();
}

#[tokio::test(start_paused = true)]
async fn events_are_not_hidden_by_a_change_to_stored_states() {
    let store = new_store().await;
    assert_eq!(pay_once(by_events(&store), 1_u32).await, Ok(100));
    write_unrecorded(&store, "accounts/2").await;
    let snapshot = NewEvent::new("paid", 1, &[0; 8]);
    store
        .journal("accounts/2")
        .save_snapshot(1, snapshot)
        .await
        .unwrap();
    for key in [1_u32, 2] {
        assert_refused(
            pay_once(by_state(&store), key).await,
            "holds event-sourced data",
        );
        assert_eq!(pay_once(by_events(&store), key).await, Ok(200));
    }
}

#[tokio::test(start_paused = true)]
async fn a_stored_state_is_not_hidden_by_a_change_to_events() {
    let store = new_store().await;
    assert_eq!(pay_once(by_state(&store), 1_u32).await, Ok(100));
    assert_refused(
        pay_once(by_events(&store), 1_u32).await,
        "holds state-stored data",
    );
    assert_eq!(pay_once(by_state(&store), 1_u32).await, Ok(200));
}

#[tokio::test(start_paused = true)]
async fn a_plain_persistent_actor_does_not_start_with_another_model() {
    let store = new_store().await;
    write_unrecorded(&store, "purse").await;
    let purse = Child::state_stored("purse", &store, |_| async { Ok(Purse) });
    let tree = Supervisor::one_for_one("app").child(purse);
    let error = tree.start(&System::new("test")).await.unwrap_err();
    assert!(format!("{error:?}").contains("event-sourced"), "{error:?}");
}

async fn events_to_state(journal: Journal) -> Result<(), Failure> {
    let mut balance = 0;
    let mut replay = journal.replay(..);
    while let Some(events) = replay.next().await? {
        for event in events.iter() {
            let paid = Paid::decode(event.name, event.version, event.payload);
            balance += paid.map_err(Failure::boxed)?.0;
        }
    }
    let bytes = u64::to_le_bytes(balance);
    let expected = Expected::At(journal.last_sequence());
    journal
        .put(expected, NewEvent::new("paid", 1, &bytes))
        .await?;
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_migration_converts_events_to_a_state_once() {
    let store = new_store().await;
    write_unrecorded(&store, "accounts/1").await;
    write_unrecorded(&store, "accounts/1").await;
    for balance in [300, 400] {
        let options = PersistentOptions::whole().migrate(events_to_state);
        let make = |_: u32, _| async { Ok(Whole(Purse)) };
        let kind = Kind::persistent_with("accounts", &store, options, make);
        assert_eq!(pay_once(kind.child(), 1).await, Ok(balance));
    }
}

/// An account whose state can be a snapshot.
struct Ledger;

impl EventSourced for Ledger {
    type Msg = Pay;
    type Event = Paid;
    type State = Paid;
    type Error = Failure;

    fn apply(balance: &mut Paid, paid: &Paid) {
        balance.0 += paid.0;
    }

    async fn handle(
        &mut self,
        Pay::Pay(cents, reply): Pay,
        _: &Paid,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(Paid(cents));
        cx.reply_with(reply, |balance| balance.0);
        Ok(())
    }
}

async fn state_to_events(journal: Journal) -> Result<(), Failure> {
    let state = journal.snapshot(u64::MAX).await?.expect("it has a state");
    journal.delete_to(state.sequence).await?;
    let snapshot = NewEvent::new(&state.name, state.version, &state.payload);
    journal.save_snapshot(state.sequence, snapshot).await?;
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_migration_converts_a_state_to_a_snapshot_that_survives_restarts() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    assert_eq!(pay_once(by_state(&store), 1_u32).await, Ok(100));
    store.close().await.unwrap();
    for balance in [200, 300, 400] {
        let store = open(&disk).await;
        let options = PersistentOptions::new().snapshots(Snapshots::every(100));
        let make = |_: u32, _| async { Ok(Ledger) };
        let kind =
            Kind::persistent_with("accounts", &store, options.migrate(state_to_events), make);
        assert_eq!(pay_once(kind.child(), 1).await, Ok(balance));
        store.close().await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_key_type_that_hides_entities_is_refused_until_it_is_accepted() {
    let store = new_store().await;
    assert_eq!(
        pay_once(by_events(&store), "alice".to_owned()).await,
        Ok(100)
    );
    assert_refused(
        pay_once(by_events(&store), 1_u32).await,
        "written with text keys",
    );
    accept_key_type::<u32>(&store, "accounts").await.unwrap();
    assert_eq!(pay_once(by_events(&store), 1_u32).await, Ok(100));
}

#[tokio::test(start_paused = true)]
async fn a_key_type_that_reaches_all_journals_of_one_store_is_allowed() {
    let store = new_store().await;
    assert_eq!(pay_once(by_events(&store), 7_u32).await, Ok(100));
    assert_eq!(pay_once(by_events(&store), 7_u64).await, Ok(200));
}

#[tokio::test(start_paused = true)]
async fn a_store_per_shard_refuses_a_key_type_with_other_bytes() {
    fn by_shard<K: Key>(store: Store) -> Accounts<K> {
        let stores = move |_, _| std::future::ready(Ok(store.clone()));
        let make = |_: K, _| async { Ok(Account) };
        Kind::persistent_in("accounts", stores, PersistentOptions::new(), make).child()
    }
    let store = new_store().await;
    assert_eq!(pay_once(by_shard(store.clone()), 7_u32).await, Ok(100));
    assert_refused(
        pay_once(by_shard(store), 7_u64).await,
        "written with u32 keys",
    );
}

/// Claims the encoding of `u32`, but pads its text to `WIDTH` digits.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Padded<const WIDTH: usize>(u32);

impl<const WIDTH: usize> Key for Padded<WIDTH> {
    fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
        self.0.with_bytes(read)
    }

    fn text(&self) -> Cow<'_, str> {
        format!("{:0WIDTH$}", self.0).into()
    }

    fn parse(text: &str) -> Option<Self> {
        text.parse().ok().map(Self)
    }

    fn encoding() -> Cow<'static, str> {
        u32::encoding()
    }
}

#[tokio::test(start_paused = true)]
async fn a_wrapped_key_works_unless_its_text_changes() {
    let store = new_store().await;
    assert_eq!(pay_once(by_events(&store), 7_u32).await, Ok(100));
    assert_eq!(pay_once(by_events(&store), Padded::<1>(7)).await, Ok(200));
    assert_refused(
        pay_once(by_events(&store), Padded::<4>(7)).await,
        "another text",
    );
}

#[tokio::test(start_paused = true)]
async fn the_key_type_of_unrecorded_data_is_inferred_from_journal_names() {
    let store = new_store().await;
    write_unrecorded(&store, "accounts/alice").await;
    assert_refused(pay_once(by_events(&store), 1_u32).await, "accounts/alice");
    assert_eq!(
        pay_once(by_events(&store), "alice".to_owned()).await,
        Ok(200)
    );
}

#[tokio::test(start_paused = true)]
async fn unrelated_journals_under_the_same_prefix_are_no_evidence() {
    let store = new_store().await;
    let events = [NewEvent::new("indexed", 1, b"abc")];
    store
        .journal("accounts/index")
        .append(Expected::Any, &events)
        .await
        .unwrap();
    write_unrecorded(&store, "accounts/1/audit").await;
    assert_eq!(pay_once(by_events(&store), 1_u32).await, Ok(100));
}

#[tokio::test(start_paused = true)]
async fn two_actor_types_cannot_use_one_journal() {
    let store = new_store().await;
    let (accounts, child) = by_events(&store);
    let _running = start([child]).await;
    assert_eq!(pay(&accounts, 1_u32).await, Ok(100));
    let ledgers = Kind::persistent("accounts", &store, |_: u32, _| async { Ok(Ledger) });
    assert_refused(pay_once(ledgers.child(), 1).await, "actor of another type");
    assert_eq!(pay(&accounts, 1_u32).await, Ok(200));
}

#[tokio::test(start_paused = true)]
async fn a_key_cannot_select_the_journal_of_another_entity_type() {
    let store = new_store().await;
    let old = Kind::persistent("accounts/old", &store, |_: u32, _| async { Ok(Account) });
    assert_eq!(pay_once(old.child(), 1).await, Ok(100));
    assert_refused(
        pay_once(by_events(&store), "old/1".to_owned()).await,
        "belongs to",
    );
    assert_eq!(
        pay_once(by_events(&store), "new/1".to_owned()).await,
        Ok(100)
    );
}

#[tokio::test(start_paused = true)]
async fn listings_and_read_models_do_not_see_the_record() {
    let store = new_store().await;
    assert_eq!(pay_once(by_events(&store), 1_u32).await, Ok(100));
    assert_eq!(store.journals("$"), ["$entity-type/accounts".into()]);
    assert_eq!(store.journals(""), ["accounts/1".into()]);
    let mut follower = Follow::all().open(&store, Cursor::start()).unwrap();
    let batch = follower.next().await.unwrap().unwrap();
    assert_eq!(
        batch
            .iter()
            .map(|(journal, _)| &**journal)
            .collect::<Vec<_>>(),
        ["accounts/1"]
    );
}

#[tokio::test(start_paused = true)]
async fn a_refused_key_type_does_not_list_the_journals_for_each_key() {
    static PARSED: AtomicU32 = AtomicU32::new(0);

    #[derive(Clone, Debug, PartialEq, Eq)]
    struct Counted(u32);

    impl Key for Counted {
        fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
            self.0.with_bytes(read)
        }

        fn text(&self) -> Cow<'_, str> {
            self.0.text()
        }

        fn parse(text: &str) -> Option<Self> {
            PARSED.fetch_add(1, Ordering::Relaxed);
            <u32 as Key>::parse(text).map(Self)
        }
    }

    let store = new_store().await;
    for number in 0..100 {
        write_unrecorded(&store, &format!("accounts/user-{number}")).await;
    }
    let (accounts, child) = by_events(&store);
    let _running = start([child]).await;
    for key in 0..20 {
        assert_eq!(pay(&accounts, Counted(key)).await, Err(AskError::Dead));
    }
    assert!(PARSED.load(Ordering::Relaxed) < 200);
    accept_key_type::<Counted>(&store, "accounts")
        .await
        .unwrap();
    assert_eq!(pay(&accounts, Counted(20)).await, Ok(100));
}
