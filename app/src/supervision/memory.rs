//! The default memory budgets, and the division of the entities' budget among their types.

use std::fs;
use std::path::Path;

/// The default budget is this fraction of the memory that the process may use.
const DEFAULT_DIVISOR: u64 = 4;
/// The default budget if that memory is unknown.
pub(super) const FALLBACK: u64 = 1 << 30;
const INDEX_CACHE_MAX: u64 = 128 << 20;

pub(super) fn default_budget() -> u64 {
    let limit = limit(|path| fs::read_to_string(path).ok());
    limit.map_or(FALLBACK, |bytes| bytes / DEFAULT_DIVISOR)
}

/// Returns the default size of the index cache. In a simulation, it must not depend on the machine.
pub(crate) fn default_index_cache() -> u64 {
    match treewarden_base::env::is_simulated() {
        true => INDEX_CACHE_MAX,
        false => INDEX_CACHE_MAX.min(default_budget() / 2),
    }
}

/// Returns the memory that this process uses, on Linux.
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

/// Returns the least of the machine's memory and the limits of all enclosing control groups.
fn limit(read: impl Fn(&Path) -> Option<String>) -> Option<u64> {
    let machine = read(Path::new("/proc/meminfo")).and_then(|text| field(&text, "MemTotal:"));
    let mut limits = Vec::from_iter(machine);
    for line in read(Path::new("/proc/self/cgroup"))
        .unwrap_or_default()
        .lines()
    {
        let mut parts = line.splitn(3, ':').skip(1);
        let (root, file) = match parts.next() {
            Some("") => ("/sys/fs/cgroup", "memory.max"),
            Some(names) if names.split(',').any(|name| name == "memory") => {
                ("/sys/fs/cgroup/memory", "memory.limit_in_bytes")
            }
            _ => continue,
        };
        let group = parts.next().unwrap_or_default().trim_start_matches('/');
        for group in Path::new(group).ancestors() {
            let text = read(&Path::new(root).join(group).join(file));
            limits.extend(text.and_then(|text| text.trim().parse::<u64>().ok()));
        }
    }
    limits.into_iter().min()
}

/// Returns the limit of each type, given what each uses. A type may always grow to an equal share,
/// and can borrow what the others leave.
pub(super) fn divide(budget: u64, used: &[u64]) -> Vec<u64> {
    let count = used.len() as u64;
    if let Some(free) = budget.checked_sub(used.iter().sum()) {
        return used
            .iter()
            .map(|used| (used + free / count).max(budget / count))
            .collect();
    }
    let mut ascending = used.to_vec();
    ascending.sort_unstable();
    let (mut left, mut sharing) = (budget, count);
    for used in ascending {
        if used <= left / sharing {
            (left, sharing) = (left - used, sharing - 1);
        }
    }
    vec![left / sharing; used.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_is_the_least_of_the_machine_and_its_control_groups() {
        let with = |groups: &str| {
            let files = [
                ("/proc/meminfo", "MemTotal:   8 kB\nMemFree: 1 kB\n"),
                ("/proc/self/cgroup", groups),
                ("/sys/fs/cgroup/pod/memory.max", "4096\n"),
                ("/sys/fs/cgroup/pod/app/memory.max", "max\n"),
                ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "2048\n"),
            ];
            limit(|path| Some(files.iter().find(|it| Path::new(it.0) == path)?.1.into()))
        };
        assert_eq!(with("0::/\n"), Some(8192));
        assert_eq!(with("0::/pod/app\n"), Some(4096));
        assert_eq!(with("5:cpu:/pod\n4:memory:/docker/7\n"), Some(2048));
        assert_eq!(limit(|_| None), None);
    }

    #[test]
    fn type_borrows_free_memory_and_the_largest_gives_it_back() {
        assert_eq!(divide(100, &[0, 0]), [50, 50]);
        assert_eq!(divide(100, &[80, 0]), [90, 50]);
        assert_eq!(divide(100, &[90, 30]), [70, 70]);
        assert_eq!(divide(100, &[90, 60]), [50, 50]);
        assert!(divide(100, &[]).is_empty());
    }
}
