//! OS processes as children (feature `process`, on Unix).
//!
//! Each incarnation is one process that leads a new process group, with a task that waits for it. A
//! stop command sends `SIGTERM` to the group, and a kill command sends `SIGKILL`. Processes that
//! outlive the leader have the child's shutdown timeout to exit, and are then killed. The exit is
//! reported once the group is empty, so there are no zombies and no overlap with the next
//! incarnation.
//!
//! No process is left behind when the current process exits. A graceful exit shuts down the tree.
//! If the runtime is dropped, dropping the task kills the group. After `SIGKILL` or a crash, a
//! small [reaper](reaper) process kills the group.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the public specification, and the child kind |
//! | `run` | one incarnation, from spawn to exit |
//! | `termination` | the timing of signals, and the exit reason (sans-I/O) |
//! | `group`, `members` | signaling a process group, and listing its members |
//! | `inherited` | state that a child must not inherit |
//! | `output` | lines of output as events |
//! | `reaper` | cleanup after this process has died |
//! | `failure` | how a process can fail |

mod failure;
mod group;
mod inherited;
mod members;
mod output;
mod reaper;
mod run;
mod termination;

use std::borrow::Cow;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use tokio::process::Command;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::ExitReason;

pub use self::failure::{GroupKilled, ProcessFailed};
use self::reaper::Reaper;
use self::run::{Begin, run};
use super::command::{ChildCommand, CommandSender};
use super::incarnation::{IncarnationReporter, Turns};
use crate::machine::{Restart, Shutdown};
use crate::spec::kind::never_started;
use crate::spec::{ChildContext, ChildKind};

type CommandFactory = dyn FnMut() -> Command + Send;
type Readiness = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// The destination of a process's output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg(feature = "process")]
pub enum Output {
    /// Each line becomes a `tracing` event with the child's path: standard output at level INFO,
    /// and standard error at WARN. A line ends with `\n`, `\r\n` or `\r`, so each update of a
    /// progress bar is a line. A line longer than 8 KiB is truncated, and the event records that.
    #[default]
    Events,
    /// The output is inherited from this process.
    Inherit,
    /// The output is discarded.
    Discard,
}

/// The specification of an OS process.
///
/// ```
/// use std::time::Duration;
/// use tokio::process::Command;
/// use treewarden_supervisor::{Child, Process, Shutdown};
///
/// let database = Process::new(|| {
///     let mut command = Command::new("postgres");
///     command.args(["-D", "/var/lib/postgres"]);
///     command
/// })
/// .ready_when(|line| line.contains("ready to accept connections"));
///
/// let child = Child::process("database", database).shutdown(Shutdown::Timeout(Duration::from_secs(30)));
/// ```
///
#[doc = include_str!("signals.md")]
#[derive(Clone)]
#[must_use = "a process does nothing until a supervisor starts it"]
#[cfg(feature = "process")]
pub struct Process {
    factory: Arc<Mutex<CommandFactory>>,
    output: Output,
    ready_when: Option<Readiness>,
    reaper: bool,
}

impl Process {
    /// Creates a process specification. For each incarnation, the factory builds the command:
    /// program, arguments, environment, working directory and standard input. The supervisor
    /// overrides standard output, standard error, the process group and kill-on-drop.
    ///
    /// Standard input is `/dev/null` unless the command sets it. To inherit this process's standard
    /// input, call `command.stdin(Stdio::inherit())`. The child runs in a background process group,
    /// so it is suspended if it reads from a terminal.
    ///
    /// The process does not inherit the variables from which Treewarden reads secrets, such as
    /// `TREEWARDEN_TOKEN`, `PGPASSWORD` and `AWS_SECRET_ACCESS_KEY`. The command can set them.
    ///
    /// The process starts with no signal blocked, and with `SIGTERM` and `SIGCHLD` not ignored,
    /// however this process was started.
    pub fn new(factory: impl FnMut() -> Command + Send + 'static) -> Self {
        Process {
            factory: Arc::new(Mutex::new(factory)),
            output: Output::default(),
            ready_when: None,
            reaper: true,
        }
    }

    /// Sets the destination of the output. By default, each line becomes a log event.
    pub fn output(mut self, output: Output) -> Self {
        self.output = output;
        self
    }

    /// Sets a readiness condition. The process counts as started when it writes a line, to standard
    /// output or error, for which `is_ready` returns `true`. Until then, later siblings wait and an
    /// exit with a failure is a failed start. This implies [`Output::Events`]. By default, the
    /// process counts as started once it is spawned.
    ///
    /// `is_ready` receives the first 8 KiB of each line, until it has returned `true`. If it
    /// panics, the process is killed and its start fails with [`ExitReason::Panicked`].
    pub fn ready_when(mut self, is_ready: impl Fn(&str) -> bool + Send + Sync + 'static) -> Self {
        self.ready_when = Some(Arc::new(is_ready));
        self
    }

    /// Sets whether to run a reaper. This is a shell that kills the child's process group if the
    /// current process dies without cleaning up. The default is `true`.
    pub fn reaper(mut self, reaper: bool) -> Self {
        self.reaper = reaper;
        self
    }
}

impl fmt::Debug for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Process")
            .field("output", &self.output)
            .field("reaper", &self.reaper)
            .finish_non_exhaustive()
    }
}

pub(super) struct ProcessKind {
    child: ChildContext,
    process: Process,
    /// Shared with the incarnation, because a change applies to its exit.
    terms: Arc<Mutex<(Restart, Shutdown)>>,
    reaper: Option<Arc<Reaper>>,
    commands: CommandSender,
    turns: Turns,
    /// Whether the newest incarnation was asked to stop in order to be recycled.
    is_recycled: Arc<AtomicBool>,
    /// The ID of the newest process, for display and memory measurement.
    id: Arc<Mutex<Option<u32>>>,
}

impl ProcessKind {
    pub(super) fn new(child: ChildContext, process: Process) -> Self {
        ProcessKind {
            reaper: process.reaper.then(Arc::default),
            child,
            process,
            terms: Arc::default(),
            commands: CommandSender::default(),
            turns: Turns::default(),
            is_recycled: Arc::default(),
            id: Arc::default(),
        }
    }
}

impl ChildKind for ProcessKind {
    fn kind(&self) -> Cow<'static, str> {
        match *self.id.locked() {
            Some(id) => format!("process {id}").into(),
            None => "process".into(),
        }
    }

    fn start(&mut self, incarnation: u64) {
        let mut reporter = IncarnationReporter::new(self.child.observer.clone(), incarnation);
        let runtime = match self.child.system.runtime(&self.child.options.dispatcher) {
            Ok(runtime) => runtime,
            Err(error) => return reporter.report(ExitReason::Failed(error.into())),
        };
        self.is_recycled = Arc::default();
        let begin = Begin {
            process: self.process.clone(),
            path: self.child.path.clone(),
            terms: self.terms.clone(),
            reaper: self.reaper.clone(),
            commands: self.commands.reopen(),
            is_recycled: self.is_recycled.clone(),
            id: self.id.clone(),
        };
        let id = self.id.clone();
        let mut turn = self.turns.take_next();
        let ChildContext {
            system, path: name, ..
        } = &self.child;
        system.spawn_named_task(&runtime, name, async move {
            turn.begin().await;
            let reason = run(begin, &mut reporter).await;
            *id.locked() = None;
            reporter.report(reason);
        });
    }

    fn configure(&mut self, restart: Restart, shutdown: Shutdown) {
        *self.terms.locked() = (restart, shutdown);
    }

    fn stop(&mut self) {
        self.commands.send(ChildCommand::Stop);
    }

    fn renew(&mut self) {
        self.is_recycled.store(true, Ordering::SeqCst);
        self.stop();
    }

    fn release(&mut self) {
        self.child
            .release(&mut self.process, Process::new(|| never_started()));
    }

    fn kill(&mut self) {
        self.commands.send(ChildCommand::Kill);
    }

    /// Reads the line `VmRSS:    1234 kB` from `/proc`. Works only on Linux.
    fn memory(&self) -> Option<u64> {
        let id = (*self.id.locked())?;
        let status = std::fs::read_to_string(format!("/proc/{id}/status")).ok()?;
        let line = status
            .lines()
            .find_map(|line| line.strip_prefix("VmRSS:"))?;
        let kilobytes: u64 = line.trim().strip_suffix("kB")?.trim_end().parse().ok()?;
        Some(kilobytes * 1024)
    }
}
