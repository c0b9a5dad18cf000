//! Actors whose reads run concurrently.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_runtime::{
    Access, ActorRef, AskError, Context, ExitReason, Failure, Mailbox, Reply, Shared, SharedState,
    SpawnOptions, System,
};

const SECOND: Duration = Duration::from_secs(1);

/// A number for which each read and each addition takes one second.
#[derive(Default)]
struct Number {
    value: u64,
    /// The current number of concurrent reads. `most` is its maximum so far.
    reading: AtomicU64,
    most: Arc<AtomicU64>,
    /// The number of tasks that run for the whole life of the actor.
    background_tasks: usize,
}

enum Get {
    Value(Reply<u64>),
    Fail(Reply<u64>),
    Hang,
    /// Tells its own actor to add one, as a cache stores what it has fetched.
    Store(Numbers),
}

struct Add(u64);

impl SharedState for Number {
    type Read = Get;
    type Write = Add;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Shared<Self>>) -> Result<(), Failure> {
        for _ in 0..self.background_tasks {
            cx.spawn(std::future::pending()).await;
        }
        Ok(())
    }

    async fn read(&self, get: Get) -> Result<(), Failure> {
        let reading = self.reading.fetch_add(1, Ordering::SeqCst) + 1;
        self.most.fetch_max(reading, Ordering::SeqCst);
        sleep(SECOND).await;
        self.reading.fetch_sub(1, Ordering::SeqCst);
        match get {
            Get::Value(reply) => reply.send(self.value),
            Get::Fail(_reply) => return Err(Failure::msg("told to")),
            Get::Hang => sleep(3600 * SECOND).await,
            Get::Store(myself) => myself.tell(Access::Write(Add(1))).await?,
        }
        Ok(())
    }

    async fn write(&mut self, Add(n): Add, _: &mut Context<Shared<Self>>) -> Result<(), Failure> {
        assert_eq!(*self.reading.get_mut(), 0, "it is alone");
        let before = self.value;
        sleep(SECOND).await;
        self.value = before + n;
        Ok(())
    }
}

type Numbers = ActorRef<Access<Get, Add>>;

/// Sends a read now, and returns a handle to its later reply.
async fn ask(number: &Numbers) -> tokio::task::JoinHandle<Result<u64, AskError>> {
    let number = number.clone();
    let asked = tokio::spawn(async move {
        let value = number.ask(|reply| Access::Read(Get::Value(reply)));
        value.await
    });
    tokio::task::yield_now().await;
    asked
}

#[tokio::test(start_paused = true)]
async fn reads_run_concurrently_and_writes_exclusively_in_order() {
    let number = System::new("test").spawn(Shared::new(Number::default()));
    let began = Instant::now();
    let mut asked = Vec::new();
    for round in 1..=3 {
        for _ in 0..5 {
            asked.push((round - 1, ask(&number).await));
        }
        number.tell(Access::Write(Add(1))).await.expect("it runs");
    }
    for (expected, asked) in asked {
        let value = asked.await.expect("no panic").expect("it is answered");
        assert_eq!(
            value, expected,
            "it sees the writes before it, and no other"
        );
    }
    let value = ask(&number).await.await.expect("no panic");
    assert_eq!(value.expect("it is answered"), 3);
    // Three rounds of reads, three writes, one more read.
    assert_eq!(began.elapsed().as_secs(), 7);
}

#[tokio::test(start_paused = true)]
async fn no_more_reads_run_than_are_allowed() {
    let state = Number::default();
    let most = state.most.clone();
    let number = System::new("test").spawn(Shared::new(state).reads_max(3));
    let began = Instant::now();
    let mut asked = Vec::new();
    for _ in 0..9 {
        asked.push(ask(&number).await);
    }
    for asked in asked {
        asked.await.expect("no panic").expect("it is answered");
    }
    assert_eq!(began.elapsed().as_secs(), 3);
    assert_eq!(most.load(Ordering::SeqCst), 3);
}

#[tokio::test(start_paused = true)]
async fn a_read_that_fails_ends_the_incarnation_and_a_stop_waits_for_reads() {
    let number = System::new("test").spawn(Shared::new(Number::default()));
    let failed = number.ask(|reply| Access::Read(Get::Fail(reply))).await;
    assert!(failed.is_err());
    assert_eq!(number.closed().await.to_string(), "failed: told to");

    let number = System::new("test").spawn(Shared::new(Number::default()));
    let asked = ask(&number).await;
    tokio::task::yield_now().await;
    number.stop();
    assert!(matches!(number.closed().await, ExitReason::Normal));
    assert_eq!(asked.await.expect("no panic").expect("it is answered"), 0);
}

#[tokio::test(start_paused = true)]
async fn failure_drops_the_other_reads() {
    let number = System::new("test").spawn(Shared::new(Number::default()));
    let began = Instant::now();
    number.tell(Access::Read(Get::Hang)).await.expect("it runs");
    let failed = number.ask(|reply| Access::Read(Get::Fail(reply))).await;
    assert!(failed.is_err());
    assert_eq!(number.closed().await.to_string(), "failed: told to");
    assert_eq!(began.elapsed(), SECOND);
}

#[tokio::test(start_paused = true)]
async fn reads_that_tell_their_own_full_mailbox_do_not_deadlock() {
    store_ten_times(Number::default()).await;
}

#[tokio::test(start_paused = true)]
async fn background_task_does_not_hide_a_deadlock_of_reads() {
    let state = Number {
        background_tasks: 1,
        ..Number::default()
    };
    store_ten_times(state).await;
}

async fn store_ten_times(state: Number) {
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(2));
    let shared = Shared::new(state).reads_max(2);
    let number = System::new("test").spawn_with(options, shared).unwrap();

    let stores = async {
        for _ in 0..10 {
            let store = Access::Read(Get::Store(number.clone()));
            number.tell(store).await.expect("it runs");
        }
        while number.ask(|reply| Access::Read(Get::Value(reply))).await != Ok(10) {}
    };
    timeout(100 * SECOND, stores).await.expect("no deadlock");
}
