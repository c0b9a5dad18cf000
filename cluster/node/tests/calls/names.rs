//! Calls to a name, whose holder comes and goes.

use std::{
    cell::Cell,
    pin::{Pin, pin},
    sync::Arc,
    task::Waker,
    time::Duration,
};

use treewarden_cluster::{groups::WaitLimits, remote::LinkConfig};
use treewarden_runtime::{
    AddressState, AskError, Init, MessageContext,
    host::{HostSpec, Life, Observer},
};
use treewarden_test_node::{config, start_with};
use treewarden_test_support::until_async;

use super::*;

struct Unobserved;

impl Observer for Unobserved {
    fn on_life(&self, _: Life) {}
}

#[tokio::test]
async fn calls_wait_in_order_until_the_name_has_a_holder() {
    let [a, b, _c] = cluster().await;
    let desk = DeskClient::from(a.groups().named("desk"));

    let register = async { b.groups().register("desk", &desk_on(&b)).unwrap() };
    let (told, total, ()) = tokio::join!(biased; desk.add(7), desk.total(), register);
    told.unwrap();
    assert_eq!(total, Ok(7));
}

#[tokio::test]
async fn ask_in_the_mailbox_of_a_stopped_holder_goes_to_the_next() {
    let [a, b, c] = cluster().await;
    for (name, first_host) in [("local", &a), ("remote", &b)] {
        let first = desk_on(first_host);
        first_host.groups().register(name, &first).unwrap();
        let (open, gate) = tokio::sync::oneshot::channel();
        first.tell(DeskMsg::WaitAt(gate)).await.unwrap();
        until("the gate", || first.queue_depth() == 0).await;

        let desk = DeskClient::from(a.groups().named(name));
        let asking = tokio::spawn(async move { desk.total().await });
        until("the request", || first.queue_depth() == 1).await;
        until("the name", || c.groups().whereis(name).is_some()).await;
        first.stop();
        open.send(()).unwrap();

        let second = desk_on(&c);
        second.tell(DeskMsg::Add(5)).await.unwrap();
        until("a free name", || c.groups().register(name, &second).is_ok()).await;
        assert_eq!(soon(asking).await.unwrap(), Ok(5), "{name}");
    }
}

#[tokio::test]
async fn ask_in_the_mailbox_of_a_stopped_holder_goes_to_its_next_incarnation() {
    let [a, b, _c] = cluster().await;
    let bystander = remote_desk(&a, &b);
    for (name, node) in [("remote", &b), ("local", &a)] {
        let factory = |_: Init<DeskMsg>| async { Ok(Some(Desk::default())) };
        let spec = HostSpec::new("/desk");
        let hosted = node.system().host(spec, factory, Arc::new(Unobserved));
        let (holder, host) = hosted.unwrap();
        node.groups().register(name, &holder).unwrap();
        host.start();
        let (open, gate) = tokio::sync::oneshot::channel();
        holder.tell(DeskMsg::WaitAt(gate)).await.unwrap();
        until("the gate", || holder.queue_depth() == 0).await;

        let desk = DeskClient::from(a.groups().named(name));
        let stop_and_start = async {
            until("the request", || holder.queue_depth() == 1).await;
            host.stop(false);
            open.send(()).unwrap();
            until("the exit", || holder.state() != AddressState::Running).await;
            host.mark(AddressState::Stopped);

            let address = node.groups().address(&holder);
            until("the announcement", || {
                let stopped = a.groups().addresses("~stopped");
                stopped.iter().any(|found| found.address == address)
            })
            .await;
            // This reply follows the refusal of the ask.
            bystander.total().await.unwrap();
            host.start();
        };
        let (total, ()) = tokio::join!(biased; desk.total(), stop_and_start);
        assert_eq!(total, Ok(0), "{name}");
    }
}

#[tokio::test]
async fn crash_fails_the_ask_in_flight_and_no_later_call() {
    let [a, b, c] = cluster().await;
    b.groups().register("desk", &desk_on(&b)).unwrap();
    until("the name", || c.groups().whereis("desk").is_some()).await;
    let desk = DeskClient::from(a.groups().named("desk"));

    let crash = async {
        until_async("the handler", async || desk.total().await == Ok(1)).await;
        drop(b);
    };
    let (in_flight, ()) = tokio::join!(desk.count_and_never_reply(), crash);
    assert!(!in_flight.unwrap_err().is_safe_to_retry());

    // The directory still lists the crashed holder when this tell starts.
    let successor = desk_on(&c);
    let take_over = until("a free name", || {
        c.groups().register("desk", &successor).is_ok()
    });
    let (told, ()) = tokio::join!(desk.add(10), take_over);
    told.unwrap();
    assert_eq!(desk.total().await, Ok(10));
}

#[tokio::test(start_paused = true)]
async fn wait_for_a_holder_ends_at_the_callers_deadline_or_the_limit() {
    let node = start("a", &[]).await;
    let desk = DeskClient::from(node.groups().named("desk"));
    let began = tokio::time::Instant::now();

    let error = desk
        .total()
        .timeout(Duration::from_secs(40))
        .await
        .unwrap_err();
    assert!(matches!(error, RemoteAskError::NoReceiver { .. }) && error.is_safe_to_retry());
    assert_eq!(began.elapsed().as_secs(), 40);

    let error = desk.add(1).await.unwrap_err();
    assert!(error.to_string().contains("the name \"desk\""), "{error}");
    assert_eq!(began.elapsed().as_secs(), 70);

    let inherited = MessageContext::new().with_deadline(began + Duration::from_secs(71));
    inherited.scope(desk.total()).await.unwrap_err();
    assert_eq!(began.elapsed().as_secs(), 71);
}

#[tokio::test]
async fn calls_beyond_the_limit_are_refused_and_the_others_succeed() {
    let node = start("a", &[]).await;
    let desk = DeskClient::from(
        node.groups()
            .named_with("desk", WaitLimits::default().calls(1)),
    );

    let excess = async {
        assert_eq!(desk.total().await, Err(AskError::Refused.into()));
        assert!(desk.add(1).await.unwrap_err().is_full());
        node.groups().register("desk", &desk_on(&node)).unwrap();
    };
    let (total, ()) = tokio::join!(biased; desk.total(), excess);
    assert_eq!(total, Ok(0));
}

#[tokio::test]
async fn waiting_call_fails_when_its_own_node_shuts_down() {
    let node = start("a", &[]).await;
    let desk = DeskClient::from(node.groups().named("desk"));

    let (told, ()) = tokio::join!(biased; desk.add(1), node.shutdown());
    assert!(matches!(
        told,
        Err(ClusterTellError::Remote(RemoteTellError::ShutDown(_)))
    ));
}

#[tokio::test]
async fn monitor_of_a_name_without_a_holder_reports_that() {
    let node = start("a", &[]).await;
    let mut monitor = node.groups().named::<DeskMsg>("desk").monitor();

    let reason = monitor.next().await.unwrap().reason().to_string();
    assert!(reason.contains("it has no holder"), "{reason}");
    assert!(monitor.next().await.is_none());
}

#[tokio::test]
async fn drain_gets_the_accepted_tells_of_an_actor_that_has_had_many_names() {
    let mut links = LinkConfig::default();
    links.message_bytes_max = 4096;
    let a = start_with("a", config("a").links(links)).await;
    let b = start("b", &[&a]).await;
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let actor = a.system().spawn_with(options, Desk::default()).unwrap();
    for session in 0..1000 {
        let name = format!("session/{session}");
        a.expose(&name, &actor).unwrap();
        a.withdraw(&name);
    }
    a.groups().register("desk", &actor).unwrap();
    let desk = DeskClient::from(b.groups().named("desk"));
    assert_eq!(desk.total().await, Ok(0));

    let (open, gate) = tokio::sync::oneshot::channel();
    actor.tell(DeskMsg::WaitAt(gate)).await.unwrap();
    for _ in 0..10 {
        desk.add(1).await.unwrap();
    }
    let drain = async {
        actor.drain();
        until("the announcement", || {
            !b.groups().addresses("~stopped").is_empty()
        })
        .await;
        open.send(()).unwrap();
    };
    let (total, ()) = tokio::join!(biased; desk.total(), drain);
    assert_eq!(total, Ok(10));
}

fn is_pending(future: Pin<&mut impl Future>) -> bool {
    let mut context = std::task::Context::from_waker(Waker::noop());
    future.poll(&mut context).is_pending()
}

/// Blocks a desk whose mailbox holds one message, and fills that mailbox. Returns the gate.
async fn block(desk: &ActorRef<DeskMsg>) -> tokio::sync::oneshot::Sender<()> {
    let (open, gate) = tokio::sync::oneshot::channel();
    desk.tell(DeskMsg::WaitAt(gate)).await.unwrap();
    desk.tell(DeskMsg::Add(0)).await.unwrap();
    open
}

fn small_desk_on(node: &Node) -> ActorRef<DeskMsg> {
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    node.system().spawn_with(options, Desk::default()).unwrap()
}

#[tokio::test]
async fn call_that_sees_its_refusal_after_the_restart_goes_to_the_next_incarnation() {
    let node = start("a", &[]).await;
    let factory = |_: Init<DeskMsg>| async { Ok(Some(Desk::default())) };
    let spec = HostSpec::new("/desk").mailbox(Mailbox::bounded(1));
    let hosted = node.system().host(spec, factory, Arc::new(Unobserved));
    let (holder, host) = hosted.unwrap();
    node.groups().register("desk", &holder).unwrap();
    host.start();
    let open = block(&holder).await;

    let desk = DeskClient::from(node.groups().named("desk"));
    let mut telling = pin!(async { desk.add(7).await });
    let mut asking = pin!(async { desk.total().await });
    assert!(is_pending(telling.as_mut()) && is_pending(asking.as_mut()));

    host.stop(false);
    open.send(()).unwrap();
    until("the exit", || holder.state() != AddressState::Running).await;
    host.mark(AddressState::Stopped);
    host.start();
    until("the start", || holder.state() == AddressState::Running).await;

    soon(telling).await.unwrap();
    assert_eq!(soon(asking).await, Ok(7));
}

#[tokio::test(start_paused = true)]
async fn wait_for_capacity_leaves_the_time_to_wait_for_a_holder() {
    let node = start("a", &[]).await;
    let first = small_desk_on(&node);
    node.groups().register("desk", &first).unwrap();
    let _open = block(&first).await;

    let limit = Duration::from_secs(1);
    let limits = WaitLimits::default().time(limit);
    let desk = DeskClient::from(node.groups().named_with("desk", limits));
    let replace = async {
        tokio::time::sleep(2 * limit).await;
        first.kill();
        first.closed().await;
        tokio::time::sleep(limit / 2).await;
        node.groups().register("desk", &desk_on(&node)).unwrap();
    };

    let (told, total, ()) = tokio::join!(biased; desk.add(7), desk.total(), replace);
    told.unwrap();
    total.unwrap();
}

#[tokio::test]
async fn cancelled_leave_ends_although_an_actor_still_has_a_backlog() {
    let [a, b, _c] = cluster().await;
    let other = remote_desk(&b, &a);
    let slow = small_desk_on(&a);
    a.expose("slow", &slow).unwrap();
    let _open = block(&slow).await;
    let to_slow = b.remote(&a.id(), "slow");
    to_slow.tell(DeskMsg::Add(1)).await.unwrap();

    let refused = until_async("the leave", async || other.total().await.is_err());
    tokio::select! {
        _ = a.leave() => panic!("the backlog delays the leave"),
        () = refused => {}
    }

    until_async("the withdrawal", async || other.total().await.is_ok()).await;
}

thread_local! {
    /// The number of times that this thread has encoded a [`Counted`].
    static ENCODINGS: Cell<usize> = const { Cell::new(0) };
}

#[derive(serde::Deserialize)]
struct Counted(());

impl serde::Serialize for Counted {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        ENCODINGS.set(ENCODINGS.get() + 1);
        serializer.serialize_newtype_struct("Counted", &())
    }
}

struct Mirror;

#[treewarden_macros::actor(remote = "test/mirror", crate = facade)]
impl Mirror {
    #[ask]
    fn reflect(&self, value: Counted) -> Counted {
        value
    }

    #[ask]
    fn sees_context(&self, cx: &mut Context<Self>) -> bool {
        cx.message().is_some() || MessageContext::inherited().is_some()
    }
}

#[tokio::test]
async fn ask_by_name_is_encoded_as_often_as_one_by_reference() {
    let [a, b, _c] = cluster().await;
    for (name, host, encodings) in [("here", &a, 0), ("there", &b, 2)] {
        let mirror = host.system().spawn(Mirror);
        host.groups().register(name, &mirror).unwrap();
        let mirror = MirrorClient::from(a.groups().named(name));

        // The first message of a type can have a trial.
        soon(mirror.reflect(Counted(()))).await.unwrap();
        ENCODINGS.set(0);
        soon(mirror.reflect(Counted(()))).await.unwrap();
        assert_eq!(ENCODINGS.get(), encodings, "{name}");
        assert_eq!(soon(mirror.sees_context()).await, Ok(false), "{name}");
    }
}
