//! Actors without a supervisor, and their names, groups, monitors and timers.

use tokio::time::sleep;
use treewarden_runtime::{ActorRef, MissedTicks, System};

use crate::members::{HOUR, MILLI, Msg, SECOND, run, settle, spawn, tell_all};

crate::meter::linear![
    actors_of_a_system,
    names_of_many_actors,
    names_and_groups_of_one_actor,
    members_of_one_group,
    monitors_of_one_actor,
    monitors_by_one_actor,
    timers_of_one_actor,
    timers_of_many_actors,
];

async fn actors_of_a_system(size: usize) {
    let system = System::new("test");
    let members = spawn(&system, size);
    for member in &members {
        assert!(system.actor::<Msg>(&member.path()).is_ok());
    }
    assert_eq!(system.snapshot().roots.len(), size);
    tell_all(&members[..size / 3], || Msg::Fail);
    tell_all(&members[size / 3..size / 2], || Msg::sleep(20 * SECOND));
    sleep(10 * SECOND).await;
    system.shutdown().await;
    assert!(members.iter().all(ActorRef::is_gone));
}

async fn names_of_many_actors(size: usize) {
    let system = System::new("test");
    let members = spawn(&system, size);
    for (number, member) in members.iter().enumerate() {
        let name = number.to_string();
        system.registry().register(&*name, member).unwrap();
        assert!(system.registry().lookup::<Msg>(&name).is_ok());
    }
    assert_eq!(system.registry().names().len(), size);
    tell_all(&members, || Msg::Fail);
    settle().await;
    assert!(system.registry().names().is_empty());
}

async fn names_and_groups_of_one_actor(size: usize) {
    let system = System::new("test");
    let member = &spawn(&system, 1)[0];
    let names: Vec<_> = (0..size).map(|number| number.to_string()).collect();
    for name in &names {
        system.registry().register(&**name, member).unwrap();
        assert!(system.groups().join(&**name, member).unwrap());
    }
    for name in names.iter().step_by(2) {
        assert!(system.registry().unregister(name));
        assert!(system.groups().leave(name, member));
    }
    member.stop();
    settle().await;
    assert!(system.registry().names().is_empty());
}

async fn members_of_one_group(size: usize) {
    let system = System::new("test");
    let groups = system.groups();
    let _events = groups.subscribe("all");
    let members = spawn(&system, size);
    for member in &members {
        assert!(groups.join("all", member).unwrap());
    }
    assert_eq!(groups.members::<Msg>("all").unwrap().len(), size);
    for member in members.iter().step_by(2) {
        assert!(groups.leave("all", member));
    }
    tell_all(&members, || Msg::Fail);
    settle().await;
    assert!(groups.members::<Msg>("all").unwrap().is_empty());
}

async fn monitors_of_one_actor(size: usize) {
    let system = System::new("test");
    let subject = &spawn(&system, 1)[0];
    let mut monitors: Vec<_> = (0..size).map(|_| subject.monitor()).collect();
    let watchers = spawn(&system, size);
    for watcher in &watchers {
        let subject = subject.clone();
        run(watcher, move |cx| drop(cx.monitor(&subject, |_| Msg::Fail)));
    }
    settle().await;

    monitors.truncate(size / 2);
    watchers.iter().step_by(2).for_each(ActorRef::stop);
    subject.stop();
    settle().await;
    assert!(watchers.iter().all(ActorRef::is_gone));
    for monitor in &mut monitors {
        assert!(monitor.next().await.is_some());
    }
}

async fn monitors_by_one_actor(size: usize) {
    let system = System::new("test");
    let watcher = &spawn(&system, 1)[0];
    let subjects = spawn(&system, size);
    let watched = subjects.clone();
    run(watcher, move |cx| {
        let monitor = |subject| cx.monitor(subject, |_| Msg::Nothing);
        let monitors: Vec<_> = watched.iter().map(monitor).collect();
        monitors.iter().step_by(3).for_each(|third| third.cancel());
    });
    settle().await;
    tell_all(&subjects[..size / 2], || Msg::Fail);
    settle().await;
    watcher.stop();
    assert!(watcher.closed().await.is_orderly());
}

async fn timers_of_one_actor(size: usize) {
    let member = &spawn(&System::new("test"), 1)[0];
    run(member, move |cx| {
        let mut cancelled = Vec::new();
        for number in 0..size as u32 {
            cx.send_after(MILLI * number, Msg::Nothing);
            cx.send_after(SECOND, Msg::Nothing);
            cx.send_after(HOUR, Msg::Fail);
            cancelled.push(cx.send_after(SECOND, Msg::Fail));
        }
        assert!(cancelled.iter().all(|timer| timer.cancel()));
    });
    sleep(2 * SECOND).await;
    member.stop();
    assert!(member.closed().await.is_orderly());
}

async fn timers_of_many_actors(size: usize) {
    let members = spawn(&System::new("test"), size);
    for member in &members {
        run(member, |cx| {
            cx.send_every(SECOND, MissedTicks::Skip, || Msg::Nothing);
            cx.send_after(3 * SECOND, Msg::Fail);
        });
    }
    sleep(4 * SECOND).await;
    assert!(members.iter().all(ActorRef::is_gone));
}
