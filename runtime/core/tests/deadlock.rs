//! Deadlocks between actors that wait for capacity in each other's mailboxes.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::time::{Instant, timeout};
use tracing::Level;
use treewarden_runtime::{
    Actor, ActorRef, AskError, Context, Failure, Mailbox, Reply, SpawnOptions, System, TellError,
};
use treewarden_testkit::{LogCapture, Logged};

enum Msg {
    /// Sends this many messages to the given actor.
    Flood(ActorRef<Msg>, usize),
    Ask(ActorRef<Msg>),
    Count(Reply<()>),
    Sleep(Duration),
    Note,
}

/// A log of the tells and asks that were rejected.
#[derive(Clone, Default)]
struct Returned(Arc<Mutex<VecDeque<String>>>);

struct Talker {
    returned: Returned,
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
            Msg::Ask(whom) => match whom.ask(Msg::Count).await {
                Err(AskError::Refused) => note("ask"),
                answered => answered?,
            },
            Msg::Count(reply) => reply.send(()),
            Msg::Sleep(time) => tokio::time::sleep(time).await,
            Msg::Note => {}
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
        let options = SpawnOptions::new().name(name).mailbox(Mailbox::bounded(2));
        let returned = self.returned.clone();
        let talker = self.system.spawn_with(options, Talker { returned });
        talker.expect("the name is free")
    }

    fn returned(&self) -> Vec<String> {
        self.returned.0.lock().unwrap().drain(..).collect()
    }
}

async fn all_go_on(talkers: &[ActorRef<Msg>]) {
    for talker in talkers {
        let answered = timeout(Duration::from_secs(20), talker.ask(Msg::Count)).await;
        answered.expect("it goes on").expect("it answers");
    }
}

#[tokio::test(start_paused = true)]
async fn cycle_of_waiting_tells_is_broken_by_rejecting_one() {
    let log = LogCapture::start(Level::WARN);
    for count in [2, 3, 50] {
        let scene = Scene::new();
        let names = (0..count).map(|number| format!("talker-{number}"));
        let talkers: Vec<_> = names.map(|name| scene.talker(&name)).collect();
        for (at, talker) in talkers.iter().enumerate() {
            let next = talkers[(at + 1) % count].clone();
            talker.tell(Msg::Flood(next, 4)).await.unwrap();
        }
        all_go_on(&talkers).await;
        let returned = scene.returned();
        assert!(
            !returned.is_empty() && returned.len() < 2 * count,
            "{returned:?}"
        );
        let lines: Vec<_> = log.take().iter().map(Logged::to_string).collect();
        assert_eq!(lines.len(), 1, "{lines:#?}");
        assert!(lines[0].contains("deadlock") && lines[0].contains("try_tell"));
        for talker in &talkers {
            assert!(lines[0].contains(&format!("{} -> ", talker.path())));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn ask_that_completes_a_wait_cycle_is_refused() {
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
    all_go_on(&[a, b]).await;
    assert_eq!(scene.returned(), ["/a ask"]);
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
