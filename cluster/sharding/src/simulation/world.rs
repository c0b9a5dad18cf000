//! The simulated nodes, their connections and the faults.

use std::collections::HashSet;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use treewarden_base::random::Random;

use super::Entities;
use super::node::{Node, TTL};
use super::store::{Journals, Store, Time};
use crate::allocator::{Availability, View};
use crate::holdings::{Asked, RangeCommand, Stage};
use crate::session::machine::{Change, Machine, Next};
use crate::table::{Owner, Range, Table};

const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];
/// How long faults are injected, and how long the cluster then has to recover.
const TROUBLE: Time = 20_000;
const CALM: Time = 25_000;
/// The final part of the recovery, in which the assignment must not change.
const STILL: Time = 3_000;

pub(super) struct Trouble {
    pub(super) pauses: bool,
    /// The share of messages that are lost.
    pub(super) lost: f64,
}

/// The recipient of an event: the index of a node, and its boot.
type To = (usize, u64);

enum Event {
    /// The node maintains its session.
    Session(To),
    Plan(To),
    /// The node reads the assignment, which it does periodically.
    Read(To),
    Write(To),
    /// The node continues to take over a range.
    Take(To, Range, u64),
    Opened(To, Range, u64),
    Closed(To, Range),
    /// A handoff request. The next variant is its reply.
    HandOver(To, Range, u64, To, Owner),
    HandedOver(To, Range, u64, Owner),
    Written(To, Table, u64, Vec<(String, String)>),
    Fault,
}

pub(super) struct World<'e> {
    entities: &'e mut dyn Entities,
    seed: u64,
    random: Random,
    trouble: Trouble,
    now: Time,
    events: BTreeMap<(Time, u64), Event>,
    number: u64,
    nodes: Vec<Node>,
    store: Store,
    journals: Journals,
    last_change: Time,
}

impl<'e> World<'e> {
    pub(super) fn new(seed: u64, trouble: Trouble, entities: &'e mut dyn Entities) -> Self {
        let mut world = Self {
            entities,
            seed,
            random: Random::new(seed),
            trouble,
            now: 0,
            events: BTreeMap::new(),
            number: 0,
            nodes: NAMES.iter().map(|name| Node::new(name, 1)).collect(),
            store: Store::default(),
            journals: Journals::default(),
            last_change: 0,
        };
        for node in 0..NAMES.len() {
            world.begin(node);
        }
        world.at(1000, Event::Fault);
        world
    }

    /// Returns how many late writes were refused.
    pub(super) fn run(mut self) -> u64 {
        while let Some(((time, _), event)) = self.events.pop_first() {
            self.now = time;
            if time > TROUBLE + CALM {
                break;
            }
            self.handle(event);
        }
        self.check_all_is_well();
        self.journals.refused
    }

    fn at(&mut self, after: Time, event: Event) {
        self.number += 1;
        self.events.insert((self.now + after, self.number), event);
    }

    fn begin(&mut self, node: usize) {
        let to = (node, self.nodes[node].boot);
        self.at(0, Event::Session(to));
        self.at(100, Event::Plan(to));
        self.at(50, Event::Read(to));
        self.at(70, Event::Write(to));
    }

    fn loses_message(&mut self) -> bool {
        self.now < TROUBLE && self.random.unit() < self.trouble.lost
    }

    fn delay(&mut self, most: u64) -> Time {
        1 + self.random.up_to(most)
    }

    /// Returns whether an event can be handled now. For a paused node, it is scheduled again.
    fn admit(&mut self, to: To, event: impl FnOnce() -> Event) -> bool {
        let node = &self.nodes[to.0];
        if !node.is_up || node.boot != to.1 {
            return false;
        }
        if node.paused_until > self.now {
            let after = node.paused_until - self.now;
            self.at(after, event());
            return false;
        }
        true
    }

    fn handle(&mut self, event: Event) {
        // `admit` drops the event of a node that has crashed, and schedules that of a paused node
        // again.
        match event {
            // The periodic work of a node.
            Event::Session(to) => {
                if self.admit(to, || Event::Session(to)) {
                    self.look_after_session(to);
                }
            }
            Event::Plan(to) => {
                if self.admit(to, || Event::Plan(to)) {
                    self.plan(to);
                    let after = 50 + self.random.up_to(400);
                    self.at(after, Event::Plan(to));
                }
            }
            Event::Read(to) => {
                if self.admit(to, || Event::Read(to)) {
                    let is_newer = self.store.table.version() > self.nodes[to.0].table.version();
                    if is_newer && !self.loses_message() {
                        self.adopt(to, self.store.table.clone());
                    }
                    let after = self.delay(100);
                    self.at(after, Event::Read(to));
                }
            }
            Event::Write(to) => {
                if self.admit(to, || Event::Write(to)) {
                    // The node writes with the tokens that it believes it has. The journals refuse
                    // stale ones.
                    let writes: Vec<(Range, u64)> = self.nodes[to.0].writes().collect();
                    for (range, token) in writes {
                        self.journals.append(range, token);
                        self.entities.work(to.0, range.0, token);
                    }
                    self.at(37, Event::Write(to));
                }
            }

            // The steps by which a range moves between nodes.
            Event::Take(to, range, token) => {
                if self.admit(to, || Event::Take(to, range, token)) {
                    self.take(to, range, token);
                }
            }
            Event::Opened(to, range, token) => {
                if self.admit(to, || Event::Opened(to, range, token))
                    && self.nodes[to.0].holdings.opened(range, token)
                {
                    if let Some(owner) = &self.nodes[to.0].owner {
                        self.journals.open(range, token, owner);
                    }

                    // A paused node may still have a range open that it has lost.
                    if !self.trouble.pauses {
                        self.check_is_open_once(range);
                    }
                }
            }
            Event::Closed(to, range) => {
                if self.admit(to, || Event::Closed(to, range)) {
                    self.nodes[to.0].holdings.closed(range);
                    self.entities.close(to.0, range.0);
                    self.follow(to);
                }
            }
            Event::HandOver(to, range, token, asker, owner) => {
                let again = || Event::HandOver(to, range, token, asker, owner.clone());
                if self.admit(to, again) {
                    self.hand_over(to, range, token, asker, owner);
                }
            }
            Event::HandedOver(to, range, token, owner) => {
                if self.admit(to, || Event::HandedOver(to, range, token, owner.clone()))
                    && let Some(done) = self.nodes[to.0].taking.get_mut(&(range, token))
                {
                    done.insert(owner);
                }
            }

            // A coordinator's compare-and-swap reaches the store. It has held the session leases of
            // the lost nodes until now, and releases them whether or not the write succeeds.
            Event::Written(to, table, revision, held_leases) => {
                // The write was in flight, so it takes effect even if its sender has failed.
                if self.store.write(table.clone(), revision) {
                    self.last_change = self.now;
                    let node = &self.nodes[to.0];
                    if node.is_up && node.boot == to.1 && node.paused_until <= self.now {
                        self.adopt(to, table);
                    }
                }
                for (name, owner) in held_leases {
                    self.store.release(&name, &owner);
                }
            }

            Event::Fault => self.fault(),
        }
    }

    /// Runs one step of a node's session machine, and applies the start or the end of its session.
    fn look_after_session(&mut self, to: To) {
        self.at(20, Event::Session(to));

        // The next session starts only after all ranges of the previous one have closed.
        let node = &mut self.nodes[to.0];
        if node.is_session_over {
            if node.holdings.is_empty() {
                node.sessions += 1;
                node.session = Machine::new(Duration::from_millis(TTL));
                node.is_session_over = false;
            }
            return;
        }

        let now = Duration::from_millis(self.now);
        let (name, lease_owner) = self.nodes[to.0].lease();
        let change = match self.nodes[to.0].session.next(now) {
            Next::Ask(_) => {
                // A lost request has no answer, which the machine treats as a timeout.
                let is_lost = self.loses_message();
                let answer =
                    (!is_lost).then(|| self.store.acquire(self.now, &name, &lease_owner, TTL));
                self.nodes[to.0].session.answered(now, answer)
            }
            Next::Sleep(_) => self.nodes[to.0].session.check(now),
        };

        let node = &mut self.nodes[to.0];
        match change {
            Change::None => {}
            Change::Began(token) => {
                node.owner = Some(Owner {
                    node: node.id(),
                    session: token.0,
                });
                self.follow(to);
            }
            Change::Ended => {
                node.owner = None;
                node.is_session_over = true;
                self.follow(to);
            }
        }
    }

    fn adopt(&mut self, to: To, table: Table) {
        let node = &mut self.nodes[to.0];
        if node.table.version() < table.version() {
            node.table = table;
            self.follow(to);
        }
    }

    fn follow(&mut self, to: To) {
        let node = &mut self.nodes[to.0];
        let commands = node.holdings.follow(&node.table, node.owner.as_ref());
        for command in commands {
            match command {
                RangeCommand::Take { range, token } => {
                    self.nodes[to.0]
                        .taking
                        .insert((range, token), HashSet::new());
                    self.at(1, Event::Take(to, range, token));
                }
                RangeCommand::Close { range } => {
                    let after = self.delay(20);
                    self.at(after, Event::Closed(to, range));
                }
            }
        }
    }

    fn take(&mut self, to: To, range: Range, token: u64) {
        let node = &self.nodes[to.0];
        if node.holdings.stage(range) != Stage::Taken(token) {
            self.nodes[to.0].taking.remove(&(range, token));
            return;
        }
        let done = &node.taking[&(range, token)];
        let me = node.owner.as_ref();
        let mut from = node.table.place(range).from.iter();
        let next = from
            .find(|owner| Some(*owner) != me && !done.contains(*owner))
            .cloned();
        let Some(owner) = next else {
            self.nodes[to.0].taking.remove(&(range, token));
            let after = self.delay(5);
            self.at(after, Event::Opened(to, range, token));
            return;
        };
        let asked = NAMES
            .iter()
            .position(|name| *name == owner.node.name.as_str())
            .unwrap();
        if !self.loses_message() {
            let after = self.delay(5);
            let asked = (asked, owner.node.boot.0);
            self.at(after, Event::HandOver(asked, range, token, to, owner));
        }
        self.at(50, Event::Take(to, range, token));
    }

    fn hand_over(&mut self, to: To, range: Range, token: u64, asker: To, owner: Owner) {
        match self.nodes[to.0].holdings.ask(range, token) {
            Asked::Close => {
                let after = self.delay(20);
                self.at(after, Event::Closed(to, range));
            }
            Asked::Free => {
                if !self.loses_message() {
                    let after = self.delay(5);
                    self.at(after, Event::HandedOver(asker, range, token, owner));
                }
            }
            Asked::Busy | Asked::TooLate => {}
        }
    }

    /// Runs one round of a coordinator. Any node may do so at any time, and only the
    /// compare-and-swap of the store keeps them apart.
    fn plan(&mut self, to: To) {
        // The coordinator has failed to read the assignment.
        if self.loses_message() {
            return;
        }
        let table = self.store.table.clone();
        let revision = self.store.revision;

        let mut members = Vec::new();
        let mut silent: BTreeSet<&str> = BTreeSet::new();
        for (at, name) in NAMES.iter().enumerate().take(self.nodes.len()) {
            let is_away = self.nodes[at].paused_until > self.now || !self.nodes[at].is_up;
            let is_lost = at != to.0 && self.loses_message();
            let member = self.nodes[at].member();
            if is_away || member.is_none() {
                silent.insert(name);
            }
            // The coordinator uses the node's latest status. A node that does not respond counts as
            // cordoned, so it keeps its ranges but gets no new ones.
            members.extend(member.map(|mut member| {
                if is_away || is_lost {
                    member.availability = Availability::Cordoned;
                }
                member
            }));
        }

        // A silent owner counts as lost only if its session lease can be acquired.
        let named = table
            .places()
            .flat_map(|(_, place)| place.owner.iter().chain(&place.from));
        let named: BTreeSet<Owner> = named.cloned().collect();
        let mut lost_owners = BTreeSet::new();
        let mut held_leases = Vec::new();
        for owner in named {
            let name = owner.node.name.as_str();
            if !silent.contains(name) {
                continue;
            }
            let holder = format!("planner {}", self.nodes[to.0].id());
            if self.store.acquire(self.now, name, &holder, TTL).is_ok() {
                held_leases.push((name.to_owned(), holder));
                lost_owners.insert(owner);
            }
        }

        let view = View::new(members, lost_owners);
        let now = Duration::from_millis(self.now);
        let changes = self.nodes[to.0].allocator.decide(now, &table, &view);
        let token = self.store.next_token();
        if changes.is_empty() {
            for (name, holder) in held_leases {
                self.store.release(&name, &holder);
            }
            return;
        }
        if token <= table.version() {
            return;
        }

        // The write takes time, in which another coordinator may change the assignment.
        let next = table.changed(&changes, token);
        let after = self.delay(10);
        self.at(after, Event::Written(to, next, revision, held_leases));
    }

    fn fault(&mut self) {
        if self.now >= TROUBLE {
            for at in 0..self.nodes.len() {
                self.nodes[at].is_draining = false;
                self.nodes[at].paused_until = 0;
                if !self.nodes[at].is_up {
                    self.restart(at);
                }
            }
            return;
        }
        let at = self.random.below(NAMES.len());
        match self.random.below(4) {
            0 => {
                self.nodes[at].is_up = false;
                self.entities.crash(at);
            }
            1 => self.nodes[at].is_draining ^= true,
            2 if self.trouble.pauses => {
                let time = self.random.up_to(3 * TTL);
                self.nodes[at].paused_until = self.now + time;
            }
            _ if !self.nodes[at].is_up => self.restart(at),
            _ => {}
        }
        let after = self.random.up_to(3000);
        self.at(after, Event::Fault);
    }

    fn restart(&mut self, at: usize) {
        let boot = self.nodes[at].boot + 1;
        self.nodes[at] = Node::new(NAMES[at], boot);
        self.begin(at);
    }

    fn check_is_open_once(&self, range: Range) {
        let is_open =
            |node: &&Node| node.is_up && matches!(node.holdings.stage(range), Stage::Open(_));
        let open: Vec<&str> = self
            .nodes
            .iter()
            .filter(is_open)
            .map(|node| node.name)
            .collect();
        let seed = self.seed;
        let now = self.now;
        assert_eq!(
            open.len(),
            1,
            "seed {seed}, {now} ms: range {range} is open on {open:?}"
        );
    }

    fn check_all_is_well(&self) {
        let seed = self.seed;
        for (range, place) in self.store.table.places() {
            let open = self.nodes.iter().filter(|node| {
                node.is_up && node.holdings.stage(range) == Stage::Open(place.token)
            });
            let open: Vec<&str> = open.map(|node| node.name).collect();
            assert_eq!(
                open.len(),
                1,
                "seed {seed}: range {range} is open on {open:?}, {place:?}"
            );
        }
        let still = TROUBLE + CALM - self.last_change;
        assert!(
            still > STILL,
            "seed {seed}: ranges still move, the last one {still} ms before the end"
        );
        assert!(self.journals.accepted > 0);
    }
}
