//! The state and the main entry points of the SWIM state machine. Each submodule implements one
//! part of the protocol.
//!
//! # Driving the state machine
//!
//! The driver of a [`Machine`] repeats these steps:
//!
//! 1. Call [`Machine::handle_packet`] for every datagram that has arrived, and then
//!    [`Machine::handle_timeout`] if it is due. Packets come first, because after a pause of the
//!    process they may refute a suspicion.
//! 2. Send everything from [`Machine::poll_transmit`], and open a stream for everything from
//!    [`Machine::poll_call`]. Pass the packets of streams to [`Machine::handle_stream`]. Connect to
//!    each address from [`Machine::poll_port_check`].
//! 3. Pass everything from [`Machine::poll_event`] and [`Machine::poll_notice`] to the application.
//! 4. Wait for the next datagram, or until [`Machine::poll_timeout`].
//!
//! Time is a [`Duration`] since any fixed instant, which must be the same for all calls.

mod ballot;
mod commands;
mod contact;
mod flapping;
mod gossip;
#[cfg(debug_assertions)]
mod invariants;
mod merge;
mod notices;
mod probing;
mod quorum_contact;
#[cfg(test)]
mod quorum_contact_tests;
mod receive;
mod rejoin;
mod roll_call;
mod seeds;
mod streams;
mod succession;
mod sync;
mod verdicts;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::Rng;
use super::broadcasts::Broadcasts;
use super::claim::{Claim, DownReason, State, Update};
use super::config::{Config, ConfigError};
use super::event::{Event, MemberInfo, Stats, StreamCall, Transmit};
use super::health::{LocalHealth, Sign};
use super::identity::{Identity, NodeId, NodeName};
use super::metadata::{MetadataError, Record};
use super::notices::Notices;
use super::seed_list::SeedList;
use super::table::{Group, Table};
use super::timers::{Due, RunningClock, Timer, Timers};
use super::wire::Versions;
use crate::partition::PartitionPolicy;

use ballot::Ballot;
pub use commands::CommandError;
pub use commands::check_record;
use contact::Contacts;
use probing::{Probes, Relay};
use quorum_contact::{FormerView, Pause, Questions};
use rejoin::{Downed, Lives};
use roll_call::RollCall;
use seeds::SeedWatch;
use streams::Conversation;
use sync::AntiEntropy;
use verdicts::Lease;

/// The lifecycle phase of this member.
#[derive(Debug)]
enum Life {
    Up,
    Leaving,
    Left,
    Downed(Box<Downed>),
}

/// The membership state machine of one member. See the [module](super) for the order of calls.
#[derive(Debug)]
pub struct Machine {
    config: Config,
    policy: Box<dyn PartitionPolicy>,
    rng: Rng,
    clock: RunningClock,
    /// The running time (excluding pauses) of the current call.
    now: Duration,
    last_pause: Option<Pause>,

    id: NodeId,
    incarnation: u64,
    record: Arc<Record>,
    life: Life,
    lives: Lives,
    /// The greatest singleton epoch that this member knows.
    epoch_seen: u64,
    /// `None` if this member does not publish its candidacies.
    candidacies: Option<Vec<super::Candidacy>>,
    /// Whether another member has known this boot.
    was_member: bool,
    /// Whether this process has ever been in a cluster of three or more.
    has_known_three: bool,

    table: Table,
    broadcasts: Broadcasts,
    notices: Notices,
    health: LocalHealth,
    timers: Timers,
    probes: Probes,
    relays: Vec<Relay>,
    contacts: Contacts,
    seeds: SeedList,
    seed_watch: SeedWatch,
    sync: AntiEntropy,
    gossiped_at: Option<Duration>,
    unreachable_changed_at: Duration,
    ballot: Option<Ballot>,
    lease: Lease,
    questions: Questions,
    roll_call: RollCall,
    former_view: FormerView,

    transmits: VecDeque<Transmit>,
    calls: VecDeque<StreamCall>,
    conversation: Option<Conversation>,
    /// The source address of the packet being handled, and the versions that its sender reads.
    speaker: Option<(SocketAddr, Versions)>,
    events: VecDeque<Event>,
    stats: Stats,
}

impl Machine {
    /// Creates a member with an empty table at the time `now`. `seed` determines all random
    /// choices.
    ///
    /// # Errors
    ///
    /// Returns a [`CommandError`] if the configuration or the metadata is invalid.
    pub fn new(
        now: Duration,
        mut config: Config,
        identity: Identity,
        policy: Box<dyn PartitionPolicy>,
        seed: u64,
    ) -> Result<Self, CommandError> {
        config.validate()?;
        config.cap_durations();
        let record = Record {
            version: 0,
            addr: identity.addr,
            metadata: identity.metadata,
            versions: super::wire::Versions::SUPPORTED,
            unknown: [].into(),
        };
        commands::check_record(&record)?;

        // Random offsets keep members that start together from probing at the same time.
        let mut rng = Rng::new(seed);
        let mut timers = Timers::default();
        timers.set(
            Timer::Probe,
            now + rng.duration_below(config.probe_interval),
        );
        timers.set(
            Timer::Contact,
            now + rng.duration_below(config.contact_interval),
        );

        Ok(Self {
            clock: RunningClock::default(),
            now,
            last_pause: None,
            id: identity.id,
            incarnation: 0,
            record: record.into(),
            life: Life::Up,
            lives: Lives::default(),
            epoch_seen: 0,
            candidacies: None,
            was_member: false,
            has_known_three: false,
            table: Table::new(),
            broadcasts: Broadcasts::default(),
            notices: Notices::default(),
            health: LocalHealth::new(config.health_max, config.lifeguard.local_health),
            timers,
            probes: Probes::new(&mut rng),
            relays: Vec::new(),
            contacts: Contacts::default(),
            seeds: SeedList::new(config.contact_interval),
            seed_watch: SeedWatch::default(),
            sync: AntiEntropy::default(),
            gossiped_at: None,
            unreachable_changed_at: now,
            ballot: None,
            lease: Lease::default(),
            questions: Questions::default(),
            roll_call: RollCall::default(),
            former_view: FormerView::default(),
            transmits: VecDeque::new(),
            calls: VecDeque::new(),
            conversation: None,
            speaker: None,
            events: VecDeque::new(),
            stats: Stats::default(),
            config,
            policy,
            rng,
        })
    }

    // Getters.

    /// Returns the name and boot of this member.
    pub fn id(&self) -> &NodeId {
        &self.id
    }

    /// Returns the incarnation number of this member.
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// Returns the address and metadata that this member publishes.
    pub fn record(&self) -> &Arc<Record> {
        &self.record
    }

    /// Returns the state of this member's own boot.
    pub fn state(&self) -> State {
        match &self.life {
            Life::Up => State::Alive,
            Life::Leaving | Life::Left => State::Down(DownReason::Left),
            Life::Downed(downed) => State::Down(downed.reason),
        }
    }

    /// Iterates over the other members in an unspecified order, including those that are down but
    /// not yet forgotten.
    pub fn members(&self) -> impl Iterator<Item = MemberInfo> {
        self.table.iter().map(|(_, member)| member.info())
    }

    /// Returns the member with this name.
    pub fn member(&self, name: &NodeName) -> Option<MemberInfo> {
        Some(self.table.get(self.table.find(name)?)?.info())
    }

    /// Returns the number of alive or suspect members, including this one.
    pub fn live_count(&self) -> usize {
        self.table.group(Group::Live).len() + 1
    }

    /// Returns the number of unreachable members.
    pub fn unreachable_count(&self) -> usize {
        self.table.group(Group::Unreachable).len()
    }

    /// Returns a fingerprint of the whole view. Equal views have equal fingerprints.
    pub fn digest(&self) -> u64 {
        self.buckets().iter().fold(0, |sum, bucket| sum ^ bucket)
    }

    /// Returns the local health counter, where 0 is healthy. Timeouts are multiplied by one more
    /// than this value.
    pub fn health_counter(&self) -> u32 {
        self.health.counter()
    }

    /// Returns the number of queued updates, and the greatest transmission count among them.
    pub fn broadcasts_waiting(&self) -> (usize, u32) {
        (self.broadcasts.len(), self.broadcasts.transmits_max())
    }

    /// Returns the number of queued notices, and the greatest transmission count among them.
    pub fn notices_waiting(&self) -> (usize, u32) {
        (self.notices.len(), self.notices.sent_max())
    }

    /// Returns the configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the counters since the start.
    pub fn stats(&self) -> Stats {
        self.stats
    }

    // Time.

    /// Runs all timers that are due. Call it at the time of [`poll_timeout`](Self::poll_timeout),
    /// after handling the packets that have arrived.
    pub fn handle_timeout(&mut self, now: Duration) {
        self.observe(now);
        while let Some((_, due)) = self.timers.pop(self.now) {
            match due {
                Due::Timer(Timer::Probe) => self.advance_probe(),
                Due::Timer(Timer::Gossip) => self.gossip(),
                Due::Timer(Timer::Contact) => self.contact(),
                Due::Timer(Timer::Policy) => self.ask_policy(),
                Due::Timer(Timer::Majority) => self.ping_for_majority(),
                Due::Timer(Timer::RollCall) => self.continue_roll_call(),
                Due::Timer(Timer::Leave) => self.complete_leave(),
                Due::Suspicion(slot) => self.end_suspicion(slot),
            }
        }
        self.run_relays();
    }

    /// Returns when [`handle_timeout`](Self::handle_timeout) is due on the driver's clock, or
    /// `None` if no timer is set.
    pub fn poll_timeout(&self) -> Option<Duration> {
        self.next_due().map(|due| self.clock.shell_time(due))
    }

    /// Returns the next datagram to send.
    pub fn poll_transmit(&mut self) -> Option<Transmit> {
        let transmit = self.transmits.pop_front();
        #[cfg(debug_assertions)]
        if transmit.is_none() {
            self.check_invariants();
        }
        transmit
    }

    /// Returns the next event.
    pub fn poll_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    fn next_due(&self) -> Option<Duration> {
        let relay = self.relays.iter().map(Relay::due).min();
        [self.timers.next(), relay].into_iter().flatten().min()
    }

    /// Advances the clock and detects pauses. Every entry point must call this first.
    fn observe(&mut self, now: Duration) {
        let grace = self.config.probe_timeout / 4;
        let (running, late) =
            self.clock
                .observe(now, self.next_due(), self.config.pause_threshold, grace);
        self.now = running;
        if let Some(late) = late {
            self.last_pause = Some(Pause {
                at: running,
                length: late,
            });
            self.health.note(Sign::Paused);
            self.stats.pauses += 1;
            self.events.push_back(Event::Paused { late });
        }
    }

    // Shared helpers.

    fn takes_part(&self) -> bool {
        matches!(self.life, Life::Up | Life::Leaving)
    }

    /// Returns this member's update about itself.
    fn own_update(&self, with_record: bool) -> Update {
        let claim = match &self.life {
            Life::Leaving | Life::Left => Claim::Down {
                reason: DownReason::Left,
                decider: self.id.name.clone(),
            },
            Life::Downed(downed) => Claim::Down {
                reason: downed.reason,
                decider: downed.decider.clone(),
            },
            Life::Up => Claim::Alive,
        };
        Update {
            name: self.id.name.clone(),
            boot: self.id.boot,
            incarnation: self.incarnation,
            claim,
            record: with_record.then(|| self.record.clone()),
            unknown: [].into(),
        }
    }
}

impl From<ConfigError> for CommandError {
    fn from(error: ConfigError) -> Self {
        Self::Config(error)
    }
}

impl From<MetadataError> for CommandError {
    fn from(error: MetadataError) -> Self {
        Self::Metadata(error)
    }
}
