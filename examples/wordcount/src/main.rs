//! Counts the words of files on three worker processes, exactly, even if a worker is killed.
//!
//! Run `cargo run -p wordcount -- --kill docs`. This process is the *driver*: it sends chunks of
//! the input to a group of actors, and adds up their replies.

mod input;
mod processes;
mod worker;

use std::io::{self, BufWriter, ErrorKind, Write};
use std::{env, ffi::OsString, path::PathBuf, process::ExitCode, time::Duration};

use bytes::Bytes;
use tokio::{task::JoinSet, time};
use treewarden::cluster::{Node, node::Key};
use treewarden::prelude::*;

use crate::processes::Workers;
use crate::worker::{CounterClient, Counts};

const USAGE: &str = "usage: wordcount [--kill] PATH...
Prints how often each word occurs in the files and directories.
  --kill  kill a worker process halfway through the input";

/// The limit on chunks without a reply. It bounds the memory, however large the input is.
const PENDING_MAX: usize = 8;
const ATTEMPTS_MAX: u32 = 300;
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[tokio::main]
async fn main() -> ExitCode {
    let arguments: Vec<OsString> = env::args_os().skip(1).collect();
    let result = match &arguments[..] {
        [flag, name, seed] if flag == "--worker" => worker::run(name, seed).await,
        [flag] if flag == "--help" => writeln!(io::stdout(), "{USAGE}").map_err(Failure::from),
        [flag, paths @ ..] if flag == "--kill" => drive(paths, true).await,
        [flag, paths @ ..] if flag == "--" => drive(paths, false).await,
        paths => drive(paths, false).await,
    };
    if let Err(error) = result {
        log(format!("wordcount: {error}"));
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

async fn drive(paths: &[OsString], should_kill: bool) -> Result<(), Failure> {
    if paths.is_empty() {
        return Err(Failure::msg(format!("missing path\n{USAGE}")));
    }
    let paths: Vec<PathBuf> = paths.iter().map(PathBuf::from).collect();
    let size = input::check(&paths)?;

    // Each run has its own key and ports, so two runs cannot join each other.
    let key = Key::generate()?;
    let config = worker::node_config("driver", key.clone());
    let node = Node::start(&System::new("driver"), config).await?;
    let workers = Workers::start(&node, &key).await?;

    let total = count_all(&node, workers, paths, should_kill.then_some(size / 2)).await?;
    match print(total) {
        // A reader such as `head` closes the pipe when it has enough.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        result => result.map_err(|error| Failure::msg(format!("failed to write: {error}"))),
    }
}

/// Counts the words in `paths`, and kills a worker when more than `kill_at` bytes have been read.
async fn count_all(
    node: &Node,
    mut workers: Workers,
    paths: Vec<PathBuf>,
    mut kill_at: Option<u64>,
) -> Result<Counts, Failure> {
    // The router follows the group, and skips the members that it cannot reach.
    let counters = CounterClient::from(node.groups().router(worker::GROUP, Routing::RoundRobin));
    let mut chunks = input::read_chunks(paths);
    let mut pending = JoinSet::new();
    let mut total = Counts::new();
    let mut bytes_read = 0;
    let mut has_input = true;
    let mut poll = time::interval(POLL_INTERVAL);

    while has_input || !pending.is_empty() {
        tokio::select! {
            chunk = chunks.recv(), if has_input && pending.len() < PENDING_MAX => {
                let Some(chunk) = chunk.transpose()? else {
                    has_input = false;
                    continue;
                };
                bytes_read += chunk.len() as u64;
                if kill_at.take_if(|limit| bytes_read > *limit).is_some() {
                    workers.kill_one()?;
                }
                pending.spawn(count_chunk(counters.clone(), chunk));
            }
            // Each chunk has one task, and each task has one result, so no chunk is added twice.
            Some(counts) = pending.join_next() => {
                for (word, count) in counts?? {
                    *total.entry(word).or_default() += count;
                }
            }
            _ = poll.tick() => workers.check()?,
        }
    }
    Ok(total)
}

/// Asks one counter after another, until one of them replies.
async fn count_chunk(counters: CounterClient, chunk: Bytes) -> Result<Counts, Failure> {
    // Only a huge word makes a chunk this large, and that word may not fit into a message.
    if chunk.len() > 2 * input::CHUNK_BYTES {
        return Ok(worker::count_words(&chunk));
    }

    // Counting changes no state, so even an ask that may have been handled is safe to repeat.
    let mut attempt = 1;
    loop {
        let ask = counters.count(chunk.clone());
        match ask.timeout(Duration::from_secs(10)).await {
            Ok(counts) => return Ok(counts),
            Err(error) if attempt == 1 => log(format!("sending a chunk again: {error}")),
            Err(_) if attempt < ATTEMPTS_MAX => time::sleep(POLL_INTERVAL).await,
            Err(error) => return Err(Failure::msg(format!("failed to count a chunk: {error}"))),
        }
        attempt += 1;
    }
}

/// Prints a line for each word, sorted by the bytes of the words.
fn print(total: Counts) -> io::Result<()> {
    let mut sorted = Vec::from_iter(total);
    sorted.sort_unstable();

    let mut output = BufWriter::new(io::stdout().lock());
    for (word, count) in sorted {
        write!(output, "{count}\t")?;
        output.write_all(&word)?;
        output.write_all(b"\n")?;
    }
    output.flush()
}

/// Writes a line to standard error. Unlike `eprintln!`, it does not panic at a closed pipe.
fn log(line: String) {
    let _ = io::stderr().write_all((line + "\n").as_bytes());
}
