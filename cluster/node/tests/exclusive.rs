//! Tests of exclusive singletons on real loopback sockets, with a lease server that can fail.

use std::collections::HashSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::lease::{Lease, LeaseError, LeaseFuture, Token};
use treewarden_cluster::Node;
use treewarden_cluster::node::Rejoin;
use treewarden_cluster::singleton::{SingletonCommand, SingletonConfig, SingletonElection};
use treewarden_test_node::{self as test_node, start};
use treewarden_test_support::until;

use crate::server::{Fault, Server};

const LIMIT: Duration = Duration::from_secs(30);
const TTL: Duration = Duration::from_secs(2);
/// The takeover margin. The settling period is set to zero separately.
const MARGIN: Duration = Duration::from_secs(2);

fn elect(node: &Node, server: &Arc<impl Lease + 'static>) -> SingletonElection {
    elect_for(node, server, TTL)
}

fn elect_for(node: &Node, server: &Arc<impl Lease + 'static>, ttl: Duration) -> SingletonElection {
    let mut at_once = SingletonConfig::new(MARGIN);
    at_once.settling = Duration::ZERO;
    // These tests have no partitions, and a pause on a busy machine must not stop the work.
    at_once.contact = LIMIT / 3;
    node.singleton("work", at_once.exclusive(server.clone()).ttl(ttl))
}

async fn next(election: &mut SingletonElection) -> SingletonCommand {
    let told = timeout(LIMIT, election.next()).await;
    told.expect("something is told").expect("the node runs")
}

/// Waits for `Begin`, and returns its fencing token.
async fn begins(election: &mut SingletonElection) -> Token {
    match next(election).await {
        SingletonCommand::Begin(term) => term.token(),
        SingletonCommand::Stop => panic!("it has not begun"),
    }
}

#[tokio::test]
async fn the_host_begins_only_when_it_has_the_lease_and_with_its_token() {
    let server = Server::new();
    let name = "singleton/test/work";
    let other = server.acquire(name, "somebody", LIMIT).await.unwrap();
    let node = start("a", &[]).await;
    let mut election = elect(&node, &server);
    let early = timeout(TTL / 2, election.next()).await;
    assert!(early.is_err(), "{early:?}");
    assert!(!election.is_working());
    server.release(name, "somebody", other).await.unwrap();
    assert_eq!(begins(&mut election).await, Token(other.0 + 1));
    assert!(election.is_working());
}

#[tokio::test]
async fn work_stops_during_a_provider_outage_and_restarts_after_it() {
    let server = Server::new();
    let node = start("a", &[]).await;
    let mut election = elect(&node, &server);
    let mut token = begins(&mut election).await;
    // A pause on a busy machine shortens the time to stop. In that case, repeat the outage.
    let mut times_to_stop: Vec<Duration> = Vec::new();
    while times_to_stop.last().is_none_or(|time| *time < TTL / 8) {
        assert!(times_to_stop.len() < 5, "{times_to_stop:?}");
        server.set(Some(Fault::Hangs));
        assert_eq!(next(&mut election).await, SingletonCommand::Stop);
        // The work gets time to stop before the lease lapses.
        let told_at = Instant::now();
        assert!(timeout(LIMIT, election.lapsed()).await.is_ok());
        times_to_stop.push(told_at.elapsed());
        election.stopped();

        let away = timeout(TTL, election.next()).await;
        assert!(away.is_err(), "nobody could grant it: {away:?}");
        server.set(None);
        let later = begins(&mut election).await;
        assert!(later > token);
        token = later;
    }
}

#[tokio::test]
async fn leaving_node_releases_the_lease_for_its_successor() {
    // The TTL is far too long for the test to wait for its expiry.
    let ttl = 100 * LIMIT;
    let server = Server::new();
    let a = start("a", &[]).await;
    let mut first = elect_for(&a, &server, ttl);
    let token = begins(&mut first).await;
    let b = start("b", &[&a]).await;
    let mut second = elect_for(&b, &server, ttl);
    let work = tokio::spawn(async move {
        while let Some(command) = first.next().await {
            assert_eq!(command, SingletonCommand::Stop);
            first.stopped();
        }
    });
    let waits = tokio::spawn(async move { (begins(&mut second).await, second) });
    let know_each_other = async {
        while a.member("b").is_none() || b.member("a").is_none() {
            sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(LIMIT, know_each_other).await.unwrap();
    a.shutdown().await;
    let (next_token, _second) = timeout(LIMIT, waits).await.unwrap().unwrap();
    assert!(next_token > token);
    work.await.unwrap();
}

#[tokio::test]
async fn the_next_host_waits_until_the_lease_of_a_dead_one_has_run_out() {
    let server = Server::new();
    let a = start("a", &[]).await;
    let mut first = elect(&a, &server);
    let token = begins(&mut first).await;
    let b = start("b", &[&a]).await;
    sleep(Duration::from_millis(5)).await;
    let _c = start("c", &[&a, &b]).await;
    let mut second = elect(&b, &server);
    let waits = tokio::spawn(async move { (begins(&mut second).await, second) });
    // Simulate a crash: the node does not leave, and its lease is no longer renewed.
    drop(first);
    a.agent().shutdown().await;
    let (next_token, _second) = timeout(LIMIT, waits).await.unwrap().unwrap();
    assert!(next_token > token);
}

/// One node's connection to the lease server, which the test can cut.
#[derive(Debug)]
struct Way {
    server: Arc<Server>,
    is_open: AtomicBool,
}

impl Way {
    fn check(&self) -> Result<(), LeaseError> {
        let is_open = self.is_open.load(Ordering::SeqCst);
        is_open.then_some(()).ok_or(LeaseError::Unavailable {
            why: "its way is cut".into(),
        })
    }
}

impl Lease for Way {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move {
            self.check()?;
            self.server.acquire(name, owner, ttl).await
        })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        Box::pin(async move {
            self.check()?;
            self.server.release(name, owner, token).await
        })
    }
}

#[tokio::test]
async fn if_the_oldest_member_cannot_reach_the_provider_another_one_stands_in() {
    let server = Server::new();
    let way = Arc::new(Way {
        server: server.clone(),
        is_open: AtomicBool::new(true),
    });
    let a = start("a", &[]).await;
    let mut first = elect(&a, &way);
    let token = begins(&mut first).await;
    let b = start("b", &[&a]).await;
    let mut second = elect(&b, &server);
    way.is_open.store(false, Ordering::SeqCst);
    assert_eq!(next(&mut first).await, SingletonCommand::Stop);
    first.stopped();
    let asks = tokio::spawn(async move { (begins(&mut first).await, first) });
    let stand_in = begins(&mut second).await;
    assert!(stand_in > token);
    assert_eq!(second.host(), Some(b.id()));

    // The oldest member takes over again when the stand-in leaves.
    way.is_open.store(true, Ordering::SeqCst);
    let work = tokio::spawn(async move {
        while let Some(command) = second.next().await {
            assert_eq!(command, SingletonCommand::Stop);
            second.stopped();
        }
    });
    b.shutdown().await;
    let (last, _first) = timeout(LIMIT, asks).await.unwrap().unwrap();
    assert!(last > stand_in);
    work.await.unwrap();
}

#[tokio::test]
async fn member_stands_in_although_the_margin_is_zero() {
    let server = Server::new();
    let closed = Arc::new(Way {
        server: server.clone(),
        is_open: AtomicBool::new(false),
    });
    let without_margin = |lease: Arc<dyn Lease>| {
        let config = SingletonConfig::new(Duration::ZERO);
        config.exclusive(lease).ttl(TTL / 4)
    };

    // Only a cluster of three or more checks the contact with a majority.
    let a = start("a", &[]).await;
    let _oldest = a.singleton("work", without_margin(closed));
    let b = start("b", &[&a]).await;
    let _c = start("c", &[&a]).await;
    until("all to join", || b.members().len() == 2).await;

    begins(&mut b.singleton("work", without_margin(server))).await;
}

/// A connection to the lease server that loses the first response to each owner.
#[derive(Debug)]
struct Cold {
    server: Arc<Server>,
    owners: Mutex<HashSet<String>>,
    /// The result of such a request. With `None`, the request hangs.
    error: Option<LeaseError>,
}

impl Lease for Cold {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move {
            let is_first = self.owners.lock().unwrap().insert(owner.to_owned());
            let response = self.server.acquire(name, owner, ttl).await;
            match &self.error {
                _ if !is_first => response,
                Some(error) => Err(error.clone()),
                None => std::future::pending().await,
            }
        })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        self.server.release(name, owner, token)
    }
}

#[tokio::test]
async fn member_stands_in_although_its_first_response_is_lost() {
    let config = |lease: Arc<dyn Lease>| {
        let config = SingletonConfig::new(Duration::ZERO);
        config.exclusive(lease).ttl(TTL / 4)
    };
    let unknown = LeaseError::Unknown {
        why: "the connection was reset".into(),
    };

    for error in [None, Some(unknown)] {
        let server = Server::new();
        let cold = Arc::new(Cold {
            server: server.clone(),
            owners: Mutex::default(),
            error,
        });

        // The oldest member requests no lease before its election is polled.
        let a = start("a", &[]).await;
        let _oldest = a.singleton("work", config(server));
        let b = start("b", &[&a]).await;
        begins(&mut b.singleton("work", config(cold))).await;
    }
}

/// A connection to the lease server on which requests wait until the test opens it.
#[derive(Debug)]
struct Stalled {
    server: Arc<Server>,
    requested: Notify,
    is_open: watch::Sender<bool>,
}

impl Lease for Stalled {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move {
            self.requested.notify_one();
            let mut is_open = self.is_open.subscribe();
            is_open.wait_for(|is_open| *is_open).await.unwrap();
            self.server.acquire(name, owner, ttl).await
        })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        self.server.release(name, owner, token)
    }
}

#[tokio::test]
async fn request_of_a_stand_in_ends_with_its_node() {
    let server = Server::new();
    let stalled = Arc::new(Stalled {
        server: server.clone(),
        requested: Notify::new(),
        is_open: watch::Sender::new(false),
    });
    let config = |lease: Arc<dyn Lease>| {
        let config = SingletonConfig::new(Duration::ZERO);
        config.exclusive(lease).ttl(TTL / 4)
    };

    // The oldest member requests no lease before its election is polled.
    let a = start("a", &[]).await;
    let mut oldest = a.singleton("work", config(server));
    let b = start("b", &[&a]).await;
    let mut stand_in = b.singleton("work", config(stalled.clone()));
    tokio::select! {
        command = next(&mut stand_in) => panic!("{command:?}"),
        () = stalled.requested.notified() => {}
    }

    drop(b);
    assert_eq!(stand_in.next().await, None);
    stalled.is_open.send_replace(true);
    sleep(TTL / 20).await;
    begins(&mut oldest).await;
}

#[tokio::test]
async fn node_that_is_declared_down_during_its_request_does_not_stand_in() {
    let server = Server::new();
    let stalled = Arc::new(Stalled {
        server: server.clone(),
        requested: Notify::new(),
        is_open: watch::Sender::new(false),
    });
    let config = |lease: Arc<dyn Lease>| {
        let config = SingletonConfig::new(Duration::ZERO);
        config.exclusive(lease).ttl(TTL)
    };

    let a = start("a", &[]).await;
    let mut oldest = a.singleton("work", config(server));
    let b = test_node::config("b").rejoin(Rejoin::Never);
    let b = test_node::start_with("b", b.seeds([a.local_addr()])).await;
    let mut stand_in = b.singleton("work", config(stalled.clone()));
    tokio::select! {
        command = next(&mut stand_in) => panic!("{command:?}"),
        () = stalled.requested.notified() => {}
    }

    a.agent().down(&b.id().name).await.unwrap();
    until("b knows that it is down", || b.agent().state().is_down()).await;
    stalled.is_open.send_replace(true);
    let command = timeout(TTL / 4, stand_in.next()).await;
    assert!(command.is_err(), "{command:?}");
    begins(&mut oldest).await;
}
