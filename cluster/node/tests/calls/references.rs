//! References inside messages and replies.

use std::hash::{BuildHasher, RandomState};

use treewarden_cluster::groups::ClusterRef;
use treewarden_cluster::remote::OpenRefusal;
use treewarden_runtime::{Recipient, System};
use treewarden_test_support::until_async;

use super::*;

#[tokio::test]
async fn reference_works_on_a_third_node_and_is_local_at_home() {
    let [a, b, c] = cluster().await;
    let original = DeskClient::from(desk_on(&a));
    let middle = remote_desk(&a, &b);
    middle.befriend(original.clone()).await.unwrap();

    let from_c = DeskClient::from(c.remote(&b.id(), "desk"));
    let on_c = from_c.friend().await.unwrap().unwrap();
    on_c.add(3).await.unwrap();
    assert_eq!(on_c.total().await, Ok(3));

    let returned = middle.friend().await.unwrap().unwrap();
    assert_eq!(returned.actor_ref().local(), original.actor_ref().local());
    assert_eq!(returned.total().await, Ok(3));
}

#[tokio::test]
async fn reference_equals_the_group_member_and_survives_its_actor() {
    let [a, b, _c] = cluster().await;
    let actor = desk_on(&a);
    let original = DeskClient::from(actor.clone());
    let middle = remote_desk(&a, &b);
    middle.befriend(original.clone()).await.unwrap();

    a.groups().join("desks", &actor).unwrap();
    until("the group", || !b.groups().addresses("desks").is_empty()).await;
    let on_b = DeskClient::from(b.remote(&b.id(), "desk"))
        .friend()
        .await
        .unwrap();
    assert_eq!(
        on_b,
        b.groups().members("desks").pop().map(DeskClient::from)
    );

    actor.stop();
    actor.closed().await;
    let returned = middle.friend().await.unwrap().unwrap();
    let hasher = RandomState::new();
    assert_eq!(returned, original);
    assert_eq!(hasher.hash_one(&returned), hasher.hash_one(&original));
    assert_ne!(returned, desk_on(&a).into());
    assert!(soon(returned.total()).await.unwrap_err().is_safe_to_retry());
}

#[tokio::test]
async fn reference_exposes_only_its_actor_and_leaves_nothing_behind() {
    let [a, b, _c] = cluster().await;
    let sent = desk_on(&a);
    remote_desk(&a, &b)
        .befriend(sent.clone().into())
        .await
        .unwrap();
    let from_b = |actor| DeskClient::from(b.remote(&a.id(), &a.groups().address(actor).target));

    let other = desk_on(&a);
    let unknown = RemoteAskError::NotOpened(OpenRefusal::UnknownTarget);
    assert_eq!(from_b(&other).total().await, Err(unknown));

    // The other node still holds the reference.
    let address = sent.downgrade();
    sent.stop();
    drop(sent);
    until("the address to be freed", || address.upgrade().is_none()).await;
}

#[tokio::test]
async fn actor_monitors_a_received_reference_and_its_node() {
    let [a, b, c] = cluster().await;
    let watcher = remote_desk(&a, &b);
    let stopping = desk_on(&a);
    watcher.befriend(stopping.clone().into()).await.unwrap();
    watcher.befriend(remote_desk(&a, &c)).await.unwrap();

    stopping.stop();
    until_async("the exit", async || {
        watcher.exits().await.unwrap().len() == 1
    })
    .await;

    drop(c);
    until_async("the node's loss", async || {
        watcher.exits().await.unwrap().len() == 2
    })
    .await;
    assert_eq!(watcher.exits().await.unwrap()[1], "node_down");
}

#[tokio::test]
async fn remote_monitors_end_with_the_monitoring_actor() {
    let node = start("a", &[]).await;
    let tasks = || {
        tokio::runtime::Handle::current()
            .metrics()
            .num_alive_tasks()
    };
    let subject = remote_desk(&node, &node);
    let actor = desk_on(&node);
    let watcher = DeskClient::from(actor.clone());

    let before = tasks();
    for _ in 0..100 {
        watcher.befriend(subject.clone()).await.unwrap();
    }
    assert!(tasks() > before + 50);

    actor.stop();
    until("the monitors to end", || tasks() < before + 50).await;
}

#[tokio::test]
async fn name_travels_but_a_router_does_not_and_nothing_is_stored() {
    let node = start("a", &[]).await;
    let desk = remote_desk(&node, &node);
    let name = DeskClient::from(node.groups().named("later"));
    desk.befriend(name.clone()).await.unwrap();
    assert_eq!(desk.friend().await, Ok(Some(name)));

    let router = node.groups().router("desks", Routing::RoundRobin);
    let error = desk.befriend(router.into()).await.unwrap_err();
    assert!(
        error.to_string().contains("a router cannot be sent"),
        "{error}"
    );

    let error = serde_json::to_string(&desk).unwrap_err();
    assert!(error.to_string().contains("cannot be stored"), "{error}");
}

#[tokio::test]
async fn actors_of_two_systems_with_one_id_stay_apart() {
    let [a, b, _c] = cluster().await;
    let own = desk_on(&a);
    let twin_in = |system: System| {
        let mut desks = std::iter::repeat_with(|| system.spawn(Desk::default()));
        desks.find(|desk| desk.id() == own.id()).unwrap()
    };
    let [first, second] = ["other"; 2].map(System::new).map(twin_in);
    let desks = [("own", &own), ("first", &first), ("second", &second)];
    for (name, desk) in desks {
        a.groups().register(name, desk).unwrap();
    }

    let middle = remote_desk(&a, &b);
    for (name, desk) in desks {
        let by_name = DeskClient::from(b.groups().named(name));
        by_name.add(1).await.unwrap();
        assert_eq!(by_name.total().await, Ok(1), "{name}");

        middle.befriend(desk.clone().into()).await.unwrap();
        let returned = middle.friend().await.unwrap().unwrap();
        assert_eq!(returned.actor_ref().local(), Some(desk), "{name}");
    }

    // The reference to an actor that is gone returns as a remote one.
    second.stop();
    second.closed().await;
    let returned = middle.friend().await.unwrap().unwrap();
    let second = DeskClient::from(second);
    let hasher = RandomState::new();
    assert_eq!(returned, second);
    assert_eq!(hasher.hash_one(&returned), hasher.hash_one(&second));
    assert_ne!(returned, own.into());
    assert!(a.groups().whereis("own").is_some());
}

#[tokio::test]
async fn tell_of_a_recipient_is_queued_before_its_first_poll() {
    let [a, b, _c] = cluster().await;
    let actor = desk_on(&a);
    a.expose("desk", &actor).unwrap();
    let remote = b.remote::<DeskMsg>(&a.id(), "desk");
    let recipients: [Recipient<DeskMsg>; 3] = [
        Recipient::of(ClusterRef::Local(actor.clone())),
        Recipient::of(ClusterRef::Remote(remote.clone())),
        remote.recipient(),
    ];
    let clients: [DeskClient; 3] = [actor.into(), remote.clone().into(), remote.into()];

    let mut totals = Vec::new();
    for (recipient, client) in recipients.iter().zip(clients) {
        let tell = recipient.tell(DeskMsg::Add(1));
        totals.push(soon(client.total()).await.unwrap());
        tell.await.unwrap();
        soon(client.total()).await.unwrap();
    }
    assert_eq!(totals, [1, 2, 3]);
}
