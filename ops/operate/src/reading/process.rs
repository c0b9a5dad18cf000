//! Process metrics from Linux's `/proc`. They are omitted on other systems.

use std::{fs, time::Duration};

/// Clock ticks per second in `/proc`. The value is 100 on every Linux platform that Rust supports.
const TICKS_PER_SECOND: f64 = 100.0;

/// The operating system's metrics for this process.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct ProcessReading {
    /// The CPU time of all threads.
    pub cpu: Duration,
    /// Resident memory, in bytes.
    pub resident_bytes: u64,
    /// Open file descriptors, including sockets.
    pub open_fds: u64,
    /// The limit on open file descriptors.
    pub max_fds: u64,
    /// When the process started, as a Unix time in seconds.
    pub start_time: f64,
}

impl ProcessReading {
    /// Reads the metrics. Returns `None` if the files are missing or have an unexpected format.
    pub(super) fn take() -> Option<Self> {
        let read = |file| fs::read_to_string(file).ok();
        let mut process = Self::parse(
            &read("/proc/self/stat")?,
            &read("/proc/self/status")?,
            &read("/proc/self/limits")?,
            &read("/proc/stat")?,
        )?;
        process.open_fds = fs::read_dir("/proc/self/fd").ok()?.count() as u64;
        Some(process)
    }

    fn parse(stat: &str, status: &str, limits: &str, machine: &str) -> Option<Self> {
        // The program name is in parentheses, and may itself contain spaces and parentheses.
        let fields: Vec<_> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        let ticks = |index: usize| fields.get(index)?.parse::<f64>().ok();
        let after = |text: &str, name: &str| {
            let line = text.lines().find(|line| line.starts_with(name))?;
            let value = line[name.len()..].split_whitespace().next()?;
            Some(value.to_owned())
        };
        let max_fds = after(limits, "Max open files")?;
        Some(Self {
            cpu: Duration::from_secs_f64((ticks(11)? + ticks(12)?) / TICKS_PER_SECOND),
            resident_bytes: 1024 * after(status, "VmRSS:")?.parse::<u64>().ok()?,
            open_fds: 0,
            max_fds: max_fds.parse().unwrap_or(u64::MAX),
            start_time: after(machine, "btime")?.parse::<f64>().ok()?
                + ticks(19)? / TICKS_PER_SECOND,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proc_files_are_parsed_for_any_program_name() {
        let stat = "7 (a ) b) S 1 7 7 0 -1 4194560 1 0 0 0 250 50 0 0 20 0 3 0 500 1 2";
        let limits = "Limit  Soft  Hard  Units\nMax open files            1024   4096   files\n";
        let process = ProcessReading::parse(
            stat,
            "Name:\tx\nVmRSS:\t   12 kB\n",
            limits,
            "cpu 1\nbtime 1000\n",
        );
        let expected = ProcessReading {
            cpu: Duration::from_secs(3),
            resident_bytes: 12 * 1024,
            open_fds: 0,
            max_fds: 1024,
            start_time: 1005.0,
        };
        assert_eq!(process, Some(expected));
        assert_eq!(ProcessReading::parse("", "", "", ""), None);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn this_process_is_read() {
        let process = ProcessReading::take().expect("it is Linux");
        assert!(
            process.resident_bytes > 1 << 20 && process.open_fds >= 3,
            "{process:?}"
        );
    }
}
