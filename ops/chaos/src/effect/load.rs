//! Faults that exhaust a resource: CPU time, memory or worker threads.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::runtime::Handle;
use treewarden_operate::internal::{MemoryLimit, memory_limits};

use super::{Effect, Plan};

/// The longest time that a thread or task keeps running after the fault has ended.
const SLICE: Duration = Duration::from_millis(50);

/// The largest fraction of the memory that may be in use, including the fault's allocation.
const MEMORY_SHARE_MAX: f64 = 0.8;

const MEBIBYTE: u64 = 1 << 20;

/// Stops the fault's threads or tasks when it is dropped.
struct Busy(Arc<AtomicBool>);

impl Effect for Busy {}

impl Drop for Busy {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

pub(super) fn cpu(threads: u64) -> Plan {
    let text = format!("keeps {threads} threads busy");
    Plan::new("node", text, move |counter| {
        let busy = Busy(Arc::default());
        for _ in 0..threads {
            let is_over = busy.0.clone();
            let burn = move || {
                while !is_over.load(Ordering::Relaxed) {
                    (0..10_000).for_each(|_| std::hint::spin_loop());
                }
            };
            // On an error, dropping `busy` stops the threads that have already started.
            let begun = std::thread::Builder::new()
                .name("chaos-cpu".into())
                .spawn(burn);
            begun.map_err(|error| format!("failed to start a thread: {error}"))?;
            counter.note();
        }
        Ok(Box::new(busy))
    })
}

pub(super) fn workers(threads: u64, runtime: Handle) -> Plan {
    let all = runtime.metrics().num_workers() as u64;
    let threads = threads.min(all);
    let text = format!("blocks {threads} of {all} worker threads of the runtime");
    Plan::new("node", text, move |counter| {
        let busy = Busy(Arc::default());
        for _ in 0..threads {
            let is_over = busy.0.clone();
            let counter = counter.clone();
            runtime.spawn(async move {
                counter.note();
                // This deliberately has no await, so that it blocks the worker thread.
                while !is_over.load(Ordering::Relaxed) {
                    std::thread::sleep(SLICE);
                }
            });
        }
        Ok(Box::new(busy))
    })
}

pub(super) fn memory(mebibytes: u64) -> Result<Plan, String> {
    let room = room(&memory_limits()).ok_or("the memory fault is only supported on Linux")?;
    if mebibytes > room / MEBIBYTE {
        return Err(format!(
            "no more than {} MiB can be allocated now, so that a fifth of the memory stays free",
            room / MEBIBYTE
        ));
    }
    let text = format!("allocates {mebibytes} MiB of memory");
    Ok(Plan::new("node", text, move |counter| {
        let busy = Busy(Arc::default());
        let is_over = busy.0.clone();
        let hold = move || {
            let ballast = ballast(mebibytes, &is_over);
            counter.note();
            while !is_over.load(Ordering::Relaxed) {
                std::thread::sleep(SLICE);
            }
            drop(ballast);
        };
        let begun = std::thread::Builder::new()
            .name("chaos-memory".into())
            .spawn(hold);
        begun.map_err(|error| format!("failed to start a thread: {error}"))?;
        Ok(Box::new(busy))
    }))
}

/// Allocates memory and writes to it, because the kernel commits pages only when they are touched.
/// That is slow, so it is done in chunks and stops early if the fault ends.
fn ballast(mebibytes: u64, is_over: &AtomicBool) -> Vec<Vec<u8>> {
    let mut pieces = Vec::new();
    for _ in 0..mebibytes {
        let mut piece = Vec::new();
        // If an allocation fails, the memory is already exhausted.
        if is_over.load(Ordering::Relaxed) || piece.try_reserve_exact(MEBIBYTE as usize).is_err() {
            break;
        }
        piece.resize(MEBIBYTE as usize, 1);
        pieces.push(piece);
    }
    pieces
}

/// Returns how many bytes the fault may allocate, given the limits of the machine and the
/// container.
fn room(limits: &[MemoryLimit]) -> Option<u64> {
    let room = |limit: &MemoryLimit| {
        ((limit.bytes as f64 * MEMORY_SHARE_MAX) as u64).saturating_sub(limit.used)
    };
    limits.iter().map(room).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fifth_of_each_memory_limit_stays_free() {
        let limit = |bytes, used| MemoryLimit { bytes, used };
        assert_eq!(room(&[limit(1000, 500), limit(500, 0)]), Some(300));
        assert_eq!(room(&[limit(1000, 900)]), Some(0));
        assert_eq!(room(&[]), None);
    }
}
