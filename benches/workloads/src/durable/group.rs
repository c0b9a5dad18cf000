//! Group commit for stores that lack it: one thread writes all pending events in one transaction.
//! The programs in `benches/store-peers` share this module.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Instant;

use tokio::sync::oneshot;

use super::load::{self, Check, Figure, Job, Outcome, Payloads, Task, Unit};

#[allow(dead_code, reason = "the plain file has no keys")]
pub struct Event {
    pub journal: u32,
    pub sequence: u64,
    pub payload: Vec<u8>,
}

/// A store that one thread uses.
pub trait Database: Sized + Send + 'static {
    /// Opens the job's store, which is either new or was loaded by an earlier job.
    fn open(job: &Job) -> Outcome<Self>;

    /// Writes the events, and returns when all of them are durable.
    fn commit(&mut self, group: &[Event]) -> Outcome;

    /// Passes each payload of journal 0 to `see`, in order.
    fn read(&mut self, see: impl FnMut(&[u8])) -> Outcome;

    /// Closes the store cleanly, and returns its size on disk in bytes.
    fn close(self, job: &Job) -> Outcome<u64> {
        drop(self);
        load::bytes_in(&job.directory)
    }

    /// Returns the CPU time that other processes, such as a server, have spent on this store.
    fn processor_ms_elsewhere(&self) -> f64 {
        0.0
    }
}

/// The batch size for loading events, which is not timed.
const LOADED_AT_ONCE: usize = 1000;

pub fn measure<D: Database>(job: &Job) -> Outcome<Vec<Figure>> {
    match job.task {
        Task::Append => Ok(vec![append::<D>(job)?]),
        Task::Actor => Err("this system has no actors".into()),
        Task::Load => {
            let payloads = Payloads::of(job.bytes);
            let mut database = D::open(job)?;
            let mut sequences = 1..=job.count as u64;
            loop {
                let group = sequences.by_ref().take(LOADED_AT_ONCE);
                let group: Vec<_> = group
                    .map(|sequence| event(&payloads, 0, sequence))
                    .collect();
                if group.is_empty() {
                    break;
                }
                database.commit(&group)?;
            }
            let bytes = database.close(job)?;
            Ok(vec![(Unit::DiskBytes, bytes as f64 / job.count as f64)])
        }
        Task::Read => {
            let mut check = Check::new(job.bytes);
            let begun = Instant::now();
            let own_before = load::processor_ms("self");
            let mut database = D::open(job)?;
            let elsewhere_before = database.processor_ms_elsewhere();
            database.read(|payload| check.see(payload))?;
            let mut figures = vec![(Unit::WallTime, begun.elapsed().as_secs_f64() * 1e3)];
            if let (Some(before), Some(after)) = (own_before, load::processor_ms("self")) {
                let elsewhere = database.processor_ms_elsewhere() - elsewhere_before;
                figures.push((Unit::ProcessorTime, after - before + elsewhere));
            }
            check.end(job.count)?;
            Ok(figures)
        }
    }
}

fn event(payloads: &Payloads, journal: usize, sequence: u64) -> Event {
    Event {
        journal: journal as u32,
        sequence,
        payload: payloads.get(journal, sequence).to_vec(),
    }
}

fn append<D: Database>(job: &Job) -> Outcome<Figure> {
    let queue = Arc::new(Queue::default());
    let thread = start(D::open(job)?, queue.clone());
    let payloads = Arc::new(Payloads::of(job.bytes));
    let append = {
        let queue = queue.clone();
        move |writer, sequence| {
            let answer = queue.push(event(&payloads, writer, sequence));
            async move { Ok(answer.await?) }
        }
    };
    let rate = load::runtime()?.block_on(load::rate(job, append));
    queue.end();
    let database = thread.join().map_err(|_| "the writer thread panicked")??;
    database.close(job)?;
    rate
}

/// The pending events for the writer thread.
#[derive(Default)]
struct Queue {
    waiting: Mutex<Waiting>,
    wake: Condvar,
    length: AtomicUsize,
}

#[derive(Default)]
struct Waiting {
    events: Vec<Event>,
    answers: Vec<oneshot::Sender<()>>,
    is_over: bool,
}

impl Queue {
    /// Queues an event. The returned receiver fails if the writer thread has exited.
    fn push(&self, event: Event) -> oneshot::Receiver<()> {
        let (answer, answered) = oneshot::channel();
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        if !waiting.is_over {
            waiting.events.push(event);
            waiting.answers.push(answer);
            self.length.store(waiting.events.len(), Ordering::Relaxed);
            drop(waiting);
            self.wake.notify_one();
        }
        answered
    }

    /// Waits for events. Returns `None` once the queue is closed and empty.
    fn take(&self) -> Option<(Vec<Event>, Vec<oneshot::Sender<()>>)> {
        let waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        let idle = |waiting: &mut Waiting| waiting.events.is_empty() && !waiting.is_over;
        let waiting = self.wake.wait_while(waiting, idle);
        let mut waiting = waiting.unwrap_or_else(PoisonError::into_inner);
        let group = std::mem::take(&mut waiting.events);
        self.length.store(0, Ordering::Relaxed);
        (!group.is_empty()).then(|| (group, std::mem::take(&mut waiting.answers)))
    }

    fn end(&self) {
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        waiting.is_over = true;
        waiting.answers.clear();
        self.wake.notify_one();
    }
}

fn start<D: Database>(mut database: D, queue: Arc<Queue>) -> JoinHandle<Outcome<D>> {
    std::thread::spawn(move || {
        // Batch events with the same policy as Treewarden's store.
        let mut gathering = treewarden_persistence::Gathering::default();
        let waiting = || queue.length.load(Ordering::Relaxed);
        while let Some((group, answers)) = queue.take() {
            let begun = Instant::now();
            if let Err(error) = database.commit(&group) {
                queue.end();
                return Err(error);
            }
            let expected = waiting() + answers.len();
            for answer in answers {
                // A writer that has stopped needs no acknowledgement.
                let _ = answer.send(());
            }
            if let Some(limit) = gathering.wait_limit(begun.elapsed()) {
                let until = Instant::now() + limit;
                while waiting() < expected && Instant::now() < until {
                    std::thread::yield_now();
                }
                gathering.waited(Instant::now() < until);
            }
        }
        Ok(database)
    })
}
