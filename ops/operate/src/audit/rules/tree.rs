//! Rules about supervised children and pools of workers.

use super::Found;
use crate::audit::inventory::{Child, Inventory};

/// Fewer crashes than this are a finding, because a few retries of one message can cause them.
const CRASHES_MIN: u64 = 10;

/// Returns the children that can stop their tree, with the tree and the number of crashes.
fn fragile(inventory: &Inventory) -> impl Iterator<Item = (&Child, &str, u64)> {
    inventory.children.iter().filter_map(|child| {
        let crashes = child.crashes.filter(|crashes| *crashes < CRASHES_MIN)?;
        Some((child, child.path.split('/').nth(1)?, crashes))
    })
}

pub(super) fn crashes_end_all(inventory: &Inventory) -> Found {
    let actors = fragile(inventory).filter(|(child, ..)| !child.is_task);
    let found = actors.map(|(child, tree, crashes)| {
        let reason = match crashes {
            1 => format!("its first crash ends the tree /{tree}"),
            crashes => format!("{crashes} crashes in a row end the tree /{tree}"),
        };
        (child.path.clone(), reason)
    });
    found.collect()
}

/// Reports each tree once, with its most fragile task, because one setting fixes all of them.
pub(super) fn low_intensity(inventory: &Inventory) -> Found {
    let mut tasks: Vec<_> = fragile(inventory)
        .filter(|(child, ..)| child.is_task)
        .collect();
    tasks.sort_by_key(|(child, tree, crashes)| (*tree, *crashes, &child.path));
    tasks.dedup_by_key(|(_, tree, _)| *tree);
    let found = tasks.into_iter().map(|(child, tree, crashes)| {
        let reason = match crashes {
            1 => format!("it stops when {} fails once", child.path),
            crashes => format!(
                "it stops when {} fails {crashes} times in a row",
                child.path
            ),
        };
        (format!("/{tree}"), reason)
    });
    found.collect()
}

pub(super) fn no_bound(inventory: &Inventory) -> Found {
    let unbounded = inventory.children.iter().filter(|child| child.is_unbounded);
    let reason = "its mailbox is unbounded";
    unbounded
        .map(|child| (child.path.clone(), reason.into()))
        .collect()
}

pub(super) fn one_worker(inventory: &Inventory) -> Found {
    let alone = inventory.teams.iter().filter(|team| team.workers == 1);
    alone
        .map(|team| (team.path.clone(), "it has one worker".into()))
        .collect()
}

/// Returns the core children and their descendants. For other children, the limits are optional.
fn core(inventory: &Inventory) -> impl Iterator<Item = &Child> {
    let is_core = |child: &&Child| {
        let mut core = inventory.core.iter();
        core.any(|core| match child.path.strip_prefix(&**core) {
            Some(below) => below.is_empty() || below.starts_with('/'),
            None => false,
        })
    };
    inventory.children.iter().filter(is_core)
}

pub(super) fn no_budget(inventory: &Inventory) -> Found {
    let reason = "it is a core child and has no handler budget";
    core(inventory)
        .filter(|child| !child.is_watched)
        .map(|child| (child.path.clone(), reason.into()))
        .collect()
}

pub(super) fn no_start_timeout(inventory: &Inventory) -> Found {
    let reason = "it is a core child and has no start timeout";
    core(inventory)
        .filter(|child| child.start_timeout.is_none())
        .map(|child| (child.path.clone(), reason.into()))
        .collect()
}
