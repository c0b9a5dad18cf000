//! The metrics and reports of a sharding.

use treewarden_entities::ShardId;
use treewarden_runtime::ActionOrder;

use crate::lab::{CounterMsg, Lab, Part, SAFETY_NET, soon, until};

/// Returns what `treewarden entities` prints for an action.
async fn said(part: &Part, path: &str, verb: &str, value: &str) -> Result<String, String> {
    let actions = part.node.system().actions().all();
    let mut actions = actions.iter();
    let action = actions.find(|action| &*action.path == path && action.verb == verb);
    let order = ActionOrder::by("test").value(value);
    let said = soon(action.expect("it is offered").act(order)).await;
    said.map_err(|error| error.to_string())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_and_reports_show_the_owners_of_ranges_and_keys() {
    let lab = Lab::calm();
    let (a, b) = lab.pair(SAFETY_NET).await;
    let key = a.keys().next().unwrap();
    let count = |number| CounterMsg::Count { sender: 0, number };
    b.counters.tell(&key, count(0)).await.unwrap();
    b.counters.tell(&key, count(1)).await.unwrap();
    until(async || b.counters.try_tell(&key, count(2)).ok()).await;
    soon(b.counters.ask(&key, CounterMsg::Where)).await.unwrap();
    assert_eq!(lab.record.numbers(key, 0), [0, 1, 2]);

    let of_a = [("sharding", "test"), ("owner", "a")];
    assert_eq!(b.figure("sharding_ranges", &of_a), 256);
    assert_eq!(b.figure("sharding_ranges_moving", &[]), 0);
    assert_eq!(b.figure("sharding_ranges_unowned", &[]), 0);
    assert_eq!(b.figure("sharding_session", &[]), 1);
    let messages = |part: &Part| {
        ["sent", "passed_on", "refused", "unowned", "lost"].map(|what| {
            let name = format!("sharding_messages_{what}_total");
            part.figure(&name, &[("sharding", "test"), ("kind", "counters")])
        })
    };
    assert_eq!((messages(&b), messages(&a)), ([4, 0, 0, 0, 0], [0; 5]));

    let report = said(&a, "sharding/test", "report", "").await.unwrap();
    let lines = [
        "node  ranges  arriving",
        "a        256         0",
        "",
        "on a:",
        "counters: 256 ranges, 4 messages",
    ];
    assert_eq!(report.lines().collect::<Vec<_>>(), lines);
    let text = key.to_string();
    let shard = ShardId::of(&key);
    let place = a.sharding.locate(&key);
    let found = said(&b, "entities/counters", "find", &text).await;
    let elsewhere = format!("/app/sharding-test/counters/{key}: not in this process");
    assert_eq!(found, Ok(elsewhere));
    let located = said(&b, "sharding/test/counters", "locate", &text).await;
    let on_a = format!(
        "on a: range {}, assigned when it had no owner (token {})",
        shard.get() / 16,
        place.token
    );
    assert_eq!(located, Ok(on_a));
    let located = said(&b, "sharding/test/counters", "locate", "alice").await;
    assert_eq!(
        located,
        Err("\"alice\" is not a valid key of counters".into())
    );
}
