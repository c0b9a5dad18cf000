//! The placement controller. One member decides where items run, and asks the hosts to start and
//! stop them.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use serde::Serialize;
use tokio::{task::JoinSet, time::Instant};
use treewarden_base::{lease::Lease, task::reporting};
use treewarden_cluster::{
    Node,
    groups::{ClusterGroups, TOPIC_BYTES_MAX},
    membership::NodeId,
    singleton::{SingletonCommand, SingletonConfig},
};
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, TaskContext};

use super::{
    arguments::Arguments,
    host::{HOSTS, Start},
    log_limit::LogLimit,
    margins::{LocalKeeper, Losses},
    order::{keep_only, order_until_known, stop_in_term},
    plan::{Command, Pace, Planner, Site, Standing, Wanted},
    replicas::Replicas,
    shortage::Shortage,
    terms::{ORDER_TIME_MAX, coordinator_term},
};

/// The maximum interval between two planning passes.
const LOOK_AT_LEAST: Duration = Duration::from_secs(1);

/// The length of a period of the log's limit.
const SUMMARY_INTERVAL: Duration = Duration::from_secs(10);

/// An actor that should run on one or more nodes.
#[derive(Clone, Debug)]
pub struct Item {
    name: String,
    kind: String,
    replicas: usize,
    arguments: Arguments,
}

impl Item {
    /// Creates an item with one replica of a [kind](super::Kinds). Its replicas join the group
    /// `name`, which must have no other members.
    ///
    /// # Errors
    ///
    /// Returns an error if the arguments cannot be encoded, or if the name is empty or longer than
    /// [`TOPIC_BYTES_MAX`].
    pub fn new(
        name: impl Into<String>,
        kind: impl Into<String>,
        arguments: &impl Serialize,
    ) -> Result<Self, String> {
        let name: String = name.into();
        if !(1..=TOPIC_BYTES_MAX).contains(&name.len()) {
            let bytes = name.len();
            return Err(format!(
                "the name of an item must have 1 to {TOPIC_BYTES_MAX} bytes, not {bytes}"
            ));
        }
        Ok(Self {
            name,
            kind: kind.into(),
            replicas: 1,
            arguments: Arguments::encode(arguments)?,
        })
    }

    /// Sets the number of nodes that run the item. The replicas are spread over zones as evenly as
    /// possible.
    #[must_use]
    pub fn replicas(mut self, replicas: usize) -> Self {
        self.replicas = replicas;
        self
    }
}

/// The configuration of a placement controller; see [`keeper`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct KeeperConfig {
    /// The election of the active controller, which is the oldest member with the configured role.
    pub singleton: SingletonConfig,
    /// The timing of placement.
    pub pace: Pace,
}

impl KeeperConfig {
    /// Creates a configuration with the default pace, and this [margin](SingletonConfig::margin)
    /// between two active controllers. The replicas of a lost node are replaced after the same
    /// margin, but no sooner than after 2 seconds.
    #[must_use]
    pub fn new(margin: Duration) -> Self {
        Self {
            singleton: SingletonConfig::new(margin),
            pace: Pace::default(),
        }
    }

    /// Requires the active controller to hold a lease, as an [exclusive
    /// singleton](SingletonConfig::exclusive) does. Two controllers are then never active at the
    /// same time, and hosts reject the requests of a controller whose lease has ended.
    #[must_use]
    pub fn exclusive(mut self, lease: Arc<dyn Lease>) -> Self {
        self.singleton = self.singleton.exclusive(lease);
        self
    }
}

/// Returns a placement controller, which keeps `items` running on the nodes that have a
/// [host](super::host()).
///
/// Every node runs this child with the same items, and one of them is active at a time. The
/// placements are recorded only in the cluster's groups, where the next controller finds them.
/// Children that were started manually or by a controller with another name are not touched.
pub fn keeper(
    name: impl Into<Arc<str>>,
    node: Arc<Node>,
    config: KeeperConfig,
    items: Vec<Item>,
) -> Child {
    let name = name.into();
    let items: Arc<[Item]> = items.into();
    let published = LocalKeeper::publish(&node, &name, &config.singleton);
    Child::task(name, move |cx| {
        serve(
            cx,
            published.name.clone(),
            node.clone(),
            config.clone(),
            items.clone(),
        )
    })
}

/// Takes part in the election of the controller, and runs the controller during each of this node's
/// terms.
async fn serve(
    cx: TaskContext,
    name: Arc<str>,
    node: Arc<Node>,
    config: KeeperConfig,
    items: Arc<[Item]>,
) -> Result<(), Failure> {
    let mut names = BTreeSet::new();
    if let Some(item) = items.iter().find(|item| !names.insert(&item.name)) {
        // The decisions for each item would undo those for the other.
        return Err(Failure::msg(format!(
            "there are two items with the name {}; each needs a unique name",
            item.name
        )));
    }

    let is_exclusive = config.singleton.is_exclusive();
    let mut election = node.singleton(&name, config.singleton.clone());
    election.check_room()?;
    let mut term = None;
    let mut losses = Losses::new(&config.singleton);
    cx.ready();

    loop {
        let controlling = async {
            match &term {
                Some(term) => keep(&node, &name, &config.pace, &items, term, &mut losses).await,
                None => losses.follow(&node).await,
            }
        };
        tokio::select! {
            // `keep` returns only when the node has stopped.
            () = controlling => break,
            command = election.next() => match command {
                Some(SingletonCommand::Begin(begun)) => {
                    term = Some(coordinator_term(&name, begun, is_exclusive));
                }
                // Dropping `controlling` has stopped the planning. Hosts recognize requests that
                // are still in flight by their term.
                Some(SingletonCommand::Stop) => {
                    term = None;
                    election.stopped();
                }
                None => break,
            },
            () = cx.cancelled() => return Ok(()),
        }
    }

    // The node has stopped, but the enclosing tree may have other work, so do not exit.
    drop(election);
    cx.cancelled().await;
    Ok(())
}

/// Runs the controller for one term, until the node stops.
///
/// `term` is the name of the controller and its epoch.
async fn keep(
    node: &Arc<Node>,
    name: &str,
    pace: &Pace,
    items: &[Item],
    term: &(String, u64),
    losses: &mut Losses,
) {
    tracing::info!(
        keeper = term.0,
        epoch = term.1,
        "this node is now the placement controller"
    );

    let wanted = items.iter().map(|item| Wanted {
        name: item.name.clone(),
        replicas: item.replicas,
    });
    let wanted: Vec<_> = wanted.collect();
    let mut shortage = Shortage::new(node.system(), name, &wanted, pace.settling);
    let mut planner = Planner::new(wanted, pace.clone());
    let began = Instant::now();
    let log = Arc::new(LogLimit::default());
    let mut summarized_at = began;
    let groups = node.groups();

    let by_name: BTreeMap<_, _> = items.iter().map(|item| (&*item.name, item)).collect();
    let names = items.iter().map(|item| item.name.clone());
    let names: Arc<BTreeSet<_>> = Arc::new(names.collect());
    let mut replicas = Replicas::new(groups.clone(), BTreeSet::clone(&names));
    let mut cleanups: BTreeMap<NodeId, JoinSet<()>> = BTreeMap::new();
    let mut events = node.events();
    let mut orders: JoinSet<(Command, bool)> = JoinSet::new();

    loop {
        // The pass covers everything that has happened until now, so a burst costs only one. The
        // sites are read first, so that the replicas of a new site are known.
        let mut sites = sites(&groups);
        for item in replicas.refresh() {
            planner.note_change(&item);
        }
        while let Some(Ok((command, succeeded))) = orders.try_join_next() {
            planner.ended(began.elapsed(), &command, succeeded);
        }

        shortage.check(began.elapsed(), &replicas);
        if summarized_at.elapsed() >= SUMMARY_INTERVAL {
            summarized_at = Instant::now();
            for (event, omitted) in log.take_omitted() {
                tracing::warn!(
                    keeper = name,
                    omitted,
                    "further lines were omitted: {event}"
                );
            }
        }

        // An earlier controller may have had further items, whose groups this one does not know.
        cleanups.retain(|there, _| sites.iter().any(|site| site.node == *there));
        for site in &sites {
            let start = || clean_up(node, &site.node, &names, term, pace.settling);
            cleanups.entry(site.node.clone()).or_insert_with(start);
        }

        // A host that is stopping takes no requests, but its replicas run until they have cleaned up.
        let has_host = |node: &&NodeId| sites.iter().any(|site| site.node == **node);
        let stopping = replicas.nodes().filter(|node| !has_host(node));
        let stopping = Vec::from_iter(stopping.map(|node| Site {
            node: node.clone(),
            zone: String::new(),
            standing: Standing::Unreachable,
        }));
        sites.extend(stopping);

        // A lost node may still run its replicas. The members are read last, because the directory
        // follows them.
        let margin_left = losses.observe(node);
        if !margin_left.is_zero() {
            tokio::time::sleep(margin_left).await;
            continue;
        }

        let commands = planner.observe_changes(began.elapsed(), &sites, replicas.placed());
        for command in commands {
            let node = node.clone();
            let item = by_name[command.item()].clone();
            let within = pace.started_within;
            let term = term.clone();
            let log = log.clone();
            orders.spawn(async move {
                let succeeded = carry_out(&node, &item, term, within, &command, &log).await;
                (command, succeeded)
            });
        }

        // A deadline that has passed since the observation starts the next pass at once.
        let due = planner.poll_timeout().unwrap_or(Duration::MAX);
        let pause = due.saturating_sub(began.elapsed()).min(LOOK_AT_LEAST);
        tokio::select! {
            change = replicas.changed() => if change.is_none() {
                return;
            },
            event = events.next() => if event.is_none() {
                return;
            },
            Some(Ok((command, succeeded))) = orders.join_next() => {
                planner.ended(began.elapsed(), &command, succeeded);
            }
            () = tokio::time::sleep(pause) => {}
        }
    }
}

/// Starts a task that stops the removed items on one host after `delay`. Dropping the result cancels
/// it.
fn clean_up(
    node: &Arc<Node>,
    there: &NodeId,
    items: &Arc<BTreeSet<String>>,
    term: &(String, u64),
    delay: Duration,
) -> JoinSet<()> {
    let node = node.clone();
    let there = there.clone();
    let items = items.clone();
    let term = term.clone();

    let mut task = JoinSet::new();
    task.spawn(reporting(async move {
        tokio::time::sleep(delay).await;
        keep_only(&node, &there, &items, &term, ORDER_TIME_MAX).await;
    }));
    task
}

/// Returns the nodes that have a host.
fn sites(groups: &ClusterGroups) -> Vec<Site> {
    let hosts = groups.addresses(HOSTS).into_iter();
    hosts
        .map(|host| Site {
            standing: match (host.is_reachable, host.is_draining, host.is_cordoned) {
                (false, ..) => Standing::Unreachable,
                (true, true, _) => Standing::Draining,
                (true, false, true) => Standing::Cordoned,
                (true, false, false) => Standing::Open,
            },
            node: host.address.node,
            zone: host.zone,
        })
        .collect()
}

/// Sends a command of the planner to its host, and returns whether it certainly succeeded. After
/// `false`, the command may still have taken effect.
///
/// `term` is the name of the controller and its epoch. A start is repeated while its outcome is
/// unknown, for up to `started_within`. A stop is sent once, because the planner repeats it if the
/// replica is still surplus.
async fn carry_out(
    node: &Node,
    item: &Item,
    term: (String, u64),
    started_within: Duration,
    command: &Command,
    log: &LogLimit,
) -> bool {
    match command {
        Command::Start { node: there, .. } => {
            // With the name as the ID, the host recognizes a repeated start, and a stop finds the
            // child. With the name as the group, `Replicas` finds the replica.
            let start = Start {
                kind: item.kind.clone(),
                id: item.name.clone(),
                group: item.name.clone(),
                arguments: item.arguments.clone(),
                term: Some(term),
            };

            let started =
                order_until_known(node, there, start, ORDER_TIME_MAX, started_within).await;
            match &started {
                Ok(address) => tracing::info!(item = item.name, %address, "placed"),
                Err(error) => {
                    if log.admits("failed to place an item") {
                        tracing::warn!(item = item.name, %there, %error, "failed to place an item; it will be retried on this or another node");
                    }
                }
            }
            started.is_ok()
        }

        Command::Stop { item, node: there } => {
            match stop_in_term(node, there, item, term, ORDER_TIME_MAX).await {
                // A replica that was already gone counts as removed.
                Ok(Ok(was_there)) => {
                    tracing::info!(item, %there, was_there, "removed a replica");
                    true
                }
                Ok(Err(refusal)) => {
                    if log.admits("failed to remove a replica") {
                        tracing::warn!(item, %there, %refusal, "failed to remove a replica; it will be retried if it is still surplus");
                    }
                    false
                }
                Err(error) => {
                    if log.admits("a replica may not have been removed") {
                        tracing::warn!(item, %there, %error, "a replica may not have been removed; it will be retried if it is still surplus");
                    }
                    false
                }
            }
        }
    }
}
