//! OS processes as children (feature `process`, on Unix).
//!
//! Each incarnation is one process, the leader of a process group of its own, with a task that waits for it. An order to stop is `SIGTERM` to the
//! group, an order to kill `SIGKILL`. What outlives the leader has the time of the child to stop, and is killed then. The end is reported when
//! nothing is left of the group, so that there is no zombie and no overlap with the next incarnation.
//!
//! None is left behind when this process ends: in order, by the tree's shutdown; with the runtime, because the group is killed when the task is
//! dropped; by `SIGKILL` or a crash, because a small [reaper](reaper) notices.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | what a user says of a process, and the kind |
//! | `run` | one incarnation, from its start to its end |
//! | `termination` | which signals the group gets, and when; what its end means (pure) |
//! | `group`, `members` | signals to a process group, and who is left of it |
//! | `inherited` | what a child would inherit by accident |
//! | `output` | lines of output as events |
//! | `reaper` | who kills what is left when this process has died |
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
use std::sync::{Arc, Mutex};

use tokio::process::Command;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::ExitReason;

pub use self::failure::{GroupKilled, ProcessFailed};
use self::reaper::Reaper;
use self::run::{Begin, run};
use super::incarnation::IncarnationReporter;
use super::order::{Order, Orders};
use super::{ChildContext, ChildKind};
use crate::machine::{Restart, Shutdown};

type CommandFactory = dyn FnMut() -> Command + Send;
type Readiness = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// The destination of a process's output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Output {
    /// Each line becomes a `tracing` event with the path of the child: standard output at level INFO, standard error at WARN. Of a line
    /// longer than 8 KiB the rest is left out, and the event says so.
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
#[derive(Clone)]
#[must_use = "a process does nothing until a supervisor starts it"]
pub struct Process {
    factory: Arc<Mutex<CommandFactory>>,
    output: Output,
    ready_when: Option<Readiness>,
    reaper: bool,
}

impl Process {
    /// The factory makes the command of each incarnation: program, arguments, environment, working
    /// directory, standard input. Standard output and error, the process group and what happens
    /// when it is dropped are set here.
    ///
    /// Standard input is `/dev/null` unless the command says otherwise. To inherit this process's
    /// standard input, call `command.stdin(Stdio::inherit())`. But its group is in the background
    /// of a terminal, so the process is stopped if it reads from that terminal.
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

    /// It counts as started when it writes a line, to standard output or error, of which `is_ready`
    /// is true; until then later siblings wait, and its end is a failed start. Implies
    /// [`Output::Events`]. Default: the process counts as started once it is spawned.
    pub fn ready_when(mut self, is_ready: impl Fn(&str) -> bool + Send + Sync + 'static) -> Self {
        self.ready_when = Some(Arc::new(is_ready));
        self
    }

    /// Whether a reaper, a shell that waits for the end of this process, kills the group when this process dies without a chance to do it
    /// itself. Default: yes.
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
    terms: (Restart, Shutdown),
    reaper: Option<Arc<Reaper>>,
    orders: Orders,
    /// The id of the newest process, for people.
    id: Arc<Mutex<Option<u32>>>,
}

impl ProcessKind {
    pub(super) fn new(child: ChildContext, process: Process) -> Self {
        ProcessKind {
            reaper: process.reaper.then(Arc::default),
            child,
            process,
            terms: Default::default(),
            orders: Orders::default(),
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
        let begin = Begin {
            process: self.process.clone(),
            path: self.child.path.clone(),
            terms: self.terms,
            reaper: self.reaper.clone(),
            orders: self.orders.renew(),
            id: self.id.clone(),
        };
        let id = self.id.clone();
        self.child.system.spawn_task(&runtime, async move {
            let reason = run(begin, &mut reporter).await;
            *id.locked() = None;
            reporter.report(reason);
        });
    }

    fn configure(&mut self, restart: Restart, shutdown: Shutdown) {
        self.terms = (restart, shutdown);
    }

    fn stop(&mut self) {
        self.orders.give(Order::Stop);
    }

    fn kill(&mut self) {
        self.orders.give(Order::Kill);
    }

    /// On Linux, in `VmRSS:    1234 kB`.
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
