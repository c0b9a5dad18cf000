//! Rules about the calls that components have registered.

use std::collections::VecDeque;

use super::{Found, in_words};
use crate::audit::inventory::{Call, Inventory};

impl Call {
    /// Returns whether `other` is made by this call's callee or one of its descendants.
    fn leads_to(&self, other: &Call) -> bool {
        let below = other.from.strip_prefix(&*self.to);
        below.is_some_and(|below| below.is_empty() || below.starts_with('/'))
    }

    fn retries(&self) -> bool {
        self.attempts > 1 && !self.has_budget
    }
}

pub(super) fn no_deadline(inventory: &Inventory) -> Found {
    let endless = inventory.calls.iter().filter(|call| call.timeout.is_none());
    endless
        .map(|call| {
            (
                call.from.clone(),
                format!("it calls {} without a timeout", call.to),
            )
        })
        .collect()
}

pub(super) fn waits_too_long(inventory: &Inventory) -> Found {
    let mut found = Vec::new();
    for outer in &inventory.calls {
        for inner in inventory.calls.iter().filter(|inner| outer.leads_to(inner)) {
            if let (Some(patience), Some(waits)) = (outer.timeout, inner.timeout)
                && waits > patience
            {
                let reason = format!(
                    "it waits {} for {}, and {} waits only {} for it",
                    in_words(waits),
                    inner.to,
                    outer.from,
                    in_words(patience)
                );
                found.push((inner.from.clone(), reason));
            }
        }
    }
    found
}

pub(super) fn retries_multiply(inventory: &Inventory) -> Found {
    let mut found: Vec<(u64, String, String)> = Vec::new();
    for first in inventory.calls.iter().filter(|call| call.retries()) {
        for chain in chains(&inventory.calls, first) {
            let layers = chain.iter().filter(|call| call.retries());
            let attempts: u64 = layers.clone().map(|call| call.attempts).product();
            let each: Vec<_> = layers
                .map(|call| format!("{} tries {} times", call.from, call.attempts))
                .collect();
            let last = chain[chain.len() - 1];
            let reason = format!(
                "one request can become {attempts} calls of {}: {}",
                last.to,
                each.join(", ")
            );
            found.push((attempts, last.from.clone(), reason));
        }
    }
    // Each caller is reported once, with its highest number of attempts.
    found.sort_by(|a, b| (&a.1, b.0).cmp(&(&b.1, a.0)));
    found.dedup_by(|a, b| a.1 == b.1);
    found
        .into_iter()
        .map(|(_, path, reason)| (path, reason))
        .collect()
}

/// Returns the shortest chain of calls from `first` to each nested call that also retries.
fn chains<'p>(calls: &'p [Call], first: &'p Call) -> Vec<Vec<&'p Call>> {
    let mut left: Vec<&Call> = calls
        .iter()
        .filter(|call| !std::ptr::eq(*call, first))
        .collect();
    let mut chains = VecDeque::from([vec![first]]);
    let mut found = Vec::new();
    while let Some(chain) = chains.pop_front() {
        let last = chain[chain.len() - 1];
        left.retain(|next| {
            let is_next = last.leads_to(next);
            if is_next {
                let longer: Vec<_> = chain.iter().copied().chain([*next]).collect();
                found.extend(next.retries().then(|| longer.clone()));
                chains.push_back(longer);
            }
            !is_next
        });
    }
    found
}
