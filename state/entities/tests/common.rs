//! A scripted entity that logs its lifecycle and its messages.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use treewarden_entities::{EndReason, Entities, Entity, EntityContext, Kind};
use treewarden_runtime::{AskError, Failure, Reply, System};
use treewarden_supervisor::{Child, Supervisor, Tree};

pub(crate) const SECOND: Duration = Duration::from_secs(1);

/// The log of the entities, in order.
#[derive(Clone, Default)]
pub(crate) struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    pub(crate) fn add(&self, line: String) {
        self.0.lock().unwrap().push(line);
    }

    pub(crate) fn lines(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }

    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.0.lock().unwrap())
    }
}

pub(crate) struct Puppet {
    key: u32,
    log: Log,
    handled: u32,
    /// The number of upcoming starts that fail.
    failing_starts: Arc<Mutex<u32>>,
}

pub(crate) enum Msg {
    Note(u32),
    /// Replies with the number of messages that this incarnation has handled before.
    Count(Reply<u32>),
    /// Blocks its thread for a while, and then logs the number.
    Compute(u32),
    /// Waits in the handler.
    Wait(Arc<Notify>),
    /// Asks another entity for its count, and replies with the result.
    AskOther(Entities<u32, Msg>, u32, Reply<Result<u32, AskError>>),
    /// Sends another entity this many notes, and replies with how many were accepted.
    TellOther(Entities<u32, Msg>, u32, u32, Reply<u32>),
    Fail,
    Panic(Option<Reply<()>>),
    Stop,
    SendAfter(Duration, u32),
    SendEvery(Duration, u32),
    CancelTimers,
    Stash(u32),
    Unstash,
    Token(Reply<u64>),
}

impl From<u32> for Msg {
    fn from(number: u32) -> Self {
        Msg::Note(number)
    }
}

impl Entity for Puppet {
    type Key = u32;
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        let fails = {
            let mut failing = self.failing_starts.lock().unwrap();
            let fails = *failing > 0;
            *failing = failing.saturating_sub(1);
            fails
        };
        self.log.add(format!("{} starts", self.key));
        if fails {
            Err(Failure::msg("not yet"))
        } else {
            Ok(())
        }
    }

    async fn handle(&mut self, msg: Msg, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        assert_eq!(*cx.key(), self.key);
        let before = self.handled;
        self.handled += 1;
        match msg {
            Msg::Note(number) => self.log.add(format!("{} notes {number}", self.key)),
            Msg::Compute(number) => {
                std::thread::sleep(Duration::from_micros(300));
                self.log.add(format!("{} notes {number}", self.key));
            }
            Msg::Count(reply) => reply.send(before),
            Msg::Wait(release) => {
                self.log.add(format!("{} waits", self.key));
                release.notified().await;
                self.log.add(format!("{} goes on", self.key));
            }
            Msg::AskOther(entities, other, reply) => {
                reply.send(entities.ask(&other, Msg::Count).await);
            }
            Msg::TellOther(entities, other, count, reply) => {
                let mut taken = 0;
                for number in 0..count {
                    // Lets the host move the messages to the entity's queue.
                    tokio::task::yield_now().await;
                    taken += u32::from(entities.tell(&other, Msg::Note(number)).await.is_ok());
                }
                reply.send(taken);
            }
            Msg::Fail => return Err(Failure::msg("as told")),
            Msg::Panic(_reply) => panic!("as told"),
            Msg::Stop => cx.stop(),
            Msg::SendAfter(delay, number) => {
                cx.send_after(delay, Msg::Note(number));
            }
            Msg::SendEvery(period, number) => {
                cx.send_every(period, move || Msg::Note(number));
            }
            Msg::CancelTimers => {
                let timer = cx.send_after(SECOND, Msg::Note(0));
                cx.cancel_timer(timer);
            }
            Msg::Stash(number) => match self.handled {
                0..=3 => cx.stash(Msg::Stash(number))?,
                _ => self.log.add(format!("{} unstashed {number}", self.key)),
            },
            Msg::Unstash => cx.unstash(),
            Msg::Token(reply) => reply.send(cx.token().0),
        }
        Ok(())
    }

    async fn stopped(&mut self, reason: &EndReason, _: &mut EntityContext<Self>) {
        self.log
            .add(format!("{} ends: {}", self.key, reason.kind()));
    }

    fn memory(&self) -> usize {
        1000
    }

    fn label(msg: &Msg) -> &'static str {
        match msg {
            Msg::Fail => "Fail",
            Msg::Panic(_) => "Panic",
            _ => "other",
        }
    }
}

/// The running puppets, with their log, system and tree.
pub(crate) struct Puppets {
    pub(crate) entities: Entities<u32, Msg>,
    pub(crate) log: Log,
    pub(crate) system: System,
    pub(crate) tree: Tree,
}

pub(crate) fn kind(log: &Log, failing_starts: u32) -> Kind<Puppet> {
    let log = log.clone();
    let failing_starts = Arc::new(Mutex::new(failing_starts));
    Kind::new("puppets", move |key| Puppet {
        key: *key,
        log: log.clone(),
        handled: 0,
        failing_starts: failing_starts.clone(),
    })
}

/// Starts the puppets with the test's settings.
pub(crate) async fn puppets(settings: impl FnOnce(Kind<Puppet>) -> Kind<Puppet>) -> Puppets {
    let log = Log::default();
    let (entities, child) = settings(kind(&log, 0)).child();
    start(log, entities, child).await
}

pub(crate) async fn start(log: Log, entities: Entities<u32, Msg>, child: Child) -> Puppets {
    let system = System::new("test");
    let tree = Supervisor::one_for_one("app").child(child);
    let tree = tree.start(&system).await.expect("they start");
    Puppets {
        entities,
        log,
        system,
        tree,
    }
}

impl Puppets {
    /// Makes an entity wait in its handler until the returned `Notify` is notified.
    pub(crate) async fn hold(&self, key: u32) -> Arc<Notify> {
        let release = Arc::new(Notify::new());
        self.entities
            .tell(&key, Msg::Wait(release.clone()))
            .await
            .expect("it is taken");
        let waits = format!("{key} waits");
        while !self.log.lines().contains(&waits) {
            tokio::task::yield_now().await;
        }
        release
    }

    pub(crate) async fn note(&self, key: u32, number: u32) {
        let told = self.entities.tell(&key, Msg::Note(number)).await;
        told.expect("it is taken");
    }

    pub(crate) async fn count(&self, key: u32) -> u32 {
        let count = self.entities.ask(&key, Msg::Count).timeout(100 * SECOND);
        count.await.expect("it answers")
    }

    /// Returns the sum of the samples of a metric.
    pub(crate) fn figure(&self, name: &str) -> f64 {
        metric(&self.system, name)
    }
}

/// Returns the sum of the samples of a metric.
pub(crate) fn metric(system: &System, name: &str) -> f64 {
    let families = system.metrics().read();
    let family = families.iter().find(|family| family.name == name);
    let family = family.unwrap_or_else(|| panic!("there is no {name}"));
    family.samples.iter().map(|sample| sample.value).sum()
}
