//! Whole actors as entities: when they sleep, and what moves with them.

use tokio::time::sleep;
use treewarden_entities::{Kind, WholeActor};
use treewarden_runtime::{Actor, Context, Failure};

use crate::common::{Log, Msg, SECOND, start};

/// A puppet that is an actor.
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

#[tokio::test(start_paused = true)]
async fn an_actor_that_waits_or_has_something_stashed_does_not_go_to_sleep() {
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
