//! What a process allocates for one call over HTTP, in all its threads.
//!
//! The calls come one at a time, so none shares its commit. Under load, a call costs less.
//! The budgets include the read buffer of 8 KiB that hyper allocates for each request.

use std::alloc::System;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use stats_alloc::{INSTRUMENTED_SYSTEM, StatsAlloc};
use treewarden_test_support::until_blocking;

use super::fleet::{Process, serve_if_replica};
use super::server;

#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

/// Returns a line with the number and the bytes of this process's allocations.
pub(super) fn so_far() -> String {
    let stats = ALLOCATOR.stats();
    let count = stats.allocations + stats.reallocations;
    format!("allocated {count} {}\n", stats.bytes_allocated)
}

/// Returns the allocations and the bytes of a call that no background work has met.
fn cost_of_a_call(process: &Process) -> (u64, u64) {
    let mut stream = TcpStream::connect(("127.0.0.1", process.http)).unwrap();
    let mut lines = BufReader::new(stream.try_clone().unwrap()).lines();
    let mut call = || {
        let request = b"GET /allocations/1 HTTP/1.1\r\nhost: shop\r\n\r\n";
        stream.write_all(request).unwrap();
        loop {
            let line = lines.next().unwrap().unwrap();
            assert!(
                !line.starts_with("HTTP/") || line.contains(" 200 "),
                "{line}"
            );
            if let Some(totals) = line.strip_prefix("allocated ") {
                let (count, bytes) = totals.split_once(' ').unwrap();
                return (count.parse().unwrap(), bytes.parse().unwrap());
            }
        }
    };
    let totals: Vec<(u64, u64)> = (0..200).map(|_| call()).collect();
    let costs = totals.windows(2);
    let costs = costs.map(|pair| (pair[1].0 - pair[0].0, pair[1].1 - pair[0].1));
    let mut costs: Vec<_> = costs.collect();
    costs.sort_unstable();
    // The very cheapest ones have left work to the next call.
    costs[costs.len() / 10]
}

/// Repeats the measurement while the work of the start, or a busy machine, adds to most calls.
fn check(process: &Process, count_max: u64, bytes_max: u64) {
    until_blocking("a call within its budget", || {
        let (count, bytes) = cost_of_a_call(process);
        println!("{count} allocations, {bytes} bytes");
        count <= count_max && bytes <= bytes_max
    });
}

#[test]
fn call_in_a_directory_stays_within_its_allocations() {
    serve_if_replica();
    check(&Process::start(&[]).ready(), 75, 23_000);
}

#[test]
fn call_on_a_replica_stays_within_its_allocations() {
    let Some((_server, url)) = server() else {
        return;
    };
    check(&Process::replica(&url).ready(), 160, 35_000);
}
