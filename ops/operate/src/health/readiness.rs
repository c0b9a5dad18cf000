//! The sans-I/O state machine for startup and readiness.
//!
//! - Startup is complete, permanently, when all known trees have started once or the program says
//!   so.
//! - The node is ready while all core children run, or all trees if there is no core child. An
//!   outage of less than three seconds is ignored, because restarts take less. After a longer one,
//!   all must run for three seconds.
//! - A cordoned or retiring node is unready immediately.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use super::{HealthReason, HealthReport};

/// How long a core child may be down, and how long all must run after a longer outage.
const GRACE_PERIOD: Duration = Duration::from_secs(3);

/// An input of the state machine.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Change {
    /// A tree is expected, or is being started.
    TreeStarts(Arc<str>),
    TreeStarted(Arc<str>),
    /// The program has marked startup as complete: it has no trees, or does not wait for them.
    Started,
    /// `orderly` means that the tree was stopped or had finished.
    TreeEnded {
        path: Arc<str>,
        orderly: bool,
    },
    /// Marks a core child. It is sent before the child's state is read, and again with that state.
    CoreChild {
        path: Arc<str>,
        runs: Option<bool>,
    },
    ChildStarted(Arc<str>),
    /// A child has exited, was stopped or has failed to start.
    ChildEnded(Arc<str>),
    /// Whether the node was taken out of service.
    Cordoned(bool),
    /// The process is about to exit.
    Retires,
    /// `true` if a server has started to shut down, and `false` if that server is back.
    EdgeLeaves(bool),
}

#[derive(Debug)]
pub(crate) struct Readiness {
    trees: BTreeMap<Arc<str>, Part>,
    core: BTreeMap<Arc<str>, Part>,
    has_started: bool,
    cordoned: bool,
    retires: bool,
    edges_leaving: usize,
    /// A part was down for too long, and not all parts have run for long enough since.
    unwell: bool,
    /// Since when all required parts have been running.
    complete_since: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
enum Part {
    /// Its state has not been read yet.
    Unknown,
    /// It has never run.
    Expected(Instant),
    Runs,
    AwaySince(Instant),
}

impl Readiness {
    pub(crate) fn new() -> Self {
        Self {
            trees: BTreeMap::new(),
            core: BTreeMap::new(),
            has_started: false,
            cordoned: false,
            retires: false,
            edges_leaving: 0,
            unwell: false,
            complete_since: None,
        }
    }

    pub(crate) fn apply(&mut self, change: Change, now: Instant) {
        // The time up to now is judged first, by the state that held during it.
        self.judge(now);

        match change {
            Change::TreeStarts(path) => {
                // A tree that starts again after a failure counts as down until it has started.
                self.trees.entry(path).or_insert(Part::Expected(now));
            }
            Change::TreeStarted(path) => {
                self.trees.insert(path, Part::Runs);
                self.has_started |= !self
                    .trees
                    .values()
                    .any(|part| matches!(part, Part::Expected(_)));
            }
            Change::Started => self.has_started = true,
            Change::TreeEnded { path, orderly } => {
                self.leave(&path, now);
                // A tree that was stopped or has finished is not an outage, so it is forgotten.
                if orderly {
                    self.trees.remove(&path);
                } else {
                    self.trees.insert(path, Part::AwaySince(now));
                }
            }

            Change::CoreChild { path, runs } => {
                let part = self.core.entry(path).or_insert(Part::Unknown);
                // An event that arrived while the state was being read is newer, so it wins.
                if let (Part::Unknown, Some(runs)) = (&part, runs) {
                    *part = if runs {
                        Part::Runs
                    } else {
                        Part::Expected(now)
                    };
                }
            }
            Change::ChildStarted(path) => {
                // Only core children are tracked.
                if let Some(part) = self.core.get_mut(&path) {
                    *part = Part::Runs;
                }
            }
            Change::ChildEnded(path) => self.leave(&path, now),

            Change::Cordoned(cordoned) => self.cordoned = cordoned,
            Change::Retires => self.retires = true,
            Change::EdgeLeaves(true) => self.edges_leaving += 1,
            Change::EdgeLeaves(false) => self.edges_leaving = self.edges_leaving.saturating_sub(1),
        }

        self.note_complete(now);
    }

    pub(crate) fn core_children(&self) -> Vec<Arc<str>> {
        self.core.keys().cloned().collect()
    }

    /// Returns whether no tree other than `path` is starting or running.
    #[cfg(unix)]
    pub(crate) fn is_last_tree(&self, path: &str) -> bool {
        let mut others = self.trees.iter().filter(|(other, _)| ***other != *path);
        others.all(|(_, part)| matches!(part, Part::AwaySince(_)))
    }

    /// Marks the core children at or below `path` as down.
    fn leave(&mut self, path: &str, now: Instant) {
        for (core, part) in &mut self.core {
            let below = core.strip_prefix(path);
            let is_hit = below.is_some_and(|below| below.is_empty() || below.starts_with('/'));
            if is_hit && matches!(part, Part::Runs | Part::Unknown) {
                *part = Part::AwaySince(now);
            }
        }
    }

    /// Returns the parts that must run: the core children, or all trees if there are none.
    fn parts(&self) -> &BTreeMap<Arc<str>, Part> {
        if self.core.is_empty() {
            &self.trees
        } else {
            &self.core
        }
    }

    fn note_complete(&mut self, now: Instant) {
        let is_complete = self.parts().values().all(|part| matches!(part, Part::Runs));
        self.complete_since = match (is_complete, self.complete_since) {
            (true, None) => Some(now),
            (true, since) => since,
            (false, _) => None,
        };
    }

    /// Updates `unwell` according to how long the parts have been down or running.
    fn judge(&mut self, now: Instant) {
        let past = |since: Instant| now.saturating_duration_since(since) >= GRACE_PERIOD;
        let is_gone = |part: &Part| matches!(part, Part::AwaySince(since) if past(*since));
        if self.parts().values().any(is_gone) {
            self.unwell = true;
        } else if self.complete_since.is_some_and(past) {
            self.unwell = false;
        }
    }

    /// Reports whether all trees have started once.
    pub(crate) fn startup(&self, now: Instant) -> HealthReport {
        if self.has_started {
            return HealthReport::ok();
        }
        let mut why = self.missing(&self.trees, now);
        if why.is_empty() {
            let text = "has no started tree yet; a program without trees must call `Operate::mark_started`";
            why.push(HealthReason::new("/", None, text));
        }
        HealthReport::down(why)
    }

    /// Reports whether the node should receive new work.
    pub(crate) fn ready(&mut self, now: Instant) -> HealthReport {
        self.judge(now);

        let mut why = Vec::new();
        if self.retires {
            why.push(HealthReason::new("node", None, "is shutting down"));
        }
        if self.edges_leaving > 0 {
            why.push(HealthReason::new(
                "node",
                None,
                "has an HTTP server that is stopping or stopped",
            ));
        }
        if self.cordoned {
            why.push(HealthReason::new("node", None, "is cordoned"));
        }

        if !self.has_started {
            why.extend(self.startup(now).why);
        }

        // A core child that has never run gets no grace period. This does not apply to trees,
        // because a tree that is added after startup must not make the node unready.
        let never_ran = |part: &Part| matches!(part, Part::Expected(_));
        if self.unwell || self.core.values().any(never_ran) {
            why.extend(self.missing(self.parts(), now));
        }

        // Nothing is missing any more, but the recovery has not lasted long enough.
        if self.unwell && why.is_empty() {
            let since = self
                .complete_since
                .map(|since| now.saturating_duration_since(since));
            why.push(HealthReason::new(
                "/",
                since,
                "has recovered, and must stay up for 3 s",
            ));
        }

        if why.is_empty() {
            HealthReport::ok()
        } else {
            HealthReport::down(why)
        }
    }

    fn missing(&self, parts: &BTreeMap<Arc<str>, Part>, now: Instant) -> Vec<HealthReason> {
        let why = |(path, part): (&Arc<str>, &Part)| {
            let (since, text) = match part {
                Part::Runs | Part::Unknown => return None,
                Part::Expected(since) => (*since, "has not started yet"),
                Part::AwaySince(since) => (*since, "is away"),
            };
            let since = now.saturating_duration_since(since);
            Some(HealthReason::new(path.clone(), Some(since), text))
        };
        parts.iter().filter_map(why).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Scene {
        begin: Instant,
        readiness: Readiness,
    }

    impl Scene {
        fn new() -> Self {
            Self {
                begin: Instant::now(),
                readiness: Readiness::new(),
            }
        }

        /// Applies a change at the time `at`, in tenths of a second.
        fn tell(&mut self, at: u64, change: Change) {
            let at = self.begin + Duration::from_millis(100 * at);
            self.readiness.apply(change, at);
        }

        fn ready(&mut self, at: u64) -> bool {
            let at = self.begin + Duration::from_millis(100 * at);
            self.readiness.ready(at).is_ready()
        }

        fn started(&self) -> bool {
            self.readiness.startup(self.begin).is_ready()
        }
    }

    #[test]
    fn startup_completes_permanently_when_all_trees_have_started() {
        let mut scene = Scene::new();
        assert!(!scene.started());
        scene.tell(0, Change::TreeStarts("/a".into()));
        scene.tell(0, Change::TreeStarts("/b".into()));
        scene.tell(1, Change::TreeStarted("/a".into()));
        assert!(!scene.started() && !scene.ready(1));
        scene.tell(2, Change::TreeStarted("/b".into()));
        assert!(scene.started() && scene.ready(2));
        let path = "/b".into();
        scene.tell(
            3,
            Change::TreeEnded {
                path,
                orderly: false,
            },
        );
        assert!(scene.started() && !scene.ready(40));
    }

    #[test]
    fn program_without_trees_must_mark_itself_started() {
        let mut scene = Scene::new();
        assert!(!scene.started() && !scene.ready(100));
        scene.tell(100, Change::Started);
        assert!(scene.started() && scene.ready(100));
        // A tree that starts later does not make the node unready.
        scene.tell(101, Change::TreeStarts("/import".into()));
        assert!(scene.started() && scene.ready(200));
        scene.tell(201, Change::Cordoned(true));
        assert!(!scene.ready(201));
    }

    fn core(runs: Option<bool>) -> Change {
        let path = "/app/db/pool".into();
        Change::CoreChild { path, runs }
    }

    fn with_core() -> Scene {
        let mut scene = Scene::new();
        scene.tell(0, Change::TreeStarted("/app".into()));
        scene.tell(0, core(None));
        scene.tell(0, core(Some(true)));
        scene
    }

    #[test]
    fn core_outage_under_three_seconds_is_ignored() {
        let mut scene = with_core();
        scene.tell(100, Change::ChildEnded("/app/db/pool".into()));
        assert!(scene.ready(129) && !scene.ready(130));
        let mut scene = with_core();
        // The exit of an unrelated child has no effect, but the exit of its supervisor does.
        scene.tell(100, Change::ChildEnded("/app/d".into()));
        assert!(scene.ready(200));
        scene.tell(200, Change::ChildEnded("/app/db".into()));
        assert!(scene.ready(229) && !scene.ready(230));
    }

    #[test]
    fn long_outage_needs_three_healthy_seconds_even_without_probes() {
        let mut scene = with_core();
        scene.tell(100, Change::ChildEnded("/app/db/pool".into()));
        scene.tell(140, Change::ChildStarted("/app/db/pool".into()));
        assert!(!scene.ready(169) && scene.ready(170));
        // A short outage restarts the waiting period.
        scene.tell(200, Change::ChildEnded("/app/db/pool".into()));
        scene.tell(240, Change::ChildStarted("/app/db/pool".into()));
        scene.tell(250, Change::ChildEnded("/app/db/pool".into()));
        scene.tell(251, Change::ChildStarted("/app/db/pool".into()));
        assert!(!scene.ready(280) && scene.ready(281));
    }

    #[test]
    fn cordoned_or_retiring_node_is_unready_immediately() {
        let mut scene = with_core();
        scene.tell(1, Change::Cordoned(true));
        assert!(!scene.ready(1));
        scene.tell(2, Change::Cordoned(false));
        assert!(scene.ready(2));
        scene.tell(3, Change::Retires);
        let report = scene.readiness.ready(scene.begin);
        assert_eq!(report.why[0].text, "is shutting down");
    }

    #[test]
    fn node_is_unready_while_a_server_is_stopping_or_stopped() {
        let mut scene = with_core();
        scene.tell(1, Change::EdgeLeaves(true));
        scene.tell(2, Change::EdgeLeaves(true));
        scene.tell(3, Change::EdgeLeaves(false));
        assert!(!scene.ready(3), "the other one is away");
        scene.tell(4, Change::EdgeLeaves(false));
        assert!(scene.ready(4));
    }

    #[test]
    fn core_child_that_never_ran_blocks_readiness() {
        let mut scene = with_core();
        for runs in [None, Some(false)] {
            let path = "/app/cache".into();
            scene.tell(1, Change::CoreChild { path, runs });
        }
        assert!(!scene.ready(1));
        scene.tell(2, Change::ChildStarted("/app/cache".into()));
        assert!(scene.ready(2));
    }

    #[test]
    fn core_child_event_overrides_a_concurrent_state_read() {
        let mut scene = Scene::new();
        scene.tell(0, Change::TreeStarted("/app".into()));
        scene.tell(0, core(None));
        scene.tell(0, Change::ChildEnded("/app/db/pool".into()));
        scene.tell(0, core(Some(true)));
        assert!(!scene.ready(30));
    }

    #[test]
    fn orderly_tree_shutdown_does_not_affect_readiness() {
        let mut scene = Scene::new();
        scene.tell(0, Change::TreeStarted("/app".into()));
        scene.tell(0, Change::TreeStarted("/import".into()));
        let path = "/import".into();
        scene.tell(
            9,
            Change::TreeEnded {
                path,
                orderly: true,
            },
        );
        assert!(scene.ready(100));
        let path = "/app".into();
        scene.tell(
            101,
            Change::TreeEnded {
                path,
                orderly: false,
            },
        );
        assert!(!scene.ready(200));
    }
}
