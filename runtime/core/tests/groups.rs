//! Groups and topics.

use std::sync::{Arc, Mutex};

use tokio::sync::Notify;
use treewarden_runtime::{
    Actor, ActorRef, Context, DeadLetterReason, Failure, GroupChange, LookupError, Mailbox,
    Published, SlowSubscriber, SpawnOptions, System,
};

type Log = Arc<Mutex<Vec<String>>>;

/// Logs each message. For the message `wait`, it first waits in the handler for the gate.
struct Listener {
    name: &'static str,
    log: Log,
    gate: Arc<Notify>,
}

impl Actor for Listener {
    type Msg = String;
    type Error = Failure;

    async fn handle(&mut self, text: String, _: &mut Context<Self>) -> Result<(), Failure> {
        if text == "wait" {
            self.gate.notified().await;
        }
        let mut log = self.log.lock().expect("nobody panics");
        log.push(format!("{}:{text}", self.name));
        Ok(())
    }
}

struct Other;

impl Actor for Other {
    type Msg = u64;
    type Error = Failure;

    async fn handle(&mut self, _: u64, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn settle() {
    for _ in 0..50 {
        tokio::task::yield_now().await;
    }
}

struct Scene {
    system: System,
    log: Log,
    gate: Arc<Notify>,
}

impl Scene {
    fn new() -> Scene {
        Scene {
            system: System::new("test"),
            log: Log::default(),
            gate: Arc::default(),
        }
    }

    fn listener(&self, name: &'static str) -> ActorRef<String> {
        let listener = Listener {
            name,
            log: self.log.clone(),
            gate: self.gate.clone(),
        };
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
        self.system
            .spawn_with(options, listener)
            .expect("no name to clash")
    }

    fn log(&self) -> String {
        std::mem::take(&mut *self.log.lock().expect("nobody panics")).join(" ")
    }
}

#[tokio::test(start_paused = true)]
async fn joins_and_leaves_are_reported_to_subscribers() {
    let scene = Scene::new();
    let groups = scene.system.groups();
    let mut events = groups.subscribe("all");
    let a = scene.listener("a");
    let b = scene.listener("b");
    assert_eq!(groups.join("all", &a), Ok(true));
    assert_eq!(groups.join("all", &a), Ok(false), "once");
    assert_eq!(groups.join("all", &b), Ok(true));
    assert_eq!(groups.members("all").unwrap(), [a.clone(), b.clone()]);
    assert_eq!(groups.names(), ["all".into()]);
    assert!(groups.leave("all", &a) && !groups.leave("all", &a));
    b.stop();
    b.closed().await;
    settle().await;
    assert!(groups.members::<String>("all").unwrap().is_empty());
    assert!(groups.names().is_empty());
    let mut heard = Vec::new();
    while let Ok(event) = events.try_recv() {
        assert_eq!(&*event.group, "all");
        heard.push((event.member, event.change));
    }
    let expected = [
        (a.id(), GroupChange::Joined),
        (b.id(), GroupChange::Joined),
        (a.id(), GroupChange::Left),
        (b.id(), GroupChange::Left),
    ];
    assert_eq!(heard, expected);
    // An actor that has exited does not become a member.
    assert_eq!(groups.join("all", &b), Ok(true));
    assert!(groups.members::<String>("all").unwrap().is_empty());
}

#[tokio::test(start_paused = true)]
async fn groups_and_topics_reject_another_message_type() {
    let scene = Scene::new();
    let groups = scene.system.groups();
    groups.join("all", &scene.listener("a")).unwrap();
    let other = scene.system.spawn(Other);
    let expected = LookupError::OtherType {
        name: "all".into(),
        expected: "u64",
        found: "alloc::string::String",
    };
    assert_eq!(groups.join("all", &other), Err(expected.clone()));
    assert_eq!(groups.members::<u64>("all"), Err(expected.clone()));
    assert_eq!(
        expected.to_string(),
        "\"all\" does not take messages of type u64: it is alloc::string::String"
    );
    let _in_use = scene.system.topic::<String>("all").unwrap();
    assert_eq!(scene.system.topic::<u64>("all").err(), Some(expected));
}

#[tokio::test(start_paused = true)]
async fn an_actor_outside_any_tree_is_found_by_its_path() {
    let system = System::new("test");
    let named = system.spawn_named("other", Other).unwrap();
    let nameless = system.spawn(Other);
    assert_eq!(system.actor::<u64>("/other"), Ok(named));
    assert_eq!(system.actor::<u64>(&nameless.path()), Ok(nameless));
    assert!(matches!(
        system.actor::<String>("/other"),
        Err(LookupError::OtherType { found: "u64", .. })
    ));
    assert!(matches!(
        system.actor::<u64>("/nobody"),
        Err(LookupError::NotFound { .. })
    ));
}

#[tokio::test(start_paused = true)]
async fn topic_delivers_until_a_subscriber_unsubscribes_or_exits() {
    let scene = Scene::new();
    let news = scene.system.topic::<String>("news").unwrap();
    let a = scene.listener("a");
    let b = scene.listener("b");
    let first = news.subscribe(a.recipient(), SlowSubscriber::Miss);
    news.subscribe(b.recipient(), SlowSubscriber::Wait);
    let published = news.publish("1".to_owned()).await;
    assert_eq!(published.delivered, 2);
    settle().await;
    assert!(first.unsubscribe() && !first.unsubscribe());
    let same = scene.system.topic::<String>("news").unwrap();
    same.publish("2".to_owned()).await;
    settle().await;
    assert_eq!(scene.log(), "a:1 b:1 b:2");
    b.stop();
    b.closed().await;
    assert_eq!(news.subscribers(), 0);
    assert_eq!(news.publish("3".to_owned()).await, Published::default());
}

#[tokio::test(start_paused = true)]
async fn a_slow_subscriber_is_waited_for_misses_messages_or_is_unsubscribed() {
    let table = [
        (SlowSubscriber::Wait, (3, 0, 0), "s:wait s:1 s:2", 0),
        (SlowSubscriber::Miss, (2, 1, 0), "s:wait s:1", 1),
        (SlowSubscriber::Unsubscribe, (2, 0, 1), "s:wait s:1", 1),
    ];
    for (slow, expected, log, missed) in table {
        let scene = Scene::new();
        let news = scene.system.topic::<String>("news").unwrap();
        let listener = scene.listener("s");
        let subscription = news.subscribe(listener.recipient(), slow);
        let publish = tokio::spawn({
            let news = news.clone();
            async move {
                let mut sum = (0, 0, 0);
                for text in ["wait", "1", "2"] {
                    let published = news.publish(text.to_owned()).await;
                    sum.0 += published.delivered;
                    sum.1 += published.missed;
                    sum.2 += published.unsubscribed;
                    settle().await;
                }
                sum
            }
        });
        for _ in 0..10 {
            settle().await;
        }
        assert_eq!(publish.is_finished(), slow != SlowSubscriber::Wait);
        scene.gate.notify_one();
        assert_eq!(publish.await.unwrap(), expected, "{slow:?}");
        settle().await;
        assert_eq!(scene.log(), log, "{slow:?}");
        assert_eq!(subscription.missed(), missed);
        let dead_letters = scene.system.dead_letters();
        assert_eq!(dead_letters.count(DeadLetterReason::SlowSubscriber), missed);
        let unsubscribed = usize::from(slow == SlowSubscriber::Unsubscribe);
        assert_eq!(news.subscribers(), 1 - unsubscribed);
    }
}

#[tokio::test(start_paused = true)]
async fn slow_subscribers_are_waited_for_at_the_same_time() {
    let scene = Scene::new();
    let news = scene.system.topic::<String>("news").unwrap();
    let stuck = Scene::new().listener("stuck");
    let slow = scene.listener("slow");
    for listener in [&stuck, &slow] {
        news.subscribe(listener.recipient(), SlowSubscriber::Wait);
        listener.tell("wait".to_owned()).await.unwrap();
        settle().await;
        listener.tell("1".to_owned()).await.unwrap();
    }
    let published = tokio::spawn(async move { news.publish("2".to_owned()).await });
    settle().await;
    scene.gate.notify_one();
    settle().await;
    assert_eq!(scene.log(), "slow:wait slow:1 slow:2");
    stuck.kill();
    let published = published.await.unwrap();
    assert_eq!((published.delivered, published.unsubscribed), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn unsubscribing_releases_a_waiting_publisher() {
    let scene = Scene::new();
    let news = scene.system.topic::<String>("news").unwrap();
    let stuck = scene.listener("stuck");
    let subscription = news.subscribe(stuck.recipient(), SlowSubscriber::Wait);
    for text in ["wait", "1"] {
        stuck.tell(text.to_owned()).await.unwrap();
    }
    let publish = tokio::spawn(async move { news.publish("2".to_owned()).await });
    settle().await;

    assert!(subscription.unsubscribe());
    settle().await;
    assert!(publish.is_finished());
    assert_eq!(publish.await.unwrap(), Published::default());

    scene.gate.notify_one();
    settle().await;
    assert_eq!(scene.log(), "stuck:wait stuck:1");
}

#[tokio::test(start_paused = true)]
async fn subscribing_again_neither_repeats_nor_loses_a_message() {
    let scene = Scene::new();
    let news = scene.system.topic::<String>("news").unwrap();
    let slow = scene.listener("slow");
    let first = news.subscribe(slow.recipient(), SlowSubscriber::Wait);
    for text in ["wait", "1"] {
        slow.tell(text.to_owned()).await.unwrap();
    }
    let publisher = news.clone();
    let waiting = tokio::spawn(async move { publisher.publish("2".to_owned()).await });
    settle().await;

    let second = news.subscribe(slow.recipient(), SlowSubscriber::Miss);
    assert_eq!(news.subscribers(), 1);
    assert!(!first.unsubscribe());
    assert_eq!(news.publish("missed".to_owned()).await.missed, 1);

    scene.gate.notify_one();
    assert_eq!(waiting.await.unwrap().delivered, 1);
    settle().await;
    news.publish("3".to_owned()).await;
    settle().await;
    assert_eq!(scene.log(), "slow:wait slow:1 slow:2 slow:3");

    assert!(second.unsubscribe());
    news.subscribe(slow.recipient(), SlowSubscriber::Miss);
    assert_eq!(news.publish("4".to_owned()).await.delivered, 1);
}

#[tokio::test(start_paused = true)]
async fn exited_subscribers_are_pruned_without_a_publish() {
    let scene = Scene::new();
    let news = scene.system.topic::<String>("news").unwrap();
    for _ in 0..1000 {
        let listener = scene.listener("short-lived");
        news.subscribe(listener.recipient(), SlowSubscriber::Miss);
        listener.stop();
        listener.closed().await;
    }
    assert!(news.subscribers() < 20, "{}", news.subscribers());
}

#[tokio::test]
async fn empty_group_with_a_subscriber_takes_members_of_any_type() {
    let scene = Scene::new();
    let groups = scene.system.groups();
    let _feed = groups.subscribe("workers");
    let listener = scene.listener("a");
    groups.join("workers", &listener).unwrap();
    groups.leave("workers", &listener);

    assert_eq!(groups.members::<u64>("workers"), Ok(Vec::new()));
    assert_eq!(groups.join("workers", &scene.system.spawn(Other)), Ok(true));
}
