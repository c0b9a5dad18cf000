//! [`Deployment`]: the processes of one service, and their data.

use std::fs::{self, File};
use std::io::{self, Write};
use std::ops::Range;
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use tempfile::TempDir;

use crate::http::Connection;
use crate::servers::Servers;

const TIMEOUT: Duration = Duration::from_secs(120);
/// A request has at most this many keys, so that it ends within the HTTP server's deadline.
const KEYS_MAX: u64 = 1000;

pub(super) struct Deployment<'a> {
    pub(super) servers: Servers,
    dir: TempDir,
    nodes: u16,
    port: u16,
    database: Option<&'a str>,
}

impl<'a> Deployment<'a> {
    pub(super) async fn start(
        nodes: u16,
        port: u16,
        database: Option<&'a str>,
    ) -> io::Result<Self> {
        let dir = TempDir::with_prefix_in("counter_", std::env::current_exe()?.with_file_name(""))?;
        let mut key = File::options()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(dir.path().join("gossip.key"))?;
        for _ in 0..4 {
            write!(key, "{:016x}", treewarden_base::random::fresh_seed())?;
        }
        let mut deployment = Self {
            servers: Servers(Vec::new()),
            dir,
            nodes,
            port,
            database,
        };
        deployment.restart(&[]).await?;
        Ok(deployment)
    }

    /// Kills all processes, and starts them with these further variables.
    pub(super) async fn restart(&mut self, variables: &[(&str, &str)]) -> io::Result<()> {
        self.servers = Servers(Vec::new());
        for node in 0..self.nodes {
            let process = self
                .command(node)?
                .envs(variables.iter().copied())
                .spawn()?;
            self.servers.0.push(process);
        }
        self.until_serving().await
    }

    /// Reads keys that do not exist. In a cluster, they are enough to reach every range.
    pub(super) async fn until_serving(&self) -> io::Result<()> {
        let keys = if self.nodes > 1 { 2000 } else { 1 };
        self.retry("lines", 1 << 40..(1 << 40) + keys)
            .await
            .map(drop)
    }

    fn command(&self, node: u16) -> io::Result<Command> {
        let address =
            |node: u16, offset: u16| format!("127.0.0.1:{}", self.port + 4 * node + offset);
        let log = File::create(self.path("log", node))?;
        let mut command = Command::new(std::env::current_exe()?);
        command
            .args(["storage", "--serve"])
            .env_clear()
            .env("TREEWARDEN__DATA_DIR", self.path("data", node))
            .env("TREEWARDEN__LISTEN", address(node, 0))
            .env("TREEWARDEN__OPERATE", address(node, 1))
            .stdout(log.try_clone()?)
            .stderr(log);
        if let Some(url) = self.database {
            let schema = self.dir.path().file_name().unwrap_or_default();
            command.env("TREEWARDEN__DATABASE_URL", url);
            command.env("TREEWARDEN__DATABASE_SCHEMA", schema.to_ascii_lowercase());
        }
        if self.nodes > 1 {
            let seeds: Vec<_> = (0..self.nodes)
                .filter(|other| *other != node)
                .map(|other| address(other, 3))
                .collect();
            let voters: Vec<_> = (0..self.nodes).map(|other| format!("n{other}")).collect();
            let text = format!(
                "cluster = 'storage'\nnode = 'n{node}'\nlisten = '{}'\nseeds = {seeds:?}\n\
                 key_file = 'gossip.key'\nplaintext_links_on_loopback = true\n\
                 consensus.voters = {voters:?}\n",
                address(node, 3)
            );
            fs::write(self.path("toml", node), text)?;
            command.env("TREEWARDEN__NODE_FILE", self.path("toml", node));
        }
        Ok(command)
    }

    pub(super) fn path(&self, extension: &str, node: u16) -> PathBuf {
        self.dir.path().join(format!("n{node}.{extension}"))
    }

    /// Applies an operation to each key on the first node, and returns the sum of the results.
    pub(super) async fn apply(&self, operation: &str, keys: Range<u64>) -> io::Result<u64> {
        let mut connection = Connection::open(self.port).await?;
        let mut sum = 0;
        for start in keys.clone().step_by(KEYS_MAX as usize) {
            let path = format!("/{operation}/{start}/{}", keys.end.min(start + KEYS_MAX));
            let found = connection
                .post(&path)
                .await?
                .and_then(|body| body.parse::<u64>().ok());
            sum += found.ok_or_else(|| self.failed(&path))?;
        }
        Ok(sum)
    }

    /// Like [`apply`](Self::apply), until it succeeds.
    pub(super) async fn retry(&self, operation: &str, keys: Range<u64>) -> io::Result<u64> {
        let started = Instant::now();
        while started.elapsed() < TIMEOUT {
            if let Ok(sum) = self.apply(operation, keys.clone()).await {
                return Ok(sum);
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        Err(self.failed(operation))
    }

    fn failed(&self, request: &str) -> io::Error {
        let log = fs::read_to_string(self.path("log", 0)).unwrap_or_else(|error| error.to_string());
        io::Error::other(format!(
            "the request {request} has failed; the log is:\n{log}"
        ))
    }
}
