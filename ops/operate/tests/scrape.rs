//! A Prometheus scrape has a bounded number of series, all of them exist from the start, and its
//! counters never decrease.

use std::time::Duration;

use treewarden_operate::Operate;
use treewarden_runtime::{Criticality, Mailbox, Shedding, System};
use treewarden_supervisor::{Child, Restart, Supervisor};
use treewarden_test_support::until_async;

use crate::common::{Order, Worker, get, samples, scrape, serve, shop, tell, worker};

#[tokio::test]
async fn every_series_starts_at_zero() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    let (_server, probes, _) = serve(&operate);
    let before = scrape(probes).await;
    for (name, value) in [
        ("treewarden_children{group=\"/app\",state=\"running\"}", 3.0),
        ("treewarden_handled_total{group=\"/app\"}", 0.0),
        ("treewarden_restarts_total{group=\"/app/carts\"}", 0.0),
        (
            "treewarden_exits_total{group=\"/app/carts\",reason=\"panicked\"}",
            0.0,
        ),
        ("treewarden_escalations_total{group=\"/app\"}", 0.0),
        (
            "treewarden_dead_letters_total{reason=\"expired\",class=\"critical\"}",
            0.0,
        ),
        ("treewarden_ready", 1.0),
    ] {
        assert_eq!(before.get(name), Some(&value), "{name}");
    }
    tell(&tree, "carts/a", Order::Panic).await;
    tell(&tree, "carts/b", Order::Fail("no".into())).await;
    tell(&tree, "mail", Order::Work).await;
    until_async("both have started again", async || {
        operate.reading().await.sum().totals.restarts == 2
    })
    .await;
    let after = scrape(probes).await;
    assert!(before.keys().eq(after.keys()), "no series comes or goes");
    for (name, value) in [
        ("treewarden_handled_total{group=\"/app\"}", 1.0),
        ("treewarden_handled_total{group=\"/app/carts\"}", 2.0),
        ("treewarden_restarts_total{group=\"/app/carts\"}", 2.0),
        (
            "treewarden_exits_total{group=\"/app/carts\",reason=\"panicked\"}",
            1.0,
        ),
        (
            "treewarden_exits_total{group=\"/app/carts\",reason=\"failed\"}",
            1.0,
        ),
    ] {
        assert_eq!(after.get(name), Some(&value), "{name}");
    }
}

#[tokio::test]
async fn counters_never_decrease_when_actors_or_trees_are_removed() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    let single = system.spawn(Worker);
    single.tell(Order::Work).await.expect("it runs");
    let sessions = tree.supervisor("sessions").expect("it is there");
    let session = || {
        let narrow = worker("cart").mailbox(Mailbox::bounded(1).shed(Shedding::adaptive()));
        let session = Supervisor::one_for_one("session").child(narrow);
        Child::from(session.intensity(10, Duration::from_secs(1))).restart(Restart::Temporary)
    };
    let mut all = Vec::new();
    for _ in 0..3 {
        let session = sessions.start_child(session()).await.expect("it starts");
        let cart = format!("{}/cart", session.path());
        tell(&tree, &cart, Order::Fail("no".into())).await;
        all.push(session);
    }
    tell(&tree, "carts/a", Order::Fail("no".into())).await;
    until_async("all have started again", async || {
        operate.reading().await.sum().totals.restarts == 4
    })
    .await;
    let counters = |text: &str| -> Vec<(String, f64)> {
        let samples = samples(text).into_iter();
        samples
            .filter(|(name, _)| name.contains("_total{group="))
            .collect()
    };
    let read = async || {
        // Readings are cached for a second.
        tokio::time::sleep(Duration::from_millis(1010)).await;
        let families = operate.reading().await;
        let text = treewarden_operate::metrics::text(&families);
        counters(&text)
    };
    let before = read().await;
    let value = |samples: &[(String, f64)], name: &str| {
        let sample = samples.iter().find(|(known, _)| known == name);
        sample.map(|(_, value)| *value)
    };
    let carts = "treewarden_handled_total{group=\"/app/sessions/*\"}";
    assert_eq!(value(&before, carts), Some(3.0));
    for session in &all {
        sessions
            .terminate_child(session)
            .await
            .expect("it is there");
    }
    single.stop();
    single.closed().await;
    let no_less = |after: &[(String, f64)]| {
        for (name, was) in &before {
            let is = value(after, name);
            assert!(
                is.is_some_and(|is| is >= *was),
                "{name} was {was}, and is {is:?}"
            );
        }
    };
    let after = read().await;
    no_less(&after);
    assert_eq!(value(&after, carts), Some(3.0));
    assert_eq!(
        value(&after, "treewarden_handled_total{group=\"/\"}"),
        Some(1.0)
    );
    tree.shutdown().await;
    let after = read().await;
    no_less(&after);
    // The counter does not just keep its last value: a new tree with the same name adds to it.
    let tree = shop(&system).await;
    tell(&tree, "carts/a", Order::Work).await;
    until_async("it is counted", async || {
        let name = "treewarden_handled_total{group=\"/app/carts\"}";
        value(&read().await, name) == Some(2.0)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn scrape_has_at_most_1000_series_for_any_number_of_actors() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let forever = || async { std::future::pending::<()>().await };
    let mut trees = Vec::new();
    for tree in 0..100 {
        // 10 000 names of supervisors and children.
        let groups = (0..10).map(|group| {
            let children = (0..100)
                .map(|child| Child::future(format!("child-{tree}-{group}-{child}"), forever));
            Supervisor::one_for_one(format!("group-{group}")).children(children)
        });
        let tree = groups.fold(
            Supervisor::one_for_one(format!("tree-{tree}")),
            Supervisor::child,
        );
        trees.push(tree.start(&system).await.expect("it starts"));
    }
    let (_server, probes, _) = serve(&operate);
    let few = get(probes, "/metrics").await.body;
    let count = |text: &str| text.lines().filter(|line| !line.starts_with('#')).count();
    assert!(count(&few) <= 1000, "{}", count(&few));
    assert!(few.len() < 100_000, "{} bytes", few.len());
    let children: f64 = samples(&few)
        .iter()
        .filter(|(name, _)| name.starts_with("treewarden_children{"))
        .map(|(_, value)| value)
        .sum();
    assert_eq!(children, 100.0 + 1000.0 + 100_000.0);
}

#[tokio::test]
async fn dropped_messages_are_counted_by_class() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let narrow = worker("narrow").mailbox(Mailbox::bounded(1).shed(Shedding::adaptive()));
    let app = Supervisor::one_for_one("app").child(narrow);
    let tree = app.start(&system).await.expect("it starts");
    tell(&tree, "narrow", Order::Block(Duration::from_millis(200))).await;
    let narrow = tree.actor::<Order>("narrow").expect("it is there");
    let refused = (0..9)
        .filter(|_| narrow.try_tell(Order::Work).is_err())
        .count();
    assert!(refused > 0);
    let reading = operate.reading().await;
    let group = reading.groups.iter().find(|group| &*group.name == "/app");
    let shed = group.expect("it is there").totals.shed;
    assert_eq!(shed.total(), refused as u64);
    let letters = reading.dead_letters.iter();
    assert_eq!(
        letters
            .filter(|(_, class, _)| *class == Criticality::Critical)
            .count(),
        12
    );
}

#[tokio::test]
async fn reading_that_is_no_longer_polled_delays_no_other() {
    let operate = treewarden_operate::Operate::attach(&treewarden_runtime::System::new("shop"));
    let mut suspended = std::pin::pin!(operate.reading());
    assert!(futures_util::poll!(&mut suspended).is_pending());
    treewarden_test_support::soon(operate.reading()).await;
}
