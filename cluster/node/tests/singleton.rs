//! Singletons of running nodes, on real sockets of the loopback interface.

use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use treewarden_cluster::Node;
use treewarden_cluster::membership::{Metadata, State};
use treewarden_cluster::singleton::{SingletonCommand, SingletonConfig, SingletonElection};
use treewarden_runtime::System;
use treewarden_test_node as test_node;

const LIMIT: Duration = Duration::from_secs(30);
const MARGIN: Duration = Duration::from_secs(2);

/// A log of when each node started and stopped the work.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<Entry>>>);

#[derive(Clone, Debug, PartialEq)]
struct Entry {
    node: String,
    /// The epoch of a start, or `None` for a stop.
    epoch: Option<u64>,
    at: Instant,
}

impl Log {
    fn note(&self, node: &str, epoch: Option<u64>) {
        self.0.lock().unwrap().push(Entry {
            node: node.to_owned(),
            epoch,
            at: Instant::now(),
        });
    }

    fn all(&self) -> Vec<Entry> {
        self.0.lock().unwrap().clone()
    }

    /// Returns how often the work was started.
    fn begun(&self) -> usize {
        let all = self.all();
        all.iter().filter(|entry| entry.epoch.is_some()).count()
    }

    /// Waits until that node has begun.
    async fn until_begun(&self, node: &str) -> Entry {
        let wait = async {
            loop {
                let all = self.all();
                let begun = |entry: &&Entry| entry.node == node && entry.epoch.is_some();
                if let Some(entry) = all.iter().rfind(begun) {
                    return entry.clone();
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        let waited = tokio::time::timeout(LIMIT, wait).await;
        waited.unwrap_or_else(|_| panic!("{node} never begins: {:?}", self.all()))
    }
}

/// Starts a node that takes part in the election. Its work takes a moment to stop.
async fn start(name: &str, role: &str, seeds: &[&Node], log: &Log) -> Node {
    let system = System::new(name);
    let config = test_node::config(name)
        .metadata(Metadata {
            roles: vec![role.to_owned()],
            ..Metadata::default()
        })
        .seeds(seeds.iter().map(|seed| seed.local_addr()));
    let node = Node::start(&system, config).await.unwrap();
    // These tests have no partitions, and a pause on a busy machine must not stop the work.
    let mut config = SingletonConfig::new(MARGIN);
    config.contact = LIMIT / 3;
    let mut election = node.singleton("work", config.role("worker"));
    let name = name.to_owned();
    let log = log.clone();
    tokio::spawn(async move {
        while let Some(command) = election.next().await {
            match command {
                SingletonCommand::Begin(term) => log.note(&name, Some(term.epoch)),
                SingletonCommand::Stop => {
                    tokio::time::sleep(Duration::from_millis(50)).await;
                    log.note(&name, None);
                    election.stopped();
                }
            }
        }
    });
    let knows_all = async {
        while node.members().len() < seeds.len() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(LIMIT, knows_all).await.unwrap();
    node
}

#[tokio::test]
async fn the_oldest_with_the_role_works_and_hands_over_when_it_leaves() {
    let log = Log::default();
    let front = start("front", "front", &[], &log).await;
    let a = start("a", "worker", &[&front], &log).await;
    let by_a = log.until_begun("a").await;
    let b = start("b", "worker", &[&front, &a], &log).await;
    assert_eq!(
        log.all().len(),
        1,
        "the front, which is older, has not the role"
    );
    a.leave().await.unwrap();
    let by_b = log.until_begun("b").await;
    let all = log.all();
    let nodes: Vec<_> = all
        .iter()
        .map(|entry| (&*entry.node, entry.epoch))
        .collect();
    assert_eq!(nodes, [("a", by_a.epoch), ("a", None), ("b", by_b.epoch)]);
    assert!(by_b.epoch > by_a.epoch);
    for node in [a, b, front] {
        node.shutdown().await;
    }
    assert_eq!(log.all().len(), 4, "b has stopped as well");
}

#[tokio::test]
async fn the_work_of_a_node_that_dies_begins_elsewhere_after_it_was_declared_down() {
    let log = Log::default();
    let a = start("a", "worker", &[], &log).await;
    let by_a = log.until_begun("a").await;
    let b = start("b", "worker", &[&a], &log).await;
    // Boots are derived from the clock, so pause to make `b` clearly older than `c`.
    tokio::time::sleep(Duration::from_millis(5)).await;
    let c = start("c", "worker", &[&a, &b], &log).await;
    let lived_at = Instant::now();
    // Simulate a crash: the node does not leave, and never learns that it was declared down.
    a.agent().shutdown().await;
    let is_down = async {
        let down = |node: &Node| {
            let member = node.member("a");
            member.is_some_and(|member| member.state.is_down())
        };
        // Track the last check at which the successor did not see the verdict, because the next
        // check may run much later than the verdict.
        let mut not_down_at = lived_at;
        while !down(&b) {
            not_down_at = Instant::now();
            assert_eq!(log.begun(), 1, "unreachable moves nothing");
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        while !down(&c) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        not_down_at
    };
    let not_down_at = tokio::time::timeout(LIMIT, is_down).await.unwrap();
    let by_b = log.until_begun("b").await;
    assert!(
        by_b.at >= not_down_at + MARGIN,
        "not before the margin is over"
    );
    assert!(by_b.epoch > by_a.epoch);
    assert_eq!(c.member("b").map(|b| b.state), Some(State::Alive));
    assert_eq!(log.begun(), 2, "and nowhere else");
}

#[tokio::test]
async fn the_work_ends_with_a_node_that_is_dropped() {
    let node = test_node::start("a", &[]).await;
    let mut election = node.singleton("work", SingletonConfig::new(MARGIN));
    let next = async |election: &mut SingletonElection| {
        tokio::time::timeout(LIMIT, election.next()).await.unwrap()
    };
    assert!(matches!(
        next(&mut election).await,
        Some(SingletonCommand::Begin(_))
    ));
    drop(node);
    assert_eq!(next(&mut election).await, Some(SingletonCommand::Stop));
    election.stopped();
    assert_eq!(next(&mut election).await, None);
}

#[tokio::test]
async fn without_a_margin_the_work_begins_at_once() {
    let node = test_node::start("a", &[]).await;
    let mut election = node.singleton("work", SingletonConfig::new(Duration::ZERO));
    let begun = tokio::time::timeout(LIMIT, election.next()).await.unwrap();
    assert!(matches!(begun, Some(SingletonCommand::Begin(_))));
}

#[tokio::test]
async fn the_work_moves_when_its_host_loses_the_role() {
    let log = Log::default();
    let a = start("a", "worker", &[], &log).await;
    log.until_begun("a").await;
    let b = start("b", "worker", &[&a], &log).await;
    a.agent().set_metadata(Metadata::default()).await.unwrap();
    log.until_begun("b").await;
    let nodes: Vec<_> = log
        .all()
        .iter()
        .map(|entry| (entry.node.clone(), entry.epoch.is_some()))
        .collect();
    let expected = [("a", true), ("a", false), ("b", true)];
    assert_eq!(
        nodes,
        expected.map(|(node, begun)| (node.to_owned(), begun))
    );
    b.shutdown().await;
}

#[tokio::test]
async fn work_that_has_stopped_on_its_own_begins_again() {
    let node = test_node::start("a", &[]).await;
    let mut election = node.singleton("work", SingletonConfig::new(Duration::ZERO));
    let mut epochs = Vec::new();
    while epochs.len() < 2 {
        let command = tokio::time::timeout(LIMIT, election.next()).await.unwrap();
        if let Some(SingletonCommand::Begin(term)) = command {
            epochs.push(term.epoch);
        }
        election.stopped();
        assert!(!election.is_working());
    }
    assert!(epochs[0] < epochs[1]);
}

#[tokio::test]
async fn work_does_not_begin_once_a_leave_has_found_none() {
    const PAUSE: Duration = Duration::from_millis(100);
    let node = test_node::start("a", &[]).await;
    let mut at_once = SingletonConfig::new(LIMIT);
    at_once.settling = Duration::ZERO;
    let mut election = node.singleton("work", at_once);

    // The first poll starts the check of the contact, so the second one could begin the work.
    assert!(poll_once(pin!(election.next())).is_pending());
    tokio::time::sleep(PAUSE).await;

    // The lock of the view holds that poll up in the middle of its decision.
    let runtime = tokio::runtime::Handle::current();
    let mut leave = pin!(node.leave());
    let deciding = node.agent().look_by_age(|_| {
        let deciding = std::thread::spawn(move || {
            let _entered = runtime.enter();
            poll_once(pin!(election.next()))
        });
        std::thread::sleep(PAUSE);
        assert!(poll_once(leave.as_mut()).is_pending());
        deciding
    });
    assert_eq!(deciding.join().unwrap(), Poll::Pending);
}

fn poll_once<F: Future>(future: Pin<&mut F>) -> Poll<F::Output> {
    future.poll(&mut Context::from_waker(Waker::noop()))
}
