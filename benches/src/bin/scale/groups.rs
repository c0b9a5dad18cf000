//! Sets of actors: groups and topics.

use treewarden_runtime::{SlowSubscriber, System};

use crate::operation::{Idle, Operation, actors, ns_of_each};

pub(crate) fn operations() -> Vec<Operation> {
    vec![
        Operation {
            name: "Groups::join",
            measure: |present| Box::pin(async move { members(present).0 }),
        },
        Operation {
            name: "Groups::leave",
            measure: |present| Box::pin(async move { members(present).1 }),
        },
        Operation {
            name: "Groups::join + leave, one actor",
            measure: |present| Box::pin(async move { of_one(present) }),
        },
        Operation {
            name: "Topic::subscribe",
            measure: |present| Box::pin(async move { subscribers(present).0 }),
        },
        Operation {
            name: "Subscription::unsubscribe",
            measure: |present| Box::pin(async move { subscribers(present).1 }),
        },
    ]
}

/// Measures joining and leaving one large group.
fn members(present: usize) -> (f64, f64) {
    let system = System::new("scale");
    let (all, more) = actors(&system, present);
    let groups = system.groups();
    for actor in &all {
        groups.join("all", actor).expect("of one type");
    }
    let join = ns_of_each(|number| {
        groups.join("all", &more[number]).expect("of one type");
    });
    let leave = ns_of_each(|number| assert!(groups.leave("all", &more[number])));
    (join, leave)
}

/// Measures with one actor that is a member of all groups.
fn of_one(present: usize) -> f64 {
    let system = System::new("scale");
    let actor = system.spawn(Idle);
    let groups = system.groups();
    for number in 0..present {
        groups
            .join(format!("group-{number}"), &actor)
            .expect("of one type");
    }
    ns_of_each(|number| {
        let name = format!("one more {number}");
        groups.join(name.as_str(), &actor).expect("of one type");
        assert!(groups.leave(&name, &actor));
    })
}

/// Measures subscribing to a topic and unsubscribing.
fn subscribers(present: usize) -> (f64, f64) {
    let system = System::new("scale");
    let topic = system.topic::<u64>("news").expect("of one type");
    let (all, more) = actors(&system, present);
    let subscribe = |actor: &treewarden_runtime::ActorRef<u64>| {
        topic.subscribe(actor.recipient(), SlowSubscriber::Miss)
    };
    let _all: Vec<_> = all.iter().map(subscribe).collect();
    let mut subscriptions = Vec::new();
    let join = ns_of_each(|number| subscriptions.push(subscribe(&more[number])));
    let leave = ns_of_each(|number| assert!(subscriptions[number].unsubscribe()));
    (join, leave)
}
