//! Full actors as entities: when they are passivated, and which messages move with their shard.

use std::sync::Arc;

use tokio::time::{Instant, sleep};
use treewarden_base::lease::Token;
use treewarden_entities::{Kind, ShardId, WholeActor};
use treewarden_runtime::{Actor, Context, DeadLetterReason, Failure, MessageContext, Receipt};

use crate::common::{Log, Msg, Puppets, SECOND, start};
use crate::shards::Others;

/// The actor version of `Puppet`.
struct Player(u32, Log);

impl Actor for Player {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        let Self(key, log) = self;
        match msg {
            Msg::Note(number) => log.add(format!("{key} notes {number}")),
            Msg::Wait(release) => {
                log.add(format!("{key} waits"));
                release.notified().await;
            }
            Msg::Stash(number) => cx.stash(Msg::Note(number))?,
            Msg::Unstash => cx.unstash(),
            Msg::SendAfter(delay, number) => drop(cx.send_after(delay, Msg::Note(number))),
            Msg::Count(reply) => reply.send(0),
            _ => return Err(Failure::msg("as told")),
        }
        Ok(())
    }
}

fn players(log: &Log) -> Kind<WholeActor<u32, Player>> {
    let log = log.clone();
    Kind::of_actors("players", move |key, _| {
        std::future::ready(Ok(Player(key, log.clone())))
    })
}

/// Starts sharded players, and opens the shard of the key 1 in this process.
async fn movable() -> (Puppets, Others) {
    let log = Log::default();
    let others = Others::default();
    let (entities, child) = players(&log).child_with(Arc::new(others.clone()));
    let players = start(log, entities, child).await;
    let shards = players.entities.shards();
    let opening = shards.open(ShardId::of(&1u32), Token(7));
    assert!(opening.await.is_ok());
    (players, others)
}

#[tokio::test(start_paused = true)]
async fn actor_that_waits_or_has_a_stash_is_not_passivated() {
    let log = Log::default();
    let (entities, child) = players(&log).idle_after(SECOND).child();
    let players = start(log, entities, child).await;
    let release = players.hold(1).await;
    players.entities.tell(&2, Msg::Stash(5)).await.unwrap();
    sleep(10 * SECOND).await;
    assert_eq!(players.figure("entities_awake"), 2.0);
    assert_eq!(players.figure("entities_waiting"), 0.0, "none is ending");
    release.notify_one();
    players.entities.tell(&2, Msg::Unstash).await.unwrap();
    sleep(10 * SECOND).await;
    assert_eq!(players.log.take(), ["1 waits", "2 notes 5"]);
    assert_eq!(players.figure("entities_awake"), 0.0);
}

#[tokio::test(start_paused = true)]
async fn actor_is_passivated_only_after_its_timer_has_fired() {
    let log = Log::default();
    let (entities, child) = players(&log).idle_after(SECOND).child();
    let players = start(log, entities, child).await;
    let later = Msg::SendAfter(15 * SECOND, 5);
    players.entities.tell(&1, later).await.unwrap();
    sleep(10 * SECOND).await;
    assert_eq!(players.figure("entities_awake"), 1.0);
    sleep(10 * SECOND).await;
    assert_eq!(players.log.take(), ["1 notes 5"]);
    assert_eq!(players.figure("entities_awake"), 0.0);
}

#[tokio::test(start_paused = true)]
async fn actor_is_not_evicted_before_it_has_handled_its_mailbox() {
    let histories = [
        vec![Msg::SendAfter(SECOND, 5)],
        vec![Msg::Fail, Msg::Note(5)],
    ];
    for messages in histories {
        let log = Log::default();
        let (entities, child) = players(&log).hosts(1).active_max(1).child();
        let players = start(log, entities, child).await;
        // The busy entity leaves only the new one for the eviction.
        let _never = players.hold(1).await;
        for message in messages {
            players.entities.tell(&2, message).await.unwrap();
        }
        sleep(10 * SECOND).await;
        assert_eq!(players.log.take(), ["1 waits", "2 notes 5"]);
        assert_eq!(players.figure("entities_awake"), 1.0);
    }
}

#[tokio::test(start_paused = true)]
async fn queued_messages_are_handed_off_even_if_the_handler_hangs() {
    let (players, others) = movable().await;
    let _never = players.hold(1).await;
    for number in 0..100 {
        players.note(1, number).await;
    }
    sleep(SECOND).await;
    let shards = players.entities.shards();
    let closing = shards.close(ShardId::of(&1u32), Instant::now() + SECOND);
    assert_eq!(closing.await.cut_off, 1);
    assert_eq!(others.notes(), (0..100).collect::<Vec<_>>());
}

#[tokio::test(start_paused = true)]
async fn sharded_actor_continues_and_reports_receipts_for_any_outcome() {
    let (players, _) = movable().await;
    let tell = async |name: &'static str, msg| {
        let log = players.log.clone();
        let receipt = Receipt::new(move |is_handled| log.add(format!("{name}: {is_handled}")));
        let context = MessageContext::new().with_receipt(receipt);
        players.entities.tell_with(&1, msg, context).await.unwrap();
    };
    tell("fails", Msg::Fail).await;
    tell("stashed", Msg::Stash(5)).await;
    players.note(1, 6).await;
    players.entities.tell(&1, Msg::Unstash).await.unwrap();
    players.count(1).await;
    let expected = ["fails: false", "1 notes 6", "1 notes 5", "stashed: true"];
    assert_eq!(players.log.take(), expected);
}

/// Starts players, and crashes the first one once more than its limit allows.
async fn crashed_too_often() -> Puppets {
    let log = Log::default();
    let (entities, child) = players(&log).child();
    let players = start(log, entities, child).await;
    for _ in 0..6 {
        players.entities.tell(&1, Msg::Fail).await.unwrap();
    }
    sleep(SECOND).await;
    players
}

#[tokio::test(start_paused = true)]
async fn actor_that_crashed_too_often_starts_again_after_the_period() {
    let players = crashed_too_often().await;
    sleep(60 * SECOND).await;
    players.note(1, 5).await;
    sleep(SECOND).await;
    assert_eq!(players.log.take(), ["1 notes 5"]);
}

#[tokio::test(start_paused = true)]
async fn message_for_an_actor_that_crashed_too_often_is_a_dead_letter() {
    let players = crashed_too_often().await;
    players.note(1, 5).await;
    sleep(SECOND).await;
    let dead_letters = players.system.dead_letters();
    assert_eq!(dead_letters.count(DeadLetterReason::Stopped), 1);
}

#[tokio::test(start_paused = true)]
async fn actor_that_crashed_too_often_with_a_backlog_is_passivated() {
    let log = Log::default();
    let (entities, child) = players(&log).idle_after(SECOND).child();
    let players = start(log, entities, child).await;
    for _ in 0..20 {
        players.entities.tell(&1, Msg::Fail).await.unwrap();
    }
    sleep(10 * SECOND).await;
    assert_eq!(players.figure("entities_awake"), 0.0);
}
