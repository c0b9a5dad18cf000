//! [`Operate`], which observes a system.

use std::{
    collections::HashMap,
    fmt,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant, SystemTime},
};

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_runtime::{
    EventSink, Severity, System, SystemEvent, keys,
    protection::{Passage, ProtectionSnapshot},
};

use crate::{
    event::{Cursor, EventLog, EventPage},
    health::{
        Change, HealthReason, HealthReport, HealthStatus, Misdirected, Problems, Pulse, Readiness,
    },
    history::{History, Point},
    reading::{Collector, Reading, RecentCalls, SHARED_FOR, lag_of},
    requests::Requests,
    verdict::Diagnosis,
};

/// The maximum number of services with request counters.
const SERVICES_MAX: usize = 8;

/// How long a probe waits for a fresh snapshot of the protections.
const GUARDS_TIMEOUT: Duration = Duration::from_millis(5);

/// A handle to the events, metrics and health of a [`System`].
///
/// It is cheap to clone. All handles of one system share their state, which the system keeps, so
/// you can attach and drop handles at any time.
#[derive(Clone)]
pub struct Operate {
    system: System,
    pub(crate) shared: Arc<Shared>,
}

/// The state that the system owns. It does not refer to the system, which would form a cycle.
pub(crate) struct Shared {
    /// The runtime on which the actors run.
    pub(crate) runtime: Handle,
    /// When the system was first attached. This also distinguishes one process from the next.
    pub(crate) since: SystemTime,
    events: Mutex<EventLog>,
    readiness: Mutex<Readiness>,
    problems: Mutex<Problems>,
    misdirected: Mutex<Misdirected>,
    #[cfg(unix)]
    pub(crate) systemd: std::sync::OnceLock<crate::systemd::Systemd>,
    /// Whether there is a core child, so that readiness needs the events of children.
    has_core: AtomicBool,
    pulse: Pulse,
    collector: Mutex<Collector>,
    latest: tokio::sync::Mutex<Option<Arc<Reading>>>,
    history: Mutex<History>,
    recent: Mutex<RecentCalls>,
    /// The paths of the running children that serve probes and dashboards.
    pub(crate) server_children: Mutex<Vec<Arc<str>>>,
    pub(crate) service: tokio::sync::Mutex<crate::service::Cache>,
    pub(crate) own_report: tokio::sync::Mutex<Option<crate::service::peers::OwnReport>>,
    requests: Mutex<Vec<Requests>>,
    guards: Mutex<Guards>,
}

/// The cached state of the protections, such as circuit breakers, and which of them block calls.
#[derive(Default)]
struct Guards {
    asked: Option<Instant>,
    blocked: Vec<HealthReason>,
    /// The state of each protection at the last poll, by kind and name.
    known: HashMap<String, Passage>,
}

/// Receives the system's events.
struct Sink(Arc<Shared>);

impl EventSink for Sink {
    fn record(&self, occurrence: SystemEvent) {
        self.0.record(occurrence);
    }
}

impl Operate {
    /// Starts to observe a system. Call this before the first tree starts, to record its startup.
    ///
    /// The liveness probe checks the runtime on which the system was first attached.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime.
    pub fn attach(system: &System) -> Self {
        let sink = system.event_sink_or(|| Arc::new(Sink(Arc::new(Shared::new()))));
        let sink: &dyn std::any::Any = &**sink;
        let shared = match sink.downcast_ref::<Sink>() {
            Some(sink) => sink.0.clone(),
            // Another sink receives the events. Everything else still works.
            None => Arc::new(Shared::new()),
        };
        let operate = Self {
            system: system.clone(),
            shared,
        };
        operate.look_at_trees();
        operate
    }

    /// Registers the trees that already exist.
    fn look_at_trees(&self) {
        let now = Instant::now();
        let trees = self
            .system
            .read()
            .depth_max(0)
            .flat_map(|slice| slice.nodes);
        for tree in trees.filter(|node| node.kind.starts_with("supervisor")) {
            let change = match &*tree.state {
                "running" => Change::TreeStarted(tree.path),
                _ => Change::TreeStarts(tree.path),
            };
            self.shared.readiness.locked().apply(change, now);
        }
    }

    /// Returns the observed system.
    pub fn system(&self) -> &System {
        &self.system
    }

    // Health.

    /// Marks a child as core: the node is ready only while it runs.
    ///
    /// If no child is marked, all trees must run. Mark children that this node needs and that a
    /// restart can repair. Do not mark the client of a shared dependency such as a database,
    /// because its outage would make all nodes unready at once.
    pub fn core(&self, path: impl Into<Arc<str>>) -> &Self {
        let path = path.into();
        self.shared.has_core.store(true, Ordering::SeqCst);
        let core = |runs| Change::CoreChild {
            path: path.clone(),
            runs,
        };
        self.shared.apply(core(None));
        let mut nodes = self.system.read().flat_map(|slice| slice.nodes);
        let runs = nodes.any(|node| node.path == path && node.state == "running");
        self.shared.apply(core(Some(runs)));
        self
    }

    /// Returns the paths that were marked as [core](Self::core).
    pub(crate) fn core_children(&self) -> Vec<Arc<str>> {
        self.shared.readiness.locked().core_children()
    }

    /// Makes `/startupz` wait for this tree, even if it has not begun to start yet.
    pub fn expect_tree(&self, path: impl Into<Arc<str>>) -> &Self {
        self.shared.apply(Change::TreeStarts(path.into()));
        self
    }

    /// Marks the startup as complete, regardless of the state of any tree.
    ///
    /// A program without trees must call this, or it never becomes ready.
    pub fn mark_started(&self) {
        self.shared.apply(Change::Started);
    }

    /// Takes this node out of service, or puts it back. This only affects `/readyz`.
    ///
    /// In a cluster, use `Node::cordon`, which has the same effect and also informs the other
    /// nodes.
    pub fn cordon(&self, cordoned: bool) {
        self.shared.apply(Change::Cordoned(cordoned));
    }

    /// Makes the node permanently unready because it is about to exit.
    ///
    /// Keep serving requests until the load balancers have noticed.
    pub fn retire(&self) {
        self.shared.apply(Change::Retires);
    }

    /// Records that an edge is shutting down, or that it is back.
    pub(crate) fn edge_leaves(&self, leaves: bool) {
        self.shared.apply(Change::EdgeLeaves(leaves));
    }

    /// Returns the result of `/livez`, which checks that the runtime polls an empty task in time.
    pub fn live(&self) -> HealthReport {
        self.shared.pulse.ask(&self.shared.runtime)
    }

    /// Returns the result of `/startupz`: whether all trees have started once.
    pub fn started(&self) -> HealthReport {
        self.shared.readiness.locked().startup(Instant::now())
    }

    /// Returns the result of `/readyz`: whether this node should receive new work.
    ///
    /// The report includes the problems of the system's [health checks](System::health).
    pub async fn ready(&self) -> HealthReport {
        let mut report = self.ready_by_itself();
        let mut blocked = self.blocked_guards().await;
        // A health check of the same component gives a more specific reason.
        blocked.retain(|guard| !report.why.iter().any(|why| why.path == guard.path));
        if report.status == HealthStatus::Ok && !blocked.is_empty() {
            report.status = HealthStatus::Degraded;
        }
        report.why.extend(blocked);
        report
    }

    /// Returns the same report without the guards of calls, which never make a node unready.
    pub(crate) fn ready_by_itself(&self) -> HealthReport {
        if self.system.is_closed() {
            self.retire();
        }
        let mut problems = self.system.health().read();
        let now = Instant::now();
        problems.extend(self.shared.misdirected.locked().problem(now));
        let mut report = self.shared.readiness.locked().ready(now);
        let mut known = self.shared.problems.locked();
        known.add_to(&mut report, problems, now);
        report
    }

    /// Returns the protections that block calls. They are polled at most once a second, on a
    /// blocking thread, because polling runs user code.
    async fn blocked_guards(&self) -> Vec<HealthReason> {
        let is_due = {
            let mut guards = self.shared.guards.locked();
            let is_due = guards
                .asked
                .is_none_or(|asked| asked.elapsed() >= SHARED_FOR);
            if is_due {
                guards.asked = Some(Instant::now());
            }
            is_due
        };
        if is_due {
            let system = self.system.clone();
            let shared = self.shared.clone();
            let look = task::spawn_blocking(move || {
                let seen = system.protections().snapshot();
                shared.note_guards(&seen);
            });
            // If the poll times out, the previous result is returned.
            let _ = tokio::time::timeout(GUARDS_TIMEOUT, look).await;
        }
        self.shared.guards.locked().blocked.clone()
    }

    // Events.

    /// Returns the events after a cursor. Pass [`Cursor::default`] for all retained events.
    pub fn events(&self, since: Cursor) -> EventPage {
        self.shared.events.locked().since(since)
    }

    // Metrics.

    /// Returns the current metrics. Calls within one second share the same reading.
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe.
    pub async fn reading(&self) -> Arc<Reading> {
        // In a task, a caller that stops polling cannot hold the lock on the latest reading.
        let operate = self.clone();
        match task::spawn(async move { operate.shared_reading().await }).await {
            Ok(reading) => reading,
            Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            // The runtime is shutting down, and is about to drop the caller too.
            Err(_) => std::future::pending().await,
        }
    }

    async fn shared_reading(&self) -> Arc<Reading> {
        let mut latest = self.shared.latest.lock().await;
        if let Some(reading) = &*latest
            && reading.instant.elapsed() < SHARED_FOR
        {
            return reading.clone();
        }
        let lag = lag_of(&self.shared.runtime).await;
        let operate = self.clone();
        let reading = task::spawn_blocking(move || Arc::new(operate.read_now(lag)));
        match reading.await {
            Ok(reading) => {
                *latest = Some(reading.clone());
                reading
            }
            Err(error) => std::panic::resume_unwind(error.into_panic()),
        }
    }

    /// Takes a new reading, and adds it to the history. This call blocks. `lag` is how long an
    /// empty task has just waited for a worker thread.
    fn read_now(&self, lag: Duration) -> Reading {
        let shared = &self.shared;
        let mut reading = shared
            .collector
            .locked()
            .read(&self.system, &shared.runtime, lag);

        // Messages from other nodes that have no recipient here become a health problem if they
        // keep arriving. They are sampled before the report below, so that it includes that
        // problem.
        let misdirected = Misdirected::count_in(&reading.parts);
        let new_problem = shared
            .misdirected
            .locked()
            .sample(misdirected, Instant::now());
        if let Some(problem) = new_problem {
            tracing::warn!("{problem}");
        }

        // This report omits blocked protections, which never make a node unready.
        let report = self.ready_by_itself();
        reading.ready = report.is_ready();
        let problems = report.why.into_iter().filter_map(|why| why.problem);
        reading.problems = problems.collect();
        reading.requests = shared
            .requests
            .locked()
            .iter()
            .map(Requests::reading)
            .collect();
        reading.recent = shared.recent.locked().add(&reading);

        let events = shared.events.locked();
        reading.events = events.count();
        reading.events_forgotten = events.forgotten();
        drop(events);

        // This also records an event for each protection that has started or stopped blocking.
        shared.note_guards(&reading.protections);
        shared.history.locked().add(Point::of(&reading));

        // The pauses between readings derive from this time, so it includes the health checks.
        reading.took = reading.instant.elapsed();
        reading
    }

    /// Returns the counters of earlier readings, for at least the last hour.
    ///
    /// The history begins when the system is attached. While a dashboard is served, a reading is
    /// also taken in the background, every five seconds or less often in a large system.
    pub fn history(&self) -> Vec<Point> {
        self.shared.history.locked().points()
    }

    pub(crate) fn worker_threads(&self) -> usize {
        self.shared.runtime.metrics().num_workers()
    }

    /// Returns the current problems of this node, each with its start time and a remedy.
    pub async fn verdict(&self) -> Diagnosis {
        let reading = self.reading().await;
        let events = self.events(Cursor::default()).events;
        Diagnosis::of(&reading, &events, &self.ready().await, SystemTime::now())
    }

    /// Returns the request counters of a service. Call [`Requests::record`] for each request.
    ///
    /// The same name returns the same counters. After seven names, all further services are counted
    /// together as `other`.
    pub fn requests(&self, service: &str) -> Requests {
        let mut all = self.shared.requests.locked();
        let service = if all.len() < SERVICES_MAX - 1
            || all.iter().any(|known| **known.service() == *service)
        {
            service
        } else {
            "other"
        };
        if let Some(known) = all.iter().find(|known| **known.service() == *service) {
            return known.clone();
        }
        let requests = Requests::new(service.into());
        all.push(requests.clone());
        requests
    }
}

impl Shared {
    fn new() -> Self {
        let since = SystemTime::now();
        Self {
            runtime: Handle::current(),
            since,
            events: Mutex::default(),
            readiness: Mutex::new(Readiness::new()),
            problems: Mutex::default(),
            misdirected: Mutex::new(Misdirected::new(Instant::now())),
            #[cfg(unix)]
            systemd: std::sync::OnceLock::new(),
            has_core: AtomicBool::new(false),
            pulse: Pulse::default(),
            collector: Mutex::default(),
            latest: tokio::sync::Mutex::default(),
            history: Mutex::new(History::starting_at(since)),
            recent: Mutex::new(RecentCalls::new(Instant::now())),
            server_children: Mutex::default(),
            service: tokio::sync::Mutex::default(),
            own_report: tokio::sync::Mutex::default(),
            requests: Mutex::default(),
            guards: Mutex::default(),
        }
    }

    fn apply(&self, change: Change) {
        self.readiness.locked().apply(change, Instant::now());
    }

    fn record(&self, occurrence: SystemEvent) {
        #[cfg(unix)]
        if let Some(systemd) = self.systemd.get()
            && matches!(
                occurrence.kind,
                keys::event::TREE_STOPPING | keys::event::TREE_ENDED
            )
            && self.readiness.locked().is_last_tree(&occurrence.path)
        {
            systemd.stop();
        }
        if let Some(change) = self.change_of(&occurrence) {
            self.apply(change);
        }
        self.events.locked().record(occurrence, SystemTime::now());
    }

    /// Returns the readiness change that an event implies, if any.
    fn change_of(&self, occurrence: &SystemEvent) -> Option<Change> {
        let path = &occurrence.path;
        match occurrence.kind {
            keys::event::TREE_STARTING => Some(Change::TreeStarts(path.clone())),
            keys::event::TREE_STARTED => Some(Change::TreeStarted(path.clone())),
            keys::event::TREE_ENDED => Some(Change::TreeEnded {
                path: path.clone(),
                orderly: matches!(
                    occurrence.reason,
                    keys::exit_reason::NORMAL | keys::exit_reason::SHUTDOWN
                ),
            }),
            keys::event::NODE_CORDONED => Some(Change::Cordoned(true)),
            keys::event::NODE_UNCORDONED => Some(Change::Cordoned(false)),
            keys::event::NODE_RETIRES => Some(Change::Retires),
            kind if self.has_core.load(Ordering::Relaxed) => match kind {
                keys::event::CHILD_STARTED => Some(Change::ChildStarted(path.clone())),
                keys::event::CHILD_EXITED
                | keys::event::CHILD_START_FAILED
                | keys::event::CHILD_STOPPED
                | keys::event::CHILD_STOPPED_BADLY
                | keys::event::CHILD_IGNORED => Some(Change::ChildEnded(path.clone())),
                _ => None,
            },
            _ => None,
        }
    }

    fn note_guards(&self, seen: &[ProtectionSnapshot]) {
        let path = |seen: &ProtectionSnapshot| format!("{}/{}", seen.kind, seen.name);
        let why = |seen: &ProtectionSnapshot| {
            HealthReason::new(path(seen), seen.since, format!("is {}", seen.state))
        };
        let blocked = seen.iter().filter(|seen| seen.passage == Passage::Blocked);
        let known = seen.iter().map(|seen| (path(seen), seen.passage)).collect();
        let before = std::mem::replace(
            &mut *self.guards.locked(),
            Guards {
                asked: Some(Instant::now()),
                blocked: blocked.map(why).collect(),
                known,
            },
        );
        // Only blocking is recorded, because a protection often reaches its limit briefly.
        for seen in seen {
            let path = path(seen);
            let is_blocked = seen.passage == Passage::Blocked;
            let was_blocked = before.known.get(&path) == Some(&Passage::Blocked);
            let (kind, severity) = match (was_blocked, is_blocked) {
                (false, true) => ("guard.blocked", Severity::Warn),
                (true, false) => ("guard.passes", Severity::Info),
                _ => continue,
            };
            let occurrence = SystemEvent::new(path, kind, format!("is {}", seen.state));
            self.record(occurrence.severity(severity));
        }
    }
}

impl fmt::Debug for Operate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Operate({})", self.system.name())
    }
}
