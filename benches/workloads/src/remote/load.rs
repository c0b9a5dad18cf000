//! The workloads of the `remote` benchmark, measured on the client side. The peers in
//! `benches/remote-peers` share this module.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

pub const LARGE_BYTES: usize = 64 * 1024 * 1024;
pub const ASK_BYTES: usize = 16;

/// The number of times that asks with and without background load alternate, so that changes in
/// machine speed affect both equally.
const TURNS: u32 = 4;

pub type Fut<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// One end of a connection to the server.
pub trait Client: Send + Sync {
    /// Sends `count` messages of `bytes` bytes, and resolves when the server has handled all.
    fn tell_all(&self, bytes: usize, count: u64) -> Fut<'_, ()>;
    /// Makes one round trip with `bytes` bytes in each direction.
    fn ask(&self, bytes: usize) -> Fut<'_, ()>;
    /// Sends one large message concurrently with other traffic, and resolves when the server has
    /// handled it.
    fn send_large(&self, bytes: usize) -> Fut<'_, ()>;
    /// Returns a future in which many senders flood a slow actor on the server until it is dropped.
    /// Returns `None` if this system does not run that workload.
    fn burden(&self) -> Option<Fut<'_, ()>> {
        None
    }
    /// Returns the resident bytes of this process and of the server process.
    fn resident_bytes(&self) -> Fut<'_, (u64, u64)> {
        Box::pin(std::future::ready((0, 0)))
    }
    /// Closes the connection gracefully.
    fn close(&self) -> Fut<'_, ()>;
}

/// One measured value.
#[derive(Debug)]
pub enum Figure {
    /// Messages per second.
    Rate(f64),
    /// A round trip, in microseconds.
    Latency(f64),
    /// A round trip without the workload's background load, as a baseline.
    LatencyAlone(f64),
    /// The memory growth of the sending process under load, in bytes.
    SenderBytes(f64),
    /// The memory growth of the receiving process under load, in bytes.
    ReceiverBytes(f64),
}

/// Runs one workload on a connection. It runs in a spawned task, as application code would.
pub async fn measure(
    client: &Arc<dyn Client>,
    workload: &str,
    bytes: usize,
    time: Duration,
) -> Result<Vec<Figure>, tokio::task::JoinError> {
    let client = client.clone();
    let workload = workload.to_owned();
    let measuring = async move {
        // Warm up asks and tells before measuring.
        client.ask(ASK_BYTES).await;
        client.tell_all(bytes, 100).await;
        let latency = |all: Vec<f64>| all.into_iter().map(Figure::Latency).collect();
        match &*workload {
            "tell" => vec![Figure::Rate(rate_of(&*client, bytes, time).await)],
            "ask-1" => latency(latencies(&*client, time).await),
            "ask-64" => latency(of_many(&client, 64, time).await),
            "slow-actor" => beside_slow(&client, time).await,
            _ => beside_large(&client, time).await,
        }
    };
    tokio::spawn(measuring).await
}

/// Measures the messages handled per second.
async fn rate_of(client: &dyn Client, bytes: usize, time: Duration) -> f64 {
    // Grow the batch until one batch takes at least `time`.
    let mut count = 1000_u64.min((256 << 20) / bytes as u64).max(16);
    loop {
        let since = Instant::now();
        client.tell_all(bytes, count).await;
        let took = since.elapsed();
        if took >= time {
            return count as f64 / took.as_secs_f64();
        }
        count *= if took * 8 < time { 8 } else { 2 };
    }
}

async fn latencies(client: &dyn Client, time: Duration) -> Vec<f64> {
    let mut all = Vec::new();
    let since = Instant::now();
    while since.elapsed() < time {
        let asked = Instant::now();
        client.ask(ASK_BYTES).await;
        all.push(asked.elapsed().as_secs_f64() * 1e6);
    }
    all
}

async fn of_many(client: &Arc<dyn Client>, clients: usize, time: Duration) -> Vec<f64> {
    let mut tasks = tokio::task::JoinSet::new();
    for _ in 0..clients {
        let client = client.clone();
        tasks.spawn(async move { latencies(&*client, time).await });
    }
    tasks.join_all().await.into_iter().flatten().collect()
}

async fn beside_large(client: &Arc<dyn Client>, time: Duration) -> Vec<Figure> {
    client.send_large(LARGE_BYTES).await;
    let mut all = Vec::new();
    for _ in 0..TURNS {
        let alone = latencies(&**client, time / TURNS).await;
        all.extend(alone.into_iter().map(Figure::LatencyAlone));
        let is_over = Arc::new(AtomicBool::new(false));
        let large = tokio::spawn({
            let client = client.clone();
            let is_over = is_over.clone();
            async move {
                while !is_over.load(Ordering::Relaxed) {
                    client.send_large(LARGE_BYTES).await;
                }
            }
        });
        let beside = latencies(&**client, time / TURNS).await;
        all.extend(beside.into_iter().map(Figure::Latency));
        is_over.store(true, Ordering::Relaxed);
        let _ = large.await;
    }
    all
}

async fn beside_slow(client: &Arc<dyn Client>, time: Duration) -> Vec<Figure> {
    let mut all = Vec::new();
    if client.burden().is_none() {
        return all;
    }
    latencies(&**client, time / TURNS).await;
    let before = client.resident_bytes().await;
    for _ in 0..TURNS {
        let alone = latencies(&**client, time / TURNS).await;
        all.extend(alone.into_iter().map(Figure::LatencyAlone));
        let burden = tokio::spawn({
            let client = client.clone();
            async move {
                if let Some(burden) = client.burden() {
                    burden.await;
                }
            }
        });
        let beside = latencies(&**client, time / TURNS).await;
        all.extend(beside.into_iter().map(Figure::Latency));
        let now = client.resident_bytes().await;
        let grown = |now: u64, before: u64| now.saturating_sub(before) as f64;
        all.push(Figure::SenderBytes(grown(now.0, before.0)));
        all.push(Figure::ReceiverBytes(grown(now.1, before.1)));
        burden.abort();
        let _ = burden.await;
    }
    all
}
