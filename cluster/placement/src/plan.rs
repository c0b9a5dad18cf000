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
use treewarden_runtime::plumbing::routing::{hash_of, mix};

use super::deadlines::Deadlines;

/// A replica that has run for this long is replaced without a backoff.
const STABLE_AFTER: Duration = Duration::from_secs(60);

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
#[non_exhaustive]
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
    ///
    /// The same delay follows a successful start, so that an item that keeps exiting is not placed
    /// again in a loop. That delay counts from the start, and is at most one minute.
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
    starting: Deadlines,
    stopping: Deadlines,
    /// The replicas whose stop was requested, with the time until which it may still be in progress.
    /// A stop can outlast its request, so no other replica is stopped in favor of these.
    dismissed: Deadlines,
    /// The recent starts, with the time until which they are not repeated.
    backing_off: Deadlines,
    /// The number of consecutive starts.
    attempts: BTreeMap<Assignment, u32>,
    /// When each entry of `attempts` is removed.
    attempts_expire: Deadlines,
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
            starting: Deadlines::default(),
            stopping: Deadlines::default(),
            dismissed: Deadlines::default(),
            backing_off: Deadlines::default(),
            attempts: BTreeMap::new(),
            attempts_expire: Deadlines::default(),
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
        if !self.sites.iter().any(|site| site.node == place.1) {
            return;
        }

        let until = now.saturating_add(self.pace.visible_within);
        match (command, succeeded) {
            (Command::Start { .. }, true) => {
                self.starting.insert(place.clone(), until);
                self.back_off(now, place, STABLE_AFTER);
            }
            (Command::Start { .. }, false) => {
                self.starting.remove(&place);
                self.back_off(now, place, Duration::MAX);
            }
            (Command::Stop { .. }, true) => {
                // A requested stop is no reason to avoid the site.
                self.backing_off.remove(&place);
                self.attempts.remove(&place);
                self.stopping.insert(place, until);
            }
            (Command::Stop { .. }, false) => {
                // The stop is retried after a delay.
                let until = now.saturating_add(self.pace.retry_after);
                self.stopping.insert(place, until);
            }
        }
    }

    /// Delays the next start of an item on a site, by no more than `pause_max`.
    fn back_off(&mut self, now: Duration, place: Assignment, pause_max: Duration) {
        let pause_after = |attempts: u32| {
            let pause = self.pace.retry_after.saturating_mul(1 << attempts.min(6));
            pause.min(pause_max)
        };
        let attempts = self.attempts.entry(place.clone()).or_default();
        let retry_at = now.saturating_add(pause_after(*attempts));
        *attempts = attempts.saturating_add(1);

        // The count outlasts the backoff, so that the next start counts as consecutive.
        let forgotten_at = retry_at.saturating_add(pause_after(u32::MAX));
        self.backing_off.insert(place.clone(), retry_at);
        self.attempts_expire.insert(place, forgotten_at);
    }

    /// Returns when to observe again if nothing changes. The time is later than the last
    /// observation, but may have passed since.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Duration> {
        let settled = self
            .began
            .map(|began| began.saturating_add(self.pace.settling));
        let pending = [
            &self.starting,
            &self.stopping,
            &self.dismissed,
            &self.backing_off,
        ];
        let deadlines = pending
            .into_iter()
            .filter_map(Deadlines::earliest)
            .chain(settled);
        // The end of settling is kept after it has passed, and must not hide later deadlines.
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
            self.forget_lost_sites();
        }

        // A command is pending until its node is gone, its result is visible, or its time is over.
        self.forget_visible_commands(placed);
        self.handle_deadlines(now);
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

    /// Forgets the commands and the backoffs of the nodes that are no longer sites.
    fn forget_lost_sites(&mut self) {
        let is_on_site = |(_, node): &Assignment| self.sites.iter().any(|site| site.node == *node);
        self.starting.retain(&is_on_site);
        self.stopping.retain(&is_on_site);
        self.dismissed.retain(&is_on_site);
        self.backing_off.retain(&is_on_site);
        self.attempts.retain(|place, _| is_on_site(place));
    }

    /// Forgets the commands whose result is visible. Only a changed item can have such a command.
    fn forget_visible_commands(&mut self, placed: &BTreeSet<Assignment>) {
        // All items stay in `changed` while the planner settles.
        if self.starting.is_empty() && self.stopping.is_empty() && self.dismissed.is_empty() {
            return;
        }

        for index in &self.changed {
            for site in &self.sites {
                let place = (self.items[*index].name.clone(), site.node.clone());
                if placed.contains(&place) {
                    self.starting.remove(&place);
                } else {
                    self.stopping.remove(&place);
                    self.dismissed.remove(&place);
                }
            }
        }
    }

    /// Forgets the commands and the backoffs whose time is over, and notes their items.
    fn handle_deadlines(&mut self, now: Duration) {
        for pending in [
            &mut self.starting,
            &mut self.stopping,
            &mut self.dismissed,
            &mut self.backing_off,
        ] {
            while let Some((item, _)) = pending.pop_expired(now) {
                self.changed.extend(self.indices.get(&item));
            }
        }
        while let Some(place) = self.attempts_expire.pop_expired(now) {
            self.attempts.remove(&place);
        }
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
        match self.decide(&self.items[index], sites, placed, &mut commands) {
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
                    self.stopping.insert(command.place(), visible_by);
                }
            }
        }
        commands
    }

    /// Appends the next commands for one item.
    fn decide(
        &self,
        item: &Wanted,
        sites: &[Site],
        placed: &BTreeSet<Assignment>,
        commands: &mut Vec<Command>,
    ) -> Result<(), TooManyStarts> {
        let at = |site: &Site| (item.name.clone(), site.node.clone());
        let runs = |site: &Site| placed.contains(&at(site)) && !self.stopping.contains(&at(site));
        let holds = |site: &Site| runs(site) || self.starting.contains(&at(site));

        let may_try = |site: &Site| !self.backing_off.contains(&at(site));
        let is_dismissed = |site: &Site| self.dismissed.contains(&at(site));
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
