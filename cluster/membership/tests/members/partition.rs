//! Partition policies in running agents, on real sockets of the loopback interface.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tokio::sync::watch;
use treewarden_membership::agent::{
    Agent, AgentConfig, AgentError, AgentHandle, Events, Preset, Rejoin, Seed,
};
use treewarden_membership::partition::{
    DownAfter, KeepMajority, Lease, LeaseAnswer, LeaseFuture, LeaseMajority, OfTwo,
    PartitionPolicy, Undecided, Verdict, View,
};
use treewarden_membership::swim::{DownReason, Event, NodeId, State};
use treewarden_test_support::{soon, until};

const LIMIT: Duration = Duration::from_secs(30);

/// How long the view has to be stable.
const STABLE_AFTER: Duration = Duration::from_millis(200);

fn config(node: &str, seeds: &[&AgentHandle]) -> AgentConfig {
    let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    let key = super::key(1);
    let mut config = AgentConfig::new("test", node, any_port, key, Preset::Local);
    config.rejoin = Rejoin::Never;
    config.policy = Box::new(KeepMajority::new(STABLE_AFTER));
    config.seeds = seeds.iter().map(|seed| Seed::Addr(seed.addr())).collect();
    config
}

async fn next<R>(events: &mut Events, select: impl Fn(Event) -> Option<R>) -> R {
    let wait = async {
        loop {
            if let Some(found) = select(events.next().await.expect("the agent runs")) {
                return found;
            }
        }
    };
    tokio::time::timeout(LIMIT, wait)
        .await
        .expect("waited in vain for an event")
}

/// Starts two agents, with `change` applied to both configurations, and waits until they meet.
async fn two(change: impl Fn(&mut AgentConfig)) -> (AgentHandle, AgentHandle) {
    let mut first = config("a", &[]);
    change(&mut first);
    let first = Agent::start(first).await.expect("the first agent starts");
    let mut events = first.subscribe();
    let mut second = config("b", &[&first]);
    change(&mut second);
    let second = Agent::start(second).await.expect("the second agent starts");
    next(&mut events, |event| {
        matches!(event, Event::MemberJoined(_)).then_some(())
    })
    .await;
    (first, second)
}

fn down(event: Event) -> Option<(NodeId, DownReason)> {
    match event {
        Event::MemberDown { id, reason, .. } => Some((id, reason)),
        _ => None,
    }
}

#[tokio::test]
async fn two_node_split_needs_an_operator_unless_of_two_is_set() {
    let (a, b) = two(|_| {}).await;
    let mut events = a.subscribe();
    b.shutdown().await;
    let undecided = |event| match event {
        Event::PartitionUndecided { reason } => Some(reason),
        _ => None,
    };
    assert_eq!(next(&mut events, undecided).await, Undecided::TwoNodes);
    assert_eq!(a.member("b").unwrap().state, State::Unreachable);
    a.down(&b.id().name).await.unwrap();
    let told = next(&mut events, down).await;
    assert_eq!(told, (b.id(), DownReason::Operator));

    let (a, b) = two(|config| {
        config.policy = Box::new(KeepMajority::new(STABLE_AFTER).of_two(OfTwo::KeepOldest));
    })
    .await;
    let mut events = a.subscribe();
    b.shutdown().await;
    let told = next(&mut events, down).await;
    assert_eq!(told, (b.id(), DownReason::Policy));
}

#[tokio::test]
async fn infinite_stability_window_leaves_members_unreachable() {
    let (a, b) = two(|config| config.policy = Box::new(DownAfter::new(Duration::MAX))).await;
    let mut events = a.subscribe();
    b.shutdown().await;
    let lost = |event| match event {
        Event::MemberUnreachable { id, .. } => Some(id),
        _ => None,
    };
    assert_eq!(next(&mut events, lost).await, b.id());
    assert!(a.stats().await.is_ok(), "it goes on");
    assert_eq!(a.member("b").unwrap().state, State::Unreachable);
}

/// Grants or refuses, or never answers.
#[derive(Clone, Copy, Debug)]
struct Registrar(Option<LeaseAnswer>);

impl Lease for Registrar {
    fn acquire(&self, _owner: &NodeId) -> LeaseFuture<'_> {
        Box::pin(async {
            match self.0 {
                Some(answer) => answer,
                None => std::future::pending().await,
            }
        })
    }
}

#[tokio::test]
async fn side_survives_only_if_the_lease_is_granted_in_time() {
    let check = async |answer, goes_on: bool| {
        let (a, b) = two(|config| {
            config.policy = Box::new(
                LeaseMajority::new(STABLE_AFTER).minority_waits(Duration::from_millis(100)),
            );
            config.lease = Some(std::sync::Arc::new(Registrar(answer)));
            config.lease_timeout = Duration::from_millis(100);
        })
        .await;
        let mut events = a.subscribe();
        b.shutdown().await;
        let outcome = |event| match event {
            Event::MemberDown { id, .. } => Some(Some(id)),
            Event::SelfDown { .. } => Some(None),
            _ => None,
        };
        let expected = goes_on.then(|| b.id());
        assert_eq!(next(&mut events, outcome).await, expected, "{answer:?}");
    };
    tokio::join!(
        check(Some(LeaseAnswer::Granted), true),
        check(Some(LeaseAnswer::Refused), false),
        check(None, false),
    );
}

/// A lease that panics, like an implementation that assumes its database is always available.
#[derive(Debug)]
struct Broken;

impl Lease for Broken {
    fn acquire(&self, _owner: &NodeId) -> LeaseFuture<'_> {
        Box::pin(async { panic!("there is no connection") })
    }
}

#[tokio::test]
async fn a_lease_that_panics_counts_as_refused() {
    let (a, b) = two(|config| {
        config.policy = Box::new(LeaseMajority::new(STABLE_AFTER));
        config.lease = Some(std::sync::Arc::new(Broken));
    })
    .await;
    let mut events = a.subscribe();
    b.shutdown().await;
    let yields = |event| matches!(event, Event::SelfDown { .. }).then_some(());
    next(&mut events, yields).await;
}

#[tokio::test]
async fn a_policy_that_needs_a_lease_does_not_start_without_one() {
    let mut config = config("a", &[]);
    config.policy = Box::new(LeaseMajority::new(STABLE_AFTER));
    let error = Agent::start(config).await.unwrap_err();
    assert!(matches!(error, AgentError::LeaseNeeded), "{error}");
}

/// Policies and singletons that select by age treat the smaller boot as the older process.
#[tokio::test]
async fn boots_increase_for_agents_started_in_quick_succession() {
    let mut agents = Vec::new();
    for _ in 0..50 {
        agents.push(Agent::start(config("a", &[])).await.expect("it starts"));
    }
    assert!(agents.is_sorted_by(|first, second| first.id().boot < second.id().boot));
}

/// Waits indefinitely, and publishes the number of members on its side.
#[derive(Debug)]
struct Patient(watch::Sender<usize>);

impl PartitionPolicy for Patient {
    fn decide(&self, view: &View) -> Verdict {
        let side = view.reachable.len() + view.silent.len() + view.newcomers.len();
        self.0.send_replace(side);
        Verdict::WaitFor(Duration::MAX)
    }
}

#[tokio::test]
async fn waiting_policy_is_consulted_when_a_member_joins_or_leaves() {
    let (sender, mut side) = watch::channel(0);
    let mut first = config("a", &[]);
    first.policy = Box::new(Patient(sender));
    let a = Agent::start(first).await.unwrap();
    let mut until_side_has = async |size: usize| {
        soon(side.wait_for(|side| *side == size)).await.unwrap();
    };

    let b = Agent::start(config("b", &[&a])).await.unwrap();
    until("the agents have met", || a.member("b").is_some()).await;
    b.shutdown().await;
    until_side_has(1).await;

    let mut third = config("c", &[&a]);
    third.policy = Box::new(DownAfter::new(Duration::MAX));
    let c = Agent::start(third).await.unwrap();
    until_side_has(2).await;
    c.leave().await.unwrap();
    until_side_has(1).await;
}
