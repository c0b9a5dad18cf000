//! No value changes silently: in its encoding, after an `Err`, or between releases.

mod encodings;
mod errors;
mod releases;

use std::path::Path;

use serde::{Deserialize, Serialize};
use treewarden::app::{App, AppConfig, CallError, Context, DurableEntity, Entities, Stored};
use treewarden::runtime::{AskError, System};
use treewarden::supervisor::{Supervisor, Tree};
use treewarden::testkit::LogCapture;
use treewarden_test_support::{temp_dir, until, until_async};

/// An app on the test's own thread, whose log can be captured.
struct Service {
    system: System,
    tree: Tree,
}

impl Service {
    async fn stop(self) {
        self.tree.shutdown().await;
    }

    fn sum(&self, metric: &str, label: &str) -> f64 {
        let families = self.system.metrics().read().into_iter();
        let samples = families
            .filter(|family| family.name == metric)
            .flat_map(|family| family.samples);
        let samples = samples.filter(|sample| sample.labels.iter().any(|pair| pair.1 == label));
        samples.map(|sample| sample.value).sum()
    }
}

async fn start_with<T>(dir: impl AsRef<Path>, build: impl FnOnce(&mut App) -> T) -> (Service, T) {
    let system = System::new("test");
    let config = AppConfig::new("test").data_dir(dir.as_ref());
    let mut app = App::open(&system, config).await.unwrap();
    let built = build(&mut app);
    let tree = Supervisor::one_for_one("main").child(app.child());
    let tree = tree.start(&system).await.unwrap();
    (Service { system, tree }, built)
}

async fn start<E: DurableEntity>(dir: impl AsRef<Path>) -> (Service, Entities<E>) {
    start_with(dir, |app| app.entities().unwrap()).await
}

fn capture() -> LogCapture {
    LogCapture::start(tracing::Level::WARN)
}

fn warnings(log: &LogCapture, about: &str) -> Vec<String> {
    let lines = log.lines().into_iter().map(|line| line.to_string());
    lines.filter(|line| line.contains(about)).collect()
}
