//! The metrics and the health of subscriptions.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;
use treewarden_operate::keys;
use treewarden_runtime::{HealthProblem, MetricFamily};

use super::Hub;
use super::link::Link;
use crate::base::{Gauge, REASONS, SubscriptionError, add_check, add_metrics};
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::tables::Watchers;

pub(super) struct Counts {
    pub(super) types: BTreeMap<&'static str, OfType>,
    errors: BTreeMap<&'static str, AtomicU64>,
    /// The error of the last request that has failed.
    outage: Mutex<String>,
}

#[derive(Default)]
pub(super) struct OfType {
    pub(super) open: Gauge,
    /// The subscriptions whose own reads keep failing.
    pub(super) retrying: Gauge,
}

impl Counts {
    pub(super) fn ended(&self, error: SubscriptionError) -> SubscriptionError {
        let count = self.errors[error.reason()].fetch_add(1, Relaxed) + 1;
        // One event can end thousands of subscriptions, whose clients then retry.
        if let SubscriptionError::Unreadable(_) | SubscriptionError::TooMany(_) = error
            && count.is_power_of_two()
        {
            tracing::warn!(target: "treewarden::app", %error, count, "a subscription has failed");
        }
        error
    }

    pub(super) fn note_outage(&self, error: &dyn Display) {
        *self.outage.locked() = format!("{error:#}");
    }
}

pub(super) fn install(wiring: &Wiring, types: &[&'static str]) -> Arc<Counts> {
    let counts = Arc::new(Counts {
        types: types
            .iter()
            .map(|name| (*name, OfType::default()))
            .collect(),
        errors: REASONS.map(|reason| (reason, AtomicU64::new(0))).into(),
        outage: Mutex::default(),
    });
    let shared = &wiring.shared;
    let own = counts.clone();
    add_metrics(&shared.system, shared, move |shared| metrics(shared, &own));
    add_check(&shared.system, shared, |shared| {
        problem(shared).into_iter().collect::<Vec<_>>()
    });
    counts
}

fn problem(shared: &Shared) -> Option<HealthProblem> {
    let hub = Hub::of(shared)?;
    let is_interrupted = hub.links.values().any(Link::is_interrupted)
        || hub
            .counts
            .types
            .values()
            .any(|counts| counts.retrying.get() > 0);
    is_interrupted.then(|| {
        let component = format!("app/{}/subscriptions", shared.name);
        let cause = hub.counts.outage.locked();
        HealthProblem::degraded(component, "subscriptions are interrupted")
            .with_detail(format!("{cause}; they continue when the owner responds"))
    })
}

fn metrics(shared: &Shared, counts: &Counts) -> Vec<MetricFamily> {
    let mut families = gauges(shared, counts);
    families.extend(counters(shared, counts));
    families
}

/// Returns the gauges, each with one sample for each entity type.
fn gauges(shared: &Shared, counts: &Counts) -> Vec<MetricFamily> {
    let mut families = vec![
        MetricFamily::gauge(
            keys::app_entities::SUBSCRIPTIONS,
            "Open subscriptions in this process.",
        ),
        MetricFamily::gauge(
            "app_subscription_streams",
            "Entities whose changes this process receives for its subscriptions.",
        ),
        MetricFamily::gauge(
            keys::app_entities::SUBSCRIPTIONS_INTERRUPTED,
            "Subscriptions that cannot reach the owner of their entity.",
        ),
    ];

    // The values of a type are in the order of `families`. The number of streams starts at 0, and
    // is counted from the feeds below.
    let types = counts.types.iter();
    let values = types.map(|(name, counts)| (*name, [counts.open.get(), 0, counts.retrying.get()]));
    let mut values: BTreeMap<_, _> = values.collect();
    let hub = Hub::of(shared);
    for link in hub.iter().flat_map(|hub| hub.links.values()) {
        let is_interrupted = link.is_interrupted();
        link.for_each_feed(|journal, subscribers| {
            let of_type = journal
                .split_once('/')
                .and_then(|(entity_type, _)| values.get_mut(entity_type));
            if let Some([open, streams, interrupted]) = of_type {
                *streams += 1;
                if is_interrupted {
                    // A subscriber whose own read is retrying has already been counted, so the sum
                    // is capped at the open subscriptions.
                    *interrupted = (*interrupted + subscribers).min(*open);
                }
            }
        });
    }

    let app = || ("app", shared.name.clone().into());
    for (name, values) in values {
        for (family, value) in families.iter_mut().zip(values) {
            family.push([app(), (keys::entities::TYPE, name.into())], value as f64);
        }
    }
    families
}

fn counters(shared: &Shared, counts: &Counts) -> [MetricFamily; 2] {
    let app = || ("app", shared.name.clone().into());

    let mut errors = MetricFamily::counter(
        "app_subscription_errors_total",
        "Subscriptions that were refused or have ended with an error, by reason.",
    );
    for (&reason, count) in &counts.errors {
        let count = count.load(Relaxed) as f64;
        errors.push([app(), ("reason", reason.into())], count);
    }

    let sent = MetricFamily::counter(
        "app_subscription_events_sent_total",
        "Events and states that this process has sent to subscribing nodes, including itself.",
    );
    let count = shared
        .try_get::<Watchers>()
        .map_or(0, |watchers| watchers.sent.load(Relaxed)) as f64;

    [errors, sent.sample([app()], count)]
}
