//! A request's trace in the deliveries that it causes.

use std::num::NonZeroU64;

use tracing_subscriber::layer::SubscriberExt;
use treewarden::app::AppConfig;
use treewarden_operate::traces::{FinishedSpan, Traces};
use treewarden_supervisor::Supervisor;

use super::*;

const TRACE: &str = "fbf92f3577b34da6a3ce929d0e0e4736";

pub(super) async fn request(baskets: Entities<Basket>, key: String, steps: Vec<Step>) {
    let context = MessageContext::new().with_request_id(NonZeroU64::MAX);
    let context = context.with_trace_parent(format!("00-{TRACE}-00f067aa0ba902b7-01"));
    context
        .scope(async { baskets.of(key).work(steps).await })
        .await
        .unwrap();
}

/// Returns whether each run was part of the request.
pub(super) fn traced(script: &Script, text: &str) -> Vec<bool> {
    let is_traced = |context: &MessageContext| {
        context.request_id() == Some(NonZeroU64::MAX)
            && context
                .trace_parent()
                .is_some_and(|parent| parent.contains(TRACE))
    };
    script.runs(text).iter().map(is_traced).collect()
}

#[test]
fn trace_ends_in_a_loop_and_after_the_first_tick() {
    simulate(async || {
        let (cluster, script) = start(1).await;
        let timer = Step::Every(1000, vec![mail("tick")]);
        let steps = vec![send("b", timer), Step::Loop(70)];
        cluster
            .spawn(0, request(cluster.node(0).clone(), "a".into(), steps))
            .await
            .unwrap();
        work(&cluster, "b", &[mail("unrelated")]).await;
        pass(5).await;
        until("the loop has ended", || script.runs("loop").len() == 70).await;
        assert_eq!(traced(&script, "tick")[..2], [true, false]);
        assert_eq!(traced(&script, "unrelated"), [false]);
        assert_eq!(
            traced(&script, "loop")
                .iter()
                .position(|is_traced| !is_traced),
            Some(64)
        );
    });
}

#[test]
fn trace_survives_a_dead_letter_a_compaction_and_restarts() {
    simulate(async || {
        let (mut cluster, script) = start(1).await;
        let timer = Step::Every(1000, vec![note("bad timer")]);
        let steps = vec![send("b", note("bad message")), timer, mail("bad mail")];
        cluster
            .spawn(0, request(cluster.node(0).clone(), "a".into(), steps))
            .await
            .unwrap();
        pass(1).await;
        for (path, verb, value) in [
            ("app/test/deliveries", "pause", "outbox/mail"),
            ("app/test/outbox/mail", "retry", ""),
            ("app/test", "purge", ""),
        ] {
            act(cluster.system(0), path, verb, value).await.unwrap();
            cluster.stop(0).await;
            cluster.restart(0).await.unwrap();
            pass(1).await;
        }
        let report = inspect(cluster.system(0), "a").await;
        let paused = &report["outgoing"]["listed"][1];
        assert_has(paused, &["bad mail", TRACE]);
        script.repair();
        choose(cluster.system(0), paused, "resume").await;
        pass(30).await;
        for text in ["bad message", "bad timer", "bad mail"] {
            assert_eq!(traced(&script, text).first(), Some(&true), "{text}");
        }
    });
}

#[tokio::test]
async fn span_of_a_delivery_is_a_child_of_the_command_that_sent_it() {
    let spans = Arc::<Mutex<Vec<FinishedSpan>>>::default();
    let kept = spans.clone();
    let traces = Traces::new().keep(move |span| kept.lock().unwrap().push(span));
    let _subscribed = treewarden::testkit::subscribe(tracing_subscriber::registry().with(traces));
    let system = System::new("test");
    let script = Script::default();
    let dir = treewarden_test_support::temp_dir();
    let config = AppConfig::new("test")
        .data_dir(dir.path())
        .call_timeout(Duration::from_secs(600));
    let mut app = App::open(&system, config).await.unwrap();
    let baskets = build(&mut app, script.clone()).unwrap();
    let tree = Supervisor::one_for_one("test").child(app.child());
    let tree = tree.start(&system).await.unwrap();

    request(baskets, "a".into(), vec![send("b", mail("hello"))]).await;
    until("all spans have ended", || spans.lock().unwrap().len() >= 3).await;
    tree.shutdown().await;
    let spans = spans.lock().unwrap();
    let names: Vec<_> = spans.iter().map(|span| &*span.name).collect();
    assert_eq!(names, ["carts/work", "carts/work", "outbox/mail/deliver"]);
    assert!(
        spans
            .windows(2)
            .all(|pair| pair[1].parent == Some(pair[0].context.span_id))
    );
    assert_eq!(
        script.runs("hello")[0].trace_parent(),
        Some(&*spans[2].context.to_string())
    );
}
