//! A storage outage is not a crash of the entities that it affects.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_entities::{Entities, Kind};
use treewarden_persistence::actor::{Effects, EventSourced, PersistentOptions};
use treewarden_persistence::storage::{
    Fault, Operation, SimulatedDisk, StorageError, StorageErrorKind,
};
use treewarden_persistence::{OpenError, Store};
use treewarden_runtime::{AskError, Failure, Init, Reply};
use treewarden_supervisor::Tree;

use crate::durable::{Paid, open, start};

const SECOND: Duration = Duration::from_secs(1);

/// Adds this many events, and returns the total. Adding none is a read.
type Add = (u64, Reply<u64>);

struct Counter {
    /// An entity that keeps this runs in a task.
    _init: Option<Init<Add>>,
}

impl EventSourced for Counter {
    type Msg = Add;
    type Event = Paid;
    type State = u64;
    type Error = Failure;

    fn apply(total: &mut u64, event: &Paid) {
        *total += event.0;
    }

    async fn handle(
        &mut self,
        (count, reply): Add,
        _: &u64,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        (0..count).for_each(|_| cx.persist(Paid(1)));
        cx.reply_with(reply, |total| *total);
        Ok(())
    }
}

struct Service {
    disk: SimulatedDisk,
    /// `None` while the store cannot be opened.
    store: Arc<Mutex<Option<Store>>>,
    counters: Entities<u32, Add>,
    _tree: Tree,
}

impl Service {
    async fn start(in_tasks: bool) -> Self {
        let disk = SimulatedDisk::seeded(1);
        let store = Arc::new(Mutex::new(Some(open(&disk).await)));
        let shared = store.clone();
        let stores = move |_, _| {
            let error = OpenError::Storage(StorageError::new(StorageErrorKind::Failed, "connect"));
            std::future::ready(shared.lock().unwrap().clone().ok_or(error.into()))
        };
        let counter = move |_, init| async move {
            Ok(Counter {
                _init: in_tasks.then_some(init),
            })
        };
        let kind = Kind::persistent_in("counters", stores, PersistentOptions::new(), counter);
        let (counters, child) = kind.child();
        let (_, _tree) = start([child]).await;
        Self {
            disk,
            store,
            counters,
            _tree,
        }
    }

    async fn add(&self, key: u32, count: u64) -> Result<u64, AskError> {
        self.counters.ask(&key, |reply| (count, reply)).await
    }

    /// Makes the store fail during a write of the entity 1.
    async fn begin_outage(&self) -> Store {
        let failed = self.store.lock().unwrap().take().unwrap();
        self.disk.inject(Operation::Append, 0, Fault::Fails);
        self.add(1, 1).await.unwrap_err();
        failed
    }

    async fn end_outage(&self, failed: Store) {
        let reopened = open(&self.disk).await;
        *self.store.lock().unwrap() = Some(reopened);
        failed.supersede();
    }
}

#[tokio::test(start_paused = true)]
async fn reads_continue_on_a_full_disk_and_writes_resume_at_once() {
    for in_tasks in [false, true] {
        let service = Service::start(in_tasks).await;
        assert_eq!(service.add(1, 7).await, Ok(7));
        service.disk.set_capacity(service.disk.used());
        for _ in 0..20 {
            service.add(1, 10_000).await.unwrap_err();
            assert_eq!(service.add(1, 0).await, Ok(7));
        }
        service.disk.set_capacity(u64::MAX);
        assert_eq!(service.add(1, 1).await, Ok(8));
    }
}

#[tokio::test(start_paused = true)]
async fn read_behind_a_write_to_a_full_disk_succeeds() {
    let service = Service::start(false).await;
    assert_eq!(service.add(1, 7).await, Ok(7));
    service.disk.set_capacity(service.disk.used());
    service.add(2, 10_000).await.unwrap_err();
    let (written, read) = tokio::join!(service.add(1, 10_000), service.add(1, 0));
    assert!(written.is_err());
    assert_eq!(read, Ok(7));
}

#[tokio::test(start_paused = true)]
async fn writes_resume_within_a_second_of_the_end_of_an_outage() {
    for (in_tasks, calls) in [(false, 1), (false, 30), (true, 1), (true, 30)] {
        let service = Service::start(in_tasks).await;
        service.add(1, 1).await.unwrap();
        let failed = service.begin_outage().await;
        for _ in 0..calls {
            sleep(SECOND).await;
            service.add(1, 1).await.unwrap_err();
        }
        service.end_outage(failed).await;
        sleep(SECOND + SECOND / 100).await;
        service.add(1, 1).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn idle_entity_reads_during_an_outage_and_its_next_write_succeeds() {
    let service = Service::start(false).await;
    service.add(1, 1).await.unwrap();
    service.add(2, 5).await.unwrap();
    let failed = service.begin_outage().await;
    assert_eq!(service.add(2, 0).await, Ok(5));
    service.end_outage(failed).await;
    assert_eq!(service.add(2, 1).await, Ok(6));
}
