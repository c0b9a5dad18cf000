//! [`main`], the entry point of a node process.
//!
//! The process reads its settings and control messages from standard input, and writes events to
//! standard output. It exits when standard input is closed. A dedicated thread reads the input, so
//! that the process exits even if its runtime is stuck.

use std::{
    io,
    process::{self, ExitCode},
    sync::{Arc, Mutex, PoisonError},
    thread,
    time::Duration,
};

use tokio::sync::{mpsc, oneshot};

use super::{
    node,
    protocol::{self, Control, Event, EventSink, Settings},
};

/// Timeout for a graceful shutdown after standard input is closed.
const STOP_TIME_MAX: Duration = Duration::from_secs(4);

/// Timeout for the runtime's remaining threads after the node has stopped.
const THREADS_TIME_MAX: Duration = Duration::from_millis(500);

/// Capacity of the queue of control messages.
const CONTROLS_WAITING_MAX: usize = 16;

/// Threads for the tasks of a node. Several nodes share one machine.
const THREADS: usize = 2;

/// Runs a node until standard input ends.
///
/// The exit code is 0 after a requested stop, and 1 if the node failed.
pub fn main() -> ExitCode {
    let settings: Settings = match protocol::read(&mut io::stdin().lock()) {
        Ok(settings) => settings,
        Err(error) => {
            eprintln!("node: no settings on standard input: {error}");
            return ExitCode::FAILURE;
        }
    };
    let (go_on, goes_on) = std::sync::mpsc::channel();
    let (controls, stop) = listen_to_input(go_on);
    keep_quiet_about_chaos();
    let events = events_to_stdout(goes_on);
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(THREADS)
        .enable_all()
        .build();
    let ran = match runtime {
        Ok(runtime) => {
            let ran = runtime.block_on(node::run(settings, events.clone(), controls, stop));
            runtime.shutdown_timeout(THREADS_TIME_MAX);
            ran
        }
        Err(error) => Err(error.into()),
    };
    match ran {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            events(Event::Failed(format!("{failure:#}")));
            ExitCode::FAILURE
        }
    }
}

/// Reads standard input on a thread. Returns the control messages, and a receiver that resolves
/// when the input is closed. If the process is still running `STOP_TIME_MAX` later, the thread
/// exits it.
///
/// `Control::GoOn` goes directly to `go_on`, because its receiver is blocking a runtime thread.
fn listen_to_input(
    go_on: std::sync::mpsc::Sender<()>,
) -> (mpsc::Receiver<Control>, oneshot::Receiver<()>) {
    let (sender, receiver) = oneshot::channel();
    let (controls, heard) = mpsc::channel(CONTROLS_WAITING_MAX);
    thread::spawn(move || {
        let mut input = io::stdin().lock();
        // Treat a read error as the end of the input: no more commands can arrive.
        while let Ok(control) = protocol::read(&mut input) {
            let is_heard = match control {
                Control::GoOn => go_on.send(()).is_ok(),
                control => controls.blocking_send(control).is_ok(),
            };
            if !is_heard {
                break;
            }
        }
        drop(go_on);
        let _ = io::copy(&mut input, &mut io::sink());
        let _ = sender.send(());
        thread::sleep(STOP_TIME_MAX);
        process::exit(1);
    });
    (heard, receiver)
}

/// Returns a sink that writes events to standard output, one at a time. Write errors are ignored,
/// because they mean that standard input is closed too, or soon will be.
///
/// The sink blocks at `Event::Halt`. This pauses a coordinator between its last check of its lease
/// and its use of the lease, which no program can prevent.
fn events_to_stdout(goes_on: std::sync::mpsc::Receiver<()>) -> EventSink {
    let out = Mutex::new(io::stdout());
    let goes_on = Mutex::new(goes_on);
    Arc::new(move |event| {
        let halts = matches!(event, Event::Halt { .. });
        {
            let mut out = out.lock().unwrap_or_else(PoisonError::into_inner);
            let _ = protocol::write(&mut *out, &event);
        }
        if halts {
            let goes_on = goes_on.lock().unwrap_or_else(PoisonError::into_inner);
            // An error means that the input has ended.
            let _ = goes_on.recv();
        }
    })
}

/// Suppresses the messages of injected panics, which are already reported as events.
fn keep_quiet_about_chaos() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        let is_ordered = info
            .payload_as_str()
            .is_some_and(|message| message.starts_with("chaos:"));
        if !is_ordered {
            print(info);
        }
    }));
}
