//! The events that links, singletons and circuit breakers emit when their state changes.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use treewarden_cluster::{Node, membership::Metadata, singleton::SingletonConfig};
use treewarden_operate::{Cursor, Event, Operate};
use treewarden_placement::singleton;
use treewarden_runtime::{
    Severity, System,
    protection::{Passage, ProtectionSnapshot},
};
use treewarden_supervisor::Supervisor;
use treewarden_test_node::config;
use treewarden_test_support::until_async;

/// Waits for the first event of this kind, and returns it.
async fn event(operate: &Operate, kind: &str) -> Event {
    let mut found = None;
    until_async(kind, async || {
        let events = operate.events(Cursor::default()).events.into_iter();
        found = events.into_iter().find(|event| event.kind == kind);
        found.is_some()
    })
    .await;
    found.expect("it was waited for")
}

#[tokio::test]
async fn link_emits_an_event_when_up_and_a_warning_when_lost() {
    let system = System::new("a");
    let operate = Operate::attach(&system);
    let first = Node::start(&system, config("a")).await;
    let first = first.expect("there are ports");
    let second = config("b").seeds([first.local_addr()]);
    // Shutting down this separate runtime is like killing a process.
    let elsewhere = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .expect("it can be made");
    let started = elsewhere.spawn(async { Node::start(&System::new("b"), second).await });
    let second = started.await.expect("no panic").expect("there are ports");
    let up = event(&operate, "link.up").await;
    assert_eq!((&*up.path, up.severity), ("links", Severity::Debug));
    elsewhere.shutdown_background();
    drop(second);
    let lost = event(&operate, "link.lost").await;
    assert_eq!((&*lost.path, lost.is_trouble()), ("links", true));
    assert_eq!(lost.reason, "links_lost");
}

#[tokio::test]
async fn singleton_emits_events_where_it_starts_and_stops() {
    let system = System::new("a");
    let operate = Operate::attach(&system);
    let node = Node::start(&system, config("a")).await;
    let node = Arc::new(node.expect("there are ports"));
    let role = SingletonConfig::new(Duration::from_millis(200)).role("jobs");
    let cron = singleton::child("cron", node.clone(), role, |_| {
        Supervisor::one_for_one("cron")
    });
    let app = Supervisor::one_for_one("app").child(cron);
    let _tree = app.start(&system).await.expect("it starts");
    let change = async |roles: Vec<String>| {
        let change = move |metadata: &mut Metadata| metadata.roles = roles;
        let changed = node.agent().change_metadata(change).await;
        changed.expect("it is short");
    };
    change(vec!["jobs".into()]).await;
    let here = event(&operate, "singleton.here").await;
    assert_eq!(&*here.path, "singleton/cron");
    change(Vec::new()).await;
    let gone = event(&operate, "singleton.gone").await;
    assert_eq!(&*gone.path, "singleton/cron");
    assert!(gone.number > here.number);
}

#[tokio::test]
async fn breaker_emits_one_event_on_open_and_one_on_close() {
    let system = System::new("a");
    let operate = Operate::attach(&system);
    let is_open = Arc::new(AtomicBool::new(false));
    let seen = is_open.clone();
    system.protections().add(move || {
        let (state, passage) = if seen.load(Ordering::Relaxed) {
            ("open", Passage::Blocked)
        } else {
            ("closed", Passage::Free)
        };
        Some(ProtectionSnapshot::new("db", "breaker", state, passage))
    });
    operate.reading().await;
    is_open.store(true, Ordering::Relaxed);
    let told = async |kind: &str| {
        until_async(kind, async || {
            // A reading detects the change and records the event.
            operate.reading().await;
            let events = operate.events(Cursor::default()).events;
            events.iter().any(|event| event.kind == kind)
        })
        .await;
        event(&operate, kind).await
    };
    let opened = told("guard.blocked").await;
    assert_eq!((&*opened.path, opened.is_trouble()), ("breaker/db", true));
    is_open.store(false, Ordering::Relaxed);
    let closed = told("guard.passes").await;
    assert_eq!((closed.count, closed.is_trouble()), (1, false));
    assert_eq!(event(&operate, "guard.blocked").await.count, 1);
}

#[tokio::test]
async fn reading_has_the_whole_names_of_a_node_and_its_members() {
    let system = super::watch::system("shop");
    let first = Node::start(&system, config("eu/a")).await.unwrap();
    let second = config("eu/node:b").seeds([first.local_addr()]);
    let _second = Node::start(&System::new("other"), second).await.unwrap();
    until_async("it has a member", async || !first.members().is_empty()).await;

    let reading = Operate::attach(&system).reading().await;
    assert_eq!(reading.nodes[0].name, "eu/a");
    assert_eq!(reading.nodes[0].members[0].0, "eu/node:b");
}
