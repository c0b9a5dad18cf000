//! The body of the fuzz target `groups`, which sends arbitrary input to a directory replica.
//!
//! It is in this crate because the messages between replicas are private. It requires the feature
//! `fuzzing`, is not part of the public API, and can change at any time.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Replica;
use super::gossip::Gossip;
use super::versioned_entries::{CHANGES_PER_DELTA, Delta};
use crate::groups::entry::{ENTRIES_CEILING, Entry, Key, Standing};
use crate::membership::{BootUid, NodeId, NodeName};
use crate::remote::{RemoteMessage, TARGET_BYTES_MAX, from_postcard};

/// The maximum number of steps for one input.
const STEPS_MAX: usize = 128;

/// The maximum number of messages that a replica may send at once: either the response to a digest
/// and its own digest, or one message to each other member and a digest.
const TRANSMITS_MAX: usize = 34;

/// Drives a replica with `data`, and panics if an invariant is violated.
///
/// No input may make the replica panic, change the entries of its own actors, restore the entries
/// of a non-member, or make it send a message that another replica would reject.
pub fn groups(data: &[u8]) {
    let mut fuzz = FuzzRun::new(Choices::new(data));
    for _ in 0..STEPS_MAX {
        if fuzz.choices.is_empty() {
            break;
        }
        fuzz.step();
        fuzz.check();
    }
    fuzz.relay();
}

/// A reader that consumes bytes from the fuzz input, and returns zeros once it is exhausted.
#[derive(Debug)]
pub struct Choices<'d>(&'d [u8]);

impl<'d> Choices<'d> {
    /// Creates a reader for this input.
    pub fn new(data: &'d [u8]) -> Self {
        Self(data)
    }

    /// Returns the next byte.
    pub fn byte(&mut self) -> u8 {
        let Some((byte, rest)) = self.0.split_first() else {
            return 0;
        };
        self.0 = rest;
        *byte
    }

    /// Reads a length byte, and returns that many bytes, or all remaining ones if there are fewer.
    pub fn chunk(&mut self) -> Vec<u8> {
        let length = usize::from(self.byte()).min(self.0.len());
        let (chunk, rest) = self.0.split_at(length);
        self.0 = rest;
        chunk.to_vec()
    }

    /// Returns whether the input is exhausted.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Generators of values from the input.
impl Choices<'_> {
    /// Returns one of four nodes. The last is not a member.
    fn node(&mut self) -> NodeId {
        node(self.byte() % 4)
    }

    /// Returns a number that is usually small, and sometimes at or near the maximum.
    fn number(&mut self) -> u64 {
        match self.byte() {
            255 => u64::MAX,
            254 => u64::MAX - 1,
            small => u64::from(small),
        }
    }

    /// Returns one of a few short words, or sometimes a word that exceeds the length limit.
    fn word(&mut self) -> String {
        match self.byte() {
            small @ 0..=250 => format!("w{}", small % 8),
            long => "w".repeat(usize::from(long - 250) * 100),
        }
    }

    /// Returns a valid name for an exposed actor.
    fn target(&mut self) -> String {
        let mut word = self.word();
        word.truncate(TARGET_BYTES_MAX);
        word
    }

    fn key(&mut self) -> Key {
        if self.byte().is_multiple_of(2) {
            Key::Name { name: self.word() }
        } else {
            Key::Group {
                group: self.word(),
                target: self.word(),
            }
        }
    }

    fn delta(&mut self) -> Delta {
        let mut delta = Delta {
            node: self.node(),
            since: (!self.byte().is_multiple_of(4)).then(|| self.number()),
            version: self.number(),
            set: Vec::new(),
            removed: Vec::new(),
        };
        for _ in 0..self.byte() % 6 {
            let entry = Entry {
                sequence: self.number(),
                target: self.word(),
                claimed_ms: self.number(),
            };
            let key = self.key();
            delta.set.push((key, entry));
        }
        for _ in 0..self.byte() % 6 {
            let sequence = self.number();
            delta.removed.push((sequence, self.key()));
        }
        delta
    }

    fn gossip(&mut self) -> Gossip {
        let from = self.node();
        if self.byte().is_multiple_of(3) {
            let versions = (0..self.byte() % 8).map(|_| (self.node(), self.number()));
            Gossip::Digest {
                from,
                versions: versions.collect(),
                is_answer: self.byte().is_multiple_of(2),
            }
        } else {
            Gossip::Deltas {
                from,
                deltas: (0..1 + self.byte() % 3).map(|_| self.delta()).collect(),
            }
        }
    }
}

fn node(number: u8) -> NodeId {
    NodeId {
        name: NodeName::new(&format!("n{number}")).expect("a name"),
        boot: BootUid(u64::from(number) + 1),
    }
}

fn standing(is_reachable: bool) -> Standing {
    Standing {
        is_reachable,
        ..Standing::default()
    }
}

fn encoded(gossip: &Gossip) -> Vec<u8> {
    postcard::to_vec(gossip).expect("gossip is plain data")
}

struct FuzzRun<'d> {
    choices: Choices<'d>,
    /// Node 0, the replica under test.
    copy: Replica,
    /// Node 1, which follows the protocol.
    honest: Replica,
    /// The entries of node 0's own actors, as pairs of group and target.
    own: BTreeSet<(String, String)>,
    members: BTreeSet<NodeId>,
    /// The messages that the honest replica has sent.
    said: Vec<Vec<u8>>,
    now: Duration,
}

impl<'d> FuzzRun<'d> {
    fn new(choices: Choices<'d>) -> Self {
        let second = Duration::from_secs(1);
        let mut honest = Replica::new(node(1), second, 1);
        honest.observe(standing(true), [(node(0), standing(true))]);
        let mut fuzz = Self {
            choices,
            copy: Replica::new(node(0), second, 0),
            honest,
            own: BTreeSet::new(),
            members: BTreeSet::new(),
            said: Vec::new(),
            now: Duration::ZERO,
        };
        fuzz.observe(0b11, 0b11);
        fuzz
    }

    /// Sets which of the nodes 1 and 2 are members and which are reachable, from two bit masks.
    fn observe(&mut self, members: u8, reachable: u8) {
        let bit = |bits: u8, number: u8| bits >> (number - 1) & 1 == 1;
        let there = (1..=2).filter(|number| bit(members, *number));
        let there: Vec<_> = there
            .map(|number| (node(number), standing(bit(reachable, number))))
            .collect();
        self.members = there.iter().map(|(node, _)| node.clone()).collect();
        self.copy.observe(standing(true), there);
    }

    fn step(&mut self) {
        match self.choices.byte() % 9 {
            0 => {
                let bytes = self.choices.chunk();
                self.tell(&bytes);
            }
            1 | 2 => {
                let gossip = self.choices.gossip();
                self.tell(&encoded(&gossip));
            }
            3 if !self.said.is_empty() => {
                let index = usize::from(self.choices.byte()) % self.said.len();
                let mut bytes = self.said[index].clone();
                let at = usize::from(self.choices.byte()) % bytes.len();
                bytes[at] ^= self.choices.byte();
                self.tell(&bytes);
            }
            4 => {
                let group = self.choices.word();
                let target = self.choices.target();
                if self.copy.join(&group, &target).is_ok() {
                    self.own.insert((group, target));
                }
            }
            5 => {
                let group = self.choices.word();
                let target = self.choices.target();
                // Errors are expected here.
                let _ = match self.choices.byte() % 4 {
                    0 => self.honest.join(&group, &target).is_ok(),
                    1 => self.honest.register(&group, &target, 1).is_ok(),
                    2 => self.honest.leave(&group, &target),
                    _ => self.honest.unregister(&group),
                };
                self.honest.handle_timeout(self.now);
                while let Some((_, gossip)) = self.honest.poll_transmit() {
                    let bytes = encoded(&gossip);
                    self.said.truncate(31);
                    self.said.push(bytes.clone());
                    self.tell(&bytes);
                }
            }
            6 => {
                let name = self.choices.word();
                let clock = self.choices.number();
                // The name may be taken, or may later be lost to an older claim.
                let _ = self.copy.register(&name, "mine", clock);
            }
            7 => {
                let bits = self.choices.byte();
                self.observe(bits, bits >> 2);
            }
            _ => self.now += Duration::from_millis(u64::from(self.choices.byte()) * 10),
        }
        self.copy.handle_timeout(self.now);
    }

    /// Delivers a message if it can be decoded, and checks that it survives a round trip.
    fn tell(&mut self, bytes: &[u8]) {
        let Ok(gossip) = Gossip::decode(bytes) else {
            return;
        };
        let again = encoded(&gossip);
        let copy: Gossip = from_postcard(&again).expect("what was written can be read");
        assert_eq!(encoded(&copy), again);
        self.copy.receive(gossip);
    }

    fn check(&mut self) {
        while self.copy.poll_change().is_some() {}
        let mut transmits = 0;
        while let Some((to, gossip)) = self.copy.poll_transmit() {
            transmits += 1;
            assert_ne!(to, node(0), "it tells itself nothing");
            if let Gossip::Deltas { deltas, .. } = &gossip {
                for delta in deltas {
                    let max = delta.since.map_or(ENTRIES_CEILING, |_| CHANGES_PER_DELTA);
                    assert!(delta.set.len() + delta.removed.len() <= max);
                }
            }
            if to == node(1) {
                self.honest.receive(gossip);
            }
        }
        // One step of the honest replica can cause many messages.
        assert!(transmits <= 4 * TRANSMITS_MAX, "{transmits} messages");
        let groups = (0..8).map(|number| format!("w{number}"));
        for group in groups {
            let found = self.copy.group(&group);
            for found in &found {
                let at = &found.address.node;
                assert!(*at == node(0) || self.members.contains(at), "{at}");
            }
            let own = found
                .into_iter()
                .filter(|member| member.address.node == node(0));
            let own: BTreeSet<_> = own
                .map(|member| (group.clone(), member.address.target))
                .collect();
            let entered = self.own.iter().filter(|(name, _)| *name == group);
            assert_eq!(own, entered.cloned().collect(), "its own entries");
        }
    }

    /// Checks that an empty replica accepts everything that this replica has.
    fn relay(&mut self) {
        self.observe(0b11, 0b11);
        let mut fresh = Replica::new(node(2), Duration::from_secs(1), 2);
        let others = [0, 1].map(|number| (node(number), standing(true)));
        fresh.observe(standing(true), others);
        // The input may have requested the same deltas, which would not be repeated.
        self.copy.answered.clear();
        self.copy.receive(Gossip::Digest {
            from: node(2),
            versions: vec![(node(0), 0), (node(1), 0)],
            is_answer: true,
        });
        while let Some((_, gossip)) = self.copy.poll_transmit() {
            fresh.receive(gossip);
        }
        assert_eq!(fresh.refused(), 0, "it was told what nobody takes");
        for (group, target) in &self.own {
            let found = fresh.group(group).into_iter();
            let mut targets = found
                .filter(|member| member.address.node == node(0))
                .map(|member| member.address.target);
            assert!(targets.any(|found| found == *target), "{group}: {target}");
        }
    }
}
