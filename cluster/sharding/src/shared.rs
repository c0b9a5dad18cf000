//! [`Shared`]: all that a node has of one sharding.

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use crate::catalog::Catalog;
use crate::control::Status;
use crate::kind::Hosted;
use crate::planner::{Member, Standing};
use crate::space::Space;
use crate::stores::Stores;
use crate::table::{RANGES, Range, Table};

/// Over shorter times a rate says little.
const RATE_OVER: Duration = Duration::from_secs(1);

pub(crate) struct Shared {
    pub(crate) space: Arc<Space>,
    pub(crate) catalog: Arc<Catalog>,
    kinds: Mutex<Vec<Arc<dyn Hosted>>>,
    /// Others are to take over all that is here.
    pub(crate) is_leaving: AtomicBool,
    rates: Mutex<Rates>,
}

/// Messages a second for each range, from two looks at the counters.
#[derive(Default)]
struct Rates {
    looked: Option<Instant>,
    handled: HashMap<Range, u64>,
    busy: HashMap<Range, f32>,
}

impl Shared {
    pub(crate) fn new(space: Arc<Space>) -> Self {
        Self {
            catalog: Arc::new(Catalog::new(space.clone())),
            space,
            kinds: Mutex::default(),
            is_leaving: AtomicBool::new(false),
            rates: Mutex::default(),
        }
    }

    /// False: there is one of that name.
    pub(crate) fn add(&self, kind: Arc<dyn Hosted>) -> bool {
        let mut kinds = self.kinds.locked();
        let is_new = kinds.iter().all(|other| other.name() != kind.name());
        if is_new {
            kinds.push(kind);
        }
        is_new
    }

    pub(crate) fn kinds(&self) -> Vec<Arc<dyn Hosted>> {
        self.kinds.locked().clone()
    }

    /// Takes over an assignment that was written, if it is newer, and does what it says.
    pub(crate) fn adopt(&self, table: Table) {
        if self.space.adopt(Arc::new(table)) {
            self.follow();
        }
    }

    pub(crate) fn follow(&self) {
        for kind in self.kinds() {
            kind.follow();
        }
    }

    /// Waits until nothing is open here any more.
    pub(crate) async fn emptied(&self) {
        for kind in self.kinds() {
            kind.emptied().await;
        }
    }

    /// Ranges that are open in all kinds.
    pub(crate) fn open(&self) -> HashMap<Range, u64> {
        let kinds = self.kinds();
        let mut open: HashMap<Range, (u64, usize)> = HashMap::new();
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

    pub(crate) fn status(&self) -> Status {
        let space = &self.space;
        let version = space.table().version();
        // Without a kind there is nothing to open.
        let owner = space.session().filter(|_| !self.kinds().is_empty());
        let Some(owner) = owner else {
            return Status {
                member: None,
                version,
                refused: None,
            };
        };
        let metadata = space.node.agent().metadata();
        let is_leaving = self.is_leaving.load(Ordering::Relaxed);
        let open = self.open();
        let busy = self.busy(&open);
        let standing = if metadata.is_draining() || is_leaving {
            Standing::Draining
        } else if metadata.is_cordoned() {
            Standing::Cordoned
        } else {
            Standing::Active
        };
        let member = Member {
            owner,
            standing,
            version: space.config.version.clone(),
            zone: metadata.zone,
            health_percent: metadata.health_percent,
            busy,
            open,
            near: self.near(),
            refused: None,
        };
        let kinds = self.kinds();
        let refusals = kinds
            .iter()
            .filter_map(|kind| kind.stores())
            .flat_map(Stores::refusals);
        Status {
            member: Some(member),
            version,
            refused: Some(refusals.map(|(range, _)| range).collect()),
        }
    }

    /// Ranges of which at least half of the stores have their bytes here.
    fn near(&self) -> BTreeSet<Range> {
        let of = |kind: &Arc<dyn Hosted>| Some(kind.stores()?.near());
        let kinds: Vec<_> = self.kinds().iter().filter_map(of).collect();
        let mut counts = [0; RANGES];
        for range in kinds.iter().flatten() {
            counts[range.index()] += 1;
        }
        let needed = kinds.len().div_ceil(2).max(1);
        let near = Range::all().filter(|range| counts[range.index()] >= needed);
        near.collect()
    }

    fn busy(&self, open: &HashMap<Range, u64>) -> HashMap<Range, f32> {
        let mut rates = self.rates.locked();
        let now = Instant::now();
        let since = rates
            .looked
            .map(|looked| now.saturating_duration_since(looked));
        if since.is_some_and(|since| since < RATE_OVER) {
            return rates.busy.clone();
        }
        let mut handled: HashMap<Range, u64> = HashMap::new();
        for (shard, count) in self.kinds().iter().flat_map(|kind| kind.loads()) {
            let range = Range::of(shard);
            if open.contains_key(&range) {
                *handled.entry(range).or_default() += count;
            }
        }
        let rate = |(range, now): (&Range, &u64)| {
            let before = rates.handled.get(range)?;
            let more = now.checked_sub(*before).filter(|more| *more > 0)?;
            Some((*range, more as f32 / since?.as_secs_f32()))
        };
        let busy: HashMap<Range, f32> = handled.iter().filter_map(rate).collect();
        *rates = Rates {
            looked: Some(now),
            handled,
            busy: busy.clone(),
        };
        busy
    }
}
