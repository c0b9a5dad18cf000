//! The description of a random tree, and the specifications that it stands for.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use treewarden_base::random::Random;
use treewarden_runtime::{Dispatcher, Mailbox};
use treewarden_supervisor::machine::Strategy;
use treewarden_supervisor::{
    AutoShutdown, Backoff, Child, Escalation, Need, QueueFate, Recycle, Resolution, Restart,
    Shutdown, Supervisor,
};

use super::children::{Probes, worker};
use super::{SECOND, pick};

pub(super) const START_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Debug)]
pub(super) enum Kind {
    Actor,
    Task,
    Future,
    JoinHandle,
    Spawned,
    SpawnedWithToken,
    Subtree(Plan),
}

#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) path: String,
    pub(super) kind: Kind,
    pub(super) restart: Restart,
    pub(super) is_significant: bool,
    /// The ID of the sibling for which its restarts wait.
    pub(super) needs: Option<String>,
    /// Selects the settings that do not affect whether it should run.
    pub(super) seed: u64,
    /// The child as its supervisor's specification has it. A change accepts only its clones.
    pub(super) specified: Arc<OnceLock<Child>>,
}

#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) strategy: Strategy,
    pub(super) auto_shutdown: AutoShutdown,
    pub(super) children: Vec<Node>,
    /// Selects the settings that do not affect which children should run.
    pub(super) seed: u64,
}

const ORDERED: [Strategy; 3] = [
    Strategy::OneForOne,
    Strategy::OneForAll,
    Strategy::RestForOne,
];

pub(super) fn id_of(path: &str) -> &str {
    path.rsplit('/').next().unwrap()
}

pub(super) fn parent_of(path: &str) -> &str {
    path.rsplit_once('/').unwrap().0
}

impl Node {
    /// Returns a permanent child.
    pub(super) fn new(path: impl Into<String>, kind: Kind, seed: u64) -> Self {
        Node {
            path: path.into(),
            kind,
            restart: Restart::Permanent,
            is_significant: false,
            needs: None,
            seed,
            specified: Arc::default(),
        }
    }

    pub(super) fn random(random: &mut Random, path: String, may_nest: bool) -> Self {
        use Restart::{Permanent, Temporary, Transient};
        let kind = match random.below(10) {
            0 if may_nest => Kind::Subtree(Plan::random(random, &path, false)),
            1 => Kind::Task,
            2 => Kind::Future,
            3 => Kind::JoinHandle,
            4 => Kind::Spawned,
            5 => Kind::SpawnedWithToken,
            _ => Kind::Actor,
        };
        Node {
            restart: pick(
                random,
                &[Permanent, Permanent, Transient, Transient, Temporary],
            ),
            ..Node::new(path, kind, random.next_u64())
        }
    }

    pub(super) fn child(&self, probes: &Arc<Probes>) -> Child {
        let random = &mut Random::new(self.seed);
        let mut child = match &self.kind {
            Kind::Subtree(plan) => Child::from(plan.supervisor(&self.path, probes)),
            kind => {
                let mut shutdown = pick(random, &[Shutdown::BrutalKill, Shutdown::Timeout(SECOND)]);
                if matches!(kind, Kind::Actor | Kind::Task) && self.seed.is_multiple_of(4) {
                    shutdown = Shutdown::Infinity;
                }
                let child = worker(&self.path, kind, random, probes);
                child.shutdown(shutdown).start_timeout(START_TIMEOUT)
            }
        };
        child = child.restart(self.restart).significant(self.is_significant);

        if let Kind::Actor = self.kind {
            let fates = [QueueFate::Keep, QueueFate::DeadLetters];
            child = child
                .mailbox(Mailbox::bounded(pick(random, &[1, 100])))
                .drain(random.one_in(2))
                .queue_on_own_restart(pick(random, &fates))
                .queue_on_group_restart(pick(random, &fates));
        }
        if random.one_in(2) {
            child = child.backoff(Backoff::exponential(SECOND, 2 * SECOND));
        }
        if random.one_in(8) {
            child = child.recycle(Recycle::new().age(7 * SECOND));
        }
        if random.one_in(8) {
            child = child.intake();
        }
        if random.one_in(8) {
            child = child.dispatcher(Dispatcher::Dispatcher("side".into()));
        }
        if random.one_in(8) {
            let probes = probes.clone();
            let is_up = move || std::future::ready(probes.is_database_up());
            child = child.waits_for(Need::probe("database", is_up));
        }
        match &self.needs {
            Some(sibling) => child.waits_for(sibling.as_str()),
            None => child,
        }
    }
}

impl Plan {
    pub(super) fn random(random: &mut Random, path: &str, may_nest: bool) -> Self {
        use AutoShutdown::{AllSignificant, AnySignificant, Never};
        let is_dynamic = random.one_in(4);
        let strategy = if is_dynamic {
            Strategy::Dynamic
        } else {
            pick(random, &ORDERED)
        };
        let auto_shutdown = pick(random, &[Never, Never, AnySignificant, AllSignificant]);

        let mut children = Vec::new();
        for id in &["a", "b", "c", "d"][..2 + random.below(3)] {
            let mut node = Node::random(random, format!("{path}/{id}"), may_nest);
            let may_be_significant = auto_shutdown != Never && node.restart != Restart::Permanent;
            node.is_significant = may_be_significant && !random.one_in(3);
            node.needs = (*id != "a" && !is_dynamic && random.one_in(8)).then(|| "a".into());
            children.push(node);
        }
        Plan {
            strategy,
            auto_shutdown,
            children,
            seed: random.next_u64(),
        }
    }

    pub(super) fn supervisor(&self, path: &str, probes: &Arc<Probes>) -> Supervisor {
        let specified = |node: &Node| node.specified.get_or_init(|| node.child(probes)).clone();
        self.limits(path)
            .children(self.children.iter().map(specified))
    }

    /// Returns a change with the limits of this plan. It gives some children another backoff.
    pub(super) fn changed(&self, path: &str, probes: &Arc<Probes>) -> Supervisor {
        let random = &mut Random::new(self.seed);
        let mut supervisor = self.limits(path);
        for node in &self.children {
            let child = node.specified.get_or_init(|| node.child(probes)).clone();
            if random.one_in(2) {
                supervisor = supervisor.child(child.backoff(Backoff::constant(SECOND)));
            }
        }
        supervisor
    }

    fn limits(&self, path: &str) -> Supervisor {
        let random = &mut Random::new(self.seed);
        let id = id_of(path);
        let mut supervisor = match self.strategy {
            Strategy::OneForOne => Supervisor::one_for_one(id),
            Strategy::OneForAll => Supervisor::one_for_all(id),
            Strategy::RestForOne => Supervisor::rest_for_one(id),
            Strategy::Dynamic => Supervisor::dynamic(id),
        };
        if random.one_in(4) {
            supervisor = supervisor
                .report_hung_after(SECOND)
                .abandon_hung_on_shutdown();
        }
        supervisor
            .intensity(pick(random, &[0, 2, 100, 100]), 3 * SECOND)
            .resolution(pick(random, &[Resolution::Exact, Resolution::WholeSeconds]))
            .escalation(pick(random, &[Escalation::Escalated, Escalation::Shutdown]))
            .auto_shutdown(self.auto_shutdown)
            .children_max(pick(random, &[5, 100]))
    }
}

/// Returns a delay that is often zero, so that events also coincide.
pub(super) fn short_delay(random: &mut Random) -> Duration {
    Duration::from_millis(pick(random, &[0, 0, 100, 300]))
}
