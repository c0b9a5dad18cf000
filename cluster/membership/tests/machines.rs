//! Tests of the sans-I/O state machines, in virtual time.

use std::net::SocketAddr;
use std::time::Duration;

use treewarden_membership::datagram::{Key, Keyring, Opened, SecureSessions};
use treewarden_membership::partition::KeepMajority;
use treewarden_membership::swim::{
    BootUid, Config, DownReason, Event, Identity, Machine, Metadata, NodeId, NodeName, Rng, State,
};

const SECOND: Duration = Duration::from_secs(1);
const STEP: Duration = Duration::from_millis(10);

fn addr(index: usize) -> SocketAddr {
    ([127, 0, 0, 1], index as u16).into()
}

/// Members on a network without loss. They rejoin under the same conditions as an agent.
#[derive(Default)]
struct Cluster {
    machines: Vec<Machine>,
    now: Duration,
    /// These members reach only each other.
    cut_off: Vec<usize>,
}

impl Cluster {
    fn of(members: usize) -> Self {
        let mut cluster = Self::default();
        for index in 0..members {
            cluster.add(&format!("node{index}"));
            cluster.run(SECOND);
        }
        cluster.run(20 * SECOND);
        cluster
    }

    fn boot(&self) -> BootUid {
        BootUid(1 + self.now.as_micros() as u64)
    }

    /// Starts a process that joins through the first member, and returns its index.
    fn add(&mut self, name: &str) -> usize {
        let index = self.machines.len();
        let identity = Identity {
            id: NodeId {
                name: NodeName::new(name).unwrap(),
                boot: self.boot(),
            },
            addr: addr(index),
            metadata: Metadata::default(),
        };
        let policy = Box::new(KeepMajority::new(5 * SECOND));
        let machine = Machine::new(self.now, Config::lan(), identity, policy, index as u64);
        let mut machine = machine.unwrap();
        machine.join(self.now, &[addr(0)]).unwrap();
        self.machines.push(machine);
        index
    }

    fn run(&mut self, span: Duration) {
        let end = self.now + span;
        while self.now < end {
            self.now += STEP;
            (0..self.machines.len()).for_each(|index| self.step(index));
        }
    }

    fn step(&mut self, index: usize) {
        let now = self.now;
        let boot = self.boot();
        let machine = &mut self.machines[index];
        if machine.poll_timeout().is_some_and(|due| due <= now) {
            machine.handle_timeout(now);
        }
        while let Some(event) = machine.poll_event() {
            let may_rejoin = machine.state() == State::Down(DownReason::Policy);
            if matches!(event, Event::RejoinPossible) && may_rejoin {
                machine.rejoin(now, boot).unwrap();
            }
        }
        while machine.poll_call().is_some() {}

        while let Some(packet) = self.machines[index].poll_transmit() {
            let to = usize::from(packet.to.port());
            if self.cut_off.contains(&index) == self.cut_off.contains(&to) {
                let handled = self.machines[to].handle_packet(now, addr(index), &packet.bytes);
                handled.unwrap();
            }
        }
    }

    fn leave(&mut self, index: usize) {
        self.machines[index].leave(self.now).unwrap();
        self.run(5 * SECOND);
    }

    fn cut_off_until_down(&mut self, index: usize) {
        self.cut_off = vec![index];
        self.run(120 * SECOND);
        let state = self.machines[index].state();
        assert_eq!(state, State::Down(DownReason::Policy));
    }

    fn heal(&mut self) {
        self.cut_off.clear();
        self.run(60 * SECOND);
    }

    fn is_in_touch(&mut self, index: usize) -> bool {
        self.machines[index].is_in_touch(self.now, 3 * SECOND);
        self.run(SECOND);
        self.machines[index].is_in_touch(self.now, 3 * SECOND)
    }
}

#[test]
fn rejoined_member_stays_in_touch_when_the_others_leave() {
    let mut cluster = Cluster::of(5);
    cluster.cut_off_until_down(4);
    cluster.heal();
    (0..4).for_each(|index| cluster.leave(index));
    assert!(cluster.is_in_touch(4));
}

#[test]
fn member_is_in_touch_with_a_cluster_that_shrank_in_its_absence() {
    let mut cluster = Cluster::of(4);
    cluster.cut_off_until_down(3);
    cluster.leave(0);
    cluster.leave(1);
    cluster.heal();
    assert_eq!(cluster.machines[3].live_count(), 2);
    assert!(cluster.is_in_touch(3));
}

#[test]
fn member_that_is_replaced_while_down_never_rejoins() {
    let mut cluster = Cluster::of(5);
    cluster.cut_off_until_down(4);
    let successor = cluster.add("node4");
    cluster.run(20 * SECOND);
    cluster.heal();

    cluster.cut_off_until_down(successor);
    cluster.heal();
    let replaced = State::Down(DownReason::Replaced);
    assert_eq!(cluster.machines[4].state(), replaced);
    assert_eq!(cluster.machines[successor].state(), State::Alive);
}

#[test]
fn member_rejoins_if_its_successor_was_gone_before_it_returned() {
    let mut cluster = Cluster::of(5);
    cluster.cut_off_until_down(4);
    let successor = cluster.add("node4");
    cluster.run(20 * SECOND);
    cluster.leave(successor);
    cluster.heal();
    assert_eq!(cluster.machines[4].state(), State::Alive);
}

#[test]
fn joiner_learns_the_epoch_of_a_member_that_has_left() {
    let mut cluster = Cluster::of(3);
    cluster.machines[1].note_epoch(cluster.now, 77);
    cluster.run(5 * SECOND);
    cluster.leave(1);
    cluster.run(60 * SECOND);

    let joiner = cluster.add("joiner");
    cluster.run(10 * SECOND);
    assert_eq!(cluster.machines[joiner].epoch_seen(), 77);
}

fn sessions(boot: u64) -> SecureSessions {
    let mut rng = Rng::new(boot);
    let entropy = Box::new(move |bytes: &mut [u8]| bytes.fill_with(|| rng.next_u64() as u8));
    let keyring = Keyring::new(Key::from_bytes([1; 32]));
    SecureSessions::new("test", BootUid(boot), keyring, entropy, 8)
}

/// Sends a payload from the end `from` to the other, and returns all payloads that arrive.
fn send(ends: &mut [SecureSessions; 2], from: usize, now: Duration, text: &str) -> Vec<String> {
    let first = ends[from].seal(now, addr(1 - from), text.into());
    let mut in_transit = vec![(from, first)];
    let mut arrived = Vec::new();
    while let Some((from, datagram)) = in_transit.pop() {
        let to = 1 - from;
        match ends[to].open(now, addr(from), &datagram) {
            Ok(Opened::Payload(payload)) => arrived.push(String::from_utf8(payload).unwrap()),
            Ok(Opened::Answer(answers)) => {
                in_transit.extend(answers.into_iter().map(|answer| (to, answer)));
            }
            Err((_, answer)) => in_transit.extend(answer.map(|answer| (to, answer))),
        }
    }
    arrived
}

#[test]
fn payload_that_waited_long_for_a_session_is_discarded() {
    let mut ends = [sessions(1), sessions(2)];
    let _lost_hello = ends[0].seal(Duration::ZERO, addr(1), "stale".into());
    assert_eq!(send(&mut ends, 1, SECOND, "join"), ["join"]);

    // The restarted process answers with a challenge.
    ends[1] = sessions(3);
    let arrived = send(
        &mut ends,
        0,
        3600 * SECOND,
        "a probe that is long enough to be challenged",
    );
    assert!(!arrived.contains(&"stale".to_owned()));
}
