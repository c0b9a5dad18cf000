//! Passivation and eviction of entities.

use tokio::time::sleep;
use treewarden_entities::{EndReason, Entity, EntityContext, Kind};
use treewarden_runtime::{Failure, Reply};
use treewarden_supervisor::Supervisor;

use crate::common::{Msg, SECOND, puppets};

#[tokio::test(start_paused = true)]
async fn idle_entity_is_passivated_and_the_next_message_activates_it() {
    let puppets = puppets(|kind| kind.idle_after(8 * SECOND)).await;
    puppets.note(1, 0).await;
    for _ in 0..10 {
        puppets.note(2, 0).await;
        sleep(3 * SECOND).await;
    }
    let ends = |lines: Vec<String>| lines.into_iter().filter(|line| line.contains("ends"));
    let ended: Vec<_> = ends(puppets.log.take()).collect();
    assert_eq!(ended, ["1 ends: idle"]);
    assert_eq!((puppets.count(1).await, puppets.count(2).await), (0, 10));
    sleep(20 * SECOND).await;
    assert_eq!(puppets.figure("entities_awake"), 0.0);
}

#[tokio::test(start_paused = true)]
async fn entity_without_stored_state_is_not_passivated_by_default() {
    let puppets = puppets(|kind| kind).await;
    puppets.note(1, 0).await;
    sleep(24 * 3600 * SECOND).await;
    assert_eq!(puppets.count(1).await, 1);
}

#[tokio::test(start_paused = true)]
async fn entity_that_waits_or_has_a_timer_is_not_passivated() {
    let puppets = puppets(|kind| kind.idle_after(SECOND).active_max(1).hosts(1)).await;
    let release = puppets.hold(1).await;
    let timer = Msg::SendAfter(100 * SECOND, 5);
    puppets.entities.tell(&2, timer).await.unwrap();
    sleep(50 * SECOND).await;
    assert_eq!(puppets.figure("entities_awake"), 2.0);
    release.notify_one();
    sleep(60 * SECOND).await;
    assert_eq!(puppets.figure("entities_awake"), 0.0);
    let lines = puppets.log.take();
    assert!(lines.contains(&"2 notes 5".to_owned()), "{lines:?}");
}

/// An entity that takes a while to store its state when it stops.
pub(crate) struct Slow(pub(crate) u32);

impl Entity for Slow {
    type Key = u32;
    type Msg = Reply<u32>;
    type Error = Failure;

    async fn handle(
        &mut self,
        reply: Reply<u32>,
        _: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        self.0 += 1;
        reply.send(self.0);
        Ok(())
    }

    async fn stopped(&mut self, _: &EndReason, _: &mut EntityContext<Self>) {
        sleep(10 * SECOND).await;
    }

    fn memory(&self) -> usize {
        1000
    }
}

#[tokio::test(start_paused = true)]
async fn message_during_passivation_goes_to_the_next_incarnation() {
    let (entities, child) = Kind::new("slow", |_: &u32| Slow(0))
        .idle_after(4 * SECOND)
        .child();
    let system = treewarden_runtime::System::new("test");
    let tree = Supervisor::one_for_one("app").child(child);
    let _tree = tree.start(&system).await.unwrap();
    assert_eq!(entities.ask(&1, |reply| reply).await, Ok(1));
    assert_eq!(entities.ask(&1, |reply| reply).await, Ok(2));
    // The entity is now in the middle of storing its state.
    sleep(6 * SECOND).await;
    let answers = [0; 3].map(|_| entities.ask(&1, |reply| reply));
    let mut counts = Vec::new();
    for answer in answers {
        counts.push(answer.await.unwrap());
    }
    assert_eq!(counts, [1, 2, 3]);
}

#[tokio::test(start_paused = true)]
async fn active_limit_is_enforced_and_hot_entities_stay() {
    let puppets = puppets(|kind| kind.hosts(1).active_max(20)).await;
    for _ in 0..3 {
        for key in 0..10 {
            puppets.note(key, 0).await;
        }
    }
    for key in 100..1000 {
        puppets.note(key, 0).await;
        assert!(puppets.figure("entities_awake") <= 21.0);
    }
    for key in 0..10 {
        assert_eq!(puppets.count(key).await, 3, "{key} was not needed less");
    }
    assert!(puppets.figure("entities_ended_total") >= 880.0);
}

#[tokio::test(start_paused = true)]
async fn memory_limit_is_enforced() {
    // Each entity reports 1000 bytes.
    let puppets = puppets(|kind| kind.hosts(1).memory_max(30_000)).await;
    for key in 0..500 {
        puppets.note(key, 0).await;
    }
    puppets.count(499).await;
    assert_eq!(puppets.figure("entities_memory_bytes"), 30_000.0);
    assert_eq!(puppets.figure("entities_awake"), 30.0);
}

#[tokio::test(start_paused = true)]
async fn entities_used_once_are_evicted_oldest_first() {
    let puppets = puppets(|kind| kind.hosts(1).active_max(10)).await;
    for key in (0..10).chain([8, 6, 4, 2, 0]).chain(100..105) {
        puppets.count(key).await;
    }
    sleep(SECOND).await;
    let mut ended = puppets.log.take();
    ended.retain(|line| line.contains("ends"));
    assert_eq!(
        ended,
        [1, 3, 5, 7, 9].map(|key| format!("{key} ends: displaced"))
    );
}
