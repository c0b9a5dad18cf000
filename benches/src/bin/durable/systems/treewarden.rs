//! Treewarden's file store, used directly through journals and through a persistent actor.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use treewarden_bench_support::memory;
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentOptions, Stored};
use treewarden_persistence::storage::Files;
use treewarden_persistence::{Expected, Journal, NewEvent, Store};
use treewarden_runtime::{Failure, Reply, System};

use crate::load::{self, Check, Figure, Job, Outcome, Payloads, Task, Unit};

/// The number of appends in flight while loading events, which is not timed.
const LOADED_AT_ONCE: usize = 1000;

pub(crate) fn measure(job: &Job) -> Outcome<Vec<Figure>> {
    load::runtime()?.block_on(async {
        match job.task {
            Task::Append => append(job).await,
            Task::Actor => ask(job).await,
            Task::Load => load_all(job).await,
            Task::Read => read(job).await,
        }
    })
}

async fn append(job: &Job) -> Outcome<Vec<Figure>> {
    let store = Store::open(Files::at(&job.directory)).await?;
    let journals = (0..job.count).map(|writer| store.journal(writer.to_string()));
    let journals: Arc<Vec<Journal>> = Arc::new(journals.collect());
    let payloads = Arc::new(Payloads::of(job.bytes));
    let append = move |writer: usize, sequence| {
        let event = [NewEvent::new("added", 1, payloads.get(writer, sequence))];
        let appending = journals[writer].append(Expected::At(sequence - 1), &event);
        async move {
            appending.await?;
            Ok(())
        }
    };
    let rate = load::rate(job, append).await?;
    store.close().await?;
    Ok(vec![rate])
}

async fn load_all(job: &Job) -> Outcome<Vec<Figure>> {
    let store = Store::open(Files::at(&job.directory)).await?;
    let journal = store.journal("0");
    let payloads = Payloads::of(job.bytes);
    let mut on_their_way = VecDeque::with_capacity(LOADED_AT_ONCE);
    for sequence in 1..=job.count as u64 {
        if on_their_way.len() == LOADED_AT_ONCE
            && let Some(oldest) = on_their_way.pop_front()
        {
            appended(oldest).await?;
        }
        let event = [NewEvent::new("added", 1, payloads.get(0, sequence))];
        on_their_way.push_back(journal.append(Expected::Any, &event));
    }
    for appending in on_their_way {
        appended(appending).await?;
    }
    store.close().await?;
    let bytes = load::bytes_in(&job.directory)?;
    Ok(vec![(Unit::DiskBytes, bytes as f64 / job.count as f64)])
}

async fn appended(appending: treewarden_persistence::Appending) -> Outcome {
    appending.await?;
    Ok(())
}

async fn read(job: &Job) -> Outcome<Vec<Figure>> {
    let mut check = Check::new(job.bytes);
    let begun = Instant::now();
    let before = load::processor_ms("self");
    let store = Store::open(Files::at(&job.directory)).await?;
    let mut replay = store.journal("0").replay(..);
    while let Some(events) = replay.next().await? {
        for event in events.iter() {
            check.see(event.payload);
        }
    }
    let mut figures = vec![(Unit::WallTime, begun.elapsed().as_secs_f64() * 1e3)];
    if let (Some(before), Some(after)) = (before, load::processor_ms("self")) {
        figures.push((Unit::ProcessorTime, after - before));
    }
    let memory = memory::peak_resident_bytes();
    figures.push((Unit::PeakMemory, memory as f64 / 1e6));
    check.end(job.count)?;
    store.close().await?;
    Ok(figures)
}

/// Persists an event for each request, and replies with its total.
struct Counter;

struct Added(Vec<u8>);

impl Stored for Added {
    fn format(&self) -> (&'static str, u32) {
        ("added", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend_from_slice(&self.0);
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(bytes.to_vec()))
    }
}

impl EventSourced for Counter {
    type Msg = (Vec<u8>, Reply<u64>);
    type Event = Added;
    type State = u64;
    type Error = Failure;

    fn apply(count: &mut u64, _: &Added) {
        *count += 1;
    }

    async fn handle(
        &mut self,
        (payload, reply): Self::Msg,
        _: &u64,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(Added(payload));
        cx.reply_with(reply, |count| *count);
        Ok(())
    }
}

async fn ask(job: &Job) -> Outcome<Vec<Figure>> {
    let store = Store::open(Files::at(&job.directory)).await?;
    let system = System::new("bench");
    let counter = PersistentOptions::new().actor(Counter, &store.journal("counter"));
    let counter = system.spawn(counter);
    let payloads = Arc::new(Payloads::of(job.bytes));
    let ask = move |caller, sequence| {
        let counter = counter.clone();
        let payload = payloads.get(caller, sequence).to_vec();
        async move {
            counter.ask(|reply| (payload, reply)).await?;
            Ok(())
        }
    };
    let rate = load::rate(job, ask).await?;
    store.close().await?;
    Ok(vec![rate])
}
