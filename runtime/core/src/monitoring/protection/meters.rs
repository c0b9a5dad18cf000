//! Publishes protections to the recorder of the `metrics` crate. It runs only on request, and
//! increments counters by their change since the last call.

use std::mem;

use metrics::{counter, gauge};
use treewarden_base::sync::MutexExt;

use super::{MetricValue, ProtectionSnapshot, Protections, Shown};

/// The values that were last published for one protection.
#[derive(Default)]
pub(super) struct Published {
    last: Option<ProtectionSnapshot>,
    counts: Vec<(&'static str, u64)>,
}

impl Published {
    pub(super) fn is_empty(&self) -> bool {
        self.last.is_none()
    }

    /// Returns the increase of a counter since it was last published.
    fn risen(&mut self, figure: &'static str, now: u64) -> u64 {
        let known = self.counts.iter().position(|(name, _)| *name == figure);
        let index = known.unwrap_or_else(|| {
            self.counts.push((figure, 0));
            self.counts.len() - 1
        });
        let told = &mut self.counts[index].1;
        let risen = now.saturating_sub(*told);
        *told += risen;
        risen
    }
}

impl Protections {
    /// Reports the current state of all protections to the recorder of the `metrics` crate. Call it
    /// before each scrape, or every few seconds; nothing is recorded in between.
    ///
    /// The names begin with the kind, and the only label is `name`:
    ///
    /// | name | kind | |
    /// |---|---|---|
    /// | `breaker.state`, `limiter.state`, ... | gauge | the [`Passage`](super::Passage): 0 free, 1 limited, 2 blocked |
    /// | `breaker.opened`, `limiter.in_flight`, ... | by the [`MetricValue`] | each number |
    ///
    /// The gauges of a protection that is gone are set to 0 once. Of two with the same kind and
    /// name, gauges show the one in the worse state, and counters add up.
    #[cfg(feature = "metrics")]
    pub fn publish(&self) {
        let mut living = Vec::new();
        for shown in self.shown() {
            match shown.look() {
                Some(seen) => living.push((shown, seen)),
                None => shown.take_back(),
            }
        }
        // Publish the worst state last, so that it overwrites others with the same name.
        living.sort_by_key(|(_, seen)| seen.passage);
        for (shown, seen) in living {
            shown.publish(seen);
        }
        self.forget_those_over();
    }
}

impl Shown {
    fn publish(&self, seen: ProtectionSnapshot) {
        set(&seen, "state", f64::from(seen.passage as u8));
        for (figure, value) in &seen.figures {
            match *value {
                MetricValue::Gauge(value) => set(&seen, figure, value),
                MetricValue::Count(now) => {
                    let risen = self.published.locked().risen(figure, now);
                    counter!(metric(&seen, figure), "name" => seen.name.to_string())
                        .increment(risen);
                }
            }
        }
        self.published.locked().last = Some(seen);
    }

    fn take_back(&self) {
        let last = mem::take(&mut *self.published.locked()).last;
        let Some(last) = last else { return };
        set(&last, "state", 0.0);
        for (figure, value) in &last.figures {
            if let MetricValue::Gauge(_) = value {
                set(&last, figure, 0.0);
            }
        }
    }
}

fn set(seen: &ProtectionSnapshot, figure: &str, value: f64) {
    gauge!(metric(seen, figure), "name" => seen.name.to_string()).set(value);
}

fn metric(seen: &ProtectionSnapshot, figure: &str) -> String {
    format!("{}.{figure}", seen.kind)
}
