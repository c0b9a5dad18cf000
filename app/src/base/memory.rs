//! The default memory budgets, and the division of the entities' budget among their types.

use std::fs;

use treewarden_operate::internal::memory_limits;

/// The default budget is this fraction of the memory that the process may use.
const DEFAULT_DIVISOR: u64 = 4;
/// The default budget if that memory is unknown.
pub(crate) const FALLBACK: u64 = 1 << 30;
const INDEX_CACHE_MAX: u64 = 128 << 20;

pub(crate) fn default_budget() -> u64 {
    let limit = memory_limits().iter().map(|limit| limit.bytes).min();
    limit.map_or(FALLBACK, |bytes| bytes / DEFAULT_DIVISOR)
}

/// Returns the default size of the index cache. In a simulation, it must not depend on the machine.
pub(crate) fn default_index_cache() -> u64 {
    if treewarden_base::env::is_simulated() {
        INDEX_CACHE_MAX
    } else {
        INDEX_CACHE_MAX.min(default_budget() / 2)
    }
}

/// Returns the memory that this process uses, on Linux.
#[allow(clippy::disallowed_methods, reason = "measures the real process")]
pub(crate) fn resident() -> Option<u64> {
    field(&fs::read_to_string("/proc/self/status").ok()?, "VmRSS:")
}

fn field(text: &str, name: &str) -> Option<u64> {
    let value = text.lines().find_map(|line| line.strip_prefix(name))?;
    value
        .split_whitespace()
        .next()?
        .parse::<u64>()
        .ok()?
        .checked_mul(1024)
}

/// Returns the limit of each type, given what each uses. A type may always grow to an equal share,
/// and can borrow what the others leave.
pub(crate) fn divide(budget: u64, used: &[u64]) -> Vec<u64> {
    let count = used.len() as u64;
    if let Some(free) = budget.checked_sub(used.iter().sum()) {
        return used
            .iter()
            .map(|used| (used + free / count).max(budget / count))
            .collect();
    }
    let mut ascending = used.to_vec();
    ascending.sort();
    let mut left = budget;
    let mut sharing = count;
    for used in ascending {
        if used <= left / sharing {
            left -= used;
            sharing -= 1;
        }
    }
    vec![left / sharing; used.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn type_borrows_free_memory_and_the_largest_gives_it_back() {
        assert_eq!(divide(100, &[0, 0]), [50, 50]);
        assert_eq!(divide(100, &[80, 0]), [90, 50]);
        assert_eq!(divide(100, &[90, 30]), [70, 70]);
        assert_eq!(divide(100, &[90, 60]), [50, 50]);
        assert!(divide(100, &[]).is_empty());
    }
}
