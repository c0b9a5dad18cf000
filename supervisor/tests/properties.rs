//! A randomized test of the machine's invariants, with events that arrive late, out of order, twice
//! or never. At the end of a run the faults cease, and each child that should run has to start.
//!
//! `TREEWARDEN_SEED=N` sets the first seed, and `TREEWARDEN_WORLDS=N` sets the number of runs.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::random::Random;
use treewarden_supervisor::machine::{
    AdminError, Answer, AutoShutdown, Backoff, CallId, ChildKey, ChildSpec, Command, Event,
    ExitClass, Extras, Flags, Intensity, Machine, Reason, Report, Request, Restart,
    RestartDecision, Shutdown, Strategy, Target, Timer,
};

use treewarden_supervisor::Need;

type Happening = Event<(), Outcome>;

/// How long a shutdown lets a start without a timeout continue, at least.
const START_TIME_MIN: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Normal,
    Shutdown,
    Killed,
    Error,
    PermanentError,
}

impl Outcome {
    const ALL: [Self; 5] = [
        Self::Normal,
        Self::Shutdown,
        Self::Killed,
        Self::Error,
        Self::PermanentError,
    ];
}

impl Reason for Outcome {
    fn class(&self) -> ExitClass {
        match self {
            Self::Normal => ExitClass::Normal,
            Self::Shutdown => ExitClass::Shutdown,
            Self::Killed => ExitClass::Killed,
            Self::Error | Self::PermanentError => ExitClass::Failure,
        }
    }

    fn is_permanent(&self) -> bool {
        *self == Self::PermanentError
    }
}

fn pick<T: Clone>(random: &mut Random, from: &[T]) -> T {
    from[random.below(from.len())].clone()
}

fn remove<T>(random: &mut Random, from: &mut Vec<T>) -> Option<T> {
    (!from.is_empty()).then(|| from.swap_remove(random.below(from.len())))
}

/// The state of a child, as derived from the machine's commands.
struct Seen {
    spec: ChildSpec,
    generation: u64,
    is_live: bool,
    is_told_to_end: bool,
    /// Whether its start has timed out. A start that is out of turn is then killed out of turn.
    is_overdue: bool,
    /// When its start began, until it has started or is killed.
    starting_since: Option<Duration>,
    /// Whether its start never completes.
    hangs: bool,
    /// Whether the child has started, and has neither exited permanently nor been terminated since.
    should_run: bool,
    /// Whether its latest incarnation has failed, so that a group may wait for it.
    has_failed: bool,
    /// Whether any child has had to be restarted since this incarnation began.
    has_seen_failure: bool,
}

impl Seen {
    fn stops_in_turn(&self) -> bool {
        let extras = self.spec.extras.as_ref();
        !self.is_overdue && !extras.is_some_and(|extras| extras.is_intake)
    }

    /// Returns whether a restart would lose or repeat the child's work.
    fn is_job(&self) -> bool {
        let extras = self.spec.extras.as_ref();
        self.spec.restart == Restart::Temporary || extras.is_some_and(|extras| extras.stands_alone)
    }
}

struct World {
    random: Random,
    machine: Machine<(), Outcome>,
    flags: Flags,
    now: Duration,
    children: HashMap<ChildKey, Seen>,
    removed: HashSet<ChildKey>,
    /// Responses of children that are not yet delivered.
    under_way: Vec<Happening>,
    /// All delivered lifecycle events, which are replayed once they are stale.
    said: Vec<Happening>,
    timers: BTreeMap<(Duration, u64), Timer>,
    old_timers: Vec<Timer>,
    restarts: Vec<Duration>,
    calls: HashSet<u64>,
    calls_made: u64,
    /// The children that pending calls terminate.
    terminations: HashMap<u64, Target>,
    /// The child whose start has gone wrong last, and whether it should have run before that.
    unstarted: Option<(ChildKey, bool)>,
    /// The children whose failed start has not led to a decision yet.
    retried: HashSet<ChildKey>,
    /// Whether all children behave from now on.
    is_calm: bool,
    /// Whether time passes slowly, so that many calls and exits fall into one backoff.
    is_busy: bool,
    is_ready: bool,
    is_ending: bool,
    was_killed: bool,
    has_ended: bool,
}

impl World {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed.wrapping_mul(0xD134_2543_DE82_EF95));
        let flags = Flags {
            intensity: Intensity {
                limit: pick(&mut random, &[0, 1, 2, 3, 5, 100, 100, 100]),
                period: Duration::from_millis(random.up_to(5000)),
                ..Intensity::default()
            },
            auto_shutdown: pick(
                &mut random,
                &[
                    AutoShutdown::Never,
                    AutoShutdown::AnySignificant,
                    AutoShutdown::AllSignificant,
                ],
            ),
            hung_after: pick(&mut random, &[None, Some(Duration::from_millis(50))]),
            children_max: pick(&mut random, &[None, Some(8)]),
            ..Flags::new(pick(
                &mut random,
                &[
                    Strategy::OneForOne,
                    Strategy::OneForAll,
                    Strategy::RestForOne,
                    Strategy::Dynamic,
                ],
            ))
        };
        let mut world = World {
            machine: Machine::new(flags.clone(), seed),
            is_busy: random.one_in(2),
            random,
            flags,
            now: Duration::from_secs(1),
            children: HashMap::new(),
            removed: HashSet::new(),
            under_way: Vec::new(),
            said: Vec::new(),
            timers: BTreeMap::new(),
            old_timers: Vec::new(),
            restarts: Vec::new(),
            calls: HashSet::new(),
            calls_made: 0,
            terminations: HashMap::new(),
            unstarted: None,
            retried: HashSet::new(),
            is_calm: false,
            is_ready: false,
            is_ending: false,
            was_killed: false,
            has_ended: false,
        };
        for number in 0..world.random.up_to(6) {
            let spec = world.spec(number);
            // An invalid specification is rejected and leaves the machine unchanged.
            let _ = world.machine.add(spec, ());
        }
        world
    }

    fn spec(&mut self, number: u64) -> ChildSpec {
        let random = &mut self.random;
        let ms = Duration::from_millis;
        let restart = pick(
            random,
            &[
                Restart::Permanent,
                Restart::Permanent,
                Restart::Transient,
                Restart::Temporary,
            ],
        );
        let sibling = Need::child(format!("child{}", random.up_to(number.saturating_sub(1))));
        let needs = Arc::new(Extras {
            needs: vec![sibling, Need::probe("something", || async { true })],
            ..Extras::default()
        });
        let alone = Arc::new(Extras {
            stands_alone: true,
            leaves: random.one_in(2),
            ..Extras::default()
        });
        let intake = Arc::new(Extras {
            is_intake: true,
            ..Extras::default()
        });
        let user = Arc::new(Extras {
            uses: vec![format!("child{}", random.up_to(number + 1)).into()],
            ..Extras::default()
        });
        let extras = pick(random, &[needs, alone, intake, user]);
        let extras = random.one_in(2).then_some(extras);

        // Only a few specifications are invalid.
        let may_be_significant =
            self.flags.auto_shutdown != AutoShutdown::Never && restart != Restart::Permanent;
        ChildSpec {
            restart,
            shutdown: pick(
                random,
                &[
                    Shutdown::BrutalKill,
                    Shutdown::Timeout(ms(20)),
                    Shutdown::Timeout(ms(90)),
                    Shutdown::Infinity,
                ],
            ),
            significant: random.one_in(if may_be_significant { 2 } else { 30 }),
            start_timeout: (!random.one_in(4)).then_some(ms(200)),
            backoff: pick(
                random,
                &[
                    None,
                    None,
                    Some(Arc::new(Backoff::exponential(ms(10), ms(300)).jitter(0.5))),
                    Some(Arc::new(Backoff::constant(ms(40)).max_consecutive(3))),
                ],
            ),
            extras,
            ..ChildSpec::worker(format!("child{number}"))
        }
    }

    fn step(&mut self) {
        let event = match self.random.below(20) {
            0..=8 => remove(&mut self.random, &mut self.under_way),
            9..=10 => self.spontaneous_exit(),
            11 => {
                let target = Target::Id(format!("child{}", self.random.up_to(4)).into());
                Some(self.call(Request::RestartChild(target)))
            }
            12 => self.stale(),
            13..=15 => Some(self.random_call()),
            16 if self.random.one_in(3) => return self.replace(),
            _ => None,
        };
        match event {
            Some(event) => self.tell(event),
            None if self.is_busy && !self.random.one_in(8) => {}
            None => self.pass(),
        }
    }

    /// Makes a random live child exit unprompted.
    fn spontaneous_exit(&mut self) -> Option<Happening> {
        let mut live: Vec<_> = self
            .children
            .iter()
            .filter(|(_, seen)| seen.is_live)
            .map(|(key, _)| *key)
            .collect();
        live.sort_unstable();
        let child = remove(&mut self.random, &mut live)?;
        let generation = self.children[&child].generation;
        // This incarnation sends no further events.
        self.under_way
            .retain(|event| incarnation(event) != Some((child, generation)));
        Some(Event::Exited {
            child,
            generation,
            reason: pick(&mut self.random, &Outcome::ALL),
        })
    }

    /// Returns an old timer or a stale lifecycle event.
    fn stale(&mut self) -> Option<Happening> {
        if self.random.one_in(2) && !self.old_timers.is_empty() {
            return Some(Event::TimerFired {
                timer: pick(&mut self.random, &self.old_timers),
            });
        }
        let is_stale = |event: &&Happening| {
            let Some((child, generation)) = incarnation(event) else {
                return false;
            };
            self.children
                .get(&child)
                .is_none_or(|seen| seen.generation > generation || !seen.is_live)
        };
        let stale: Vec<_> = self.said.iter().filter(is_stale).cloned().collect();
        (!stale.is_empty()).then(|| pick(&mut self.random, &stale))
    }

    /// Deletes a child and adds it again, which moves it in the start order.
    fn replace(&mut self) {
        let number = self.random.up_to(2);
        let spec = Box::new(self.spec(number));
        let target = Target::Id(spec.id.clone());
        for request in [
            Request::TerminateChild(target.clone()),
            Request::DeleteChild(target),
            Request::StartChild { spec, handle: () },
        ] {
            if !self.has_ended {
                let call = self.call(request);
                self.tell(call);
            }
        }
    }

    fn random_call(&mut self) -> Happening {
        let number = self.random.up_to(8);
        let mut keys: Vec<_> = self.children.keys().copied().collect();
        keys.sort_unstable();
        let target = match self.flags.strategy {
            Strategy::Dynamic if !keys.is_empty() => Target::Key(pick(&mut self.random, &keys)),
            _ => Target::Id(format!("child{number}").into()),
        };
        let request = match self.random.below(7) {
            0 | 1 => Request::StartChild {
                spec: Box::new(self.spec(number)),
                handle: (),
            },
            2 => Request::TerminateChild(target),
            3 => Request::RestartChild(target),
            4 => Request::DeleteChild(target),
            5 if !keys.is_empty() => Request::TerminateAlone(pick(&mut self.random, &keys)),
            _ => pick(
                &mut self.random,
                &[Request::WhichChildren, Request::CountChildren],
            ),
        };
        self.call(request)
    }

    fn call(&mut self, request: Request<()>) -> Happening {
        self.calls_made += 1;
        let call = CallId(self.calls_made);
        let terminated = match &request {
            Request::TerminateChild(target) => Some(target.clone()),
            Request::TerminateAlone(key) => Some(Target::Key(*key)),
            _ => None,
        };
        self.terminations
            .extend(terminated.map(|target| (call.0, target)));
        self.calls.insert(call.0);
        Event::Call { call, request }
    }

    fn pass(&mut self) {
        match self.timers.pop_first() {
            Some(((at, _), timer)) => {
                self.now = self.now.max(at);
                self.old_timers.push(timer);
                self.tell(Event::TimerFired { timer });
            }
            None => self.now += Duration::from_millis(self.random.up_to(400)),
        }
    }

    /// Checks that no time has passed beyond the deadline of a start.
    fn check_start_deadlines(&self) {
        for seen in self.children.values().filter(|seen| seen.is_live) {
            if let Some((since, timeout)) = seen.starting_since.zip(seen.spec.start_timeout) {
                assert!(self.now <= since + timeout, "a start ends by its deadline");
            }
        }
    }

    fn tell(&mut self, event: Happening) {
        self.check_start_deadlines();
        if let Event::Started { child, generation } = &event
            && let Some(seen) = self.children.get_mut(child)
            && seen.generation == *generation
        {
            seen.starting_since = None;
        }
        if let Event::Exited {
            child, generation, ..
        }
        | Event::StartFailed {
            child, generation, ..
        } = &event
            && let Some(seen) = self.children.get_mut(child)
            && seen.generation == *generation
        {
            seen.is_live = false;
        }
        if let Event::Ignored { child, generation } = &event
            && let Some(seen) = self.children.get_mut(child)
            && seen.generation == *generation
        {
            seen.is_live = false;
        }
        self.was_killed |= matches!(event, Event::Kill);
        if incarnation(&event).is_some() {
            self.said.push(event.clone());
        }
        self.machine.handle(event, self.now);
        while let Some(command) = self.machine.poll_command() {
            assert!(!self.has_ended, "nothing follows the end: {command:?}");
            self.execute(command);
        }
    }

    fn execute(&mut self, command: Command<(), Outcome>) {
        if let Command::Report { child, report } = &command {
            assert!(
                self.machine.handle_mut(*child).is_some(),
                "the key of a report is still valid: {report:?}"
            );
            self.note_report(*child, report);
        }

        match command {
            Command::Start { child, generation } => {
                assert!(
                    !self.removed.contains(&child),
                    "a removed child is not started"
                );
                self.note_start(child, generation);
                let reason = pick(&mut self.random, &[Outcome::Error, Outcome::PermanentError]);

                // Most supervisors should get past their first start.
                let odds = if self.is_ready { 8 } else { 40 };
                let seen = self.children.get_mut(&child).expect("it was started");
                match self.random.below(odds) {
                    _ if self.is_calm => self.under_way.push(Event::Started { child, generation }),
                    0 => self.under_way.push(Event::StartFailed {
                        child,
                        generation,
                        reason,
                    }),
                    1 => self.under_way.push(Event::Ignored { child, generation }),
                    // The start hangs until its deadline.
                    2 if seen.spec.start_timeout.is_some() => seen.hangs = true,
                    _ => self.under_way.push(Event::Started { child, generation }),
                }
            }
            Command::Stop { child, generation } => {
                self.told_to_end(child, generation);

                // A child ignores the command only if a deadline will end it.
                let seen = &self.children[&child];
                let has_deadline = seen.hangs || seen.spec.shutdown != Shutdown::Infinity;
                if !has_deadline || !self.random.one_in(4) {
                    let reason = pick(
                        &mut self.random,
                        &[Outcome::Shutdown, Outcome::Shutdown, Outcome::Error],
                    );
                    self.answer_end(child, generation, reason);
                }
            }
            Command::Kill { child, generation } => {
                self.told_to_end(child, generation);
                self.answer_end(child, generation, Outcome::Killed);
                let seen = self.children.get_mut(&child).expect("it was started");
                seen.starting_since = None;
            }
            Command::SetTimer { timer } => {
                self.timers.insert((timer.at, timer.sequence), timer);
            }
            Command::CancelTimer { timer } => {
                self.timers.remove(&(timer.at, timer.sequence));
                self.old_timers.push(timer);
            }
            Command::Remove { child, .. } => {
                assert!(
                    self.children.get(&child).is_none_or(|seen| !seen.is_live),
                    "no child is removed while it runs"
                );
                self.removed.insert(child);
            }
            Command::Reply { call, result } => {
                assert!(self.calls.remove(&call.0), "a call is answered once");
                self.note_reply(call, &result);
            }
            Command::Ready => self.is_ready = true,
            Command::Look { child, generation } => {
                let missing = (!self.is_calm && self.random.one_in(2)).then(|| "something".into());
                if self.is_calm || !self.random.one_in(8) {
                    self.under_way.push(Event::Looked {
                        child,
                        generation,
                        missing,
                    });
                }
            }
            Command::Report {
                report: Report::Restarting { .. },
                child,
            } => {
                let child = self.machine.child(child).expect("it is still there");
                let extras = child.spec().extras.as_ref();
                if !extras.is_some_and(|extras| extras.stands_alone) {
                    self.note_restart();
                }
            }
            Command::Exit(_) => {
                assert!(
                    self.children.values().all(|seen| !seen.is_live),
                    "no child outlives its supervisor"
                );
                self.has_ended = true;
            }
            Command::SetOwnRestart { .. }
            | Command::Mark { .. }
            | Command::DiscardQueue { .. }
            | Command::Report { .. } => {}
        }
    }

    fn note_start(&mut self, child: ChildKey, generation: u64) {
        let before = self.children.get(&child);
        assert!(
            before.is_none_or(|seen| !seen.is_live),
            "no child is started twice"
        );
        assert_eq!(
            generation,
            before.map_or(0, |seen| seen.generation) + 1,
            "generations follow one another"
        );

        let known = self.machine.child(child).expect("it is still there");
        let seen = Seen {
            spec: known.spec().clone(),
            generation,
            is_live: true,
            is_told_to_end: false,
            is_overdue: false,
            starting_since: Some(self.now),
            hangs: false,
            should_run: before.is_some_and(|seen| seen.should_run),
            has_failed: false,
            has_seen_failure: false,
        };
        self.children.insert(child, seen);
        self.retried.remove(&child);
    }

    /// Derives from a report which children should run.
    fn note_report(&mut self, child: ChildKey, report: &Report<Outcome>) {
        let seen = self.children.get_mut(&child).expect("it was started");
        let is_temporary = seen.spec.restart == Restart::Temporary;
        match report {
            Report::Started { .. } => seen.should_run = true,
            Report::Exited { reason, .. } => {
                let decision = seen.spec.restart.decide(reason.class());
                seen.should_run = decision == RestartDecision::Restart;
                seen.has_failed = seen.should_run;
            }
            Report::StartFailed { reason, .. } => {
                self.unstarted = Some((child, seen.should_run));
                self.retried.insert(child);
                seen.should_run &= !reason.is_permanent() && !is_temporary;
                seen.has_failed = true;
            }
            Report::Ignored { .. } => {
                self.unstarted = Some((child, seen.should_run));
                seen.should_run = false;
            }

            Report::Restarting { .. } | Report::Waiting { .. } => {
                assert!(!is_temporary, "no failure restarts a temporary child");
                self.retried.remove(&child);
                for seen in self.children.values_mut() {
                    seen.has_seen_failure = true;
                }
            }
            Report::Stalled { starting: true, .. } => seen.is_overdue = true,
            Report::Escalated { .. } => self.is_ending = true,
            Report::AutoShutdown { .. } if !self.is_ending => {
                self.is_ending = true;

                // As in OTP, the rest of a group does not count between a failed start and its retry.
                let awaits_all = self.flags.auto_shutdown == AutoShutdown::AllSignificant;
                let is_left = self.wanted().any(|seen| seen.spec.significant);
                assert!(
                    !(awaits_all && is_left && self.retried.is_empty()),
                    "no significant child is left at an automatic shutdown"
                );
            }
            _ => {}
        }
    }

    /// Derives from the reply to a call which children should run.
    fn note_reply(&mut self, call: CallId, result: &Result<Answer, AdminError<Outcome>>) {
        // A call that has not started its child has changed nothing.
        if let Ok(Answer::Ignored) | Err(AdminError::StartFailed(_)) = result {
            let (child, should_run) = self.unstarted.expect("it was reported");
            let seen = self.children.get_mut(&child).expect("it was started");
            seen.should_run = should_run;
            seen.has_failed = false;
            self.retried.remove(&child);
        }

        let Some(target) = self.terminations.remove(&call.0).filter(|_| result.is_ok()) else {
            return;
        };
        let mut cancels_group = false;
        for (key, seen) in &mut self.children {
            if target == Target::Key(*key) || target == Target::Id(seen.spec.id.clone()) {
                seen.should_run = false;
                cancels_group |= std::mem::take(&mut seen.has_failed);
            }
        }
        if cancels_group && self.flags.strategy.restarts_siblings() {
            for seen in self.children.values_mut() {
                seen.should_run &= seen.is_live;
            }
        }
    }

    /// Returns the children that should run.
    fn wanted(&self) -> impl Iterator<Item = &Seen> {
        let children = self.children.iter();
        let present = children.filter(|(key, _)| !self.removed.contains(key));
        present.map(|(_, seen)| seen).filter(|seen| seen.should_run)
    }

    /// Returns whether a restart waits for a sibling that only a call would start.
    fn is_blocked(&self) -> bool {
        self.machine.children_in_start_order().any(|(_, child)| {
            let sibling = child
                .waits_for()
                .and_then(|id| self.machine.child_by_id(id));
            sibling.is_some_and(|key| !self.children[&key].should_run)
        })
    }

    /// Ends all faults, and checks that the children which should run do, and that calls return.
    fn recover(&mut self) {
        self.is_calm = true;
        for _ in 0..1000 {
            let all_run = self.wanted().all(|seen| seen.is_live) || self.is_blocked();
            if self.has_ended || all_run && self.calls.is_empty() {
                return;
            }
            self.advance();
        }
        panic!("each child that should run does, and each call is answered");
    }

    /// Delivers a response of a child, or else lets time pass.
    fn advance(&mut self) {
        match remove(&mut self.random, &mut self.under_way) {
            Some(event) => self.tell(event),
            None => self.pass(),
        }
    }

    fn told_to_end(&mut self, child: ChildKey, generation: u64) {
        // A shutdown interrupts a long start out of turn, if no timeout limits it.
        let seen = self.children.get_mut(&child).expect("it was started");
        let is_long = |since| self.now >= since + START_TIME_MIN;
        seen.is_overdue |=
            seen.spec.start_timeout.is_none() && seen.starting_since.is_some_and(is_long);

        let in_order = self.flags.strategy != Strategy::Dynamic && !self.was_killed;
        let seen = &self.children[&child];
        assert!(
            seen.is_live && seen.generation == generation,
            "only what lives is told to end"
        );
        let is_new_job = seen.is_job() && seen.should_run && generation == 1;
        if is_new_job && self.is_ready && !self.is_ending && self.terminations.is_empty() {
            assert!(
                seen.has_seen_failure,
                "a job is not stopped for a failure that came before it"
            );
        }
        if in_order && seen.stops_in_turn() {
            let ending = |(key, seen): (&ChildKey, &Seen)| {
                *key != child && seen.is_live && seen.is_told_to_end && seen.stops_in_turn()
            };
            assert!(
                !self.children.iter().any(ending),
                "one child is stopped at a time"
            );
            if self.is_ending && self.terminations.is_empty() && !seen.is_told_to_end {
                assert!(
                    !self.has_untold_later_sibling(child),
                    "a shutdown stops no child before a later sibling"
                );
            }
        }
        if let Some(seen) = self.children.get_mut(&child) {
            seen.is_told_to_end = true;
        }
    }

    fn has_untold_later_sibling(&self, child: ChildKey) -> bool {
        let all = self.machine.children_in_start_order().map(|(key, _)| key);
        let later = all.skip_while(|key| *key != child).skip(1);
        later
            .filter_map(|key| self.children.get(&key))
            .any(|seen| seen.is_live && !seen.is_told_to_end)
    }

    fn answer_end(&mut self, child: ChildKey, generation: u64, reason: Outcome) {
        // Randomly keep or drop a pending `Started` of this incarnation.
        if self.random.one_in(2) {
            self.under_way
                .retain(|event| incarnation(event) != Some((child, generation)));
        } else {
            self.under_way.retain(|event| {
                incarnation(event) != Some((child, generation))
                    || matches!(event, Event::Started { .. })
            });
        }
        self.under_way.push(Event::Exited {
            child,
            generation,
            reason,
        });
    }

    fn note_restart(&mut self) {
        let Intensity { limit, period, .. } = self.flags.intensity;
        self.restarts.push(self.now);
        let window = self.now.saturating_sub(period);
        let recent = self.restarts.iter().filter(|at| **at >= window).count();
        assert!(
            recent <= limit as usize,
            "{recent} restarts within {period:?}, limit {limit}"
        );
    }

    /// Shuts down or kills the machine, and checks that every call is answered.
    fn end(&mut self) {
        self.is_ending = true;
        if !self.has_ended {
            let kill = self.random.one_in(4);
            self.tell(if kill { Event::Kill } else { Event::Shutdown });
        }
        let mut patience = 10_000;
        while !self.has_ended {
            patience -= 1;
            assert!(patience > 0, "the end comes");

            // Calls, exits and further commands to end also arrive during a stop.
            match self.random.below(40) {
                0 => self.tell(Event::Kill),
                1 => self.tell(Event::Shutdown),
                2..20 => self.step(),
                _ => self.advance(),
            }
        }
        assert_eq!(self.calls.len(), 0, "all calls are answered");
        self.calls_made += 1;
        self.calls.insert(self.calls_made);
        self.has_ended = false;
        self.tell(Event::Call {
            call: CallId(self.calls_made),
            request: Request::CountChildren,
        });
        assert_eq!(self.calls.len(), 0, "also those that come too late");
    }
}

fn incarnation(event: &Happening) -> Option<(ChildKey, u64)> {
    match event {
        Event::Started { child, generation }
        | Event::Ignored { child, generation }
        | Event::StartFailed {
            child, generation, ..
        }
        | Event::Exited {
            child, generation, ..
        } => Some((*child, *generation)),
        _ => None,
    }
}

fn number_from_environment(name: &str, default: u64) -> u64 {
    std::env::var(name)
        .ok()
        .and_then(|value| value.parse().ok())
        .unwrap_or(default)
}

#[test]
fn invariants_hold_under_random_events() {
    let worlds = number_from_environment("TREEWARDEN_WORLDS", 3000);
    let first = number_from_environment("TREEWARDEN_SEED", 1);
    for seed in first..first.saturating_add(worlds) {
        let ran = std::panic::catch_unwind(|| {
            let mut world = World::new(seed);
            world.tell(Event::Begin);
            let steps = world.random.below(200);
            for _ in 0..steps {
                if world.has_ended {
                    break;
                }
                world.step();
            }

            // The other runs end in the middle of whatever is under way.
            if !world.random.one_in(3) {
                world.recover();
            }
            world.end();
        });
        if let Err(panic) = ran {
            println!("TREEWARDEN_SEED={seed} TREEWARDEN_WORLDS=1");
            std::panic::resume_unwind(panic);
        }
    }
}
