//! The life of a topic, and the notices that follow a gap in its messages.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::mpsc::channel;
use tokio::time::{sleep, timeout};
use treewarden_runtime::{
    Actor, ActorRef, Context, Failure, Mailbox, Overflow, Resync, SlowSubscriber, SpawnOptions,
    System, Topic,
};

const SECOND: Duration = Duration::from_secs(1);

type Log = Arc<Mutex<Vec<String>>>;

/// Logs each message, and then needs a second for it.
struct Screen(Log);

struct Line(String);

impl From<u32> for Line {
    fn from(number: u32) -> Self {
        Self(number.to_string())
    }
}

impl From<Resync> for Line {
    fn from(notice: Resync) -> Self {
        assert_eq!(&*notice.topic, "news");
        Self(
            if notice.is_unsubscribed {
                "end"
            } else {
                "resync"
            }
            .into(),
        )
    }
}

impl Actor for Screen {
    type Msg = Line;
    type Error = Failure;

    async fn handle(&mut self, Line(line): Line, _: &mut Context<Self>) -> Result<(), Failure> {
        self.0.lock().unwrap().push(line);
        sleep(SECOND).await;
        Ok(())
    }
}

/// Returns a topic with one subscriber, which is busy with its first notice for half a second.
async fn scene(mailbox: Mailbox, slow: SlowSubscriber) -> (Topic<u32>, ActorRef<Line>, Log) {
    let system = System::new("test");
    let log = Log::default();
    let options = SpawnOptions::new().mailbox(mailbox);
    let screen = system.spawn_with(options, Screen(log.clone())).unwrap();
    let news = system.topic("news").unwrap();
    news.subscribe(screen.recipient(), slow)
        .on_resync(screen.recipient());
    sleep(SECOND / 2).await;
    (news, screen, log)
}

async fn final_log(log: &Log) -> String {
    sleep(60 * SECOND).await;
    log.lock().unwrap().join(" ")
}

#[tokio::test(start_paused = true)]
async fn notice_follows_the_last_message_that_a_full_mailbox_took() {
    let dropping = |overflow| Mailbox::bounded(2).overflow(overflow);
    for (mailbox, slow, expected) in [
        (Mailbox::bounded(2), SlowSubscriber::Wait, "resync 1 2 3"),
        (
            Mailbox::bounded(2),
            SlowSubscriber::Miss,
            "resync 1 2 resync",
        ),
        (
            Mailbox::bounded(2),
            SlowSubscriber::Unsubscribe,
            "resync 1 2 end",
        ),
        (
            dropping(Overflow::Refuse),
            SlowSubscriber::Wait,
            "resync 1 2 resync",
        ),
        (
            dropping(Overflow::DropNewest),
            SlowSubscriber::Wait,
            "resync 1 2 resync",
        ),
        (
            dropping(Overflow::DropOldest),
            SlowSubscriber::Wait,
            "resync 2 3 resync",
        ),
    ] {
        let (news, _screen, log) = scene(mailbox, slow).await;
        for number in 1..=3 {
            news.publish(number).await;
        }
        assert_eq!(final_log(&log).await, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn gap_behind_a_queued_notice_gets_its_own() {
    let (news, _screen, log) = scene(Mailbox::bounded(3), SlowSubscriber::Miss).await;
    for number in 1..=4 {
        news.publish(number).await;
    }

    // The subscriber takes two messages. Without a second notice, 5 would be its last state.
    sleep(2 * SECOND).await;
    for number in 5..1000 {
        news.publish(number).await;
    }
    let log = final_log(&log).await;
    assert!(log.starts_with("resync 1 2 3 resync 5 "), "{log}");
    assert!(log.ends_with(" resync"), "{log}");
    assert_eq!(log.matches("resync").count(), 3);
}

#[tokio::test(start_paused = true)]
async fn cancelled_publish_causes_a_notice() {
    let (news, _screen, log) = scene(Mailbox::bounded(1), SlowSubscriber::Wait).await;
    news.publish(1).await;
    assert!(timeout(SECOND / 10, news.publish(2)).await.is_err());
    assert_eq!(final_log(&log).await, "resync 1 resync");
}

#[tokio::test(start_paused = true)]
async fn notice_waits_for_a_full_channel() {
    let news = System::new("test").topic::<u32>("news").unwrap();
    let (updates, _unread) = channel(1);
    let (notices, mut resyncs) = channel(1);
    let subscription = news.subscribe(updates.into(), SlowSubscriber::Miss);
    subscription.on_resync(notices.into());
    news.publish(1).await;
    news.publish(2).await;

    for is_expected in [true, true, false] {
        assert_eq!(timeout(SECOND, resyncs.recv()).await.is_ok(), is_expected);
    }
}

#[tokio::test(start_paused = true)]
async fn topic_lasts_as_long_as_a_handle_or_a_subscriber() {
    let (news, screen, _) = scene(Mailbox::bounded(1), SlowSubscriber::Wait).await;
    let system = screen.system().clone();
    let exists = || system.topic::<String>("news").is_err();
    drop(news);
    assert!(exists());
    screen.stop();
    screen.closed().await;
    assert!(!exists());

    // An actor that is gone does not keep the topic.
    let news = system.topic::<u32>("news").unwrap();
    news.subscribe(screen.recipient(), SlowSubscriber::Wait);
    let clone = news.clone();
    drop(news);
    assert!(exists());
    drop(clone);
    assert!(!exists());
}
