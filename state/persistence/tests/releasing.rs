//! Cancelled futures and killed children release what they hold.

use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use treewarden_persistence::actor::{Effects, EventSourced, PersistentChild};
use treewarden_persistence::follow::{Cursor, Follow, Followed, Projection, ProjectionChild};
use treewarden_persistence::outbox::Outbox;
use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Files, Reader, SimulatedDisk, Storage, StorageError,
};
use treewarden_persistence::timers::Timers;
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::Child;
use treewarden_test_support::{soon, temp_dir, until};

use crate::common::{Blob, start_strict};

/// A storage that pauses once, just before or just after its claim.
struct Pausing<S> {
    inner: S,
    before_claim: bool,
    has_paused: Arc<Notify>,
    resume: Option<Receiver<()>>,
}

impl<S> Pausing<S> {
    fn pause(&mut self) {
        if let Some(resume) = self.resume.take() {
            self.has_paused.notify_one();
            let _ = resume.recv();
        }
    }
}

impl<S: Storage> Storage for Pausing<S> {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        let epoch = self.inner.claim(floor);
        self.pause();
        epoch
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        if self.before_claim {
            self.pause();
        }
        self.inner.list()
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.inner.create(file)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.inner.append(file, offset, bytes)
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        self.inner.sync()
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.inner.truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.inner.remove(file)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        self.inner.reader()
    }
}

/// Cancels an open while its storage is paused. The storage continues when the first result is
/// dropped, and has been dropped itself when the second has no other references.
async fn cancel_open(inner: impl Storage, before_claim: bool) -> (impl Send, Arc<Notify>) {
    let has_paused = Arc::new(Notify::new());
    let (resume, resumed) = channel();
    let storage = Pausing {
        inner,
        before_claim,
        has_paused: has_paused.clone(),
        resume: Some(resumed),
    };
    tokio::select! {
        opened = Store::open(storage) => panic!("it did not pause: {opened:?}"),
        () = has_paused.notified() => (resume, has_paused.clone()),
    }
}

async fn append(store: &Store) -> u64 {
    let event = [NewEvent::new("blob", 1, b"one")];
    let appended = store.journal("a").append(Expected::Any, &event).await;
    appended.expect("an append").sequence
}

#[tokio::test]
async fn the_open_after_a_cancelled_open_succeeds() {
    let directory = temp_dir();
    // The first round cancels the creation of the store, and the second one its recovery.
    for sequence in 1..=2 {
        let (paused, _) = cancel_open(Files::at(directory.path()), false).await;
        let second = tokio::spawn(Store::open(Files::at(directory.path())));
        // This is longer than the retries of the lock.
        tokio::time::sleep(Duration::from_millis(400)).await;
        drop(paused);
        let store = soon(second).await.unwrap().expect("it opens");
        assert_eq!(append(&store).await, sequence);
        store.close().await.unwrap();
    }
}

#[tokio::test]
async fn a_cancelled_open_does_not_fence_the_next_one() {
    let disk = SimulatedDisk::seeded(1);
    let (paused, storage) = cancel_open(disk.storage(), true).await;
    let store = Store::open(disk.storage()).await.expect("it opens");
    drop(paused);
    until("the first open ends", || Arc::strong_count(&storage) == 1).await;
    assert_eq!(append(&store).await, 1);
}

/// Sets a timer when it starts.
struct Sleeper(Timers<()>);

impl EventSourced for Sleeper {
    type Msg = ();
    type Event = ();
    type State = ();
    type Error = Failure;

    fn apply((): &mut (), (): &()) {}

    async fn recovered(&mut self, (): &(), cx: &mut Effects<'_, Self>) -> Result<(), Failure> {
        Ok(cx.timer(&mut self.0, "alarm", Duration::from_secs(3600))?)
    }

    async fn handle(&mut self, (): (), (): &(), _: &mut Effects<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Counts the calls that have begun. None of them returns.
#[derive(Clone, Default)]
struct Hanging(Arc<Mutex<u32>>);

impl Hanging {
    async fn hang<T>(self) -> T {
        *self.0.lock().unwrap() += 1;
        std::future::pending().await
    }
}

impl Projection for Hanging {
    type Event = Blob;
    type Error = Failure;

    async fn handle(&mut self, _: Vec<Followed<Blob>>, _: &Cursor) -> Result<(), Failure> {
        self.clone().hang().await
    }
}

#[tokio::test]
async fn killed_children_release_their_store_tasks_and_reports() {
    let directory = temp_dir();
    let system = System::new("test");
    let hanging = Hanging::default();
    let store = Store::open(Files::at(directory.path())).await.unwrap();
    store.register_metrics(&system, "main");
    let outbox = Outbox::<Blob>::new(&store, "mail");
    let receiver = hanging.clone();
    let model = hanging.clone();
    let shared = store.clone();
    let children = vec![
        outbox.sender("mail", move |_| receiver.clone().hang()),
        Child::projection("model", &store, Follow::journal("a"), move || model.clone()),
        Child::persistent("sleeper", &store, move |init| {
            let store = shared.clone();
            async move {
                Ok(Sleeper(
                    Timers::load(&store, "sleeper", init.myself(), drop).await?,
                ))
            }
        }),
    ];
    let tree = start_strict(&system, children).await;
    outbox.send(Blob(1)).await.unwrap();
    append(&store).await;
    until("both calls hang", || *hanging.0.lock().unwrap() == 2).await;

    tree.kill();
    tree.wait().await;
    drop((tree, outbox, store));
    assert!(system.protections().snapshot().is_empty());
    assert!(system.actions().all().is_empty());
    until("the calls are dropped", || {
        Arc::strong_count(&hanging.0) == 1
    })
    .await;
    until("the store is dropped", || {
        system.metrics().read().is_empty()
    })
    .await;
    let store = Store::open(Files::at(directory.path())).await.unwrap();
    assert_eq!(append(&store).await, 2);
}
