//! The memory use of processes. All sizes are 0 on a system without Linux's `/proc`.

use std::fs;

/// Returns the resident size of this process.
pub fn resident_bytes() -> u64 {
    bytes_in("/proc/self/status", "VmRSS:")
}

/// Returns the largest resident size that this process has had.
pub fn peak_resident_bytes() -> u64 {
    bytes_in("/proc/self/status", "VmHWM:")
}

/// Returns the size that follows `key` in a file with the format of `/proc/self/status`.
pub fn bytes_in(file: &str, key: &str) -> u64 {
    let text = fs::read_to_string(file).unwrap_or_default();
    let kilobytes = text
        .lines()
        .find_map(|line| line.strip_prefix(key))
        .and_then(|rest| rest.trim().trim_end_matches(" kB").parse::<u64>().ok());
    kilobytes.unwrap_or(0) * 1024
}
