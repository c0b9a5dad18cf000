//! Measures the overhead of monitoring a system with 100,000 actors.
//!
//! Run `cargo run --release -p treewarden-operate --example cost`.

use std::{
    io::{Read, Write},
    net::{SocketAddr, TcpStream},
    time::{Duration, Instant},
};

use treewarden_operate::{Operate, metrics};
use treewarden_runtime::{Actor, Context, Failure, System};
use treewarden_supervisor::{Child, Supervisor, Tree};

/// The number of messages that are sent in one round.
const TELLS: u32 = 1_000_000;
const ROUNDS: usize = 11;
const READINGS: usize = 30;

/// The interval between readings. It exceeds the one second for which a reading is cached.
const APART: Duration = Duration::from_millis(1100);

struct Idle;

impl Actor for Idle {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

fn idle(id: &str) -> Child {
    Child::actor(id, |_| async { Ok(Idle) })
}

/// Returns the mean time to send and handle one message, in nanoseconds.
async fn tell(system: &System) -> f64 {
    let actor = system.spawn(Idle);
    let begin = Instant::now();
    for _ in 0..TELLS {
        let told = actor.tell(()).await;
        assert!(told.is_ok(), "it takes all");
    }
    while actor.queue_depth() > 0 {
        tokio::task::yield_now().await;
    }
    begin.elapsed().as_secs_f64() * 1e9 / f64::from(TELLS)
}

/// Compares tells with and without monitoring. The rounds alternate, so that other load on the
/// machine affects both equally.
async fn compare_tells() -> Result<(), Failure> {
    let without = System::new("without");
    let with = System::new("with");
    Operate::attach(&with).serve(SocketAddr::from(([127, 0, 0, 1], 0)))?;
    let mut rounds = [Vec::new(), Vec::new()];
    for _ in 0..ROUNDS {
        rounds[0].push(tell(&without).await);
        rounds[1].push(tell(&with).await);
    }
    let median = |round: &mut Vec<f64>| {
        round.sort_by(f64::total_cmp);
        (round[ROUNDS / 2], round[0], round[ROUNDS - 1])
    };
    for (name, round) in ["without", "with"].iter().zip(&mut rounds) {
        let (median, least, most) = median(round);
        println!("a tell {name} `operate`: {median:.1} ns ({least:.1} to {most:.1})");
    }
    Ok(())
}

#[tokio::main(worker_threads = 2)]
async fn main() -> Result<(), Failure> {
    // The sender is spawned so that it runs on a worker thread, as the actors do.
    tokio::spawn(compare_tells()).await??;
    let system = System::new("cost");
    let operate = Operate::attach(&system);
    let server = operate.serve(SocketAddr::from(([127, 0, 0, 1], 0)))?;
    let sessions = Supervisor::dynamic("sessions").children((0..100_000).map(|_| idle("session")));
    let app = Supervisor::one_for_one("app")
        .child(sessions)
        .child(idle("one"));
    let tree = app.start(&system).await?;

    // A reading collects all metrics of the system. This measures how long it takes, and how long
    // it takes to format it as text.
    let mut took = Vec::new();
    let mut formatting = Vec::new();
    for _ in 0..10 {
        tokio::time::sleep(APART).await;
        let reading = operate.reading().await;
        took.push(reading.took);
        let begin = Instant::now();
        let text = metrics::text(&reading);
        formatting.push(begin.elapsed());
        // The output must stay small, and not have lines for each of the 100,000 actors.
        assert!(text.lines().count() < 1300);
    }
    took.sort();
    formatting.sort();
    println!(
        "reading all figures: median {:?}, longest {:?}; writing them: {:?}",
        took[5], took[9], formatting[5]
    );

    compare_waits(&operate, &tree.supervisor("sessions")?, took[5]).await?;

    // Measures an open dashboard on an idle system.
    let page = server.page_addr().expect("there is one");
    let mut stream = TcpStream::connect(page)?;
    let token = treewarden_operate::token_file::read(page.port()).unwrap_or_default();
    let head = format!("Host: {page}\r\nAuthorization: Bearer {token}");
    write!(stream, "GET /api/stream HTTP/1.1\r\n{head}\r\n\r\n")?;
    stream.set_read_timeout(Some(Duration::from_millis(100)))?;
    let mut bytes = 0;
    let mut read = |time: Duration| {
        let begin = Instant::now();
        let before = bytes;
        while begin.elapsed() < time {
            // An error is normally the read timeout, which lets the loop check the time.
            bytes += stream.read(&mut [0; 65536]).unwrap_or(0);
        }
        bytes - before
    };
    // The first period takes the initial data, so that the second measures only the updates.
    let opened = read(Duration::from_secs(15));
    let cpu = processor_time();
    let idle = read(Duration::from_secs(30));
    let part = (processor_time() - cpu).as_secs_f64() / 30.0;
    println!(
        "an open page: {opened} bytes at first, then {} a second and {:.2} % of a core",
        idle / 30,
        100.0 * part
    );
    Ok(())
}

/// Compares the longest wait during a reading with the longest wait during an equally long period
/// without a reading. The baseline is needed because the machine also causes pauses.
async fn compare_waits(
    operate: &Operate,
    sessions: &Tree,
    reading_takes: Duration,
) -> Result<(), Failure> {
    let mut longest = [Vec::new(), Vec::new()];
    for round in 0..2 * READINGS {
        tokio::time::sleep(APART / 2).await;
        let operate = operate.clone();
        let meanwhile = tokio::spawn(async move {
            match round % 2 {
                0 => tokio::time::sleep(reading_takes).await,
                _ => drop(operate.reading().await),
            }
        });
        longest[round % 2].push(tokio::spawn(longest_start(sessions.clone(), meanwhile)).await??);
    }
    for (when, mut waits) in ["nothing is read", "it is read"].into_iter().zip(longest) {
        waits.sort();
        let long = waits.iter().filter(|wait| wait.as_millis() >= 1).count();
        println!(
            "the slowest start of a child of a supervisor while {when}: median {:.0?}, longest {:.1?}, over 1 ms in {long} of {READINGS}",
            waits[READINGS / 2],
            waits[READINGS - 1]
        );
    }
    Ok(())
}

/// Starts and stops a child until the task `until` finishes, and returns the longest start time.
///
/// A start needs the supervisor's lock, as a reading does. Messages to actors need no lock.
async fn longest_start(
    sessions: Tree,
    until: tokio::task::JoinHandle<()>,
) -> Result<Duration, Failure> {
    let mut longest = Duration::ZERO;
    while !until.is_finished() {
        // Takes the start time on a thread outside the runtime, so that the result includes the
        // time that a sleeping worker waits for a CPU.
        let begin = tokio::task::spawn_blocking(|| {
            std::thread::sleep(Duration::from_micros(500));
            Instant::now()
        })
        .await?;
        let child = sessions.start_child(idle("more")).await?;
        longest = longest.max(begin.elapsed());
        sessions.terminate_child(&child).await?;
    }
    Ok(longest)
}

/// Returns the CPU time of this process, as Linux reports it.
fn processor_time() -> Duration {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let fields = stat.rsplit_once(')').map_or("", |(_, rest)| rest);
    let ticks: u64 = fields
        .split_whitespace()
        .skip(11)
        .take(2)
        .filter_map(|ticks| ticks.parse::<u64>().ok())
        .sum();
    Duration::from_millis(10 * ticks)
}
