//! [`Shared`]: the state of one sharding on one node, including its entity types.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::env::HashMap;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::RemoteAskError;
use treewarden_persistence::storage::Storage;
use treewarden_runtime::MessageContext;

use crate::admin::Related;
use crate::allocator::{Availability, Member};
use crate::catalog::Catalog;
use crate::control::{Control, Progress, Status};
use crate::health::Findings;
use crate::kind::{AnyKind, Obstacle};
use crate::state::NodeState;
use crate::stores::Stores;
use crate::table::{RANGES, Range, Table};

/// The shortest time over which a message rate is measured.
const RATE_OVER: Duration = Duration::from_secs(1);

pub(crate) struct Shared {
    pub(crate) state: Arc<NodeState>,
    pub(crate) catalog: Arc<Catalog>,
    kinds: Mutex<Vec<Arc<dyn AnyKind>>>,
    /// Whether this node is giving up all its ranges.
    pub(crate) is_leaving: AtomicBool,
    /// Whether the service task is running.
    pub(crate) is_running: AtomicBool,
    pub(crate) findings: Mutex<Findings>,
    pub(crate) related: Related,
    /// The format level of an app, which the node must know before it opens a store.
    pub(crate) format_level: OnceLock<tokio::sync::watch::Receiver<Option<u32>>>,
    rates: Mutex<Rates>,
}

/// The messages per second of each range, from two samples of the counters.
#[derive(Default)]
struct Rates {
    sampled: Option<Instant>,
    handled: HashMap<Range, u64>,
    busy: HashMap<Range, f32>,
}

impl Shared {
    pub(crate) fn new(state: Arc<NodeState>) -> Self {
        Self {
            catalog: Arc::new(Catalog::new(state.clone())),
            state,
            kinds: Mutex::default(),
            is_leaving: AtomicBool::new(false),
            is_running: AtomicBool::new(false),
            findings: Mutex::default(),
            related: Related::default(),
            format_level: OnceLock::new(),
            rates: Mutex::default(),
        }
    }

    /// Adds an entity type. Returns `false` if its name is taken.
    pub(crate) fn add(&self, kind: Arc<dyn AnyKind>) -> bool {
        let mut kinds = self.kinds.locked();
        let is_new = kinds.iter().all(|other| other.name() != kind.name());
        if is_new {
            kinds.push(kind);
        }
        is_new
    }

    pub(crate) fn kinds(&self) -> Vec<Arc<dyn AnyKind>> {
        self.kinds.locked().clone()
    }

    /// Applies a committed assignment if it is newer than the known one.
    pub(crate) fn adopt(&self, table: Table) {
        let kinds = self.kinds();
        let invalidate = || kinds.iter().for_each(|kind| kind.invalidate_routes());
        if self.state.adopt(Arc::new(table), invalidate) {
            self.follow();
        }
    }

    /// Asks a node for its assignment, and adopts that if it is newer.
    pub(crate) async fn fetch_table(
        &self,
        node: &NodeId,
        timeout: Duration,
    ) -> Result<(), RemoteAskError> {
        let control = self.state.control(node);
        let than = self.state.table().version();
        let ask = control.ask(|reply| Control::Newer { than, reply });
        let newer = ask.context(MessageContext::new()).timeout(timeout).await?;
        if let Some(Ok(table)) = newer.map(|bytes| Table::decode(&bytes)) {
            self.adopt(table);
        }
        Ok(())
    }

    pub(crate) fn follow(&self) {
        for kind in self.kinds() {
            kind.follow();
        }
    }

    /// Waits until all ranges are closed.
    pub(crate) async fn emptied(&self) {
        for kind in self.kinds() {
            kind.emptied().await;
        }
    }

    /// Returns the ranges that are open for all entity types, with their fencing tokens.
    pub(crate) fn open(&self) -> HashMap<Range, u64> {
        let kinds = self.kinds();
        let mut open: HashMap<Range, (u64, usize)> = HashMap::default();
        for kind in &kinds {
            for (range, token) in kind.open() {
                let (first, count) = open.entry(range).or_insert((token, 0));
                if *first == token {
                    *count += 1;
                }
            }
        }
        let in_all = open
            .into_iter()
            .filter(|(_, (_, count))| *count == kinds.len());
        in_all.map(|(range, (token, _))| (range, token)).collect()
    }

    /// Returns what the coordinator needs to know about this node in order to assign ranges.
    pub(crate) fn status(&self) -> Status {
        let state = &self.state;
        let version = state.table().version();

        // A node without entity types cannot open a range.
        let owner = state.session().filter(|_| !self.kinds().is_empty());
        let Some(owner) = owner else {
            return Status {
                member: None,
                version,
                refused: None,
                progress: Some(self.progress()),
                primary: None,
            };
        };

        let metadata = state.node.agent().metadata();
        let is_leaving = self.is_leaving.load(Ordering::Relaxed);
        let open = self.open();
        let busy = self.busy(&open);
        let availability = if metadata.is_draining() || is_leaving {
            Availability::Draining
        } else if metadata.is_cordoned() {
            Availability::Cordoned
        } else {
            Availability::Active
        };
        let member = Member {
            availability,
            version: state.config.version.clone(),
            zone: metadata.zone,
            health_percent: metadata.health_percent,
            busy,
            open,
            // Entity types can have separate stores. A range is near if at least half of its stores
            // are near. This node is its primary only if it is the primary of most of them.
            near: self.ranges_where(Storage::is_near, |all| all.div_ceil(2)),
            ..Member::active(owner)
        };

        // `refused` and `primary` belong to the member, but the wire format has them at the end.
        // A refusal by any one store counts, so the refusals need no count like `near`.
        let stores = self.catalog.registry.all();
        let refusals = stores.iter().flat_map(Stores::refusals);
        Status {
            member: Some(member),
            version,
            refused: Some(refusals.map(|(range, _)| range).collect()),
            progress: Some(self.progress()),
            primary: Some(self.ranges_where(Storage::is_primary, |all| all / 2 + 1)),
        }
    }

    fn progress(&self) -> Progress {
        let obstacles = self.kinds().into_iter().flat_map(|kind| kind.obstacles());
        let awaited = obstacles.filter(|(_, obstacle)| *obstacle == Obstacle::Handoff);
        Progress {
            unreachable: self.state.peers.unreachable(&self.state.node),
            awaited: awaited.map(|(range, _)| range).collect(),
        }
    }

    /// Returns the ranges for which enough storages pass a test. `needed` gets their total number.
    fn ranges_where(
        &self,
        test: fn(&dyn Storage) -> bool,
        needed: fn(usize) -> usize,
    ) -> BTreeSet<Range> {
        // Only one entity type reports a shared store, so each store counts once.
        let of = |kind: &Arc<dyn AnyKind>| Some(kind.reported_stores()?.ranges_where(test));
        let kinds: Vec<_> = self.kinds().iter().filter_map(of).collect();
        let mut counts = [0; RANGES];
        for range in kinds.iter().flatten() {
            counts[range.index()] += 1;
        }
        let needed = needed(kinds.len()).max(1);
        let passing = Range::all().filter(|range| counts[range.index()] >= needed);
        passing.collect()
    }

    fn busy(&self, open: &HashMap<Range, u64>) -> HashMap<Range, f32> {
        let mut rates = self.rates.locked();
        let now = Instant::now();
        let since = rates
            .sampled
            .map(|sampled| now.saturating_duration_since(sampled));
        if since.is_some_and(|since| since < RATE_OVER) {
            return rates.busy.clone();
        }
        let mut counts = [0; RANGES];
        for (shard, count) in self.kinds().iter().flat_map(|kind| kind.loads()) {
            counts[Range::of(shard).index()] += count;
        }
        let handled = open.keys().map(|range| (*range, counts[range.index()]));
        let handled: HashMap<Range, u64> = handled.collect();
        let rate = |(range, now): (&Range, &u64)| {
            let before = rates.handled.get(range)?;
            let more = now.checked_sub(*before).filter(|more| *more > 0)?;
            Some((*range, more as f32 / since?.as_secs_f32()))
        };
        let busy: HashMap<Range, f32> = handled.iter().filter_map(rate).collect();
        *rates = Rates {
            sampled: Some(now),
            handled,
            busy: busy.clone(),
        };
        busy
    }
}
