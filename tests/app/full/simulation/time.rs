//! Virtual time.

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use treewarden::app::{Context, Entities, Stored};
use treewarden::runtime::AskError;
use treewarden::testkit::{NodeFault, TestCluster, simulate};

const DAY: Duration = Duration::from_secs(24 * 3600);
const MINUTE: Duration = Duration::from_secs(60);

/// The times at which an alarm has rung.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "alarm", version = 1)]
struct Alarm(Vec<SystemTime>);

#[treewarden::entity(name = "alarms", key = u32)]
impl Alarm {
    pub fn set(&self, period: Duration, cx: &mut Context<Self>) -> SystemTime {
        cx.periodic_timer("ring", period, cx.myself().ring());
        cx.now()
    }

    pub fn ring(&mut self, cx: &mut Context<Self>) {
        self.0.push(cx.now());
    }

    /// Returns the seconds from `start` to each ring.
    pub fn rings(&self, start: SystemTime) -> Vec<u64> {
        let since = |time: &SystemTime| time.duration_since(start).unwrap().as_secs();
        self.0.iter().map(since).collect()
    }
}

async fn start(nodes: usize) -> TestCluster<Entities<Alarm>> {
    TestCluster::start(nodes, |app| Ok(app.entities()?))
        .await
        .unwrap()
}

async fn assert_timer_fires_after_30_days(nodes: usize) {
    let app = start(nodes).await;
    let alarm = app.node(0).of(1);
    let set_at = alarm.set(30 * DAY).await.unwrap();
    app.advance(30 * DAY + Duration::from_secs(1)).await;
    assert_eq!(alarm.rings(set_at).await, Ok(vec![30 * DAY.as_secs()]));
}

#[test]
fn timer_fires_after_30_days_in_a_single_process() {
    simulate(async || assert_timer_fires_after_30_days(1).await);
}

#[test]
fn timer_fires_after_30_days_in_a_cluster() {
    crate::app::simulate_small(async || assert_timer_fires_after_30_days(3).await);
}

#[test]
fn advance_skips_no_tick_of_a_periodic_timer() {
    simulate(async || {
        let app = start(1).await;
        let alarm = app.node(0).of(1);
        let set_at = alarm.set(60 * MINUTE).await.unwrap();
        app.advance(3 * DAY + MINUTE).await;
        let hours = (1..=72).map(|hour| hour * 3600).collect();
        assert_eq!(alarm.rings(set_at).await, Ok(hours));
    });
}

#[test]
fn advance_expires_keys_and_passivates_entities() {
    simulate(async || {
        let app = start(1).await;
        let set = async || {
            app.node(0)
                .of(1)
                .set(99 * DAY)
                .idempotency_key("k")
                .await
                .unwrap()
        };
        let active = || {
            let mut families = app.system(0).metrics().read().into_iter();
            let family = families
                .find(|family| family.name == "entities_awake")
                .unwrap();
            family
                .samples
                .iter()
                .map(|sample| sample.value)
                .sum::<f64>()
        };
        let first = set().await;
        app.advance(DAY / 2).await;
        assert_eq!((set().await, active()), (first, 1.0));
        app.advance(30 * DAY).await;
        assert_eq!(active(), 0.0);
        assert!(set().await > first + 30 * DAY);
    });
}

#[test]
fn advance_expires_the_keys_of_a_cluster_after_their_retention() {
    crate::app::simulate_small(async || {
        let app = start(3).await;
        let set = |key| {
            app.node(0)
                .of(key)
                .set(99 * DAY)
                .idempotency_key("k")
                .into_future()
        };
        let set_all = async || {
            futures_util::future::try_join_all((0..16).map(set))
                .await
                .unwrap()
        };
        let first = set_all().await;
        app.advance(DAY * 3 / 4).await;
        assert_eq!(set_all().await, first);
        app.advance(DAY / 2).await;
        let mut remembered = set_all().await;
        remembered.retain(|at| first.contains(at));
        assert!(remembered.is_empty(), "{remembered:?}");
    });
}

#[test]
fn handler_sees_a_clock_jump_until_it_is_repaired() {
    simulate(async || {
        let mut app = start(1).await;
        let alarm = app.node(0).of(1);
        let before = alarm.set(DAY).await.unwrap();
        app.inject(0, NodeFault::ClockJump(-120));
        assert!(alarm.set(DAY).await.unwrap() < before - MINUTE);
        app.repair(0).await.unwrap();
        assert!(alarm.set(DAY).await.unwrap() > before);
    });
}

#[test]
fn paused_node_fires_its_timer_late_and_a_killed_one_disconnects() {
    simulate(async || {
        let mut app = start(1).await;
        let alarm = app.node(0).of(1);
        let set_at = alarm.set(MINUTE).await.unwrap();
        app.inject(0, NodeFault::Pause);
        let call = tokio::time::timeout(Duration::from_secs(90), alarm.rings(set_at));
        call.await.unwrap_err();
        app.repair(0).await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(alarm.rings(set_at).await, Ok(vec![90]));
        app.kill(0);
        assert_eq!(
            alarm.rings(set_at).await,
            Err(AskError::Disconnected.into())
        );
    });
}

#[test]
fn timer_that_was_set_under_a_wrong_clock_waits_at_most_its_delay() {
    simulate(async || {
        let mut app = start(1).await;
        app.inject(0, NodeFault::ClockJump(365 * 24 * 3600));
        app.node(0).of(1).set(MINUTE).await.unwrap();
        app.kill(0);
        app.repair(0).await.unwrap();
        let restarted_at = app.node(0).of(2).set(DAY).await.unwrap();
        app.advance(MINUTE * 3 / 2).await;
        let rings = app.node(0).of(1).rings(restarted_at).await.unwrap();
        assert!(matches!(rings[..], [59 | 60]), "{rings:?}");
    });
}
