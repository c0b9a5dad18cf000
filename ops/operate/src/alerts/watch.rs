//! The shell of the evaluator.

use std::time::{Duration, SystemTime};

use tokio::time::{MissedTickBehavior, interval};

use super::{Evaluator, Needs, Notice, rules};
use crate::{Operate, metrics::text};

/// As often as Prometheus would read.
const INTERVAL: Duration = Duration::from_secs(15);

impl Operate {
    /// Watches this node without Prometheus: reads its figures every 15 s, and calls `tell` for each alert that begins or ends. `tell` must not block.
    ///
    /// Never returns: run it as a task, or as a child of a tree. If it is dropped and begun again, alerts that fire are told once more.
    pub async fn watch_alerts(&self, mut tell: impl FnMut(Notice)) {
        let mut evaluator = Evaluator::new(rules(), Needs::Node);
        let mut interval = interval(INTERVAL);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            interval.tick().await;
            let reading = self.reading().await;
            evaluator.read(reading.at, None, &text(&reading));
            let now = SystemTime::now().max(reading.at);
            evaluator.judge(now).into_iter().for_each(&mut tell);
        }
    }
}
