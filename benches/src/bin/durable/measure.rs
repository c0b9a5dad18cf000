//! Runs the rounds: each system in turn, with one process per measurement.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use treewarden_bench_support::stats::median;

use crate::cli::{Plan, Workload};
use crate::load::{Figure, Job, Outcome, Task, Unit};
use crate::report::Row;
use crate::systems::{Ready, System};

const BYTES: [usize; 2] = [100, 1024];
const WRITERS: [usize; 3] = [1, 64, 1000];
const CALLERS: [usize; 2] = [64, 1000];

/// No disk that preserves its data through a power failure syncs faster than this.
const SYNC_MIN: Duration = Duration::from_micros(50);

/// The key of a result's row, which sorts in report order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) is_recovery: bool,
    pub(crate) bytes: usize,
    /// The number of writers, callers or events.
    pub(crate) count: usize,
    pub(crate) unit: Unit,
    pub(crate) is_actor: bool,
    pub(crate) system: System,
}

#[derive(Default)]
struct Found(BTreeMap<Key, Vec<f64>>);

impl Found {
    fn add(&mut self, system: System, job: &Job, figures: Vec<Figure>) {
        for (unit, value) in figures {
            let key = Key {
                is_recovery: matches!(job.task, Task::Load | Task::Read),
                bytes: job.bytes,
                count: job.count,
                unit,
                is_actor: job.task == Task::Actor,
                system,
            };
            self.0.entry(key).or_default().push(value);
        }
    }
}

pub(crate) fn run(plan: &Plan) -> Outcome<Vec<Row>> {
    let directory = store_directory(plan.directory.as_deref())?;
    let sync = sync_time(directory.path())?;
    println!("{}: a sync takes {sync:.0?}", directory.path().display());
    if sync < SYNC_MIN {
        println!(
            "This is memory or a cache, not a disk, so the results do not measure durable appends. Choose another place with --dir."
        );
    }
    let is_wanted = |system: &System| plan.systems.is_empty() || plan.systems.contains(system);
    let mut systems = Vec::new();
    for system in System::ALL.into_iter().filter(is_wanted) {
        match Ready::new(system, directory.path()) {
            Ok(ready) => systems.push(ready),
            Err(why) => println!("{} is left out: {why}", system.name()),
        }
    }
    let mut found = Found::default();
    let is_asked_for = |workload| plan.only.is_none_or(|only| only == workload);
    let time = Duration::from_millis(if plan.quick { 500 } else { 1500 });
    let rounds = match plan.only {
        Some(Workload::Recovery) => 0,
        _ => plan.rounds,
    };
    for round in 1..=rounds {
        eprintln!("round {round} of {rounds}");
        for bytes in BYTES {
            let job = |task| {
                move |count| Job {
                    task,
                    count,
                    bytes,
                    time,
                    directory: PathBuf::new(),
                }
            };
            let mut jobs = Vec::new();
            if is_asked_for(Workload::Append) {
                jobs.extend(WRITERS.map(job(Task::Append)));
            }
            if is_asked_for(Workload::Actor) {
                jobs.extend(CALLERS.map(job(Task::Actor)));
            }
            measure(&systems, &jobs, &mut found)?;
        }
    }
    if is_asked_for(Workload::Recovery) {
        eprintln!("recovery");
        let job = |task| Job {
            task,
            count: plan.events,
            bytes: BYTES[0],
            time,
            directory: PathBuf::new(),
        };
        measure(&systems, &[job(Task::Load)], &mut found)?;
        for _ in 0..plan.rounds {
            measure(&systems, &[job(Task::Read)], &mut found)?;
        }
    }
    Ok(rows(found))
}

fn measure(systems: &[Ready], jobs: &[Job], found: &mut Found) -> Outcome {
    for job in jobs {
        for ready in systems {
            if job.task != Task::Actor || ready.system == System::Treewarden {
                found.add(ready.system, job, ready.measure(job.clone())?);
            }
        }
    }
    Ok(())
}

fn rows(Found(found): Found) -> Vec<Row> {
    let medians: BTreeMap<Key, f64> = found
        .into_iter()
        .map(|(key, values)| (key, median(values).expect("each key has a value")))
        .collect();
    let row = |(&key, &median): (&Key, &f64)| {
        // An actor is compared with the same number of writers.
        let system = if key.is_actor {
            System::Treewarden
        } else {
            System::File
        };
        let beside = Key {
            is_actor: false,
            system,
            ..key
        };
        Row::new(
            key,
            median,
            medians.get(&beside).map(|limit| median / limit),
        )
    };
    medians.iter().map(row).collect()
}

/// Returns the median time of a sync after a small write to preallocated blocks.
fn sync_time(directory: &Path) -> io::Result<Duration> {
    let file = File::create_new(directory.join("sync"))?;
    file.write_all_at(&[0; 4096], 0)?;
    file.sync_all()?;
    let mut times = [Duration::ZERO; 21];
    for (number, time) in (1..).zip(&mut times) {
        let begun = Instant::now();
        file.write_all_at(&[number; 100], 0)?;
        file.sync_data()?;
        *time = begun.elapsed();
    }
    times.sort();
    Ok(times[times.len() / 2])
}

/// Creates the directory of the stores. By default it is beside this program, and so on a disk.
fn store_directory(parent: Option<&Path>) -> Outcome<tempfile::TempDir> {
    let program = std::env::current_exe()?;
    let parent = parent.or(program.parent()).unwrap_or(Path::new("."));
    Ok(tempfile::TempDir::with_prefix_in(
        "durable-",
        parent.canonicalize()?,
    )?)
}
