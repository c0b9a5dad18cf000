//! The jobs of the `durable` benchmark, independent of the store. The programs in
//! `benches/store-peers` share this module.

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

pub type Outcome<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// Each of `count` writers appends to its own journal, and waits for each acknowledgement.
    Append,
    /// `count` callers ask one persistent actor, which writes an event for each request.
    Actor,
    /// Writes `count` events to one journal, and closes the store.
    Load,
    /// Opens the store that `Load` wrote, and reads all its events.
    Read,
}

impl Task {
    const ALL: [Self; 4] = [Self::Append, Self::Actor, Self::Load, Self::Read];

    pub fn name(self) -> &'static str {
        match self {
            Self::Append => "append",
            Self::Actor => "actor",
            Self::Load => "load",
            Self::Read => "read",
        }
    }
}

/// One measurement, which runs in its own process.
#[derive(Clone, Debug)]
pub struct Job {
    pub task: Task,
    /// The number of writers, callers or events, depending on the task.
    pub count: usize,
    /// The size of an event.
    pub bytes: usize,
    pub time: Duration,
    pub directory: PathBuf,
}

impl Job {
    /// Returns the job as command-line arguments.
    #[allow(dead_code, reason = "only the benchmark itself starts programs")]
    pub fn to_args(&self) -> [String; 5] {
        [
            self.task.name().to_owned(),
            self.count.to_string(),
            self.bytes.to_string(),
            self.time.as_millis().to_string(),
            self.directory.display().to_string(),
        ]
    }

    pub fn from_args(args: &[String]) -> Outcome<Self> {
        let [task, count, bytes, millis, directory] = args else {
            return Err("a job is: TASK COUNT BYTES MILLIS DIRECTORY".into());
        };
        let known = Task::ALL.into_iter().find(|known| known.name() == task);
        Ok(Self {
            task: known.ok_or_else(|| format!("there is no task {task:?}"))?,
            count: count.parse()?,
            bytes: bytes.parse()?,
            time: Duration::from_millis(millis.parse()?),
            directory: directory.into(),
        })
    }
}

/// The quantity that a result measures, in report order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unit {
    Appends,
    WallTime,
    ProcessorTime,
    PeakMemory,
    DiskBytes,
}

impl Unit {
    const ALL: [Self; 5] = [
        Self::Appends,
        Self::WallTime,
        Self::ProcessorTime,
        Self::PeakMemory,
        Self::DiskBytes,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::Appends => "appends/s",
            Self::WallTime => "ms",
            Self::ProcessorTime => "cpu-ms",
            Self::PeakMemory => "MB",
            Self::DiskBytes => "bytes/event",
        }
    }
}

pub type Figure = (Unit, f64);

/// Prints one line per result.
pub fn print(figures: &[Figure]) {
    for (unit, value) in figures {
        println!("{} {value}", unit.name());
    }
}

/// Parses a line that `print` wrote.
#[allow(dead_code, reason = "only the benchmark itself reads them")]
pub fn parse(line: &str) -> Option<Figure> {
    let (name, value) = line.split_once(' ')?;
    let unit = Unit::ALL.into_iter().find(|unit| unit.name() == name)?;
    Some((unit, value.parse().ok()?))
}

/// Generates incompressible payloads that differ for each event. No store can gain from
/// compression, and each event can be verified.
pub struct Payloads {
    pool: Vec<u8>,
    bytes: usize,
}

impl Payloads {
    const STARTS: u64 = 1 << 20;

    pub fn of(bytes: usize) -> Self {
        let mut state = 0x9E37_79B9_7F4A_7C15_u64;
        let mut pool = Vec::with_capacity(Self::STARTS as usize + bytes + 8);
        while pool.len() < Self::STARTS as usize + bytes {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            pool.extend_from_slice(&state.to_le_bytes());
        }
        Self { pool, bytes }
    }

    pub fn get(&self, journal: usize, sequence: u64) -> &[u8] {
        let start = (sequence * 100_003 + journal as u64 * 7_919) % Self::STARTS;
        &self.pool[start as usize..][..self.bytes]
    }
}

/// Verifies that all events of journal 0 are read back unchanged and in order.
pub struct Check {
    payloads: Payloads,
    seen: u64,
    is_wrong: bool,
}

impl Check {
    pub fn new(bytes: usize) -> Self {
        Self {
            payloads: Payloads::of(bytes),
            seen: 0,
            is_wrong: false,
        }
    }

    pub fn see(&mut self, payload: &[u8]) {
        self.seen += 1;
        self.is_wrong |= payload != self.payloads.get(0, self.seen);
    }

    pub fn end(&self, expected: usize) -> Outcome {
        if self.seen == expected as u64 && !self.is_wrong {
            Ok(())
        } else {
            Err(format!("{} events came back, or other ones", self.seen).into())
        }
    }
}

pub fn runtime() -> std::io::Result<tokio::runtime::Runtime> {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    runtime.enable_time().build()
}

/// How long the writers run before the measurement starts. Stores preallocate files, and a new
/// store has not done so yet.
const WARM_UP: Duration = Duration::from_millis(750);

/// Measures acknowledged appends per second. `append` receives the writer's number and the event's
/// sequence number.
pub async fn rate<F, Fut>(job: &Job, append: F) -> Outcome<Figure>
where
    F: Fn(usize, u64) -> Fut + Clone + Send + 'static,
    Fut: Future<Output = Outcome> + Send,
{
    let answered = Arc::new(AtomicU64::new(0));
    let is_over = Arc::new(AtomicBool::new(false));
    let writers: Vec<_> = (0..job.count)
        .map(|writer| {
            let append = append.clone();
            let answered = answered.clone();
            let is_over = is_over.clone();
            tokio::spawn(async move {
                for sequence in 1.. {
                    if is_over.load(Ordering::Relaxed) {
                        break;
                    }
                    append(writer, sequence).await?;
                    answered.fetch_add(1, Ordering::Relaxed);
                }
                Outcome::Ok(())
            })
        })
        .collect();
    tokio::time::sleep(WARM_UP).await;
    let begun = Instant::now();
    let before = answered.load(Ordering::Relaxed);
    tokio::time::sleep(job.time).await;
    let count = answered.load(Ordering::Relaxed) - before;
    let rate = count as f64 / begun.elapsed().as_secs_f64();
    is_over.store(true, Ordering::Relaxed);
    for writer in writers {
        writer.await??;
    }
    Ok((Unit::Appends, rate))
}

/// Returns the CPU time of all threads of a process, or `None` if the kernel does not report it.
pub fn processor_ms(process: &str) -> Option<f64> {
    let threads = fs::read_dir(format!("/proc/{process}/task")).ok()?;
    let run_ns = threads.flatten().filter_map(|thread| {
        let account = fs::read_to_string(thread.path().join("schedstat")).ok()?;
        account.split(' ').next()?.parse::<f64>().ok()
    });
    Some(run_ns.sum::<f64>() / 1e6)
}

/// Returns the bytes in a directory's files, excluding preallocated space that is still zeroed.
pub fn bytes_in(directory: &Path) -> Outcome<u64> {
    let mut bytes = 0;
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        bytes += if path.is_dir() {
            bytes_in(&path)?
        } else {
            let content = fs::read(&path)?;
            content
                .iter()
                .rposition(|&byte| byte != 0)
                .map_or(0, |last| last as u64 + 1)
        };
    }
    Ok(bytes)
}
