//! What each process of this benchmark does, whatever it writes to. The programs of `benches/store-peers` share it.

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

pub type Outcome<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// So many writers append to a journal of their own, and wait for each answer.
    Append,
    /// So many callers ask one persistent actor, which writes an event for each of them.
    Actor,
    /// Writes so many events to one journal, and closes.
    Load,
    /// Opens what was loaded, and reads all of it.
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

/// One measurement, by a process of its own.
#[derive(Clone, Debug)]
pub struct Job {
    pub task: Task,
    /// Writers, callers or events.
    pub count: usize,
    /// The size of an event.
    pub bytes: usize,
    pub time: Duration,
    pub directory: PathBuf,
}

impl Job {
    /// As arguments of a program.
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

/// What a figure is about, in the order of the report.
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

/// A line for each figure.
pub fn print(figures: &[Figure]) {
    for (unit, value) in figures {
        println!("{} {value}", unit.name());
    }
}

/// What such a line says.
#[allow(dead_code, reason = "only the benchmark itself reads them")]
pub fn parse(line: &str) -> Option<Figure> {
    let (name, value) = line.split_once(' ')?;
    let unit = Unit::ALL.into_iter().find(|unit| unit.name() == name)?;
    Some((unit, value.parse().ok()?))
}

/// Bytes that don't compress and differ from event to event, so that no store gains by that, and each event can be recognized.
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

/// Makes sure that the events of journal 0 come back as they were written, all and in order.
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
        match self.seen == expected as u64 && !self.is_wrong {
            true => Ok(()),
            false => Err(format!("{} events came back, or other ones", self.seen).into()),
        }
    }
}

pub fn runtime() -> std::io::Result<tokio::runtime::Runtime> {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    runtime.enable_time().build()
}

/// How long writers write before anything is counted: stores make their files ahead of need, and a new one has none yet.
const WARM_UP: Duration = Duration::from_millis(750);

/// Answered appends per second. `append` gets the number of the writer and the sequence of the event.
pub async fn rate<F, Fut>(job: &Job, append: F) -> Outcome<Figure>
where
    F: Fn(usize, u64) -> Fut + Clone + Send + 'static,
    Fut: Future<Output = Outcome> + Send,
{
    let answered = Arc::new(AtomicU64::new(0));
    let is_over = Arc::new(AtomicBool::new(false));
    let writers: Vec<_> = (0..job.count)
        .map(|writer| {
            let (append, answered, is_over) = (append.clone(), answered.clone(), is_over.clone());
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
    let (begun, before) = (Instant::now(), answered.load(Ordering::Relaxed));
    tokio::time::sleep(job.time).await;
    let count = answered.load(Ordering::Relaxed) - before;
    let rate = count as f64 / begun.elapsed().as_secs_f64();
    is_over.store(true, Ordering::Relaxed);
    for writer in writers {
        writer.await??;
    }
    Ok((Unit::Appends, rate))
}

/// Time that all threads of a process have spent on a processor. `None` where the kernel keeps no such account.
pub fn processor_ms(process: &str) -> Option<f64> {
    let threads = fs::read_dir(format!("/proc/{process}/task")).ok()?;
    let run_ns = threads.flatten().filter_map(|thread| {
        let account = fs::read_to_string(thread.path().join("schedstat")).ok()?;
        account.split(' ').next()?.parse::<f64>().ok()
    });
    Some(run_ns.sum::<f64>() / 1e6)
}

/// Bytes in the files of a directory. What is reserved and still full of zeros doesn't count.
pub fn bytes_in(directory: &Path) -> Outcome<u64> {
    let mut bytes = 0;
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        bytes += match path.is_dir() {
            true => bytes_in(&path)?,
            false => {
                let content = fs::read(&path)?;
                content
                    .iter()
                    .rposition(|&byte| byte != 0)
                    .map_or(0, |last| last as u64 + 1)
            }
        };
    }
    Ok(bytes)
}
