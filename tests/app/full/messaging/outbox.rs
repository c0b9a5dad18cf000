use crate::app::simulate_small;
use std::sync::atomic::{AtomicUsize, Ordering};

use treewarden::app::{Delivery, NotDelivered, SenderOptions};
use treewarden::resilience::backoff::BackoffConfig;

use super::*;

/// The outside system.
#[derive(Default)]
struct Remote {
    script: Script,
    /// The text and the idempotency key of each attempt.
    attempts: Mutex<Vec<(String, String)>>,
    in_flight: AtomicUsize,
    in_flight_max: AtomicUsize,
}

impl Remote {
    fn keys(&self, text: &str) -> Vec<String> {
        let attempts = self.attempts.lock().unwrap();
        let attempts = attempts.iter().filter(|attempt| attempt.0 == text);
        attempts.map(|attempt| attempt.1.clone()).collect()
    }

    async fn call(&self, delivery: Delivery<Text>) -> Result<(), NotDelivered> {
        let attempt = (delivery.message.0.clone(), delivery.key.to_string());
        self.attempts.lock().unwrap().push(attempt);
        if self
            .script
            .with(|script| script.failing.contains(&delivery.message.0))
        {
            return Err(NotDelivered::transient("the remote is down"));
        }
        let in_flight = self.in_flight.fetch_add(1, Ordering::Relaxed) + 1;
        self.in_flight_max.fetch_max(in_flight, Ordering::Relaxed);
        self.script.run(&delivery.message.0).await;
        self.in_flight.fetch_sub(1, Ordering::Relaxed);
        Ok(())
    }
}

fn build(remote: Arc<Remote>) -> impl Fn(&mut App) -> Result<Entities<Probe>, Failure> {
    move |app| {
        let backoff = BackoffConfig::default().first(Duration::from_millis(5));
        let options = SenderOptions::new().concurrency(3).attempts_max(3);
        let options = options.backoff(backoff.build()?);
        let script = remote.script.clone();
        let remote = remote.clone();
        app.outbox_with::<Text>("texts", options, async move |delivery| {
            remote.call(delivery).await?;
            Ok(())
        })?;
        let second = app.outbox::<Text>("other", async |delivery| {
            Err(NotDelivered::permanent(delivery.message.0))
        });
        assert!(second.unwrap_err().to_string().contains("already takes"));
        probes(app, &script)
    }
}

async fn start() -> (Cluster, Arc<Remote>) {
    let remote = Arc::<Remote>::default();
    let app = TestCluster::start(1, build(remote.clone())).await;
    (app.unwrap(), remote)
}

#[test]
fn delivery_is_repeated_after_a_crash_with_its_key_and_order() {
    simulate_small(async || {
        let (mut app, remote) = start().await;
        remote.script.with(|script| script.held.insert("2".into()));
        act(
            &app,
            "a",
            ["1", "2", "3"].map(|text| Step::DeliverInOrder(text.into())),
        )
        .await;
        until("the second is in flight", || remote.keys("2").len() == 1).await;
        crash(&mut app).await;
        remote.script.with(|script| script.held.clear());
        until("the third", || remote.script.runs("3") == 1).await;
        assert_eq!(
            remote.script.with(|script| script.runs.clone()),
            ["1", "2", "2", "3"]
        );
        let keys = remote.keys("2");
        assert!(keys[0] == keys[1] && keys[0] != remote.keys("1")[0]);
    });
}

#[test]
fn ordered_delivery_has_no_default_limit_on_its_attempts() {
    simulate_small(async || {
        let remote = Arc::<Remote>::default();
        let for_app = remote.clone();
        let build = move |app: &mut App| {
            let delay = Duration::from_millis(5);
            let backoff = BackoffConfig::default().first(delay).cap(delay).build()?;
            let options = SenderOptions::new().backoff(backoff);
            let remote = for_app.clone();
            app.outbox_with::<Text>("texts", options, async move |delivery| {
                remote.call(delivery).await
            })?;
            probes(app, &for_app.script)
        };
        let app: Cluster = TestCluster::start(1, build).await.unwrap();
        remote
            .script
            .with(|script| script.failing.insert("1".into()));
        let steps = ["1", "2"].map(|text| Step::DeliverInOrder(text.into()));
        act(&app, "a", steps).await;

        until("many attempts", || remote.keys("1").len() > 150).await;
        remote.script.with(|script| script.failing.clear());
        until("the second", || remote.script.runs("2") == 1).await;
        assert_eq!(remote.script.with(|script| script.runs.clone()), ["1", "2"]);
    });
}

#[test]
fn concurrency_is_limited_across_ranges() {
    simulate_small(async || {
        let (app, remote) = start().await;
        remote.script.with(|script| script.held.insert("x".into()));
        for entity in 0..20 {
            act(&app, &entity.to_string(), [Step::Deliver("x".into())]).await;
        }
        until("the limit", || remote.script.runs("x") >= 3).await;
        remote.script.with(|script| script.held.clear());
        until("all deliveries", || remote.script.runs("x") == 20).await;
        assert_eq!(remote.in_flight_max.load(Ordering::Relaxed), 3);
    });
}

#[test]
fn dead_letters_survive_a_restart_until_retried_or_discarded() {
    simulate_small(async || {
        const DEAD: &str = "app_queue_dead_letters";
        let (mut app, remote) = start().await;
        remote
            .script
            .with(|script| script.failing.extend(["x".into(), "y".into()]));
        act(&app, "a", ["x", "y"].map(|text| Step::Deliver(text.into()))).await;
        until_metric(&app, DEAD, "outbox/texts", 2).await;
        until_metric(&app, "app_queue_pending", "outbox/texts", 0).await;
        crash(&mut app).await;
        until_metric(&app, DEAD, "outbox/texts", 2).await;
        assert_eq!(app.system(0).health().read()[0].reason, "dead letters: 2");
        let list = operate(&app, "outbox/texts", "list", "").await.unwrap();
        let key = remote.keys("y").remove(0);
        assert!(
            list.contains(&format!("{key} dead letter, attempts: 3")),
            "{list}"
        );

        assert!(list.contains(r#"content: "y""#), "{list}");

        remote.script.with(|script| script.failing.clear());
        operate(&app, "outbox/texts", "discard", &key)
            .await
            .unwrap();
        let retried = operate(&app, "outbox/texts", "retry", "").await.unwrap();
        assert_eq!(retried, "retried: 1");
        until("the delivery", || remote.script.runs("x") == 1).await;
        assert_eq!((remote.keys("x").len(), remote.keys("y").len()), (4, 3));
        assert_eq!(app.system(0).health().read(), []);
    });
}

#[test]
fn messages_of_a_removed_outbox_are_kept_and_reported() {
    simulate_small(async || {
        let (mut app, remote) = start().await;
        remote.script.with(|script| script.held.insert("x".into()));
        act(&app, "a", [Step::Deliver("x".into())]).await;
        until("the attempt", || remote.script.runs("x") == 1).await;
        app.kill(0);
        let without = |app: &mut App| probes(app, &Script::default());
        app.restart_with(0, without).await.unwrap();
        until_metric(&app, "app_queue_stuck", "outbox/texts", 1).await;

        app.kill(0);
        app.restart_with(0, build(remote.clone())).await.unwrap();
        until("the next attempt", || remote.script.runs("x") == 2).await;
    });
}

#[test]
fn release_without_an_outbox_uses_none_of_its_attempts() {
    simulate_small(async || {
        let (mut app, remote) = start().await;
        remote.script.with(|script| script.held.insert("x".into()));
        act(&app, "a", [Step::Deliver("x".into())]).await;
        until("the attempt", || remote.script.runs("x") == 1).await;
        app.kill(0);
        let without = |app: &mut App| probes(app, &Script::default());
        app.restart_with(0, without).await.unwrap();
        tokio::time::sleep(Duration::from_secs(60)).await;

        app.stop(0).await;
        remote
            .script
            .with(|script| script.failing.insert("x".into()));
        app.restart_with(0, build(remote.clone())).await.unwrap();
        tokio::time::sleep(Duration::from_secs(60)).await;
        until_metric(&app, "app_queue_dead_letters", "outbox/texts", 1).await;
        // The kill has interrupted the first attempt, which therefore does not count.
        assert_eq!(remote.keys("x").len(), 1 + 3);
    });
}
