//! Who does the work of a singleton, decided from one member's view. Pure: `now` comes in.
//!
//! Order of calls: [`Machine::observe`] whenever the view has changed and at [`Machine::poll_timeout`]; do what it says; [`Machine::stopped`] when the work
//! has been stopped.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use treewarden_base::lease::Token;

use crate::membership::{DownReason, NodeId, State};

/// The configuration of a singleton election.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SingletonConfig {
    /// The role that a candidate needs, or `None` if every member is a candidate.
    pub role: Option<String>,
    /// How long the successor waits after the previous holder was declared down, so that the
    /// previous holder has stopped. It does not wait after a graceful leave, because the work has
    /// stopped by then.
    pub margin: Duration,
    /// How long a member waits after it joins, gets the role or regains contact, so that it and all
    /// older members know of each other.
    pub settling: Duration,
    /// How long the holder continues while it is paused or has not reached a majority; see
    /// [`is_in_touch`](crate::membership::Machine::is_in_touch).
    ///
    /// It must be shorter than the margin by the time that the work needs to stop, so that the work
    /// has stopped before a successor starts. Values below 100 milliseconds count as 100
    /// milliseconds.
    pub contact: Duration,
}

impl SingletonConfig {
    /// Creates a configuration in which every member is a candidate. `settling` equals `margin`,
    /// and `contact` is three quarters of it.
    #[must_use]
    pub fn new(margin: Duration) -> Self {
        Self {
            role: None,
            margin,
            settling: margin,
            contact: margin - margin / 4,
        }
    }

    /// Restricts the candidates to members with this role.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.role = Some(role.into());
        self
    }
}

impl Default for SingletonConfig {
    /// Makes every member a candidate, with a margin of 2 seconds, which suits a LAN.
    fn default() -> Self {
        Self::new(Duration::from_secs(2))
    }
}

/// A member with the role, as this machine sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voter {
    /// Which process.
    pub id: NodeId,
    /// What is believed of it.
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

/// One member's part in one singleton.
#[derive(Debug)]
pub struct Machine {
    config: SingletonConfig,
    phase: Phase,
    /// Since when this boot can hear of others and has the role.
    joined_at: Option<Duration>,
    me: Option<NodeId>,
    is_leaving: bool,
    /// It works although an older one is there, because it has the lease.
    stands_in: bool,
    /// Older members that were there at the last look.
    elders: HashSet<NodeId>,
    /// Older members that were declared down or are out of sight, and when this one heard of it.
    fell_at: HashMap<NodeId, Duration>,
    last_epoch: u64,
    wake_at: Option<Duration>,
}

impl Machine {
    /// A member that has not joined yet.
    #[must_use]
    pub fn new(config: SingletonConfig) -> Self {
        Self {
            config,
            phase: Phase::Idle,
            joined_at: None,
            me: None,
            is_leaving: false,
            stands_in: false,
            elders: HashSet::new(),
            fell_at: HashMap::new(),
            last_epoch: 0,
            wake_at: None,
        }
    }

    /// Its settings.
    #[must_use]
    pub fn config(&self) -> &SingletonConfig {
        &self.config
    }

    /// Whether the work is being done here.
    #[must_use]
    pub fn is_working(&self) -> bool {
        self.phase == Phase::Working
    }

    /// This member is about to leave: it gives the work up, and does not begin it again unless it [stays](Self::stay).
    pub fn leave(&mut self) {
        self.is_leaving = true;
    }

    /// This member does not leave after all.
    pub fn stay(&mut self) {
        self.is_leaving = false;
    }

    /// Whether this member could do the work, were it the oldest.
    pub(super) fn is_free(&self) -> bool {
        self.phase == Phase::Idle && self.joined_at.is_some() && !self.is_leaving
    }

    /// Whether it does the work in the place of an older one.
    pub(super) fn stands_in(&self) -> bool {
        self.stands_in && self.phase == Phase::Working
    }

    /// This member has the right to do the work, although an older one is there: it does it until it has to stop for another reason. Only if it
    /// [could](Self::is_free).
    pub(super) fn stand_in(&mut self) {
        self.stands_in = true;
        self.phase = Phase::Working;
    }

    /// The right to do the work is over, whoever is the oldest.
    pub fn revoke(&mut self) -> Option<SingletonCommand> {
        (self.phase == Phase::Working).then(|| {
            self.phase = Phase::Stopping;
            SingletonCommand::Stop
        })
    }

    /// The work has been stopped.
    pub fn stopped(&mut self) {
        if self.phase == Phase::Stopping {
            self.phase = Phase::Idle;
            self.stands_in = false;
        }
    }

    /// When to [`observe`](Self::observe) again though nothing has changed.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Duration> {
        self.wake_at
    }

    /// Looks at the view. `me` and `my_state` are this member, `has_role` whether it has the role, `in_touch` whether it has joined the cluster (or
    /// founds it) and has not lost touch with it since; `others` are the other members with the role, those that are down included as long as they
    /// are remembered; younger ones may be left out. `clock_ms` is the wall clock in milliseconds, for the epoch, or a greater number: one above the
    /// greatest epoch that was heard of.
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
        match self.phase {
            Phase::Working if may_work && (is_eldest || self.stands_in) && in_touch => None,
            Phase::Working => {
                self.phase = Phase::Stopping;
                Some(SingletonCommand::Stop)
            }
            Phase::Idle if may_work && is_eldest => self.begin_when_safe(now, clock_ms),
            Phase::Idle | Phase::Stopping => None,
        }
    }

    fn note_boot(&mut self, now: Duration, me: &NodeId, takes_part: bool) {
        if self.me.as_ref() != Some(me) {
            // Another boot knows nothing yet.
            self.me = Some(me.clone());
            self.joined_at = None;
        }
        match takes_part {
            true => drop(self.joined_at.get_or_insert(now)),
            // Meanwhile it may have been declared down, and another have begun.
            false => self.joined_at = None,
        }
    }

    /// Remembers when this member heard that an older one is down. One that left in order has stopped before.
    fn note_fallen(&mut self, now: Duration, me: &NodeId, others: &[Voter]) {
        let remembered: HashSet<&NodeId> = others.iter().map(|other| &other.id).collect();
        // It was replaced by a newer boot, or has lost the role, and may work until it has heard of that.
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

/// By age: a smaller boot is an older process.
pub(super) fn age(id: &NodeId) -> (u64, &str) {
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

    /// Member 5, and what it sees of others.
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
    fn the_oldest_works_when_it_has_heard_of_all_others() {
        let mut member = Member::new();
        assert_eq!(member.sees(0, &[]), None);
        assert_eq!(member.0.poll_timeout(), Some(MARGIN));
        assert_eq!(member.sees(2, &[(7, ALIVE)]), None);
        assert_eq!(member.sees(3, &[(7, ALIVE)]), begin(3000));
        assert_eq!(member.sees(4, &[(7, ALIVE), (8, ALIVE)]), None, "once");
    }

    #[test]
    fn an_unreachable_elder_is_waited_for_and_one_that_is_down_for_the_margin() {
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
    fn the_margin_counts_from_the_last_that_fell() {
        let mut member = Member::new();
        member.sees(0, &[(1, ALIVE), (2, ALIVE)]);
        member.sees(10, &[(1, DOWN), (2, ALIVE)]);
        member.sees(20, &[(1, DOWN), (2, DOWN)]);
        assert_eq!(member.sees(22, &[(1, DOWN), (2, DOWN)]), None);
        // That the first is forgotten meanwhile changes nothing.
        assert_eq!(member.sees(23, &[(2, DOWN)]), begin(23_000));
    }

    #[test]
    fn an_elder_that_left_in_order_has_stopped_before() {
        let mut member = Member::new();
        member.sees(0, &[(1, ALIVE)]);
        assert_eq!(member.sees(10, &[(1, LEFT)]), begin(10_000));
    }

    #[test]
    fn who_is_down_leaves_or_finds_an_elder_stops_and_begins_again_only_when_it_has_stopped() {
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
    fn who_loses_touch_stops_at_once_and_settles_before_it_begins_again() {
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
    fn who_stands_in_for_an_elder_works_until_it_has_to_stop_for_another_reason() {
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
    fn an_elder_that_is_out_of_sight_or_has_lost_the_role_may_work_on_for_the_margin() {
        let mut member = Member::new();
        for lost_at in [10, 20] {
            assert_eq!(member.sees(lost_at - 1, &[(1, ALIVE)]), None);
            assert_eq!(member.sees(lost_at, &[]), None);
            assert_eq!(member.0.poll_timeout(), Some(S * lost_at + MARGIN));
        }
        assert_eq!(member.sees(23, &[]), begin(23_000));
    }

    #[test]
    fn who_gets_the_role_settles_so_that_the_others_have_heard_of_it() {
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
    fn with_an_endless_margin_the_work_of_the_dead_is_never_taken_over() {
        let mut member = Member(Machine::new(SingletonConfig {
            settling: Duration::ZERO,
            ..SingletonConfig::new(Duration::MAX)
        }));
        assert_eq!(member.sees(1, &[(1, ALIVE)]), None);
        assert_eq!(member.sees(2, &[(1, DOWN)]), None);
        assert_eq!(member.sees(u32::MAX, &[(1, DOWN)]), None);
        assert_eq!(member.sees(u32::MAX, &[(1, LEFT)]), None);
    }

    #[test]
    fn another_boot_settles_anew_and_epochs_rise_even_if_the_clock_does_not() {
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
