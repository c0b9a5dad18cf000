//! Cycles of waiting actors in which a mailbox is full.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex},
    time::Duration,
};

use futures_util::{TryStreamExt, stream::FuturesUnordered};
use tokio::{
    sync::oneshot,
    time::{Instant, advance, timeout},
};
use tracing::Level;
use treewarden_runtime::{
    Actor, ActorRef, AskError, Context, Failure, Mailbox, Reply, SpawnOptions, System, TellError,
    Work, WorkQueue,
};
use treewarden_testkit::{LogCapture, Logged};

const SECOND: Duration = Duration::from_secs(1);
/// The number of messages that a mailbox accepts beyond its capacity.
const OVERDRAFT: usize = 16_384;

enum Msg {
    /// Sends this many messages to the given actor.
    Flood(ActorRef<Msg>, usize),
    /// Like `Flood`, with a task for each message.
    FloodFromTasks(ActorRef<Msg>, usize),
    /// Like `Flood`, with blocking work for each message.
    FloodFromThreads(ActorRef<Msg>, usize),
    /// Like `Flood`, but creates all tells five seconds before it polls them with their own wakers.
    FloodLate(ActorRef<Msg>, usize),
    Ask(ActorRef<Msg>),
    /// Asks the given actor for a job, which first sends back this many messages.
    Order(ActorRef<Msg>, usize),
    Job(ActorRef<Msg>, usize, Reply<()>),
    /// Asks its own actor from this many tasks.
    AskMyself(usize),
    /// Starts a task that sends its own actor this many messages, and stops.
    StopBeforeTask(usize),
    /// Starts blocking work, and fails when the receiver completes.
    Block(Box<dyn FnOnce() + Send + Sync>, oneshot::Receiver<()>),
    Produce(WorkQueue<ActorRef<Msg>>, usize),
    Pull(WorkQueue<ActorRef<Msg>>),
    Work(WorkQueue<ActorRef<Msg>>, Work<ActorRef<Msg>>),
    Count(Reply<usize>),
    Sleep(Duration),
    Note,
}

/// A log of the tells and asks that were rejected.
#[derive(Clone, Default)]
struct Returned(Arc<Mutex<VecDeque<String>>>);

struct Talker {
    returned: Returned,
    notes: usize,
}

impl Actor for Talker {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        let note = |what: &str| {
            let line = format!("{} {what}", cx.path());
            self.returned.0.lock().unwrap().push_back(line);
        };
        match msg {
            Msg::Flood(to, count) => {
                for _ in 0..count {
                    match to.tell(Msg::Note).await {
                        Err(TellError::Full(_)) => note("tell"),
                        told => told?,
                    }
                }
            }
            Msg::FloodLate(to, count) => {
                let tells: FuturesUnordered<_> = (0..count).map(|_| to.tell(Msg::Note)).collect();
                tokio::time::sleep(5 * SECOND).await;
                tells.try_collect::<()>().await?;
            }
            Msg::Ask(whom) => match whom.ask(Msg::Count).await {
                Err(AskError::Refused) => note("ask"),
                answered => _ = answered?,
            },
            Msg::FloodFromTasks(to, count) => {
                for _ in 0..count {
                    let to = to.clone();
                    cx.spawn(async move { to.tell(Msg::Note).await.unwrap() })
                        .await;
                }
            }
            Msg::FloodFromThreads(to, count) => {
                cx.set_tasks_max(1);
                for _ in 0..count {
                    let to = to.clone();
                    let tell = move || to.blocking_tell(Msg::Note, 30 * SECOND).unwrap();
                    cx.pipe_blocking(tell, |()| Msg::Sleep(Duration::ZERO))
                        .await;
                }
            }
            Msg::Order(worker, count) => {
                let myself = cx.myself();
                worker.ask(|reply| Msg::Job(myself, count, reply)).await?;
            }
            Msg::Job(customer, count, reply) => {
                for _ in 0..count {
                    customer.tell(Msg::Note).await?;
                }
                reply.send(());
            }
            Msg::AskMyself(count) => {
                for _ in 0..count {
                    let myself = cx.myself();
                    cx.pipe(async move { myself.ask(Msg::Count).await }, |_| Msg::Note)
                        .await;
                }
            }
            Msg::StopBeforeTask(count) => {
                let myself = cx.myself();
                let messages = (0..count).map(|_| Msg::Note);
                cx.spawn(async move { drop(myself.tell_all(messages).await) })
                    .await;
                cx.stop();
            }
            Msg::Block(work, failure) => {
                cx.pipe_blocking(work, |()| Msg::Note).await;
                let _ = failure.await;
                return Err(Failure::msg("on purpose"));
            }
            Msg::Produce(queue, count) => {
                for _ in 0..count {
                    queue.push(cx.myself()).await?;
                }
            }
            Msg::Pull(queue) => queue.clone().pull(cx, |work| Msg::Work(queue, work)),
            Msg::Work(queue, work) => {
                let producer = ActorRef::clone(&work);
                work.done();
                producer.tell(Msg::Note).await?;
                queue.clone().pull(cx, |work| Msg::Work(queue, work));
            }
            Msg::Count(reply) => reply.send(self.notes),
            Msg::Sleep(time) => tokio::time::sleep(time).await,
            Msg::Note => self.notes += 1,
        }
        Ok(())
    }
}

struct Scene {
    system: System,
    returned: Returned,
}

impl Scene {
    fn new() -> Self {
        Self {
            system: System::new("test"),
            returned: Returned::default(),
        }
    }

    fn talker(&self, name: &str) -> ActorRef<Msg> {
        self.talker_with(name, Mailbox::bounded(2))
    }

    fn talker_with(&self, name: &str, mailbox: Mailbox) -> ActorRef<Msg> {
        let options = SpawnOptions::new().name(name).mailbox(mailbox);
        let returned = self.returned.clone();
        let talker = self
            .system
            .spawn_with(options, Talker { returned, notes: 0 });
        talker.expect("the name is free")
    }

    fn returned(&self) -> Vec<String> {
        self.returned.0.lock().unwrap().drain(..).collect()
    }
}

/// Returns the number of notes that a talker has handled three seconds from now.
async fn notes_soon(talker: &ActorRef<Msg>) -> usize {
    tokio::time::sleep(3 * SECOND).await;
    let answered = talker.ask(Msg::Count).timeout(SECOND / 100).await;
    answered.expect("the actor continues")
}

fn lines(log: &LogCapture) -> Vec<String> {
    log.take().iter().map(Logged::to_string).collect()
}

#[tokio::test(start_paused = true)]
async fn cycle_of_waiting_tells_continues_and_loses_nothing() {
    let log = LogCapture::start(Level::WARN);
    for count in [2, 3, 50] {
        let scene = Scene::new();
        let names = (0..count).map(|number| format!("talker-{number}"));
        let talkers: Vec<_> = names.map(|name| scene.talker(&name)).collect();
        for (at, talker) in talkers.iter().enumerate() {
            let next = talkers[(at + 1) % count].clone();
            talker.tell(Msg::Flood(next, 500)).await.unwrap();
        }

        for talker in &talkers {
            assert_eq!(notes_soon(talker).await, 500);
        }
        let lines = lines(&log);
        assert_eq!(lines.len(), 1, "{lines:#?}");
        assert!(lines[0].contains("deadlock") && lines[0].contains("try_tell"));
        for talker in &talkers {
            assert!(lines[0].contains(&format!("{} -> ", talker.path())));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn cycle_of_tells_that_are_first_polled_late_continues() {
    let scene = Scene::new();
    let a = scene.talker("a");
    let b = scene.talker("b");
    a.try_tell(Msg::FloodLate(b.clone(), 10)).unwrap();
    b.try_tell(Msg::FloodLate(a.clone(), 10)).unwrap();

    tokio::time::sleep(10 * SECOND).await;
    assert_eq!(notes_soon(&a).await, 10);
    assert_eq!(notes_soon(&b).await, 10);
}

#[tokio::test(start_paused = true)]
async fn ask_that_closes_a_cycle_of_full_mailboxes_is_answered() {
    let scene = Scene::new();
    let a = scene.talker("a");
    let b = scene.talker("b");
    b.tell(Msg::Flood(a.clone(), 4)).await.unwrap();
    // These two fill the mailbox of `a`, so `b` waits for it. `a` then asks `b`, whose mailbox is
    // full too.
    a.tell(Msg::Sleep(Duration::from_millis(10))).await.unwrap();
    a.tell(Msg::Ask(b.clone())).await.unwrap();
    tokio::time::sleep(Duration::from_millis(5)).await;
    for _ in 0..2 {
        b.tell(Msg::Note).await.unwrap();
    }

    assert_eq!(notes_soon(&a).await, 4);
    assert_eq!(scene.returned(), Vec::<String>::new());
}

#[tokio::test(start_paused = true)]
async fn asked_actor_can_tell_its_asker_more_than_the_mailbox_holds() {
    let log = LogCapture::start(Level::WARN);
    let scene = Scene::new();
    let customer = scene.talker("customer");
    customer
        .tell(Msg::Order(scene.talker("worker"), 2000))
        .await
        .unwrap();

    assert_eq!(notes_soon(&customer).await, 2000);
    let lines = lines(&log);
    assert_eq!(lines.len(), 1, "{lines:#?}");
    let cycle = "/worker waits for capacity in /customer, /customer asks /worker";
    assert!(lines[0].contains(cycle), "{lines:#?}");
}

#[tokio::test(start_paused = true)]
async fn cycle_through_the_tasks_of_actors_continues() {
    let scene = Scene::new();
    let a = scene.talker("a");
    let b = scene.talker("b");
    a.tell(Msg::FloodFromTasks(b.clone(), 1000)).await.unwrap();
    b.tell(Msg::FloodFromTasks(a.clone(), 1000)).await.unwrap();

    assert_eq!(notes_soon(&a).await, 1000);
    assert_eq!(notes_soon(&b).await, 1000);
}

// Paused time does not advance while blocking work runs.
#[tokio::test]
async fn cycle_through_blocking_work_continues() {
    let scene = Scene::new();
    let a = scene.talker("a");
    let b = scene.talker("b");
    a.tell(Msg::FloodFromThreads(b.clone(), 10)).await.unwrap();
    b.tell(Msg::Flood(a.clone(), 10)).await.unwrap();

    let answer = a.ask(Msg::Count).timeout(20 * SECOND).await;
    assert!(answer.is_ok(), "{answer:?}");
}

/// Finds ten further pages on each page above depth 0.
struct Crawler(WorkQueue<u32>);

impl Actor for Crawler {
    type Msg = Work<u32>;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.0.pull(cx, |page| page);
        Ok(())
    }

    async fn handle(&mut self, page: Work<u32>, cx: &mut Context<Self>) -> Result<(), Failure> {
        // The first page outlasts the sweeps that follow the start of its worker.
        if *page == 3 {
            tokio::time::sleep(60 * SECOND).await;
        }
        if let Some(depth) = page.checked_sub(1) {
            for _ in 0..10 {
                self.0.push(depth).await?;
            }
        }
        page.done();
        self.0.pull(cx, |page| page);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn workers_can_push_to_their_own_full_queue() {
    for workers in [1, 4, 12] {
        let system = System::new("test");
        let queue = WorkQueue::new(2);
        let _crawlers: Vec<_> = (0..workers)
            .map(|_| system.spawn(Crawler(queue.clone())))
            .collect();
        queue.push(3).await.unwrap();

        tokio::time::sleep(80 * SECOND).await;
        assert_eq!(queue.counts().done, 1111, "{workers} workers");
    }
}

#[tokio::test(start_paused = true)]
async fn actor_stops_although_its_task_fills_its_mailbox() {
    let talker = Scene::new().talker("a");
    talker.tell(Msg::StopBeforeTask(100)).await.unwrap();
    timeout(3 * SECOND, talker.closed()).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn failed_actor_exits_although_blocking_work_fills_its_mailbox() {
    for is_killed in [false, true] {
        let talker = Scene::new().talker("a");
        let myself = talker.clone();
        let (begin, begun) = oneshot::channel();
        let (report, told) = oneshot::channel();
        let flood = move || {
            begin.send(()).unwrap();
            let tell = |_| {
                let told = myself.blocking_tell(Msg::Note, 20 * SECOND);
                told.map_err(|error| format!("{error:?}"))
            };
            report.send((0..100).try_for_each(tell)).unwrap();
        };
        let (fail, failure) = oneshot::channel();
        let block = Msg::Block(Box::new(flood), failure);
        talker.tell(block).await.unwrap();

        begun.await.unwrap();
        if is_killed {
            talker.kill();
        }
        drop(fail);

        // Paused time does not advance automatically while blocking work runs.
        while !talker.is_gone() {
            advance(SECOND / 10).await;
        }
        let told = told.await.unwrap();
        assert!(told.is_ok(), "{told:?}, killed: {is_killed}");
    }
}

#[tokio::test(start_paused = true)]
async fn tasks_that_all_ask_their_own_actor_are_reported_once() {
    let log = LogCapture::start(Level::WARN);
    let scene = Scene::new();
    let talker = scene.talker_with("a", Mailbox::bounded(100));
    talker.tell(Msg::AskMyself(65)).await.unwrap();

    tokio::time::sleep(30 * SECOND).await;
    assert!(scene.system.snapshot().find("/a/deadlock").is_some());

    // One ask times out, which frees the slot that the handler waits for.
    let asked = timeout(60 * SECOND, talker.ask(Msg::Count)).await;
    assert!(matches!(asked, Ok(Ok(_))), "{asked:?}");

    tokio::time::sleep(600 * SECOND).await;
    let lines = lines(&log);
    assert_eq!(lines.len(), 1, "{lines:#?}");
    assert!(lines[0].contains("a task of /a asks /a"), "{lines:#?}");
}

#[tokio::test(start_paused = true)]
async fn workers_of_a_full_queue_can_tell_its_producer() {
    let scene = Scene::new();
    let queue = WorkQueue::new(4);
    for name in ["a", "b", "c"] {
        scene
            .talker(name)
            .tell(Msg::Pull(queue.clone()))
            .await
            .unwrap();
    }
    let producer = scene.talker("producer");
    producer.tell(Msg::Produce(queue, 1000)).await.unwrap();

    assert_eq!(notes_soon(&producer).await, 1000);
}

#[tokio::test(start_paused = true)]
async fn failure_after_the_overdraft_names_the_cycle() {
    let log = LogCapture::start(Level::WARN);
    let scene = Scene::new();
    let worker = scene.talker("worker");
    let customer = scene.talker("customer");
    customer
        .tell(Msg::Order(worker.clone(), 2 + OVERDRAFT + 1))
        .await
        .unwrap();

    let exit = timeout(3 * SECOND, worker.closed()).await.unwrap();
    let cycle = "deadlock: /worker waits for capacity in /customer, /customer asks /worker";
    assert!(format!("{exit:?}").contains(cycle), "{exit:?}");
    let lines = lines(&log);
    assert!(
        lines
            .iter()
            .any(|line| line.contains("used up its overdraft")),
        "{lines:#?}"
    );
}

#[tokio::test(start_paused = true)]
async fn weighed_mailbox_overdraws_up_to_twice_its_limit() {
    for (count, is_accepted) in [(20, true), (21, false)] {
        let scene = Scene::new();
        let mailbox = Mailbox::bounded(100).weigh(1000, |_: &Msg| 100);
        let customer = scene.talker_with("customer", mailbox);
        let worker = scene.talker("worker");
        customer.tell(Msg::Order(worker, count)).await.unwrap();

        tokio::time::sleep(3 * SECOND).await;
        assert_eq!(
            customer.ask(Msg::Count).await.ok(),
            is_accepted.then_some(count)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn long_wait_without_a_cycle_is_logged_and_continues() {
    let log = LogCapture::start(Level::WARN);
    let scene = Scene::new();
    let slow = scene.talker("slow");
    let fast = scene.talker("fast");
    slow.tell(Msg::Sleep(Duration::from_secs(25)))
        .await
        .unwrap();
    fast.tell(Msg::Flood(slow.clone(), 4)).await.unwrap();
    let began = Instant::now();
    fast.ask(Msg::Count).await.unwrap();
    assert!(began.elapsed() >= Duration::from_secs(24));
    assert_eq!(scene.returned(), Vec::<String>::new());
    let lines: Vec<_> = log.take().iter().map(Logged::to_string).collect();
    assert_eq!(lines.len(), 2, "after 10 s and after 20: {lines:#?}");
    assert!(
        lines[0].contains("/slow") && lines[0].contains("/fast"),
        "{lines:#?}"
    );
}

#[tokio::test]
async fn deadlock_ends_although_its_first_senders_are_plain_threads() {
    struct Peer;

    type Job = Option<(ActorRef<Message>, tokio::sync::watch::Receiver<bool>)>;
    struct Message(Job);

    impl Actor for Peer {
        type Msg = Message;
        type Error = Failure;

        async fn handle(&mut self, message: Message, _: &mut Context<Self>) -> Result<(), Failure> {
            if let Message(Some((other, mut is_open))) = message {
                is_open.wait_for(|is_open| *is_open).await?;
                other.tell(Message(None)).await?;
            }
            Ok(())
        }
    }

    let system = System::new("test");
    // A plain mailbox does not count its waiting senders.
    let mailbox = || Mailbox::bounded(1).weigh(100, |_: &Message| 1);
    let options = || SpawnOptions::new().mailbox(mailbox());
    let peers = [(); 2].map(|()| system.spawn_with(options(), Peer).unwrap());
    let (open, is_open) = tokio::sync::watch::channel(false);
    let mut feeders = Vec::new();
    for (peer, other) in peers.iter().zip(peers.iter().rev()) {
        let job = Message(Some((other.clone(), is_open.clone())));
        peer.try_tell(job).unwrap();
        treewarden_test_support::until("it is handled", || peer.is_handling()).await;
        peer.try_tell(Message(None)).unwrap();

        let fed = peer.clone();
        let feed = move || fed.blocking_tell(Message(None), Duration::MAX).is_ok();
        feeders.push(std::thread::spawn(feed));
        let is_waiting = || peer.mailbox_load().senders_waiting == 1;
        treewarden_test_support::until("the thread waits", is_waiting).await;
    }

    open.send_replace(true);
    let have_ended = || feeders.iter().all(std::thread::JoinHandle::is_finished);
    treewarden_test_support::until("the deadlock has ended", have_ended).await;
}

#[tokio::test(start_paused = true)]
async fn long_wait_at_an_actor_that_takes_messages_is_not_logged() {
    let log = LogCapture::start(Level::WARN);
    let weigh = |msg: &Msg| if matches!(msg, Msg::Note) { 100 } else { 1 };
    let busy = Scene::new().talker_with("busy", Mailbox::bounded(100).weigh(100, weigh));
    for _ in 0..60 {
        busy.try_tell(Msg::Sleep(SECOND / 2)).unwrap();
    }

    // The note fits only into the empty mailbox.
    let began = Instant::now();
    busy.tell(Msg::Note).await.unwrap();
    assert!(began.elapsed() > 25 * SECOND);
    assert_eq!(lines(&log), Vec::<String>::new());
}

#[tokio::test(start_paused = true)]
async fn stuck_actor_is_logged_although_its_senders_give_up() {
    let log = LogCapture::start(Level::WARN);
    let stuck = Scene::new().talker("stuck");
    for _ in 0..3 {
        stuck.tell(Msg::Sleep(600 * SECOND)).await.unwrap();
    }

    for _ in 0..50 {
        let stuck = stuck.clone();
        tokio::spawn(async move { stuck.ask(Msg::Count).timeout(5 * SECOND).await });
        tokio::time::sleep(SECOND / 2).await;
    }
    let lines = lines(&log);
    assert_eq!(lines.len(), 2, "after 10 s and after 20: {lines:#?}");
    assert!(lines[0].contains("has not taken a message for 10 s"));
}
