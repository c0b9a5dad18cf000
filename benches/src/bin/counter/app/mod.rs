//! `counter app`: the cost of durable messages and idempotency keys, through `App::run`.
//!
//! Each round starts a process with an empty directory, and applies each load once.

mod service;

use std::fs::{self, File};
use std::io;
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use treewarden_base::random::Random;
use treewarden_bench_support::stats::median;
use treewarden_bench_support::{Args, Program, Usage};

use self::service::{CALLERS, KEYS};
use crate::http::Connection;
use crate::servers::Servers;

const PROGRAM: Program = Program {
    name: "counter app",
    help: HELP,
};

const HELP: &str = "\
counter app: the cost of durable messages and idempotency keys, through App::run in a directory

Usage: counter app [--rounds N] [--seconds N] [--port N]

  --rounds N    the median of this many rounds counts (default 5)
  --seconds N   the duration of each of the six loads of a round (default 2, at most 10)
  --port N      the first of 3 free ports on loopback (default 24000)
";

const START_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Clone, Copy)]
enum Load {
    Http {
        has_keys: bool,
    },
    /// The name of a load that the service applies to itself.
    Inside(&'static str),
}

const LOADS: [(&str, Load); 6] = [
    ("HTTP requests", Load::Http { has_keys: false }),
    ("HTTP requests with a key", Load::Http { has_keys: true }),
    ("calls", Load::Inside("calls")),
    ("calls that send a message", Load::Inside("messages")),
    ("calls, one per commit", Load::Inside("serial")),
    ("messages to one entity", Load::Inside("stream")),
];

struct Plan {
    rounds: u32,
    seconds: u64,
    port: u16,
}

enum Task {
    Serve,
    Run(Plan),
}

#[derive(Debug)]
struct Cost {
    per_second: f64,
    /// The CPU time of the service for each operation.
    cpu_micros: f64,
}

fn parse(args: &mut Args) -> Result<Task, Usage> {
    let mut plan = Plan {
        rounds: 5,
        seconds: 2,
        port: 24_000,
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--serve" => return Ok(Task::Serve),
            "--rounds" => plan.rounds = args.within(1..=u32::MAX)?,
            "--seconds" => plan.seconds = args.within(1..=10)?,
            "--port" => plan.port = args.within(1024..=65_499)?,
            _ => return Err(args.unexpected()),
        }
    }
    Ok(Task::Run(plan))
}

pub(crate) fn main() -> ExitCode {
    match PROGRAM.parse(parse) {
        Task::Serve => service::serve(),
        Task::Run(plan) => PROGRAM.finish(report(&plan)),
    }
}

#[tokio::main(flavor = "current_thread")]
async fn report(plan: &Plan) -> io::Result<()> {
    let mut rounds = Vec::new();
    for number in 1..=plan.rounds {
        let costs = round(plan).await?;
        eprintln!("round {number}: {costs:.1?}");
        rounds.push(costs);
    }
    let medians: [_; LOADS.len()] = std::array::from_fn(|load| {
        let of = |value: fn(&Cost) -> f64| {
            median(rounds.iter().map(|round| value(&round[load]))).expect("there is a round")
        };
        Cost {
            per_second: of(|result| result.per_second),
            cpu_micros: of(|result| result.cpu_micros),
        }
    });
    println!("| load | per second | CPU of each, µs |\n|---|---|---|");
    for ((name, _), cost) in LOADS.iter().zip(&medians) {
        println!(
            "| {name} | {:.0} | {:.1} |",
            cost.per_second, cost.cpu_micros
        );
    }
    let [http, keyed, calls, sending, serial, stream] = medians;
    println!("\n| ratio | result | budget |\n|---|---|---|");
    println!(
        "| HTTP rate with an idempotency key, as a share of plain calls | {:.2} | at least 0.7 |",
        keyed.per_second / http.per_second
    );
    println!(
        "| CPU of a command with one durable message, in plain calls | {:.1} | at most 4 |",
        sending.cpu_micros / calls.cpu_micros
    );
    println!(
        "| Rate of messages to one entity, relative to one per commit | {:.1} | at least 10 |",
        stream.per_second / serial.per_second
    );
    Ok(())
}

async fn round(plan: &Plan) -> io::Result<Vec<Cost>> {
    let program = std::env::current_exe()?;
    let dir = tempfile::TempDir::with_prefix_in("counter_", program.with_file_name(""))?;
    let log = File::create(dir.path().join("log"))?;
    let process = Command::new(program)
        .args(["app", "--serve"])
        .env_clear()
        .env("TREEWARDEN__DATA_DIR", dir.path().join("data"))
        .env("TREEWARDEN__LISTEN", format!("127.0.0.1:{}", plan.port))
        .env(
            "TREEWARDEN__OPERATE",
            format!("127.0.0.1:{}", plan.port + 1),
        )
        .stdout(log.try_clone()?)
        .stderr(log)
        .spawn()?;
    let server = Servers(vec![process]);
    let started = Instant::now();
    // This also activates the counters.
    while let Err(error) = apply(Load::Inside("messages"), plan.port, plan.seconds).await {
        if started.elapsed() > START_TIMEOUT {
            let log = fs::read_to_string(dir.path().join("log"))?;
            return Err(io::Error::other(format!(
                "the service has not started: {error}\n{log}"
            )));
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let mut costs = Vec::new();
    for (_, load) in LOADS {
        let cpu = server.cpu_time()?;
        let started = Instant::now();
        let count = apply(load, plan.port, plan.seconds).await? as f64;
        costs.push(Cost {
            per_second: count / started.elapsed().as_secs_f64(),
            cpu_micros: (server.cpu_time()? - cpu).as_secs_f64() * 1e6 / count,
        });
    }
    Ok(costs)
}

/// Returns the number of completed operations. A failed request ends the benchmark.
async fn apply(load: Load, port: u16, seconds: u64) -> io::Result<u64> {
    match load {
        Load::Inside(name) => {
            let mut connection = Connection::open(port).await?;
            let path = format!("/load/{name}/{seconds}");
            let count = connection
                .post(&path)
                .await?
                .and_then(|body| body.parse().ok());
            count.ok_or_else(|| failed(&path))
        }
        Load::Http { has_keys } => {
            let end = Instant::now() + Duration::from_secs(seconds);
            let clients = (0..CALLERS).map(|number| client(number, port, has_keys, end));
            Ok(try_join_all(clients).await?.iter().sum())
        }
    }
}

async fn client(number: u64, port: u16, has_keys: bool, end: Instant) -> io::Result<u64> {
    let mut connection = Connection::open(port).await?;
    let mut random = Random::new(number);
    let mut count = 0;
    while Instant::now() < end {
        let path = format!("/counters/{}", random.up_to(KEYS - 1));
        // The key is as long as a UUID.
        let header = if has_keys {
            format!("idempotency-key: {number:08}-{count:027}\r\n")
        } else {
            String::new()
        };
        let response = connection.post_with(&path, &header).await?;
        response.ok_or_else(|| failed(&path))?;
        count += 1;
    }
    Ok(count)
}

fn failed(path: &str) -> io::Error {
    io::Error::other(format!("the request POST {path} has failed"))
}
