//! The driver of the evaluator.

use std::time::{Duration, SystemTime};

use tokio::time::{MissedTickBehavior, interval};

use super::{Evaluator, Needs, Notice, rules};
use crate::{Operate, metrics::text};

/// The evaluation interval, which matches a typical Prometheus scrape interval.
const INTERVAL: Duration = Duration::from_secs(15);

impl Operate {
    /// Evaluates the alert rules for this node every 15 seconds, without Prometheus.
    ///
    /// `tell` is called for each alert that fires or resolves, and must not block. This method
    /// never returns, so run it as a task or as a child of a tree. After a restart, alerts that are
    /// still firing are reported again.
    pub async fn watch_alerts(&self, mut tell: impl FnMut(Notice)) {
        let mut evaluator = Evaluator::new(rules(), Needs::Node);
        let mut interval = interval(INTERVAL);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            interval.tick().await;
            let reading = self.reading().await;
            evaluator.read(reading.at, None, &text(&reading));
            let now = SystemTime::now().max(reading.at);
            evaluator.evaluate(now).into_iter().for_each(&mut tell);
        }
    }
}
