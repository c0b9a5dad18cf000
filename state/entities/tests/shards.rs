//! Opening and closing shards: the internal API on which sharding is built.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_entities::internal::{
    Envelope, OpenShardError, RemoteShards, Shards, Telling, Undelivered,
};
use treewarden_entities::{EndReason, Entities, Entity, EntityContext, Kind, ShardChange, ShardId};
use treewarden_runtime::{AskError, Failure, Reply, System, TellError};
use treewarden_supervisor::{Supervisor, Tree};

use crate::common::{Log, Msg, Puppets, SECOND, kind, metric, start};
use crate::sleep::Slow;

/// Collects the messages for shards that are not open in this process.
pub(crate) struct Others<M = Msg>(Arc<Mutex<Vec<Envelope<u32, M>>>>);

impl<M: Send + 'static> RemoteShards<u32, M> for Others<M> {
    fn tell(&self, letter: Envelope<u32, M>) -> Telling<'_, M> {
        let told = self.try_tell(letter);
        Box::pin(async move { told })
    }

    fn try_tell(&self, letter: Envelope<u32, M>) -> Result<(), TellError<M>> {
        self.0.lock().unwrap().push(letter);
        Ok(())
    }

    fn hand_over(&self, shard: ShardId, letters: Vec<Envelope<u32, M>>) {
        for letter in &letters {
            assert_eq!(ShardId::of(&letter.key), shard);
        }
        self.0.lock().unwrap().extend(letters);
    }

    fn opened(&self, shard: ShardId) -> Vec<Envelope<u32, M>> {
        let mut kept = self.0.lock().unwrap();
        let is_for_it = |letter: &mut Envelope<u32, M>| ShardId::of(&letter.key) == shard;
        kept.extract_if(.., is_for_it).collect()
    }
}

impl<M> Default for Others<M> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<M> Clone for Others<M> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<M> Others<M> {
    pub(crate) fn take(&self) -> Vec<Envelope<u32, M>> {
        std::mem::take(&mut self.0.lock().unwrap())
    }
}

impl Others {
    pub(crate) fn notes(&self) -> Vec<u32> {
        let letters = self.take();
        let note = |letter: Envelope<u32, Msg>| match letter.message {
            Msg::Note(number) => Some(number),
            _ => None,
        };
        letters.into_iter().filter_map(note).collect()
    }
}

async fn shared() -> (
    Puppets,
    Others,
    Shards<u32, Msg>,
    Arc<Mutex<Vec<ShardChange>>>,
) {
    let log = Log::default();
    let others = Others::default();
    let changes = Arc::new(Mutex::new(Vec::new()));
    let seen = changes.clone();
    let watched = kind(&log, 0).watch_shards(move |change| seen.lock().unwrap().push(change));
    let (entities, child) = watched.child_with(Arc::new(others.clone()));
    let puppets = start(log, entities, child).await;
    let shards = puppets.entities.shards();
    (puppets, others, shards, changes)
}

const TOKEN: Token = Token(7);

#[tokio::test(start_paused = true)]
async fn messages_go_to_remote_shards_until_their_shard_opens() {
    let (puppets, others, shards, changes) = shared().await;
    let shard = ShardId::of(&1u32);
    puppets.note(1, 5).await;
    assert_eq!(others.notes(), [5]);
    let opened = shards.open(shard, TOKEN).await;
    assert!(opened.is_ok());
    let token = puppets.entities.ask(&1, Msg::Token).await;
    assert_eq!((token, shards.here()), (Ok(7), vec![(shard, TOKEN)]));
    assert_eq!(shards.loads(), [(shard, 1)]);
    assert!(others.take().is_empty());
    let opened = ShardChange::Opened {
        shard,
        token: TOKEN,
    };
    assert_eq!(*changes.lock().unwrap(), [opened]);
}

#[tokio::test(start_paused = true)]
async fn shard_does_not_open_with_a_lower_token() {
    let (puppets, others, shards, _) = shared().await;
    let shard = ShardId::of(&1u32);
    shards.open(shard, TOKEN).await.unwrap();
    let close = shards.close(shard, Instant::now() + SECOND).await;
    assert_eq!((close.entities, close.cut_off), (0, 0));
    puppets.note(1, 1).await;
    let opened = shards.open(shard, Token(6)).await;
    let stale = OpenShardError::Stale {
        token: Token(6),
        seen: TOKEN,
    };
    assert_eq!(opened, Err(stale));
    assert_eq!(others.notes(), [1], "what was kept for it stays");
    assert!(!shards.is_open(shard));
}

#[tokio::test(start_paused = true)]
async fn buffered_messages_are_handled_first_when_a_shard_opens() {
    let (puppets, _, shards, _) = shared().await;
    for number in 0..600 {
        puppets.note(1, number).await;
    }
    shards.open(ShardId::of(&1u32), TOKEN).await.unwrap();
    puppets.note(1, 600).await;
    assert_eq!(puppets.count(1).await, 601);
    let expected = (0..=600).map(|number| format!("1 notes {number}"));
    assert!(
        puppets.log.lines()[1..]
            .iter()
            .eq(&expected.collect::<Vec<_>>())
    );
}

#[tokio::test(start_paused = true)]
async fn buffered_messages_survive_a_cancelled_open() {
    let (puppets, _, shards, _) = shared().await;
    for number in 0..3 {
        puppets.note(1, number).await;
    }
    let opening = shards.open(ShardId::of(&1u32), TOKEN);
    assert!(opening.now_or_never().is_none());
    tokio::time::sleep(SECOND).await;
    assert_eq!(puppets.count(1).await, 3);
}

#[tokio::test(start_paused = true)]
async fn closing_shard_hands_off_its_queues_and_waits_for_handlers() {
    let (puppets, others, shards, changes) = shared().await;
    let shard = ShardId::of(&1u32);
    shards.open(shard, TOKEN).await.unwrap();
    let release = puppets.hold(1).await;
    for number in 0..3 {
        puppets.note(1, number).await;
    }
    let closing = {
        let shards = shards.clone();
        tokio::spawn(async move { shards.close(shard, Instant::now() + 10 * SECOND).await })
    };
    tokio::time::sleep(SECOND).await;
    puppets.note(1, 3).await;
    assert_eq!(others.notes(), [0, 1, 2, 3]);
    assert!(!closing.is_finished());
    let again = shards.open(shard, TOKEN).await;
    assert_eq!(again, Err(OpenShardError::StillClosing));
    release.notify_one();
    let closed = closing.await.unwrap();
    assert_eq!(
        (closed.entities, closed.handed_over, closed.cut_off),
        (1, 3, 0)
    );
    let lines = puppets.log.take();
    assert_eq!(lines[2..], ["1 goes on", "1 ends: moved"]);
    let closed = ShardChange::Closed { shard };
    assert_eq!(changes.lock().unwrap().last(), Some(&closed));
    let letter = Envelope::new(1, Msg::Note(9), None);
    let delivered = shards.deliver(letter).await;
    assert!(matches!(delivered, Err(Undelivered::NotHere(_))));
}

/// If the message went through the host, the same sender's next message could overtake it.
#[tokio::test(start_paused = true)]
async fn waiting_sender_keeps_its_message_when_the_shard_closes() {
    let log = Log::default();
    let others = Others::default();
    let (entities, child) = kind(&log, 0).queue(2).child_with(Arc::new(others.clone()));
    let puppets = start(log, entities, child).await;
    let shards = puppets.entities.shards();
    let shard = ShardId::of(&1u32);
    shards.open(shard, TOKEN).await.unwrap();
    let _release = puppets.hold(1).await;
    for number in 0..2 {
        puppets.note(1, number).await;
    }
    tokio::time::sleep(SECOND).await;
    let delivering = shards.deliver(Envelope::new(1, Msg::Note(2), None));
    let closing = async {
        tokio::time::sleep(SECOND).await;
        shards.close(shard, Instant::now() + SECOND).await
    };
    let (delivered, closed) = tokio::join!(delivering, closing);
    assert!(matches!(delivered, Err(Undelivered::NotHere(_))));
    assert_eq!((closed.handed_over, others.notes()), (2, vec![0, 1]));
}

#[tokio::test(start_paused = true)]
async fn handler_is_cancelled_at_the_deadline_and_its_ask_fails() {
    let (puppets, _, shards, _) = shared().await;
    let shard = ShardId::of(&1u32);
    shards.open(shard, TOKEN).await.unwrap();
    let other = 4_000;
    let entities = puppets.entities.clone();
    // That key's shard is not open, so the ask gets no reply.
    let ask = puppets
        .entities
        .ask(&1, |reply| Msg::AskOther(entities, other, reply));
    let close = async {
        tokio::task::yield_now().await;
        shards.close(shard, Instant::now() + SECOND).await
    };
    let (answer, closed) = tokio::join!(ask, close);
    assert_eq!(answer, Err(AskError::CrashedWhileHandling));
    assert_eq!((closed.entities, closed.cut_off), (1, 1));
    assert_eq!(puppets.figure("entities_awake"), 0.0);
    shards.open(shard, TOKEN).await.unwrap();
    assert_eq!(puppets.count(1).await, 0, "it is free again");
}

#[tokio::test(start_paused = true)]
async fn an_earlier_failure_does_not_keep_a_shard_open_until_the_deadline() {
    let (puppets, _others, shards, _) = shared().await;
    let shard = ShardId::of(&1u32);
    let finish = Arc::new(tokio::sync::Notify::new());
    shards.open(shard, TOKEN).await.unwrap();
    for message in [Msg::Fail, Msg::Wait(finish.clone())] {
        assert!(puppets.entities.tell(&1, message).await.is_ok());
    }
    tokio::time::sleep(SECOND).await;
    let deadline = Instant::now() + 10 * SECOND;
    tokio::join!(shards.close(shard, deadline), async {
        tokio::time::sleep(SECOND).await;
        finish.notify_one();
    });
    assert!(Instant::now() < deadline);
}

#[tokio::test(start_paused = true)]
async fn cut_off_entity_leaves_no_counts_and_no_backpressure() {
    let log = Log::default();
    let others = Arc::new(Others::default());
    let (entities, child) = kind(&log, 0).queue(1).child_with(others);
    let puppets = start(log, entities, child).await;
    let shards = puppets.entities.shards();
    let shard = ShardId::of(&1u32);
    shards.open(shard, TOKEN).await.unwrap();
    // The timer fills the entity's queue while the shard is closing.
    let timer = Msg::SendAfter(SECOND, 0);
    puppets.entities.tell(&1, timer).await.unwrap();
    let _release = puppets.hold(1).await;
    let closed = shards.close(shard, Instant::now() + 2 * SECOND).await;
    assert_eq!(closed.cut_off, 1);

    let counts = ["entities_waiting", "entities_queued_messages"].map(|name| puppets.figure(name));
    shards.open(shard, TOKEN).await.unwrap();
    let is_accepted = puppets.entities.try_tell(&1, Msg::Note(1)).is_ok();
    assert_eq!((counts, is_accepted), ([0.0, 0.0], true));
}

/// Starts entities that take 10 seconds to stop on one host, and opens the shards of keys 1 to 4.
async fn slow_to_stop(
    limit: impl FnOnce(Kind<Slow>) -> Kind<Slow>,
) -> (Entities<u32, Reply<u32>>, System, Tree) {
    let kind = limit(Kind::new("slow", |_: &u32| Slow(0)).hosts(1));
    let (entities, child) = kind.child_with(Arc::new(Others::default()));
    let system = System::new("test");
    let tree = Supervisor::one_for_one("app").child(child);
    let tree = tree.start(&system).await.unwrap();
    let shards = entities.shards();
    for key in 1..=4u32 {
        shards.open(ShardId::of(&key), TOKEN).await.unwrap();
    }
    (entities, system, tree)
}

#[tokio::test(start_paused = true)]
async fn memory_limit_is_enforced_after_an_eviction_is_cut_off() {
    let (entities, system, _tree) = slow_to_stop(|kind| kind.memory_max(1000)).await;
    // The second activation evicts the first entity.
    for key in [1, 2] {
        entities.ask(&key, |reply| reply).await.unwrap();
    }
    let shards = entities.shards();
    let closing = shards.close(ShardId::of(&1u32), Instant::now() + SECOND);
    assert_eq!(closing.await.cut_off, 1);

    entities.ask(&3, |reply| reply).await.unwrap();
    tokio::time::sleep(20 * SECOND).await;
    assert_eq!(metric(&system, "entities_memory_bytes"), 1000.0);
}

#[tokio::test(start_paused = true)]
async fn other_stop_during_an_eviction_causes_no_extra_eviction() {
    let (entities, system, _tree) = slow_to_stop(|kind| kind.active_max(2)).await;
    entities.ask(&1, |reply| reply).await.unwrap();
    let shards = entities.shards();
    let closing = shards.close(ShardId::of(&1u32), Instant::now() + 20 * SECOND);
    // Entity 1 stops at second 10, in the middle of an eviction that starts at second 5.
    tokio::join!(closing, async {
        tokio::time::sleep(5 * SECOND).await;
        for key in [2, 3] {
            entities.ask(&key, |reply| reply).await.unwrap();
        }
    });

    entities.ask(&4, |reply| reply).await.unwrap();
    tokio::time::sleep(20 * SECOND).await;
    assert_eq!(metric(&system, "entities_awake"), 2.0);
}

/// An entity whose handler returns its message after a second. It takes 10 seconds to stop, unless
/// it has failed.
struct Delayed;

impl Entity for Delayed {
    type Key = u32;
    type Msg = Result<(), Failure>;
    type Error = Failure;

    async fn handle(&mut self, result: Self::Msg, _: &mut EntityContext<Self>) -> Self::Msg {
        tokio::time::sleep(SECOND).await;
        result
    }

    async fn stopped(&mut self, reason: &EndReason, _: &mut EntityContext<Self>) {
        if !matches!(reason, EndReason::Failed(_)) {
            tokio::time::sleep(10 * SECOND).await;
        }
    }

    fn memory(&self) -> usize {
        1000
    }
}

/// Closes the shard of an entity whose handler returns `result` while the host is crowded for 10
/// seconds. Returns the gauges of active entities, their memory, and entities that are down.
async fn close_on_crowded_host(result: Result<(), Failure>, timeout: Duration) -> [f64; 3] {
    let kind = Kind::new("delayed", |_: &u32| Delayed).hosts(1);
    let kind = kind.waiting_max(1).failures_max(0, 60 * SECOND);
    let (entities, child) = kind.child_with(Arc::new(Others::default()));
    let system = System::new("test");
    let tree = Supervisor::one_for_one("app").child(child);
    let _tree = tree.start(&system).await.unwrap();
    let shards = entities.shards();
    for key in [1u32, 2] {
        shards.open(ShardId::of(&key), TOKEN).await.unwrap();
    }
    entities.tell(&1, Ok(())).await.unwrap();
    tokio::time::sleep(2 * SECOND).await;
    entities.tell(&2, result).await.unwrap();

    // The handler has to start before its shard closes.
    tokio::time::sleep(Duration::from_millis(1)).await;

    // The stop of entity 1 crowds the host.
    tokio::join!(
        shards.close(ShardId::of(&1u32), Instant::now() + 20 * SECOND),
        shards.close(ShardId::of(&2u32), Instant::now() + timeout),
    );
    ["entities_awake", "entities_memory_bytes", "entities_down"].map(|name| metric(&system, name))
}

/// The handler returns after a second, and its hook then takes 10 seconds.
#[tokio::test(start_paused = true)]
async fn crowded_host_does_not_defer_the_stop_in_a_closing_shard() {
    let begun = Instant::now();
    assert_eq!(close_on_crowded_host(Ok(()), 15 * SECOND).await, [0.0; 3]);
    assert_eq!(begun.elapsed().as_secs(), 2 + 11);
}

#[tokio::test(start_paused = true)]
async fn entity_cut_off_on_a_crowded_host_leaves_no_counts() {
    assert_eq!(close_on_crowded_host(Ok(()), 5 * SECOND).await, [0.0; 3]);
}

#[tokio::test(start_paused = true)]
async fn entity_that_is_down_on_a_crowded_host_leaves_no_counts() {
    let failed = Err(Failure::msg("as told"));
    assert_eq!(close_on_crowded_host(failed, 15 * SECOND).await, [0.0; 3]);
}

/// Takes each message one second after it was told, just after its sender has polled for it.
struct Late(Others);

impl RemoteShards<u32, Msg> for Late {
    fn tell(&self, letter: Envelope<u32, Msg>) -> Telling<'_, Msg> {
        Box::pin(async move {
            tokio::time::sleep(SECOND).await;
            let told = self.0.try_tell(letter);
            tokio::task::yield_now().await;
            told
        })
    }

    fn try_tell(&self, letter: Envelope<u32, Msg>) -> Result<(), TellError<Msg>> {
        Err(TellError::Full(letter.message))
    }

    fn hand_over(&self, shard: ShardId, letters: Vec<Envelope<u32, Msg>>) {
        self.0.hand_over(shard, letters);
    }

    fn opened(&self, shard: ShardId) -> Vec<Envelope<u32, Msg>> {
        self.0.opened(shard)
    }
}

#[tokio::test(start_paused = true)]
async fn ask_that_is_sent_at_its_deadline_is_not_safe_to_retry() {
    let log = Log::default();
    let others = Others::default();
    let (entities, child) = kind(&log, 0).child_with(Arc::new(Late(others.clone())));
    let puppets = start(log, entities, child).await;

    let sent = puppets.entities.ask(&1, Msg::Token).timeout(SECOND).await;
    assert_eq!((sent, others.take().len()), (Err(AskError::Timeout), 1));

    let unsent = puppets
        .entities
        .ask(&1, Msg::Token)
        .timeout(SECOND / 2)
        .await;
    assert_eq!((unsent, others.take().len()), (Err(AskError::Expired), 0));
}
