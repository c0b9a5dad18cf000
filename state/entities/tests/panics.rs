//! A panic in any value of a user affects only the entity to which the value belongs.

use std::borrow::Cow;
use std::fmt;
use std::future::pending;
use std::panic::panic_any;
use std::time::Duration;

use tokio::time::sleep;
use treewarden_entities::{EndReason, Entities, Entity, EntityContext, Key, Kind};
use treewarden_runtime::{AskError, Failure, Reply, System};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_testkit::LogCapture;

const SECOND: Duration = Duration::from_secs(1);
const IDLE: Duration = Duration::from_secs(600);

/// A value that panics when it is dropped.
#[derive(Debug)]
struct Bomb;

impl Drop for Bomb {
    fn drop(&mut self) {
        panic!("bomb");
    }
}

/// Selects the part of an entity, or of its key, that panics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    None,
    Factory,
    Memory,
    StateDrop,
    Stopped,
    KeyDrop,
    KeyComparison,
    KeyText,
}

#[derive(Debug)]
struct Name {
    fault: Fault,
    number: u8,
    /// The test owns the original, and the host only clones.
    is_clone: bool,
}

fn name(fault: Fault) -> Name {
    Name {
        fault,
        number: 0,
        is_clone: false,
    }
}

impl Clone for Name {
    fn clone(&self) -> Self {
        Self {
            is_clone: true,
            ..*self
        }
    }
}

impl PartialEq for Name {
    fn eq(&self, other: &Self) -> bool {
        assert!(self.fault != Fault::KeyComparison, "bomb");
        self.fault == other.fault && self.number == other.number
    }
}

impl Eq for Name {}

impl Drop for Name {
    fn drop(&mut self) {
        assert!(self.fault != Fault::KeyDrop || !self.is_clone, "bomb");
    }
}

impl Key for Name {
    fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
        read(&[self.fault as u8, self.number])
    }

    fn text(&self) -> Cow<'_, str> {
        assert!(self.fault != Fault::KeyText, "bomb");
        format!("{:?}-{}", self.fault, self.number).into()
    }
}

#[derive(Debug)]
enum Error {
    Plain,
    Unprintable,
    Undroppable(Bomb),
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        assert!(!matches!(self, Self::Unprintable), "bomb");
        f.write_str("as told")
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        assert!(!matches!(self, Self::Unprintable), "bomb");
        None
    }
}

enum Msg {
    /// Replies with the number of messages that this incarnation has handled before.
    Count(Reply<u32>),
    Unlabeled,
    Fail(Error),
    Carry(Bomb),
    Run(fn(&mut EntityContext<Fragile>)),
    Hang,
}

struct Fragile {
    fault: Fault,
    handled: u32,
}

impl Drop for Fragile {
    fn drop(&mut self) {
        assert!(self.fault != Fault::StateDrop, "bomb");
    }
}

impl Entity for Fragile {
    type Key = Name;
    type Msg = Msg;
    type Error = Error;

    async fn handle(&mut self, msg: Msg, cx: &mut EntityContext<Self>) -> Result<(), Error> {
        self.handled += 1;
        match msg {
            Msg::Count(reply) => reply.send(self.handled - 1),
            Msg::Fail(error) => return Err(error),
            Msg::Run(run) => run(cx),
            Msg::Hang => pending().await,
            Msg::Unlabeled | Msg::Carry(_) => {}
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &EndReason, _: &mut EntityContext<Self>) {
        assert!(self.fault != Fault::Stopped, "as told");
    }

    fn memory(&self) -> usize {
        assert!(self.fault != Fault::Memory, "bomb");
        1
    }

    fn label(msg: &Msg) -> &'static str {
        assert!(!matches!(msg, Msg::Unlabeled), "bomb");
        "message"
    }
}

/// One host, with a healthy entity whose state shows whether the host has restarted.
struct Host {
    entities: Entities<Name, Msg>,
    log: LogCapture,
    tree: Tree,
}

impl Host {
    async fn start() -> Self {
        let log = LogCapture::start(tracing::Level::WARN);
        let kind = Kind::new("fragile", |key: &Name| {
            if key.fault == Fault::Factory {
                panic_any(Bomb);
            }
            Fragile {
                fault: key.fault,
                handled: 0,
            }
        });
        let (entities, child) = kind.hosts(1).idle_after(IDLE).child();
        let tree = Supervisor::one_for_one("app").child(child);
        let tree = tree.start(&System::new("test")).await.unwrap();
        let host = Self {
            entities,
            log,
            tree,
        };
        // The timer keeps it active.
        let stay = Msg::Run(|cx| {
            cx.send_after(100 * IDLE, Msg::Hang);
        });
        host.tell(&Self::neighbor(), stay).await;
        host
    }

    fn neighbor() -> Name {
        let mut neighbor = name(Fault::None);
        neighbor.number = 1;
        neighbor
    }

    async fn tell(&self, key: &Name, msg: Msg) {
        assert!(self.entities.tell(key, msg).await.is_ok());
    }

    async fn count(&self, key: &Name) -> Result<u32, AskError> {
        self.entities.ask(key, Msg::Count).await
    }

    /// Checks that the neighbor has kept its state, and that one line of the log has all `parts`.
    async fn assert_contained(self, parts: &[&str]) {
        sleep(2 * IDLE).await;
        assert_eq!(self.count(&Self::neighbor()).await, Ok(1), "{:?}", self.log);
        self.tree.shutdown().await;
        assert_logged(&self.log, parts);
    }
}

fn assert_logged(log: &LogCapture, parts: &[&str]) {
    let has_parts = |line: &String| parts.iter().all(|part| line.contains(part));
    let lines: Vec<_> = log.lines().iter().map(ToString::to_string).collect();
    assert!(lines.iter().any(has_parts), "{parts:?} in {lines:#?}");
}

#[tokio::test(start_paused = true)]
async fn destructor_may_panic_after_the_handler_has_panicked() {
    let host = Host::start().await;
    let key = name(Fault::StateDrop);
    host.tell(&key, Msg::Run(|_| panic!("as told"))).await;
    assert_eq!(host.count(&key).await, Ok(0));
    assert_logged(&host.log, &["/app/fragile/StateDrop-0", "as told"]);
    host.assert_contained(&["/app/fragile/StateDrop-0", "bomb"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn payload_of_a_panic_may_panic_when_it_is_dropped() {
    let host = Host::start().await;
    host.tell(&name(Fault::None), Msg::Run(|_| panic_any(Bomb)))
        .await;
    host.tell(&name(Fault::Factory), Msg::Carry(Bomb)).await;
    host.assert_contained(&["/app/fragile/Factory-0", "while it started"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn panic_in_memory_leaves_the_entity_running() {
    let host = Host::start().await;
    let key = name(Fault::Memory);
    assert_eq!(host.count(&key).await, Ok(0));
    assert_eq!(host.count(&key).await, Ok(1));
    host.assert_contained(&["/app/fragile/Memory-0", "bomb"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn message_is_handled_although_its_label_panics() {
    let host = Host::start().await;
    let key = name(Fault::None);
    host.tell(&key, Msg::Unlabeled).await;
    assert_eq!(host.count(&key).await, Ok(1));
    host.assert_contained(&["/app/fragile/None-0", "bomb"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn error_may_panic_when_it_is_printed() {
    let host = Host::start().await;
    host.tell(&name(Fault::None), Msg::Fail(Error::Unprintable))
        .await;
    host.assert_contained(&["/app/fragile/None-0", "an entity failed", "bomb"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn error_may_panic_when_it_is_dropped() {
    let host = Host::start().await;
    for fault in [Fault::None, Fault::Stopped] {
        host.tell(&name(fault), Msg::Fail(Error::Undroppable(Bomb)))
            .await;
        assert_eq!(host.count(&name(fault)).await, Ok(0));
    }
    assert_logged(&host.log, &["/app/fragile/None-0", "failed in a handler"]);
    assert_logged(&host.log, &["/app/fragile/Stopped-0", "while it stopped"]);
    // A `Failure` can outlive its entity, so it contains the panic itself.
    host.assert_contained(&["the error of a failure", "bomb"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn panic_in_the_function_of_a_timer_fails_its_entity() {
    let host = Host::start().await;
    let key = name(Fault::None);
    let set_timer = Msg::Run(|cx| {
        cx.send_every(SECOND, || panic!("bomb"));
    });
    host.tell(&key, set_timer).await;
    sleep(10 * SECOND).await;
    assert_eq!(host.count(&key).await, Ok(0));
    host.assert_contained(&["/app/fragile/None-0", "an entity failed", "bomb"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn messages_of_timers_and_stash_may_panic_when_they_are_dropped() {
    fn hoard(cx: &mut EntityContext<Fragile>) {
        for _ in 0..2 {
            cx.send_after(IDLE, Msg::Carry(Bomb));
            assert!(cx.stash(Msg::Carry(Bomb)).is_ok());
        }
    }
    let host = Host::start().await;
    let key = name(Fault::None);
    host.tell(&key, Msg::Run(hoard)).await;
    host.tell(&key, Msg::Run(EntityContext::stop)).await;
    let hoard_and_stop = Msg::Run(|cx| {
        hoard(cx);
        cx.stop();
    });
    host.tell(&key, hoard_and_stop).await;
    let hoard_and_panic = Msg::Run(|cx| {
        hoard(cx);
        panic!("as told");
    });
    host.tell(&key, hoard_and_panic).await;
    assert_eq!(host.count(&key).await, Ok(0));
    host.assert_contained(&["/app/fragile/None-0", "bomb"])
        .await;
}

#[tokio::test(start_paused = true)]
async fn key_may_panic_when_it_is_dropped() {
    let host = Host::start().await;
    let key = name(Fault::KeyDrop);
    let set_timer = Msg::Run(|cx| {
        cx.send_after(SECOND, Msg::Fail(Error::Plain));
        cx.send_every(2 * SECOND, || Msg::Hang);
    });
    host.tell(&key, set_timer).await;
    sleep(10 * SECOND).await;
    host.tell(&key, Msg::Run(|_| {})).await;
    assert_logged(&host.log, &["/app/fragile/KeyDrop-0", "as told"]);
    host.assert_contained(&["key", "bomb"]).await;
}

#[tokio::test(start_paused = true)]
async fn key_may_panic_when_it_is_compared() {
    let host = Host::start().await;
    let key = name(Fault::KeyComparison);
    assert_eq!(host.count(&key).await, Ok(0));
    assert_eq!(host.count(&key).await, Ok(1));
    host.assert_contained(&["key", "bomb"]).await;
}

#[tokio::test(start_paused = true)]
async fn key_may_panic_when_it_is_printed() {
    let host = Host::start().await;
    host.tell(&name(Fault::KeyText), Msg::Fail(Error::Plain))
        .await;
    host.assert_contained(&["/app/fragile/#", "as told"]).await;
}

#[tokio::test(start_paused = true)]
async fn killed_host_drops_each_entity_separately() -> Result<(), Failure> {
    let host = Host::start().await;
    for number in 0..4 {
        let mut key = name(Fault::StateDrop);
        key.number = number;
        assert_eq!(host.count(&key).await?, 0);
        if number >= 2 {
            host.tell(&key, Msg::Hang).await;
            host.tell(&key, Msg::Carry(Bomb)).await;
        }
    }
    sleep(SECOND).await;
    host.tree.kill();
    sleep(SECOND).await;
    for number in 0..4 {
        let path = format!("/app/fragile/StateDrop-{number}");
        assert_logged(&host.log, &[&path, "bomb"]);
    }
    Ok(())
}
