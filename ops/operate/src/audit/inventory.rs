//! The typed description of a service that is the only input of the rules.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, SystemTime},
};

use treewarden_runtime::{MetricFamily, Setup};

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
    pub(super) seeds: Option<Seeds>,
    pub(super) voters: Vec<String>,
    pub(super) groups: Vec<Group>,
    pub(super) singletons: Vec<Singleton>,
    pub(super) backups: Vec<Backup>,
    pub(super) loads: Vec<Load>,
    pub(super) reports: Vec<Reports>,
    pub(super) deployment: Option<Deployment>,
    /// The addresses of dashboards that other machines can read without a token.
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

    fn add(&mut self, setup: &Setup) {
        let path = setup.path.to_string();
        match setup.kind {
            "child" => self.children.push(Child {
                path,
                crashes: setup.count("crashes"),
                is_task: !setup.is("unbounded") && setup.count("capacity").is_none(),
                is_unbounded: setup.is("unbounded"),
                is_watched: setup.is("budget"),
                start_timeout: setup.time("start_timeout"),
                stop_time: setup.time("stop_time"),
            }),
            "supervisor" if setup.is("equal") => self.teams.push(Team {
                path,
                workers: setup.count("children").unwrap_or(0),
            }),
            "call" => self.calls.push(Call {
                from: path,
                to: setup.text("to").into(),
                timeout: setup.time("timeout"),
                attempts: setup.count("attempts").unwrap_or(1),
                has_budget: setup.is("budget"),
            }),

            "node" => {
                self.seeds = setup.count("seeds").map(|fixed| Seeds {
                    fixed,
                    looks_up: setup.is("looks_up"),
                });
                self.members.insert(0, Member::of(setup));
            }
            "member" => self.members.push(Member::of(setup)),
            "voters" => self.voters = setup.list("names").to_vec(),
            // Groups whose names start with `~` are internal to placement.
            "group" if !path.starts_with("group/~") => self.groups.push(Group {
                path,
                nodes: setup.list("nodes").to_vec(),
            }),
            "singleton" => self.singletons.push(Singleton {
                path,
                role: setup.text("role").into(),
            }),

            "backup" => self.backups.push(Backup {
                path,
                place: setup.text("place").into(),
                newest: setup.moment("newest"),
                drilled: setup.moment("drilled"),
            }),
            "load" => self
                .loads
                .extend(setup.count("percent").map(|percent| Load { path, percent })),
            "reports" => self.reports.push(Reports {
                path,
                place: setup.text("place").into(),
                game_day: setup.moment("game_day"),
            }),
            "dashboard" if setup.is("public") => {
                self.public_dashboards.push(setup.text("address").into())
            }
            "deployment" => {
                self.deployment = Some(Deployment {
                    grace: setup.time("grace"),
                    killed_after: setup.time("killed_after"),
                    left_alone_after: setup.time("left_alone_after"),
                    is_killed_unready: setup.is("killed_unready"),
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
            name: setup.text("name").into(),
            host: setup.text("host").into(),
            zone: setup.text("zone").into(),
            roles: setup.list("roles").to_vec(),
            certificate_ends: setup.moment("certificate_ends"),
        }
    }
}

/// Returns the routers that report their number of workers. A pool's router has the pool's path.
fn routers(figures: &[MetricFamily]) -> Vec<Team> {
    let mut teams: Vec<Team> = Vec::new();
    let shown = figures
        .iter()
        .filter(|family| family.name == "router_workers");
    for sample in shown.flat_map(|family| &family.samples) {
        let name = sample.labels.iter().find(|(label, _)| *label == "router");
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
