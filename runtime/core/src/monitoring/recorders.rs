//! Metric handles that report to versions 0.24 and 0.25 of the `metrics` crate.
//!
//! Each version has its own global recorder, and ignores the other's. A program chooses the version
//! with its exporter, so reporting to only one would lose the metrics of some programs.

use std::time::Duration;

/// The names and values of a metric's labels.
pub(crate) type Labels<'a> = &'a [(&'static str, &'a str)];

/// Copies the labels, because a recorder keeps them.
fn owned(labels: Labels<'_>) -> Vec<(&'static str, String)> {
    let owned = labels.iter().map(|&(name, value)| (name, value.to_owned()));
    owned.collect()
}

/// A counter of both versions.
pub(crate) struct Counter {
    current: metrics::Counter,
    previous: metrics_0_24::Counter,
}

impl Counter {
    pub(crate) fn register(name: &str, labels: Labels<'_>) -> Self {
        let labels = owned(labels);
        Self {
            current: metrics::counter!(name.to_owned(), &labels),
            previous: metrics_0_24::counter!(name.to_owned(), &labels),
        }
    }

    pub(crate) fn increment(&self, amount: u64) {
        self.current.increment(amount);
        self.previous.increment(amount);
    }
}

/// A histogram of both versions.
pub(crate) struct Histogram {
    current: metrics::Histogram,
    previous: metrics_0_24::Histogram,
}

impl Histogram {
    pub(crate) fn register(name: &str, labels: Labels<'_>) -> Self {
        let labels = owned(labels);
        Self {
            current: metrics::histogram!(name.to_owned(), &labels),
            previous: metrics_0_24::histogram!(name.to_owned(), &labels),
        }
    }

    pub(crate) fn record(&self, duration: Duration) {
        self.current.record(duration);
        self.previous.record(duration);
    }
}

/// Sets a gauge of both versions.
pub(crate) fn set_gauge(name: &str, labels: Labels<'_>, value: f64) {
    let labels = owned(labels);
    metrics::gauge!(name.to_owned(), &labels).set(value);
    metrics_0_24::gauge!(name.to_owned(), &labels).set(value);
}

#[cfg(test)]
mod tests {
    use std::sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering::SeqCst},
    };

    use metrics_0_24::{self as previous, Key, KeyName, Metadata, SharedString, Unit};

    use super::*;

    /// A recorder of version 0.24 for one metric of each kind. `tests/metrics.rs` uses version 0.25.
    #[derive(Default)]
    struct Recorder {
        keys: Mutex<Vec<String>>,
        counter: Arc<AtomicU64>,
        gauge: Arc<AtomicU64>,
        histogram: Arc<Values>,
    }

    #[derive(Default)]
    struct Values(Mutex<Vec<f64>>);

    impl previous::HistogramFn for Values {
        fn record(&self, value: f64) {
            self.0.lock().unwrap().push(value);
        }
    }

    impl Recorder {
        fn note(&self, key: &Key) {
            let label = key.labels().next().unwrap();
            let key = format!("{} {}={}", key.name(), label.key(), label.value());
            self.keys.lock().unwrap().push(key);
        }
    }

    impl previous::Recorder for Recorder {
        fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> previous::Counter {
            self.note(key);
            previous::Counter::from_arc(self.counter.clone())
        }

        fn register_gauge(&self, key: &Key, _: &Metadata<'_>) -> previous::Gauge {
            self.note(key);
            previous::Gauge::from_arc(self.gauge.clone())
        }

        fn register_histogram(&self, key: &Key, _: &Metadata<'_>) -> previous::Histogram {
            self.note(key);
            previous::Histogram::from_arc(self.histogram.clone())
        }
    }

    #[test]
    fn recorder_of_the_previous_version_gets_each_kind_of_metric() {
        let recorder = Recorder::default();
        previous::with_local_recorder(&recorder, || {
            Counter::register("starts", &[("actor", "a")]).increment(3);
            set_gauge("state", &[("name", "b")], 2.0);
            Histogram::register("duration", &[("actor", "c")]).record(Duration::from_secs(4));
        });

        let keys = ["starts actor=a", "state name=b", "duration actor=c"];
        assert_eq!(*recorder.keys.lock().unwrap(), keys);
        assert_eq!(recorder.counter.load(SeqCst), 3);
        assert_eq!(f64::from_bits(recorder.gauge.load(SeqCst)), 2.0);
        assert_eq!(*recorder.histogram.0.lock().unwrap(), [4.0]);
    }
}
