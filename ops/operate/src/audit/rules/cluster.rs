//! Rules about the placement of work and voters in a cluster.

use std::{
    collections::BTreeSet,
    time::{Duration, SystemTime},
};

use super::{DAY, Found, in_words};
use crate::audit::inventory::{Inventory, Member};

pub(super) fn one_node(inventory: &Inventory) -> Found {
    // A single node cannot spread its work, and may be about to find its peers.
    if inventory.members.len() < 2 {
        return Found::new();
    }
    let groups = inventory.groups.iter().filter_map(|group| {
        let nodes: BTreeSet<_> = group.nodes.iter().collect();
        let [node] = nodes.into_iter().collect::<Vec<_>>()[..] else {
            return None;
        };
        let reason = match group.nodes.len() {
            1 => format!("its only actor is on {node}"),
            all => format!("all {all} actors are on {node}"),
        };
        Some((group.path.clone(), reason))
    });
    groups.collect()
}

pub(super) fn one_zone(inventory: &Inventory) -> Found {
    let all = inventory.zones();
    if all.len() < 2 {
        return Found::new();
    }
    let groups = inventory.groups.iter().filter_map(|group| {
        let nodes: BTreeSet<_> = group.nodes.iter().collect();
        let zone = one_of(inventory, &group.nodes, |member| &member.zone)?;
        // A group on one node is reported by another rule.
        let reason = format!("all its actors are in zone {zone}");
        (nodes.len() > 1).then(|| (group.path.clone(), reason))
    });
    groups.collect()
}

/// Returns the value of `of` if it is known and equal for all these nodes.
fn one_of<'p>(
    inventory: &'p Inventory,
    nodes: &[String],
    of: impl Fn(&'p Member) -> &'p String,
) -> Option<&'p str> {
    let mut values = nodes.iter().map(|name| inventory.member(name).map(&of));
    let first = values.next()??;
    let is_same = values.all(|value| value == Some(first));
    (is_same && !first.is_empty()).then_some(&**first)
}

pub(super) fn no_successor(inventory: &Inventory) -> Found {
    if inventory.members.is_empty() {
        return Found::new();
    }
    let alone = inventory.singletons.iter().filter_map(|singleton| {
        let role = &singleton.role;
        let may = |member: &&Member| role.is_empty() || member.roles.contains(role);
        let candidates: Vec<_> = inventory.members.iter().filter(may).collect();
        let with_role = match &**role {
            "" => String::new(),
            role => format!(" with the role {role}"),
        };
        let reason = match candidates[..] {
            [] => format!("there is no member{with_role}"),
            [only] => format!("{} is the only member{with_role}", only.name),
            _ => return None,
        };
        Some((singleton.path.clone(), reason))
    });
    alone.collect()
}

pub(super) fn one_seed(inventory: &Inventory) -> Found {
    let has_one = inventory
        .seeds
        .is_some_and(|seeds| seeds.fixed == 1 && !seeds.looks_up);
    // In a cluster of two nodes, the other node is the only possible seed.
    let reason = "it has only one seed address";
    if has_one && inventory.members.len() > 2 {
        vec![("node".into(), reason.into())]
    } else {
        Found::new()
    }
}

pub(super) fn certificate_ends(inventory: &Inventory) -> Found {
    // Each node reports its own certificate.
    let this = inventory.members.first();
    let Some(ends) = this.and_then(|this| this.certificate_ends) else {
        return Found::new();
    };
    let reason = match ends.duration_since(inventory.now) {
        Ok(left) if left > 30 * DAY => return Found::new(),
        Ok(left) => format!("its certificate expires in {}", in_words(left)),
        Err(_) => "its certificate has expired".into(),
    };
    vec![("node".into(), reason)]
}

/// Expiry dates that are further apart leave an operator time to act.
const TOGETHER: Duration = Duration::from_secs(12 * 3600);

/// Reports if the certificates of at least half of the nodes, and at least two, expire together.
pub(super) fn certificates_together(inventory: &Inventory) -> Found {
    // No operator can miss such a renewal. If it fails, `certificate_ends` reports that.
    if inventory.has_self_renewal {
        return Found::new();
    }

    let of_member = |member: &Member| member.certificate_ends;
    let mut expiries: Vec<_> = inventory.members.iter().filter_map(of_member).collect();
    expiries.sort();
    let all = inventory.members.len();
    // If fewer certificates expire together, a majority of the nodes keeps running.
    let at_once = all.div_ceil(2).max(2);
    let is_near = |group: &&[SystemTime]| {
        let span = group[group.len() - 1].duration_since(group[0]);
        span.is_ok_and(|span| span < TOGETHER)
    };
    let Some(group) = expiries.windows(at_once).find(is_near) else {
        return Found::new();
    };
    // The window has only the minimum size, so more certificates may expire in the same period.
    let first = group[0];
    let until = first + TOGETHER;
    let count = expiries
        .iter()
        .filter(|expiry| (first..until).contains(expiry));
    let when = match first.duration_since(inventory.now) {
        Ok(left) => format!("in {}", in_words(left)),
        Err(_) => "and the first has expired".into(),
    };
    let reason = format!(
        "the certificates of {} of {all} nodes expire within 12 hours of each other, {when}",
        count.count()
    );
    vec![("certificates".into(), reason)]
}

/// Above this utilization, queueing delays become noticeable.
const BUSY_PERCENT: u64 = 80;

pub(super) fn no_headroom(inventory: &Inventory) -> Found {
    let all = inventory.members.len() as u64;
    if all < 2 {
        return Found::new();
    }
    let full = inventory.loads.iter().filter_map(|load| {
        // This assumes that the remaining nodes share the lost node's load equally.
        let then = load.percent * all / (all - 1);
        let reason = format!(
            "it is up to {} % busy; without one of the {all} nodes it would be {then} %",
            load.percent
        );
        (then > BUSY_PERCENT).then(|| (load.path.clone(), reason))
    });
    full.collect()
}

pub(super) fn few_voters(inventory: &Inventory) -> Found {
    let reason = match inventory.voters.len() {
        0 => return Found::new(),
        1 => "there is only one voter".to_owned(),
        count if count % 2 == 0 => format!("there are {count} voters, an even number"),
        _ => return Found::new(),
    };
    vec![("voters".into(), reason)]
}

pub(super) fn voters_together(inventory: &Inventory) -> Found {
    let voters = &inventory.voters;
    if voters.len() < 2 {
        return Found::new();
    }
    let reason = if let Some(host) = one_of(inventory, voters, |member| &member.host) {
        format!("all voters are on the machine {host}")
    } else if let Some(zone) = one_of(inventory, voters, |member| &member.zone)
        && inventory.zones().len() > 1
    {
        format!("all voters are in zone {zone}")
    } else {
        return Found::new();
    };
    vec![("voters".into(), reason)]
}
