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
const CONTACT: Duration = Duration::from_millis(1500);
const LEFT: State = State::Down(DownReason::Left);
const DOWN_BY_POLICY: State = State::Down(DownReason::Policy);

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
    /// These members neither run nor receive packets.
    stopped: Vec<usize>,
    /// This member sends and receives no datagrams. Only its streams are simulated.
    stream_only: Option<usize>,
    /// The configuration of new members, if it is not `Config::lan`.
    config: Option<Config>,
    /// The role of the members that vote, if not all do.
    voting_role: Option<&'static str>,
}

impl Cluster {
    fn of(members: usize) -> Self {
        Self::default().with(members)
    }

    fn with(mut self, members: usize) -> Self {
        for index in 0..members {
            self.add(&format!("node{index}"));
            self.run(SECOND);
        }
        self.run(20 * SECOND);
        self
    }

    fn boot(&self) -> BootUid {
        BootUid(1 + self.now.as_micros() as u64)
    }

    /// Starts a process that joins through the first member, and returns its index.
    fn add(&mut self, name: &str) -> usize {
        let index = self.machines.len();
        self.machines.push(self.process(index, name));
        index
    }

    fn restart(&mut self, index: usize) {
        self.machines[index] = self.process(index, &format!("node{index}"));
        self.stopped.retain(|other| *other != index);
    }

    fn process(&self, index: usize, name: &str) -> Machine {
        let identity = Identity {
            id: NodeId {
                name: NodeName::new(name).unwrap(),
                boot: self.boot(),
            },
            addr: addr(index),
            metadata: Metadata::default(),
        };
        let mut policy = KeepMajority::new(5 * SECOND);
        if let Some(role) = self.voting_role {
            policy = policy.role(role);
        }
        let config = self.config.clone().unwrap_or_else(Config::lan);
        let machine = Machine::new(self.now, config, identity, Box::new(policy), index as u64);
        let mut machine = machine.unwrap();
        machine.join(self.now, &[addr(0)]).unwrap();
        machine
    }

    fn run(&mut self, span: Duration) {
        let end = self.now + span;
        while self.now < end {
            self.now += STEP;
            (0..self.machines.len()).for_each(|index| self.step(index));
        }
    }

    fn step(&mut self, index: usize) {
        if self.stopped.contains(&index) {
            return;
        }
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
        while let Some(call) = self.machines[index].poll_call() {
            let to = usize::from(call.to.port());
            if self.is_stream_only(index, to) && self.reaches(index, to) {
                self.converse(index, to, call.packet);
            }
        }

        while let Some(packet) = self.machines[index].poll_transmit() {
            let to = usize::from(packet.to.port());
            if !self.is_stream_only(index, to) && self.reaches(index, to) {
                let handled = self.machines[to].handle_packet(now, addr(index), &packet.bytes);
                handled.unwrap();
            }
        }
    }

    fn reaches(&self, from: usize, to: usize) -> bool {
        let is_same_side = self.cut_off.contains(&from) == self.cut_off.contains(&to);
        is_same_side && !self.stopped.contains(&to)
    }

    fn is_stream_only(&self, from: usize, to: usize) -> bool {
        self.stream_only == Some(from) || self.stream_only == Some(to)
    }

    /// Runs a stream until one end has nothing to send.
    fn converse(&mut self, mut from: usize, mut to: usize, first: Vec<u8>) {
        let mut packets = vec![first];
        while !packets.is_empty() {
            let receiver = &mut self.machines[to];
            let respond = |packet: Vec<u8>| {
                let responses = receiver.handle_stream(self.now, addr(from), &packet);
                responses.unwrap()
            };
            packets = packets.into_iter().flat_map(respond).collect();
            std::mem::swap(&mut from, &mut to);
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

    /// Returns the state of the member `index` in the view of `observer`.
    fn seen_by(&self, observer: usize, index: usize) -> State {
        let name = &self.machines[index].id().name;
        self.machines[observer].member(name).unwrap().state
    }

    fn change_metadata(&mut self, index: usize, change: impl FnOnce(&mut Metadata)) {
        let machine = &mut self.machines[index];
        let mut metadata = machine.record().metadata.clone();
        change(&mut metadata);
        machine.set_metadata(self.now, metadata).unwrap();
    }

    /// Checks the contact as a singleton's holder does, and returns whether it never failed.
    fn stays_in_touch(&mut self, index: usize, seconds: u32) -> bool {
        let failures = (0..4 * seconds).filter(|_| {
            self.run(CONTACT / 6);
            !self.machines[index].is_in_touch(self.now, CONTACT)
        });
        failures.count() == 0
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

#[test]
fn leave_is_repeated_until_the_linger_ends() {
    let mut cluster = Cluster::of(5);
    cluster.cut_off = vec![4];
    cluster.machines[4].leave(cluster.now).unwrap();
    cluster.run(SECOND * 7 / 10);
    cluster.heal();
    assert_eq!(cluster.seen_by(0, 4), LEFT);
}

#[test]
fn member_that_knows_only_its_seed_tells_it_of_the_leave() {
    let mut cluster = Cluster::of(1);
    let joiner = cluster.add("joiner");

    // The seed receives the first ping, and its response is lost.
    cluster.step(joiner);
    while cluster.machines[0].poll_transmit().is_some() {}
    assert_eq!(cluster.seen_by(0, joiner), State::Alive);

    cluster.leave(joiner);
    assert_eq!(cluster.seen_by(0, joiner), LEFT);
}

#[test]
fn verdict_of_an_operator_overrides_that_of_the_own_policy() {
    let mut cluster = Cluster::of(3);
    cluster.cut_off = vec![2];
    let name = cluster.machines[2].id().name.clone();
    cluster.machines[0].down(cluster.now, &name).unwrap();
    cluster.cut_off_until_down(2);
    cluster.heal();
    let state = cluster.machines[2].state();
    assert_eq!(state, State::Down(DownReason::Operator));
}

#[test]
fn members_that_crashed_long_ago_do_not_delay_a_rejoin() {
    let mut cluster = Cluster::of(3);
    for number in 0..100 {
        let worker = cluster.add(&format!("worker{number}"));
        cluster.run(SECOND);
        cluster.stopped.push(worker);
        let name = cluster.machines[worker].id().name.clone();
        cluster.machines[0].down(cluster.now, &name).unwrap();
    }

    // The pause between the rounds keeps flap damping from delaying the rejoin.
    for _ in 0..3 {
        cluster.run(60 * SECOND);
        cluster.cut_off_until_down(2);
        cluster.cut_off.clear();
        cluster.run(10 * SECOND);
        assert_eq!(cluster.machines[2].state(), State::Alive);
    }
}

#[test]
fn departed_members_make_room_for_a_joiner() {
    let mut config = Config::lan();
    config.members_max = 4;
    let cluster = Cluster {
        config: Some(config),
        ..Cluster::default()
    };
    let mut cluster = cluster.with(5);
    (2..5).for_each(|index| cluster.leave(index));

    let joiner = cluster.add("joiner");
    cluster.run(20 * SECOND);
    for index in [0, 1, joiner] {
        assert_eq!(cluster.machines[index].live_count(), 3);
        assert!(cluster.machines[index].members().count() <= 4);
    }
}

#[test]
fn restart_on_the_losing_side_forms_no_second_cluster() {
    let mut cluster = Cluster::of(5);
    cluster.cut_off = vec![3, 4];
    cluster.run(120 * SECOND);
    cluster.restart(4);
    cluster.run(60 * SECOND);
    assert_eq!(cluster.machines[3].state(), DOWN_BY_POLICY);
    assert_eq!(cluster.machines[4].live_count(), 1);

    cluster.heal();
    assert_eq!(cluster.machines[3].live_count(), 5);
}

#[test]
fn downed_members_rejoin_only_after_a_second_restart() {
    let mut cluster = Cluster::of(5);
    cluster.stopped = vec![0, 1, 2];
    cluster.run(120 * SECOND);

    // The members 1 and 2 could be running behind a partition, as a majority of three.
    cluster.restart(0);
    cluster.run(60 * SECOND);
    assert_eq!(cluster.machines[3].state(), DOWN_BY_POLICY);

    cluster.restart(4);
    cluster.run(60 * SECOND);
    for index in [0, 3, 4] {
        assert_eq!(cluster.machines[index].live_count(), 3);
        assert!(cluster.is_in_touch(index));
    }
}

#[test]
fn member_is_in_touch_with_a_smaller_cluster_of_new_boots() {
    let mut cluster = Cluster::of(7);
    cluster.cut_off_until_down(6);
    (2..6).for_each(|index| cluster.leave(index));
    for index in 0..2 {
        cluster.restart(index);
        cluster.run(20 * SECOND);
    }
    cluster.heal();
    assert_eq!(cluster.machines[6].live_count(), 3);
    assert!(cluster.is_in_touch(6));
}

#[test]
fn vote_completes_while_metadata_keeps_changing() {
    // Only two of these records fit into a packet, so the views never become equal.
    let mut cluster = Cluster::of(16);
    cluster.stopped = vec![15];
    for round in 0..300 {
        for index in 0..15 {
            cluster.change_metadata(index, |metadata| {
                metadata.health_percent = (round % 100) as u8;
                for key in ["a", "b"] {
                    metadata.values.insert(key.into(), "x".repeat(230));
                }
            });
        }
        cluster.run(SECOND / 10);
    }
    assert_eq!(cluster.seen_by(0, 15), DOWN_BY_POLICY);
}

#[test]
fn member_that_missed_a_refutation_declares_no_member_down() {
    let mut cluster = Cluster::of(5);
    let id = cluster.machines[4].id().clone();
    cluster.stopped = vec![4];
    while cluster.seen_by(0, 4) != State::Unreachable {
        cluster.run(STEP);
    }

    // The member 0 has the votes of the others, and is cut off when its verdict becomes due.
    cluster.run(3 * SECOND);
    cluster.cut_off = vec![0];
    cluster.stopped.clear();
    cluster.run(SECOND * 22 / 10);
    assert_eq!(cluster.seen_by(1, 4), State::Alive);

    cluster.heal();
    assert_eq!(*cluster.machines[4].id(), id);
    assert_eq!(cluster.seen_by(0, 4), State::Alive);
}

#[test]
fn member_stays_in_touch_when_a_minority_crashes() {
    for delay in 0..20 {
        let mut cluster = Cluster::of(9);
        cluster.run(SECOND / 7 * delay);
        cluster.stays_in_touch(0, 2);
        cluster.stopped = vec![5, 6, 7, 8];
        assert!(cluster.stays_in_touch(0, 15), "delay {delay}");
    }
}

#[test]
fn only_the_majority_of_a_split_stays_in_touch() {
    for (minority, members) in [(2, 5), (5, 11), (5, 20), (10, 30)] {
        let mut cluster = Cluster::of(members);
        let check = |cluster: &mut Cluster| {
            cluster.run(CONTACT / 6);
            [0, minority].map(|index| cluster.machines[index].is_in_touch(cluster.now, CONTACT))
        };
        check(&mut cluster);
        check(&mut cluster);

        // The responses from before the split are valid for one period.
        cluster.cut_off = (0..minority).collect();
        for _ in 0..6 {
            assert!(check(&mut cluster)[1], "{minority} of {members}");
        }
        for _ in 0..160 {
            let in_touch = check(&mut cluster);
            assert_eq!(in_touch, [false, true], "{minority} of {members}");
        }
        assert_eq!(cluster.seen_by(minority, 0), DOWN_BY_POLICY);
    }
}

#[test]
fn member_without_datagrams_refutes_after_a_pause() {
    let mut downed = Vec::new();
    for delay in 0..30 {
        let mut cluster = Cluster::of(9);
        cluster.stream_only = Some(0);
        cluster.run(20 * SECOND + SECOND / 3 * delay);
        cluster.stopped = vec![0];
        cluster.run(2 * SECOND);
        cluster.stopped.clear();
        cluster.run(30 * SECOND);
        if cluster.seen_by(1, 0) != State::Alive {
            downed.push(delay);
        }
    }
    assert_eq!(downed, [0; 0]);
}

#[test]
fn responses_from_before_a_long_pause_are_no_contact() {
    let mut cluster = Cluster::of(3);
    cluster.stays_in_touch(0, 2);
    cluster.run(SECOND / 4);
    cluster.stopped = vec![0];
    cluster.run(60 * SECOND);
    assert!(!cluster.machines[0].is_in_touch(cluster.now, CONTACT));
}

#[test]
fn new_role_ends_an_undecided_vote() {
    let cluster = Cluster {
        voting_role: Some("voter"),
        ..Cluster::default()
    };
    let mut cluster = cluster.with(3);
    let promote = |metadata: &mut Metadata| metadata.roles.push("voter".into());
    cluster.change_metadata(0, promote);
    cluster.change_metadata(2, promote);
    cluster.run(5 * SECOND);
    cluster.stopped = vec![2];
    cluster.run(60 * SECOND);
    assert_eq!(cluster.seen_by(0, 2), State::Unreachable);

    cluster.change_metadata(1, promote);
    cluster.run(10 * SECOND);
    assert_eq!(cluster.seen_by(0, 2), DOWN_BY_POLICY);
}

#[test]
fn full_record_stays_readable_after_many_epochs() {
    let mut cluster = Cluster::of(1);
    let now = cluster.now;
    let mut metadata = Metadata::default();
    metadata.values.insert("a".into(), "x".repeat(250));
    let is_full = (0..255).rev().any(|length| {
        metadata.values.insert("b".into(), "x".repeat(length));
        let outcome = cluster.machines[0].set_metadata(now, metadata.clone());
        outcome.is_ok()
    });
    assert!(is_full);
    (1..200).for_each(|epoch| cluster.machines[0].note_epoch(now, epoch));

    let joiner = cluster.add("joiner");
    cluster.run(5 * SECOND);
    assert_eq!(cluster.seen_by(joiner, 0), State::Alive);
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
