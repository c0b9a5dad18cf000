//! What is written down when links, singletons and breakers come and go.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use treewarden_cluster::{
    Node, NodeConfig,
    membership::Metadata,
    node::{Key, Preset},
    singleton::SingletonConfig,
};
use treewarden_operate::{Cursor, Event, Operate};
use treewarden_placement::singleton;
use treewarden_runtime::{
    Severity, System,
    protection::{Passage, ProtectionSnapshot},
};
use treewarden_supervisor::Supervisor;
use treewarden_test_support::until_async;

fn config(name: &str) -> NodeConfig {
    NodeConfig::new("test", name)
        .preset(Preset::Local)
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
}

/// The first event of this kind, as soon as there is one.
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
async fn a_link_is_told_when_it_is_there_and_as_trouble_when_it_is_lost() {
    let system = System::new("a");
    let operate = Operate::attach(&system);
    let first = Node::start(&system, config("a")).await;
    let first = first.expect("there are ports");
    let second = config("b").seeds([first.local_addr()]);
    // A runtime of its own, which ends as a process does when it is killed.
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
async fn the_work_of_a_singleton_is_told_where_it_begins_and_where_it_ends() {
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
async fn a_breaker_is_told_once_when_it_opens_and_once_when_it_closes() {
    let system = System::new("a");
    let operate = Operate::attach(&system);
    let is_open = Arc::new(AtomicBool::new(false));
    let seen = is_open.clone();
    system.protections().add(move || {
        let (state, passage) = match seen.load(Ordering::Relaxed) {
            true => ("open", Passage::Blocked),
            false => ("closed", Passage::Free),
        };
        Some(ProtectionSnapshot::new("db", "breaker", state, passage))
    });
    operate.reading().await;
    is_open.store(true, Ordering::Relaxed);
    let told = async |kind: &str| {
        until_async(kind, async || {
            // Whoever looks notices it.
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
