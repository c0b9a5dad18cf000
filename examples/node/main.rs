//! A cluster node that you start by hand.
//!
//! Run `cargo run -p treewarden-examples --example node`.
//! It prints the command that starts a second node in another terminal. The two greet
//! each other, and each prints what it sees of the other. Then stop one with Ctrl-C, or with `kill -9`, and watch the
//! other. `-- --help` lists the options.
//!
//! This example addresses one particular node, so it exposes its actor and writes its message by
//! hand. Most programs use a generated client instead, as the example `chat` does.

use std::{env, process::ExitCode};

use tokio::signal::unix::{SignalKind, signal};
use treewarden::prelude::*;
use treewarden_examples::by_hand::{self, BadInput, HELP, Request};

#[tokio::main]
async fn main() -> ExitCode {
    let ran = match by_hand::parse(env::args_os().skip(1)) {
        Ok(Request::Run(options)) => run(options).await,
        Ok(Request::Help) => {
            print!("{HELP}");
            return ExitCode::SUCCESS;
        }
        Err(error) => Err(error.into()),
    };
    let Err(failure) = ran else {
        return ExitCode::SUCCESS;
    };
    eprintln!("node: {failure}");
    match failure.downcast_ref::<BadInput>() {
        Some(_) => ExitCode::from(2),
        None => ExitCode::FAILURE,
    }
}

async fn run(options: by_hand::Options) -> Result<(), Failure> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let stop = async {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    };
    by_hand::run(options, stop).await
}
