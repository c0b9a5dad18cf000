//! The forms that people write first: each compiles, and means what it appears to mean.

use std::cell::Cell;
use std::future::ready;
use std::num::ParseIntError;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::{sleep, timeout};
use treewarden::cluster::ActorHandle;
use treewarden::cluster::groups::{Change, DirectoryUpdate, DirectoryWatch};
use treewarden::prelude::*;
use treewarden::runtime::{SlowSubscriber, Topic};
use treewarden::supervisor::{AdminError, PartitionSupervisor};

const SECOND: Duration = Duration::from_secs(1);

type Log = UnboundedSender<String>;

/// Returns the lines that arrive before the actors fall idle, sorted.
async fn lines(log: &mut UnboundedReceiver<String>) -> Vec<String> {
    sleep(SECOND).await;
    let mut lines = Vec::from_iter(std::iter::from_fn(|| log.try_recv().ok()));
    lines.sort();
    lines
}

// A method as a recipient.

struct Screen {
    topic: Topic<String>,
    log: Log,
}

#[treewarden::actor(remote = "forms/screen")]
impl Screen {
    #[hook]
    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        let recipients = [
            cx.recipient(ScreenMsg::Show),
            cx.recipient(ScreenMsg::Print),
            cx.recipient(|_| ScreenMsg::Blink),
        ];
        for recipient in recipients {
            self.topic.subscribe(recipient, SlowSubscriber::Miss);
        }
        Ok(())
    }

    #[tell]
    fn show(&mut self, line: String) {
        self.log.send(format!("show {line}")).unwrap();
    }

    #[tell]
    fn print(&mut self, line: String) {
        self.log.send(format!("print {line}")).unwrap();
    }

    #[tell]
    fn blink(&mut self) {
        self.log.send("blink".to_owned()).unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn each_subscribed_method_runs_once_also_after_a_restart() -> Result<(), Failure> {
    let system = System::new("test");
    let news = system.topic::<String>("news")?;
    let (topic, (log, mut seen)) = (news.clone(), unbounded_channel());
    let child = Child::actor("screen", cloning(async move |_| Ok(Screen { topic, log })));
    let tree = Supervisor::one_for_one("app")
        .child(child)
        .start(&system)
        .await?;

    news.publish("a".to_owned()).await;
    assert_eq!(lines(&mut seen).await, ["blink", "print a", "show a"]);

    tree.actor::<ScreenMsg>("screen")?.kill();
    sleep(SECOND).await;
    news.publish("b".to_owned()).await;
    assert_eq!(lines(&mut seen).await, ["blink", "print b", "show b"]);

    tree.shutdown().await;
    sleep(SECOND).await;
    news.publish("c".to_owned()).await;
    assert_eq!(news.subscribers(), 0);
    Ok(())
}

struct Total(u64);

#[treewarden::actor]
impl Total {
    #[tell]
    fn add(&mut self, n: u64) {
        self.0 += n;
    }

    #[tell]
    fn set(&mut self, n: u64) {
        self.0 = n;
    }

    #[tell]
    fn parse(&mut self, text: String) -> anyhow::Result<()> {
        self.0 = number(&text)?;
        Ok(())
    }

    #[ask]
    fn get(&mut self) -> u64 {
        self.0
    }
}

#[tokio::test(start_paused = true)]
async fn recipients_are_equal_if_actor_and_method_are() -> Result<(), Failure> {
    let system = System::new("test");
    let [one, other] = [0, 0].map(|n| TotalClient::from(system.spawn(Total(n))));

    let add = one.recipient(TotalMsg::Add);
    assert_eq!(add, one.actor_ref().recipient_with(TotalMsg::Add));
    assert_ne!(add, one.recipient(TotalMsg::Set));
    assert_ne!(add, other.recipient(TotalMsg::Add));
    assert_eq!(
        one.actor_ref().recipient::<TotalMsg>(),
        one.actor_ref().recipient()
    );

    add.tell(2).await?;
    add.try_tell(3)?;
    assert_eq!(one.get().await?, 5);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn remote_client_is_a_recipient_only_for_a_local_actor() -> Result<(), Failure> {
    let system = System::new("test");
    let (topic, (log, mut seen)) = (system.topic("news")?, unbounded_channel());
    let screen = ScreenClient::from(system.spawn(Screen { topic, log }));
    let show = screen.recipient(ScreenMsg::Show).expect("it is local");
    show.tell("a".to_owned()).await?;
    assert_eq!(lines(&mut seen).await, ["show a"]);

    let routed = ScreenClient::from(Router::builder(Routing::LeastLoaded).build());
    assert!(routed.recipient(ScreenMsg::Show).is_none());
    Ok(())
}

struct Letter<T>(T);

#[treewarden::actor]
impl<T: Clone + Send + 'static> Letter<T> {
    #[ask]
    fn recipient(&mut self) -> T {
        self.0.clone()
    }
}

#[tokio::test(start_paused = true)]
async fn message_named_recipient_keeps_its_client_method() {
    let letter = LetterClient::from(System::new("test").spawn(Letter("ada")));
    assert_eq!(letter.recipient().await.unwrap(), "ada");
}

// Factories.

#[tokio::test(start_paused = true)]
async fn cloning_factories_get_their_handles_at_each_start() -> Result<(), Failure> {
    let [a, b, c, d] = [1, 2, 3, 4].map(Arc::new);
    let (log, mut seen) = unbounded_channel();
    let task_log = log.clone();

    let task = async move |cx: TaskContext| {
        cx.ready();
        task_log.send("task".to_owned())?;
        cx.cancelled().await;
        Ok::<(), Failure>(())
    };
    let future = async move || {
        log.send("future".to_owned()).unwrap();
        std::future::pending().await
    };
    let user = async move |_, block: TotalClient| Ok(Total(*c + block.get().await?));
    let worker = move |_| Child::actor("worker", cloning(async move |_| Ok(Total(*d))));
    let tree = Supervisor::one_for_all("app")
        .child(Child::actor(
            "block",
            cloning(move |_| async move { Ok(Total(*a)) }),
        ))
        .child(Child::actor(
            "closure",
            cloning(async move |_| Ok(Total(*b))),
        ))
        .child(Child::using("block").actor("user", cloning(user)))
        .child(Pool::new("pool", 2, cloning(worker)))
        .child(Child::task("task", cloning(task)))
        .child(Child::future("future", cloning(future)))
        .start(&System::new("test"))
        .await?;

    for _ in 0..2 {
        assert_eq!(lines(&mut seen).await, ["future", "task"]);
        for (path, expected) in [("block", 1), ("closure", 2), ("user", 4), ("pool/1", 4)] {
            let total = TotalClient::from(tree.actor(path)?);
            assert_eq!(total.get().await?, expected, "{path}");
            total.add(10).await?;
            assert_eq!(total.get().await?, expected + 10, "{path}");
        }
        tree.actor::<TotalMsg>("block")?.kill();
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn factory_without_cloning_keeps_its_state() -> Result<(), Failure> {
    let mut starts = 0;
    let child = Child::actor("total", move |_| {
        starts += 1;
        ready(Ok(Total(starts)))
    });
    let app = Supervisor::one_for_one("app").child(child);
    let total = TotalClient::from(app.start(&System::new("test")).await?.actor("total")?);

    total.actor_ref().kill();
    assert_eq!(total.get().await?, 2);
    Ok(())
}

// An actor that exists already.

/// Like the owner of a WebSocket, it is neither `Clone` nor `Sync`.
struct Connection {
    socket: Box<dyn FnMut(String) + Send>,
    hangs_up: Cell<bool>,
}

impl Connection {
    fn new(log: Log) -> Self {
        Self {
            socket: Box::new(move |line| log.send(line).unwrap()),
            hangs_up: Cell::new(false),
        }
    }
}

#[treewarden::actor]
impl Connection {
    #[hook]
    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        if self.hangs_up.get() {
            cx.stop();
        }
        Ok(())
    }

    #[tell]
    fn write(&mut self, line: String) {
        (self.socket)(line);
    }
}

#[tokio::test(start_paused = true)]
async fn started_instance_is_temporary() -> Result<(), Failure> {
    let sessions = Supervisor::dynamic("sessions")
        .start(&System::new("test"))
        .await?;
    let (log, mut seen) = unbounded_channel();

    // The future of an HTTP handler must be `Send`.
    let tree = sessions.clone();
    let handler =
        tokio::spawn(async move { tree.start_actor("session", Connection::new(log)).await });
    let session = ConnectionClient::from(handler.await??);
    session.write("hello".to_owned()).await?;
    assert_eq!(seen.recv().await.unwrap(), "hello");

    session.actor_ref().kill();
    assert_eq!(seen.recv().await, None);
    sleep(SECOND).await;
    assert!(session.actor_ref().is_gone());
    assert!(sessions.which_children().await?.is_empty());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn instance_that_exits_at_once_has_started() -> Result<(), Failure> {
    let sessions = Supervisor::dynamic("sessions")
        .start(&System::new("test"))
        .await?;
    let connection = Connection::new(unbounded_channel().0);
    connection.hangs_up.set(true);

    let session = sessions.start_actor("session", connection).await?;
    timeout(SECOND, session.closed()).await?;
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn refused_instance_is_dropped() -> Result<(), Failure> {
    let sessions = Supervisor::dynamic("sessions").children_max(1);
    let sessions = sessions.start(&System::new("test")).await?;
    let first = sessions.start_actor("total", Total(7)).await?;
    assert_eq!(first.ask(TotalMsg::Get).await?, 7);

    let (log, mut seen) = unbounded_channel();
    let refused = sessions.start_actor("session", Connection::new(log)).await;
    assert!(matches!(refused, Err(AdminError::MaxChildren)));
    assert_eq!(timeout(SECOND, seen.recv()).await?, None);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn second_start_of_an_instance_is_skipped() -> Result<(), Failure> {
    let sessions = Supervisor::dynamic("sessions")
        .start(&System::new("test"))
        .await?;
    let child = Child::instance("total", Total(7));

    sessions.start_child(child.clone()).await?;
    let again = sessions.start_child(child).await;
    assert!(matches!(again, Err(AdminError::Declined)));
    Ok(())
}

// anyhow.

fn number(text: &str) -> anyhow::Result<u64> {
    text.parse().context("reading the total")
}

#[tokio::test(start_paused = true)]
async fn error_of_anyhow_fails_a_handler_with_its_causes() -> anyhow::Result<()> {
    let total = TotalClient::from(System::new("test").spawn(Total(0)));
    total.parse("seven".to_owned()).await?;

    let reason = total.actor_ref().closed().await.to_string();
    assert!(
        reason.contains("reading the total: invalid digit"),
        "{reason}"
    );
    Ok(())
}

#[test]
fn error_of_anyhow_keeps_its_type_and_the_line_of_its_conversion() {
    let fails = || -> Result<u64, Failure> { Ok("x".parse().map_err(anyhow::Error::new)?) };
    let line = line!() - 1;

    let failure = fails().unwrap_err();
    assert!(failure.downcast_ref::<ParseIntError>().is_some());
    assert_eq!(
        (failure.location().file(), failure.location().line()),
        (file!(), line)
    );
}

#[test]
fn failure_stays_permanent_through_anyhow() {
    let error = anyhow::Error::from(Failure::permanent("unreadable"));
    assert_eq!(error.to_string(), "unreadable");
    assert!(Failure::from(error).is_permanent());
}

struct Parser;

impl Actor for Parser {
    type Msg = (String, Reply<u64>);
    type Error = anyhow::Error;

    async fn handle(
        &mut self,
        (text, reply): Self::Msg,
        _: &mut Context<Self>,
    ) -> anyhow::Result<()> {
        reply.send(number(&text)?);
        Ok(())
    }
}

#[tokio::test]
async fn main_that_returns_anyhow_accepts_our_errors() -> anyhow::Result<()> {
    let system = System::new("test");
    let node = Node::from_env(&system).await?;
    let child = Child::actor("parser", async |_| Ok(Parser));
    let tree = Supervisor::one_for_one("app")
        .child(child)
        .start(&system)
        .await?;

    let parser = tree.actor::<(String, Reply<u64>)>("parser")?;
    assert_eq!(parser.ask(|reply| ("7".to_owned(), reply)).await?, 7);
    node.shutdown().await;
    Ok(())
}

// Conversions.

#[tokio::test(start_paused = true)]
async fn pools_and_partitions_are_children() -> Result<(), Failure> {
    let worker = |number| Child::actor("worker", move |_| ready(Ok(Total(number as u64))));
    let pool = Pool::new("pool", 2, worker);
    let tree = Supervisor::one_for_one("app")
        .child(&pool)
        .child(PartitionSupervisor::new("parts", 3, worker))
        .start(&System::new("test"))
        .await?;

    assert_eq!(pool.find::<TotalMsg>(&tree)?.count(), 2);
    assert_eq!(tree.actor("parts/2")?.ask(TotalMsg::Get).await?, 2);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn using_gives_remote_clients_and_handles() -> Result<(), Failure> {
    let system = System::new("test");
    let (topic, (log, mut seen)) = (system.topic("news")?, unbounded_channel());
    let writer = async |(client, handle): (ScreenClient, ActorHandle<ScreenMsg>)| {
        client.show("a".to_owned()).await.unwrap();
        handle.tell(ScreenMsg::Blink).await.unwrap();
        std::future::pending().await
    };

    Supervisor::one_for_one("app")
        .child(Child::instance("screen", Screen { topic, log }))
        .child(Child::using(("screen", "screen")).future("writer", writer))
        .start(&system)
        .await?;
    assert_eq!(lines(&mut seen).await, ["blink", "show a"]);
    Ok(())
}

struct Tracker {
    watch: Option<DirectoryWatch>,
    updates: UnboundedSender<Option<DirectoryUpdate>>,
}

#[treewarden::actor]
impl Tracker {
    #[hook]
    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        cx.attach(self.watch.take().unwrap(), TrackerMsg::Update);
        Ok(())
    }

    #[tell]
    fn update(&mut self, update: Option<DirectoryUpdate>) {
        self.updates.send(update).unwrap();
    }
}

#[test]
fn attached_watch_yields_a_snapshot_the_changes_and_the_end() -> Result<(), Failure> {
    let cluster = treewarden::testkit::plain::TestCluster::start(1, async |node| Ok(node))?;
    cluster.on(0, async |node| {
        // The actor outlives the node, in a system of its own.
        let (updates, mut seen) = unbounded_channel();
        let watch = Some(node.groups().watch());
        System::new("other").spawn(Tracker { watch, updates });
        assert!(matches!(
            seen.recv().await,
            Some(Some(DirectoryUpdate::Snapshot(_)))
        ));

        let (topic, log) = (node.system().topic("news")?, unbounded_channel().0);
        node.groups()
            .join("screens", &node.system().spawn(Screen { topic, log }))?;
        let joined = seen.recv().await.flatten();
        assert!(matches!(
            joined,
            Some(DirectoryUpdate::Change(Change::Joined { .. }))
        ));

        node.shutdown().await;
        while seen.recv().await.unwrap().is_some() {}
        Ok(())
    })
}
