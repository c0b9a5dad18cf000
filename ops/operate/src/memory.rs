//! The memory limits of this process on Linux: those of the machine and of its control groups.

use std::{fs, path::Path};

/// One limit on the memory of this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemoryLimit {
    /// The limit, in bytes.
    pub bytes: u64,
    /// The bytes that are known to count against it now, including those of other processes.
    pub used: u64,
}

/// Returns all limits that apply to this process. On other systems than Linux, there are none.
pub fn memory_limits() -> Vec<MemoryLimit> {
    limits(|path| fs::read_to_string(path).unwrap_or_default())
}

/// Collects the limits. `read` returns the text of a file, or an empty text if it is unreadable.
fn limits(read: impl Fn(&Path) -> String) -> Vec<MemoryLimit> {
    // `/proc/meminfo` counts in KiB. Without `MemAvailable`, no memory is known to be in use.
    let meminfo = read(Path::new("/proc/meminfo"));
    let machine = number(&meminfo, "MemTotal:").map(|total| MemoryLimit {
        bytes: 1024 * total,
        used: 1024 * total.saturating_sub(number(&meminfo, "MemAvailable:").unwrap_or(total)),
    });
    let mut limits: Vec<_> = machine.into_iter().collect();

    // A line has the form `ID:CONTROLLERS:PATH`. In cgroup v2, the controllers are empty.
    for line in read(Path::new("/proc/self/cgroup")).lines() {
        let mut parts = line.splitn(3, ':').skip(1);
        // Each limit is given as a file and the prefix of its line. The prefix is empty if the file
        // contains only the value.
        let (root, usage, files) = match parts.next() {
            // Above `memory.high`, the kernel throttles the process until it hardly runs.
            Some("") => (
                "/sys/fs/cgroup",
                "memory.current",
                [("memory.max", ""), ("memory.high", "")],
            ),
            // The second limit includes groups that a container cannot see, such as an ECS task.
            Some(names) if names.split(',').any(|name| name == "memory") => (
                "/sys/fs/cgroup/memory",
                "memory.usage_in_bytes",
                [
                    ("memory.limit_in_bytes", ""),
                    ("memory.stat", "hierarchical_memory_limit "),
                ],
            ),
            _ => continue,
        };

        // The limits of all parent groups apply too.
        let group = parts.next().unwrap_or_default().trim_start_matches('/');
        for group in Path::new(group).ancestors() {
            let value = |(file, name)| number(&read(&Path::new(root).join(group).join(file)), name);
            let used = value((usage, "")).unwrap_or(0);
            let group_limits = files.into_iter().filter_map(value);
            limits.extend(group_limits.map(|bytes| MemoryLimit { bytes, used }));
        }
    }

    limits
}

/// Returns the number after `name`, or `None` for a word such as `max`.
fn number(text: &str, name: &str) -> Option<u64> {
    let rest = text.lines().find_map(|line| line.strip_prefix(name))?;
    rest.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the smallest limit of a process in these groups, and its usage.
    fn smallest(groups: &str) -> (u64, u64) {
        let files = [
            ("/proc/meminfo", "MemTotal:   8 kB\nMemAvailable: 1 kB\n"),
            ("/proc/self/cgroup", groups),
            ("/sys/fs/cgroup/pod/memory.max", "4096\n"),
            ("/sys/fs/cgroup/pod/memory.current", "40\n"),
            ("/sys/fs/cgroup/pod/app/memory.max", "max\n"),
            ("/sys/fs/cgroup/slice/memory.high", "3072\n"),
            (
                "/sys/fs/cgroup/memory/memory.limit_in_bytes",
                "9223372036854771712\n",
            ),
            ("/sys/fs/cgroup/memory/memory.usage_in_bytes", "20\n"),
            (
                "/sys/fs/cgroup/memory/memory.stat",
                "rss 1\nhierarchical_memory_limit 2048\n",
            ),
            (
                "/sys/fs/cgroup/memory/docker/memory.limit_in_bytes",
                "1024\n",
            ),
        ];
        let read = |path: &Path| {
            let file = files.iter().find(|file| Path::new(file.0) == path);
            file.map_or_else(String::new, |file| file.1.into())
        };
        let all = limits(read)
            .into_iter()
            .map(|limit| (limit.bytes, limit.used));
        all.min().unwrap()
    }

    #[test]
    fn limits_include_the_machine_and_all_enclosing_groups() {
        assert_eq!(smallest("0::/\n"), (8192, 7168));
        assert_eq!(smallest("0::/pod/app\n"), (4096, 40));
        assert_eq!(smallest("5:cpu:/pod\n4:memory:/docker/7\n"), (1024, 0));
        assert_eq!(limits(|_| String::new()), []);
    }

    #[test]
    fn limits_include_throttling_and_groups_outside_the_container() {
        assert_eq!(smallest("0::/slice/app.service\n"), (3072, 0));
        assert_eq!(smallest("4:memory:/ecs/task/container\n"), (2048, 20));
    }
}
