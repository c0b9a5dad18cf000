//! The sans-I/O state machine that decides from one member's view whether it runs a singleton.
//!
//! The driver calls [`Machine::observe`] after each change of the view and at
//! [`Machine::poll_timeout`], and executes the returned command. It calls [`Machine::stopped`] when
//! the work has stopped.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use treewarden_base::lease::Token;

use super::config::SingletonConfig;
use crate::membership::{DownReason, NodeId, State};

/// A member with the role, as this machine sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voter {
    /// The name and boot of the member.
    pub id: NodeId,
    /// The state of the member in this node's view.
    pub state: State,
}

/// One period in which a node holds a singleton.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Term {
    /// The number of the term, which starts from the wall-clock time in milliseconds.
    ///
    /// It is greater than the epoch of every earlier term that this member knows of. Compared with
    /// unknown terms, it is only as reliable as the members' clocks.
    ///
    /// For an [exclusive](SingletonConfig::exclusive) singleton, it is the fencing token of the
    /// lease, and always greater than all earlier ones.
    pub epoch: u64,
}

impl Term {
    /// Returns the epoch as a fencing token, for a resource that rejects stale tokens. It has the
    /// guarantees of the [epoch](Self::epoch).
    #[must_use]
    pub fn token(&self) -> Token {
        Token(self.epoch)
    }
}

/// A command from a singleton election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SingletonCommand {
    /// Start the work.
    Begin(Term),
    /// Stop the work as quickly as possible, and then call
    /// [`SingletonElection::stopped`](super::SingletonElection::stopped).
    Stop,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Idle,
    Working,
    Stopping,
}

/// The election state of one member for one singleton.
#[derive(Debug)]
pub struct Machine {
    config: SingletonConfig,
    phase: Phase,
    /// Since when this boot has been in contact with the cluster and had the role.
    joined_at: Option<Duration>,
    me: Option<NodeId>,
    is_leaving: bool,
    /// Whether another member is known to still run the work.
    is_occupied: bool,
    /// Whether this member runs the work, and the older candidates leave it here.
    is_spared: bool,
    /// The other members that ran the work at the last observation, whatever their age.
    holders: Vec<NodeId>,
    /// Whether this member has the lease, and so runs the singleton although an older member
    /// exists.
    stands_in: bool,
    /// The older members that were not down at the last observation.
    elders: HashSet<NodeId>,
    /// Older members and holders that were declared down or left the view, and when this member learned that.
    fell_at: HashMap<NodeId, Duration>,
    last_epoch: u64,
    wake_at: Option<Duration>,
}

impl Machine {
    /// Creates the state of a member that has not joined yet.
    #[must_use]
    pub fn new(config: SingletonConfig) -> Self {
        Self {
            config,
            phase: Phase::Idle,
            joined_at: None,
            me: None,
            is_leaving: false,
            is_occupied: false,
            is_spared: false,
            holders: Vec::new(),
            stands_in: false,
            elders: HashSet::new(),
            fell_at: HashMap::new(),
            last_epoch: 0,
            wake_at: None,
        }
    }

    /// Returns the configuration.
    #[must_use]
    pub fn config(&self) -> &SingletonConfig {
        &self.config
    }

    /// Returns whether the singleton runs on this member.
    #[must_use]
    pub fn is_working(&self) -> bool {
        self.phase == Phase::Working
    }

    /// Prepares for a leave. The member stops the work, and does not restart it unless it
    /// [stays](Self::stay).
    pub fn leave(&mut self) {
        self.is_leaving = true;
    }

    /// Cancels a leave.
    pub fn stay(&mut self) {
        self.is_leaving = false;
    }

    /// Records whether another member still runs the work, which keeps this one from starting.
    pub(super) fn set_occupied(&mut self, is_occupied: bool) {
        self.is_occupied = is_occupied;
    }

    /// Records whether this member may keep its work although older candidates exist.
    pub(super) fn set_spared(&mut self, is_spared: bool) {
        self.is_spared = is_spared;
    }

    /// Records the other members that run the work. One that disappears from them may still be
    /// working for the length of the margin, unless it `has_stopped`.
    pub(super) fn note_holders(
        &mut self,
        now: Duration,
        holders: Vec<NodeId>,
        has_stopped: impl Fn(&NodeId) -> bool,
    ) {
        for former in std::mem::replace(&mut self.holders, holders) {
            if !self.holders.contains(&former) && !has_stopped(&former) {
                self.fell_at.entry(former).or_insert(now);
            }
        }
    }

    /// Returns whether this member could run the singleton if it were the oldest.
    pub(super) fn is_free(&self) -> bool {
        self.phase == Phase::Idle && self.joined_at.is_some() && !self.is_leaving
    }

    /// Returns whether this member runs the singleton in place of an older one.
    pub(super) fn stands_in(&self) -> bool {
        self.stands_in && self.phase == Phase::Working
    }

    /// Starts the work with the lease, although an older member exists. It runs until it must stop
    /// for another reason. Call this only if the member [is free](Self::is_free).
    pub(super) fn stand_in(&mut self) {
        self.stands_in = true;
        self.phase = Phase::Working;
    }

    /// Stops the work because it or its lease has ended, regardless of which member is the oldest.
    pub fn revoke(&mut self) -> Option<SingletonCommand> {
        (self.phase == Phase::Working).then(|| {
            self.phase = Phase::Stopping;
            SingletonCommand::Stop
        })
    }

    /// Records that the work has stopped.
    pub fn stopped(&mut self) {
        if self.phase == Phase::Stopping {
            self.phase = Phase::Idle;
            self.stands_in = false;
        }
    }

    /// Returns when to call [`observe`](Self::observe) again if the view does not change.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Duration> {
        self.wake_at
    }

    /// Evaluates the view, and returns a command if the work must start or stop.
    ///
    /// - `me` and `my_state` describe this member, and `has_role` is whether it has the role.
    /// - `in_touch` is whether it has joined or bootstrapped the cluster, and has not lost contact
    ///   since.
    /// - `others` are the other members with the role, including those that are down but not yet
    ///   forgotten. Younger members may be omitted.
    /// - `clock_ms` is the minimum epoch: the wall-clock time in milliseconds, or one more than the
    ///   greatest known epoch if that is greater.
    pub fn observe(
        &mut self,
        now: Duration,
        clock_ms: u64,
        (me, my_state): (&NodeId, State),
        (has_role, in_touch): (bool, bool),
        others: &[Voter],
    ) -> Option<SingletonCommand> {
        self.note_boot(now, me, in_touch && has_role);
        self.note_fallen(now, me, others);
        self.wake_at = None;
        let may_work = my_state == State::Alive && has_role && !self.is_leaving;
        let is_eldest = others
            .iter()
            .filter(|other| !other.state.is_down())
            .all(|other| age(&other.id) > age(me));
        let keeps_work = is_eldest || self.is_spared || self.stands_in;
        match self.phase {
            Phase::Working if may_work && keeps_work && in_touch => None,
            Phase::Working => {
                self.phase = Phase::Stopping;
                Some(SingletonCommand::Stop)
            }
            Phase::Idle if may_work && is_eldest && !self.is_occupied => {
                self.begin_when_safe(now, clock_ms)
            }
            Phase::Idle | Phase::Stopping => None,
        }
    }

    fn note_boot(&mut self, now: Duration, me: &NodeId, takes_part: bool) {
        if self.me.as_ref() != Some(me) {
            // A new boot must settle again.
            self.me = Some(me.clone());
            self.joined_at = None;
        }
        if takes_part {
            self.joined_at.get_or_insert(now);
        } else {
            // In the meantime, this member may be declared down and another may start the work.
            self.joined_at = None;
        }
    }

    /// Records when this member learned that an older member is down. A member that left gracefully
    /// has already stopped its work.
    fn note_fallen(&mut self, now: Duration, me: &NodeId, others: &[Voter]) {
        let remembered: HashSet<&NodeId> = others.iter().map(|other| &other.id).collect();
        // An older member that left the view was replaced by a newer boot, or lost the role. It may
        // keep working until it learns of that.
        for elder in std::mem::take(&mut self.elders) {
            if !remembered.contains(&elder) {
                self.fell_at.entry(elder).or_insert(now);
            }
        }
        for other in others {
            let may_work_on = match other.state {
                State::Down(DownReason::Left) => false,
                State::Down(_) => age(&other.id) < age(me),
                _ => false,
            };
            if may_work_on {
                self.fell_at.entry(other.id.clone()).or_insert(now);
            }
            if !other.state.is_down() && age(&other.id) < age(me) {
                self.fell_at.remove(&other.id);
                self.elders.insert(other.id.clone());
            }
        }
        let margin = self.config.margin;
        self.fell_at
            .retain(|id, fell_at| fell_at.saturating_add(margin) > now || remembered.contains(id));
    }

    fn begin_when_safe(&mut self, now: Duration, clock_ms: u64) -> Option<SingletonCommand> {
        let settled_at = self.joined_at?.saturating_add(self.config.settling);
        let margin = self.config.margin;
        let stopped_at = self.fell_at.values().map(|at| at.saturating_add(margin));
        let safe_at = stopped_at.fold(settled_at, Duration::max);
        if safe_at > now {
            self.wake_at = Some(safe_at);
            return None;
        }
        self.phase = Phase::Working;
        self.last_epoch = clock_ms.max(self.last_epoch.saturating_add(1));
        Some(SingletonCommand::Begin(Term {
            epoch: self.last_epoch,
        }))
    }
}

/// Returns a key that orders members by age. A smaller boot is an older process.
pub(crate) fn age(id: &NodeId) -> (u64, &str) {
    (id.boot.0, id.name.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::{BootUid, NodeName};

    const S: Duration = Duration::from_secs(1);
    const MARGIN: Duration = Duration::from_secs(3);

    fn id(boot: u64) -> NodeId {
        NodeId {
            name: NodeName::new(&format!("n{boot}")).unwrap(),
            boot: BootUid(boot),
        }
    }

    /// The state machine of member 5.
    struct Member(Machine);

    impl Member {
        fn new() -> Self {
            Self(Machine::new(SingletonConfig::new(MARGIN)))
        }

        fn sees(&mut self, at_s: u32, others: &[(u64, State)]) -> Option<SingletonCommand> {
            self.is(at_s, State::Alive, others)
        }

        fn is(
            &mut self,
            at_s: u32,
            my_state: State,
            others: &[(u64, State)],
        ) -> Option<SingletonCommand> {
            let others: Vec<_> = others
                .iter()
                .map(|(boot, state)| Voter {
                    id: id(*boot),
                    state: *state,
                })
                .collect();
            let me = (&id(5), my_state);
            self.0
                .observe(S * at_s, u64::from(at_s) * 1000, me, (true, true), &others)
        }
    }

    const ALIVE: State = State::Alive;
    const LOST: State = State::Unreachable;
    const DOWN: State = State::Down(DownReason::Policy);
    const LEFT: State = State::Down(DownReason::Left);

    fn begin(epoch: u64) -> Option<SingletonCommand> {
        Some(SingletonCommand::Begin(Term { epoch }))
    }

    #[test]
    fn oldest_member_starts_after_the_settling_period() {
        let mut member = Member::new();
        assert_eq!(member.sees(0, &[]), None);
        assert_eq!(member.0.poll_timeout(), Some(MARGIN));
        assert_eq!(member.sees(2, &[(7, ALIVE)]), None);
        assert_eq!(member.sees(3, &[(7, ALIVE)]), begin(3000));
        assert_eq!(member.sees(4, &[(7, ALIVE), (8, ALIVE)]), None, "once");
    }

    #[test]
    fn takeover_waits_for_down_and_then_for_the_margin() {
        let mut member = Member::new();
        assert_eq!(member.sees(0, &[(1, ALIVE)]), None);
        assert_eq!(member.sees(10, &[(1, LOST)]), None);
        assert_eq!(member.sees(1000, &[(1, LOST)]), None, "however long");
        assert_eq!(member.sees(1001, &[(1, DOWN)]), None);
        assert_eq!(member.0.poll_timeout(), Some(S * 1001 + MARGIN));
        assert_eq!(member.sees(1003, &[(1, DOWN)]), None);
        assert_eq!(member.sees(1004, &[(1, DOWN)]), begin(1_004_000));
    }

    #[test]
    fn margin_starts_when_the_last_older_member_is_down() {
        let mut member = Member::new();
        member.sees(0, &[(1, ALIVE), (2, ALIVE)]);
        member.sees(10, &[(1, DOWN), (2, ALIVE)]);
        member.sees(20, &[(1, DOWN), (2, DOWN)]);
        assert_eq!(member.sees(22, &[(1, DOWN), (2, DOWN)]), None);
        // It makes no difference that the first member has been forgotten.
        assert_eq!(member.sees(23, &[(2, DOWN)]), begin(23_000));
    }

    #[test]
    fn takeover_after_a_graceful_leave_skips_the_margin() {
        let mut member = Member::new();
        member.sees(0, &[(1, ALIVE)]);
        assert_eq!(member.sees(10, &[(1, LEFT)]), begin(10_000));
    }

    #[test]
    fn holder_stops_on_down_leave_or_elder_before_any_restart() {
        for end in ["down", "leave", "elder"] {
            let mut member = Member::new();
            member.sees(0, &[]);
            assert_eq!(member.sees(3, &[]), begin(3000));
            let command = match end {
                "down" => member.is(4, DOWN, &[]),
                "leave" => {
                    member.0.leave();
                    member.sees(4, &[])
                }
                _ => member.sees(4, &[(1, ALIVE)]),
            };
            assert_eq!(command, Some(SingletonCommand::Stop), "{end}");
            assert_eq!(member.sees(5, &[(1, LEFT)]), None, "it has not stopped");
            member.0.stopped();
            let again = member.sees(6, &[(1, LEFT)]);
            assert_eq!(
                again,
                if end == "leave" { None } else { begin(6000) },
                "{end}"
            );
        }
    }

    #[test]
    fn holder_stops_on_lost_contact_and_settles_before_restart() {
        let mut member = Member::new();
        member.sees(0, &[]);
        assert_eq!(member.sees(3, &[(7, ALIVE)]), begin(3000));
        let others = [Voter {
            id: id(7),
            state: ALIVE,
        }];
        let mut touches = |at_s: u32, in_touch| {
            let clock_ms = u64::from(at_s) * 1000;
            let me = (&id(5), ALIVE);
            let command = member
                .0
                .observe(S * at_s, clock_ms, me, (true, in_touch), &others);
            member.0.stopped();
            command
        };
        assert_eq!(touches(4, false), Some(SingletonCommand::Stop));
        assert_eq!(touches(5, true), None);
        assert_eq!(touches(7, true), None);
        assert_eq!(touches(8, true), begin(8000));
    }

    #[test]
    fn stand_in_keeps_running_despite_an_older_member() {
        let mut member = Member::new();
        assert_eq!(member.sees(0, &[(1, ALIVE)]), None);
        assert!(member.0.is_free());
        member.0.stand_in();
        assert_eq!(member.sees(10, &[(1, ALIVE)]), None);
        assert_eq!(member.sees(11, &[(1, DOWN)]), None);
        assert!(member.0.stands_in());
        assert_eq!(
            member.is(12, DOWN, &[(1, ALIVE)]),
            Some(SingletonCommand::Stop)
        );
        member.0.stopped();
        assert_eq!(member.sees(13, &[(1, ALIVE)]), None, "the elder's turn");
        member.0.leave();
        assert!(!member.0.is_free());
    }

    #[test]
    fn margin_applies_when_an_older_member_leaves_the_view() {
        let mut member = Member::new();
        for lost_at in [10, 20] {
            assert_eq!(member.sees(lost_at - 1, &[(1, ALIVE)]), None);
            assert_eq!(member.sees(lost_at, &[]), None);
            assert_eq!(member.0.poll_timeout(), Some(S * lost_at + MARGIN));
        }
        assert_eq!(member.sees(23, &[]), begin(23_000));
    }

    #[test]
    fn margin_applies_when_a_younger_holder_goes_down() {
        for has_stopped in [false, true] {
            let mut member = Member::new();
            member.0.set_occupied(true);
            member
                .0
                .note_holders(Duration::ZERO, vec![id(7)], |_| false);
            assert_eq!(member.sees(0, &[]), None);

            member.0.set_occupied(false);
            member.0.note_holders(S * 10, Vec::new(), |_| has_stopped);
            let begun_at = (10..20).find(|at_s| member.sees(*at_s, &[]).is_some());
            assert_eq!(begun_at, Some(if has_stopped { 10 } else { 13 }));
        }
    }

    #[test]
    fn member_settles_after_it_gets_the_role() {
        let mut member = Machine::new(SingletonConfig::new(MARGIN));
        let mut sees = |at_s: u32, has_role| {
            let me = (&id(5), ALIVE);
            let others = [Voter {
                id: id(7),
                state: ALIVE,
            }];
            let clock_ms = u64::from(at_s) * 1000;
            member.observe(S * at_s, clock_ms, me, (has_role, true), &others)
        };
        assert_eq!(sees(0, false), None);
        assert_eq!(sees(10, true), None);
        assert_eq!(sees(13, true), begin(13_000));
    }

    #[test]
    fn infinite_margin_prevents_takeover() {
        let mut config = SingletonConfig::new(Duration::MAX);
        config.settling = Duration::ZERO;
        let mut member = Member(Machine::new(config));
        assert_eq!(member.sees(1, &[(1, ALIVE)]), None);
        assert_eq!(member.sees(2, &[(1, DOWN)]), None);
        assert_eq!(member.sees(u32::MAX, &[(1, DOWN)]), None);
        assert_eq!(member.sees(u32::MAX, &[(1, LEFT)]), None);
    }

    #[test]
    fn new_boot_settles_again_and_epochs_increase_without_the_clock() {
        let mut member = Member::new();
        member.sees(0, &[]);
        assert_eq!(member.sees(3, &[]), begin(3000));
        member.is(4, DOWN, &[]);
        member.0.stopped();
        let reborn = (&id(9), ALIVE);
        let observe =
            |machine: &mut Machine, at_s| machine.observe(S * at_s, 0, reborn, (true, true), &[]);
        assert_eq!(observe(&mut member.0, 5), None);
        assert_eq!(observe(&mut member.0, 8), begin(3001));
    }
}
