use crate::app::simulate_small;
use treewarden::app::CallError;
use treewarden_test_support::until_async;

use super::*;

const PENDING: &str = "app_queue_pending";
const STUCK: &str = "app_queue_stuck";

#[test]
fn messages_take_effect_once_and_in_order_across_crashes() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        let mut sent = Vec::new();
        for round in 0..3 {
            let texts: Vec<_> = (0..40).map(|n| format!("{round}-{n}")).collect();
            let steps = texts.iter();
            let steps = steps.flat_map(|text| ["a", "b"].map(|to| send(to, [note(text)])));
            act(&app, "a", steps.collect::<Vec<_>>()).await;
            sent.extend(texts);
            until_notes(&app, "b", sent.len() - 35).await;
            crash(&mut app).await;
        }
        act(
            &app,
            "a",
            [send("a", [note("end")]), send("b", [note("end")])],
        )
        .await;
        sent.push("end".into());
        assert_eq!(until_notes(&app, "a", sent.len()).await, sent);
        assert_eq!(until_notes(&app, "b", sent.len()).await, sent);
    });
}

#[test]
fn repeated_message_is_ignored_by_a_receiver_without_events() {
    simulate_small(async || {
        let (app, script) =
            start_with(|config| config.call_timeout(Duration::from_millis(100))).await;
        script.with(|script| script.held.insert("slow".into()));
        let sending = app
            .node(0)
            .of("a")
            .act(vec![send("b", [run("slow")]), send("b", [run("next")])]);
        sending.timeout(Duration::from_secs(60)).await.unwrap();
        until("the handler runs", || script.runs("slow") == 1).await;
        // The first attempt times out in the meantime, so the sender makes another.
        tokio::time::sleep(Duration::from_millis(300)).await;
        script.with(|script| script.held.clear());
        until("the next message", || script.runs("next") == 1).await;
        assert_eq!(script.runs("slow"), 1);
    });
}

#[test]
fn invalid_effect_rejects_the_whole_command() {
    simulate_small(async || {
        let (app, script) = start().await;
        let many = (0..1001).map(|n| Step::Timer(n.to_string(), 1, vec![run("lost")]));
        let cases = [
            (vec![Step::SendBytes(1 << 20)], "the limit is 1048576"),
            (vec![send(&"k".repeat(1018), [])], "the limit is 1017"),
            (vec![Step::Deliver("x".into())], "add one with App::outbox"),
            (vec![Step::TimerForAnother], "calls another entity"),
            (
                vec![Step::Timer("n".repeat(256), 1, vec![])],
                "limit is 255",
            ),
            (vec![Step::Periodic("p".into(), 0, vec![])], "is zero"),
            (many.collect(), "1001 timers"),
        ];
        for (invalid, expected) in cases {
            let steps = [vec![note("lost"), send("a", [run("lost")])], invalid].concat();
            let error = app.node(0).of("a").act(steps).await.unwrap_err();
            assert!(matches!(error, CallError::Rejected(_)), "{error:?}");
            assert!(error.to_string().contains(expected), "{error}");
        }
        act(&app, "a", [send("a", [note("kept")])]).await;
        assert_eq!(until_notes(&app, "a", 1).await, ["kept"]);
        assert_eq!(script.runs("lost"), 0);
    });
}

#[test]
fn failing_message_is_visible_and_blocks_only_its_receiver() {
    simulate_small(async || {
        let (app, script) = start().await;
        script.with(|script| script.failing.extend(["one".into(), "two".into()]));
        script.with(|script| script.held.insert("hang".into()));
        let hanging = (0..100).map(|_| send("hung", [run("hang")]));
        let mut steps: Vec<_> = hanging.collect();
        steps.extend([
            send("b", [run("one"), note(1)]),
            send("b", [run("two"), note(2)]),
            send("b", [note(3)]),
            send("c", [note("free")]),
        ]);
        act(&app, "a", steps).await;
        assert_eq!(until_notes(&app, "c", 1).await, ["free"]);
        until_metric(&app, STUCK, "messages", 1).await;
        assert!(metric(app.system(0), "app_queue_oldest_seconds", "messages") > 0.0);
        let problems = app.system(0).health().read();
        assert_eq!(problems[0].component, "app/test/messages");
        assert!(!problems[0].blocks_readiness);

        // More failures than would take an entity down leave the receiver available.
        until_async("many attempts", async || {
            operate(&app, "messages", "retry", "").await.unwrap();
            script.runs("one") > 8
        })
        .await;
        assert!(notes(&app, "b").await.is_empty());

        let list = operate(&app, "messages", "list", "").await.unwrap();
        let line = list.lines().nth(1).unwrap();
        assert!(
            line.contains("probes/b") && line.contains("one is scripted"),
            "{list}"
        );
        assert!(operate(&app, "messages", "discard", "0:0").await.is_err());
        let id = line.split(' ').next().unwrap();
        let discarded = operate(&app, "messages", "discard", id).await.unwrap();
        assert_eq!(discarded, "discarded: 1");
        until("the second message", || script.runs("two") > 0).await;
        script.with(|script| (script.failing.clear(), script.held.clear()));
        assert_eq!(until_notes(&app, "b", 2).await, ["2", "3"]);
        until_metric(&app, PENDING, "messages", 0).await;
        assert_eq!(app.system(0).health().read(), []);
    });
}

/// The type `later` before it had the command `count`.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "later", version = 1)]
struct Earlier(u32);

#[treewarden::entity(name = "later", key = String)]
impl Earlier {
    pub fn get(&self) -> u32 {
        self.0
    }
}

#[test]
fn message_waits_for_a_version_that_knows_its_type_and_command() {
    simulate_small(async || {
        let (mut app, script) = start().await;
        act(&app, "a", [Step::SendToLater("k".into())]).await;
        until_metric(&app, STUCK, "messages", 1).await;
        let list = operate(&app, "messages", "list", "").await.unwrap();
        assert!(list.contains("later is not running"), "{list}");

        app.stop(0).await;
        let provided = script.clone();
        let earlier =
            move |app: &mut App| app.entities::<Earlier>().map(|_| probes(app, &provided))?;
        app.restart_with(0, earlier).await.unwrap();
        until_metric(&app, STUCK, "messages", 1).await;
        let list = operate(&app, "messages", "list", "").await.unwrap();
        assert!(list.contains("failed to decode a command"), "{list}");

        app.stop(0).await;
        let later = move |app: &mut App| app.entities::<Later>().map(|_| probes(app, &script))?;
        app.restart_with(0, later).await.unwrap();
        assert_eq!(until_notes(&app, "k", 1).await, ["1"]);
    });
}

#[test]
fn full_backlog_refuses_only_commands_for_the_stuck_receiver() {
    simulate_small(async || {
        let (app, script) = start_with(|config| config.backlog_max(10)).await;
        script.with(|script| script.held.insert("hang".into()));
        for count in 1..=5 {
            act(&app, "a", [send("hung", [run("hang")])]).await;
            until_metric(&app, PENDING, "messages", count).await;
        }
        let steps = vec![note("lost"), send("hung", [])];
        let error = app.node(0).of("a").act(steps).await.unwrap_err();
        assert!(matches!(error, CallError::Busy(_)), "{error:?}");
        act(&app, "a", [send("a", [note("kept")])]).await;
        assert_eq!(until_notes(&app, "a", 1).await, ["kept"]);

        script.with(|script| script.held.clear());
        until_metric(&app, PENDING, "messages", 0).await;
        act(&app, "a", [send("hung", [])]).await;
    });
}

#[test]
fn full_backlog_drains_although_its_handlers_send_messages() {
    simulate_small(async || {
        let (app, _) = start_with(|config| config.backlog_max(10)).await;
        let forward = |n: u32| send("b", [send("a", [note(n)]), send("b", [])]);
        act(&app, "a", (0..20).map(forward).collect::<Vec<_>>()).await;
        assert_eq!(until_notes(&app, "a", 20).await.len(), 20);
        until_metric(&app, PENDING, "messages", 0).await;
    });
}

#[test]
fn command_that_does_not_decode_is_not_sent() {
    simulate_small(async || {
        let (app, _) = start().await;
        let steps = vec![note("lost"), super::Step::SendUndecodable];
        let error = app.node(0).of("a").act(steps).await.unwrap_err();
        assert!(error.to_string().contains("does not decode"), "{error}");
        assert!(notes(&app, "a").await.is_empty());
    });
}

#[tokio::test]
async fn journals_stay_short_while_one_message_is_stuck() {
    let (mut app, script) = start().await;
    script.with(|script| script.failing.insert("stuck".into()));
    act(&app, "a", [send("stuck", [run("stuck"), note("at last")])]).await;
    // All receivers are in one range, which therefore gets all receipts.
    let range = |key: &String| treewarden::entities::ShardId::of(key).get() / 16;
    let keys = (0..).map(|n: u32| n.to_string());
    let keys = keys.filter(|key| range(key) == range(&"stuck".into()));
    let keys: Vec<_> = keys.take(30).collect();
    let steps = keys
        .iter()
        .cycle()
        .take(3000)
        .map(|key| send(key, [run("tick")]));
    act(&app, "a", steps.collect::<Vec<_>>()).await;
    until("all messages", || script.runs("tick") == 3000).await;
    until_metric(&app, PENDING, "messages", 1).await;

    assert!(stored_events(&mut app, "/messages").await < 4200);
    assert!(stored_events(&mut app, "/received").await < 2100);
    script.with(|script| script.failing.clear());
    assert_eq!(until_notes(&app, "stuck", 1).await, ["at last"]);
    assert_eq!(script.runs("tick"), 3000);
}
