//! The actor of which most populations consist.

use std::time::Duration;

use tokio::time::sleep;
use treewarden_resilience::Dice;
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Mailbox, Reply, SpawnOptions, System};
use treewarden_supervisor::Child;

pub(crate) const MILLI: Duration = Duration::from_millis(1);
pub(crate) const SECOND: Duration = Duration::from_secs(1);
pub(crate) const HOUR: Duration = Duration::from_secs(3600);

pub(crate) struct Member;

pub(crate) type Script = Box<dyn FnOnce(&mut Context<Member>) + Send>;
pub(crate) type Job = std::pin::Pin<Box<dyn Future<Output = ()> + Send>>;

pub(crate) enum Msg {
    Nothing,
    Fail,
    /// Replies after this time.
    Answer(Duration, Reply<()>),
    Run(Script),
    Await(Job),
}

impl Msg {
    pub(crate) fn sleep(time: Duration) -> Self {
        Msg::Await(Box::pin(async move { sleep(time).await }))
    }
}

impl From<()> for Msg {
    fn from((): ()) -> Self {
        Msg::Nothing
    }
}

/// A broadcast clones its message, which is always `Nothing`.
impl Clone for Msg {
    fn clone(&self) -> Self {
        assert!(matches!(self, Msg::Nothing));
        Msg::Nothing
    }
}

impl Actor for Member {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::Nothing => {}
            Msg::Fail => return Err(Failure::msg("it was told to fail")),
            Msg::Answer(after, reply) => {
                sleep(after).await;
                reply.send(());
            }
            Msg::Run(script) => script(cx),
            Msg::Await(job) => job.await,
        }
        Ok(())
    }
}

pub(crate) fn child(number: usize) -> Child {
    Child::actor(number.to_string(), |_| async { Ok(Member) })
}

pub(crate) fn spawn(system: &System, size: usize) -> Vec<ActorRef<Msg>> {
    (0..size).map(|_| system.spawn(Member)).collect()
}

pub(crate) fn spawn_with(system: &System, mailbox: Mailbox) -> ActorRef<Msg> {
    let options = SpawnOptions::new().mailbox(mailbox);
    system.spawn_with(options, Member).unwrap()
}

/// Returns members that hold one message.
pub(crate) fn spawn_small(system: &System, size: usize) -> Vec<ActorRef<Msg>> {
    let small = |_| spawn_with(system, Mailbox::bounded(1));
    (0..size).map(small).collect()
}

/// Fills the mailboxes of small members. After `time`, they get capacity one by one, the last first.
pub(crate) async fn fill(members: &[ActorRef<Msg>], time: Duration) {
    for (number, member) in members.iter().rev().enumerate() {
        tell(member, Msg::sleep(time + MILLI * number as u32));
    }
    settle().await;
    tell_all(members, || Msg::Nothing);
}

pub(crate) fn tell(member: &ActorRef<Msg>, message: Msg) {
    assert!(member.try_tell(message).is_ok());
}

pub(crate) fn tell_all(members: &[ActorRef<Msg>], message: impl Fn() -> Msg) {
    members.iter().for_each(|member| tell(member, message()));
}

pub(crate) fn run(
    member: &ActorRef<Msg>,
    script: impl FnOnce(&mut Context<Member>) + Send + 'static,
) {
    tell(member, Msg::Run(Box::new(script)));
}

/// Returns the items in a random order, which is the same in each run.
pub(crate) fn shuffled<T>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let dice = Dice::seeded(1);
    let mut items = Vec::from_iter(items);
    items.sort_by_cached_key(|_| dice.roll());
    items
}

/// Waits until all tasks are idle.
pub(crate) async fn settle() {
    sleep(MILLI).await;
}

/// Spawns a task for each number, and returns how many of them returned `true`.
pub(crate) async fn count_concurrently<F>(size: usize, task: impl Fn(usize) -> F) -> usize
where
    F: Future<Output = bool> + Send + 'static,
{
    let tasks: Vec<_> = (0..size).map(task).map(tokio::spawn).collect();
    let mut count = 0;
    for task in tasks {
        count += usize::from(task.await.unwrap());
    }
    count
}
