//! One measurement of one setup.

use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use treewarden_base::random::Random;

use crate::http::Connection;
use crate::servers::{Servers, Setup};

const CONNECTIONS: u64 = 64;
const IDLE_FOR: Duration = Duration::from_secs(5);
/// How long the servers may take to serve every key.
const START_TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) const ROWS: [&str; 9] = [
    "requests per second",
    "CPU per request in all processes, µs",
    "failed requests",
    "threads of a process under load",
    "open files of a process under load",
    "CPU of an idle process, %",
    "memory of an idle process, MB",
    "draining a node, ms",
    "restart after a kill until all ranges serve, ms",
];

/// A value for each of [`ROWS`].
pub(crate) type Measurement = [Option<f64>; ROWS.len()];

pub(crate) struct Load {
    pub(crate) seconds: u64,
    pub(crate) rest: u64,
    pub(crate) keys: u64,
    pub(crate) preload: u64,
    pub(crate) types: u64,
    pub(crate) port: u16,
    pub(crate) postgres: Option<String>,
}

impl Default for Load {
    fn default() -> Self {
        Self {
            seconds: 5,
            rest: 3,
            keys: 1000,
            preload: 20_000,
            types: 1,
            port: 24_000,
            postgres: None,
        }
    }
}

pub(crate) async fn run(program: &Path, setup: Setup, load: &Load) -> io::Result<Measurement> {
    let beside = std::env::current_exe()?.with_file_name("");
    let dir = tempfile::TempDir::with_prefix_in("counter_", beside)?;
    let ports: Vec<u16> = (0..setup.processes()).map(|n| load.port + n).collect();
    let servers = Servers::start(program, setup, load, dir.path())?;
    add_to_each(&ports, 1000.min(load.keys), 1).await?;
    if ports.len() > 1 {
        timeout(START_TIMEOUT, until_settled(&ports)).await??;
    }
    add_to_each(&ports, load.keys, 1.max(load.preload / load.keys)).await?;

    let cpu = servers.cpu_time()?;
    let begun = Instant::now();
    let duration = Duration::from_secs(load.seconds);
    let (counts, usage) = tokio::join!(add_at_random(&ports, load.keys, duration), async {
        sleep(duration / 2).await;
        io::Result::Ok((servers.most_threads()?, servers.most_open_files()?))
    });
    let (served, failed) = counts?;
    let (threads, files) = usage?;
    let rate = served as f64 / begun.elapsed().as_secs_f64();
    let cpu_each = (servers.cpu_time()? - cpu).as_secs_f64() * 1e6 / served as f64;

    sleep(Duration::from_secs(load.rest)).await;
    let cpu = servers.cpu_time()?;
    sleep(IDLE_FOR).await;
    let idle = (servers.cpu_time()? - cpu).div_duration_f64(IDLE_FOR) / ports.len() as f64;
    let resident = servers.most_resident_kib()? as f64 * 1024.0 / 1e6;

    let drain = match ports[..] {
        [_] => None,
        _ => Some(drain(ports[2]).await?),
    };
    drop(servers);
    let begun = Instant::now();
    let _servers = Servers::start(program, setup, load, dir.path())?;
    add_to_each(&ports, 1000.min(load.keys), 1).await?;
    Ok([
        Some(rate),
        Some(cpu_each),
        Some(failed as f64),
        Some(threads as f64),
        Some(files as f64),
        Some(idle * 100.0),
        Some(resident),
        drain,
        Some(begun.elapsed().as_secs_f64() * 1e3),
    ])
}

/// Waits until all nodes own ranges, and the assignment has not changed for two seconds.
async fn until_settled(ports: &[u16]) -> io::Result<()> {
    let mut connection = Connection::open(ports[0]).await?;
    let mut before = None;
    let all = format!("{} ", ports.len());
    loop {
        let now = connection.post("/owners").await?.map(str::to_owned);
        if now == before && now.as_ref().is_some_and(|now| now.starts_with(&all)) {
            return Ok(());
        }
        before = now;
        sleep(Duration::from_secs(2)).await;
    }
}

async fn drain(port: u16) -> io::Result<f64> {
    let mut connection = Connection::open(port).await?;
    let begun = Instant::now();
    match connection.post("/drain").await? {
        Some("0") => Ok(begun.elapsed().as_secs_f64() * 1e3),
        left => Err(io::Error::other(format!("{left:?} ranges did not move"))),
    }
}

/// Adds to each key `times` times, and retries while the servers start.
async fn add_to_each(ports: &[u16], keys: u64, times: u64) -> io::Result<()> {
    let mut clients = JoinSet::new();
    for client in 0..CONNECTIONS {
        let port = ports[client as usize % ports.len()];
        clients.spawn(async move {
            let mut connection = loop {
                match Connection::open(port).await {
                    Ok(connection) => break connection,
                    Err(_) => sleep(Duration::from_millis(5)).await,
                }
            };
            for request in (client..keys * times).step_by(CONNECTIONS as usize) {
                let path = format!("/counters/{}", request % keys);
                while connection.post(&path).await?.is_none() {
                    sleep(Duration::from_millis(5)).await;
                }
            }
            Ok(())
        });
    }
    let limit = START_TIMEOUT + Duration::from_millis(keys * times);
    timeout(limit, clients.join_all())
        .await?
        .into_iter()
        .collect()
}

/// Returns the numbers of successful and of failed requests.
async fn add_at_random(ports: &[u16], keys: u64, duration: Duration) -> io::Result<(u64, u64)> {
    let mut clients = JoinSet::new();
    let end = Instant::now() + duration;
    for client in 0..CONNECTIONS {
        let mut connection = Connection::open(ports[client as usize % ports.len()]).await?;
        clients.spawn(async move {
            let mut random = Random::new(client);
            let mut counts = (0, 0);
            while Instant::now() < end {
                let path = format!("/counters/{}", random.up_to(keys - 1));
                match connection.post(&path).await? {
                    Some(_) => counts.0 += 1,
                    None => counts.1 += 1,
                }
            }
            io::Result::Ok(counts)
        });
    }
    let mut counts = clients.join_all().await.into_iter();
    counts.try_fold((0, 0), |sum, counts| {
        counts.map(|counts| (sum.0 + counts.0, sum.1 + counts.1))
    })
}
