//! The replication status of the other regions, as a report and as metrics.

use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use tokio::time::Instant;
use treewarden_base::clock;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Action, Failure, MetricFamily, System};
use treewarden_supervisor::keys;

use crate::regions::Shared;

/// The replication status of the other regions, as this process sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// The status of each region, by name.
    pub regions: BTreeMap<String, RegionReport>,
}

/// The replication status of one other region.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RegionReport {
    /// The number of its reachable nodes.
    pub nodes: usize,
    /// The age of the oldest state that it has not acknowledged. Later changes may exist only here.
    pub lag: Duration,
    /// The error of the last attempt to send that state.
    pub trouble: Option<String>,
    /// The number of states that it has acknowledged since this process started.
    pub sent: u64,
    /// The number of times that all states of a store had to be sent again.
    pub resyncs: u64,
}

/// The status of the senders to each region.
pub(crate) struct Statuses(BTreeMap<String, Arc<Mutex<Senders>>>);

#[derive(Default)]
struct Senders {
    last_id: u64,
    waiting: HashMap<u64, Waiting>,
    sent: u64,
    resyncs: u64,
}

struct Waiting {
    since: Instant,
    /// The age of the states at `since`.
    age: Duration,
    trouble: Option<String>,
}

/// The handle through which one sender reports its status.
pub(crate) struct Status {
    region: String,
    senders: Arc<Mutex<Senders>>,
    id: u64,
}

impl Statuses {
    pub(crate) fn new<'r>(regions: impl Iterator<Item = &'r String>) -> Self {
        Self(
            regions
                .map(|region| (region.clone(), Arc::default()))
                .collect(),
        )
    }

    pub(crate) fn add(&self, region: &str) -> Status {
        let mut senders = self.0[region].locked();
        senders.last_id += 1;
        Status {
            region: region.to_owned(),
            senders: self.0[region].clone(),
            id: senders.last_id,
        }
    }
}

impl Senders {
    fn have_trouble(&self) -> bool {
        self.waiting.values().any(|one| one.trouble.is_some())
    }
}

impl Status {
    /// Records that states are being sent. `written` is the time of the oldest one.
    pub(crate) fn start_sending(&self, written: Option<SystemTime>) {
        let age = written.and_then(|written| clock::now().duration_since(written).ok());
        let waiting = Waiting {
            since: Instant::now(),
            age: age.unwrap_or_default(),
            trouble: None,
        };
        self.senders.locked().waiting.insert(self.id, waiting);
    }

    /// Records an error. It is logged once per region, however many stores there are.
    pub(crate) fn failed(&self, why: String) {
        let mut senders = self.senders.locked();
        let is_news = !senders.have_trouble();
        if let Some(waiting) = senders.waiting.get_mut(&self.id) {
            waiting.trouble = Some(why.clone());
        }
        drop(senders);
        if is_news {
            tracing::warn!(
                region = self.region,
                why,
                "replication to another region is failing"
            );
        }
    }

    pub(crate) fn sent(&self, states: usize) {
        let mut senders = self.senders.locked();
        senders.sent += states as u64;
        let trouble = senders.waiting.remove(&self.id).and_then(|one| one.trouble);
        let is_news = trouble.is_some() && !senders.have_trouble();
        drop(senders);
        if is_news {
            tracing::info!(
                region = self.region,
                "replication to another region has resumed"
            );
        }
    }

    pub(crate) fn count_resync(&self) {
        self.senders.locked().resyncs += 1;
    }
}

impl Drop for Status {
    fn drop(&mut self) {
        self.senders.locked().waiting.remove(&self.id);
    }
}

pub(crate) fn report(shared: &Shared) -> Report {
    let regions = shared.statuses.0.iter().map(|(region, senders)| {
        let nodes = shared.nodes(region).len();
        let senders = senders.locked();
        let waiting = senders.waiting.values();
        let oldest = waiting
            .map(|one| (one.age + one.since.elapsed(), &one.trouble))
            .max();
        let (lag, trouble) = oldest.unwrap_or((Duration::ZERO, &None));
        let report = RegionReport {
            nodes,
            lag,
            trouble: trouble.clone(),
            sent: senders.sent,
            resyncs: senders.resyncs,
        };
        (region.clone(), report)
    });
    Report {
        regions: regions.collect(),
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name, region) in &self.regions {
            let lag = region.lag.as_secs_f64();
            let nodes = region.nodes;
            let sent = region.sent;
            write!(
                f,
                "{name}: {lag:.1} s behind, {nodes} of its nodes reached, {sent} states sent"
            )?;
            match &region.trouble {
                Some(why) => writeln!(f, "; {why}")?,
                None => writeln!(f)?,
            }
        }
        Ok(())
    }
}

/// Registers the metrics and the report action. They exist as long as `shared` does.
pub(crate) fn register(system: &System, shared: &Arc<Shared>) {
    register_metrics(system, shared);
    register_action(system, shared);
}

fn register_metrics(system: &System, shared: &Arc<Shared>) {
    let weak = Arc::downgrade(shared);
    system.metrics().add(move || {
        let mut families = [
            MetricFamily::gauge(
                keys::regions_lag::METRIC,
                "Age of the oldest state that another region has not acknowledged.",
            ),
            MetricFamily::counter(
                "regions_sent_total",
                "States that another region has acknowledged.",
            ),
            MetricFamily::counter(
                "regions_resyncs_total",
                "Stores whose states were all sent to another region again.",
            ),
        ];

        for (name, region) in report(&*weak.upgrade()?).regions {
            // The values are in the order of `families`.
            let values = [
                region.lag.as_secs_f64(),
                region.sent as f64,
                region.resyncs as f64,
            ];
            for (family, value) in families.iter_mut().zip(values) {
                family.push([(keys::regions_lag::TO, name.clone().into())], value);
            }
        }
        Some(families.into())
    });
}

fn register_action(system: &System, shared: &Arc<Shared>) {
    let weak = Arc::downgrade(shared);
    system.actions().add(move || {
        let path = format!("regions/{}", weak.upgrade()?.config.region);
        let effect =
            "Shows the replication lag of the other regions, and its cause. Changes nothing.";
        let weak = weak.clone();
        Some(vec![
            Action::new(path, "report", effect, move |_| {
                let text = weak.upgrade().map(|shared| report(&shared).to_string());
                async move { text.ok_or_else(|| Failure::msg("this process has left the regions")) }
            })
            .read_only(),
        ])
    });
}
