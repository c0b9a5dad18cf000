//! Tests the contact check in large clusters. Only the holder is a state machine. The other members
//! just respond to its pings.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::Machine;
use crate::partition::KeepMajority;
use crate::swim::metadata::Record;
use crate::swim::wire::{Body, Header, Packet, PacketWriter};
use crate::swim::{BootUid, Config, Identity, MemberInfo, Metadata, NodeId, NodeName, Rng, State};

const MS: Duration = Duration::from_millis(1);
const STEP: Duration = Duration::from_millis(5);
const CONTACT: Duration = Duration::from_millis(1500);
const SIZES: [usize; 4] = [11, 30, 101, 1000];

fn id(index: usize) -> NodeId {
    NodeId {
        name: NodeName::new(&format!("n{index}")).unwrap(),
        boot: BootUid(1),
    }
}

fn addr(index: usize) -> SocketAddr {
    ([127, 0, 0, 1], index as u16).into()
}

/// A response that is in transit.
struct Ack {
    arrives_at: Duration,
    from: usize,
    seq: u64,
}

/// The member with the index 0, and its network.
struct Holder {
    machine: Machine,
    now: Duration,
    /// The members with a smaller index respond.
    side: usize,
    round_trip: Duration,
    /// The probability that a ping or its response is lost.
    loss: f64,
    rng: Rng,
    acks: VecDeque<Ack>,
    pings: usize,
    /// The greatest number of pings in one step.
    burst: usize,
}

impl Holder {
    /// Returns a holder that has checked its contact until no member counts as new.
    fn among(size: usize) -> Self {
        let identity = Identity {
            id: id(0),
            addr: addr(0),
            metadata: Metadata::default(),
        };
        let policy = Box::new(KeepMajority::new(60 * CONTACT));
        let mut machine = Machine::new(STEP, Config::lan(), identity, policy, 1).unwrap();
        let member = |index| MemberInfo {
            id: id(index),
            state: State::Alive,
            incarnation: 0,
            record: Arc::new(Record {
                addr: addr(index),
                ..Record::clone(machine.record())
            }),
            since: STEP,
        };
        let members: Vec<_> = (1..size).map(member).collect();
        machine.take_over(STEP, &members).unwrap();

        let mut holder = Self {
            machine,
            now: STEP,
            side: size,
            round_trip: STEP,
            loss: 0.0,
            rng: Rng::new(1),
            acks: VecDeque::new(),
            pings: 0,
            burst: 0,
        };
        assert_eq!(holder.failed_checks(8), 0);
        holder
    }

    fn run(&mut self, span: Duration) {
        let end = self.now + span;
        while self.now < end {
            self.send_pings();
            self.now += STEP;
            self.deliver_acks();
            self.machine.handle_timeout(self.now);
        }
    }

    fn send_pings(&mut self) {
        let pings_before = self.pings;
        while let Some(transmit) = self.machine.poll_transmit() {
            let Body::Ping { seq } = Packet::decode(&transmit.bytes).unwrap().body else {
                continue;
            };
            self.pings += 1;
            let from = usize::from(transmit.to.port());
            if from < self.side && !self.rng.chance(self.loss) {
                self.acks.push_back(Ack {
                    arrives_at: self.now + self.round_trip,
                    from,
                    seq,
                });
            }
        }
        self.burst = self.burst.max(self.pings - pings_before);
    }

    fn deliver_acks(&mut self) {
        let arrived = self.acks.partition_point(|ack| ack.arrives_at <= self.now);
        for Ack { from, seq, .. } in self.acks.drain(..arrived) {
            let version = self.machine.version_for(addr(from), None);
            let header = Header {
                from: id(from),
                ..self.machine.header(version, false)
            };
            let packet = PacketWriter::new(&header, &Body::Ack { seq }, 1400).finish();
            let handled = self.machine.handle_packet(self.now, addr(from), &packet);
            handled.unwrap();
        }
    }

    /// Checks the contact as often as a singleton does, and returns the number of failures.
    fn failed_checks(&mut self, checks: usize) -> usize {
        let fails = |_: &usize| {
            self.run(CONTACT / 6);
            !self.machine.is_in_touch(self.now, CONTACT)
        };
        (0..checks).filter(fails).count()
    }

    /// Asks for a confirmation as a singleton does after a pause.
    fn is_confirmed(&mut self) -> bool {
        let began = self.now;
        (0..10).any(|_| {
            self.run(25 * MS);
            self.machine.is_confirmed(self.now, self.now - began, None)
        })
    }
}

#[test]
fn half_of_the_cluster_is_no_contact_at_any_size() {
    for size in SIZES {
        let mut holder = Holder::among(size);
        holder.side = size / 2;
        holder.failed_checks(7);
        assert_eq!(holder.failed_checks(12), 12, "{size} members");
    }
}

#[test]
fn confirmation_needs_a_majority_at_any_size() {
    for size in SIZES {
        let mut holder = Holder::among(size);
        assert!(holder.is_confirmed(), "{size} members");
        holder.side = size / 2;
        assert!(!holder.is_confirmed(), "{size} members");
    }
}

#[test]
fn contact_outlasts_the_crash_of_the_largest_minority() {
    for size in SIZES {
        for checks_before in 0..4 {
            let mut holder = Holder::among(size);
            holder.failed_checks(checks_before);
            holder.side = size / 2 + 1;
            assert_eq!(holder.failed_checks(16), 0, "{size} members");
        }
    }
}

#[test]
fn contact_outlasts_packet_loss_on_a_slow_network() {
    for size in SIZES {
        let mut holder = Holder::among(size);
        holder.round_trip = 200 * MS;
        holder.loss = 0.2;
        assert_eq!(holder.failed_checks(40), 0, "{size} members");
    }
}

#[test]
fn healthy_holder_pings_about_half_of_the_members_in_batches() {
    let mut holder = Holder::among(1000);
    holder.pings = 0;
    assert_eq!(holder.failed_checks(36), 0);

    // The responses are renewed twice in each of the six periods.
    assert!(holder.pings <= 12 * 600, "{} pings", holder.pings);
    assert!(holder.burst <= 64, "{} pings at once", holder.burst);
}

#[test]
fn frequent_checks_without_contact_do_not_multiply_the_pings() {
    let mut holder = Holder::among(1000);
    holder.side = 1;
    holder.pings = 0;
    for _ in 0..300 {
        holder.machine.is_in_touch(holder.now, CONTACT);
        holder.run(STEP);
    }
    assert!(holder.pings <= 8 * 1000, "{} pings", holder.pings);
}
