//! The lease policy in whole clusters of state machines, in virtual time.

use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::time::Duration;

use treewarden_membership::agent::Preset;
use treewarden_membership::partition::{LeaseAnswer, LeaseMajority};
use treewarden_membership::swim::{
    BootUid, Config, Event, Identity, Machine, Metadata, NodeId, NodeName, State, Transmit,
};
use treewarden_test_support::seeds::seeds;

/// The step of the clock, and the latency of the network and of the lease provider.
const TICK: Duration = Duration::from_millis(20);

/// Each member has its index as its port, and a smaller index is an older process.
struct Cluster {
    members: Vec<Machine>,
    now: Duration,
    /// The members from this index on are behind a partition.
    majority: usize,
    /// The members that can reach the lease provider.
    with_provider: Range<usize>,
    packets: Vec<(usize, Transmit)>,
    lease_requests: Vec<(usize, u64, NodeId)>,
    lease_owner: Option<NodeId>,
}

fn address(index: usize) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, index as u16).into()
}

fn boot(now: Duration, index: usize) -> BootUid {
    BootUid(now.as_micros() as u64 + index as u64 + 1)
}

fn process(config: &Config, now: Duration, index: usize, seed: u64) -> Machine {
    let identity = Identity {
        id: NodeId {
            name: NodeName::new(&format!("n{index}")).unwrap(),
            boot: boot(now, index),
        },
        addr: address(index),
        metadata: Metadata::default(),
    };
    let policy = Box::new(LeaseMajority::new(Preset::Lan.stable_after()));
    let seed = seed * 1000 + index as u64;
    let mut member = Machine::new(now, config.clone(), identity, policy, seed).unwrap();
    member.join(now, &[address(0)]).unwrap();
    member
}

impl Cluster {
    fn start(config: &Config, size: usize, seed: u64) -> Self {
        let start = |index| process(config, Duration::ZERO, index, seed);
        let mut cluster = Self {
            members: (0..size).map(start).collect(),
            now: Duration::ZERO,
            majority: size,
            with_provider: 0..0,
            packets: Vec::new(),
            lease_requests: Vec::new(),
            lease_owner: None,
        };
        cluster.run_until(|member| member.live_count() == size);
        cluster
    }

    /// Runs until the condition holds for all members of the majority.
    fn run_until(&mut self, is_so: impl Fn(&Machine) -> bool) {
        let limit = self.now + Duration::from_secs(300);
        while !self.members[..self.majority].iter().all(&is_so) {
            assert!(self.now < limit, "the condition never holds");
            self.tick();
        }
    }

    fn tick(&mut self) {
        self.now += TICK;
        let now = self.now;

        for (from, Transmit { to, bytes }) in std::mem::take(&mut self.packets) {
            let to = usize::from(to.port());
            if (from < self.majority) == (to < self.majority) {
                let receiver = &mut self.members[to];
                receiver.handle_packet(now, address(from), &bytes).unwrap();
            }
        }

        for (index, number, owner) in std::mem::take(&mut self.lease_requests) {
            let is_granted = self.with_provider.contains(&index)
                && *self.lease_owner.get_or_insert(owner.clone()) == owner;
            let answer = if is_granted {
                LeaseAnswer::Granted
            } else {
                LeaseAnswer::Refused
            };
            self.members[index].handle_lease(now, number, answer);
        }

        for (index, member) in self.members.iter_mut().enumerate() {
            if member.poll_timeout().is_some_and(|due| due <= now) {
                member.handle_timeout(now);
            }
            while let Some(transmit) = member.poll_transmit() {
                self.packets.push((index, transmit));
            }
            while let Some(event) = member.poll_event() {
                match event {
                    Event::LeaseWanted { number, owner } => {
                        self.lease_requests.push((index, number, owner));
                    }
                    Event::RejoinPossible => member.rejoin(now, boot(now, index)).unwrap(),
                    _ => {}
                }
            }
        }
    }

    /// Partitions the cluster for five minutes, and returns the members that are up by then.
    fn survivors(&mut self, majority: usize, with_provider: Range<usize>) -> Vec<usize> {
        self.majority = majority;
        self.with_provider = with_provider;
        let end = self.now + Duration::from_secs(300);
        while self.now < end {
            self.tick();
        }
        let is_up = |index: &usize| self.members[*index].state() == State::Alive;
        (0..self.members.len()).filter(is_up).collect()
    }

    fn heal(&mut self) {
        let size = self.members.len();
        self.majority = size;
        self.run_until(|member| member.state() == State::Alive && member.live_count() == size);
    }

    /// Cuts off the youngest members, and returns how many of the others have gone down.
    fn casualties_of_losing(mut self, lost: usize) -> usize {
        self.majority -= lost;
        let majority = self.majority;
        self.with_provider = 0..majority;
        self.run_until(|member| {
            let has_decided = member.live_count() <= majority && member.unreachable_count() == 0;
            has_decided || member.state().is_down()
        });
        let side = self.members[..majority].iter();
        side.filter(|member| member.state() != State::Alive).count()
    }
}

#[test]
fn all_members_of_the_majority_are_granted_the_lease() {
    let mut casualties = Vec::new();
    for seed in seeds(6) {
        for (size, lost) in [(5, 1), (12, 1), (20, 3)] {
            let count = Cluster::start(&Config::lan(), size, seed).casualties_of_losing(lost);
            if count > 0 {
                casualties.push(format!("seed {seed}: {count} of {size}"));
            }
        }
    }
    assert!(casualties.is_empty(), "{casualties:#?}");
}

#[test]
fn majority_stays_down_while_a_minority_with_the_lease_continues() {
    for seed in seeds(3) {
        let mut cluster = Cluster::start(&Config::lan(), 5, seed);
        assert_eq!(cluster.survivors(3, 3..5), [3, 4]);

        // The lease expires, although the minority continues.
        cluster.lease_owner = None;
        assert_eq!(cluster.survivors(3, 0..5), [3, 4]);
        cluster.heal();
    }
}

#[test]
fn majority_rejoins_through_a_lone_survivor() {
    let mut cluster = Cluster::start(&Config::lan(), 3, 0);
    assert_eq!(cluster.survivors(2, 2..3), [2]);
    cluster.heal();
}

#[test]
fn cluster_revives_without_the_provider_once_no_member_is_missing() {
    for restarts in [false, true] {
        let mut cluster = Cluster::start(&Config::lan(), 3, 0);
        assert!(cluster.survivors(2, 0..0).is_empty());
        if restarts {
            cluster.members[2] = process(&Config::lan(), cluster.now, 2, 1);
        }
        cluster.heal();
    }
}

#[test]
fn one_of_two_continues_without_confirmations_of_suspicions() {
    let mut config = Config::lan();
    config.suspicion_confirmations = 0;
    assert_eq!(Cluster::start(&config, 2, 0).casualties_of_losing(1), 0);
}
