//! The faults, and the recovery that is required after each.
//!
//! A fault function injects its fault and removes it again. While a fault leaves a connected
//! majority, the function also requires that majority to serve every key. A node with damaged files
//! must repair itself; only `wipe` needs an operator.

use std::io;
use std::time::{Duration, Instant};

use treewarden::consensus::control::{self, Order};

use super::damage::{self, Damage, Target};
use super::database;
use super::deployment::Deployment;
use super::driver::{Access, Driver, LIMIT, NODES_MAX};
use super::machine::{sick_disk, wrong_clock};
use super::protocol::{Key, Request};
use super::wire::faults as wire;
use crate::nodes::node_name;

/// The size of a volume's Raft log at which a replica writes a checkpoint, with a margin.
const CHECKPOINT_BYTES: usize = 17 << 20;
/// The time after which volumes replace a silent replica and stores stop waiting for a majority.
const REPLACE_AFTER_S: u64 = 60;

/// A fault that the driver can inject.
#[derive(Clone, Copy, Debug)]
pub struct Fault {
    /// The name on the command line.
    pub name: &'static str,
    /// One line for `--help`.
    pub description: &'static str,
    needs: Needs,
    inject: fn(&mut Driver) -> io::Result<()>,
}

/// What a deployment must have for a fault.
#[derive(Clone, Copy, Debug)]
enum Needs {
    Nothing,
    Cluster,
    Voters,
    Volumes,
    App,
    AppWithDisk,
    Database,
    ClusterOnPostgres,
    Wire,
}

impl Fault {
    /// Returns whether the fault can be injected into this deployment.
    pub fn applies_to(&self, deployment: Deployment) -> bool {
        match self.needs {
            Needs::Nothing => true,
            Needs::Cluster => deployment.is_cluster(),
            Needs::Voters => deployment.has_voters(),
            Needs::Volumes => deployment.has_volumes(),
            Needs::Database => deployment.has_database(),
            Needs::ClusterOnPostgres => deployment.is_cluster() && deployment.has_database(),
            Needs::Wire => deployment == Deployment::Replicas,
            Needs::App => deployment.is_app(),
            Needs::AppWithDisk => {
                deployment.is_app()
                    && !matches!(deployment, Deployment::Postgres | Deployment::Replicas)
            }
        }
    }

    /// Returns whether the fault needs [proxies](Driver::insert_wire) in front of the database.
    pub fn needs_wire(&self) -> bool {
        matches!(self.needs, Needs::Wire)
    }

    /// Returns whether the fault needs the node program of an earlier release.
    pub fn changes_version(&self) -> bool {
        ["upgrade", "roll-back"].contains(&self.name)
    }
}

macro_rules! faults {
    ($($name:literal, $needs:ident, $description:literal, $inject:expr;)*) => {
        &[$(Fault { name: $name, needs: Needs::$needs, description: $description, inject: $inject }),*]
    };
}

/// All faults.
pub const FAULTS: &[Fault] = faults! {
    "checkpoint", Volumes, "large writes, until one volume writes a checkpoint", checkpoint;
    "kill", Cluster, "SIGKILL of one node, until the others have taken over", kill;
    "bounce", Nothing, "SIGKILL and immediate restart of any node, five times", bounce;
    "kill-all", Nothing, "SIGKILL of all nodes", kill_all;
    "outage", Cluster, "SIGKILL of all nodes but one, for over a minute", outage;
    "pause", Cluster, "SIGSTOP of one node, which gets reads while the others take over", pause;
    "absence", Cluster, "SIGSTOP of one node, for over a minute", absence;
    "stutter", Nothing, "SIGSTOP of any node for about one session, five times", stutter;
    "rolling", Nothing, "a graceful restart of each node in turn", rolling;
    "stop-all", Nothing, "a graceful shutdown of all nodes at once", stop_all;
    "add", Cluster, "another node joins", add;
    "isolate", Cluster, "one node is cut off, and still has clients", isolate;
    "split", Cluster, "a partition into a majority and a minority", split;
    "shatter", Cluster, "all links are broken", shatter;
    "bridge", Cluster, "one link is broken (availability is required only afterwards)", bridge;
    "one-way", Cluster, "one node can only send, or only receive", one_way;
    "wipe", Voters, "one node loses its disk, and its voter is replaced", wipe;
    "wipe-volumes", Volumes, "one node loses its volume replicas", wipe_volumes;
    "flip-files", Volumes, "a flipped bit in each replica file of one node", |driver| damage_files(driver, Damage::FlipBit);
    "zero-files", Volumes, "a zeroed sector in each replica file of one node", |driver| damage_files(driver, Damage::ZeroSector);
    "cut-files", Volumes, "each replica file of one node is truncated", |driver| damage_files(driver, Damage::Truncate);
    "lose-files", Volumes, "replica files of one node are missing", |driver| damage_files(driver, Damage::Remove);
    "flip-log", Volumes, "a flipped bit in the volume log of one node", |driver| damage_log(driver, Target::Log, Damage::FlipBit);
    "zero-log", Volumes, "a zeroed sector in the volume log of one node", |driver| damage_log(driver, Target::Log, Damage::ZeroSector);
    "cut-log", Volumes, "the volume log of one node is truncated", |driver| damage_log(driver, Target::Log, Damage::Truncate);
    "lose-log", Volumes, "files of the volume log of one node are missing", |driver| damage_log(driver, Target::Log, Damage::Remove);
    "flip-voter", Voters, "a flipped bit in the log of one voter", |driver| damage_log(driver, Target::Voter, Damage::FlipBit);
    "zero-voter", Voters, "a zeroed sector in the log of one voter", |driver| damage_log(driver, Target::Voter, Damage::ZeroSector);
    "cut-voter", Voters, "the log of one voter is truncated", |driver| damage_log(driver, Target::Voter, Damage::Truncate);
    "lose-voter", Voters, "files of the log of one voter are missing", |driver| damage_log(driver, Target::Voter, Damage::Remove);
    "disk-full", AppWithDisk, "all writes to one disk fail with ENOSPC", |driver| sick_disk(driver, "disk-full");
    "disk-hangs", AppWithDisk, "all writes and syncs of one disk block", |driver| sick_disk(driver, "disk-hangs");
    "disk-fails", AppWithDisk, "all syncs of one disk fail with EIO", |driver| sick_disk(driver, "disk-fails");
    "clock-ahead", App, "one wall clock is two days ahead", |driver| wrong_clock(driver, "clock-ahead");
    "clock-behind", App, "one wall clock is two days behind", |driver| wrong_clock(driver, "clock-behind");
    "db-crash", Database, "PostgreSQL crashes and restarts", database::crash;
    "db-rollback", Database, "PostgreSQL fails over to a standby that lags", database::lossy_failover;
    "db-intruder", ClusterOnPostgres, "another cluster starts on the same schema", database::second_cluster;
    "wire-noise", Wire, "statements are cut, delayed and refused, also during a failover", wire::noise;
    "wire-dead", Wire, "single connections fall silent forever", wire::dead_connections;
    "wire-loss", Wire, "one node's large packets or commits are dropped", wire::lossy_path;
    "lock-stores", Wire, "a table of the stores is locked for 30 seconds", wire::locked_stores;
    "lock-target", Wire, "an export or the inbox is locked", wire::locked_target;
    "switchover", Wire, "all open connections become read-only forever", wire::switchover;
    "upgrade", Cluster, "one node restarts with the current version (needs --previous)", upgrade;
    "roll-back", Cluster, "one node restarts with the earlier version (needs --previous)", roll_back;
};

impl Driver {
    /// Starts the cluster, injects the faults in turn under load, and reads every key before and
    /// after a final SIGKILL of all nodes.
    ///
    /// # Errors
    ///
    /// Fails if the cluster does not recover. Call [`violations`](Self::violations) in any case.
    pub fn run(&mut self, faults: &[Fault]) -> io::Result<()> {
        let result = self.inject_all(faults);
        if result.is_err() {
            // These reads show whether data was lost as well. The first error is the one to report.
            self.set_load(false);
            let _ = self.try_access(&self.nodes(), &Self::all_keys(), Access::Read, LIMIT / 9);
        }
        result
    }

    fn inject_all(&mut self, faults: &[Fault]) -> io::Result<()> {
        let is_app = self.deployment.is_app();
        if is_app {
            self.build_fault_library()?;
        }
        self.start(&self.nodes())?;
        for _ in 0..3 {
            self.access(&self.nodes(), &Self::all_keys(), Access::Write(0))?;
        }
        self.set_load(true);
        self.recover()?;
        for fault in faults {
            self.hold(1, 2)?;
            self.note(fault.name);
            let recovered = (fault.inject)(self).and_then(|()| self.recover());
            recovered.map_err(|error| io::Error::other(format!("{}: {error}", fault.name)))?;
            if is_app {
                self.repeat_some_appends()?;
            }
        }
        self.set_load(false);
        self.note("final kill-all");
        kill_all(self)?;
        if is_app {
            self.check_effects()?;
        }
        if self.wire.is_some() {
            self.require_full_service()?;
        }
        // A read that follows every reply lets the checker account for every acknowledged write.
        self.access(&self.nodes(), &Self::all_keys(), Access::Read)
    }

    /// Waits until every key is available and every replica and voter is back.
    ///
    /// # Errors
    ///
    /// Fails if that takes too long or a node exits.
    pub fn recover(&mut self) -> io::Result<()> {
        if self.wire.is_some() {
            self.require_full_service()?;
        }
        self.access(&self.nodes(), &Self::hot_keys(), Access::Write(0))?;
        self.until_solved(Self::problem)?;
        self.access(&self.nodes(), &Self::all_keys(), Access::Read)
    }

    /// Writes enough padding to a list to take its volume past a checkpoint.
    ///
    /// # Errors
    ///
    /// Fails if the list stays unavailable or a node exits.
    pub fn fill_volume(&mut self, list: Key) -> io::Result<()> {
        const PADDING: usize = 256 << 10;
        for _ in 0..CHECKPOINT_BYTES / PADDING {
            self.access(&self.nodes(), &[list], Access::Write(PADDING))?;
        }
        Ok(())
    }

    fn problem(&mut self) -> io::Result<Option<String>> {
        let request = Request::Problems(self.nodes().len());
        for node in self.nodes() {
            let problems: Option<Vec<String>> = self.inquire(node, &request)?;
            let problems = problems.unwrap_or_else(|| vec!["nothing".into()]);
            if !problems.is_empty() {
                let problems = problems.join("\n");
                return Ok(Some(format!("{} reports {problems}", node_name(node))));
            }
        }
        Ok(None)
    }

    pub(super) fn others(&self, nodes: &[usize]) -> Vec<usize> {
        let all = self.nodes().into_iter();
        all.filter(|node| !nodes.contains(node)).collect()
    }

    fn pick(&mut self, nodes: &[usize]) -> usize {
        let node = nodes[self.random.below(nodes.len())];
        self.note(&format!("  victim: {}", node_name(node)));
        node
    }

    fn pick_list(&mut self) -> Key {
        let mut lists = Self::hot_keys();
        lists.retain(|key| matches!(key, Key::List(_)));
        lists[self.random.below(lists.len())]
    }

    /// Picks the owner of a list that is in use.
    pub(super) fn pick_owner(&mut self) -> io::Result<usize> {
        let list = self.pick_list();
        let owner: Option<Option<String>> = self.inquire(0, &Request::Owner(list))?;
        let mut nodes = self.nodes();
        if let Some(owner) = owner.flatten() {
            nodes.retain(|node| node_name(*node) == owner);
        }
        Ok(self.pick(&nodes))
    }

    /// Lets the clients run for a random number of seconds.
    pub(super) fn hold(&mut self, least_s: u64, most_s: u64) -> io::Result<()> {
        let extra = self.random.up_to((most_s - least_s) * 1000);
        self.run_for(Duration::from_millis(least_s * 1000 + extra))
    }

    /// Requires the other nodes to write every key in use.
    pub(super) fn fail_over(&mut self, absent: usize) -> io::Result<()> {
        self.access(&self.others(&[absent]), &Self::hot_keys(), Access::Write(0))
    }

    /// Reads and writes through these nodes for a while. The calls may fail, but must be correct.
    fn probe(&mut self, nodes: &[usize]) -> io::Result<()> {
        let limit = Duration::from_secs(6);
        self.try_access(nodes, &Self::all_keys(), Access::Read, limit)?;
        self.try_access(nodes, &Self::hot_keys(), Access::Write(0), limit)?;
        Ok(())
    }

    /// Breaks exactly the links for which `is_broken(from, to)` holds.
    fn cut(&mut self, is_broken: impl Fn(usize, usize) -> bool) -> io::Result<()> {
        for node in self.nodes() {
            let peers = |is_cut: &dyn Fn(usize) -> bool| {
                let peers = self
                    .others(&[node])
                    .into_iter()
                    .filter(|peer| is_cut(*peer));
                peers
                    .map(|peer| self.cluster.settings(peer).listen)
                    .collect()
            };
            let request = Request::Cut {
                incoming: peers(&|peer| is_broken(peer, node)),
                outgoing: peers(&|peer| is_broken(node, peer)),
            };
            let reply: Option<()> = self.inquire(node, &request)?;
            reply.ok_or_else(|| io::Error::other(format!("{} does not reply", node_name(node))))?;
        }
        Ok(())
    }

    fn heal(&mut self) -> io::Result<()> {
        self.cut(|_, _| false)
    }

    fn damage(&mut self, target: Target, damage: Damage) -> io::Result<()> {
        let name = node_name(self.bad_disk);
        let files = damage::inflict(&self.dir().join(&name), target, damage, &mut self.random)?;
        self.note(&format!("  damaged {files} files of {name}"));
        Ok(())
    }
}

fn checkpoint(driver: &mut Driver) -> io::Result<()> {
    let list = driver.pick_list();
    driver.fill_volume(list)
}

fn kill(driver: &mut Driver) -> io::Result<()> {
    let node = driver.pick_owner()?;
    driver.kill(&[node])?;
    driver.fail_over(node)?;
    driver.start(&[node])
}

fn bounce(driver: &mut Driver) -> io::Result<()> {
    for _ in 0..5 {
        let node = driver.pick(&driver.nodes());
        driver.kill(&[node])?;
        driver.start(&[node])?;
        driver.hold(0, 3)?;
    }
    Ok(())
}

fn kill_all(driver: &mut Driver) -> io::Result<()> {
    let mut nodes = driver.nodes();
    driver.kill(&nodes)?;
    driver.random.shuffle(&mut nodes);
    for node in nodes {
        driver.hold(0, 1)?;
        driver.start(&[node])?;
    }
    Ok(())
}

fn outage(driver: &mut Driver) -> io::Result<()> {
    let survivor = driver.pick_owner()?;
    let others = driver.others(&[survivor]);
    driver.kill(&others)?;
    driver.hold(REPLACE_AFTER_S + 5, REPLACE_AFTER_S + 15)?;
    driver.start(&others)
}

fn pause(driver: &mut Driver) -> io::Result<()> {
    let node = driver.pick_owner()?;
    driver.cluster.signal(node, "STOP")?;
    driver.fail_over(node)?;
    // The node finds these reads when it resumes, before it learns that it has lost its ranges.
    for key in Driver::hot_keys().repeat(3) {
        driver.invoke(node, key, Access::Read, Duration::from_secs(5));
    }
    driver.hold(0, 1)?;
    driver.cluster.signal(node, "CONT").map(drop)
}

fn absence(driver: &mut Driver) -> io::Result<()> {
    let node = driver.pick_owner()?;
    driver.cluster.signal(node, "STOP")?;
    driver.hold(REPLACE_AFTER_S + 3, REPLACE_AFTER_S + 12)?;
    driver.cluster.signal(node, "CONT").map(drop)
}

fn stutter(driver: &mut Driver) -> io::Result<()> {
    for _ in 0..5 {
        let node = driver.pick(&driver.nodes());
        driver.cluster.signal(node, "STOP")?;
        driver.hold(1, 4)?;
        driver.cluster.signal(node, "CONT")?;
        driver.hold(0, 1)?;
    }
    Ok(())
}

fn rolling(driver: &mut Driver) -> io::Result<()> {
    for node in driver.nodes() {
        driver.stop(&[node])?;
        driver.start(&[node])?;
        driver.recover()?;
    }
    Ok(())
}

fn stop_all(driver: &mut Driver) -> io::Result<()> {
    driver.stop(&driver.nodes())?;
    driver.start(&driver.nodes())
}

fn add(driver: &mut Driver) -> io::Result<()> {
    if driver.nodes().len() == NODES_MAX {
        driver.note("  skipped: the cluster has its maximum size");
        return Ok(());
    }
    let node = driver.add_member();
    driver.start(&[node])
}

fn isolate(driver: &mut Driver) -> io::Result<()> {
    let node = driver.pick_owner()?;
    driver.cut(|from, to| from == node || to == node)?;
    driver.fail_over(node)?;
    driver.hold(0, 4)?;
    driver.heal()
}

fn split(driver: &mut Driver) -> io::Result<()> {
    let mut side = driver.nodes();
    driver.random.shuffle(&mut side);
    side.truncate(side.len() / 2);
    driver.note(&format!("  cut off: {side:?}"));
    driver.cut(|from, to| side.contains(&from) != side.contains(&to))?;
    driver.hold(5, 25)?;
    driver.heal()
}

fn shatter(driver: &mut Driver) -> io::Result<()> {
    driver.cut(|_, _| true)?;
    driver.hold(15, 30)?;
    driver.heal()
}

/// Messages are not relayed, so some keys are unavailable until the link is healed.
fn bridge(driver: &mut Driver) -> io::Result<()> {
    let one = driver.pick_owner()?;
    let other = driver.pick(&driver.others(&[one]));
    driver.cut(|from, to| [(one, other), (other, one)].contains(&(from, to)))?;
    driver.probe(&driver.nodes())?;
    driver.hold(2, 10)?;
    driver.heal()
}

fn one_way(driver: &mut Driver) -> io::Result<()> {
    let node = driver.pick_owner()?;
    let is_mute = driver.random.one_in(2);
    driver.cut(|from, to| node == if is_mute { from } else { to })?;
    driver.fail_over(node)?;
    driver.heal()
}

/// Restarts the node with an empty directory, and replaces its voter as an operator would.
fn wipe(driver: &mut Driver) -> io::Result<()> {
    let node = driver.bad_disk;
    driver.kill(&[node])?;
    std::fs::remove_dir_all(driver.dir().join(node_name(node)))?;
    driver.start(&[node])?;
    let other_voter = driver.dir().join(node_name((node + 1) % 3));
    let replacing = std::thread::spawn(move || {
        let old = node_name(node);
        let new = node_name(node);
        let order = Order::Replace { old, new };
        let since = Instant::now();
        loop {
            std::thread::sleep(Duration::from_secs(1));
            match control::order(&other_voter.join("consensus"), &order) {
                Ok(Ok(_)) => return Ok(()),
                failure if since.elapsed() > LIMIT => return Err(format!("{failure:?}")),
                _ => {}
            }
        }
    });
    driver.wait(2 * LIMIT, |_| replacing.is_finished())?;
    let replaced = replacing.join().expect("the thread does not panic");
    replaced.map_err(|error| io::Error::other(format!("failed to replace the voter: {error}")))
}

fn wipe_volumes(driver: &mut Driver) -> io::Result<()> {
    let node = driver.bad_disk;
    driver.kill(&[node])?;
    std::fs::remove_dir_all(driver.dir().join(node_name(node)).join("volumes"))?;
    driver.start(&[node])
}

/// Damages replica files, then restarts another node so that its stores are read from disk again.
///
/// Only data before a checkpoint depends on these files, so `checkpoint` should come first.
fn damage_files(driver: &mut Driver, damage: Damage) -> io::Result<()> {
    let node = driver.bad_disk;
    match damage {
        Damage::FlipBit | Damage::ZeroSector => driver.damage(Target::Files, damage)?,
        // A running node would keep using the files that it has open.
        Damage::Truncate | Damage::Remove => {
            driver.kill(&[node])?;
            driver.damage(Target::Files, damage)?;
            driver.start(&[node])?;
        }
    }
    let other = driver.pick(&driver.others(&[node]));
    driver.kill(&[other])?;
    driver.probe(&driver.others(&[other]))?;
    driver.start(&[other])
}

/// Damages a Raft log that holds one of only two replicas of acknowledged writes.
///
/// The damaged node then restarts with only the node that missed those writes. If the two elect a
/// leader, the writes are lost.
fn damage_log(driver: &mut Driver, target: Target, damage: Damage) -> io::Result<()> {
    let node = driver.bad_disk;
    let voters: Vec<usize> = (0..3).filter(|voter| *voter != node).collect();
    let lagging = driver.pick(&voters);
    driver.kill(&[lagging])?;
    for _ in 0..3 {
        driver.fail_over(lagging)?;
    }
    driver.kill(&driver.nodes())?;
    driver.damage(target, damage)?;
    driver.start(&[node, lagging])?;
    driver.probe(&[node, lagging])?;
    driver.start(&driver.others(&[node, lagging]))
}

fn upgrade(driver: &mut Driver) -> io::Result<()> {
    switch_version(driver, driver.program.clone())
}

fn roll_back(driver: &mut Driver) -> io::Result<()> {
    switch_version(driver, driver.first_program.clone())
}

/// Restarts one node with `program`. The node whose disk fails goes first, so that a following
/// `wipe` makes it copy all data from nodes of the other version.
fn switch_version(driver: &mut Driver, program: String) -> io::Result<()> {
    let mut nodes = [driver.bad_disk].into_iter().chain(driver.nodes());
    let node = nodes.find(|node| driver.program_of(*node) != program);
    let node = node.ok_or_else(|| io::Error::other(format!("all nodes already run {program}")))?;
    driver.note(&format!("  {} switches to {program}", node_name(node)));
    driver.stop(&[node])?;
    driver.set_program(node, program);
    driver.start(&[node])
}
