//! The subscribers of topics, and the workers of routers, pools and work queues.
//!
//! A key costs a hash for each worker, and `LeastLoaded` reads all loads if no worker is idle, as they
//! document.

use treewarden_runtime::{
    ActorRef, Ejection, PeakEwma, Router, Routing, SlowSubscriber, System, Topic, WorkQueue,
};
use treewarden_supervisor::{PartitionSupervisor, Pool, Supervisor};

use crate::members::{
    HOUR, MILLI, Msg, SECOND, child, count_concurrently, fill, run, settle, shuffled, spawn,
    spawn_small, tell, tell_all,
};

crate::meter::linear![
    subscribers_that_come_and_go,
    full_subscribers,
    stuck_subscribers_of_an_actor,
    subscribers_that_change_during_a_publish,
    workers_that_come_and_go,
    workers_that_change_while_they_are_asked,
    workers_that_fail_while_others_change,
    workers_of_which_half_have_ended,
    full_workers,
    workers_that_reply_one_by_one,
    failing_workers,
    pool_and_partitions,
    workers_of_a_queue,
];

/// A router's list must have several pages at both sizes. Its cost grows only logarithmically from
/// there on.
const MANY_PAGES: usize = 4;

fn topic_of(system: &System, members: &[ActorRef<Msg>], slow: SlowSubscriber) -> Topic<()> {
    let topic = system.topic(format!("{slow:?}")).unwrap();
    for member in members {
        topic.subscribe(member.recipient(), slow);
    }
    topic
}

fn router_of(members: &[ActorRef<Msg>], routing: Routing) -> Router<Msg> {
    let router = Router::builder(routing).eject(Ejection::after(1)).build();
    members.iter().for_each(|member| router.add(member.clone()));
    router
}

async fn subscribers_that_come_and_go(size: usize) {
    let system = System::new("test");
    let members = spawn(&system, size);
    let topic = topic_of(&system, &members, SlowSubscriber::Wait);
    assert_eq!(topic.publish(()).await.delivered, size);
    for member in &members {
        let again = topic.subscribe(member.recipient(), SlowSubscriber::Miss);
        assert!(again.unsubscribe());
        member.stop();
    }
    settle().await;
    assert_eq!(topic.publish(()).await.delivered, 0);
    assert_eq!(topic.subscribers(), 0);
}

async fn full_subscribers(size: usize) {
    let system = System::new("test");
    let members = spawn_small(&system, size);
    fill(&members, SECOND).await;
    let publish = async |slow| topic_of(&system, &members, slow).publish(()).await;
    assert_eq!(publish(SlowSubscriber::Miss).await.missed, size);
    assert_eq!(
        publish(SlowSubscriber::Unsubscribe).await.unsubscribed,
        size
    );
    assert_eq!(publish(SlowSubscriber::Wait).await.delivered, size);
}

/// The wait is long enough for the deadlock detector to examine it, and to warn of it.
async fn stuck_subscribers_of_an_actor(size: usize) {
    let system = System::new("test");
    let members = spawn_small(&system, size);
    fill(&members, 13 * SECOND).await;
    let topic = topic_of(&system, &members, SlowSubscriber::Wait);
    let publisher = &spawn(&system, 1)[0];
    let publish = async move { assert_eq!(topic.publish(()).await.delivered, size) };
    tell(publisher, Msg::Await(Box::pin(publish)));
    let reply = publisher.ask(|reply| Msg::Answer(MILLI, reply));
    reply.await.unwrap();
}

async fn subscribers_that_change_during_a_publish(size: usize) {
    let system = System::new("test");
    let members = spawn_small(&system, size);
    fill(&members, SECOND).await;
    let topic = topic_of(&system, &members, SlowSubscriber::Wait);
    let change = async {
        for (leaving, joining) in shuffled(&members).into_iter().zip(spawn(&system, size / 2)) {
            leaving.kill();
            topic.subscribe(joining.recipient(), SlowSubscriber::Wait);
            tokio::task::yield_now().await;
        }
    };
    let (published, ()) = tokio::join!(topic.publish(()), change);
    assert_eq!(published.delivered, size / 2);
}

async fn workers_that_come_and_go(size: usize) {
    let size = MANY_PAGES * size;
    let members = spawn(&System::new("test"), size);
    for routing in [
        Routing::RoundRobin,
        Routing::PowerOfTwo(PeakEwma::default()),
    ] {
        let router = router_of(&members, routing);
        for member in &members {
            assert!(router.tell(Msg::Nothing).await.is_ok());
            assert!(router.eject(member, None) && router.readmit(member));
        }
        assert_eq!(router.broadcast(Msg::Nothing).await.told, size);
        assert_eq!(router.workers().len(), size);
        assert!(members.iter().all(|member| router.remove(member).is_some()));
    }
}

/// Each change happens while an ask still uses the list from before that change.
async fn workers_that_change_while_they_are_asked(size: usize) {
    let size = MANY_PAGES * size;
    let members = spawn(&System::new("test"), size);
    let router = router_of(&members[..1], Routing::RoundRobin);
    let mut asks = Vec::new();
    let mut ask = async || {
        let router = router.clone();
        let ask = async move { router.ask(|reply| Msg::Answer(SECOND, reply)).await };
        asks.push(tokio::spawn(ask));
        tokio::task::yield_now().await;
    };
    for member in &members[1..] {
        router.add(member.clone());
        ask().await;
    }
    for member in shuffled(&members[1..]) {
        assert!(router.remove(member).is_some());
        ask().await;
    }

    for ask in asks {
        ask.await.unwrap().unwrap();
    }
}

async fn workers_that_fail_while_others_change(size: usize) {
    let size = MANY_PAGES * size;
    let members = spawn(&System::new("test"), size);
    let router = router_of(&members, Routing::RoundRobin);
    for (failing, changing) in members.iter().zip(shuffled(&members)) {
        assert!(router.report(failing, false));
        assert!(router.remove(changing).is_some());
        router.add(changing.clone());
    }
    assert!(router.workers().iter().any(|worker| worker.is_ejected));
}

async fn workers_of_which_half_have_ended(size: usize) {
    let size = MANY_PAGES * size;
    let members = spawn(&System::new("test"), size);
    let router = router_of(&members, Routing::LeastLoaded);
    for member in shuffled(&members).into_iter().take(size / 2) {
        member.kill();
        settle().await;
        assert!(router.tell(Msg::Nothing).await.is_ok());
    }
}

async fn full_workers(size: usize) {
    let members = spawn_small(&System::new("test"), size);
    fill(&members, SECOND).await;
    let router = router_of(&members, Routing::RoundRobin);
    assert_eq!(router.broadcast(Msg::Nothing).await.told, size);
}

async fn workers_that_reply_one_by_one(size: usize) {
    let members = spawn_small(&System::new("test"), size);
    fill(&members, SECOND).await;
    let router = router_of(&members, Routing::RoundRobin);
    let gather = router.gather(|reply| Msg::Answer(MILLI, reply));
    assert_eq!(gather.timeout(HOUR).await.unwrap().answers.len(), size);
}

async fn failing_workers(size: usize) {
    let members = spawn(&System::new("test"), size);
    let router = router_of(&members, Routing::RoundRobin);
    let gather = router.gather(|reply| Msg::Answer(HOUR, reply));
    let too_few = gather.timeout(SECOND).await.unwrap_err();
    assert_eq!(too_few.gathered.failures.len(), size);
    assert!(router.workers().iter().any(|worker| worker.is_ejected));
}

async fn pool_and_partitions(size: usize) {
    let size = size / 2;
    let pool = Pool::new("pool", size / 2, child).with(|pool| pool.intensity(1_000_000, HOUR));
    let partitions = PartitionSupervisor::new("partitions", size / 2, child);
    let tree = Supervisor::one_for_one("app").child(pool.child());
    let tree = tree.child(partitions.child());
    let tree = tree.start(&System::new("test")).await.unwrap();
    let workers = pool.find::<Msg>(&tree).unwrap();
    let partitions = partitions.find::<Msg>(&tree).unwrap();

    workers.resize(size).await.unwrap();
    partitions.resize(size).await.unwrap();
    (0..size).for_each(|key| tell(&partitions.of(&key), Msg::Nothing));
    tell_all(&workers.all(), || Msg::Fail);
    settle().await;
    workers.resize(size / 2).await.unwrap();
    partitions.resize(size / 2).await.unwrap();
    assert!(tree.shutdown().await.is_clean());
}

async fn workers_of_a_queue(size: usize) {
    let members = spawn(&System::new("test"), size);
    let queue = WorkQueue::<usize>::new(1);
    for member in &members {
        let queue = queue.clone();
        run(member, move |cx| {
            queue.pull(cx, |work| Msg::Run(Box::new(move |_| work.done())));
        });
    }
    settle().await;

    // The workers that have waited for the shortest time leave.
    members.iter().rev().take(size / 2).for_each(ActorRef::stop);
    settle().await;
    let pushed = count_concurrently(size, |item| {
        let push = queue.clone();
        async move { tokio::time::timeout(SECOND, push.push(item)).await.is_ok() }
    });
    assert_eq!(pushed.await, size / 2 + 1);
}
