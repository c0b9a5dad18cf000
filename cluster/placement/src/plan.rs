//! The placement planner, as a sans-I/O state machine.
//!
//! It takes the sites and the current placements, and returns commands to start and stop replicas.
//! A replica stays where it is for as long as its site lasts. It does not move to a better site,
//! except to spread the replicas over zones, one at a time.
//!
//! A new replica goes to the zone with the fewest replicas of the item. Within that zone, it goes
//! to the site with the highest hash for the item (rendezvous hashing, Thaler and Ravishankar,
//! 1998), so that every controller makes the same decision.
//!
//! The driver reports the items whose placements have changed with [`Planner::note_change`], and the
//! outcome of each command with [`Planner::ended`]. It calls [`Planner::observe_changes`] after that,
//! and at [`Planner::poll_timeout`].

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use treewarden_cluster::membership::NodeId;
use treewarden_runtime::routing::{hash_of, mix};

/// An item, and its desired number of replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wanted {
    /// The name of the item.
    pub name: String,
    /// The number of sites on which it should run.
    pub replicas: usize,
}

/// A node on which items can run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Site {
    /// The name and boot of the node.
    pub node: NodeId,
    /// The failure domain. An empty string means unknown, and counts as a separate domain.
    pub zone: String,
    /// The availability of the site.
    pub standing: Standing,
}

/// The availability of a site for placement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The site accepts new replicas.
    Open,
    /// The site keeps its replicas, and accepts no new ones.
    Cordoned,
    /// The site is being emptied. Each replica is stopped once its replacement runs elsewhere.
    Draining,
    /// The site is unreachable, and may still run its replicas. They are replaced only when the
    /// node is down, and so no longer a site.
    Unreachable,
}

/// A decision of the planner.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Command {
    /// Start the item on the node.
    Start {
        /// The name of the item.
        item: String,
        /// The node on which to start it.
        node: NodeId,
    },
    /// Stop the item on the node.
    Stop {
        /// The name of the item.
        item: String,
        /// The node on which to stop it.
        node: NodeId,
    },
}

impl Command {
    pub(crate) fn item(&self) -> &str {
        let (Self::Start { item, .. } | Self::Stop { item, .. }) = self;
        item
    }

    fn place(&self) -> Assignment {
        let (Self::Start { item, node } | Self::Stop { item, node }) = self;
        (item.clone(), node.clone())
    }
}

/// A pair of an item's name and the node that runs it.
pub type Assignment = (String, NodeId);

/// The timing of a placement controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pace {
    /// How long a new controller observes the cluster before it acts, so that it knows the existing
    /// placements.
    pub settling: Duration,
    /// The maximum number of concurrent starts.
    pub starts_max: usize,
    /// How long a node may take to start an item. While the start may be in progress, the item is
    /// not started elsewhere.
    pub started_within: Duration,
    /// How long a completed command may take to become visible in the groups. After that, it counts
    /// as lost.
    pub visible_within: Duration,
    /// How long a node is skipped for an item that failed to start on it. The delay doubles with
    /// each failure, up to 64 times this value.
    pub retry_after: Duration,
}

impl Default for Pace {
    /// Settles for two seconds, and allows 16 concurrent starts of up to a minute each. A result
    /// has ten seconds to become visible, and the first backoff is one second.
    fn default() -> Self {
        Self {
            settling: Duration::from_secs(2),
            starts_max: 16,
            started_within: Duration::from_secs(60),
            visible_within: Duration::from_secs(10),
            retry_after: Duration::from_secs(1),
        }
    }
}

/// Decides where items run.
#[derive(Debug)]
pub struct Planner {
    items: Vec<Wanted>,
    /// The index of each item, by its name.
    indices: BTreeMap<String, usize>,
    /// The sites of the last observation.
    sites: Vec<Site>,
    /// The items whose decision may differ from their last one.
    changed: BTreeSet<usize>,
    /// The items whose last decision was cut short by [`Pace::starts_max`].
    held_back: BTreeSet<usize>,
    /// The index from which `held_back` is served, so that each item gets its turn.
    next_turn: usize,
    #[cfg(test)]
    pub(crate) decisions: usize,
    pace: Pace,
    began: Option<Duration>,
    /// The time of the last observation, which has handled all deadlines up to then.
    observed: Option<Duration>,
    /// The starts whose effect is not visible yet, with the time until which they count.
    starting: BTreeMap<Assignment, Duration>,
    stopping: BTreeMap<Assignment, Duration>,
    /// The replicas whose stop was requested, with the time until which it may still be in progress.
    /// A stop can outlast its request, so no other replica is stopped in favor of these.
    dismissed: BTreeMap<Assignment, Duration>,
    /// The number of consecutive failures, and when to retry.
    failed: BTreeMap<Assignment, (u32, Duration)>,
}

impl Planner {
    /// Creates a planner, which learns the current placements from its first observation.
    #[must_use]
    pub fn new(items: Vec<Wanted>, pace: Pace) -> Self {
        let names = items.iter().map(|item| item.name.clone());
        Self {
            indices: names.zip(0..).collect(),
            items,
            sites: Vec::new(),
            changed: BTreeSet::new(),
            held_back: BTreeSet::new(),
            next_turn: 0,
            #[cfg(test)]
            decisions: 0,
            pace,
            began: None,
            observed: None,
            starting: BTreeMap::new(),
            stopping: BTreeMap::new(),
            dismissed: BTreeMap::new(),
            failed: BTreeMap::new(),
        }
    }

    /// Records that the placements of an item may have changed.
    pub(crate) fn note_change(&mut self, item: &str) {
        self.changed.extend(self.indices.get(item));
    }

    /// Records the outcome of a command. A successful command counts as done from now on, even
    /// before its effect is visible.
    pub fn ended(&mut self, now: Duration, command: &Command, succeeded: bool) {
        self.note_change(command.item());
        let place = command.place();
        let until = now.saturating_add(self.pace.visible_within);
        match (command, succeeded) {
            (Command::Start { .. }, true) => {
                self.failed.remove(&place);
                self.starting.insert(place, until);
            }
            (Command::Start { .. }, false) => {
                self.starting.remove(&place);
                let (failures, at) = self.failed.entry(place).or_default();
                let pause = self
                    .pace
                    .retry_after
                    .saturating_mul(1 << (*failures).min(6));
                *at = now.saturating_add(pause);
                *failures += 1;
            }
            (Command::Stop { .. }, true) => drop(self.stopping.insert(place, until)),
            (Command::Stop { .. }, false) => {
                // The stop is retried after a delay.
                let until = now.saturating_add(self.pace.retry_after);
                self.stopping.insert(place, until);
            }
        }
    }

    /// Returns when to observe again if nothing changes. The time is later than the last
    /// observation, but may have passed since.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Duration> {
        let settled = self
            .began
            .map(|began| began.saturating_add(self.pace.settling));
        let pending = [&self.starting, &self.stopping, &self.dismissed];
        let pending = pending.into_iter().flat_map(BTreeMap::values);
        let retries = self.failed.values().map(|(_, at)| at);
        let deadlines = pending.chain(retries).copied().chain(settled);
        // The end of settling and the retry times are kept after they have passed, and must not
        // hide later deadlines.
        deadlines
            .filter(|due| self.observed.is_none_or(|observed| *due > observed))
            .min()
    }

    /// Returns the commands for the current placements. `sites` has all sites that are not down.
    pub fn observe(
        &mut self,
        now: Duration,
        sites: &[Site],
        placed: &BTreeSet<Assignment>,
    ) -> Vec<Command> {
        self.changed.extend(0..self.items.len());
        self.observe_changes(now, sites, placed)
    }

    /// Like [`observe`](Self::observe), if the placements have changed only for the
    /// [noted](Self::note_change) items. It visits the other items only after a change of the sites.
    pub(crate) fn observe_changes(
        &mut self,
        now: Duration,
        sites: &[Site],
        placed: &BTreeSet<Assignment>,
    ) -> Vec<Command> {
        let began = *self.began.get_or_insert(now);
        if self.sites != sites {
            self.sites = sites.to_vec();
            self.changed.extend(0..self.items.len());
        }
        self.handle_deadlines(now, sites, placed);
        self.observed = Some(now);

        // A new controller may not see all replicas yet, and would start duplicates.
        if now < began.saturating_add(self.pace.settling) {
            return Vec::new();
        }

        // The held-back items come first, or items that keep failing would take every free start.
        let mut commands = Vec::new();
        while self.starting.len() < self.pace.starts_max
            && let Some(index) = self.next_held_back()
        {
            self.changed.remove(&index);
            commands.extend(self.plan(now, index, sites, placed));
        }
        for index in std::mem::take(&mut self.changed) {
            commands.extend(self.plan(now, index, sites, placed));
        }
        commands
    }

    /// Returns the held-back item whose turn it is.
    fn next_held_back(&mut self) -> Option<usize> {
        let later = self.held_back.range(self.next_turn..).next();
        let index = *later.or(self.held_back.first())?;
        self.next_turn = index + 1;
        Some(index)
    }

    /// Forgets the commands that are no longer pending, and old failures. Notes the items whose
    /// command or backoff has ended.
    fn handle_deadlines(&mut self, now: Duration, sites: &[Site], placed: &BTreeSet<Assignment>) {
        let is_site = |node: &NodeId| sites.iter().any(|site| site.node == *node);
        let mut note = |(item, _): &Assignment| self.changed.extend(self.indices.get(item));

        // A command is pending until its result is visible, its time is over, or its node is gone.
        for (pending, will_run) in [
            (&mut self.starting, true),
            (&mut self.stopping, false),
            (&mut self.dismissed, false),
        ] {
            pending.retain(|place, until| {
                let is_pending =
                    *until > now && is_site(&place.1) && placed.contains(place) != will_run;
                if !is_pending {
                    note(place);
                }
                is_pending
            });
        }

        self.failed.retain(|place, (_, at)| {
            if *at <= now && self.observed.is_none_or(|observed| observed < *at) {
                note(place);
            }

            // Keep a failure long after its backoff, so that the next one counts as consecutive.
            let forgotten_at = at.saturating_add(self.pace.retry_after.saturating_mul(64));
            is_site(&place.1) && forgotten_at > now
        });
    }

    /// Returns the next commands for one item, and records them as pending.
    fn plan(
        &mut self,
        now: Duration,
        index: usize,
        sites: &[Site],
        placed: &BTreeSet<Assignment>,
    ) -> Vec<Command> {
        #[cfg(test)]
        {
            self.decisions += 1;
        }
        let mut commands = Vec::new();
        match self.decide(now, &self.items[index], sites, placed, &mut commands) {
            Ok(()) => self.held_back.remove(&index),
            Err(TooManyStarts) => self.held_back.insert(index),
        };

        // A stop is repeated if it is not visible in time. A host may need much longer for a command.
        let visible_by = now.saturating_add(self.pace.visible_within);
        let finished_by = visible_by.saturating_add(self.pace.started_within);
        for command in &commands {
            match command {
                Command::Start { .. } => self.starting.insert(command.place(), finished_by),
                Command::Stop { .. } => {
                    self.dismissed.insert(command.place(), finished_by);
                    self.stopping.insert(command.place(), visible_by)
                }
            };
        }
        commands
    }

    /// Appends the next commands for one item.
    fn decide(
        &self,
        now: Duration,
        item: &Wanted,
        sites: &[Site],
        placed: &BTreeSet<Assignment>,
        commands: &mut Vec<Command>,
    ) -> Result<(), TooManyStarts> {
        let at = |site: &Site| (item.name.clone(), site.node.clone());
        let runs =
            |site: &Site| placed.contains(&at(site)) && !self.stopping.contains_key(&at(site));
        let holds = |site: &Site| runs(site) || self.starting.contains_key(&at(site));

        // A site on which the item has failed may be tried again once its backoff has passed.
        let may_try = |site: &Site| {
            let failed = self.failed.get(&at(site));
            failed.is_none_or(|(_, retry_at)| *retry_at <= now)
        };
        let is_dismissed = |site: &Site| self.dismissed.contains_key(&at(site));
        let is_staying = |site: &Site| site.standing != Standing::Draining && !is_dismissed(site);

        // An unreachable site counts as a holder, because it may still run its replica. The replica
        // is replaced only when the node is down.
        let mut holders: Vec<&Site> = sites
            .iter()
            .filter(|site| holds(site) && is_staying(site))
            .collect();
        // The number of replicas that are known to be running.
        let running_count = holders
            .iter()
            .filter(|site| runs(site) && site.standing != Standing::Unreachable)
            .count();
        let is_settled = running_count == holders.len();

        // A site that is still in `placed` is not free even if its replica is being stopped,
        // because its host could still have a child with that ID.
        let mut free: Vec<&Site> = sites
            .iter()
            .filter(|site| site.standing == Standing::Open)
            .filter(|site| !placed.contains(&at(site)) && !holds(site) && may_try(site))
            .collect();
        let mut starts_under_way = self.starting.len();
        let mut start = |site: &Site, commands: &mut Vec<Command>| {
            if starts_under_way >= self.pace.starts_max {
                return Err(TooManyStarts);
            }
            starts_under_way += 1;
            commands.push(Command::Start {
                item: item.name.clone(),
                node: site.node.clone(),
            });
            Ok(())
        };

        // Too few replicas: start them on the best free sites.
        let mut has_started = false;
        while holders.len() < item.replicas {
            let zones = count_by_zone(&holders);
            let best = free.iter().enumerate().min_by_key(|(_, site)| {
                let crowd = zones.get(&*site.zone).copied().unwrap_or(0);
                (crowd, std::cmp::Reverse(rank(&item.name, site)))
            });
            let Some((index, _)) = best else {
                break;
            };
            let site = free.swap_remove(index);
            start(site, commands)?;
            has_started = true;
            holders.push(site);
        }

        // Nothing is stopped until the replacements are known to be running.
        if has_started {
            return Ok(());
        }

        // Draining sites keep as many replicas as are missing elsewhere, and the others stop.
        let mut stop = |site: &Site| {
            commands.push(Command::Stop {
                item: item.name.clone(),
                node: site.node.clone(),
            });
        };
        let mut missing = item.replicas.saturating_sub(running_count);
        let mut surplus = Vec::new();
        let is_leaving = |site: &&Site| !is_staying(site) && runs(site);
        for site in sites.iter().filter(is_leaving) {
            if missing > 0 && !is_dismissed(site) {
                missing -= 1;
            } else if site.standing != Standing::Unreachable {
                surplus.push(site);
            }
        }
        if missing > 0 {
            return Ok(());
        }
        surplus.iter().copied().for_each(&mut stop);

        let zones = count_by_zone(&holders);
        let crowd = |site: &Site| zones.get(&*site.zone).copied().unwrap_or(0);

        // A cordoned site keeps its replica for as long as another site can give one up.
        let is_movable = |site: &Site| site.standing != Standing::Cordoned;
        if running_count > item.replicas {
            // Too many replicas: stop the one on the youngest node of the most crowded zone. A node
            // that has rejoined is the youngest, and has lost its names in the directory too. Only
            // one is stopped at a time, so that the next decision sees the result.
            let running = holders
                .iter()
                .filter(|site| runs(site) && site.standing != Standing::Unreachable);
            let worst = running.max_by_key(|site| {
                (
                    is_movable(site),
                    crowd(site),
                    site.node.boot,
                    std::cmp::Reverse(rank(&item.name, site)),
                )
            });
            if let Some(site) = worst {
                stop(site);
            }
            return Ok(());
        }

        // Balancing waits while replicas are starting, unreachable or leaving a draining site.
        if !surplus.is_empty() || running_count < item.replicas || !is_settled {
            return Ok(());
        }
        // The count is right, but the zones are unbalanced. Start a replica in an emptier zone.
        // Once it runs, the rule above stops one in the crowded zone. With a difference of only
        // one, the move would just swap the two counts.
        let movable = holders.iter().copied().filter(|site| is_movable(site));
        let most = movable.map(crowd).max().unwrap_or(0);
        let roomy = free.iter().filter(|site| crowd(site) + 2 <= most);
        let best =
            roomy.min_by_key(|site| (crowd(site), std::cmp::Reverse(rank(&item.name, site))));
        best.map_or(Ok(()), |site| start(site, commands))
    }
}

/// An item needs a start that would exceed [`Pace::starts_max`].
struct TooManyStarts;

fn count_by_zone<'a>(sites: &[&'a Site]) -> HashMap<&'a str, usize> {
    let mut zones = HashMap::new();
    for site in sites {
        *zones.entry(&*site.zone).or_insert(0) += 1;
    }
    zones
}

/// Returns the rendezvous rank of a site for an item. Higher ranks are preferred.
fn rank(item: &str, site: &Site) -> (u64, NodeId) {
    // Hash the name without the boot, so that a restarted node gets the same items.
    let hash = mix(hash_of(item) ^ mix(hash_of(site.node.name.as_str())));
    (hash, site.node.clone())
}
