//! Closed-loop load for either system: each client sends its next request after each response.

use std::error::Error;
use std::future::Future;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

pub(crate) type Outcome<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum System {
    Treewarden,
    Etcd,
}

impl System {
    pub(crate) const ALL: [Self; 2] = [Self::Treewarden, Self::Etcd];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Treewarden => "treewarden",
            Self::Etcd => "etcd",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Put,
    Lease,
    Renew,
    Failover,
    Idle,
}

impl Kind {
    pub(crate) const ALL: [Self; 5] = [
        Self::Put,
        Self::Lease,
        Self::Renew,
        Self::Failover,
        Self::Idle,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Put => "put",
            Self::Lease => "lease",
            Self::Renew => "renew",
            Self::Failover => "failover",
            Self::Idle => "idle",
        }
    }
}

/// The results of one round.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Figures {
    pub(crate) per_second: f64,
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
}

/// A client. `ask` performs one operation, and returns the duration of its timed part.
pub(crate) trait Client: Send + 'static {
    fn ask(&mut self, kind: Kind) -> impl Future<Output = Outcome<Duration>> + Send;
}

/// The time allowed for connections, caches and files to warm up.
const WARM_UP: Duration = Duration::from_millis(300);

/// Runs all clients for `time`, after the warm-up.
pub(crate) async fn drive<C: Client>(
    clients: Vec<C>,
    kind: Kind,
    time: Duration,
) -> Outcome<Figures> {
    let begun = Instant::now() + WARM_UP;
    let end = begun + time;
    let mut all = JoinSet::new();
    for mut client in clients {
        all.spawn(async move {
            let mut times = Vec::new();
            loop {
                let asked = Instant::now();
                if asked >= end {
                    return Outcome::Ok(times);
                }
                let took = client.ask(kind).await?;
                if asked >= begun {
                    times.push(took);
                }
            }
        });
    }
    let mut times = Vec::new();
    while let Some(client) = all.join_next().await {
        times.extend(client??);
    }
    times.sort_unstable();
    if times.is_empty() {
        return Err("nothing was answered in time".into());
    }
    let at = |share: f64| times[(times.len() as f64 * share) as usize].as_secs_f64() * 1e3;
    Ok(Figures {
        per_second: times.len() as f64 / time.as_secs_f64(),
        p50_ms: at(0.5),
        p99_ms: at(0.99),
    })
}

/// Returns a future's output and its elapsed time.
pub(crate) async fn timed<T>(future: impl Future<Output = T>) -> (T, Duration) {
    let begun = Instant::now();
    let result = future.await;
    (result, begun.elapsed())
}
