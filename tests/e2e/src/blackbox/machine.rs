//! Faults of one node's disk and clock. The library in `machine.c` injects them.

use std::io;
use std::path::PathBuf;
use std::process::Command;

use super::driver::{Access, Driver};
use super::protocol::Request;
use crate::nodes::node_name;

const LIBRARY: &str = "machine.so";

impl Driver {
    /// Compiles the library. Nodes that start afterwards load it.
    pub(super) fn build_fault_library(&self) -> io::Result<()> {
        let source = self.dir().join("machine.c");
        std::fs::write(&source, include_str!("machine.c"))?;
        let mut cc = Command::new("cc");
        cc.args(["-shared", "-fPIC", "-O1", "-o"]);
        cc.arg(self.dir().join(LIBRARY)).arg(source).arg("-ldl");
        if cc.status()?.success() {
            Ok(())
        } else {
            Err(io::Error::other("failed to compile machine.c"))
        }
    }

    /// Sets the clocks back by two days, for the nodes that start from now on.
    pub(crate) fn set_clocks_back(&self) -> io::Result<()> {
        self.build_fault_library()?;
        let mut links = self.nodes().into_iter().map(|node| self.fault_link(node));
        links.try_for_each(|link| std::os::unix::fs::symlink("clock-behind", link))
    }

    /// Returns the variables that make a node load the library, if it was built.
    pub(super) fn fault_variables(&self, node: usize) -> Vec<String> {
        let library = self.dir().join(LIBRARY);
        if !library.exists() {
            return Vec::new();
        }
        vec![
            format!("LD_PRELOAD={}", library.display()),
            format!("BLACKBOX_FAULT={}", self.fault_link(node).display()),
            format!(
                "BLACKBOX_DISK={}/{}/",
                self.dir().display(),
                node_name(node)
            ),
        ]
    }

    fn fault_link(&self, node: usize) -> PathBuf {
        self.dir().join(format!("{}.fault", node_name(node)))
    }

    /// Waits until a node's health has a problem with this word, or until it has none.
    pub(super) fn until_health(
        &mut self,
        node: usize,
        word: &str,
        is_reported: bool,
    ) -> io::Result<()> {
        self.until_solved(|driver| {
            let health: Option<Vec<String>> = driver.inquire(node, &Request::Health)?;
            let found = health
                .as_ref()
                .map(|all| all.iter().any(|line| line.contains(word)));
            let verb = if is_reported { "lacks" } else { "still has" };
            let problem = || format!("the health of node {node} {verb} {word:?}: {health:?}");
            Ok((found != Some(is_reported)).then(problem))
        })
    }
}

/// Makes one disk sick. The node must report that, and a cluster must continue without the node.
pub(super) fn sick_disk(driver: &mut Driver, fault: &str) -> io::Result<()> {
    let node = driver.pick_owner()?;
    std::os::unix::fs::symlink(fault, driver.fault_link(node))?;
    driver.hold(2, 4)?;
    if driver.deployment.is_cluster() {
        driver.fail_over(node)?;
    }
    driver.until_health(node, "disk", true)?;
    std::fs::remove_file(driver.fault_link(node))?;
    driver.until_health(node, "disk", false)
}

/// Makes one clock wrong by twice the retention of idempotency keys.
///
/// No timer is pending when the clock jumps. It would be late by the jump after a later move.
pub(super) fn wrong_clock(driver: &mut Driver, fault: &str) -> io::Result<()> {
    let node = driver.pick_owner()?;
    driver.set_load(false);
    driver.check_effects()?;
    std::os::unix::fs::symlink(fault, driver.fault_link(node))?;
    for _ in 0..3 {
        driver.access(&driver.nodes(), &Driver::hot_keys(), Access::Write(0))?;
    }
    driver.repeat_some_appends()?;
    if driver.deployment.is_cluster() {
        driver.until_health(node, "clock", true)?;
    }
    driver.check_effects()?;
    std::fs::remove_file(driver.fault_link(node))?;
    driver.set_load(true);
    driver.until_health(node, "clock", false)
}
