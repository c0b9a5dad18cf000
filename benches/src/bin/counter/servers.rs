//! The server processes, and what Linux reports about them.

use std::fs;
use std::io;
use std::path::Path;
use std::process::{Child, Command};
use std::time::Duration;

use crate::measure::Load;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Setup {
    Single,
    Cluster,
    Postgres,
    PostgresCluster,
}

impl Setup {
    pub(crate) const ALL: [Self; 4] = [
        Self::Single,
        Self::Cluster,
        Self::Postgres,
        Self::PostgresCluster,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Single => "single",
            Self::Cluster => "cluster",
            Self::Postgres => "postgres",
            Self::PostgresCluster => "postgres-cluster",
        }
    }

    pub(crate) fn is_on_postgres(self) -> bool {
        matches!(self, Self::Postgres | Self::PostgresCluster)
    }

    pub(crate) fn processes(self) -> u16 {
        match self {
            Self::Single | Self::Postgres => 1,
            Self::Cluster | Self::PostgresCluster => 3,
        }
    }
}

/// Dropping it kills the processes.
pub(crate) struct Servers(pub(crate) Vec<Child>);

impl Servers {
    pub(crate) fn start(program: &Path, setup: Setup, load: &Load, dir: &Path) -> io::Result<Self> {
        let nodes = match setup.processes() {
            1 => 0,
            nodes => nodes,
        };
        let mut servers = Self(Vec::new());
        for node in 0..setup.processes() {
            let mut command = Command::new(program);
            let numbers = [load.port.into(), node.into(), nodes.into(), load.types];
            command.arg(dir).args(numbers.map(|n: u64| n.to_string()));
            if let Some(url) = load.postgres.as_ref().filter(|_| setup.is_on_postgres()) {
                // The name of the temporary directory is new in each measurement.
                let name = dir.file_name().unwrap_or_default().to_string_lossy();
                command.arg(url).arg(name.to_lowercase());
            }
            let child = command.spawn().map_err(|error| {
                io::Error::other(format!("failed to start {}: {error}", program.display()))
            })?;
            servers.0.push(child);
        }
        Ok(servers)
    }

    /// Returns the CPU time that all processes have used.
    pub(crate) fn cpu_time(&self) -> io::Result<Duration> {
        let mut ticks = 0;
        for child in &self.0 {
            let stat = fs::read_to_string(format!("/proc/{}/stat", child.id()))?;
            let fields = stat.rsplit(')').next().unwrap_or_default().split(' ');
            for field in fields.skip(12).take(2) {
                ticks += field.parse::<u64>().map_err(io::Error::other)?;
            }
        }
        Ok(Duration::from_millis(10 * ticks))
    }

    pub(crate) fn most_threads(&self) -> io::Result<u64> {
        self.most(|pid| status(pid, "Threads:"))
    }

    pub(crate) fn most_resident_kib(&self) -> io::Result<u64> {
        self.most(|pid| status(pid, "VmRSS:"))
    }

    /// Counts all descriptors, including the clients' connections.
    pub(crate) fn most_open_files(&self) -> io::Result<u64> {
        self.most(|pid| Ok(fs::read_dir(format!("/proc/{pid}/fd"))?.count() as u64))
    }

    fn most(&self, read: impl Fn(u32) -> io::Result<u64>) -> io::Result<u64> {
        let mut values = self.0.iter().map(|child| read(child.id()));
        values.try_fold(0, |most, value| Ok(most.max(value?)))
    }
}

fn status(pid: u32, key: &str) -> io::Result<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status"))?;
    let line = status.lines().find_map(|line| line.strip_prefix(key));
    let value = line.and_then(|line| line.split_whitespace().next()?.parse().ok());
    value.ok_or_else(|| io::Error::other(format!("process {pid} has exited")))
}

impl Drop for Servers {
    fn drop(&mut self) {
        for child in &mut self.0 {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
