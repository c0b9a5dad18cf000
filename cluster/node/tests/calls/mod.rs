//! Generated clients and `ActorHandle`: one way to call an actor, wherever it runs.

mod encoding;
mod names;
mod references;
mod shapes;

use std::num::NonZeroU64;
use std::time::Duration;

use treewarden_cluster::Node;
use treewarden_cluster::groups::{BlockingCallError, ClusterTellError};
use treewarden_cluster::remote::{RemoteAskError, RemoteTellError};
use treewarden_runtime::{
    ActorRef, Context, Mailbox, MessageContext, MonitorEvent, Reply, Router, Routing, SpawnOptions,
};
use treewarden_test_node::start;
use treewarden_test_support::{DEADLINE, soon, until};

/// The paths that generated code expects in the facade, which depends on this crate.
mod facade {
    pub(super) use treewarden_cluster as cluster;
    pub(super) use treewarden_runtime as runtime;
}

#[derive(Default)]
struct Desk {
    total: u64,
    friend: Option<DeskClient>,
    exits: Vec<String>,
    unanswered: Vec<Reply<()>>,
}

#[treewarden_macros::actor(remote = "test/desk", crate = facade)]
impl Desk {
    #[tell]
    fn add(&mut self, n: u64) {
        self.total += n;
    }

    #[ask]
    fn total(&self) -> u64 {
        self.total
    }

    #[ask]
    fn count_and_never_reply(&mut self, reply: Reply<()>) {
        self.total += 1;
        self.unanswered.push(reply);
    }

    /// Keeps the later messages in the mailbox until the gate opens.
    #[tell(local)]
    async fn wait_at(&mut self, gate: tokio::sync::oneshot::Receiver<()>) {
        gate.await.unwrap();
    }

    #[ask]
    fn befriend(&mut self, friend: DeskClient, cx: &mut Context<Self>) {
        cx.monitor(&friend, DeskMsg::FriendExited);
        self.friend = Some(friend);
    }

    #[ask]
    fn friend(&self) -> Option<DeskClient> {
        self.friend.clone()
    }

    #[tell(local)]
    fn friend_exited(&mut self, event: MonitorEvent) {
        if let MonitorEvent::Gone { reason, .. } = event {
            self.exits.push(reason.kind().to_owned());
        }
    }

    #[ask]
    fn exits(&self) -> Vec<String> {
        self.exits.clone()
    }

    #[ask]
    fn request_id(&self) -> Option<NonZeroU64> {
        MessageContext::inherited()?.request_id()
    }
}

fn desk_on(node: &Node) -> ActorRef<DeskMsg> {
    node.system().spawn(Desk::default())
}

/// Returns the client with which `caller` reaches a new desk on `host`.
fn remote_desk(caller: &Node, host: &Node) -> DeskClient {
    host.expose("desk", &desk_on(host)).unwrap();
    caller.remote(&host.id(), "desk").into()
}

async fn cluster() -> [Node; 3] {
    let a = start("a", &[]).await;
    let b = start("b", &[&a]).await;
    let c = start("c", &[&a]).await;
    let nodes = [a, b, c];
    until("all to join", || {
        nodes.iter().all(|node| node.members().len() == 2)
    })
    .await;
    nodes
}

#[tokio::test]
async fn one_client_calls_actors_names_and_routers() {
    let [a, b, _c] = cluster().await;
    a.groups().register("here", &desk_on(&a)).unwrap();
    b.groups().register("there", &desk_on(&b)).unwrap();
    b.groups().join("desks", &desk_on(&b)).unwrap();
    until("the group", || !a.groups().addresses("desks").is_empty()).await;

    let router = Router::new(Routing::RoundRobin);
    router.add(desk_on(&a));

    let clients: [DeskClient; 6] = [
        desk_on(&a).into(),
        remote_desk(&a, &b),
        a.groups().named("here").into(),
        a.groups().named("there").into(),
        router.into(),
        a.groups().router("desks", Routing::RoundRobin).into(),
    ];
    for desk in &clients {
        soon(desk.add(40)).await.unwrap();
        desk.try_add(2).unwrap();
        assert_eq!(soon(desk.total()).await, Ok(42), "{desk:?}");
        assert_eq!(
            clients
                .iter()
                .filter(|other| **other == desk.clone())
                .count(),
            1
        );
    }

    for desk in clients {
        assert_eq!(
            desk.total().blocking(DEADLINE),
            Err(BlockingCallError::InAsyncContext)
        );
        let total = on_thread(move || {
            desk.add(1).blocking(DEADLINE).unwrap();
            desk.total().blocking(DEADLINE)
        });
        assert_eq!(total.await, Ok(43));
    }
}

/// Runs `work` on a thread that has no runtime.
async fn on_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let thread = std::thread::spawn(work);
    until("the thread", || thread.is_finished()).await;
    thread.join().unwrap()
}

#[tokio::test]
async fn blocking_calls_end_at_their_timeout_and_never_block_async_code() {
    let node = start("a", &[]).await;
    let desk = DeskClient::from(node.groups().named("desk"));
    let told = desk.add(1).blocking(DEADLINE);
    assert!(matches!(told, Err(BlockingCallError::InAsyncContext)));

    let short = Duration::from_millis(5);
    on_thread(move || {
        assert!(matches!(
            desk.add(1).blocking(short),
            Err(BlockingCallError::Timeout)
        ));
        assert!(matches!(
            desk.total().blocking(short),
            Err(BlockingCallError::Failed(_))
        ));
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn blocking_tell_that_times_out_is_never_handled() {
    let node = start("a", &[]).await;
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let actor = node.system().spawn_with(options, Desk::default()).unwrap();
    node.groups().register("desk", &actor).unwrap();
    node.groups().join("desks", &actor).unwrap();

    let router = Router::new(Routing::RoundRobin);
    router.add(actor.clone());

    let clients: [DeskClient; 4] = [
        actor.into(),
        router.into(),
        node.groups().named("desk").into(),
        node.groups().router("desks", Routing::RoundRobin).into(),
    ];
    let mut accepted = 0;
    for desk in clients {
        // The actor frees capacity all the time, so it sometimes does so at the moment of a timeout.
        let caller = desk.clone();
        let is_accepted = move |_: &u32| caller.add(1).blocking(Duration::ZERO).is_ok();
        accepted += on_thread(|| (0..50_000).filter(is_accepted).count()).await;
        assert_eq!(soon(desk.total()).await, Ok(accepted as u64), "{desk:?}");
    }
}

#[tokio::test]
async fn blocking_ask_through_a_local_router_sends_its_context() {
    let router = Router::new(Routing::RoundRobin);
    router.add(treewarden_runtime::System::new("test").spawn(Desk::default()));
    let desk = DeskClient::from(router);

    let id = NonZeroU64::new(7).unwrap();
    let context = MessageContext::new().with_request_id(id);
    let seen = on_thread(move || desk.request_id().context(context).blocking(DEADLINE));
    assert_eq!(seen.await, Ok(Some(id)));
}

#[tokio::test]
async fn client_of_a_local_actor_has_blocking_calls_too() {
    struct Sum(u64);

    #[treewarden_macros::actor(crate = facade)]
    impl Sum {
        #[tell]
        fn add(&mut self, n: u64) {
            self.0 += n;
        }

        #[ask]
        fn total(&self) -> u64 {
            self.0
        }
    }

    let sum = SumClient::from(treewarden_runtime::System::new("test").spawn(Sum(0)));
    let total = on_thread(move || {
        sum.add(2).blocking(DEADLINE).unwrap();
        sum.total().blocking(DEADLINE)
    });
    assert_eq!(total.await, Ok(2));
}

#[tokio::test]
async fn empty_group_is_named_in_the_error() {
    let node = start("a", &[]).await;
    let desk = DeskClient::from(node.groups().router("desks", Routing::RoundRobin));

    let error = desk.total().await.unwrap_err();
    assert!(error.is_safe_to_retry());
    assert!(error.to_string().contains("the group \"desks\""), "{error}");
    assert!(matches!(
        desk.add(7).await.unwrap_err().into_message(),
        DeskMsg::Add(7)
    ));
}

#[tokio::test]
async fn local_message_is_returned_to_a_remote_sender() {
    let node = start("a", &[]).await;
    let (_open, gate) = tokio::sync::oneshot::channel();

    let error = remote_desk(&node, &node).wait_at(gate).await.unwrap_err();
    assert!(
        error
            .to_string()
            .contains("`Desk::wait_at` is marked `local`"),
        "{error}"
    );
}

#[tokio::test]
async fn ask_that_was_never_sent_is_safe_to_retry() {
    // The survivor of two nodes cannot declare the other down, so its dial fails.
    let a = start("a", &[]).await;
    let b = start("b", &[&a]).await;
    until("b to join", || a.member("b").is_some()).await;
    let desk = remote_desk(&a, &b);
    drop(b);

    assert_eq!(soon(desk.total()).await, Err(RemoteAskError::NotConnected));
}
