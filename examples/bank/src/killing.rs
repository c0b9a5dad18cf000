//! Repeatedly kills a process that makes transfers, and checks the books afterwards.

use std::collections::HashMap;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{ChildStdout, Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use treewarden::persistence::follow::{Cursor, Follow, Followed};
use treewarden::prelude::*;

use crate::account::Event;
use crate::bank::{ACCOUNTS, Bank};
use crate::moving::random;

/// How often a transfer is in the books.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Entries {
    sent: u32,
    received: u32,
}

const ONCE: Entries = Entries {
    sent: 1,
    received: 1,
};

/// Kills the transferring process `kills` times. Fails if an acknowledged transfer is missing, if
/// any transfer is incomplete or duplicated, or if the sum of all money has changed.
pub(crate) async fn run(directory: &Path, kills: u32) -> Result<(), Failure> {
    let bank = Bank::open(directory).await?;
    let ledger = bank.with_accounts().await?;
    // The child process opens the same directory, so this one must not keep it open.
    bank.close().await?;
    println!(
        "{} in {} accounts. Transfers run, and kill -9 ends their process: {kills} times.\n",
        ledger.deposits,
        ledger.balances.len()
    );
    println!("kill   answered   there, once   answers cut off            sum");
    let mut answered = Vec::new();
    for kill in 1..=kills {
        // Some rounds kill the process while it starts.
        answered.extend(transfer_until_killed(directory, kill % 4 == 0)?);

        // Opening the bank completes the transfers that the kill has interrupted.
        let bank = Bank::open(directory).await?;
        let sum = bank.settled().await.sum();
        let books = books(&bank).await?;
        bank.close().await?;
        let recorded = answered.iter().filter(|id| books.get(*id) == Some(&ONCE));
        let recorded = recorded.count();
        // A transfer can be durable although the process died before it printed the ID.
        let cut_off = books.len() - recorded;
        let count = answered.len();
        println!("{kill:>4} {count:>10} {recorded:>13} {cut_off:>17} {sum:>14}");
        if recorded < count || books.values().any(|entries| *entries != ONCE) {
            return Err(Failure::msg("a transfer is missing or duplicated"));
        }
        if sum != ledger.deposits {
            return Err(Failure::msg("money was created or lost"));
        }
    }
    println!(
        "\nEach of the {} acknowledged transfers is recorded exactly once, and the sum never changed.",
        answered.len()
    );
    Ok(())
}

/// Returns the IDs of the transfers that were acknowledged before the process was killed.
fn transfer_until_killed(directory: &Path, while_it_starts: bool) -> Result<Vec<String>, Failure> {
    // With `--ids`, the process prints the ID of each acknowledged transfer on a line of its own.
    let mut moving = Command::new(std::env::current_exe()?)
        .arg("--data")
        .arg(directory)
        .args(["run", "--ids"])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()?;

    // A thread reads the output, so that a full pipe never blocks the transfers.
    let output = moving.stdout.take().ok_or(Failure::msg("no output"))?;
    let (answer, answers) = mpsc::channel();
    let reader = thread::spawn(move || forward_lines(output, &answer));

    // The first acknowledgment shows that the start is over. If the process exits on its own, it
    // prints none, and its status gives the reason.
    let first = if while_it_starts {
        None
    } else {
        answers.recv().ok()
    };
    thread::sleep(Duration::from_millis(random() % 300));
    moving.kill()?; // SIGKILL, so the process cannot clean up

    // A process that a signal has killed has no exit code.
    let status = moving.wait()?;
    if status.code().is_some() {
        return Err(Failure::msg(format!("it ended by itself: {status}")));
    }

    let _ = reader.join();
    Ok(first.into_iter().chain(answers).collect())
}

/// Sends each complete line of the output, until the process exits.
fn forward_lines(output: ChildStdout, lines: &mpsc::Sender<String>) {
    let mut output = BufReader::new(output);
    let mut line = String::new();
    // The last line may be cut off.
    while output.read_line(&mut line).is_ok() && line.ends_with('\n') {
        let _ = lines.send(line.trim_end().to_owned());
        line.clear();
    }
}

/// Returns all recorded transfers, read directly from the events.
async fn books(bank: &Bank) -> Result<HashMap<String, Entries>, Failure> {
    let mut books: HashMap<String, Entries> = HashMap::new();
    let follow = Follow::journals(ACCOUNTS).events(["sent", "received"]);
    let mut follower = follow.open(&bank.store, Cursor::start())?;
    loop {
        let page = follower.page().await?;
        for Followed { event, .. } in page.read::<Event>()? {
            match event {
                Event::Sent(transfer) => books.entry(transfer.id).or_default().sent += 1,
                Event::Received(transfer) => books.entry(transfer.id).or_default().received += 1,
                Event::Opened(_) => {}
            }
        }
        if page.is_last() {
            return Ok(books);
        }
    }
}
