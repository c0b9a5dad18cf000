//! The neighbour: an actor that replies immediately. An external thread asks it every millisecond.

use std::thread;
use std::time::{Duration, Instant};

use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply};

pub(crate) struct Neighbour;

impl Actor for Neighbour {
    type Msg = Reply<()>;
    type Error = Failure;

    async fn handle(&mut self, reply: Reply<()>, _: &mut Context<Self>) -> Result<(), Failure> {
        reply.send(());
        Ok(())
    }
}

const PERIOD: Duration = Duration::from_millis(1);

/// Measures the p99 ask latency in microseconds. Blocks the calling thread.
///
/// Asks that fall due while another is pending are treated as completing with it, and are timed
/// from when they were due. A stall therefore counts for every ask that it delays.
pub(crate) async fn p99_us(neighbour: &ActorRef<Reply<()>>, over: Duration) -> f64 {
    let begin = Instant::now();
    let mut due = begin;
    let end = begin + over;
    let mut latencies_us = Vec::new();
    while due < end {
        thread::sleep(due.saturating_duration_since(Instant::now()));
        // Start timing after the sleep, so that oversleeping does not count as latency.
        let asked = Instant::now();
        let answer = neighbour.ask(|reply| reply).await;
        answer.expect("the neighbour answers");
        let answered = Instant::now();
        latencies_us.push((answered - asked).as_secs_f64() * 1e6);
        due = asked + PERIOD;
        while due < answered && due < end {
            latencies_us.push((answered - due).as_secs_f64() * 1e6);
            due += PERIOD;
        }
    }
    latencies_us.sort_unstable_by(f64::total_cmp);
    latencies_us[(latencies_us.len() * 99).div_ceil(100) - 1]
}
