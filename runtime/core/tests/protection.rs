//! Snapshots and metrics of registered protections.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use treewarden_runtime::{
    System,
    protection::{MetricValue, Passage, ProtectionSnapshot},
};

/// Registers a fake circuit breaker that opens at the fifth failure, and returns its failure
/// counter.
fn show(system: &System, name: &'static str) -> Arc<AtomicU64> {
    let failures = Arc::new(AtomicU64::new(0));
    let weak = Arc::downgrade(&failures);
    system.protections().add(move || {
        let failures = weak.upgrade()?.load(Ordering::Relaxed);
        let (state, passage) = match failures {
            0..5 => ("closed", Passage::Free),
            _ => ("open", Passage::Blocked),
        };
        let seen = ProtectionSnapshot::new(name, "breaker", state, passage);
        let seen = seen.since(Duration::from_millis(2_900));
        Some(
            seen.metric("failures_in_all", MetricValue::Count(failures))
                .metric("ratio", MetricValue::Gauge(failures as f64 / 8.0)),
        )
    });
    failures
}

#[test]
fn system_snapshot_shows_only_degraded_protections() {
    let system = System::new("shop");
    assert_eq!(system.snapshot().to_string(), "shop (0 dead letters)\n");
    let database = show(&system, "db/main");
    let provider = show(&system, "provider");
    assert!(system.snapshot().roots.is_empty(), "all is well");
    database.store(6, Ordering::Relaxed);
    assert_eq!(
        system.snapshot().to_string(),
        "shop (0 dead letters)\n\
         └─ protections [group] 1 of 2 degraded\n\
         \u{20}  └─ db:main [breaker] open for 2 s, failures in all 6, ratio 0.75\n"
    );
    let seen = system.protections().snapshot();
    let names: Vec<_> = seen
        .iter()
        .map(|seen| (&*seen.name, seen.is_degraded()))
        .collect();
    assert_eq!(names, [("db/main", true), ("provider", false)]);
    drop(provider);
}

#[test]
fn dropped_protections_are_pruned_without_a_snapshot() {
    let system = System::new("shop");
    let held = Arc::new(());
    for _ in 0..10_000 {
        let held = held.clone();
        system.protections().add(move || {
            let _held = &held;
            None
        });
    }
    let left = Arc::strong_count(&held) - 1;
    assert!(left < 100, "{left} are still remembered");
    assert!(system.protections().snapshot().is_empty());
    assert_eq!(Arc::strong_count(&held), 1);
}

#[cfg(feature = "metrics")]
mod published {
    use std::{collections::BTreeMap, sync::Mutex};

    use metrics::{
        Counter, CounterFn, Gauge, GaugeFn, Histogram, Key, KeyName, Metadata, Recorder,
        SharedString, Unit,
    };

    use super::*;

    /// Values, by name and labels.
    #[derive(Clone, Default)]
    struct Books(Arc<Mutex<BTreeMap<String, f64>>>);

    struct Account(Books, String);

    impl Account {
        fn change(&self, change: impl FnOnce(f64) -> f64) {
            let mut accounts = self.0.0.lock().expect("nobody panics here");
            let value = accounts.entry(self.1.clone()).or_default();
            *value = change(*value);
        }
    }

    impl CounterFn for Account {
        fn increment(&self, more: u64) {
            self.change(|value| value + more as f64);
        }
        fn absolute(&self, value: u64) {
            self.change(|_| value as f64);
        }
    }

    impl GaugeFn for Account {
        fn increment(&self, more: f64) {
            self.change(|value| value + more);
        }
        fn decrement(&self, less: f64) {
            self.change(|value| value - less);
        }
        fn set(&self, new: f64) {
            self.change(|_| new);
        }
    }

    impl Books {
        fn account(&self, key: &Key) -> Arc<Account> {
            let labels = key
                .labels()
                .map(|label| format!("{}={}", label.key(), label.value()));
            let labels: Vec<_> = labels.collect();
            let name = format!("{} {}", key.name(), labels.join(" "));
            Arc::new(Account(self.clone(), name))
        }

        fn read(&self) -> Vec<String> {
            let accounts = self.0.lock().expect("nobody panics here");
            accounts
                .iter()
                .map(|(name, value)| format!("{name}: {value}"))
                .collect()
        }
    }

    impl Recorder for Books {
        fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
            Counter::from_arc(self.account(key))
        }
        fn register_gauge(&self, key: &Key, _: &Metadata<'_>) -> Gauge {
            Gauge::from_arc(self.account(key))
        }
        fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
            Histogram::noop()
        }
    }

    #[test]
    fn metrics_are_published_on_demand_and_reset_after_drop() {
        let books = Books::default();
        let system = System::new("shop");
        let publish = || metrics::with_local_recorder(&books, || system.protections().publish());
        let failures = show(&system, "provider");
        failures.store(6, Ordering::Relaxed);
        assert!(books.read().is_empty(), "nobody has asked");
        publish();
        let open = [
            "breaker.failures_in_all name=provider: 6",
            "breaker.ratio name=provider: 0.75",
            "breaker.state name=provider: 2",
        ];
        assert_eq!(books.read(), open);
        publish();
        assert_eq!(books.read(), open, "a count is told once");
        drop(failures);
        system.protections().snapshot();
        let again = show(&system, "provider");
        again.store(2, Ordering::Relaxed);
        publish();
        let closed = [
            "breaker.failures_in_all name=provider: 8",
            "breaker.ratio name=provider: 0.25",
            "breaker.state name=provider: 0",
        ];
        assert_eq!(books.read(), closed);
        again.store(8, Ordering::Relaxed);
        publish();
        drop(again);
        publish();
        let gone = [
            "breaker.failures_in_all name=provider: 14",
            "breaker.ratio name=provider: 0",
            "breaker.state name=provider: 0",
        ];
        assert_eq!(books.read(), gone);
    }

    #[test]
    fn metrics_show_the_worse_of_two_with_the_same_name() {
        let books = Books::default();
        let system = System::new("shop");
        let open = show(&system, "same");
        let closed = show(&system, "same");
        open.store(8, Ordering::Relaxed);
        metrics::with_local_recorder(&books, || system.protections().publish());
        assert!(
            books.read().contains(&"breaker.state name=same: 2".into()),
            "{:?}",
            books.read()
        );
        drop(closed);
    }
}
