//! Several messages to one receiver are in flight at a time.

use std::ops::Range;

use tokio::time::{Instant, sleep};
use treewarden::testkit::NodeFault;

use super::*;
use crate::app::simulate_small;

const PENDING: &str = "app_queue_pending";
const SYNC: Duration = Duration::from_millis(20);
/// Every delivery that can run has done so after this time.
const SETTLED: Duration = Duration::from_secs(5);

fn stream(to: &str, numbers: Range<usize>) -> Vec<Step> {
    numbers
        .map(|n| send(to, [run(&n.to_string()), note(n)]))
        .collect()
}

fn texts(count: usize) -> Vec<String> {
    (0..count).map(|n| n.to_string()).collect()
}

/// Starts nodes with slow disks. Also returns a key on another node than `a`, if there is one.
async fn start_slow(nodes: usize) -> (Cluster, Script, String) {
    let script = Script::default();
    let provided = script.clone();
    let starting = TestCluster::start(nodes, move |app| {
        app.provide(provided.clone());
        Ok(app.entities()?)
    });
    let mut app = starting.await.unwrap();
    let is_remote = |key: &String| app.owner(key) != app.owner("a");
    let to = texts(100).into_iter().find(is_remote).unwrap_or("b".into());
    (0..nodes).for_each(|node| app.inject(node, NodeFault::DiskSlow(SYNC)));
    (app, script, to)
}

#[test]
fn messages_to_one_receiver_share_their_commits() {
    simulate_small(async || {
        for nodes in [1, 3] {
            let (app, script, to) = start_slow(nodes).await;
            act(&app, "a", stream(&to, 0..1000)).await;
            until("the first rounds", || script.runs("100") > 0).await;
            let started = Instant::now();
            until("the last message", || script.runs("999") > 0).await;
            let syncs = started.elapsed().div_duration_f64(SYNC);
            println!("{nodes} nodes: 900 messages in the time of {syncs:.0} syncs");
            assert!(syncs < 90.0);
            assert_eq!(notes(&app, &to).await, texts(1000));
        }
    });
}

#[test]
fn failing_message_holds_back_those_that_were_sent_ahead() {
    simulate_small(async || {
        let (app, script, to) = start_slow(1).await;
        script.with(|script| script.failing.extend(["30".into(), "45".into()]));
        act(&app, "a", stream(&to, 0..60)).await;
        sleep(SETTLED).await;
        assert_eq!(notes(&app, &to).await, texts(30));
        assert_eq!(script.runs("31"), 0);
        assert_eq!(metric(app.system(0), PENDING, "messages"), 30.0);

        let discarded = operate(&app, "messages", "discard", "all").await;
        assert_eq!(discarded.unwrap(), "discarded: 1");
        until("the next failure", || script.runs("45") > 0).await;
        script.with(|script| script.failing.clear());
        let mut expected = texts(60);
        expected.remove(30);
        assert_eq!(until_notes(&app, &to, 59).await, expected);
    });
}

#[test]
fn pause_stops_the_messages_that_were_sent_ahead() {
    simulate_small(async || {
        let (app, script, to) = start_slow(1).await;
        script.with(|script| script.held.insert("30".into()));
        act(&app, "a", stream(&to, 0..60)).await;
        sleep(SETTLED).await;
        // The messages before the hanging one are finished.
        assert_eq!(metric(app.system(0), PENDING, "messages"), 30.0);

        let scope = format!("entities/probes/{to}");
        operate(&app, "deliveries", "pause", &scope).await.unwrap();
        script.with(|script| script.held.clear());
        sleep(SETTLED).await;
        assert_eq!(notes(&app, &to).await, texts(31));
        operate(&app, "deliveries", "resume", &scope).await.unwrap();
        assert_eq!(until_notes(&app, &to, 60).await, texts(60));
        assert_eq!(script.with(|script| script.runs.clone()), texts(60));
    });
}

#[test]
fn messages_that_were_sent_ahead_do_not_overrun_the_backlog() {
    simulate_small(async || {
        let (mut app, script) = start_with(|config| config.backlog_max(400)).await;
        app.inject(0, NodeFault::DiskSlow(SYNC));
        script.with(|script| script.held.insert("hang".into()));
        let relayed = send("b", vec![send("stuck", [run("hang")]); 20]);
        act(&app, "a", [stream("b", 0..21), vec![relayed; 40]].concat()).await;
        sleep(SETTLED).await;
        let pending = metric(app.system(0), PENDING, "messages");
        assert!((200.0..400.0).contains(&pending), "{pending}");
    });
}

#[test]
fn stream_takes_effect_once_and_in_order_across_faults() {
    simulate_small(async || {
        for nodes in [1, 3] {
            let (mut app, script, to) = start_slow(nodes).await;
            let faults = [
                (&*to, NodeFault::PowerLoss),
                ("a", NodeFault::Kill),
                (&to, NodeFault::DiskFull),
            ];
            for (first, (key, fault)) in (0..).step_by(60).zip(faults) {
                let middle = (first + 30).to_string();
                script.with(|script| script.held.insert(middle.clone()));
                treewarden_test_support::until_async("the sender", async || {
                    let sending = app.node(0).of("a").act(stream(&to, first..first + 60));
                    sending.idempotency_key(&middle).await.is_ok()
                })
                .await;
                until("the middle", || script.runs(&middle) > 0).await;
                let node = app.owner(key).unwrap_or(0);
                app.inject(node, fault);
                script.with(|script| script.held.clear());
                sleep(Duration::from_secs(1)).await;
                app.repair(node).await.unwrap();
                let notes = treewarden_test_support::until_some("all messages", async || {
                    sleep(Duration::from_millis(200)).await;
                    let notes = app.node(0).of(&to).notes().await.ok();
                    notes.filter(|notes| notes.last() == Some(&(first + 59).to_string()))
                });
                assert_eq!(notes.await, texts(first + 60));
            }
        }
    });
}
