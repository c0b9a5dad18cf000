//! One measurement: the capacity, the normal latency, the overload, and the recovery.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use treewarden::entities::ShardId;
use treewarden::prelude::Failure;
use treewarden_base::random;

use super::client::{Client, Status};
use super::service::Service;

pub(super) const HEADER: &str = "\
| nodes | work | keys | load | capacity per s | goodput | refused after | errors | normal after | neighbor's failures | expired sessions | budgets |
|---|---|---|---|---|---|---|---|---|---|---|---|";

const SECOND: Duration = Duration::from_secs(1);
/// A later response does not count as goodput. The service does not know this deadline.
const USEFUL_WITHIN: Duration = Duration::from_secs(3);
const CALIBRATION: Duration = Duration::from_secs(3);
const GOODPUT_MIN: f64 = 0.8;
const RECOVERY_SECONDS_MAX: u32 = 5;
const RECOVERY_SECONDS_OBSERVED: u32 = 7;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Work {
    Wait,
    Compute,
}

impl Work {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Wait => "wait",
            Self::Compute => "compute",
        }
    }
}

#[derive(Clone, Copy)]
pub(super) struct Load {
    pub(super) work: Work,
    pub(super) millis: u64,
    pub(super) has_keys: bool,
    pub(super) factor: f64,
    pub(super) duration: Duration,
}

impl Load {
    fn path(self) -> String {
        let key = match self.work {
            Work::Wait => 0,
            Work::Compute => random::fresh_seed() % 10_000,
        };
        format!("/{}/{key}/{}", self.work.name(), self.millis)
    }
}

struct Sample {
    /// The time since the start of its phase.
    sent: Duration,
    latency: Duration,
    status: Status,
}

pub(super) struct Row {
    load: Load,
    capacity: f64,
    goodput: f64,
    refused_after: Duration,
    errors: usize,
    recovery_seconds: u32,
    /// If all processors are busy, no key is a bystander.
    neighbor_failures: Option<usize>,
    expired_sessions: usize,
}

/// Sends requests at a fixed rate, without waiting for their responses.
async fn offer(
    client: &Arc<Client>,
    path: impl Fn() -> String,
    has_keys: bool,
    rate: f64,
    (start, duration): (Instant, Duration),
) -> Vec<Sample> {
    let mut requests = JoinSet::new();
    let times = (0..).map(|number: u32| (SECOND * number).div_f64(rate));
    for sent in times.take_while(|sent| *sent < duration) {
        sleep_until(start + sent).await;
        let client = client.clone();
        let path = path();
        requests.spawn(async move {
            let status = client.post(&path, has_keys).await;
            Sample {
                sent,
                latency: (start + sent).elapsed(),
                status,
            }
        });
    }
    requests.join_all().await
}

/// Returns the throughput of callers that wait for their responses.
async fn capacity(client: &Client, load: Load) -> f64 {
    let end = Instant::now() + CALIBRATION;
    let caller = async |_| {
        let mut served = 0;
        while Instant::now() < end {
            let status = client.post(&load.path(), load.has_keys).await;
            served += u32::from(status == Status::Ok && Instant::now() <= end);
        }
        served
    };
    let callers = match load.work {
        Work::Wait => 8,
        Work::Compute => 24 * std::thread::available_parallelism().map_or(1, usize::from),
    };
    let served: u32 = join_all((0..callers).map(caller)).await.iter().sum();
    f64::from(served) / CALIBRATION.as_secs_f64()
}

fn median<'a>(samples: impl Iterator<Item = &'a Sample>) -> Duration {
    let mut latencies: Vec<_> = samples.map(|sample| sample.latency).collect();
    latencies.sort();
    latencies
        .get(latencies.len() / 2)
        .copied()
        .unwrap_or_default()
}

pub(super) async fn run(service: &Service, load: Load) -> Result<Row, Failure> {
    let client = &service.client;
    let sessions = service.sessions()?;
    let capacity = capacity(client, load).await;
    if capacity == 0.0 {
        return Err(Failure::msg("no request has succeeded before the overload"));
    }
    let phase = |factor: f64, time| {
        offer(
            client,
            || load.path(),
            load.has_keys,
            factor * capacity,
            time,
        )
    };
    let normal = median(phase(0.5, (Instant::now(), 2 * SECOND)).await.iter());
    // The neighbor shares its node, its store and its host with the overloaded key.
    let shard = |key: &u64| ShardId::of(&key.to_string());
    let neighbor = (1..u64::MAX)
        .find(|key| shard(key) == shard(&0))
        .expect("there are more keys than shards");
    let start = Instant::now();
    let (during, after, beside) = tokio::join!(
        phase(load.factor, (start, load.duration)),
        phase(
            0.5,
            (start + load.duration, RECOVERY_SECONDS_OBSERVED * SECOND)
        ),
        offer(
            client,
            || format!("/wait/{neighbor}/0"),
            load.has_keys,
            10.0,
            (start, load.duration)
        ),
    );
    let is_useful =
        |sample: &&Sample| sample.status == Status::Ok && sample.latency <= USEFUL_WITHIN;
    let good = during
        .iter()
        .filter(is_useful)
        .filter(|sample| sample.sent + sample.latency <= load.duration);
    let is_abnormal = |second: &u32| {
        let samples = || {
            after
                .iter()
                .filter(|sample| sample.sent.as_secs() == u64::from(*second))
        };
        !samples().all(|sample| is_useful(&sample)) || median(samples()) > 2 * normal
    };
    let with = |status| during.iter().filter(move |sample| sample.status == status);
    Ok(Row {
        load,
        capacity,
        goodput: good.count() as f64 / load.duration.as_secs_f64() / capacity,
        refused_after: median(with(Status::Refused)),
        errors: with(Status::Failed).count(),
        recovery_seconds: (0..RECOVERY_SECONDS_OBSERVED)
            .rfind(is_abnormal)
            .map_or(0, |last| last + 1),
        neighbor_failures: (load.work == Work::Wait)
            .then(|| beside.iter().filter(|sample| !is_useful(sample)).count()),
        expired_sessions: service.sessions()? - sessions,
    })
}

impl Row {
    pub(super) fn passes(&self) -> bool {
        self.goodput >= GOODPUT_MIN
            && self.recovery_seconds <= RECOVERY_SECONDS_MAX
            && self.errors + self.neighbor_failures.unwrap_or(0) + self.expired_sessions == 0
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "| {} | {} | {}x | {:.0} | {:.2} | {:.1} s | {} | {} s | {} | {} | {} |",
            self.load.work.name(),
            if self.load.has_keys { "yes" } else { "no" },
            self.load.factor,
            self.capacity,
            self.goodput,
            self.refused_after.as_secs_f64(),
            self.errors,
            self.recovery_seconds,
            self.neighbor_failures
                .map_or("-".into(), |count| count.to_string()),
            self.expired_sessions,
            if self.passes() { "hold" } else { "EXCEEDED" },
        )
    }
}
