//! The typed description of a service that is the only input of the rules.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, SystemTime},
};

use treewarden_runtime::{MetricFamily, Setup, System};

use crate::keys;

const SELF_RENEWAL: &str = "self_renewal";

/// Tells the audit that each node renews its own certificate.
pub fn declare_self_renewal(system: &System) {
    let setups = || Some(vec![Setup::new(SELF_RENEWAL, "certificates")]);
    system.setups().add(setups);
}

/// Everything that the audit knows about a service. Unknown values are empty or `None`.
#[derive(Clone, Debug)]
pub(crate) struct Inventory {
    pub(super) now: SystemTime,
    /// Children that have to run for the node to be ready.
    pub(super) core: Vec<Arc<str>>,
    pub(super) children: Vec<Child>,
    /// Sets of interchangeable workers: pools, partitions and routers.
    pub(super) teams: Vec<Team>,
    pub(super) calls: Vec<Call>,
    /// This node first, then the other members that are not down. It is empty without a cluster.
    pub(super) members: Vec<Member>,
    /// Whether each node renews its own certificate.
    pub(super) has_self_renewal: bool,
    pub(super) seeds: Option<Seeds>,
    pub(super) voters: Vec<String>,
    pub(super) groups: Vec<Group>,
    pub(super) singletons: Vec<Singleton>,
    pub(super) backups: Vec<Backup>,
    pub(super) loads: Vec<Load>,
    pub(super) reports: Vec<Reports>,
    pub(super) deployment: Option<Deployment>,
    /// The addresses of dashboards that other machines can reach without TLS.
    pub(super) public_dashboards: Vec<String>,
}

/// The settings of the process's orchestrator.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Deployment {
    /// The grace period in which the process must exit.
    pub(super) grace: Option<Duration>,
    /// How long the liveness probe may fail before the process is killed.
    pub(super) killed_after: Option<Duration>,
    /// How long the readiness probe may fail before the process gets no more requests.
    pub(super) left_alone_after: Option<Duration>,
    /// Whether the process is killed when it is not ready.
    pub(super) is_killed_unready: bool,
}

/// A child of a tree, or a set of children that were started with the same specification.
#[derive(Clone, Debug, Default)]
pub(super) struct Child {
    pub(super) path: String,
    /// The number of consecutive crashes that stop its whole tree.
    pub(super) crashes: Option<u64>,
    /// Whether it has no mailbox, so that no message can crash it.
    pub(super) is_task: bool,
    pub(super) is_unbounded: bool,
    /// Whether it has a handler budget.
    pub(super) is_watched: bool,
    pub(super) start_timeout: Option<Duration>,
    /// How long it may take to stop before it is killed.
    pub(super) stop_time: Option<Duration>,
}

#[derive(Clone, Debug)]
pub(super) struct Team {
    pub(super) path: String,
    pub(super) workers: u64,
}

/// A call from one component to another.
#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) from: String,
    pub(super) to: String,
    /// The timeout for all attempts together.
    pub(super) timeout: Option<Duration>,
    pub(super) attempts: u64,
    /// Whether a budget limits its retries.
    pub(super) has_budget: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Member {
    pub(super) name: String,
    pub(super) host: String,
    /// Empty if it is not known.
    pub(super) zone: String,
    pub(super) roles: Vec<String>,
    /// When the certificate of its links expires.
    pub(super) certificate_ends: Option<SystemTime>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Seeds {
    pub(super) fixed: u64,
    /// Whether some seeds are looked up, and can therefore resolve to any number of addresses.
    pub(super) looks_up: bool,
}

/// The actors that are registered under one name in the cluster, with the node of each.
#[derive(Clone, Debug)]
pub(super) struct Group {
    pub(super) path: String,
    pub(super) nodes: Vec<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Singleton {
    pub(super) path: String,
    /// The role that a member needs to run it. If this is empty, any member may run it.
    pub(super) role: String,
}

#[derive(Clone, Debug)]
pub(super) struct Backup {
    pub(super) path: String,
    pub(super) place: String,
    pub(super) newest: Option<SystemTime>,
    pub(super) drilled: Option<SystemTime>,
}

/// The peak utilization of one component of this node.
#[derive(Clone, Debug)]
pub(super) struct Load {
    pub(super) path: String,
    pub(super) percent: u64,
}

/// A location that stores reports of experiments.
#[derive(Clone, Debug)]
pub(super) struct Reports {
    pub(super) path: String,
    pub(super) place: String,
    /// When the last game day was held.
    pub(super) game_day: Option<SystemTime>,
}

impl Inventory {
    pub(crate) fn of(setups: &[Setup], figures: &[MetricFamily], core: Vec<Arc<str>>) -> Self {
        let mut inventory = Self {
            now: SystemTime::now(),
            core,
            ..Self::default()
        };
        for setup in setups {
            inventory.add(setup);
        }
        for router in routers(figures) {
            if !inventory.teams.iter().any(|team| team.path == router.path) {
                inventory.teams.push(router);
            }
        }
        inventory
    }

    /// Adds the setup that one component has registered. Setups that no rule needs are ignored.
    fn add(&mut self, setup: &Setup) {
        let path = setup.path.to_string();
        match setup.kind {
            keys::child::KIND => self.children.push(Child {
                path,
                crashes: setup.count(keys::child::CRASHES),
                // A task has no mailbox, so it reports neither an unbounded one nor a capacity.
                is_task: !setup.is(keys::child::UNBOUNDED)
                    && setup.count(keys::child::CAPACITY).is_none(),
                is_unbounded: setup.is(keys::child::UNBOUNDED),
                is_watched: setup.is(keys::child::BUDGET),
                start_timeout: setup.time(keys::child::START_TIMEOUT),
                stop_time: setup.time(keys::child::STOP_TIME),
            }),
            // A team is a set of interchangeable workers.
            keys::supervisor::KIND if setup.is(keys::supervisor::EQUAL) => self.teams.push(Team {
                path,
                workers: setup.count(keys::supervisor::CHILDREN).unwrap_or(0),
            }),
            keys::call::KIND => self.calls.push(Call {
                from: path,
                to: setup.text(keys::call::TO).into(),
                timeout: setup.time(keys::call::TIMEOUT),
                attempts: setup.count(keys::call::ATTEMPTS).unwrap_or(1),
                has_budget: setup.is(keys::call::BUDGET),
            }),

            keys::node::KIND => {
                self.seeds = setup.count(keys::node::SEEDS).map(|fixed| Seeds {
                    fixed,
                    looks_up: setup.is(keys::node::LOOKS_UP),
                });
                // The rules expect this node to be the first member.
                self.members.insert(0, Member::of(setup));
            }
            keys::member::KIND => self.members.push(Member::of(setup)),
            SELF_RENEWAL => self.has_self_renewal = true,
            keys::voters::KIND => self.voters = setup.list(keys::voters::NAMES).to_vec(),
            // Groups whose names start with `~` are internal to placement.
            keys::group::KIND if !path.starts_with("group/~") => self.groups.push(Group {
                path,
                nodes: setup.list(keys::group::NODES).to_vec(),
            }),
            keys::singleton::KIND => self.singletons.push(Singleton {
                path,
                role: setup.text(keys::singleton::ROLE).into(),
            }),

            keys::backup::KIND => self.backups.push(Backup {
                path,
                place: setup.text(keys::backup::PLACE).into(),
                newest: setup.moment(keys::backup::NEWEST),
                drilled: setup.moment(keys::backup::DRILLED),
            }),
            keys::load::KIND => self.loads.extend(
                setup
                    .count(keys::load::PERCENT)
                    .map(|percent| Load { path, percent }),
            ),
            keys::reports::KIND => self.reports.push(Reports {
                path,
                place: setup.text(keys::reports::PLACE).into(),
                game_day: setup.moment(keys::reports::GAME_DAY),
            }),
            keys::dashboard::KIND if setup.is(keys::dashboard::PUBLIC) => self
                .public_dashboards
                .push(setup.text(keys::dashboard::ADDRESS).into()),
            keys::deployment::KIND => {
                self.deployment = Some(Deployment {
                    grace: setup.time(keys::deployment::GRACE),
                    killed_after: setup.time(keys::deployment::KILLED_AFTER),
                    left_alone_after: setup.time(keys::deployment::LEFT_ALONE_AFTER),
                    is_killed_unready: setup.is(keys::deployment::KILLED_UNREADY),
                });
            }
            _ => {}
        }
    }

    /// Returns the member with this name.
    pub(super) fn member(&self, name: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.name == name)
    }

    /// Returns the known zones of the cluster.
    pub(super) fn zones(&self) -> BTreeSet<&str> {
        let zones = self.members.iter().map(|member| &*member.zone);
        zones.filter(|zone| !zone.is_empty()).collect()
    }
}

impl Default for Inventory {
    fn default() -> Self {
        Self {
            now: SystemTime::UNIX_EPOCH,
            core: Vec::new(),
            children: Vec::new(),
            teams: Vec::new(),
            calls: Vec::new(),
            members: Vec::new(),
            has_self_renewal: false,
            seeds: None,
            voters: Vec::new(),
            groups: Vec::new(),
            singletons: Vec::new(),
            backups: Vec::new(),
            loads: Vec::new(),
            reports: Vec::new(),
            deployment: None,
            public_dashboards: Vec::new(),
        }
    }
}

impl Member {
    fn of(setup: &Setup) -> Self {
        Self {
            name: setup.text(keys::member::NAME).into(),
            host: setup.text(keys::member::HOST).into(),
            zone: setup.text(keys::member::ZONE).into(),
            roles: setup.list(keys::member::ROLES).to_vec(),
            certificate_ends: setup.moment(keys::member::CERTIFICATE_ENDS),
        }
    }
}

/// Returns the routers that report their number of workers. A pool's router has the pool's path.
fn routers(figures: &[MetricFamily]) -> Vec<Team> {
    let mut teams: Vec<Team> = Vec::new();
    let shown = figures
        .iter()
        .filter(|family| family.name == keys::router_workers::METRIC);
    for sample in shown.flat_map(|family| &family.samples) {
        let name = sample
            .labels
            .iter()
            .find(|(label, _)| *label == keys::router_workers::ROUTER);
        let Some((_, path)) = name else { continue };
        let workers = sample.value as u64;
        match teams.iter_mut().find(|team| team.path == **path) {
            Some(team) => team.workers += workers,
            None => teams.push(Team {
                path: path.to_string(),
                workers,
            }),
        }
    }
    teams
}
